//! Statistics of a worker and of its sessions.

use std::time::Duration;

use plenary_model::{MediaKind, ParticipantId, RoomId, SessionId, Source};

use crate::layer::LayerId;

/// The number of relay frames by kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct FrameCounts {
    /// [`Frame::Pull`](crate::relay::Frame::Pull).
    pub pull: u64,
    /// [`Frame::Release`](crate::relay::Frame::Release).
    pub release: u64,
    /// [`Frame::Keyframe`](crate::relay::Frame::Keyframe).
    pub keyframe: u64,
    /// [`Frame::Media`](crate::relay::Frame::Media).
    pub media: u64,
    /// Payload bytes of the media frames.
    pub media_bytes: u64,
    /// [`Frame::Nack`](crate::relay::Frame::Nack).
    pub nack: u64,
    /// [`Frame::Shapes`](crate::relay::Frame::Shapes).
    pub shapes: u64,
    /// [`Frame::Budgets`](crate::relay::Frame::Budgets).
    pub budgets: u64,
    /// [`Frame::Via`](crate::relay::Frame::Via).
    pub via: u64,
    /// [`Frame::Message`](crate::relay::Frame::Message).
    pub message: u64,
}

/// The gauges and counters of a worker. Counters only increase.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Stats {
    /// Open sessions.
    pub sessions: usize,
    /// Rooms with a session, a view or a relay on this worker.
    pub rooms: usize,
    /// Received datagrams that belong to a session.
    pub datagrams_received: u64,
    /// The total size of those datagrams in bytes.
    pub bytes_received: u64,
    /// Datagrams sent to clients.
    pub datagrams_sent: u64,
    /// The total size of those datagrams in bytes.
    pub bytes_sent: u64,
    /// Received datagrams that belong to no session. They are dropped without an answer.
    pub unknown_datagrams: u64,
    /// The subset of unknown datagrams that were connectivity checks above the rate limit.
    pub excess_checks: u64,
    /// Received RTP packets of published tracks, including retransmissions.
    pub packets_received: u64,
    /// The total payload of those packets in bytes.
    pub payload_received: u64,
    /// Published RTP packets that exceeded the rate limit and were dropped.
    pub excess_packets: u64,
    /// NACKs, keyframe requests and transport-wide feedback that exceeded the rate limit and were dropped.
    pub excess_feedback: u64,
    /// Packets to clients that were dropped because they would have reused an SRTP nonce, which is a bug.
    pub seals_refused: u64,
    /// RTP packets forwarded to slots, without retransmissions.
    pub packets_forwarded: u64,
    /// The total payload of those packets in bytes.
    pub payload_forwarded: u64,
    /// RTP packets delivered to taps.
    pub packets_tapped: u64,
    /// Packets of muted or unpublished tracks, dropped at their origin.
    pub silenced_packets: u64,
    /// Keyframe requests by slots, clients and peers.
    pub keyframes_asked: u64,
    /// The keyframe requests that were covered by an earlier one.
    pub keyframes_coalesced: u64,
    /// Keyframe requests sent to publishers.
    pub keyframes_requested: u64,
    /// Packets whose retransmission was requested over relays.
    pub relay_nacked: u64,
    /// Packets retransmitted over relays.
    pub relay_resent: u64,
    /// Missing packets that were recovered over relays.
    pub relay_recovered: u64,
    /// Packets that arrived over relays twice or without a pull, and were dropped.
    pub relay_dropped: u64,
    /// How often a track was pulled from a fallback node because the planned one delivered nothing.
    pub relay_rerouted: u64,
    /// Data channel messages accepted from clients.
    pub messages_received: u64,
    /// Data channel messages rejected, because they were too long, exceeded the rate limit, or came from a view-only
    /// participant.
    pub messages_refused: u64,
    /// Data channel messages written to clients.
    pub messages_sent: u64,
    /// Data channel messages dropped, because the client was too slow.
    pub messages_left_out: u64,
    /// Reliable channels closed because a message was rejected or dropped.
    pub channels_closed: u64,
    /// Received relay frames.
    pub frames_received: FrameCounts,
    /// Sent relay frames.
    pub frames_sent: FrameCounts,
    /// Sessions closed because of a bug.
    pub faults: u64,
}

