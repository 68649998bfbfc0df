//! Shared recordings: who can play them, what they get, and when that ends.

use axum::http::StatusCode;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::Timestamp;
use serde_json::{Value, json};

use super::{Scene, file, id_in};
use crate::support::mail::{letters, personal_link};
use crate::support::{Answer, World};

/// A meeting with a recording, to which `absent` and a person without an account were invited.
struct Lesson {
    scene: Scene,
    recording: String,
    /// The token from the email to the person without an account.
    invitation: String,
}

impl Lesson {
    async fn new() -> Self {
        let scene = Scene::with(json!({"recording_config": {"record_chat": true}})).await;
        let invited = json!({"participants": ["absent", "cyd@example.org"], "send_invitation": true});
        scene.get("host", "POST", "participants", invited).await;
        let recording = scene.start().await;
        scene.get("host", "POST", "recordings/consent", json!({"consent": true})).await;
        scene.say("Good morning").await;
        scene.get("host", "POST", "chat", json!({"message": "Not for others"})).await;
        scene.get("host", "POST", "whiteboards", json!({})).await;
        scene.finish(&recording, &scene.hosts).await;
        let invitation = personal_link(&letters(&scene.open.world)[0]).expect("a personal link");
        Self { invitation, scene, recording }
    }

    fn world(&self) -> &World {
        &self.scene.open.world
    }

    fn share_path(&self) -> String {
        format!("recordings/{}/share", self.recording)
    }

    /// Shares the recording, and returns the token in its link. It is empty if the link has none.
    async fn share(&self, share: Value) -> String {
        let url = id_in(&self.scene.get("host", "PUT", &self.share_path(), share).await["url"]);
        url.split_once("#share=").map_or("", |(_, token)| token).to_owned()
    }

    async fn read(&self, token: &str) -> Answer {
        self.world().ask("GET", &self.scene.path(&format!("recordings/{}", self.recording)), Some(token), None).await
    }

    /// The names of the callers who can play the recording.
    async fn audience(&self, link: &str) -> Vec<&'static str> {
        let world = self.world();
        let mut admitted = Vec::new();
        for (name, token) in [
            ("absent", world.token("absent")),
            ("by mail", self.invitation.clone()),
            ("colleague", world.token("colleague")),
            ("guest", world.token_with("visitor", "campus_123", Some("guest"))),
            ("other tenant", world.token_of("absent", "elsewhere")),
            ("link", link.to_owned()),
        ] {
            admitted.extend(self.read(&token).await.status.is_success().then_some(name));
        }
        admitted
    }
}

fn admin(world: &World) -> String {
    world.token_with("root", "campus_123", Some("admin"))
}

#[tokio::test]
async fn a_public_link_ends_with_the_access_of_its_maker() {
    let lesson = Lesson::new().await;
    let (world, link) = (lesson.world(), lesson.share(json!({"audience": "anyone"})).await);
    assert!(lesson.audience(&link).await.contains(&"link"));
    let disabled = world.ask("POST", "/api/users/host/disable", Some(&admin(world)), None).await.json();
    assert_eq!(disabled["data"]["withdrawn_shares"][0]["recording_id"], lesson.recording);
    assert!(lesson.audience(&link).await.is_empty());
}

#[tokio::test]
async fn each_audience_has_its_people_also_while_the_meeting_is_archived() {
    let lesson = Lesson::new().await;
    assert_eq!(lesson.audience("share_guessed").await, [""; 0]);
    lesson.scene.get("host", "POST", "end", Value::Null).await;
    let mut link = String::new();
    for (audience, expected) in [
        ("anyone", &["absent", "by mail", "link"][..]),
        ("organisation", &["absent", "colleague"]),
        ("invitees", &["absent", "by mail"]),
    ] {
        // Only the first audience has a link with a token, which must not outlast it.
        link += &lesson.share(json!({"audience": audience})).await;
        assert_eq!(lesson.world().archive().await, 1);
        assert_eq!(lesson.audience(&link).await, expected, "{audience}");
    }
    assert_eq!(lesson.scene.ids("absent").await, [json!(lesson.recording)]);
    lesson.scene.get("admin", "DELETE", &lesson.share_path(), Value::Null).await;
    assert_eq!(lesson.audience(&link).await, [""; 0]);

    let trail = lesson.world().ask("GET", "/api/audit", Some(&admin(lesson.world())), None).await.text;
    for action in ["share_with_anyone", "share_with_organisation", "share_with_invitees", "withdraw_share"] {
        assert!(trail.contains(&format!("recording.{action}")), "{action} in {trail}");
    }
}

