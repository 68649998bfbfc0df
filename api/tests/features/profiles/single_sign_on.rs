//! Single sign-on, and all the ways in which it must fail.

mod outages;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use axum::http::StatusCode;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{Algorithm, EncodingKey};
use plenary_api::auth::Tokens;
use plenary_api::settings::{Limits, Settings};
use serde_json::{Value, json};

use super::mock_provider::{MockProvider, SecretPlace, new_key, query_of};
use super::{account, cause, minutes_later};
use crate::support::{Answer, World, request};

/// A page of `https://example.org/video`, with its cookies.
#[derive(Clone, Default)]
pub(super) struct Browser {
    /// The `Set-Cookie` header of each cookie, by name.
    cookies: BTreeMap<String, String>,
}

impl Browser {
    pub(super) async fn ask(&mut self, world: &World, method: &str, path: &str, body: Value) -> Answer {
        let path = format!("/video{path}");
        let mut request = request(method, &path, None, Some(body.to_string()));
        let applies = |cookie: &&String| {
            cookie.split("; ").filter_map(|part| part.strip_prefix("Path=")).any(|scope| path.starts_with(scope))
        };
        let sent: Vec<&str> = self.cookies.values().filter(applies).map(|one| one.split(';').next().unwrap()).collect();
        for (name, value) in
            [("sec-fetch-site", "same-origin"), ("x-forwarded-proto", "https"), ("cookie", &sent.join("; "))]
        {
            request.headers_mut().insert(name, value.parse().unwrap());
        }
        let answer = world.send(request).await;
        for cookie in answer.headers.get_all("set-cookie").iter().map(|value| value.to_str().unwrap()) {
            assert!(cookie.ends_with("; HttpOnly; SameSite=Strict; Secure"), "{cookie}");
            self.cookies.insert(cookie.split('=').next().unwrap().to_owned(), cookie.to_owned());
        }
        self.cookies.retain(|_, cookie| !cookie.contains("Max-Age=0;"));
        answer
    }

    async fn start(&mut self, world: &World, provider: &MockProvider, next: &str) -> Answer {
        let methods = self.ask(world, "GET", "/api/auth/methods", json!({})).await.json();
        let mut listed = methods["data"]["providers"].as_array().unwrap().iter();
        let id = &listed.find(|one| provider.issuer.contains(one["label"].as_str().unwrap())).unwrap()["id"];
        self.ask(world, "POST", "/api/auth/sso/start", json!({"provider": id, "next": next})).await
    }

    /// Goes to the provider, and returns the parameters with which it redirects back.
    async fn visit(&mut self, world: &World, provider: &MockProvider) -> Value {
        provider.authorize(&self.start(world, provider, "/").await.json()["data"]["url"])
    }

    async fn finish(&mut self, world: &World, response: Value) -> Answer {
        self.ask(world, "POST", "/api/auth/sso/finish", response).await
    }

    pub(super) async fn sign_in(&mut self, world: &World, provider: &MockProvider) -> Answer {
        let response = self.visit(world, provider).await;
        self.finish(world, response).await
    }

    /// The current user, or `null`.
    pub(super) async fn me(&mut self, world: &World) -> Value {
        self.ask(world, "GET", "/api/me", json!({})).await.json()["data"].clone()
    }
}

pub(super) fn settings(providers: &[&Arc<MockProvider>]) -> Settings {
    let providers = providers.iter().map(|provider| provider.registered()).collect();
    Settings { providers, url: Some("https://example.org/video".to_owned()), ..World::new().settings }
}

pub(super) fn scene() -> (World, Arc<MockProvider>, Browser) {
    let provider = MockProvider::new("https://id.example.org");
    (World::with(settings(&[&provider])), provider, Browser::default())
}

/// Asserts that nobody was signed in, and that the message has these words about the cause and the fix.
#[track_caller]
fn assert_failed(answer: &Answer, expected: &str, words: [&str; 2]) {
    assert_eq!(cause(answer), expected, "{}", answer.text);
    assert!(!answer.status.is_success() && !answer.headers.contains_key("set-cookie"), "{answer:?}");
    assert!(words.iter().all(|word| answer.text.contains(word)), "{words:?}: {}", answer.text);
}

