//! LiveKit's server API over Twirp: each call is a POST with a message in protobuf or JSON.

mod dispatches;
mod egress;
mod moves;
mod participants;
mod rooms;
mod rpc;

use std::sync::Arc;

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use plenary_directory::model::{MeetingId, MeetingStatus, Participant};
use plenary_directory::state::State;
use plenary_input::json::check_size;
use prost::Message;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use super::access::{Access, Credentials};
use super::{json, protobuf};
use crate::app::App;
use crate::balance::queue::Client;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::queueing::{holding, turn};
use crate::input::encoding::media_type;

const PROTOBUF: &str = "application/protobuf";

/// An authenticated call.
struct Call {
    app: App,
    access: Access,
    site: Site,
    is_protobuf: bool,
    body: Bytes,
}

pub(super) async fn call(
    app: App,
    Path((service, method)): Path<(String, String)>,
    Credentials(access): Credentials,
    site: Site,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let is_protobuf = media_type(&headers).as_deref() == Some(PROTOBUF);
    let call = match access {
        Ok(access) => Call { app, access, site, is_protobuf, body },
        Err(problem) => return Failure::from(problem).into_response(),
    };
    let is_read = method.starts_with("List") || method.starts_with("Get");
    match turn(&call.app, Client::Key(call.access.key.id), is_read).await {
        Ok(place) => {
            let mut response = Box::pin(dispatch(&call, &service, &method));
            holding(Some(place), response.as_mut()).await
        }
        Err(problem) => Failure::from(problem).into_response(),
    }
}

async fn dispatch(call: &Call, service: &str, method: &str) -> Response {
    let unimplemented = |instead: &str| {
        error(StatusCode::NOT_IMPLEMENTED, "unimplemented", &format!("Plenary has no {service}/{method}: {instead}"))
    };
    match (service.strip_prefix("livekit.").unwrap_or_default(), method) {
        ("RoomService", "CreateRoom") => call.run(rooms::create).await,
        ("RoomService", "ListRooms") => call.run(rooms::list).await,
        ("RoomService", "DeleteRoom") => call.run(rooms::delete).await,
        ("RoomService", "UpdateRoomMetadata") => call.run(rooms::update_metadata).await,
        ("RoomService", "SendData") => call.run(participants::send_data).await,
        ("RoomService", "ListParticipants") => call.run(participants::list).await,
        ("RoomService", "GetParticipant") => call.run(participants::get).await,
        ("RoomService", "RemoveParticipant") => call.run(participants::remove).await,
        ("RoomService", "MutePublishedTrack") => call.run(participants::mute).await,
        ("RoomService", "UpdateParticipant") => call.run(participants::update).await,
        ("RoomService", "UpdateSubscriptions") => call.run(participants::update_subscriptions).await,
        ("RoomService", "MoveParticipant") => call.run(moves::move_participant).await,
        ("RoomService", "PerformRpc") => call.run(rpc::perform).await,
        ("RoomService", "ForwardParticipant") => unimplemented("let the participant join both rooms"),
        ("AgentDispatchService", "CreateDispatch") => call.run(dispatches::create).await,
        ("AgentDispatchService", "ListDispatch") => call.run(dispatches::list).await,
        ("AgentDispatchService", "DeleteDispatch") => call.run(dispatches::delete).await,
        ("Egress", "StartRoomCompositeEgress") => call.run(egress::start).await,
        ("Egress", "ListEgress") => call.run(egress::list).await,
        ("Egress", "StopEgress") => call.run(egress::stop).await,
        ("Egress", _) => unimplemented("use StartRoomCompositeEgress for streams and recordings, or receive with WHEP"),
        ("Ingress", _) => unimplemented("publish with WHIP at /whip/:id"),
        ("SIP", _) => unimplemented("connect a SIP gateway as a participant, or with WHIP and WHEP"),
        _ => error(StatusCode::NOT_FOUND, "bad_route", &format!("there is no {service}/{method}")),
    }
}

