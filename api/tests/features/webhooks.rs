//! Webhooks: access rights and payloads. Nothing is delivered here.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use plenary_api::settings::ReceiverRules;
use plenary_api::settings::Settings;
use plenary_directory::directory::Directory;
use plenary_directory::state::{AttemptResult, Command, DeliveryAttempt, WebhookCommand, WebhookEvent};
use serde_json::{Value, json};

use crate::support::{World, request};

fn admin(world: &World) -> String {
    world.token_with("root", "campus_123", Some("admin"))
}

async fn create(world: &World, body: Value) -> Value {
    let created = world.ask("POST", "/api/webhooks", Some(&admin(world)), Some(&body)).await;
    assert_eq!(created.status, StatusCode::CREATED, "{}", created.text);
    created.json()["data"].clone()
}

async fn read(world: &World, path: &str) -> Value {
    let answer = world.ask("GET", path, Some(&admin(world)), None).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    answer.json()["data"].clone()
}

#[tokio::test]
async fn receivers_that_can_not_be_used_are_refused_with_the_reason() {
    let world = World::new();
    let refusal = async |world: &World, body: Value| {
        let refused = world.ask("POST", "/api/webhooks", Some(&admin(world)), Some(&body)).await;
        (refused.paths(), refused.json()["message"].as_str().unwrap_or_default().to_owned())
    };
    for (url, reason) in [
        ("app.example/plenary", "absolute URL"),
        ("http://app.example/plenary", "webhooks.allow_http"),
        ("https://10.0.0.1/plenary", "webhooks.private_networks"),
        ("ftp://app.example", "https://"),
    ] {
        let (paths, message) = refusal(&world, json!({"url": url})).await;
        assert!(paths == ["url"] && message.contains(reason), "{url}: {message}");
    }
    let url = "https://app.example/plenary";
    let (paths, message) = refusal(&world, json!({"url": url, "events": ["meeting.started", "meeting.over"]})).await;
    assert!(paths == ["events.1"] && message.contains("`meeting.ended`"), "{message}");
    assert_eq!(refusal(&world, json!({"url": url, "events": []})).await.0, ["events"]);
    assert_eq!(refusal(&world, json!({})).await.0, ["url"]);

    let receivers = ReceiverRules { allow_http: true, private_networks: vec!["10.0.0.0/8".parse().unwrap()] };
    let open = World::with(Settings { receivers, ..world.settings });
    assert_eq!(create(&open, json!({"url": " http://10.0.0.1/plenary\n"})).await["url"], "http://10.0.0.1/plenary");
}

#[tokio::test]
async fn administrators_manage_the_webhooks_of_their_tenant() {
    let world = World::new();
    let new = json!({"url": "https://app.example/", "events": ["Meeting.Started"], "description": "Timetable"});
    let mut post = request("POST", "/api/webhooks", Some(&admin(&world)), Some(new.to_string()));
    post.headers_mut().insert("idempotency-key", "1".parse().unwrap());
    let created = world.send(post).await.json()["data"].clone();
    let mut post = request("POST", "/api/webhooks", Some(&admin(&world)), Some(new.to_string()));
    post.headers_mut().insert("idempotency-key", "1".parse().unwrap());
    assert_eq!(
        world.send(post).await.json()["data"],
        created,
        "also the secret, since the response may have been lost"
    );
    assert!(created["secret"].as_str().unwrap().starts_with("whsec_"), "{created}");
    assert_eq!(created["events"], json!(["meeting.started"]));

    let path = format!("/api/webhooks/{}", created["id"].as_str().unwrap());
    assert!(read(&world, &path).await.get("secret").is_none());
    let stranger = world.token_with("root", "elsewhere", Some("admin"));
    for (method, path) in [("GET", path.clone()), ("DELETE", path.clone()), ("POST", format!("{path}/test"))] {
        assert_eq!(world.ask(method, &path, Some(&stranger), None).await.status, StatusCode::NOT_FOUND, "{method}");
    }
    let change = json!({"events": null, "description": null, "is_enabled": false});
    let changed = world.ask("PATCH", &path, Some(&admin(&world)), Some(&change)).await.json()["data"].clone();
    assert_eq!((&changed["events"], &changed["description"]), (&Value::Null, &json!("")));
    assert_eq!((&changed["disabled_by"], &changed["url"]), (&json!("administrator"), &created["url"]));
    let refused = world.ask("POST", &format!("{path}/test"), Some(&admin(&world)), None).await;
    assert!(refused.status == StatusCode::CONFLICT && refused.text.contains("is_enabled"), "{}", refused.text);
}

