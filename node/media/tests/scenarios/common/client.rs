//! A headless client: a str0m `Rtc` that publishes synthetic audio and video, and records what it receives.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_media::io::{SessionEvent, SlotChange, SlotSource};
use plenary_media::message::Lane;
use plenary_model::{ControlEvent, ParticipantId, SessionId, Source};
use str0m::bwe::BweKind;
use str0m::change::{SdpAnswer, SdpOffer, SdpPendingOffer};
use str0m::channel::ChannelId;
use str0m::media::{Direction, KeyframeRequestKind, MediaKind, Mid, Pt};
use str0m::net::{DatagramRecv, Protocol, Receive, Transmit};
use str0m::rtp::{ExtensionValues, RtpPacket, RtpWrite};
use str0m::{Candidate, Event, Input, Output, Rtc, RtcConfig};

mod alternative;
mod channels;
mod encoder;
mod red;
mod simulcast;

use alternative::{AV1, Alternative};
pub(crate) use channels::ReceivedMessage;
use encoder::Encoder;
use red::Red;

/// Identifies the publisher of a synthetic payload.
pub(crate) type Tag = u8;

const FRAME: Duration = Duration::from_micros(33_333);
const AUDIO: Duration = Duration::from_millis(20);
const VIDEO_PAYLOAD: usize = 1_000;
const VIDEO_PACKETS: usize = 2;

/// A media packet that arrived in a slot.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Received {
    pub(crate) at: Instant,
    pub(crate) mid: Mid,
    pub(crate) audio: bool,
    pub(crate) is_av1: bool,
    pub(crate) sequence: u64,
    pub(crate) timestamp: u64,
    pub(crate) from: Tag,
    /// The number of the packet at its publisher.
    pub(crate) number: u32,
    pub(crate) bytes: usize,
    pub(crate) marker: bool,
    pub(crate) starts_keyframe: bool,
}

/// How a client differs from a plain browser.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Traits {
    pub(crate) encodes: bool,
    pub(crate) uses_red: bool,
    pub(crate) has_av1: bool,
    pub(crate) simulcast: bool,
}

#[derive(Debug)]
struct Publisher {
    level: i8,
    next_audio: Instant,
    next_video: Instant,
    audio: u64,
    audio_sequence: u64,
    frame: u64,
    video_sequence: u64,
    number: u32,
    keyframe: bool,
}

#[derive(Debug)]
pub(crate) struct Client {
    pub(crate) tag: Tag,
    pub(crate) worker: usize,
    pub(crate) session: SessionId,
    pub(crate) participant: ParticipantId,
    pub(crate) address: SocketAddr,
    pub(crate) connected: bool,
    pub(crate) received: Vec<Received>,
    pub(crate) events: Vec<(Instant, SessionEvent)>,
    pub(crate) offers: u64,
    pub(crate) keyframe_requests: usize,
    /// The bitrate of the latest REMB.
    pub(crate) cap: Option<u64>,
    pub(crate) keyframes_sent: usize,
    /// How many more packets than usual the next video frame has.
    pub(crate) extra_packets: usize,
    pub(crate) published_bytes: usize,
    pub(crate) packets_sent: u32,
    /// The arrival time, the slot and the RTP timestamp of each sender report.
    pub(crate) reports: Vec<(Instant, Mid, u64)>,
    pub(crate) slots: Vec<Mid>,
    pub(crate) answer: String,
    /// The data channels to open with the first offer.
    pub(crate) lanes: Vec<Lane>,
    /// The messages received on the data channels.
    pub(crate) messages: Vec<ReceivedMessage>,
    pub(crate) closed_channels: usize,
    /// Set when the client behaves like a publishing application instead of a browser.
    pub(crate) encoder: Option<Encoder>,
    /// Whether the client requests lost audio packets, as Chromium does.
    pub(crate) nacks_audio: bool,
    /// The sources of the client's audio and video, followed by some that only the directory lists.
    pub(crate) sources: Vec<Source>,
    pub(crate) alternative: Option<Alternative>,
    simulcast: Option<simulcast::Camera>,
    red: Option<Red>,
    channels: Vec<(ChannelId, Lane)>,
    microphone: Mid,
    camera: Mid,
    rtc: Rtc,
    due: Instant,
    pending: Option<SdpPendingOffer>,
    publisher: Option<Publisher>,
}

