//! Tells the operator that retention waits after a jump of the clock ([`State::time_jump`]).

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::Timestamp;
use plenary_directory::state::State;
use tokio_util::sync::CancellationToken;

use crate::ticks;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The time between two passes of retention in milliseconds. Its periods are days, so minutes do not matter.
const PASS_INTERVAL_MS: u64 = 10 * 60_000;

/// A jump is logged at this check. By then, the leader has confirmed one that other clocks agree with.
const LOGGED_AT_CHECK: u64 = 3;

/// The cause and the fix, if retention waits.
pub(crate) fn warning(state: &State, now: Timestamp) -> Option<String> {
    let (from, to) = (state.time_jump(now)?, now.max(state.now()));
    Some(format!(
        "retention is paused, because the clock has jumped from {from} to {to} and no other clock confirms that: \
         correct the clock within a day, after which retention continues; if it is right, run \
         `plenary cluster confirm-time`"
    ))
}

/// Logs the beginning and the end of each jump, until cancelled.
pub(crate) async fn log(directory: Arc<dyn Directory>, clock: Clock, cancelled: CancellationToken) {
    let mut checks = 0;
    while cancelled.run_until_cancelled(ticks::next(CHECK_INTERVAL)).await.is_some() {
        if let Some(problem) = warning(&directory.read_local(), clock.now()) {
            checks += 1;
            if checks == LOGGED_AT_CHECK {
                tracing::warn!(problem, "the clock may be wrong");
            }
        } else if std::mem::take(&mut checks) >= LOGGED_AT_CHECK {
            tracing::info!("the time was corrected or confirmed, and retention continues");
        }
    }
}

/// Waits for the next pass of retention after the `last` one, by the cluster's clock. A pass that is due during a jump
/// takes place when the jump ends.
pub(super) async fn next_pass(last: &mut Option<Timestamp>, directory: &dyn Directory, clock: &Clock) {
    loop {
        let now = clock.now();
        let is_due = last.is_none_or(|last| now.millis().abs_diff(last.millis()) >= PASS_INTERVAL_MS);
        if is_due && directory.read_local().trusts_time(now) {
            *last = Some(now);
            return;
        }
        ticks::next(CHECK_INTERVAL).await;
    }
}
