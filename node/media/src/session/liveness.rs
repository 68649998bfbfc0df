//! Tracks whether a client is still connected: it must connect within a timeout after its first offer, and then keep
//! sending packets.
//!
//! Any authentic packet counts, not only the consent checks that browsers send (RFC 7675). Some clients send no checks
//! once they are connected, such as libnice up to 0.1.21, which GStreamer uses.

use std::time::{Duration, Instant};

use crate::io::CloseReason;

/// The two timeouts for connecting: since the last packet, and since the offer. The second is long because DTLS
/// handshakes queue up when a thousand clients join simultaneously.
const CONNECT_TIMEOUTS: (Duration, Duration) = (Duration::from_secs(15), Duration::from_secs(60));
/// The timeouts without packets: this one notifies the client, and the next one closes the session. Browsers check
/// consent every 2.5 s and send reports every second, so one lost check is tolerated before the notification, and a
/// second one before the session is closed.
const SILENT_TIMEOUT: Duration = Duration::from_secs(3);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(6);
/// Other clients check consent every 4 to 6 s (RFC 7675 §5.1). The timeouts grow to these multiples of the longest
/// interval between two packets so far.
const INTERVAL_FACTORS: (f64, f64) = (1.25, 2.5);
/// The timeout for subscribe-only clients without checks, which just send a report every 2.5–7.5 s (RFC 3550 §6.2).
const CLOSE_TIMEOUT_WITHOUT_CHECKS: Duration = Duration::from_secs(20);
/// A client that has sent packets but no check for this long after connecting is assumed not to send consent checks. A
/// later check reverses that assumption.
const CONSENT_DELAY: Duration = Duration::from_secs(3);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// No offer has arrived yet. An offer is optional: a participant without media only uses signalling.
    Idle,
    /// The client is connecting. Holds the times of the first offer and of the last packet.
    Connecting(Instant, Instant),
    /// The client is connected. Holds the time of its last packet.
    Active(Instant),
    /// The client was notified that its packets are not arriving. Holds the time of its last packet.
    Silent(Instant),
}

#[derive(Debug)]
pub(super) struct Liveness {
    state: State,
    /// The longest interval between two packets so far, and the timeouts that follow from it: for the notification, and
    /// for closing the session.
    longest_interval: Duration,
    silent_timeout: Duration,
    close_timeout: Duration,
    consent: Consent,
}

/// Whether a client continues to send connectivity checks once it is connected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Consent {
    /// Not known yet; holds the time at which the client connected.
    Unknown(Instant),
    Checked,
    Unchecked,
}

/// The result of a timeout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LivenessEvent {
    /// The client should look for another network path.
    Silent,
    /// The session has to be closed.
    Closed(CloseReason),
}

impl Liveness {
    pub(super) const fn new(now: Instant) -> Self {
        let (state, consent) = (State::Idle, Consent::Unknown(now));
        Self {
            state,
            longest_interval: Duration::ZERO,
            silent_timeout: SILENT_TIMEOUT,
            close_timeout: CLOSE_TIMEOUT,
            consent,
        }
    }

    /// Keeps the session for at least this long without packets.
    pub(super) fn tolerate(&mut self, outage: Duration) {
        self.close_timeout = self.close_timeout.max(outage);
    }

    /// Starts the connection timeout after an offer was answered, unless the client is already connected.
    pub(super) const fn start_connecting(&mut self, now: Instant) {
        if matches!(self.state, State::Idle) {
            self.state = State::Connecting(now, now);
        }
    }

    /// ICE and DTLS have completed.
    pub(super) const fn connect(&mut self, now: Instant) {
        self.state = State::Active(now);
        self.consent = Consent::Unknown(now);
    }

    pub(super) const fn is_connected(&self) -> bool {
        matches!(self.state, State::Active(_) | State::Silent(_))
    }

    /// Handles an authentic connectivity check.
    pub(super) fn handle_check(&mut self, now: Instant) {
        let settled =
            if let Consent::Unknown(connected) = self.consent { now >= connected + CONSENT_DELAY } else { true };
        if self.is_connected() && settled {
            self.consent = Consent::Checked;
        }
        self.record_packet(now);
    }

    /// Handles any other authentic packet.
    pub(super) fn handle_packet(&mut self, now: Instant) {
        if let Consent::Unknown(connected) = self.consent
            && self.is_connected()
            && now >= connected + CONSENT_DELAY
        {
            self.consent = Consent::Unchecked;
        }
        self.record_packet(now);
    }

    fn record_packet(&mut self, now: Instant) {
        if let State::Connecting(_, last_packet) = &mut self.state {
            *last_packet = now;
        }
        if let State::Active(before) | State::Silent(before) = self.state {
            self.state = State::Active(now);
            let between = now.saturating_duration_since(before);
            if between > self.longest_interval {
                self.longest_interval = between;
                (self.silent_timeout, self.close_timeout) = (
                    SILENT_TIMEOUT.max(between.mul_f64(INTERVAL_FACTORS.0)),
                    self.close_timeout.max(between.mul_f64(INTERVAL_FACTORS.1)),
                );
            }
        }
    }

