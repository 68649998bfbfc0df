//! Runs slow work on separate threads, so that it does not delay other requests.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, Weak};

use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;

/// The maximum number of concurrent jobs per queue. The other CPU cores must stay free for media.
const MAX_CONCURRENT: usize = 2;

/// The work failed or the node is stopping.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the work was interrupted")]
pub(crate) struct Interrupted;

/// A queue for long work, with its threads. Clones share both.
#[derive(Debug, Clone)]
pub(crate) struct Background {
    permits: Arc<Semaphore>,
    /// A one-permit semaphore for each owner that has work running or waiting.
    turns: Arc<Mutex<BTreeMap<String, Weak<Semaphore>>>>,
}

impl Default for Background {
    fn default() -> Self {
        Self { permits: Arc::new(Semaphore::new(MAX_CONCURRENT)), turns: Arc::default() }
    }
}

/// Evaluates recurrence rules in a queue of their own, so that they don't delay requests, searches and exports.
pub(crate) async fn evaluate_recurrence<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Interrupted> {
    static RULES: LazyLock<Background> = LazyLock::new(Background::default);
    RULES.run(work).await
}

impl Background {
    /// Runs `work` when it reaches the front of the queue.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Interrupted> {
        let permit = Arc::clone(&self.permits).acquire_owned().await.map_err(|_| Interrupted)?;
        let run = move || {
            // Held until the work is done, even if the caller has stopped waiting.
            let _permit = permit;
            work()
        };
        spawn_blocking(run).await.map_err(|_| Interrupted)
    }

    /// Runs `work` after all earlier work of the same owner, such as a meeting. Each owner thus occupies at most one
    /// thread or queue position.
    pub(crate) async fn run_for<T: Send + 'static>(
        &self,
        owner: String,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Interrupted> {
        let turn = self.turn_of(owner).acquire_owned().await.map_err(|_| Interrupted)?;
        let run = move || {
            let _turn = turn;
            work()
        };
        self.run(run).await
    }

    fn turn_of(&self, owner: String) -> Arc<Semaphore> {
        let mut turns = self.turns.lock();
        turns.get(&owner).and_then(Weak::upgrade).unwrap_or_else(|| {
            turns.retain(|_, turn| turn.strong_count() > 0);
            let turn = Arc::new(Semaphore::new(1));
            turns.insert(owner, Arc::downgrade(&turn));
            turn
        })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use futures_util::FutureExt;
    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn the_work_of_one_owner_takes_one_thread() {
        let background = Background::default();
        let (release, released) = oneshot::channel::<()>();
        let mut first = background.run_for("busy".to_owned(), move || released.blocking_recv()).boxed();
        assert!((&mut first).now_or_never().is_none());
        // A cancelled request still occupies its thread.
        drop(first);
        let has_run = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&has_run);
        let mut second = background.run_for("busy".to_owned(), move || flag.store(true, Ordering::SeqCst)).boxed();
        assert!((&mut second).now_or_never().is_none());
        assert_eq!(background.permits.available_permits(), MAX_CONCURRENT - 1);

        assert_eq!(background.run_for("other".to_owned(), || 7).await, Ok(7));
        assert!(!has_run.load(Ordering::SeqCst));
        release.send(()).unwrap();
        assert_eq!(second.await, Ok(()));
        // The first thread may have passed on its turn without having ended yet.
        drop(background.permits.acquire_many(MAX_CONCURRENT.try_into().unwrap()).await);
        background.run_for("last".to_owned(), || ()).await.unwrap();
        assert_eq!(background.turns.lock().len(), 1, "owners without work are forgotten");
    }
}
