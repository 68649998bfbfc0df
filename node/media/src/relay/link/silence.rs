//! A circuit breaker (RFC 8083 §4.1). A path that is flooded loses markers and reports, and would also lose the probes of
//! the failure detector. So while reports are overdue, only speech and control frames are sent.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// How much later than the last report the next may be. On a busy link it allows for two that are lost. It is short enough that Raft's
/// leader is not replaced.
const OVERDUE: Duration = Duration::from_millis(100);
/// How many markers are remembered.
const MARKERS: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Silence {
    /// When the markers without a report were sent.
    unanswered: VecDeque<Instant>,
    /// The time that the last report has taken; `None` for a peer that has sent none.
    round_trip: Option<Duration>,
    /// When reports are overdue.
    from: Option<Instant>,
}

impl Silence {
    pub(super) fn has_begun(&self, now: Instant) -> bool {
        self.from.is_some_and(|from| from <= now)
    }

    /// For how long reports have been overdue.
    pub(super) fn length(&self, now: Instant) -> Option<Duration> {
        now.checked_duration_since(self.from?)
    }

    pub(super) fn handle_marker(&mut self, now: Instant) {
        if self.unanswered.len() < MARKERS {
            self.unanswered.push_back(now);
            self.update();
        }
    }

    pub(super) fn handle_report(&mut self, now: Instant, marked_at: Instant) {
        while self.unanswered.pop_front_if(|at| *at <= marked_at).is_some() {}
        self.round_trip = Some(now.saturating_duration_since(marked_at));
        self.update();
    }

    fn update(&mut self) {
        self.from =
            self.unanswered.front().zip(self.round_trip).map(|(oldest, round_trip)| *oldest + round_trip + OVERDUE);
    }
}
