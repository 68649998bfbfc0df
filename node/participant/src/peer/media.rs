//! The media part of a peer: sends synthetic frames, receives RTP, and handles the events of str0m.

use std::time::{Duration, Instant};

use plenary_protocol::SourceName;
use str0m::bwe::BweKind;
use str0m::media::{KeyframeRequest, KeyframeRequestKind, Mid, SenderFeedback};
use str0m::rtp::{ExtensionValues, RtpPacket, RtpWrite, Ssrc};
use str0m::{Event, IceConnectionState};

use super::streams::Stream;
use super::{Peer, codecs, streams};
use crate::receiver::Arrival;
use crate::report::{Published, SenderReport, SlotKind, Stall};
use crate::source::{Layers, Source, Speech};

/// The length of the authentication tag of an SRTP packet: AES-GCM (RFC 7714 §12), which both sides prefer.
const SRTP_TAG: u64 = 16;

/// Start times are spread over this many microseconds, so that many participants do not all send at once.
const START_SPREAD_MICROS: u64 = 33_000;

/// A stall is reported when the time between two video frames exceeds the frame interval by this factor, which means
/// that a frame is missing.
const STALL_FACTOR: f64 = 1.8;

/// The maximum number of stalls in the report.
const MAX_STALLS: usize = 512;

/// An m-line on which the peer publishes a source.
#[derive(Debug)]
pub(super) struct Publication {
    pub(super) name: SourceName,
    pub(super) mid: Mid,
    pub(super) published: Published,
    streams: Vec<Stream>,
    source: Option<Source>,
    /// Whether sending has stopped for good. The source is kept for a session that continues this one.
    stopped: bool,
    /// Whether sending has yet to start, because the previous session still uses the source.
    pub(super) awaits_source: bool,
    /// When the last frame was sent; `None` after an intended pause.
    sent: Option<Instant>,
}

impl Publication {
    pub(super) fn new(name: SourceName, mid: Mid, active: bool) -> Self {
        let published = Published { active, ..Published::default() };
        Self {
            name,
            mid,
            published,
            streams: Vec::new(),
            source: None,
            stopped: false,
            awaits_source: false,
            sent: None,
        }
    }

    /// When the next frame is captured; `None` when nothing is sent.
    pub(super) fn due(&self) -> Option<Instant> {
        if !self.published.active || self.published.muted || self.awaits_source {
            return None;
        }
        self.source.as_ref().filter(|_| !self.streams.is_empty() && !self.stopped).map(Source::due)
    }

    pub(super) const fn stop(&mut self) {
        self.stopped = true;
    }

    /// Continues the frames of the same source in a previous session.
    pub(super) fn continue_from(&mut self, old: &mut Self) {
        self.awaits_source = false;
        if let Some(mut source) = old.source.take() {
            source.request_keyframe(None);
            // A REMB applies to one connection.
            source.cap(u32::MAX);
            self.source = Some(source);
            (self.published.active, self.published.muted) = (old.published.active, old.published.muted);
        }
    }

    pub(super) fn set_active(&mut self, active: bool) {
        self.resume_with_keyframe(active && !self.published.active);
        self.published.active = active;
    }

    pub(super) fn set_muted(&mut self, muted: bool) {
        self.resume_with_keyframe(!muted && self.published.muted);
        self.published.muted = muted;
    }

    fn resume_with_keyframe(&mut self, resumes: bool) {
        if let Some(source) = self.source.as_mut().filter(|_| resumes) {
            source.request_keyframe(None);
            self.sent = None;
        }
    }

    /// Records that frames are sent at `now`. If frames were missing before, returns when the previous one was sent.
    fn note_sent(&mut self, now: Instant) -> Option<Instant> {
        let before = self.sent.replace(now)?;
        let interval = self.source.as_ref()?.picture_interval()?;
        (now.duration_since(before) > interval.mul_f64(STALL_FACTOR)).then_some(before)
    }
}

