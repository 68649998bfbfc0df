//! One sequence: all layers of two sources send their frames through a network that loses, delays and duplicates
//! packets, and a slot switches between them at random. At the end the network has no faults.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use plenary_codec::packet::{Lag, Packet};
use plenary_codec::picture;
use plenary_codec::temporal::{self, Temporal};
use plenary_directory::model::{SessionId, Source, TrackId};
use plenary_media::forwarder::timeline::{SlotKind, SlotTimeline};
use plenary_media::forwarder::{DropReason, Forwarded, Forwarder, Rewritten};
use plenary_media::layer::{LayerId, MAX_LAYERS};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use uuid::Uuid;

use crate::decoders::format::{Format, FrameNumber};
use crate::decoders::video::{Encoding, FRAME_RATE};

/// The number of frames per encoding, and the first frame without network faults. The fault-free part is longer than a
/// keyframe interval.
const FRAMES: u32 = 100;
const FAULT_FREE_FROM: u32 = 75;

const MS: Duration = Duration::from_millis(1);

/// The minimum delay of a packet.
const MIN_DELAY: Duration = Duration::from_millis(10);

/// A frame: its encoding and its number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FrameId {
    pub(crate) encoding: usize,
    pub(crate) place: u32,
}

impl FrameId {
    /// The expected hash. The frames of an encoding repeat.
    pub(crate) fn hash(self, encodings: &[Encoding]) -> Result<&str> {
        let hashes = &encodings[self.encoding].hashes;
        Ok(&hashes[usize::try_from(self.place)? % hashes.len()])
    }
}

/// A packet that the slot sent.
#[derive(Debug)]
pub(crate) struct Sent {
    pub(crate) sequence: u64,
    pub(crate) timestamp: u32,
    pub(crate) marker: bool,
    pub(crate) payload: Vec<u8>,
    pub(crate) frame_id: FrameId,
    /// The packet's original sequence number at the publisher.
    pub(crate) origin: u64,
    /// The packet's capture time, converted to an RTP timestamp on the slot's timeline.
    pub(crate) expected_timestamp: u32,
    /// How the previous encoding ended. Set only in the first packet after a switch.
    pub(crate) begins: Option<PreviousEncoding>,
}

/// How the encoding before a switch ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PreviousEncoding {
    Flowing,
    Held,
}

/// The result of a sequence.
pub(crate) struct SequenceResult {
    /// The sent packets, ordered by sequence number.
    pub(crate) sent: Vec<Sent>,
    /// Dropped packets of higher temporal layers: their encoding and sequence number.
    pub(crate) dropped: BTreeSet<(usize, u64)>,
    /// Sequence numbers that were sent without a payload.
    pub(crate) empty: BTreeSet<u64>,
    /// The last frame of the encoding that the slot shows at the end.
    pub(crate) last: FrameId,
}

/// An event at the slot.
enum Event {
    Arrives(FrameId, Packet),
    Switch(Option<usize>),
    Hold,
    /// From now on, temporal layers up to this one are forwarded.
    LimitTemporal(u8),
}

/// How often packets are lost and delayed, and the maximum delay.
struct PacketFaults {
    lost: f64,
    late: f64,
    latest: u32,
}

/// All events of a sequence in chronological order.
struct Schedule<'a> {
    format: &'a Format,
    random: StdRng,
    begin: Instant,
    packet_faults: PacketFaults,
    events: BTreeMap<(Duration, usize), Event>,
}

