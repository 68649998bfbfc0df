//! Authentication with tokens and API keys, and updates with `If-Match`.

#![expect(clippy::print_stdout, reason = "the number of checks is part of the result")]

use std::sync::Arc;

use crate::support::campus::{succeed, text};
use crate::support::forged::{forged, good};
use crate::support::{Answer, World, offer, request};
use axum::http::StatusCode;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use serde_json::json;

/// The suffixes of the paths that need no token. The URL of a WHIP or WHEP session or of a calendar feed is
/// itself the credential.
const WITHOUT_TOKENS: [&str; 19] = [
    "/registrations/confirm",
    "/auth/login",
    "/auth/logout",
    "/auth/accept",
    "/auth/guest",
    "/auth/invitation",
    "/auth/methods",
    "/auth/reset",
    "/auth/reset/check",
    "/auth/reset/request",
    "/auth/sso/start",
    "/auth/sso/finish",
    "/auth/sso/logout",
    "/branding/logo",
    "/calendar.ics",
    "/health",
    "/webrtc-health",
    "/notice",
    "/{session}",
];

/// The token of a join link, from an application that the host makes a co-host.
async fn join_link(world: &World, meeting: &str, host: &str) -> String {
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let key = succeed(world, "POST", "keys", Some(&admin), json!({"name": "App", "application": "app"})).await;
    succeed(world, "PATCH", &format!("meeting/{meeting}"), Some(host), json!({"co_hosts": [key["user_id"]]})).await;
    let (path, user) = (format!("meeting/{meeting}/join-links"), json!({"user_id": "7", "name": "Eve"}));
    text(&succeed(world, "POST", &path, key["key"].as_str(), user).await["token"])
}

#[tokio::test]
async fn forged_tokens_are_rejected_by_every_endpoint() {
    let world = World::new();
    let exp = Clock::system().now().millis() / 1000 + 600;
    let claims =
        json!({"sub": "ada", "campus_id": "campus_123", "aud": "plenary-user", "user_type": "admin", "exp": exp});
    let mut bad = forged(&claims, "sub");
    let (id, host) = world.live().await;
    bad.push(("a room token".to_owned(), world.room_token(&id, "bob").await));
    bad.push(("the id of an address".to_owned(), world.token("mailto:ada@example.org")));
    assert!(bad.len() >= 60, "{}", bad.len());
    let joined = world.ask("POST", &format!("/api/meeting/{id}/join"), Some(&world.token("bob")), None).await.json();
    let participant = joined["data"]["participant_id"].as_str().expect("an id");
    let document = world.ask("GET", "/openapi.json", None, None).await.json();
    let paths = document["paths"].as_object().expect("paths").iter();
    let endpoints: Vec<(String, &str)> = paths
        .filter(|(route, _)| !WITHOUT_TOKENS.iter().any(|end| route.ends_with(end)))
        .flat_map(|(route, item)| item.as_object().expect("methods").keys().map(|one| (one.to_uppercase(), &**route)))
        .filter(|(method, route)| method != "POST" || !route.ends_with("/registrations"))
        .collect();
    assert!(endpoints.len() >= 100, "{}", endpoints.len());
    // A malformed recording id is rejected before the token is read.
    let recording = id.replace("meeting", "recording");
    let start = world.directory.read_local();
    for (method, route) in &endpoints {
        let segments = route.split('/').map(|segment| match segment {
            "{meeting_id}" => &id,
            "{participant_id}" => participant,
            "{recording_id}" => &recording,
            _ if segment.starts_with('{') => "1",
            _ => segment,
        });
        let path = segments.collect::<Vec<_>>().join("/");
        let (is_whip, is_join) = (path.starts_with("/wh"), path.ends_with("/join"));
        let body = json!({"meeting_name": "M", "participant_name": "Ada"}).to_string();
        let (kind, body) = if is_whip { ("application/sdp", offer(&path)) } else { ("application/json", body) };
        let ask = async |token: &str| world.ask_as(method, &path, Some(token), kind, body.clone()).await;
        // Participants use their room token within the meeting, also for WHIP and WHEP. `rights.rs` covers that.
        let takes_room_token = route.contains("{meeting_id}") && !is_join && !path.ends_with("/preview");
        let is_public = method == "GET"
            && ["/preview", "/branding", "/{code}", "}/embedding"].iter().any(|end| route.ends_with(end));
        for (why, token) in &bad {
            // An empty token counts as no token.
            if takes_room_token && why == "a room token" || token.is_empty() && is_public {
                continue;
            }
            let answer = ask(token).await;
            assert_eq!(answer.status, StatusCode::UNAUTHORIZED, "{why} at {method} {path}: {}", answer.text);
            let refused = matches!(&*answer.code(), "INVALID_TOKEN" | "TOKEN_EXPIRED") || token.is_empty();
            assert!(refused, "{why} at {method} {path}: {}", answer.text);
        }
        // `is_complete` marks endpoints that need only a token. The others also need a role, a record or more fields.
        let is_complete = is_whip
            || is_join
            || matches!((&**method, *route), (_, "/api/meeting" | "/api/meeting/system/stats") | ("GET", "/api/keys"));
        let valid = if route.ends_with("/link-session") { join_link(&world, &id, &host).await } else { good(&claims) };
        let Answer { status, text, .. } = ask(&valid).await;
        let is_accepted = status.is_success() || !is_complete && status != StatusCode::UNAUTHORIZED;
        assert!(is_accepted, "the original token is valid at {method} {path}: {text}");
        world.directory.restore(Arc::clone(&start));
    }
    println!("{} kinds of invalid tokens, each rejected by {} endpoints", bad.len(), endpoints.len());
}

