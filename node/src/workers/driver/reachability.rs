//! Evidence of whether packets from outside reach the media workers: how the latest sessions fared, and the probes of
//! `plenary doctor`.
//!
//! A probe is a STUN binding request (RFC 8489 §5), so that it takes the same way as a client's first packet, also over
//! TCP. Its transaction id is random, and only the node that sends the probe is told the id.
//!
//! **Invariant:** a probe gets no response, and only an expected probe is recorded.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use plenary_api::ports::media::{MediaClose, MediaEvent};
use plenary_media::io::Transport;
use stun_types::message::MAGIC_COOKIE;
use tokio::sync::watch;

/// For this long, the fate of a session says something about the node's addresses.
const RECENT: Duration = Duration::from_hours(1);

/// The minimum time between two warnings in the log.
const WARNING_INTERVAL: Duration = Duration::from_mins(10);

/// The start of a probe's transaction id. It spares the workers a lookup for all other datagrams.
const MARK: [u8; 4] = *b"plen";

/// The size in bytes of the smallest probe: the STUN header, and the header of the padding.
pub(crate) const SMALLEST_PROBE: u16 = 24;

/// How the latest sessions of this node fared.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct RecentSessions {
    /// Whether any of them was connected directly. Sessions over TURN don't need the advertised addresses.
    pub(crate) some_connected: bool,
    /// The number of sessions in a row that never connected.
    pub(crate) failures: u32,
}

#[derive(Debug, Default)]
struct Attempts {
    /// When a session was last seen to be connected directly.
    connected: Option<Instant>,
    /// The number of failures since a session last connected, and the time of the last one.
    failed: Option<(u32, Instant)>,
    warned: Option<Instant>,
}

impl Attempts {
    fn recent(&self, now: Instant) -> RecentSessions {
        let is_recent = |at: Instant| now.saturating_duration_since(at) < RECENT;
        let failures = self.failed.filter(|(_, at)| is_recent(*at)).map_or(0, |(count, _)| count);
        RecentSessions { some_connected: self.connected.is_some_and(is_recent), failures }
    }
}

/// The evidence of all workers of a node.
#[derive(Debug, Default)]
pub(crate) struct Reachability {
    attempts: Mutex<Attempts>,
    /// Whether each expected probe has arrived, by id.
    probes: watch::Sender<BTreeMap<u64, bool>>,
}

impl Reachability {
    /// Records the event of a session. If the session never connected, adds to the event whether others did.
    pub(super) fn observe(&self, event: &mut MediaEvent, now: Instant) {
        if let MediaEvent::Connected = event {
            self.attempts.lock().failed = None;
        } else if let MediaEvent::Closed(MediaClose::NeverConnected { others_connect }) = event {
            let mut attempts = self.attempts.lock();
            let RecentSessions { some_connected, failures } = attempts.recent(now);
            attempts.failed = Some((failures.saturating_add(1), now));
            *others_connect = some_connected;
            if !some_connected && attempts.warned.is_none_or(|at| now.duration_since(at) >= WARNING_INTERVAL) {
                attempts.warned = Some(now);
                tracing::warn!(
                    "a client could not reach this node's media ports, and no other client has reached them lately: \
                     `media.advertise` or a firewall may be wrong; run `plenary doctor`"
                );
            }
        }
    }

    /// Records the transports of a worker's connected sessions.
    pub(super) fn observe_transports(&self, mut transports: impl Iterator<Item = Transport>, now: Instant) {
        if transports.any(|transport| transport != Transport::Turn) {
            self.attempts.lock().connected = Some(now);
        }
    }

    pub(crate) fn recent_sessions(&self, now: Instant) -> RecentSessions {
        self.attempts.lock().recent(now)
    }

    /// Whether a datagram is an expected probe. If so, records that it has arrived.
    pub(crate) fn take_probe(&self, datagram: &[u8]) -> bool {
        let id = datagram.get(8..).and_then(|rest| rest.strip_prefix(&MARK)?.first_chunk());
        let Some(id) = id.map(|id| u64::from_be_bytes(*id)) else { return false };
        self.probes.send_if_modified(|probes| probes.get_mut(&id).map(|arrived| *arrived = true).is_some())
    }

