//! The receiver of one slot: it determines which source the slot really shows, and whether the packets are complete, in
//! order and on time.
//!
//! Packets are handled in order of arrival, so a retransmitted packet completes its frame late. The receiver does not
//! know the slot's announced source; [`crate::SlotReport::mislabelled`] compares the two.

mod frames;
mod freezes;
mod resume;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use plenary_protocol::{SlotAnnouncement, SourceName};

use self::frames::{Completed, Frames};
use self::freezes::Freezes;
use crate::histogram::Histogram;
use crate::marker::{Marker, Unreadable};
use crate::report::{Segment, SenderReport, SlotKind, SlotReport, SlotStats, is_before};
use crate::source::{Codec, Epoch, opus_marker};

/// The maximum number of announcements, segments and sender reports that are stored.
const MAX_ENTRIES: usize = 512;

/// The number of sequence numbers below the highest one for which late packets can be distinguished from duplicates.
const WINDOW: u64 = 128;

/// How long to wait for retransmissions while packets are unusable before requesting a keyframe, and how long before
/// repeating the request (libwebrtc, `video_receive_stream2.h`: 200 ms each).
const UNUSABLE_TIMEOUT: Duration = Duration::from_millis(200);
const KEYFRAME_RETRY: Duration = Duration::from_millis(200);

/// A received packet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Arrival<'a> {
    /// The extended sequence number.
    pub(crate) sequence: u64,
    /// The RTP timestamp.
    pub(crate) rtp_time: u32,
    /// The RFC 6464 audio level in -dBov, and the voice activity flag.
    pub(crate) level: Option<(i8, bool)>,
    /// The video codec of the payload type; `None` for audio and unknown codecs.
    pub(crate) codec: Option<Codec>,
    /// The RTP payload.
    pub(crate) payload: &'a [u8],
}

/// The receiver of one slot.
#[derive(Debug)]
pub(crate) struct Receiver {
    mid: String,
    kind: SlotKind,
    epoch: Epoch,
    start: Instant,
    stats: SlotStats,
    announcements: VecDeque<SlotAnnouncement>,
    segments: VecDeque<Segment>,
    sender_reports: VecDeque<SenderReport>,
    frames: Frames,
    sequences: Option<Sequences>,
    latest: Option<Latest>,
    gap_since: Option<Instant>,
    /// When the first usable frame arrived.
    first_usable: Option<Instant>,
    longest_gap: Duration,
    freezes: Freezes,
    /// Whether the slot was announced as idle since its last frame. If so, the gap does not count as a freeze.
    announced_idle: bool,
    /// When a keyframe was last requested.
    keyframe_requested_at: Option<Instant>,
}

/// The received sequence numbers.
#[derive(Debug)]
struct Sequences {
    highest: u64,
    /// Bit n is set when packet `highest - n` has arrived.
    seen: u128,
}

/// The latest packet that arrived in order.
#[derive(Debug, Clone, Copy)]
struct Latest {
    rtp_time: u32,
    publisher: u64,
    source: SourceName,
    layer: u16,
    frame: u32,
}

/// How a packet relates to the earlier ones.
#[derive(Debug, PartialEq, Eq)]
enum ArrivalOrder {
    Next,
    Late,
    Repeated,
}

impl Receiver {
    pub(crate) fn new(mid: String, kind: SlotKind, epoch: Epoch, start: Instant) -> Self {
        Self {
            mid,
            kind,
            epoch,
            start,
            stats: SlotStats::default(),
            announcements: VecDeque::new(),
            segments: VecDeque::new(),
            sender_reports: VecDeque::new(),
            frames: Frames::default(),
            sequences: None,
            latest: None,
            gap_since: None,
            first_usable: None,
            longest_gap: Duration::ZERO,
            freezes: Freezes::default(),
            announced_idle: false,
            keyframe_requested_at: None,
        }
    }

    pub(crate) fn mid(&self) -> &str {
        &self.mid
    }

    pub(crate) const fn kind(&self) -> SlotKind {
        self.kind
    }

    /// Whether any frame was complete.
    pub(crate) const fn has_frames(&self) -> bool {
        self.stats.frames > 0
    }

    pub(crate) fn announce(&mut self, announcement: SlotAnnouncement) {
        self.announced_idle |= announcement.participant.is_none();
        keep(&mut self.announcements, announcement);
    }

    pub(crate) fn handle_sender_report(&mut self, report: SenderReport) {
        keep(&mut self.sender_reports, report);
    }

