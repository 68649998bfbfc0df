//! The state machine of one client's signalling session. It has no I/O, no clock and no tasks.
//!
//! ```text
//!    frames ─────────►┐                      ┌──► frames to the client
//!    admission ──────►│  handle_* ─ Session ─┤ poll_output
//!    events, media ──►┘                      └──► joins, proposals and media commands to carry out
//! ```
//!
//! Replies are sent in request order, even if the directory or the media plane responds in a different order. As an
//! exception, some replies do not wait for the directory (see [`replies`]). Until the join is decided, later requests
//! are queued (at most [`MAX_QUEUED_REQUESTS`]).

mod chat;
mod encryption;
mod end;
mod events;
mod media;
mod notes;
mod quality;
mod real_time_text;
mod replies;
mod requests;
mod rest;
mod savings;
mod standby;
mod whiteboards;

use std::collections::{BTreeMap, VecDeque};
use std::mem::discriminant;
use std::sync::Arc;

use plenary_directory::model::{MeetingId, ParticipantId, RoomId, Savings, SessionId, Source, WhiteboardId};
use plenary_directory::state::{Command, State};
use plenary_protocol::{
    ErrorCode, IceServer, Joined, MAX_FRAME_BYTES, MeetingState, ProtocolError, Push, PushFrame, Reply, RequestFrame,
    ResumedSession, ServerFrame, VERSION, Waiting, Weakness,
};
use serde_json::Value;

pub(crate) use self::notes::NotesRequest;
pub(crate) use self::real_time_text::TypedText;
use self::replies::{Awaits, PendingReply};
pub(crate) use self::rest::RestRequest;
use self::savings::ClientSavings;
pub(crate) use self::whiteboards::WhiteboardRequest;
pub(crate) use self::whiteboards::whiteboard_not_found;
use super::activities::ChangedActivities;
use super::frame::parse;
use super::wire::{List, error, field_error};
use crate::hub::RosterView;
use crate::ports::media::{MediaCommand, source_name};
use crate::room_bus::{KeyMessage, NoticeContent, RoomNotice};

/// The maximum number of requests that are queued until the join is decided.
pub(crate) const MAX_QUEUED_REQUESTS: usize = 32;

/// The maximum number of unanswered requests, excluding REST API requests. At this limit, the node stops reading frames
/// from the client.
pub(crate) const MAX_PENDING_REPLIES: usize = 64;

/// An operation that the caller must carry out.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Output {
    /// Send a frame to the client.
    Send(ServerFrame),
    /// Send a notification that was serialised once for all recipients.
    SendShared {
        /// The notification's sequence number on this connection.
        seq: u64,
        /// The notification in JSON, without its frame.
        push: Arc<str>,
    },
    /// Verify the token and open the session. The result goes to [`Session::handle_admission`].
    Join {
        /// The room token.
        token: String,
        /// The meeting id from the request.
        meeting: String,
        /// The session that the client continues.
        resume: Option<ResumedSession>,
        /// The client can be sent to another node.
        redirect: bool,
        /// The client encrypts its media end to end.
        e2ee: bool,
    },
    /// Let the client connect its media for this meeting. The result goes to [`Session::handle_prepared`].
    Prepare { meeting: String },
    /// Verify the ticket and stand by for its session. The result goes to [`Session::handle_standing_by`].
    StandBy { ticket: String },
    /// Open a prepared media session unless the client has one, and forward the client's offer to that session. If there
    /// is no capacity, call [`Session::handle_unprepared`].
    EarlyOffer(MediaCommand),
    /// The client has resumed this session elsewhere. Close the connection after a while if it is still open.
    Superseded,
    /// Propose a command to the cluster. The results go to [`Session::handle_proposed`], in order.
    Propose(Command),
    /// Send a reaction to everyone in the meeting. The result goes to [`Session::handle_proposed`], too.
    React(String),
    /// Send a request to the REST API. The responses go to [`Session::handle_response`], in order.
    Rest(RestRequest),
    /// Tell everyone, or one participant, whether the participant is typing.
    Typing {
        /// Whether they are typing.
        active: bool,
        /// The only recipient.
        to: Option<ParticipantId>,
    },
    /// Show the room a line of real-time text that is unfinished or repeated. The result goes to
    /// [`Session::handle_decided`].
    TypedText {
        /// The id of the request.
        id: u64,
        typed: TypedText,
    },
    /// Show the room a line that has just been finished, and store it like speech. The result goes to
    /// [`Session::handle_proposed`].
    TypedLine(TypedText),
    /// Send a data message to everyone, or to one participant. The result goes to [`Session::handle_decided`].
    Data {
        /// The id of the request.
        id: u64,
        topic: String,
        /// The content.
        payload: Value,
        /// The only recipient.
        to: Option<ParticipantId>,
    },
    /// Send key messages to participants in the same room.
    Keys(Arc<[KeyMessage]>),
    /// Open, close or draw on a whiteboard. The result goes to [`Session::handle_decided`], and changes of an open
    /// whiteboard to [`Session::handle_drawings`].
    Whiteboard {
        /// The id of the request.
        id: u64,
        /// The whiteboard.
        whiteboard: WhiteboardId,
        request: WhiteboardRequest,
    },
    /// Open, close or edit shared notes. The result goes to [`Session::handle_decided`], and their changes to
    /// [`Session::handle_notes`].
    Notes {
        /// The id of the request.
        id: u64,
        request: NotesRequest,
    },
    /// Charge the client for another part of the roster.
    RosterLimited,
    /// Send a command to the media plane.
    Media(MediaCommand),
    /// Look up the meeting's lists, such as its rooms and whiteboards. They go to [`Session::handle_lists`].
    Lists,
    /// Look up these polls and questions, or all of them. The notifications go to [`Session::handle_activities`].
    Activities(Option<ChangedActivities>),
    /// Close the connection.
    Close {
        /// Whether the participant chose to leave.
        left: bool,
        /// The WebSocket status code (RFC 6455 §7.4.1).
        status: u16,
        /// The same code as in the `closed` push.
        reason: String,
    },
}

