//! Converts the packets that a client publishes, as str0m receives them, into packets of tracks.

mod loss;
pub(crate) mod spatial;

use std::collections::BTreeMap;
use std::time::Instant;

use plenary_codec::av1::dependency::{Descriptor, Structure};
use plenary_codec::av1::{Chain, Links};
use plenary_codec::packet::{Codec, Packet};
use plenary_codec::picture;
use plenary_codec::red;
use plenary_codec::size::Size;
use plenary_codec::spatial::Part;
use plenary_codec::temporal::Temporal;
use plenary_codec::vp9;
use plenary_model::{MediaKind, Source};
use str0m::media::{Mid, Rid, SenderFeedback};
use str0m::rtp::{RtpPacket, Ssrc};

use super::output::SessionOutput;
use super::sdp::formats::PayloadFormat;
use super::sdp::offer::PublishLine;
use crate::capture::CaptureClock;
use crate::forwarder::sequence::RESTART_GAP;
use crate::stats::{DirectionStats, SourceStats};
use loss::LossCounter;
use spatial::Splitter;

/// An m-line on which the client publishes a source.
#[derive(Debug)]
pub(crate) struct Publication {
    pub(crate) mid: Mid,
    pub(crate) source: Source,
    /// The layers, in the order in which the client offers them; never empty.
    layers: Vec<Layer>,
    /// The spatial layers, when the source is published in a single stream.
    spatial: Spatial,
}

/// The spatial layers of a stream with SVC. Unused for other streams.
#[derive(Debug, Default)]
struct Spatial {
    structure: Structure,
    splitter: Option<Splitter>,
}

/// One layer of a source, as it is received.
#[derive(Debug, Default)]
pub(crate) struct Layer {
    /// The RID (RFC 8852); `None` without simulcast.
    pub(crate) rid: Option<Rid>,
    ssrc: Option<Ssrc>,
    /// The offset that is added to str0m's sequence numbers.
    shift: u64,
    last: u64,
    packets: u64,
    bytes: u64,
    /// The number of packets sent, as implied by the sequence numbers.
    expected: u64,
    loss: LossCounter,
    pub(crate) keyframes_asked: u64,
    /// The size of the last keyframe.
    size: Size,
    /// The RTP timestamp and temporal layer of the latest packet that stated its layer.
    temporal: (u64, Temporal),
    /// Only used for AV1.
    chain: Chain,
}

impl Publication {
    fn new(PublishLine { mid, source, rids }: PublishLine) -> Self {
        let named = rids.into_iter().map(|rid| Layer { rid: Some(rid), ..Layer::default() });
        let mut layers: Vec<Layer> = named.collect();
        if layers.is_empty() {
            layers.push(Layer::default());
        }
        Self { mid, source, layers, spatial: Spatial::default() }
    }

    fn is(&self, line: &PublishLine) -> bool {
        let rids = self.layers.iter().filter_map(|layer| layer.rid);
        self.mid == line.mid && self.source == line.source && rids.eq(line.rids.iter().copied())
    }

    /// The size of each layer, as far as it is known from keyframes.
    pub(crate) fn sizes(&self) -> Vec<Size> {
        match &self.spatial.splitter {
            Some(splitter) => splitter.sizes().collect(),
            None => self.layers.iter().map(|layer| layer.size).collect(),
        }
    }

    /// Whether the client can send some layers without others.
    pub(crate) fn is_simulcast(&self) -> bool {
        self.layers.len() > 1
    }

    /// The layer's stream.
    pub(crate) fn layer_mut(&mut self, layer: u8) -> Option<&mut Layer> {
        let at = if self.is_simulcast() { usize::from(layer) } else { 0 };
        self.layers.get_mut(at)
    }

    pub(crate) fn stats(&self) -> impl Iterator<Item = SourceStats> {
        (0..).zip(&self.layers).map(|(number, layer)| SourceStats {
            source: self.source,
            layer: number,
            packets: layer.packets,
            bytes: layer.bytes,
            lost: layer.expected.saturating_sub(layer.packets),
            keyframes_asked: layer.keyframes_asked,
        })
    }
}

impl Layer {
    /// Updates the statistics for a received packet.
    fn count(&mut self, now: Instant, sequence: u64, bytes: usize) {
        self.packets += 1;
        self.bytes += bytes as u64;
        if sequence > self.last {
            let ahead = sequence - self.last;
            // The sequence number jumps far ahead at an SSRC's first packet, and after the publisher restarts its
            // numbering.
            let sent = if self.expected == 0 || ahead >= RESTART_GAP { 1 } else { ahead };
            if sent > 1 {
                self.loss.handle_gap(now, self.last + 1, sent - 1);
            }
            self.expected += sent;
            self.last = sequence;
        } else {
            self.loss.handle_late(now, sequence);
        }
    }
}