#[tokio::test]
async fn a_sign_in_starts_on_one_node_and_ends_on_another() {
    let (world, provider, mut browser) = scene();
    let mut other = world.second_node().await;
    other.settings.providers = vec![provider.registered()];
    other.router = other.server().router();
    provider.behaviour().claims["roles"] = json!(["teacher", "head"]);
    provider.behaviour().claims["campus_id"] = json!("north");

    let started = browser.start(&world, &provider, "/past?q=maths#top").await.json()["data"].clone();
    let asked = query_of(&started["url"]);
    let asked = ["redirect_uri", "scope", "code_challenge_method"].map(|name| asked[name].as_str());
    assert_eq!(asked, ["https://example.org/video/login", "openid profile email groups", "S256"]);
    let finished = browser.finish(&other, provider.authorize(&started["url"])).await;
    assert_eq!(finished.json()["data"], json!({"next": "/past?q=maths#top", "name": "Ada", "expires_in": 43_200}));
    let me = browser.me(&world).await;
    let me = ["user_id", "campus_id", "email", "user_type", "has_password"].map(|key| me[key].clone());
    assert_eq!(json!(me), json!(["ada", "north", "ada@example.org", "admin", false]));
    assert!(browser.ask(&world, "GET", "/api/audit", json!({})).await.text.contains("account.sign_in"));

    let out = browser.ask(&other, "POST", "/api/auth/logout", json!({})).await.json();
    let asked = query_of(&out["data"]["provider_url"]);
    assert_eq!(asked["post_logout_redirect_uri"], "https://example.org/video/login");
    assert!(browser.cookies.is_empty(), "{:?}", browser.cookies);
    let as_bearer = world.ask("GET", "/api/me", Some(&asked["id_token_hint"]), None).await;
    assert_eq!(as_bearer.status, StatusCode::UNAUTHORIZED, "the ID token in that URL is no user token");
}

#[tokio::test]
async fn details_come_from_userinfo_and_only_verified_addresses_count() {
    let (world, provider, mut browser) = scene();
    provider.behaviour().claims = json!({"preferred_username": "ada.l"});
    provider.behaviour().discovery["token_endpoint_auth_methods_supported"] = json!(["client_secret_post"]);
    provider.behaviour().secret_place = SecretPlace::Body;
    for (sub, verified, expected) in [
        ("ada", true, json!(["Ada", "ada@example.org"])),
        ("ada", false, json!(["Ada", null])),
        ("bob", true, json!(["ada.l", null])),
    ] {
        provider.behaviour().user_info =
            json!({"sub": sub, "name": "Ada", "email": "ada@example.org", "email_verified": verified});
        browser.sign_in(&world, &provider).await;
        let me = browser.me(&world).await;
        assert_eq!(json!([me["name"], me["email"]]), expected, "{sub} {verified}");
    }
}

#[tokio::test]
async fn signed_userinfo_counts_only_with_the_right_signature_issuer_and_audience() {
    let (world, provider, mut browser) = scene();
    provider.behaviour().claims = json!({});
    let stranger = MockProvider::new(provider.issuer);
    for (signer, iss, aud, expected) in [
        (&provider, provider.issuer, "plenary", json!("admin")),
        (&stranger, provider.issuer, "plenary", Value::Null),
        (&provider, "https://other.example", "plenary", Value::Null),
        (&provider, provider.issuer, "another", Value::Null),
    ] {
        let signed = signer.sign(&json!({"iss": iss, "aud": aud, "sub": "ada", "roles": ["head"]}));
        provider.behaviour().user_info = json!(signed);
        assert_eq!(browser.sign_in(&world, &provider).await.status, StatusCode::OK);
        assert_eq!(browser.me(&world).await["user_type"], expected, "{iss} {aud}");
    }
}