#[tokio::test]
async fn the_audience_gets_the_player_and_nothing_else() {
    let lesson = Lesson::new().await;
    let (scene, link) = (&lesson.scene, lesson.share(json!({"audience": "anyone", "access": "tracks"})).await);
    let own = lesson.read(&lesson.world().token("host")).await.json()["data"].take();
    assert!(id_in(&own["share"]["url"]).ends_with(&link) && own["can_share"] == true, "{own}");
    file(&own, "chat.txt");

    for token in [&link, &lesson.invitation, &lesson.world().token("absent")] {
        let seen = lesson.read(token).await.json()["data"].take();
        let names: Vec<String> =
            seen["files"].as_array().expect("files").iter().map(|one| id_in(&one["name"])).collect();
        assert_eq!(names, ["recording.mp4", "transcript.vtt", "transcript.txt", "transcript.json", "chapters.vtt"]);
        let rights = json!([seen["share"], seen["can_share"], seen["can_change"], seen["by_share"]]);
        assert_eq!(rights, json!([null, false, false, true]));
        assert_eq!(scene.follow(&seen["tracks"][0]["url"], None).await.0, StatusCode::OK);
        let ask = async |method: &str, path: &str| {
            let path = scene.path(&path.replace("ID", &lesson.recording));
            lesson.world().ask(method, &path, Some(token), None).await
        };
        assert!(ask("GET", "recordings/ID/transcript").await.text.contains("Good morning"));
        for (method, path) in [
            ("GET", "recordings/ID/files/chat.txt"),
            ("GET", "recordings/consents?recording_id=ID"),
            ("DELETE", "recordings/ID/share"),
            ("DELETE", "recordings/ID"),
        ] {
            assert!(ask(method, path).await.status.is_client_error(), "{method} {path}");
        }
    }
    for path in ["", "chat", "participants"] {
        assert_eq!(lesson.world().ask("GET", &scene.path(path), Some(&link), None).await.code(), "INVALID_TOKEN");
    }
}

#[tokio::test]
async fn the_id_of_a_share_plays_the_recording_and_does_not_reveal_the_meeting() {
    let lesson = Lesson::new().await;
    let (scene, world) = (&lesson.scene, lesson.world());
    scene.get("host", "POST", "end", Value::Null).await;
    for audience in ["anyone", "organisation"] {
        let url = id_in(
            &scene.get("host", "PUT", &lesson.share_path(), json!({"audience": audience, "access": "tracks"})).await["url"],
        );
        assert_eq!(world.archive().await, 1);
        let colleague = world.token("colleague");
        let (page, token) = url.split_once("#share=").unwrap_or((&url, &colleague));
        let path = format!("/api/meeting/{}", page.split_once("/m/").expect("a page").1);
        let seen = world.ask("GET", &path, Some(token), None).await;
        let track = seen.json()["data"]["tracks"][0]["url"].take();
        assert_eq!(scene.follow(&track, None).await.0, StatusCode::OK);
        let claims = BASE64_URL_SAFE_NO_PAD.decode(id_in(&track).rsplit('.').nth(1).expect("a key")).expect("Base64");
        let listed = world.ask("GET", "/api/recordings", Some(&colleague), None).await.text;
        for text in [&url, &seen.text, &listed, &String::from_utf8(claims).expect("JSON")] {
            assert!(!text.contains(&scene.meeting), "{text}");
        }
        let (base, _) = path.split_once("/recordings").expect("a recording");
        for (method, rest) in [("POST", "join"), ("GET", "preview"), ("GET", "chat")] {
            let refused = world.ask(method, &format!("{base}/{rest}"), Some(&colleague), Some(&json!({}))).await;
            assert_eq!(refused.code(), "MEETING_NOT_FOUND", "{rest}");
        }
        scene.get("host", "DELETE", &lesson.share_path(), Value::Null).await;
        assert_eq!(world.ask("GET", &path, Some(token), None).await.status, StatusCode::NOT_FOUND);
    }
}