impl Call {
    async fn run<Q, R, E>(&self, handle: impl AsyncFnOnce(&Self, Q) -> Result<R, E>) -> Response
    where
        Q: Message + Default + DeserializeOwned,
        R: Message + Serialize,
        Failure: From<E>,
    {
        let request = match self.is_protobuf {
            true => protobuf::decode(&self.body),
            false => {
                check_size(&self.body, protobuf::MAX_FIELDS).map_err(|fault| format!("it {fault}")).and_then(|()| {
                    serde_json::from_slice(&self.body).and_then(json::read).map_err(|fault| fault.to_string())
                })
            }
        };
        let request = match request {
            Ok(request) => request,
            // The parser may quote a value, and an RTMP URL contains a stream key.
            Err(fault) if fault.to_lowercase().contains("rtmp") => {
                return error(StatusCode::BAD_REQUEST, "malformed", "the body is invalid: check `stream_outputs`");
            }
            Err(fault) => return error(StatusCode::BAD_REQUEST, "malformed", &format!("the body is invalid: {fault}")),
        };
        match handle(self, request).await {
            Ok(response) if self.is_protobuf => ([(CONTENT_TYPE, PROTOBUF)], response.encode_to_vec()).into_response(),
            Ok(response) => Json(response).into_response(),
            Err(fault) => Failure::from(fault).into_response(),
        }
    }

    fn require_admin(&self, room: &str) -> Result<(), Problem> {
        let grants = &self.access.claims.video;
        self.access.require(grants.room_admin && grants.room == room, "roomAdmin")
    }

    /// The running meeting of a room that the token may administer, and a state that includes all earlier writes.
    async fn administer(&self, room: &str) -> Result<(Arc<State>, MeetingId), Problem> {
        self.require_admin(room)?;
        self.find(room).await
    }

    async fn find(&self, room: &str) -> Result<(Arc<State>, MeetingId), Problem> {
        let state = self.app.directory().read_linearizable().await?;
        let meeting = running(&state, &self.access, room);
        Ok((state, meeting.ok_or_else(|| Problem::new(Code::NotFound, "requested room does not exist"))?))
    }

    /// Fails while the cluster may have a node that ignores the call's notices.
    fn require_upgrade(&self) -> Result<(), Failure> {
        if self.app.directory().read_local().cluster_version() >= 4 {
            return Ok(());
        }
        Err(Failure::unavailable("this call needs cluster version 4: finish the upgrade of all nodes"))
    }

    /// Waits until a change of a meeting fulfils a condition.
    async fn until(&self, meeting: MeetingId, holds: impl Fn(&State) -> bool) {
        let mut subscription = self.app.hub.subscribe(meeting, crate::hub::Interest::AnyChange);
        while !holds(&self.app.directory().read_local()) && subscription.updates.recv().await.is_some() {}
    }

    /// Waits until the session in this record has ended.
    async fn until_gone(&self, record: &Participant) {
        let session = |record: &Participant| record.session.as_ref().map(|session| session.id);
        let is_gone = |state: &State| state.participant(record.meeting, record.id).and_then(session) != session(record);
        self.until(record.meeting, is_gone).await;
    }
}

/// The meeting of a room, if it is running.
fn running(state: &State, access: &Access, room: &str) -> Option<MeetingId> {
    let meeting = state.listed_meeting(state.meeting_of_room(&access.key.tenant, room)?)?;
    matches!(meeting.status, MeetingStatus::Live | MeetingStatus::Paused).then_some(meeting.id)
}

/// An error with one of Twirp's codes.
struct Failure {
    status: StatusCode,
    code: &'static str,
    message: String,
}

impl Failure {
    fn unavailable(message: &str) -> Self {
        Self { status: StatusCode::SERVICE_UNAVAILABLE, code: "unavailable", message: message.to_owned() }
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        error(self.status, self.code, &self.message)
    }
}

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Self {
        let (status, code) = match problem.code.status() {
            StatusCode::UNAUTHORIZED => (StatusCode::UNAUTHORIZED, "unauthenticated"),
            StatusCode::FORBIDDEN => (StatusCode::FORBIDDEN, "permission_denied"),
            StatusCode::NOT_FOUND => (StatusCode::NOT_FOUND, "not_found"),
            StatusCode::CONFLICT | StatusCode::GONE => (StatusCode::PRECONDITION_FAILED, "failed_precondition"),
            StatusCode::TOO_MANY_REQUESTS | StatusCode::INSUFFICIENT_STORAGE => {
                (StatusCode::TOO_MANY_REQUESTS, "resource_exhausted")
            }
            StatusCode::SERVICE_UNAVAILABLE => (StatusCode::SERVICE_UNAVAILABLE, "unavailable"),
            other if other.is_client_error() => (StatusCode::BAD_REQUEST, "invalid_argument"),
            _ => (StatusCode::INTERNAL_SERVER_ERROR, "internal"),
        };
        Self { status, code, message: problem.message }
    }
}

pub(super) fn error(status: StatusCode, code: &str, message: &str) -> Response {
    (status, Json(json!({"code": code, "msg": message}))).into_response()
}