/// The result of a successful join.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Admission {
    /// The meeting.
    pub meeting: MeetingId,
    /// The participant of the client.
    pub participant: ParticipantId,
    /// The new session.
    pub session: SessionId,
    /// The client is a viewer, who is not in the roster and can't publish.
    pub is_viewer: bool,
    /// The number of viewers.
    pub audience: u32,
    /// The participant is host or co-host.
    pub is_host: bool,
    /// The meeting is paused.
    pub paused: bool,
    /// The session resumes an earlier one and is not in the directory yet: see [`Session::handle_resumed`].
    pub is_resuming: bool,
    /// Whether the client's prepared media session becomes this session. If not, offers that the client sent before
    /// joining are never answered.
    pub is_prepared: bool,
    /// The sources that hosts muted while the client was away. The client still publishes them as unmuted.
    pub muted: Vec<Source>,
    /// The breakout room of the participant.
    pub room: Option<RoomId>,
    /// The savings that the operator and the meeting allow.
    pub savings: Savings,
    /// The reply to the client.
    pub joined: Joined,
}

#[derive(Debug, Default)]
pub(crate) struct Session {
    phase: Phase,
    /// Requests that wait for their reply, oldest first.
    pending_replies: VecDeque<PendingReply>,
    /// Requests that wait until the join is decided, and their sizes in bytes.
    queued_requests: VecDeque<(RequestFrame, usize)>,
    /// REST API requests that are queued behind others, and their sizes in bytes.
    waiting_rest: VecDeque<(RestRequest, usize)>,
    outputs: VecDeque<Output>,
    /// The client may be written for Plenary 0.1, which guaranteed that all replies arrive in request order.
    expects_order: bool,
    pushes: u64,
    /// The revision of the roster that the client has.
    revision: u64,
    /// What the client knows of the roster, once the meeting is large or a webinar.
    pub(super) roster: Option<RosterView>,
    pub(super) roster_limit: Option<u32>,
    /// The folded `search` of `limit_roster`.
    roster_search: Option<String>,
    /// The client waits for as long as its join is queued.
    pub(super) waits_in_queue: bool,
    /// The client joins again after its page is reloaded.
    pub(super) rejoins: bool,
    /// The client is a viewer.
    is_viewer: bool,
    /// The participant is host or co-host, and so receives waiting room updates.
    is_host: bool,
    /// The participant's breakout room, whose events they receive.
    room: Option<RoomId>,
    /// The last push for each list of the meeting.
    sent_lists: Vec<Push>,
    /// The weak connections that the client knows of.
    sent_weaknesses: BTreeMap<ParticipantId, Weakness>,
    savings: ClientSavings,
    preparation: Preparation,
    /// The connection stands by for a session on another node.
    stands_by: bool,
    /// The client was asked to move: to this node if it is a standby, or to another node if it has joined here.
    is_asked_to_move: bool,
    /// The revision at which the directory replaced the old session with this one. Earlier revisions don't affect this
    /// session.
    resumed_at: u64,
    /// The client has resumed this session elsewhere.
    is_superseded: bool,
}

/// The progress of `prepare`. A connection gets one attempt and one offer, since it has shown no token.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum Preparation {
    #[default]
    Possible,
    AwaitsOffer,
    Offered,
    /// The client was refused, or has sent `join` or `stand_by`.
    Over,
}

#[derive(Debug, Default)]
enum Phase {
    #[default]
    New,
    Joining,
    Joined {
        meeting: MeetingId,
        participant: ParticipantId,
        session: SessionId,
    },
    Closed,
}

