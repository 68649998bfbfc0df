//! The quality history of a participant: periods with their measurements, and moves between nodes.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{NodeId, Timestamp};

/// How media travels between a client and its node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum MediaTransport {
    Udp,
    Tcp,
    /// The built-in TURN server, over TLS.
    Turn,
}

/// A measurement that is bad enough for people to notice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum QualityProblem {
    /// The media worker that serves the participant is overloaded.
    Overload,
    /// Packets from the participant are lost.
    UplinkLoss,
    /// The video from the participant's camera freezes.
    UplinkFreezes,
    /// Packets to the participant are lost.
    DownlinkLoss,
    /// Video for the participant is paused, because their downlink is too slow.
    LowBandwidth,
    /// The round-trip time is too long for a conversation.
    HighDelay,
    /// Speech from other nodes is missing or late when it reaches the participant's node.
    RelayLoss,
}

impl QualityProblem {
    /// All problems.
    pub const ALL: [Self; 7] = [
        Self::Overload,
        Self::UplinkLoss,
        Self::UplinkFreezes,
        Self::DownlinkLoss,
        Self::LowBandwidth,
        Self::HighDelay,
        Self::RelayLoss,
    ];
}

/// For how many seconds each layer was the largest camera layer in use. Video with only one layer counts as large.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct LayerSeconds {
    pub small: u32,
    pub medium: u32,
    pub large: u32,
}

/// The media in one direction between a client and its node. All values are totals, so periods merge without error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Traffic {
    /// The number of packets that are known to have arrived or to be lost.
    pub packets: u32,
    /// The number of lost packets, including those that were retransmitted later.
    pub lost: u32,
    /// The payload, in units of 1,000 bits.
    pub kilobits: u64,
    /// How often the video of a camera stopped for half a second or more.
    pub freezes: u32,
    pub layers: LayerSeconds,
}

impl Traffic {
    /// The packet loss in tenths of a percent; `None` without packets.
    #[must_use]
    pub fn loss_permille(&self) -> Option<u32> {
        let (lost, packets) = (u64::from(self.lost), u64::from(self.packets));
        (lost * 1000 + packets / 2)
            .checked_div(packets)
            .map(|permille| u32::try_from(permille).unwrap_or(1000).min(1000))
    }

    const fn add(&mut self, other: &Self) {
        self.packets = self.packets.saturating_add(other.packets);
        self.lost = self.lost.saturating_add(other.lost);
        self.kilobits = self.kilobits.saturating_add(other.kilobits);
        self.freezes = self.freezes.saturating_add(other.freezes);
        self.layers.small = self.layers.small.saturating_add(other.layers.small);
        self.layers.medium = self.layers.medium.saturating_add(other.layers.medium);
        self.layers.large = self.layers.large.saturating_add(other.layers.large);
    }
}

/// One direction of a media link between nodes that is lossy, full, or both.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct BadLink {
    pub from: NodeId,
    pub to: NodeId,
    /// The average packet loss in tenths of a percent; `None` unless the link is lossy.
    pub loss_permille: Option<u32>,
    /// The average estimate of its bandwidth in kbit/s; `None` unless the link is full.
    pub full_at_kbps: Option<u32>,
}

impl BadLink {
    /// The sending and the receiving node.
    #[must_use]
    pub const fn ends(&self) -> (NodeId, NodeId) {
        (self.from, self.to)
    }

    /// Merges another measurement of the same link into this one. `weights` are the durations of both.
    pub fn absorb(&mut self, other: &Self, weights: [u64; 2]) {
        self.loss_permille = average([self.loss_permille, other.loss_permille], weights);
        self.full_at_kbps = average([self.full_at_kbps, other.full_at_kbps], weights);
    }
}

