//! Applications get all meeting events in order, even when their receiver fails and the sending node is killed.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use futures_util::future::try_join_all;
use parking_lot::Mutex;
use plenary_tests::{Cluster, Rest, say, until, until_within};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use standardwebhooks::Webhook;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

/// Allows a webhook receiver on this machine, and shortens retry delays from hours to seconds.
const SETTINGS: &str = "[webhooks]\nprivate_networks = [\"127.0.0.0/8\"]\nallow_http = true\nretry_ms = 20\n";

const MEETINGS: usize = 20;
const EVENTS_PER_MEETING: usize = 100;

/// The deadline for delivering all events, long enough for a busy machine.
const DEADLINE: Duration = Duration::from_mins(4);

/// An application that gets events.
struct Application {
    /// The specification's reference library, initialised with the secret.
    library: OnceLock<Webhook>,
    is_down: AtomicBool,
    /// Decides which requests fail.
    random: Mutex<StdRng>,
    invalid: AtomicUsize,
    /// The ids and bodies of accepted events. An event may be delivered more than once.
    accepted: Mutex<Vec<(String, Value)>>,
}

async fn receive(State(application): State<Arc<Application>>, headers: HeaderMap, body: Bytes) -> StatusCode {
    if application.is_down.load(Ordering::SeqCst) {
        return StatusCode::SERVICE_UNAVAILABLE;
    }
    if application.random.lock().random_bool(0.3) {
        return StatusCode::INTERNAL_SERVER_ERROR;
    }
    let verified = application.library.get().is_some_and(|library| library.verify(&body, &headers).is_ok());
    let id = headers.get("webhook-id").and_then(|id| id.to_str().ok()).map(ToOwned::to_owned);
    let (Some(id), Ok(event), true) = (id, serde_json::from_slice(&body), verified) else {
        application.invalid.fetch_add(1, Ordering::SeqCst);
        return StatusCode::BAD_REQUEST;
    };
    application.accepted.lock().push((id, event));
    StatusCode::NO_CONTENT
}

impl Application {
    /// Starts the application's HTTP server, which stops when the returned task is dropped.
    #[expect(clippy::disallowed_methods, reason = "a test's own server")]
    async fn start() -> Result<(Arc<Self>, SocketAddr, JoinSet<std::io::Result<()>>)> {
        let application = Arc::new(Self {
            library: OnceLock::new(),
            is_down: AtomicBool::new(false),
            random: Mutex::new(StdRng::seed_from_u64(1)),
            invalid: AtomicUsize::new(0),
            accepted: Mutex::default(),
        });
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let router = Router::new().route("/", post(receive)).with_state(Arc::clone(&application));
        let mut server = JoinSet::new();
        server.spawn(async move { axum::serve(listener, router).await });
        Ok((application, address, server))
    }

    /// Uses the secret in this response from now on.
    fn learn_secret(&self, response: &Value) -> Result<()> {
        let secret = response["data"]["secret"].as_str().context("a secret")?;
        ensure!(self.library.set(Webhook::new(secret)?).is_ok(), "the secret is known");
        Ok(())
    }

    /// The types of the events of each meeting, in the order of their first arrival.
    fn events(&self) -> BTreeMap<String, Vec<String>> {
        let (mut known, mut events) = (BTreeSet::new(), BTreeMap::<String, Vec<String>>::new());
        for (id, event) in self.accepted.lock().iter() {
            if known.insert(id.clone()) {
                let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
                events.entry(text(&event["data"]["meeting_id"])).or_default().push(text(&event["type"]));
            }
        }
        events
    }
}

async fn admin(cluster: &Cluster, number: usize) -> Result<Rest> {
    let token = cluster.node(1).command(&["token", "user", "--user", "root", "--type", "admin"]).await?;
    Ok(cluster.node(number).rest()?.with_token(token))
}

