//! A participant's report of sent and received media. It is plain data, which tests check and `plenary load`
//! aggregates.

use std::collections::BTreeMap;
use std::time::Duration;

use plenary_protocol::{
    Close, Joined, MeetingState, Member, PausedPicture, ProtocolError, SlotAnnouncement, SourceName, WaitingFor,
};
use serde::{Deserialize, Serialize};

use crate::histogram::Histogram;

/// A participant's statistics so far.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Report {
    /// The participant's seed, which is part of its packets.
    pub publisher: u64,
    /// The node's reply to the join request.
    pub joined: Option<Joined>,
    /// Whether ICE and DTLS have completed.
    pub connected: bool,
    /// Whether the node has also reported the media connection as established.
    pub media_connected: bool,
    /// The reason when the media connection was lost. Signalling may continue.
    pub media_lost: Option<String>,
    /// The state of the meeting, if the node has sent it.
    pub meeting: Option<MeetingState>,
    /// The number of offers sent, including the first one.
    pub offers: u32,
    /// The times of events.
    pub times: Times,
    /// The latest roster: everybody in the meeting, by id.
    pub roster: BTreeMap<String, Member>,
    /// The number of participants who joined after this participant.
    pub roster_joins: u64,
    /// The number of participants who left after this participant joined.
    pub roster_leaves: u64,
    /// The participant's moves to another node, oldest first.
    pub moves: Vec<Move>,
    /// Whether an idle media connection to another node is ready, over which the session can continue.
    pub has_warm_standby: bool,
    /// The number of roster messages received.
    pub roster_pushes: u32,
    /// The reason why the join had to wait, if it did.
    pub waiting: Option<WaitingFor>,
    /// The wanted video tracks that are currently not sent for lack of bandwidth.
    pub paused: Vec<PausedPicture>,
    /// Whether the node sends less video because it is overloaded.
    #[serde(default)]
    pub is_node_busy: bool,
    /// The current speakers, loudest first.
    pub speakers: Vec<String>,
    /// The number of participants in the audience.
    pub audience: u32,
    /// The sent media, by source.
    pub published: BTreeMap<SourceName, Published>,
    /// The latest 512 intervals in which no video frames were sent, oldest first.
    pub stalls: Vec<Stall>,
    /// The receive slots, in the order of the offers.
    pub slots: Vec<SlotReport>,
    /// Counters of all datagrams.
    pub network: Network,
    /// The latest 64 errors that the node replied with.
    pub errors: Vec<ProtocolError>,
    /// The number of text messages that were not a known reply or push message.
    pub unknown_frames: u32,
    /// Why the participant has ended; `None` while it is active.
    pub ended: Option<Ended>,
}

/// A session that was continued on another node. All times count from the first signalling request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Move {
    /// The node of the old session.
    pub from: u64,
    /// The node of the new session.
    pub to: u64,
    /// When the participant noticed that it had to move.
    pub began: Duration,
    /// When the node of the new session had accepted it.
    pub accepted: Option<Duration>,
    /// When the new media connection was established; for a warm standby, when the move began.
    pub connected: Option<Duration>,
    /// When the last usable audio frame of the old session arrived.
    pub last_audio: Option<Duration>,
    /// When the last usable video frame of the old session arrived.
    pub last_video: Option<Duration>,
    /// When the first usable audio frame of the new session arrived.
    pub first_audio: Option<Duration>,
    /// When the first usable video frame of the new session arrived.
    pub first_video: Option<Duration>,
}

impl Move {
    /// How long no audio arrived during the move. Zero if the audio of the two sessions overlapped.
    #[must_use]
    pub fn audio_gap(&self) -> Option<Duration> {
        Some(self.first_audio?.saturating_sub(self.last_audio?))
    }

    /// How long no video arrived.
    #[must_use]
    pub fn video_gap(&self) -> Option<Duration> {
        Some(self.first_video?.saturating_sub(self.last_video?))
    }
}

/// The times of events, since the first signalling request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Times {
    /// When the reply to the join request arrived.
    pub joined: Option<Duration>,
    /// When the first SDP answer arrived.
    pub answered: Option<Duration>,
    /// When ICE and DTLS completed.
    pub connected: Option<Duration>,
    /// When the first video frame was complete.
    pub first_video: Option<Duration>,
    /// When the first audio packet arrived.
    pub first_audio: Option<Duration>,
    /// When this report was created.
    pub reported: Duration,
}

/// The statistics of one published source.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Published {
    /// Whether the source is published now.
    pub active: bool,
    /// Whether the source is muted now.
    pub muted: bool,
    /// The number of layers that are sent; 0 before the media connection, and when the node does not support the codec.
    pub layers: u8,
    /// Captured frames. All layers of one capture count as one.
    pub frames: u64,
    /// RTP packets sent, without retransmissions.
    pub packets: u64,
    /// The payload bytes of those packets.
    pub payload_bytes: u64,
    /// The size of those packets in bytes, including RTP headers and extensions but not the SRTP tag.
    pub rtp_bytes: u64,
    /// Retransmitted RTP packets.
    pub repeated_packets: u64,
    /// Keyframe requests received.
    pub keyframe_requests: u64,
}

