//! Messages that are short, but large once they are decoded or answered.

use livekit_protocol::JoinRequest;
use prost::Message;
use serde_json::json;

use super::{Application, connect, with_request};
use crate::support::socket::LiveServer;

#[tokio::test]
async fn a_join_request_with_too_many_tracks_is_refused() {
    let server = LiveServer::new().await;
    let token = Application::of(&server, "campus_123").await.token("ada", "class", &json!({}));
    let track = JoinRequest { add_track_requests: vec![Default::default()], ..Default::default() }.encode_to_vec();
    for (count, refusal) in [(2, None), (500_000, Some(400))] {
        let path = with_request("/rtc/v1", &track.repeat(count));
        assert_eq!(connect(&server, &path, &token).await.err(), refusal);
    }
}

#[tokio::test]
async fn a_room_is_listed_once_however_often_it_is_named() {
    let server = LiveServer::new().await;
    let (application, grants) =
        (Application::of(&server, "campus_123").await, json!({"roomCreate": true, "roomList": true}));
    application.call("RoomService/CreateRoom", &grants, &json!({"name": "class"})).await;
    let list =
        async |count| application.call("RoomService/ListRooms", &grants, &json!({"names": vec!["class"; count]})).await;
    assert_eq!(list(100).await.json()["rooms"].as_array().unwrap().len(), 1);
    assert_eq!(list(20_000).await.code(), "malformed");
}
