//! A client's open whiteboards and its data messages.

use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use plenary_directory::model::{ParticipantId, Permission, WhiteboardId};
use plenary_directory::state::{Rejection, WHITEBOARD_ELEMENTS_MAX};
use plenary_protocol::{DataMessage, ErrorCode, ProtocolError, Push};
use serde_json::Value;

use super::{Connection, now};
use crate::features::whiteboards::view::is_visible_in_call;
use crate::features::whiteboards::{DrawError, Held, OPEN_MAX, OpenError, OpenWhiteboards, Whiteboards};
use crate::room_bus::{NoticeContent, RoomNotice};
use crate::signalling::pace::CHANGE;
use crate::signalling::session::{WhiteboardRequest, whiteboard_not_found};
use crate::signalling::wire::{error, field_error, propose_error, rejected};

/// The minimum average interval between a client's data messages, and its burst allowance.
const DATA_INTERVAL: Duration = Duration::from_millis(50);
const DATA_BURST: Duration = Duration::from_secs(2);

/// A request about a whiteboard that can be carried out now.
pub(super) struct ReadyRequest {
    id: u64,
    whiteboard: WhiteboardId,
    request: WhiteboardRequest,
    /// Keeps the whiteboard loaded. `None` for requests that don't need that.
    held: Result<Option<Held>, OpenError>,
}

impl<Tx, Rx> Connection<Tx, Rx> {
    /// Sends a data message to everyone else in the room, or to one participant.
    pub(super) fn send_data(
        &mut self,
        topic: String,
        payload: Value,
        to: Option<ParticipantId>,
    ) -> Result<(), ProtocolError> {
        let (Some((meeting, from, _)), now) = (self.session.identity(), now()) else { return Ok(()) };
        if !self.app.directory().read_local().may_notify(meeting, from, to) {
            return Err(rejected(Rejection::PermissionDenied { permission: Permission::SeeAttendees }));
        }
        let paid_at = self.data_paid_at.max(now);
        if let Some(wait) = paid_at.checked_duration_since(now + DATA_BURST) {
            let wait = u64::try_from((wait + DATA_INTERVAL).as_millis()).ok();
            let message = "too many `data` messages: send at most 20 a second, and skip outdated ones";
            return Err(ProtocolError { retry_after_ms: wait, ..error(ErrorCode::RateLimitExceeded, message) });
        }
        self.data_paid_at = paid_at + DATA_INTERVAL;
        self.data_sent += u32::from(to.is_none());
        let number = to.is_none().then_some(self.data_sent);
        let push = Push::Data(DataMessage { participant: from.to_string(), topic, payload, number });
        let push = serde_json::to_string(&push).expect("notifications are plain data").into();
        let (room, content) = (self.session.room(), NoticeContent::Data { push });
        self.app.services.room_bus.send(RoomNotice { meeting, from, to, room, content }, now);
        Ok(())
    }

