//! One outgoing RTP stream of a slot: its negotiated headers and formats, its retransmission history, and the client's
//! reports.

use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_codec::packet::Codec;
use plenary_model::MediaKind;
use str0m::Rtc;
use str0m::media::{Direction, Mid};
use str0m::rtp::Extension;

use super::header::{FixedHeader, Header, MAX_ONE_BYTE_ID};
use super::red_encoder::RedEncoder;
use super::repair::Allowance;
use super::retransmission::RetransmissionBuffer;
use crate::forwarder::Rewritten;
use crate::packet_cache::{Cached, MAX_HISTORY_AGE, PacketCache};
use crate::rtcp::ReportBlock;
use crate::session::sdp::formats;
use crate::session::sdp::formats::PayloadFormat;
use crate::stats::StreamCounts;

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
    /// `mid` as text, since `Mid` trims its padding on each access.
    mid_text: Box<str>,
    extensions: Extensions,
    history: PacketCache<Sent>,
    pub(crate) raw_packets: RetransmissionBuffer,
    pub(crate) red_encoder: RedEncoder,
    /// Packets before this sequence number are not needed any more, because a keyframe replaces them.
    needed_from: u64,
    /// One more than the highest sequence number that the client has requested.
    requested_until: u64,
    pub(super) allowance: Allowance,
}

impl Stream {
    /// Takes over the stream that str0m created for its answer, since str0m would otherwise send reports for it.
    /// `known` is the slot's existing stream, if any, which is kept.
    pub(crate) fn take_over(rtc: &mut Rtc, mid: Mid, kind: MediaKind, known: Option<Self>) -> Option<Self> {
        let media = rtc.media(mid)?;
        let (active, cname, taken) = (media.direction().is_sending(), media.cname().to_owned(), media.remote_pts());
        let id = |extension| media.remote_extmap().id_of(extension);
        let is_shared = media.direction() == Direction::SendRecv;
        let mut extensions = Extensions {
            transport_sequence: id(Extension::TransportSequenceNumber),
            audio_level: id(Extension::AudioLevel).filter(|_| kind == MediaKind::Audio),
            mid: id(Extension::RtpMid),
        };
        let mut formats = formats::negotiated(rtc);
        formats.retain(|known| taken.iter().any(|pt| **pt == known.pt));
        if is_shared && formats.iter().all(|format| format.rtx.is_none()) {
            // The answer omits the extension where the client publishes without RTX. Its packets would count as lost.
            extensions.transport_sequence = None;
        }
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
            mid_text: Box::from(&*mid),
            extensions,
            history: PacketCache::default(),
            raw_packets: RetransmissionBuffer::default(),
            red_encoder: RedEncoder::default(),
            needed_from: 0,
            requested_until: 0,
            allowance: Allowance::FULL,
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

    pub(super) fn is_audio(&self) -> bool {
        self.formats.iter().any(|known| known.codec.is_audio())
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
        // RFC 8843 §15.2: send the mid until the client has associated the stream with its m-line. Firefox then
        // drops other SSRCs until they carry the mid too, and reports don't show whether an RTX packet has arrived.
        if let Some(id) = mid.filter(|_| self.report.is_none() || fixed.ssrc != self.ssrc) {
            header.extension(id, self.mid_text.as_bytes());
        }
        header
    }

    /// Counts a sent packet, and stores it if it can be retransmitted. `keyframe` says that a keyframe starts with this
    /// packet.
    pub(crate) fn record(&mut self, sent: Sent, keyframe: bool) {
        if keyframe {
            self.needed_from = self.needed_from.max(sent.header.sequence);
        }
        self.counts.packets += 1;
        self.counts.bytes += sent.payload.len() as u64;
        self.allowance.earn(sent.payload.len());
        if self.rtx.is_none() || sent.format.rtx.is_none() {
            return;
        }
        self.history.keep(sent);
    }

    /// Finds a packet for the RTX stream by the low 16 bits of its sequence number, unless it is of no use any more.
    pub(super) fn find(&self, now: Instant, sequence: u16) -> Option<&Sent> {
        self.history.candidate(sequence.into()).filter(|kept| {
            kept.header.sequence & 0xffff == u64::from(sequence)
                && kept.header.sequence >= self.needed_from
                && now.saturating_duration_since(kept.at) <= MAX_HISTORY_AGE
        })
    }

    /// Records a NACK, and returns whether to answer it: the packet is known, was not retransmitted within `interval`,
    /// and fits the allowance if each of its bytes counts `cost` times.
    pub(super) fn request(&mut self, now: Instant, sequence: u16, interval: Duration, cost: usize) -> bool {
        self.counts.nacked += 1;
        let is_in_history = self.find(now, sequence).is_some();
        let (bytes, retransmitted_at) = if is_in_history && let Some(sent) = self.history.candidate_mut(sequence.into())
        {
            self.requested_until = self.requested_until.max(sent.header.sequence + 1);
            (sent.payload.len(), &mut sent.retransmitted_at)
        } else if let Some(sent) = self.raw_packets.find(now, sequence) {
            (sent.packet.len(), &mut sent.retransmitted_at)
        } else {
            return false;
        };
        let is_due = retransmitted_at.is_none_or(|at| now.saturating_duration_since(at) >= interval);
        let is_granted = is_due && self.allowance.spend(bytes, cost);
        if is_granted {
            *retransmitted_at = Some(now);
            self.counts.resent += 1;
        }
        is_granted
    }

    /// Gives up all sent packets if this one is gone by the time of its first NACK. The later ones can't be decoded
    /// without it, and would only delay the keyframe. Returns whether that keyframe has to be requested.
    pub(super) fn give_up_after_outage(&mut self, now: Instant, sequence: u16) -> bool {
        // A newer packet may have taken the place. An older one means that the packet has not been forwarded yet. If the
        // place is empty because the history has grown, the oldest packet tells the same.
        let oldest = || self.history.packets().min_by_key(|sent| sent.header.sequence);
        let Some(kept) = self.history.candidate(sequence.into()).or_else(oldest) else { return false };
        let ahead = kept.header.sequence.wrapping_sub(sequence.into()) & 0xffff;
        let is_gone = match ahead {
            0 => now.saturating_duration_since(kept.at) > MAX_HISTORY_AGE,
            _ => ahead < 0x8000,
        };
        let gives_up = is_gone && kept.header.sequence >= self.needed_from.max(self.requested_until) + ahead;
        if gives_up {
            self.needed_from = self.history.packets().map(|sent| sent.header.sequence + 1).max().unwrap_or(0);
        }
        gives_up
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

#[cfg(test)]
mod tests;