#[test]
fn all_events_are_documented() {
    let page = std::fs::read_to_string("../docs/developers/webhooks.md").unwrap();
    let client = std::fs::read_to_string("web/src/features/webhooks/en-portal.ts").unwrap();
    for (name, _) in WebhookEvent::ALL {
        assert!(page.contains(&format!("`{name}`")), "docs/developers/webhooks.md says nothing about {name}");
        assert!(client.contains(&format!("'{name}'")), "the web client has no text for {name}");
    }
}

#[tokio::test]
async fn events_have_the_records_of_the_rest_interface() {
    let world = World::new();
    let events = ["meeting.started", "participant.joined", "message.sent", "question.asked", "poll.closed"];
    let webhook = create(&world, json!({"url": "https://app.example/", "events": events})).await;
    let (id, host) = world.live().await;
    let path = format!("/api/meeting/{id}");
    let joined = world.ask("POST", &format!("{path}/join"), Some(&host), Some(&json!({}))).await.json();
    world.connect(&id, joined["data"]["participant_id"].as_str().unwrap()).await;
    let ask = async |method: &str, what: &str, body: Value| {
        let answer = world.ask(method, &format!("{path}/{what}"), Some(&host), Some(&body)).await;
        assert!(answer.status.is_success(), "{}", answer.text);
        answer.json()["data"].clone()
    };
    let message = ask("POST", "chat", json!({"message": "hello"})).await;
    let question = ask("POST", "questions", json!({"text": "Why?"})).await;
    let poll = ask("POST", "polls", json!({"question": "Which?", "options": ["a", "b"]})).await;
    let poll = format!("polls/{}", poll["id"].as_str().unwrap());
    ask("PUT", &format!("{poll}/vote"), json!({"choices": [1]})).await;
    let poll = ask("PATCH", &poll, json!({"status": "closed"})).await;

    let deliveries = format!("/api/webhooks/{}/deliveries", webhook["id"].as_str().unwrap());
    let mut sent: BTreeMap<String, Value> = BTreeMap::new();
    for delivery in read(&world, &format!("{deliveries}?status=waiting")).await.as_array().unwrap() {
        let payload =
            read(&world, &format!("{deliveries}/{}", delivery["id"].as_str().unwrap())).await["payload"].clone();
        assert_eq!((&payload["type"], &payload["timestamp"]), (&delivery["type"], &delivery["timestamp"]));
        assert_eq!(payload["data"]["meeting_id"], id);
        sent.insert(payload["type"].as_str().unwrap().to_owned(), payload["data"].clone());
    }
    assert!(sent.keys().map(String::as_str).eq(std::collections::BTreeSet::from(events)), "{sent:?}");

    let mut meeting = world.ask("GET", &path, Some(&host), None).await.json()["data"].clone();
    meeting.as_object_mut().unwrap().retain(|name, _| name != "live_stats" && name != "code");
    assert_eq!(sent["meeting.started"]["meeting"], meeting);
    let people = ask("GET", "participants", json!({})).await;
    let person = sent["participant.joined"]["participant"].as_object().unwrap();
    let listed = people["participants"].as_array().unwrap().iter().find(|one| one["id"] == person["id"]).unwrap();
    assert!(person.iter().all(|(field, value)| listed[field] == *value), "{person:?}, {listed}");
    assert_eq!(sent["message.sent"]["message"], message);
    assert_eq!(sent["question.asked"]["question"]["text"], question["text"]);
    assert_eq!(sent["poll.closed"]["poll"]["results"], poll["results"]);

    let chat = format!("chat/{}", message["id"].as_str().unwrap());
    ask("DELETE", &chat, json!({})).await;
    let all = read(&world, &deliveries).await;
    let of_message = all.as_array().unwrap().iter().find(|one| one["type"] == "message.sent").unwrap();
    let payload = read(&world, &format!("{deliveries}/{}", of_message["id"].as_str().unwrap())).await;
    assert_eq!(payload["payload"]["data"]["message"]["message"], "", "what was deleted is not sent any more");
}