    /// Carries out a whiteboard request, in request order, once this node has loaded the whiteboard. If it is already
    /// loaded, as it is while anyone draws, the request runs immediately, because clients can disconnect right after
    /// their last stroke.
    pub(super) fn request_whiteboard(&mut self, id: u64, whiteboard: WhiteboardId, request: WhiteboardRequest) {
        let Some((meeting, ..)) = self.session.identity() else { return };
        let app = self.app.clone();
        let mut ready: BoxFuture<'static, ReadyRequest> = Box::pin(async move {
            let held = if request == WhiteboardRequest::Close {
                Ok(None)
            } else {
                app.feature::<Whiteboards>().hold(&app.archives, &app.exports, meeting, whiteboard).await.map(Some)
            };
            ReadyRequest { id, whiteboard, request, held }
        });
        if self.whiteboard_requests.is_empty()
            && let Some(ready) = (&mut ready).now_or_never()
        {
            return self.use_whiteboard(ready);
        }
        self.whiteboard_requests.push_back(ready);
    }

    pub(super) fn use_whiteboard(&mut self, ready: ReadyRequest) {
        let ReadyRequest { id, whiteboard, request, held } = ready;
        if held.is_err() {
            // Charge extra, because the failed lookup needed a linearizable read.
            self.pace.charge(CHANGE, now());
        }
        let done = held.map_err(unavailable).and_then(|_held| self.open_or_draw(whiteboard, request));
        self.session.handle_decided(id, done);
    }

    fn open_or_draw(&mut self, id: WhiteboardId, request: WhiteboardRequest) -> Result<(), ProtocolError> {
        let Some((meeting, me, _)) = self.session.identity() else { return Ok(()) };
        let open = self.whiteboards.get_or_insert_with(|| self.app.feature::<Whiteboards>().client());
        let state = self.app.directory().read_local();
        let is_visible = || state.whiteboard(meeting, id).is_some_and(|one| is_visible_in_call(&state, one, me));
        match request {
            WhiteboardRequest::Close => open.close(id),
            WhiteboardRequest::Open { .. } | WhiteboardRequest::Draw(_) if !is_visible() => {
                return Err(whiteboard_not_found());
            }
            WhiteboardRequest::Open { .. } if open.is_full(id) => {
                let message = format!("{OPEN_MAX} whiteboards are open: close one of them first");
                return Err(error(ErrorCode::RateLimitExceeded, message));
            }
            WhiteboardRequest::Open { known } => open.open(id, known),
            WhiteboardRequest::Draw(elements) => {
                state.check_drawing(meeting, me).map_err(rejected)?;
                state
                    .whiteboard(meeting, id)
                    .map_or(Ok(()), |one| state.check_not_frozen(meeting, one))
                    .map_err(rejected)?;
                open.draw(&state, meeting, me, id, elements).map_err(refused)?;
            }
        }
        Ok(())
    }

    /// Sends the changes of the client's open whiteboards.
    pub(super) fn drawn(&mut self) {
        let (Some(open), Some((meeting, me, _))) = (&mut self.whiteboards, self.session.identity()) else { return };
        let state = self.app.directory().read_local();
        self.session.handle_drawings(open.take_news(&state, meeting, me));
    }

    /// Has the drawings sent on the pages that the client has come to see.
    pub(super) fn review_pages(&self) {
        self.whiteboards.iter().for_each(OpenWhiteboards::review_pages);
    }
}

fn unavailable(fault: OpenError) -> ProtocolError {
    match fault {
        OpenError::NotFound => whiteboard_not_found(),
        OpenError::NoQuorum => error(ErrorCode::NoQuorum, "the cluster has no quorum: try again"),
        OpenError::Interrupted => error(ErrorCode::Internal, "the node is stopping: try again"),
        OpenError::Archived(fault) => propose_error(&fault),
        OpenError::NoMemory => no_memory(),
    }
}

fn no_memory() -> ProtocolError {
    let message = "the open whiteboards of this meeting's creator take too much memory: close or delete some of them, \
        or ask the operator to give the nodes more memory";
    error(ErrorCode::WhiteboardFull, message)
}

fn refused(fault: DrawError) -> ProtocolError {
    let full = |message: &str| error(ErrorCode::WhiteboardFull, message);
    match fault {
        DrawError::TooMany => full(&format!(
            "a whiteboard can have at most {WHITEBOARD_ELEMENTS_MAX} elements: delete some, or create another whiteboard"
        )),
        DrawError::TooManyDeleted => full("too many deleted elements are waiting to be stored: try again later"),
        DrawError::TooLarge => {
            full("the elements of this whiteboard are too large in total: delete some, or create another whiteboard")
        }
        DrawError::MeetingFull => {
            full("the whiteboards of this meeting are too large in total: delete something on one of them")
        }
        DrawError::NoMemory => no_memory(),
        DrawError::HiddenPage => {
            error(ErrorCode::AccessDenied, "an element is on a page that was not shown to you: draw on another page")
        }
        DrawError::Rejected(rejection) => rejected(rejection),
        DrawError::Version(index) => {
            let path = format!("elements.{index}.version");
            let message =
                format!("`{path}` is far higher than the last version of this element: add 1 for each change");
            field_error(ErrorCode::InvalidField, &path, "out_of_range", message)
        }
    }
}
