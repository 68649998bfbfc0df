//! The leader moves meetings that are over into archives, and restores those in which work is due.
//!
//! Each pass looks only at the state, so a new leader continues where the old one stopped. After an upgrade, the same
//! passes migrate the existing meetings.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use plenary_api::History;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, Timestamp};
use plenary_directory::state::State;
use tokio::task::spawn_blocking;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::ticks;

/// The interval between two passes.
const INTERVAL: Duration = Duration::from_secs(1);

/// A pass starts no further work after this long. A backlog therefore never delays an erasure or a meeting that has just
/// ended for longer.
const PASS_MAX: Duration = Duration::from_secs(5);

/// Scans are this many times their own duration apart, so that many scheduled meetings don't keep the leader busy.
const SCAN_SPACING: u32 = 100;

/// The longest interval between two scans. With the default delay, a meeting is then archived within a minute.
const SCAN_INTERVAL_MAX: Duration = Duration::from_secs(15);

/// How long to wait before a meeting is tried again whose archive could not be read or written.
const RETRY_AFTER: Duration = Duration::from_secs(15);

/// The number of meetings that are worked on concurrently. Each mostly waits for disks and for the log.
const CONCURRENCY: usize = 8;

/// The maximum number of meetings that are restored in one pass.
const RESTORES_MAX: usize = 1_000;

pub(crate) struct Archiver {
    history: Arc<History>,
    clock: Clock,
    /// How long a meeting stays resident after it has become archivable.
    delay: Duration,
    /// When each archivable meeting is due.
    due: BTreeMap<MeetingId, Instant>,
    next_scan: Instant,
    /// When to try again to restore each meeting whose archive could not be read.
    unreadable: HashMap<MeetingId, Instant>,
}

impl Archiver {
    pub(crate) fn new(history: Arc<History>, clock: Clock, delay: Duration) -> Self {
        Self { history, clock, delay, due: BTreeMap::new(), next_scan: Instant::now(), unreadable: HashMap::new() }
    }

    /// Runs until cancelled.
    pub(crate) async fn run(mut self, cancelled: CancellationToken) {
        let mut passes = ticks::interval(INTERVAL);
        let work = async {
            loop {
                passes.tick().await;
                self.pass().await;
            }
        };
        cancelled.run_until_cancelled(work).await;
    }

    async fn pass(&mut self) {
        self.history.expire_cache();
        self.report();
        let status = self.history.status();
        if !status.quorum || status.leader != Some(status.node) {
            return self.due.clear();
        }
        self.restore_due().await;
        if self.next_scan <= Instant::now() {
            self.scan().await;
        }
        self.seal_due().await;
    }

    fn report(&self) {
        let state = self.history.read_local();
        let (resident, archived) = state.meeting_counts();
        metrics::gauge!("plenary_meetings_resident").set(resident as f64);
        metrics::gauge!("plenary_meetings_archived").set(archived as f64);
        metrics::gauge!("plenary_history_pending_erasures").set(state.deferred_work_count() as f64);
    }

    /// Restores meetings, which carries out their deferred erasures and lets their files and recordings expire.
    async fn restore_due(&mut self) {
        let (state, now, started) = (self.history.read_local(), self.clock.now(), Instant::now());
        self.unreadable.retain(|_, retry_at| *retry_at > started);
        let due = state.archives_to_restore(now).filter(|id| !self.unreadable.contains_key(id));
        let due: BTreeSet<MeetingId> = due.take(RESTORES_MAX).collect();
        drop(state);
        let history = &*self.history;
        let restore = |meeting| async move {
            if history.restore(meeting).await.is_err() {
                return Some(meeting);
            }
            // Seal it without the usual delay, because one erasure can restore years of meetings.
            seal(history, meeting, now).await;
            None
        };
        let due = due.into_iter().take_while(|_| started.elapsed() < PASS_MAX);
        let failed: Vec<Option<MeetingId>> =
            stream::iter(due).map(restore).buffer_unordered(CONCURRENCY).collect().await;
        self.unreadable.extend(failed.into_iter().flatten().map(|id| (id, Instant::now() + RETRY_AFTER)));
    }

    /// Looks through the resident meetings for those that can be archived.
    async fn scan(&mut self) {
        let (state, now, started) = (self.history.read_local(), self.clock.now(), Instant::now());
        let find = move || state.meetings().filter(|one| state.can_archive(one, now)).map(|one| one.id).collect();
        let Ok(archivable): Result<Vec<MeetingId>, _> = spawn_blocking(find).await else { return };
        let due_at = |id: MeetingId| (id, self.due.get(&id).copied().unwrap_or(started + self.delay));
        self.due = archivable.into_iter().map(due_at).collect();
        self.next_scan = started + (started.elapsed() * SCAN_SPACING).min(SCAN_INTERVAL_MAX);
    }

    async fn seal_due(&mut self) {
        let (now, started) = (self.clock.now(), Instant::now());
        // Begin with the newest meetings, so that they don't wait for a migration.
        let due: Vec<MeetingId> = self.due.iter().rev().filter(|(_, at)| **at <= started).map(|(id, _)| *id).collect();
        let due = due.into_iter().take_while(|_| started.elapsed() < PASS_MAX);
        let history = &*self.history;
        let tried = stream::iter(due).map(|meeting| async move { (meeting, seal(history, meeting, now).await) });
        for (meeting, is_done) in tried.buffer_unordered(CONCURRENCY).collect::<Vec<_>>().await {
            if is_done {
                self.due.remove(&meeting);
            } else {
                self.due.insert(meeting, Instant::now() + RETRY_AFTER);
            }
        }
    }
}

/// Seals a meeting if it can be archived. Returns `false` if that failed.
async fn seal(history: &History, meeting: MeetingId, now: Timestamp) -> bool {
    let can_archive = |state: &State| state.meeting(meeting).is_some_and(|record| state.can_archive(record, now));
    if !can_archive(&history.read_local()) {
        return true;
    }
    let Err(error) = history.seal(meeting).await else { return true };
    metrics::counter!("plenary_history_write_failures_total").increment(1);
    tracing::debug!(%meeting, %error, "could not archive a meeting; it stays in memory and is tried again");
    false
}
