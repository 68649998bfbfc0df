//! A protective field under a wrong name is applied or refused, but never ignored.

use axum::http::StatusCode;
use serde_json::{Value, json};

use crate::support::{Answer, World};

async fn create(world: &World, mut fields: Value) -> Answer {
    fields["meeting_name"] = "M".into();
    world.ask("POST", "/api/meeting", Some(&world.token("host")), Some(&fields)).await
}

#[tokio::test]
async fn a_clear_name_is_applied_with_a_warning() {
    let world = World::new();
    for (name, value, shown) in [
        ("meetingPassword", json!("sesame"), "has_password"),
        ("meeting_pasword", json!(1234), "has_password"),
        ("password", json!("false"), "has_password"),
        ("waitingRoom", json!(true), "waiting_room_enabled"),
        ("require-host-aproval", json!("true"), "require_host_approval"),
        ("E2EE", json!(1), "e2ee"),
    ] {
        let answer = create(&world, json!({name: value})).await.json();
        assert_eq!((&answer["data"][shown], &answer["warnings"][0]["path"]), (&json!(true), &json!(name)), "{answer}");
    }
    let answer = create(&world, json!({"waiting_room_enabled": true, "allowGuests": false})).await;
    assert_eq!(answer.json()["data"]["guests_allowed"], false);
    let answer = create(&world, json!({"features": {"audioEnabled": false}})).await.json();
    assert_eq!(answer["data"]["features"]["audio_enabled"], false, "{answer}");
    assert_eq!(answer["warnings"][0]["path"], "features.audioEnabled");

    let admin = world.token_with("root", "campus_123", Some("admin"));
    let key = json!({"name": "App", "expiresAt": "2090-01-01T00:00:00Z"});
    assert!(world.ask("POST", "/api/keys", Some(&admin), Some(&key)).await.json()["data"]["expires_at"].is_string());
    let (path, file) = ("/api/auth/invitations/import?dryRun=true", "ada@example.org".to_owned());
    assert!(world.ask_as("POST", path, Some(&admin), "text/csv", file).await.text.contains("nobody was invited"));
}

#[tokio::test]
async fn an_unclear_name_is_refused() {
    let world = World::new();
    for (fields, path) in [
        (json!({"pin": 1234}), "pin"),
        (json!({"metin_pasword": "a"}), "metin_pasword"),
        (json!({"password": true}), "password"),
        (json!({"passcode": "a", "password": "b"}), "passcode"),
        (json!({"meeting_password": "", "password": "b"}), "password"),
        (json!({"settings": {"waiting_room": true}}), "settings.waiting_room"),
        (json!({"lobby": {"enabled": true}}), "lobby"),
        (json!({"waiting_room_disabled": false}), "waiting_room_disabled"),
        (json!({"noGuests": true}), "noGuests"),
        (json!({"end_to_end_encryption": true}), "end_to_end_encryption"),
        (json!({"guest_access": 0}), "guest_access"),
        (json!({"guests": false}), "guests"),
        (json!({"approval": "manual"}), "approval"),
        (json!({"features": {"encryption": true}}), "features.encryption"),
        (json!({"privateChat": "hosts"}), "privateChat"),
        (json!({"chat_histroy": "hidden"}), "chat_histroy"),
        (json!({"settings": {"recording_access": "play"}}), "settings.recording_access"),
        (json!({"attendeePermissions": {"chat": false}}), "attendeePermissions"),
        (json!({"attendee_permissions": {"unmut": false}}), "attendee_permissions.unmut"),
        (json!({"recording_config": {"retentionDays": 7}}), "recording_config.retentionDays"),
    ] {
        let answer = create(&world, fields).await;
        assert_eq!((answer.status, answer.paths()), (StatusCode::BAD_REQUEST, vec![path.to_owned()]));
    }
}

#[tokio::test]
async fn a_wrong_name_removes_no_protection_and_other_fields_are_still_ignored() {
    let world = World::new();
    let meeting = create(&world, json!({"meeting_password": "a", "guests_allowed": false})).await.json()["data"].take();
    let path = format!("/api/meeting/{}", meeting["id"].as_str().unwrap());
    let update = async |body: &Value| world.ask("PATCH", &path, Some(&world.token("host")), Some(body)).await.json();
    for body in [
        json!({"meetingPassword": null, "password": "", "guestsAllowed": true, "lobby": false}),
        json!({"blocked": true, "guests": [], "waiting_room_message": "Hi", "meeting_meta_data": {"password": "b"}}),
        json!({"is_guest": false, "featured": false, "guests": 0, "approval": "pending", "recording_config": {"encryption": true}}),
        json!({"privateChat": "everyone", "features": {"chatEnabled": true}, "course": {"features": {"quiz": false}}}),
        meeting,
    ] {
        let answer = update(&body).await;
        let flags = ["has_password", "guests_allowed", "locked"].map(|name| answer["data"][name].as_bool());
        assert_eq!(flags, [true, false, false].map(Some), "{answer}");
    }
    assert_eq!(update(&json!({"isLocked": true})).await["data"]["locked"], true);
}

#[tokio::test]
async fn a_mistake_does_not_open_a_policy() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let ask = async |method: &str, body: Option<&Value>| world.ask(method, "/api/policy", Some(&admin), body).await;
    let mut school = ask("GET", None).await.json()["data"]["presets"]["school"].take();
    school["comment"] = "Agreed in May".into();
    let saved = ask("PUT", Some(&school)).await.json();
    assert_eq!(ask("PUT", None).await.paths(), ["body"]);
    for (body, path) in [
        (saved["data"].clone(), "body"),
        (saved, "body"),
        (json!({"preset": "school"}), "body"),
        (json!({"preset": "school", "domains": ["school.example"]}), "body"),
        (json!({"colour": "red", "confirm_deletion": true}), "body"),
        (json!({"guests": [], "rolse": []}), "rolse"),
        (json!({"guests": [], "otherRoles": []}), "otherRoles"),
        (json!({"guests": [], "private_chat": "hosts"}), "private_chat"),
        (json!({"meeting_defaults": {"lobby": true}}), "meeting_defaults.lobby"),
        (json!({"retention": {"meetingDays": 30}}), "retention.meetingDays"),
    ] {
        assert_eq!(ask("PUT", Some(&body)).await.paths()[0], path, "{body}");
    }
    assert_eq!(ask("GET", None).await.json()["data"]["preset"], "school");
    assert_eq!(ask("PUT", Some(&json!({}))).await.json()["data"]["preset"], "open");
}