    /// Resets the measurements of gaps, freezes and delays.
    pub(crate) fn measure(&mut self, now: Instant) {
        self.longest_gap = Duration::ZERO;
        self.gap_since = self.gap_since.map(|_| now);
        (self.stats.freezes, self.stats.frozen, self.stats.paused) = (0, Duration::ZERO, Duration::ZERO);
        self.stats.delays = Histogram::default();
    }

    pub(crate) fn handle_packet(&mut self, now: Instant, arrival: Arrival<'_>) {
        let order = self.order(arrival.sequence);
        if order == ArrivalOrder::Repeated {
            self.stats.repeated_packets += 1;
            return;
        }
        if arrival.payload.is_empty() {
            self.stats.empty_packets += 1;
            return;
        }
        self.stats.packets += 1;
        self.stats.payload_bytes += arrival.payload.len() as u64;
        if let Some((level, voice)) = arrival.level {
            self.stats.level = Some(level);
            self.stats.voice_packets += u64::from(voice);
        }
        match self.read(arrival) {
            Ok((marker, dimensions)) => {
                if order == ArrivalOrder::Next {
                    self.follow(now, arrival.rtp_time, &marker);
                } else {
                    self.stats.late_packets += 1;
                }
                self.measure_delay(now, &marker);
                self.assemble(now, arrival, &marker, dimensions);
            }
            Err(Unreadable::Foreign) => self.stats.foreign_packets += 1,
            Err(Unreadable::Damaged) => self.stats.hash_mismatches += 1,
        }
    }

    /// Whether to request a keyframe now: packets arrive, but none of them was usable for some time.
    pub(crate) fn poll_keyframe(&mut self, now: Instant) -> bool {
        let long =
            |since: Option<Instant>, most| since.is_some_and(|since| now.saturating_duration_since(since) >= most);
        let stuck = self.kind == SlotKind::Video && !self.announced_idle && long(self.gap_since, UNUSABLE_TIMEOUT);
        let asks = stuck && (self.keyframe_requested_at.is_none() || long(self.keyframe_requested_at, KEYFRAME_RETRY));
        if asks {
            self.keyframe_requested_at = Some(now);
        }
        asks
    }

    pub(crate) fn report(&self, now: Instant) -> SlotReport {
        let current = self.gap_since.map(|since| now.saturating_duration_since(since));
        let current_freeze = self.current_freeze(current);
        let current_pause = current.filter(|_| self.kind == SlotKind::Video && !self.shows());
        SlotReport {
            mid: self.mid.clone(),
            kind: self.kind,
            announcements: self.announcements.iter().cloned().collect(),
            segments: self.segments.iter().copied().collect(),
            sender_reports: self.sender_reports.iter().copied().collect(),
            stats: SlotStats {
                longest_gap: self.longest_gap.max(current.unwrap_or_default()),
                current_gap: current,
                freezes: self.stats.freezes + u64::from(current_freeze.is_some()),
                frozen: self.stats.frozen + current_freeze.unwrap_or_default(),
                paused: self.stats.paused + current_pause.unwrap_or_default(),
                ..self.stats.clone()
            },
        }
    }

    /// How long the slot's video has been without a new frame, if that counts as a freeze.
    fn current_freeze(&self, current: Option<Duration>) -> Option<Duration> {
        current.filter(|gap| self.shows() && self.kind == SlotKind::Video && self.freezes.is_freeze(*gap))
    }

    fn shows(&self) -> bool {
        self.announcements.back().is_some_and(|last| last.participant.is_some())
    }

    fn order(&mut self, sequence: u64) -> ArrivalOrder {
        let Some(sequences) = &mut self.sequences else {
            self.sequences = Some(Sequences { highest: sequence, seen: 1 });
            return ArrivalOrder::Next;
        };
        if sequence > sequences.highest {
            let step = sequence - sequences.highest;
            let shift = u32::try_from(step).unwrap_or(u32::MAX);
            sequences.seen = sequences.seen.checked_shl(shift).unwrap_or(0) | 1;
            sequences.highest = sequence;
            self.stats.missing_packets += step - 1;
            return ArrivalOrder::Next;
        }
        let age = sequences.highest - sequence;
        if age >= WINDOW || sequences.seen >> age & 1 == 1 {
            return ArrivalOrder::Repeated;
        }
        sequences.seen |= 1 << age;
        self.stats.missing_packets = self.stats.missing_packets.saturating_sub(1);
        ArrivalOrder::Late
    }

