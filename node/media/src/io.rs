//! The inputs and outputs of an `Sfu`: its whole interface to the outside.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use plenary_codec::packet::Codec;
use plenary_model::{
    ControlEvent, ControlRequest, NodeId, ParticipantId, PublishedTrack, RoomId, Savings, SessionId, Source, TrackId,
};

pub use crate::relay::Peer;
use crate::relay::{Cascade, Frame};
use crate::tap::{TapId, TapPacket, TapTrack};

/// A local address that is offered to clients as an ICE host candidate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum HostCandidate {
    /// A UDP address, which most clients use.
    Udp(SocketAddr),
    /// A TCP address (RFC 6544), for clients whose network blocks UDP. The client opens the connection.
    Tcp(SocketAddr),
}

impl HostCandidate {
    /// The socket address.
    #[must_use]
    pub const fn address(self) -> SocketAddr {
        match self {
            Self::Udp(address) | Self::Tcp(address) => address,
        }
    }
}

/// The network path of a datagram: both addresses and the transport protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Path {
    /// The client's address.
    pub client: SocketAddr,
    /// The local address: one of [`Settings::host_candidates`].
    pub host_candidate: HostCandidate,
}

impl Path {
    /// How the datagrams travel between the client and the cluster.
    #[must_use]
    pub fn transport(self) -> Transport {
        match self.host_candidate {
            HostCandidate::Tcp(_) => Transport::Tcp,
            HostCandidate::Udp(_) if RelayedAddresses::contains(self.client) => Transport::Turn,
            HostCandidate::Udp(_) => Transport::Udp,
        }
    }
}

/// How a client's media reaches the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    /// UDP, directly or through an outside TURN server.
    Udp,
    /// ICE-TCP.
    Tcp,
    /// The cluster's own TURN server, over TLS.
    Turn,
}

impl Transport {
    /// The name in metrics and reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Udp => "udp",
            Self::Tcp => "tcp",
            Self::Turn => "turn",
        }
    }
}

/// The addresses that stand for one client of the cluster's own TURN server. No socket has them. They lie in
/// 254.0.0.0/8, which is reserved (RFC 1112 §4), and in the discard prefix 100::/64 (RFC 6666).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RelayedAddresses {
    pub v4: SocketAddr,
    pub v6: SocketAddr,
}

impl RelayedAddresses {
    const V4_PREFIX: u8 = 254;
    const V6_PREFIX: [u16; 4] = [0x100, 0, 0, 0];

    /// Derives the addresses from a random number. With 38 random bits in the IPv4 address and its port, nodes need not
    /// coordinate: a client meets an equal address among 2,000 on its worker once in 100 million connections.
    #[must_use]
    pub fn new(random: u64) -> Self {
        let [a, b, c, high, low, ..] = random.to_le_bytes();
        // Browsers refuse well-known ports, and some clients ask for an even one (RFC 8656 §18.7).
        let port = u16::from_be_bytes([high | 0x80, low & 0xfe]);
        let v6 = Ipv6Addr::from_bits(u128::from(Self::V6_PREFIX[0]) << 112 | u128::from(random));
        Self { v4: (Ipv4Addr::new(Self::V4_PREFIX, a, b, c), port).into(), v6: (v6, port).into() }
    }

    /// Whether `address` lies in the ranges of relayed addresses.
    #[must_use]
    pub fn contains(address: SocketAddr) -> bool {
        match address {
            SocketAddr::V4(address) => address.ip().octets()[0] == Self::V4_PREFIX,
            SocketAddr::V6(address) => address.ip().segments().starts_with(&Self::V6_PREFIX),
        }
    }
}

/// The session of each datagram is looked up by path. Hashing only the client's address takes half as long as hashing
/// the whole path, and still distinguishes nearly all paths.
impl Hash for Path {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.client.hash(state);
    }
}

