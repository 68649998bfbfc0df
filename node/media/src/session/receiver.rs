//! Receives the RTP that a client publishes, and writes the RTCP about it
//! ([decision](../../adr/0009-own-ingress.md)).
//!
//! ```text
//! decrypted packet ─▶ layer ─▶ RTX ─▶ duplicates ─▶ `Received`
//!        └▶ arrival times        gaps, statistics ─▶ one datagram with report, NACK, PLI and transport feedback
//! ```
//!
//! **Invariant:** there is no timer while nothing arrives and nothing is missing.

mod cap;
mod layers;
mod nack;
mod random_loss;
mod stream;
#[cfg(test)]
mod tests;
mod transport;

use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_codec::av1::dependency::Descriptor;
use plenary_codec::packet::Codec;
use plenary_model::MediaKind;
use str0m::Rtc;
use str0m::media::{Mid, Rid};

use super::sdp::formats::{self, PayloadFormat};
use super::sdp::offer::PublishLine;
use crate::rtcp::receiver::{SenderInfo, Writer};
use crate::rtp::{self, Header};
pub(crate) use cap::Cap;
use cap::LatestCap;
use layers::Layers;
use nack::{Missing, Repair};
use stream::Stream;
use transport::Arrivals;

/// The time from a packet's arrival to its transport-wide feedback; libwebrtc's default.
const FEEDBACK_INTERVAL: Duration = Duration::from_millis(100);
/// Feedback is sent this much earlier if it can share a datagram, and in the first `RAMP_UP_MESSAGES`, while the
/// publisher probes its bandwidth.
const FEEDBACK_ADVANCE: Duration = Duration::from_millis(50);
const RAMP_UP_MESSAGES: u64 = 20;
/// The time between receiver reports. They wait for the next feedback.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// The SSRC of libwebrtc's bandwidth probes that belong to no stream.
const PROBE_SSRC: u32 = 0;
/// A retransmission that is more packets ahead of its stream belongs to the layer's previous SSRC. Accepting it would
/// make the stream's own packets look too old.
const MAX_RTX_AHEAD: u64 = 32;

/// A published packet, without padding and RTX header. Each packet is received only once.
#[derive(Debug)]
pub(crate) struct Received {
    pub(crate) mid: Mid,
    pub(crate) rid: Option<Rid>,
    pub(crate) ssrc: u32,
    pub(crate) format: PayloadFormat,
    /// Whether the payload is redundant audio (RFC 2198).
    pub(crate) is_red: bool,
    /// Whether it is a retransmission that has arrived before any later packet, so that no gap shows the loss.
    pub(crate) repairs_tail: bool,
    /// The extended sequence number and timestamp.
    pub(crate) sequence: u64,
    pub(crate) time: u64,
    pub(crate) marker: bool,
    /// RFC 6464: the level in -dBov, and the voice activity.
    pub(crate) audio_level: Option<u8>,
    pub(crate) voice: Option<bool>,
    pub(crate) descriptor: Option<Descriptor>,
    pub(crate) payload: Arc<[u8]>,
}

#[derive(Debug)]
pub(super) struct Receiver {
    epoch: Instant,
    /// Our SSRC in RTCP packets.
    own_ssrc: u32,
    /// The SSRC of the latest packet.
    latest_ssrc: Option<u32>,
    formats: Vec<PayloadFormat>,
    layers: Layers,
    arrivals: Arrivals,
    feedback_at: Option<Instant>,
    report_at: Instant,
    cap: LatestCap,
    /// A lower bound for when [`Self::poll_rtcp`] has something to send.
    due: Option<Instant>,
}

impl Receiver {
    pub(super) fn new(now: Instant, own_ssrc: u32) -> Self {
        Self {
            epoch: now,
            own_ssrc,
            latest_ssrc: None,
            formats: Vec::new(),
            layers: Layers::default(),
            arrivals: Arrivals::default(),
            feedback_at: None,
            report_at: now,
            cap: LatestCap::default(),
            due: None,
        }
    }

    /// Applies an offer that `rtc` has accepted. `mids` are those of all its m-lines.
    pub(super) fn negotiate(&mut self, rtc: &mut Rtc, published: &[PublishLine], mids: &[String]) {
        self.formats = formats::negotiated(rtc);
        // The mid of a recycled m-line is gone.
        self.layers.all.retain(|layer| rtc.media(layer.mid).is_some());
        self.layers.negotiate(rtc, published);
        mids.iter().for_each(|mid| self.layers.take_over(rtc, mid.as_str().into()));
    }

