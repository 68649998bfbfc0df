//! Tokens, tenants, and the rules of a meeting.

use axum::http::StatusCode;
use livekit_protocol::DisconnectReason;
use plenary_api::ports::media::MediaEvent;
use plenary_api::settings::Settings;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::ConsentAnswer;
use serde_json::{Value, json};
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;

use super::connection::inject;
use super::grants::session_of;
use super::{Application, Client, Request, Response, connect, now};
use crate::support::World;
use crate::support::socket::LiveServer;

pub(super) async fn left(client: &mut Client) -> DisconnectReason {
    client.until(|message| if let Response::Leave(leave) = message { Some(leave.reason()) } else { None }).await
}

#[tokio::test]
async fn only_valid_tokens_of_an_existing_key_work() {
    let server = LiveServer::new().await;
    for path in ["/rtc", "/rtc/v1", "/rtc/validate", "/agent"] {
        assert_eq!(connect(&server, path, "").await.err(), Some(404), "{path} without a key");
    }
    let [ours, foreign, revoked] = [
        Application::of(&server, "campus").await,
        Application::of(&server, "other").await,
        Application::of(&server, "campus").await,
    ];
    let path = format!("/api/livekit/keys/{}", revoked.id);
    assert_eq!(server.world.ask("DELETE", &path, Some(&foreign.admin), None).await.status, StatusCode::NOT_FOUND);
    assert_eq!(server.world.ask("DELETE", &path, Some(&ours.admin), None).await.status, StatusCode::OK);
    let token = |application: &Application<'_>, mut claims: Value| {
        claims["video"] = json!({"room": "lab", "roomJoin": true});
        claims.as_object_mut().unwrap().entry("sub").or_insert_with(|| "ada".into());
        application.sign(&claims)
    };
    let table = [
        ("valid", token(&ours, json!({})), None),
        ("expired", token(&ours, json!({"exp": now() - 120})), Some(401)),
        ("not valid yet", token(&ours, json!({"nbf": now() + 300})), Some(401)),
        ("without an end", token(&ours, json!({"exp": null})), Some(401)),
        ("without an identity", token(&ours, json!({"sub": ""})), Some(401)),
        ("signed with another key's secret", token(&foreign, json!({"iss": ours.id})), Some(401)),
        ("of a revoked key", token(&revoked, json!({})), Some(401)),
        ("of Plenary", ours.admin.clone(), Some(401)),
        ("empty", String::new(), Some(401)),
    ];
    for (what, token, refusal) in table {
        assert_eq!(connect(&server, "/rtc", &token).await.err(), refusal, "{what}");
    }
    let answer = server.world.ask("GET", "/api/meeting", Some(&token(&ours, json!({}))), None).await;
    assert_eq!(answer.status, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn null_in_a_claim_is_an_empty_value() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let video = json!({"room": "lab", "roomJoin": true, "roomAdmin": null, "hidden": null, "canPublish": null,
        "canPublishSources": null, "canUpdateOwnMetadata": null});
    let token = application.sign(&json!({"sub": "ada", "name": null, "metadata": null, "kind": null, "nbf": null,
        "attributes": {"color": "teal", "room_role": null}, "video": video,
        "roomConfig": {"metadata": null, "agents": [{"agentName": "echo", "metadata": null}]}}));
    let ada = connect(&server, "/rtc", &token).await.unwrap().joined().await.participant.unwrap();
    assert_eq!([&ada.name, &ada.attributes["color"], &ada.attributes["room_role"]], ["ada", "teal", ""]);
    assert!(ada.permission.unwrap().can_publish);
    let without_grants = application.sign(&json!({"sub": "ada", "attributes": null, "video": null}));
    assert_eq!(connect(&server, "/rtc", &without_grants).await.err(), Some(403));
}

#[tokio::test]
async fn validating_predicts_a_join_and_changes_nothing() {
    let server = LiveServer::new().await;
    let (world, application) = (&server.world, Application::of(&server, "campus_123").await);
    let _ada = application.join("ada", "lab", &json!({})).await;
    let ((locked, host), (open, _)) = (world.live().await, world.live().await);
    world.ask("PATCH", &format!("/api/meeting/{locked}"), Some(&host), Some(&json!({"locked": true}))).await;
    application
        .call("RoomService/CreateRoom", &json!({"roomCreate": true}), &json!({"name": "booth", "maxParticipants": 1}))
        .await;
    let _cyd = application.join("cyd", "booth", &json!({})).await;
    let table = [
        ("lab", json!({}), true),
        ("new", json!({"hidden": true}), true),
        (&open, json!({}), true),
        (&open, json!({"hidden": true}), false),
        (&locked, json!({}), false),
        ("booth", json!({}), false),
        ("", json!({}), false),
        ("lab", json!({"roomJoin": false}), false),
    ];
    for (room, grants, is_admitted) in table {
        let (token, before) = (application.token("bob", room, &grants), world.directory.read_local());
        let answer = world.ask("GET", &format!("/rtc/v1/validate?access_token={token}"), None, None).await;
        assert_eq!(answer.status == StatusCode::OK, is_admitted, "{room} {grants}: {}", answer.text);
        assert_eq!(world.directory.read_local().revision(), before.revision(), "{room} {grants}");
        if !is_admitted {
            assert_eq!(connect(&server, "/rtc", &token).await.err(), Some(answer.status.as_u16()), "{room} {grants}");
        }
    }
}

