//! The policy as a resource, and what it says about data and sessions. `rights/policies.rs` has the table of rights.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod attendees;
mod editing;
mod meetings;

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use axum::http::StatusCode;
use plenary_api::auth::User;
use plenary_api::settings::Settings;
use plenary_directory::clock::Clock;
use plenary_directory::local::Local;
use plenary_directory::model::Timestamp;
use serde_json::{Value, json};

use crate::support::campus::{as_admin, succeed, text};
use crate::support::recorder::Recorder;
use crate::support::{Answer, World, request};

fn token(world: &World, user: &str, role: &str) -> String {
    world.token_with(user, "campus_123", Some(role))
}

async fn choose(world: &World, preset: &str) {
    let policy = as_admin(world, "GET", "policy", Value::Null).await["presets"][preset].take();
    as_admin(world, "PUT", "policy", policy).await;
}

async fn put(world: &World, admin: &str, policy: Value) -> Answer {
    world.ask("PUT", "/api/policy", Some(admin), Some(&policy)).await
}

/// A server whose clock is ahead by the returned number of minutes.
fn with_movable_clock() -> (World, Arc<AtomicI64>) {
    let (mut world, minutes) = (World::new(), Arc::new(AtomicI64::new(0)));
    let (ahead, system) = (Arc::clone(&minutes), Clock::system());
    let now = move || Timestamp::from_millis(system.now().millis() + ahead.load(Ordering::Relaxed) * 60_000);
    world.services.clock = Clock::from_fn(now);
    world.directory = Arc::new(Local::single(world.services.clock.clone(), 1));
    world.services.directory = Arc::clone(&world.directory) as _;
    world.router = world.server().router();
    (world, minutes)
}

fn lasting_admin(world: &World) -> String {
    let user: User = world.tokens.verify_user(&token(world, "root", "admin")).unwrap();
    world.tokens.issue_user(&user, Clock::system().now(), Duration::from_hours(24 * 7)).unwrap()
}

#[tokio::test]
async fn the_home_page_offers_guests_only_what_the_policy_allows() {
    let world = World::new();
    let admin = world.token_with("root", "default", Some("admin"));
    let marks = async || {
        let page = world.ask("GET", "/", None, None).await.text;
        ["data-guests", "data-no-encryption"].map(|mark| page.contains(mark))
    };
    assert_eq!(marks().await, [true, false]);
    for (rights, expected) in [(json!(["host", "create_meetings"]), [true, true]), (json!([]), [false, false])] {
        let saved = put(&world, &admin, json!({"guests": rights})).await;
        assert_eq!(saved.status, StatusCode::OK, "{}", saved.text);
        assert_eq!(marks().await, expected);
    }
}

#[tokio::test]
async fn a_policy_is_chosen_replaced_conditionally_and_audited() {
    let world = World::new();
    let (admin, student) = (token(&world, "root", "admin"), token(&world, "sam", "Student"));
    let before = world.ask("GET", "/api/policy", Some(&admin), None).await;
    let data = before.json()["data"].take();
    assert_eq!(
        (&data["chosen"], &data["preset"], &data["policy"]),
        (&json!(false), &json!("open"), &data["presets"]["open"])
    );
    assert_eq!(succeed(&world, "GET", "me", Some(&student), Value::Null).await.get("policy"), None);

    let mut school = data["presets"]["school"].clone();
    school["domains"] = json!(["@School.Example"]);
    let conditional = async || {
        let mut request = request("PUT", "/api/policy", Some(&admin), Some(school.to_string()));
        request.headers_mut().insert("if-match", before.headers["etag"].clone());
        world.send(request).await
    };
    let saved = conditional().await;
    let data = saved.json()["data"].take();
    assert_eq!((&data["chosen"], &data["preset"]), (&json!(true), &json!("school")), "{}", saved.text);
    assert_eq!(data["policy"]["domains"], json!(["school.example"]));
    assert_ne!(saved.headers["etag"], before.headers["etag"]);
    assert_eq!(conditional().await.status, StatusCode::PRECONDITION_FAILED);

    let own = succeed(&world, "GET", "me", Some(&student), Value::Null).await["policy"].take();
    let locked = json!(["private_chat", "recording_access", "attendee_permissions.rename"]);
    assert_eq!((&own["rights"], &own["locked"]), (&json!([]), &locked));
    assert_eq!(own["meeting_defaults"]["guests_allowed"], false);
    succeed(&world, "POST", "auth/activity", Some(&student), Value::Null).await;
    let roles = as_admin(&world, "GET", "policy", Value::Null).await["known_roles"].take();
    assert_eq!(roles, json!([{"role": "student", "users": 1}]));
    let trail = as_admin(&world, "GET", "audit?action=policy.update", Value::Null).await.to_string();
    assert_eq!(trail.matches("\"policy.update\"").count(), 1, "{trail}");
    world.meeting(&world.token_with("sam", "elsewhere", Some("student")), &json!({"meeting_name": "Ours"})).await;
}

