//! Signalling over real sockets on the loopback interface, with a fake media plane.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use crate::support::World;
use crate::support::socket::{DEADLINE, LiveServer};
use axum::http::StatusCode;
use plenary_api::auth::Grant;
use plenary_api::ports::media::{MediaCommand, MediaEvent};
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{MeetingId, ParticipantId, ParticipantStatus, Source, Timestamp};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

#[tokio::test]
async fn participants_see_each_other_join_publish_and_leave() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, joined) = open.joined(&meeting, "host").await;
    assert_eq!(joined["roster"].as_array().unwrap().len(), 1);
    assert_eq!((&joined["pool"], &joined["node"]), (&json!({"audio": 3, "video": 4}), &json!(1)));

    let (mut bob, joined) = open.joined(&meeting, "bob").await;
    assert_eq!(joined["roster"].as_array().unwrap().len(), 2);
    let bob_id = joined["participant"].as_str().unwrap().to_owned();
    let change = |frame: &Value| frame["changes"][0].clone();
    assert_eq!(change(&ada.push("roster").await)["member"]["name"], "bob");

    let published = bob.ask(json!({"type": "publish", "tracks": [{"source": "camera"}]})).await;
    assert_eq!(published["type"], "ok");
    let tracks = change(&ada.push("roster").await)["member"]["tracks"].clone();
    assert_eq!(tracks, json!([{"source": "camera", "muted": false}]));

    assert_eq!(bob.ask(json!({"type": "leave"})).await["type"], "ok");
    assert_eq!(bob.push("closed").await["code"], "left");
    assert_eq!(bob.frame().await, None);
    assert_eq!(change(&ada.push("roster").await), json!({"change": "left", "id": bob_id}));
}

#[tokio::test]
async fn disconnecting_right_after_leave_counts_as_leaving() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    // The server may notice the lost connection while it is still sending.
    for number in 0..50 {
        let (mut bob, joined) = open.joined(&meeting, &format!("bob-{number}")).await;
        assert_eq!(bob.ask(json!({"type": "leave"})).await["type"], "ok");
        drop(bob);
        // One frame can have several changes.
        let ends = |change: &&Value| change["member"]["reconnecting"] != false;
        let end = |frame: &Value| frame["changes"].as_array().and_then(|changes| changes.iter().find(ends).cloned());
        let frame = ada.until("the end", |frame| end(frame).is_some()).await;
        assert_eq!(end(&frame), Some(json!({"change": "left", "id": joined["participant"]})), "number {number}");
    }
}

#[tokio::test]
async fn the_rest_api_can_be_used_over_signalling() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let (mut bob, joined) = open.joined(&meeting, "bob").await;
    let chat = |text: &str| json!({"type": "rest", "method": "post", "path": "chat", "body": {"message": text}});
    let requests = ["one", "two", "three"].map(chat);
    let mut last = 0;
    for request in requests {
        last = bob.send(request).await;
    }
    assert_eq!(bob.reply(last).await["status"], 201);
    for text in ["one", "two", "three"] {
        assert_eq!(ada.push("message").await["message"], text);
    }
    let mut again = chat("four");
    again["idempotency_key"] = "a1".into();
    let sent = [bob.ask(again.clone()).await, bob.ask(again).await];
    assert_eq!(sent[0]["body"]["data"]["id"], sent[1]["body"]["data"]["id"], "{sent:?}");
    let read = bob.ask(json!({"type": "rest", "path": format!("/api/meeting/{meeting}/chat?limit=2")})).await;
    assert_eq!(read["body"]["data"]["messages"].as_array().unwrap().len(), 2, "{read}");

    let me = joined["participant"].as_str().unwrap();
    let role = json!({"type": "rest", "method": "PATCH", "path": format!("participants/{me}/role"), "body": {"new_role": "host"}});
    let refused = bob.ask(role.clone()).await;
    assert_eq!(refused["body"]["success"], false, "{refused}");
    assert_eq!(ada.ask(role).await["status"], 200, "a host needs no other token");
    let wrong = bob.ask(json!({"type": "rest", "method": "FETCH", "path": "chat"})).await;
    assert_eq!((&wrong["status"], &wrong["body"]["errors"][0]["path"]), (&json!(400), &json!("method")), "{wrong}");
    let unknown = bob.ask(json!({"type": "rest", "path": "../other meeting"})).await;
    assert_eq!((&unknown["status"], &unknown["body"]["code"]), (&json!(404), &json!("NOT_FOUND")), "{unknown}");
}

