//! Moderation: attendee permissions, removing and blocking, and the waiting room.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod attendees;
mod guests;
mod invitation_link;

use std::sync::Arc;
use std::time::Duration;

use crate::resume::LateDirectory;
use crate::support::World;
use crate::support::socket::LiveServer;
use axum::http::StatusCode;
use plenary_api::auth::User;
use plenary_directory::clock::Clock;
use serde_json::{Value, json};

/// A live meeting for guests, with its host. Returns its path and the host's token.
async fn open_meeting(open: &LiveServer, more: Value) -> (String, String) {
    let host = open.world.token("host");
    let mut body = json!({"meeting_name": "M", "guests_allowed": true});
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    (open.world.meeting(&host, &body).await, host)
}

async fn guest_token(world: &World, meeting: &str, name: &str) -> (String, String) {
    let path = format!("/api/meeting/{meeting}/join");
    let joined = world.ask("POST", &path, None, Some(&json!({"participant_name": name}))).await.json();
    let text = |key: &str| joined["data"][key].as_str().unwrap().to_owned();
    (text("access_token"), text("participant_id"))
}

#[tokio::test]
async fn permissions_of_attendees_are_enforced_and_announced() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let (meeting, host) = open_meeting(&open, json!({})).await;
    let path = format!("/api/meeting/{meeting}");
    open.joined(&meeting, "host").await;
    let (mut bob, joined) = open.joined(&meeting, "bob").await;
    let me = joined["participant"].as_str().unwrap();
    let denied = json!({"attendee_permissions": {"chat": "false", "rename": false, "react": false, "unmute": false}});
    let changed = world.ask("PATCH", &path, Some(&host), Some(&denied)).await.json();
    let mut all = json!({"chat": false, "unmute": false, "rename": false, "react": false});
    for allowed in ["share_screen", "share_files", "draw"] {
        all[allowed] = json!(true);
    }
    assert_eq!(changed["data"]["attendee_permissions"], all);
    let names = json!(["chat", "unmute", "rename", "react"]);
    bob.until("the new settings", |frame| frame["type"] == "settings" && frame["denied"] == names).await;

    let token = world.token("bob");
    let said = world.ask("POST", &format!("{path}/chat"), Some(&token), Some(&json!({"message": "hi"}))).await;
    assert_eq!((said.status, said.code()), (StatusCode::FORBIDDEN, "ACCESS_DENIED".to_owned()));
    let name = Some(json!({"name": "Robert"}));
    let person = format!("{path}/participants/{me}");
    assert_eq!(world.ask("PATCH", &person, Some(&token), name.as_ref()).await.code(), "ACCESS_DENIED");
    assert_eq!(world.ask("PATCH", &person, Some(&host), name.as_ref()).await.status, StatusCode::OK);
    assert_eq!(bob.ask(json!({"type": "react", "reaction": "👏"})).await["code"], "ACCESS_DENIED");

    let speak = json!({"type": "publish", "tracks": [{"source": "microphone"}]});
    bob.send(speak.clone()).await;
    assert_eq!(bob.push("mute").await["muted"], true);
    world.ask("POST", &format!("{path}/participants/ask-to-unmute"), Some(&host), Some(&json!({}))).await;
    assert_eq!(bob.push("mute").await["muted"], false);
    bob.send(speak).await;
    let speaks =
        |change: &Value| change["member"]["may_unmute"] == true && change["member"]["tracks"][0]["muted"] == false;
    bob.until("his microphone is on", |frame| frame["changes"].as_array().is_some_and(|all| all.iter().any(speaks)))
        .await;
}