    fn read(&self, arrival: Arrival<'_>) -> Result<(Marker, Option<(u16, u16)>), Unreadable> {
        match self.kind {
            SlotKind::Audio => Ok((Marker::read(opus_marker(arrival.payload))?, None)),
            SlotKind::Video => {
                let codec = arrival.codec.ok_or(Unreadable::Foreign)?;
                let parsed = codec.parse(arrival.payload).ok_or(Unreadable::Foreign)?;
                Ok((Marker::read(parsed.rest)?, parsed.dimensions))
            }
        }
    }

    /// Tracks the source and the RTP timestamp across the packets that arrive in order.
    fn follow(&mut self, now: Instant, rtp_time: u32, marker: &Marker) {
        let same_source =
            self.latest.is_some_and(|latest| (latest.publisher, latest.source) == (marker.publisher, marker.source));
        if let Some(latest) = self.latest {
            let same_layer = same_source && latest.layer == marker.layer;
            let same_frame = same_layer && latest.frame == marker.frame;
            self.stats.layer_switches += u64::from(same_source && !same_layer);
            let fault = if same_frame { rtp_time != latest.rtp_time } else { !is_before(latest.rtp_time, rtp_time) };
            self.stats.timestamp_faults += u64::from(fault);
        }
        if same_source {
            if let Some(segment) = self.segments.back_mut() {
                segment.last_timestamp = rtp_time;
            }
        } else {
            self.begin_segment(now, rtp_time, marker);
        }
        let Marker { publisher, source, layer, frame, .. } = *marker;
        self.latest = Some(Latest { rtp_time, publisher, source, layer, frame });
        self.stats.layer = Some(layer);
    }

    fn begin_segment(&mut self, now: Instant, rtp_time: u32, marker: &Marker) {
        self.stats.switches += u64::from(self.latest.is_some());
        self.stats.switches_without_keyframe += u64::from(!marker.keyframe || marker.index != 0);
        let segment = Segment {
            publisher: marker.publisher,
            source: marker.source,
            first_timestamp: rtp_time,
            last_timestamp: rtp_time,
            began: now.saturating_duration_since(self.start),
            frames: 0,
        };
        keep(&mut self.segments, segment);
    }

    fn measure_delay(&mut self, now: Instant, marker: &Marker) {
        // The delay may be negative if the publisher is on another machine whose clock is ahead.
        self.stats.delays.record(self.epoch.unix(now).saturating_sub(marker.captured));
    }

    fn assemble(&mut self, now: Instant, arrival: Arrival<'_>, marker: &Marker, dimensions: Option<(u16, u16)>) {
        if dimensions.is_some() {
            self.stats.dimensions = dimensions;
        }
        let Completed { frame, usable, usable_bytes } = self.frames.insert(marker, arrival.payload.len() as u64);
        if !frame {
            return;
        }
        self.stats.frames += 1;
        self.stats.keyframes += u64::from(marker.keyframe && self.kind == SlotKind::Video);
        *self.stats.frames_by_publisher.entry(marker.publisher).or_default() += 1;
        let begun = |segment: &&mut Segment| {
            (segment.publisher, segment.source) == (marker.publisher, marker.source)
                && !is_before(arrival.rtp_time, segment.first_timestamp)
        };
        if let Some(segment) = self.segments.iter_mut().rev().find(begun) {
            segment.frames += 1;
        }
        self.stats.usable_frames += usable;
        self.stats.usable_bytes += usable_bytes;
        if usable > 0 {
            self.first_usable.get_or_insert(now);
            let since = self.gap_since.replace(now);
            let gap = since.map(|since| now.saturating_duration_since(since));
            self.longest_gap = self.longest_gap.max(gap.unwrap_or_default());
            let was_idle = std::mem::take(&mut self.announced_idle);
            let Some(gap) = gap.filter(|_| self.kind == SlotKind::Video) else { return };
            if was_idle {
                self.stats.paused += gap;
            } else if self.freezes.record_interval(gap) {
                self.stats.freezes += 1;
                self.stats.frozen += gap;
            }
        }
    }
}

/// Appends to a bounded queue, and drops the oldest entry if necessary.
fn keep<T>(queue: &mut VecDeque<T>, entry: T) {
    if queue.len() == MAX_ENTRIES {
        queue.pop_front();
    }
    queue.push_back(entry);
}

#[cfg(test)]
mod tests;
