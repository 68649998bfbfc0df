//! Many people behind one address, with the default limits. `limits/rate.rs` tests the size of a burst without hashing.

use axum::http::StatusCode;
use plenary_api::settings::{Limits, Settings};
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use serde_json::json;

use super::{PASSWORD, account};
use crate::support::{Answer, World};

async fn sign_in(world: &World, name: &str, password: &str) -> Answer {
    let body = json!({"email": format!("{name}@example.org"), "password": password});
    world.ask("POST", "/api/auth/login", None, Some(&body)).await
}

/// A server whose rate limits don't recover, however slow the machine is.
fn frozen() -> World {
    let mut world = World::with(Settings { limits: Limits::default(), ..World::new().settings });
    let now = world.services.clock.now();
    world.services.clock = Clock::from_fn(move || now);
    World { router: world.server().router(), ..world }
}

#[tokio::test]
async fn trying_one_password_on_many_accounts_is_stopped_and_others_still_sign_in() {
    let world = frozen();
    account(&world, "ada@example.org", "student").await;
    for pupil in 0..Limits::default().passwords {
        assert_eq!(sign_in(&world, &format!("pupil{pupil}"), "summer").await.code(), "INVALID_CREDENTIALS");
    }
    assert_eq!(sign_in(&world, "ada", "summer ").await.code(), "RATE_LIMIT_EXCEEDED");
    assert_eq!(sign_in(&world, "ada", "correct hrose").await.code(), "INVALID_CREDENTIALS");
    assert_eq!(sign_in(&world, "ada", PASSWORD).await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_password_that_is_right_in_another_tenant_still_counts_as_a_guess() {
    let world = frozen();
    account(&world, "head@example.org", "admin").await;
    let (admin, invitation) = (world.token_with("root", "other", Some("admin")), json!({"email": "head@example.org"}));
    let link = world.ask("POST", "/api/auth/invitations", Some(&admin), Some(&invitation)).await.json();
    let body = json!({"invitation": link["data"]["link"], "name": "Eve", "password": "a good guess"});
    world.ask("POST", "/api/auth/accept", None, Some(&body)).await;
    let in_own_tenant = json!({"email": "head@example.org", "password": "a good guess", "campus_id": "other"});
    assert_eq!(world.ask("POST", "/api/auth/login", None, Some(&in_own_tenant)).await.status, StatusCode::OK);
    for _ in 0..Limits::default().account_passwords {
        assert_eq!(sign_in(&world, "head", "a good guess").await.status, StatusCode::OK);
    }
    assert_eq!(sign_in(&world, "head", "a good guess").await.code(), "RATE_LIMIT_EXCEEDED");
}

#[tokio::test]
async fn a_thousand_guests_mistype_the_code_and_wait_for_admission() {
    let world = frozen();
    let host = world.token("host");
    let settings = json!({"meeting_name": "Assembly", "guests_allowed": true, "waiting_room_enabled": true});
    let id = world.meeting(&host, &settings).await;
    world.ask("POST", &format!("/api/meeting/{id}/start"), Some(&host), None).await;
    for pupil in 0..1_000 {
        assert_eq!(world.ask("GET", "/api/codes/kfm-trqa-wdx", None, None).await.code(), "MEETING_NOT_FOUND");
        let body = json!({"participant_name": format!("Pupil {pupil}")});
        let joined = world.ask("POST", &format!("/api/meeting/{id}/join"), None, Some(&body)).await;
        assert_eq!(joined.status, StatusCode::OK, "{}", joined.text);
        world.wait_for_host(&id, joined.json()["data"]["participant_id"].as_str().unwrap()).await;
    }
    assert_eq!(world.directory.read_local().waiting(id.parse().unwrap()).count(), 1_000);
}
