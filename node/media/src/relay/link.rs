//! One end of the media link between two nodes. All frames between the workers and the peer pass through it.
//!
//! ```text
//!  workers ─┬─ speech, feedback ──────────────────────────┬─▶ peer ─▶ reports ─▶ `rate`
//!           └─ video, messages ─▶ `queue` ─▶ pacer ─▶ `fec` ┘                       │
//!                                    ▲                                              │
//!                                 `tracks`: the layers that fit ◀───────────────────┘
//! ```
//!
//! **Invariants:** speech never waits, and only its copies are ever dropped. On a path that has shown no limit, nothing waits, unless
//! the peer's reports are overdue (`silence`).

mod fec;
mod queue;
mod rate;
mod samples;
mod silence;
mod tracks;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use bytes::Bytes;

use self::queue::{Next, Queue};
use self::rate::Rate;
use self::samples::Sample;
use self::silence::Silence;
use self::tracks::{Notice, Tracks};
use super::wire::link::{Datagram, Tally, Urgency};
use super::{Frame, Reliability, wire};

/// The bytes of IP, UDP and QUIC around a datagram.
pub const OVERHEAD: usize = 60;
/// The bytes on the link for each byte of video.
const VIDEO_COST: f64 = 1.09;
/// The time between two markers: normally, and during a test of the rate.
const MARKER_INTERVAL: (Duration, Duration) = (Duration::from_millis(40), Duration::from_millis(20));
/// A time without arrivals that a path in use has only if it is interrupted.
const OUTAGE: Duration = Duration::from_millis(90);
/// The time between two allocations of layers, while the link has a limit.
const TICK: Duration = Duration::from_millis(100);
/// How much unused time the pacer makes up for, since timers fire late, and how far speech can put video back.
const PACER_RANGE: (Duration, Duration) = (Duration::from_millis(4), Duration::from_millis(100));
/// Probes keep to the operator's limit, so an estimate of this share of it counts as reaching it.
const NEAR_CAP: f64 = 0.9;
/// For how long frames are kept for a peer that does not report.
const LONGEST_STALL: Duration = Duration::from_secs(1);
const MAX_PADDING: f64 = 1_100.0;

/// An output of a [`Link`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LinkOutput {
    /// Send this to the peer.
    Send(Reliability, Bytes),
    /// Pass this frame to a worker, as coming from the peer.
    Deliver(Reliability, Bytes),
}

/// The state of the direction towards the peer, and counters since the link came up.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct LinkCondition {
    /// The rate in bit/s; `None` while the link has met no limit.
    pub estimate: Option<u64>,
    /// Whether that is the operator's limit.
    pub is_capped: bool,
    /// The video tracks that are smaller than the peer wants them, and those that are paused.
    pub reduced_tracks: usize,
    pub paused_tracks: usize,
    /// The bytes of video and messages that were not sent.
    pub dropped_bytes: u64,
    pub parity_bytes: u64,
}

/// A state machine like the [`Sfu`](crate::Sfu): after any input, take all outputs, and then ask for the timeout.
#[derive(Debug)]
pub struct Link {
    epoch: Instant,
    round_trip: Duration,
    /// The operator's limit in bit/s.
    cap: Option<f64>,
    rate: Rate,
    queue: Queue,
    tracks: Tracks,
    encoder: fec::Encoder,
    decoder: fec::Decoder,
    silence: Silence,
    sent: Tally,
    marked_at: Option<Instant>,
    received: Tally,
    /// When the last datagram arrived, and how many outages there have been.
    arrivals: (Instant, u16),
    /// When the pacer has room again.
    free_at: Instant,
    ticked_at: Instant,
    /// Whether the last allocation has had a limit.
    is_limited: bool,
    /// The bytes that have not waited since the last tick.
    immediate: usize,
    parity_bytes: u64,
    outputs: VecDeque<LinkOutput>,
}

impl Link {
    #[must_use]
    pub fn new(now: Instant) -> Self {
        Self {
            epoch: now,
            round_trip: Duration::ZERO,
            cap: None,
            rate: Rate::default(),
            queue: Queue::default(),
            tracks: Tracks::default(),
            encoder: fec::Encoder::default(),
            decoder: fec::Decoder::default(),
            silence: Silence::default(),
            sent: Tally::default(),
            marked_at: None,
            received: Tally::default(),
            arrivals: (now, 0),
            free_at: now,
            ticked_at: now,
            is_limited: false,
            immediate: 0,
            parity_bytes: 0,
            outputs: VecDeque::new(),
        }
    }

