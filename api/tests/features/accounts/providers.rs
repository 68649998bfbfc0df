//! Tokens of identity providers and of applications that sign tokens themselves.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use axum::http::StatusCode;
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode, get_current_timestamp};
use plenary_api::auth::{ClaimNames, Issuer, Keys, PublishedKeys};
use plenary_api::settings::Settings;
use plenary_directory::directory::Directory;
use plenary_directory::model::{Person, Timestamp};
use plenary_directory::state::Command;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::support::World;

const SHARED: &[u8] = b"a shared secret of thirty-two bytes or more";

fn world(issuer: Issuer) -> World {
    World::with(Settings { issuers: vec![issuer], ..World::new().settings })
}

fn application() -> World {
    world(Issuer::new("HS256", Keys::Shared(SHARED.to_vec()), None, None, ClaimNames::default()).unwrap())
}

fn token(claims: Value) -> String {
    let mut all = json!({"sub": "ada", "exp": get_current_timestamp() + 600});
    all.as_object_mut().unwrap().extend(claims.as_object().unwrap().clone());
    encode(&Header::new(Algorithm::HS256), &all, &EncodingKey::from_secret(SHARED).unwrap()).unwrap()
}

#[tokio::test]
async fn two_schools_with_numbers_as_ids_are_two_tenants() {
    let world = application();
    let tenant = async |claims: Value| {
        let me = world.ask("GET", "/api/me", Some(&token(claims)), None).await;
        assert_eq!(me.status, StatusCode::OK, "{}", me.text);
        me.json()["data"]["campus_id"].clone()
    };
    assert_eq!(tenant(json!({"campus_id": 7})).await, "7");
    assert_eq!(tenant(json!({"campus_id": "8"})).await, "8");
    assert_eq!(tenant(json!({"campus_id": [9]})).await, "9");
    assert_eq!(tenant(json!({"campus_id": null})).await, "default");
    assert_eq!(tenant(json!({"campus_id": "north  "})).await, "north");
    // Simulate an issuer whose clock is slightly ahead.
    let soon = get_current_timestamp() + 20;
    assert_eq!(tenant(json!({"nbf": soon, "iat": soon, "exp": format!("{}.5", soon + 60)})).await, "default");
}

#[tokio::test]
async fn a_refused_token_names_the_claim() {
    let world = application();
    let now = get_current_timestamp();
    for (claim, value) in [
        ("campus_id", json!(" ")),
        ("campus_id", json!([7, 8])),
        ("campus_id", json!({"id": 7})),
        ("campus_id", json!(7.5)),
        ("sub", json!(true)),
        ("sub", json!(" mailto:bob@example.org")),
        ("exp", json!("tomorrow")),
        ("nbf", json!(now + 600)),
        ("user_type", json!([{"name": "admin"}])),
    ] {
        let answer = world.ask("GET", "/api/me", Some(&token(json!({ claim: value }))), None).await;
        assert_eq!(
            (answer.status, answer.code()),
            (StatusCode::UNAUTHORIZED, "INVALID_TOKEN".to_owned()),
            "{claim} {value}"
        );
        let message = answer.json()["message"].as_str().unwrap().to_owned();
        assert!(message.contains(&format!("`{claim}`")), "{claim} {value}: {message}");
    }
    let old = world.ask("GET", "/api/me", Some(&token(json!({"exp": now - 600}))), None).await;
    assert_eq!(old.code(), "TOKEN_EXPIRED");
}

#[tokio::test]
async fn a_tenant_that_was_stored_with_white_space_keeps_its_data() {
    let old = application();
    let padded = token(json!({"campus_id": "north  ", "sub": "ada  "}));
    // Earlier versions stored ids exactly as they appeared in the token, including the padding.
    let user = old.token_of("ada  ", "north  ");
    let person = Person {
        tenant: "north  ".parse().unwrap(),
        id: "ada  ".parse().unwrap(),
        name: "Ada".to_owned(),
        email: None,
        user_type: None,
        other_emails: Vec::new(),
        image: None,
        seen_at: Timestamp::default(),
    };
    old.directory.propose(None, Command::UpdatePerson(person.into())).await.unwrap();
    for token in [padded, user] {
        let me = old.ask("GET", "/api/me", Some(&token), None).await.json();
        assert_eq!((&me["data"]["campus_id"], &me["data"]["user_id"]), (&json!("north  "), &json!("ada  ")));
    }
}

#[tokio::test]
async fn tokens_can_be_verified_later_if_the_keys_are_not_available() {
    let keys = PublishedKeys::default();
    let issuer = Issuer::new("RS256", Keys::Published(keys.clone()), None, None, ClaimNames::default()).unwrap();
    let world = world(issuer);
    let mut provider: JoinSet<()> = JoinSet::new();
    provider.spawn(async move {
        loop {
            keys.wanted().await;
            assert!(keys.fetch(async { serde_json::from_str::<Vec<u8>>("not available") }).await.is_err());
        }
    });
    let token = token(json!({}));
    let [_, claims, signature] = token.split('.').collect::<Vec<_>>()[..] else { panic!("three parts") };
    // {"alg":"RS256","kid":"one"}
    let foreign = format!("eyJhbGciOiJSUzI1NiIsImtpZCI6Im9uZSJ9.{claims}.{signature}");
    let answer = world.ask("GET", "/api/me", Some(&foreign), None).await;
    assert_eq!((answer.status, answer.code()), (StatusCode::SERVICE_UNAVAILABLE, "ISSUER_UNAVAILABLE".to_owned()));
    assert!(answer.headers.contains_key("retry-after"));
}
