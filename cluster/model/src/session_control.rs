//! Lets a transport take over what the SFU does by default: choosing tracks, waiting for offers, and routing messages.

use std::time::Duration;

use crate::{MediaKind, ParticipantId, Source};

/// How a session differs from the default.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct SessionOptions {
    /// The transport chooses the track of each slot, with [`ControlRequest::Bind`].
    pub bound_slots: bool,
    /// The SFU doesn't read the client's data channels. It reports each packet, and the transport may send it on.
    pub opaque_data: bool,
    /// Audio is never wrapped in RED.
    pub without_red: bool,
    /// The session survives at least this long without packets. This is for clients that can't quickly replace it.
    pub outage: Duration,
    /// The SFU follows its answers to the first connectivity checks with a check of its own. Pion otherwise waits 200 ms
    /// before it nominates a path.
    pub prompts_nomination: bool,
}

/// The ways to save bytes and packets that a client's receiver can handle.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Savings {
    /// A shared screen may change to its alternative codec and back.
    pub alternatives: bool,
    /// Two audio frames may share a packet, and video may wait for it.
    pub bundled_audio: bool,
}

/// A request to the media worker of a session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ControlRequest {
    /// Sets the session's options. It must precede the first offer.
    Configure(SessionOptions),
    /// Sets the track of each slot. All other slots are empty.
    Bind(Vec<Binding>),
    /// Makes an offer that adds slots, and deactivates those with these mids. The result is [`ControlEvent::Offer`].
    /// A first offer without slots only establishes the connection.
    Offer { add: Vec<MediaKind>, retire: Vec<String>, restarts_ice: bool },
    /// The client's answer to that offer. An invalid one closes the session.
    Answer(String),
    /// Sends a packet to these participants of the room, or to all others if the list is empty.
    Send { to: Vec<ParticipantId>, packet: Packet },
}

/// An event from the media worker of a session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ControlEvent {
    /// The offer, and the mids of the slots that it adds, in the requested order.
    Offer { sdp: String, mids: Vec<String> },
    /// The client has sent a packet.
    Received(Packet),
}

/// The track that a slot carries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Binding {
    pub mid: String,
    /// The publisher.
    pub participant: ParticipantId,
    pub source: Source,
    /// The displayed width and height of a video in pixels.
    pub size: (u16, u16),
}

/// A message on a data channel.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Packet {
    pub is_reliable: bool,
    pub bytes: Vec<u8>,
}

impl Packet {
    /// The maximum length in bytes. With its recipients, a packet has to fit into one relay frame of 64 KiB.
    pub const BYTES_MAX: usize = 60_000;
    /// The maximum number of recipients that a packet can name.
    pub const RECIPIENTS_MAX: usize = 255;
}
