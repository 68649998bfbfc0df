//! Finds SIP messages in datagrams and streams.

use bytes::Bytes;
use sipx_sip::{Limits, Message, StreamParser, parse_datagram, validate};

/// An INVITE that offers video and many codecs has about 5 kB.
const MAX_BYTES: usize = 16 * 1024;

fn limits() -> Limits {
    let mut limits = Limits::datagram();
    (limits.max_message_bytes, limits.max_body_bytes, limits.max_headers) = (MAX_BYTES, MAX_BYTES, 128);
    limits
}

/// A message that has the headers which every message needs.
pub struct SipMessage(pub(crate) Message);

impl SipMessage {
    #[must_use]
    pub fn from_datagram(datagram: &[u8]) -> Option<Self> {
        Self::checked(parse_datagram(Bytes::copy_from_slice(datagram), &limits()).ok()?)
    }

    fn checked(message: Message) -> Option<Self> {
        // A quoted string may have an escaped NUL, but the library builds no response with one.
        let has_nul = message.headers().iter().any(|header| header.raw_value().contains(&0));
        (!has_nul && validate(&message).iter().all(sipx_sip::Finding::is_repairable)).then_some(Self(message))
    }
}

/// What a TCP or TLS connection has delivered so far.
pub struct SipStream(StreamParser);

impl Default for SipStream {
    fn default() -> Self {
        Self(StreamParser::new(limits()))
    }
}

impl SipStream {
    /// The messages that these bytes complete. `None` if the stream is not SIP, or a message is too long.
    pub fn push(&mut self, bytes: &[u8]) -> Option<Vec<SipMessage>> {
        Some(self.0.push(bytes).ok()?.into_iter().filter_map(SipMessage::checked).collect())
    }
}