/// The current state of the network path to a client.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct PathStats {
    /// The round-trip time; `None` until the client's first report.
    pub round_trip: Option<Duration>,
    /// The recent packet loss as a ratio; `None` until the client has sent transport-wide feedback.
    pub lost: Option<f64>,
    /// The estimated available bandwidth in bit/s; `None` until the client has sent transport-wide feedback.
    pub estimate: Option<f64>,
    /// The transport of the path that the client has chosen; `None` until its first connectivity check.
    pub transport: Option<crate::io::Transport>,
}

/// Statistics of one session. Counters only increase.
#[derive(Debug, Clone, PartialEq)]
pub struct SessionStats {
    pub session: SessionId,
    pub participant: ParticipantId,
    pub room: RoomId,
    /// The network path to the client.
    pub path: PathStats,
    /// The tracks that the client publishes.
    pub sources: Vec<SourceStats>,
    /// The slots of the client.
    pub slots: Vec<SlotStats>,
}

/// A participant's contribution to the meeting's statistics. Counters only increase.
#[derive(Debug, Clone, PartialEq)]
pub struct ParticipantStats {
    pub session: SessionId,
    /// Payload bytes received from the client.
    pub received: u64,
    /// Payload bytes sent to the client.
    pub sent: u64,
    /// The network path to the client.
    pub path: PathStats,
    /// The frame heights of the video tracks that the client is sent.
    pub heights: Vec<u16>,
    /// Whether the participant spoke within the last ten seconds.
    pub spoke: bool,
}

/// The measurements of one session for its quality history.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct QualityStats {
    pub session: SessionId,
    pub participant: ParticipantId,
    /// Whether the client is a viewer.
    pub view_only: bool,
    /// The network path to the client.
    pub path: PathStats,
    /// The media from the client.
    pub uplink: DirectionStats,
    /// The media to the client.
    pub downlink: DirectionStats,
    /// The client's audio from other nodes, as it reached this worker. Only packets are counted, and they are lost only
    /// if no copy or retransmission arrived in time.
    pub relayed_audio: DirectionStats,
    /// Whether video that the client wants is paused, because its available bandwidth is too low.
    pub lacks_bandwidth: bool,
}

/// The media in one direction of a session. The counters are totals, which can fall when an offer removes an m-line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct DirectionStats {
    /// Packets that are known to have arrived or to be lost.
    pub packets: u64,
    /// Packets that were lost on their first transmission.
    pub lost: u64,
    /// Payload bytes.
    pub bytes: u64,
    /// How often the video of a camera stopped for half a second or more.
    pub freezes: u64,
    /// The largest camera layer that is in use now.
    pub layer: Option<LayerRank>,
}

/// The place of a layer among those of its track. A track's only layer is large.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LayerRank {
    Small,
    Medium,
    Large,
}

/// Statistics of one layer of a published source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SourceStats {
    pub source: Source,
    /// The number of the layer.
    pub layer: u8,
    /// RTP packets, including retransmissions.
    pub packets: u64,
    /// The total payload of those packets in bytes.
    pub bytes: u64,
    /// Lost packets that were not recovered.
    pub lost: u64,
    /// Keyframe requests sent to the publisher.
    pub keyframes_asked: u64,
}

/// The counters of an outgoing RTP stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct StreamCounts {
    /// RTP packets, without retransmissions.
    pub packets: u64,
    /// The total payload of those packets in bytes.
    pub bytes: u64,
    /// Packets whose retransmission the client requested.
    pub nacked: u64,
    /// The requested packets that were retransmitted.
    pub resent: u64,
    /// Packets that were sent to probe the available bandwidth.
    pub probed: u64,
    /// Keyframe requests from the client.
    pub keyframes_wanted: u64,
}

/// Statistics of a slot, including those from the client's last receiver report.
#[derive(Debug, Clone, PartialEq)]
pub struct SlotStats {
    /// The slot's mid.
    pub mid: String,
    /// Audio or video.
    pub kind: MediaKind,
    /// The layer that the slot shows.
    pub shows: Option<LayerId>,
    /// The counters of the slot's stream.
    pub counts: StreamCounts,
    /// The packet loss between the client's last two reports, as a ratio.
    pub lost: f64,
    /// RFC 3550 §6.4.1: the jitter in the client's last report.
    pub jitter: Duration,
}