/// The quality of a participant's connection over some time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QualityPeriod {
    pub from: Timestamp,
    pub to: Timestamp,
    /// The node that served the participant when the period began.
    pub node: NodeId,
    /// The media worker on that node.
    pub worker: u16,
    pub transport: MediaTransport,
    /// The media from the participant.
    pub uplink: Traffic,
    /// The media to the participant.
    pub downlink: Traffic,
    /// The average round-trip time; `None` if the client has not reported it.
    pub round_trip_ms: Option<u32>,
    /// The average estimate of the downlink's bandwidth in kbit/s; `None` if the client sends no feedback.
    pub available_kbps: Option<u32>,
    /// The highest utilisation of the worker in percent.
    pub load_percent: u8,
    pub problems: BTreeSet<QualityProblem>,
    /// The participant's audio from other nodes, as it reached this node. Only packets are counted, and they are lost
    /// only if no copy or retransmission arrived in time.
    #[serde(default)]
    pub relayed_audio: Traffic,
    /// The bad links on which this node sent the meeting's media. They are stored here because only the sending node
    /// can measure them, and are no problem of this participant.
    #[serde(default)]
    pub bad_links: Vec<BadLink>,
}

impl QualityPeriod {
    /// The first cluster version that stores `relayed_audio`, `bad_links` and [`QualityProblem::RelayLoss`].
    pub const RELAYS_SINCE_VERSION: u8 = 7;

    /// The maximum number of bad links in a period.
    pub const BAD_LINKS_MAX: usize = 4;

    /// The longest gap in milliseconds between two periods that count as consecutive.
    const GAP_MAX_MS: u64 = 1_000;

    /// The duration in milliseconds.
    #[must_use]
    pub fn millis(&self) -> u64 {
        self.to.millis_since(self.from)
    }

    /// Whether `next` follows this period without a gap, on the same worker and transport.
    #[must_use]
    pub fn is_followed_by(&self, next: &Self) -> bool {
        (self.node, self.worker, self.transport) == (next.node, next.worker, next.transport)
            && next.from.millis_since(self.to) <= Self::GAP_MAX_MS
    }

    /// Whether `next` follows this period and has the same problems and bad links.
    #[must_use]
    pub fn is_continued_by(&self, next: &Self) -> bool {
        self.is_followed_by(next) && self.has_faults_of(next) && next.has_faults_of(self)
    }

    /// Whether this period has all problems and bad links of another.
    #[must_use]
    pub fn has_faults_of(&self, other: &Self) -> bool {
        let is_known = |link: &BadLink| self.bad_links.iter().any(|own| own.ends() == link.ends());
        other.problems.is_subset(&self.problems) && other.bad_links.iter().all(is_known)
    }

    /// Merges a later period into this one.
    pub fn absorb(&mut self, later: &Self) {
        let weights = [self.millis(), later.millis()];
        self.round_trip_ms = average([self.round_trip_ms, later.round_trip_ms], weights);
        self.available_kbps = average([self.available_kbps, later.available_kbps], weights);
        self.to = self.to.max(later.to);
        self.uplink.add(&later.uplink);
        self.downlink.add(&later.downlink);
        self.load_percent = self.load_percent.max(later.load_percent);
        self.problems.extend(&later.problems);
        self.relayed_audio.add(&later.relayed_audio);
        for link in &later.bad_links {
            match self.bad_links.iter_mut().find(|own| own.ends() == link.ends()) {
                Some(own) => own.absorb(link, weights),
                None => self.bad_links.push(*link),
            }
        }
        self.bad_links.truncate(Self::BAD_LINKS_MAX);
    }
}

/// The weighted average of the known values.
fn average(values: [Option<u32>; 2], weights: [u64; 2]) -> Option<u32> {
    let [Some(first), Some(second)] = values else { return values[0].or(values[1]) };
    let [a, b] = weights.map(|weight| u128::from(weight.max(1)));
    u32::try_from((u128::from(first) * a + u128::from(second) * b + (a + b) / 2) / (a + b)).ok()
}

/// Why a participant's session on a node ended although they did not leave.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum MoveCause {
    /// The node was being drained.
    Draining,
    /// The node failed or was restarted.
    NodeDown,
    /// The node asked clients to move, because its load was too high.
    Overloaded,
    /// The client lost its connection while the node kept running.
    ConnectionLost,
}

/// A participant's change from one session to the next, usually on another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NodeMove {
    pub at: Timestamp,
    pub from: NodeId,
    /// The node of the next session; `None` if the participant has not reconnected.
    pub to: Option<NodeId>,
    pub cause: MoveCause,
}
