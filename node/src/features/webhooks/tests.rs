//! Tests against a mock receiver, on a simulated clock.

use std::sync::atomic::{AtomicI64, AtomicUsize, Ordering};

use axum::extract::State as Shared;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use axum::{Router, serve};
use parking_lot::Mutex;
use plenary_directory::local::Local;
use plenary_directory::model::{DeliveryId, RoomId};
use plenary_directory::state::{DeliveryStatus, DisabledBy, NewMeeting, ObjectCommand};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::net::TcpListener;
use uuid::Uuid;

use super::receiver::{ID, SIGNATURE, TIMESTAMP};
use super::*;

const START: i64 = 1_900_000_000_000;
const HOUR: i64 = 3_600_000;
const KEY: [u8; 32] = [3; 32];

/// An event that has arrived.
#[derive(Debug, Clone)]
struct Arrival {
    id: DeliveryId,
    /// In milliseconds since the start.
    at: i64,
    body: serde_json::Value,
}

/// Decides the response to an event, given the number of earlier events.
type Policy = Box<dyn Fn(&Arrival, usize) -> Response + Send + Sync>;

/// An application that gets events.
struct Application {
    now: Arc<AtomicI64>,
    policy: Policy,
    requests: AtomicUsize,
    /// The events that it accepted.
    accepted: Mutex<Vec<Arrival>>,
}

async fn receive(Shared(application): Shared<Arc<Application>>, headers: HeaderMap, body: String) -> Response {
    let header = |name: &str| headers[name].to_str().expect("a text").to_owned();
    let (id, sent_at) = (header(ID), header(TIMESTAMP).parse().expect("a number"));
    let library = standardwebhooks::Webhook::from_bytes(KEY.to_vec()).expect("a key");
    let signature = library.sign(&id, sent_at, body.as_bytes()).expect("a signature");
    assert_eq!(header(SIGNATURE), signature);
    let arrival = Arrival {
        id: id.parse().expect("an id"),
        at: application.now.load(Ordering::SeqCst) - START,
        body: serde_json::from_str(&body).expect("JSON"),
    };
    let response = (application.policy)(&arrival, application.requests.fetch_add(1, Ordering::SeqCst));
    if response.status().is_success() {
        application.accepted.lock().push(arrival);
    }
    response
}

struct World {
    directory: Arc<Local>,
    now: Arc<AtomicI64>,
    application: Arc<Application>,
    port: u16,
    _server: JoinSet<()>,
}

fn secrets() -> SigningSecrets {
    SigningSecrets::new(b"the first secret")
}

fn webhook() -> WebhookId {
    WebhookId::from_uuid(Uuid::from_u128(1))
}

fn meeting(number: u128) -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u128(number))
}

