//! Media sessions that are connected in advance, for a first join or for a move to this node. They neither send nor
//! receive until the client is admitted, and are not in the directory.

use std::time::Duration;

use plenary_directory::model::{MeetingId, MeetingStatus, RoomId, SessionId};
use plenary_directory::state::{Place, Rejection, State};
use plenary_protocol::{ErrorCode, ProtocolError};
use tokio::sync::mpsc;
use tokio::time::Instant;
use uuid::Uuid;

use super::admission::{node_full, running_meeting};
use super::wire::{error, rejected};
use crate::app::App;
use crate::auth::{Grant, Ticket};
use crate::balance::load::Placement;
use crate::limits::concurrency;
use crate::ports::media::{MediaCommand, MediaError, MediaEvent, NOBODY, SessionHandle, SessionRequest};

/// How long a client has to join after `prepare`, or to send a new ticket. Equals the lifetime of a ticket.
pub(super) const TIMEOUT: Duration = Duration::from_mins(10);

/// A queue this short is gone in a moment, as when a drained node's clients arrive.
const MAX_WAITING_JOINS: usize = 100;

/// A prepared media session, which is closed when this value is dropped.
#[derive(Debug)]
pub(super) struct PreparedSession {
    app: App,
    /// The session's provisional id; `None` once the session has started.
    id: Option<SessionId>,
    meeting: MeetingId,
    /// The grant of the participant whose session it will continue; `None` for a first join.
    grant: Option<Grant>,
    pub(super) worker: u16,
    /// When the client last sent a ticket.
    renewed_at: Instant,
    _permit: Option<concurrency::Permit>,
}

impl PreparedSession {
    /// Opens a media session for the holder of a ticket.
    pub(super) fn for_move(
        app: &App,
        Ticket { grant, node, .. }: &Ticket,
        now: Instant,
    ) -> Result<(Self, mpsc::Receiver<MediaEvent>), ProtocolError> {
        let room = room_to_continue(&app.directory().read_local(), grant)?;
        if *node != app.media().node().0 {
            check_capacity(app, grant.meeting)?;
        }
        let permit = app.prepared.take(grant.participant.to_string()).map_err(|_| node_full())?;
        Self::open(app, grant.meeting, room, Some((grant, permit)), now)
    }

    /// Opens a media session for somebody who has not joined yet.
    pub(super) fn for_join(
        app: &App,
        meeting: MeetingId,
        now: Instant,
    ) -> Result<(Self, mpsc::Receiver<MediaEvent>), ProtocolError> {
        let room = running_meeting(&app.directory().read_local(), meeting)?.room;
        check_capacity(app, meeting)?;
        Self::open(app, meeting, room, None, now)
    }

    fn open(
        app: &App,
        meeting: MeetingId,
        room: RoomId,
        owner: Option<(&Grant, concurrency::Permit)>,
        now: Instant,
    ) -> Result<(Self, mpsc::Receiver<MediaEvent>), ProtocolError> {
        let (grant, permit) = owner.unzip();
        let session = SessionId::from_uuid(Uuid::now_v7());
        let (participant, audience) = grant.map_or((NOBODY, true), |grant| (grant.participant, grant.audience));
        let request = SessionRequest { session, participant, meeting, room, audience, is_prepared: true };
        let SessionHandle { worker, events } = app.media().open(request).map_err(|_| node_full())?;
        let (id, grant) = (Some(session), grant.cloned());
        Ok((Self { app: app.clone(), id, meeting, grant, worker, renewed_at: now, _permit: permit }, events))
    }

    pub(super) const fn id(&self) -> Option<SessionId> {
        self.id
    }

    /// Whether the holder of this token may use the session.
    pub(super) fn belongs_to(&self, grant: &Grant) -> bool {
        let who = |grant: &Grant| (grant.participant, grant.audience);
        self.meeting == grant.meeting && self.grant.as_ref().is_none_or(|own| who(own) == who(grant))
    }

    /// Records that the client has sent a new ticket.
    pub(super) const fn renew(&mut self, now: Instant) {
        self.renewed_at = now;
    }

    pub(super) fn has_expired(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.renewed_at) > TIMEOUT
    }

    /// Protects the session from eviction while the directory decides on its join.
    pub(super) fn reserve(&self) -> Result<(), MediaError> {
        self.app.media().reserve(self.id.ok_or(MediaError::Gone)?)
    }

    /// Adds the session to its room under a new id, because session ids must increase and the participant may have had
    /// newer sessions since.
    pub(super) fn start(mut self, request: SessionRequest) -> Result<(), MediaError> {
        let prepared = self.id.ok_or(MediaError::Gone)?;
        self.app.media().command(prepared, MediaCommand::Start(request))?;
        self.id = None;
        Ok(())
    }
}

impl Drop for PreparedSession {
    fn drop(&mut self) {
        if let Some(session) = self.id {
            // The media plane may have closed it already.
            let _ = self.app.media().command(session, MediaCommand::Close);
        }
    }
}

/// Sessions that may never be used must not take capacity from real joins.
fn check_capacity(app: &App, meeting: MeetingId) -> Result<(), ProtocolError> {
    let has_room = app.place(meeting) == Placement::Here || app.room_node(meeting) == Some(app.media().node().0);
    if has_room && app.joins.waiting() <= MAX_WAITING_JOINS { Ok(()) } else { Err(node_full()) }
}

/// Returns the ticket holder's room. Fails only if this node knows that the participant can't resume there; a missing
/// record is accepted, because the node may not have seen the join yet.
fn room_to_continue(state: &State, grant: &Grant) -> Result<RoomId, ProtocolError> {
    let unknown = || error(ErrorCode::MeetingNotFound, "this node does not know the meeting");
    let meeting = state.listed_meeting(grant.meeting).ok_or_else(unknown)?;
    if meeting.status == MeetingStatus::Ended {
        return Err(rejected(Rejection::MeetingEnded));
    }
    grant.check_person(state, &meeting).map_err(rejected)?;
    let record = state.participant(grant.meeting, grant.participant);
    if record.is_some_and(|record| state.place_of(record) == Place::Blocked) {
        return Err(rejected(Rejection::ParticipantRemoved));
    }
    Ok(record.and_then(|record| record.room).unwrap_or(meeting.room))
}
