//! What a policy says about attendees: their permissions, their number and their names.

use plenary_directory::directory::Directory as _;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::{choose, token};
use crate::support::campus::{as_admin, livekit_token, succeed, text};
use crate::support::lesson::Lesson;
use crate::support::{Answer, World, offer};

async fn create(world: &World, mut settings: Value) -> Answer {
    settings["meeting_name"] = "Class".into();
    world.ask("POST", "/api/meeting", Some(&world.token("ada")), Some(&settings)).await
}

/// A meeting's limit, and whether it denies `camera` and `see_attendees`.
fn rules_of(meeting: &Value) -> Value {
    let permissions = &meeting["attendee_permissions"];
    json!([meeting["max_participants"], permissions["camera"] == false, permissions["see_attendees"] == false])
}

#[tokio::test]
async fn the_defaults_apply_unless_the_host_or_encryption_needs_others() {
    let world = World::new();
    let defaults = json!({"attendee_permissions": {"camera": false, "see_attendees": false}, "max_participants": 300});
    let saved = as_admin(&world, "PUT", "policy", json!({"meeting_defaults": defaults})).await;
    assert_eq!(rules_of(&saved["policy"]["meeting_defaults"]), json!([300, true, true]));
    for (settings, expected) in [
        (json!({}), json!([300, true, true])),
        (json!({"max_participants": 900, "attendee_permissions": {"camera": true}}), json!([900, false, true])),
        (json!({"e2ee": true}), json!([200, true, false])),
    ] {
        assert_eq!(rules_of(&create(&world, settings).await.json()["data"]), expected);
    }
    let ada = world.token("ada");
    let visit = text(&succeed(&world, "POST", "me/room/open", Some(&ada), json!({})).await["meeting_id"]);
    let visit = succeed(&world, "GET", &format!("meeting/{visit}"), Some(&ada), Value::Null).await;
    assert_eq!((rules_of(&visit), &visit["is_personal"]), (json!([300, true, true]), &json!(true)));
}

#[tokio::test]
async fn locks_bound_new_meetings_and_tighten_a_running_call() {
    let lesson = Lesson::new(json!({"max_participants": 900})).await;
    let world = &lesson.server.world;
    let (mut host, _) = lesson.signal(&lesson.join("host").await).await;
    let defaults = json!({"attendee_permissions": {"camera": false, "see_attendees": false}, "max_participants": 300});
    let locked = json!(["max_participants", "attendee_permissions.camera"]);
    as_admin(world, "PUT", "policy", json!({"meeting_defaults": defaults, "locked": locked})).await;

    let settings = host.until("the policy", |frame| frame["type"] == "settings" && frame["policy"].is_object()).await;
    assert_eq!([&settings["max_participants"], &settings["policy"]["max_participants"]], [300, 300]);
    assert_eq!((&settings["denied"], &settings["policy"]["locked"]), (&json!(["camera"]), &locked));
    for (change, path) in [
        (json!({"max_participants": 301}), "max_participants"),
        (json!({"attendee_permissions": {"camera": true}}), "attendee_permissions.camera"),
    ] {
        for refused in [create(world, change.clone()).await, lesson.ask("host", "PATCH", "", change).await] {
            assert_eq!((refused.code(), refused.paths()), ("POLICY_DENIED".to_owned(), vec![path.to_owned()]));
        }
    }
    assert_eq!(rules_of(&lesson.host("PATCH", "", json!({"max_participants": 20})).await), json!([20, true, false]));
}

#[tokio::test]
async fn defaults_outside_meeting_defaults_are_refused() {
    let world = World::new();
    let admin = token(&world, "root", "admin");
    for (name, value) in [("attendee_permissions", json!({"chat": false})), ("max_participants", json!(30))] {
        let refused = super::put(&world, &admin, json!({"roles": [], name: value})).await;
        assert!(refused.paths().iter().any(|path| path == name), "{}", refused.text);
    }
}

#[tokio::test]
async fn a_policy_can_forbid_anonymous_questions_for_good() {
    let lesson = Lesson::new(json!({})).await;
    lesson.enter("host").await;
    lesson.enter("sam").await;
    let ask = async |anonymous| {
        lesson.ask("sam", "POST", "/questions", json!({"text": "Why?", "anonymous": anonymous})).await.status.as_u16()
    };
    assert_eq!(ask(true).await, 201);
    let rule = |is_granted| json!({"attendee_permissions": {"ask_anonymously": is_granted}});
    let policy = json!({"meeting_defaults": rule(false), "locked": ["attendee_permissions.ask_anonymously"]});
    as_admin(&lesson.server.world, "PUT", "policy", policy).await;
    assert_eq!([ask(true).await, ask(false).await], [403, 201]);
    assert_eq!(lesson.ask("host", "PATCH", "", rule(true)).await.code(), "POLICY_DENIED");
}