#[tokio::test]
async fn links_to_files_end_with_the_share_and_do_not_return() {
    let lesson = Lesson::new().await;
    let first = lesson.share(json!({"audience": "anyone", "access": "tracks"})).await;
    let track = lesson.read(&first).await.json()["data"]["tracks"][0]["url"].take();
    let later = json!({"audience": "anyone", "expires_at": "2100-01-01T00:00:00Z"});
    assert_eq!(lesson.share(later.clone()).await, first, "a new expiry keeps the link");
    assert_eq!(lesson.scene.follow(&track, None).await.0, StatusCode::OK);

    lesson.scene.get("host", "DELETE", &lesson.share_path(), Value::Null).await;
    assert_eq!(lesson.scene.follow(&track, None).await.0, StatusCode::NOT_FOUND);
    assert_ne!(lesson.share(later).await, first);
    assert_eq!(lesson.read(&first).await.code(), "RECORDING_NOT_FOUND");
    assert_eq!(lesson.scene.follow(&track, None).await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_share_expires_although_nothing_is_written() {
    let lesson = Lesson::new().await;
    let end = Timestamp::from_millis(lesson.world().services.clock.now().millis() + 120_000);
    let link = lesson.share(json!({"audience": "anyone", "expires_at": end, "access": "tracks"})).await;
    let track = id_in(&lesson.read(&link).await.json()["data"]["tracks"][0]["url"]);
    let track = &track[track.find("/api/").expect("a path")..];

    let mut node = lesson.world().second_node().await;
    assert_eq!(node.ask("HEAD", track, None, None).await.status, StatusCode::OK);
    node.services.clock = Clock::from_fn(move || end);
    node.router = node.server().router();
    assert_eq!(node.ask("GET", track, None, None).await.code(), "RECORDING_NOT_FOUND");
    let list = node.ask("GET", &lesson.scene.path("recordings"), Some(&link), None).await;
    assert_eq!(list.code(), "RECORDING_NOT_FOUND");

    let past = json!({"audience": "anyone", "expires_at": "2020-01-01T00:00:00Z"});
    assert_eq!(lesson.scene.ask("host", "PUT", &lesson.share_path(), past).await.paths(), ["expires_at"]);
}

#[tokio::test]
async fn a_postponed_erasure_suspends_the_share_and_deletion_removes_it() {
    let lesson = Lesson::new().await;
    let (scene, link) = (&lesson.scene, lesson.share(json!({"audience": "anyone"})).await);
    let path = format!("recordings/{}", lesson.recording);
    scene.get("admin", "PATCH", &path, json!({"hold": true})).await;
    assert_eq!(lesson.read(&link).await.json()["data"]["hold"], false);
    scene.get("host", "DELETE", &format!("participants/{}/recordings", scene.hosts), Value::Null).await;
    assert_eq!(lesson.read(&link).await.code(), "RECORDING_NOT_FOUND");

    scene.get("admin", "PATCH", &path, json!({"hold": false})).await;
    scene.get("host", "DELETE", &path, Value::Null).await;
    let (meeting, recording) = (scene.meeting.parse().expect("an id"), lesson.recording.parse().expect("an id"));
    assert_eq!(lesson.world().directory.read_local().recording_share(meeting, recording), None);
}
