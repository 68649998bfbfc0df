//! Messages between the applications of participants, sent on WebRTC data channels.
//!
//! A client opens a data channel in its PeerConnection, with the label of a [`Lane`] (RFC 8831, RFC 8832). Its messages
//! go to all other participants of the room who have opened a channel with the same label. The sender's node adds a
//! header:
//!
//! ```text
//! | version u8 = 1 | participant u128 | number u32 | application data … |
//! ```
//!
//! Numbers are big-endian. `participant` is the UUID in the sender's participant id. `number` counts the messages that
//! were accepted from the sender's session in this lane, starting at 0. It shows the order of lossy messages, and
//! reveals when a reliable one was lost because a link between nodes failed.
//!
//! Opaque packets take the same path, but only reach sessions with opaque data, and without their header:
//!
//! ```text
//! | version u8 = 2 | count u8 | recipient u128 × count | packet … |
//! ```

use std::sync::Arc;

use plenary_model::{Packet, ParticipantId};

/// The version of the header.
const VERSION: u8 = 1;
/// The version of the header that names recipients.
const ADDRESSED: u8 = 2;

/// The length of the header in bytes.
pub const HEADER: usize = 21;

/// The delivery guarantee of a message. Each client has one data channel per lane.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Lane {
    /// Messages arrive in order, with no silent loss: if one can't be accepted or delivered, the channel is closed.
    Reliable,
    /// Messages arrive at most once, in any order. Under load, they are dropped before reliable messages.
    Lossy,
}

impl Lane {
    /// Both lanes.
    pub const ALL: [Self; 2] = [Self::Reliable, Self::Lossy];

    /// The label of the data channel (RFC 8832 §5.1).
    #[must_use]
    pub const fn label(self) -> &'static str {
        match self {
            Self::Reliable => "reliable",
            Self::Lossy => "lossy",
        }
    }

    /// The maximum length of a client's message in bytes. A lossy message fits in one datagram, even between nodes. A
    /// reliable message stays below 16 KiB including its header, which every client supports (RFC 8831 §6.6).
    #[must_use]
    pub const fn longest(self) -> usize {
        match self {
            Self::Reliable => 15_000,
            Self::Lossy => 1_200,
        }
    }
}

const _: () = assert!(Lane::Reliable.longest() + HEADER <= 16_384, "RFC 8831 §6.6");

/// A message with its header. Cloning is cheap, because the contents are shared.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    /// The lane that it is sent in.
    pub lane: Lane,
    /// The header and the application data, as receivers get them.
    pub contents: Arc<[u8]>,
}

impl Message {
    /// Adds the header to the data that a participant sent.
    #[must_use]
    pub fn new(lane: Lane, from: ParticipantId, number: u32, sent: &[u8]) -> Self {
        let mut contents = Vec::with_capacity(HEADER + sent.len());
        contents.push(VERSION);
        contents.extend_from_slice(from.uuid().as_bytes());
        contents.extend_from_slice(&number.to_be_bytes());
        contents.extend_from_slice(sent);
        Self { lane, contents: contents.into() }
    }

    /// Adds the recipients to an opaque packet. Without any, it is for everyone.
    #[must_use]
    pub(crate) fn to(recipients: &[ParticipantId], packet: &Packet) -> Self {
        let count = u8::try_from(recipients.len()).unwrap_or(u8::MAX);
        let mut contents = vec![ADDRESSED, count];
        contents.extend(recipients.iter().take(count.into()).flat_map(|one| one.uuid().into_bytes()));
        contents.extend_from_slice(&packet.bytes);
        Self { lane: if packet.is_reliable { Lane::Reliable } else { Lane::Lossy }, contents: contents.into() }
    }

    /// The recipients and the packet, if the message was created by [`Self::to`].
    pub(crate) fn addressed(&self) -> Option<(Recipients<'_>, &[u8])> {
        let [ADDRESSED, count, rest @ ..] = &*self.contents else { return None };
        let (recipients, packet) = rest.split_at_checked(usize::from(*count) * size_of::<u128>())?;
        Some((Recipients(recipients.as_chunks().0), packet))
    }
}

/// The recipients of an opaque packet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Recipients<'m>(&'m [[u8; 16]]);

impl Recipients<'_> {
    pub(crate) fn includes(self, participant: ParticipantId) -> bool {
        self.0.is_empty() || self.0.contains(participant.uuid().as_bytes())
    }

    pub(crate) fn is_only(self, participant: ParticipantId) -> bool {
        self.0 == [participant.uuid().into_bytes()]
    }
}

/// The size in bytes that rate limits charge for a message. A short message costs as much as a 1,000-byte one.
pub(crate) const fn cost(bytes: usize) -> u64 {
    if bytes < 1_000 { 1_000 } else { bytes as u64 }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn the_header_has_the_sender_and_a_sequence_number() {
        let from = ParticipantId::from_uuid(Uuid::from_u128(0x0102));
        let message = Message::new(Lane::Lossy, from, 0x0304, b"hi");
        let mut expected = vec![1];
        expected.extend([0; 14]);
        expected.extend([1, 2, 0, 0, 3, 4, b'h', b'i']);
        assert_eq!(*message.contents, *expected);
    }
}
