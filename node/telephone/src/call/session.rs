//! A caller's WebRTC session with a media worker of the same node: one microphone, and slots for the loudest speakers.
//! Its datagrams never reach a socket.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_media::io::RelayedAddresses;
use plenary_protocol::{
    Interest, OfferedTrack, Push, Reply, Request, RequestFrame, ServerFrame, SourceName, VERSION, VideoInterest,
};
use str0m::change::{SdpAnswer, SdpPendingOffer};
use str0m::media::{Direction, MediaKind, Mid};
use str0m::net::{Protocol, Receive};
use str0m::rtp::{ExtensionValues, RtpWrite};
use str0m::{Candidate, Event, IceConnectionState, Input, Output, Rtc, RtcConfig};

use super::CallOutput;
use crate::audio::decoding::SharedPackets;
use crate::audio::microphone::Frame;
use crate::audio::mixer::Mixer;

/// The id of the `join` that opens each connection.
pub(super) const JOIN: u64 = 1;

/// The interval of pings, as in the web client.
const PING_INTERVAL: Duration = Duration::from_secs(10);

pub(super) struct Session {
    rtc: Rtc,
    rtc_timeout: Instant,
    addresses: RelayedAddresses,
    microphone: Option<Mid>,
    slots: Vec<String>,
    wanted_slots: usize,
    /// The id of the pending offer's request.
    offer: Option<(u64, SdpPendingOffer)>,
    last_request: u64,
    ping_at: Instant,
    sequence: u64,
    is_connected: bool,
    has_failed: bool,
    pub(super) mixer: Mixer<u32>,
}

impl Session {
    pub(super) fn new(
        now: Instant,
        config: RtcConfig,
        addresses: RelayedAddresses,
        packets: Arc<SharedPackets>,
    ) -> Self {
        let mut rtc = config.build(now);
        for address in [addresses.v4, addresses.v6] {
            rtc.add_local_candidate(Candidate::host(address, "udp").expect("these are unicast addresses"));
        }
        Self {
            rtc,
            rtc_timeout: now,
            addresses,
            microphone: None,
            slots: Vec::new(),
            wanted_slots: 0,
            offer: None,
            last_request: JOIN,
            ping_at: now + PING_INTERVAL,
            sequence: 0,
            is_connected: false,
            has_failed: false,
            mixer: Mixer::new(0, packets),
        }
    }

    pub(super) const fn is_connected(&self) -> bool {
        self.is_connected
    }

    pub(super) const fn has_failed(&self) -> bool {
        self.has_failed
    }

    pub(super) fn request(&mut self, request: Request) -> CallOutput {
        self.last_request += 1;
        CallOutput::Request(RequestFrame { v: VERSION, id: self.last_request, request })
    }

    pub(super) fn keep_alive(&mut self, now: Instant) -> Option<CallOutput> {
        (self.ping_at <= now).then(|| {
            self.ping_at = now + PING_INTERVAL;
            self.request(Request::Ping)
        })
    }

    /// Returns whether the frame concerns the menu too.
    pub(super) fn handle_frame(&mut self, now: Instant, frame: &ServerFrame) -> bool {
        match frame {
            ServerFrame::Reply(frame) => {
                if let Reply::Joined(joined) = &frame.reply {
                    self.wanted_slots = joined.pool.audio.into();
                }
                let Some((_, pending)) = self.offer.take_if(|(id, _)| *id == frame.re) else { return true };
                let answer =
                    if let Reply::Answer { sdp } = &frame.reply { SdpAnswer::from_sdp_string(sdp).ok() } else { None };
                self.has_failed |=
                    answer.is_none_or(|answer| self.rtc.sdp_api().accept_answer(pending, answer).is_err());
                // ICE starts with the next timeout.
                self.has_failed |= self.rtc.handle_input(Input::Timeout(now)).is_err();
                false
            }
            ServerFrame::Push(frame) => {
                if let Push::Pool(pool) = &frame.push {
                    self.wanted_slots = pool.size.audio.into();
                }
                true
            }
        }
    }

