//! Output and parameters of tests.

use std::time::Duration;

/// Prints a line with results; the test runner shows it even if the test passes.
#[expect(clippy::print_stdout, reason = "the measured figures are a result of the test")]
pub fn say(line: impl std::fmt::Display) {
    println!("{line}");
}

/// A number from an environment variable, for longer runs: `FAILOVER_ROUNDS=10 cargo nextest run …`.
///
/// # Panics
/// When the variable is not an integer.
#[must_use]
pub fn setting(name: &str, fallback: u32) -> u32 {
    let value = std::env::var_os(name);
    value.map_or(fallback, |value| {
        let number = value.to_str().and_then(|text| text.parse().ok());
        number.unwrap_or_else(|| panic!("{name} = {value:?}: expected an integer"))
    })
}

/// Chooses the size of a test: `full` with `FULL_TESTS=yes`, otherwise `quick`.
pub fn test_size<T>(quick: T, full: T) -> T {
    if std::env::var_os("FULL_TESTS").is_some_and(|value| value == "yes") { full } else { quick }
}

/// Prints a duration and its limit. Exceeding the limit only fails a test on an otherwise idle machine, where
/// `scripts/test --times` sets `TIMES=held`.
///
/// # Panics
/// When the limit is exceeded and enforced.
pub fn report_duration(what: &str, took: Duration, limit: Duration) {
    say(format!("{what}: {took:.0?} (limit {limit:.0?})"));
    let counts = std::env::var_os("TIMES").is_some_and(|times| times == "held");
    assert!(!counts || took <= limit, "{what} took {took:.0?}, more than {limit:.0?}");
}
