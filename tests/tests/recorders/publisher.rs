//! A publisher whose clocks drift, and a network that loses and reorders packets.
//!
//! The camera is timed by the publisher's clock, which is fast by 100 ppm, and the microphone by its own, which is slow by 300 ppm.
//! Sender reports relate both to the publisher's clock.

use std::collections::BTreeMap;
use std::time::{Duration, Instant, SystemTime};

use anyhow::Result;
use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::picture;
use plenary_codec::temporal::Temporal;
use plenary_directory::model::Source;
use plenary_media::capture::{CaptureClock, Origin};
use plenary_recorder::Depacketizer;
use plenary_recording::Frame;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::decoders::format::{Format, FrameNumber};
use crate::decoders::video::{Encoding, FRAME_RATE};
use crate::recorders::Schedule;

/// How many frames are sent in one layer: a multiple of all keyframe intervals.
const LAYER_FRAMES: u32 = 80 * FRAME_RATE;

/// The speeds of the publisher's clock and its microphone's clock, in parts per million of real time.
const PUBLISHER_PPM: u64 = 1_000_100;
const MICROPHONE_PPM: u64 = 999_700;

/// The minimum packet delay, and the maximum jitter.
const MIN_DELAY: Duration = Duration::from_millis(10);
const JITTER_MICROS: u64 = 15_000;
const RETRANSMITTED_MICROS: u64 = 150_000;

/// The layer in which a frame is sent.
pub(crate) fn layer_at(number: u32) -> usize {
    [0, 2, 1][(number / LAYER_FRAMES) as usize % 3]
}

/// The capture time of an audio frame in milliseconds; `None` for video.
pub(crate) fn captured_at(frame: &Frame) -> Option<u64> {
    let captured = frame.data.last_chunk().filter(|_| frame.codec.is_audio())?;
    Some(u32::from_be_bytes(*captured).into())
}

pub(crate) struct Publisher<'a> {
    format: &'a Format,
    encodings: &'a [Encoding],
    schedule: &'a Schedule,
    /// Packets of a tone.
    tone: Vec<Vec<u8>>,
    begin: Instant,
    clock: CaptureClock,
    random: StdRng,
    /// The next video frame and the next audio packet to send.
    frame: u32,
    sound: u64,
    /// The next sequence numbers of video and audio.
    sequences: [u64; 2],
    /// The packets in transit, by arrival time.
    in_transit: BTreeMap<(Duration, u64), (Origin, Packet)>,
}

impl<'a> Publisher<'a> {
    pub(crate) fn new(format: &'a Format, encodings: &'a [Encoding], schedule: &'a Schedule) -> Result<Self> {
        let begin = plenary_tests::now();
        Ok(Self {
            format,
            encodings,
            schedule,
            tone: plenary_tests::opus_packets(include_bytes!("../../browser/clips/tone.opus").to_vec())?,
            begin,
            clock: CaptureClock::new(begin),
            random: StdRng::seed_from_u64(24),
            frame: 0,
            sound: 0,
            sequences: [65_000, 7],
            in_transit: BTreeMap::new(),
        })
    }

    /// When the recording starts.
    pub(crate) const fn begin(&self) -> Instant {
        self.begin
    }

    /// The frames of each layer, as a container stores them.
    pub(crate) fn frames(&self) -> Result<Vec<Vec<Vec<u8>>>> {
        let frames = |encoding: &Encoding| {
            let (mut depacketizer, mut frames, mut sequence) = (Depacketizer::new(self.begin), Vec::new(), 0);
            for number in 0..u32::try_from(encoding.frames.len())? {
                for packet in self.packets(encoding, number, u64::from(number) * 6_000)? {
                    frames.extend(depacketizer.push(&Packet { sequence, ..packet }));
                    sequence += 1;
                }
            }
            Ok(frames.into_iter().map(|frame| frame.data).collect())
        };
        self.encodings.iter().map(frames).collect()
    }

    /// The next packet that arrives, and when; `None` at the end.
    pub(crate) fn poll_packet(&mut self) -> Result<Option<(Instant, Packet)>> {
        let end = Duration::from_secs(self.schedule.duration.into());
        loop {
            let next = Duration::from_secs(self.frame.into()) / FRAME_RATE;
            if let Some(first) = self.in_transit.first_entry()
                && (first.key().0 <= next || next >= end)
            {
                let ((arrival, _), (origin, mut packet)) = first.remove_entry();
                let now = self.begin + arrival;
                packet.capture = self.clock.handle_packet(now, origin, packet.rtp_time, packet.codec.clock_rate());
                return Ok(Some((now, packet)));
            }
            if next >= end {
                return Ok(None);
            }
            self.send(next)?;
        }
    }

