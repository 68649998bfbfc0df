//! The invitation link that bypasses a meeting's password.

use axum::http::HeaderValue;
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use super::open_meeting;
use crate::support::socket::LiveServer;
use crate::support::{Answer, request};

struct Scene {
    open: LiveServer,
    path: String,
    host: String,
}

impl Scene {
    async fn new(settings: Value) -> Self {
        let open = LiveServer::new().await;
        let (meeting, host) = open_meeting(&open, settings).await;
        Self { open, path: format!("/api/meeting/{meeting}"), host }
    }

    async fn as_host(&self, method: &str, path: &str, body: Option<Value>) -> Value {
        let answer =
            self.open.world.ask(method, &format!("{}{path}", self.path), Some(&self.host), body.as_ref()).await;
        assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
        answer.json()["data"].take()
    }

    async fn secret(&self, method: &str) -> String {
        self.as_host(method, "/invitation-link", None).await["invitation"].as_str().unwrap().to_owned()
    }

    async fn join(&self, invitation: &str) -> Answer {
        let body = json!({"participant_name": "Eve", "invitation": invitation});
        self.open.world.ask("POST", &format!("{}/join", self.path), None, Some(&body)).await
    }

    /// Whether the link admits a guest. The preview must say the same.
    async fn passes(&self, invitation: &str) -> bool {
        let mut preview = request("GET", &format!("{}/preview", self.path), None, None);
        preview.headers_mut().insert("plenary-invitation", HeaderValue::from_str(invitation).unwrap());
        let (preview, joined) = (self.open.world.send(preview).await.json(), self.join(invitation).await);
        let passes = joined.status.is_success();
        assert!(passes || joined.code() == "INVALID_MEETING_PASSWORD", "{}", joined.text);
        assert_eq!(preview["data"]["needs_password"], !passes);
        assert_eq!(preview["data"]["meeting_name"].is_string(), passes);
        passes
    }
}

#[tokio::test]
async fn the_link_passes_the_password_until_it_is_revoked_or_the_password_changes() {
    let scene = Scene::new(json!({"meeting_password": "sesame"})).await;
    let first = scene.secret("GET").await;
    let url = scene.as_host("GET", "/invitation-link", None).await["url"].as_str().unwrap().to_owned();
    assert!(url.ends_with(&format!("#invitation={first}")), "{url}");
    assert!(scene.passes(&first).await && !scene.passes(&"A".repeat(first.len())).await);
    assert!(scene.join(&url).await.status.is_success(), "the whole link can be pasted");
    assert!(!format!("{:?}", scene.open.world.directory.read_local()).contains(&first));

    scene.as_host("PATCH", "", Some(json!({"meeting_name": "Renamed"}))).await;
    assert!(scene.passes(&first).await);
    let second = scene.secret("DELETE").await;
    assert_eq!(scene.secret("GET").await, second);
    assert!(!scene.passes(&first).await && scene.passes(&second).await);
    scene.as_host("PATCH", "", Some(json!({"meeting_password": "sesame"}))).await;
    assert!(!scene.passes(&second).await);

    scene.as_host("PATCH", "", Some(json!({"meeting_password": null}))).await;
    let plain = scene.as_host("GET", "/invitation-link", None).await;
    assert!(plain["invitation"].is_null() && !plain["url"].as_str().unwrap().contains('#'), "{plain}");
}

#[tokio::test]
async fn the_link_passes_nothing_else_and_no_other_meeting() {
    let scene = Scene::new(json!({"meeting_password": "sesame", "waiting_room_enabled": true})).await;
    let secret = scene.secret("GET").await;
    scene.as_host("POST", "/start", None).await;
    assert_eq!(scene.join(&secret).await.json()["data"]["status"], "waiting");
    scene.as_host("PATCH", "", Some(json!({"locked": true}))).await;
    assert_eq!(scene.join(&secret).await.code(), "MEETING_LOCKED");
    scene.as_host("PATCH", "", Some(json!({"locked": false, "guests_allowed": false}))).await;
    assert_eq!(scene.join(&secret).await.code(), "AUTHENTICATION_REQUIRED");

    let (other, _) = open_meeting(&scene.open, json!({"meeting_password": "sesame"})).await;
    let other = Scene { path: format!("/api/meeting/{other}"), ..scene };
    assert!(!other.passes(&secret).await);
}

#[tokio::test]
async fn the_audit_trail_tells_a_revoked_link_from_other_changes() {
    let scene = Scene::new(json!({"meeting_password": "sesame"})).await;
    scene.as_host("PATCH", "", Some(json!({"meeting_name": "Renamed"}))).await;
    scene.secret("DELETE").await;
    let world = &scene.open.world;
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let trail = world.ask("GET", "/api/audit?user_id=host", Some(&admin), None).await.json();
    assert_eq!([&trail["data"][0]["action"], &trail["data"][1]["action"]], ["meeting.revoke_link", "meeting.update"]);
}
