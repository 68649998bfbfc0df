//! Password resets.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use axum::http::StatusCode;
use plenary_api::auth::CodeKey;
use plenary_api::features::mail::Writer;
use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory;
use serde_json::json;

use super::{PASSWORD, account, cause, minutes_later};
use crate::support::{Answer, World, request};

const SITE: &str = "https://meet.example.org";

fn world() -> World {
    World::with(Settings { sends_mails: true, url: Some(SITE.to_owned()), ..World::new().settings })
}

async fn ask_for_link(world: &World, email: &str) -> Answer {
    let mut request = request("POST", "/api/auth/reset/request", None, Some(json!({"email": email}).to_string()));
    request.headers_mut().insert("host", "elsewhere.example".parse().unwrap());
    world.send(request).await
}

/// The links in the queued emails, as the mail server would get them.
fn mailed_links(world: &World) -> Vec<String> {
    let (state, tenant) = (world.directory.read_local(), "campus_123".parse().unwrap());
    let codes = CodeKey::new(b"codes");
    let writer = Writer {
        address: SITE,
        sender: "plenary@example.org",
        tokens: &world.tokens,
        codes: &codes,
        telephone_numbers: &[],
    };
    let texts = state.mails(&tenant).map(|mail| writer.letter_to_send(&state, mail).unwrap().text);
    texts.map(|text| text.split_whitespace().find(|word| word.starts_with("http")).unwrap().to_owned()).collect()
}

async fn reset(world: &World, link: &str) -> Answer {
    world.ask("POST", "/api/auth/reset", None, Some(&json!({"token": link, "new_password": "a new one"}))).await
}

async fn status_of(world: &World, token: &str) -> StatusCode {
    world.ask("GET", "/api/me", Some(token), None).await.status
}

#[tokio::test]
async fn a_mailed_link_works_once_and_ends_the_other_sessions() {
    let world = world();
    let (_, old) = account(&world, "ada@example.org", "teacher").await;
    for email in ["ADA@example.org", " Ada <ada@example.org>"] {
        assert_eq!(ask_for_link(&world, email).await.status, StatusCode::OK);
    }
    let [first, second]: [String; 2] = mailed_links(&world).try_into().unwrap();
    let secret = first.strip_prefix("https://meet.example.org/reset#").unwrap();
    assert_eq!(status_of(&world, secret).await, StatusCode::UNAUTHORIZED, "a link is no user token");
    assert_eq!(cause(&reset(&world, &old).await), "invalid", "a user token is no link");
    let checked = world.ask("POST", "/api/auth/reset/check", None, Some(&json!({"token": secret}))).await;
    assert_eq!(checked.json()["data"]["email"], "ada@example.org");

    let (one, other) = tokio::join!(reset(&world, &first), reset(&world, &first));
    let (done, refused) = if one.status.is_success() { (one, other) } else { (other, one) };
    assert_eq!(cause(&refused), "used");
    assert_eq!(cause(&reset(&world, &second).await), "used");
    assert_eq!(status_of(&world, done.json()["data"]["token"].as_str().unwrap()).await, StatusCode::OK);
    assert_eq!(status_of(&world, &old).await, StatusCode::UNAUTHORIZED);
    let credentials = json!({"email": "ada@example.org", "password": "a new one"});
    assert_eq!(world.ask("POST", "/api/auth/login", None, Some(&credentials)).await.status, StatusCode::OK);

    let admin = world.token_with("root", "campus_123", Some("admin"));
    for (path, expected) in [("/api/outbox", "password_reset"), ("/api/audit", "account.set_password")] {
        let text = world.ask("GET", path, Some(&admin), None).await.text;
        assert!(text.contains(expected) && !text.contains("/reset#") && !text.contains(secret), "{text}");
    }
}

