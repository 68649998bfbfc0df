//! `PerformRpc`.

use livekit_protocol::data_packet::Value as Content;
use livekit_protocol::rpc_response::Value as Outcome;
use livekit_protocol::{DataPacket, LeaveRequest, RpcAck, RpcError, RpcRequest, RpcResponse};
use plenary_api::ports::media::MediaEvent;
use plenary_directory::model::{ControlEvent, ControlRequest, Packet};
use prost::Message as _;
use serde_json::{Value, json};
use tokio::time::timeout;

use super::grants::{requests, session_of};
use super::{Application, Client, Request, connect};
use crate::support::socket::{DEADLINE, LiveServer};

/// Calls a method of Ada's client. Returns the status and the body.
async fn call(application: &Application<'_>, payload: &str, timeout_ms: u32) -> (u16, Value) {
    let body = json!({"room": "lab", "destinationIdentity": "ada", "method": "greet", "payload": payload,
        "responseTimeoutMs": timeout_ms});
    let answer = application.call("RoomService/PerformRpc", &json!({"room": "lab", "roomAdmin": true}), &body).await;
    (answer.status.as_u16(), answer.json())
}

/// Waits for the request that a client's media session is to send.
async fn request_for(server: &LiveServer, client: &mut Client) -> RpcRequest {
    let find = |request| {
        let ControlRequest::Send { packet, .. } = request else { return None };
        let Content::RpcRequest(request) = DataPacket::decode(&*packet.bytes).unwrap().value? else { return None };
        Some(request)
    };
    let waiting = async {
        loop {
            client.pending().await;
            if let Some(request) = requests(server).into_iter().find_map(find) {
                return request;
            }
        }
    };
    timeout(DEADLINE, waiting).await.unwrap()
}

fn respond(server: &LiveServer, identity: &str, id: &str, outcome: Outcome) {
    let events = server.world.media.sessions.lock()[&session_of(server, "lab", identity)].clone();
    let response = RpcResponse { request_id: id.to_owned(), value: Some(outcome) };
    for value in [Content::RpcAck(RpcAck { request_id: id.to_owned() }), Content::RpcResponse(response)] {
        let packet =
            DataPacket { destination_identities: vec![id.to_owned()], value: Some(value), ..Default::default() };
        let packet = Packet { is_reliable: true, bytes: packet.encode_to_vec() };
        events.try_send(MediaEvent::Control(ControlEvent::Received(packet))).unwrap();
    }
}

#[tokio::test]
async fn a_call_through_another_node_ends_with_the_response_or_says_why_there_is_none() {
    let server = LiveServer::new().await;
    let second = LiveServer::with(server.world.second_node().await).await;
    let application = Application::of(&second, "campus").await;
    let join = async |identity| {
        let token = application.token(identity, "lab", &json!({"canPublishData": false}));
        let mut client = connect(&server, "/rtc", &token).await.unwrap();
        client.joined().await;
        client
    };
    let (mut ada, _eve) = (join("ada").await, join("eve").await);

    let greets = async {
        let RpcRequest { id, method, payload, .. } = request_for(&server, &mut ada).await;
        respond(&server, "eve", &id, Outcome::Payload("forged".to_owned()));
        respond(&server, "ada", &id, Outcome::Payload(format!("{method} {payload}")));
    };
    assert_eq!(tokio::join!(call(&application, "Bob", 0), greets).0, (200, json!({"payload": "greet Bob"})));

    let fails = async {
        let error = RpcError { code: 7, message: "Busy".to_owned(), data: "later".to_owned() };
        respond(&server, "ada", &request_for(&server, &mut ada).await.id, Outcome::Error(error));
    };
    let expected = json!({"code": "internal", "msg": "RpcError 7: Busy: later"});
    assert_eq!(tokio::join!(call(&application, "", 0), fails).0, (500, expected));

    let ((status, body), _) = tokio::join!(call(&application, "", 1), request_for(&server, &mut ada));
    assert_eq!((status, &body["msg"]), (408, &json!("RpcError 1502: Response timeout")));
    assert_eq!(call(&application, &"x".repeat(15_361), 0).await.0, 400);

    let leaves = async {
        request_for(&server, &mut ada).await;
        ada.send(Request::Leave(LeaveRequest::default())).await;
    };
    let ((status, body), ()) = tokio::join!(call(&application, "", 60_000), leaves);
    assert_eq!((status, &body["msg"]), (503, &json!("RpcError 1503: Recipient disconnected")));
    assert_eq!(call(&application, "", 0).await.0, 404);
}
