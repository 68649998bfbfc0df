//! The REST API over an in-memory directory: permissions, errors, lists and limits.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::support::{World, request};
use axum::body::Body;
use axum::http::{Request, StatusCode};
use futures_util::future::{BoxFuture, FutureExt};
use plenary_api::settings::{Limits, Settings};
use plenary_api::{Server, Services};
use plenary_directory::changes::Changes;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError, RaftStatus, ReadError, Written};
use plenary_directory::local::Local;
use plenary_directory::model::{Author, MeetingId, Timestamp};
use plenary_directory::state::{Command, State};
use serde_json::json;
use tokio::sync::watch;

/// A directory in which someone else deletes a meeting right after each write to it, while `is_enabled` is set.
struct DeletingDirectory {
    directory: Arc<Local>,
    is_enabled: Arc<AtomicBool>,
}

impl Directory for DeletingDirectory {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        async move {
            let written = self.directory.propose_for(author, meeting, command).await?;
            if let (Some(id), true) = (meeting, self.is_enabled.load(Ordering::SeqCst)) {
                // This is rejected unless the meeting is live.
                let _ = self.directory.propose(meeting, Command::EndMeeting { meeting: id }).await;
                self.directory.propose(meeting, Command::DeleteMeeting { meeting: id }).await?;
            }
            Ok(written)
        }
        .boxed()
    }

    fn read_local(&self) -> Arc<State> {
        self.directory.read_local()
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_at_least(revision)
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_linearizable()
    }

    fn changes(&self) -> &Changes {
        self.directory.changes()
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.directory.revisions()
    }

    fn status(&self) -> RaftStatus {
        self.directory.status()
    }
}

#[tokio::test]
async fn a_write_succeeds_even_if_the_meeting_is_deleted_right_after() {
    let is_enabled = Arc::new(AtomicBool::new(false));
    let world = World::with_directory(|directory| {
        Arc::new(DeletingDirectory { directory, is_enabled: Arc::clone(&is_enabled) })
    });
    let host = world.token("host");
    let created = async || {
        is_enabled.store(false, Ordering::SeqCst);
        let answer = world.ask("POST", "/api/meeting", Some(&host), Some(&json!({"meeting_name": "first"}))).await;
        is_enabled.store(true, Ordering::SeqCst);
        answer.json()["data"]["id"].as_str().unwrap().to_owned()
    };

    let path = format!("/api/meeting/{}", created().await);
    let before = world.directory.read_local().revision();
    let answer = world.ask("PATCH", &path, Some(&host), Some(&json!({"meeting_name": "second"}))).await;
    assert_eq!((answer.status, &answer.json()["data"]["meeting_name"]), (StatusCode::OK, &json!("second")));
    assert_eq!(
        answer.headers["plenary-revision"],
        (before + 1).to_string(),
        "the revision of the update, not of the deletion"
    );
    let gone = world.ask("GET", &path, Some(&host), None).await;
    assert_eq!(gone.code(), "MEETING_NOT_FOUND");

    let path = format!("/api/meeting/{}", created().await);
    let answer = world.ask("POST", &format!("{path}/start"), Some(&host), None).await;
    assert_eq!((answer.status, &answer.json()["data"]["status"]), (StatusCode::OK, &json!("live")));

    let path = format!("/api/meeting/{}", created().await);
    is_enabled.store(false, Ordering::SeqCst);
    world.ask("POST", &format!("{path}/start"), Some(&host), None).await;
    is_enabled.store(true, Ordering::SeqCst);
    let answer = world.ask("POST", &format!("{path}/end"), Some(&host), None).await;
    assert_eq!((answer.status, &answer.json()["data"]["status"]), (StatusCode::OK, &json!("ended")));

    let answer = world.ask("POST", "/api/meeting", Some(&host), Some(&json!({"meeting_name": "third"}))).await;
    assert_eq!((answer.status, &answer.json()["data"]["meeting_name"]), (StatusCode::CREATED, &json!("third")));
}

