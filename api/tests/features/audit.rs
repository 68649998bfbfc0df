//! The archived part of the audit trail in lists, exports, searches for people and erasure.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::http::StatusCode;
use plenary_api::auth::User;
use plenary_api::features::audit::archives::seal;
use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory as _;
use plenary_directory::model::UserId;
use serde_json::{Value, json};

use crate::support::campus::{as_admin, succeed, text};
use crate::support::{Answer, World};

/// Archives all but the newest entries, in archives of `size`.
pub(crate) async fn archive(world: &World, size: usize) {
    while seal(&*world.directory, &*world.storage, size).await.unwrap() {}
}

fn world() -> World {
    World::with(Settings { limits: Limits::NONE, ..World::new().settings })
}

async fn create(world: &World, token: &str, count: usize) -> String {
    let mut meeting = String::new();
    for _ in 0..count {
        meeting = world.meeting(token, &json!({"meeting_name": "Algebra"})).await;
    }
    meeting
}

async fn ask(world: &World, path: &str) -> Answer {
    world.ask("GET", path, Some(&world.token_with("root", "campus_123", Some("admin"))), None).await
}

/// The pages of a list.
async fn pages(world: &World, query: &str) -> Vec<Vec<Value>> {
    let (mut pages, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = ask(world, &format!("/api/audit?{query}{cursor}")).await.json();
        pages.push(page["data"].as_array().unwrap_or_else(|| panic!("{page}")).clone());
        let Some(next) = page["next_cursor"].as_str() else { return pages };
        cursor = format!("&cursor={next}");
    }
}

#[tokio::test]
async fn lists_and_exports_are_the_same_after_archiving() {
    let world = world();
    let mut meeting = String::new();
    for _ in 0..3 {
        meeting = create(&world, &world.token("ada"), 3).await;
        succeed(&world, "POST", &format!("meeting/{meeting}/start"), Some(&world.token("ada")), json!({})).await;
        create(&world, &world.token_of("ada", "elsewhere"), 2).await;
        create(&world, &world.token("bob"), 4).await;
    }
    let time = text(&pages(&world, "").await[0][12]["timestamp"]);
    let filters = [
        "",
        "user_id=ada",
        "action=meeting.s",
        &format!("meeting_id={meeting}"),
        &format!("from={time}"),
        &format!("to={time}"),
    ]
    .map(str::to_owned);
    let read = async || {
        let mut all = Vec::new();
        for filter in &filters {
            all.push(pages(&world, &format!("limit=4&{filter}")).await);
        }
        (all, as_admin(&world, "GET", "people/ada/export", Value::Null).await["actions"].take())
    };
    let before = read().await;
    assert_eq!((before.0[0].concat().len(), before.1.as_array().unwrap().len()), (24, 12));
    archive(&world, 3).await;
    assert!(world.directory.read_local().audit_len() <= 6);
    assert_eq!(read().await, before);
}

#[tokio::test]
async fn a_request_reads_only_archives_that_can_match_and_not_all_of_those() {
    let world = world();
    let meeting = create(&world, &world.token("ada"), 1).await;
    create(&world, &world.token("bob"), 99).await;
    archive(&world, 1).await;
    for filter in ["user_id=ada", &format!("meeting_id={meeting}")] {
        let before = world.storage.reads.load(Ordering::Relaxed);
        assert_eq!(pages(&world, filter).await.concat().len(), 1);
        assert!(world.storage.reads.load(Ordering::Relaxed) - before < 20, "{filter}");
    }
    assert_eq!(pages(&world, "limit=1000").await.iter().map(Vec::len).collect::<Vec<_>>(), [66, 34]);
}

#[tokio::test]
async fn a_person_who_is_only_in_archives_is_found_and_erased_without_reading_them() {
    let world = world();
    let id = UserId::of_guest(uuid::Uuid::new_v4());
    let guest = User {
        name: Some("Sam Sorrel".to_owned()),
        user_type: Some("guest".to_owned()),
        ..User::new(id, "campus_123".parse().unwrap())
    };
    let guest = world.tokens.issue_user(&guest, world.services.clock.now(), Duration::from_mins(5)).unwrap();
    let (host, new) =
        (world.token("bob"), json!({"meeting_name": "M", "meeting_type": "instant", "guests_allowed": true}));
    let path = format!("meeting/{}", world.meeting(&host, &new).await);
    succeed(&world, "POST", &format!("{path}/start"), Some(&host), json!({})).await;
    succeed(&world, "POST", &format!("{path}/join"), Some(&guest), json!({})).await;
    succeed(&world, "POST", &format!("{path}/end"), Some(&host), json!({})).await;
    succeed(&world, "DELETE", &path, Some(&host), Value::Null).await;
    create(&world, &host, 4).await;
    archive(&world, 2).await;

    let find = async || as_admin(&world, "GET", "users?q=sorr", Value::Null).await["users"].take();
    let id = text(&find().await[0]["user_id"]);
    assert_eq!(pages(&world, "action=meeting.join").await[0][0]["name"], "Sam Sorrel");
    let reads = world.storage.reads.load(Ordering::Relaxed);
    as_admin(&world, "DELETE", &format!("people/{id}?is_id=true"), Value::Null).await;
    assert_eq!((find().await, world.storage.reads.load(Ordering::Relaxed)), (json!([]), reads));
    world.settings.keyring.forget(world.directory.read_local().forgotten());
    let entry = pages(&world, "action=meeting.join").await[0][0].take();
    assert_eq!([&entry["forgotten"], &entry["name"]], [&json!(true), &Value::Null]);
}

#[tokio::test]
async fn an_unreadable_archive_is_reported_and_hides_no_other_entries() {
    let world = world();
    create(&world, &world.token("ada"), 7).await;
    archive(&world, 3).await;
    world.storage.lose_all();

    let first = ask(&world, "/api/audit").await.json();
    assert_eq!((first["data"].as_array().unwrap().len(), &first["next_cursor"]), (4, &json!("4")));
    for (path, advice) in [("/api/audit?cursor=4", "`cursor=1`"), ("/api/people/ada/export", "ask the operator")] {
        let refused = ask(&world, path).await;
        assert_eq!((refused.status, refused.code().as_str()), (StatusCode::SERVICE_UNAVAILABLE, "STORAGE_UNAVAILABLE"));
        assert!(refused.text.contains("entries 1 to 3") && refused.text.contains(advice), "{}", refused.text);
        assert!(refused.headers.contains_key("retry-after"));
    }
    assert!(ask(&world, "/api/audit?cursor=1").await.status.is_success());
}

#[tokio::test]
async fn entries_stay_in_memory_while_the_storage_is_full() {
    let world = world();
    create(&world, &world.token("ada"), 7).await;
    world.storage.is_full.store(true, Ordering::Relaxed);
    assert!(seal(&*world.directory, &*world.storage, 3).await.is_err());
    assert_eq!(world.directory.read_local().audit_len(), 7);
}
