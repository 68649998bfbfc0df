//! One outgoing RTP stream of a slot: its negotiated headers and formats, its retransmission history, and the client's
//! reports.

use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_codec::packet::Codec;
use plenary_model::MediaKind;
use str0m::Rtc;
use str0m::media::Mid;
use str0m::rtp::Extension;

use super::header::{FixedHeader, Header, MAX_ONE_BYTE_ID};
use super::red_encoder::RedEncoder;
use super::retransmission::RetransmissionBuffer;
use crate::forwarder::Rewritten;
use crate::packet_cache::{Cached, PacketCache};
use crate::rtcp::ReportBlock;
use crate::session::sdp::formats;
use crate::session::sdp::formats::PayloadFormat;
use crate::stats::StreamCounts;

/// How long a packet can be retransmitted. No jitter buffer waits longer than this.
const MAX_HISTORY_AGE: Duration = Duration::from_millis(1_500);
/// Limits retransmitted bytes to 1/`RETRANSMISSION_SHARE` of the bytes sent on the stream.
const RETRANSMISSION_SHARE: usize = 4;
/// The maximum burst of retransmitted bytes after a period without loss: about one keyframe.
const MAX_RETRANSMISSION_BURST: usize = 128 * 1024;

/// RFC 4588: the stream for retransmissions.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RtxStream {
    pub(crate) ssrc: u32,
    /// The extended sequence number.
    pub(crate) sequence: u64,
}

/// RFC 8285: the ids of the header extensions that the client supports.
#[derive(Debug, Clone, Copy, Default)]
struct Extensions {
    transport_sequence: Option<u8>,
    audio_level: Option<u8>,
    mid: Option<u8>,
}

#[derive(Debug, Clone)]
pub(crate) struct Sent {
    pub(crate) header: Rewritten,
    pub(crate) csrc: u32,
    pub(crate) format: PayloadFormat,
    pub(crate) payload: Arc<[u8]>,
    pub(crate) at: Instant,
    /// When the packet was last retransmitted.
    pub(crate) retransmitted_at: Option<Instant>,
}

impl Cached for Sent {
    fn sequence(&self) -> u64 {
        self.header.sequence
    }

    fn stored_at(&self) -> Instant {
        self.at
    }
}

#[derive(Debug)]
pub(crate) struct Stream {
    pub(crate) ssrc: u32,
    /// The codecs that the client supports on this m-line.
    formats: Vec<PayloadFormat>,
    pub(crate) rtx: Option<RtxStream>,
    /// Whether the client currently receives this stream.
    pub(crate) active: bool,
    /// Whether the client accepts the stream but supports none of our codecs.
    pub(crate) unsupported: bool,
    pub(crate) cname: String,
    pub(crate) counts: StreamCounts,
    /// The last receiver report. Before the first one, the client may not know yet which m-line the stream belongs to.
    pub(crate) report: Option<ReportBlock>,
    mid: Mid,
    extensions: Extensions,
    history: PacketCache<Sent>,
    pub(crate) raw_packets: RetransmissionBuffer,
    pub(crate) red_encoder: RedEncoder,
    /// The sequence number of the last keyframe's first packet. Earlier packets are not needed any more.
    keyframe: u64,
    /// How many more bytes may currently be retransmitted.
    allowance: usize,
}

impl Stream {
    /// Takes over the stream that str0m created for its answer, since str0m would otherwise send reports for it.
    /// `known` is the slot's existing stream, if any, which is kept.
    pub(crate) fn take_over(rtc: &mut Rtc, mid: Mid, kind: MediaKind, known: Option<Self>) -> Option<Self> {
        let media = rtc.media(mid)?;
        let (active, cname, taken) = (media.direction().is_sending(), media.cname().to_owned(), media.remote_pts());
        let id = |extension| media.remote_extmap().id_of(extension);
        let extensions = Extensions {
            transport_sequence: id(Extension::TransportSequenceNumber),
            audio_level: id(Extension::AudioLevel).filter(|_| kind == MediaKind::Audio),
            mid: id(Extension::RtpMid),
        };
        let mut formats = formats::negotiated(rtc);
        formats.retain(|known| taken.iter().any(|pt| **pt == known.pt));
        let (ssrc, rtx) = remove_str0m_stream(rtc, mid)?;
        let mut stream = known.unwrap_or_else(|| Self {
            ssrc,
            formats: Vec::new(),
            rtx: rtx.map(|ssrc| RtxStream { ssrc, sequence: 0 }),
            active: false,
            unsupported: false,
            cname,
            counts: StreamCounts::default(),
            report: None,
            mid,
            extensions,
            history: PacketCache::default(),
            raw_packets: RetransmissionBuffer::default(),
            red_encoder: RedEncoder::default(),
            keyframe: 0,
            allowance: MAX_RETRANSMISSION_BURST,
        });
        stream.extensions = extensions;
        stream.active = active && !formats.is_empty();
        stream.unsupported = active && formats.is_empty();
        stream.formats = formats;
        Some(stream)
    }

    /// Declares the stream to str0m, so that its answer contains the SSRC.
    pub(crate) fn declare(&self, rtc: &mut Rtc) {
        let rtx = self.rtx.map(|rtx| rtx.ssrc.into());
        rtc.direct_api().declare_stream_tx(self.ssrc.into(), rtx, self.mid, None);
    }

