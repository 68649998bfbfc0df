//! The discovery document and the keys can't be read, while the rest of the provider works.

use axum::http::StatusCode;
use jsonwebtoken::get_current_timestamp;
use serde_json::{Value, json};

use super::super::cause;
use super::super::mock_provider::new_key;
use super::{Browser, assert_failed, scene};

#[tokio::test]
async fn sign_ins_go_on_for_a_day() {
    for (status, expected) in [(503, "unreachable"), (200, "invalid_response")] {
        let (world, provider, mut browser) = scene();
        browser.sign_in(&world, &provider).await;
        provider.behaviour().maintenance = Some(status);
        for minutes in [1, 23 * 60] {
            provider.behaviour().minutes_ahead = minutes;
            let answer = browser.sign_in(&world, &provider).await;
            assert_eq!(answer.status, StatusCode::OK, "{status} at minute {minutes}: {}", answer.text);
        }
        let response = browser.visit(&world, &provider).await;
        provider.behaviour().minutes_ahead = 25 * 60;
        assert_eq!(cause(&browser.finish(&world, response).await), expected);
        assert_eq!(cause(&browser.start(&world, &provider, "/").await), expected);
    }
}

#[tokio::test]
async fn a_new_key_waits_for_the_end_of_the_outage_and_then_ends_the_old_one() {
    let (world, provider, mut browser) = scene();
    browser.sign_in(&world, &provider).await;
    let (private, public) = new_key();
    let old = std::mem::replace(&mut provider.behaviour().signing.1, private);
    provider.behaviour().keys = json!({"keys": [public]});
    provider.behaviour().maintenance = Some(503);
    assert_failed(&browser.sign_in(&world, &provider).await, "unreachable", ["503", "try again"]);
    provider.behaviour().maintenance = None;
    provider.behaviour().minutes_ahead = 1;
    assert_eq!(browser.sign_in(&world, &provider).await.status, StatusCode::OK);
    provider.behaviour().signing.1 = old;
    assert_eq!(cause(&browser.sign_in(&world, &provider).await), "invalid_id_token");
}

#[tokio::test]
async fn a_refresh_is_enough_for_sign_ins_and_logout_tokens() {
    let (world, provider, mut browser) = scene();
    world.settings.providers[0].refresh().await;
    provider.behaviour().maintenance = Some(503);
    assert!(world.settings.providers[0].check().await.is_err_and(|problem| problem.contains("503")));
    assert_eq!(browser.sign_in(&world, &provider).await.status, StatusCode::OK);

    provider.behaviour().is_down = true;
    let token = provider.sign(&json!({
        "iss": provider.issuer, "aud": "plenary", "sub": "ada", "iat": get_current_timestamp(), "jti": "one",
        "events": {"http://schemas.openid.net/event/backchannel-logout": {}},
    }));
    Browser::default().ask(&world, "POST", "/api/auth/sso/logout", json!({"logout_token": token})).await;
    assert_eq!(browser.me(&world).await, Value::Null);
}

#[tokio::test]
async fn a_server_that_gives_no_answer_stops_no_sign_in_if_another_issues_the_tokens() {
    let (world, provider, mut browser) = scene();
    provider.behaviour().discovery["token_endpoint"] = json!("https://tokens.example.org/token");
    world.settings.providers[0].refresh().await;
    provider.behaviour().is_down = true;
    assert_eq!(browser.start(&world, &provider, "/").await.status, StatusCode::OK);
}
