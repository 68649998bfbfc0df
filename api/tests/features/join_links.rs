//! An application lets its own users in. The model-based test covers what they can then read.

use plenary_directory::directory::Directory as _;
use plenary_directory::model::Role;
use plenary_directory::state::{Command, Quota, QuotaCommand, QuotaSetting};
use serde_json::{Value, json};

use crate::support::campus::{succeed, text};
use crate::support::lesson::Lesson;
use crate::support::{Answer, World};

/// An application with a running meeting.
struct Application {
    lesson: Lesson,
    key: Value,
}

impl Application {
    async fn new(mut settings: Value) -> Self {
        let mut app = Self { lesson: Lesson::new(json!({})).await, key: Value::Null };
        app.key = app.new_key(json!("campus")).await;
        settings["meeting_name"] = json!("Tutorial");
        let meeting = succeed(app.world(), "POST", "meeting", app.key["key"].as_str(), settings).await;
        app.lesson.id = text(&meeting["id"]);
        assert!(text(&meeting["join_url"]).ends_with(&format!("/m/{}", app.lesson.id)));
        assert_eq!(app.ask(&app.key["key"], "POST", "/start", json!({})).await.status, 200);
        app
    }

    fn world(&self) -> &World {
        &self.lesson.server.world
    }

    async fn by_admin(&self, method: &str, path: &str, body: Value) -> Value {
        let admin = self.world().token_with("root", "campus_123", Some("admin"));
        succeed(self.world(), method, path, Some(&admin), body).await
    }

    async fn new_key(&self, application: Value) -> Value {
        self.by_admin("POST", "keys", json!({"name": "App", "application": application})).await
    }

    async fn ask(&self, token: &Value, method: &str, path: &str, body: Value) -> Answer {
        let path = format!("/api/meeting/{}{path}", self.lesson.id);
        self.world().ask(method, &path, token.as_str(), Some(&body)).await
    }

    async fn try_link(&self, key: &Value, user: &str, role: &str) -> Answer {
        let body = json!({"user_id": user, "name": format!("Dr {user}"), "role": role});
        self.ask(&key["key"], "POST", "/join-links", body).await
    }

    async fn link(&self, user: &str, role: &str) -> Value {
        let answer = self.try_link(&self.key, user, role).await;
        assert_eq!(answer.status, 201, "{}", answer.text);
        answer.json()["data"].take()
    }

    async fn join(&self, token: &Value) -> Answer {
        self.ask(token, "POST", "/join", json!({"participant_name": "Someone else"})).await
    }

    /// Returns the link with which they have joined and connected.
    async fn enter(&self, user: &str, role: &str) -> Value {
        let link = self.link(user, role).await;
        let joined = self.join(&link["token"]).await.json();
        assert_eq!((&joined["data"]["status"], &joined["data"]["rejoin_token"]), (&json!("live"), &Value::Null));
        self.world().connect(&self.lesson.id, &text(&link["participant_id"])).await;
        link
    }

    fn role(&self, link: &Value) -> Role {
        self.lesson.record(&text(&link["participant_id"])).role
    }

    async fn promote(&self, host: &Value, link: &Value) -> Answer {
        let path = format!("/participants/{}/role", text(&link["participant_id"]));
        self.ask(&host["token"], "PATCH", &path, json!({"new_role": "co_host"})).await
    }
}

#[tokio::test]
async fn links_admit_named_users_and_the_meetings_id_admits_nobody() {
    let app = Application::new(json!({"waiting_room_enabled": true, "meeting_password": "correct horse"})).await;
    let (ada, bob) = (app.enter("ada", "host").await, app.enter("bob", "attendee").await);
    assert_eq!([app.role(&ada), app.role(&bob)], [Role::Host, Role::Attendee]);
    let preview = app.ask(&bob["token"], "GET", "/preview", Value::Null).await.json()["data"].take();
    assert_eq!((&preview["account_name"], &preview["host_name"]), (&json!("Dr bob"), &Value::Null));
    assert_eq!(bob["user_id"], "plenary-app:campus:bob");
    let record = app.lesson.record(&text(&bob["participant_id"]));
    assert_eq!((record.name.as_str(), record.is_unverified()), ("Dr bob", false));
    assert_eq!(app.join(&Value::Null).await.code(), "AUTHENTICATION_REQUIRED");
    assert_eq!(app.join(&json!(app.world().token("ada"))).await.code(), "ACCESS_DENIED");
    assert_eq!(app.join(&app.new_key(json!("other")).await["key"]).await.code(), "ACCESS_DENIED");
}

