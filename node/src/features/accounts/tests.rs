//! Tests against a mock identity provider that rotates its keys.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use axum::http::{HeaderMap, Request};
use axum::routing::get;
use axum::{Json, Router};
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode, get_current_timestamp};
use parking_lot::Mutex;
use plenary_api::auth::{TokenError, Tokens, User};
use plenary_api::ports::web::WebClient;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use super::*;

/// The published keys, and how often they were fetched.
#[derive(Default)]
struct Published {
    keys: Mutex<Vec<Value>>,
    fetches: AtomicU32,
}

/// A mock provider that a node is configured to trust.
struct Provider {
    published: Arc<Published>,
    tokens: Tokens,
    _tasks: JoinSet<()>,
}

/// A signing key of the provider.
struct SigningKey {
    id: &'static str,
    secret: EncodingKey,
}

impl SigningKey {
    fn new(id: &'static str) -> Self {
        let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        Self { id, secret: EncodingKey::from_ec_der(&pair.serialize_der()) }
    }

    fn public(&self) -> Value {
        let mut key = Jwk::from_encoding_key(&self.secret, Algorithm::ES256).unwrap();
        key.common.key_id = Some(self.id.to_owned());
        serde_json::to_value(key).unwrap()
    }
}

impl Provider {
    #[expect(clippy::disallowed_methods, reason = "a test's own server")]
    async fn start(issuer: config::Issuer) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let (published, mut tasks) = (Arc::new(Published::default()), JoinSet::new());
        let (state, keys) = (Arc::clone(&published), format!("{url}/keys"));
        let router = Router::new()
            .route(
                "/.well-known/openid-configuration",
                get(async move || Json(json!({"issuer": "x", "jwks_uri": keys}))),
            )
            .route(
                "/keys",
                get(async move || {
                    state.fetches.fetch_add(1, Ordering::Relaxed);
                    Json(json!({"keys": *state.keys.lock()}))
                }),
            );
        tasks.spawn(async move { axum::serve(listener, router).await.unwrap() });
        let jwks = format!("{url}/.well-known/openid-configuration");
        let issuer = config::Issuer { algorithm: "ES256".to_owned(), jwks, ..issuer };
        let (issuers, sources) = issuers(&config::Auth { issuers: vec![issuer], ..config::Auth::default() }).unwrap();
        for source in sources {
            tasks.spawn(refresh_keys(source, CancellationToken::new()));
        }
        let tokens = Tokens::new(b"0123456789abcdef0123456789abcdef").with_issuers(issuers);
        Self { published, tokens, _tasks: tasks }
    }

    /// Publishes these keys instead of the previous ones.
    fn publish(&self, keys: &[&SigningKey]) {
        let encryption =
            json!({"kty": "RSA", "use": "enc", "alg": "RSA-OAEP", "kid": "other", "n": "AQAB", "e": "AQAB"});
        *self.published.keys.lock() = keys.iter().map(|key| key.public()).chain([encryption]).collect();
    }

    async fn sign_in(&self, key: &SigningKey, claims: Value) -> Result<User, TokenError> {
        let mut all = json!({"iss": "school", "aud": "plenary", "sub": "ada", "exp": get_current_timestamp() + 600});
        all.as_object_mut().unwrap().extend(claims.as_object().unwrap().clone());
        let header = Header { kid: Some(key.id.to_owned()), ..Header::new(Algorithm::ES256) };
        self.tokens.authenticate_user(&encode(&header, &all, &key.secret).unwrap()).await
    }
}

fn school() -> config::Issuer {
    config::Issuer { issuer: "school".to_owned(), audience: "plenary".to_owned(), ..config::Issuer::default() }
}

#[tokio::test]
async fn published_keys_admit_only_the_tokens_of_one_issuer_for_this_cluster() {
    let key = SigningKey::new("one");
    let others = [json!({"aud": "printer"}), json!({"aud": null}), json!({"iss": "college"}), json!({"iss": null})];
    for (issuer, audience, client_id, works) in [
        ("school", "plenary", "", true),
        ("school", "", "plenary", true),
        ("school", "plenary", "printer", true),
        ("school", "", "", false),
        ("", "plenary", "", false),
        ("", "", "", false),
    ] {
        let [issuer, audience, client_id] = [issuer, audience, client_id].map(str::to_owned);
        let section = config::Issuer { issuer, audience, client_id, ..config::Issuer::default() };
        let provider = Provider::start(section.clone()).await;
        provider.publish(&[&key]);
        let own = provider.sign_in(&key, json!({})).await.map_err(|error| error.to_string());
        assert_eq!(own.is_ok(), works, "{section:?}");
        assert!(own.err().is_none_or(|error| error.contains("`issuer` and `audience`")), "{section:?}");
        for claims in &others {
            assert!(provider.sign_in(&key, claims.clone()).await.is_err(), "{claims} {section:?}");
        }
    }
}