    /// Expects a new probe, until the result is dropped.
    pub(crate) fn expect_probe(&self) -> ExpectedProbe<'_> {
        let id = rand::random();
        self.probes.send_modify(|probes| probes.extend([(id, false)]));
        ExpectedProbe { id, probes: &self.probes }
    }
}

/// A probe that the workers look out for.
pub(crate) struct ExpectedProbe<'r> {
    pub(crate) id: u64,
    probes: &'r watch::Sender<BTreeMap<u64, bool>>,
}

impl ExpectedProbe<'_> {
    /// Whether the probe has arrived, or does so within this time.
    pub(crate) async fn arrives_within(&self, time: Duration) -> bool {
        let mut probes = self.probes.subscribe();
        let arrived = async { probes.wait_for(|probes| probes.get(&self.id) == Some(&true)).await.is_ok() };
        tokio::time::timeout(time, arrived).await.unwrap_or(false)
    }
}

impl Drop for ExpectedProbe<'_> {
    fn drop(&mut self) {
        self.probes.send_modify(|probes| probes.retain(|id, _| *id != self.id));
    }
}

/// The probe with this id. `size` is in bytes, and a multiple of 4.
pub(crate) fn probe_datagram(id: u64, size: u16) -> Vec<u8> {
    // RFC 5780 §7.6: the attribute PADDING.
    let (binding_request, padding, size) = (0x0001_u16, 0x0026_u16, size.max(SMALLEST_PROBE));
    let header = [binding_request, size - 20].map(u16::to_be_bytes).concat();
    let attribute = [padding, size - SMALLEST_PROBE].map(u16::to_be_bytes).concat();
    let mut datagram = [&header[..], &MAGIC_COOKIE.to_be_bytes(), &MARK, &id.to_be_bytes(), &attribute].concat();
    datagram.resize(size.into(), 0);
    datagram
}

#[cfg(test)]
mod tests {
    use super::super::worker::clock;
    use super::*;

    #[test]
    fn a_network_is_blamed_only_while_others_connect_directly() {
        let (reachability, start) = (Reachability::default(), clock());
        let is_blamed = |minutes| {
            let mut event = MediaEvent::Closed(MediaClose::NeverConnected { others_connect: false });
            reachability.observe(&mut event, start + Duration::from_mins(minutes));
            event == MediaEvent::Closed(MediaClose::NeverConnected { others_connect: true })
        };
        assert!(!is_blamed(0) && !is_blamed(0));
        assert_eq!(reachability.recent_sessions(start), RecentSessions { some_connected: false, failures: 2 });
        reachability.observe(&mut MediaEvent::Connected, start);
        reachability.observe_transports([Transport::Turn].into_iter(), start);
        assert_eq!(reachability.recent_sessions(start), RecentSessions::default());
        reachability.observe_transports([Transport::Turn, Transport::Tcp].into_iter(), start);
        assert!(is_blamed(59) && !is_blamed(60));
        assert_eq!(reachability.recent_sessions(start + 2 * RECENT), RecentSessions::default());
    }

    #[tokio::test]
    async fn only_expected_probes_are_recorded() {
        let reachability = Reachability::default();
        let (sent, lost) = (reachability.expect_probe(), reachability.expect_probe());
        let datagram = probe_datagram(sent.id, 1232);
        assert!(datagram.len() == 1232 && stun_types::message::Message::from_bytes(&datagram).is_ok());
        assert!(
            !reachability.take_probe(&probe_datagram(sent.id ^ 1, 24)) && !reachability.take_probe(&datagram[..19])
        );
        assert!(reachability.take_probe(&datagram));
        assert!(sent.arrives_within(Duration::ZERO).await && !lost.arrives_within(Duration::ZERO).await);
        drop((sent, lost));
        assert!(!reachability.take_probe(&datagram) && reachability.probes.borrow().is_empty());
    }
}
