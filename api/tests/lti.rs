//! LTI 1.3 launches, and what is refused.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

pub(crate) mod platform;
mod registration;
mod rooms;

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use axum::body::Body;
use axum::http::{Request, StatusCode};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::future::join_all;
use plenary_api::settings::Limits;
use plenary_directory::clock::Clock;
use plenary_directory::model::Timestamp;
use serde_json::{Value, json};
use tower::ServiceExt;

use crate::support::{Answer, World};
use platform::{INSTRUCTOR, LEARNER, MockPlatform, Tab, claims, lti, merged, text};

const TENANT: &str = "campus_123";
const FORM: &str = "application/x-www-form-urlencoded";

/// A node with the default limits and a registered platform. Its clock moves only when a test says so.
struct Campus {
    world: World,
    lms: Arc<MockPlatform>,
    key: String,
    now: Arc<AtomicI64>,
}

impl Campus {
    async fn new() -> Self {
        let (mut world, lms) = (World::new(), MockPlatform::new("https://lms.example.org"));
        let now = Arc::new(AtomicI64::new(Clock::system().now().millis()));
        let millis = Arc::clone(&now);
        world.services.clock = Clock::from_fn(move || Timestamp::from_millis(millis.load(Ordering::Relaxed)));
        world.settings.platform_client = Some(Arc::clone(&lms) as _);
        world.settings.url = Some("https://example.org/video".to_owned());
        world.settings.limits = Limits::default();
        world.router = world.server().router();
        let campus = Self { world, lms, key: String::new(), now };
        Self { key: campus.register(TENANT, &campus.lms.registration("lms")).await, ..campus }
    }

    fn pass_minutes(&self, minutes: i64) {
        self.now.fetch_add(minutes * 60_000, Ordering::Relaxed);
    }

    async fn register(&self, tenant: &str, registration: &Value) -> String {
        let admin = self.world.token_with("root", tenant, Some("admin"));
        text(&self.world.ask("POST", "/api/keys", Some(&admin), Some(registration)).await, "id")
    }

    async fn administer(&self, method: &str, path: &str) {
        let answer =
            self.world.ask(method, path, Some(&self.world.token_with("root", TENANT, Some("admin"))), None).await;
        assert!(answer.status.is_success(), "{}", answer.text);
    }

    /// A new tab, and the platform's token for it.
    async fn login(&self, changes: &Value) -> (Tab, String) {
        let tab = Tab::of(&self.lms.start(&self.world, &json!({})).await);
        let id_token = self.lms.id_token(&self.world, &tab, &merged(ada(), changes));
        (tab, id_token)
    }

    /// The token of the room's page.
    async fn page(&self, claims: &Value) -> String {
        text(&self.lms.launch(&self.world, claims).await, "token")
    }

    async fn read(&self, page: &str) -> Answer {
        self.world.ask("GET", "/lti/room", Some(page), None).await
    }
}

fn ada() -> Value {
    claims("ada", INSTRUCTOR, "algebra")
}

fn ben() -> Value {
    claims("ben", LEARNER, "algebra")
}

#[track_caller]
fn assert_refused(answer: &Answer, status: u16, cause: &str) {
    assert!(answer.status == status && answer.text.contains(cause), "not {status} and {cause:?}: {}", answer.text);
}

#[tokio::test]
async fn a_login_leads_to_the_registered_url_with_its_hints_unchanged() {
    let Campus { world, lms, .. } = Campus::new().await;
    let login =
        json!({"client_id": null, "lti_message_hint": " {\"a\":  \"+&\"}", "target_link_uri": "https://other.example"});
    let started = lms.start(&world, &login).await;
    assert!(text(&started, "url").starts_with("https://lms.example.org/authorize?"));
    let Tab { query, .. } = Tab::of(&started);
    let expected = json!({
        "site": "main", "scope": "openid", "response_type": "id_token", "response_mode": "form_post", "prompt": "none",
        "client_id": "plenary", "redirect_uri": "https://example.org/video/lti/launch", "login_hint": "hint",
        "lti_message_hint": login["lti_message_hint"], "state": query["state"], "nonce": query["nonce"],
    });
    assert_eq!(json!(query), expected);
    for name in ["iss", "client_id", "lti_deployment_id"] {
        let refused = lms.start(&world, &json!({name: "other"})).await;
        assert_refused(&refused, 400, "not registered");
        assert_refused(&refused, 400, "`other`");
    }
    assert_refused(&lms.start(&world, &json!({"iss": null})).await, 400, "choose LTI 1.3");
}

