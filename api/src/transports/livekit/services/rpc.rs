//! `PerformRpc`: calls a method of a client, on whichever node that is.
//!
//! The call listens to the room bus under a participant id of its own, which the client sees as the caller's identity.

use std::time::Duration;

use axum::http::StatusCode;
use livekit_protocol::data_packet::Value;
use livekit_protocol::rpc_response::Value as Outcome;
use livekit_protocol::{DataPacket, PerformRpcRequest, PerformRpcResponse, RpcError, RpcRequest, RpcResponse};
use plenary_directory::model::ParticipantId;
use prost::Message;
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use super::participants::{find_client, notify};
use super::{Call, Failure};
use crate::http::problem::{Code, Problem};
use crate::room_bus::{Listener, LiveKitNotice, NoticeContent};

/// The limits of the SDKs for a request that is one packet, in bytes.
const MAX_PAYLOAD_BYTES: usize = 15 * 1024;
const MAX_METHOD_BYTES: usize = 1024;

/// How long a client has to respond, by default and at most, in milliseconds.
const DEFAULT_TIMEOUT_MS: u32 = 10_000;
const MAX_TIMEOUT_MS: u32 = 600_000;

/// How long a client has to acknowledge the request, as between two clients. It may have to open its data channel first.
const ACKNOWLEDGEMENT_TIME: Duration = Duration::from_secs(7);

/// LiveKit's codes for the errors that the caller detects.
const CONNECTION_TIMEOUT: u32 = 1501;
const RESPONSE_TIMEOUT: u32 = 1502;
const RECIPIENT_DISCONNECTED: u32 = 1503;
const UNSUPPORTED_VERSION: u32 = 1404;

pub(super) async fn perform(call: &Call, request: PerformRpcRequest) -> Result<PerformRpcResponse, Failure> {
    let PerformRpcRequest { room, destination_identity, method, payload, response_timeout_ms } = request;
    let record = find_client(call, &room, &destination_identity).await?;
    call.require_upgrade()?;
    for (name, text, most) in [("payload", &payload, MAX_PAYLOAD_BYTES), ("method", &method, MAX_METHOD_BYTES)] {
        if text.len() > most {
            let message = format!("`{name}` can have at most {most} bytes: shorten it");
            return Err(Problem::new(Code::PayloadTooLarge, message).into());
        }
    }
    let timeout_ms =
        if response_timeout_ms == 0 { DEFAULT_TIMEOUT_MS } else { response_timeout_ms.min(MAX_TIMEOUT_MS) };
    let caller = ParticipantId::from_uuid(Uuid::now_v7());
    let id = caller.to_string();
    let request = RpcRequest {
        id: id.clone(),
        method,
        payload,
        response_timeout_ms: timeout_ms,
        version: 1,
        ..Default::default()
    };
    let packet = DataPacket { participant_identity: id, value: Some(Value::RpcRequest(request)), ..Default::default() };
    let mut listener = call.app.services.room_bus.listen(record.meeting, caller, None);
    let (node, bytes) = (call.app.media().node().0, packet.encode_to_vec().into());
    notify(call, record.meeting, Some(record.id), LiveKitNotice::Call { caller, node, timeout_ms, bytes });
    let outcome = tokio::select! {
        // A client may respond and then leave.
        biased;
        outcome = response(&mut listener) => outcome,
        () = call.until_gone(&record) => Err(error(RECIPIENT_DISCONNECTED, "Recipient disconnected")),
        () = sleep(Duration::from_millis(timeout_ms.into())) => Err(error(RESPONSE_TIMEOUT, "Response timeout")),
        () = call.app.shutdown.cancelled() => return Err(Failure::unavailable("this node is stopping: try again")),
    };
    Ok(PerformRpcResponse { payload: outcome? })
}

async fn response(listener: &mut Listener) -> Result<String, RpcError> {
    let unreachable = |_| error(CONNECTION_TIMEOUT, "Connection timeout");
    let mut response = timeout(ACKNOWLEDGEMENT_TIME, next_reply(listener)).await.map_err(unreachable)?;
    loop {
        match response.map(|response| response.value) {
            None => response = next_reply(listener).await,
            Some(None) => return Ok(String::new()),
            Some(Some(Outcome::Payload(payload))) => return Ok(payload),
            Some(Some(Outcome::Error(error))) => return Err(error),
            Some(Some(Outcome::CompressedPayload(_))) => {
                return Err(error(UNSUPPORTED_VERSION, "Unsupported RPC version"));
            }
        }
    }
}

/// The client's response; `None` for its acknowledgement.
async fn next_reply(listener: &mut Listener) -> Option<RpcResponse> {
    loop {
        let notice = listener.notices.recv().await.expect("the bus keeps the sender while its listener exists");
        if let NoticeContent::LiveKit(LiveKitNotice::Reply { response, .. }) = &notice.content {
            return response.as_deref().and_then(|bytes| RpcResponse::decode(bytes).ok());
        }
    }
}

fn error(code: u32, message: &str) -> RpcError {
    RpcError { code, message: message.to_owned(), data: String::new() }
}

/// Applications can only tell these errors apart by their codes and texts, so both are those of LiveKit's server.
impl From<RpcError> for Failure {
    fn from(RpcError { code: number, message, data }: RpcError) -> Self {
        let (status, code) = match number {
            CONNECTION_TIMEOUT | RESPONSE_TIMEOUT => (StatusCode::REQUEST_TIMEOUT, "canceled"),
            RECIPIENT_DISCONNECTED => (StatusCode::SERVICE_UNAVAILABLE, "unavailable"),
            // The client has no such method.
            1400 => (StatusCode::BAD_REQUEST, "invalid_argument"),
            UNSUPPORTED_VERSION => (StatusCode::NOT_IMPLEMENTED, "unimplemented"),
            _ => (StatusCode::INTERNAL_SERVER_ERROR, "internal"),
        };
        let separator = if data.is_empty() { "" } else { ": " };
        Self { status, code, message: format!("RpcError {number}: {message}{separator}{data}") }
    }
}
