//! Time, tasks and randomness for this crate, all from the runtime that openraft uses.
//!
//! In production that runtime is tokio. With the `simulation` feature it is `simulated::Runtime`, which is
//! deterministic on threads that run a simulation, and delegates to tokio on all others.

#[cfg(feature = "simulation")]
pub(crate) mod executor;
#[cfg(feature = "simulation")]
pub(crate) mod random;
#[cfg(feature = "simulation")]
pub(crate) mod simulated;

use std::future::Future;
use std::time::Duration;

use openraft::{AsyncRuntime, Instant as _};
use rand::{Rng, RngExt};

#[cfg(not(feature = "simulation"))]
pub(crate) type Runtime = openraft::impls::TokioRuntime;
#[cfg(feature = "simulation")]
pub(crate) use simulated::Runtime;

/// A point in time on the runtime's monotonic clock.
pub(crate) type Instant = <Runtime as AsyncRuntime>::Instant;

/// The deadline has passed.
#[derive(Debug)]
pub(crate) struct Elapsed;

pub(crate) fn now() -> Instant {
    Instant::now()
}

/// The time left until `deadline`; zero when it has passed.
pub(super) fn time_until(deadline: Instant) -> Duration {
    deadline.saturating_duration_since(now())
}

pub(crate) async fn sleep_until(deadline: Instant) {
    Runtime::sleep_until(deadline).await;
}

pub(super) async fn timeout_at<T>(deadline: Instant, future: impl Future<Output = T> + Send) -> Result<T, Elapsed> {
    Runtime::timeout_at(deadline, future).await.map_err(|_| Elapsed)
}

pub(super) async fn timeout<T>(time: Duration, future: impl Future<Output = T> + Send) -> Result<T, Elapsed> {
    timeout_at(now() + time, future).await
}

pub(super) fn random() -> u32 {
    Runtime::thread_rng().next_u32()
}

/// A random number below `end`, which must be at least 1.
pub(super) fn random_below(end: usize) -> usize {
    Runtime::thread_rng().random_range(0..end.max(1))
}

/// Runs blocking work on another thread. Returns `None` if the work panicked or the process is exiting.
#[cfg(not(feature = "simulation"))]
pub(crate) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    tokio::task::spawn_blocking(work).await.ok()
}
#[cfg(feature = "simulation")]
pub(crate) use simulated::blocking;

/// Tasks that are aborted when their owner is dropped.
#[cfg(not(feature = "simulation"))]
pub(super) type Tasks = tokio::task::JoinSet<()>;
#[cfg(feature = "simulation")]
pub(super) use simulated::Tasks;