#[tokio::test]
async fn an_invalid_policy_is_refused_with_its_field() {
    let meetings_kept = Some(Duration::from_hours(24 * 30));
    let world = World::with(Settings { meetings_kept, ..World::new().settings });
    let (admin, role) = (token(&world, "root", "admin"), |name: &str| json!({"role": name, "rights": []}));
    for (policy, path) in [
        (json!({"roles": [role("Admin")]}), "roles.0.role"),
        (json!({"roles": [role("guest")]}), "roles.0.role"),
        (json!({"roles": [role("pupil"), role("Pupil")]}), "roles"),
        (json!({"roles": [{"role": "pupil"}]}), "roles.0.rights"),
        (json!({"other_roles": ["fly"]}), "other_roles.0"),
        (json!({"guests": ["create_meetings"]}), "guests"),
        (json!({"domains": ["not a domain"]}), "domains"),
        (json!({"retention": {"meeting_days": 31}}), "retention.meeting_days"),
        (json!({"retention": {"recording_days": 31}}), "retention.recording_days"),
        (json!({"retention": {"occurrence_days": 7, "recording_days": 8}}), "retention.recording_days"),
        (json!({"idle_minutes": 1}), "idle_minutes"),
    ] {
        assert_eq!(put(&world, &admin, policy.clone()).await.paths(), [path], "{policy}");
    }
    let data = as_admin(&world, "GET", "policy", Value::Null).await;
    assert_eq!((&data["chosen"], &data["retention_limits"]["meeting_days"]), (&json!(false), &json!(30)));
}

#[tokio::test]
async fn a_shorter_retention_needs_a_confirmation_if_it_deletes_data() {
    let (world, minutes) = with_movable_clock();
    let ((meeting, host), admin) = (world.live().await, lasting_admin(&world));
    let (plain, _) = world.live().await;
    succeed(&world, "POST", &format!("meeting/{plain}/end"), Some(&host), json!({})).await;
    let post =
        async |path: &str| succeed(&world, "POST", &format!("meeting/{meeting}/{path}"), Some(&host), json!({})).await;
    let speaker = text(&post("join").await["participant_id"]);
    let recording = text(&post("recordings/start").await["id"]);
    Recorder::assigned(&world, &meeting, &recording).await.finish(&speaker).await;
    post("end").await;
    let path = format!("meeting/{meeting}/recordings/{recording}");
    succeed(&world, "PATCH", &path, Some(&host), json!({"retention_days": 100})).await;
    minutes.store(3 * 24 * 60, Ordering::Relaxed);
    let get = async |path: &str| succeed(&world, "GET", path, Some(&admin), Value::Null).await;

    assert_eq!(get("retention/preview?days=2").await["total_meetings"], 1, "a recording keeps the other");
    let preview = get("retention/preview?days=2&recording_days=2").await;
    assert_eq!([&preview["total_meetings"], &preview["total_recordings"]], [2, 1]);
    for period in ["meeting_days", "recording_days"] {
        assert!(put(&world, &admin, json!({"retention": {period: 4}})).await.status.is_success());
        assert_eq!(put(&world, &admin, json!({"retention": {period: 2}})).await.paths(), ["confirm_deletion"]);
    }
    let retention = json!({"meeting_days": 2, "recording_days": 2});
    for policy in [json!({"retention": retention, "confirm_deletion": true}), json!({"retention": retention})] {
        assert!(put(&world, &admin, policy).await.status.is_success());
    }
    let preview = get("retention/preview").await;
    assert_eq!([&preview["configured_days"], &preview["total_meetings"], &preview["total_recordings"]], [2, 2, 1]);
    let shown = get(&path).await["delete_at"].take();
    assert!(shown.is_string() && shown == preview["recordings"][0]["delete_at"], "{shown}: {preview}");
}

