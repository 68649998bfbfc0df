//! Slows the timers of an idle cluster. Waking threads is most of what such a node costs, so the timers also fire
//! together, and their messages share packets.

use std::time::Duration;

use openraft::Instant as _;
use plenary_directory::state::State;

use super::node::RaftNode;
use crate::runtime::{Instant, now};

/// A cluster without sessions is idle after this long without a write.
const IDLE_AFTER: Duration = Duration::from_secs(5);

/// The interval of heartbeats and maintenance in an idle cluster.
pub(super) const IDLE_INTERVAL: Duration = Duration::from_millis(500);

/// The latest revision, and when it was first seen.
#[derive(Debug, Default)]
pub(super) struct Activity(Option<(u64, Instant)>);

impl Activity {
    /// Whether the cluster is idle. Call this at every tick.
    pub(super) fn is_idle(&mut self, state: &State) -> bool {
        self.0.take_if(|(revision, _)| *revision != state.revision());
        let (_, since) = self.0.get_or_insert_with(|| (state.revision(), now()));
        state.sessions() == 0 && since.elapsed() >= IDLE_AFTER
    }
}

impl RaftNode {
    /// The next time at which the uptime is a multiple of `period`.
    pub(super) fn next_tick(&self, period: Duration) -> Instant {
        now() + (period - Duration::from_nanos_u128(self.uptime().as_nanos() % period.as_nanos()))
    }
}