#[tokio::test]
async fn userinfo_neither_overrides_the_id_token_nor_vouches_for_its_address() {
    let (world, provider, mut browser) = scene();
    provider.behaviour().claims = json!({"roles": ["student"], "email": "head@example.org"});
    provider.behaviour().user_info =
        json!({"sub": "ada", "roles": ["head"], "email_verified": true, "campus_id": "north"});
    browser.sign_in(&world, &provider).await;
    let me = browser.me(&world).await;
    assert_eq!(json!([me["user_type"], me["email"], me["campus_id"]]), json!(["student", null, "default"]));
}

#[tokio::test]
async fn the_secret_is_sent_in_the_way_that_worked_last() {
    let (world, provider, mut browser) = scene();
    let both = json!(["client_secret_basic", "client_secret_post"]);
    provider.behaviour().discovery["token_endpoint_auth_methods_supported"] = both;
    for (place, refusals) in [(SecretPlace::Basic, 0), (SecretPlace::Body, 1), (SecretPlace::Basic, 2)] {
        provider.behaviour().secret_place = place;
        for _ in 0..2 {
            assert_eq!(browser.sign_in(&world, &provider).await.status, StatusCode::OK);
        }
        assert_eq!(provider.behaviour().refusals, refusals);
    }
}

#[tokio::test]
async fn a_redirect_to_another_origin_or_in_a_circle_is_refused() {
    let (world, provider, mut browser) = scene();
    for (target, words) in [
        ("https://other.example/document", ["another origin", "https://other.example"]),
        ("http://id.example.org/document", ["another origin", "http://id.example.org"]),
        ("/.well-known/openid-configuration", ["redirects more than", "administrator"]),
    ] {
        provider.behaviour().discovery_redirect = Some(target);
        assert_failed(&browser.start(&world, &provider, "/").await, "invalid_response", words);
    }
}

#[tokio::test]
async fn a_user_in_many_groups_is_signed_out_with_their_id_token() {
    let (world, provider, mut browser) = scene();
    let groups: Vec<String> = (0..100).map(|number| format!("North School course {number} teaching staff")).collect();
    provider.behaviour().claims["groups"] = json!(groups);
    let headers = browser.sign_in(&world, &provider).await.headers;
    let size: usize = headers.iter().map(|(name, value)| name.as_str().len() + value.len() + 4).sum();
    assert!(size < 4096, "nginx refuses {size} bytes of headers");
    let out = browser.ask(&world, "POST", "/api/auth/logout", json!({})).await.json();
    let hint = &query_of(&out["data"]["provider_url"])["id_token_hint"];
    let verifier = Tokens::new(&[0; 32]).with_issuers(vec![provider.with_keys()]);
    assert_eq!(verifier.verify_user(hint).unwrap().id.as_str(), "ada");
}

#[tokio::test]
async fn a_disabled_user_cannot_sign_in_until_they_are_enabled() {
    let (world, provider, mut browser) = scene();
    browser.sign_in(&world, &provider).await;
    let me = browser.me(&world).await;
    let admin = world.token_with("root", me["campus_id"].as_str().unwrap(), Some("admin"));
    let path = format!("/api/users/{}", me["user_id"].as_str().unwrap());
    world.ask("POST", &format!("{path}/disable"), Some(&admin), None).await;
    let mut back = Browser::default();
    assert_eq!(back.sign_in(&world, &provider).await.code(), "ACCOUNT_DISABLED");
    world.ask("POST", &format!("{path}/enable"), Some(&admin), None).await;
    back.sign_in(&world, &provider).await;
    assert_eq!(back.me(&world).await["name"], "Ada");
    assert_eq!(browser.me(&world).await, Value::Null, "the old session stays ended");
}