impl World {
    #[expect(clippy::disallowed_methods, reason = "a test's own server")]
    async fn new(policy: impl Fn(&Arrival, usize) -> Response + Send + Sync + 'static) -> Self {
        crate::install_crypto();
        let now = Arc::new(AtomicI64::new(START));
        let application = Arc::new(Application {
            now: Arc::clone(&now),
            policy: Box::new(policy),
            requests: AtomicUsize::new(0),
            accepted: Mutex::default(),
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("it is bound").port();
        let router = Router::new().route("/events", post(receive)).with_state(Arc::clone(&application));
        let mut server = JoinSet::new();
        server.spawn(async move { serve(listener, router).await.expect("it serves") });
        Self { directory: Arc::new(Local::single(clock(&now), 1)), now, application, port, _server: server }
    }

    async fn run(&self, command: Command) {
        self.directory.propose(None, command).await.expect("agreed on");
    }

    /// Creates a webhook whose receiver has this host name.
    async fn add_webhook(&self, host: &str) {
        let webhook = Webhook {
            id: webhook(),
            tenant: "campus".parse().expect("a tenant"),
            url: format!("http://{host}:{}/events", self.port),
            description: String::new(),
            events: None,
            secrets: vec![secrets().protect_webhook(&self.directory.read_local(), webhook(), KEY)],
            created_at: Timestamp::default(),
            created_by: None,
            disabled: None,
            failures: 0,
            failing_since: None,
            is_reported: false,
            livekit_key: None,
            paused_until: Timestamp::default(),
            lost: 0,
        };
        self.run(Command::Webhook(WebhookCommand::Create(Arc::new(webhook)))).await;
    }

    async fn add_meeting(&self, number: u128) {
        let (tenant, creator) = ("campus".parse().expect("a tenant"), "ada".parse().expect("a user"));
        let room = RoomId::from_uuid(Uuid::from_u128(number));
        let new = NewMeeting::new(meeting(number), room, tenant, creator, "Standup");
        self.run(Command::CreateMeeting(Arc::new(new))).await;
    }

    fn sender(&self, private_networks: &[&str]) -> WebhookSender {
        let private_networks = private_networks.iter().map(|one| one.parse().expect("a network")).collect();
        let config = config::Webhooks { private_networks, allow_http: true, ..config::Webhooks::default() };
        WebhookSender::new(&config, Arc::clone(&self.directory) as _, secrets(), clock(&self.now))
    }

    /// Advances the clock until no event is pending or the webhook is disabled.
    async fn pass(&self, sender: &mut WebhookSender) {
        loop {
            let wait = sender.start_due().await;
            if let Some(done) = sender.running.join_next_with_id().await {
                sender.record(done).await;
                continue;
            }
            let state = self.directory.read_local();
            if state.awaited_webhooks().all(|webhook| webhook.disabled.is_some()) {
                return;
            }
            self.now.fetch_add(i64::try_from(wait.as_millis()).expect("short").max(1), Ordering::SeqCst);
        }
    }

    /// The stored events, oldest first.
    fn deliveries(&self) -> Vec<Delivery> {
        let mut all: Vec<Delivery> = self.directory.read_local().deliveries_before(webhook(), None).cloned().collect();
        all.reverse();
        all
    }
}

fn clock(now: &Arc<AtomicI64>) -> Clock {
    let now = Arc::clone(now);
    Clock::from_fn(move || Timestamp::from_millis(now.load(Ordering::SeqCst)))
}

#[tokio::test]
async fn no_event_is_lost_or_overtaken_when_a_receiver_is_down_for_an_hour() {
    const MEETINGS: u128 = 20;
    const EVENTS: usize = 20;
    let attempts_while_down = Arc::new(AtomicUsize::new(0));
    let (counted, random) = (Arc::clone(&attempts_while_down), Mutex::new(StdRng::seed_from_u64(7)));
    let world = World::new(move |arrival, _| {
        if arrival.at < HOUR {
            counted.fetch_add(1, Ordering::SeqCst);
            return StatusCode::BAD_GATEWAY.into_response();
        }
        let fails = random.lock().random_bool(0.3);
        let status = if fails { StatusCode::INTERNAL_SERVER_ERROR } else { StatusCode::NO_CONTENT };
        status.into_response()
    })
    .await;
    world.add_webhook("127.0.0.1").await;
    for number in 0..MEETINGS {
        world.add_meeting(number).await;
        world.run(Command::StartMeeting { meeting: meeting(number) }).await;
    }
    for event in 2..EVENTS {
        for number in 0..MEETINGS {
            let paused = event % 2 == 0;
            world.run(Command::PauseMeeting { meeting: meeting(number), paused }).await;
        }
    }
    world.pass(&mut world.sender(&["127.0.0.0/8"])).await;

    let accepted = world.application.accepted.lock().clone();
    for number in 0..MEETINGS {
        let of_meeting = |one: &&Arrival| one.body["data"]["meeting_id"] == meeting(number).to_string();
        let ids: Vec<DeliveryId> = accepted.iter().filter(of_meeting).map(|one| one.id).collect();
        assert!(ids.len() == EVENTS && ids.is_sorted(), "{ids:?}");
    }
    let stored = world.deliveries();
    assert!(stored.iter().all(|one| one.status == DeliveryStatus::Accepted));
    // Each meeting gets a few attempts before the receiver counts as down. After that, only one event is retried.
    let attempts = attempts_while_down.load(Ordering::SeqCst);
    assert!((5..60).contains(&attempts), "{attempts}");
    let last = accepted.last().expect("an event").at;
    assert!(last < 3 * HOUR, "all arrive soon after the receiver is back: {last}");
}

#[tokio::test]
async fn an_event_is_given_up_after_three_days() {
    let world = World::new(|_, _| (StatusCode::NOT_FOUND, "no such page").into_response()).await;
    world.add_webhook("127.0.0.1").await;
    world.add_meeting(1).await;
    world.pass(&mut world.sender(&["127.0.0.0/8"])).await;
    let given_up = world.deliveries().remove(0);
    assert_eq!(given_up.status, DeliveryStatus::Failed);
    assert_eq!((given_up.response_status, given_up.response_text.as_str()), (Some(404), "no such page"));
    let hours = (world.now.load(Ordering::SeqCst) - START) / HOUR;
    assert!((72..74).contains(&hours), "{hours}");
    assert!((100..200).contains(&given_up.attempts), "{}", given_up.attempts);
}

#[tokio::test]
async fn a_receiver_decides_when_it_is_asked_again() {
    let world = World::new(|_, before| match before {
        0 => (StatusCode::SERVICE_UNAVAILABLE, [("retry-after", "7200")]).into_response(),
        _ => StatusCode::OK.into_response(),
    })
    .await;
    world.add_webhook("127.0.0.1").await;
    world.add_meeting(1).await;
    world.add_meeting(2).await;
    world.pass(&mut world.sender(&["127.0.0.0/8"])).await;
    let times: Vec<i64> = world.application.accepted.lock().iter().map(|one| one.at).collect();
    assert_eq!(times.len(), 2);
    assert!(times.iter().any(|at| (2 * HOUR..2 * HOUR + 60_000).contains(at)), "{times:?}");
}

#[tokio::test]
async fn a_receiver_that_is_gone_gets_no_more_events() {
    let world = World::new(|_, _| StatusCode::GONE.into_response()).await;
    world.add_webhook("127.0.0.1").await;
    world.add_meeting(1).await;
    let mut sender = world.sender(&["127.0.0.0/8"]);
    world.pass(&mut sender).await;
    world.add_meeting(2).await;
    world.pass(&mut sender).await;
    assert_eq!(world.application.requests.load(Ordering::SeqCst), 1);
    let state = world.directory.read_local();
    assert_eq!(state.all_webhooks().next().expect("it exists").disabled, Some(DisabledBy::Receiver));
}

#[tokio::test]
async fn redirects_are_not_followed() {
    let world = World::new(|_, before| match before {
        0 => (StatusCode::TEMPORARY_REDIRECT, [("location", "/events")]).into_response(),
        _ => StatusCode::GONE.into_response(),
    })
    .await;
    world.add_webhook("127.0.0.1").await;
    world.add_meeting(1).await;
    let mut sender = world.sender(&["127.0.0.0/8"]);
    sender.start_due().await;
    let done = sender.running.join_next_with_id().await.expect("a request");
    sender.record(done).await;
    assert_eq!(world.application.requests.load(Ordering::SeqCst), 1);
    assert_eq!(world.deliveries()[0].response_status, Some(307));
}

#[tokio::test]
async fn nothing_is_sent_to_addresses_that_are_not_allowed() {
    for host in ["127.0.0.1", "localhost", "[::ffff:127.0.0.1]"] {
        let world = World::new(|_, _| StatusCode::OK.into_response()).await;
        world.add_webhook(host).await;
        world.add_meeting(1).await;
        let mut sender = world.sender(&[]);
        sender.start_due().await;
        let done = sender.running.join_next_with_id().await.expect("an attempt");
        sender.record(done).await;
        assert_eq!(world.application.requests.load(Ordering::SeqCst), 0, "{host}");
        let refused = world.deliveries().remove(0);
        assert!(refused.response_text.contains("not public"), "{host}: {}", refused.response_text);
    }
}

#[tokio::test]
async fn a_restored_cluster_sends_no_event_until_the_takeover() {
    let world = World::new(|_, _| StatusCode::NO_CONTENT.into_response()).await;
    world.add_webhook("127.0.0.1").await;
    world.add_meeting(1).await;
    let mut state = State::clone(&world.directory.read_local());
    state.separate("original".to_owned(), "copy".to_owned(), None);
    world.directory.restore(Arc::new(state));
    let mut sender = world.sender(&["127.0.0.0/8"]);
    sender.start_due().await;
    assert!(sender.running.is_empty());
    world.run(Command::Object(ObjectCommand::TakeOver)).await;
    world.pass(&mut sender).await;
    assert_eq!(world.application.accepted.lock().len(), 1);
}
