//! Handles the requests of a client.

use plenary_directory::model::folded;
use plenary_directory::model::{MeetingId, ParticipantId, Savings, SessionId};
use plenary_directory::state::Command;
use plenary_protocol::{
    ErrorCode, FieldError, MAX_FRAME_BYTES, OfferedTrack, Reply, Request, RequestFrame, SourceName, TrackInfo, VERSION,
};

use super::{
    Awaits, MAX_QUEUED_REQUESTS, NotesRequest, Output, Phase, Preparation, RestRequest, Session, WhiteboardRequest,
};
use crate::features::participants::attribute_rules;
use crate::features::participants::join::MAX_NAME_LENGTH;
use crate::input::emoji;
use crate::ports::media::{MediaCommand, source};
use crate::signalling::frame::{check_interest, reply_to_viewer};
use crate::signalling::wire::{error, field_error, published_tracks};

/// The maximum size of all requests that are queued until the join is decided, in bytes.
const MAX_QUEUED_BYTES: usize = MAX_FRAME_BYTES;

impl Session {
    pub(super) fn handle_request(&mut self, RequestFrame { v: _, id, request }: RequestFrame, bytes: usize) {
        match &self.phase {
            Phase::New => self.handle_first(id, request),
            Phase::Joining if self.can_queue(bytes) => {
                self.queued_requests.push_back((RequestFrame { v: VERSION, id, request }, bytes));
            }
            Phase::Joining => {
                let message = "too many requests were sent before the reply to `join`: wait for that reply";
                self.reply_now(id, Reply::Error(error(ErrorCode::RateLimitExceeded, message)));
            }
            Phase::Joined { .. } => self.handle_joined(id, request, bytes),
            Phase::Closed => {}
        }
    }