#[tokio::test]
async fn hands_attributes_and_reactions_reach_everybody() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let (mut bob, joined) = open.joined(&meeting, "bob").await;
    let bob_id = &joined["participant"];
    ada.push("roster").await;

    assert_eq!(bob.ask(json!({"type": "hand", "raised": true})).await["type"], "ok");
    let member = ada.push("roster").await["changes"][0]["member"].clone();
    assert_eq!(&member["id"], bob_id);
    let path = format!("/api/meeting/{meeting}/hands");
    let host = open.world.token("host");
    let hands = open.world.ask("GET", &path, Some(&host), None).await.json();
    let raised = json!([{"participant_id": bob_id, "name": "bob", "raised_at": member["hand_raised_at"]}]);
    assert_eq!(hands["data"]["hands"], raised);

    let lowered = open.world.ask("DELETE", &path, Some(&host), None).await.json();
    assert_eq!((&lowered["message"], &lowered["data"]["hands"]), (&json!("1 hand lowered"), &json!([])));
    assert_eq!(ada.push("roster").await["changes"][0]["member"]["hand_raised_at"], Value::Null);

    assert_eq!(bob.ask(json!({"type": "attributes", "attributes": {"seat": "12"}})).await["type"], "ok");
    assert_eq!(ada.push("roster").await["changes"][0]["member"]["attributes"], json!({"seat": "12"}));

    let refused = bob.ask(json!({"type": "react", "reaction": "<b>"})).await;
    assert_eq!(refused["errors"][0]["path"], "reaction");
    assert_eq!(bob.ask(json!({"type": "react", "reaction": "👏"})).await["type"], "ok");
    let reactions = ada.push("reactions").await["reactions"].clone();
    assert_eq!(reactions, json!([{"reaction": "👏", "count": 1, "participant": bob_id}]));
}

#[tokio::test]
async fn everybody_learns_who_is_in_the_spotlight() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let (mut bob, joined) = open.joined(&meeting, "bob").await;
    let bob_id = &joined["participant"];
    ada.push("roster").await;

    let host = open.world.token("host");
    let path = format!("/api/meeting/{meeting}/participants/{}/spotlight", bob_id.as_str().unwrap());
    let shown = open.world.ask("PUT", &path, Some(&host), None).await.json()["data"]["spotlights"].clone();
    for client in [&mut ada, &mut bob] {
        let member = client.push("roster").await["changes"][0]["member"].clone();
        let expected = json!([{"participant_id": bob_id, "name": "bob", "spotlighted_at": member["spotlighted_at"]}]);
        assert_eq!((&member["id"], &shown), (bob_id, &expected));
    }
    let (_cyd, joined) = open.joined(&meeting, "cyd").await;
    let roster = joined["roster"].as_array().unwrap();
    assert!(roster.iter().any(|member| member["spotlighted_at"] == shown[0]["spotlighted_at"]), "{roster:?}");

    let ended = open.world.ask("DELETE", &format!("/api/meeting/{meeting}/spotlights"), Some(&host), None).await.json();
    assert_eq!((&ended["message"], &ended["data"]["spotlights"]), (&json!("1 spotlight ended"), &json!([])));
    let is_over = |change: &Value| change["member"]["id"] == *bob_id && change["member"]["spotlighted_at"].is_null();
    let tells = |frame: &Value| frame["changes"].as_array().is_some_and(|changes| changes.iter().any(is_over));
    bob.until("the end of the spotlight", tells).await;
}

