//! Sends events to webhooks (<https://www.standardwebhooks.com>). Events are queued in the replicated state and sent by
//! the leader, so a new leader continues after a failure. The result of each attempt is committed before the next event
//! of the same meeting is sent, so each meeting's events arrive in order. An attempt whose result is lost is repeated
//! with the same `webhook-id`.
//!
//! `receiver` checks the destination and sends the request, and `schedule` decides when to retry.

pub(super) mod receiver;
mod schedule;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use plenary_api::LiveKitEvent;
use plenary_api::auth::SigningSecrets;
use plenary_api::features::jobs::Fault;
use plenary_api::features::webhooks::payload;
use plenary_directory::changes::Topic;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{MeetingId, Timestamp, WebhookId};
use plenary_directory::state::{
    AttemptResult, Command, Delivery, DeliveryAttempt, Queue, Rejection, State, Webhook, WebhookCommand,
};
use tokio::task::{Id, JoinError, JoinSet};
use tokio::time::{MissedTickBehavior, interval, sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::{config, ticks};
use receiver::{Outcome, Receivers, Request};
use schedule::Schedule;

/// The maximum number of concurrent requests, per webhook and in total.
const MAX_REQUESTS_PER_WEBHOOK: usize = 10;
const MAX_REQUESTS: usize = 250;

/// The maximum number of results in one log entry, which has to fit into one value of the store.
const MAX_RESULTS_PER_ENTRY: usize = 16;

/// How often a node checks whether it has become the leader. Only the leader watches the queue.
const LEADER_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How soon to retry when the cluster does not respond.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// How often the metrics are updated and old events are deleted.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(30);

/// How long events remain visible to administrators.
const RETENTION: Duration = Duration::from_hours(30 * 24);

/// How long a stopping node waits for responses. The node's other tasks wait for it.
const STOP_GRACE: Duration = Duration::from_secs(2);

/// How long a new leader waits for the results of the previous one.
const HANDOVER: Duration = Duration::from_secs(2);

/// A webhook and a meeting, whose events are sent in order. Each lane has at most one request in flight.
type Lane = (WebhookId, Option<MeetingId>);

/// Sends events to webhooks.
pub(crate) struct WebhookSender {
    directory: Arc<dyn Directory>,
    secrets: SigningSecrets,
    clock: Clock,
    receivers: Arc<Receivers>,
    schedule: Schedule,
    running: JoinSet<DeliveryAttempt>,
    lanes: BTreeMap<Id, Lane>,
    /// Whether another node was the leader until just now.
    follows: bool,
}

impl WebhookSender {
    pub(crate) fn new(
        config: &config::Webhooks,
        directory: Arc<dyn Directory>,
        secrets: SigningSecrets,
        clock: Clock,
    ) -> Self {
        Self {
            directory,
            secrets,
            clock,
            receivers: Arc::new(Receivers::new(config.receiver_rules())),
            schedule: Schedule::new(config),
            running: JoinSet::new(),
            lanes: BTreeMap::new(),
            follows: false,
        }
    }

    /// Sends events until cancelled.
    pub(crate) async fn run(mut self, cancelled: CancellationToken) {
        let mut revisions = self.directory.changes().watch(Topic::Webhooks);
        let mut upkeep = interval(UPKEEP_INTERVAL);
        upkeep.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            revisions.mark_unchanged();
            let Some(wait) = cancelled.run_until_cancelled(self.start_due()).await else { break };
            tokio::select! {
                () = cancelled.cancelled() => break,
                Some(done) = self.running.join_next_with_id() => {
                    let grace = async {
                        cancelled.cancelled().await;
                        sleep(STOP_GRACE).await;
                    };
                    tokio::select! {
                        () = self.record(done) => {}
                        () = grace => return,
                    }
                }
                _ = upkeep.tick() => {
                    cancelled.run_until_cancelled(self.maintain()).await;
                }
                changed = revisions.changed(), if self.is_leader() => if changed.is_err() { break },
                () = ticks::next(LEADER_CHECK_INTERVAL) => {}
                () = sleep(wait) => {}
            }
        }
        let finish = async {
            while let Some(done) = self.running.join_next_with_id().await {
                self.record(done).await;
            }
        };
        // The next leader resends events whose results are not committed by then.
        let _ = timeout(STOP_GRACE, finish).await;
    }

    /// Whether this node believes that it is the leader.
    fn is_leader(&self) -> bool {
        let status = self.directory.status();
        status.quorum && status.leader == Some(status.node)
    }

    /// Starts sending the events that are due. Returns how long to wait for the next one if nothing changes.
    async fn start_due(&mut self) -> Duration {
        let status = self.directory.status();
        if status.leader.is_some_and(|leader| leader != status.node) {
            self.follows = true;
        }
        if !self.is_leader() {
            return UPKEEP_INTERVAL;
        }
        if std::mem::take(&mut self.follows) {
            sleep(HANDOVER).await;
        }
        let (due, wait) = self.due(&self.directory.read_local());
        if due.is_empty() {
            return wait;
        }
        // Read the latest state, since this node may not know yet what the previous leader sent.
        let Ok(state) = self.directory.read_linearizable().await else { return RETRY_INTERVAL };
        let (due, wait) = self.due(&state);
        for (webhook, delivery) in due {
            self.start(&state, webhook, delivery);
        }
        wait
    }

    /// Returns the events that are due, and the time until the next event is due.
    fn due(&self, state: &State) -> (Vec<(Webhook, Delivery)>, Duration) {
        let now = self.clock.now();
        let mut busy: BTreeMap<WebhookId, BTreeSet<Option<MeetingId>>> = BTreeMap::new();
        for (webhook, meeting) in self.lanes.values() {
            busy.entry(*webhook).or_default().insert(*meeting);
        }
        let (mut due, mut wait) = (Vec::new(), UPKEEP_INTERVAL);
        let mut is_early = |time: Timestamp| {
            let early = Duration::from_millis(time.millis_since(now));
            if !early.is_zero() {
                wait = wait.min(early);
            }
            !early.is_zero()
        };
        for webhook in state.awaited_webhooks().filter(|one| one.disabled.is_none() && !state.awaits_takeover()) {
            if is_early(webhook.paused_until) {
                continue;
            }
            let meetings = busy.get(&webhook.id);
            let running = meetings.map_or(0, BTreeSet::len);
            let is_failing = webhook.is_failing();
            let most = if is_failing { 1 } else { MAX_REQUESTS_PER_WEBHOOK };
            let next = state.next_deliveries(webhook.id);
            let next = next.filter(|(_, one)| meetings.is_none_or(|meetings| !meetings.contains(&one.meeting)));
            for (place, (until, delivery)) in (running..most).zip(next) {
                // Once the pause is over, any event may be sent to test whether the receiver works again.
                if !is_failing && is_early(until) {
                    break;
                }
                due.push((place, webhook, delivery));
            }
        }
        // Round-robin: every receiver gets its first request before any gets its second.
        due.sort_by_key(|(place, _, _)| *place);
        due.truncate(MAX_REQUESTS.saturating_sub(self.running.len()));
        (due.into_iter().map(|(_, webhook, delivery)| (webhook.clone(), delivery.clone())).collect(), wait)
    }

    fn start(&mut self, state: &Arc<State>, webhook: Webhook, delivery: Delivery) {
        let (directory, state, secrets) = (Arc::clone(&self.directory), Arc::clone(state), self.secrets.clone());
        let (receivers, schedule, clock) = (Arc::clone(&self.receivers), self.schedule, self.clock.clone());
        let lane = (webhook.id, delivery.meeting);
        let task = self.running.spawn(async move {
            let request = match webhook.livekit_key {
                Some(key) => LiveKitEvent::new(&state, &delivery, key, &secrets, clock.now())
                    .map(|event| Request::for_livekit(&webhook, &secrets, delivery.id, event, clock.now()))
                    .ok_or("the webhook's LiveKit key has been revoked"),
                None => (payload(&*directory, state, &delivery).await)
                    .map(|body| Request::new(&webhook, &secrets, delivery.id, body.to_string(), clock.now()))
                    .map_err(|_| "the archive of the meeting could not be read"),
            };
            let outcome = match request {
                Ok(request) => receivers.send(request).await,
                Err(fault) => Outcome::Unreachable(fault.to_owned()),
            };
            attempt(&webhook, &delivery, outcome, schedule, clock.now())
        });
        self.lanes.insert(task.id(), lane);
    }

    /// Commits the results of attempts. Until that succeeds, no other events of these meetings are sent.
    async fn record(&mut self, first: Result<(Id, DeliveryAttempt), JoinError>) {
        let (mut attempts, mut ended, mut next) = (Vec::new(), Vec::new(), Some(first));
        while let Some(done) = next {
            match done {
                Ok((id, attempt)) => {
                    ended.push(id);
                    attempts.push(attempt);
                }
                Err(error) => {
                    tracing::error!(%error, "could not send an event to a webhook; trying again");
                    ended.push(error.id());
                }
            }
            next = if attempts.len() < MAX_RESULTS_PER_ENTRY { self.running.try_join_next_with_id() } else { None };
        }
        let command = Command::Webhook(WebhookCommand::Record(attempts));
        // Retry until the command is committed or rejected. An empty list of results is harmless.
        while let Err(error) = self.directory.propose(None, command.clone()).await {
            // After a panic the events are still due, and would be sent again and again.
            if matches!(error, ProposeError::Rejected(rejection) if rejection != Rejection::Panicked) {
                break;
            }
            sleep(RETRY_INTERVAL).await;
        }
        for id in ended {
            self.lanes.remove(&id);
        }
    }

    /// Updates the metrics, and deletes old events.
    async fn maintain(&self) {
        let state = self.directory.read_local();
        let (mut waiting, mut failed, mut lost, mut failing) = (0, 0, 0, 0);
        for webhook in state.all_webhooks() {
            let stored = state.stored_deliveries(webhook.id);
            waiting += u64::from(stored.waiting);
            failed += u64::from(stored.failed);
            lost += webhook.lost;
            failing += u64::from(webhook.is_failing());
        }
        for (status, number) in [("waiting", waiting), ("failed", failed), ("lost", lost)] {
            metrics::gauge!("plenary_webhook_events", "status" => status).set(as_float(number));
        }
        metrics::gauge!("plenary_webhooks_failing").set(as_float(failing));
        let now = self.clock.now();
        let before = now.before(RETENTION);
        if self.is_leader() && state.trusts_time(now) && state.has_old_deliveries(before) {
            let command = Command::Webhook(WebhookCommand::DeleteOld { before });
            if let Err(error) = self.directory.propose(None, command).await {
                tracing::debug!(%error, "could not delete old events for webhooks; trying again later");
            }
        }
    }
}