#[tokio::test]
async fn forms_are_passed_on_as_text_and_only_the_pages_of_a_launch_can_be_framed() {
    let Campus { world, .. } = Campus::new().await;
    let post = async |path, form: &str| world.ask_as("POST", path, None, FORM, form.to_owned()).await;
    let login = post("/lti/login", "iss=a&login_hint=b%0A%23&other=c").await;
    assert_eq!(login.status, StatusCode::SEE_OTHER);
    assert_eq!(login.headers["location"], "/video/lti/login?iss=a&login_hint=b%0A%23");
    let page = post("/lti/launch", "state=\"><b>&id_token=a.b.c").await.text;
    assert!(
        page.contains(r#"data-response="state=%22%3E%3Cb%3E&amp;id_token=a.b.c" data-page="/video/lti""#),
        "{page}"
    );
    assert_eq!(post("/lti/launch", "lti_version=LTI-1p0").await.headers["location"], "/video/lti/login");
    for (path, ancestors) in
        [("/lti/login?iss=a", "*"), ("/lti/launch?error=a", "*"), ("/lti", "*"), ("/admin", "'none'")]
    {
        let Answer { headers, .. } = world.ask("GET", path, None, None).await;
        assert!(
            headers["content-security-policy"].to_str().unwrap().ends_with(&format!("frame-ancestors {ancestors}"))
        );
        assert_eq!(headers.contains_key("x-frame-options"), ancestors != "*", "{path}");
    }
}

#[tokio::test]
async fn a_launch_works_once_on_any_node() {
    let campus = Campus::new().await;
    let (other, (tab, id_token)) = (campus.world.second_node().await, campus.login(&json!({})).await);
    let page = text(&tab.finish(&other, &id_token).await, "token");
    assert_eq!(text(&campus.read(&page).await, "title"), "Algebra");
    for node in [&campus.world, &other] {
        assert_refused(&tab.finish(node, &id_token).await, 400, "already used");
    }
}

#[tokio::test]
async fn a_launch_works_only_in_the_tab_that_started_it() {
    let campus = Campus::new().await;
    let ((tab, id_token), (other, _)) = (campus.login(&json!({})).await, campus.login(&json!({})).await);
    let finish =
        async |token: Option<&str>, form: &Value| campus.world.ask("POST", "/lti/finish", token, Some(form)).await;
    let response = json!({"state": tab.query["state"], "id_token": id_token});
    let error = json!({"state": tab.query["state"], "error": "login_required"});
    for token in [None, Some(&*other.token), Some(&campus.page(&ben()).await)] {
        assert_refused(&finish(token, &response).await, 400, "another browser");
        assert_refused(&finish(token, &error).await, 400, "another browser");
    }
    assert_refused(&other.finish(&campus.world, &id_token).await, 400, "another browser");
    assert_refused(&finish(Some(&tab.token), &error).await, 400, "refused the launch (login_required)");
    assert_refused(&campus.read(&tab.token).await, 401, "no launch");
    let page = text(&finish(Some(&tab.token), &response).await, "token");
    assert_eq!(campus.world.ask("GET", "/api/me", Some(&page), None).await.code(), "INVALID_TOKEN");
}

#[tokio::test]
async fn foreign_and_incomplete_launches_are_refused() {
    let campus = Campus::new().await;
    for (changes, cause) in [
        (json!({"iss": "https://other.example"}), "`iss`"),
        (json!({"aud": "other"}), "`aud`"),
        (json!({"aud": ["plenary", "other"]}), "`azp` in the token is missing"),
        (json!({"azp": "other"}), "`azp`"),
        (json!({lti("deployment_id"): "3"}), "`deployment_id` in the token is `3`"),
        (json!({lti("message_type"): "LtiSubmissionReviewRequest"}), "turn off the tool's other placements"),
        (json!({lti("message_type"): "LtiDeepLinkingRequest"}), "`deep_link_return_url` in the token is missing"),
        (json!({lti("version"): "1.1"}), "`version`"),
        (json!({lti("resource_link"): {}}), "`resource_link.id`"),
        (json!({"sub": null}), "`sub`"),
        (json!({"exp": null}), "`exp`"),
        (json!({"nonce": null}), "another browser"),
    ] {
        let (tab, id_token) = campus.login(&changes).await;
        assert_refused(&tab.finish(&campus.world, &id_token).await, 400, cause);
    }
}

#[tokio::test]
async fn unsigned_and_changed_launches_are_refused() {
    let campus = Campus::new().await;
    let (tab, id_token) = campus.login(&json!({})).await;
    let of_learner = campus.lms.id_token(&campus.world, &tab, &ben());
    let [own, other] = [&id_token, &of_learner].map(|token| token.split('.').collect::<Vec<_>>());
    let [none, shared] = ["none", "HS256"].map(|alg| URL_SAFE_NO_PAD.encode(json!({"alg": alg}).to_string()));
    for parts in [[&*none, own[1], ""], [own[0], own[1], ""], [&*shared, own[1], own[2]], [own[0], own[1], other[2]]] {
        assert_refused(&tab.finish(&campus.world, &parts.join(".")).await, 400, "not signed");
    }
    assert_eq!(campus.lms.behaviour.lock().fetches, 1, "bad tokens don't flood the platform");
}

#[tokio::test]
async fn each_rsa_algorithm_works_and_another_is_named() {
    let campus = Campus::new().await;
    for (algorithm, status, words) in
        [("RS384", 200, "token"), ("RS512", 200, "token"), ("ES256", 400, "signed with ES256")]
    {
        campus.lms.behaviour.lock().algorithm = Some(algorithm);
        assert_refused(&campus.lms.launch(&campus.world, &ada()).await, status, words);
    }
}

#[tokio::test]
async fn only_a_frame_of_this_site_hands_a_launch_to_a_window() {
    let Campus { world, .. } = Campus::new().await;
    for (site, status) in [("same-origin", 200), ("cross-site", 403)] {
        let request = Request::post("/lti/window").header("sec-fetch-site", site).header("content-type", FORM);
        let response = world.router.clone().oneshot(request.body(Body::from("token=a.b.c")).unwrap()).await.unwrap();
        assert_eq!(response.status(), status);
    }
}

#[tokio::test]
async fn launches_logins_and_pages_expire() {
    let campus = Campus::new().await;
    let ((tab, id_token), page) = (campus.login(&json!({})).await, campus.page(&ada()).await);
    campus.pass_minutes(7);
    assert_refused(&tab.finish(&campus.world, &id_token).await, 400, "token has expired");
    campus.pass_minutes(24);
    let id_token = campus.lms.id_token(&campus.world, &tab, &ada());
    assert_refused(&tab.finish(&campus.world, &id_token).await, 400, "took too long");
    campus.pass_minutes(11 * 60);
    assert_eq!(campus.read(&page).await.status, StatusCode::OK);
    campus.pass_minutes(30);
    assert_refused(&campus.read(&page).await, 401, "expired");
}

#[tokio::test]
async fn keys_rotate_and_outlast_an_outage() {
    let campus = Campus::new().await;
    for (minutes, signing_key, published_key, is_down, status, what) in [
        (0, 0, 0, true, 503, "no keys yet"),
        (1, 0, 0, false, 200, "the first key"),
        (1, 1, 0, false, 400, "an unpublished key"),
        (1, 1, 1, false, 200, "a new key"),
        (60, 1, 1, true, 200, "a known key in an outage"),
        (1, 0, 0, true, 503, "a new key in an outage"),
        (1, 1, 1, false, 200, "the end of the outage"),
        (5, 1, 0, false, 400, "a withdrawn key"),
    ] {
        campus.pass_minutes(minutes);
        *campus.lms.behaviour.lock() =
            platform::Behaviour { signing_key, published_key, is_down, ..Default::default() };
        assert_eq!(campus.lms.launch(&campus.world, &ada()).await.status, status, "{what}");
    }
}

#[tokio::test]
async fn revoking_a_registration_ends_its_logins_and_pages() {
    let campus = Campus::new().await;
    let ((tab, id_token), page) = (campus.login(&json!({})).await, campus.page(&ada()).await);
    campus.administer("DELETE", &format!("/api/keys/{}", campus.key)).await;
    assert_refused(&campus.lms.launch(&campus.world, &ada()).await, 400, "not registered");
    assert_refused(&tab.finish(&campus.world, &id_token).await, 401, "revoked");
    assert_refused(&campus.read(&page).await, 401, "revoked");
    assert_refused(&campus.world.ask("POST", "/lti/join", Some(&page), None).await, 401, "revoked");
}

#[tokio::test]
async fn a_whole_lecture_launches_from_one_address_within_the_default_limits() {
    let campus = Campus::new().await;
    assert_eq!(campus.lms.enter(&campus.world, &ada()).await.status, StatusCode::OK);
    campus.pass_minutes(1);
    let arrive = async |number| {
        let page = campus.page(&claims(&format!("learner-{number}"), LEARNER, "algebra")).await;
        assert_eq!(campus.read(&page).await.status, StatusCode::OK);
        text(&campus.world.ask("POST", "/lti/join", Some(&page), None).await, "url")
    };
    join_all((0..1_000).map(arrive)).await;
    assert_eq!(campus.lms.behaviour.lock().fetches, 1);
}