#[tokio::test]
async fn two_tenants_have_separate_rooms_of_the_same_name() {
    let server = LiveServer::new().await;
    let [ours, theirs] = [Application::of(&server, "campus").await, Application::of(&server, "other").await];
    let (_ada, first) = ours.join("ada", "lab", &json!({})).await;
    let (_bob, second) = theirs.join("bob", "lab", &json!({})).await;
    assert!(second.other_participants.is_empty());
    let sid = first.room.unwrap().sid;
    let (_eve, by_id) = theirs.join("eve", sid.strip_prefix("RM_").unwrap(), &json!({})).await;
    assert!(by_id.other_participants.is_empty(), "another tenant's meeting id is only a name");

    let grants = json!({"roomList": true, "roomCreate": true});
    assert_eq!(theirs.call("RoomService/DeleteRoom", &grants, &json!({"room": "lab"})).await.status, StatusCode::OK);
    let rooms = ours.call("RoomService/ListRooms", &grants, &json!({})).await.json();
    assert_eq!(rooms["rooms"].as_array().unwrap().iter().map(|room| &room["sid"]).collect::<Vec<_>>(), [&json!(sid)]);
}

#[tokio::test]
async fn the_id_of_a_room_admits_no_user_of_the_tenant() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (_ada, joined) = application.join("ada", "lab", &json!({})).await;
    let path = joined.room.unwrap().sid.replace("RM_", "/api/meeting/");
    let (world, join) = (&server.world, format!("{path}/join"));
    let eve = world.token_of("eve", "campus");
    for body in [json!({}), json!({"audience": true})] {
        assert_eq!(world.ask("POST", &join, Some(&eve), Some(&body)).await.code(), "ACCESS_DENIED");
        assert_eq!(world.ask("POST", &join, Some(&application.admin), Some(&body)).await.status, StatusCode::OK);
    }
    let preview = world.ask("GET", &format!("{path}/preview"), Some(&eve), None).await;
    assert_eq!((preview.status, &preview.json()["data"]["meeting_name"]), (StatusCode::OK, &Value::Null));
}

#[tokio::test]
async fn the_development_key_works_only_on_this_machine() {
    for is_on in [false, true] {
        let server =
            LiveServer::with(World::with(Settings { livekit_development_key: is_on, ..World::new().settings })).await;
        let (id, secret) = ("devkey".to_owned(), "secret".to_owned());
        let token =
            Application { id, secret, ..Application::of(&server, "campus").await }.token("ada", "lab", &json!({}));
        let table = [
            ("origin", "http://localhost:5173", true),
            ("origin", "https://site.example", false),
            ("host", "rebound.example", false),
            ("x-forwarded-for", "127.0.0.1", false),
            ("x-forwarded-host", "localhost", false),
            ("forwarded", "for=127.0.0.1", false),
        ];
        for (name, value, is_local) in table {
            let url = format!("{}?access_token={token}", server.url.replace("/ws", "/rtc"));
            let mut request = url.into_client_request().unwrap();
            request.headers_mut().insert(name, value.parse().unwrap());
            assert_eq!(connect_async(request).await.is_ok(), is_on && is_local, "{name}: {value}");
        }
    }
}