#[tokio::test]
async fn rejoining_with_a_refreshed_token_keeps_the_participant() {
    let open = LiveServer::new().await;
    let meeting =
        open.world.meeting(&open.world.token("host"), &json!({"meeting_name": "M", "guests_allowed": true})).await;
    open.joined(&meeting, "host").await;
    let path = format!("/api/meeting/{meeting}/join");
    let joined = open.world.ask("POST", &path, None, Some(&json!({"participant_name": "Guest"}))).await.json();
    let mut token = joined["data"]["access_token"].clone();
    for _ in 0..2 {
        let mut guest = open.connect().await;
        let reply = guest.ask(json!({"type": "join", "token": token, "meeting": meeting})).await;
        assert_eq!(reply["participant"], joined["data"]["participant_id"]);
        token = guest.push("token").await["access_token"].clone();
    }
}

#[tokio::test]
async fn hosts_see_the_waiting_room_and_admit_or_deny() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let host = world.token("host");
    let meeting = world.meeting(&host, &json!({"meeting_name": "M", "require_host_approval": true})).await;
    let room = format!("/api/meeting/{meeting}/waiting-room");
    let (mut ada, _) = open.joined(&meeting, "host").await;
    world
        .ask(
            "POST",
            &format!("/api/meeting/{meeting}/participants"),
            Some(&host),
            Some(&json!({"participants": ["bob", "cyd"]})),
        )
        .await;
    let mut waits = Vec::new();
    for user in ["bob", "cyd"] {
        let token = world.room_token(&meeting, user).await;
        let mut client = open.connect().await;
        client.send(json!({"type": "join", "token": token, "meeting": meeting})).await;
        assert_eq!(client.push("waiting").await["for"], "host");
        waits.push(client);
    }
    let told = ada
        .until("both in the waiting room", |frame| frame["people"].as_array().is_some_and(|people| people.len() == 2))
        .await;
    let decide = async |what: &str, who: usize| {
        let body = json!({"participant_ids": [told["people"][who]["id"]]});
        world.ask("POST", &format!("{room}/{what}"), Some(&host), Some(&body)).await
    };
    assert_eq!(decide("admit", 0).await.json()["message"], "1 participants admitted");
    assert_eq!(waits[0].until("bob's reply", |frame| frame["re"] == 1).await["type"], "joined");
    assert_eq!(decide("deny", 1).await.status, StatusCode::OK);
    assert_eq!(waits[1].until("cyd's reply", |frame| frame["re"] == 1).await["code"], "ACCESS_DENIED");
    ada.until("an empty waiting room", |frame| frame["type"] == "waiting_room" && frame["people"] == json!([])).await;
}

#[tokio::test]
async fn early_clients_join_at_the_start_unless_they_disconnect() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let host = world.token("host");
    let meeting = world.meeting(&host, &json!({"meeting_name": "M", "participants": ["bob"]})).await;
    let join = async |user: &str| {
        let token = world.room_token(&meeting, user).await;
        let mut client = open.connect().await;
        client.send(json!({"type": "join", "token": token, "meeting": meeting})).await;
        assert_eq!(client.push("waiting").await["for"], "start");
        client
    };
    let mut bob = join("bob").await;
    world.ask("POST", &format!("/api/meeting/{meeting}/start"), Some(&host), None).await;
    assert_eq!(bob.until("a reply", |frame| frame["re"] == 1).await["type"], "joined");

    let approved = json!({"require_host_approval": true, "participants": ["bob", "cyd"]});
    world.ask("PATCH", &format!("/api/meeting/{meeting}"), Some(&host), Some(&approved)).await;
    let token = world.room_token(&meeting, "cyd").await;
    let mut cyd = open.connect().await;
    cyd.send(json!({"type": "join", "token": token, "meeting": meeting})).await;
    cyd.push("waiting").await;
    let id: MeetingId = meeting.parse().unwrap();
    assert_eq!(open.world.directory.read_local().waiting(id).count(), 1);
    drop(cyd);
    open.until(|state| state.waiting(id).next().is_none()).await;
}