    /// Handles an authentic packet with the SRTP index `index`. Returns it unless it is a probe or a duplicate, or
    /// belongs to no layer.
    pub(super) fn handle_packet(
        &mut self,
        now: Instant,
        header: &Header<'_>,
        index: u64,
        payload: Arc<[u8]>,
    ) -> Option<Received> {
        let micros = i64::try_from(now.saturating_duration_since(self.epoch).as_micros()).ok()?;
        let (mut transport_sequence, mut level, mut descriptor) = (None, None, None);
        for (id, data) in header.extensions() {
            let ids = &self.layers.ids;
            match *data {
                [high, low, ..] if id == ids.transport_sequence => transport_sequence = Some([high, low]),
                [byte, ..] if id == ids.audio_level => level = Some(byte),
                _ if id == ids.descriptor => descriptor = Some(data),
                _ => {}
            }
        }
        if let Some(sequence) = transport_sequence {
            self.handle_arrival(now, micros, u16::from_be_bytes(sequence), payload.len());
        }
        self.schedule_feedback(now);
        if header.ssrc == PROBE_SSRC {
            return None;
        }
        self.latest_ssrc = Some(header.ssrc);
        let mut received = self.receive(now, micros, header, index, payload)?;
        received.audio_level = level.map(|byte| byte & 0x7f);
        received.voice = level.map(|byte| byte >> 7 == 1);
        received.descriptor = descriptor.filter(|_| received.format.codec == Codec::Av1).map(Descriptor::from);
        Some(received)
    }

    /// Adds a packet to its stream. The result lacks the values of header extensions.
    fn receive(
        &mut self,
        now: Instant,
        micros: i64,
        header: &Header<'_>,
        index: u64,
        payload: Arc<[u8]>,
    ) -> Option<Received> {
        let pt = Some(header.pt);
        let format @ PayloadFormat { codec, rtx, red, .. } =
            *self.formats.iter().find(|format| [Some(format.pt), format.rtx, format.red].contains(&pt))?;
        let (kind, repair) = match rtx {
            _ if codec.is_audio() => (MediaKind::Audio, Repair::Audio),
            Some(_) => (MediaKind::Video, Repair::Rtx),
            None => (MediaKind::Video, Repair::Unchanged),
        };
        let position = self.layers.find(header, kind)?;
        let layer = &mut self.layers.all[position];
        let padding = if header.is_padded { *payload.last()? } else { 0 };
        let mut media = &payload[..payload.len().checked_sub(padding.into())?];
        let mut sequence = index;
        if pt == rtx {
            // RFC 4588 §4: a retransmission starts with the original sequence number.
            let (original, rest) = media.split_first_chunk()?;
            let highest = layer.stream.as_ref()?.highest();
            (sequence, media) = (rtp::extend(highest, u16::from_be_bytes(*original))?, rest);
            if sequence > highest + MAX_RTX_AHEAD {
                return None;
            }
        } else if layer.ssrc != Some(header.ssrc) {
            let is_active = layer.stream.as_ref().is_some_and(|stream| !stream.is_paused(micros));
            let is_late = is_active && layer.previous_ssrc == Some(header.ssrc);
            // Padding on the RTX stream may have the payload type of the media.
            if is_late || media.is_empty() {
                return None;
            }
            (layer.previous_ssrc, layer.stream) = (layer.ssrc.replace(header.ssrc), None);
        }
        let stream = layer.stream.get_or_insert_with(|| Stream::new(micros, sequence, header, repair));
        let highest = stream.highest();
        let time = stream.insert(micros, sequence, header.timestamp, codec.clock_rate())?;
        if sequence >= highest {
            stream.is_within_frame = kind == MediaKind::Video && !header.marker && !media.is_empty();
        }
        if sequence > highest + 1 {
            schedule(&mut self.due, stream.missing.insert(now, highest + 1..sequence, stream.repair));
        }
        Some(Received {
            mid: layer.mid,
            rid: layer.rid,
            ssrc: layer.ssrc?,
            format,
            is_red: pt == red,
            repairs_tail: pt == rtx && sequence > highest,
            sequence,
            time,
            marker: header.marker,
            audio_level: None,
            voice: None,
            descriptor: None,
            payload: if media.len() == payload.len() { payload } else { media.into() },
        })
    }

    fn handle_arrival(&mut self, now: Instant, micros: i64, transport_sequence: u16, bytes: usize) {
        if !self.arrivals.insert(transport_sequence, micros, bytes) {
            return;
        }
        // The lost packet may be the end of a frame, which its own stream would reveal only with the next frame.
        let streams = self.layers.all.iter_mut().filter_map(|layer| layer.stream.as_mut());
        for stream in streams.filter(|stream| stream.is_within_frame) {
            stream.is_within_frame = false;
            let next = stream.highest() + 1;
            schedule(&mut self.due, stream.missing.insert(now, next..next + 1, stream.repair));
        }
    }

