//! The signalling part of a peer: requests, replies, push messages and offers.

use plenary_protocol::{
    ClientInfo, Joined, MoveReason, OfferedTrack, PoolSize, ProtocolError, Push, Reply, ReplyFrame, Request,
    RequestFrame, RosterChange, ServerFrame, SlotAnnouncement, SourceName, TrackInfo, VERSION,
};
use str0m::change::SdpAnswer;
use str0m::media::{Direction, MediaKind};

use super::media::Publication;
use super::{Peer, streams};
use crate::receiver::Receiver;
use crate::report::{Ended, SlotKind};

/// The maximum number of errors in the report.
const MAX_ERRORS: usize = 64;

/// The maximum number of pending requests. Replies to older ones are not matched.
const MAX_PENDING_REQUESTS: usize = 256;

/// The kind of a pending request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RequestKind {
    StandBy,
    Join,
    Offer,
    Leave,
    Other,
}

impl Peer {
    /// Sends join, offer, published tracks and interest, without waiting for the replies.
    pub(super) fn join(&mut self) {
        let client =
            ClientInfo { name: "plenary-participant".to_owned(), version: env!("CARGO_PKG_VERSION").to_owned() };
        let (token, meeting) = (self.options.token.clone(), self.options.meeting.clone());
        let resume = self.options.resume.clone();
        // A resumed session declares its tracks in the join request.
        let is_new = resume.is_none();
        let redirect = self.options.redirect;
        self.request(
            RequestKind::Join,
            Request::Join {
                token,
                meeting,
                client,
                resume,
                redirect,
                e2ee: false,
                queue: false,
                rejoins: false,
                roster_limit: None,
            },
        );
        self.offer();
        if is_new && self.publications.iter().any(|publication| publication.published.active) {
            self.send_published_tracks();
        }
        if let Some(interest) = self.options.interest.clone() {
            self.request(RequestKind::Other, Request::Interest(interest));
        }
    }

    pub(super) fn request(&mut self, kind: RequestKind, request: Request) {
        self.last_request += 1;
        if self.pending_requests.len() == MAX_PENDING_REQUESTS {
            self.pending_requests.pop_front();
        }
        self.pending_requests.push_back((self.last_request, kind));
        self.requests.push_back(RequestFrame { v: VERSION, id: self.last_request, request });
    }

    pub(super) fn handle_frame(&mut self, frame: ServerFrame) {
        match frame {
            ServerFrame::Reply(reply) => self.handle_reply(reply),
            ServerFrame::Push(push) => self.handle_push(push.push),
        }
    }

    /// Publishes exactly `sources`. Those without an m-line are ignored.
    pub(super) fn publish(&mut self, sources: &[SourceName]) {
        for publication in &mut self.publications {
            publication.set_active(sources.contains(&publication.name));
        }
        self.send_published_tracks();
    }

    pub(super) fn set_muted(&mut self, source: SourceName, muted: bool) {
        if let Some(publication) = self.publications.iter_mut().find(|publication| publication.name == source) {
            publication.set_muted(muted);
            self.send_published_tracks();
        }
    }

    fn send_published_tracks(&mut self) {
        let active = self.publications.iter().filter(|publication| publication.published.active);
        let tracks = active
            .map(|publication| TrackInfo { source: publication.name, muted: publication.published.muted })
            .collect();
        self.request(RequestKind::Other, Request::Publish { tracks });
    }

    /// Sends an offer for the missing m-lines: the publish m-lines the first time, and slots up to the size of the
    /// wanted pool.
    pub(super) fn offer(&mut self) {
        if self.pending_offer.is_some() {
            return;
        }
        let stream = Some(format!("publisher-{}", self.options.publisher));
        let mut changes = self.rtc.sdp_api();
        if self.publications.is_empty() {
            for &name in &self.options.sources {
                let kind = media_kind(name);
                let layers = streams::offered(kind, self.options.video.layers);
                let mid = changes.add_media(kind, Direction::SendOnly, stream.clone(), None, layers);
                let active = self.options.publish.contains(&name);
                self.publications.push(Publication::new(name, mid, active));
            }
        }
        let missing_audio = usize::from(self.pool.audio.saturating_sub(self.offered.audio));
        let missing_video = usize::from(self.pool.video.saturating_sub(self.offered.video));
        let audio = std::iter::repeat_n((MediaKind::Audio, SlotKind::Audio), missing_audio);
        let video = std::iter::repeat_n((MediaKind::Video, SlotKind::Video), missing_video);
        for (media, kind) in audio.chain(video) {
            let mid = changes.add_media(media, Direction::RecvOnly, None, None, None);
            self.receivers.push(Receiver::new(mid.to_string(), kind, self.options.epoch, self.start));
        }
        let Some((offer, pending)) = changes.apply() else { return };
        self.pending_offer = Some(pending);
        self.offered = larger(self.pool, self.offered);
        self.report.offers += 1;
        let sdp = streams::without_sources(&offer.to_sdp_string());
        let named =
            |publication: &Publication| OfferedTrack { mid: publication.mid.to_string(), source: publication.name };
        let tracks = self.publications.iter().map(named).collect();
        let slots = self.receivers.iter().map(|receiver| receiver.mid().to_owned()).collect();
        self.request(
            RequestKind::Offer,
            Request::Offer { sdp, tracks, slots, alternatives: false, bundled_audio: false },
        );
    }