#[tokio::test]
async fn a_session_ends_after_twelve_hours_or_with_an_erasure() {
    let (world, provider, mut browser) = scene();
    browser.sign_in(&world, &provider).await;
    let minutes = Arc::new(AtomicI64::new(11 * 60));
    let later = minutes_later(&world, &minutes);
    assert_eq!(browser.me(&later).await["name"], "Ada");
    minutes.store(12 * 60 + 1, Ordering::Relaxed);
    assert_eq!(browser.me(&later).await, Value::Null);

    assert_eq!(browser.ask(&world, "DELETE", "/api/me", json!({})).await.status, StatusCode::OK);
    assert_eq!(browser.me(&world).await, Value::Null);
    let mut back = Browser::default();
    back.sign_in(&world, &provider).await;
    assert_eq!(back.me(&world).await["name"], "Ada");
    assert_eq!(browser.me(&world).await, Value::Null, "the old session stays ended");
}

#[tokio::test]
async fn a_sign_in_that_is_newer_than_a_restored_backup_counts_as_signed_out() {
    let (world, provider, mut browser) = scene();
    browser.sign_in(&world, &provider).await;
    let (_, token) = account(&world, "bob@example.org", "student").await;
    // The same keys, and a log that ends before both sign-ins.
    let restored = World::with(world.settings.clone());
    assert_eq!(browser.ask(&restored, "GET", "/api/me", json!({})).await.code(), "AUTHENTICATION_REQUIRED");
    assert_eq!(restored.ask("GET", "/api/me", Some(&token), None).await.code(), "INVALID_TOKEN");
}

#[tokio::test]
async fn an_id_belongs_to_its_first_provider_for_sign_ins_and_bearer_tokens() {
    let [staff, parents] = ["https://id.example.org", "https://id.example.com"].map(MockProvider::new);
    let mut world =
        World::with(Settings { issuers: vec![staff.with_keys(), parents.with_keys()], ..settings(&[&staff]) });
    let code = async |world: &World, token: String| world.ask("GET", "/api/me", Some(&token), None).await.code();
    assert_eq!(Browser::default().sign_in(&world, &staff).await.status, StatusCode::OK);
    let (built_in, _) = account(&world, "cyd@example.org", "admin").await;
    for (provider, sub, tenant, expected) in [
        (&staff, "ada", "default", ""),
        (&parents, "ada", "default", "INVALID_TOKEN"),
        (&parents, "ada ", "default", "INVALID_TOKEN"),
        (&parents, "ada", "north", ""),
        (&parents, "bob", "default", ""),
        (&staff, "bob", "default", "INVALID_TOKEN"),
        (&parents, built_in.as_str(), "campus_123", "INVALID_TOKEN"),
    ] {
        assert_eq!(code(&world, provider.token(sub, tenant)).await, expected, "{} {sub:?}", provider.issuer);
    }
    staff.behaviour().claims = json!({"sub": "bob"});
    assert_eq!(cause(&Browser::default().sign_in(&world, &staff).await), "reserved_id");

    world.settings.issuers = vec![parents.with_keys().sharing_users(true)];
    world.router = world.server().router();
    assert_eq!(code(&world, parents.token("ada", "default")).await, "");
}

#[tokio::test]
async fn a_later_provider_does_not_get_the_id_of_a_user_who_has_only_sent_bearer_tokens() {
    let [staff, parents] = ["https://id.example.org", "https://id.example.com"].map(MockProvider::new);
    let mut world = World::with(Settings { issuers: vec![staff.with_keys()], ..settings(&[]) });
    let meeting = json!({"meeting_name": "Staff only"});
    let created = world.ask("POST", "/api/meeting", Some(&staff.token("ada", "default")), Some(&meeting)).await;
    assert!(created.status.is_success(), "{}", created.text);

    world.settings.providers = vec![parents.registered()];
    world.router = world.server().router();
    assert_eq!(cause(&Browser::default().sign_in(&world, &parents).await), "reserved_id");

    world.settings.issuers.push(parents.with_keys());
    world.router = world.server().router();
    for (provider, sub, expected) in [(&parents, "ada", "INVALID_TOKEN"), (&staff, "ada", ""), (&parents, "bob", "")] {
        let answer = world.ask("GET", "/api/me", Some(&provider.token(sub, "default")), None).await;
        assert_eq!(answer.code(), expected, "{} {sub}", provider.issuer);
    }
}

