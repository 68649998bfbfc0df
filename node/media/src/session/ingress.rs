//! Converts the packets that a client publishes into packets of tracks.

mod loss;
mod red_decoder;
pub(crate) mod spatial;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use plenary_codec::av1::dependency::{Descriptor, Structure};
use plenary_codec::av1::{Chain, Links};
use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::picture;
use plenary_codec::red::{self, RedPayload};
use plenary_codec::size::Size;
use plenary_codec::spatial::Part;
use plenary_codec::temporal::Temporal;
use plenary_codec::vp9;
use plenary_model::Source;
use str0m::media::{Mid, Rid};

use super::output::SessionOutput;
use super::receiver::Received;
use super::sdp::offer::PublishLine;
use crate::capture::CaptureClock;
use crate::forwarder::sequence::RESTART_GAP;
use crate::rtcp::receiver::SenderInfo;
use crate::stats::{DirectionStats, SourceStats};
use loss::LossCounter;
use red_decoder::RedDecoder;
use spatial::Splitter;

/// A source that the client publishes.
#[derive(Debug)]
pub(crate) struct Publication {
    mid: Mid,
    pub(crate) source: Source,
    /// The m-line and the codec of layer 1, if that is an alternative.
    pub(crate) alternative: Option<(Mid, Codec)>,
    /// The layers, in the order in which the client offers them, and then any alternative; never empty.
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
    ssrc: Option<u32>,
    /// The offset that is added to the SSRC's sequence numbers.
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
    /// Only used for audio with RED.
    red_decoder: RedDecoder,
}

impl Publication {
    fn new(PublishLine { mid, source, rids }: PublishLine) -> Self {
        let named = rids.into_iter().map(|rid| Layer { rid: Some(rid), ..Layer::default() });
        let mut layers: Vec<Layer> = named.collect();
        if layers.is_empty() {
            layers.push(Layer::default());
        }
        Self { mid, source, alternative: None, layers, spatial: Spatial::default() }
    }

    fn is(&self, line: &PublishLine) -> bool {
        let rids = self.layers.iter().filter_map(|layer| layer.rid);
        self.mid == line.mid && self.source == line.source && rids.eq(line.rids.iter().copied())
    }

    /// The m-line of a layer.
    pub(crate) fn mid(&self, layer: usize) -> Mid {
        self.alternative.filter(|_| layer == 1).map_or(self.mid, |(mid, _)| mid)
    }

    /// Returns whether the alternative has changed.
    fn set_alternative(&mut self, alternative: Option<(Mid, Codec)>) -> bool {
        let has_changed = std::mem::replace(&mut self.alternative, alternative) != alternative;
        if has_changed {
            self.layers.truncate(1);
            self.layers.extend(alternative.map(|_| Layer::default()));
            self.spatial = Spatial::default();
        }
        has_changed
    }