impl Peer {
    #[expect(clippy::wildcard_enum_match_arm, reason = "str0m may add events; the others are not used here")]
    pub(super) fn handle_event(&mut self, event: Event) {
        match event {
            Event::Connected => self.handle_connected(),
            Event::IceConnectionStateChange(IceConnectionState::Disconnected) => self.lose_media("ICE lost the node"),
            Event::Closed => self.lose_media("the node closed the media connection"),
            Event::RtpPacket(packet) => self.handle_rtp(&packet),
            Event::KeyframeRequest(request) => self.handle_keyframe_request(request),
            Event::EgressBitrateEstimate(BweKind::Remb { estimate, .. }) => self.handle_remb(estimate.as_u64()),
            Event::SenderFeedback(feedback) => self.handle_sender_report(&feedback),
            _ => {}
        }
    }

    /// Starts all sources at the same time, so that they share a capture clock.
    fn handle_connected(&mut self) {
        self.report.connected = true;
        let now = self.elapsed();
        self.report.times.connected.get_or_insert(now);
        self.connected_at.get_or_insert(self.now);
        let options = &self.options;
        let start = self.now + Duration::from_micros(options.publisher.wrapping_mul(7_919) % START_SPREAD_MICROS);
        for publication in &mut self.publications {
            let mut video = options.video;
            publication.streams =
                streams::find(&mut self.rtc, publication.mid, options.publisher, publication.name, video);
            publication.published.layers = u8::try_from(publication.streams.len()).expect("at most three");
            if publication.streams.iter().all(|stream| stream.rid.is_none()) {
                video.layers = Layers::One;
            }
            let (epoch, speech, clip) = (options.epoch, options.speech, options.clip.clone());
            publication.source =
                Some(Source::new(options.publisher, publication.name, epoch, start, video, speech, clip));
        }
    }

    /// Sends all frames that are due.
    pub(super) fn send_frames(&mut self) {
        let Self { publications, rtc, now, report, options, .. } = self;
        for publication in
            publications.iter_mut().filter(|publication| publication.due().is_some_and(|due| due <= *now))
        {
            let Publication { published, streams, source: Some(source), .. } = publication else { continue };
            let mut direct = rtc.direct_api();
            while source.capture(*now, |piece| {
                let sends = |stream: &&mut Stream| stream.layer == piece.layer && !stream.paused;
                let Some(stream) = streams.iter_mut().find(sends) else { return };
                let Some(out) = direct.stream_tx(&stream.ssrc) else { return };
                published.payload_bytes += piece.payload.len() as u64;
                let levels = ExtensionValues {
                    audio_level: piece.level.map(|(level, _)| level),
                    voice_activity: piece.level.map(|(_, voice)| voice),
                    ..ExtensionValues::default()
                };
                let write =
                    RtpWrite::new(stream.pt, stream.sequence.into(), piece.rtp_time, piece.captured, piece.payload)
                        .marker(piece.marker)
                        .nackable(stream.rtx.is_some())
                        .ext_vals(levels);
                out.write_rtp(write);
                stream.sequence += 1;
            }) {
                published.frames += 1;
            }
            if let Some(before) = publication.note_sent(*now) {
                if report.stalls.len() == MAX_STALLS {
                    report.stalls.remove(0);
                }
                report.stalls.push(Stall { from: options.epoch.unix(before), to: options.epoch.unix(*now) });
            }
        }
    }

    /// Sends exactly these layers of a source, limited to these bitrates.
    pub(super) fn send_layers(&mut self, source: SourceName, rids: &[String], bitrates: &[u32]) {
        let Some(publication) = self.publications.iter_mut().find(|publication| publication.name == source) else {
            return;
        };
        for stream in &mut publication.streams {
            let at = stream.rid.map_or(Some(0), |rid| rids.iter().position(|wanted| *wanted == *rid));
            let wanted = stream.rid.is_none() || at.is_some();
            if let Some(source) = publication.source.as_mut().filter(|_| wanted) {
                if stream.paused {
                    source.request_keyframe(Some(stream.layer));
                }
                source.limit(stream.layer, at.and_then(|at| bitrates.get(at)).copied().filter(|most| *most > 0));
            }
            stream.paused = !wanted;
        }
        publication.published.layers =
            u8::try_from(publication.streams.iter().filter(|stream| !stream.paused).count()).expect("at most three");
    }

    pub(super) fn set_speech(&mut self, speech: Speech) {
        self.options.speech = speech;
        for source in self.publications.iter_mut().filter_map(|publication| publication.source.as_mut()) {
            source.set_speech(speech);
        }
    }