    pub(super) fn handle_datagram(&mut self, now: Instant, source: SocketAddr, contents: &[u8]) {
        let destination = if source.is_ipv4() { self.addresses.v4 } else { self.addresses.v6 };
        if let Ok(receive) = Receive::new(Protocol::Udp, source, destination, contents) {
            self.has_failed |= self.rtc.handle_input(Input::Receive(now, receive)).is_err();
        }
    }

    pub(super) fn handle_timeout(&mut self, now: Instant) {
        if self.rtc_timeout <= now {
            self.has_failed |= self.rtc.handle_input(Input::Timeout(now)).is_err();
        }
    }

    pub(super) fn send(&mut self, now: Instant, frame: Frame) {
        let Some(mid) = self.microphone else { return };
        let Some(payload_type) = self.rtc.media(mid).and_then(|media| media.remote_pts().first().copied()) else {
            return;
        };
        let levels = ExtensionValues {
            audio_level: Some(frame.level),
            voice_activity: Some(frame.has_voice()),
            ..ExtensionValues::default()
        };
        self.sequence += 1;
        if let Some(stream) = self.rtc.direct_api().stream_tx_by_mid(mid, None) {
            stream.write_rtp(
                RtpWrite::new(payload_type, self.sequence.into(), frame.timestamp, now, frame.payload).ext_vals(levels),
            );
        }
        // The packet leaves with the next timeout.
        self.has_failed |= self.rtc.handle_input(Input::Timeout(now)).is_err();
    }

    /// Carries out what the inputs have left to do. `rate` is that of the trunk's codec.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other events of str0m don't concern audio")]
    pub(super) fn drive(&mut self, rate: usize, outputs: &mut VecDeque<CallOutput>) {
        self.mixer.set_rate(rate);
        if self.offer.is_none() && self.slots.len() < self.wanted_slots {
            self.send_offer(outputs);
        }
        while !self.has_failed {
            match self.rtc.poll_output() {
                Ok(Output::Timeout(at)) => return self.rtc_timeout = at,
                Ok(Output::Transmit(transmit)) => {
                    let (source, destination) = (transmit.source, transmit.destination);
                    outputs.push_back(CallOutput::Datagram { source, destination, contents: transmit.contents.into() });
                }
                Ok(Output::Event(event)) => match event {
                    Event::Connected => self.is_connected = true,
                    Event::RtpPacket(packet) => self.mixer.push(*packet.header.ssrc, *packet.seq_no, packet.payload),
                    Event::IceConnectionStateChange(IceConnectionState::Disconnected) => self.has_failed = true,
                    _ => {}
                },
                Err(_) => self.has_failed = true,
            }
        }
    }

    fn send_offer(&mut self, outputs: &mut VecDeque<CallOutput>) {
        if self.microphone.is_none() {
            outputs.push_back(
                self.request(Request::Interest(Interest { video: VideoInterest::Speakers { max: 0 }, audio: true })),
            );
        }
        let mut changes = self.rtc.sdp_api();
        let mut add = |direction| changes.add_media(MediaKind::Audio, direction, None, None, None);
        let microphone = self.microphone.get_or_insert_with(|| add(Direction::SendOnly)).to_string();
        self.slots.resize_with(self.wanted_slots, || add(Direction::RecvOnly).to_string());
        let (offer, pending) = changes.apply().expect("slots were added");
        let (sdp, tracks) =
            (offer.to_sdp_string(), vec![OfferedTrack { mid: microphone, source: SourceName::Microphone }]);
        let slots = self.slots.clone();
        outputs.push_back(self.request(Request::Offer {
            sdp,
            tracks,
            slots,
            alternatives: false,
            bundled_audio: false,
        }));
        self.offer = Some((self.last_request, pending));
    }
}
