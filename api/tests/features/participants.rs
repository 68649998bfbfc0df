//! Participants, roles, the chat, the waiting room and statistics.

#![expect(clippy::unwrap_used, reason = "Bob belongs to the meeting already")]

mod rejoin;
mod second_device;

use crate::support::World;
use axum::http::StatusCode;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use serde_json::{Value, json};

/// A live meeting with the host and Bob.
async fn with_bob(world: &World) -> (String, String, String) {
    let (id, host) = world.live().await;
    for user in ["host", "bob"] {
        let joined = world.ask("POST", &format!("/api/meeting/{id}/join"), Some(&world.token(user)), None).await.json();
        world.connect(&id, joined["data"]["participant_id"].as_str().unwrap()).await;
    }
    (format!("/api/meeting/{id}"), host, world.token("bob"))
}

async fn participant(world: &World, path: &str, token: &str, user: &str) -> Value {
    let list = world.ask("GET", &format!("{path}/participants"), Some(token), None).await.json();
    let all = list["data"]["participants"].as_array().unwrap().clone();
    all.into_iter().find(|one| one["user_id"] == user).unwrap_or(Value::Null)
}

#[tokio::test]
async fn a_co_host_can_moderate_but_not_change_roles() {
    let world = World::new();
    let (path, host, bob) = with_bob(&world).await;
    let people = format!("{path}/participants");
    let cyd = json!({"participants": [{"user_id": "cyd", "role": "attendee"}]});
    let refused = world.ask("POST", &people, Some(&bob), Some(&cyd)).await;
    assert_eq!((refused.status, refused.code()), (StatusCode::FORBIDDEN, "ACCESS_DENIED".to_owned()));
    let bobs = participant(&world, &path, &host, "bob").await["id"].as_str().unwrap().to_owned();
    let role = |role: &str| json!({"new_role": role});
    let set = async |token: &str, who: &str, body: Value| {
        world.ask("PATCH", &format!("{people}/{who}/role"), Some(token), Some(&body)).await
    };
    assert_eq!(set(&host, &bobs, role("moderator")).await.json()["data"]["new_role"], "co_host");
    assert_eq!(world.ask("POST", &people, Some(&bob), Some(&cyd)).await.status, StatusCode::OK);
    let another_host = json!({"participants": [{"user_id": "dan", "role": "host"}]});
    assert_eq!(world.ask("POST", &people, Some(&bob), Some(&another_host)).await.code(), "ACCESS_DENIED");
    assert_eq!(set(&bob, &bobs, role("host")).await.code(), "ACCESS_DENIED");
    let hosts = participant(&world, &path, &host, "host").await["id"].as_str().unwrap().to_owned();
    let removal = json!({"participant_ids": [hosts]});
    assert_eq!(world.ask("DELETE", &people, Some(&bob), Some(&removal)).await.code(), "ACCESS_DENIED");
    assert_eq!(set(&host, &hosts, role("attendee")).await.code(), "LAST_HOST");
    assert_eq!(set(&host, "participant_1", role("host")).await.code(), "PARTICIPANT_NOT_FOUND");
    assert_eq!(set(&host, &hosts, role("king")).await.paths(), ["new_role"]);
}

#[tokio::test]
async fn a_removed_participant_has_no_access_to_the_meeting() {
    let world = World::new();
    let (path, host, bob) = with_bob(&world).await;
    let people = format!("{path}/participants");
    let unknown = world.ask("DELETE", &people, Some(&host), Some(&json!({"participant_ids": ["nobody"]}))).await;
    assert_eq!(
        (unknown.code(), unknown.paths()),
        ("PARTICIPANT_NOT_FOUND".to_owned(), vec!["participant_ids".to_owned()])
    );
    let removed = world.ask("DELETE", &format!("{people}?participant_ids=bob"), Some(&host), None).await;
    assert_eq!(removed.json()["data"]["remaining_count"], 1, "{}", removed.text);
    assert_eq!(world.ask("GET", &path, Some(&bob), None).await.code(), "MEETING_NOT_FOUND");
    for wish in [json!({}), json!({"audience": true})] {
        assert_eq!(world.ask("POST", &format!("{path}/join"), Some(&bob), Some(&wish)).await.code(), "ACCESS_DENIED");
    }
    let again = json!({"participants": ["bob"], "notify_existing_participants": true});
    let added = world.ask("POST", &people, Some(&host), Some(&again)).await.json();
    assert_eq!(
        (&added["data"]["added_participants"][0]["status"], &added["data"]["notifications_sent"]),
        (&json!("invited"), &json!(1))
    );
    assert_eq!(world.ask("POST", &format!("{path}/join"), Some(&bob), None).await.status, StatusCode::OK);
}

