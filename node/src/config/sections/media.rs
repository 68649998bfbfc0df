//! The sections `[media]` and `[turn]`.

use std::net::{IpAddr, SocketAddr};

use plenary_api::balance::PlacementPolicy;
use serde::Deserialize;

use super::Secret;
use super::network::{ANY, MEDIA_PORT};

/// The media workers.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Media {
    /// Addresses that every worker binds: worker `n` uses port + n, or a free port if the port is 0.
    pub listen: Vec<SocketAddr>,
    /// TCP addresses, for clients whose network blocks UDP. Empty: the addresses and ports of `listen`.
    pub tcp: Vec<SocketAddr>,
    /// Addresses to announce to clients, one for each entry of `tcp`. Port 0 stands for the bound port.
    pub tcp_advertise: Vec<SocketAddr>,
    /// IP addresses to announce to clients instead of the bound addresses, one for each entry of `listen`.
    pub advertise: Vec<IpAddr>,
    /// Media threads, each with its own sockets. 0: one per CPU core.
    pub workers: u16,
    /// How many sessions of a room one worker serves before further sessions go to another worker.
    pub sessions_per_shard: u32,
    /// The maximum number of sessions on one worker.
    pub sessions_per_worker: u32,
    /// Which node serves a person who joins.
    pub placement: PlacementPolicy,
    /// The load in percent at which new participants are sent to less busy nodes; 0: no limit.
    pub soft_limit: u32,
    /// The load in percent at which new participants must use other nodes; 0: no limit.
    pub hard_limit: u32,
    /// What the node's network can send, in Mbit/s; 0: unknown.
    pub bandwidth_mbps: u32,
    /// How many of the loudest speakers are forwarded.
    pub loudest: u16,
    /// The largest video that clients may send, as the length of its shorter side in pixels.
    pub max_video_height: u16,
    /// Whether clients may also share their screens in AV1.
    pub av1_screens: bool,
    /// Whether listeners get two audio frames in each packet.
    pub bundle_audio: bool,
    /// Milliseconds that a relayed track is kept after its last subscriber has left.
    pub linger_ms: u64,
}

impl Default for Media {
    fn default() -> Self {
        Self {
            listen: vec![SocketAddr::new(ANY, MEDIA_PORT)],
            tcp: Vec::new(),
            tcp_advertise: Vec::new(),
            advertise: Vec::new(),
            workers: 0,
            sessions_per_shard: 200,
            sessions_per_worker: 2_000,
            placement: PlacementPolicy::Room,
            soft_limit: 70,
            hard_limit: 90,
            bandwidth_mbps: 0,
            loudest: 3,
            max_video_height: 2_160,
            av1_screens: true,
            bundle_audio: true,
            linger_ms: 500,
        }
    }
}

impl Media {
    /// If the soft limit is above the hard limit, adjusts whichever of the two still has its default value.
    pub(crate) fn align_limits(&mut self) {
        let default = Self::default();
        if self.hard_limit == 0 || self.soft_limit <= self.hard_limit {
            return;
        }
        if self.soft_limit == default.soft_limit {
            self.soft_limit = self.hard_limit;
        } else if self.hard_limit == default.hard_limit {
            self.hard_limit = self.soft_limit;
        }
    }

    /// The TCP addresses on which media is accepted.
    #[must_use]
    pub fn tcp_addresses(&self) -> &[SocketAddr] {
        if self.tcp.is_empty() { &self.listen } else { &self.tcp }
    }
}

/// The built-in TURN server, and outside ones.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Turn {
    /// Whether a node that serves TLS also serves TURN on that port.
    pub built_in: bool,
    /// The URLs of outside servers, such as `turn:turn.example.org:3478?transport=udp`.
    pub urls: Vec<String>,
    /// The shared secret of the servers (coturn: `static-auth-secret`).
    pub secret: Secret,
}

impl Default for Turn {
    fn default() -> Self {
        Self { built_in: true, urls: Vec::new(), secret: Secret::default() }
    }
}
