//! Numbers and encrypts RTP packets, and collects them until the session is flushed.

use std::time::Instant;

use plenary_codec::picture;

use super::header::FixedHeader;
use super::stream::{RtxStream, Sent, Stream};
use super::trains::Trains;
use crate::bandwidth::Estimator;
use crate::forwarder::Rewritten;
use crate::srtp::Sealer;

/// The size of a padding packet, about that of an audio packet. Padding is used when no video is sent, and the
/// available bandwidth is then usually low.
const PADDING: u8 = 100;

/// The packets to send next.
#[derive(Debug)]
pub(super) struct Outbox {
    pub(super) trains: Trains,
    /// The longest payload of the video frame that is being sent.
    pub(super) longest_payload: usize,
    /// Assigns transport-wide sequence numbers to all RTP packets, and estimates the available bandwidth from the
    /// feedback.
    pub(super) estimator: Estimator,
}

impl Outbox {
    pub(super) fn new(now: Instant) -> Self {
        Self { trains: Trains::default(), longest_payload: 0, estimator: Estimator::new(now) }
    }

    /// Sends an encrypted packet again, byte for byte.
    pub(super) fn repeat(&mut self, sealed: &[u8]) {
        self.estimator.handle_repeated(sealed.len());
        self.trains.buffer_for(sealed.len(), false).extend_from_slice(sealed);
    }

    /// Writes a packet to the end of a train, and returns it in its encrypted form: empty if the sealer refuses it.
    pub(super) fn put(
        &mut self,
        now: Instant,
        sealer: &mut Sealer,
        stream: &Stream,
        sent: &Sent,
        rtx: Option<(RtxStream, u8)>,
        level: Option<(u8, bool)>,
    ) -> &[u8] {
        let Rewritten { sequence, timestamp, marker, counters, .. } = sent.header;
        let format = sent.format;
        let (ssrc, pt, index) =
            rtx.map_or((stream.ssrc, format.pt, sequence), |(rtx, pt)| (rtx.ssrc, pt, rtx.sequence));
        let fixed = FixedHeader { pt, marker, sequence: index, timestamp, ssrc, csrc: sent.csrc };
        let mut header = stream.header(&fixed, self.estimator.next_sequence(), level);
        // A frame's packets differ by a byte, which would split its train. Clients that get probes handle padding.
        let is_padded = sent.payload.len() + 1 == self.longest_payload
            && rtx.is_none()
            && format.rtx.is_some()
            && stream.is_numbered();
        let header = if is_padded { header.padded() } else { header.finish() };
        // RFC 4588 §4: a retransmission starts with the original sequence number.
        let original = sequence.to_be_bytes();
        let original = if rtx.is_some() { &original[6..] } else { &[] };
        let length =
            header.len() + original.len() + sent.payload.len() + usize::from(is_padded) + sealer.rtp_overhead();
        if stream.is_numbered() {
            self.estimator.handle_sent(now, length);
        }
        let train = self.trains.buffer_for(length, !marker && !format.codec.is_audio());
        let start = train.len();
        train.extend_from_slice(header);
        train.extend_from_slice(original);
        let payload = train.len();
        train.extend_from_slice(&sent.payload);
        if let Some(counters) = counters {
            picture::write(counters, format.codec, &mut train[payload..]);
        }
        if is_padded {
            train.push(1);
        }
        sealer.seal_rtp(train, start, header.len(), ssrc, index);
        &train[start..]
    }

    /// Sends a packet that consists of padding (RFC 3550 §5.1), on the RTX stream, where it does not interrupt a frame.
    pub(super) fn pad(&mut self, now: Instant, sealer: &mut Sealer, stream: &mut Stream) {
        let Some(pt) = stream.rtx_format() else { return };
        let Some(rtx) = &mut stream.rtx else { return };
        let RtxStream { ssrc, sequence } = *rtx;
        rtx.sequence += 1;
        let fixed = FixedHeader { pt, marker: false, sequence, timestamp: 0, ssrc, csrc: 0 };
        let mut header = stream.header(&fixed, self.estimator.next_sequence(), None);
        let header = header.padded();
        let length = header.len() + usize::from(PADDING) + sealer.rtp_overhead();
        if stream.is_numbered() {
            self.estimator.handle_sent(now, length);
        }
        let train = self.trains.buffer_for(length, true);
        let start = train.len();
        train.extend_from_slice(header);
        train.resize(train.len() + usize::from(PADDING) - 1, 0);
        train.push(PADDING);
        sealer.seal_rtp(train, start, header.len(), ssrc, sequence);
    }

    /// Retransmits a packet on the RTX stream (RFC 4588).
    pub(super) fn retransmit(&mut self, now: Instant, sealer: &mut Sealer, stream: &mut Stream, sent: &Sent) {
        let (Some(rtx), Some(pt)) = (&mut stream.rtx, sent.format.rtx) else { return };
        let this = *rtx;
        rtx.sequence += 1;
        self.put(now, sealer, stream, sent, Some((this, pt)), None);
    }
}
