//! Merges speech intervals.

use crate::index::Span;

/// Intervals are merged if the pause between them is shorter than this.
pub(crate) const PAUSE_MS: u64 = 1_000;

/// Adds an interval. Intervals must be added in order of their start.
pub(crate) fn add(speech: &mut Vec<Span>, next: Span) {
    match speech.last_mut() {
        Some(last) if next.start_ms <= last.end_ms.saturating_add(PAUSE_MS) => {
            last.end_ms = last.end_ms.max(next.end_ms)
        }
        Some(_) | None => speech.push(next),
    }
}