impl Session {
    /// Returns the next operation to carry out. Call it until it returns `None` after every input.
    pub(crate) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Whether the session accepts another frame. If not, frames must remain in the socket.
    #[must_use]
    pub(crate) fn wants_input(&self) -> bool {
        let is_rest = |pending: &&PendingReply| pending.awaits == Awaits::Rest;
        self.pending_replies.len() - self.pending_replies.iter().filter(is_rest).count() < MAX_PENDING_REPLIES
    }

    /// The meeting, the participant and the session, if the client has joined.
    #[must_use]
    pub(crate) const fn identity(&self) -> Option<(MeetingId, ParticipantId, SessionId)> {
        match self.phase {
            Phase::Joined { meeting, participant, session } => Some((meeting, participant, session)),
            Phase::New | Phase::Joining | Phase::Closed => None,
        }
    }

    /// Whether the client was asked to continue its session elsewhere.
    #[must_use]
    pub(crate) const fn is_asked_to_move(&self) -> bool {
        self.is_asked_to_move
    }

    /// Whether the client still has to send `join`: it has not sent one yet, or its last one was rejected.
    #[must_use]
    pub(crate) const fn awaits_join(&self) -> bool {
        matches!(self.phase, Phase::New) && (self.is_asked_to_move || !self.stands_by)
    }

    pub(crate) fn handle_text(&mut self, text: &str) {
        if matches!(self.phase, Phase::Closed) {
            return;
        }
        if text.len() > MAX_FRAME_BYTES {
            return self.handle_oversized();
        }
        match parse(text, self.identity().map(|(_, participant, _)| participant)) {
            Ok(frame) => self.handle_request(frame, text.len()),
            Err((id, fault)) => self.reply_now(id, Reply::Error(fault)),
        }
    }

    /// Handles a message that exceeds the size limit and was not read.
    pub(crate) fn handle_oversized(&mut self) {
        if matches!(self.phase, Phase::Closed) {
            return;
        }
        let message = format!("the message is too long: send at most {MAX_FRAME_BYTES} bytes");
        self.reply_now(0, Reply::Error(field_error(ErrorCode::MessageTooLarge, "", "too_large", message.clone())));
        self.close("MESSAGE_TOO_LARGE", message, true, false);
    }

    /// Handles a binary frame, which the protocol does not support.
    pub(crate) fn handle_binary(&mut self) {
        let message = "binary frames are not supported: send JSON text frames";
        self.reply_now(0, Reply::Error(error(ErrorCode::MalformedMessage, message)));
    }

    pub(crate) fn handle_join_deadline(&mut self) {
        if self.awaits_join() {
            self.close("NOT_JOINED", "no `join` request arrived in time: send it first", true, false);
        }
    }

    /// Handles the result of a join.
    pub(crate) fn handle_admission(&mut self, decided: Result<Admission, ProtocolError>) {
        if !matches!(self.phase, Phase::Joining) {
            return;
        }
        match decided {
            Ok(Admission {
                meeting,
                participant,
                session,
                is_viewer,
                audience,
                is_host,
                paused,
                is_resuming,
                is_prepared,
                muted,
                room,
                savings,
                joined,
            }) => {
                if !is_prepared {
                    let message = "the offer was for another media session: send it again after the reply to `join`";
                    self.handle_unprepared(&error(ErrorCode::NotJoined, message));
                }
                self.phase = Phase::Joined { meeting, participant, session };
                (self.revision, self.is_viewer, self.stands_by) = (joined.revision, is_viewer, false);
                self.resumed_at = if is_resuming { u64::MAX } else { 0 };
                (self.is_asked_to_move, self.room, self.savings.allowed) = (false, room, savings);
                self.resolve(Awaits::Admission, Reply::Joined(Box::new(joined)));
                if audience > 0 {
                    self.push(Push::Audience { size: audience });
                }
                if paused {
                    self.push(Push::Meeting { state: MeetingState::Paused });
                }
                for source in muted {
                    self.push(Push::Mute { source: source_name(source), muted: true });
                }
                self.is_host = is_host;
                self.outputs.push_back(Output::Lists);
                self.request_activities();
            }
            Err(fault) => {
                self.phase = Phase::New;
                self.handle_unprepared(&fault);
                self.resolve(Awaits::Admission, Reply::Error(fault));
            }
        }
        for (frame, bytes) in std::mem::take(&mut self.queued_requests) {
            self.handle_request(frame, bytes);
        }
    }

