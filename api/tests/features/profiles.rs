//! A user's own name and preferences.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod back_channel_logout;
mod guests;
mod ldap;
mod mapping;
pub(crate) mod mock_provider;
mod providers;
mod reset;
mod saml;
mod shared_address;
mod single_sign_on;
mod test_sign_in;

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use axum::http::StatusCode;
use plenary_directory::clock::Clock;
use plenary_directory::model::Timestamp;
use serde_json::{Value, json};

use crate::support::{Answer, World};

const PASSWORD: &str = "correct horse";

/// Creates an account in the tenant `campus_123`, and returns its id and a token.
async fn account(world: &World, email: &str, user_type: &str) -> (String, String) {
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let invitation = json!({"email": email, "user_type": user_type});
    let link = world.ask("POST", "/api/auth/invitations", Some(&admin), Some(&invitation)).await.json();
    let body = json!({"invitation": link["data"]["link"], "name": "Ada", "password": PASSWORD});
    let made = world.ask("POST", "/api/auth/accept", None, Some(&body)).await.json();
    ["user_id", "token"].map(|key| made["data"][key].as_str().unwrap().to_owned()).into()
}

/// Another server of the same cluster, whose clock is this many minutes ahead.
fn minutes_later(world: &World, minutes: &Arc<AtomicI64>) -> World {
    let minutes = Arc::clone(minutes);
    let read =
        move || Timestamp::from_millis(Clock::system().now().millis() + minutes.load(Ordering::Relaxed) * 60_000);
    let mut later = World { settings: world.settings.clone(), services: world.services.clone(), ..World::new() };
    later.services.clock = Clock::from_fn(read);
    World { router: later.server().router(), ..later }
}

/// The code of the first entry in `errors`.
fn cause(answer: &Answer) -> String {
    answer.json()["errors"][0]["code"].as_str().unwrap_or_else(|| panic!("no cause: {}", answer.text)).to_owned()
}

async fn patch(world: &World, token: &str, body: Value) -> Answer {
    world.ask("PATCH", "/api/me", Some(token), Some(&body)).await
}

#[tokio::test]
async fn a_user_changes_their_name_and_preferences() {
    let world = World::new();
    let (id, token) = account(&world, "ada@example.org", "teacher").await;
    let changed =
        patch(&world, &token, json!({"name": "Ada L.", "language": "de_CH", "timezone": "europe/berlin"})).await;
    let me = world.ask("GET", "/api/me", Some(&token), None).await.json()["data"].clone();
    assert_eq!(changed.json()["data"], me);
    let shown = json!([me["name"], me["language"], me["timezone"], me["has_password"]]);
    assert_eq!(shown, json!(["Ada L.", "de-CH", "Europe/Berlin", true]));

    let me = patch(&world, &token, json!({"language": null})).await.json()["data"].clone();
    assert_eq!(json!([me["language"], me["timezone"]]), json!([null, "Europe/Berlin"]));
    let wrong = patch(&world, &token, json!({"name": " ", "language": "German", "timezone": "Mars/Olympus"})).await;
    assert_eq!(wrong.paths(), ["name", "language", "timezone"]);
    let exported = world.ask("GET", "/api/me/export", Some(&token), None).await.json()["data"].clone();
    assert_eq!(
        json!([exported["person"]["name"], exported["profile"]["timezone"]]),
        json!(["Ada L.", "Europe/Berlin"])
    );

    let admin = world.token_with("root", "campus_123", Some("admin"));
    assert_eq!(world.ask("DELETE", &format!("/api/accounts/{id}"), Some(&admin), None).await.status, StatusCode::OK);
    let exported = world.ask("GET", &format!("/api/people/{id}/export"), Some(&admin), None).await.json();
    assert_eq!(exported["data"]["profile"], Value::Null);
}

#[tokio::test]
async fn users_of_an_issuer_have_preferences_but_no_name_of_their_own() {
    let world = World::new();
    let bob = world.token("bob");
    assert_eq!(cause(&patch(&world, &bob, json!({"name": "Robert"})).await), "read_only");
    let me = patch(&world, &bob, json!({"name": "bob", "timezone": "Asia/Tokyo"})).await.json()["data"].clone();
    assert_eq!(json!([me["timezone"], me["has_password"]]), json!(["Asia/Tokyo", false]));
    assert_eq!(world.ask("DELETE", "/api/me", Some(&bob), None).await.status, StatusCode::OK);
    assert_eq!(world.ask("GET", "/api/me", Some(&bob), None).await.json()["data"]["timezone"], Value::Null);

    let guest = world.ask("POST", "/api/auth/guest", None, Some(&json!({"name": "Eve"}))).await.json();
    let refused = patch(&world, guest["data"]["token"].as_str().unwrap(), json!({"language": "en"})).await;
    assert_eq!(refused.code(), "ACCESS_DENIED");
}
