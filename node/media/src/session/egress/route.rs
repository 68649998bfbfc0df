//! Chooses the network path to a client among those that ICE has verified.

use std::time::{Duration, Instant};

use crate::io::Path;

/// How long packets from a network that the client has left may still arrive.
const MAX_LATENESS: Duration = Duration::from_millis(500);

#[derive(Debug, Default)]
pub(super) struct Route {
    path: Option<Path>,
    /// When the client last nominated a path from another IP address.
    moved_at: Option<Instant>,
}

impl Route {
    pub(super) const fn path(&self) -> Option<Path> {
        self.path
    }

    /// RFC 8445 §8.1.2: packets are sent on the path that the client nominates. Until then, any path is used.
    pub(super) fn handle_datagram(&mut self, now: Instant, path: Path, nominates: impl FnOnce() -> bool) {
        let before = *self.path.get_or_insert(path);
        if before != path && nominates() {
            self.path = Some(path);
            if before.client.ip() != path.client.ip() {
                self.moved_at = Some(now);
            }
        }
    }

    /// With aggressive nomination (RFC 5245 §8.1.1.2), a client nominates every path that it checks, so the last one
    /// may be TCP although it uses UDP. Its RTCP shows which one it uses.
    pub(super) fn handle_rtcp(&mut self, now: Instant, path: Path) {
        if self.moved_at.is_none_or(|at| now.saturating_duration_since(at) >= MAX_LATENESS) {
            *self = Self { path: Some(path), moved_at: None };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::io::HostCandidate;
    use crate::testing::start;

    #[test]
    fn late_rtcp_does_not_undo_a_move_to_another_network() {
        let host_candidate = HostCandidate::Udp(([192, 0, 2, 1], 1).into());
        let [old, new] = [2, 3].map(|host| Path { client: ([192, 0, 2, host], 1).into(), host_candidate });
        let (mut route, now) = (Route::default(), start());
        route.handle_datagram(now, old, || false);
        route.handle_datagram(now, new, || true);
        route.handle_rtcp(now + MAX_LATENESS / 2, old);
        assert_eq!(route.path(), Some(new));
        route.handle_datagram(now + MAX_LATENESS / 2, new, || true);
        route.handle_rtcp(now + MAX_LATENESS, old);
        assert_eq!(route.path(), Some(old), "the client still uses this path");
    }
}