#[tokio::test]
async fn closing_the_connection_leaves_the_meeting_and_ends_media() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (bob, joined) = open.joined(&meeting, "bob").await;
    let id = joined["participant"].as_str().unwrap().parse().unwrap();
    drop(bob);
    let meeting: MeetingId = meeting.parse().unwrap();
    open.until(|state| state.participant(meeting, id).unwrap().status == ParticipantStatus::Left).await;
    let commands = open.world.media.commands.lock();
    assert!(commands.iter().any(|(_, command)| matches!(command, MediaCommand::Close)));
}

#[tokio::test]
async fn an_offer_gets_an_answer_and_media_events_become_pushes() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, joined) = open.joined(&meeting, "host").await;
    let offer = |sdp: &str| json!({"type": "offer", "sdp": sdp, "tracks": [], "slots": ["0"]});
    assert_eq!(ada.ask(offer("v=0")).await["sdp"], "v=0 answer");
    let malformed = ada.ask(offer("nonsense")).await;
    assert_eq!((&malformed["code"], &malformed["errors"][0]["path"]), (&json!("MALFORMED_SDP"), &json!("sdp")));
    let session = joined["session"].as_str().unwrap().parse().unwrap();
    let media = open.world.media.sessions.lock().get(&session).unwrap().clone();
    media.send(MediaEvent::Connected).await.unwrap();
    media.send(MediaEvent::Pool { audio: 3, video: 9 }).await.unwrap();
    let bob = ParticipantId::from_uuid(uuid::Uuid::from_u128(1));
    let camera = (bob, Source::Camera, "H265".to_owned());
    media.send(MediaEvent::Unsupported(vec![camera])).await.unwrap();
    ada.push("media_connected").await;
    assert_eq!(ada.push("pool").await["size"], json!({"audio": 3, "video": 9}));
    let unsupported = ada.push("unsupported").await["tracks"].clone();
    assert_eq!(unsupported, json!([{"participant": bob.to_string(), "source": "camera", "codec": "H265"}]));
}

#[tokio::test]
async fn turn_credentials_are_renewed_after_half_a_day() {
    let later = Arc::new(AtomicI64::new(0));
    let mut world = World::new();
    let hours = Arc::clone(&later);
    let hour = 3_600_000;
    let time = move || Timestamp::from_millis(Clock::system().now().millis() + hours.load(Ordering::SeqCst) * hour);
    world.services.clock = Clock::from_fn(time);
    let open = LiveServer::with(world).await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, joined) = open.joined(&meeting, "host").await;
    let expiry = |servers: &Value| {
        let name = servers[0]["username"].as_str().unwrap();
        let (expiry, whom) = name.split_once(':').unwrap();
        assert_eq!(whom, joined["participant"]);
        expiry.parse::<i64>().unwrap()
    };
    later.store(11, Ordering::SeqCst);
    let ping = ada.send(json!({"type": "ping"})).await;
    let next = ada.until("a reply and no push", |frame| frame["re"] == ping || frame["type"] == "ice_servers").await;
    assert_eq!(next["type"], "ok");
    later.store(13, Ordering::SeqCst);
    ada.send(json!({"type": "ping"})).await;
    let renewed = ada.push("ice_servers").await;
    assert!(expiry(&renewed["ice_servers"]) >= expiry(&joined["ice_servers"]) + 13 * 3_600, "{renewed}");
}

