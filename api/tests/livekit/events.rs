//! What other clients and webhooks learn when participants and tracks come and go.

use livekit_protocol::participant_info::State as Status;
use livekit_protocol::{DisconnectReason, LeaveRequest, TrackSource, WebhookEvent};
use plenary_api::LiveKitEvent;
use plenary_api::auth::SigningSecrets;
use plenary_directory::directory::Directory as _;
use plenary_directory::state::State;
use serde_json::json;

use super::admission::left;
use super::grants::{publishes, session_of};
use super::{Application, Client, Request, Response};
use crate::support::SECRET;
use crate::support::socket::LiveServer;

/// Waits until a client sees someone leave, and returns why.
pub(super) async fn sees_departure(client: &mut Client) -> DisconnectReason {
    let find = |message| {
        let Response::Update(update) = message else { return None };
        update.participants.iter().find(|one| one.state() == Status::Disconnected).map(|one| one.disconnect_reason())
    };
    client.until(find).await
}

pub(super) async fn add_webhook(application: &Application<'_>) {
    let body = json!({"url": "https://app.example/events", "livekit_key": application.id});
    let answer = application.server.world.ask("POST", "/api/webhooks", Some(&application.admin), Some(&body)).await;
    assert_eq!(answer.status, 201, "{}", answer.text);
}

/// The events about participants that the webhook would be sent, oldest first.
pub(super) fn events(state: &State) -> Vec<WebhookEvent> {
    let webhook = state.all_webhooks().next().unwrap();
    let (key, secrets) = (webhook.livekit_key.unwrap(), SigningSecrets::new(SECRET));
    let sent = |delivery| LiveKitEvent::new(state, delivery, key, &secrets, state.now()).unwrap();
    let all = state.deliveries_before(webhook.id, None).map(|one| serde_json::from_str(&sent(one).body).unwrap());
    let mut events: Vec<_> = all.filter(|event: &WebhookEvent| event.participant.is_some()).collect();
    events.reverse();
    events
}

/// Ends a client's media session, and waits until it is told to reconnect.
async fn fail_media(server: &LiveServer, client: &mut Client, identity: &str) {
    let session = session_of(server, "lab", identity);
    server.world.media.sessions.lock().remove(&session);
    assert_eq!(left(client).await, DisconnectReason::MediaFailure);
}

#[tokio::test]
async fn clients_on_other_nodes_and_webhooks_learn_why_someone_has_left() {
    use DisconnectReason::{ClientInitiated, ConnectionTimeout, DuplicateIdentity, ParticipantRemoved, RoomDeleted};
    let server = LiveServer::new().await;
    let second = LiveServer::with(server.world.second_node().await).await;
    let application = Application::of(&server, "campus").await;
    add_webhook(&application).await;
    let token = application.token("agent", "lab", &json!({}));
    let mut agent = super::connect(&second, "/rtc", &token).await.unwrap();
    agent.joined().await;
    let join = async |agent: &mut Client, identity: &str| {
        let (client, _) = application.join(identity, "lab", &json!({})).await;
        let has_it = |message| matches!(message, Response::Update(update) if update.participants.iter().any(|one| one.identity == identity && one.state() == Status::Active));
        agent.until(|message| has_it(message).then_some(())).await;
        client
    };
    let grants = json!({"room": "lab", "roomAdmin": true, "roomCreate": true});

    let mut ada = join(&mut agent, "ada").await;
    ada.send(Request::Leave(LeaveRequest::default())).await;
    assert_eq!(sees_departure(&mut agent).await, ClientInitiated);

    let _bob = join(&mut agent, "bob").await;
    application.call("RoomService/RemoveParticipant", &grants, &json!({"room": "lab", "identity": "bob"})).await;
    assert_eq!(sees_departure(&mut agent).await, ParticipantRemoved);

    let _replaced = join(&mut agent, "cyd").await;
    let (mut cyd, _) = application.join("cyd", "lab", &json!({})).await;
    assert_eq!(sees_departure(&mut agent).await, DuplicateIdentity);

    agent.pending().await;
    fail_media(&server, &mut cyd, "cyd").await;
    server.until(|state| events(state).iter().filter(|one| one.event == "participant_left").count() == 3).await;
    application.call("RoomService/DeleteRoom", &grants, &json!({"room": "lab"})).await;
    let departures =
        events(&server.world.directory.read_local()).into_iter().filter(|one| one.event == "participant_left");
    let reasons: Vec<_> = departures.map(|one| one.participant.unwrap().disconnect_reason()).collect();
    assert_eq!(reasons, [ClientInitiated, ParticipantRemoved, ConnectionTimeout, RoomDeleted]);
}

#[tokio::test]
async fn webhooks_report_tracks_but_not_a_reconnect() {
    let server = LiveServer::new().await;
    let application = Application::of(&server, "campus").await;
    add_webhook(&application).await;
    let token = application.sign(&json!({"sub": "ada", "metadata": "7b", "video": {"room": "lab", "roomJoin": true}}));
    let join = async || {
        let mut client = super::connect(&server, "/rtc", &token).await.unwrap();
        client.joined().await;
        assert!(publishes(&mut client, TrackSource::Microphone).await);
        client
    };
    fail_media(&server, &mut join().await, "ada").await;
    let mut ada = join().await;
    assert!(publishes(&mut ada, TrackSource::Camera).await);
    ada.send(Request::Leave(LeaveRequest::default())).await;
    server.until(|state| events(state).iter().any(|one| one.event == "participant_left")).await;

    let events = events(&server.world.directory.read_local());
    let summary = |one: &WebhookEvent| (one.event.clone(), one.track.as_ref().map(|track| track.source()));
    let (microphone, camera) = (Some(TrackSource::Microphone), Some(TrackSource::Camera));
    let expected = [
        ("participant_joined", None),
        ("track_published", microphone),
        ("track_published", camera),
        ("track_unpublished", microphone),
        ("track_unpublished", camera),
        ("participant_left", None),
    ];
    assert_eq!(
        events.iter().map(summary).collect::<Vec<_>>(),
        expected.map(|(name, source)| (name.to_owned(), source))
    );
    assert_eq!((&events[1].track, &events[2].track), (&events[3].track, &events[4].track));
    let people: Vec<_> = events.into_iter().map(|one| one.participant.unwrap()).collect();
    assert!(people.iter().all(|one| (&*one.identity, &one.sid) == ("ada", &people[0].sid)));
    assert_eq!((&*people[5].metadata, people[5].state()), ("7b", Status::Disconnected));
}
