//! Sends RTP to the client: packets for slots, retransmissions, probes and sender reports. Handles the client's RTCP
//! feedback about them.
//!
//! ```text
//! slot's forwarder ─▶ header ─▶ SRTP ─▶ train ─▶ `SessionOutput::Transmit`
//!                        ▲ NACK: retransmission     RTCP ─▶ keyframe requests, round trip, loss
//! ```
//!
//! str0m is not used for sending because, for each packet, it would iterate over all streams, timers and queues of the
//! session and copy the packet (measurements are in `adr/0001-own-egress.md`).

mod audio;
mod header;
mod outbox;
mod probe;
mod red_encoder;
mod repair;
mod retransmission;
mod route;
pub(crate) mod stream;
mod trains;

use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_codec::packet::Packet;
use plenary_model::MediaKind;
use str0m::ice::StunMessage;

use super::SessionOutput;
use super::pacer::Pacer;
use super::sdp::formats::PayloadFormat;
use super::slot::Slot;
use crate::bandwidth::allocation::PathCapacity;
use crate::bandwidth::{Estimator, Queue};
use crate::forwarder::Rewritten;
use crate::io::Path;
use crate::limits::FeedbackLimit;
use crate::rtcp::wallclock::WallClock;
use crate::rtcp::{self, Feedback, SenderReport};
use crate::rtp::low_32;
use crate::srtp::Sealer;
use crate::srtp::keys::SrtpKeys;
use crate::stats::PathStats;
use audio::AudioProtection;
use outbox::Outbox;
use probe::{MAX_PACKET_BYTES, PACKETS, Probe};
use repair::Repair;
use route::Route;
use stream::{Sent, Stream};

/// The time between sender reports. A receiver needs two reports of each stream to synchronise audio and video.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// The maximum number of sender reports per datagram. This many stay well within the datagram size.
const REPORTS_PER_DATAGRAM: usize = 16;
/// A client that sends no transport-wide feedback for this many packets is assumed not to support it.
const MAX_UNREPORTED_PACKETS: u64 = 1_000;
/// The smoothing of the average round-trip time: each new sample has a weight of 1/`ROUND_TRIP_SHARE`.
const ROUND_TRIP_SHARE: u32 = 8;
/// The round trip to assume before the client's first report.
const DEFAULT_ROUND_TRIP: Duration = Duration::from_millis(100);

#[derive(Debug)]
pub(super) struct Egress {
    wallclock: WallClock,
    sealer: Option<Sealer>,
    route: Route,
    out: Outbox,
    audio: AudioProtection,
    repair: Repair,
    round_trip: Option<Duration>,
    report_at: Instant,
    probe: Probe,
    limit: FeedbackLimit,
    /// A receiver reference time report (RFC 3611 §4.4) to answer: the SSRC of its sender, its NTP timestamp, and when
    /// it arrived.
    pending_rrtr: Option<(u32, u32, Instant)>,
    /// See [`rtcp::TransportFeedback::skipped`].
    next_feedback: Option<(u8, u16)>,
    /// Whether the path's queue has ever overflowed.
    pub(super) has_overflowed: bool,
}

impl Egress {
    pub(super) fn new(now: Instant, wallclock: WallClock) -> Self {
        Self {
            wallclock,
            sealer: None,
            route: Route::default(),
            out: Outbox::new(now),
            audio: AudioProtection::default(),
            repair: Repair::default(),
            round_trip: None,
            report_at: now,
            probe: Probe::new(),
            limit: FeedbackLimit::default(),
            pending_rrtr: None,
            next_feedback: None,
            has_overflowed: false,
        }
    }

    /// See [`Estimator::is_congested`].
    pub(super) fn is_congested(&self, now: Instant) -> bool {
        self.out.estimator.is_congested(now)
    }

    /// Whether the client has reported hardly any loss lately.
    pub(super) fn is_lossless(&self) -> bool {
        self.audio.is_unneeded(&self.out.estimator)
    }

    /// The packet loss that copies can repair: none while the path is congested.
    pub(super) fn repairable_loss(&self, now: Instant) -> f64 {
        if self.is_congested(now) { 0.0 } else { self.out.estimator.inherent_loss() }
    }