#[tokio::test]
async fn a_guest_uses_the_api_with_a_room_token() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let host = world.token("host");
    let invited = json!({"meeting_name": "M", "guests_allowed": true, "participants": ["carol@example.org"]});
    let meeting = world.meeting(&host, &invited).await;
    let (mut ada, joined) = open.joined(&meeting, "host").await;
    let path = format!("/api/meeting/{meeting}");
    let come = async |wish: Value| {
        let joined = world.ask("POST", &format!("{path}/join"), None, Some(&wish)).await.json();
        let text = |name: &str| joined["data"][name].as_str().unwrap().to_owned();
        let mut client = open.connect().await;
        let token = text("access_token");
        assert_eq!(client.ask(json!({"type": "join", "token": token, "meeting": meeting})).await["type"], "joined");
        (client, text("participant_id"), token)
    };
    let (_eve, eve_id, eve) = come(json!({"participant_name": "Eve"})).await;
    let (_dan, _, dan) = come(json!({"participant_name": "Dan", "audience": true})).await;
    let ask = async |who: &str, method: &str, what: &str, body: Option<Value>| {
        world.ask(method, &format!("{path}{what}"), Some(who), body.as_ref()).await
    };

    let sent = ask(&eve, "POST", "/chat", Some(json!({"message": "hello"}))).await;
    assert_eq!(sent.status, StatusCode::CREATED, "{}", sent.text);
    let heard = ada.push("message").await;
    assert_eq!([&heard["participant_id"], &heard["participant_name"]], [&json!(eve_id), &json!("Eve")]);
    let private = json!({"message": "for Eve", "to": eve_id});
    assert_eq!(ask(&host, "POST", "/chat", Some(private)).await.status, StatusCode::CREATED);
    for (who, messages) in [(&eve, 2), (&dan, 1)] {
        assert_eq!(ask(who, "GET", "/chat", None).await.json()["data"]["total_messages"], messages);
    }
    let refused = ask(&dan, "POST", "/chat", Some(json!({"message": "hello"}))).await;
    assert_eq!((refused.status, refused.text.contains("audience")), (StatusCode::FORBIDDEN, true), "{}", refused.text);

    let people = ask(&eve, "GET", "/participants", None).await;
    assert_eq!(
        people.json()["data"]["participants"].as_array().unwrap().len(),
        2,
        "only people who have joined: {}",
        people.text
    );
    assert!(!people.text.contains("example.org") && people.text.contains("host"), "{}", people.text);
    let own = format!("/participants/{eve_id}");
    assert_eq!(ask(&eve, "PATCH", &own, Some(json!({"name": "Eva"}))).await.json()["data"]["name"], "Eva");
    let other = format!("/participants/{}", joined["participant"].as_str().unwrap());
    assert_eq!(ask(&eve, "PATCH", &other, Some(json!({"name": "A"}))).await.status, StatusCode::FORBIDDEN);
    assert_eq!(ask(&eve, "GET", "", None).await.status, StatusCode::UNAUTHORIZED);

    let elsewhere = world.meeting(&host, &json!({"meeting_name": "Other", "guests_allowed": true})).await;
    let other = world.ask("GET", &format!("/api/meeting/{elsewhere}/chat"), Some(&eve), None).await;
    assert_eq!(other.status, StatusCode::NOT_FOUND);
    assert_eq!(ask(&eve, "POST", "/leave", None).await.json()["data"]["participant_id"], eve_id);
    assert_eq!(ask(&eve, "POST", "/chat", Some(json!({"message": "bye"}))).await.code(), "NOT_CONNECTED");
}