impl Client {
    pub(crate) fn new(
        now: Instant,
        tag: Tag,
        worker: usize,
        address: SocketAddr,
        ids: (SessionId, ParticipantId),
        Traits { encodes, uses_red, has_av1, simulcast }: Traits,
    ) -> Self {
        let mut rtc = RtcConfig::new()
            .set_crypto_provider(Arc::new(str0m::crypto::from_feature_flags()))
            .clear_codecs()
            .enable_opus(true, uses_red)
            .enable_vp8(true)
            .enable_av1(has_av1)
            .set_rtp_mode(true)
            .enable_raw_packets(encodes)
            .build(now);
        rtc.add_local_candidate(Candidate::host(address, "udp").unwrap());
        Self {
            tag,
            worker,
            session: ids.0,
            participant: ids.1,
            address,
            connected: false,
            received: Vec::new(),
            events: Vec::new(),
            offers: 0,
            keyframe_requests: 0,
            cap: None,
            keyframes_sent: 0,
            extra_packets: 0,
            published_bytes: 0,
            packets_sent: 0,
            reports: Vec::new(),
            slots: Vec::new(),
            answer: String::new(),
            lanes: Vec::new(),
            messages: Vec::new(),
            closed_channels: 0,
            encoder: encodes.then(Encoder::default),
            nacks_audio: false,
            sources: vec![Source::Microphone, Source::Camera],
            alternative: None,
            simulcast: simulcast.then(simulcast::Camera::default),
            red: uses_red.then(Red::default),
            channels: Vec::new(),
            microphone: Mid::new(),
            camera: Mid::new(),
            rtc,
            due: now,
            pending: None,
            publisher: None,
        }
    }

    /// Creates an offer with additional slots. The first offer also has the publish m-lines.
    pub(crate) fn offer(&mut self, audio: usize, video: usize) -> String {
        let mut api = self.rtc.sdp_api();
        if self.slots.is_empty() {
            let open = |lane: &Lane| (api.add_channel_with_config(channels::config(*lane)), *lane);
            self.channels = self.lanes.iter().map(open).collect();
            self.microphone = api.add_media(MediaKind::Audio, Direction::SendOnly, None, None, None);
            let layers = self.simulcast.as_ref().map(|_| simulcast::Camera::description());
            self.camera = api.add_media(MediaKind::Video, Direction::SendOnly, None, None, layers);
        }
        for (kind, count) in [(MediaKind::Audio, audio), (MediaKind::Video, video)] {
            for _ in 0..count {
                self.slots.push(api.add_media(kind, Direction::RecvOnly, None, None, None));
            }
        }
        if let Some(alternative) = &mut self.alternative {
            alternative.add_line(&mut api);
        }
        let (offer, pending) = api.apply().unwrap();
        self.pending = Some(pending);
        self.offers += 1;
        let sdp = offer.to_sdp_string();
        let sdp = self.alternative.as_ref().map_or_else(|| sdp.clone(), |alternative| alternative.restrict(&sdp));
        if self.encoder.is_some() { Encoder::offer(&sdp) } else { sdp }
    }

    pub(crate) fn tracks(&self) -> Vec<(String, Source)> {
        let mids =
            [self.microphone, self.camera].into_iter().chain(self.alternative.iter().filter_map(Alternative::offered));
        mids.zip([0, 1, 1]).map(|(mid, source)| (mid.to_string(), self.sources[source])).collect()
    }

    pub(crate) fn slot_names(&self) -> Vec<String> {
        self.slots.iter().map(ToString::to_string).collect()
    }

    pub(crate) fn handle_event(&mut self, now: Instant, event: SessionEvent) {
        if let SessionEvent::Answer { result: Ok(sdp), .. } = &event {
            sdp.clone_into(&mut self.answer);
            if let Some(pending) = self.pending.take() {
                let answer = SdpAnswer::from_sdp_string(sdp).unwrap();
                self.rtc.sdp_api().accept_answer(pending, answer).unwrap();
            }
        }
        if let (SessionEvent::Layers { mids, .. }, Some(alternative)) = (&event, &mut self.alternative) {
            alternative.handle_layers(self.camera, mids);
        }
        if let (SessionEvent::Layers { rids, bitrates, .. }, Some(camera)) = (&event, &mut self.simulcast) {
            camera.handle_layers(rids, bitrates);
        }
        self.events.push((now, event));
    }

