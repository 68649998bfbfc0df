//! A session's datagrams and timers. RTP and RTCP are handled here; str0m is driven only for STUN and DTLS.

use std::time::{Duration, Instant};

use plenary_codec::packet::Packet;
use str0m::net::{DatagramRecv, Protocol, Receive};
use str0m::{Event, Input, Output};

use super::liveness::LivenessEvent;
use super::sdp::formats::PayloadFormat;
use super::{Session, SessionOutput, Slot};
use crate::forwarder::Rewritten;
use crate::io::{CloseReason, HostCandidate, Path, Train};
use crate::rtcp::receiver::sender_reports;
use crate::rtp::Header;
use crate::srtp::{Opened, Opener, keys};

/// The maximum number of timeouts handed to an `Rtc` in one turn, so that a timer that stays due can't block the
/// worker.
const TIMEOUTS_PER_TURN: usize = 8;
/// The delay applied to a timer that is still due after `TIMEOUTS_PER_TURN` calls.
const MIN_TIMER_DELAY: Duration = Duration::from_millis(1);
/// The capacity that the video queue keeps after a keyframe, in packets.
const QUEUE_CAPACITY: usize = 16;

/// What the next flush of a session has to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dirty {
    No,
    /// Only send forwarded packets.
    Media,
    All,
}

/// A packet that waits for the flush, usually video. A whole frame is then encrypted and sent while the client's keys and buffer
/// are in the CPU's cache, and the first subscriber does not wait for the last one's encryption.
#[derive(Debug)]
pub(super) struct Queued {
    /// The index stays valid, because slots are only appended.
    pub(super) slot: usize,
    pub(super) header: Rewritten,
    pub(super) format: PayloadFormat,
    pub(super) csrc: u32,
    pub(super) packet: Packet,
}

impl Session {
    /// Handles a datagram. Returns `false` if it is malformed, or is RTP or RTCP that is not authentic.
    pub(crate) fn handle_datagram(
        &mut self,
        now: Instant,
        path: Path,
        contents: &[u8],
        outputs: &mut Vec<SessionOutput>,
    ) -> bool {
        // RFC 7983 §7 and RFC 5761 §4: the first two bytes distinguish the protocols.
        let handled = match contents {
            [128..=191, 192..=223, ..] => {
                self.handle_rtcp(now, contents, outputs).inspect(|()| self.egress.follow(now, path))
            }
            [128..=191, ..] => self.handle_rtp(now, contents, outputs),
            _ => receive(path, contents).map(|receive| {
                self.egress.handle_path(now, path, contents);
                if let Err(error) = self.rtc.handle_input(Input::Receive(now, receive)) {
                    // An attacker can send a malformed record from a known address, so only the `Rtc`'s state matters.
                    tracing::debug!(session = %self.id, %error, "str0m rejected a datagram");
                }
                self.drain(now, outputs);
            }),
        };
        handled.is_some()
    }

    fn handle_rtp(&mut self, now: Instant, datagram: &[u8], outputs: &mut Vec<SessionOutput>) -> Option<()> {
        let header = Header::read(datagram)?;
        let (index, payload) = match self.opener.as_mut()?.open_rtp(now, &header, datagram) {
            Opened::New(index, payload) => (index, payload),
            Opened::Replayed => return Some(()),
            Opened::Foreign => return None,
        };
        self.liveness.handle_packet(now);
        if let Some(packet) = self.receiver.handle_packet(now, &header, index, payload) {
            match self.ingress.handle_packet(now, &packet, self.egress.round_trip(), outputs) {
                Some(0) => {}
                Some(restored) => self.receiver.handle_restored(&packet, restored),
                None => tracing::trace!(session = %self.id, ssrc = header.ssrc, "a packet of no published track"),
            }
        }
        Some(())
    }

    fn handle_rtcp(&mut self, now: Instant, datagram: &[u8], outputs: &mut Vec<SessionOutput>) -> Option<()> {
        let compound = self.opener.as_mut()?.open_rtcp(datagram)?;
        self.liveness.handle_packet(now);
        for info in sender_reports(compound) {
            if let Some((mid, rid)) = self.receiver.handle_report(now, info) {
                self.ingress.handle_report(now, mid, rid, info);
            }
        }
        self.egress.handle_rtcp(now, compound, &mut self.slots, &self.pacer, outputs);
        outputs.extend(self.take_bandwidth_drop().then_some(SessionOutput::BandwidthDropped));
        self.egress.take(outputs);
        Some(())
    }

    /// Sends the packets that were written to slots, and runs everything that is due. Returns the time by which the
    /// session's timer has to fire; an earlier timer has to be kept.
    pub(crate) fn flush(&mut self, now: Instant, outputs: &mut Vec<SessionOutput>) -> Instant {
        self.send_queued(now);
        if self.egress.has_overflowed {
            self.send_paced(now);
        }
        if std::mem::replace(&mut self.dirty, Dirty::No) == Dirty::Media {
            self.egress.take(outputs);
            let due = self.egress.poll_timeout();
            return self.pacer.poll_timeout().map_or(due, |at| due.min(at));
        }
        if self.sends() && self.egress.poll_timeout() <= now {
            self.egress.handle_timeout(now, &mut self.slots);
        }
        if self.receiver.poll_timeout().is_some_and(|at| at <= now) {
            for compound in self.receiver.poll_rtcp(now, self.egress.round_trip()) {
                self.egress.send_rtcp(compound);
            }
        }
        self.egress.take(outputs);
        self.write_messages(now, outputs);
        if self.due <= now {
            self.drive(now, outputs);
        }
        outputs.extend(self.liveness.poll(now).map(|event| match event {
            LivenessEvent::Silent => SessionOutput::Silent,
            LivenessEvent::Closed(reason) => SessionOutput::Closed(reason),
        }));
        self.poll_timeout()
    }