    /// The size of each layer, as far as it is known from keyframes, and its codec if it is an alternative.
    pub(crate) fn layers(&self) -> Vec<(Size, Option<Codec>)> {
        match &self.spatial.splitter {
            Some(splitter) => splitter.sizes().map(|size| (size, None)).collect(),
            None => {
                let codecs = [None, self.alternative.map(|(_, codec)| codec), None];
                self.layers.iter().map(|layer| layer.size).zip(codecs).collect()
            }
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
    /// The worker's epoch, from which capture times on relays are counted.
    epoch: Instant,
}

impl Ingress {
    pub(crate) fn new(now: Instant, epoch: Instant) -> Self {
        Self { publications: Vec::new(), ended: BTreeMap::new(), clock: CaptureClock::new(now), epoch }
    }

    /// Replaces the publish m-lines. Unchanged m-lines keep their state. Returns the sources whose alternative has
    /// changed.
    pub(crate) fn publish(&mut self, lines: Vec<PublishLine>, codec_of: impl Fn(Mid) -> Option<Codec>) -> Vec<Source> {
        let mut before = std::mem::take(&mut self.publications);
        let mut alternatives = BTreeMap::new();
        for line in lines {
            if self.line(line.source).is_some() {
                alternatives.extend(codec_of(line.mid).map(|codec| (line.source, (line.mid, codec))));
            } else {
                let known = before.iter().position(|old| old.is(&line));
                self.publications.push(known.map_or_else(|| Publication::new(line), |at| before.swap_remove(at)));
            }
        }
        for old in before {
            let last = old.layers.iter().filter(|layer| layer.ssrc.is_some()).map(|layer| layer.last).max();
            self.ended.extend(last.map(|last| (old.source, last)));
        }
        let publications = self.publications.iter_mut();
        publications
            .filter_map(|one| one.set_alternative(alternatives.remove(&one.source)).then_some(one.source))
            .collect()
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

    /// The publication of a source.
    pub(crate) fn line(&mut self, source: Source) -> Option<&mut Publication> {
        self.publications.iter_mut().find(|line| line.source == source)
    }

    /// Handles a sender report.
    pub(crate) fn handle_report(&mut self, now: Instant, mid: Mid, rid: Option<Rid>, info: SenderInfo) {
        let Some((at, layer)) = self.find(mid, |layer| layer.rid == rid) else { return };
        let Ok(number) = u8::try_from(layer) else { return };
        self.clock.handle_sender_report(now, (self.publications[at].source, number), info.time(), info.rtp);
    }

    /// Converts a received packet into packets of a track: one per layer that it belongs to. For redundant audio (RFC
    /// 2198), lost packets are restored as well. Returns how many packets directly before this one need no NACK.
    pub(crate) fn handle_packet(
        &mut self,
        now: Instant,
        rtp: &Received,
        round_trip: Duration,
        outputs: &mut Vec<SessionOutput>,
    ) -> Option<usize> {
        let codec = rtp.format.codec;
        let known = self.find(rtp.mid, |layer| layer.ssrc == Some(rtp.ssrc));
        let (at, layer_index) = known.or_else(|| self.assign_ssrc(rtp.ssrc, rtp.sequence, rtp.mid, rtp.rid))?;
        let Publication { source, layers, spatial, .. } = &mut self.publications[at];
        let simulcast = layers.len() > 1;
        let (source, layer) = (*source, &mut layers[layer_index]);
        let number = u8::try_from(layer_index).ok()?;
        let sequence = rtp.sequence.wrapping_add(layer.shift);
        layer.count(now, sequence, rtp.payload.len());
        layer.loss.lost += u64::from(rtp.repairs_tail);
        let rtp_time = rtp.time;
        let capture = self.clock.handle_packet(now, (source, number), rtp_time, codec.clock_rate());
        let origin_capture = capture.saturating_duration_since(self.epoch).as_micros();
        let mut packet = Packet {
            sequence,
            rtp_time,
            capture,
            origin_capture: u64::try_from(origin_capture).unwrap_or(0),
            // The shard measures how the delay changes. One that has always been there shows only in the round trip.
            lag: Lag::of(round_trip),
            marker: rtp.marker,
            codec,
            keyframe: false,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: rtp.audio_level,
            voice: rtp.voice,
            payload: rtp.payload.clone(),
        };
        let mut emit = |layer, packet| outputs.push(SessionOutput::Packet(source, layer, packet));
        let mut present = 0;
        if rtp.format.red.is_some() {
            let mut frames = RedPayload::default();
            if rtp.is_red {
                frames = red::read(&rtp.payload)?;
                packet.payload = frames.own.into();
            }
            // If a restored packet was only late, its original will be dropped as a duplicate.
            present = layer.red_decoder.handle_packet(&packet, frames.earlier(), |restored| emit(number, restored));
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
            spatial.split(packet, rtp.descriptor.as_ref(), emit);
        }
        Some(present)
    }

    /// Finds the first matching layer of an m-line. Returns the index of its publication, and its index there.
    fn find(&self, mid: Mid, fits: impl Fn(&Layer) -> bool) -> Option<(usize, usize)> {
        self.publications.iter().enumerate().find_map(|(at, line)| {
            let mut layers = line.layers.iter().enumerate();
            Some((at, layers.position(|(number, layer)| fits(layer) && line.mid(number) == mid)?))
        })
    }

    /// Assigns a new SSRC to its layer.
    fn assign_ssrc(&mut self, ssrc: u32, sequence: u64, mid: Mid, rid: Option<Rid>) -> Option<(usize, usize)> {
        let found = self.find(mid, |layer| layer.rid == rid)?;
        let publication = &mut self.publications[found.0];
        let layer = &mut publication.layers[found.1];
        if let Some(last) = layer.ssrc.map(|_| layer.last).or_else(|| self.ended.get(&publication.source).copied()) {
            layer.shift = (last + RESTART_GAP).wrapping_sub(sequence);
        }
        layer.ssrc = Some(ssrc);
        Some(found)
    }
}
