//! Times how a client's media connection is set up, and counts whether that succeeds.

use std::time::Duration;

use tokio::time::Instant;

use crate::ports::media::{MediaClose, MediaCommand, MediaEvent};

/// A client that leaves after it has waited this long for its media connection counts as a failure. A working network
/// needs a second or two, so a client that leaves earlier has probably changed its mind.
const GIVE_UP_AFTER: Duration = Duration::from_secs(5);

/// The progress of a media connection. Renegotiations are not measured.
#[derive(Debug, Default)]
pub(super) struct MediaSetup {
    phase: Phase,
    /// The client connects before its join, and so without TURN. A failure does not count, because it then tries again.
    pub(super) is_optional: bool,
}

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum Phase {
    #[default]
    Idle,
    /// The first offer was passed to the worker at this time.
    Negotiating(Instant),
    /// The worker answered at this time.
    Connecting(Instant),
    Connected,
}

impl MediaSetup {
    pub(super) fn observe_command(&mut self, command: &MediaCommand, now: Instant) {
        if self.phase == Phase::Idle && matches!(command, MediaCommand::Offer { .. }) {
            self.phase = Phase::Negotiating(now);
        }
    }

    pub(super) fn observe_event(&mut self, event: &MediaEvent, now: Instant) {
        self.phase = match (self.phase, event) {
            (Phase::Negotiating(since), MediaEvent::Answer { result: Ok(_), .. }) => {
                metrics::histogram!("plenary_join_phase_seconds", "phase" => "negotiation").record(now - since);
                Phase::Connecting(now)
            }
            (Phase::Connecting(since), MediaEvent::Connected) => {
                metrics::histogram!("plenary_join_phase_seconds", "phase" => "connection").record(now - since);
                count("connected");
                Phase::Connected
            }
            (Phase::Connecting(_), MediaEvent::Closed(_)) => {
                self.count_failure();
                Phase::Idle
            }
            (Phase::Connected, MediaEvent::Closed(MediaClose::Lost)) => {
                metrics::counter!("plenary_media_connections_lost_total").increment(1);
                Phase::Idle
            }
            (Phase::Negotiating(_), MediaEvent::Answer { .. }) | (_, MediaEvent::Closed(_)) => Phase::Idle,
            (phase, _) => phase,
        };
    }

    fn count_failure(&self) {
        if !self.is_optional {
            count("failed");
        }
    }
}

impl Drop for MediaSetup {
    fn drop(&mut self) {
        if matches!(self.phase, Phase::Connecting(since) if since.elapsed() >= GIVE_UP_AFTER) {
            self.count_failure();
        }
    }
}

fn count(outcome: &'static str) {
    metrics::counter!("plenary_media_connections_total", "outcome" => outcome).increment(1);
}