#[tokio::test]
async fn an_api_key_works_until_it_is_revoked() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let wanted = json!({"name": "Timetable", "user_id": "timetable"});
    assert_eq!(world.ask("POST", "/api/keys", Some(&world.token("ada")), Some(&wanted)).await.code(), "ACCESS_DENIED");
    let made = world.ask("POST", "/api/keys", Some(&admin), Some(&wanted)).await.json()["data"].clone();
    let (id, key) = (made["id"].as_str().unwrap(), made["key"].as_str().unwrap());
    let meeting = world.ask("POST", "/api/meeting", Some(key), Some(&json!({"meeting_name": "Lesson"}))).await.json();
    assert_eq!(
        (&meeting["data"]["creator_id"], &meeting["data"]["campus_id"]),
        (&json!("timetable"), &json!("campus_123"))
    );
    let other = format!("{}x", &key[..key.len() - 1]);
    assert_eq!(world.ask("GET", "/api/meeting", Some(&other), None).await.code(), "INVALID_TOKEN");
    let list = world.ask("GET", "/api/keys", Some(&admin), None).await;
    assert!(list.text.contains(id) && !list.text.contains(key), "{}", list.text);
    let stranger = world.token_with("root", "elsewhere", Some("admin"));
    let path = format!("/api/keys/{id}");
    assert_eq!(world.ask("DELETE", &path, Some(&stranger), None).await.code(), "NOT_FOUND");
    assert_eq!(world.ask("DELETE", &path, Some(&admin), None).await.status, StatusCode::OK);
    assert_eq!(world.ask("GET", "/api/meeting", Some(key), None).await.code(), "INVALID_TOKEN");
    let past = json!({"name": "Old", "expires_at": "2020-01-01T00:00:00Z"});
    let old = world.ask("POST", "/api/keys", Some(&admin), Some(&past)).await.json()["data"]["key"].clone();
    assert_eq!(world.ask("GET", "/api/meeting", old.as_str(), None).await.code(), "TOKEN_EXPIRED");
}

#[tokio::test]
async fn an_update_with_an_outdated_etag_is_rejected() {
    let world = World::new();
    let host = world.token("host");
    let path = format!("/api/meeting/{}", world.meeting(&host, &json!({"meeting_name": "M"})).await);
    let tag = world.ask("GET", &path, Some(&host), None).await.headers["etag"].clone();
    let rename = async |name: &str, tag: &str| {
        let mut request = request("PATCH", &path, Some(&host), Some(json!({"meeting_name": name}).to_string()));
        request.headers_mut().insert("if-match", tag.parse().unwrap());
        world.send(request).await
    };
    let first = rename("one", tag.to_str().unwrap()).await;
    assert_eq!(first.status, StatusCode::OK);
    let late = rename("two", tag.to_str().unwrap()).await;
    assert_eq!((late.status, late.code()), (StatusCode::PRECONDITION_FAILED, "PRECONDITION_FAILED".to_owned()));
    assert_eq!(rename("three", first.headers["etag"].to_str().unwrap()).await.status, StatusCode::OK);
    assert_eq!(rename("four", "*").await.status, StatusCode::OK);
    assert_eq!(rename("five", "\"another\"").await.paths(), ["If-Match"]);
    assert_eq!(rename("six", "W/\"1\"").await.code(), "PRECONDITION_FAILED");
    let tag = rename("seven", "*").await.headers["etag"].to_str().unwrap().trim_matches('"').to_owned();
    let read = async |tag: String| {
        let mut request = request("GET", &path, Some(&host), None);
        request.headers_mut().insert("if-none-match", tag.parse().unwrap());
        world.send(request).await
    };
    let known = read(format!("\"1\", W/\"{tag}-gzip\"")).await;
    assert_eq!((known.status, &*known.text), (StatusCode::NOT_MODIFIED, ""));
    assert_eq!(read("\"1\"".to_owned()).await.status, StatusCode::OK);
    assert_eq!(rename("eight", &format!("\"1\", \"{tag}-gzip\"")).await.status, StatusCode::OK, "as proxies change it");
}

