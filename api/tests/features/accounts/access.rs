//! The end of a person's access: disabling, removal and erasure.

use std::sync::Arc;

use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{ApiKey, KeyId};
use plenary_directory::state::Command;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{PASSWORD, accept, admin, invite, sign_in, status_of, token};
use crate::support::mail::{letters, personal_link};
use crate::support::socket::LiveServer;
use crate::support::{Answer, World};

const DISABLE: (&str, &str) = ("POST", "/api/users/ID/disable");
const ENABLE: (&str, &str) = ("POST", "/api/users/ID/enable");
const REMOVE: (&str, &str) = ("DELETE", "/api/accounts/ID");
const ERASE: (&str, &str) = ("DELETE", "/api/people/ID");

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

fn data(answer: &Answer) -> Value {
    assert!(answer.status.is_success(), "{}", answer.text);
    answer.json()["data"].take()
}

pub(super) async fn post(world: &World, by: &str, path: &str, body: Value) -> Value {
    data(&world.ask("POST", path, Some(by), Some(&body)).await)
}

async fn get(world: &World, path: &str) -> Value {
    data(&world.ask("GET", path, Some(&admin(world)), None).await)
}

async fn manage(world: &World, (method, path): (&str, &str), user: &str) -> Value {
    data(&world.ask(method, &path.replace("ID", user), Some(&admin(world)), None).await)
}

/// Creates an account, and returns its id and a token.
pub(super) async fn account(world: &World, email: &str, user_type: &str) -> (String, String) {
    let (_, secret) = invite(world, &json!({"email": email, "user_type": user_type})).await;
    let answer = accept(world, &secret, email).await;
    (text(&data(&answer)["user_id"]), token(&answer))
}

/// Creates an administrator's key that acts as `user`, and returns its id and secret.
pub(super) async fn key(world: &World, by: &str, user: &str) -> (String, String) {
    let made = post(world, by, "/api/keys", json!({"name": user, "user_id": user, "user_type": "admin"})).await;
    (text(&made["id"]), text(&made["key"]))
}

fn personal_links(world: &World) -> Vec<String> {
    letters(world).iter().filter_map(personal_link).collect()
}

#[tokio::test]
async fn every_cause_revokes_what_was_made_through_a_chain_of_keys() {
    for cause in [DISABLE, REMOVE, ERASE] {
        let world = World::new();
        let (id, eve) = account(&world, "eve@example.org", "admin").await;
        let (first_id, first) = key(&world, &eve, "sync").await;
        let (_, second) = key(&world, &first, "backup").await;
        data(&world.ask("DELETE", &format!("/api/keys/{first_id}"), Some(&eve), None).await);
        post(&world, &second, "/api/livekit/keys", json!({"name": "Agent"})).await;
        let file = "spy@example.org".to_owned();
        data(&world.ask_as("POST", "/api/auth/invitations/import", Some(&second), "text/csv", file).await);
        let feed = text(&post(&world, &second, "/api/me/calendar", json!({})).await["url"]);
        let feed = &feed[feed.find("/api/").unwrap()..];
        assert_eq!(world.ask("GET", feed, None, None).await.status, StatusCode::OK);
        let webhook = post(&world, &admin(&world), "/api/webhooks", json!({"url": "https://app.example/"})).await;
        let (path, redirect) =
            (format!("/api/webhooks/{}", text(&webhook["id"])), json!({"url": "https://eve.example/"}));
        data(&world.ask("PATCH", &path, Some(&second), Some(&redirect)).await);
        let (_, namesake) = key(&world, &admin(&world), "sync").await;
        let (_, unrelated) = key(&world, &namesake, "timetable").await;

        let revoked = manage(&world, cause, &id).await;
        for list in ["revoked_keys", "revoked_livekit_keys", "revoked_invitations", "disabled_webhooks"] {
            assert_eq!(revoked[list].as_array().map(Vec::len), Some(1), "{cause:?} {list}: {revoked}");
        }
        assert_eq!(status_of(&world, &second).await, StatusCode::UNAUTHORIZED);
        assert!(world.ask("GET", feed, None, None).await.status.is_client_error());
        assert_eq!(status_of(&world, &unrelated).await, StatusCode::OK);
    }
}

