//! Room composites as streams and recordings.

use plenary_directory::directory::Directory as _;
use serde_json::json;

use super::Application;
use crate::support::socket::LiveServer;

const START: &str = "Egress/StartRoomCompositeEgress";

#[tokio::test]
async fn an_egress_is_started_listed_and_stopped_within_its_tenant() {
    let server = LiveServer::new().await;
    let (own, other) = (Application::of(&server, "campus").await, Application::of(&server, "other").await);
    let (_ada, grant) = (own.join("ada", "lab", &json!({})).await, json!({"roomRecord": true}));
    let stream = json!({"urls": ["rtmp://live.example/app/s3cret"]});
    let request = json!({"roomName": "lab", "stream": stream, "segmentOutputs": [{}], "fileOutputs": [{}]});
    assert_eq!(own.call(START, &json!({}), &request).await.code(), "permission_denied");
    let started = own.call(START, &grant, &request).await;
    for expected in ["rtmp://live.example:1935", "/index.m3u8", "/recordings/"] {
        assert!(started.text.contains(expected) && !started.text.contains("s3cret"), "{}", started.text);
    }
    let id = json!({"egressId": started.json()["egressId"]});
    assert_eq!(own.call("Egress/ListEgress", &grant, &json!({})).await.text.matches("EG_").count(), 1);
    assert!(!other.call("Egress/ListEgress", &grant, &json!({})).await.text.contains("EG_"));
    assert_eq!(other.call("Egress/StopEgress", &grant, &id).await.code(), "not_found");
    assert_eq!(own.call("Egress/StopEgress", &grant, &id).await.json()["status"], "EGRESS_ENDING");

    assert!(own.call(START, &grant, &request).await.status.is_success());
    let meeting = server.world.directory.read_local().streams().next().unwrap().meeting;
    assert!(server.world.directory.read_local().watch_link(meeting).is_some());
    server.world.ask("DELETE", &format!("/api/livekit/keys/{}", own.id), Some(&own.admin), None).await;
    server.until(|state| state.streams().next().is_none()).await;
    assert!(server.world.directory.read_local().watch_link(meeting).is_none());
}

#[tokio::test]
async fn unsupported_options_are_refused_by_name() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    for (name, request) in [
        ("layout", json!({"layout": "grid"})),
        ("audio_only", json!({"audio_only": true})),
        ("preset", json!({"preset": "H264_1080P_30"})),
        ("file_outputs", json!({"file_outputs": [{"s3": {}}]})),
        ("filepath", json!({"file": {"filepath": "lab.mp4"}})),
        ("filename_prefix", json!({"segment_outputs": [{"filename_prefix": "lab"}]})),
        ("playlist_name", json!({"segment_outputs": [{"playlist_name": "lab.m3u8"}]})),
        ("live_playlist_name", json!({"segment_outputs": [{"live_playlist_name": "live.m3u8"}]})),
    ] {
        let refused = application.call(START, &json!({"roomRecord": true}), &request).await;
        assert!(refused.text.contains(&format!("support this `{name}`")), "{}", refused.text);
    }
}
