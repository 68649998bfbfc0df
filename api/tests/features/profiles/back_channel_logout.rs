//! Providers end sessions with logout tokens.

use axum::http::StatusCode;
use jsonwebtoken::{Algorithm, EncodingKey, get_current_timestamp};
use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory;
use serde_json::{Value, json};

use super::cause;
use super::mock_provider::{MockProvider, merged};
use super::single_sign_on::{Browser, scene, settings};
use crate::support::{Answer, World};

/// A logout token for all sessions of `ada`, with these changes.
fn token(provider: &MockProvider, changes: &Value) -> String {
    let now = get_current_timestamp();
    let claims = json!({
        "iss": provider.issuer, "aud": "plenary", "sub": "ada", "iat": now, "exp": now + 120,
        "jti": uuid::Uuid::new_v4().to_string(), "events": {"http://schemas.openid.net/event/backchannel-logout": {}},
    });
    provider.sign(&merged(claims, changes))
}

async fn post(world: &World, token: &str) -> Answer {
    let form = format!("logout_token={token}");
    world.ask_as("POST", "/video/api/auth/sso/logout", None, "application/x-www-form-urlencoded", form).await
}

async fn signed_in(world: &World, provider: &MockProvider, claims: Value) -> Browser {
    let mut browser = Browser::default();
    provider.behaviour().claims = claims;
    assert_eq!(browser.sign_in(world, provider).await.status, StatusCode::OK);
    browser
}

#[tokio::test]
async fn a_logout_on_any_node_ends_the_sessions_that_it_names() {
    // Whether these sessions remain: Ada's `one` and `two`, hers without a `sid`, Bob's, and one at another provider.
    for (named, expected) in [
        (json!({}), [false, false, false, true, true]),
        (json!({"sid": "one"}), [false, true, false, true, true]),
        (json!({"sid": "one", "sub": null, "exp": null}), [false, true, true, true, true]),
        (json!({"sid": "unknown", "sub": "nobody"}), [true; 5]),
    ] {
        let [provider, other] = ["https://id.example.org", "https://id.example.com"].map(MockProvider::new);
        let world = World::with(settings(&[&other, &provider]));
        let browsers = [
            signed_in(&world, &provider, json!({"sid": "one"})).await,
            signed_in(&world, &provider, json!({"sid": "two"})).await,
            signed_in(&world, &provider, json!({})).await,
            signed_in(&world, &provider, json!({"sub": "bob", "sid": "three"})).await,
            signed_in(&world, &other, json!({"sid": "one", "campus_id": "north"})).await,
        ];
        let answer = post(&world.second_node().await, &token(&provider, &named)).await;
        assert_eq!((answer.status, answer.headers["cache-control"].to_str().unwrap()), (StatusCode::OK, "no-store"));
        let mut remaining = Vec::new();
        for mut browser in browsers {
            remaining.push(browser.me(&world).await.is_object());
        }
        assert_eq!(remaining, expected, "{named}");
    }
}

#[tokio::test]
async fn a_replayed_logout_does_not_end_the_next_session() {
    let (world, provider, mut first) = scene();
    first.sign_in(&world, &provider).await;
    let token = token(&provider, &json!({}));
    assert_eq!(post(&world, &token).await.status, StatusCode::OK);
    let mut second = signed_in(&world, &provider, json!({"name": "Ada"})).await;
    assert_eq!(cause(&post(&world.second_node().await, &token).await), "replayed");
    assert_eq!((first.me(&world).await, &second.me(&world).await["name"]), (Value::Null, &json!("Ada")));
}

#[tokio::test]
async fn a_malformed_logout_token_is_refused_and_changes_nothing() {
    let (world, provider, mut browser) = scene();
    browser.sign_in(&world, &provider).await;
    let (before, now) = (world.directory.read_local().revision(), get_current_timestamp());
    let [stranger, symmetric] = [provider.issuer; 2].map(MockProvider::new);
    symmetric.behaviour().signing = (Algorithm::HS256, EncodingKey::from_secret(b"secret").unwrap());
    for (signer, changes, word) in [
        (&stranger, json!({}), "not valid"),
        (&symmetric, json!({}), "HS256"),
        (&provider, json!({"iss": "https://other.example"}), "`iss`"),
        (&provider, json!({"aud": "another"}), "`aud`"),
        (&provider, json!({"events": null}), "`events`"),
        (&provider, json!({"events": {"https://example.org/other": {}}}), "`events`"),
        (&provider, json!({"nonce": "of an ID token"}), "`nonce`"),
        (&provider, json!({"sub": null}), "`sub`"),
        (&provider, json!({"sid": {}}), "`sid`"),
        (&provider, json!({"jti": null}), "`jti`"),
        (&provider, json!({"iat": null}), "`iat`"),
        (&provider, json!({"iat": now - 4_000, "exp": null}), "expired"),
        (&provider, json!({"iat": now + 4_000}), "not valid until"),
        (&provider, json!({"exp": now - 600}), "expired"),
    ] {
        let answer = post(&world, &token(signer, &changes)).await;
        assert!(answer.status == StatusCode::BAD_REQUEST && answer.text.contains(word), "{changes}: {}", answer.text);
    }
    for text in ["", "no.token"] {
        assert_eq!(post(&world, text).await.status, StatusCode::BAD_REQUEST);
    }
    assert_eq!((world.directory.read_local().revision(), browser.me(&world).await.is_object()), (before, true));
}

#[tokio::test]
async fn only_failed_logouts_are_rate_limited() {
    let provider = MockProvider::new("https://id.example.org");
    let world = World::with(Settings { limits: Limits { passwords: 1, ..Limits::NONE }, ..settings(&[&provider]) });
    for _ in 0..3 {
        assert_eq!(post(&world, &token(&provider, &json!({}))).await.status, StatusCode::OK);
    }
    let wrong = token(&provider, &json!({"jti": null}));
    assert_eq!(cause(&post(&world, &wrong).await), "invalid");
    assert_eq!(post(&world, &wrong).await.code(), "RATE_LIMIT_EXCEEDED");
}

#[tokio::test]
async fn a_logout_token_is_no_bearer_token() {
    let provider = MockProvider::new("https://id.example.org");
    let world = World::with(Settings { issuers: vec![provider.with_keys()], ..settings(&[&provider]) });
    for (changes, expected) in [(json!({"events": null}), ""), (json!({}), "INVALID_TOKEN")] {
        assert_eq!(world.ask("GET", "/api/me", Some(&token(&provider, &changes)), None).await.code(), expected);
    }
}

#[tokio::test]
async fn a_logout_is_audited() {
    for (subject, user) in [("ada", "ada"), ("ada@example.org", "ada%40example.org")] {
        let (world, provider, _) = scene();
        signed_in(&world, &provider, json!({"sub": subject})).await;
        post(&world, &token(&provider, &json!({"sub": subject}))).await;
        let admin = world.token_with("root", "default", Some("admin"));
        let trail =
            world.ask("GET", "/video/api/audit?action=user.back_channel_logout", Some(&admin), None).await.json();
        assert_eq!(json!([trail["data"][0]["name"], trail["data"][0]["about"]]), json!(["Identity provider", user]));
    }
}