#[tokio::test]
async fn user_search_is_limited_to_the_tenant() {
    let world = World::new();
    let (path, host, _) = with_bob(&world).await;
    for (user, tenant, kind) in
        [("joan", "campus_123", "student"), ("joe", "elsewhere", "student"), ("jo", "campus_123", "guest")]
    {
        world.meeting(&world.token_with(user, tenant, Some(kind)), &json!({"meeting_name": "M"})).await;
    }
    let search = async |body: Value| world.ask("POST", &format!("{path}/search-users"), Some(&host), Some(&body)).await;
    let found = search(json!({"query": "JO"})).await.json();
    assert_eq!((&found["data"]["users"][0]["id"], &found["data"]["total_found"]), (&json!("joan"), &json!(1)));
    assert_eq!(search(json!({"query": "bob"})).await.json()["data"]["total_found"], 0, "he is here already");
    let all = json!({"query": "bob", "exclude_current_participants": false, "user_types": ["student"]});
    assert_eq!(search(all).await.json()["data"]["total_found"], 0, "Bob is not a student");
    assert_eq!(search(json!({"query": "j", "limit": 51})).await.paths(), ["query", "limit"]);
}

#[tokio::test]
async fn chat_is_stored_and_private_messages_stay_private() {
    let world = World::new();
    let (path, host, bob) = with_bob(&world).await;
    let chat = format!("{path}/chat");
    let bobs = participant(&world, &path, &host, "bob").await["id"].clone();
    let said = async |token: &str, body: Value| world.ask("POST", &chat, Some(token), Some(&body)).await;
    for text in ["one", "two", "three"] {
        assert_eq!(said(&host, json!({"message": text})).await.status, StatusCode::CREATED);
    }
    said(&host, json!({"message": "psst", "to": bobs})).await;
    let texts = async |token: &str, query: &str| -> Vec<String> {
        let answer = world.ask("GET", &format!("{chat}?{query}"), Some(token), None).await.json();
        let all = answer["data"]["messages"].as_array().unwrap().clone();
        all.iter().map(|one| one["message"].as_str().unwrap().to_owned()).collect()
    };
    assert_eq!(texts(&bob, "").await, ["one", "two", "three", "psst"]);
    let cyd = json!({"participants": ["cyd"]});
    world.ask("POST", &format!("{path}/participants"), Some(&host), Some(&cyd)).await;
    let cyd = world.token("cyd");
    assert_eq!(texts(&cyd, "limit=2").await, ["two", "three"]);
    let last = world.ask("GET", &chat, Some(&cyd), None).await.json()["data"]["messages"][2]["id"].clone();
    assert_eq!(texts(&cyd, &format!("before={}", last.as_str().unwrap())).await, ["one", "two"]);
    assert_eq!(said(&cyd, json!({"message": "let me in"})).await.code(), "NOT_CONNECTED");
    assert_eq!(said(&host, json!({"message": " "})).await.paths(), ["message"]);
    world.ask("PATCH", &path, Some(&host), Some(&json!({"features": {"chat_enabled": false}}))).await;
    assert_eq!(said(&host, json!({"message": "hello?"})).await.code(), "ACCESS_DENIED");
}

#[tokio::test]
async fn cluster_statistics_require_an_administrator() {
    let world = World::new();
    assert_eq!(world.ask("GET", "/api/meeting/system/stats", None, None).await.code(), "AUTHENTICATION_REQUIRED");
    assert_eq!(
        world.ask("GET", "/api/meeting/system/stats", Some(&world.token("ada")), None).await.code(),
        "ACCESS_DENIED"
    );
    world.directory.set_available(false);
    let health = world.ask("GET", "/api/meeting/system/health", None, None).await.json();
    assert_eq!(
        (&health["data"]["health_status"], &health["data"]["services"]["database"]),
        (&json!("degraded"), &json!("disconnected"))
    );
}