    /// The statistics of the network path to the client.
    pub(super) fn path_stats(&self) -> PathStats {
        let known = Some(&self.out.estimator).filter(|estimator| estimator.has_feedback());
        let (lost, estimate) = (known.map(Estimator::lost), known.map(Estimator::estimate));
        PathStats { round_trip: self.round_trip, lost, estimate, transport: self.route.path().map(Path::transport) }
    }

    /// The number of packets that the client has reported on, and how many of them were lost.
    pub(super) const fn reported_packets(&self) -> (u64, u64) {
        self.out.estimator.totals()
    }

    /// The capacity of the network path to the client. It is a default at first, and `None` when the client does not
    /// send transport-wide feedback.
    pub(super) fn path_capacity(&self, now: Instant) -> Option<PathCapacity> {
        let estimator = &self.out.estimator;
        let known = estimator.has_feedback() || estimator.sent() < MAX_UNREPORTED_PACKETS;
        known.then(|| PathCapacity { available: self.estimate(), queue: estimator.queue(now) })
    }

    /// Records that the bitrate to the client has been reduced.
    pub(super) const fn handle_reduction(&mut self) {
        self.out.estimator.handle_reduction();
    }

    /// The estimated available bandwidth in bit/s; a default until the client's first report.
    pub(super) const fn estimate(&self) -> f64 {
        self.out.estimator.estimate()
    }

    pub(super) const fn sent_bytes(&self) -> u64 {
        self.out.estimator.sent_bytes()
    }

    /// The bitrate of redundant audio in bit/s.
    pub(super) fn audio_redundancy(&self) -> f64 {
        self.audio.bitrate()
    }

    /// Sets the bitrate that the client could use, in bit/s. Returns whether [`Self::handle_timeout`] is due now.
    pub(super) fn set_bitrate_goal(&mut self, now: Instant, goal: f64) -> bool {
        self.probe.set_goal(now, self.estimate(), goal)
    }

    /// Sets the SRTP keys from the DTLS handshake.
    pub(super) fn set_keys(&mut self, keys: &SrtpKeys) {
        self.sealer = Some(Sealer::new(keys));
    }

    /// Records the network path of a STUN or DTLS datagram that the session has accepted.
    pub(super) fn handle_path(&mut self, now: Instant, path: Path, contents: &[u8]) {
        self.route.handle_datagram(now, path, || {
            StunMessage::parse(contents).is_ok_and(|message| message.is_binding_request() && message.use_candidate())
        });
    }

    /// Records the network path of authentic RTCP.
    pub(super) fn follow(&mut self, now: Instant, path: Path) {
        self.route.handle_rtcp(now, path);
    }

    /// Announces the longest payload among the next video packets.
    pub(super) const fn begin_frame(&mut self, longest_payload: usize) {
        self.out.longest_payload = longest_payload;
    }

    /// Sends a packet in a slot.
    pub(super) fn send(
        &mut self,
        now: Instant,
        stream: &mut Stream,
        mut header: Rewritten,
        mut format: PayloadFormat,
        csrc: u32,
        packet: &Packet,
    ) -> bool {
        let Some(sealer) = &mut self.sealer else { return false };
        let level = packet.audio_level.map(|level| (level, packet.voice == Some(true)));
        let payload = if packet.codec.is_audio() {
            self.audio.count(packet.payload.len(), format.red.is_some());
            let packed = stream.red_encoder.encode(&packet.payload, &mut header, &mut format, self.audio.red_mode());
            let Some(payload) = packed else { return true };
            payload
        } else if header.empty {
            // Receivers treat an empty payload as padding (libwebrtc, `rtp_video_stream_receiver2.cc`).
            Arc::from([])
        } else {
            Arc::clone(&packet.payload)
        };
        let sent = Sent { header, csrc, format, payload, at: now, retransmitted_at: None };
        let sealed = self.out.put(now, sealer, stream, &sent, None, level);
        if sealed.is_empty() {
            return true;
        }
        if packet.codec.is_audio() && format.red.is_none() {
            self.audio.duplicate(now, sealed);
        }
        if sent.format.rtx.is_none() && stream.counts.nacked > 0 {
            stream.raw_packets.keep(now, sent.header.sequence, sealed);
        }
        stream.record(sent, packet.keyframe && !packet.codec.is_audio());
        true
    }