    /// Handles the directory's decision about a resumed session. On success, `decided` is the revision of the change,
    /// which `state` includes.
    pub(crate) fn handle_resumed(&mut self, decided: Result<u64, ProtocolError>, state: &State) {
        match decided {
            Ok(revision) => {
                self.resumed_at = revision;
                // Recheck the participant's record, since events about it were ignored until now.
                self.check_record(state);
            }
            Err(ProtocolError { code: ErrorCode::SessionReplaced, .. }) => self.handle_overtaken(state),
            Err(ProtocolError { code, message, .. }) => {
                let code = serde_json::to_value(code).ok().and_then(|code| code.as_str().map(str::to_owned));
                self.close(&code.unwrap_or_default(), message, true, false);
            }
        }
    }

    /// Handles a join that has to wait. The client has no media session meanwhile.
    pub(crate) fn handle_waiting(&mut self, waiting: Waiting) {
        let message = "you have to wait: send the offer again after the reply to `join`";
        self.handle_unprepared(&error(ErrorCode::NotJoined, message));
        self.push(Push::Waiting(waiting));
    }

    pub(crate) fn handle_queued(&mut self, ahead: u32) {
        self.push(Push::Queued { ahead });
    }

    pub(crate) fn handle_token(&mut self, access_token: String) {
        self.push(Push::Token { access_token });
    }

    pub(crate) fn handle_ice_servers(&mut self, ice_servers: Vec<IceServer>) {
        self.push(Push::IceServers { ice_servers });
    }

    /// Whether the participant is host or co-host.
    #[must_use]
    pub(crate) const fn is_host(&self) -> bool {
        self.is_host
    }

    /// Whether the client is an attendee or a viewer of a webinar, who is shown only the stage.
    #[must_use]
    pub(crate) fn is_restricted(&self) -> bool {
        self.roster.as_ref().is_some_and(RosterView::is_restricted)
    }

    /// Sends each of the meeting's lists that has changed. An empty list is skipped if it has never been sent.
    pub(crate) fn handle_lists(&mut self, lists: Vec<List>) {
        for List { push, is_empty } in lists {
            let same_list = |sent: &&mut Push| discriminant(&**sent) == discriminant(&push);
            match self.sent_lists.iter_mut().find(same_list) {
                Some(sent) if *sent == push => continue,
                Some(sent) => *sent = push.clone(),
                None if is_empty => continue,
                None => self.sent_lists.push(push.clone()),
            }
            self.push(push);
        }
    }

    /// Handles notifications about polls and questions.
    pub(crate) fn handle_activities(&mut self, pushes: Vec<Push>) {
        pushes.into_iter().for_each(|push| self.push(push));
    }

    /// Requests the lists, polls and questions again when the participant gains or loses the host or co-host role,
    /// since hosts see more of them.
    fn set_host(&mut self, is_host: bool) {
        if std::mem::replace(&mut self.is_host, is_host) == is_host {
            return;
        }
        self.outputs.push_back(Output::Lists);
        self.request_activities();
    }

    /// Requests all polls and questions, unless that has just been done.
    fn request_activities(&mut self) {
        if !self.outputs.contains(&Output::Activities(None)) {
            self.outputs.push_back(Output::Activities(None));
        }
    }

    /// Handles the result of the oldest pending [`Output::Propose`].
    pub(crate) fn handle_proposed(&mut self, outcome: Result<(), ProtocolError>) {
        self.resolve_decision(outcome.map_or_else(Reply::Error, |()| Reply::Ok));
    }

    /// The breakout room of the participant.
    #[must_use]
    pub(crate) const fn room(&self) -> Option<RoomId> {
        self.room
    }

    /// Handles a notice of the room bus for this participant.
    pub(crate) fn handle_notice(&mut self, RoomNotice { from, to, room, content, .. }: &RoomNotice) {
        if to.is_none() && *room != self.room {
            return;
        }
        match content {
            NoticeContent::Typing { active } => {
                let (participant, active, private) = (from.to_string(), *active, to.is_some());
                self.push(Push::Typing { participant, active, private });
            }
            NoticeContent::Data { push } | NoticeContent::TypedLine { push } => self.push_shared(Arc::clone(push)),
            NoticeContent::Keys { messages } => self.receive_keys(*from, messages),
            // Ignored here: sessions receive these from the node's open whiteboards and notes instead.
            NoticeContent::Drawn { .. } | NoticeContent::NotesEdited { .. } => {}
            // The LiveKit transport has a listener of its own.
            NoticeContent::LiveKit(_) => {}
        }
    }

    fn push(&mut self, push: Push) {
        if !matches!(self.phase, Phase::Closed) {
            self.pushes += 1;
            let frame = PushFrame { v: VERSION, seq: self.pushes, push };
            self.outputs.push_back(Output::Send(ServerFrame::Push(frame)));
        }
    }

    fn push_shared(&mut self, push: Arc<str>) {
        if !matches!(self.phase, Phase::Closed) {
            self.pushes += 1;
            self.outputs.push_back(Output::SendShared { seq: self.pushes, push });
        }
    }
}

#[cfg(test)]
#[path = "session_tests.rs"]
mod tests;
