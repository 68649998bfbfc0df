//! Removing a meeting from one's own agenda.

use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use serde_json::json;

use crate::support::World;

#[tokio::test]
async fn a_hidden_meeting_leaves_only_the_callers_agenda_and_feed() {
    let world = World::new();
    let ask = async |who: &str, method: &str, path: &str| {
        let answer = world.ask(method, path, Some(&world.token(who)), None).await;
        assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
        answer
    };
    let new =
        json!({"meeting_name": "M", "meeting_start_time": "2090-01-01T09:00:00Z", "participants": ["ada@example.org"]});
    let id = world.meeting(&world.token("host"), &new).await;
    let (meeting, hidden) = (format!("/api/meeting/{id}"), format!("/api/agenda/hidden/{id}"));
    ask("host", "POST", &format!("{meeting}/start")).await;
    let listed = async |who: &str| {
        let created = ask(who, "POST", "/api/me/calendar").await.json();
        let url = created["data"]["url"].as_str().unwrap();
        let mut found = Vec::new();
        for path in ["/api/agenda", "/api/agenda/live", &url[url.find("/api/").unwrap()..], "/api/agenda/hidden"] {
            found.push(ask(who, "GET", path).await.text.contains(&id));
        }
        found
    };

    ask("ada", "PUT", &hidden).await;
    assert_eq!(listed("ada").await, [false, false, false, true]);
    assert_eq!(listed("host").await, [true, true, true, false]);
    ask("ada", "GET", &meeting).await;
    ask("ada", "DELETE", &hidden).await;
    assert_eq!(listed("ada").await, [true, true, true, false]);
    assert_eq!(world.ask("PUT", &hidden, Some(&world.token("eve")), None).await.status, StatusCode::NOT_FOUND);

    ask("host", "POST", &format!("{meeting}/end")).await;
    assert_eq!(world.archive().await, 1);
    ask("ada", "PUT", &hidden).await;
    assert_eq!(world.directory.read_local().meeting_counts().1, 1, "the meeting stays archived");
    assert_eq!(ask("ada", "GET", "/api/me/export").await.json()["data"]["hidden_meetings"], json!([id]));
    ask("ada", "DELETE", "/api/me").await;
    let (tenant, ada) = ("campus_123".parse().unwrap(), "ada".parse().unwrap());
    assert!(world.directory.read_local().hidden_meetings(&tenant, &ada).is_empty());
}
