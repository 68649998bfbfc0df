//! The shared notes that a client has open.

use std::time::Duration;

use futures_util::future::BoxFuture;
use plenary_directory::directory::ProposeError;
use plenary_directory::state::{NotesRejection, Rejection};
use plenary_protocol::{ErrorCode, NotesEdit, ProtocolError, Push};
use tokio::time::Instant;

use super::{Connection, now};
use crate::features::notes::{self, EditError, OpenNotes};
use crate::signalling::pace::OFFER;
use crate::signalling::session::NotesRequest;
use crate::signalling::wire::{List, error, field_error, lists_of, propose_error, rejected};

/// The maximum size of an update, in bytes.
const UPDATE_BYTES_MAX: usize = 128 * 1024;

/// The minimum average interval between a client's edits, and its burst allowance.
const EDIT_INTERVAL: Duration = Duration::from_millis(50);
const EDIT_BURST: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) enum ClientNotes {
    #[default]
    Closed,
    /// With the id of the request.
    Opening(u64, BoxFuture<'static, Result<OpenNotes, ProposeError>>),
    /// With the time at which the edits so far would have been sent at the allowed rate.
    Open(Box<OpenNotes>, Instant),
}

/// The answer to the request to open notes, or else that they may have changed.
pub(super) type NotesWake = Option<(u64, Result<(), ProposeError>)>;

impl ClientNotes {
    pub(super) async fn next(&mut self) -> NotesWake {
        match self {
            Self::Closed => std::future::pending().await,
            Self::Opening(id, opening) => {
                let (id, opened) = (*id, opening.await);
                *self = Self::Closed;
                Some((id, opened.map(|open| *self = Self::Open(Box::new(open), now()))))
            }
            Self::Open(open, _) => {
                open.changed().await;
                None
            }
        }
    }
}

impl<Tx, Rx> Connection<Tx, Rx> {
    pub(super) fn request_notes(&mut self, id: u64, request: NotesRequest) {
        let Some((meeting, me, _)) = self.session.identity() else { return };
        if let NotesRequest::Edit(edit) = &request {
            let edited = self.edit_notes(edit);
            return self.session.handle_decided(id, edited);
        }
        if let ClientNotes::Opening(replaced, _) = std::mem::take(&mut self.notes) {
            self.session.handle_decided(replaced, Ok(()));
        }
        if request == NotesRequest::Close {
            return self.session.handle_decided(id, Ok(()));
        }
        // The whole document follows.
        self.pace.charge(OFFER, now());
        let room = self.app.directory().read_local().participant(meeting, me).and_then(|one| one.room);
        self.notes = ClientNotes::Opening(id, Box::pin(notes::open(self.app.clone(), meeting, room)));
    }

    fn edit_notes(&mut self, edit: &NotesEdit) -> Result<(), ProtocolError> {
        let (ClientNotes::Open(open, paid_at), Some((_, me, _))) = (&mut self.notes, self.session.identity()) else {
            return Err(rejected(NotesRejection::NotFound.into()));
        };
        if let Some(wait) = paid_at.checked_duration_since(now() + EDIT_BURST) {
            let retry_after_ms = u64::try_from((wait + EDIT_INTERVAL).as_millis()).ok();
            let message = "too many edits: merge them, and send at most 20 a second";
            return Err(ProtocolError { retry_after_ms, ..error(ErrorCode::RateLimitExceeded, message) });
        }
        *paid_at = now().max(*paid_at) + EDIT_INTERVAL;
        if edit.update.len() > UPDATE_BYTES_MAX.div_ceil(3) * 4 {
            let message = format!("`update` is too long: send at most {} KiB at once", UPDATE_BYTES_MAX / 1024);
            return Err(field_error(ErrorCode::InvalidField, "update", "too_long", message));
        }
        let state = self.app.directory().read_local();
        open.edit(&state, &self.app.services.room_bus, me, edit).map_err(|fault| match fault {
            EditError::Invalid(cause) => {
                field_error(ErrorCode::InvalidField, "update", "invalid", format!("`update` {cause}"))
            }
            EditError::Behind => ProtocolError {
                retry_after_ms: Some(1_000),
                ..error(
                    ErrorCode::NotesBehind,
                    "the edit builds on text that this node does not have yet: send it again",
                )
            },
            EditError::Rejected(rejection) => rejected(rejection),
        })
    }

    /// Sends the news of the open notes, or closes them if the client may no longer read them.
    pub(super) fn notes_woke(&mut self, wake: NotesWake) {
        let Some((meeting, me, _)) = self.session.identity() else { return };
        let state = self.app.directory().read_local();
        if matches!(&self.notes, ClientNotes::Open(open, _) if open.current(&state, me).is_none()) {
            self.notes = ClientNotes::Closed;
            // The list may be the same, if this node could not store edits. A change makes the client open them again.
            self.session.handle_lists(vec![List { push: Push::Notes { notes: None }, is_empty: true }]);
            self.session.handle_lists(lists_of(&state, meeting, me, self.session.is_host()));
        }
        match (wake, &mut self.notes) {
            (None, ClientNotes::Open(open, _)) => {
                open.take_news(&state, me).into_iter().for_each(|news| self.session.handle_notes(news))
            }
            (None, _) => {}
            (Some((id, Ok(()))), ClientNotes::Closed) => {
                let message = "these notes are from before your visit: ask a host to show or delete them";
                self.session.handle_decided(id, Err(error(ErrorCode::AccessDenied, message)));
            }
            (Some((id, Err(ProposeError::Rejected(Rejection::NotSupportedYet)))), _) => {
                let message = "shared notes need cluster version 6: ask the operator to finish the upgrade";
                self.session.handle_decided(id, Err(error(ErrorCode::AccessDenied, message)));
            }
            (Some((id, opened)), _) => self.session.handle_decided(id, opened.map_err(|fault| propose_error(&fault))),
        }
    }
}