    /// When [`Self::poll`] is due.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        match self.state {
            State::Idle => None,
            State::Connecting(offered, last_packet) => {
                Some((last_packet + CONNECT_TIMEOUTS.0).min(offered + CONNECT_TIMEOUTS.1))
            }
            State::Active(last_packet) => Some(last_packet + self.silent_timeout),
            State::Silent(last_packet) if self.consent == Consent::Unchecked => {
                Some(last_packet + self.close_timeout.max(CLOSE_TIMEOUT_WITHOUT_CHECKS))
            }
            State::Silent(last_packet) => Some(last_packet + self.close_timeout),
        }
    }

    pub(super) fn poll(&mut self, now: Instant) -> Option<LivenessEvent> {
        if self.poll_timeout().is_none_or(|due| now < due) {
            return None;
        }
        match self.state {
            State::Idle => None,
            State::Connecting(..) => Some(LivenessEvent::Closed(CloseReason::NeverConnected)),
            State::Active(last_packet) => {
                self.state = State::Silent(last_packet);
                Some(LivenessEvent::Silent)
            }
            State::Silent(_) => Some(LivenessEvent::Closed(CloseReason::MediaLost)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::start;

    fn connected() -> (Liveness, Instant) {
        let (mut liveness, now) = (Liveness::new(start()), start());
        liveness.start_connecting(now);
        liveness.connect(now);
        (liveness, now)
    }

    #[test]
    fn a_session_that_has_no_offer_is_kept() {
        let mut liveness = Liveness::new(start());
        assert_eq!((liveness.poll_timeout(), liveness.poll(start() + CONNECT_TIMEOUTS.1 * 100)), (None, None));
        assert!(!liveness.is_connected());
    }

    #[test]
    fn a_session_that_never_connects_is_closed() {
        let (silent, at_last) = CONNECT_TIMEOUTS;
        let (mut liveness, now) = (Liveness::new(start()), start());
        liveness.start_connecting(now);
        assert_eq!(liveness.poll(now + silent), Some(LivenessEvent::Closed(CloseReason::NeverConnected)));
        for step in 1..=5 {
            let now = now + silent * 2 / 3 * step;
            assert_eq!(liveness.poll(now), None, "packets still arrive");
            liveness.start_connecting(now);
            liveness.handle_packet(now);
        }
        assert_eq!(liveness.poll(now + at_last), Some(LivenessEvent::Closed(CloseReason::NeverConnected)));
    }

    #[test]
    fn a_silent_session_is_reported_once_and_then_closed() {
        let (mut liveness, now) = connected();
        assert_eq!(liveness.poll(now + SILENT_TIMEOUT), Some(LivenessEvent::Silent));
        assert_eq!(liveness.poll(now + SILENT_TIMEOUT), None);
        liveness.handle_check(now + SILENT_TIMEOUT);
        let timeout = SILENT_TIMEOUT.mul_f64(INTERVAL_FACTORS.0);
        assert_eq!(liveness.poll(now + SILENT_TIMEOUT * 2), None, "the timeout has grown with the previous interval");
        assert_eq!(liveness.poll(now + SILENT_TIMEOUT + timeout), Some(LivenessEvent::Silent));
        assert_eq!(liveness.poll(now + SILENT_TIMEOUT + CLOSE_TIMEOUT), None);
        assert_eq!(
            liveness.poll(now + SILENT_TIMEOUT + SILENT_TIMEOUT.mul_f64(INTERVAL_FACTORS.1)),
            Some(LivenessEvent::Closed(CloseReason::MediaLost))
        );
    }

    #[test]
    fn a_session_with_rtcp_and_no_stun_checks_is_kept() {
        let (mut liveness, mut now) = connected();
        now += CONSENT_DELAY;
        liveness.handle_packet(now);
        for _ in 0..20 {
            now += Duration::from_millis(7_500);
            assert_ne!(liveness.poll(now), Some(LivenessEvent::Closed(CloseReason::MediaLost)));
            liveness.handle_packet(now);
        }
        liveness.poll(now + CLOSE_TIMEOUT_WITHOUT_CHECKS);
        assert_eq!(
            liveness.poll(now + CLOSE_TIMEOUT_WITHOUT_CHECKS),
            Some(LivenessEvent::Closed(CloseReason::MediaLost))
        );
        // Firefox sends a check every 4 to 6 s, but the server learns that only from the first check.
        liveness.handle_check(now);
        assert_eq!(liveness.consent, Consent::Checked);
        liveness.handle_packet(now + CONSENT_DELAY * 2);
        assert_eq!(liveness.consent, Consent::Checked);
    }
}