#[tokio::test]
async fn only_an_application_that_manages_the_meeting_makes_links() {
    let app = Application::new(json!({})).await;
    let (ada, plain, other) =
        (app.link("ada", "host").await, app.new_key(Value::Null).await, app.new_key(json!("other")).await);
    assert_eq!(app.try_link(&other, "ada", "attendee").await.status, 404);
    let co_hosts = [&plain, &other].map(|key| json!({"user_id": key["user_id"], "role": "co_host"}));
    assert_eq!(app.ask(&app.key["key"], "POST", "/participants", json!({"participants": co_hosts})).await.status, 200);
    for key in [plain, json!({"key": ada["token"]})] {
        let refused = app.try_link(&key, "ada", "attendee").await;
        assert!(refused.status == 403 && refused.text.contains("`application`"), "{}", refused.text);
    }
    assert_eq!(app.try_link(&other, "ada", "host").await.status, 403);
    let namesake = app.try_link(&other, "ada", "attendee").await.json()["data"].take();
    assert_ne!(namesake["participant_id"], ada["participant_id"]);
    assert_eq!(app.join(&namesake["token"]).await.status, 200);
    assert_eq!(app.ask(&app.key["key"], "PATCH", "", json!({"co_hosts": []})).await.status, 200);
    assert_eq!(app.join(&namesake["token"]).await.code(), "INVALID_TOKEN");
}

#[tokio::test]
async fn a_link_gives_nothing_outside_its_meeting() {
    let app = Application::new(json!({})).await;
    let (ada, plan) = (app.enter("ada", "host").await, json!({"meeting_name": "Other", "guests_allowed": true}));
    let other = app.world().meeting(&text(&app.key["key"]), &plan).await;
    let (join, search) = (format!("meeting/{other}/join"), format!("meeting/{}/search-users", app.lesson.id));
    for (method, path) in
        [("GET", "me"), ("GET", "people?q=host"), ("POST", "meeting"), ("POST", &join), ("POST", &search)]
    {
        let body = json!({"query": "host"});
        let answer = app.world().ask(method, &format!("/api/{path}"), ada["token"].as_str(), Some(&body)).await;
        assert_eq!(answer.code(), "ACCESS_DENIED", "{path}");
    }
    assert_eq!(app.by_admin("GET", "people?q=ada", Value::Null).await["users"], json!([]));
    app.ask(&ada["token"], "POST", "/participants", json!({"participants": [{"user_id": "host"}]})).await;
    app.ask(&ada["token"], "POST", "/end", json!({})).await;
    for path in ["/invitees", "/attendance"] {
        for (token, reads_directory) in [(&app.key["key"], true), (&ada["token"], false)] {
            let answer = app.ask(token, "GET", path, Value::Null).await;
            assert_eq!(answer.text.contains("host@example.org"), reads_directory, "{}", answer.text);
        }
    }
}

#[tokio::test]
async fn a_link_that_leads_to_the_waiting_room_reads_nothing() {
    let app = Application::new(json!({"require_host_approval": true})).await;
    let bob = app.link("bob", "attendee").await;
    assert_eq!(app.ask(&bob["token"], "GET", "", Value::Null).await.status, 404);
    assert_eq!(app.join(&bob["token"]).await.json()["data"]["status"], "waiting");
}

#[tokio::test]
async fn a_link_joins_over_socket_io() {
    let app = Application::new(json!({})).await;
    let auth = json!({"token": app.link("bob", "attendee").await["token"], "meeting": app.lesson.id});
    let _client = crate::socket_io::Client::connect(&app.lesson.server, auth).await.unwrap();
    app.lesson
        .server
        .until(|state| state.connected(app.lesson.id.parse().unwrap()).any(|one| one.name == "Dr bob"))
        .await;
}

#[tokio::test]
async fn a_link_expires_soon_and_its_session_after_twelve_hours() {
    let mut app = Application::new(json!({})).await;
    let link = app.link("ada", "attendee").await;
    let session = app.ask(&link["token"], "POST", "/link-session", json!({})).await.json()["data"].take();
    // This join is undone, since it never connects.
    assert_eq!(app.join(&session["token"]).await.status, 200);
    app.lesson.wait(11).await;
    assert_eq!(app.join(&link["token"]).await.code(), "TOKEN_EXPIRED");
    assert_eq!(app.join(&session["token"]).await.status, 200);
    assert_eq!(app.ask(&session["token"], "POST", "/link-session", json!({})).await.json()["data"], session);
    app.lesson.wait(12 * 60).await;
    assert_eq!(app.join(&session["token"]).await.code(), "TOKEN_EXPIRED");
}