#[tokio::test]
async fn only_a_locked_limit_applies_to_the_rooms_of_an_application() {
    let world = World::new();
    let key = as_admin(&world, "POST", "livekit/keys", json!({"name": "App"})).await;
    let application = livekit_token(&key, "server", &json!({"roomCreate": true}));
    let defaults = json!({"attendee_permissions": {"camera": false}, "max_participants": 300});
    for (name, locked, is_limited) in [("lab", json!([]), false), ("hall", json!(["max_participants"]), true)] {
        as_admin(&world, "PUT", "policy", json!({"meeting_defaults": defaults, "locked": locked})).await;
        let (path, room) = ("/twirp/livekit.RoomService/CreateRoom", json!({"name": name}));
        let created = world.ask("POST", path, Some(&application), Some(&room)).await;
        assert!(created.status.is_success(), "{}", created.text);
        let state = world.directory.read_local();
        let room = state.meetings().find(|one| one.name == name).unwrap();
        assert_eq!((room.max_participants == 300, room.denied.len()), (is_limited, 0));
    }
}

#[tokio::test]
async fn cluster_version_4_can_store_the_presets_that_it_offers() {
    let world = World::at_cluster_version(4).await;
    choose(&world, "school").await;
    world.directory.propose(None, Command::SetClusterVersion { version: 5 }).await.unwrap();
    let details = as_admin(&world, "GET", "policy", Value::Null).await;
    assert_eq!(details["preset"], "school");
    assert_ne!(details["policy"], details["presets"]["school"]);
}

#[tokio::test]
async fn a_student_joins_under_their_own_name_with_every_client() {
    let world = World::new();
    choose(&world, "school").await;
    let [ada, sam] = [("ada", "teacher"), ("sam", "student")].map(|(who, role)| token(&world, who, role));
    let id = world.meeting(&ada, &json!({"meeting_name": "Class", "participants": ["sam"]})).await;
    let ask = async |token: Option<&str>, method, path: &str, body| {
        succeed(&world, method, &format!("meeting/{id}/{path}"), token, body).await
    };
    assert_eq!(ask(Some(&sam), "GET", "preview", Value::Null).await["account_name"], "sam");
    assert_eq!(ask(Some(&ada), "GET", "preview", Value::Null).await.get("account_name"), None);

    for (token, name) in [(Some(&*ada), "Ms Lovelace"), (Some(&*sam), "Kim"), (None, "Parent")] {
        ask(token, "POST", "join", json!({"participant_name": name})).await;
    }
    let path = format!("/whip/{id}?name=Kim");
    let encoder = world.ask_as("POST", &path, Some(&sam), "application/sdp", offer(&path)).await;
    assert!(encoder.status.is_success(), "{}", encoder.text);
    let state = world.directory.read_local();
    let mut names: Vec<&str> = state.participants(id.parse().unwrap()).map(|one| one.name.as_str()).collect();
    names.sort_unstable();
    assert_eq!(names, ["Ms Lovelace", "Parent", "sam", "sam"]);
}

#[tokio::test]
async fn a_student_keeps_the_name_in_their_invitation() {
    let world = World::new();
    choose(&world, "school").await;
    for (role, is_fixed, name, code) in [("student", true, "Sam", "POLICY_DENIED"), ("teacher", false, "Kim", "")] {
        let invitation = json!({"email": format!("{role}@example.org"), "name": "Sam", "user_type": role});
        let link = as_admin(&world, "POST", "auth/invitations", invitation).await["link"].take();
        let preview = succeed(&world, "POST", "auth/invitation", None, json!({"invitation": link})).await;
        assert_eq!(preview["keeps_name"] == true, is_fixed);
        let acceptance = json!({"invitation": link, "name": "Kim", "password": "correct horse"});
        let own = text(&succeed(&world, "POST", "auth/accept", None, acceptance).await["token"]);
        // Forms also send the unchanged name.
        let unchanged = json!({"name": name, "language": "de"});
        assert_eq!(succeed(&world, "PATCH", "me", Some(&own), unchanged).await["name"], name);
        assert_eq!(world.ask("PATCH", "/api/me", Some(&own), Some(&json!({"name": "Eve"}))).await.code(), code);
    }
}