#[tokio::test]
async fn a_link_ends_after_an_hour_or_with_a_password_change() {
    let (world, minutes) = (world(), Arc::new(AtomicI64::new(61)));
    let (_, token) = account(&world, "ada@example.org", "teacher").await;
    ask_for_link(&world, "ada@example.org").await;
    let (link, later) = (mailed_links(&world).remove(0), minutes_later(&world, &minutes));
    assert_eq!(cause(&reset(&later, &link).await), "expired");
    minutes.store(50, Ordering::Relaxed);
    let checked = later.ask("POST", "/api/auth/reset/check", None, Some(&json!({"token": link}))).await;
    assert_eq!(checked.status, StatusCode::OK);
    assert_eq!(cause(&reset(&world, &link[..link.len() - 5]).await), "invalid");
    let change = json!({"old_password": PASSWORD, "new_password": "another one"});
    assert_eq!(world.ask("POST", "/api/auth/password", Some(&token), Some(&change)).await.status, StatusCode::OK);
    assert_eq!(cause(&reset(&world, &link).await), "used");
}

#[tokio::test]
async fn requests_reveal_no_account_and_are_limited_per_account_and_per_client() {
    let world = World::with(Settings { limits: Limits { passwords: 10, ..Limits::NONE }, ..world().settings });
    account(&world, "ada@example.org", "teacher").await;
    let observe = async |email: &str| {
        let before = world.directory.read_local().revision();
        let mut answer = ask_for_link(&world, email).await;
        answer.headers.remove("x-request-id");
        (answer.status, answer.text, answer.headers, world.directory.read_local().revision() - before)
    };
    for _ in 0..5 {
        let known = observe("ada@example.org").await;
        assert_eq!((known.0, known.3), (StatusCode::OK, 1), "each request is one write");
        assert_eq!(known, observe("nobody@example.org").await);
    }
    assert_eq!(mailed_links(&world).len(), 3);
    assert_eq!(ask_for_link(&world, "bob@example.org").await.code(), "RATE_LIMIT_EXCEEDED");
}

#[tokio::test]
async fn without_a_mail_server_an_administrator_creates_the_link() {
    let world = World::new();
    let (ada, _) = account(&world, "ada@example.org", "teacher").await;
    let (root, admin) = account(&world, "root@example.org", "admin").await;
    assert_eq!(world.ask("GET", "/api/auth/methods", None, None).await.json()["data"]["password_reset"], false);
    assert!(ask_for_link(&world, "ada@example.org").await.text.contains("ask your administrator"));

    let path = format!("/api/accounts/{ada}/reset-link");
    let foreign = world.token_with("root", "another", Some("admin"));
    assert_eq!(world.ask("POST", &path, Some(&foreign), None).await.code(), "ACCOUNT_NOT_FOUND");
    let create =
        async || world.ask("POST", &path, Some(&admin), None).await.json()["data"]["link"].as_str().unwrap().to_owned();
    let link = create().await;
    assert_eq!(reset(&world, &link).await.status, StatusCode::OK);
    assert_eq!(cause(&reset(&world, &link).await), "used");
    assert!(world.ask("GET", "/api/audit", Some(&admin), None).await.text.contains("account.create_reset_link"));

    let (link, other) = (create().await, world.token_with("other", "campus_123", Some("admin")));
    assert_eq!(world.ask("DELETE", &format!("/api/accounts/{root}"), Some(&other), None).await.status, StatusCode::OK);
    assert_eq!(cause(&reset(&world, &link).await), "revoked");
}

#[tokio::test]
async fn a_link_ends_with_the_api_key_that_created_it() {
    let world = World::new();
    let (ada, _) = account(&world, "ada@example.org", "teacher").await;
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let wanted = json!({"name": "Script", "user_type": "admin"});
    let key = world.ask("POST", "/api/keys", Some(&admin), Some(&wanted)).await.json()["data"].take();
    let created = world.ask("POST", &format!("/api/accounts/{ada}/reset-link"), key["key"].as_str(), None).await.json();
    world.ask("DELETE", &format!("/api/keys/{}", key["id"].as_str().unwrap()), Some(&admin), None).await;
    assert_eq!(cause(&reset(&world, created["data"]["link"].as_str().unwrap()).await), "revoked");
}