    /// Answers the worker's last offer, and takes its new slots.
    pub(crate) fn answer_offer(&mut self) -> String {
        let offer = self.events.iter().rev().find_map(|(_, event)| {
            if let SessionEvent::Control(ControlEvent::Offer { sdp, mids }) = event { Some((sdp, mids)) } else { None }
        });
        let (sdp, mids) = offer.unwrap();
        self.slots.extend(mids.iter().map(|mid| Mid::from(mid.as_str())));
        // Browsers start the DTLS handshake when they have the choice, but str0m would wait for it.
        let offer = SdpOffer::from_sdp_string(&sdp.replace("a=setup:actpass", "a=setup:passive")).unwrap();
        self.rtc.sdp_api().accept_offer(offer).unwrap().to_sdp_string()
    }

    /// Starts the camera, and a microphone with this audio level.
    pub(crate) fn publish(&mut self, now: Instant, level: i8) {
        self.publisher = Some(Publisher {
            level,
            next_audio: now,
            next_video: now,
            audio: 0,
            audio_sequence: 0,
            frame: 0,
            video_sequence: 0,
            number: 0,
            keyframe: true,
        });
    }

    /// Lets the camera retransmit more than str0m's default of 15 % of its bytes, as browsers do.
    pub(crate) fn lift_retransmission_limit(&mut self) {
        let mut api = self.rtc.direct_api();
        api.stream_tx_by_mid(self.camera, None).unwrap().set_rtx_cache(1_024, Duration::from_secs(3), None);
    }

    /// Makes the camera omit its next frames.
    pub(crate) fn skip_frames(&mut self, frames: u32) {
        let publisher = self.publisher.as_mut().unwrap();
        publisher.next_video += FRAME * frames;
        publisher.frame += u64::from(frames);
    }

    /// Makes the microphone omit its next packets, as Opus does during silence.
    pub(crate) fn skip_audio(&mut self, packets: u32) {
        let publisher = self.publisher.as_mut().unwrap();
        publisher.next_audio += AUDIO * packets;
        publisher.audio += u64::from(packets);
    }

    pub(crate) fn set_level(&mut self, level: i8) {
        self.publisher.as_mut().unwrap().level = level;
    }

    pub(crate) fn next_at(&self) -> Instant {
        let media = self.publisher.as_ref().filter(|_| self.connected);
        media.map_or(self.due, |media| self.due.min(media.next_audio).min(media.next_video))
    }

    pub(crate) fn handle_datagram(&mut self, now: Instant, source: SocketAddr, contents: &[u8]) {
        let contents = DatagramRecv::try_from(contents).unwrap();
        let receive = Receive { proto: Protocol::Udp, source, destination: self.address, contents };
        self.rtc.handle_input(Input::Receive(now, receive)).unwrap();
    }

    /// Runs the timers that are due, and returns the datagrams to send.
    pub(crate) fn run(&mut self, now: Instant) -> Vec<Transmit> {
        let mut out = Vec::new();
        self.produce(now);
        self.rtc.handle_input(Input::Timeout(now)).unwrap();
        loop {
            match self.rtc.poll_output().unwrap() {
                Output::Timeout(at) => {
                    self.due = at.max(now + Duration::from_micros(100));
                    return match &mut self.encoder {
                        Some(encoder) => encoder.send(self.connected, out),
                        None => out,
                    };
                }
                Output::Transmit(transmit) => out.push(transmit),
                Output::Event(event) => self.handle_rtc_event(now, event),
            }
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "str0m may add events; the others are not used here")]
    fn handle_rtc_event(&mut self, now: Instant, event: Event) {
        match event {
            Event::Connected => self.connected = true,
            Event::RtpPacket(packet) => self.receive(now, &packet),
            Event::KeyframeRequest(request) if request.mid != self.camera && self.alternative.is_some() => {
                self.alternative.as_mut().unwrap().needs_keyframe = true;
            }
            Event::KeyframeRequest(request) => {
                self.simulcast.iter_mut().for_each(|camera| camera.request_keyframe(request.rid));
                self.keyframe_requests += 1;
                if let Some(publisher) = self.publisher.as_mut().filter(|_| self.encoder.is_none()) {
                    publisher.keyframe = true;
                }
            }
            Event::EgressBitrateEstimate(BweKind::Remb { estimate, .. }) => self.cap = Some(estimate.as_u64()),
            Event::RawPacket(packet) => {
                if let Some(encoder) = &mut self.encoder {
                    encoder.handle_packet(&packet);
                }
            }
            Event::SenderFeedback(feedback) => {
                self.reports.push((now, feedback.mid, feedback.sender_info.rtp_time.numer()));
            }
            Event::ChannelData(data) => self.handle_message(now, &data),
            Event::ChannelClose(id) => self.close_channel(id),
            _ => {}
        }
    }

