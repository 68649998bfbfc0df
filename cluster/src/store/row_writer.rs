//! Writes the rows of the applied state in the background.
//!
//! ```text
//! apply ─► newest state ─► thread `rows`: wait for a quiet period ► wait until the log is durable ► write all changes
//! ```
//!
//! The rows can be restored from the newest snapshot and the log, so nothing waits for them. Writing has low priority,
//! because storing a row in sled takes more CPU time than all other work for its log entry. Rows that are created and
//! removed between two writes are never written. At startup, entries missing from the rows are applied again.
//!
//! A failed write is fatal. It is detected and reported immediately, even if no more entries are applied, so that a
//! member that would fail at the next entry does not appear healthy.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use arc_swap::ArcSwapOption;
use openraft::Instant as _;
use plenary_directory::record::encode_value;
use plenary_directory::state::{Change, State};
use tokio::sync::watch;

use super::StorageFault;
use super::machine::{APPLIED_KEY, MEMBERSHIP_KEY};
use super::packs;
use super::rows::Rows;
use super::sync::Durable;
use crate::runtime::now;
use crate::types::{LogId, StoredMembership};

/// How long no entry must have been applied before the rows are written.
const QUIET_PERIOD: Duration = Duration::from_millis(100);

/// The longest that row writes are delayed if there is never a quiet period.
const MAX_DELAY: Duration = Duration::from_secs(10);

/// How often to check for failed writes when nothing is applied.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The `nice` value of the thread. On Linux it affects only this thread.
const NICENESS: i32 = 10;

/// An applied state that is waiting to be written as rows.
#[derive(Debug, Clone)]
pub(super) struct AppliedState {
    pub(super) state: Arc<State>,
    pub(super) applied: Option<LogId>,
    pub(super) membership: StoredMembership,
}

/// Writes the rows. When dropped, it writes the remaining changes.
#[derive(Debug)]
pub(super) struct RowWriter {
    rows: Arc<dyn Rows>,
    /// The state that the rows contain. The thread takes it when it starts, so that it does not stay in memory.
    written: Written,
    /// Tracks how much of the log is durable. Row writes wait for it, so that the state on disk is never ahead of the
    /// log on disk. If `None`, the caller writes the rows immediately.
    durable: Option<Durable>,
    worker: Option<(Arc<Shared>, JoinHandle<()>)>,
    /// The reason why rows can no longer be written.
    fault: watch::Sender<Option<String>>,
}

impl RowWriter {
    /// Creates a writer for rows that already contain `written`.
    pub(super) fn new(rows: Arc<dyn Rows>, written: Arc<State>) -> Self {
        Self { rows, written: Written::Rows(written), durable: None, worker: None, fault: watch::Sender::new(None) }
    }

    /// A channel that receives the error once rows can no longer be written.
    pub(super) fn fault(&self) -> watch::Receiver<Option<String>> {
        self.fault.subscribe()
    }

    /// From now on, makes row writes wait until the log is durable.
    pub(super) fn attach(&mut self, durable: Durable) {
        self.durable = Some(durable);
    }

    /// Submits a newer state for writing.
    ///
    /// # Errors
    /// When an earlier write has failed.
    pub(super) fn submit(&mut self, newest: AppliedState) -> Result<(), StorageFault> {
        let Some(durable) = &self.durable else {
            return self.written.update(&*self.rows, &newest);
        };
        let (shared, thread) = match &mut self.worker {
            Some(worker) => worker,
            none => {
                let shared = Arc::new(Shared { fault: self.fault.clone(), ..Shared::default() });
                let (own, rows, written) =
                    (Arc::clone(&shared), Arc::clone(&self.rows), std::mem::take(&mut self.written));
                let durable = durable.clone();
                let thread = thread::Builder::new().name("rows".to_owned());
                none.insert((shared, thread.spawn(move || own.run(&*rows, written, &durable))?))
            }
        };
        if thread.is_finished() {
            let fault = self.fault.borrow().clone();
            return Err(StorageFault::Inconsistent(fault.unwrap_or_else(|| write_error(&"their thread has panicked"))));
        }
        self.rows.check().map_err(|fault| StorageFault::Inconsistent(write_error(&fault)))?;
        // Wake the thread only if it is idle. With a state pending, it is already writing or waiting to write.
        if shared.newest.swap(Some(Arc::new(newest))).is_none() {
            thread.thread().unpark();
        }
        Ok(())
    }

    /// Writes the remaining changes, as far as the log is durable, and stops.
    pub(super) fn stop(&mut self) {
        let Some((shared, thread)) = self.worker.take() else { return };
        shared.stopped.store(true, Ordering::SeqCst);
        thread.thread().unpark();
        if thread.join().is_err() {
            tracing::error!("the thread that writes rows has panicked");
        }
    }