    /// Handles decrypted RTCP from the client.
    pub(super) fn handle_rtcp(
        &mut self,
        now: Instant,
        compound: &[u8],
        slots: &mut [Slot],
        pacer: &Pacer,
        outputs: &mut Vec<SessionOutput>,
    ) {
        let Self {
            wallclock,
            sealer: Some(sealer),
            out,
            audio,
            repair,
            round_trip,
            limit,
            pending_rrtr,
            next_feedback,
            has_overflowed,
            ..
        } = self
        else {
            return;
        };
        let mut excess = 0;
        rtcp::read(compound, |feedback| match feedback {
            _ if !limit.admits(now, &feedback) => excess += 1,
            Feedback::Report(block) => {
                let Some((index, stream)) = find_stream(slots, block.ssrc) else { return };
                stream.report = Some(block);
                if slots[index].kind == MediaKind::Audio {
                    audio.handle_report(now, block.fraction_lost, &out.estimator);
                }
                if let Some(new) = wallclock.round_trip(now, block.last_report, block.since_last_report) {
                    *round_trip =
                        Some(round_trip.map_or(new, |old| (old * (ROUND_TRIP_SHARE - 1) + new) / ROUND_TRIP_SHARE));
                }
            }
            Feedback::Nack { ssrc, first, others } => {
                let Some((index, stream)) = find_stream(slots, ssrc) else { return };
                if stream.is_audio() && !audio.retransmits(out.estimator.queue(now)) {
                    stream.counts.nacked += u64::from(1 + others.count_ones());
                    return;
                }
                if stream.rtx.is_none() || stream.is_audio() {
                    audio.handle_resend(now);
                }
                if stream.give_up_after_outage(now, first) {
                    outputs.push(SessionOutput::KeyframeRequested(index));
                }
                for sequence in rtcp::nacked(first, others) {
                    repair.handle_nack(now, sealer, out, stream, sequence, round_trip.unwrap_or(DEFAULT_ROUND_TRIP));
                }
            }
            Feedback::Keyframe { ssrc } => {
                let Some((index, stream)) = find_stream(slots, ssrc) else { return };
                stream.counts.keyframes_wanted += 1;
                outputs.extend((!pacer.has_keyframe(now, index)).then_some(SessionOutput::KeyframeRequested(index)));
            }
            Feedback::Transport(feedback) => {
                let round_trip = round_trip.unwrap_or(DEFAULT_ROUND_TRIP);
                let mut reported = feedback.skipped(next_feedback).chain(feedback.arrivals());
                match audio.first_arrivals(now, &mut reported) {
                    Some(arrivals) => out.estimator.handle_feedback(now, round_trip, arrivals.into_iter()),
                    None => out.estimator.handle_feedback(now, round_trip, reported),
                }
                audio.handle_feedback(now, &out.estimator);
                *has_overflowed |= out.estimator.overload_delay(now).is_some();
            }
            Feedback::Reference { ssrc, time } => *pending_rrtr = Some((ssrc, time, now)),
        });
        outputs.extend((excess > 0).then_some(SessionOutput::Excess(excess)));
    }

    /// Encrypts and sends RTCP about the client's own streams.
    pub(super) fn send_rtcp(&mut self, mut compound: Vec<u8>) {
        let Some(sealer) = &mut self.sealer else { return };
        sealer.seal_rtcp(&mut compound);
        self.out.trains.push(compound);
    }

    /// The round-trip time; a default until the client has reported on a slot.
    pub(super) fn round_trip(&self) -> Duration {
        self.round_trip.unwrap_or(DEFAULT_ROUND_TRIP)
    }

    /// Brings the next sender reports forward after slots were added; a receiver needs two for synchronisation.
    pub(super) const fn report_soon(&mut self, now: Instant) {
        self.report_at = now;
    }

    /// When [`Self::handle_timeout`] is due.
    pub(super) fn poll_timeout(&self) -> Instant {
        let due = self.probe.poll_timeout().map_or(self.report_at, |at| at.min(self.report_at));
        let due = self.audio.poll_timeout().map_or(due, |at| at.min(due));
        self.repair.poll_timeout().map_or(due, |at| at.min(due))
    }

