//! The leader moves meetings that are over and past occurrences of series into archives, and restores those in which work is due.
//!
//! Each pass looks only at the state, so a new leader continues where the old one stopped. After an upgrade, the same
//! passes migrate the existing meetings.

mod candidates;
mod throttled;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use plenary_api::Archives;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, Timestamp};
use tokio::sync::{Mutex, MutexGuard};
use tokio::task::spawn_blocking;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::ticks;
use candidates::Candidates;
pub(crate) use throttled::ThrottledStorage;

/// The interval between two passes.
const INTERVAL: Duration = Duration::from_secs(1);

/// A pass starts no further work after this long. A backlog therefore never delays an erasure or a meeting that has just
/// ended for longer.
const PASS_MAX: Duration = Duration::from_secs(5);

/// Scans are this many times their own duration apart, so that a long backlog does not keep the leader busy.
const SCAN_SPACING: u32 = 100;

/// The longest interval between two scans. With the default delay, a meeting is then archived within a minute.
const SCAN_INTERVAL_MAX: Duration = Duration::from_secs(15);

/// The additional time between two scans while nothing is written.
const QUIET_PAUSE: Duration = Duration::from_secs(5);

/// How long to wait before a meeting is tried again whose archive could not be read or written.
const RETRY_AFTER: Duration = Duration::from_secs(15);

/// The number of meetings that are worked on concurrently. Each mostly waits for disks and for the log, and with a
/// million participants, more than a hundred meetings end each second.
const CONCURRENCY: usize = 32;

/// The maximum number of meetings that are restored in one pass.
const RESTORES_MAX: usize = 1_000;

/// Meetings of more bytes are worked on one at a time, because that work can bring all of them into memory.
const LARGE_BYTES: u64 = 1_000_000;

pub(crate) struct Archiver {
    archives: Arc<Archives>,
    clock: Clock,
    /// How long a meeting stays resident after it has become archivable.
    delay: Duration,
    /// When each archivable meeting is due.
    due: BTreeMap<MeetingId, Instant>,
    candidates: Candidates,
    /// The revision at the last scan.
    scanned: Option<u64>,
    next_scan: Instant,
    /// When to try again to restore each meeting whose archive could not be read.
    unreadable: HashMap<MeetingId, Instant>,
    /// Held while a large meeting is worked on.
    large: Mutex<()>,
}

impl Archiver {
    pub(crate) fn new(archives: Arc<Archives>, clock: Clock, delay: Duration) -> Self {
        Self {
            archives,
            clock,
            delay,
            due: BTreeMap::new(),
            candidates: Candidates::default(),
            scanned: None,
            next_scan: Instant::now(),
            unreadable: HashMap::new(),
            large: Mutex::new(()),
        }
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
        self.archives.expire_cache();
        self.report();
        let status = self.archives.status();
        if !status.quorum || status.leader != Some(status.node) {
            self.candidates = Candidates::default();
            return self.due.clear();
        }
        self.restore_due().await;
        let revision = Some(self.archives.read_local().revision());
        let pause = if revision == self.scanned { QUIET_PAUSE } else { Duration::ZERO };
        if self.next_scan + pause <= Instant::now() {
            self.scanned = revision;
            self.scan().await;
        }
        self.seal_due().await;
    }

    /// The time by which archives expire. It does not follow a clock that has jumped.
    fn now(&self) -> Timestamp {
        let now = self.clock.now();
        self.archives.read_local().time_jump(now).unwrap_or(now)
    }