    /// Sets the round-trip time that the transport has measured.
    pub const fn set_round_trip(&mut self, round_trip: Duration) {
        self.round_trip = round_trip;
    }

    /// Sets the operator's limit in bit/s. Speech can exceed it.
    pub fn set_cap(&mut self, cap: Option<u64>) {
        self.cap = cap.map(to_f64);
    }

    /// Handles an encoded frame from a worker.
    pub fn handle_outgoing(&mut self, now: Instant, reliability: Reliability, frame: Bytes) {
        let has_room = self.has_room(now);
        let next = match Urgency::of(&frame) {
            Ok(Urgency::Video(video)) => self.queue.push_video(now, has_room, video, frame),
            Ok(Urgency::Message(room)) => self.queue.push_message(now, has_room, room, reliability, frame),
            Ok(Urgency::Speech { handle, sequence })
                if self.needs_ticks() && self.queue.is_repeated(handle, sequence) && self.is_overrun(now) =>
            {
                None
            }
            Ok(Urgency::Nack) if self.is_overrun(now) => None,
            Ok(Urgency::Control) | Err(_) if reliability == Reliability::Reliable => {
                let frame = rewritten(now, frame, |frame| self.tracks.handle_outgoing(frame));
                return self.send_immediately(now, reliability, frame);
            }
            Ok(Urgency::Control | Urgency::Speech { .. } | Urgency::Nack) | Err(_) => {
                return self.send_immediately(now, reliability, frame);
            }
        };
        if let Some(next) = next {
            self.send_next(now, next);
        }
    }

    /// Handles a datagram or a reliable frame from the peer.
    pub fn handle_incoming(&mut self, now: Instant, reliability: Reliability, bytes: Bytes) {
        if reliability == Reliability::Reliable {
            let frame = rewritten(now, bytes, |frame| self.tracks.handle_incoming(now, frame, &mut self.queue));
            return self.outputs.push_back(LinkOutput::Deliver(reliability, frame));
        }
        let (received, (arrived_at, outages)) = (self.received, self.arrivals);
        count(&mut self.received, &bytes);
        // Datagrams come in batches.
        if arrived_at != now {
            self.arrivals = (now, outages.wrapping_add((now - arrived_at > OUTAGE).into()));
        }
        let deliver = |frame| LinkOutput::Deliver(reliability, frame);
        match Datagram::decode(&bytes) {
            Ok(Datagram::Frame) => self.outputs.push_back(deliver(bytes)),
            Ok(Datagram::Marker(sent)) => {
                let received = Tally { time: self.micros(now), ..received };
                let report = Bytes::from(Datagram::Report { sent, received, outages: self.arrivals.1 }.encode());
                // A marker beside each report would never end.
                self.immediate += report.len() + OVERHEAD;
                self.transmit(now, report);
            }
            Ok(Datagram::Report { sent, received, outages }) => {
                self.handle_report(now, Sample { sent, received, outages })
            }
            Ok(Datagram::Protected { place, frame }) => {
                self.decoder.handle_source(place, bytes.slice_ref(frame));
                self.outputs.push_back(deliver(bytes.slice_ref(frame)));
            }
            Ok(Datagram::Parity { place, sources, parities, shard }) => {
                let restored = self.decoder.handle_parity(place, sources, parities, shard);
                self.outputs.extend(restored.into_iter().map(deliver));
            }
            Ok(Datagram::Padding(_)) | Err(_) => {}
        }
    }

    /// Returns the next output. It also does what [`Self::poll_timeout`] has waited for.
    pub fn poll_output(&mut self, now: Instant) -> Option<LinkOutput> {
        if self.outputs.is_empty() {
            self.advance(now);
        }
        self.outputs.pop_front()
    }

    /// When to call [`Self::poll_output`] again.
    #[must_use]
    pub fn poll_timeout(&self, now: Instant) -> Option<Instant> {
        let test_end = self.rate.test().map(|(_, until)| self.epoch + Duration::from_secs_f64(until));
        let is_pacing = !self.queue.is_empty() || self.probe_rate(now).is_some();
        let tick = self.needs_ticks().then_some(self.ticked_at + TICK);
        let next = if self.silence.has_begun(now) { self.marker_due() } else { Some(self.free_at) };
        let times = [tick, next.filter(|_| is_pacing), self.encoder.poll_timeout(), test_end.filter(|at| *at > now)];
        times.into_iter().flatten().min()
    }

