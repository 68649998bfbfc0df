//! Accounts on the cluster: invitations, signing in, password changes and deletion.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod access;
mod demotions;
mod makers;
mod providers;
mod users;

use crate::support::{Answer, World, request};
use axum::http::StatusCode;
use futures_util::future::join_all;
use plenary_api::settings::{Limits, Settings};
use serde_json::{Value, json};

const PASSWORD: &str = "correct horse";

fn admin(world: &World) -> String {
    world.token_with("root", "campus_123", Some("admin"))
}

/// Creates an invitation and returns its id and the secret of its link.
async fn invite(world: &World, wanted: &Value) -> (String, String) {
    let answer = world.ask("POST", "/api/auth/invitations", Some(&admin(world)), Some(wanted)).await;
    assert_eq!(answer.status, StatusCode::CREATED, "{}", answer.text);
    let data = &answer.json()["data"];
    let (_, secret) = data["link"].as_str().unwrap().split_once("/invite/#").unwrap();
    (data["id"].as_str().unwrap().to_owned(), secret.to_owned())
}

async fn accept(world: &World, secret: &str, email: &str) -> Answer {
    let body = json!({"invitation": secret, "name": "Ada", "email": email, "password": PASSWORD});
    world.ask("POST", "/api/auth/accept", None, Some(&body)).await
}

async fn sign_in(world: &World, email: &str, password: &str) -> Answer {
    world.ask("POST", "/api/auth/login", None, Some(&json!({"email": email, "password": password}))).await
}

fn token(answer: &Answer) -> String {
    assert!(answer.status.is_success(), "{}", answer.text);
    answer.json()["data"]["token"].as_str().unwrap().to_owned()
}

/// Creates an account and returns a token for it.
async fn ada(world: &World) -> String {
    let (_, secret) = invite(world, &json!({"email": "ada@example.org"})).await;
    token(&accept(world, &secret, "ada@example.org").await)
}

async fn status_of(world: &World, token: &str) -> StatusCode {
    world.ask("GET", "/api/me", Some(token), None).await.status
}

#[tokio::test]
async fn an_invited_person_creates_an_account_and_signs_in() {
    let world = World::new();
    let (id, secret) = invite(&world, &json!({"email": "ada@example.org", "user_type": "teacher"})).await;
    let list = world.ask("GET", "/api/auth/invitations", Some(&admin(&world)), None).await;
    assert!(list.text.contains(&id) && !list.text.contains(&secret), "{}", list.text);
    assert_eq!(accept(&world, &secret, "eve@example.org").await.paths(), ["email"]);
    let made = accept(&world, &secret, "ADA@example.org").await;
    assert_eq!(made.status, StatusCode::CREATED, "{}", made.text);
    assert_eq!(accept(&world, &secret, "ada@example.org").await.code(), "INVITATION_NOT_FOUND");

    let answer = sign_in(&world, "Ada@Example.org", PASSWORD).await;
    let data = answer.json()["data"].clone();
    assert_eq!((&data["token_type"], &data["name"]), (&json!("Bearer"), &json!("Ada")));
    let me = world.ask("GET", "/api/me", Some(&token(&answer)), None).await.json()["data"].clone();
    assert_eq!(
        (&me["user_id"], &me["campus_id"], &me["email"], &me["user_type"]),
        (&data["user_id"], &json!("campus_123"), &json!("ada@example.org"), &json!("teacher"))
    );
    let meeting = json!({"meeting_name": "Lesson"});
    assert!(!world.meeting(&token(&answer), &meeting).await.is_empty());
}