    /// Counts an outgoing datagram, and RTP by its stream.
    pub(super) fn count_transmit(&mut self, contents: &[u8]) {
        let length = contents.len() as u64;
        self.report.network.sent += 1;
        self.report.network.sent_bytes += length;
        let Some(ssrc) = rtp_ssrc(contents) else { return };
        for publication in &mut self.publications {
            let Publication { published, streams, .. } = publication;
            if streams.iter().any(|stream| stream.ssrc == ssrc) {
                published.packets += 1;
                published.rtp_bytes += length.saturating_sub(SRTP_TAG);
            } else if streams.iter().any(|stream| stream.rtx == Some(ssrc)) {
                published.repeated_packets += 1;
            }
        }
    }

    fn handle_rtp(&mut self, packet: &RtpPacket) {
        let Some(at) = self.receiver_of(packet.header.ssrc) else { return };
        let extensions = &packet.header.ext_vals;
        let arrival = Arrival {
            sequence: *packet.seq_no,
            rtp_time: packet.header.timestamp,
            level: extensions.audio_level.zip(extensions.voice_activity),
            codec: codecs::of(self.rtc.codec_config(), packet.header.payload_type),
            payload: &packet.payload,
        };
        let receiver = &mut self.receivers[at];
        let had_frames = receiver.has_frames();
        receiver.handle_packet(self.now, arrival);
        if receiver.poll_keyframe(self.now)
            && let Some(stream) = self.rtc.direct_api().stream_rx(&packet.header.ssrc)
        {
            stream.request_keyframe(KeyframeRequestKind::Pli);
        }
        if !had_frames && receiver.has_frames() {
            let elapsed = self.now.saturating_duration_since(self.start);
            let first = match receiver.kind() {
                SlotKind::Audio => &mut self.report.times.first_audio,
                SlotKind::Video => &mut self.report.times.first_video,
            };
            first.get_or_insert(elapsed);
        }
    }

    /// The receiver that a stream belongs to. It is looked up once per stream.
    fn receiver_of(&mut self, ssrc: Ssrc) -> Option<usize> {
        let Self { streams, rtc, receivers, .. } = self;
        *streams.entry(ssrc).or_insert_with(|| {
            let mid = rtc.direct_api().stream_rx(&ssrc)?.mid().to_string();
            receivers.iter().position(|receiver| receiver.mid() == mid)
        })
    }

    fn handle_keyframe_request(&mut self, request: KeyframeRequest) {
        if let Some(publication) = self.publications.iter_mut().find(|publication| publication.mid == request.mid) {
            publication.published.keyframe_requests += 1;
            let asked = publication.streams.iter().find(|stream| stream.rid.is_some() && stream.rid == request.rid);
            if let Some(source) = &mut publication.source {
                source.request_keyframe(asked.map(|stream| stream.layer));
            }
        }
    }

    /// The videos that are being sent share the bitrate.
    fn handle_remb(&mut self, bits: u64) {
        let is_sent_video = |one: &&Publication| {
            one.due().is_some() && one.source.as_ref().is_some_and(|source| source.picture_interval().is_some())
        };
        let videos = self.publications.iter().filter(is_sent_video).count().max(1);
        let share = u32::try_from(bits / videos as u64).unwrap_or(u32::MAX);
        self.publications.iter_mut().filter_map(|one| one.source.as_mut()).for_each(|source| source.cap(share));
    }

    fn handle_sender_report(&mut self, feedback: &SenderFeedback) {
        let mid = feedback.mid.to_string();
        let info = &feedback.sender_info;
        let ntp = info.ntp_time.duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        let rtp = info.rtp_time.numer() & u64::from(u32::MAX);
        let report = SenderReport { ntp, rtp: u32::try_from(rtp).expect("masked") };
        if let Some(receiver) = self.receivers.iter_mut().find(|receiver| receiver.mid() == mid) {
            receiver.handle_sender_report(report);
        }
    }
}

/// The SSRC of a datagram if it is RTP. RFC 7983 §7 distinguishes it from STUN and DTLS, and RFC 5761 §4 from RTCP.
fn rtp_ssrc(contents: &[u8]) -> Option<Ssrc> {
    let header = contents.get(..12)?;
    let rtcp = (64..96).contains(&(header[1] & 0x7F));
    if !(128..192).contains(&header[0]) || rtcp {
        return None;
    }
    Some(u32::from_be_bytes([header[8], header[9], header[10], header[11]]).into())
}
