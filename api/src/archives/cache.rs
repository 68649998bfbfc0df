//! A bounded cache of decoded archives. A page of the web client sends a dozen requests about the same meeting.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::ObjectId;
use plenary_directory::state::{ArchiveObject, Content};
use tokio::sync::{OnceCell, OwnedMutexGuard, Semaphore, SemaphorePermit};
use tokio::time::Instant;

/// The total size in bytes of the archives that are cached, and of those that are being loaded. Decoded content takes
/// about ten times as much memory. Archives that requests are using can exceed it.
pub(super) const BYTES: u32 = 4 * 1024 * 1024;

/// The size that an archive counts as at least, in bytes. It limits the number of entries and of concurrent loads.
const MIN_BYTES: u32 = 16 * 1024;

/// How long unused content stays in the cache.
const KEPT: Duration = Duration::from_secs(20);

struct Entry {
    /// One archive, or the segments that are combined in the content.
    objects: Vec<ObjectId>,
    weight: u32,
    used_at: Instant,
    /// Concurrent requests share one load.
    content: Arc<OnceCell<Arc<Content>>>,
}

impl Entry {
    /// Whether a request holds the content or waits for it. Evicting it would free nothing, and load a second copy.
    fn is_in_use(&self) -> bool {
        Arc::strong_count(&self.content) > 1 || self.content.get().is_some_and(|content| Arc::strong_count(content) > 1)
    }
}

pub(super) struct Cache {
    /// The least recently used entry comes first.
    entries: Mutex<VecDeque<Entry>>,
    loads: Semaphore,
    /// Large archives are loaded one at a time, and don't delay the others.
    large_loads: Semaphore,
    /// The archives that are being restored.
    restores: Mutex<HashMap<ObjectId, Weak<tokio::sync::Mutex<()>>>>,
}

impl Default for Cache {
    fn default() -> Self {
        Self {
            entries: Mutex::default(),
            loads: Semaphore::new(BYTES as usize),
            large_loads: Semaphore::new(1),
            restores: Mutex::default(),
        }
    }
}

fn weight(size: u64) -> u32 {
    u32::try_from(size).unwrap_or(u32::MAX).clamp(MIN_BYTES, BYTES)
}

impl Cache {
    /// Waits until nobody else on this node restores an archive. A class that returns all at once then sends it through
    /// the log once for each node, and not once for each person.
    pub(super) async fn turn(&self, archive: &ArchiveObject) -> OwnedMutexGuard<()> {
        let lock = {
            let mut restores = self.restores.lock();
            restores.retain(|_, lock| lock.strong_count() > 0);
            let lock = restores.get(&archive.object.id).and_then(Weak::upgrade).unwrap_or_default();
            restores.insert(archive.object.id, Arc::downgrade(&lock));
            lock
        };
        lock.lock_owned().await
    }

    /// Waits until there is room for the bytes of an archive.
    pub(super) async fn permit(&self, size: u64) -> SemaphorePermit<'_> {
        let (loads, permits) =
            if weight(size) > BYTES / 8 { (&self.large_loads, 1) } else { (&self.loads, weight(size)) };
        loads.acquire_many(permits).await.expect("the semaphore is never closed")
    }

    pub(super) async fn get_or_load(
        &self,
        archives: &[ArchiveObject],
        size: u64,
        load: impl Future<Output = Option<Content>>,
    ) -> Option<Arc<Content>> {
        let cell = self.cell(archives.iter().map(|one| one.object.id).collect(), weight(size));
        let load = async || {
            let _permit = self.permit(size).await;
            load.await.map(Arc::new).ok_or(())
        };
        cell.get_or_try_init(load).await.ok().cloned()
    }

    fn cell(&self, objects: Vec<ObjectId>, weight: u32) -> Arc<OnceCell<Arc<Content>>> {
        let mut entries = self.entries.lock();
        let known = entries.iter().position(|entry| entry.objects == objects).and_then(|at| entries.remove(at));
        let content = known.map(|entry| entry.content).unwrap_or_default();
        let mut total = weight + entries.iter().map(|entry| entry.weight).sum::<u32>();
        entries.retain(|entry| {
            let is_evicted = total > BYTES && !entry.is_in_use();
            total -= if is_evicted { entry.weight } else { 0 };
            !is_evicted
        });
        entries.push_back(Entry { objects, weight, used_at: Instant::now(), content: Arc::clone(&content) });
        content
    }

    pub(super) fn expire(&self) {
        self.entries.lock().retain(|entry| entry.used_at.elapsed() < KEPT || entry.is_in_use());
    }
}
