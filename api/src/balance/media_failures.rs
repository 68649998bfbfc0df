//! The clients that could not connect their media to this node, since the last one that could.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::client_address::ClientAddress;

/// Failures from this many networks in a row are the node's fault, even if the other nodes' probes arrive.
const CONCLUSIVE: usize = 3;

/// Each network counts once, so that a bad one does not look like a fault of the node.
#[derive(Debug, Clone, Default)]
pub struct MediaFailures(Arc<Mutex<Failures>>);

#[derive(Debug, Default)]
struct Failures {
    networks: BTreeSet<Option<u128>>,
    news: Option<MediaEvidence>,
}

/// What the latest clients show about the node's media ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MediaEvidence {
    /// A client has connected.
    Reachable,
    /// A client has failed, perhaps because of its own network.
    Doubtful,
    /// Clients of several networks have failed.
    Unreachable,
}

impl MediaFailures {
    pub(crate) fn record(&self, ClientAddress(address): ClientAddress, has_connected: bool) {
        let Failures { networks, news } = &mut *self.0.lock();
        // A site usually has at most a /16 or a /48.
        networks.insert(address.map(|address| match address.to_canonical() {
            IpAddr::V4(address) => (address.to_bits() >> 16).into(),
            IpAddr::V6(address) => address.to_bits() >> 80,
        }));
        if has_connected || networks.len() >= CONCLUSIVE {
            networks.clear();
            *news = Some(if has_connected { MediaEvidence::Reachable } else { MediaEvidence::Unreachable });
        } else {
            *news = Some(MediaEvidence::Doubtful).max(*news);
        }
    }

    /// The evidence, if any client has tried since the last call.
    #[must_use]
    pub fn take_news(&self) -> Option<MediaEvidence> {
        self.0.lock().news.take()
    }
}

#[cfg(test)]
mod tests {
    use super::MediaEvidence::{Doubtful, Reachable, Unreachable};
    use super::*;

    #[test]
    fn only_failures_of_several_networks_in_a_row_are_conclusive() {
        let failures = MediaFailures::default();
        let after = |addresses: &[&str], has_connected| {
            addresses.iter().for_each(|one| failures.record(ClientAddress(one.parse().ok()), has_connected));
            failures.take_news()
        };
        assert_eq!(after(&["10.1.0.1", "10.1.0.2", "10.1.7.3", "10.2.0.1"], false), Some(Doubtful));
        assert_eq!(after(&["10.9.0.1"], true), Some(Reachable));
        assert_eq!(after(&["10.3.0.1", "2001:db8::1", "2001:db8:0:1::1"], false), Some(Doubtful));
        assert_eq!(after(&["10.1.0.1", "10.1.0.1"], false), Some(Unreachable));
        assert_eq!([after(&["10.1.0.1"], false), after(&[], false)], [Some(Doubtful), None]);
    }
}