fn as_float(number: u64) -> f64 {
    f64::from(u32::try_from(number).unwrap_or(u32::MAX))
}

/// Converts an outcome to the record that is stored.
fn attempt(
    webhook: &Webhook,
    delivery: &Delivery,
    outcome: Outcome,
    schedule: Schedule,
    now: Timestamp,
) -> DeliveryAttempt {
    let (result, label) = match &outcome {
        Outcome::Response { status: 200..=299, .. } => (AttemptResult::Accepted, "accepted"),
        Outcome::Response { status: 410, .. } => (AttemptResult::Gone, "gone"),
        Outcome::Response { .. } => (schedule.after_failure(now, webhook, delivery, &outcome), "refused"),
        Outcome::Unreachable(_) => (schedule.after_failure(now, webhook, delivery, &outcome), "unreachable"),
    };
    metrics::counter!("plenary_webhook_attempts_total", "outcome" => label).increment(1);
    if result != AttemptResult::Accepted {
        Fault::Service.count(Queue::Webhooks);
    }
    tracing::debug!(webhook = %webhook.id, event = %delivery.id, outcome = label, "tried to send an event");
    if result != AttemptResult::Accepted && webhook.is_nearly_failing() && !webhook.is_failing() {
        tracing::info!(webhook = %webhook.id, "a webhook is not accepting events; GET /api/webhooks/:id/deliveries shows the reason");
    }
    let (response_status, response_text) = match outcome {
        Outcome::Response { status, text, .. } => (Some(status), text),
        Outcome::Unreachable(fault) => (None, fault),
    };
    DeliveryAttempt { webhook: webhook.id, delivery: delivery.id, result, response_status, response_text }
}