impl Schedule<'_> {
    fn add(&mut self, at: Duration, event: Event) {
        self.events.insert((at, self.events.len()), event);
    }

    /// Adds the packets of an encoding; returns its last frame.
    fn send(&mut self, encoding: usize, frames: &[Vec<u8>], phase: Duration) -> Result<FrameId> {
        // Start near the limit, so that picture ids wrap in some sequences.
        let first = self.random.random_range(32_500..32_800);
        let rtp_base = u64::from(self.random.random::<u32>()) + (1 << 32);
        let mut sequence = self.random.random_range(65_000..70_000);
        let mut frame_id = FrameId { encoding, place: first };
        for number in 0..FRAMES {
            frame_id.place = first + number;
            let captured = phase + Duration::from_secs(number.into()) / FRAME_RATE;
            let picture = &frames[usize::try_from(frame_id.place)? % frames.len()];
            let payloads = (self.format.cut)(picture, FrameNumber(frame_id.place))?;
            let last = payloads.len() - 1;
            let mut temporal = Temporal::default();
            for (at, payload) in payloads.into_iter().enumerate() {
                let codec = self.format.codec;
                temporal = picture::temporal(codec, &payload).unwrap_or(temporal);
                let packet = Packet {
                    sequence,
                    rtp_time: rtp_base + u64::from(number * codec.clock_rate() / FRAME_RATE),
                    capture: self.begin + captured,
                    origin_capture: 0,
                    lag: Lag::NONE,
                    marker: at == last,
                    codec,
                    keyframe: picture::starts_keyframe(codec, &payload),
                    temporal,
                    down_switch: false,
                    audio_level: None,
                    voice: None,
                    payload: payload.into(),
                };
                sequence += 1;
                let leaves = captured + MS * u32::try_from(at)?;
                for delay in self.delays(number) {
                    self.add(leaves + MIN_DELAY + delay, Event::Arrives(frame_id, packet.clone()));
                }
            }
        }
        Ok(frame_id)
    }

    /// The delays with which a packet of this frame arrives: none if it is lost, two if it is duplicated.
    fn delays(&mut self, number: u32) -> Vec<Duration> {
        let PacketFaults { lost, late, latest } = self.packet_faults;
        if number >= FAULT_FREE_FROM {
            return vec![Duration::ZERO];
        }
        if self.random.random_bool(lost) {
            return Vec::new();
        }
        if !self.random.random_bool(late) {
            return vec![Duration::ZERO];
        }
        // A retransmission arrives late.
        let delay = MS * self.random.random_range(1..latest);
        if self.random.random_bool(0.5) { vec![delay] } else { vec![delay, delay * 2] }
    }

    /// Adds random switches between the encodings; returns the encoding at the end.
    fn switch(&mut self, encodings: usize) -> usize {
        let fault_free = Duration::from_secs(FAULT_FREE_FROM.into()) / FRAME_RATE;
        let mut at = Duration::ZERO;
        while at < fault_free {
            let to = self.random.random_range(0..encodings);
            let to = (at.is_zero() || self.random.random_bool(0.9)).then_some(to);
            self.add(at, Event::Switch(to));
            if self.random.random_bool(0.2) {
                let hold = at + MS * self.random.random_range(0..200);
                self.add(hold, Event::Hold);
            }
            if self.random.random_bool(0.5) {
                let (limit_at, highest) =
                    (at + MS * self.random.random_range(0..1_000), self.random.random_range(0..=temporal::ALL));
                self.add(limit_at.min(fault_free), Event::LimitTemporal(highest));
            }
            at += MS * self.random.random_range(100..1_500);
        }
        let last = self.random.random_range(0..encodings);
        self.add(fault_free, Event::Switch(Some(last)));
        self.add(fault_free, Event::LimitTemporal(temporal::ALL));
        last
    }
}

/// The slot and the packets that it has sent.
struct Slot {
    line: SlotTimeline,
    forwarder: Forwarder,
    /// How the current encoding would end if another one began now.
    before: PreviousEncoding,
    sent: BTreeMap<u64, Sent>,
    dropped: BTreeSet<(usize, u64)>,
    /// The frame and the sequence number of the last dropped packet.
    last_dropped: Option<(FrameId, u64)>,
    empty: BTreeSet<u64>,
}