#[tokio::test]
async fn hosts_mute_rename_pause_and_lock() {
    let world = World::new();
    let (path, host, bob) = with_bob(&world).await;
    let post = async |token: &str, what: &str, body: Value| {
        world.ask("POST", &format!("{path}/{what}"), Some(token), Some(&body)).await
    };
    let id = participant(&world, &path, &host, "bob").await["id"].as_str().unwrap().to_owned();
    let rename = async |token: &str, who: &str, name: &str| {
        let person = format!("{path}/participants/{who}");
        world.ask("PATCH", &person, Some(token), Some(&json!({"name": name}))).await
    };
    assert_eq!(rename(&bob, &id, "Robert").await.json()["data"]["name"], "Robert");
    assert_eq!(rename(&host, &id, "Bob").await.json()["data"]["name"], "Bob");
    let hosts = participant(&world, &path, &host, "host").await["id"].as_str().unwrap().to_owned();
    assert_eq!(rename(&bob, &hosts, "Nobody").await.code(), "ACCESS_DENIED");
    let asked = post(&host, "participants/ask-to-unmute", json!({})).await.json();
    assert_eq!(asked["data"]["participant_ids"], json!([id]), "everyone except the caller");
    assert_eq!(
        post(&host, "participants/mute", json!({"participant_ids": ["x"]})).await.paths(),
        ["participant_ids.0"]
    );
    assert_eq!(post(&host, "pause", json!({})).await.json()["data"]["status"], "paused");
    assert_eq!(post(&host, "resume", json!({})).await.json()["data"]["status"], "live");
    let locked = world.ask("PATCH", &path, Some(&host), Some(&json!({"locked": true}))).await.json();
    assert_eq!(locked["data"]["locked"], true);
    let cyd = world.token("cyd");
    world.ask("POST", &format!("{path}/participants"), Some(&host), Some(&json!({"participants": ["cyd"]}))).await;
    assert_eq!(post(&cyd, "join", json!({})).await.code(), "MEETING_LOCKED");
    assert_eq!(post(&bob, "leave", json!({})).await.status, StatusCode::OK);
    assert_eq!(participant(&world, &path, &host, "bob").await["status"], "left");
    assert_eq!(post(&bob, "join", json!({})).await.status, StatusCode::OK, "Bob has been in the meeting before");
}

#[tokio::test]
async fn people_in_the_waiting_room_can_not_read_the_meeting() {
    let world = World::new();
    let host = world.token("host");
    let body = json!({"meeting_name": "M", "require_host_approval": true, "participants": ["bob"]});
    let path = format!("/api/meeting/{}", world.meeting(&host, &body).await);
    world.ask("POST", &format!("{path}/start"), Some(&host), None).await;
    for (user, codes) in [("eve", ["MEETING_NOT_FOUND"; 3]), ("bob", ["", "ADMISSION_REQUIRED", "ADMISSION_REQUIRED"])]
    {
        let token = world.token(user);
        let joined = world.ask("POST", &format!("{path}/join"), Some(&token), None).await.json();
        assert_eq!(joined["data"]["status"], "waiting");
        for (what, code) in ["", "/chat", "/participants"].into_iter().zip(codes) {
            assert_eq!(
                world.ask("GET", &format!("{path}{what}"), Some(&token), None).await.code(),
                code,
                "{user}{what}"
            );
        }
    }
}

#[tokio::test]
async fn applications_receive_the_events_of_their_tenant() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let events = async |query: &str| {
        let answer = world.ask("GET", &format!("/api/events?{query}"), Some(&admin), None).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
        answer.json()["data"].clone()
    };
    let begin = events("").await["next_since"].clone();
    let (path, host, _) = with_bob(&world).await;
    world.meeting(&world.token_of("eve", "elsewhere"), &json!({"meeting_name": "Not yours"})).await;
    world.ask("POST", &format!("{path}/end"), Some(&host), None).await;
    world.ask("DELETE", &path, Some(&host), None).await;
    let (mut since, mut all) = (begin, Vec::new());
    loop {
        let page = events(&format!("since={since}&limit=2")).await;
        let some = page["events"].as_array().unwrap().clone();
        if some.is_empty() {
            break;
        }
        all.extend(some.iter().map(|event| event["type"].as_str().unwrap().to_owned()));
        since = page["next_since"].clone();
    }
    // For a deleted meeting, only the events of the meeting itself remain.
    assert_eq!(all, ["meeting_changed", "meeting_changed", "meeting_changed", "meeting_deleted"]);
    assert_eq!(events(&format!("since={since}")).await["events"], json!([]));
    let wrong = world.ask("GET", "/api/events?since=soon", Some(&admin), None).await;
    assert_eq!(wrong.paths(), ["since"]);
}

