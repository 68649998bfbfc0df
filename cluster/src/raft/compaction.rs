//! Log compaction: when a node writes a snapshot, and when it purges the log before it.

use std::time::Duration;

use plenary_directory::record::VALUE_MAX;

use super::node::RaftNode;
use crate::runtime::{Instant, now};
use crate::types::LogId;

/// The minimum number of entries that make a snapshot due regardless of their size.
pub(super) const SNAPSHOT_ENTRIES: u64 = 10_000;

/// The minimum growth of the log, in bytes, that makes a snapshot due regardless of the number of entries.
pub(super) const SNAPSHOT_BYTES: u64 = if cfg!(test) { 4 * MIB } else { 64 * MIB };

/// How many entries before a snapshot are kept in the log, so that slightly lagging followers can still catch up.
pub(super) const ENTRIES_KEPT: u64 = 1000;

const MIB: u64 = 1024 * 1024;

// When the log reaches `SNAPSHOT_BYTES`, the snapshot must free at least half of it, even if all kept entries are full.
const _: () = assert!(cfg!(test) || 2 * ENTRIES_KEPT * VALUE_MAX as u64 <= SNAPSHOT_BYTES);

/// How many bytes of a snapshot even a slow and busy node receives and installs in a millisecond.
const INSTALLED_BYTES_PER_MS: u64 = 2_000;

/// The time that another node is given to install a snapshot of this size.
pub(super) const fn install_time(bytes: u64) -> Duration {
    Duration::from_millis(bytes / INSTALLED_BYTES_PER_MS)
}

/// Whether a snapshot is due after `entries` new log entries, which a restart may have to apply again. The interval
/// grows with the state's `records`, so that a snapshot costs at most one record per entry.
fn snapshot_is_due(entries: u64, records: usize) -> bool {
    entries >= SNAPSHOT_ENTRIES.max(records as u64)
}

/// Whether a snapshot is due after the log has grown by `log_bytes`. The log must also outgrow the previous snapshot
/// (Raft dissertation §5.1.2), so that a byte of log costs at most about two bytes of snapshot, whatever the state's size.
fn log_is_large(log_bytes: u64, snapshot_bytes: impl FnOnce() -> u64) -> bool {
    log_bytes >= SNAPSHOT_BYTES && log_bytes >= snapshot_bytes()
}

fn index(id: Option<LogId>) -> u64 {
    id.map_or(0, |id| id.index())
}

/// The state kept between ticks.
#[derive(Debug, Default)]
pub(super) struct Compaction {
    retention: Retention,
    erasure: ErasureProgress,
}

/// Delays the purge after a snapshot. A node that is still installing the previous snapshot needs the log from there on,
/// or it would have to start over.
#[derive(Debug, Default)]
struct Retention {
    /// The log indices of the previous and the newest snapshot.
    previous: u64,
    newest: u64,
    /// Until when the log between the two is kept.
    until: Option<Instant>,
}

impl Retention {
    /// The log index of the oldest snapshot from which a node may still continue.
    fn oldest_in_use(&mut self, now: Instant, snapshot: u64, bytes: impl FnOnce() -> u64) -> u64 {
        if snapshot != self.newest {
            *self = Self { previous: self.newest, newest: snapshot, until: Some(now + install_time(bytes())) };
        }
        if self.until.is_some_and(|until| now < until) { self.previous } else { self.newest }
    }
}

/// Progress in removing the data of erased people from this node's disk.
#[derive(Debug, Clone, Copy, Default)]
struct ErasureProgress {
    /// The `State::forgot_at` up to which erasure is complete.
    done: u64,
    /// The `State::forgot_at` being erased, and the last log index at its first purge, when a new chunk began.
    closed: Option<(u64, u64)>,
}

impl RaftNode {
    /// Takes the steps that are due. Every node does this periodically.
    pub(super) async fn compact(&self, compaction: &mut Compaction) {
        self.write_due_snapshot().await;
        self.purge_log(&mut compaction.retention).await;
        self.remove_erased_data(&mut compaction.erasure).await;
    }