impl Spatial {
    /// Splits a packet into the packets of the layers that it belongs to.
    fn split(&mut self, packet: Packet, descriptor: Option<&Descriptor>, mut emit: impl FnMut(u8, Packet)) {
        let (part, sizes) = match (packet.codec, descriptor) {
            (Codec::Vp9, _) => (vp9::part(&packet.payload), vp9::sizes(&packet.payload)),
            (Codec::Av1, Some(descriptor)) => match self.structure.read(descriptor) {
                Some((part, true)) => (Some(part), self.structure.sizes()),
                found => (found.map(|(part, _)| part), Vec::new()),
            },
            (Codec::Av1, None) => (None, Vec::new()),
            (Codec::Opus | Codec::Vp8 | Codec::H264 | Codec::H265, _) if self.splitter.is_none() => {
                return emit(0, packet);
            }
            // These codecs have no spatial layers, but the stream's previous codec had them.
            (codec @ (Codec::Opus | Codec::Vp8 | Codec::H264 | Codec::H265), _) => {
                (Some(Part::WHOLE), picture::keyframe_size(codec, &packet.payload).into_iter().collect())
            }
        };
        let several = sizes.len() > 1 || part.is_some_and(|part| part.layer > 0);
        if self.splitter.is_none() && !several {
            return emit(0, packet);
        }
        let splitter = self.splitter.get_or_insert_default();
        splitter.set_sizes(packet.sequence, &sizes);
        splitter.split(&packet, part.unwrap_or(Part::UNKNOWN), emit);
    }
}

/// The publish m-lines of a session, and their clocks.
#[derive(Debug)]
pub(crate) struct Ingress {
    publications: Vec<Publication>,
    /// The last sequence number of each source whose m-line was given up. The source continues from it on a new one.
    ended: BTreeMap<Source, u64>,
    clock: CaptureClock,
    /// The payload types that were negotiated.
    formats: Vec<PayloadFormat>,
    /// The worker's epoch, from which capture times on relays are counted.
    epoch: Instant,
}

impl Ingress {
    pub(crate) fn new(now: Instant, epoch: Instant) -> Self {
        Self {
            publications: Vec::new(),
            ended: BTreeMap::new(),
            clock: CaptureClock::new(now),
            formats: Vec::new(),
            epoch,
        }
    }

    /// Replaces the publish m-lines. Unchanged m-lines keep their state.
    pub(crate) fn publish(&mut self, lines: Vec<PublishLine>, formats: Vec<PayloadFormat>) {
        self.formats = formats;
        let mut before = std::mem::take(&mut self.publications);
        self.publications = lines
            .into_iter()
            .map(|line| {
                let known = before.iter().position(|old| old.is(&line));
                known.map_or_else(|| Publication::new(line), |at| before.swap_remove(at))
            })
            .collect();
        for old in before {
            let last = old.layers.iter().filter(|layer| layer.ssrc.is_some()).map(|layer| layer.last).max();
            self.ended.extend(last.map(|last| (old.source, last)));
        }
    }

    pub(crate) fn publications(&self) -> &[Publication] {
        &self.publications
    }

    /// The packets and bytes of all published layers.
    pub(crate) fn totals(&self) -> DirectionStats {
        let layers = self.publications.iter().flat_map(|line| &line.layers);
        layers.fold(DirectionStats::default(), |sum, layer| DirectionStats {
            packets: sum.packets + layer.expected,
            lost: sum.lost + layer.loss.lost,
            bytes: sum.bytes + layer.bytes,
            ..sum
        })
    }

    /// The m-line that a payload type identifies unambiguously: the only one of its media kind, without simulcast.
    pub(crate) fn only_line(&self, pt: u8) -> Option<Mid> {
        let known = self.formats.iter().find(|known| known.pt == pt || known.red == Some(pt))?;
        let kind = if known.codec.is_audio() { MediaKind::Audio } else { MediaKind::Video };
        let mut lines = self.publications.iter().filter(|line| line.source.kind() == kind);
        let line = lines.next().filter(|line| !line.is_simulcast())?;
        lines.next().is_none().then_some(line.mid)
    }

    /// The m-line of a source.
    pub(crate) fn line(&mut self, source: Source) -> Option<&mut Publication> {
        self.publications.iter_mut().find(|line| line.source == source)
    }

    /// Handles a sender report.
    pub(crate) fn handle_report(&mut self, feedback: &SenderFeedback) {
        let Some(line) = self.publications.iter().find(|line| line.mid == feedback.mid) else { return };
        let Some((number, _)) = (0..).zip(&line.layers).find(|(_, layer)| layer.rid == feedback.rid) else { return };
        let info = &feedback.sender_info;
        let of = (line.source, number);
        self.clock.handle_sender_report(feedback.received_at, of, info.ntp_time, low(info.rtp_time.numer()));
    }