#[tokio::test]
async fn a_revoked_or_unknown_invitation_creates_no_account() {
    let world = World::new();
    let (id, secret) = invite(&world, &json!({"email": "ada@example.org"})).await;
    let path = format!("/api/auth/invitations/{id}");
    assert_eq!(world.ask("DELETE", &path, Some(&admin(&world)), None).await.status, StatusCode::OK);
    let forged = format!("{}AAAA", &invite(&world, &json!({"email": "ada@example.org"})).await.1[..60]);
    for (secret, cause) in
        [(&*secret, "is not open"), (&*forged, "copy the whole link"), ("nonsense", "copy the whole link")]
    {
        let refused = accept(&world, secret, "ada@example.org").await;
        assert_eq!(refused.code(), "INVITATION_NOT_FOUND", "{secret}");
        assert!(refused.text.contains(cause), "{}", refused.text);
    }
    let past = json!({"email": "bob@example.org", "expires_at": "2020-01-01T00:00:00Z"});
    let answer = world.ask("POST", "/api/auth/invitations", Some(&admin(&world)), Some(&past)).await;
    assert_eq!(answer.paths(), ["expires_at"]);
    assert_eq!(world.ask("GET", "/api/accounts", Some(&admin(&world)), None).await.json()["data"], json!([]));
}

