//! Sends the callbacks that `create` has asked for. They are queued in the replicated state and sent by the leader, so a
//! new leader continues after a failure. An attempt whose result is lost is repeated.

mod content;

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use axum::http::StatusCode;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use plenary_directory::changes::Topic;
use plenary_directory::model::MeetingId;
use plenary_directory::state::{Callback, CallbackKind, Command, PlatformCommand, Queue};
use tokio::time::{MissedTickBehavior, interval, sleep};

use super::call::Call;
use super::failure::Failure;
use crate::app::App;
use crate::features::integrations::return_url;
use crate::features::jobs::Fault;

/// The maximum number of concurrent requests. Each meeting has at most one.
const MAX_REQUESTS: usize = 32;

/// While callbacks are pending, a node checks this often whether it is the leader and one is due.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// With the backoff of the queue, the attempts last about three days.
const ATTEMPTS: u32 = 82;

/// The callback that a name in the metadata asks for.
pub(super) fn kind_of(name: &str) -> Option<CallbackKind> {
    match name {
        "endcallbackurl" => Some(CallbackKind::Ended),
        "analytics-callback-url" => Some(CallbackKind::Analytics),
        "bbb-recording-ready-url" | "bn-recording-ready-url" | "canvas-recording-ready-url" => {
            Some(CallbackKind::RecordingReady)
        }
        _ => None,
    }
}

/// The callbacks of a `create`, at most one of each kind.
pub(super) fn requested(call: &Call) -> Result<Vec<(CallbackKind, String)>, Failure> {
    let mut callbacks: Vec<(CallbackKind, String)> = Vec::new();
    for (name, url) in call.meta().filter(|(_, url)| !url.is_empty()) {
        if let Some(kind) = kind_of(&name).filter(|kind| callbacks.iter().all(|(other, _)| other != kind)) {
            let invalid = || Failure::invalid(&format!("meta_{name}"), "must be an HTTP(S) URL of at most 2,000 bytes");
            callbacks.push((kind, return_url(url).ok_or_else(invalid)?));
        }
    }
    if callbacks.iter().all(|(kind, _)| *kind != CallbackKind::Ended) {
        callbacks.extend(call.text("meetingEndedURL").and_then(return_url).map(|url| (CallbackKind::Ended, url)));
    }
    Ok(callbacks)
}

/// Sends callbacks until the future is dropped.
pub(crate) async fn run(app: App) {
    let (mut changes, mut checks) = (app.directory().changes().watch(Topic::Callbacks), interval(CHECK_INTERVAL));
    checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let (mut running, mut busy, mut waiting) = (FuturesUnordered::new(), BTreeSet::new(), VecDeque::new());
    loop {
        while busy.len() < MAX_REQUESTS
            && let Some((meeting, callback)) = waiting.pop_front()
        {
            if busy.insert(meeting) {
                running.push(deliver(&app, meeting, callback));
            }
        }
        changes.mark_unchanged();
        let has_pending = app.directory().read_local().callbacks().next().is_some();
        tokio::select! {
            Some(meeting) = running.next() => drop(busy.remove(&meeting)),
            changed = changes.changed(), if !has_pending => if changed.is_err() { return },
            _ = checks.tick(), if has_pending => waiting = due(&app, &busy).into(),
        }
    }
}

/// The first due callback of each meeting that is not `busy`; nothing unless this node is the leader.
fn due(app: &App, busy: &BTreeSet<MeetingId>) -> Vec<(MeetingId, Callback)> {
    let (state, status, now) = (app.directory().read_local(), app.directory().status(), app.services.clock.now());
    if !status.quorum || status.leader != Some(status.node) {
        return Vec::new();
    }
    let due = state.due_callbacks(now).filter(|(id, _)| !busy.contains(id));
    let mut due: Vec<_> = due.map(|(meeting, one)| (meeting, one.clone())).collect();
    due.dedup_by_key(|(meeting, _)| *meeting);
    // The retries for an unreachable platform must not hold up the other platforms.
    due.sort_by_key(|(_, one)| one.attempts);
    due
}

/// Makes one attempt, and commits its result.
async fn deliver(app: &App, meeting: MeetingId, callback: Callback) -> MeetingId {
    // This node may not know yet what the previous leader has sent.
    let latest = app.directory().read_linearizable().await;
    if !latest.is_ok_and(|state| state.callback(meeting, callback.kind) == Some(&callback)) {
        return meeting;
    }
    let Callback { kind, attempts, .. } = callback;
    let (problem, backoff) = (send(app, meeting, &callback).await.err(), Queue::Callbacks.backoff());
    let retry_at = problem.as_deref().and_then(|cause| {
        Fault::Service.count(Queue::Callbacks);
        if attempts + 1 >= ATTEMPTS {
            tracing::warn!(%meeting, ?kind, cause, "gave up on a callback to a learning platform");
            return None;
        }
        if attempts == 0 {
            tracing::info!(%meeting, ?kind, cause, "a callback to a learning platform has failed; trying again");
        }
        Some(app.services.clock.now().after(backoff.after_failures(attempts)))
    });
    let problem = problem.filter(|_| app.directory().read_local().records_jobs());
    let command = Command::Platform(PlatformCommand::RecordCallback { meeting, kind, retry_at, problem });
    if app.directory().propose(None, command).await.is_err() {
        sleep(backoff.first).await;
    }
    meeting
}

async fn send(app: &App, meeting: MeetingId, callback: &Callback) -> Result<(), String> {
    let client = app.settings.platform_client.as_ref().ok_or("this server sends no callbacks")?;
    let request = content::request(app, meeting, callback).await.map_err(|error| error.to_string())?;
    let status = client.send(request).await.map_err(|error| error.to_string())?.status();
    // Moodle answers 410 if the activity was deleted.
    if status.is_success() || status == StatusCode::GONE { Ok(()) } else { Err(format!("the answer was {status}")) }
}