    fn can_queue(&self, bytes: usize) -> bool {
        let queued: usize = self.queued_requests.iter().map(|(_, bytes)| bytes).sum();
        self.queued_requests.len() < MAX_QUEUED_REQUESTS && queued + bytes <= MAX_QUEUED_BYTES
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "all other requests need a session")]
    fn handle_first(&mut self, id: u64, request: Request) {
        match request {
            Request::Join { token, meeting, client: _, resume, redirect, e2ee, queue, rejoins, roster_limit } => {
                (self.waits_in_queue, self.rejoins, self.roster_limit) = (queue, rejoins, roster_limit);
                (self.phase, self.preparation) = (Phase::Joining, Preparation::Over);
                // Plenary 0.1 clients send neither field, and expect replies in request order.
                self.expects_order = resume.is_none() && !redirect;
                self.expect_reply(id, Awaits::Admission);
                self.outputs.push_back(Output::Join { token, meeting, resume, redirect, e2ee });
            }
            Request::Prepare { meeting } if self.preparation == Preparation::Possible => {
                self.expect_reply(id, Awaits::StandBy);
                self.outputs.push_back(Output::Prepare { meeting });
            }
            Request::StandBy { ticket } => {
                self.preparation = Preparation::Over;
                self.expect_reply(id, Awaits::StandBy);
                self.outputs.push_back(Output::StandBy { ticket });
            }
            Request::Ping => self.reply_now(id, Reply::Ok),
            Request::Offer { sdp, tracks, slots, alternatives, bundled_audio }
                if self.stands_by || self.preparation == Preparation::AwaitsOffer =>
            {
                if !self.stands_by {
                    self.preparation = Preparation::Offered;
                }
                self.offer(id, sdp, tracks, slots, Savings { alternatives, bundled_audio });
            }
            Request::Candidate { candidate } if self.stands_by || self.is_preparing() => {
                self.media(id, MediaCommand::Candidate(candidate));
            }
            _ => {
                let message = "you have not joined: send `join` with a room token first";
                self.reply_now(id, Reply::Error(error(ErrorCode::NotJoined, message)));
            }
        }
    }

    fn handle_joined(&mut self, id: u64, request: Request, bytes: usize) {
        if self.is_viewer
            && let Some(answer) = reply_to_viewer(&request)
        {
            return self.reply_now(id, answer);
        }
        match request {
            Request::Join { .. } | Request::Prepare { .. } | Request::StandBy { .. } => {
                let message = "you have already joined: open another connection for this request";
                self.reply_now(id, Reply::Error(error(ErrorCode::AlreadyJoined, message)));
            }
            Request::Offer { sdp, tracks, slots, alternatives, bundled_audio } => {
                self.offer(id, sdp, tracks, slots, Savings { alternatives, bundled_audio });
            }
            Request::Candidate { candidate } => self.media(id, MediaCommand::Candidate(candidate)),
            Request::Publish { tracks } => self.publish(id, &tracks),
            Request::Interest(interest) => match check_interest(&interest) {
                Ok(()) => self.media(id, MediaCommand::Interest(interest)),
                Err(fault) => self.reply_now(id, Reply::Error(fault)),
            },
            Request::LimitRoster { limit, search } => {
                // No name is longer.
                let search = search.map(|text| text.trim().chars().take(MAX_NAME_LENGTH).collect::<String>());
                self.roster_search = search.map(|text| folded(&text));
                self.roster_limit = limit;
                self.outputs.push_back(Output::RosterLimited);
                self.push_large_roster();
                self.reply_now(id, Reply::Ok);
            }
            Request::Keyframe { mid } => self.media(id, MediaCommand::Keyframe { mid }),
            Request::Hand { raised } => {
                let change = |meeting, me, _| Command::SetHands { meeting, participants: Some(vec![me]), raised };
                self.propose(id, Awaits::Directory, change);
            }
            Request::Attributes { attributes } => match attribute_rules::check(&attributes) {
                Ok(()) => self.propose(id, Awaits::Directory, |meeting, participant, _| Command::SetAttributes {
                    meeting,
                    participant,
                    changes: attributes,
                }),
                Err(fault) => {
                    let FieldError { path, code, message } = fault;
                    self.reply_now(id, Reply::Error(field_error(ErrorCode::InvalidField, &path, &code, message)));
                }
            },
            Request::React { reaction } => match emoji::read(reaction.trim()) {
                Some(reaction) => {
                    self.expect_reply(id, Awaits::Directory);
                    self.outputs.push_back(Output::React(reaction));
                }
                None => {
                    let message = "`reaction` must be an emoji, such as 👍";
                    let fault = field_error(ErrorCode::InvalidField, "reaction", "unknown_value", message);
                    self.reply_now(id, Reply::Error(fault));
                }
            },
            Request::Rest { method, path, body, idempotency_key } => {
                self.request_rest(id, RestRequest { method, path, body, idempotency_key }, bytes);
            }
            Request::Typing { active, to } => self.typing(id, active, to.as_deref()),
            Request::RealTimeText(update) => self.type_text(id, update),
            Request::Data { topic, payload, to } => self.send_data(id, topic, payload, to.as_deref()),
            Request::E2ee { messages } => self.send_keys(id, messages),
            Request::OpenWhiteboard { whiteboard, known } => {
                let known = known.into_iter().collect();
                self.use_whiteboard(id, &whiteboard, WhiteboardRequest::Open { known });
            }
            Request::CloseWhiteboard { whiteboard } => self.use_whiteboard(id, &whiteboard, WhiteboardRequest::Close),
            Request::Draw { whiteboard, elements } => self.draw(id, &whiteboard, elements),
            Request::OpenNotes => self.use_notes(id, NotesRequest::Open),
            Request::CloseNotes => self.use_notes(id, NotesRequest::Close),
            Request::EditNotes(edit) => self.use_notes(id, NotesRequest::Edit(edit)),
            Request::TurnSlide { whiteboard, page } => self.turn_slide(id, &whiteboard, page),
            Request::Leave => {
                // Cancel any request to move, because a client that leaves will not continue on another node.
                self.is_asked_to_move = false;
                self.reply_now(id, Reply::Ok);
                self.close("left", "you left the meeting", false, true);
            }
            Request::Ping => self.reply_now(id, Reply::Ok),
        }
    }

    fn typing(&mut self, id: u64, active: bool, to: Option<&str>) {
        if let Some(to) = self.recipient(id, to) {
            self.outputs.push_back(Output::Typing { active, to });
            self.reply_now(id, Reply::Ok);
        }
    }

    fn offer(&mut self, id: u64, sdp: String, tracks: Vec<OfferedTrack>, slots: Vec<String>, accepted: Savings) {
        let mut screens = tracks.iter().filter(|track| track.source == SourceName::Screen);
        if let Some(second) = screens.nth(1).filter(|_| !self.savings.allowed.alternatives) {
            let message = format!(
                "`tracks` names mid {}: the screen is named twice, which needs `alternatives` in `joined`",
                second.mid
            );
            return self
                .reply_now(id, Reply::Error(field_error(ErrorCode::InvalidField, "tracks", "invalid", message)));
        }
        let tracks = tracks.into_iter().map(|track| (track.mid, source(track.source))).collect();
        let offer = MediaCommand::Offer { request: id, sdp, tracks, slots };
        self.expect_reply(id, Awaits::Answer);
        self.outputs.push_back(if self.identity().is_some() {
            Output::Media(offer)
        } else {
            Output::EarlyOffer(offer)
        });
        self.accept_savings(accepted);
    }

    fn media(&mut self, id: u64, command: MediaCommand) {
        self.outputs.push_back(Output::Media(command));
        self.reply_now(id, Reply::Ok);
    }

    fn publish(&mut self, id: u64, wanted: &[TrackInfo]) {
        let tracks = match published_tracks(wanted, "tracks") {
            Ok(tracks) => tracks,
            Err(fault) => return self.reply_now(id, Reply::Error(fault)),
        };
        let awaits = if self.expects_order {
            Awaits::PublicationInOrder
        } else if self.resumed_at == u64::MAX {
            // The directory accepts tracks only after it has registered the session, which is slow without a quorum.
            Awaits::Directory
        } else {
            Awaits::Publication
        };
        self.propose(id, awaits, |meeting, participant, session| Command::PublishTracks {
            meeting,
            participant,
            session,
            tracks,
        });
    }

    /// Proposes a command of this client. The reply to the request follows when it is decided.
    pub(super) fn propose(
        &mut self,
        id: u64,
        awaits: Awaits,
        command: impl FnOnce(MeetingId, ParticipantId, SessionId) -> Command,
    ) {
        if let Some((meeting, participant, session)) = self.identity() {
            self.expect_reply(id, awaits);
            self.outputs.push_back(Output::Propose(command(meeting, participant, session)));
        }
    }
}