/// An interval in which video frames were due but not sent, because this process got no CPU time: two frames were more
/// than 1.8 frame intervals apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stall {
    /// When the frame before the interval was sent, since the Unix epoch.
    pub from: Duration,
    /// When the frame after the interval was sent.
    pub to: Duration,
}

/// Counters of all datagrams.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Network {
    /// Datagrams sent.
    pub sent: u64,
    /// The payload bytes of those packets.
    pub sent_bytes: u64,
    /// Datagrams received.
    pub received: u64,
    /// The payload bytes of those packets.
    pub received_bytes: u64,
    /// Datagrams that the socket did not accept.
    pub dropped: u64,
    /// Datagrams of an unknown protocol.
    pub unreadable: u64,
}

/// The media kind of a slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SlotKind {
    Audio,
    Video,
}

impl SlotKind {
    /// The RTP clock rate in Hz.
    #[must_use]
    pub const fn clock_rate(self) -> u32 {
        match self {
            Self::Audio => 48_000,
            Self::Video => 90_000,
        }
    }
}

/// The announcements and the received media of a slot.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SlotReport {
    /// The mid of its m-line.
    pub mid: String,
    /// Audio or video.
    pub kind: SlotKind,
    /// The latest 512 announcements, oldest first.
    pub announcements: Vec<SlotAnnouncement>,
    /// The latest 512 received segments, oldest first. Each change of the source starts a new segment.
    pub segments: Vec<Segment>,
    /// The latest 512 sender reports, oldest first.
    pub sender_reports: Vec<SenderReport>,
    pub stats: SlotStats,
}

/// Successive packets of one source in a slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Segment {
    /// The publisher's seed.
    pub publisher: u64,
    /// The source.
    pub source: SourceName,
    /// The RTP timestamp of the first packet.
    pub first_timestamp: u32,
    /// The RTP timestamp of the latest packet.
    pub last_timestamp: u32,
    /// When the first packet arrived, since the first signalling request.
    pub began: Duration,
    /// The number of complete frames.
    pub frames: u64,
}

/// The content of a sender report: the NTP and RTP clocks, read at the same instant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SenderReport {
    /// The sender's clock, since the Unix epoch.
    pub ntp: Duration,
    /// The RTP timestamp.
    pub rtp: u32,
}

/// The counters of a slot. All are cumulative except gaps, freezes and delays, which [`crate::Command::Measure`]
/// resets.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SlotStats {
    /// RTP packets with a payload.
    pub packets: u64,
    /// The payload bytes of those packets.
    pub payload_bytes: u64,
    /// RTP packets without a payload.
    pub empty_packets: u64,
    /// Packets that arrived after a later one.
    pub late_packets: u64,
    /// Duplicate packets.
    pub repeated_packets: u64,
    /// Missing sequence numbers up to the highest one.
    pub missing_packets: u64,
    /// Frames whose packets have all arrived.
    pub frames: u64,
    /// The number of complete frames per publisher, keyed by the publisher's seed.
    pub frames_by_publisher: BTreeMap<u64, u64>,
    /// Complete frames that a decoder could have used: keyframes, and frames whose reference frames were usable.
    pub usable_frames: u64,
    /// The payload bytes of those frames.
    pub usable_bytes: u64,
    /// Complete keyframes.
    pub keyframes: u64,
    /// Width and height of the latest keyframe.
    pub dimensions: Option<(u16, u16)>,
    /// Changes of the source.
    pub switches: u64,
    /// Changes of the source that did not start with the first packet of a keyframe.
    pub switches_without_keyframe: u64,
    /// The layer of the latest in-order packet; 0 is the lowest.
    pub layer: Option<u16>,
    /// Changes of the layer within the same source.
    pub layer_switches: u64,
    /// In-order packets whose RTP timestamp decreased, or new frames whose timestamp did not increase.
    pub timestamp_faults: u64,
    /// Packets that are not from a synthetic source.
    pub foreign_packets: u64,
    /// Packets of a synthetic source that were modified in transit.
    pub hash_mismatches: u64,
    /// The longest time between usable frames, including the current gap once there was a usable frame.
    pub longest_gap: Duration,
    /// The time since the latest usable frame.
    pub current_gap: Option<Duration>,
    /// The number of freezes: intervals between usable frames of at least three times the average of the last 30, and
    /// at least 150 ms above it (`freezeCount` of webrtc-stats).
    pub freezes: u64,
    /// The total duration of the freezes.
    pub frozen: Duration,
    /// The total time without video frames while the slot was announced as idle, which is no freeze.
    pub paused: Duration,
    /// The delays from capture to arrival of all packets. They are only meaningful on one machine, or with synchronised
    /// clocks.
    pub delays: Histogram,
    /// The RFC 6464 audio level of the latest packet, in -dBov.
    pub level: Option<i8>,
    /// Packets whose voice activity flag is set.
    pub voice_packets: u64,
}

