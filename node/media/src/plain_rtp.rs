//! One RTP stream outside of WebRTC: either clear, or SRTP with a key that both sides already have. The SFU does not
//! use this module, which only lends its parser and its cipher (`AES_CM_128_HMAC_SHA1_80`) to gateways.

use std::sync::Arc;
use std::time::Instant;

use crate::rtp::{self, Header};
use crate::srtp::keys::SrtpKeys;
use crate::srtp::{Opened, Opener, Sealer};

/// An SRTP master key, followed by its salt.
pub type MasterKey = [u8; 30];

/// A received packet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RtpPacket {
    pub payload_type: u8,
    pub ssrc: u32,
    pub sequence: u16,
    pub timestamp: u32,
    /// Without padding.
    pub payload: Arc<[u8]>,
}

/// Parses and decrypts received packets.
#[derive(Debug)]
pub struct RtpReader {
    opener: Option<Opener>,
    /// The highest roll-over counter that is tried. It is 0 once a packet was authentic.
    rollovers: u32,
}

impl RtpReader {
    /// A reader for a stream whose sequence number has wrapped at most `rollovers` times so far. Packets don't contain
    /// that count, so it is found by trying which one makes the first packet authentic.
    #[must_use]
    pub fn new(key: Option<&MasterKey>, rollovers: u32) -> Self {
        Self { opener: key.map(|key| Opener::new(&SrtpKeys::pre_shared(key))), rollovers }
    }

    /// Returns `None` for anything but RTP, and for forged or replayed SRTP.
    pub fn read(&mut self, now: Instant, datagram: &[u8]) -> Option<RtpPacket> {
        // RFC 5761 §4: these payload types are those of RTCP.
        let header = Header::read(datagram).filter(|header| datagram[0] >> 6 == 2 && !(64..96).contains(&header.pt))?;
        let mut payload = match &mut self.opener {
            None => datagram[header.length..].into(),
            Some(opener) => {
                (0..=self.rollovers).find_map(|count| match opener.open_rtp_after(count, now, &header, datagram) {
                    Opened::New(_, payload) => Some(payload),
                    Opened::Replayed | Opened::Foreign => None,
                })?
            }
        };
        self.rollovers = 0;
        if header.is_padded {
            payload = payload[..payload.len().checked_sub(usize::from(*payload.last()?))?].into();
        }
        let Header { pt, ssrc, sequence, timestamp, .. } = header;
        Some(RtpPacket { payload_type: pt, ssrc, sequence, timestamp, payload })
    }
}

/// Numbers and encrypts the packets of one source.
#[derive(Debug)]
pub struct RtpWriter {
    sealer: Option<Sealer>,
    ssrc: u32,
    /// The extended sequence number of the next packet.
    index: u64,
}

impl RtpWriter {
    /// No two writers may have the same key and SSRC, since they would use the same key stream.
    #[must_use]
    pub fn new(key: Option<&MasterKey>, ssrc: u32, first_sequence: u16) -> Self {
        Self { sealer: key.map(|key| Sealer::new(&SrtpKeys::pre_shared(key))), ssrc, index: first_sequence.into() }
    }

    pub fn write(&mut self, payload_type: u8, marker: bool, timestamp: u32, payload: &[u8]) -> Vec<u8> {
        let (first, sequence) = ([0x80, u8::from(marker) << 7 | payload_type], rtp::low_16(self.index));
        let mut packet =
            [&first[..], &sequence.to_be_bytes(), &timestamp.to_be_bytes(), &self.ssrc.to_be_bytes(), payload].concat();
        if let Some(sealer) = &mut self.sealer {
            let header = packet.len() - payload.len();
            sealer.seal_rtp(&mut packet, 0, header, self.ssrc, self.index);
        }
        self.index += 1;
        packet
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_that_starts_late_finds_the_roll_over_counter() {
        let (key, now) = ([7; 30], crate::testing::start());
        let mut writer = RtpWriter::new(Some(&key), 1, 0);
        writer.index = 3 * 65_536 - 1;
        let [before, after] = [b"a", b"b"].map(|payload| writer.write(0, false, 0, payload));
        assert_eq!(RtpReader::new(Some(&key), 1).read(now, &before), None);
        assert_eq!(RtpReader::new(Some(&[8; 30]), 5).read(now, &before), None);
        let mut reader = RtpReader::new(Some(&key), 5);
        let payloads = [&before, &after, &after].map(|packet| reader.read(now, packet).map(|one| one.payload.to_vec()));
        assert_eq!(payloads, [Some(b"a".to_vec()), Some(b"b".to_vec()), None], "the last one is a replay");
    }

    #[test]
    fn padding_is_removed_and_rtcp_is_ignored() {
        let (mut reader, now) = (RtpReader::new(None, 0), crate::testing::start());
        let mut packet = RtpWriter::new(None, 1, 9).write(8, true, 160, &[5, 0, 2]);
        packet[0] |= 0x20;
        let expected = RtpPacket { payload_type: 8, ssrc: 1, sequence: 9, timestamp: 160, payload: [5].into() };
        assert_eq!(reader.read(now, &packet), Some(expected));
        packet[1] = 200;
        assert_eq!(reader.read(now, &packet), None);
    }
}
