//! Exports the backlog of each queue as metrics. Counting visits every job, so only the leader does it.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::Timestamp;
use plenary_directory::state::{Backlog, Queue, State};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::ticks;

const INTERVAL: Duration = Duration::from_secs(10);

/// The queues whose backlog is a problem. The jobs of a service that is turned off are meant to wait.
pub(crate) fn queues_in_use(config: &Config) -> Vec<Queue> {
    let unused = [
        (Queue::Mail, config.mail.smtp.0.is_empty()),
        (Queue::Transcripts, !config.transcription.enabled),
        (Queue::Summaries, config.summary.url.is_empty()),
    ];
    Queue::ALL.iter().copied().filter(|queue| !unused.contains(&(*queue, true))).collect()
}

/// Runs until cancelled.
pub(crate) async fn export_backlogs(
    directory: Arc<dyn Directory>,
    clock: Clock,
    queues: Vec<Queue>,
    cancelled: CancellationToken,
) {
    let mut checks = ticks::interval(INTERVAL);
    while cancelled.run_until_cancelled(checks.tick()).await.is_some() {
        let (status, now, queues) = (directory.status(), clock.now(), queues.clone());
        // The other nodes report zeros, so that a former leader's values don't linger.
        let state = if status.leader == Some(status.node) { directory.read_local() } else { Arc::default() };
        drop(spawn_blocking(move || queues.into_iter().for_each(|queue| export(&state, queue, now))).await);
    }
}

fn export(state: &State, queue: Queue, now: Timestamp) {
    let (Backlog { waiting, retrying, failed, oldest, .. }, name) = (state.backlog(queue, None, now), queue.name());
    for (status, number) in [("waiting", waiting), ("retrying", retrying), ("failed", failed)] {
        metrics::gauge!("plenary_jobs", "queue" => name, "status" => status).set(number);
    }
    let age = Duration::from_millis(oldest.map_or(0, |since| now.millis_since(since)));
    metrics::gauge!("plenary_jobs_oldest_seconds", "queue" => name).set(age.as_secs_f64());
    metrics::gauge!("plenary_jobs_barred_nodes", "queue" => name).set(state.bars(queue, now).count() as f64);
}
