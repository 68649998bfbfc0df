//! A guest stays a guest, whichever token they exchange theirs for.

use axum::http::StatusCode;
use serde_json::json;

use crate::support::World;

#[tokio::test]
async fn a_guest_who_hosts_learns_nothing_from_the_user_directory() {
    let world = World::new();
    for user in ["ada", "former"] {
        world.meeting(&world.token_of(user, "default"), &json!({"meeting_name": "M"})).await;
    }
    let guest = world.ask("POST", "/api/auth/guest", None, Some(&json!({"name": "Eve"}))).await.json();
    for (token, reads_directory) in [
        (guest["data"]["token"].as_str().unwrap().to_owned(), false),
        (world.token_with("former", "default", Some("guest")), false),
        (world.token_of("teacher", "default"), true),
    ] {
        let series = json!({
            "meeting_name": "M",
            "meeting_type": "recurring",
            "meeting_start_time": "2099-01-05T09:00:00Z",
            "recurrence": {"rrule": "FREQ=DAILY", "timezone": "UTC"},
        });
        let id = world.meeting(&token, &series).await;
        let ask = async |method, path: &str, token: &str, body| {
            let answer = world.ask(method, &format!("/api/meeting/{id}/{path}"), Some(token), Some(&body)).await;
            assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text);
            answer.json()["data"].clone()
        };
        let added = ask("POST", "participants", &token, json!({"participants": ["ada"]})).await;
        assert_eq!(added["added_participants"][0]["name"] == "ada", reads_directory, "{added}");
        ask("POST", "start", &token, json!({})).await;
        // Without an attendee it would be a preparation, from which nobody is absent.
        let bob = ask("POST", "join", &world.token_of("bob", "default"), json!({})).await;
        world.connect(&id, bob["participant_id"].as_str().unwrap()).await;
        for step in ["end", "start"] {
            ask("POST", step, &token, json!({})).await;
        }
        let joined = ask("POST", "join", &token, json!({})).await;
        let rejoined = ask("POST", "join", joined["rejoin_token"].as_str().unwrap(), json!({})).await;
        for token in [&token, joined["access_token"].as_str().unwrap(), rejoined["access_token"].as_str().unwrap()] {
            let attendance = ask("GET", "attendance", token, json!({})).await.to_string();
            assert_eq!(attendance.contains("ada@example.org"), reads_directory, "{attendance}");
        }

        let with_co_host = world.meeting(&token, &json!({"meeting_name": "M", "co_hosts": ["ada"]})).await;
        let state = world.services.directory.read_local();
        let co_host = state.participant_of(with_co_host.parse().unwrap(), &"ada".parse().unwrap()).unwrap();
        assert_eq!(co_host.name == "ada", reads_directory);
    }
}