    /// Stops without writing the remaining changes, because the rows are about to be replaced.
    pub(super) fn discard(&mut self) {
        self.worker.iter().for_each(|(shared, _)| shared.newest.store(None));
        self.stop();
    }

    /// Restarts the writer for rows that now contain `written`.
    pub(super) fn restart(&mut self, written: Arc<State>) -> Result<(), StorageFault> {
        self.discard();
        let has_packs = packs::has_packs(&*self.rows)?;
        self.written = if has_packs { Written::Packs(written.revision()) } else { Written::Rows(written) };
        Ok(())
    }
}

impl Drop for RowWriter {
    fn drop(&mut self) {
        self.stop();
    }
}

/// The data shared with the writer thread. It is lock-free, because the low-priority thread could otherwise hold a lock
/// that `apply` needs.
#[derive(Debug, Default)]
struct Shared {
    newest: ArcSwapOption<AppliedState>,
    stopped: AtomicBool,
    /// Set when the thread ends with an error.
    fault: watch::Sender<Option<String>>,
}

impl Shared {
    fn run(&self, rows: &dyn Rows, written: Written, durable: &Durable) {
        if let Err(error) = rustix::process::nice(NICENESS) {
            tracing::debug!(%error, "rows are written with normal priority");
        }
        if let Err(fault) = self.write_all(rows, written, durable) {
            tracing::error!(%fault, "the rows of the applied state can't be written");
            self.fault.send_replace(Some(write_error(&fault)));
        }
    }

    fn write_all(&self, rows: &dyn Rows, mut written: Written, durable: &Durable) -> Result<(), StorageFault> {
        while let Some(due) = self.next_due(rows, durable)? {
            written.update(rows, &due)?;
        }
        Ok(())
    }

    /// Waits until the newest state should be written, and returns it.
    fn next_due(&self, rows: &dyn Rows, durable: &Durable) -> Result<Option<Arc<AppliedState>>, StorageFault> {
        while self.newest.load().is_none() && !self.is_stopped() {
            rows.check()?;
            thread::park_timeout(CHECK_INTERVAL);
        }
        let started = now();
        while !(self.is_stopped() || self.is_quiet() || started.elapsed() > MAX_DELAY) {}
        let Some(due) = self.newest.swap(None) else { return Ok(None) };
        while !is_durable(&due, durable) {
            if self.is_stopped() {
                return Ok(None);
            }
            thread::park_timeout(QUIET_PERIOD);
        }
        Ok(Some(due))
    }

    /// Waits for [`QUIET_PERIOD`], and returns whether nothing was applied in that time.
    fn is_quiet(&self) -> bool {
        let (before, started) = (self.newest.load_full(), now());
        // Loop, because the thread may wake early, or immediately because of an earlier wake-up call.
        while started.elapsed() < QUIET_PERIOD && !self.is_stopped() {
            thread::park_timeout(QUIET_PERIOD);
        }
        self.newest.load().as_ref().zip(before.as_ref()).is_none_or(|(newest, before)| Arc::ptr_eq(newest, before))
    }

    fn is_stopped(&self) -> bool {
        self.stopped.load(Ordering::SeqCst)
    }
}

fn write_error(fault: &dyn std::fmt::Display) -> String {
    format!("rows can't be written: {fault}")
}

/// Whether the log is durable up to this state. Always false after a log failure.
fn is_durable(reached: &AppliedState, durable: &Durable) -> bool {
    reached.applied.is_none_or(|applied| durable.covers(applied.index()).unwrap_or(false))
}

/// What the database contains.
#[derive(Debug)]
enum Written {
    Rows(Arc<State>),
    /// The state at this log index, in [`packs`].
    Packs(u64),
}

impl Default for Written {
    fn default() -> Self {
        Self::Rows(Arc::default())
    }
}