#[tokio::test]
async fn engagement_scores_can_be_turned_off_in_every_view() {
    let world = World::new();
    let (meeting, host) = world.live().await;
    let path = |rest: &str| format!("meeting/{meeting}/{rest}");
    let bob = succeed(&world, "POST", &path("join"), Some(&world.token("bob")), json!({})).await;
    world.connect(&meeting, &text(&bob["participant_id"])).await;
    succeed(&world, "POST", &path("end"), Some(&host), json!({})).await;
    for has_scores in [true, false] {
        as_admin(&world, "PUT", "policy", json!({"engagement_scores": has_scores})).await;
        let attendance = succeed(&world, "GET", &path("attendance"), Some(&host), Value::Null).await;
        assert_eq!(attendance["people"][0]["engagement"].is_number(), has_scores, "{attendance}");
        let table = world.ask("GET", &format!("/api/{}", path("attendance/export")), Some(&host), None).await.text;
        assert_eq!(!table.lines().nth(1).unwrap().split(',').nth(11).unwrap().is_empty(), has_scores, "{table}");
        for query in [String::new(), format!("?at={}", text(&attendance["started_at"]))] {
            let report = succeed(&world, "GET", &path(&format!("analytics{query}")), Some(&host), Value::Null).await;
            let levels = report["meeting_analytics"]["participant_engagement"].as_object().unwrap();
            assert_eq!(levels.values().any(|count| *count != 0), has_scores, "{report}");
        }
    }
}

#[tokio::test]
async fn an_idle_sign_in_expires_and_only_reported_activity_postpones_that() {
    let (world, minutes) = with_movable_clock();
    let admin = lasting_admin(&world);
    let invitation = as_admin(&world, "POST", "auth/invitations", json!({"email": "ada@example.org"})).await;
    let account = json!({"invitation": invitation["link"], "name": "Ada", "password": "correct horse"});
    let first = text(&succeed(&world, "POST", "auth/accept", None, account).await["token"]);
    let in_browser = async |minute: i64, method: &str, path: &str, token: &str| {
        minutes.store(minute, Ordering::Relaxed);
        let mut request = request(method, path, None, None);
        request.headers_mut().insert("sec-fetch-site", "same-origin".parse().unwrap());
        request.headers_mut().insert("cookie", format!("plenary_user={token}").parse().unwrap());
        world.send(request).await
    };
    minutes.store(100, Ordering::Relaxed);
    assert!(put(&world, &admin, json!({"idle_minutes": 15})).await.status.is_success());

    assert_eq!(in_browser(110, "GET", "/api/me", &first).await.status, StatusCode::OK, "earlier time doesn't count");
    let report = in_browser(112, "POST", "/api/auth/activity", &first).await;
    assert_eq!(report.json()["data"], json!({"idle_minutes": 15, "token": null}));
    let second = report.headers["set-cookie"].to_str().unwrap().split(['=', ';']).nth(1).unwrap();
    assert_eq!(in_browser(116, "POST", "/api/auth/activity", &first).await.code(), "AUTHENTICATION_REQUIRED");
    assert_eq!(in_browser(126, "GET", "/api/me", second).await.status, StatusCode::OK);
    let third = text(&succeed(&world, "POST", "auth/activity", Some(second), Value::Null).await["token"]);
    assert_eq!(in_browser(128, "GET", "/api/me", second).await.code(), "AUTHENTICATION_REQUIRED");
    assert_eq!(world.ask("GET", "/api/me", Some(second), None).await.code(), "TOKEN_EXPIRED");
    for token in [&third, &admin] {
        succeed(&world, "GET", "me", Some(token), Value::Null).await;
    }
}

#[tokio::test]
async fn only_a_policy_that_knows_them_limits_the_search_and_self_erasure() {
    let world = World::new();
    let allowed = async |role: &str| {
        let user = token(&world, role, role);
        let search = world.ask("GET", "/api/people?q=ada", Some(&user), None).await;
        [search, world.ask("DELETE", "/api/me", Some(&user), None).await].map(|one| one.status.as_u16())
    };
    choose(&world, "school").await;
    assert_eq!([allowed("student").await, allowed("teacher").await], [[403; 2], [200; 2]]);
    let released = as_admin(&world, "PUT", "policy", json!({"roles": [{"role": "student", "rights": []}]})).await;
    assert_eq!(released["policy"]["roles"][0]["rights"], json!([]));
    assert_eq!(allowed("student").await, [200; 2]);
    as_admin(&world, "PUT", "policy", json!({"other_roles": ["erase_self"]})).await;
    assert_eq!(allowed("student").await, [403, 200]);
}

#[tokio::test]
async fn an_erased_creator_limits_nothing() {
    let world = World::new();
    choose(&world, "school").await;
    let new = json!({"meeting_name": "Class", "co_hosts": ["bob"], "guests_allowed": true});
    let id = world.meeting(&token(&world, "ada", "teacher"), &new).await;
    as_admin(&world, "DELETE", "people/ada", Value::Null).await;
    succeed(&world, "POST", &format!("meeting/{id}/start"), Some(&token(&world, "bob", "teacher")), json!({})).await;
    succeed(&world, "POST", &format!("meeting/{id}/join"), None, json!({"participant_name": "Parent"})).await;
}
