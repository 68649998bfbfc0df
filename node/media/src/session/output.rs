//! The outputs of a session.

use plenary_codec::packet::Packet;
use plenary_model::Source;

use super::channels::ChannelEvent;
use super::hold::Hold;
use crate::io::{CloseReason, Path, Train};

/// An output of [`Session::flush`](super::Session::flush) and the other methods that drive a session.
#[derive(Debug)]
pub(crate) enum SessionOutput {
    /// Datagrams to send.
    Transmit { path: Path, train: Train },
    /// ICE and DTLS have completed.
    Connected,
    /// No packet has arrived from the client for a while.
    Silent,
    /// A published packet, with its source and layer.
    Packet(Source, u8, Packet),
    /// A data channel event.
    Channel(ChannelEvent),
    /// The available bandwidth has fallen below the bitrate being sent to the client.
    BandwidthDropped,
    /// The client requests a keyframe for this slot.
    KeyframeRequested(usize),
    /// The number of feedback messages that exceeded the rate limit.
    Excess(u64),
    /// The number of packets that were dropped because they would have reused an SRTP nonce.
    SealRefused(u64),
    /// The connection has ended.
    Closed(CloseReason),
}

/// The result of forwarding a packet to a slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Delivery {
    /// The packet was sent.
    Sent,
    /// The packet waits for others, so that they are sent together.
    Held(Hold),
    /// The audio frame waits for the next one, so that they share a packet.
    AwaitsBundle,
    /// The packet was sent, and the slot has switched to its layer.
    Switched,
    /// Not sent: the slot waits for a keyframe.
    NeedsKeyframe,
    /// Not sent: the client does not support the codec.
    Unsupported,
    /// Not sent, for another reason.
    Dropped,
}
