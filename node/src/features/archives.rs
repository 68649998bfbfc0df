//! The leader moves meetings that are over and past occurrences of series into archives, and restores those in which work is due.
//!
//! Each pass looks only at the state, so a new leader continues where the old one stopped. After an upgrade, the same
//! passes migrate the existing meetings. What a pass leaves undone enters the queue of archives, so that only a backlog
//! costs log entries.
//!
//! A restore takes memory on every node. So an erasure reaches one archive at a time, which is sealed again before the next,
//! and nothing is restored while memory is low or the storage takes no archives.

mod candidates;
mod throttled;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use plenary_api::features::jobs::Fault;
use plenary_api::{Archives, SealError};
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, Timestamp};
use plenary_directory::state::{ArchiveObject, Job, MemoryPressure, Need, Queue};
use tokio::sync::{Mutex, MutexGuard};
use tokio::task::spawn_blocking;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::jobs::{Failure, Jobs};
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

/// The number of meetings that are worked on concurrently. Each mostly waits for disks and for the log, and with a
/// million participants, more than a hundred meetings end each second.
const CONCURRENCY: usize = 32;

/// The maximum number of meetings that are restored in one pass.
const RESTORES_MAX: usize = 1_000;

/// Meetings of more bytes are worked on one at a time, because that work can bring all of them into memory.
const LARGE_BYTES: u64 = 1_000_000;

/// Why a job waits, as administrators and `plenary doctor` see it.
const MEMORY_LOW: &str = "paused while a node is low on memory";
const NOT_STORED: &str = "paused until archives can be stored again";
const SERIES_IN_USE: &str = "paused until the series can leave memory again";
const NOT_RESTORED: &str = "an archive can't be restored";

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
    jobs: Jobs,
    /// Held while a large meeting or an erasure is worked on.
    large: Mutex<()>,
    /// The last meeting that could not be archived because of the storage, until that has succeeded.
    stuck: parking_lot::Mutex<Option<MeetingId>>,
}

impl Archiver {
    pub(crate) fn new(archives: Arc<Archives>, clock: Clock, delay: Duration) -> Self {
        Self {
            jobs: Jobs::new(Arc::clone(&archives) as _, clock.clone()),
            archives,
            clock,
            delay,
            due: BTreeMap::new(),
            candidates: Candidates::default(),
            scanned: None,
            next_scan: Instant::now(),
            large: Mutex::new(()),
            stuck: parking_lot::Mutex::default(),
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
            (self.candidates, self.scanned) = (Candidates::default(), None);
            return self.due.clear();
        }
        let mut left = self.restore_due().await;
        let revision = Some(self.archives.read_local().revision());
        let pause = if revision == self.scanned { QUIET_PAUSE } else { Duration::ZERO };
        if self.next_scan + pause <= Instant::now() {
            self.scanned = revision;
            self.scan().await;
        }
        left.extend(self.seal_due().await);
        // Before its first scan, a new leader doesn't know which jobs are still needed.
        if self.scanned.is_some() {
            self.jobs.replace(Queue::Archives, &left).await;
        }
    }

    /// The time by which archives expire. It does not follow a clock that has jumped.
    fn now(&self) -> Timestamp {
        let now = self.clock.now();
        self.archives.read_local().time_jump(now).unwrap_or(now)
    }

