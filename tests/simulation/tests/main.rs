//! Simulations that are part of the regular tests.

mod archives;
mod executor;
mod planted;
mod seeds;

/// The lowest priority.
const NICENESS: i32 = 19;

/// Lowers the CPU priority, so as not to slow down parallel tests with real nodes. Simulated time is unaffected.
fn yield_to_others() {
    let _ = rustix::process::nice(NICENESS);
}