    fn schedule_feedback(&mut self, now: Instant) {
        if self.feedback_at.is_none() {
            let advance = if self.arrivals.messages < RAMP_UP_MESSAGES { FEEDBACK_ADVANCE } else { Duration::ZERO };
            schedule(&mut self.due, *self.feedback_at.insert(now + FEEDBACK_INTERVAL - advance));
        }
    }

    /// Stops requesting the `count` packets before `packet`, whose redundancy has replaced them.
    pub(super) fn handle_restored(&mut self, packet: &Received, count: usize) {
        let layer = self.layers.all.iter_mut().find(|layer| layer.ssrc == Some(packet.ssrc));
        if let Some(stream) = layer.and_then(|layer| layer.stream.as_mut()) {
            stream.missing.remove(packet.sequence.saturating_sub(count as u64)..packet.sequence);
        }
    }

    /// Records a sender report, and returns its layer.
    pub(super) fn handle_report(&mut self, now: Instant, info: SenderInfo) -> Option<(Mid, Option<Rid>)> {
        let layer = self.layers.all.iter_mut().find(|layer| layer.ssrc == Some(info.ssrc))?;
        layer.stream.as_mut()?.sender_report = Some((info.ntp, now));
        Some((layer.mid, layer.rid))
    }

    /// Schedules a PLI. Returns `false` if the layer's SSRC is not known yet.
    pub(super) fn request_keyframe(&mut self, now: Instant, mid: Mid, rid: Option<Rid>) -> bool {
        let layer = self.layers.position(mid, rid).map(|position| &mut self.layers.all[position]);
        let Some(layer) = layer.filter(|layer| layer.ssrc.is_some()) else { return false };
        layer.needs_keyframe = true;
        schedule(&mut self.due, now);
        true
    }

    /// Sets, renews or ends the cap. The publisher learns of a change with the next feedback.
    pub(super) fn set_cap(&mut self, now: Instant, cap: Option<Cap>) {
        if self.cap.set(now, cap) {
            self.report_at = now;
        }
    }

    /// When [`Self::poll_rtcp`] is due.
    pub(super) const fn poll_timeout(&self) -> Option<Instant> {
        self.due
    }

    /// The unencrypted datagrams to send now.
    pub(super) fn poll_rtcp(&mut self, now: Instant, round_trip: Duration) -> Vec<Vec<u8>> {
        let mut writer = Writer::new(self.own_ssrc);
        let sends_feedback = self.feedback_at.take_if(|at| *at <= now + FEEDBACK_ADVANCE).is_some();
        self.due = self.feedback_at;
        if sends_feedback && self.report_at <= now {
            self.report_at = now + REPORT_INTERVAL;
            let blocks = self.layers.all.iter_mut().filter_map(|layer| {
                let stream = layer.stream.as_mut()?;
                stream.report(now + stream.repair.hidden_delay(round_trip, &self.arrivals.random_loss), layer.ssrc?)
            });
            writer.reports(&blocks.collect::<Vec<_>>());
            if let Some((bits, ssrc)) = self.cap.bits(now).and_then(|bits| Some((bits, self.layers.video_ssrc()?))) {
                writer.maximum_bitrate(bits, ssrc);
            }
        }
        for layer in &mut self.layers.all {
            let Some(ssrc) = layer.ssrc else { continue };
            self.latest_ssrc.get_or_insert(ssrc);
            if std::mem::take(&mut layer.needs_keyframe) {
                writer.keyframe_request(ssrc);
            }
            let Some(stream) = &mut layer.stream else { continue };
            let missing = stream.missing.poll(now, stream.repair, round_trip, &self.arrivals.random_loss);
            if !missing.is_empty() {
                if stream.repair == Repair::Audio || self.cap.wants_video(now) {
                    writer.nack(ssrc, &missing);
                } else {
                    stream.missing = Missing::default();
                }
            }
            if let Some(at) = stream.missing.poll_timeout() {
                schedule(&mut self.due, at);
            }
        }
        if sends_feedback {
            self.arrivals.report(self.latest_ssrc.unwrap_or(PROBE_SSRC), &mut writer);
        }
        writer.finish()
    }
}

fn schedule(due: &mut Option<Instant>, at: Instant) {
    *due = Some(due.map_or(at, |due| due.min(at)));
}