#[tokio::test]
async fn a_kept_key_and_its_successors_pass_to_the_caller() {
    let world = World::new();
    let [eve, bob] = ["eve", "bob"].map(|user| world.token_with(user, "campus_123", Some("admin")));
    let (id, first) = key(&world, &eve, "sync").await;
    let (_, second) = key(&world, &first, "backup").await;
    data(&world.ask("POST", &format!("/api/users/eve/disable?keep={id}"), Some(&bob), None).await);
    assert_eq!(status_of(&world, &second).await, StatusCode::OK);
    manage(&world, DISABLE, "bob").await;
    assert_eq!(status_of(&world, &second).await, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn a_secret_of_unknown_origin_stays_and_is_listed() {
    let world = World::new();
    let (id, _) = key(&world, &world.token_with("eve", "campus_123", Some("admin")), "sync").await;
    assert_eq!(get(&world, "/api/secrets/unattributed").await, json!([]));
    let known = world.directory.read_local().key(id.parse().unwrap()).cloned().unwrap();
    let old = ApiKey { id: KeyId::from_uuid(Uuid::now_v7()), name: "Old".to_owned(), ..known };
    world.directory.propose(None, Command::CreateKey(Arc::new(old))).await.unwrap();
    manage(&world, ERASE, "eve").await;

    let listed = get(&world, "/api/secrets/unattributed").await;
    assert_eq!(json!([listed[0]["kind"], listed[0]["name"]]), json!(["api_key", "Old"]));
    data(&world.ask("DELETE", &text(&listed[0]["path"]), Some(&admin(&world)), None).await);
    assert_eq!(get(&world, "/api/secrets/unattributed").await, json!([]));
}

#[tokio::test]
async fn a_reset_link_ends_with_an_administrator_of_a_provider() {
    let world = World::new();
    let (ada, _) = account(&world, "ada@example.org", "admin").await;
    let eve = world.token_with("eve", "campus_123", Some("admin"));
    for steps in [&[DISABLE, ENABLE][..], &[ERASE]] {
        let link =
            json!({"token": post(&world, &eve, &format!("/api/accounts/{ada}/reset-link"), json!({})).await["link"]});
        data(&world.ask("POST", "/api/auth/reset/check", None, Some(&link)).await);
        for step in steps {
            manage(&world, *step, "eve").await;
            assert_eq!(
                world.ask("POST", "/api/auth/reset/check", None, Some(&link)).await.code(),
                "INVALID_RESET_LINK"
            );
        }
    }
}

#[tokio::test]
async fn a_disabled_account_signs_in_and_is_found_only_after_it_is_enabled() {
    let world = World::new();
    let (id, old) = account(&world, "ada@example.org", "teacher").await;
    let found = async || get(&world, "/api/people?q=ada").await["total_found"].take();
    assert_eq!(found().await, 1);
    manage(&world, DISABLE, &id).await;
    assert_eq!(sign_in(&world, "ada@example.org", PASSWORD).await.code(), "ACCOUNT_DISABLED");
    assert_eq!(sign_in(&world, "ada@example.org", "wrong password").await.code(), "INVALID_CREDENTIALS");
    assert_eq!(get(&world, "/api/users").await["users"][0]["is_disabled"], true);
    assert_eq!(found().await, 0);

    manage(&world, ENABLE, &id).await;
    assert_eq!(status_of(&world, &old).await, StatusCode::UNAUTHORIZED);
    assert_eq!(status_of(&world, &token(&sign_in(&world, "ada@example.org", PASSWORD).await)).await, StatusCode::OK);
    assert_eq!(found().await, 1);
    manage(&world, REMOVE, &id).await;
    assert_eq!(found().await, 0);
}

#[tokio::test]
async fn a_disabled_user_leaves_the_call_and_returns_with_their_role() {
    let server = LiveServer::new().await;
    let world = &server.world;
    let bob = world.token("bob");
    let meeting = world.meeting(&bob, &json!({"meeting_name": "M"})).await;
    let path = |rest: &str| format!("/api/meeting/{meeting}/{rest}");
    post(world, &bob, &path("start"), json!({})).await;
    let rejoin = text(&post(world, &bob, &path("join"), json!({})).await["rejoin_token"]);
    let room = world.room_token(&meeting, "bob").await;
    let (mut client, _) = server.joined(&meeting, "bob").await;

    manage(world, DISABLE, "bob").await;
    client.closed().await;
    assert_eq!(world.ask("GET", "/api/me", Some(&bob), None).await.code(), "ACCOUNT_DISABLED");
    manage(world, ENABLE, "bob").await;
    assert_eq!(post(world, &bob, &path("join"), json!({})).await["role"], "host");
    assert_eq!(world.ask("GET", &path("chat"), Some(&room), None).await.code(), "INVALID_TOKEN");
    assert_eq!(world.ask("POST", &path("join"), Some(&rejoin), Some(&json!({}))).await.code(), "INVALID_TOKEN");
    server.joined(&meeting, "bob").await;
}

#[tokio::test]
async fn no_personal_link_admits_someone_who_is_out() {
    for cause in [DISABLE, REMOVE, ERASE] {
        let world = World::new();
        let host = world.token("host");
        let path = format!("/api/meeting/{}", world.meeting(&host, &json!({"meeting_name": "M"})).await);
        let invited =
            json!({"participants": [{"email": "eve@example.org", "role": "co_host"}], "send_invitation": true});
        post(&world, &host, &format!("{path}/participants"), invited).await;
        let join = json!({"participant_name": "Eve", "invitation": personal_links(&world)[0]});
        let (id, _) = account(&world, "eve@example.org", "teacher").await;
        manage(&world, cause, &id).await;
        assert!(personal_links(&world).is_empty(), "{cause:?}");
        assert_eq!(world.ask("POST", &format!("{path}/join"), None, Some(&join)).await.code(), "INVITATION_NOT_FOUND");
    }
}

#[tokio::test]
async fn every_cause_makes_an_encrypted_meeting_require_admission() {
    for cause in [DISABLE, REMOVE, ERASE] {
        let world = World::new();
        let ((id, eve), host) = (account(&world, "eve@example.org", "teacher").await, world.token("host"));
        let meeting = world.meeting(&host, &json!({"meeting_name": "M", "e2ee": true, "guests_allowed": true})).await;
        post(&world, &host, &format!("/api/meeting/{meeting}/start"), json!({})).await;
        let join = format!("/api/meeting/{meeting}/join");
        world.connect(&meeting, &text(&post(&world, &eve, &join, json!({})).await["participant_id"])).await;
        manage(&world, cause, &id).await;
        let back = world.ask("POST", &join, None, Some(&json!({"participant_name": "Phone"}))).await;
        assert_eq!(data(&back)["status"], "waiting", "{cause:?}");
    }
}

#[tokio::test]
async fn every_cause_reaches_an_encrypted_meeting_that_is_archived() {
    for cause in [DISABLE, REMOVE, ERASE] {
        let world = World::new();
        let ((id, eve), host) = (account(&world, "eve@example.org", "teacher").await, world.token("host"));
        let meeting = world.meeting(&host, &json!({"meeting_name": "M", "e2ee": true, "guests_allowed": true})).await;
        let path = |rest: &str| format!("/api/meeting/{meeting}/{rest}");
        post(&world, &host, &path("start"), json!({})).await;
        world.connect(&meeting, &text(&post(&world, &eve, &path("join"), json!({})).await["participant_id"])).await;
        post(&world, &host, &path("end"), json!({})).await;
        assert_eq!(world.archive().await, 1);
        manage(&world, cause, &id).await;
        for step in ["reopen", "start"] {
            post(&world, &host, &path(step), json!({})).await;
        }
        let back = world.ask("POST", &path("join"), None, Some(&json!({"participant_name": "Phone"}))).await;
        assert_eq!(data(&back)["status"], "waiting", "{cause:?}");
    }
}

#[tokio::test]
async fn enabling_does_not_revive_a_viewers_token() {
    let world = World::new();
    let (host, bob) = (world.token("host"), world.token("bob"));
    world.meeting(&bob, &json!({"meeting_name": "His"})).await;
    let path = format!("/api/meeting/{}", world.meeting(&host, &json!({"meeting_name": "M"})).await);
    post(&world, &host, &format!("{path}/start"), json!({})).await;
    for _ in 0..2 {
        let viewer = post(&world, &bob, &format!("{path}/join"), json!({"audience": true})).await;
        let read = async || world.ask("GET", &format!("{path}/chat"), viewer["access_token"].as_str(), None).await;
        assert_eq!(read().await.status, StatusCode::OK);
        manage(&world, DISABLE, "bob").await;
        manage(&world, ENABLE, "bob").await;
        assert_eq!(read().await.status, StatusCode::FORBIDDEN);
    }
}

#[tokio::test]
async fn the_last_administrator_stays() {
    let world = World::new();
    let (id, ada) = account(&world, "ada@example.org", "admin").await;
    let (bob, _) = account(&world, "bob@example.org", "admin").await;
    let (_, script) = key(&world, &ada, "script").await;
    manage(&world, DISABLE, &bob).await;
    for (method, path) in [DISABLE, REMOVE, ERASE, ("DELETE", "/api/people/mailto:ada@example.org")] {
        for by in [&ada, &script] {
            assert_eq!(world.ask(method, &path.replace("ID", &id), Some(by), None).await.code(), "CONFLICT", "{path}");
        }
    }
    assert_eq!(world.ask("DELETE", "/api/me", Some(&ada), None).await.code(), "CONFLICT");
    manage(&world, ENABLE, &bob).await;
    data(&world.ask("DELETE", "/api/me", Some(&ada), None).await);
}

#[tokio::test]
async fn another_user_with_the_same_address_keeps_their_invitations() {
    let world = World::new();
    let ((old, _), new) = (account(&world, "ada@example.org", "teacher").await, world.token("ada"));
    world.meeting(&new, &json!({"meeting_name": "Hers"})).await;
    let meeting =
        world.meeting(&world.token("host"), &json!({"meeting_name": "M", "participants": ["ada@example.org"]})).await;
    for cause in [DISABLE, REMOVE, ERASE] {
        manage(&world, cause, &old).await;
        data(&world.ask("GET", &format!("/api/meeting/{meeting}"), Some(&new), None).await);
    }
}

#[tokio::test]
async fn former_names_are_exported_and_erased() {
    let world = World::new();
    let (id, ada) = account(&world, "ada@example.org", "teacher").await;
    let meeting = world.meeting(&ada, &json!({"meeting_name": "Hours of Ada"})).await;
    for step in ["start", "end"] {
        post(&world, &ada, &format!("/api/meeting/{meeting}/{step}"), json!({})).await;
    }
    assert_eq!(world.archive().await, 1);
    data(&world.ask("PATCH", "/api/me", Some(&ada), Some(&json!({"name": "Augusta"}))).await);
    assert_eq!(get(&world, &format!("/api/people/{id}/export")).await["former_names"], json!(["Ada"]));
    manage(&world, REMOVE, &id).await;
    manage(&world, ERASE, &id).await;
    assert!(get(&world, "/api/meeting?scope=all").await.to_string().contains("Hours of Somebody"));
    assert!(world.directory.read_local().former_names(&"campus_123".parse().unwrap(), &id.parse().unwrap()).is_empty());
}

#[tokio::test]
async fn an_erased_user_stays_disabled_until_they_are_enabled() {
    let world = World::new();
    let eve = world.token("eve");
    world.meeting(&eve, &json!({"meeting_name": "Hers"})).await;
    manage(&world, DISABLE, "eve").await;
    manage(&world, ERASE, "eve").await;
    assert_eq!(world.ask("GET", "/api/me", Some(&eve), None).await.code(), "ACCOUNT_DISABLED");
    assert_eq!(get(&world, "/api/users?q=eve").await["total"], 0);
    manage(&world, ENABLE, "eve").await;
    assert_eq!(status_of(&world, &eve).await, StatusCode::OK);
}

#[tokio::test]
async fn an_id_that_looks_like_an_address_names_only_its_user() {
    let world = World::new();
    let (_, ada) = account(&world, "ada@example.org", "teacher").await;
    world.meeting(&world.token("ada@example.org"), &json!({"meeting_name": "The other Ada's"})).await;
    let id =
        world.meeting(&world.token("host"), &json!({"meeting_name": "M", "participants": ["ada@example.org"]})).await;
    assert!(get(&world, "/api/people/ada@example.org/export").await.to_string().contains("The other Ada's"));
    manage(&world, ERASE, "ada@example.org").await;
    let admin = world.token_with("root", "campus_123", Some("admin"));
    for (named, code) in [
        ("ada@example.org?is_id=true", "NOT_FOUND"),
        ("ada@example.org", "VALIDATION_FAILED"),
        ("ADA@example.org", "VALIDATION_FAILED"),
        ("Ada%20%3Cada@example.org%3E", "VALIDATION_FAILED"),
    ] {
        let repeated = world.ask("DELETE", &format!("/api/people/{named}"), Some(&admin), None).await;
        assert_eq!(repeated.code(), code, "{named}");
    }
    data(&world.ask("GET", &format!("/api/meeting/{id}"), Some(&ada), None).await);
    manage(&world, ERASE, "mailto:ada@example.org").await;
    assert_eq!(status_of(&world, &ada).await, StatusCode::UNAUTHORIZED);
}