/// An input of an `Sfu`.
#[derive(Debug)]
pub enum Input<'a> {
    /// The time that `poll_timeout` requested has been reached.
    Timeout,
    /// A datagram from a client, or its equivalent frame on a TCP connection.
    Datagram {
        /// The network path that it arrived on.
        path: Path,
        /// Its payload.
        contents: &'a [u8],
    },
    /// A command from the node.
    Command(Command),
    /// A relay frame from a peer.
    Relay {
        /// The peer that sent it.
        from: Peer,
        frame: Frame,
    },
    /// A peer has become reachable. The peer keeps no state from earlier connections.
    PeerUp(Peer),
    /// A peer has become unreachable.
    PeerDown(Peer),
    /// The round-trip time of the link to a node, which times the requests for retransmissions.
    RoundTrip(NodeId, std::time::Duration),
    /// Makes the forwarded video cost less because the worker falls behind, or lets it cost more again.
    ScaleVideo {
        /// The new cost in percent of the current one. 100 only ends a reduction that no longer affects anyone.
        percent: u32,
        /// Whether even active speakers and shared screens may be paused.
        is_urgent: bool,
    },
    /// Whether the worker is busy enough to gain from holding a grid's video. It is not at first.
    HoldGrids(bool),
}

/// A command from the node to an `Sfu`.
#[derive(Debug, Clone)]
pub enum Command {
    /// Opens a session. Its PeerConnection is created with the first offer.
    OpenSession {
        session: SessionId,
        participant: ParticipantId,
        room: RoomId,
        /// The participant may only subscribe. Their data channel messages are rejected.
        view_only: bool,
    },
    /// Opens a standby session that does not take part in its room yet. Its client connects, but no media is sent.
    PrepareSession {
        /// A provisional id.
        session: SessionId,
        participant: ParticipantId,
        room: RoomId,
        /// As in [`Self::OpenSession`].
        view_only: bool,
    },
    /// Activates a prepared session in its room.
    StartSession {
        /// The provisional id.
        prepared: SessionId,
        /// The final id. A participant's session ids increase over time, and the participant may have opened other
        /// sessions since this one was prepared.
        session: SessionId,
        /// This and the following fields replace the prepared ones, which are guesses if the client had not joined yet.
        participant: ParticipantId,
        room: RoomId,
        view_only: bool,
    },
    /// An SDP offer of a client, answered by [`SessionEvent::Answer`].
    Offer {
        session: SessionId,
        /// An identifier that the answer echoes.
        request: u64,
        sdp: String,
        /// The mid and the source of each m-line on which the client publishes. A screen's second m-line is its
        /// [alternative](crate::layer::LayerShape::alternative).
        tracks: Vec<(String, Source)>,
        /// The mids of all receive slots. Existing slots come first.
        slots: Vec<String>,
    },
    /// A trickled ICE candidate, as the value of its attribute. Empty after the last candidate.
    Candidate {
        session: SessionId,
        /// The attribute value, which starts with `candidate:`.
        candidate: String,
    },
    /// The tracks that a client wants to receive.
    Interest {
        session: SessionId,
        /// The new interest, which replaces the previous one.
        interest: Interest,
    },
    /// Replaces the savings that a client accepts. A new session has none.
    Savings { session: SessionId, savings: Savings },
    /// A client requests a keyframe of the track that a slot shows.
    Keyframe {
        session: SessionId,
        /// The slot's mid.
        mid: String,
    },
    /// A request from a transport that controls the session itself.
    Control { session: SessionId, request: ControlRequest },
    /// Moves a session to another room, such as a breakout room. Its connection is unaffected.
    EnterRoom { session: SessionId, room: RoomId },
    /// Closes a session. No event follows.
    CloseSession { session: SessionId },
    /// The publishers of a room and their tracks, according to the directory. Replaces the previous view. A room
    /// without sessions on this worker keeps its view while a peer pulls from it.
    Room(RoomView),
    /// Replaces the tracks that a tap receives. Opens the tap if it is new.
    Tap {
        tap: TapId,
        /// The tap's room, which never changes.
        room: RoomId,
        tracks: Vec<TapTrack>,
    },
    /// Requests keyframes for the video that a tap receives, or only for one participant's cameras.
    RefreshTap { tap: TapId, room: RoomId, cameras_of: Option<ParticipantId> },
    /// Closes a tap.
    CloseTap { tap: TapId, room: RoomId },
    /// This worker no longer serves the room. The worker drops the room's view and relays once other nodes have had
    /// time to pull from elsewhere.
    CloseRoom(RoomId),
}