/// Why a participant has ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "why", rename_all = "snake_case")]
pub enum Ended {
    /// The participant left the meeting.
    Left,
    /// The participant was dropped without notifying the node.
    Aborted,
    /// The node closed the session.
    Closed(Close),
    /// The signalling connection was lost.
    SignallingLost { detail: String },
    /// The node rejected the join or an offer.
    Rejected(ProtocolError),
    /// The node sent an unusable message.
    Misunderstood { detail: String },
}

impl Report {
    /// The slot with this mid.
    #[must_use]
    pub fn slot(&self, mid: &str) -> Option<&SlotReport> {
        self.slots.iter().find(|slot| slot.mid == mid)
    }

    /// The slots of a kind.
    pub fn slots_of(&self, kind: SlotKind) -> impl Iterator<Item = &SlotReport> {
        self.slots.iter().filter(move |slot| slot.kind == kind)
    }

    /// The complete frames of a publisher over all slots of a kind.
    #[must_use]
    pub fn frames_from(&self, publisher: u64, kind: SlotKind) -> u64 {
        self.slots_of(kind).filter_map(|slot| slot.stats.frames_by_publisher.get(&publisher)).sum()
    }

    /// The longest gap of all slots of a kind.
    #[must_use]
    pub fn longest_gap(&self, kind: SlotKind) -> Duration {
        self.slots_of(kind).map(|slot| slot.stats.longest_gap).max().unwrap_or_default()
    }

    /// The RTP bytes sent over all sources, without retransmissions.
    #[must_use]
    pub fn published_rtp_bytes(&self) -> u64 {
        self.published.values().map(|source| source.rtp_bytes).sum()
    }
}

impl Published {
    /// Adds the counters of an earlier session.
    pub(crate) const fn add(&mut self, old: Self) {
        self.frames += old.frames;
        self.packets += old.packets;
        self.payload_bytes += old.payload_bytes;
        self.rtp_bytes += old.rtp_bytes;
        self.repeated_packets += old.repeated_packets;
        self.keyframe_requests += old.keyframe_requests;
    }
}

impl Network {
    /// Adds the counters of an earlier session.
    pub(crate) const fn add(&mut self, old: Self) {
        self.sent += old.sent;
        self.sent_bytes += old.sent_bytes;
        self.received += old.received;
        self.received_bytes += old.received_bytes;
        self.dropped += old.dropped;
        self.unreadable += old.unreadable;
    }
}

impl SlotReport {
    /// The track that the slot shows, according to the last announcement; `None` when it is idle or was never
    /// announced.
    #[must_use]
    pub fn shows(&self) -> Option<&SlotAnnouncement> {
        self.announcements.last().filter(|last| last.participant.is_some())
    }

    /// The announcement that applies to an RTP timestamp: the last one that starts at or before it.
    #[must_use]
    pub fn announced_at(&self, rtp: u32) -> Option<&SlotAnnouncement> {
        let begun = |announced: &&SlotAnnouncement| announced.rtp_timestamp.is_some_and(|first| !is_before(rtp, first));
        self.announcements.iter().rev().find(begun)
    }

    /// The segments whose source is not the announced one. `publisher` returns the seed for a participant id.
    pub fn mislabelled(&self, publisher: impl Fn(&str) -> Option<u64>) -> Vec<Segment> {
        let right = |segment: &Segment| {
            let announced = self.announced_at(segment.first_timestamp);
            let who = announced.and_then(|announced| announced.participant.as_deref());
            let source = announced.and_then(|announced| announced.source);
            who.and_then(&publisher) == Some(segment.publisher) && source == Some(segment.source)
        };
        self.segments.iter().filter(|segment| !right(segment)).copied().collect()
    }

    /// The maximum deviation of the sender reports from a straight line through the first one at the nominal clock
    /// rate; `None` with fewer than two reports.
    #[must_use]
    pub fn sender_report_drift(&self) -> Option<Duration> {
        let (first, others) = self.sender_reports.split_first()?;
        let rate = f64::from(self.kind.clock_rate());
        let (mut rtp, mut before) = (0_i64, first.rtp);
        let drift = |report: &SenderReport| {
            rtp += i64::from(report.rtp.wrapping_sub(before).cast_signed());
            before = report.rtp;
            #[expect(clippy::cast_precision_loss, reason = "52 bits of ticks are more than a thousand years")]
            let media = rtp as f64 / rate;
            (media - (report.ntp.as_secs_f64() - first.ntp.as_secs_f64())).abs()
        };
        others.iter().map(drift).max_by(f64::total_cmp).map(Duration::from_secs_f64)
    }
}

/// Whether RTP timestamp `a` is before `b`, modulo 2^32.
pub(crate) const fn is_before(a: u32, b: u32) -> bool {
    a.wrapping_sub(b).cast_signed() < 0
}
