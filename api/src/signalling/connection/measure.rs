//! Times how a client's media connection is set up, and counts whether that succeeds.

use std::time::Duration;

use tokio::time::Instant;

use crate::balance::MediaFailures;
use crate::client_address::ClientAddress;
use crate::ports::media::{MediaClose, MediaCommand, MediaEvent};

/// A client that leaves after it has waited this long for its media connection counts as a failure. A working network
/// needs a second or two, so a client that leaves earlier has probably changed its mind.
const GIVE_UP_AFTER: Duration = Duration::from_secs(5);

/// The progress of a media connection. Renegotiations are not measured.
#[derive(Debug)]
pub(super) struct MediaSetup {
    failures: MediaFailures,
    client: ClientAddress,
    phase: Phase,
    /// The client connects before its join, and so without TURN. A failure does not count, because the client then
    /// tries again. A success counts only with the join, so that previews don't hide the failures of real joins.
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
    pub(super) const fn new(failures: MediaFailures, client: ClientAddress) -> Self {
        Self { failures, client, phase: Phase::Idle, is_optional: false }
    }

    /// The client has sent `join`, so its connection counts from now on.
    pub(super) fn observe_join(&mut self) {
        if std::mem::take(&mut self.is_optional) && self.phase == Phase::Connected {
            self.count("connected");
        }
    }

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
                self.count("connected");
                Phase::Connected
            }
            (Phase::Connecting(_), MediaEvent::Closed(_)) => {
                self.count("failed");
                Phase::Idle
            }
            (Phase::Connected, MediaEvent::Closed(MediaClose::Lost)) if !self.is_optional => {
                metrics::counter!("plenary_media_connections_lost_total").increment(1);
                Phase::Idle
            }
            (Phase::Negotiating(_), MediaEvent::Answer { .. }) | (_, MediaEvent::Closed(_)) => Phase::Idle,
            (phase, _) => phase,
        };
    }

    fn count(&self, outcome: &'static str) {
        if !self.is_optional {
            self.failures.record(self.client, outcome == "connected");
            metrics::counter!("plenary_media_connections_total", "outcome" => outcome).increment(1);
        }
    }
}

impl Drop for MediaSetup {
    fn drop(&mut self) {
        if matches!(self.phase, Phase::Connecting(since) if since.elapsed() >= GIVE_UP_AFTER) {
            self.count("failed");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};

    use super::super::now;
    use super::*;

    /// Lists each use of a counter, by its outcome or else by its name.
    #[derive(Default)]
    struct Counted(RefCell<Vec<String>>);

    impl Recorder for Counted {
        fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
            let name = key.labels().next().map_or_else(|| key.name(), metrics::Label::value);
            self.0.borrow_mut().push(name.to_owned());
            Counter::noop()
        }

        fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
            Gauge::noop()
        }

        fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
            Histogram::noop()
        }
    }

    /// What is counted for a preview that is connecting, and then takes these steps.
    fn counted(steps: &[fn(&mut MediaSetup)]) -> Vec<String> {
        let recorder = Counted::default();
        metrics::with_local_recorder(&recorder, || {
            let (failures, client) = Default::default();
            let mut setup = MediaSetup { failures, client, phase: Phase::Connecting(now()), is_optional: true };
            for step in steps {
                step(&mut setup);
            }
        });
        recorder.0.into_inner()
    }

    fn connect(setup: &mut MediaSetup) {
        setup.observe_event(&MediaEvent::Connected, now());
    }

    fn join(setup: &mut MediaSetup) {
        setup.observe_join();
    }

    fn lose(setup: &mut MediaSetup) {
        setup.observe_event(&MediaEvent::Closed(MediaClose::Lost), now());
    }

    #[test]
    fn a_preview_counts_only_if_it_joins() {
        assert_eq!(counted(&[connect, lose]), Vec::<String>::new());
        assert_eq!(counted(&[lose]), Vec::<String>::new());
        assert_eq!(counted(&[connect, join, lose]), ["connected", "plenary_media_connections_lost_total"]);
        assert_eq!(counted(&[join, connect]), ["connected"]);
        assert_eq!(counted(&[join, lose]), ["failed"]);
    }
}
