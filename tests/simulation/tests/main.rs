//! Simulations that are part of the regular tests.

mod archives;
mod executor;
mod jobs;
mod seeds;

/// Chooses a number of runs: `scripts/test --full` tries more.
fn runs<T>(quick: T, full: T) -> T {
    if std::env::var_os("FULL_TESTS").is_some() { full } else { quick }
}