    #[must_use]
    pub fn condition(&self) -> LinkCondition {
        let ([reduced_tracks, paused_tracks], rate) = (self.tracks.shed(), self.capped(self.rate.estimate()));
        LinkCondition {
            #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the conversion saturates")]
            estimate: rate.map(|rate| rate as u64),
            is_capped: rate.zip(self.cap).is_some_and(|(rate, cap)| rate >= cap * NEAR_CAP),
            reduced_tracks,
            paused_tracks,
            dropped_bytes: self.queue.dropped_bytes(),
            parity_bytes: self.parity_bytes,
        }
    }

    fn handle_report(&mut self, now: Instant, sample: Sample) {
        if sample.sent.time > self.sent.time {
            return;
        }
        let silence = self.silence.length(now);
        self.silence.handle_report(now, self.epoch + Duration::from_micros(sample.sent.time));
        // One of the nodes may only have stalled. Recordings would rather have its frames late than never.
        if silence.is_some() && !self.is_limited {
            self.queue.renew(now);
        }
        self.rate.handle_sample(self.seconds(now), sample, silence.map(|length| length.as_secs_f64()));
        self.encoder.set_path(self.rate.loss(), self.round_trip);
    }

    fn has_room(&self, now: Instant) -> bool {
        self.free_at <= now && !self.silence.has_begun(now)
    }

    /// Whether what never waits is more than the link carries. Copies and repairs would then displace speech. On a
    /// lossy path, the estimate of a link with little traffic can be too low, so a queue must confirm it.
    fn is_overrun(&self, now: Instant) -> bool {
        self.is_limited
            && self.free_at > now + PACER_RANGE.1 / 4
            && (self.rate.has_queue() || !self.rate.has_inherent_loss())
    }

    /// `None` before the first marker.
    fn marker_due(&self) -> Option<Instant> {
        self.marked_at.map(|at| at + if self.rate.test().is_some() { MARKER_INTERVAL.1 } else { MARKER_INTERVAL.0 })
    }

    fn needs_ticks(&self) -> bool {
        self.is_limited || self.cap.is_some() || self.rate.has_pace()
    }

    /// The rate that padding has to make up.
    fn probe_rate(&self, now: Instant) -> Option<f64> {
        self.rate.probe().filter(|(_, until)| self.seconds(now) < *until).map(|(rate, _)| rate)
    }

    fn advance(&mut self, now: Instant) {
        if self.ticked_at + TICK <= now {
            self.tick(now);
        }
        let is_due = self.rate.test().is_some_and(|(from, until)| {
            let marked_at = to_f64(self.sent.time) / 1e6;
            marked_at < from || marked_at < until && until <= self.seconds(now)
        });
        if is_due || self.silence.has_begun(now) && self.marker_due() <= Some(now) {
            self.mark(now);
        }
        while self.has_room(now) {
            if let Some(next) = self.queue.pop(now, self.round_trip) {
                self.send_next(now, next);
            } else if let Some(pace) = self.probe_rate(now) {
                #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most the maximum")]
                let length = (pace / 8.0 * MARKER_INTERVAL.1.as_secs_f64() / 4.0).min(MAX_PADDING) as usize;
                self.send(now, Datagram::Padding(length).encode().into());
            } else {
                break;
            }
        }
        self.send_parity(now);
        while let Some((room, layer)) = self.queue.poll_keyframe_request() {
            self.notify(Notice::ToWorker(Frame::Keyframe { room, layer }));
        }
    }

    /// Measures the speech, and gives the rest of the rate to the video.
    fn tick(&mut self, now: Instant) {
        let elapsed = now.saturating_duration_since(std::mem::replace(&mut self.ticked_at, now)).as_secs_f64();
        let immediate = self.rate.handle_speech(8.0 * to_f64(std::mem::take(&mut self.immediate)), elapsed);
        if !self.needs_ticks() {
            if self.silence.length(now) > Some(LONGEST_STALL) {
                self.queue.expire(now);
            }
            return;
        }
        for frame in self.queue.take_starved_messages(now) {
            self.send_immediately(now, Reliability::Reliable, frame);
        }
        let cost = VIDEO_COST * (1.0 + self.encoder.overhead()) * (1.0 + self.rate.loss());
        let available = self.capped(self.rate.estimate()).map(|rate| (rate - immediate).max(0.0) / cost);
        let mut notices = Vec::new();
        let wanted = self.tracks.allocate(now, available, &mut self.queue, &mut notices);
        notices.into_iter().for_each(|notice| self.notify(notice));
        self.is_limited = available.is_some();
        self.rate.handle_demand(
            self.seconds(now),
            immediate + wanted * cost,
            self.cap.map_or(f64::MAX, |cap| cap * NEAR_CAP),
        );
    }