    /// Sends the media captured up to the next video frame.
    fn send(&mut self, now: Duration) -> Result<()> {
        let second = u32::try_from(now.as_secs())?;
        if self.frame.is_multiple_of(FRAME_RATE) {
            self.report(now);
        }
        if !self.schedule.muted_camera.contains(&second) {
            self.send_frame(now)?;
        }
        self.frame += 1;
        loop {
            let captured = Duration::from_micros(self.sound * 20_000 * 1_000_000 / MICROPHONE_PPM);
            if captured > now {
                break;
            }
            if !self.schedule.muted_microphone.contains(&second) {
                self.send_sound(captured)?;
            }
            self.sound += 1;
        }
        Ok(())
    }

    /// Sends reports, which relate the RTP timestamps of both sources to the publisher's clock.
    fn report(&mut self, now: Duration) {
        let ntp = SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000) + publisher_time(now);
        let layer = layer_at(self.frame);
        let sound = micros(now) * MICROPHONE_PPM / 1_000_000 * 48 / 1_000;
        let at = self.begin + now + MIN_DELAY;
        self.clock.handle_sender_report(at, camera(layer), ntp, wire(picture_time(layer, now)));
        self.clock.handle_sender_report(at, (Source::Microphone, 0), ntp, wire(sound));
    }

    fn send_frame(&mut self, now: Duration) -> Result<()> {
        let layer = layer_at(self.frame);
        for packet in self.packets(&self.encodings[layer], self.frame, picture_time(layer, now))? {
            self.transmit(now, camera(layer), packet);
        }
        Ok(())
    }

    /// The packets of a frame.
    fn packets(&self, encoding: &Encoding, number: u32, rtp_time: u64) -> Result<Vec<Packet>> {
        let codec = self.format.codec;
        let payloads =
            (self.format.cut)(&encoding.frames[number as usize % encoding.frames.len()], FrameNumber(number))?;
        let last = payloads.len() - 1;
        let mut temporal = Temporal::default();
        let packet = |(at, payload): (usize, Vec<u8>)| {
            temporal = picture::temporal(codec, &payload).unwrap_or(temporal);
            let keyframe = picture::starts_keyframe(codec, &payload);
            Packet { marker: at == last, keyframe, temporal, ..self.packet(codec, rtp_time, payload) }
        };
        Ok(payloads.into_iter().enumerate().map(packet).collect())
    }

    fn send_sound(&mut self, captured: Duration) -> Result<()> {
        // RFC 6716 §3.2.5: send the tone as one frame plus padding, and put the capture time in the padding.
        let tone = &self.tone[usize::try_from(self.sound)? % self.tone.len()];
        let time = u32::try_from(captured.as_millis())?.to_be_bytes();
        let payload = [&[tone[0] | 3, 0x41, 4], &tone[1..], &time].concat();
        let packet = Packet { audio_level: Some(20), ..self.packet(Codec::Opus, self.sound * 960, payload) };
        self.transmit(captured, (Source::Microphone, 0), packet);
        Ok(())
    }

    fn packet(&self, codec: Codec, rtp_time: u64, payload: Vec<u8>) -> Packet {
        Packet {
            sequence: 0,
            rtp_time,
            capture: self.begin,
            origin_capture: 0,
            lag: Lag::NONE,
            marker: false,
            codec,
            keyframe: true,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: None,
            voice: None,
            payload: payload.into(),
        }
    }

    /// Numbers a packet as a tap does. Some packets are lost, and some are late since they were retransmitted.
    fn transmit(&mut self, now: Duration, origin: Origin, packet: Packet) {
        let sequence = &mut self.sequences[usize::from(packet.codec.is_audio())];
        *sequence += 1;
        let packet = Packet { sequence: *sequence, ..packet };
        let is_bad = self.schedule.bad_network.contains(&u32::try_from(now.as_secs()).unwrap_or(0));
        if self.random.random_bool(if is_bad { 0.02 } else { 0.000_2 }) {
            return;
        }
        let later = if self.random.random_bool(0.02) { RETRANSMITTED_MICROS } else { JITTER_MICROS };
        let arrival = now + MIN_DELAY + Duration::from_micros(self.random.random_range(0..later));
        self.in_transit.insert((arrival, self.sequences.iter().sum()), (origin, packet));
    }
}

const fn camera(layer: usize) -> Origin {
    (Source::Camera, layer.to_le_bytes()[0])
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).expect("far less than a century")
}

/// The publisher's clock.
fn publisher_time(now: Duration) -> Duration {
    Duration::from_micros(micros(now) * PUBLISHER_PPM / 1_000_000)
}

/// The RTP timestamp of a video frame. Each layer has a different offset.
fn picture_time(layer: usize, now: Duration) -> u64 {
    (layer as u64 + 1) * 4_000_000_000 + micros(publisher_time(now)) * 90 / 1_000
}

/// The bits of a timestamp that are sent.
fn wire(timestamp: u64) -> u32 {
    let [.., a, b, c, d] = timestamp.to_be_bytes();
    u32::from_be_bytes([a, b, c, d])
}