/// Alternately pauses and resumes each meeting, with `times` requests per meeting.
async fn cause_events(clients: &[Rest], meetings: &[String], times: usize) -> Result<()> {
    let cause = async |(place, meeting): (usize, &String)| {
        for number in 0..times {
            let action = if number % 2 == 0 { "pause" } else { "resume" };
            let client = &clients[(place + number) % clients.len()];
            client.post(&format!("/api/meeting/{meeting}/{action}"), json!({})).await?.success()?;
        }
        anyhow::Ok(())
    };
    try_join_all(meetings.iter().enumerate().map(cause)).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn no_event_is_lost_when_the_receiver_fails_and_the_leader_is_killed() -> Result<()> {
    let mut cluster = Cluster::start_with(3, 1, SETTINGS).await?;
    let (application, address, _server) = Application::start().await?;
    let created = admin(&cluster, 2).await?.post("/api/webhooks", json!({"url": format!("http://{address}/")})).await?;
    application.learn_secret(&created.success()?)?;

    application.is_down.store(true, Ordering::SeqCst);
    let mut meetings = Vec::new();
    for _ in 0..MEETINGS {
        meetings.push(cluster.create_live_meeting().await?.id);
    }
    let clients = (1..=3).map(|number| cluster.host(number)).collect::<Result<Vec<Rest>>>()?;
    // Each meeting has already produced two events.
    cause_events(&clients, &meetings, EVENTS_PER_MEETING / 2 - 2).await?;
    ensure!(application.events().is_empty(), "the application is down");
    application.is_down.store(false, Ordering::SeqCst);

    let number_of_events = || application.events().values().map(Vec::len).sum::<usize>();
    until_within(DEADLINE, "events arrive", async || Ok((number_of_events() > MEETINGS).then_some(()))).await?;
    let leader = cluster.leader_seen_by(1).await?;
    cluster.kill(leader);
    let before = number_of_events();
    let others: Vec<usize> = (1..=3).filter(|number| *number != leader).collect();
    until("another node leads", async || Ok((cluster.leader_seen_by(others[0]).await? != leader).then_some(())))
        .await?;
    let clients = others.iter().map(|number| cluster.host(*number)).collect::<Result<Vec<Rest>>>()?;
    cause_events(&clients, &meetings, EVENTS_PER_MEETING / 2).await?;

    let all = MEETINGS * EVENTS_PER_MEETING;
    let arrived =
        until_within(DEADLINE, "all events arrive", async || Ok((number_of_events() >= all).then_some(()))).await;
    arrived.with_context(|| format!("{} of {all}", number_of_events()))?;
    let events = application.events();
    ensure!(events.len() == MEETINGS, "{} meetings", events.len());
    for (meeting, types) in &events {
        let expected = ["meeting.created", "meeting.started"].into_iter();
        let expected = expected.chain(["meeting.paused", "meeting.resumed"].into_iter().cycle());
        ensure!(types.iter().eq(expected.take(EVENTS_PER_MEETING)), "{meeting}: {types:?}");
    }
    ensure!(application.invalid.load(Ordering::SeqCst) == 0, "the library of the specification accepts all signatures");
    let requests = application.accepted.lock().len();
    say(format!("{all} events, {before} of them before the leader was killed; {} arrived again", requests - all));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn both_secrets_are_valid_while_one_is_replaced() -> Result<()> {
    let cluster = Cluster::start_with(1, 1, SETTINGS).await?;
    let (application, address, _server) = Application::start().await?;
    let admin = admin(&cluster, 1).await?;
    let created = admin.post("/api/webhooks", json!({"url": format!("http://{address}/")})).await?.success()?;
    application.learn_secret(&created)?;
    let path = format!("/api/webhooks/{}", created["data"]["id"].as_str().context("an id")?);
    let replaced = admin.post(&format!("{path}/rotate-secret"), json!({})).await?.success()?;
    ensure!(replaced["data"]["secret"] != created["data"]["secret"], "{replaced}");

    // The application still has the first secret.
    let sent = admin.post(&format!("{path}/test"), json!({})).await?.success()?["data"]["id"].clone();
    let delivery = format!("{path}/deliveries/{}", sent.as_str().context("an id")?);
    let accepted = until("the test event is accepted", async || {
        let delivery = admin.get(&delivery).await?.success()?["data"].clone();
        Ok((delivery["status"] == "accepted").then_some(delivery))
    })
    .await?;
    ensure!(accepted["response_status"] == 204, "{accepted}");
    let (id, event) = application.accepted.lock().first().cloned().context("an event")?;
    ensure!(sent == id && event["type"] == "webhook.test" && event == accepted["payload"], "{event}");
    Ok(())
}