    fn receive(&mut self, now: Instant, packet: &RtpPacket) {
        // An empty payload only initialises a slot.
        if packet.payload.is_empty() {
            return;
        }
        let mid = self.rtc.direct_api().stream_rx(&packet.header.ssrc).unwrap().mid();
        let audio = self.rtc.media(mid).unwrap().kind() == MediaKind::Audio;
        let tag_at = if audio { 1 } else { 16 };
        if audio && self.nacks_audio {
            self.rtc.direct_api().stream_rx(&packet.header.ssrc).unwrap().suppress_nack(false);
        }
        let frames = match self.red.as_mut().filter(|_| audio) {
            Some(red) => red.unpack(packet),
            None => vec![(packet.time.numer(), &*packet.payload)],
        };
        // RFC 6716 §3.2.4. Each frame keeps the byte before it in place of a header.
        let frames = frames.into_iter().flat_map(|(timestamp, payload)| match *payload {
            [0xfa, length, ..] if audio => {
                vec![(timestamp, &payload[1..]), (timestamp + 960, &payload[1 + usize::from(length)..])]
            }
            _ => vec![(timestamp, payload)],
        });
        let is_av1 = *packet.header.payload_type == AV1;
        for (timestamp, payload) in frames {
            let number = payload[tag_at + 1..tag_at + 5].try_into().map(u32::from_be_bytes).unwrap();
            let (sequence, from) = (*packet.seq_no, payload[tag_at]);
            let (bytes, marker) = (payload.len(), packet.header.marker);
            let starts_keyframe = matches!(payload, [0x90, _, _, _, _, _, 0, ..]);
            self.received.push(Received {
                at: now,
                mid,
                audio,
                is_av1,
                sequence,
                timestamp,
                from,
                number,
                bytes,
                marker,
                starts_keyframe,
            });
        }
    }

    fn pt(&self, mid: Mid) -> Pt {
        let remote = self.rtc.media(mid).unwrap().remote_pts();
        let config = self.rtc.codec_config();
        config.find(|params| remote.contains(&params.pt())).unwrap().pt()
    }

    fn produce(&mut self, now: Instant) {
        let Some(mut publisher) = self.publisher.take() else { return };
        while self.connected && publisher.next_audio <= now {
            self.write_audio(now, &mut publisher);
            publisher.next_audio += AUDIO;
        }
        while self.connected && publisher.next_video <= now {
            self.write_video(now, &mut publisher);
            publisher.next_video += FRAME;
        }
        self.publisher = Some(publisher);
    }

    fn write(&mut self, mid: Mid, write: RtpWrite, bytes: usize) {
        self.published_bytes += bytes;
        self.packets_sent += 1;
        self.rtc.direct_api().stream_tx_by_mid(mid, None).unwrap().write_rtp(write);
    }

    fn write_audio(&mut self, now: Instant, publisher: &mut Publisher) {
        let mut payload = vec![0xf8, self.tag];
        payload.extend(publisher.number.to_be_bytes());
        payload.resize(80, 0);
        publisher.number += 1;
        let time = u32::try_from(publisher.audio * 960 % (1 << 32)).unwrap();
        let extensions = ExtensionValues {
            audio_level: Some(publisher.level),
            voice_activity: Some(publisher.level > -60),
            ..ExtensionValues::default()
        };
        let mut pt = self.pt(self.microphone);
        if let Some(red) = &mut self.red {
            (pt, payload) = red.pack(pt, payload);
        }
        let write = RtpWrite::new(pt, publisher.audio_sequence.into(), time, now, payload).ext_vals(extensions);
        publisher.audio += 1;
        publisher.audio_sequence += 1;
        self.write(self.microphone, write, 80 + 12 + 12);
    }