#[tokio::test]
async fn events_about_a_recording_have_its_record_without_links_until_it_is_deleted() {
    let world = World::new();
    let events = ["recording.started", "recording.deleted"];
    let webhook = create(&world, json!({"url": "https://app.example/", "events": events})).await;
    let (id, host) = world.live().await;
    let path = format!("/api/meeting/{id}");
    let started = world.ask("POST", &format!("{path}/recordings/start"), Some(&host), Some(&json!({}))).await;
    assert!(started.status.is_success(), "{}", started.text);
    let mut recording = started.json()["data"].clone();
    let deliveries = format!("/api/webhooks/{}/deliveries", webhook["id"].as_str().unwrap());
    let latest = async || {
        let delivery = read(&world, &deliveries).await[0]["id"].clone();
        read(&world, &format!("{deliveries}/{}", delivery.as_str().unwrap())).await["payload"].clone()
    };

    let sent = latest().await;
    // Links, shares and levels of access depend on who asks.
    let is_personal = |field: &str| ["url", "share", "access"].iter().any(|end| field.ends_with(end));
    recording.as_object_mut().unwrap().retain(|field, _| !is_personal(field));
    // The duration depends on the clock, so copy the actual value.
    recording["duration_seconds"] = json!(sent["data"]["recording"]["duration_seconds"].as_u64().unwrap());
    let expected = json!({"meeting_id": id, "recording_id": recording["id"], "recording": recording});
    assert_eq!((&sent["type"], &sent["data"]), (&json!("recording.started"), &expected));

    let own = format!("{path}/recordings/{}", recording["id"].as_str().unwrap());
    assert!(world.ask("DELETE", &own, Some(&host), None).await.status.is_success());
    let sent = latest().await;
    let expected = json!({"meeting_id": id, "recording_id": recording["id"], "recording": null});
    assert_eq!((&sent["type"], &sent["data"]), (&json!("recording.deleted"), &expected));
}

#[tokio::test]
async fn the_creator_gets_a_mail_when_the_receiver_ends_a_webhook() {
    let world = World::new();
    let body = json!({"url": "https://app.example/hook?token=secret", "description": "<b>Timetable</b>"});
    let created = create(&world, body).await;
    world.live().await;
    let webhook = created["id"].as_str().unwrap().parse().unwrap();
    let delivery = world.directory.read_local().next_deliveries(webhook).next().unwrap().1.id;
    let (result, response_text) = (AttemptResult::Gone, String::new());
    let attempt = DeliveryAttempt { webhook, delivery, result, response_status: Some(410), response_text };
    world.directory.propose(None, Command::Webhook(WebhookCommand::Record(vec![attempt]))).await.unwrap();
    let entry = read(&world, "/api/outbox").await[0].clone();
    assert_eq!((&entry["type"], &entry["meeting_id"]), (&json!("webhook"), &Value::Null));
    let mail = &entry["mail"];
    assert_eq!((&mail["to"], &mail["subject"]), (&json!("root@example.org"), &json!("Webhook disabled: app.example")));
    let (text, html) = (mail["text"].as_str().unwrap(), mail["html"].as_str().unwrap());
    assert!(text.contains("410 Gone") && text.contains(&format!("/webhooks#{webhook}")), "{text}");
    assert!(html.contains("&lt;b&gt;Timetable") && !html.contains("<b>") && !html.contains("secret"), "{html}");
}