#[tokio::test]
async fn a_replaced_key_keeps_its_users_and_ends_its_links() {
    let mut app = Application::new(json!({})).await;
    let before = app.enter("ada", "host").await;
    app.by_admin("DELETE", &format!("keys/{}", text(&app.key["id"])), Value::Null).await;
    app.key = app.new_key(json!("Campus")).await;
    assert_eq!(app.join(&before["token"]).await.code(), "INVALID_TOKEN");
    assert_eq!(app.enter("ada", "host").await["participant_id"], before["participant_id"]);
}

#[tokio::test]
async fn a_revoked_key_ends_the_room_tokens_of_those_who_have_left_or_not_begun_to_watch() {
    let app = Application::new(json!({})).await;
    let room_token = async |token: &Value, audience: bool| {
        app.ask(token, "POST", "/join", json!({"audience": audience})).await.json()["data"].take()
    };
    let viewer = room_token(&app.link("bob", "attendee").await["token"], true).await["access_token"].take();
    let mut hosts = Vec::new();
    for token in [&app.link("ada", "host").await["token"], &app.key["key"]] {
        let mut joined = room_token(token, false).await;
        app.world().connect(&app.lesson.id, &text(&joined["participant_id"])).await;
        hosts.push(joined["access_token"].take());
    }
    assert_eq!(app.ask(&viewer, "GET", "/chat", Value::Null).await.status, 200);
    app.by_admin("DELETE", &format!("keys/{}", text(&app.key["id"])), Value::Null).await;
    assert_eq!(app.ask(&viewer, "GET", "/chat", Value::Null).await.code(), "INVALID_TOKEN");
    for token in &hosts {
        assert_eq!(app.ask(token, "POST", "/leave", json!({})).await.status, 200, "the call goes on");
        assert_eq!(app.ask(token, "GET", "/chat", Value::Null).await.code(), "INVALID_TOKEN");
        let join = json!({"type": "join", "token": token, "meeting": app.lesson.id});
        assert_eq!(app.lesson.server.connect().await.ask(join).await["code"], "INVALID_TOKEN");
    }
}

#[tokio::test]
async fn a_quota_limits_unused_links_but_keeps_nobody_out_who_has_one() {
    let app = Application::new(json!({})).await;
    let quota = QuotaCommand::SetQuotas(vec![(Quota::MeetingBytes, QuotaSetting { limit: 1, is_default: false })]);
    app.world().directory.propose(None, Command::Quota(quota)).await.unwrap();
    for user in 0..100 {
        app.link(&user.to_string(), "attendee").await;
    }
    assert_eq!(app.try_link(&app.key, "late", "attendee").await.code(), "QUOTA_REACHED");
    app.enter("0", "attendee").await;
    app.link("late", "attendee").await;
    app.link("teacher", "host").await;
}

#[tokio::test]
async fn a_new_link_keeps_a_promotion_unless_it_has_another_role() {
    let app = Application::new(json!({})).await;
    let (ada, bob) = (app.enter("ada", "host").await, app.enter("bob", "attendee").await);
    assert_eq!(app.promote(&ada, &bob).await.status, 200);
    assert_eq!(app.role(&app.link("bob", "attendee").await), Role::CoHost);
    app.link("ada", "attendee").await;
    assert_eq!(app.join(&ada["token"]).await.json()["data"]["role"], "attendee");
}

#[tokio::test]
async fn a_policy_gives_an_applications_rights_only_to_its_hosts() {
    let app = Application::new(json!({})).await;
    let policy = |rights: &[&str]| json!({"roles": [{"role": "application", "rights": rights}], "other_roles": []});
    app.by_admin("PUT", "policy", policy(&["host", "admit_guests"])).await;
    let (ada, bob) = (app.enter("ada", "host").await, app.enter("bob", "attendee").await);
    assert_eq!(app.role(&ada), Role::Host);
    assert_eq!(app.promote(&ada, &bob).await.status, 403);
    assert_eq!(app.ask(&ada["token"], "POST", "/recordings/start", json!({})).await.status, 403);
    app.by_admin("PUT", "policy", policy(&["host", "record"])).await;
    assert!(app.ask(&ada["token"], "POST", "/recordings/start", json!({})).await.status.is_success());
    assert_eq!(app.try_link(&app.key, "eve", "attendee").await.status, 403);
    app.by_admin("PUT", "policy", policy(&[])).await;
    assert_eq!(app.role(&ada), Role::Attendee);
}