    /// Waits until a meeting may be worked on.
    async fn turn(&self, meeting: MeetingId) -> Option<MutexGuard<'_, ()>> {
        let is_alone = {
            let state = self.archives.read_local();
            state.meeting_usage(meeting).bytes > LARGE_BYTES
                || state.archives_for(meeting, Need::Everything).iter().any(|one| state.is_outdated(one))
        };
        if is_alone { Some(self.large.lock().await) } else { None }
    }

    fn report(&self) {
        let state = self.archives.read_local();
        let (resident, archived) = state.meeting_counts();
        metrics::gauge!("plenary_meetings_resident").set(resident as f64);
        metrics::gauge!("plenary_meetings_archived").set(archived as f64);
        metrics::gauge!("plenary_history_segments").set(state.segment_count() as f64);
        metrics::gauge!("plenary_history_series_to_migrate").set(state.series_to_migrate().count() as f64);
        metrics::gauge!("plenary_history_meetings_to_pack").set(state.meetings_to_pack().count() as f64);
    }

    /// Restores meetings, which carries out their deferred erasures and lets their files and recordings expire. Returns
    /// the jobs that are left.
    async fn restore_due(&self) -> BTreeSet<Job> {
        let (state, now) = (self.archives.read_local(), self.now());
        let (mut left, mut due) = (BTreeSet::new(), Vec::new());
        for job in state.archives_to_restore(now).map(restoring) {
            if left.insert(job) && self.jobs.is_due(&state, job) {
                due.push(job);
            }
            if due.len() == RESTORES_MAX {
                break;
            }
        }
        // Archives that can't be read must not use up every pass.
        due.sort_unstable_by_key(|job| (state.job(*job).map_or(0, |record| record.failures), *job));
        drop(state);
        if !due.is_empty() {
            self.retry_stuck(now).await;
        }
        let started = Instant::now();
        let restore = |job: Job| async move {
            let _turn = self.turn(job.meeting).await;
            match self.restore(job.meeting, now, started).await {
                Ok(is_complete) => is_complete.then_some((job, Ok(()))),
                Err(cause) => Some((job, Err(cause))),
            }
        };
        let due = due.into_iter().take_while(|_| started.elapsed() < PASS_MAX);
        let tried: Vec<Option<Attempt>> = stream::iter(due).map(restore).buffer_unordered(CONCURRENCY).collect().await;
        for job in self.settle(tried.into_iter().flatten().collect()).await {
            left.remove(&job);
        }
        left
    }

    /// Finds out whether the storage takes archives again.
    async fn retry_stuck(&self, now: Timestamp) {
        let stuck = *self.stuck.lock();
        if let Some(meeting) = stuck {
            drop(self.seal(meeting, now).await);
        }
    }

    /// Checks that archived content may return to memory.
    fn check_not_paused(&self) -> Result<(), String> {
        if self.archives.read_local().memory_pressure() != MemoryPressure::Normal {
            return Err(MEMORY_LOW.to_owned());
        }
        self.stuck.lock().map_or(Ok(()), |_| Err(NOT_STORED.to_owned()))
    }

    /// Restores what is due of a meeting, one archive after the other. Returns whether the pass has had time for all.
    async fn restore(&self, meeting: MeetingId, now: Timestamp, started: Instant) -> Result<bool, String> {
        let (due, mut result) = (self.archives.read_local().archives_due(meeting, now), Ok(true));
        for archive in due {
            if started.elapsed() >= PASS_MAX {
                return result.map(|_| false);
            }
            self.check_not_paused()?;
            // A lost segment must not keep an erasure from the others.
            if let Err(cause) = self.restore_one(&archive, now).await {
                result = Err(cause);
            }
        }
        result
    }

    async fn restore_one(&self, archive: &ArchiveObject, now: Timestamp) -> Result<(), String> {
        let state = self.archives.read_local();
        let (is_outdated, is_whole) = (state.is_outdated(archive), state.archive(archive.meeting).is_some());
        // Sealing an earlier segment may have merged it with this one.
        if !state.has_archive(archive.meeting, archive.sealed) {
            return Ok(());
        }
        if is_outdated && state.would_pile_up(archive) {
            return Err(SERIES_IN_USE.to_owned());
        }
        drop(state);
        if is_outdated {
            let cause = |error: SealError| if error.is_outage() { error.to_string() } else { NOT_RESTORED.to_owned() };
            self.archives.catch_up(archive).await.map_err(cause)?;
        } else {
            self.archives.restore(std::slice::from_ref(archive)).await.map_err(|_| NOT_RESTORED)?;
        }
        // One erasure or migration can restore years of meetings, so those are sealed without the usual delay.
        if is_outdated || is_whole {
            // If this fails, the next scan finds the meeting.
            drop(self.seal(archive.meeting, now).await);
        }
        Ok(())
    }

    /// Like [`Self::seal`]. A series that is over waits during a pause, because its segments have to be restored first.
    async fn seal_unless_paused(&self, meeting: MeetingId, now: Timestamp) -> Result<(), String> {
        let state = self.archives.read_local();
        let restores = state.meeting(meeting).is_some_and(|one| state.has_leftover_segments(one));
        drop(state);
        if restores && *self.stuck.lock() != Some(meeting) {
            self.check_not_paused()?;
        }
        self.seal(meeting, now).await
    }

    /// Archives what can be archived of a meeting.
    async fn seal(&self, meeting: MeetingId, now: Timestamp) -> Result<(), String> {
        let result = self.archives.archive(meeting, now).await;
        if result.as_ref().is_err_and(SealError::is_outage) {
            *self.stuck.lock() = Some(meeting);
        } else {
            self.stuck.lock().take_if(|stuck| *stuck == meeting);
        }
        let Err(error) = result else { return Ok(()) };
        metrics::counter!("plenary_history_write_failures_total").increment(1);
        Err(error.to_string())
    }

    /// Postpones the jobs that have failed, and returns the others.
    async fn settle(&self, tried: Vec<Attempt>) -> Vec<Job> {
        let (mut done, mut failed) = (Vec::new(), BTreeMap::<String, Vec<Job>>::new());
        for (job, result) in tried {
            match result {
                Ok(()) => done.push(job),
                Err(cause) => failed.entry(cause).or_default().push(job),
            }
        }
        for (cause, jobs) in failed {
            self.jobs.fail(&jobs, &Failure { fault: Fault::Service, cause, epoch: None }).await;
        }
        done
    }

    /// Looks for the meetings that can be archived.
    async fn scan(&mut self) {
        let (state, now, started) = (self.archives.read_local(), self.now(), Instant::now());
        let mut candidates = std::mem::take(&mut self.candidates);
        let find = move || (candidates.search(&state, now), candidates);
        let Ok((archivable, candidates)) = spawn_blocking(find).await else { return };
        self.candidates = candidates;
        let state = self.archives.read_local();
        // A meeting in the queue has had its delay under an earlier leader.
        let delay = |id: MeetingId| if state.job(sealing(id)).is_some() { Duration::ZERO } else { self.delay };
        let due_at = |id: MeetingId| (id, self.due.get(&id).copied().unwrap_or_else(|| started + delay(id)));
        self.due = archivable.into_iter().map(due_at).collect();
        self.next_scan = started + (started.elapsed() * SCAN_SPACING).min(SCAN_INTERVAL_MAX);
    }

    /// The jobs whose delay was over at `time`. The newest meetings come first, so that they don't wait for a migration.
    fn overdue(&self, time: Instant) -> Vec<Job> {
        self.due.iter().rev().filter(|(_, at)| **at <= time).map(|(id, _)| sealing(*id)).collect()
    }

    /// Returns the jobs that are left.
    async fn seal_due(&mut self) -> Vec<Job> {
        let (state, now, started) = (self.archives.read_local(), self.now(), Instant::now());
        let mut due = self.overdue(started);
        due.retain(|job| self.jobs.is_due(&state, *job));
        drop(state);
        // A meeting that has started again or is deleted is in no queue.
        if self.stuck.lock().is_some_and(|stuck| !self.due.contains_key(&stuck)) && !due.is_empty() {
            self.retry_stuck(now).await;
        }
        let due = due.into_iter().take_while(|_| started.elapsed() < PASS_MAX);
        let this = &*self;
        let tried = stream::iter(due).map(|job: Job| async move {
            let _turn = this.turn(job.meeting).await;
            (job, this.seal_unless_paused(job.meeting, now).await)
        });
        let tried: Vec<Attempt> = tried.buffer_unordered(CONCURRENCY).collect().await;
        for job in self.settle(tried).await {
            self.due.remove(&job.meeting);
        }
        self.overdue(started)
    }
}

/// A job, and why it has failed.
type Attempt = (Job, Result<(), String>);

const fn sealing(meeting: MeetingId) -> Job {
    Job { queue: Queue::Archives, meeting, item: 0 }
}

const fn restoring(meeting: MeetingId) -> Job {
    Job { queue: Queue::Archives, meeting, item: 1 }
}