    /// The payload types of a codec; `None` when the client does not support it.
    pub(crate) fn format(&self, codec: Codec) -> Option<PayloadFormat> {
        self.formats.iter().find(|known| known.codec == codec).copied()
    }

    /// Sends no redundant audio, even if it was negotiated.
    pub(crate) fn disable_red(&mut self) {
        self.formats.iter_mut().for_each(|format| format.red = None);
    }

    /// Any payload type of the RTX stream.
    pub(crate) fn rtx_format(&self) -> Option<u8> {
        self.formats.iter().find_map(|known| known.rtx)
    }

    pub(crate) const fn is_numbered(&self) -> bool {
        self.extensions.transport_sequence.is_some()
    }

    /// Builds the header of a packet of this stream, or of its RTX stream.
    #[inline]
    pub(crate) fn header(&self, fixed: &FixedHeader, transport_sequence: u16, level: Option<(u8, bool)>) -> Header {
        let Extensions { transport_sequence: sequence_id, audio_level, mid } = self.extensions;
        let two_byte_headers = [sequence_id, audio_level, mid].into_iter().flatten().any(|id| id > MAX_ONE_BYTE_ID);
        let mut header = Header::new(fixed, two_byte_headers);
        if let Some(id) = sequence_id {
            header.extension(id, &transport_sequence.to_be_bytes());
        }
        if let (Some(id), Some((level, voice))) = (audio_level, level) {
            // RFC 6464 §3: one bit of voice activity, and seven bits of level.
            header.extension(id, &[u8::from(voice) << 7 | level.min(127)]);
        }
        // RFC 8843 §15.2: send the mid until the client has associated the stream with its m-line.
        if let (Some(id), None) = (mid, &self.report) {
            header.extension(id, self.mid.as_bytes());
        }
        header
    }

    /// Counts a sent packet, and stores it if it can be retransmitted. `keyframe` says that a keyframe starts with this
    /// packet.
    pub(crate) fn record(&mut self, sent: Sent, keyframe: bool) {
        if keyframe {
            self.keyframe = self.keyframe.max(sent.header.sequence);
        }
        self.counts.packets += 1;
        self.counts.bytes += sent.payload.len() as u64;
        self.allowance = (self.allowance + sent.payload.len() / RETRANSMISSION_SHARE).min(MAX_RETRANSMISSION_BURST);
        if self.rtx.is_none() || sent.format.rtx.is_none() {
            return;
        }
        self.history.keep(sent);
    }

    /// Returns a packet to retransmit, by the low 16 bits of its sequence number. Returns `None` when it is too old, or
    /// was retransmitted within the last round trip.
    pub(crate) fn retransmit(&mut self, now: Instant, sequence: u16, round_trip: Duration) -> Option<Sent> {
        let kept = self.history.candidate_mut(sequence.into())?;
        let since = |then: Instant| now.saturating_duration_since(then);
        let asked_for = kept.header.sequence & 0xffff == u64::from(sequence);
        if !asked_for
            || kept.header.sequence < self.keyframe
            || since(kept.at) > MAX_HISTORY_AGE
            || kept.retransmitted_at.is_some_and(|retransmitted_at| since(retransmitted_at) < round_trip)
        {
            return None;
        }
        self.allowance = self.allowance.checked_sub(kept.payload.len())?;
        kept.retransmitted_at = Some(now);
        Some(kept.clone())
    }

    /// Like `retransmit`, for a codec without an RTX payload type. Returns the packet exactly as it was sent.
    pub(crate) fn retransmit_unchanged(&mut self, now: Instant, sequence: u16, round_trip: Duration) -> Option<&[u8]> {
        self.raw_packets.retransmit(now, sequence, round_trip, &mut self.allowance)
    }

    /// Returns the `count` largest recent packets that can be retransmitted and have at most `most` bytes. Returns
    /// nothing if there are fewer than `count`.
    pub(crate) fn largest(&self, now: Instant, count: usize, most: usize) -> Vec<Sent> {
        let young =
            |sent: &&Sent| now.saturating_duration_since(sent.at) <= MAX_HISTORY_AGE && sent.payload.len() <= most;
        let mut kept: Vec<&Sent> = self.history.packets().filter(young).collect();
        kept.sort_by_key(|sent| std::cmp::Reverse(sent.payload.len()));
        if kept.len() < count { Vec::new() } else { kept.into_iter().take(count).cloned().collect() }
    }

    /// Frees the memory of stored packets.
    pub(crate) fn forget(&mut self) {
        self.history = PacketCache::default();
        self.raw_packets.forget();
        self.red_encoder.forget();
    }
}

/// Removes the stream that str0m created for an m-line. Returns its SSRC, and that of its RTX stream.
pub(crate) fn remove_str0m_stream(rtc: &mut Rtc, mid: Mid) -> Option<(u32, Option<u32>)> {
    let mut api = rtc.direct_api();
    let (ssrc, rtx) = api.stream_tx_by_mid(mid, None).map(|stream| (stream.ssrc(), stream.rtx()))?;
    api.remove_stream_tx(ssrc);
    Some((*ssrc, rtx.map(|ssrc| *ssrc)))
}
