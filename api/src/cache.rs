//! A cache of limited size, for values that many requests need at the same time.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::OnceCell;

/// The maximum number of values, so that searching stays fast if they are tiny.
const ENTRIES_MAX: usize = 500;

/// A value and its size in bytes, once it is loaded.
type Slot<V> = Arc<OnceCell<(V, usize)>>;

/// It knows nothing about access: check that before asking it.
#[derive(Debug)]
pub(crate) struct Cache<K, V, const BYTES_MAX: usize> {
    /// The most recently used entry is last. It stays even if it is too large.
    entries: Mutex<VecDeque<(K, Slot<V>)>>,
}

impl<K, V, const BYTES_MAX: usize> Default for Cache<K, V, BYTES_MAX> {
    fn default() -> Self {
        Self { entries: Mutex::default() }
    }
}

impl<K: PartialEq, V: Clone, const BYTES_MAX: usize> Cache<K, V, BYTES_MAX> {
    /// `load` returns the value and its size. Simultaneous callers share one load; if that fails, the next caller tries again.
    pub(crate) async fn get<E>(&self, key: K, load: impl Future<Output = Result<(V, usize), E>>) -> Result<V, E> {
        let slot = self.slot(key);
        if let Some((value, _)) = slot.get() {
            return Ok(value.clone());
        }
        let value = slot.get_or_try_init(|| load).await.map(|(value, _)| value.clone());
        self.evict();
        value
    }

    fn slot(&self, key: K) -> Slot<V> {
        let mut entries = self.entries.lock();
        let known = entries.iter().rposition(|(other, _)| *other == key).and_then(|at| entries.remove(at));
        let slot = known.map_or_else(Arc::default, |(_, slot)| slot);
        entries.push_back((key, Arc::clone(&slot)));
        slot
    }

    fn evict(&self) {
        let (mut entries, mut bytes) = (self.entries.lock(), 0);
        let fitting = entries.iter().rev().take(ENTRIES_MAX).take_while(|(_, slot)| {
            bytes += slot.get().map_or(0, |(_, size)| *size);
            bytes <= BYTES_MAX
        });
        let surplus = entries.len().saturating_sub(fitting.count().max(1));
        entries.drain(..surplus);
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    #[tokio::test]
    async fn the_least_recently_used_values_make_room() {
        for (size, fitting) in [(2_000_000, 16), (1, 500), (40_000_000, 1)] {
            let cache = Cache::<u32, bool, 32_000_000>::default();
            let is_cached = async |key| cache.get(key, ready(Err(()))).await.is_ok();
            for key in (0..fitting).chain([0, fitting]) {
                cache.get(key, ready(Ok::<_, ()>((true, size)))).await.unwrap();
            }
            let oldest = u32::from(fitting > 1);
            assert_eq!([is_cached(fitting).await, is_cached(0).await], [true, fitting > 1]);
            assert!(!is_cached(oldest).await, "with values of {size} bytes");
        }
    }
}
