//! The sign-in with which administrators test a provider.

use plenary_directory::directory::Directory;
use serde_json::{Value, json};

use super::cause;
use super::mock_provider::{MockProvider, merged, query_of};
use super::single_sign_on::scene;
use crate::support::{Answer, World, request};

async fn ask(world: &World, path: &str, body: Value) -> Answer {
    let admin = world.token_with("root", "default", Some("admin"));
    let answer = world.ask("POST", &format!("/video/api/{path}"), Some(&admin), Some(&body)).await;
    assert!(!answer.headers.contains_key("set-cookie"), "{answer:?}");
    answer
}

async fn start(world: &World) -> Value {
    let methods = world.ask("GET", "/video/api/auth/methods", None, None).await.json();
    ask(world, "auth/sso/test/start", json!({"provider": methods["data"]["providers"][0]["id"]})).await.json()["data"]
        .clone()
}

async fn finish(world: &World, started: &Value, response: Value) -> Answer {
    ask(world, "auth/sso/test/finish", merged(response, &json!({"test": started["test"]}))).await
}

/// The result of a test with the first provider.
pub(super) async fn run_test(world: &World, provider: &MockProvider) -> Value {
    let started = start(world).await;
    finish(world, &started, provider.authorize(&started["url"])).await.json()["data"].clone()
}

/// The codes of a result's notes.
pub(super) fn codes(result: &Value) -> Vec<&str> {
    result["notes"].as_array().unwrap().iter().map(|note| note["code"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_test_shows_the_claims_and_the_user_and_changes_nothing() {
    let (world, provider, _) = scene();
    provider.behaviour().user_info = json!({"sub": "ada", "roles": ["head"]});
    let before = world.directory.read_local().revision();
    let started = start(&world).await;
    assert!(query_of(&started["url"])["state"].starts_with("test-"), "the sign-in page recognises a test by this");
    let answer = finish(&world, &started, provider.authorize(&started["url"])).await;
    let result = &answer.json()["data"];
    let user = json!({"user_id": "ada", "campus_id": "default", "name": "Ada", "email": "ada@example.org",
                      "user_type": "admin", "profile_image": null});
    assert_eq!(json!([result["user"], result["failure"], result["notes"]]), json!([user, null, []]));
    let received = &result["received"];
    assert_eq!(json!([received[0]["source"], received[0]["claims"]["name"]]), json!(["id_token", "Ada"]));
    assert_eq!(received[1], json!({"source": "userinfo", "claims": {"sub": "ada", "roles": ["head"]}}));
    for token in ["eyJ0eXAi", "\"access\""] {
        assert!(!answer.text.contains(token), "no token is shown: {}", answer.text);
    }
    assert_eq!(world.directory.read_local().revision(), before);
}

#[tokio::test]
async fn a_test_says_why_something_is_ignored() {
    let (world, provider, _) = scene();
    let complete = json!({"name": "Ada", "email": "ada@example.org", "email_verified": true, "roles": "head"});
    let ids: Vec<String> = (0..200).map(|_| uuid::Uuid::new_v4().to_string()).collect();
    for (claims, info, code, words) in [
        (json!({"email_verified": false}), json!({}), "email_unverified", "`email_verified` is false"),
        (json!({"email_verified": null}), json!({}), "email_unverified", "`email_verified` is missing"),
        (json!({"email": null, "upn": "ada@example.org"}), json!({}), "email_missing", "claims.email = \"upn\""),
        (json!({"name": ""}), json!({}), "name_missing", "`claims.name`"),
        (json!({"name": "A".repeat(101)}), json!({}), "name_shortened", "100 characters"),
        (json!({"picture": "x".repeat(301)}), json!({}), "picture_ignored", "300 bytes"),
        (json!({"roles": ["admin", "Head"]}), json!({}), "not_admin", "`admins` (`head`)"),
        (json!({"roles": null}), json!({"groups": ["head"]}), "roles_missing", "claims.user_type = \"groups\""),
        (json!({"roles": null}), json!({"roles": [{"id": 7}]}), "roles_unreadable", "strings"),
        (json!({"name": null}), json!({"name": "Ada", "campus_id": "north"}), "tenant_missing", "`campus_id`"),
        (json!({"groups": ids}), json!({}), "token_too_large", "sign the user out"),
    ] {
        provider.behaviour().claims = merged(complete.clone(), &claims);
        provider.behaviour().user_info = merged(json!({"sub": "ada"}), &info);
        let result = run_test(&world, &provider).await;
        assert_eq!((codes(&result), &result["user"]["user_id"]), (vec![code], &json!("ada")), "{result}");
        assert!(result["notes"][0]["message"].as_str().unwrap().contains(words), "{result}");
    }
}

#[tokio::test]
async fn a_test_reports_the_failure_that_a_user_would_get() {
    let (world, provider, mut browser) = scene();
    browser.sign_in(&world, &provider).await;
    ask(&world, "users/ada/disable", json!({})).await;
    for (claims, code, shows_claims) in [
        (json!({}), "disabled", true),
        (json!({"sub": "mailto:ada@example.org"}), "invalid_id_token", true),
        (json!({"nonce": "another"}), "wrong_nonce", false),
        (json!({"aud": "another"}), "wrong_audience", false),
    ] {
        provider.behaviour().claims = claims;
        let result = run_test(&world, &provider).await;
        let found = json!([result["failure"]["code"], result["user"], result["received"][0].is_object()]);
        assert_eq!(found, json!([code, null, shows_claims]), "{result}");
    }
    let (started, other) = (start(&world).await, start(&world).await);
    let denied = json!({"state": query_of(&started["url"])["state"], "error": "access_denied"});
    assert_eq!(finish(&world, &started, denied.clone()).await.json()["data"]["failure"]["code"], "refused");
    assert_eq!(cause(&finish(&world, &other, denied.clone()).await), "wrong_state");
    assert_eq!(cause(&finish(&world, &json!({"test": "a.b.c"}), denied).await), "not_started");
}

#[tokio::test]
async fn a_test_cannot_be_finished_as_a_real_sign_in() {
    let (world, provider, _) = scene();
    let started = start(&world).await;
    let response = provider.authorize(&started["url"]);
    let mut request = request("POST", "/video/api/auth/sso/finish", None, Some(response.to_string()));
    let cookie = format!("plenary_sign_in={}", started["test"].as_str().unwrap());
    for (name, value) in [("sec-fetch-site", "same-origin"), ("cookie", cookie.as_str())] {
        request.headers_mut().insert(name, value.parse().unwrap());
    }
    let answer = world.send(request).await;
    assert!(!answer.headers.contains_key("set-cookie"), "{answer:?}");
    assert_eq!(cause(&answer), "not_started");
}
