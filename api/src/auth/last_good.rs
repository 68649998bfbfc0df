//! A provider's metadata or keys, with the last good copy standing in while they can't be read.
//!
//! The server that publishes these documents is often not the one at which users sign in, and can fail alone. Any failure
//! counts as an outage, since a maintenance page may have the status 200.
//!
//! **Invariant:** a key that the provider has withdrawn ends with the next successful read, or else after [`KEPT_FOR`].

use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use plenary_directory::model::Timestamp;

/// How long a copy may stand in, counted from when it was read.
pub(super) const KEPT_FOR: Duration = Duration::from_hours(24);

/// The pause between attempts while a copy stands in. A server that hangs delays each attempt by the whole timeout.
const RETRY_AFTER: Duration = Duration::from_secs(30);

type Outcome<T, E> = Result<Arc<T>, E>;

/// One document of a provider.
pub(super) struct LastGood<T, E> {
    /// Names the document in the log.
    source: String,
    reused_for: Duration,
    retry_after: Duration,
    kept_for: Duration,
    /// The latest attempt. It stays locked during a fetch.
    latest: tokio::sync::Mutex<Option<(Timestamp, Outcome<T, E>)>>,
    /// The number of finished attempts.
    attempts: AtomicU64,
    good: parking_lot::Mutex<Option<(Timestamp, Arc<T>)>>,
}

pub(super) struct Current<T, E> {
    pub(super) value: Arc<T>,
    /// Why `value` is only the last good copy, if it is.
    pub(super) outage: Option<E>,
}

impl<T, E: Clone + Display> LastGood<T, E> {
    /// The outcome of an attempt is reused for `reused_for`.
    pub(super) fn new(source: String, reused_for: Duration) -> Self {
        let (latest, attempts, good) = Default::default();
        Self { source, reused_for, retry_after: RETRY_AFTER, kept_for: KEPT_FOR, latest, attempts, good }
    }

    /// Tries again for each caller, for one who acts on [`Current::outage`].
    pub(super) fn without_pause(self) -> Self {
        Self { retry_after: Duration::ZERO, ..self }
    }

    /// Makes every failure an error.
    pub(super) fn without_copy(self) -> Self {
        Self { kept_for: Duration::ZERO, ..self }
    }

    /// Returns the document. Concurrent callers share one fetch, because anyone can start a sign-in.
    pub(super) async fn read(
        &self,
        now: Timestamp,
        fetch: impl Future<Output = Result<T, E>>,
    ) -> Result<Current<T, E>, E> {
        let before = self.attempts.load(Ordering::Acquire);
        let mut latest = self.latest.lock().await;
        let is_shared = self.attempts.load(Ordering::Acquire) > before;
        let reusable = latest.as_ref().filter(|(at, outcome)| {
            let is_paused = outcome.is_err() && age(*at, now) < self.retry_after && self.copy(now).is_some();
            is_shared || is_paused || age(*at, now) < self.reused_for
        });
        let outcome = if let Some((_, outcome)) = reusable {
            outcome.clone()
        } else {
            let outcome = self.refresh(now, fetch).await;
            *latest = Some((now, outcome.clone()));
            self.attempts.fetch_add(1, Ordering::Release);
            outcome
        };
        match outcome {
            Ok(value) => Ok(Current { value, outage: None }),
            Err(error) => match self.copy(now) {
                Some(value) => Ok(Current { value, outage: Some(error) }),
                None => Err(error),
            },
        }
    }

    /// The last good copy, unless it is too old.
    pub(super) fn copy(&self, now: Timestamp) -> Option<Arc<T>> {
        self.good.lock().clone().filter(|(at, _)| age(*at, now) < self.kept_for).map(|(_, value)| value)
    }

    /// Renews the copy. This is no attempt that [`Self::read`] would reuse or wait for.
    pub(super) async fn refresh(&self, now: Timestamp, fetch: impl Future<Output = Result<T, E>>) -> Outcome<T, E> {
        let read_at = || self.good.lock().as_ref().map(|(at, _)| *at);
        let before = read_at();
        let outcome = fetch.await.map(Arc::new);
        let mut good = self.good.lock();
        match (&outcome, good.as_ref().map(|(at, _)| *at)) {
            // A fetch that began later has overtaken this one.
            (Ok(_), Some(at)) if Some(at) != before && at > now => {}
            (Ok(value), _) => *good = Some((now, Arc::clone(value))),
            (Err(error), Some(at)) if age(at, now) < self.kept_for => tracing::warn!(
                source = self.source,
                age_seconds = age(at, now).as_secs(),
                %error,
                "an identity provider can't be read, so its last good copy is used"
            ),
            (Err(_), _) => {}
        }
        outcome
    }
}

/// The clock can be set back, which must not prolong anything without limit.
fn age(since: Timestamp, now: Timestamp) -> Duration {
    Duration::from_millis(since.millis().abs_diff(now.millis()))
}

#[cfg(test)]
mod tests {
    use tokio::task::yield_now;

    use super::*;

    type Document = LastGood<u32, &'static str>;

    const DOWN: Result<u32, &str> = Err("down");

    fn second(number: i64) -> Timestamp {
        Timestamp::from_millis(number * 1_000)
    }

    /// Reads while the provider answers with `answer`. Returns the value, and whether it is the copy.
    async fn read(document: &Document, at: i64, answer: Result<u32, &'static str>) -> Option<(u32, bool)> {
        let fetch = async {
            yield_now().await;
            answer
        };
        document.read(second(at), fetch).await.ok().map(|current| (*current.value, current.outage.is_some()))
    }

    #[tokio::test]
    async fn concurrent_callers_share_one_fetch() {
        let document = Document::new(String::new(), Duration::ZERO);
        let (first, next) = tokio::join!(read(&document, 0, Ok(1)), read(&document, 0, Ok(2)));
        assert_eq!([first, next], [Some((1, false)); 2]);
        assert_eq!(read(&document, 0, Ok(3)).await, Some((3, false)));
    }

    #[tokio::test]
    async fn attempts_pause_only_while_a_copy_stands_in() {
        let document = Document::new(String::new(), Duration::ZERO);
        for (at, answer, expected) in [
            (0, DOWN, None),
            (0, Ok(1), Some((1, false))),
            (1, DOWN, Some((1, true))),
            (30, Ok(2), Some((1, true))),
            (31, Ok(2), Some((2, false))),
            (86_430, DOWN, Some((2, true))),
            (86_431, DOWN, None),
            (86_431, Ok(3), Some((3, false))),
        ] {
            assert_eq!(read(&document, at, answer).await, expected, "second {at}");
        }
    }

    #[tokio::test]
    async fn a_slow_refresh_does_not_bring_back_an_older_document() {
        let document = Document::new(String::new(), Duration::ZERO);
        let slow = async {
            read(&document, 2, Ok(2)).await;
            Ok(1)
        };
        document.refresh(second(1), slow).await.unwrap();
        assert_eq!(document.copy(second(2)).as_deref(), Some(&2));
        read(&document, 0, Ok(3)).await;
        assert_eq!(document.copy(second(0)).as_deref(), Some(&3), "the clock was set back");
    }

    #[tokio::test]
    async fn without_a_copy_a_failure_is_an_error() {
        let document = Document::new(String::new(), Duration::from_secs(10)).without_copy();
        for (at, answer, expected) in [(0, Ok(1), Some((1, false))), (9, DOWN, Some((1, false))), (10, DOWN, None)] {
            assert_eq!(read(&document, at, answer).await, expected, "second {at}");
        }
    }
}