#[tokio::test]
async fn errors_have_the_documented_members() {
    let world = World::new();
    let answer = world.ask("GET", "/api/meeting", None, None).await;
    assert_eq!(answer.status, StatusCode::UNAUTHORIZED);
    assert_eq!(answer.headers["content-type"], "application/json");
    assert_eq!(answer.headers["www-authenticate"], "Bearer");
    let body = answer.json();
    assert_eq!(body["code"], "AUTHENTICATION_REQUIRED");
    assert_eq!(
        (&body["success"], &body["status"], &body["instance"]),
        (&json!(false), &json!(401), &json!("/api/meeting"))
    );
    assert_eq!(answer.headers["x-request-id"], body["request_id"].as_str().unwrap());
    for key in ["message", "type", "title", "detail", "errors"] {
        assert!(!body[key].is_null(), "{key}");
    }
}

#[tokio::test]
async fn unknown_routes_return_the_same_error_format() {
    let world = World::new();
    let host = world.token("host");
    let missing = world.ask("GET", "/api/meeting/system/secrets", Some(&host), None).await;
    assert_eq!((missing.status, missing.code()), (StatusCode::NOT_FOUND, "NOT_FOUND".to_owned()));
    let method = world.ask("DELETE", "/api/meeting", Some(&host), None).await;
    assert_eq!((method.status, method.code()), (StatusCode::METHOD_NOT_ALLOWED, "METHOD_NOT_ALLOWED".to_owned()));
    assert!(method.headers.contains_key("allow"));
}

#[tokio::test]
async fn an_invalid_body_reports_every_field_and_the_fix() {
    let world = World::new();
    let host = world.token("host");
    let body = json!({"meeting_type": "yearly", "max_participants": 0, "features": {"chat_enabled": "no"},
                      "meeting_start_time": "2025-07-30T11:00:00Z", "meeting_end_time": "2025-07-30T10:00:00Z"});
    let answer = world.ask("POST", "/api/meeting", Some(&host), Some(&body)).await;
    assert_eq!((answer.status, answer.code()), (StatusCode::BAD_REQUEST, "VALIDATION_FAILED".to_owned()));
    let mut paths = answer.paths();
    paths.sort();
    let wanted = ["features.chat_enabled", "max_participants", "meeting_end_time", "meeting_name", "meeting_type"];
    assert_eq!(paths, wanted);

    let malformed = world.send(request("POST", "/api/meeting", Some(&host), Some("{\"a\":".to_owned()))).await;
    assert_eq!((malformed.status, malformed.code()), (StatusCode::BAD_REQUEST, "MALFORMED_JSON".to_owned()));
    let list = world.send(request("POST", "/api/meeting", Some(&host), Some("[]".to_owned()))).await;
    assert_eq!(list.code(), "MALFORMED_JSON");
    let large = world.send(request("POST", "/api/meeting", Some(&host), Some(" ".repeat(600 * 1024)))).await;
    assert_eq!((large.status, large.code()), (StatusCode::PAYLOAD_TOO_LARGE, "PAYLOAD_TOO_LARGE".to_owned()));
    let form = Request::post("/api/meeting").header("authorization", format!("Bearer {host}"));
    let form = form.header("content-type", "text/plain").body(Body::from("a=b")).unwrap();
    assert_eq!(world.send(form).await.status, StatusCode::UNSUPPORTED_MEDIA_TYPE);
}

#[tokio::test]
async fn missing_invalid_and_expired_tokens_have_different_errors() {
    let world = World::new();
    let user = plenary_api::auth::User {
        id: "ada".parse().unwrap(),
        tenant: "campus_123".parse().unwrap(),
        name: None,
        email: None,
        user_type: None,
        other_emails: Vec::new(),
        picture: None,
    };
    let past = Timestamp::from_millis(Clock::system().now().millis() - 3_600_000);
    let expired = world.tokens.issue_user(&user, past, std::time::Duration::from_mins(1)).unwrap();
    assert_eq!(world.ask("GET", "/api/meeting", Some(&expired), None).await.code(), "TOKEN_EXPIRED");
    assert_eq!(world.ask("GET", "/api/meeting", Some("nonsense"), None).await.code(), "INVALID_TOKEN");
    let (id, _) = world.live().await;
    let room = world.room_token(&id, "bob").await;
    assert_eq!(world.ask("GET", "/api/meeting", Some(&room), None).await.code(), "INVALID_TOKEN");
}

