//! Counts the bytes that were appended to the log since the newest snapshot, to tell when the next one is due.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// The growth of the log in bytes. Clones share it.
#[derive(Debug, Clone, Default)]
pub(super) struct LogGrowth(Arc<AtomicU64>);

impl LogGrowth {
    pub(super) fn add(&self, bytes: u64) {
        self.0.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(super) fn reset(&self) {
        self.0.store(0, Ordering::Relaxed);
    }

    pub(super) fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}
