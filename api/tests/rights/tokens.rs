//! The revocation of room tokens and links, and the renewal of room tokens.

use axum::http::StatusCode;
use plenary_api::auth::{Grant, Renewal};
use plenary_directory::directory::Directory as _;
use plenary_directory::state::{AccountCommand, Command};
use serde_json::{Value, json};

use super::scene::{ACCOUNT, Scene, Setting, create_account, remove_account};
use crate::support::World;
use crate::support::socket::LiveServer;

/// A copy of a room token with different renewal limits.
fn with_renewal(world: &World, token: &str, renewal: Option<Renewal>) -> String {
    let grant = Grant { renewal, ..world.tokens.verify_room(token).unwrap() };
    world.tokens.issue_room(&grant, world.services.clock.now()).unwrap()
}

async fn follow(world: &World, url: &Value) -> StatusCode {
    let url = url.as_str().unwrap();
    world.ask("GET", &url[url.find("/api/").unwrap()..], None, None).await.status
}

#[tokio::test]
async fn renewal_ends_unless_its_holder_takes_part() {
    let open = LiveServer::new().await;
    let (world, scene) = (&open.world, Scene::new(&open.world).await);
    let recording = format!("recordings/{}", scene.record(world).await);
    let end_of = |token: &Value| Some(world.tokens.verify_room(token.as_str()?).unwrap().renewal?.until);
    let renew = async |token: &str| {
        let answer = scene.send(world, token, "GET", &recording, Value::Null).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
        end_of(&answer.json()["data"]["access_token"])
    };
    let (now, token) = (world.services.clock.now().millis() / 1000, scene.room_token("attendee"));
    let ending_at =
        |until| with_renewal(world, token, Some(Renewal { until, password_revision: None, removals: 0, key: None }));
    let is_full_period = |until: Option<i64>| until.is_some_and(|until| (11..=12).contains(&((until - now) / 3600)));
    assert!(is_full_period(renew(token).await));
    assert!(is_full_period(renew(&with_renewal(world, token, None)).await), "that of an earlier version gets an end");
    assert_eq!(renew(&ending_at(now + 3600)).await, Some(now + 3600));
    assert_eq!(renew(&ending_at(now)).await, None);
    assert!(is_full_period(renew(&ending_at(i64::MAX)).await), "a forged end is not signed again");

    let mut client = open.connect().await;
    client.send(json!({"type": "join", "token": ending_at(now), "meeting": scene.meeting})).await;
    assert!(is_full_period(end_of(&client.push("token").await["access_token"])));
}

#[tokio::test]
async fn a_new_password_ends_room_tokens_but_not_a_call() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let scene = Scene::new(world).await.with_people_of(world, Setting::AccountRemoved).await;
    let (tenant, user) = ("campus_123".parse().unwrap(), ACCOUNT.parse().unwrap());
    let replaces = world.directory.read_local().account(&tenant, &user).unwrap().password_revision;
    let change = AccountCommand::SetPassword { tenant, user, password_hash: "another".to_owned(), replaces };
    world.directory.propose(None, Command::Account(change)).await.unwrap();
    let token = scene.room_token(ACCOUNT);
    assert_eq!(scene.send(world, token, "POST", "leave", json!({})).await.status, StatusCode::OK);
    assert_eq!(scene.send(world, token, "GET", "chat", Value::Null).await.code(), "INVALID_TOKEN");
    let join = json!({"type": "join", "token": token, "meeting": scene.meeting});
    assert_eq!(open.connect().await.ask(join).await["code"], "INVALID_TOKEN");
    let again = world.room_token(&scene.meeting, ACCOUNT).await;
    assert_eq!(scene.send(world, &again, "GET", "chat", Value::Null).await.status, StatusCode::OK);
    assert_eq!(scene.send(world, token, "POST", "pause", json!({})).await.code(), "INVALID_TOKEN");
}

#[tokio::test]
async fn a_token_from_before_a_removal_stays_invalid_after_the_return() {
    let world = World::new();
    let mut scene = Scene::new(&world).await;
    let old = scene.room_token("removed").to_owned();
    scene.join(&world, "removed").await;
    scene.ask(&world, "host", "POST", "waiting-room/admit-all", json!({})).await;
    world.connect(&scene.meeting, scene.participant("removed")).await;
    for (token, code) in [(old.as_str(), "INVALID_TOKEN"), (scene.room_token("removed"), "")] {
        assert_eq!(scene.send(&world, token, "GET", "chat", Value::Null).await.code(), code);
    }
}

#[tokio::test]
async fn the_token_of_an_account_that_an_earlier_version_has_removed_is_refused() {
    let world = World::new();
    let mut scene = Scene::new(&world).await;
    // When an account was deleted, earlier versions left its participant unchanged and kept no other trace of it.
    scene.invite(&world, ACCOUNT, "co_host").await;
    scene.play(&world, Setting::Usual).await;
    let read = async |token: &str| scene.send(&world, token, "GET", "chat", Value::Null).await.code();
    assert_eq!(read(&with_renewal(&world, scene.room_token(ACCOUNT), None)).await, "INVALID_TOKEN");
    assert_eq!(read(&with_renewal(&world, scene.room_token("co_host"), None)).await, "");
    assert_eq!(read(scene.room_token(ACCOUNT)).await, "", "an identity provider can have such ids, too");
}

#[tokio::test]
async fn a_room_token_changes_recordings_only_while_its_holder_is_present() {
    let world = World::new();
    let scene = Scene::new(&world).await;
    let recording = format!("recordings/{}", scene.record(&world).await);
    for (who, can_change) in [("co_host", true), ("left_co_host", false)] {
        let read = scene.send(&world, scene.room_token(who), "GET", &recording, Value::Null).await;
        assert_eq!(read.json()["data"]["can_change"], can_change, "{who}");
    }
}

#[tokio::test]
async fn links_end_with_the_role_or_the_account() {
    let world = World::new();
    let scene = Scene::new(&world).await;
    let public = format!("files/{}/link", scene.share_file(&world).await);
    scene.open_breakout_room(&world, "attendee").await;
    let private = format!("files/{}/link", scene.share_file(&world).await);
    create_account(&world).await;
    scene.ask(&world, "host", "PATCH", "", json!({"participants": [ACCOUNT]})).await;
    let own = world.meeting(&world.token(ACCOUNT), &json!({"meeting_name": "Never joined"})).await;
    let mut other = scene.clone();
    other.meeting = own;
    other.ask(&world, ACCOUNT, "POST", "start", json!({})).await;
    let host = json!({"participants": [{"user_id": "host", "role": "co_host"}]});
    other.ask(&world, ACCOUNT, "POST", "participants", host).await;
    other.join(&world, "host").await;
    other.record(&world).await;
    let links = [
        scene.ask(&world, "co_host", "GET", &private, Value::Null).await["url"].take(),
        scene.ask(&world, ACCOUNT, "GET", &public, Value::Null).await["url"].take(),
        other.ask(&world, ACCOUNT, "GET", "recordings", Value::Null).await["recordings"][0]["url"].take(),
    ];
    for link in &links {
        assert_eq!(follow(&world, link).await, StatusCode::OK, "{link}");
    }
    let role = format!("participants/{}/role", scene.participant("co_host"));
    scene.ask(&world, "host", "PATCH", &role, json!({"new_role": "attendee"})).await;
    remove_account(&world).await;
    for link in &links {
        assert_eq!(follow(&world, link).await, StatusCode::NOT_FOUND, "{link}");
    }
}