#[tokio::test]
async fn permissions_follow_the_role_and_outsiders_get_404() {
    let world = World::new();
    let (id, host) = world.live().await;
    let path = format!("/api/meeting/{id}");
    let other_tenant = world.token_of("bob", "campus_999");
    for (token, status) in [(&host, 200), (&world.token("bob"), 200), (&world.token("eve"), 404), (&other_tenant, 404)]
    {
        assert_eq!(world.ask("GET", &path, Some(token), None).await.status.as_u16(), status);
    }
    let bob = world.token("bob");
    for (method, path) in [("PUT", path.clone()), ("DELETE", path.clone()), ("POST", format!("{path}/end"))] {
        let answer = world.ask(method, &path, Some(&bob), None).await;
        assert_eq!((answer.status, answer.code()), (StatusCode::FORBIDDEN, "ACCESS_DENIED".to_owned()), "{method}");
    }
    let listed = async |token: &str| {
        world.ask("GET", "/api/meeting", Some(token), None).await.json()["data"].as_array().unwrap().len()
    };
    assert_eq!((listed(&host).await, listed(&bob).await, listed(&other_tenant).await), (1, 1, 0));
}

#[tokio::test]
async fn start_and_end_are_idempotent_and_a_live_meeting_can_not_be_deleted() {
    let world = World::new();
    let (id, host) = world.live().await;
    let ask = async |method: &str, tail: &str| {
        world.ask(method, &format!("/api/meeting/{id}{tail}"), Some(&host), None).await
    };
    let (first, second) = (ask("POST", "/start").await.json(), ask("POST", "/start").await.json());
    assert_eq!(first["data"]["live_stats"]["start_time"], second["data"]["live_stats"]["start_time"]);
    let deleted = ask("DELETE", "").await;
    assert_eq!((deleted.status, deleted.code()), (StatusCode::CONFLICT, "MEETING_LIVE".to_owned()));
    let (first, second) = (ask("POST", "/end").await.json(), ask("POST", "/end").await.json());
    assert_eq!((&first["data"], &first["data"]["status"]), (&second["data"], &json!("ended")));
    let again = ask("POST", "/start").await;
    assert_eq!((again.status, again.code()), (StatusCode::GONE, "MEETING_ENDED".to_owned()));
    assert_eq!(ask("DELETE", "").await.status, StatusCode::OK);
    assert_eq!(ask("GET", "").await.code(), "MEETING_NOT_FOUND");
}

#[tokio::test]
async fn an_update_merges_fields_and_null_removes_the_password() {
    let world = World::new();
    let host = world.token("host");
    let body = json!({"meeting_name": "Old", "meeting_location": "Room A", "meeting_password": "x",
                      "features": {"chat_enabled": false}});
    let id = world.meeting(&host, &body).await;
    let path = format!("/api/meeting/{id}");
    let change = json!({"meeting_name": "New", "meeting_password": null, "features": {"video_enabled": false}});
    let data = world.ask("PATCH", &path, Some(&host), Some(&change)).await.json()["data"].clone();
    assert_eq!((&data["meeting_name"], &data["meeting_location"]), (&json!("New"), &json!("Room A")));
    assert_eq!(data["has_password"], false);
    assert_eq!((&data["features"]["chat_enabled"], &data["features"]["video_enabled"]), (&json!(false), &json!(false)));
}

#[tokio::test]
async fn only_people_without_an_invitation_need_the_password() {
    let world = World::new();
    let host = world.token("host");
    let id = world
        .meeting(
            &host,
            &json!({"meeting_name": "M", "meeting_password": "secret", "participants": ["bob@example.org"]}),
        )
        .await;
    let join = format!("/api/meeting/{id}/join");
    assert_eq!(world.ask("POST", &join, Some(&host), None).await.status, StatusCode::OK, "the host starts the meeting");
    assert_eq!(world.ask("POST", &join, Some(&world.token("bob")), None).await.status, StatusCode::OK);
    let guest = |password: Option<&str>| json!({"participant_name": "Guest", "meeting_password": password});
    for wrong in [None, Some("guess")] {
        let answer = world.ask("POST", &join, None, Some(&guest(wrong))).await;
        assert_eq!((answer.status, answer.code()), (StatusCode::UNAUTHORIZED, "INVALID_MEETING_PASSWORD".to_owned()));
        assert_eq!(answer.paths(), ["meeting_password"]);
    }
    let answer = world.ask("POST", &join, None, Some(&guest(Some("secret")))).await;
    assert_eq!((answer.status, &answer.json()["data"]["role"]), (StatusCode::OK, &json!("attendee")));
    let nameless = world.ask("POST", &join, None, Some(&json!({"meeting_password": "secret"}))).await;
    assert_eq!(nameless.paths(), ["participant_name"]);
}