#[tokio::test]
async fn a_client_without_media_is_a_full_participant() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let (mut bot, joined) = open.joined(&meeting, "bob").await;
    let path = format!("/api/meeting/{meeting}");
    let watch = json!({"participant_name": "Eve", "audience": true});
    let place = open.world.ask("POST", &format!("{path}/join"), Some(&open.world.token("eve")), Some(&watch)).await;
    let mut eve = open.connect().await;
    let token = place.json()["data"]["access_token"].clone();
    eve.ask(json!({"type": "join", "token": token, "meeting": meeting})).await;
    // Pings are sent every 15 s. After the second one, all timers that start with a connection have expired.
    for client in [&mut bot, &mut eve] {
        client.pings(2).await;
    }
    let id: MeetingId = meeting.parse().unwrap();
    assert_eq!(
        (open.world.directory.read_local().connected_count(id), open.world.directory.read_local().audience(id)),
        (2, 1)
    );
    ada.ask(json!({"type": "publish", "tracks": [{"source": "microphone"}]})).await;
    for client in [&mut bot, &mut eve] {
        let track = |frame: &Value| frame["changes"][0]["member"]["tracks"][0]["source"] == "microphone";
        client.until("what happens", track).await;
    }
    assert_eq!(ada.ask(json!({"type": "ping"})).await["type"], "ok");
    assert!(joined["participant"].is_string());
}

#[tokio::test]
async fn every_connection_ends_with_a_close_frame() {
    let mut open = LiveServer::new().await;
    let (meeting, host) = open.world.live().await;
    assert_eq!(open.connect().await.close(3000).await, Some((3000, String::new())), "before a join");
    assert_eq!(open.joined(&meeting, "bob").await.0.close(1000).await, Some((1000, String::new())), "after it");
    let said = |code: u16, reason: &str| Some((code, reason.to_owned()));

    let (mut bob, _) = open.joined(&meeting, "bob").await;
    bob.send(json!({"type": "leave"})).await;
    assert_eq!(bob.closed().await, said(1000, "left"));

    let mut large = open.connect().await;
    large.send_text("x".repeat(300_000)).await;
    assert_eq!(large.closed().await, said(1009, "MESSAGE_TOO_LARGE"));
    // A frame header that announces 17 MiB, an unknown opcode, and invalid UTF-8.
    let huge = [&[0x81, 0xff][..], &(17_u64 << 20).to_be_bytes(), &[0; 4]].concat();
    let faults = [(huge, 1009), (vec![0x83, 0x80, 0, 0, 0, 0], 1002), (vec![0x81, 0x81, 0, 0, 0, 0, 0xff], 1007)];
    for (bytes, code) in faults {
        let mut client = open.connect().await;
        client.send_bytes(&bytes).await;
        assert_eq!(client.closed().await.map(|(code, _)| code), Some(code), "{bytes:?}");
    }

    let (mut first, _) = open.joined(&meeting, "host").await;
    let (mut second, _) = open.joined(&meeting, "host").await;
    assert_eq!(first.closed().await, said(1000, "session_replaced"));
    open.world.ask("POST", &format!("/api/meeting/{meeting}/end"), Some(&host), None).await;
    assert_eq!(second.closed().await, said(1000, "meeting_ended"));

    let mut idle = open.connect().await;
    open.stop.cancel();
    assert_eq!(idle.closed().await, said(1001, "shutting_down"));
    let ended = timeout(DEADLINE, open.tasks.join_next()).await.unwrap();
    ended.unwrap().unwrap();
}