    /// Converts a received packet into packets of a track: one per layer that it belongs to. For redundant audio (RFC
    /// 2198), the previous packet is restored as well if it was lost. `line_of` is called for the mid and the RID of an
    /// SSRC when it is new.
    pub(crate) fn handle_packet(
        &mut self,
        now: Instant,
        rtp: &RtpPacket,
        line_of: impl FnOnce(Ssrc, Codec) -> Option<(Mid, Option<Rid>)>,
        outputs: &mut Vec<SessionOutput>,
    ) -> Option<()> {
        let ssrc = rtp.header.ssrc;
        let pt = *rtp.header.payload_type;
        let PayloadFormat { codec, red, .. } =
            *self.formats.iter().find(|known| known.pt == pt || known.red == Some(pt))?;
        let (at, layer_index) = match self.find(|_, layer| layer.ssrc == Some(ssrc)) {
            Some(known) => known,
            None => {
                let (mid, rid) = line_of(ssrc, codec)?;
                self.assign_ssrc(ssrc, *rtp.seq_no, mid, rid)?
            }
        };
        let Publication { source, layers, spatial, .. } = &mut self.publications[at];
        let simulcast = layers.len() > 1;
        let (source, layer) = (*source, &mut layers[layer_index]);
        let number = u8::try_from(layer_index).ok()?;
        let sequence = (*rtp.seq_no).wrapping_add(layer.shift);
        let follows = sequence == layer.last + 2;
        layer.count(now, sequence, rtp.payload.len());
        let rtp_time = rtp.time.numer();
        let capture = self.clock.handle_packet(now, (source, number), rtp_time, codec.clock_rate());
        let origin_capture = capture.saturating_duration_since(self.epoch).as_micros();
        let extensions = &rtp.header.ext_vals;
        let mut packet = Packet {
            sequence,
            rtp_time,
            capture,
            origin_capture: u64::try_from(origin_capture).unwrap_or(0),
            marker: rtp.header.marker,
            codec,
            keyframe: false,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: extensions.audio_level.map(|level| level.unsigned_abs().min(127)),
            voice: extensions.voice_activity,
            payload: rtp.payload.clone(),
        };
        let mut emit = |layer, packet| outputs.push(SessionOutput::Packet(source, layer, packet));
        if red == Some(pt) {
            let red_payload = red::read(&rtp.payload)?;
            // Restore the previous packet, which was lost. If it was only late, it will be dropped as a duplicate.
            if let Some((by, frame)) = red_payload.earlier.filter(|_| follows) {
                emit(number, packet.earlier(u64::from(by), frame));
            }
            packet.payload = red_payload.own.into();
        }
        packet.keyframe = picture::starts_keyframe(codec, &packet.payload);
        if let Some(temporal) = picture::temporal(codec, &packet.payload) {
            layer.temporal = (rtp_time, temporal);
        }
        // When the start of a frame is missing, its temporal layer is unknown. It is treated as the lowest one, on
        // which other frames may depend.
        packet.temporal = Some(layer.temporal).filter(|(time, _)| *time == rtp_time).unwrap_or_default().1;
        // H.265 parameter sets may be in separate packets, and the first one does not contain the size.
        if (packet.keyframe || codec == Codec::H265)
            && let Some(size) = picture::keyframe_size(codec, &packet.payload)
        {
            layer.size = size;
        }
        let links = if codec == Codec::Av1 { layer.chain.handle_packet(&packet) } else { Links::default() };
        let mut emit = |layer, mut packet| {
            links.add_to(&mut packet);
            emit(layer, packet);
        };
        if simulcast || codec.is_audio() {
            emit(number, packet);
        } else {
            spatial.split(packet, extensions.user_values.get(), emit);
        }
        Some(())
    }

    /// Finds the first matching layer. Returns the index of its m-line, and its index there.
    fn find(&self, fits: impl Fn(&Publication, &Layer) -> bool) -> Option<(usize, usize)> {
        let mut lines = self.publications.iter().enumerate();
        lines.find_map(|(at, line)| Some((at, line.layers.iter().position(|layer| fits(line, layer))?)))
    }

    /// Assigns a new SSRC to its layer.
    fn assign_ssrc(&mut self, ssrc: Ssrc, sequence: u64, mid: Mid, rid: Option<Rid>) -> Option<(usize, usize)> {
        let found = self.find(|line, layer| line.mid == mid && layer.rid == rid)?;
        let publication = &mut self.publications[found.0];
        let layer = &mut publication.layers[found.1];
        if let Some(last) = layer.ssrc.map(|_| layer.last).or_else(|| self.ended.get(&publication.source).copied()) {
            layer.shift = (last + RESTART_GAP).wrapping_sub(sequence);
        }
        layer.ssrc = Some(ssrc);
        Some(found)
    }
}

#[expect(clippy::cast_possible_truncation, reason = "a sender report carries the low 32 bits")]
const fn low(rtp_time: u64) -> u32 {
    rtp_time as u32
}