#[tokio::test]
async fn a_wrong_state_is_refused() {
    let (world, provider, mut browser) = scene();
    let foreign = Browser::default().visit(&world, &provider).await;
    assert_failed(&browser.finish(&world, foreign.clone()).await, "not_started", ["cookies", "sign in again"]);
    let own = browser.visit(&world, &provider).await;
    for response in [foreign.clone(), json!({"code": own["code"]}), json!({"error": "call_this_number"})] {
        assert_failed(&browser.finish(&world, response).await, "wrong_state", ["`state`", "sign in again"]);
    }
    let injected = json!({"code": foreign["code"], "state": own["state"], "iss": own["iss"]});
    assert_failed(&browser.finish(&world, injected).await, "invalid_code", ["code", "sign in again"]);
    let later = minutes_later(&world, &Arc::new(AtomicI64::new(31)));
    assert_failed(&browser.finish(&later, own.clone()).await, "not_started", ["took too long", "sign in again"]);
    assert_eq!(browser.finish(&world, own).await.status, StatusCode::OK);
}

#[tokio::test]
async fn an_id_token_with_a_wrong_nonce_issuer_audience_or_time_is_refused() {
    let (world, provider, mut browser) = scene();
    for (claims, expected, words) in [
        (json!({"nonce": "another"}), "wrong_nonce", ["`nonce`", "sign in again"]),
        (json!({"nonce": null}), "wrong_nonce", ["`nonce`", "sign in again"]),
        (json!({"iss": "https://other.example"}), "wrong_issuer", ["https://other.example", "administrator"]),
        (json!({"aud": "another"}), "wrong_audience", ["`aud` is `another`", "administrator"]),
        (json!({"aud": ["plenary", "another"], "azp": "another"}), "wrong_audience", ["`azp`", "administrator"]),
        (json!({"exp": 1}), "invalid_id_token", ["expired", "clocks"]),
    ] {
        provider.behaviour().claims = claims;
        assert_failed(&browser.sign_in(&world, &provider).await, expected, words);
    }
}

#[tokio::test]
async fn an_id_token_must_be_signed_with_a_published_key() {
    let (world, provider, mut browser) = scene();
    provider.behaviour().signing.1 = new_key().0;
    assert_failed(&browser.sign_in(&world, &provider).await, "invalid_id_token", ["signature", "administrator"]);
    provider.behaviour().signing = (Algorithm::HS256, EncodingKey::from_secret(b"secret").unwrap());
    assert_failed(&browser.sign_in(&world, &provider).await, "invalid_id_token", ["HS256", "RS256"]);
    for (header, rest, words) in [
        (json!({"alg": "none"}), "e30.", ["none", "RS256"]),
        (json!({"alg": "RSA-OAEP-256", "enc": "A256CBC-HS512"}), "a.b.c.d", ["encrypts", "encryption key"]),
    ] {
        let token = format!("{}.{rest}", URL_SAFE_NO_PAD.encode(header.to_string()));
        provider.behaviour().tokens = json!({"id_token": token});
        assert_failed(&browser.sign_in(&world, &provider).await, "invalid_id_token", words);
    }
}

#[tokio::test]
async fn a_response_or_a_discovery_document_of_another_issuer_is_refused() {
    let (world, provider, mut browser) = scene();
    let mut response = browser.visit(&world, &provider).await;
    for iss in [json!("https://other.example"), Value::Null] {
        response["iss"] = iss;
        assert_failed(&browser.finish(&world, response.clone()).await, "wrong_issuer", ["issuer", "`auth.issuers`"]);
    }
    provider.behaviour().discovery["authorization_response_iss_parameter_supported"] = json!(false);
    let mut response = browser.visit(&world, &provider).await;
    response["iss"] = Value::Null;
    assert_eq!(browser.finish(&world, response).await.status, StatusCode::OK, "RFC 9207 is optional");
    provider.behaviour().discovery["issuer"] = json!("https://other.example");
    // These nodes have no good copy.
    let world = World::with(settings(&[&provider]));
    assert_failed(&browser.start(&world, &provider, "/").await, "wrong_issuer", ["other.example", "`auth.issuers`"]);
}