#[tokio::test]
async fn accepting_an_invitation_twice_at_once_creates_one_account() {
    let world = World::new();
    let (_, secret) = invite(&world, &json!({"email": "ada@example.org"})).await;
    let both = tokio::join!(accept(&world, &secret, "ada@example.org"), accept(&world, &secret, "ada@example.org"));
    let mut codes = [both.0.code(), both.1.code()];
    codes.sort();
    assert_eq!(codes, ["", "INVITATION_NOT_FOUND"]);
    let accounts = world.ask("GET", "/api/accounts", Some(&admin(&world)), None).await.json();
    assert_eq!(accounts["data"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn an_unknown_address_and_a_wrong_password_get_the_same_error() {
    let world = World::new();
    ada(&world).await;
    let answer = async |email| {
        let answer = sign_in(&world, email, "wrong password").await;
        let mut body = answer.json();
        body["request_id"] = Value::Null;
        (answer.status, body)
    };
    let known = answer("ada@example.org").await;
    assert_eq!(known.0, StatusCode::UNAUTHORIZED);
    assert_eq!(known, answer("nobody@example.org").await);
}

#[tokio::test]
async fn a_person_with_accounts_in_several_tenants_chooses_one() {
    let world = World::new();
    for (tenant, password) in [("east", PASSWORD), ("west", PASSWORD), ("north", "another password")] {
        let admin = world.token_with("root", tenant, Some("admin"));
        let wanted = json!({"email": "ada@example.org"});
        let invited = world.ask("POST", "/api/auth/invitations", Some(&admin), Some(&wanted)).await.json();
        // The whole link is accepted, too.
        let body =
            json!({"invitation": invited["data"]["link"], "name": format!("Ada {tenant}"), "password": password});
        assert_eq!(world.ask("POST", "/api/auth/accept", None, Some(&body)).await.status, StatusCode::CREATED);
    }
    let wrong = sign_in(&world, "ada@example.org", "wrong password").await;
    assert!(wrong.code() == "INVALID_CREDENTIALS" && !wrong.text.contains("east"), "{}", wrong.text);
    let answer = sign_in(&world, "ada@example.org", PASSWORD).await;
    assert_eq!((answer.status, answer.code()), (StatusCode::CONFLICT, "TENANT_REQUIRED".to_owned()));
    assert_eq!(answer.paths(), ["campus_id"]);
    let choices = json!([{"campus_id": "east", "name": "Ada east"}, {"campus_id": "west", "name": "Ada west"}]);
    assert_eq!(answer.json()["choices"], choices, "only those that the password is right for");
    let chosen = json!({"email": "ada@example.org", "password": PASSWORD, "campus_id": "west"});
    let answer = world.ask("POST", "/api/auth/login", None, Some(&chosen)).await;
    assert_eq!(answer.json()["data"]["name"], "Ada west");
    let answer = sign_in(&world, "ada@example.org", "another password").await;
    assert_eq!(answer.json()["data"]["name"], "Ada north", "there is only one with this password");
}

#[tokio::test]
async fn removing_an_administrator_names_and_revokes_what_they_created() {
    let world = World::new();
    let (_, secret) = invite(&world, &json!({"email": "ada@example.org", "user_type": "admin"})).await;
    let answer = accept(&world, &secret, "ada@example.org").await;
    let (ada, me) = (token(&answer), answer.json()["data"]["user_id"].as_str().unwrap().to_owned());
    let key = async |by: &str, name: &str| {
        let body = json!({"name": name, "user_type": "admin"});
        let made = world.ask("POST", "/api/keys", Some(by), Some(&body)).await.json()["data"].clone();
        (made["id"].as_str().unwrap().to_owned(), made["key"].as_str().unwrap().to_owned())
    };
    let ((_, script), (timetable_id, timetable)) = (key(&ada, "Script").await, key(&ada, "Timetable").await);
    let (other_id, other) = key(&admin(&world), "Another").await;
    let (_, hidden) = key(&script, "Made with the script's key").await;
    let invited = json!({"email": "eve@example.org", "user_type": "admin"});
    let link = world.ask("POST", "/api/auth/invitations", Some(&ada), Some(&invited)).await.json();
    assert_eq!(link["data"]["created_by"], json!(me));
    for (by, name) in [(&script, "of-the-script"), (&timetable, "of-the-timetable")] {
        let body = json!({"url": format!("https://app.example/{name}")});
        let made = world.ask("POST", "/api/webhooks", Some(by), Some(&body)).await;
        assert_eq!(made.status, StatusCode::CREATED, "{}", made.text);
    }

    let path = format!("/api/accounts/{me}?keep=");
    let remove = async |keep: &str| world.ask("DELETE", &format!("{path}{keep}"), Some(&admin(&world)), None).await;
    for wrong in [other_id.as_str(), "timetable"] {
        assert_eq!(remove(wrong).await.paths(), ["keep"], "{wrong}");
    }
    assert!(remove(&other_id).await.text.contains("this user has created no key"));
    let removed = remove(&timetable_id).await.json();
    let names = |list: &str, field: &str| {
        let list = removed["data"][list].as_array().unwrap().clone();
        list.iter().map(|one| one[field].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(names("revoked_keys", "name"), ["Script", "Made with the script's key"], "{removed}");
    assert_eq!(names("revoked_invitations", "email"), ["eve@example.org"]);
    assert_eq!(names("disabled_webhooks", "url"), ["https://app.example/of-the-script"]);
    for (key, status) in [
        (&script, StatusCode::UNAUTHORIZED),
        (&hidden, StatusCode::UNAUTHORIZED),
        (&timetable, StatusCode::OK),
        (&other, StatusCode::OK),
    ] {
        assert_eq!(status_of(&world, key).await, status);
    }
    let secret = link["data"]["link"].as_str().unwrap();
    assert_eq!(accept(&world, secret, "eve@example.org").await.code(), "INVITATION_NOT_FOUND");
}

#[tokio::test]
async fn password_attempts_are_rate_limited() {
    let limits = Limits { passwords: 2, ..Limits::NONE };
    let world = World::with(Settings { limits, ..World::new().settings });
    ada(&world).await;
    for _ in 0..2 {
        assert_eq!(sign_in(&world, "ada@example.org", "wrong password").await.code(), "INVALID_CREDENTIALS");
    }
    let late = sign_in(&world, "ada@example.org", PASSWORD).await;
    assert_eq!(late.code(), "RATE_LIMIT_EXCEEDED");
    assert!(late.headers.contains_key("retry-after"));
}

#[tokio::test]
async fn simultaneous_guesses_do_not_exceed_the_limit_and_correct_passwords_do_not_use_it_up() {
    let limits = Limits { passwords: 3, ..Limits::NONE };
    let world = World::with(Settings { limits, ..World::new().settings });
    ada(&world).await;
    for _ in 0..5 {
        assert_eq!(sign_in(&world, "ada@example.org", PASSWORD).await.code(), "");
    }
    let guesses = join_all((0..8).map(|_| sign_in(&world, "ada@example.org", "wrong password"))).await;
    let verified = guesses.iter().filter(|answer| answer.code() == "INVALID_CREDENTIALS").count();
    let refused = guesses.iter().filter(|answer| answer.code() == "RATE_LIMIT_EXCEEDED").count();
    assert_eq!((verified, refused), (3, 5));
}

#[tokio::test]
async fn a_bounded_number_of_passwords_waits_to_be_hashed() {
    let limits = Limits { hashes: 1, waiting_hashes: 1, ..Limits::NONE };
    let world = World::with(Settings { limits, ..World::new().settings });
    let token = ada(&world).await;
    let (host, protected) = (world.token("host"), json!({"meeting_name": "M", "meeting_password": "secret123"}));
    let meeting = world.meeting(&host, &protected).await;
    let (_, secret) = invite(&world, &json!({"email": "bob@example.org"})).await;
    let guess = json!({"participant_name": "Eve", "meeting_password": "a guess"});
    let change = json!({"old_password": PASSWORD, "new_password": "battery staple"});
    let accept = json!({"invitation": secret, "name": "Bob", "password": PASSWORD});
    let (meeting, join) = (format!("/api/meeting/{meeting}"), format!("/api/meeting/{meeting}/join"));
    let table = [
        ("POST", "/api/auth/login", None, json!({"email": "ada@example.org", "password": PASSWORD})),
        ("POST", &*join, None, guess),
        ("POST", "/api/meeting", Some(&host), protected.clone()),
        ("PATCH", &*meeting, Some(&host), json!({"meeting_password": "secret124"})),
        ("POST", "/api/auth/accept", None, accept),
        ("POST", "/api/auth/password", Some(&token), change),
    ];
    for (method, path, token, body) in table {
        let token = token.map(String::as_str);
        let answers = join_all((0..4).map(|_| world.ask(method, path, token, Some(&body)))).await;
        let refused: Vec<&Answer> = answers.iter().filter(|answer| answer.code() == "NODE_FULL").collect();
        assert_eq!(refused.len(), 2, "{method} {path}: one is hashed and one waits");
        assert!(refused.iter().all(|answer| answer.status == StatusCode::SERVICE_UNAVAILABLE));
        assert!(refused.iter().all(|answer| answer.headers.contains_key("retry-after")));
    }
}

#[tokio::test]
async fn changing_the_password_revokes_older_tokens() {
    let world = World::new();
    let old = ada(&world).await;
    let change = async |token: &str, from: &str| {
        let body = json!({"old_password": from, "new_password": "battery staple"});
        world.ask("POST", "/api/auth/password", Some(token), Some(&body)).await
    };
    assert_eq!(change(&old, "wrong password").await.code(), "INVALID_CREDENTIALS");
    assert_eq!(change(&world.token("bob"), PASSWORD).await.code(), "ACCOUNT_NOT_FOUND");
    let new = token(&change(&old, PASSWORD).await);
    assert_eq!(status_of(&world, &new).await, StatusCode::OK);
    assert_eq!(status_of(&world, &old).await, StatusCode::UNAUTHORIZED);
    assert_eq!(sign_in(&world, "ada@example.org", PASSWORD).await.code(), "INVALID_CREDENTIALS");
    assert!(sign_in(&world, "ada@example.org", "battery staple").await.status.is_success());
}

#[tokio::test]
async fn the_token_of_a_removed_account_is_rejected() {
    let world = World::new();
    let token = ada(&world).await;
    let me = world.ask("GET", "/api/me", Some(&token), None).await.json()["data"]["user_id"].clone();
    let key =
        world.ask("POST", "/api/keys", Some(&admin(&world)), Some(&json!({"name": "script", "user_id": me}))).await;
    let key = key.json()["data"]["key"].as_str().unwrap().to_owned();
    assert_eq!(status_of(&world, &key).await, StatusCode::OK);
    let (meeting, _) = world.live().await;
    let path = format!("/api/accounts/{}", me.as_str().unwrap());
    let stranger = world.token_with("root", "elsewhere", Some("admin"));
    assert_eq!(world.ask("DELETE", &path, Some(&stranger), None).await.code(), "ACCOUNT_NOT_FOUND");
    assert_eq!(status_of(&world, &token).await, StatusCode::OK);
    assert_eq!(world.ask("DELETE", &path, Some(&admin(&world)), None).await.status, StatusCode::OK);
    assert_eq!(status_of(&world, &key).await, StatusCode::UNAUTHORIZED, "keys that act as the user are rejected too");
    let doors = [
        ("GET", "/api/me".to_owned()),
        ("POST", "/api/meeting".to_owned()),
        ("POST", format!("/api/meeting/{meeting}/join")),
        ("POST", format!("/whip/{meeting}")),
        ("POST", format!("/whep/{meeting}")),
    ];
    for (method, path) in doors {
        let answer = world.ask(method, &path, Some(&token), None).await;
        assert_eq!((answer.status, answer.code()), (StatusCode::UNAUTHORIZED, "INVALID_TOKEN".to_owned()), "{path}");
    }
}

#[tokio::test]
async fn the_web_client_stays_signed_in_with_its_cookie() {
    let world = World::new();
    ada(&world).await;
    let ours = |method: &str, path: &str, cookie: Option<&str>, body: Option<Value>| {
        let mut request = request(method, path, None, body.map(|body| body.to_string()));
        request.headers_mut().insert("sec-fetch-site", "same-origin".parse().unwrap());
        if let Some(cookie) = cookie {
            request.headers_mut().insert("cookie", cookie.parse().unwrap());
        }
        world.send(request)
    };
    let credentials = json!({"email": "ada@example.org", "password": PASSWORD});
    assert!(!sign_in(&world, "ada@example.org", PASSWORD).await.headers.contains_key("set-cookie"));
    let answer = ours("POST", "/api/auth/login", None, Some(credentials)).await;
    let cookie = answer.headers["set-cookie"].to_str().unwrap().split(';').next().unwrap().to_owned();
    let me = ours("GET", "/api/me", Some(&cookie), None).await;
    assert_eq!(me.json()["data"]["name"], "Ada");
    let mut named = request("GET", "/api/me", Some(&world.token("bob")), None);
    named.headers_mut().insert("cookie", cookie.parse().unwrap());
    assert_eq!(world.send(named).await.json()["data"]["name"], "bob", "the header takes precedence over the cookie");

    let open = json!({"meeting_name": "M", "guests_allowed": true});
    let meeting = ours("POST", "/api/meeting", Some(&cookie), Some(open)).await.json();
    let join = format!("/api/meeting/{}/join", meeting["data"]["id"].as_str().unwrap());
    for (cookie, signed_in) in [(Some(&*cookie), true), (None, false)] {
        let joined = ours("POST", &join, cookie, Some(json!({"participant_name": "Ada"}))).await;
        assert_eq!(joined.json()["data"]["signed_in"], signed_in, "{}", joined.text);
    }

    let out = ours("POST", "/api/auth/logout", Some(&cookie), None).await;
    assert!(out.headers["set-cookie"].to_str().unwrap().starts_with("plenary_user=; Path=/api; Max-Age=0"));
    let path = format!("/api/accounts/{}", me.json()["data"]["user_id"].as_str().unwrap());
    world.ask("DELETE", &path, Some(&admin(&world)), None).await;
    assert_eq!(ours("GET", "/api/me", Some(&cookie), None).await.code(), "AUTHENTICATION_REQUIRED");
}

#[tokio::test]
async fn signing_out_ends_one_session_on_all_nodes() {
    let world = World::new();
    let (laptop, other_node) = (ada(&world).await, world.second_node().await);
    let phone = token(&sign_in(&world, "ada@example.org", PASSWORD).await);
    let sign_out = async || world.ask("POST", "/api/auth/logout", Some(&laptop), None).await.json()["data"].take();
    world.directory.set_available(false);
    assert_eq!(sign_out().await["token_stays_valid"], true);
    world.directory.set_available(true);
    assert_eq!(sign_out().await, json!({"provider_url": null}));
    assert_eq!(status_of(&other_node, &laptop).await, StatusCode::UNAUTHORIZED);
    assert_eq!(status_of(&other_node, &phone).await, StatusCode::OK);
}