#[tokio::test]
async fn the_rules_of_a_meeting_apply() {
    let server = LiveServer::new().await;
    let (world, application) = (&server.world, Application::of(&server, "campus_123").await);
    let host = world.token("host");
    let ask = async |method: &str, meeting: &str, path: &str, body: Value| {
        let answer = world.ask(method, &format!("/api/meeting/{meeting}{path}"), Some(&host), Some(&body)).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    };
    let start = async |mut settings: Value| {
        settings["meeting_name"] = "Board".into();
        let meeting = world.meeting(&host, &settings).await;
        ask("POST", &meeting, "/start", json!({})).await;
        meeting
    };
    let knock = async |identity: &str, meeting: &str| {
        connect(&server, "/rtc", &application.token(identity, meeting, &json!({}))).await
    };

    assert!(knock("ada", &start(json!({"e2ee": true})).await).await.is_err());

    let small = start(json!({"max_participants": 1})).await;
    let (mut ada, _) = application.join("ada", &small, &json!({})).await;
    assert!(knock("bob", &small).await.is_err());
    let id = world.directory.read_local().roster(small.parse().unwrap()).next().unwrap().participant;
    ask("DELETE", &small, "/participants", json!({"participant_ids": [id]})).await;
    assert_eq!(left(&mut ada).await, DisconnectReason::ParticipantRemoved);
    assert_eq!(knock("ada", &small).await.err(), Some(403));
    ask("PATCH", &small, "", json!({"locked": true})).await;
    assert!(knock("bob", &small).await.is_err());

    let guarded = start(json!({"waiting_room_enabled": true})).await;
    let mut cyd = knock("cyd", &guarded).await.unwrap();
    let id = guarded.parse().unwrap();
    server.until(|state| state.waiting(id).next().is_some()).await;
    assert_eq!(world.directory.read_local().roster(id).count(), 0);
    ask("POST", &guarded, "/waiting-room/admit-all", json!({})).await;
    cyd.joined().await;

    let audit = world.ask("GET", "/api/audit", Some(&application.admin), None).await.text;
    assert!(audit.contains("livekit_key.create") && audit.contains("livekit:cyd"), "{audit}");
    assert!(!audit.contains(&application.secret));
}

#[tokio::test]
async fn consent_lasts_only_while_the_token_states_it() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let stated = json!({"plenary.recording_consent": "true", "plenary.streaming_consent": "true"});
    for (attributes, expected) in
        [(json!({}), None), (stated, Some(ConsentAnswer::Agreed)), (json!({}), Some(ConsentAnswer::Declined))]
    {
        let claims = json!({"sub": "ada", "attributes": attributes, "video": {"room": "lab", "roomJoin": true}});
        connect(&server, "/rtc", &application.sign(&claims)).await.unwrap().joined().await;
        let state = server.world.directory.read_local();
        let meeting = state.livekit_rooms().next().unwrap().0;
        assert_eq!(state.consents(meeting).next().map(|(_, consent)| consent.answer), expected);
        assert_eq!(state.consenting_to_stream(meeting).next().is_some(), expected == Some(ConsentAnswer::Agreed));
    }
}

#[tokio::test]
async fn a_session_is_resumed_on_any_node_but_only_by_its_own_identity() {
    let server = LiveServer::new().await;
    let second = LiveServer::with(server.world.second_node().await).await;
    let application = Application::of(&server, "campus").await;
    let (_ada, joined) = application.join("ada", "lab", &json!({})).await;
    inject(&server, session_of(&server, "lab", "ada"), MediaEvent::Connected);
    let sid = joined.participant.unwrap().sid;
    for (node, identity, sid, resumes) in
        [(&server, "ada", &*sid, true), (&second, "ada", &sid, true), (&server, "eve", &sid, false)]
    {
        let token = application.token(identity, "lab", &json!({}));
        let first = connect(node, &format!("/rtc?reconnect=1&sid={sid}"), &token).await.unwrap().until(Some).await;
        assert_eq!(matches!(first, Response::Reconnect(_)), resumes, "{identity}: {first:?}");
    }
}

#[tokio::test]
async fn a_client_that_has_missed_the_end_of_its_session_stays_out() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    let (grants, target) =
        (json!({"room": "lab", "roomAdmin": true, "roomCreate": true}), json!({"room": "lab", "identity": "ada"}));
    let (ada, joined) = application.join("ada", "lab", &json!({})).await;
    drop(ada);
    let (path, token) = (
        format!("/rtc?reconnect=1&sid={}", joined.participant.unwrap().sid),
        application.token("ada", "lab", &json!({})),
    );
    let resume = async || left(&mut connect(&server, &path, &token).await.unwrap()).await;
    let _newer = application.join("ada", "lab", &json!({})).await;
    assert_eq!(resume().await, DisconnectReason::DuplicateIdentity);
    application.call("RoomService/RemoveParticipant", &grants, &target).await;
    assert_eq!(resume().await, DisconnectReason::ParticipantRemoved);
    application.call("RoomService/DeleteRoom", &grants, &target).await;
    assert_eq!(resume().await, DisconnectReason::RoomDeleted);
}

#[tokio::test]
async fn restricted_tracks_stay_restricted_after_a_reconnect() {
    let server = LiveServer::new().await;
    let (mut ada, _) = Application::of(&server, "campus").await.join("ada", "lab", &json!({})).await;
    ada.send(Request::SubscriptionPermission(Default::default())).await;
    let mut messages = ada.pending().await.into_iter().rev();
    let token = messages
        .find_map(|message| if let Response::RefreshToken(token) = message { Some(token) } else { None })
        .unwrap();
    let mut again = connect(&server, "/rtc", &token).await.unwrap();
    again.joined().await;
    let state = server.world.directory.read_local();
    let record = state.connected(state.livekit_rooms().next().unwrap().0).next().unwrap();
    assert!(record.livekit().unwrap().is_restricted());
}