#[tokio::test]
async fn join_reports_the_waiting_room() {
    let world = World::new();
    let host = world.token("host");
    for (field, bob) in [("waiting_room_enabled", "live"), ("require_host_approval", "waiting")] {
        let body = json!({"meeting_name": "M", field: true, "guests_allowed": true, "participants": ["bob"]});
        let id = world.meeting(&host, &body).await;
        let join = format!("/api/meeting/{id}/join");
        assert_eq!(world.ask("POST", &join, Some(&host), None).await.status, StatusCode::OK);
        let joined = world.ask("POST", &join, Some(&world.token("bob")), None).await.json();
        assert_eq!(joined["data"]["status"], bob, "{field}");
        let guest = |audience: bool| json!({"participant_name": "Guest", "audience": audience});
        let waits = world.ask("POST", &join, None, Some(&guest(false))).await.json();
        assert_eq!(waits["data"]["status"], "waiting");
        let hidden = world.ask("POST", &join, None, Some(&guest(true))).await;
        assert_eq!((hidden.status, hidden.code()), (StatusCode::FORBIDDEN, "ADMISSION_REQUIRED".to_owned()));
    }
}

#[tokio::test]
async fn joins_before_and_after_the_meeting_have_their_own_errors() {
    let world = World::new();
    let host = world.token("host");
    let bob = world.token("bob");
    let id = world.meeting(&host, &json!({"meeting_name": "M"})).await;
    let join = format!("/api/meeting/{id}/join");
    assert_eq!(
        world.ask("POST", &join, None, Some(&json!({"participant_name": "G"}))).await.code(),
        "AUTHENTICATION_REQUIRED"
    );
    assert_eq!(
        world.ask("POST", &join, Some(&bob), None).await.json()["data"]["status"],
        "waiting",
        "waits for the start"
    );
    assert_eq!(world.ask("POST", &join, Some(&world.token_of("bob", "other")), None).await.code(), "MEETING_NOT_FOUND");
    assert_eq!(world.ask("POST", &join, Some(&host), None).await.status, StatusCode::OK);
    assert_eq!(world.ask("POST", &join, Some(&bob), None).await.status, StatusCode::OK);
    world.ask("POST", &format!("/api/meeting/{id}/end"), Some(&host), None).await;
    assert_eq!(world.ask("POST", &join, Some(&bob), None).await.code(), "MEETING_ENDED");
    assert_eq!(world.ask("POST", "/api/meeting/meeting_1/join", Some(&bob), None).await.code(), "MEETING_NOT_FOUND");
}