    fn handle_reply(&mut self, frame: ReplyFrame) {
        let at = self.pending_requests.iter().position(|(id, _)| *id == frame.re);
        let kind = at.and_then(|at| self.pending_requests.remove(at)).map(|(_, kind)| kind);
        match (frame.reply, kind) {
            (Reply::Joined(joined), _) => self.handle_joined(*joined),
            (Reply::Answer { sdp }, _) => self.handle_answer(&sdp),
            (Reply::Error(error), kind) => self.handle_error(error, kind),
            (Reply::Ok, Some(RequestKind::Leave)) => self.end(Ended::Left),
            (Reply::Ok | Reply::Prepared { .. } | Reply::StandingBy { .. } | Reply::Response { .. }, _) => {}
        }
    }

    fn handle_joined(&mut self, joined: Joined) {
        self.report.times.joined = Some(self.elapsed());
        self.report.roster = joined.roster.iter().map(|member| (member.id.clone(), member.clone())).collect();
        self.resumption.clone_from(&joined.resume);
        let pool = joined.pool;
        self.report.joined = Some(joined);
        if self.options.resume.is_some() && self.report.waiting.is_some() {
            // A participant who had to be admitted again got a new session, without the previous tracks.
            self.send_published_tracks();
        }
        self.grow_pool(pool);
    }

    fn handle_answer(&mut self, sdp: &str) {
        let Some(pending) = self.pending_offer.take() else {
            return self.end(Ended::Misunderstood { detail: "an answer without an offer".to_owned() });
        };
        let parsed = SdpAnswer::from_sdp_string(sdp).map_err(|problem| problem.to_string());
        let accepted = parsed.and_then(|answer| {
            self.rtc.sdp_api().accept_answer(pending, answer).map_err(|problem| problem.to_string())
        });
        if let Err(problem) = accepted {
            return self.end(Ended::Misunderstood { detail: format!("the answer can't be used: {problem}") });
        }
        for publication in &self.publications {
            streams::merge_rejected(&mut self.rtc, publication.mid);
        }
        let now = self.elapsed();
        self.report.times.answered.get_or_insert(now);
        // A larger pool may have been requested while the offer was pending.
        self.offer();
    }

    fn handle_error(&mut self, error: ProtocolError, kind: Option<RequestKind>) {
        if self.report.errors.len() == MAX_ERRORS {
            self.report.errors.remove(0);
        }
        self.report.errors.push(error.clone());
        match kind {
            Some(RequestKind::StandBy | RequestKind::Join | RequestKind::Offer) => self.end(Ended::Rejected(error)),
            Some(RequestKind::Leave) => self.end(Ended::Left),
            Some(RequestKind::Other) | None => {}
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most pushes are for user interfaces")]
    fn handle_push(&mut self, push: Push) {
        match push {
            Push::Roster { reset, changes, .. } => self.handle_roster(reset, changes),
            Push::Slots { slots } => slots.into_iter().for_each(|slot| self.handle_announcement(slot)),
            Push::Paused { pictures } => self.report.paused = pictures,
            Push::Layers { source, rids, bitrates, .. } => self.send_layers(source, &rids, &bitrates),
            Push::Busy { busy } => self.report.is_node_busy = busy,
            Push::Pool(pool) => self.grow_pool(pool.size),
            Push::Speakers { speakers } => self.report.speakers = speakers,
            Push::Audience { size } => self.report.audience = size,
            Push::MediaConnected => self.report.media_connected = true,
            Push::Waiting(waiting) => self.report.waiting = Some(waiting.what),
            Push::Meeting { state } => self.report.meeting = Some(state),
            Push::Token { access_token } => self.room_token = access_token,
            Push::Standbys(resumption) => self.resumption = Some(resumption),
            // A standby's call can cross the join that already follows it.
            Push::Move { reason: MoveReason::NodeDown, .. } if self.report.joined.is_none() => {}
            Push::Move { reason, to } => self.requested_move = Some((reason, to)),
            Push::Closed(close) => self.end(Ended::Closed(close)),
            _ => {}
        }
    }

    fn handle_roster(&mut self, reset: bool, changes: Vec<RosterChange>) {
        self.report.roster_pushes += 1;
        if reset {
            self.report.roster.clear();
        }
        for change in changes {
            match change {
                RosterChange::Set { member } => {
                    self.is_registered |=
                        self.report.joined.as_ref().is_some_and(|joined| joined.participant == member.id);
                    let is_new = self.report.roster.insert(member.id.clone(), member).is_none();
                    self.report.roster_joins += u64::from(is_new && !reset);
                }
                RosterChange::Left { id } => {
                    self.report.roster.remove(&id);
                    self.report.roster_leaves += 1;
                }
            }
        }
    }

    fn handle_announcement(&mut self, announcement: SlotAnnouncement) {
        if let Some(receiver) = self.receivers.iter_mut().find(|receiver| receiver.mid() == announcement.mid) {
            receiver.announce(announcement);
        }
    }

    pub(super) fn grow_pool(&mut self, wanted: PoolSize) {
        self.pool = larger(self.pool, wanted);
        if self.pool != self.offered {
            self.offer();
        }
    }
}

const fn media_kind(source: SourceName) -> MediaKind {
    match source {
        SourceName::Microphone | SourceName::ScreenAudio => MediaKind::Audio,
        SourceName::Camera | SourceName::Screen => MediaKind::Video,
    }
}

/// The element-wise maximum of two pool sizes.
fn larger(one: PoolSize, other: PoolSize) -> PoolSize {
    PoolSize { audio: one.audio.max(other.audio), video: one.video.max(other.video) }
}