#[tokio::test]
async fn errors_name_the_field_and_do_not_affect_others() {
    let open = LiveServer::new().await;
    let world = &open.world;
    let (meeting, host) = world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let place = world.room_token(&meeting, "bob").await;
    let other = world.meeting(&host, &json!({"meeting_name": "Other"})).await;
    let grant = world.tokens.verify_room(&place).unwrap();
    let past = Timestamp::from_millis(Clock::system().now().millis() - 3_600_000);
    let expired = world.tokens.issue_room(&grant, past).unwrap();
    let nowhere: MeetingId = "meeting_00000000000000000000000000000001".parse().unwrap();
    let unknown = world.tokens.issue_room(&Grant { meeting: nowhere, ..grant }, Clock::system().now()).unwrap();
    let table = [
        (json!({"type": "join", "meeting": meeting}), "INVALID_TOKEN", "token"),
        (json!({"type": "join", "meeting": meeting, "token": "junk"}), "INVALID_TOKEN", "token"),
        (json!({"type": "join", "meeting": meeting, "token": expired}), "TOKEN_EXPIRED", "token"),
        (json!({"type": "join", "meeting": other, "token": place}), "TOKEN_MEETING_MISMATCH", "token"),
        (json!({"type": "join", "meeting": nowhere, "token": unknown}), "MEETING_NOT_FOUND", "meeting"),
        (json!({"type": "dance"}), "UNKNOWN_TYPE", "type"),
        (json!({"type": "leave"}), "NOT_JOINED", "join"),
    ];
    let mut stranger = open.connect().await;
    for (request, code, word) in table {
        let refused = stranger.ask(request).await;
        assert_eq!(refused["code"], code, "{refused}");
        assert!(refused["message"].as_str().unwrap().contains(word), "{refused}");
    }
    stranger.send_text("{\"v\":1,".to_owned()).await;
    assert_eq!(stranger.until("an error", |frame| frame["re"] == 0).await["code"], "MALFORMED_MESSAGE");
    assert_eq!(ada.ask(json!({"type": "ping"})).await["type"], "ok");
}

#[tokio::test]
async fn a_ten_mebibyte_message_gets_an_error_before_the_connection_closes() {
    let open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    let mut stranger = open.connect().await;
    stranger.send_text("x".repeat(10 * 1024 * 1024)).await;
    let refused = stranger.until("an error", |frame| frame["re"] == 0).await;
    assert_eq!(refused["code"], "MESSAGE_TOO_LARGE");
    assert!(refused["message"].as_str().unwrap().contains("262144"), "{refused}");
    stranger.push("closed").await;
    assert_eq!(stranger.frame().await, None);
    assert_eq!(ada.ask(json!({"type": "ping"})).await["type"], "ok");
}

#[tokio::test]
async fn the_end_of_the_meeting_or_a_second_session_closes_the_first() {
    let open = LiveServer::new().await;
    let (meeting, host) = open.world.live().await;
    let (mut first, _) = open.joined(&meeting, "host").await;
    let (mut second, _) = open.joined(&meeting, "host").await;
    assert_eq!(first.push("closed").await["code"], "session_replaced");
    let ended = open.world.ask("POST", &format!("/api/meeting/{meeting}/end"), Some(&host), None).await;
    assert_eq!(ended.status, StatusCode::OK);
    assert_eq!(second.push("meeting").await["state"], "ended");
    assert_eq!(second.push("closed").await["code"], "meeting_ended");
}

#[tokio::test]
async fn a_viewer_is_disconnected_when_their_user_is_removed() {
    let open = LiveServer::new().await;
    let (meeting, host) = open.world.live().await;
    let people = format!("/api/meeting/{meeting}/participants");
    let token = |joined: Value| joined["data"]["access_token"].as_str().expect("a room token").to_owned();
    let mut tokens = Vec::new();
    for user in ["bob", "eve"] {
        let join = format!("/api/meeting/{meeting}/join");
        let wish = json!({"participant_name": user, "audience": true});
        tokens.push(token(open.world.ask("POST", &join, Some(&open.world.token(user)), Some(&wish)).await.json()));
    }
    let watch = async |token: &str| {
        let mut client = open.connect().await;
        let joined = client.ask(json!({"type": "join", "token": token, "meeting": meeting})).await;
        (client, joined)
    };
    let (mut bob, _) = watch(&tokens[0]).await;
    let (mut eve, _) = watch(&tokens[1]).await;
    // Bob joins as a participant too, so that the host can remove him.
    let (_bob_himself, _) = open.joined(&meeting, "bob").await;
    let removed = open.world.ask("DELETE", &people, Some(&host), Some(&json!({"participant_ids": ["bob"]}))).await;
    assert_eq!(removed.status, StatusCode::OK, "{}", removed.text);
    assert_eq!(bob.push("closed").await["code"], "removed");
    assert_eq!(watch(&tokens[0]).await.1["code"], "ACCESS_DENIED");
    assert_eq!(eve.ask(json!({"type": "ping"})).await["type"], "ok", "her own session is not affected");
}