    fn write_video(&mut self, now: Instant, publisher: &mut Publisher) {
        let time = u32::try_from(publisher.frame * 3_000 % (1 << 32)).unwrap();
        if self.write_simulcast(now, time, &mut publisher.number)
            || !self.write_alternative(now, time, &mut publisher.number)
        {
            publisher.frame += 1;
            return;
        }
        // A publishing application sends a keyframe every two seconds, whatever is requested.
        let keyframe =
            std::mem::take(&mut publisher.keyframe) || self.encoder.is_some() && publisher.frame.is_multiple_of(60);
        self.keyframes_sent += usize::from(keyframe);
        let [high, low] = u16::try_from(publisher.frame % 0x8000).unwrap().to_be_bytes();
        let packets = VIDEO_PACKETS + std::mem::take(&mut self.extra_packets);
        for packet in 0..packets {
            let start = if packet == 0 { 0x90 } else { 0x80 };
            let mut payload = vec![start, 0xe0, 0x80 | high, low, low, 0x20, u8::from(!keyframe), 0, 0];
            // RFC 6386 §9.1. Only video with a known size gets a bitrate limit.
            payload.extend(if self.alternative.is_some() {
                [0x9d, 0x01, 0x2a, 0x00, 0x05, 0xd0, 0x02]
            } else {
                [0; 7]
            });
            payload.push(self.tag);
            payload.extend(publisher.number.to_be_bytes());
            payload.resize(VIDEO_PAYLOAD, 0);
            publisher.number += 1;
            let sequence = publisher.video_sequence.into();
            let write = RtpWrite::new(self.pt(self.camera), sequence, time, now, payload)
                .marker(packet + 1 == packets)
                .nackable(true);
            publisher.video_sequence += 1;
            self.write(self.camera, write, VIDEO_PAYLOAD + 12 + 8);
        }
        publisher.frame += 1;
    }

    /// Requests a keyframe for a slot, as after packet loss.
    pub(crate) fn request_keyframe(&mut self, mid: Mid) {
        let mut api = self.rtc.direct_api();
        api.stream_rx_by_mid(mid, None).unwrap().request_keyframe(KeyframeRequestKind::Pli);
    }

    /// Publishes this many video frames in one burst.
    pub(crate) fn flood(&mut self, now: Instant, pictures: usize) {
        let mut publisher = self.publisher.take().unwrap();
        (0..pictures).for_each(|_| self.write_video(now, &mut publisher));
        self.publisher = Some(publisher);
    }

    /// The numbers of another client's packets that did not arrive.
    pub(crate) fn missing(&self, tag: Tag, numbers: Range<u32>) -> Vec<u32> {
        let received: BTreeSet<u32> =
            self.received.iter().filter(|packet| packet.from == tag).map(|packet| packet.number).collect();
        numbers.filter(|number| !received.contains(number)).collect()
    }

    /// The packets received from another client.
    pub(crate) fn from(&self, tag: Tag, audio: bool) -> Vec<Received> {
        self.received.iter().filter(|packet| packet.from == tag && packet.audio == audio).copied().collect()
    }

    pub(crate) fn slot_changes(&self) -> impl Iterator<Item = &SlotChange> {
        self.events.iter().flat_map(|(_, event)| match event {
            SessionEvent::Slots(changes) => changes.as_slice(),
            SessionEvent::Answer { .. }
            | SessionEvent::Control(_)
            | SessionEvent::Connected
            | SessionEvent::Silent
            | SessionEvent::Switching(_)
            | SessionEvent::Layers { .. }
            | SessionEvent::Paused(_)
            | SessionEvent::Busy(_)
            | SessionEvent::Pool { .. }
            | SessionEvent::Speakers(_)
            | SessionEvent::Unsupported(_)
            | SessionEvent::Closed(_) => &[],
        })
    }

    /// The track in a slot, according to the last event.
    pub(crate) fn shown_in(&self, mid: Mid) -> Option<SlotSource> {
        let name = mid.to_string();
        self.slot_changes().filter(|change| change.mid == name).last().and_then(|change| change.shows)
    }
}