#[tokio::test]
async fn a_code_works_once_and_failures_are_rate_limited() {
    let (provider, mut browser) = (MockProvider::new("https://id.example.org"), Browser::default());
    let world = World::with(Settings { limits: Limits { passwords: 1, ..Limits::NONE }, ..settings(&[&provider]) });
    let response = browser.visit(&world, &provider).await;
    let mut copy = browser.clone();
    assert_eq!(browser.finish(&world, response.clone()).await.status, StatusCode::OK);
    assert_failed(
        &browser.finish(&world, response.clone()).await,
        "not_started",
        ["already finished", "sign in again"],
    );
    assert_failed(&copy.finish(&world, response.clone()).await, "invalid_code", ["already used", "sign in again"]);
    assert_eq!(copy.finish(&world, response).await.code(), "RATE_LIMIT_EXCEEDED");
}

#[tokio::test]
async fn a_provider_that_is_down_or_refuses_is_named() {
    let (world, provider, mut browser) = scene();
    browser.sign_in(&world, &provider).await;
    let response = browser.visit(&world, &provider).await;
    provider.behaviour().is_down = true;
    for answer in [browser.start(&world, &provider, "/").await, browser.finish(&world, response.clone()).await] {
        assert_eq!(answer.code(), "ISSUER_UNAVAILABLE");
        assert_failed(&answer, "unreachable", ["connection refused", "try again"]);
    }
    let out = browser.ask(&world, "POST", "/api/auth/logout", json!({})).await.json();
    assert_eq!((&out["data"], browser.me(&world).await), (&json!({"provider_url": null}), Value::Null));

    provider.behaviour().is_down = false;
    let denied = json!({"state": response["state"], "error": "access_denied", "error_description": "not assigned"});
    assert_failed(&browser.finish(&world, denied).await, "refused", ["not assigned", "administrator"]);
    provider.behaviour().secret = "replaced";
    assert_failed(&browser.finish(&world, response).await, "invalid_client", ["credentials", "`client_secret`"]);
}

#[tokio::test]
async fn other_sites_can_neither_be_the_target_nor_start_a_sign_in() {
    let (world, provider, mut browser) = scene();
    for next in ["https://other.example/", "//other.example", "/\\other.example", "/\t/other.example", "javascript:1"] {
        assert_failed(&browser.start(&world, &provider, next).await, "other_site", ["not on this site", "path"]);
    }
    for path in ["/api/auth/sso/start", "/api/auth/sso/finish"] {
        assert_eq!(world.ask("POST", path, None, Some(&json!({"provider": "any"}))).await.code(), "ACCESS_DENIED");
    }
}

#[tokio::test]
async fn a_user_of_a_provider_cannot_take_the_id_of_somebody_else() {
    let [first, second] = ["https://id.example.org", "https://id.example.com"].map(MockProvider::new);
    let (mut world, mut browser) = (World::with(settings(&[&first, &second])), Browser::default());
    let (id, _) = account(&world, "ada@example.org", "admin").await;
    let uuid = uuid::Uuid::now_v7().simple();
    for sub in [id.clone(), format!("{id} "), format!("guest_{uuid}"), format!("key_{uuid}")] {
        first.behaviour().claims = json!({"sub": sub, "campus_id": "campus_123"});
        assert_failed(&browser.sign_in(&world, &first).await, "invalid_id_token", ["reserved", "administrator"]);
    }
    first.behaviour().claims = json!({});
    assert_eq!(browser.sign_in(&world, &first).await.status, StatusCode::OK);
    assert_failed(&browser.sign_in(&world, &second).await, "reserved_id", ["somebody else", "`claims.user`"]);
    let mut earlier = browser.clone();
    world.settings.providers.remove(0);
    world.router = world.server().router();
    assert_eq!(browser.sign_in(&world, &second).await.status, StatusCode::OK, "the provider has moved");
    assert_eq!(earlier.me(&world).await, Value::Null, "a session stays tied to its provider");
}