#[tokio::test]
async fn users_are_in_the_attendance_and_can_be_exported_and_erased_after_archiving() {
    let app = Application::new(json!({})).await;
    let bob = app.enter("bob", "attendee").await;
    app.ask(&bob["token"], "POST", "/chat", json!({"message": "My answer"})).await;
    app.ask(&app.key["key"], "POST", "/end", json!({})).await;
    assert_eq!(app.world().archive().await, 1);
    let attendance = app.ask(&app.key["key"], "GET", "/attendance", Value::Null).await.text;
    assert!(attendance.contains("plenary-app:campus:bob") && attendance.contains("Dr bob"), "{attendance}");
    assert!(app.ask(&bob["token"], "GET", "/chat", Value::Null).await.text.contains("My answer"));
    let (admin, person) =
        (app.world().token_with("root", "campus_123", Some("admin")), "people/plenary-app:campus:bob");
    assert!(
        app.world().ask("GET", &format!("/api/{person}/export"), Some(&admin), None).await.text.contains("My answer")
    );
    app.by_admin("DELETE", person, Value::Null).await;
    assert_eq!(app.ask(&bob["token"], "GET", "/chat", Value::Null).await.code(), "INVALID_TOKEN");
    assert!(!app.ask(&app.key["key"], "GET", "/attendance", Value::Null).await.text.contains("bob"));
}

#[tokio::test]
async fn erasure_ends_only_that_users_viewer_token() {
    let app = Application::new(json!({"guests_allowed": true})).await;
    let watch = async |user: &str| {
        let (link, join) = (app.link(user, "attendee").await, json!({"participant_name": user, "audience": true}));
        app.ask(&link["token"], "POST", "/join", join).await.json()["data"]["access_token"].take()
    };
    let read = async |token: &Value| app.ask(token, "GET", "/chat", Value::Null).await;
    let (bob, eve) = (watch("bob").await, watch("eve").await);
    assert_eq!(read(&bob).await.status, 200);
    app.by_admin("DELETE", "people/plenary-app:campus:bob", Value::Null).await;
    assert_eq!(read(&bob).await.status, 403);
    assert_eq!(read(&eve).await.status, 200);
}

#[tokio::test]
async fn a_block_outlasts_erasure_even_for_a_hosts_link() {
    let app = Application::new(json!({})).await;
    let removal = json!({"participant_ids": [app.enter("eve", "attendee").await["participant_id"]]});
    app.ask(&app.key["key"], "DELETE", "/participants", removal).await;
    assert_eq!(app.try_link(&app.key, "eve", "host").await.status, 403);
    app.by_admin("DELETE", "people/plenary-app:campus:eve", Value::Null).await;
    assert_eq!(app.try_link(&app.key, "eve", "host").await.status, 403);
}

#[tokio::test]
async fn a_lecture_gets_more_links_than_a_meeting_has_invitations() {
    let app = Application::new(json!({})).await;
    let users: Vec<String> = (0..1_100).map(|number| format!("student-{number}")).collect();
    futures_util::future::join_all(users.iter().map(|user| app.link(user, "attendee"))).await;
    assert_eq!(app.world().directory.read_local().participants(app.lesson.id.parse().unwrap()).count(), users.len());
}

#[tokio::test]
async fn wrong_keys_and_links_name_their_field() {
    let app = Application::new(json!({})).await;
    let admin = app.world().token_with("root", "campus_123", Some("admin"));
    for (mut key, field) in [
        (json!({"application": "a:b"}), "application"),
        (json!({"application": "app", "user_id": "ada"}), "user_id"),
        (json!({"user_id": "plenary-app:campus:ada"}), "user_id"),
        (json!({"application": "app", "user_type": "admin"}), "user_type"),
        (json!({"application": "campus", "user_type": "student"}), "user_type"),
        (json!({"platform": "bigbluebutton"}), "application"),
        (json!({"application": "app", "platform": "lti"}), "lti"),
        (json!({"application": "app", "trust_user_ids": false}), "trust_user_ids"),
    ] {
        key["name"] = json!("App");
        assert_eq!(app.world().ask("POST", "/api/keys", Some(&admin), Some(&key)).await.paths(), [field], "{key}");
    }
    for (field, value) in
        [("return_url", json!("javascript:alert(1)")), ("expires_in", json!(0)), ("role", json!("boss"))]
    {
        let link = json!({"user_id": 7, "name": "Ada", field: value});
        assert_eq!(app.ask(&app.key["key"], "POST", "/join-links", link).await.paths(), [field]);
    }
    let (old, key) = (World::at_cluster_version(4).await, json!({"name": "App", "application": "app"}));
    assert_eq!(old.ask("POST", "/api/keys", Some(&admin), Some(&key)).await.code(), "NOT_SUPPORTED_YET");
}