    fn notify(&mut self, notice: Notice) {
        self.outputs.push_back(match notice {
            Notice::ToPeer(frame) => LinkOutput::Send(Reliability::Reliable, encoded(&frame)),
            Notice::ToWorker(frame) => LinkOutput::Deliver(Reliability::Reliable, encoded(&frame)),
        });
    }

    fn send_immediately(&mut self, now: Instant, reliability: Reliability, frame: Bytes) {
        self.immediate += frame.len() + OVERHEAD;
        if reliability == Reliability::Reliable {
            self.pace(now, frame.len());
            self.outputs.push_back(LinkOutput::Send(reliability, frame));
        } else {
            self.send(now, frame);
        }
    }

    fn send_next(&mut self, now: Instant, next: Next) {
        match next {
            Next::Message(reliability, frame) => self.send_immediately(now, reliability, frame),
            Next::Video(frame) => {
                let datagram = self.encoder.protect(now, frame);
                self.send(now, datagram);
                self.send_parity(now);
            }
        }
    }

    fn send_parity(&mut self, now: Instant) {
        for parity in self.encoder.poll_parity(now) {
            self.parity_bytes += parity.len() as u64;
            self.send(now, parity);
        }
    }

    /// Markers go along with other datagrams, so they cost no packets, and an idle link has none.
    fn send(&mut self, now: Instant, datagram: Bytes) {
        if self.marker_due() <= Some(now) {
            self.mark(now);
        }
        self.transmit(now, datagram);
    }

    fn mark(&mut self, now: Instant) {
        // Rounded up, so that the marker is not older than the test that it begins or ends.
        (self.sent.time, self.marked_at) = (self.micros(now) + 1, Some(now));
        self.silence.handle_marker(now);
        let marker = Bytes::from(Datagram::Marker(self.sent).encode());
        self.immediate += marker.len() + OVERHEAD;
        self.transmit(now, marker);
    }

    fn transmit(&mut self, now: Instant, datagram: Bytes) {
        count(&mut self.sent, &datagram);
        self.pace(now, datagram.len());
        self.outputs.push_back(LinkOutput::Send(Reliability::Datagram, datagram));
    }

    fn pace(&mut self, now: Instant, bytes: usize) {
        if self.needs_ticks()
            && let Some(pace) = self.capped(self.rate.pace(self.seconds(now)))
        {
            let start = self.free_at.max(now.checked_sub(PACER_RANGE.0).unwrap_or(now));
            let time = Duration::try_from_secs_f64(8.0 * to_f64(bytes + OVERHEAD) / pace);
            self.free_at = (start + time.unwrap_or(PACER_RANGE.1)).min(now + PACER_RANGE.1);
        }
    }

    fn capped(&self, rate: Option<f64>) -> Option<f64> {
        rate.into_iter().chain(self.cap).reduce(f64::min)
    }

    fn seconds(&self, now: Instant) -> f64 {
        now.saturating_duration_since(self.epoch).as_secs_f64()
    }

    fn micros(&self, now: Instant) -> u64 {
        u64::try_from(now.saturating_duration_since(self.epoch).as_micros()).unwrap_or(u64::MAX)
    }
}

fn count(tally: &mut Tally, datagram: &[u8]) {
    tally.packets += 1;
    tally.bytes += (datagram.len() + OVERHEAD) as u64;
}

/// A frame after `change`, which returns whether it has changed anything.
fn rewritten(now: Instant, bytes: Bytes, change: impl FnOnce(&mut Frame) -> bool) -> Bytes {
    let Ok(mut frame) = wire::decode(&bytes, now) else { return bytes };
    if change(&mut frame) { encoded(&frame) } else { bytes }
}

fn encoded(frame: &Frame) -> Bytes {
    let mut bytes = Vec::new();
    wire::encode(frame, &mut bytes);
    bytes.into()
}

fn to_f64(number: impl TryInto<u64>) -> f64 {
    #[expect(clippy::cast_precision_loss, reason = "times and counters have 48 bits")]
    number.try_into().map_or(f64::MAX, |number| number as f64)
}

#[cfg(test)]
mod tests;