    async fn purge_log(&self, retention: &mut Retention) {
        let (snapshot, purged) = self.with_metrics(|metrics| (index(metrics.snapshot), index(metrics.purged)));
        let in_use = retention.oldest_in_use(now(), snapshot, || self.snapshots.current_bytes());
        let upto = if self.space.status().has_space() { in_use } else { snapshot }.saturating_sub(ENTRIES_KEPT);
        if upto > purged
            && let Err(error) = self.raft.trigger().purge_log(upto).await
        {
            tracing::debug!(%error, "the log could not be purged");
        }
    }

    async fn write_due_snapshot(&self) {
        let (applied, snapshot) = self.with_metrics(|metrics| (index(metrics.last_applied), index(metrics.snapshot)));
        let entries = applied.saturating_sub(snapshot);
        // On a full disk, no new entries arrive to trigger a snapshot. Write one anyway, since purging frees space.
        let disk_full = entries > ENTRIES_KEPT && self.space.check_full();
        let is_large = entries > 0 && log_is_large(self.snapshots.log_bytes_since(), || self.snapshots.current_bytes());
        if (disk_full || is_large || snapshot_is_due(entries, self.read_state().records()))
            && let Err(error) = self.raft.trigger().snapshot().await
        {
            tracing::debug!(%error, "a snapshot could not be created");
        }
    }

    /// Purges all data written before a person's erasure from the disk, by writing a snapshot and then purging the log
    /// before it. Performs one step per tick.
    async fn remove_erased_data(&self, erasure: &mut ErasureProgress) {
        let forgot_at = self.read_state().forgot_at();
        if forgot_at <= erasure.done {
            return;
        }
        let (snapshot, purged, last) = self.with_metrics(|metrics| {
            (index(metrics.snapshot), index(metrics.purged), metrics.last_log_index.unwrap_or(0))
        });
        let (forgot_at, wanted) = erasure.closed.unwrap_or((forgot_at, forgot_at));
        let trigger = self.raft.trigger();
        let step = if snapshot < wanted {
            trigger.snapshot().await
        } else if purged < wanted {
            trigger.purge_log(snapshot).await
        } else if erasure.closed.is_none() {
            erasure.closed = Some((forgot_at, last));
            return;
        } else {
            // A sender that failed may have left part of an older snapshot. A transfer that still runs starts over.
            if let Ok(mut incoming) = self.incoming.try_lock() {
                *incoming = None;
                *erasure = ErasureProgress { done: forgot_at, closed: None };
            }
            return;
        };
        if let Err(error) = step {
            tracing::debug!(%error, "the removal of erased data from the disk is delayed");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshot_interval_grows_with_the_state() {
        let due = |entries| (0..).step_by(1000).take_while(|records| snapshot_is_due(entries, *records)).last();
        assert_eq!(due(9999), None);
        assert_eq!(due(10_000), Some(10_000));
        assert_eq!(due(50_000), Some(50_000));
        assert_eq!(due(1_500_000), Some(1_500_000));
    }

    #[test]
    fn log_must_outgrow_the_minimum_and_the_previous_snapshot() {
        assert!(!log_is_large(SNAPSHOT_BYTES - 1, || 0));
        assert!(log_is_large(SNAPSHOT_BYTES, || 0));
        assert!(!log_is_large(2 * SNAPSHOT_BYTES, || 3 * SNAPSHOT_BYTES));
        assert!(log_is_large(3 * SNAPSHOT_BYTES, || 3 * SNAPSHOT_BYTES));
    }

    #[test]
    fn the_log_stays_while_the_previous_snapshot_may_be_installed() {
        let (mut retention, start) = (Retention::default(), now());
        let mut in_use =
            |seconds, snapshot| retention.oldest_in_use(start + Duration::from_secs(seconds), snapshot, || 200_000_000);
        assert_eq!([in_use(0, 10), in_use(99, 10), in_use(100, 10)], [0, 0, 10]);
        assert_eq!([in_use(200, 20), in_use(210, 30)], [10, 20], "frequent snapshots don't make the log grow");
        assert_eq!(in_use(310, 30), 30);
    }
}