#[tokio::test]
async fn a_guest_moderates_with_the_room_token_once_a_host_has_made_them_co_host() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let (meeting, host) = open_meeting(&open, json!({"participants": ["bob@school.example"]})).await;
    let path = format!("/api/meeting/{meeting}");
    open.joined(&meeting, "host").await;
    let (eve, eves_id) = guest_token(world, &meeting, "Eve").await;
    let lock = async |token: &str| {
        let body = json!({"locked": true});
        world.ask("PATCH", &path, Some(token), Some(&body)).await
    };
    assert_eq!(lock(&eve).await.code(), "ACCESS_DENIED");
    let role = format!("{path}/participants/{eves_id}/role");
    world.ask("PATCH", &role, Some(&host), Some(&json!({"new_role": "co_host"}))).await;
    let locked = lock(&eve).await;
    assert_eq!(locked.json()["data"]["locked"], true);
    assert!(!locked.text.contains("school.example"), "guests see no addresses: {}", locked.text);
    let muted = world.ask("POST", &format!("{path}/participants/mute"), Some(&eve), Some(&json!({}))).await;
    assert_eq!(muted.status, StatusCode::OK, "{}", muted.text);
    let promotion = json!({"new_role": "host"});
    let by_eve = world.ask("PATCH", &role, Some(&eve), Some(&promotion)).await;
    assert_eq!(by_eve.code(), "ACCESS_DENIED", "only hosts change roles");
    assert_eq!(
        world.ask("PATCH", &role, Some(&host), Some(&promotion)).await.paths(),
        ["new_role"],
        "she has no account"
    );
    assert_eq!(world.ask("DELETE", &path, Some(&eve), None).await.status, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn removed_people_can_return_and_blocked_ones_only_when_a_host_lets_them() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let (meeting, host) = open_meeting(&open, json!({"waiting_room_enabled": true, "participants": ["bob"]})).await;
    let path = format!("/api/meeting/{meeting}");
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let (mut bob, joined) = open.joined(&meeting, "bob").await;
    let bobs = joined["participant"].clone();
    let room_token = bob.push("token").await["access_token"].as_str().unwrap().to_owned();
    let remove = async |block: bool| {
        let body = json!({"participant_ids": [bobs], "block": block, "reason": "too loud"});
        world.ask("DELETE", &format!("{path}/participants"), Some(&host), Some(&body)).await
    };
    assert_eq!(remove(false).await.status, StatusCode::OK);
    assert!(bob.push("closed").await["message"].as_str().unwrap().ends_with("too loud"));
    let chat = format!("{path}/chat");
    assert_eq!(world.ask("GET", &chat, Some(&room_token), None).await.code(), "PARTICIPANT_NOT_FOUND");
    let token = world.token("bob");
    let read = async || {
        let mut codes = Vec::new();
        for what in ["/chat", "/participants", ""] {
            codes.push(world.ask("GET", &format!("{path}{what}"), Some(&token), None).await.code());
        }
        codes
    };
    assert_eq!(read().await, ["ACCESS_DENIED", "ACCESS_DENIED", ""], "he is still invited");
    let watch = Some(json!({"audience": true}));
    let watched = world.ask("POST", &format!("{path}/join"), Some(&token), watch.as_ref()).await;
    assert_eq!(watched.code(), "ADMISSION_REQUIRED", "nor can he watch");
    let join = async || world.ask("POST", &format!("{path}/join"), Some(&token), None).await;
    assert_eq!(join().await.json()["data"]["status"], "waiting", "although he is invited");
    assert_eq!(read().await, ["ADMISSION_REQUIRED", "ADMISSION_REQUIRED", ""]);

    assert_eq!(remove(true).await.status, StatusCode::OK);
    assert_eq!(ada.push("blocked").await["people"][0]["name"], "bob");
    assert_eq!(join().await.code(), "ACCESS_DENIED");
    let blocked = world.ask("GET", &format!("{path}/blocked"), Some(&host), None).await.json();
    assert_eq!((&blocked["data"]["total_count"], &blocked["data"]["participants"][0]["id"]), (&json!(1), &bobs));
    let unblock = async |who: &str| world.ask("DELETE", &format!("{path}/blocked/{who}"), Some(&host), None).await;
    assert_eq!(unblock("participant_1").await.code(), "PARTICIPANT_NOT_FOUND");
    assert_eq!(unblock(bobs.as_str().unwrap()).await.status, StatusCode::OK);
    assert_eq!(ada.push("blocked").await["people"], json!([]));
    assert_eq!(join().await.status, StatusCode::OK);
}