#[tokio::test]
async fn stored_requests_do_not_reveal_their_content() {
    let world = World::new();
    let post = async |body: &str| {
        let mut request = request("POST", "/api/meeting", Some(&world.token("ada")), Some(body.to_owned()));
        request.headers_mut().insert("idempotency-key", "1".parse().unwrap());
        world.send(request).await
    };
    let body = json!({"meeting_name": "M", "meeting_password": "1234"}).to_string();
    let first = post(&body).await.json();
    assert_eq!(post(&body).await.json()["data"]["id"], first["data"]["id"], "it is recognised when it is repeated");
    assert_eq!(post("{\"meeting_name\": \"Another\"}").await.code(), "IDEMPOTENCY_KEY_REUSED");
    // The plain hash of the idempotency key must not be stored, because anyone could use it to verify a guess.
    let parts = ["campus_123", "ada", "1"].map(|text| [&text.len().to_be_bytes()[..], text.as_bytes()].concat());
    let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, &parts.concat());
    let plain = u128::from_be_bytes(digest.as_ref()[..16].try_into().unwrap());
    assert!(!world.directory.read_local().knows_request(plain));
}

#[tokio::test]
async fn a_guest_who_repeats_a_join_on_another_node_stays_one_participant() {
    let world = World::new();
    let guests = json!({"meeting_name": "M", "guests_allowed": true});
    let meeting = world.meeting(&world.token("host"), &guests).await;
    let elsewhere = world.second_node().await;
    let join = async |node: &World, name: &str, key: &str| {
        let body = json!({"participant_name": name}).to_string();
        let mut request = request("POST", &format!("/api/meeting/{meeting}/join"), None, Some(body));
        request.headers_mut().insert("idempotency-key", key.parse().unwrap());
        let answer = node.send(request).await;
        assert_eq!(answer.status, StatusCode::OK);
        answer.json()["data"]["participant_id"].as_str().unwrap().to_owned()
    };
    let first = join(&world, "Eve", "1").await;
    assert_eq!(join(&elsewhere, "Eve", "1").await, first);
    assert_ne!(join(&elsewhere, "Eve", "2").await, first);
    assert_ne!(join(&elsewhere, "Fay", "1").await, first, "somebody else has chosen the same key");
    assert_eq!(world.directory.read_local().participants(meeting.parse().unwrap()).count(), 3);
}

#[tokio::test]
async fn hosts_can_moderate_with_the_room_token_while_they_are_in_the_meeting() {
    let world = World::new();
    let settings = json!({"meeting_name": "M", "guests_allowed": true, "participants": ["bob"]});
    let meeting = world.meeting(&world.token("host"), &settings).await;
    let path = |what: &str| format!("/api/meeting/{meeting}{what}");
    let host = world.room_token(&meeting, "host").await;
    let bob = world.room_token(&meeting, "bob").await;
    let guest = world.ask("POST", &path("/join"), None, Some(&json!({"participant_name": "Eve"}))).await.json();
    let guest = guest["data"]["access_token"].as_str().unwrap().to_owned();
    let body = json!({"participant_ids": ["bob"], "locked": true});
    let requests = [
        ("POST", "/waiting-room/admit-all"),
        ("POST", "/participants/mute"),
        ("POST", "/pause"),
        ("DELETE", "/hands"),
        ("GET", ""),
        ("PATCH", ""),
        ("DELETE", "/participants"),
    ];
    let ask = async |(method, what): (&str, &str), token: &str| {
        let body = if what == "/participants/mute" { json!({}) } else { body.clone() };
        world.ask(method, &path(what), Some(token), Some(&body)).await.status.as_u16()
    };
    for request in requests {
        for (token, who) in [(&bob, "an attendee"), (&guest, "a guest")] {
            assert!(matches!(ask(request, token).await, 401 | 403), "{who}: {request:?}");
        }
        assert_eq!(ask(request, &host).await, 200, "{request:?}");
    }
    let other = world.meeting(&world.token("host"), &json!({"meeting_name": "Other"})).await;
    let elsewhere = format!("/api/meeting/{other}/start");
    assert_eq!(world.ask("POST", &elsewhere, Some(&host), None).await.status, StatusCode::NOT_FOUND);
    assert_eq!(ask(("DELETE", ""), &host).await, 401, "that needs a user token");

    // Retrying the request with the user token does not execute it again.
    let say = async |token: &str| {
        let body = json!({"message": "hello"}).to_string();
        let mut request = request("POST", &path("/chat"), Some(token), Some(body));
        request.headers_mut().insert("idempotency-key", "1".parse().unwrap());
        world.send(request).await.status
    };
    let me = world.ask("GET", &path("/participants"), Some(&host), None).await.json();
    let me = me["data"]["participants"].as_array().unwrap().iter().find(|one| one["role"] == "host").unwrap().clone();
    world.connect(&meeting, me["id"].as_str().unwrap()).await;
    assert!(say(&host).await.is_success() && say(&world.token("host")).await.is_success());
    assert_eq!(world.directory.read_local().chat_size(meeting.parse().unwrap()).count, 1);

    assert_eq!(ask(("POST", "/leave"), &host).await, 200);
    assert_eq!(ask(("POST", "/resume"), &host).await, 403, "they are not in the meeting any more");
}
