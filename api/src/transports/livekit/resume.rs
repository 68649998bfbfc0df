//! Gives a new WebSocket to the session that has lost its own, on whichever node that session is.

use std::collections::HashMap;
use std::sync::Arc;

use livekit_protocol::DisconnectReason;
use parking_lot::Mutex;
use plenary_directory::model::{MeetingStatus, Session, SessionId, UserId};
use plenary_directory::state::{Place, State};
use tokio::sync::mpsc;

use super::access::Access;
use super::socket::Socket;
use super::view;
use crate::app::App;

/// The sessions on this node that accept a new WebSocket.
#[derive(Debug, Clone, Default)]
pub(crate) struct Resumable(Arc<Mutex<HashMap<SessionId, mpsc::Sender<Socket>>>>);

/// The new WebSockets of one session.
#[derive(Debug)]
pub(super) struct Registration {
    all: Resumable,
    session: SessionId,
    pub(super) sockets: mpsc::Receiver<Socket>,
}

impl Resumable {
    pub(super) fn register(&self, session: SessionId) -> Registration {
        let (sender, sockets) = mpsc::channel(1);
        self.0.lock().insert(session, sender);
        Registration { all: self.clone(), session, sockets }
    }

    /// Returns the socket if the session does not take it.
    pub(super) fn hand_over(&self, session: Option<SessionId>, socket: Socket) -> Option<Socket> {
        let Some(sender) = session.and_then(|session| self.0.lock().get(&session).cloned()) else {
            return Some(socket);
        };
        sender.try_send(socket).err().map(mpsc::error::TrySendError::into_inner)
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.all.0.lock().remove(&self.session);
    }
}

/// The session that has this sid, if it belongs to the token's identity and room.
pub(super) fn find(app: &App, Access { key, claims, .. }: &Access, sid: &str) -> Option<Session> {
    let state = app.directory().read_local();
    let meeting = state.meeting_of_room(&key.tenant, &claims.video.room)?;
    let record = view::find(&state, meeting, &claims.sub).filter(|record| view::participant_sid(record) == sid)?;
    record.session.clone().filter(|session| session.livekit.is_some())
}

/// Why a client whose session is gone must not join again, if it has missed that message.
pub(super) async fn reason_to_stay_out(
    app: &App,
    Access { key, claims, .. }: &Access,
    sid: &str,
) -> Option<DisconnectReason> {
    let reason_in = |state: &State| {
        let (room, user) = (&claims.video.room, UserId::of_application_user(&claims.sub)?);
        let Some(meeting) = state.meeting_of_room(&key.tenant, room) else {
            // A room that has ended because this client was offline opens again when it joins.
            return state.was_sent_out_of_room(&key.tenant, room, &user).then_some(DisconnectReason::RoomDeleted);
        };
        if state.meeting(meeting).is_none_or(|meeting| meeting.status == MeetingStatus::Ended) {
            return Some(DisconnectReason::RoomDeleted);
        }
        let record = state.participant_of(meeting, &user)?;
        if state.place_of(record) == Place::Blocked || record.was_removed {
            return Some(DisconnectReason::ParticipantRemoved);
        }
        // The sid is empty if the session has ended before the client was told about it.
        (record.session.is_some() && !sid.is_empty() && view::participant_sid(record) != sid)
            .then_some(DisconnectReason::DuplicateIdentity)
    };
    // This node may lag behind, so a reason needs confirmation.
    reason_in(&app.directory().read_local())?;
    reason_in(&*app.directory().read_linearizable().await.ok()?)
}