    /// Sends the sender reports, copies of packets and bandwidth probes that are due.
    pub(super) fn handle_timeout(&mut self, now: Instant, slots: &mut [Slot]) {
        if self.report_at <= now {
            self.report(now, slots);
        }
        while let Some(sealed) = self.audio.poll_duplicate(now) {
            self.out.repeat(&sealed);
        }
        if let Some(sealer) = &mut self.sealer {
            self.repair.handle_timeout(now, sealer, &mut self.out, slots);
        }
        let estimator = &self.out.estimator;
        let (queued, measured_by_video) = (estimator.queue(now) > Queue::Empty, estimator.is_measured_by_video(now));
        if self.probe.poll(now, self.estimate(), measured_by_video) && !queued {
            self.send_probe(now, slots);
        }
    }

    /// Sends a probe: a burst of retransmissions from the busiest video stream, or of padding when no video is sent.
    fn send_probe(&mut self, now: Instant, slots: &mut [Slot]) {
        let Some(sealer) = &mut self.sealer else { return };
        let shown = |slot: &Slot| slot.forwarder.current().is_some();
        let streams = slots.iter_mut().filter_map(|slot| Some((shown(slot), slot.stream.as_mut()?)));
        let with_rtx = streams.filter(|(_, stream)| stream.active && stream.rtx.is_some());
        let Some((_, stream)) = with_rtx.max_by_key(|(shown, stream)| (*shown, stream.counts.bytes)) else { return };
        stream.counts.probed += PACKETS as u64;
        let packets = stream.largest(now, PACKETS, MAX_PACKET_BYTES);
        for sent in &packets {
            self.out.retransmit(now, sealer, stream, sent);
        }
        for _ in packets.len()..PACKETS {
            self.out.pad(now, sealer, stream);
        }
    }

    /// Sends a sender report for every slot, including idle ones, so that the first track shown in a slot is
    /// synchronised sooner.
    fn report(&mut self, now: Instant, slots: &[Slot]) {
        self.report_at = now + REPORT_INTERVAL;
        let Some(sealer) = &mut self.sealer else { return };
        let active: Vec<(&Slot, &Stream)> = slots
            .iter()
            .filter_map(|slot| Some((slot, slot.stream.as_ref().filter(|stream| stream.active)?)))
            .collect();
        for some in active.chunks(REPORTS_PER_DATAGRAM) {
            let mut packet = Vec::new();
            for (slot, stream) in some {
                let report = SenderReport {
                    ssrc: stream.ssrc,
                    ntp: self.wallclock.ntp_at(now),
                    rtp: slot.forwarder.time_at(now),
                    packets: low_32(stream.counts.packets),
                    octets: low_32(stream.counts.bytes),
                    cname: &stream.cname,
                };
                report.write(&mut packet);
            }
            if let (Some((to, time, since)), Some((_, stream))) = (self.pending_rrtr.take(), some.first()) {
                rtcp::write_dlrr(&mut packet, stream.ssrc, to, time, now.saturating_duration_since(since));
            }
            sealer.seal_rtcp(&mut packet);
            self.out.trains.push(packet);
        }
    }

    /// Moves the packets to send to `outputs`.
    pub(super) fn take(&mut self, outputs: &mut Vec<SessionOutput>) {
        let Some(path) = self.route.path() else { return };
        let refused = self.sealer.as_mut().map_or(0, Sealer::take_refused);
        if refused > 0 {
            self.out.trains.remove_empty();
            outputs.push(SessionOutput::SealRefused(refused));
        }
        outputs.extend(self.out.trains.take().map(|train| SessionOutput::Transmit { path, train }));
    }
}

/// The stream with this SSRC, and the index of its slot.
fn find_stream(slots: &mut [Slot], ssrc: u32) -> Option<(usize, &mut Stream)> {
    let mut streams = slots.iter_mut().enumerate().filter_map(|(index, slot)| Some((index, slot.stream.as_mut()?)));
    streams.find(|(_, stream)| stream.ssrc == ssrc)
}