#[tokio::test]
async fn people_in_the_waiting_room_read_what_a_host_writes() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let (meeting, host) = open_meeting(&open, json!({"waiting_room_enabled": true})).await;
    world.add_node().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let (token, _) = guest_token(world, &meeting, "Eve").await;
    let mut eve = open.connect().await;
    eve.send(json!({"type": "join", "token": token, "meeting": meeting})).await;
    let waiting = eve.push("waiting").await;
    assert_eq!((&waiting["for"], &waiting["hosts"]), (&json!("host"), &json!(["host"])));
    assert!(waiting["standbys"][0]["node"].is_u64(), "she can go on waiting there: {waiting}");
    assert_eq!(ada.push("waiting_room").await["people"][0]["name"], "Eve");

    let path = format!("/api/meeting/{meeting}/waiting-room/message");
    let write = async |message: &str| world.ask("PUT", &path, Some(&host), Some(&json!({"message": message}))).await;
    assert_eq!(write("Two more minutes").await.json()["data"]["message"]["name"], "host");
    for reader in [&mut eve, &mut ada] {
        reader.until("the message", |frame| frame["message"]["text"] == "Two more minutes").await;
    }
    assert_eq!(write(&"x".repeat(501)).await.paths(), ["message"]);
    world.ask("DELETE", &path, Some(&host), None).await;
    eve.until("no message", |frame| frame["type"] == "waiting" && frame["message"].is_null()).await;
}

#[tokio::test]
async fn a_message_to_the_waiting_room_has_the_name_of_its_host() {
    let world = World::new();
    let token = |name: Option<&str>| {
        let (name, email) = (name.map(str::to_owned), name.map(|name| format!("{name}@example.org")));
        let (id, tenant) = ("u17".parse().unwrap(), "campus_123".parse().unwrap());
        let user = User { name, email, ..User::new(id, tenant) };
        world.tokens.issue_user(&user, Clock::system().now(), Duration::from_mins(5)).unwrap()
    };
    let meeting = world.meeting(&token(None), &json!({"meeting_name": "M"})).await;
    let path = format!("/api/meeting/{meeting}/waiting-room/message");
    let name = async |token: &str| {
        let answer = world.ask("PUT", &path, Some(token), Some(&json!({"message": "Soon"}))).await;
        answer.json()["data"]["message"]["name"].clone()
    };
    assert_eq!(name(&token(None)).await, "Host", "nobody knows her name");
    world.meeting(&token(Some("Ada")), &json!({"meeting_name": "Another"})).await;
    assert_eq!(name(&token(None)).await, "Ada");
    world.ask("POST", &format!("/api/meeting/{meeting}/join"), Some(&token(None)), None).await;
    assert_eq!(name(&token(None)).await, "Ada", "also when she has joined");
}

#[tokio::test]
async fn nobody_is_told_to_wait_once_a_host_has_admitted_them() {
    let sessions = Arc::default();
    let late = |directory| Arc::new(LateDirectory { directory, old: Arc::default(), sessions: Arc::clone(&sessions) });
    let open = LiveServer::with(World::with_directory(late)).await;
    let (meeting, host) = open_meeting(&open, json!({"waiting_room_enabled": true})).await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let (token, _) = guest_token(&open.world, &meeting, "Eve").await;
    let mut eve = open.connect().await;
    let join = eve.send(json!({"type": "join", "token": token, "meeting": meeting})).await;
    // Wait for the host's name: Eve may have asked to join before her node knew that the host had joined.
    eve.until("the host", |frame| frame["type"] == "waiting" && frame["hosts"] == json!(["host"])).await;

    // Delay the registration of Eve's session.
    let held = sessions.lock().await;
    let path = format!("/api/meeting/{meeting}/waiting-room");
    open.world.ask("POST", &format!("{path}/admit-all"), Some(&host), None).await;
    let message = json!({"message": "The others have to wait"});
    open.world.ask("PUT", &format!("{path}/message"), Some(&host), Some(&message)).await;
    ada.until("the message", |frame| frame["message"]["text"] == message["message"]).await;
    drop(held);
    let joined = eve.until("the reply", |frame| {
        // Earlier notifications may still be in flight.
        assert!(frame["type"] != "waiting" || frame["message"].is_null(), "{frame}");
        frame["re"] == join
    });
    assert_eq!(joined.await["type"], "joined");
}

#[tokio::test]
async fn muting_everyone_also_reaches_those_who_are_muted_for_the_moment() {
    let open = LiveServer::new().await;
    let (meeting, host) = open.world.live().await;
    let (mut bob, _) = open.joined(&meeting, "bob").await;
    bob.ask(json!({"type": "publish", "tracks": [{"source": "microphone", "muted": true}]})).await;
    let path = format!("/api/meeting/{meeting}/participants/mute");
    let answer = open.world.ask("POST", &path, Some(&host), Some(&json!({}))).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    assert_eq!(bob.push("mute_all").await["source"], "microphone");
}