#[tokio::test]
async fn sign_in_works_while_a_provider_replaces_its_keys() {
    let provider = Provider::start(school()).await;
    let [one, two, unpublished] = ["one", "two", "unpublished"].map(SigningKey::new);
    provider.publish(&[&one]);
    assert!(provider.sign_in(&one, json!({})).await.is_ok(), "also before the first fetch has ended");
    provider.publish(&[&two]);
    let before = provider.published.fetches.load(Ordering::Relaxed);
    let all = (0..50).map(|_| provider.sign_in(&two, json!({})));
    for user in futures_util::future::join_all(all).await {
        assert!(user.is_ok(), "{user:?}");
    }
    let fetches = || provider.published.fetches.load(Ordering::Relaxed) - before;
    assert!(fetches() <= 2, "requests share a fetch: {}", fetches());
    for _ in 0..50 {
        assert_eq!(provider.sign_in(&unpublished, json!({})).await, Err(TokenError::Invalid));
    }
    assert!(fetches() <= 4, "a key that is not published is not looked for each time: {}", fetches());
}

#[tokio::test]
async fn roles_and_addresses_are_read_as_providers_write_them() {
    let key = SigningKey::new("one");
    let sign_in = async |user_type: &str, admins: &[&str], trust_emails: Option<bool>, claims: Value| {
        let claim_names = config::Claims { user_type: user_type.to_owned(), ..config::Claims::default() };
        let admins = admins.iter().map(ToString::to_string).collect();
        let issuer = config::Issuer { claims: claim_names, admins, trust_emails, ..school() };
        let provider = Provider::start(issuer).await;
        provider.publish(&[&key]);
        let user = provider.sign_in(&key, claims).await.unwrap();
        (user.user_type, user.email)
    };
    let keycloak = json!({
        "realm_access": {"roles": ["default-roles-school", "offline_access", "teacher", "meeting-admin"]},
        "resource_access": {"meet.example.org": {"roles": ["admin"]}},
        "email": "ada@example.org",
        "email_verified": true,
    });
    let entra = json!({"roles": ["Meetings.Admin"], "groups": ["7c9e6679-7425-40de-944b-e07fc1f90ae7"], "email": "ada@example.org"});
    let url = json!({"https://example.org/roles": "admin", "email": "ada@example.org", "email_verified": "true"});
    let (admin, email) = (Some("admin".to_owned()), Some("ada@example.org".to_owned()));
    let table = [
        ("realm_access.roles", "meeting-admin", None, &keycloak, (admin.clone(), email.clone())),
        ("realm_access.roles", "admin", None, &keycloak, (Some("meeting-admin".to_owned()), email.clone())),
        ("resource_access.meet.example.org.roles", "admin", None, &keycloak, (admin.clone(), email.clone())),
        ("resource_access.meet.example.org.roles", "other", None, &keycloak, (None, email.clone())),
        ("user_type", "admin", None, &keycloak, (None, email.clone())),
        ("roles", "Meetings.Admin", None, &entra, (admin.clone(), None)),
        ("groups", "7c9e6679-7425-40de-944b-e07fc1f90ae7", Some(true), &entra, (admin.clone(), email.clone())),
        ("https://example.org/roles", "admin", None, &url, (admin, email)),
    ];
    for (claim, admins, trust_emails, claims, expected) in table {
        assert_eq!(sign_in(claim, &[admins], trust_emails, claims.clone()).await, expected, "{claim} {admins}");
    }
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "a test's own server")]
async fn requests_to_a_provider_name_their_sender() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let echo = get(async |headers: HeaderMap| headers["user-agent"].as_bytes().to_vec());
    let mut tasks = JoinSet::new();
    tasks.spawn(async move { axum::serve(listener, Router::new().route("/", echo)).await.unwrap() });
    let response = ProviderClient::new().unwrap().send(Request::get(&url).body(Vec::new()).unwrap()).await;
    assert!(response.unwrap().body().starts_with(b"Plenary/"));
    assert!(fetch(&url).await.unwrap().starts_with(b"Plenary/"));
}

#[test]
fn extra_fetches_are_limited() {
    let now = Instant::now();
    let mut extra = ExtraFetches::new(now);
    let waits: Vec<u64> = (0..12).map(|_| extra.next(now).duration_since(now).as_secs()).collect();
    assert_eq!(waits, [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 6, 12]);
    assert_eq!(extra.next(now + Duration::from_secs(72)), now + Duration::from_secs(72));
}