impl Written {
    /// Writes a newer state with its applied log id, unless the packs are still recent enough.
    fn update(&mut self, rows: &dyn Rows, reached: &AppliedState) -> Result<(), StorageFault> {
        let (state, is_packed) = (&reached.state, packs::is_packed(&reached.state));
        let before = match self {
            Self::Packs(revision) if !packs::are_outdated(*revision, state) => return Ok(()),
            // An erasure needs a new database, because sled keeps old rows in its files for a long time.
            Self::Rows(before) if !is_packed && state.forgot_at() <= before.forgot_at() && !rows.is_bloated() => {
                Arc::clone(before)
            }
            Self::Rows(_) | Self::Packs(_) => rows.recreate().map(|()| Arc::default())?,
        };
        let changes = state.changes_since(&before);
        let changes: Box<dyn Iterator<Item = _>> =
            if is_packed { Box::new(packs::pack(changes)) } else { Box::new(changes) };
        let metadata_rows = metadata_rows(reached.applied, &reached.membership)?;
        rows.write(&mut changes.map(|change| change.map_err(StorageFault::from)).chain(metadata_rows.map(Ok)))?;
        *self = if is_packed { Self::Packs(state.revision()) } else { Self::Rows(Arc::clone(state)) };
        Ok(())
    }
}

/// Builds the changes that store the applied log id and the membership. Their previous values are not set.
pub(super) fn metadata_rows(
    applied: Option<LogId>,
    membership: &StoredMembership,
) -> Result<[Change; 2], StorageFault> {
    let row = |key: &[u8], after: Vec<u8>| Change { key: key.to_vec(), before: None, after: Some(after) };
    Ok([row(APPLIED_KEY, encode_value(&applied)?), row(MEMBERSHIP_KEY, encode_value(membership)?)])
}

#[cfg(test)]
mod tests {
    use openraft::vote::RaftLeaderId;
    use parking_lot::Mutex;
    use plenary_directory::model::NodeId;
    use plenary_directory::record::decode;
    use plenary_directory::state::Row;

    use super::*;
    use crate::store::rows::Changes;
    use crate::types::TypeConfig;

    /// A mock that records the log index of each write, and can be made to fail.
    #[derive(Debug, Default)]
    struct RecordedRows {
        batches: Mutex<Vec<u64>>,
        fails: AtomicBool,
        /// Set to simulate written data that did not reach the disk.
        lost: AtomicBool,
        is_bloated: AtomicBool,
    }

    impl Rows for RecordedRows {
        fn get(&self, _: &[u8]) -> Result<Option<Vec<u8>>, StorageFault> {
            Ok(None)
        }

        fn from(&self, _: &[u8]) -> Box<dyn Iterator<Item = Result<Row, StorageFault>> + '_> {
            Box::new(std::iter::empty())
        }

        fn write(&self, changes: Changes<'_>) -> Result<(), StorageFault> {
            if self.fails.load(Ordering::SeqCst) {
                return Err(StorageFault::Inconsistent("no more".to_owned()));
            }
            let applied = changes.map(|change| change.expect("a change")).find(|change| change.key == APPLIED_KEY);
            let applied = applied.and_then(|change| change.after).expect("each batch says how far it comes");
            let applied: Option<LogId> = decode(&applied).expect("decodes");
            self.batches.lock().push(applied.expect("an entry").index());
            Ok(())
        }

        fn recreate(&self) -> Result<(), StorageFault> {
            self.batches.lock().clear();
            self.is_bloated.store(false, Ordering::SeqCst);
            Ok(())
        }

        fn is_bloated(&self) -> bool {
            self.is_bloated.load(Ordering::SeqCst)
        }

        fn check(&self) -> Result<(), StorageFault> {
            let lost = self.lost.load(Ordering::SeqCst);
            if lost { Err(StorageFault::Inconsistent("lost".to_owned())) } else { Ok(()) }
        }

        fn installing(&self) -> Result<Option<String>, StorageFault> {
            Ok(None)
        }