/// The directory's view of a room.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoomView {
    pub room: RoomId,
    /// All publishers.
    pub members: Vec<MemberView>,
    /// The nodes and workers that have participants of the room. For other nodes, any one worker is sufficient.
    pub locations: BTreeSet<(NodeId, u16)>,
    /// The relay tree between the nodes.
    pub cascade: Cascade,
}

/// A participant who publishes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberView {
    pub participant: ParticipantId,
    pub session: SessionId,
    /// The node of the session.
    pub node: NodeId,
    /// The worker of the session on that node.
    pub worker: u16,
    /// The published tracks. Muted ones are not forwarded.
    pub tracks: Vec<PublishedTrack>,
    /// Whether the tracks only go to the slots that a transport binds to them.
    pub is_restricted: bool,
}

/// The tracks that a subscriber wants to receive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Interest {
    /// The video tracks.
    pub video: VideoInterest,
    /// Whether audio is sent.
    pub audio: bool,
}

/// The video tracks that a subscriber wants to receive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum VideoInterest {
    /// Screen shares first, then the latest speakers, then the others.
    Speakers {
        /// The maximum number of tracks.
        max: u16,
    },
    /// An explicit list of tracks, highest priority first.
    Tracks(Vec<WantedTrack>),
}

/// A video track that a subscriber wants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WantedTrack {
    /// The publisher.
    pub participant: ParticipantId,
    /// Camera or screen.
    pub source: Source,
    /// The displayed width in device pixels; 0 when unknown.
    pub width: u16,
    /// The displayed height in device pixels; 0 when unknown.
    pub height: u16,
}

/// A batch of datagrams for one system call with UDP segmentation offload: all have the same size, except that the last
/// may be shorter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Train {
    /// The payloads, one after the other.
    pub contents: Vec<u8>,
    /// The size of each datagram in bytes; never 0.
    pub each: usize,
}

impl Train {
    /// A batch of one datagram.
    #[must_use]
    pub fn single(contents: Vec<u8>) -> Self {
        let each = contents.len().max(1);
        Self { contents, each }
    }

    /// Whether the batch has only one datagram.
    #[must_use]
    pub const fn is_single(&self) -> bool {
        self.contents.len() <= self.each
    }

    /// The datagrams in order.
    pub fn datagrams(&self) -> std::slice::Chunks<'_, u8> {
        self.contents.chunks(self.each)
    }
}

/// The work that inputs have left for [`Sfu::poll_output`](crate::Sfu::poll_output).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Backlog {
    /// The number of packets for subscribers.
    pub packets: usize,
    /// The number of subscribers of the latest packet, if more of its video frame will follow.
    pub unfinished_frames: usize,
}

/// An output of an `Sfu`.
#[derive(Debug)]
pub enum Output {
    /// Send datagrams to a client.
    Transmit {
        /// The network path to send them on.
        path: Path,
        train: Train,
    },
    /// Notify the owner of a session.
    Session { session: SessionId, event: SessionEvent },
    /// Send a frame to a peer.
    Relay { to: Peer, frame: Frame },
    /// Pass a packet to a tap.
    Tap {
        tap: TapId,
        /// The packet. It is boxed because most other outputs are smaller.
        packet: Box<TapPacket>,
    },
}

