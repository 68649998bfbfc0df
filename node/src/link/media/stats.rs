//! Traffic statistics of the links since the start of this node.

use std::sync::atomic::{AtomicU64, Ordering};

use plenary_directory::model::NodeId;
use serde::{Deserialize, Serialize};

/// The statistics of the link to one peer. The counters survive reconnects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkStats {
    pub peer: NodeId,
    pub up: bool,
    /// Whether this node opened the present connection.
    pub dialled_by_us: bool,
    /// Smoothed round-trip time in microseconds; `None` while the link is down.
    pub rtt_micros: Option<u64>,
    /// How many times the link came up.
    pub ups: u64,
    /// Datagrams passed to the connection, including those sent on a stream, but not those that only measure the delay.
    pub datagrams_sent: u64,
    /// Bytes in these datagrams.
    pub datagram_bytes_sent: u64,
    /// How many of these datagrams were too large for a packet and were sent on a stream.
    pub datagrams_on_streams: u64,
    /// Received datagrams.
    pub datagrams_received: u64,
    /// Bytes in these datagrams.
    pub datagram_bytes_received: u64,
    /// Reliable frames accepted for sending.
    pub reliable_sent: u64,
    /// Bytes in these frames.
    pub reliable_bytes_sent: u64,
    /// Received reliable frames.
    pub reliable_received: u64,
    /// Bytes in these frames.
    pub reliable_bytes_received: u64,
    /// Datagrams and frames that were dropped because there was no link or the queue was full.
    pub dropped: u64,
    /// Datagrams that displaced older datagrams because the connection's queue was full.
    pub displacing: u64,
    /// QUIC packets sent.
    #[serde(default)]
    pub packets_sent: u64,
    /// How many of these packets were lost.
    #[serde(default)]
    pub packets_lost: u64,
    /// The rate towards the peer in bit/s, or the operator's limit if that is lower; `None` while the link has met neither.
    #[serde(default)]
    pub estimate: Option<u64>,
    /// Whether `estimate` is the operator's limit.
    #[serde(default)]
    pub is_capped: bool,
    /// The video tracks that the peer now gets smaller than it wants them.
    #[serde(default)]
    pub reduced_tracks: usize,
    /// The video tracks that are paused, because the link has no room for them.
    #[serde(default)]
    pub paused_tracks: usize,
    /// The bytes of video and lossy messages that were dropped, because they would have come too late.
    #[serde(default)]
    pub stale_bytes: u64,
    /// The bytes of forward error correction sent.
    #[serde(default)]
    pub parity_bytes: u64,
    /// The QUIC connections that carry the link.
    #[serde(default)]
    pub flows: usize,
}

/// The counters that begin anew with each connection.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Totals {
    pub(crate) packets_sent: u64,
    pub(crate) packets_lost: u64,
    pub(crate) stale_bytes: u64,
    pub(crate) parity_bytes: u64,
}

impl Totals {
    pub(crate) const fn plus(self, other: Self) -> Self {
        Self {
            packets_sent: self.packets_sent + other.packets_sent,
            packets_lost: self.packets_lost + other.packets_lost,
            stale_bytes: self.stale_bytes + other.stale_bytes,
            parity_bytes: self.parity_bytes + other.parity_bytes,
        }
    }
}

/// The count and the total bytes of one kind of traffic.
#[derive(Debug, Default)]
pub(crate) struct TrafficCounter {
    count: AtomicU64,
    bytes: AtomicU64,
}

impl TrafficCounter {
    pub(crate) fn add(&self, bytes: usize) {
        self.add_many(1, bytes);
    }

    pub(crate) fn add_many(&self, count: usize, bytes: usize) {
        self.count.fetch_add(u64::try_from(count).unwrap_or(u64::MAX), Ordering::Relaxed);
        self.bytes.fetch_add(u64::try_from(bytes).unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    pub(crate) fn count(&self) -> u64 {
        self.count.load(Ordering::Relaxed)
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }
}

/// The counters behind [`LinkStats`].
#[derive(Debug, Default)]
pub(crate) struct Counters {
    pub(crate) ups: TrafficCounter,
    pub(crate) datagrams_sent: TrafficCounter,
    pub(crate) datagrams_on_streams: TrafficCounter,
    pub(crate) datagrams_received: TrafficCounter,
    pub(crate) reliable_sent: TrafficCounter,
    pub(crate) reliable_received: TrafficCounter,
    pub(crate) dropped: TrafficCounter,
    pub(crate) displacing: TrafficCounter,
}
