//! What administrators see of usage, and that they can end and delete meetings that they can't read.

use axum::http::StatusCode;
use serde_json::{Value, json};

use crate::support::socket::LiveServer;
use crate::support::{Answer, World};

async fn ask_as_admin(world: &World, tenant: &str, method: &str, path: &str) -> Answer {
    world.ask(method, path, Some(&world.token_with("root", tenant, Some("admin"))), None).await
}

/// The body of an administrator's successful request.
async fn admin(world: &World, method: &str, path: &str) -> Value {
    let answer = ask_as_admin(world, "campus_123", method, path).await;
    assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
    answer.json()
}

/// One field of all items of a list, which is read one item at a time.
async fn column(world: &World, path: &str, field: &str) -> Vec<Value> {
    let (mut values, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = admin(world, "GET", &format!("{path}limit=1{cursor}")).await;
        values.extend(page["data"].as_array().expect("a list").iter().map(|item| item[field].clone()));
        let Some(next) = page["next_cursor"].as_str() else { return values };
        cursor = format!("&cursor={next}");
    }
}

#[tokio::test]
async fn usage_is_listed_largest_first_and_only_for_the_own_tenant() {
    let (world, long_id) = (World::new(), "a+b&".repeat(32));
    let meetings = [
        ("ada", "campus_123", "Small", 1),
        (&*long_id, "campus_123", "Large", 5000),
        ("ada", "campus_123", "Medium", 2000),
        ("eve", "elsewhere", "Foreign", 3000),
    ];
    for (user, tenant, name, size) in meetings {
        let new = json!({"meeting_name": name, "meeting_description": "x".repeat(size)});
        world.meeting(&world.token_of(user, tenant), &new).await;
    }
    assert_eq!(column(&world, "/api/usage/meetings?", "meeting_name").await, ["Large", "Medium", "Small"]);
    assert_eq!(column(&world, "/api/usage/meetings?user_id=ada&", "meeting_name").await, ["Medium", "Small"]);
    assert_eq!(column(&world, "/api/usage/users?", "user_id").await, [&*long_id, "ada"]);
    assert_eq!(column(&world, "/api/usage/users?", "meetings").await, [1, 2]);

    let bytes: u64 = column(&world, "/api/usage/users?", "bytes").await.iter().filter_map(Value::as_u64).sum();
    let tenant = admin(&world, "GET", "/api/usage").await;
    assert_eq!((&tenant["data"]["meetings"], &tenant["data"]["bytes"]), (&json!(3), &json!(bytes)));
    let invalid = ask_as_admin(&world, "campus_123", "GET", "/api/usage/users?cursor=ada").await;
    assert_eq!(invalid.paths(), ["cursor"]);
}

#[tokio::test]
async fn an_administrator_ends_and_deletes_a_meeting_without_reading_it_and_is_audited() {
    let open = LiveServer::new().await;
    let (world, host) = (&open.world, open.world.token("host"));
    let meeting = world.meeting(&host, &json!({"meeting_name": "M", "meeting_type": "instant"})).await;
    let (path, _host) = (format!("/api/meeting/{meeting}"), open.joined(&meeting, "host").await);
    let sent = world.ask("POST", &format!("{path}/chat"), Some(&host), Some(&json!({"message": "Psst"}))).await;
    assert!(sent.status.is_success(), "{}", sent.text);

    let end = format!("{path}/end");
    assert_eq!(ask_as_admin(world, "elsewhere", "POST", &end).await.status, StatusCode::NOT_FOUND);
    assert_eq!(ask_as_admin(world, "campus_123", "DELETE", &path).await.status, StatusCode::CONFLICT, "it is live");
    let nothing =
        json!({"duration_minutes": 0, "max_participants": 0, "total_chat_messages": 0, "recording_url": null});
    assert_eq!(
        admin(world, "POST", &end).await["data"],
        json!({"id": meeting, "status": "ended", "final_stats": nothing})
    );
    assert_eq!(
        world.ask("POST", &end, Some(&host), None).await.json()["data"]["final_stats"]["total_chat_messages"],
        1
    );
    for part in ["", "/chat", "/participants", "/analytics"] {
        let read = ask_as_admin(world, "campus_123", "GET", &format!("{path}{part}")).await;
        assert_eq!(read.status, StatusCode::NOT_FOUND, "{part}");
    }

    assert_eq!(ask_as_admin(world, "elsewhere", "DELETE", &path).await.status, StatusCode::NOT_FOUND);
    admin(world, "DELETE", &path).await;
    assert_eq!(admin(world, "GET", "/api/usage").await["data"]["bytes"], 0);
    assert_eq!(column(world, "/api/audit?user_id=root&", "action").await, ["meeting.delete", "meeting.end"]);
}