impl Slot {
    fn handle(&mut self, now: Instant, event: Event) -> Result<()> {
        match event {
            Event::Arrives(frame_id, packet) => self.forward(now, frame_id, &packet)?,
            Event::Switch(to) => self.forwarder.switch(now, to.map(layer).transpose()?),
            Event::Hold => {
                self.forwarder.pause_current();
                if self.forwarder.pending().is_some() {
                    self.before = PreviousEncoding::Held;
                }
            }
            Event::LimitTemporal(highest) => self.forwarder.limit_temporal(highest),
        }
        Ok(())
    }

    fn forward(&mut self, now: Instant, frame_id: FrameId, packet: &Packet) -> Result<()> {
        let layer = layer(frame_id.encoding)?;
        let awaited = self.forwarder.pending() == Some(layer);
        let rewritten = match self.forwarder.forward(now, layer, packet) {
            Forwarded::Send(rewritten) => rewritten,
            Forwarded::Drop(reason) => {
                if reason == DropReason::TemporalLayer {
                    // Packets that are lost between two dropped packets of a frame count as dropped.
                    let before = self.last_dropped.replace((frame_id, packet.sequence));
                    let first =
                        before.filter(|(other, _)| *other == frame_id).map_or(packet.sequence, |(_, last)| last + 1);
                    self.dropped.extend((first..=packet.sequence).map(|sequence| (frame_id.encoding, sequence)));
                }
                return Ok(());
            }
        };
        if rewritten.empty {
            ensure!(self.empty.insert(rewritten.sequence), "{} was sent twice", rewritten.sequence);
            return Ok(());
        }
        let mut payload = packet.payload.to_vec();
        if let Some(counters) = rewritten.counters {
            picture::write(counters, packet.codec, &mut payload);
        }
        let Rewritten { sequence, timestamp, marker, .. } = rewritten;
        let origin = packet.sequence;
        let expected_timestamp = SlotTimeline::wire(self.line.timestamp_at(packet.capture));
        let begins = awaited.then(|| mem::replace(&mut self.before, PreviousEncoding::Flowing));
        let sent = Sent { sequence, timestamp, marker, payload, frame_id, origin, expected_timestamp, begins };
        ensure!(self.sent.insert(sequence, sent).is_none(), "{sequence} was sent twice");
        Ok(())
    }
}

/// Runs the sequence of this seed.
pub(crate) fn run(format: &Format, encodings: &[Encoding], seed: u64) -> Result<SequenceResult> {
    let mut random = StdRng::seed_from_u64(seed);
    let begin = plenary_tests::now() + MIN_DELAY;
    let packet_faults = PacketFaults {
        lost: random.random_range(0.0..0.01),
        late: random.random_range(0.0..0.05),
        latest: random.random_range(2..150),
    };
    let line = SlotTimeline::new(SlotKind::Video, begin, random.random());
    let forwarder = Forwarder::new(line, random.random());
    let mut slot = Slot {
        line,
        forwarder,
        before: PreviousEncoding::Flowing,
        sent: BTreeMap::new(),
        dropped: BTreeSet::new(),
        last_dropped: None,
        empty: BTreeSet::new(),
    };

    let mut schedule = Schedule { format, random, begin, packet_faults, events: BTreeMap::new() };
    let mut last = Vec::new();
    for (encoding, Encoding { frames, .. }) in encodings.iter().enumerate() {
        let phase = MS * 23 * u32::try_from(encoding / MAX_LAYERS)?;
        last.push(schedule.send(encoding, frames, phase)?);
    }
    let last = last[schedule.switch(encodings.len())];
    for ((elapsed, _), event) in schedule.events {
        slot.handle(begin + elapsed, event)?;
    }
    Ok(SequenceResult { sent: slot.sent.into_values().collect(), dropped: slot.dropped, empty: slot.empty, last })
}

/// The layer id of an encoding.
fn layer(encoding: usize) -> Result<LayerId> {
    let session = SessionId::from_uuid(Uuid::from_u128(u128::try_from(encoding / MAX_LAYERS)?));
    Ok(LayerId { track: TrackId { session, source: Source::Camera }, layer: u8::try_from(encoding % MAX_LAYERS)? })
}