#[tokio::test]
async fn without_a_quorum_writes_fail_and_reads_work() {
    let world = World::new();
    let (id, host) = world.live().await;
    world.directory.set_available(false);
    let answer = world.ask("POST", "/api/meeting", Some(&host), Some(&json!({"meeting_name": "M"}))).await;
    assert_eq!((answer.status, answer.code()), (StatusCode::SERVICE_UNAVAILABLE, "NO_QUORUM".to_owned()));
    assert_eq!(answer.headers["retry-after"], "1");
    assert_eq!(world.ask("GET", &format!("/api/meeting/{id}"), Some(&host), None).await.status, StatusCode::OK);
    assert_eq!(world.ask("GET", "/livez", None, None).await.status, StatusCode::OK);
    assert_eq!(world.ask("GET", "/readyz", None, None).await.status, StatusCode::SERVICE_UNAVAILABLE);
    world.directory.set_available(true);
    assert_eq!(world.ask("GET", "/readyz", None, None).await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_running_node_without_its_cluster_says_why_it_refuses_requests() {
    let (mut world, reason) = (World::new(), "node 2 does not respond");
    let (id, host) = world.live().await;
    let services = Services { problem: Arc::new(move || Some(reason.to_owned())), ..world.services.clone() };
    world.router = Server::new(world.settings.clone(), services, world.whiteboards.clone()).router();
    let ready = world.ask("GET", "/readyz", None, None).await;
    assert_eq!(ready.status, StatusCode::SERVICE_UNAVAILABLE, "the cluster does not count on this node");
    assert!(ready.json()["message"].as_str().is_some_and(|message| message.starts_with(reason)), "{}", ready.text);
    world.directory.set_available(false);
    let refused = world.ask("POST", &format!("/api/meeting/{id}/end"), Some(&host), None).await;
    assert!(refused.json()["message"].as_str().is_some_and(|message| message.starts_with(reason)), "{}", refused.text);
    let page = world.ask("GET", &format!("/m/{id}"), None, None).await;
    assert_eq!((page.status, &page.headers["retry-after"]), (StatusCode::SERVICE_UNAVAILABLE, &"2".parse().unwrap()));
    assert!(page.text.contains(reason) && page.text.contains("http-equiv=\"refresh\""), "{}", page.text);
}

#[tokio::test]
async fn a_list_is_paged_and_filtered() {
    let world = World::new();
    let host = world.token("host");
    for name in ["One", "Two", "Three"] {
        world.meeting(&host, &json!({"meeting_name": name})).await;
    }
    let list = async |query: &str| world.ask("GET", &format!("/api/meeting?{query}"), Some(&host), None).await;
    let first = list("limit=2").await.json();
    let cursor = first["next_cursor"].as_str().unwrap();
    let second = list(&format!("limit=2&cursor={cursor}")).await.json();
    let names = |page: &serde_json::Value| -> Vec<String> {
        page["data"].as_array().unwrap().iter().map(|item| item["meeting_name"].as_str().unwrap().to_owned()).collect()
    };
    assert_eq!((names(&first), names(&second)), (vec!["Three".into(), "Two".into()], vec!["One".into()]));
    assert!(second["next_cursor"].is_null());
    assert_eq!(names(&list("q=tHr").await.json()), ["Three"]);
    assert_eq!(list("status=odd&limit=0").await.paths(), ["status", "limit"]);
    assert_eq!(list("scope=all").await.code(), "ACCESS_DENIED");
    for (tenant, all) in [("campus_123", 3), ("elsewhere", 0)] {
        let admin = world.token_with("root", tenant, Some("admin"));
        let page = world.ask("GET", "/api/meeting?scope=all", Some(&admin), None).await.json();
        assert_eq!(names(&page).len(), all, "{page}");
    }
}

#[tokio::test]
async fn a_server_without_guests_names_the_setting() {
    let world = World::with(Settings { guest_tokens: false, ..World::new().settings });
    let refused = world.ask("POST", "/api/auth/guest", None, Some(&json!({"name": "Eve"}))).await;
    assert_eq!((refused.status, refused.code().as_str()), (StatusCode::NOT_FOUND, "NOT_FOUND"));
    assert!(refused.text.contains("`auth.guest_users`"), "{}", refused.text);
    let described = world.ask("GET", "/openapi.json", None, None).await.json();
    assert!(described["paths"]["/api/auth/guest"].is_null());
}

#[tokio::test]
async fn the_name_of_a_participant_is_required_only_without_a_token() {
    let world = World::new();
    let described = world.ask("GET", "/openapi.json", None, None).await.json();
    let join = &described["paths"]["/api/meeting/{meeting_id}/join"]["post"];
    let body = &join["requestBody"]["content"]["application/json"]["schema"];
    assert!(body["required"].is_null() && body["properties"]["participant_name"].is_object(), "{body}");
    let id = world.meeting(&world.token("host"), &json!({"meeting_name": "M", "guests_allowed": true})).await;
    let refused = world.ask("POST", &format!("/api/meeting/{id}/join"), None, Some(&json!({}))).await;
    assert_eq!((refused.status, refused.paths()), (StatusCode::BAD_REQUEST, vec!["participant_name".to_owned()]));
}

#[tokio::test]
async fn a_second_invitation_says_who_belonged_to_the_meeting_already() {
    let world = World::new();
    let host = world.token("host");
    let id = world.meeting(&host, &json!({"meeting_name": "M"})).await;
    let path = format!("/api/meeting/{id}/participants");
    for (people, message) in [
        (json!(["bob", "cyd"]), "2 participants added successfully"),
        (json!(["bob", "cyd"]), "0 participants added: all 2 belong to the meeting already"),
        (json!(["bob", "dan"]), "1 participants added successfully, 1 belonged to the meeting already"),
    ] {
        let answer = world.ask("POST", &path, Some(&host), Some(&json!({"participants": people}))).await.json();
        assert_eq!(answer["message"], message);
    }
    world.ask("POST", &format!("/api/meeting/{id}/start"), Some(&host), None).await;
    let joined = world.ask("POST", &format!("/api/meeting/{id}/join"), Some(&world.token("bob")), None).await.json();
    world.connect(&id, joined["data"]["participant_id"].as_str().unwrap()).await;
    let list = world.ask("GET", &path, Some(&host), None).await.json();
    for one in list["data"]["participants"].as_array().unwrap() {
        assert!(one["joined_at"].is_string() && one["added_at"].is_string(), "{one}");
        assert!(one["user_id"] == "bob" || one["joined_at"] == one["added_at"], "{one}");
    }
}

#[tokio::test]
async fn a_guest_gets_a_user_token_and_can_host_a_meeting() {
    let world = World::new();
    let answer = world.ask("POST", "/api/auth/guest", None, Some(&json!({"name": "Ada"}))).await;
    let token = answer.json()["data"]["token"].as_str().unwrap().to_owned();
    let id = world.meeting(&token, &json!({"meeting_name": "M"})).await;
    let joined = world.ask("POST", &format!("/api/meeting/{id}/join"), Some(&token), None).await.json();
    assert_eq!((&joined["data"]["role"], &joined["data"]["status"]), (&json!("host"), &json!("live")));
}

#[tokio::test]
async fn the_web_client_is_served_under_a_strict_policy() {
    let world = World::new();
    for path in ["/", "/m/meeting_0123"] {
        let page = world.ask("GET", path, None, None).await;
        assert_eq!(page.status, StatusCode::OK);
        assert!(page.headers["content-type"].to_str().unwrap().starts_with("text/html"));
        let policy = page.headers["content-security-policy"].to_str().unwrap();
        assert!(policy.contains("default-src 'self'") && !policy.contains("'unsafe"));
        assert!(policy.contains("script-src 'self' 'wasm-unsafe-eval';"));
        assert_eq!(
            (&page.headers["cache-control"], &page.headers["x-content-type-options"]),
            (&"no-cache".parse().unwrap(), &"nosniff".parse().unwrap())
        );
    }
    let library = world.ask("GET", "/client/plenary.js", None, None).await;
    assert_eq!(
        (library.status, &library.headers["access-control-allow-origin"]),
        (StatusCode::OK, &"*".parse().unwrap())
    );
    let worker = world.ask("GET", "/client/gate.worker.js", None, None).await;
    assert_eq!(worker.headers["content-security-policy"], "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'");
    let missing = world.ask("GET", "/assets/none.js", None, None).await;
    assert_eq!((missing.status, missing.code()), (StatusCode::NOT_FOUND, "NOT_FOUND".to_owned()));
    assert_eq!(world.ask("GET", "/metrics", None, None).await.text, "up 1\n");
}

#[tokio::test]
async fn no_proxy_passes_the_metrics_on() {
    let world = World::new();
    for name in ["x-forwarded-for", "x-forwarded-proto", "x-forwarded-host", "forwarded", "x-real-ip", "via"] {
        let mut forwarded = request("GET", "/metrics", None, None);
        forwarded.headers_mut().insert(name, "10.0.0.7".parse().unwrap());
        assert_eq!(world.send(forwarded).await.status, StatusCode::NOT_FOUND, "{name}");
    }
}

#[tokio::test]
async fn the_client_package_has_its_version_in_its_name() {
    let (world, name) = (World::new(), concat!("plenary-client-", env!("CARGO_PKG_VERSION"), ".tgz"));
    let versioned = world.ask("HEAD", &format!("/client/{name}"), None, None).await;
    let unversioned = world.ask("HEAD", "/client/package.tgz", None, None).await;
    for answer in [&versioned, &unversioned] {
        assert_eq!(answer.status, StatusCode::OK);
        assert_eq!(answer.headers["content-disposition"], format!("attachment; filename=\"{name}\""));
        assert_eq!(answer.headers["access-control-allow-origin"], "*");
    }
    assert_eq!(versioned.headers["etag"], unversioned.headers["etag"]);
    let other = world.ask("GET", "/client/plenary-client-0.0.1.tgz", None, None).await;
    assert_eq!(other.status, StatusCode::NOT_FOUND);
    assert!(other.text.contains(&format!("has only {name}")), "{}", other.text);
}

#[tokio::test]
async fn responses_have_a_revision_and_reads_honor_the_consistency_headers() {
    let world = World::new();
    let host = world.token("host");
    let body = json!({ "meeting_name": "Planning" });
    let revision =
        |answer: &crate::support::Answer| answer.headers["plenary-revision"].to_str().unwrap().parse::<u64>().unwrap();
    let created = world.ask("POST", "/api/meeting", Some(&host), Some(&body)).await;
    assert_eq!(revision(&created), world.directory.read_local().revision());
    let path = format!("/api/meeting/{}", created.json()["data"]["id"].as_str().unwrap());
    let read = async |header: &str, value: &str| {
        let mut request = request("GET", &path, Some(&host), None);
        request.headers_mut().insert(header.parse::<axum::http::HeaderName>().unwrap(), value.parse().unwrap());
        world.send(request).await
    };
    for (header, value) in [("plenary-consistency", "linearizable"), ("plenary-consistency", "local"), ("x", "y")] {
        let answer = read(header, value).await;
        assert_eq!((answer.status, revision(&answer)), (StatusCode::OK, revision(&created)), "{header}: {value}");
    }
    assert_eq!(read("plenary-at-least", &revision(&created).to_string()).await.status, StatusCode::OK);
    let ahead = read("plenary-at-least", &(revision(&created) + 1).to_string()).await;
    assert_eq!((ahead.status, ahead.code()), (StatusCode::SERVICE_UNAVAILABLE, "REVISION_NOT_REACHED".to_owned()));
    assert!(ahead.headers.contains_key("retry-after"));
    for (header, value) in [("plenary-at-least", "soon"), ("plenary-consistency", "perfect")] {
        let answer = read(header, value).await;
        assert_eq!((answer.status, answer.code()), (StatusCode::BAD_REQUEST, "VALIDATION_FAILED".to_owned()));
        assert!(answer.paths()[0].eq_ignore_ascii_case(header));
    }
    world.directory.set_available(false);
    assert_eq!(read("plenary-consistency", "linearizable").await.code(), "NO_QUORUM");
    assert_eq!(read("plenary-consistency", "local").await.status, StatusCode::OK);
    assert_eq!(world.ask("DELETE", &path, Some(&host), None).await.code(), "NO_QUORUM");
}

#[tokio::test]
async fn the_openapi_description_lists_the_endpoints() {
    let world = World::new();
    let document = world.ask("GET", "/openapi.json", None, None).await.json();
    let operations: Vec<_> =
        document["paths"].as_object().unwrap().values().flat_map(|path| path.as_object().unwrap().values()).collect();
    assert_eq!(operations.len(), 292);
    let create = &document["paths"]["/api/meeting"]["post"]["requestBody"]["content"]["application/json"]["schema"];
    assert_eq!(create["required"], json!(["meeting_name"]));
    assert_eq!(create["properties"]["max_participants"]["maximum"], 100_000);
    assert_eq!(create["properties"]["features"]["properties"]["chat_enabled"]["type"], json!(["boolean", "null"]));
}

#[tokio::test]
async fn unknown_fields_are_reported_in_warnings() {
    let world = World::new();
    let host = world.token("host");
    let body = json!({"meeting_name": "M", "meeting_nmae": "N", "features": {"chat": true}});
    let answer = world.ask("POST", "/api/meeting", Some(&host), Some(&body)).await;
    assert_eq!(answer.status, StatusCode::CREATED, "the meeting is created anyway");
    let warnings = answer.json()["warnings"].clone();
    let paths: Vec<&str> = warnings.as_array().unwrap().iter().map(|one| one["path"].as_str().unwrap()).collect();
    assert_eq!(paths, ["features.chat", "meeting_nmae"]);
}

#[tokio::test]
async fn configured_origins_can_use_the_api() {
    let mut world = World::new();
    world.settings.origins = vec!["https://app.example.org".parse().unwrap()];
    let world = World::with(world.settings);
    for (origin, allowed) in [("https://app.example.org", true), ("https://evil.example.org", false)] {
        let request = Request::builder()
            .method("OPTIONS")
            .uri("/api/meeting")
            .header("origin", origin)
            .header("access-control-request-method", "POST")
            .body(Body::empty())
            .unwrap();
        let asks = Request::builder().uri("/api/meeting").header("origin", origin).body(Body::empty()).unwrap();
        for (request, status) in [(request, StatusCode::OK), (asks, StatusCode::UNAUTHORIZED)] {
            let answer = world.send(request).await;
            let readable = answer.headers.contains_key("access-control-allow-origin");
            assert_eq!((answer.status, readable), (status, allowed), "{origin}");
        }
    }
}

#[tokio::test]
async fn rate_limited_requests_get_retry_after() {
    let mut world = World::new();
    world.settings.limits = Limits { requests: 5, meetings: 2, passwords: 3, ..Limits::NONE };
    let world = World::with(world.settings);
    let host = world.token("host");
    let body = json!({"meeting_name": "M", "meeting_password": "secret", "guests_allowed": true});
    let made = [world.meeting(&host, &body).await, world.meeting(&host, &body).await];
    let third = world.ask("POST", "/api/meeting", Some(&host), Some(&body)).await;
    assert_eq!((third.status, third.code()), (StatusCode::TOO_MANY_REQUESTS, "RATE_LIMIT_EXCEEDED".to_owned()));
    assert_eq!(third.headers["ratelimit-policy"], "\"meetings\";q=2;w=60");
    assert!((1..=60).contains(&third.headers["retry-after"].to_str().unwrap().parse::<u32>().unwrap()));
    assert_eq!(
        world.ask("GET", "/api/meeting", Some(&host), None).await.status,
        StatusCode::OK,
        "reads are not limited"
    );
    assert_eq!(world.ask("GET", "/api/meeting", Some(&world.token("bob")), None).await.status, StatusCode::OK);

    let guess = async |meeting: &str, password: &str| {
        let guest = json!({"participant_name": "Eve", "meeting_password": password});
        world.ask("POST", &format!("/api/meeting/{meeting}/join"), None, Some(&guest)).await.code()
    };
    for _ in 0..3 {
        assert_eq!(guess(&made[0], "guess").await, "INVALID_MEETING_PASSWORD");
    }
    assert_eq!(guess(&made[0], "secret").await, "RATE_LIMIT_EXCEEDED", "the password is not verified");
    assert_eq!(guess(&made[1], "secret").await, "");
}

#[tokio::test]
async fn guest_joins_are_rate_limited() {
    let mut world = World::new();
    world.settings.limits = Limits { joins: 2, ..Limits::NONE };
    let world = World::with(world.settings);
    let host = world.token("host");
    let body = json!({"meeting_name": "M", "guests_allowed": true});
    let [first, second] = [world.meeting(&host, &body).await, world.meeting(&host, &body).await];
    let join = async |meeting: &str, token: Option<&str>, audience: bool| {
        let wish = json!({"participant_name": "Eve", "audience": audience});
        world.ask("POST", &format!("/api/meeting/{meeting}/join"), token, Some(&wish)).await
    };
    for _ in 0..2 {
        assert_eq!(join(&first, None, false).await.status, StatusCode::OK);
    }
    let third = join(&first, None, false).await;
    assert_eq!((third.code().as_str(), third.headers.contains_key("retry-after")), ("RATE_LIMIT_EXCEEDED", true));
    for (meeting, token, audience) in [(&second, None, false), (&first, Some(&*host), false), (&first, None, true)] {
        assert_eq!(join(meeting, token, audience).await.status, StatusCode::OK);
    }
}

#[tokio::test]
async fn long_lists_are_paged_only_on_request() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let people = ["bob", "cyd", "dan", "eve", "fay"];
    let id = world.meeting(&admin, &json!({"meeting_name": "M"})).await;
    let path = format!("/api/meeting/{id}/participants");
    world.ask("POST", &path, Some(&admin), Some(&json!({"participants": people}))).await;
    for name in people {
        world.ask("POST", "/api/keys", Some(&admin), Some(&json!({"name": name}))).await;
    }
    for (path, list) in [(&*path, "/data/participants"), ("/api/keys", "/data")] {
        let read = async |query: &str| {
            let answer = world.ask("GET", &format!("{path}{query}"), Some(&admin), None).await.json();
            (answer.pointer(list).unwrap().as_array().unwrap().clone(), answer["next_cursor"].clone())
        };
        let (all, next) = read("").await;
        assert_eq!((all.len(), next.is_null()), (5, true), "{path}");
        let (mut found, mut next) = read("?limit=2").await;
        while let Some(cursor) = next.as_str() {
            let (page, after) = read(&format!("?limit=2&cursor={cursor}")).await;
            assert!((1..=2).contains(&page.len()));
            found.extend(page);
            next = after;
        }
        assert_eq!(found, all, "{path}");
        assert_eq!(world.ask("GET", &format!("{path}?cursor=2"), Some(&admin), None).await.paths(), ["cursor"]);
    }
}