/// A recurring meeting in which uninvited people have to be admitted.
pub(crate) async fn recurring(world: &World, host: &str) -> String {
    let body = json!({
        "meeting_name": "Standup", "meeting_type": "recurring", "meeting_start_time": "2030-03-25T09:00:00Z",
        "recurrence": {"rrule": "FREQ=DAILY", "timezone": "UTC"}, "waiting_room_enabled": true,
    });
    world.meeting(host, &body).await
}

/// Waits for the next millisecond, because a participant who left exactly at the start of a meeting counts as present.
pub(crate) async fn later(world: &World) {
    let last = world.directory.read_local().now();
    while Clock::system().now() <= last {
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn people_who_left_can_not_read_later_occurrences_without_admission() {
    let world = World::new();
    let (host, bob) = (world.token("host"), world.token("bob"));
    let id = recurring(&world, &host).await;
    let path = format!("/api/meeting/{id}");
    let post = async |token: &str, what: &str| world.ask("POST", &format!("{path}/{what}"), Some(token), None).await;
    let read = async |token: &str| {
        let mut codes = Vec::new();
        for what in ["chat", "participants"] {
            codes.push(world.ask("GET", &format!("{path}/{what}"), Some(token), None).await.code());
        }
        codes
    };
    post(&host, "start").await;
    let place = post(&bob, "join").await.json()["data"].clone();
    let (bobs, room_token) = (place["participant_id"].as_str().unwrap(), place["access_token"].as_str().unwrap());
    world.wait_for_host(&id, bobs).await;
    post(&host, "waiting-room/admit-all").await;
    world.connect(&id, bobs).await;
    post(&bob, "leave").await;
    assert_eq!(read(&bob).await, ["", ""], "he attended this one");
    post(&host, "end").await;
    assert_eq!(read(&bob).await, ["", ""]);
    later(&world).await;
    post(&host, "start").await;
    for token in [&bob, room_token] {
        assert_eq!(read(token).await, ["ADMISSION_REQUIRED", "ADMISSION_REQUIRED"]);
    }
    post(&bob, "join").await;
    world.wait_for_host(&id, bobs).await;
    post(&host, "waiting-room/admit-all").await;
    assert_eq!(read(&bob).await, ["", ""], "he was admitted again");
}

#[tokio::test]
async fn a_viewer_needs_a_new_token_for_the_next_occurrence() {
    let world = World::new();
    let host = world.token("host");
    let id = recurring(&world, &host).await;
    let path = format!("/api/meeting/{id}");
    let post = async |what: &str| world.ask("POST", &format!("{path}/{what}"), Some(&host), None).await;
    let view = async || {
        let body = json!({"audience": true});
        let joined = world.ask("POST", &format!("{path}/join"), Some(&host), Some(&body)).await.json();
        joined["data"]["access_token"].as_str().unwrap().to_owned()
    };
    let code = async |token: &str| world.ask("GET", &format!("{path}/chat"), Some(token), None).await.code();
    let early = view().await;
    post("start").await;
    assert_eq!(code(&early).await, "", "a token from before the start is valid");
    post("end").await;
    post("start").await;
    assert_eq!(code(&early).await, "PARTICIPANT_NOT_FOUND");
    assert_eq!(code(&view().await).await, "");
}

#[tokio::test]
async fn guest_tokens_do_not_open_meetings_without_guests() {
    let world = World::new();
    let guest = async |name: &str| {
        let data =
            world.ask("POST", "/api/auth/guest", None, Some(&json!({"name": name}))).await.json()["data"].clone();
        (data["token"].as_str().unwrap().to_owned(), data["user_id"].as_str().unwrap().to_owned())
    };
    let ((eve, _), (cyd, cyds_id), (dan, _)) = (guest("Eve").await, guest("Cyd").await, guest("Dan").await);
    let host = world.token_of("host", "default");
    let join =
        async |id: &str, token: &str| world.ask("POST", &format!("/api/meeting/{id}/join"), Some(token), None).await;
    for (allowed, code) in [(true, ""), (false, "AUTHENTICATION_REQUIRED")] {
        let body = json!({"meeting_name": "M", "guests_allowed": allowed, "participants": [cyds_id]});
        let id = world.meeting(&host, &body).await;
        assert_eq!(join(&id, &eve).await.code(), code);
        assert_eq!(join(&id, &cyd).await.code(), "", "invited");
        let own = world.meeting(&dan, &body).await;
        assert_eq!(join(&own, &dan).await.code(), "", "their own meeting");
        // An identity provider may also have a user type named `guest`. Such users have an account and can join.
        let of_provider = world.token_with("frank", "default", Some("guest"));
        assert_eq!(join(&id, &of_provider).await.code(), "");
    }
}
