//! Decodes the protobuf messages of clients with a bound on their fields.
//!
//! A bound on bytes is not enough: an empty item of a list has two bytes, and hundreds once it is decoded. Only the
//! decoder knows which bytes are nested messages, so its reads are counted, and the input ends when they are used up.

use prost::Message;
use prost::bytes::Buf;

/// The number of fields and list items that a message can always have, at any depth.
pub(super) const MAX_FIELDS: usize = 10_000;

/// The decoder reads a field's key, its length and its content.
const READS_PER_FIELD: usize = 3;

/// The maximum size of a variable-length integer, in bytes.
const MAX_VARINT_BYTES: usize = 10;

/// # Errors
/// Why the message is invalid or too large.
pub(super) fn decode<M: Message + Default>(bytes: &[u8]) -> Result<M, String> {
    let mut input = Metered { bytes, reads: 0 };
    let message = M::decode(&mut input);
    if input.is_used_up() {
        return Err(format!("it has more than {MAX_FIELDS} fields: send fewer at a time"));
    }
    message.map_err(|fault| fault.to_string())
}

struct Metered<'b> {
    bytes: &'b [u8],
    reads: usize,
}

impl Metered<'_> {
    const fn is_used_up(&self) -> bool {
        self.reads > READS_PER_FIELD * MAX_FIELDS
    }
}

impl Buf for Metered<'_> {
    fn remaining(&self) -> usize {
        self.bytes.len()
    }

    fn chunk(&self) -> &[u8] {
        self.bytes
    }

    fn advance(&mut self, count: usize) {
        self.bytes.advance(count);
        self.reads += 1;
        // Near the end, the decoder reads an integer byte by byte, without checking again what remains.
        if self.is_used_up() && self.bytes.len() > MAX_VARINT_BYTES {
            self.bytes = &[];
        }
    }
}

#[cfg(test)]
mod tests {
    use livekit_protocol::{ParticipantTracks, UpdateSubscription};

    use super::*;

    #[test]
    fn a_message_is_decoded_completely_or_refused() {
        for count in MAX_FIELDS - 5..MAX_FIELDS + 9 {
            let tracks = ParticipantTracks { track_sids: vec!["é".to_owned(); count], ..Default::default() };
            let message = UpdateSubscription { participant_tracks: vec![tracks], ..Default::default() };
            let decoded = decode::<UpdateSubscription>(&message.encode_to_vec());
            assert!(decoded.ok() == (count < MAX_FIELDS).then_some(message), "{count}");
        }
    }
}