    /// Waits until a meeting may be worked on.
    async fn turn(&self, meeting: MeetingId) -> Option<MutexGuard<'_, ()>> {
        let is_large = self.archives.read_local().meeting_usage(meeting).bytes > LARGE_BYTES;
        if is_large { Some(self.large.lock().await) } else { None }
    }

    fn report(&self) {
        let state = self.archives.read_local();
        let (resident, archived) = state.meeting_counts();
        metrics::gauge!("plenary_meetings_resident").set(resident as f64);
        metrics::gauge!("plenary_meetings_archived").set(archived as f64);
        metrics::gauge!("plenary_history_segments").set(state.segment_count() as f64);
        metrics::gauge!("plenary_history_series_to_migrate").set(state.series_to_migrate().count() as f64);
        metrics::gauge!("plenary_history_meetings_to_pack").set(state.meetings_to_pack().count() as f64);
        metrics::gauge!("plenary_history_pending_erasures").set(state.deferred_work_count() as f64);
    }

    /// Restores meetings, which carries out their deferred erasures and lets their files and recordings expire.
    async fn restore_due(&mut self) {
        let (state, now, started) = (self.archives.read_local(), self.now(), Instant::now());
        self.unreadable.retain(|_, retry_at| *retry_at > started);
        let due = state.archives_to_restore(now).filter(|id| !self.unreadable.contains_key(id));
        let due: BTreeSet<MeetingId> = due.take(RESTORES_MAX).collect();
        drop(state);
        let this = &*self;
        let restore = |meeting| async move {
            let _turn = this.turn(meeting).await;
            (!restore(&this.archives, meeting, now).await).then_some(meeting)
        };
        let due = due.into_iter().take_while(|_| started.elapsed() < PASS_MAX);
        let failed: Vec<Option<MeetingId>> =
            stream::iter(due).map(restore).buffer_unordered(CONCURRENCY).collect().await;
        self.unreadable.extend(failed.into_iter().flatten().map(|id| (id, Instant::now() + RETRY_AFTER)));
    }

    /// Looks for the meetings that can be archived.
    async fn scan(&mut self) {
        let (state, now, started) = (self.archives.read_local(), self.now(), Instant::now());
        let mut candidates = std::mem::take(&mut self.candidates);
        let find = move || (candidates.search(&state, now), candidates);
        let Ok((archivable, candidates)) = spawn_blocking(find).await else { return };
        self.candidates = candidates;
        let due_at = |id: MeetingId| (id, self.due.get(&id).copied().unwrap_or(started + self.delay));
        self.due = archivable.into_iter().map(due_at).collect();
        self.next_scan = started + (started.elapsed() * SCAN_SPACING).min(SCAN_INTERVAL_MAX);
    }

    async fn seal_due(&mut self) {
        let (now, started) = (self.now(), Instant::now());
        // Begin with the newest meetings, so that they don't wait for a migration.
        let due: Vec<MeetingId> = self.due.iter().rev().filter(|(_, at)| **at <= started).map(|(id, _)| *id).collect();
        let due = due.into_iter().take_while(|_| started.elapsed() < PASS_MAX);
        let this = &*self;
        let tried = stream::iter(due).map(|meeting| async move {
            let _turn = this.turn(meeting).await;
            (meeting, seal(&this.archives, meeting, now).await)
        });
        for (meeting, is_done) in tried.buffer_unordered(CONCURRENCY).collect::<Vec<_>>().await {
            if is_done {
                self.due.remove(&meeting);
            } else {
                self.due.insert(meeting, Instant::now() + RETRY_AFTER);
            }
        }
    }
}

/// Restores what is due of a meeting. Returns `false` if an archive could not be restored.
async fn restore(archives: &Archives, meeting: MeetingId, now: Timestamp) -> bool {
    let state = archives.read_local();
    let due = state.archives_due(meeting, now);
    // One erasure or migration can restore years of meetings, so those are sealed without the usual delay.
    let is_bulk = state.archive(meeting).is_some() || due.iter().any(|one| state.is_outdated(one));
    drop(state);
    let (mut is_complete, started) = (true, Instant::now());
    // A lost segment must not keep an erasure from the others, and a silent bucket must not be awaited for each.
    for archive in due {
        if is_complete || started.elapsed() < PASS_MAX {
            is_complete &= archives.restore(&[archive]).await.is_ok();
        }
    }
    if is_bulk {
        seal(archives, meeting, now).await;
    }
    is_complete
}

/// Archives what can be archived of a meeting. Returns `false` if that failed.
async fn seal(archives: &Archives, meeting: MeetingId, now: Timestamp) -> bool {
    let Err(error) = archives.archive(meeting, now).await else { return true };
    metrics::counter!("plenary_history_write_failures_total").increment(1);
    tracing::debug!(%meeting, %error, "could not archive a meeting; it stays in memory and is tried again");
    false
}