    fn send_queued(&mut self, now: Instant) {
        if self.queued.is_empty() {
            return;
        }
        self.held_until = None;
        for frame in self.queued.chunk_by(|one, next| one.slot == next.slot && !one.header.marker) {
            let Some(Slot { stream: Some(stream), forwarder, .. }) = self.slots.get_mut(frame[0].slot) else {
                continue;
            };
            self.egress.begin_frame(frame.iter().map(|queued| queued.packet.payload.len()).max().unwrap_or(0));
            for Queued { header, format, csrc, packet, .. } in frame {
                self.egress.send(now, stream, *header, *format, *csrc, packet);
            }
            // The slot may have been emptied while the frame was waiting.
            if forwarder.idle() {
                stream.forget();
            }
        }
        self.queued.clear();
        self.queued.shrink_to(QUEUE_CAPACITY);
    }

    /// Runs the timeouts of the `Rtc` that are due.
    fn drive(&mut self, now: Instant, outputs: &mut Vec<SessionOutput>) {
        for _ in 0..TIMEOUTS_PER_TURN {
            if let Err(error) = self.rtc.handle_input(Input::Timeout(now)) {
                tracing::debug!(session = %self.id, %error, "str0m rejected a timeout");
            }
            self.drain(now, outputs);
            if self.due > now {
                break;
            }
        }
        self.due = self.due.max(now + MIN_TIMER_DELAY);
    }

    /// When [`Session::flush`] is due.
    pub(crate) fn poll_timeout(&self) -> Instant {
        let due = self.liveness.poll_timeout().map_or(self.due, |at| at.min(self.due));
        let due = self.channels.poll_timeout().map_or(due, |at| due.min(at));
        let due = self.receiver.poll_timeout().map_or(due, |at| due.min(at));
        let due = self.pacer.poll_timeout().map_or(due, |at| due.min(at));
        if self.sends() { due.min(self.egress.poll_timeout()) } else { due }
    }

    /// Closes the connection with a DTLS close_notify alert.
    pub(crate) fn close(&mut self, now: Instant, outputs: &mut Vec<SessionOutput>) {
        if let Err(error) = self.rtc.close() {
            tracing::debug!(session = %self.id, %error, "sending close_notify failed");
        }
        self.drain(now, outputs);
        self.drive(now, outputs);
    }

    fn drain(&mut self, now: Instant, outputs: &mut Vec<SessionOutput>) {
        self.poll(now, outputs);
        if let Some(keys) = keys::take() {
            self.egress.set_keys(&keys);
            self.opener = Some(Opener::new(&keys));
        }
        if !self.rtc.is_alive() {
            outputs.push(SessionOutput::Closed(CloseReason::MediaLost));
        }
    }

    fn poll(&mut self, now: Instant, outputs: &mut Vec<SessionOutput>) {
        loop {
            match self.rtc.poll_output() {
                Ok(Output::Timeout(at)) => {
                    self.due = at;
                    return;
                }
                Ok(Output::Transmit(transmit)) => {
                    let host_candidate = if transmit.proto == Protocol::Tcp {
                        HostCandidate::Tcp(transmit.source)
                    } else {
                        HostCandidate::Udp(transmit.source)
                    };
                    let path = Path { client: transmit.destination, host_candidate };
                    let prompt = self.prompt_after(&transmit.contents);
                    outputs.push(SessionOutput::Transmit {
                        path,
                        train: self.protect_messages(now, transmit.contents.into()),
                    });
                    outputs.extend(prompt.map(|check| SessionOutput::Transmit { path, train: Train::single(check) }));
                }
                Ok(Output::Event(event)) => self.handle_event(now, event, outputs),
                Err(error) => {
                    tracing::debug!(session = %self.id, %error, "the connection failed");
                    outputs.push(SessionOutput::Closed(CloseReason::MediaLost));
                    return;
                }
            }
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others are data channel events, or are not used")]
    fn handle_event(&mut self, now: Instant, event: Event, outputs: &mut Vec<SessionOutput>) {
        match event {
            Event::Connected => {
                self.liveness.connect(now);
                outputs.push(SessionOutput::Connected);
            }
            // An ICE disconnect only means missed connectivity checks; `liveness` decides whether the client is gone.
            Event::Closed => {
                let reason = if self.is_connected() { CloseReason::MediaLost } else { CloseReason::NeverConnected };
                outputs.push(SessionOutput::Closed(reason));
            }
            event if self.opaque.is_some() => outputs.extend(self.handle_opaque_channel(now, event)),
            event => self.handle_channel_event(now, event, outputs),
        }
    }
}

pub(super) fn receive(path: Path, contents: &[u8]) -> Option<Receive<'_>> {
    let contents = DatagramRecv::try_from(contents).ok()?;
    let (proto, destination) = match path.host_candidate {
        HostCandidate::Udp(address) => (Protocol::Udp, address),
        HostCandidate::Tcp(address) => (Protocol::Tcp, address),
    };
    Some(Receive { proto, source: path.client, destination, contents })
}