/// An event for the owner of a session.
#[derive(Debug, Clone, PartialEq)]
pub enum SessionEvent {
    /// The answer to an offer.
    Answer {
        /// The identifier from the offer.
        request: u64,
        /// The session description, or the reason for rejecting the offer.
        result: Result<String, OfferError>,
    },
    /// ICE and DTLS have completed.
    Connected,
    /// No packet has arrived from the client for a while. The client should look for another network path before the
    /// session is closed.
    Silent,
    /// These slots now show a different track.
    Slots(Vec<SlotChange>),
    /// The mids of all video slots that are waiting to switch to another track. Slots whose change is announced in
    /// [`Self::Slots`] are excluded.
    Switching(Vec<String>),
    /// The layers of a source that are in use. The client need not send other layers, nor more than these bitrates.
    Layers {
        source: Source,
        /// The RIDs of the layers; empty when the client sends a single stream.
        rids: Vec<String>,
        /// The mids of the layers; empty unless the source has an alternative.
        mids: Vec<String>,
        /// The maximum useful bitrate of each layer, or of the single stream, in bit/s; 0 means no limit.
        bitrates: Vec<u32>,
    },
    /// All requested video tracks that are paused because the client's available bandwidth is too low, or the worker is
    /// overloaded.
    Paused(Vec<(ParticipantId, Source)>),
    /// Whether the client gets less video because the worker is overloaded.
    Busy(bool),
    /// All requested tracks that cannot be sent because the client does not support their codec.
    Unsupported(Vec<(ParticipantId, Source, Codec)>),
    /// The client should negotiate more slots, so that the pool has this size.
    Pool {
        /// The number of audio slots.
        audio: u16,
        /// The number of video slots.
        video: u16,
    },
    /// The participants who are speaking, loudest first. Sent to every session on change.
    Speakers(Vec<ParticipantId>),
    /// An event for a transport that controls the session itself.
    Control(ControlEvent),
    /// The session was closed.
    Closed(CloseReason),
}

/// Why an offer was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OfferError {
    /// The offer is not a valid session description.
    #[error("not a session description: {0}")]
    Malformed(String),
    /// The offer is valid, but cannot be answered.
    #[error("can't be answered: {0}")]
    Unsupported(String),
    /// `tracks` or `slots` contains a mid that the description lacks, or whose m-line has the wrong kind or direction.
    #[error("`{field}` names mid {mid}: {problem}")]
    Mid {
        /// The field that contains the mid: `tracks` or `slots`.
        field: &'static str,
        mid: String,
        /// The reason.
        problem: &'static str,
    },
}

/// A change of the track that a slot shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SlotChange {
    /// The slot's mid.
    pub mid: String,
    /// A counter that increases with each change of this slot.
    pub generation: u32,
    /// The new track; `None` when the slot is idle.
    pub shows: Option<SlotSource>,
}

/// The track that a slot shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SlotSource {
    /// The publisher.
    pub participant: ParticipantId,
    pub track: TrackId,
    /// The RTP timestamp of the track's first packet in this slot.
    pub rtp_timestamp: u32,
}

/// Why a session was closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CloseReason {
    /// ICE consent was lost, or DTLS failed.
    MediaLost,
    /// The client did not connect before the timeout.
    NeverConnected,
    /// The session was dropped because of a bug.
    Fault,
}

/// The settings of an `Sfu`.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The id of this node.
    pub node: NodeId,
    /// The number of this worker.
    pub worker: u16,
    /// The number of workers on this node. A hash selects one of them as the ingress worker of each room.
    pub workers: u16,
    /// The addresses to offer as ICE host candidates.
    pub host_candidates: Vec<HostCandidate>,
    /// How many of the loudest participants are forwarded.
    pub loudest: u16,
    /// The largest picture that is forwarded, as the length of its shorter side in pixels. A track's smallest layer is
    /// forwarded in any size.
    pub max_video_height: u16,
    /// How long a track's relay stays open after its last subscriber has left.
    pub linger: std::time::Duration,
    /// The seed of all random values.
    pub seed: u64,
    /// The time of day when the `Sfu` is created, for sender reports.
    pub time: std::time::SystemTime,
}