        fn set_installing(&self, _: Option<&str>) -> Result<(), StorageFault> {
            Ok(())
        }
    }

    fn state_at(index: u64) -> AppliedState {
        let leader = <openraft::alias::LeaderIdOf<TypeConfig> as RaftLeaderId>::new(1, NodeId::new(1));
        let applied = Some(LogId::new(leader.to_committed(), index));
        AppliedState { state: Arc::default(), applied, membership: StoredMembership::default() }
    }

    fn writer(rows: &Arc<RecordedRows>, durable: Durable) -> RowWriter {
        let mut writer = RowWriter::new(Arc::<RecordedRows>::clone(rows), Arc::default());
        writer.attach(durable);
        writer
    }

    fn until(what: &str, holds: impl Fn() -> bool) {
        let started = now();
        while !holds() {
            assert!(started.elapsed() < Duration::from_secs(20), "{what}");
            thread::yield_now();
        }
    }

    #[test]
    fn consecutive_entries_are_written_in_one_batch() {
        let rows = Arc::new(RecordedRows::default());
        let (set_durable, durable) = Durable::of(51);
        set_durable(51);
        let mut writer = writer(&rows, durable);
        (1..=50).for_each(|index| writer.submit(state_at(index)).expect("taken"));
        until("rows are written in a quiet period", || !rows.batches.lock().is_empty());
        drop(writer);
        assert_eq!(*rows.batches.lock(), [50]);
    }

    #[test]
    fn bloated_rows_are_written_to_a_new_database() {
        let (rows, mut written) = (RecordedRows::default(), Written::default());
        for index in 1..=3 {
            rows.is_bloated.fetch_or(index == 2, Ordering::SeqCst);
            written.update(&rows, &state_at(index)).expect("written");
        }
        assert_eq!(*rows.batches.lock(), [2, 3]);
    }

    #[test]
    fn the_state_from_the_start_is_released() {
        let (rows, at_start) = (Arc::new(RecordedRows::default()), Arc::<State>::default());
        let (set_durable, durable) = Durable::of(u64::MAX);
        set_durable(u64::MAX);
        let mut writer = writer(&rows, durable);
        writer.restart(Arc::clone(&at_start)).expect("restarts");
        writer.submit(state_at(1)).expect("taken");
        until("only this test refers to it", || Arc::strong_count(&at_start) == 1);
    }

    #[test]
    fn rows_wait_for_a_quiet_period() {
        let rows = Arc::new(RecordedRows::default());
        let (set_durable, durable) = Durable::of(u64::MAX);
        set_durable(u64::MAX);
        let mut writer = writer(&rows, durable);
        writer.submit(state_at(1)).expect("taken");
        until("the first are written", || *rows.batches.lock() == [1]);
        let started = now();
        let (mut index, mut stalls, mut previous) = (1, 0, started);
        while started.elapsed() < QUIET_PERIOD * 5 {
            index += 1;
            writer.submit(state_at(index)).expect("taken");
            thread::yield_now();
            let at = now();
            stalls += usize::from(at - previous >= QUIET_PERIOD / 2);
            previous = at;
        }
        // Besides the first and the last write, allow those that a stall of the test machine explains: it can look
        // like a quiet period before and after a submission.
        let batches = rows.batches.lock().clone();
        assert!(batches.len() <= 2 + 2 * stalls, "{batches:?} with {stalls} stalls");
        until("the last are written", || rows.batches.lock().last() == Some(&index));
    }

    #[test]
    fn rows_wait_for_the_log() {
        let rows = Arc::new(RecordedRows::default());
        let (set_durable, durable) = Durable::of(10);
        let mut waiting = writer(&rows, durable.clone());
        waiting.submit(state_at(5)).expect("taken");
        // A dropped writer writes its remaining rows, but here it must not, because the log is not durable yet.
        drop(waiting);
        assert!(rows.batches.lock().is_empty());
        let mut waiting = writer(&rows, durable);
        waiting.submit(state_at(5)).expect("taken");
        set_durable(6);
        until("rows are written", || *rows.batches.lock() == [5]);
    }

    #[test]
    fn failed_write_is_reported_to_the_next_submit() {
        let rows = Arc::new(RecordedRows::default());
        rows.fails.store(true, Ordering::SeqCst);
        let (set_durable, durable) = Durable::of(10);
        set_durable(10);
        let mut writer = writer(&rows, durable);
        let fault = writer.fault();
        writer.submit(state_at(1)).expect("taken");
        // Wait for the failure first, because submitting another state would restart the quiet period.
        until("the write has failed", || fault.borrow().is_some());
        let failed = Mutex::new(writer);
        until("the failure is reported", || failed.lock().submit(state_at(2)).is_err());
    }

    #[test]
    fn failed_write_is_reported_without_another_submit() {
        let rows = Arc::new(RecordedRows::default());
        rows.fails.store(true, Ordering::SeqCst);
        let (set_durable, durable) = Durable::of(10);
        set_durable(10);
        let mut writer = writer(&rows, durable);
        let fault = writer.fault();
        writer.submit(state_at(1)).expect("taken");
        until("the failure is reported", || fault.borrow().is_some());
        assert_eq!(fault.borrow().as_deref(), Some("rows can't be written: no more"));
    }

    #[test]
    fn lost_data_is_reported_immediately() {
        let rows = Arc::new(RecordedRows::default());
        let (set_durable, durable) = Durable::of(10);
        set_durable(10);
        let mut writer = writer(&rows, durable);
        let fault = writer.fault();
        writer.submit(state_at(1)).expect("taken");
        until("rows are written", || *rows.batches.lock() == [1]);
        rows.lost.store(true, Ordering::SeqCst);
        assert!(writer.submit(state_at(2)).is_err(), "nothing is applied on top of it");
        until("the loss is reported", || fault.borrow().is_some());
    }
}
