//! Secrets follow their maker's current right.

use jsonwebtoken::{EncodingKey, Header, encode, get_current_timestamp};
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use super::access::{account, key, post};
use crate::features::polls::Scene;
use crate::support::World;
use crate::support::applications::{PORTAL, application_token, with_applications};
use crate::support::campus::{as_admin, succeed, text};
use crate::support::recorder::Recorder;

fn token(world: &World, user: &str, role: &str) -> String {
    match world.settings.issuers.is_empty() {
        true => world.token_with(user, "campus_123", Some(role)),
        false => application_token(PORTAL, user, role),
    }
}

/// Makes a write with a token that has this role.
async fn show_role(world: &World, user: &str, role: &str) {
    post(world, &token(world, user, role), "/api/auth/activity", json!({})).await;
}

#[tokio::test]
async fn an_administrators_secrets_work_only_while_they_are_one() {
    for has_account in [true, false] {
        let world = with_applications(World::new());
        let (head, _) = account(&world, "head@example.org", "admin").await;
        let (id, eve) = match has_account {
            true => account(&world, "eve@example.org", "admin").await,
            false => ("eve".to_owned(), token(&world, "eve", "admin")),
        };
        let (_, first) = key(&world, &eve, "sync").await;
        let (_, second) = key(&world, &first, "backup").await;
        let reset = async |by: &str| json!({"token": post(&world, by, &format!("/api/accounts/{head}/reset-link"), json!({})).await["link"]});
        let invitation = post(&world, &eve, "/api/auth/invitations", json!({"email": "spy@example.org"})).await;
        let livekit = post(&world, &eve, "/api/livekit/keys", json!({"name": "App"})).await;
        let claims = json!({"iss": livekit["id"], "exp": get_current_timestamp() + 600, "video": {"roomList": true}});
        let secret = EncodingKey::from_secret(text(&livekit["secret"]).as_bytes()).unwrap();
        let uses = [
            ("/api/auth/reset/check", None, reset(&eve).await),
            ("/api/auth/reset/check", None, reset(&second).await),
            ("/api/auth/invitation", None, json!({"invitation": invitation["link"]})),
            ("/api/auth/activity", Some(second), json!({})),
            ("/twirp/livekit.RoomService/ListRooms", encode(&Header::default(), &claims, &secret).ok(), json!({})),
        ];
        post(&world, &first, "/api/webhooks", json!({"url": "https://eve.example/"})).await;
        for role in ["teacher", "admin"] {
            match has_account {
                true => drop(as_admin(&world, "PATCH", &format!("accounts/{id}"), json!({"user_type": role})).await),
                false => show_role(&world, &id, role).await,
            }
            for (path, token, body) in &uses {
                let answer = world.ask("POST", path, token.as_deref(), Some(body)).await;
                assert_eq!(answer.status.is_success(), role == "admin", "{id} as {role}, {path}: {}", answer.text);
            }
            assert_eq!(as_admin(&world, "GET", "webhooks", Value::Null).await[0]["disabled_by"], "account_removal");
        }
    }
}

#[tokio::test]
async fn a_demoted_co_host_loses_their_target_and_links() {
    for is_in_meeting in [true, false] {
        let scene = Scene::new().await;
        let (_clients, world) = ([scene.join("host").await, scene.join("bob").await], &scene.open.world);
        let student = json!({"role": "student", "rights": ["host"]});
        as_admin(world, "PUT", "policy", json!({"roles": [student]})).await;
        let bob = text(&scene.get("bob", "POST", "join", json!({})).await["participant_id"]);
        let role = format!("participants/{bob}/role");
        scene.get("host", "PATCH", &role, json!({"new_role": "co_host"})).await;
        let recording = text(&scene.get("bob", "POST", "recordings/start", json!({})).await["id"]);
        Recorder::assigned(world, &scene.meeting, &recording).await.finish(&bob).await;
        scene.get("bob", "PUT", &format!("recordings/{recording}/share"), json!({"audience": "anyone"})).await;
        scene.get("bob", "PUT", "stream/link", Value::Null).await;
        scene.get("host", "POST", "stream/start", json!({"targets": [{"url": "rtmp://school.example/a/k"}]})).await;
        scene.get("bob", "POST", "stream/targets", json!({"url": "rtmp://bob.example/a/k"})).await;

        match is_in_meeting {
            true => drop(scene.get("host", "PATCH", &role, json!({"new_role": "attendee"})).await),
            false => show_role(world, "bob", "student").await,
        }
        let stream = as_admin(world, "GET", "streams", Value::Null).await[0].take();
        assert_eq!(json!([stream["targets"], stream["has_link"]]), json!([["rtmp://school.example:1935"], false]));
        let state = world.directory.read_local();
        assert_eq!(state.recording_share(scene.meeting.parse().unwrap(), recording.parse().unwrap()), None);
        let stranger = world.token_with("root", "elsewhere", Some("admin"));
        assert_eq!(succeed(world, "GET", "streams", Some(&stranger), Value::Null).await, json!([]));

        scene.get("host", "POST", "recordings/start", json!({})).await;
        show_role(world, "host", "student").await;
        for action in ["stream.remove_target", "stream.stop", "recording.stop"] {
            let trail = as_admin(world, "GET", &format!("audit?action={action}"), Value::Null).await;
            assert_eq!(trail[0]["name"], "Plenary", "{action}");
        }
    }
}