#[tokio::test]
async fn a_stopping_node_notifies_clients() {
    let mut open = LiveServer::new().await;
    let (meeting, _) = open.world.live().await;
    let (mut ada, _) = open.joined(&meeting, "host").await;
    open.stop.cancel();
    let closed = ada.push("closed").await;
    assert_eq!((&closed["code"], &closed["rejoin"]), (&json!("shutting_down"), &json!(true)));
    let ended = timeout(DEADLINE, open.tasks.join_next()).await.unwrap();
    ended.unwrap().unwrap();
}

#[tokio::test]
async fn forged_tokens_can_not_open_a_session() {
    let open = LiveServer::new().await;
    let (meeting, host) = open.world.live().await;
    let place = open.world.room_token(&meeting, "bob").await;
    let payload = place.split('.').nth(1).expect("a payload");
    let claims = base64::Engine::decode(&base64::engine::general_purpose::URL_SAFE_NO_PAD, payload).expect("base64");
    let claims: Value = serde_json::from_slice(&claims).expect("claims");
    let mut bad = crate::support::forged::forged(&claims, "participant");
    let chat = format!("/api/meeting/{meeting}/chat");
    for (why, token) in &bad {
        let refused = open.world.ask("GET", &chat, Some(token), None).await;
        assert_eq!(refused.status, StatusCode::UNAUTHORIZED, "{why}: {}", refused.text);
    }
    let read = open.world.ask("GET", &chat, Some(&crate::support::forged::good(&claims)), None).await;
    assert_eq!(read.status, StatusCode::OK, "the original token is valid: {}", read.text);
    bad.push(("a user token".to_owned(), host));
    assert!(bad.len() >= 60, "{}", bad.len());
    let mut client = open.connect().await;
    for (why, token) in bad {
        let reply = client.ask(json!({"type": "join", "token": token, "meeting": meeting})).await;
        assert!(matches!(reply["code"].as_str(), Some("INVALID_TOKEN" | "TOKEN_EXPIRED")), "{why}: {reply}");
    }
    let good = crate::support::forged::good(&claims);
    let reply = client.ask(json!({"type": "join", "token": good, "meeting": meeting})).await;
    assert_eq!(reply["type"], "joined", "the original token is valid: {reply}");
}

#[tokio::test]
async fn incomplete_requests_time_out_without_affecting_others() {
    let mut world = World::new();
    world.settings.next_request_within = Duration::from_millis(300);
    let open = LiveServer::with(world).await;
    let address = open.url.trim_start_matches("ws://").trim_end_matches("/ws").to_owned();
    let mut slow = Vec::new();
    let body =
        "POST /api/meeting HTTP/1.1\r\nhost: here\r\ncontent-type: application/json\r\ncontent-length: 9\r\n\r\n{";
    for sent in ["", "P", "GET / HTTP/1.1\r\nhost: here\r\nx-slow: ", body] {
        for _ in 0..50 {
            let mut stream = TcpStream::connect(&address).await.unwrap();
            stream.write_all(sent.as_bytes()).await.unwrap();
            slow.push((sent, stream));
        }
    }
    let (meeting, _) = open.world.live().await;
    open.joined(&meeting, "host").await;
    for (sent, mut stream) in slow {
        let closed = timeout(DEADLINE, stream.read_to_end(&mut Vec::new())).await;
        assert!(closed.is_ok(), "the connection is still open after {sent:?}");
    }
}
