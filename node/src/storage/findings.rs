//! The copies on this node's disk or in the bucket that were found to be missing or damaged. Reporting is cheap, so a
//! reader can continue immediately. The replicator handles the findings in batches.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::ObjectId;
use tokio::time::Instant;

use super::backend::Fault;

/// Counts damaged copies on this disk, and reads of damaged objects in the bucket.
pub(super) const DAMAGED_METRIC: &str = "plenary_storage_damaged_total";

/// The maximum number of findings that are added or sent together. Their ids fit into one frame.
pub(super) const BATCH_MAX: usize = 20_000;

#[derive(Debug, Default)]
pub(super) struct Findings {
    missing: Mutex<BTreeSet<ObjectId>>,
    damaged: Mutex<BTreeMap<ObjectId, Retry>>,
}

/// When to try a repair.
#[derive(Debug, Clone, Copy)]
struct Retry {
    at: Instant,
    /// The pause after the last failure.
    pause: Duration,
}

impl Findings {
    /// Records the result of a failed read, if it says something about the copy.
    pub(super) fn report(&self, object: ObjectId, fault: &Fault) {
        match fault {
            Fault::Missing => {
                self.missing.lock().insert(object);
            }
            Fault::Damaged { .. } => {
                self.damaged.lock().entry(object).or_insert_with(|| {
                    tracing::warn!(%object, "a file on the disk of this node is damaged; check the disk");
                    metrics::counter!(DAMAGED_METRIC).increment(1);
                    Retry { at: Instant::now(), pause: Duration::ZERO }
                });
            }
            Fault::Full { .. } | Fault::Failed(_) => {}
        }
    }

    /// Treats objects as damaged until they are repaired or found intact, without logging or counting them.
    pub(super) fn add_unreadable(&self, objects: impl IntoIterator<Item = ObjectId>) {
        let (mut damaged, retry) = (self.damaged.lock(), Retry { at: Instant::now(), pause: Duration::ZERO });
        for object in objects.into_iter().take(BATCH_MAX) {
            damaged.entry(object).or_insert(retry);
        }
    }

    pub(super) fn unreadable(&self) -> BTreeSet<ObjectId> {
        self.damaged.lock().keys().copied().collect()
    }

    pub(super) fn take_missing(&self) -> BTreeSet<ObjectId> {
        std::mem::take(&mut self.missing.lock())
    }

    /// The number of damaged copies that are not repaired yet.
    pub(super) fn damaged(&self) -> usize {
        self.damaged.lock().len()
    }

    /// The damaged copies whose repair is due.
    pub(super) fn due(&self, now: Instant) -> BTreeSet<ObjectId> {
        self.damaged.lock().iter().filter(|(_, retry)| retry.at <= now).map(|(object, _)| *object).collect()
    }

    /// Forgets a damaged copy, because it was repaired or is no longer needed.
    pub(super) fn resolve(&self, object: ObjectId) {
        self.damaged.lock().remove(&object);
    }

    /// Postpones a repair that has failed. The pause doubles each time, from `shortest` up to `longest`.
    pub(super) fn postpone(&self, object: ObjectId, shortest: Duration, longest: Duration) {
        if let Some(retry) = self.damaged.lock().get_mut(&object) {
            retry.pause = (retry.pause * 2).max(shortest).min(longest);
            retry.at = Instant::now() + retry.pause;
        }
    }
}
