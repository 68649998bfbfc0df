//! The media of a synthetic camera and microphone: 30 frames per second with six packets each, and audio every 20 ms.

use std::time::{Duration, Instant};

const FRAME_INTERVAL: Duration = Duration::from_micros(33_333);
const AUDIO_INTERVAL: Duration = Duration::from_millis(20);
/// Six packets of this size, 30 times per second, add up to 1.6 Mbit/s.
const VIDEO_PACKET_BYTES: usize = 1_100;
const PACKETS_PER_FRAME: u64 = 6;
const AUDIO_PACKET_BYTES: usize = 80;
/// The RTP ticks of a video frame (RFC 7741 §4.1) and of 20 ms of audio (RFC 7587 §4.1).
const FRAME_TICKS: u64 = 3_000;
const AUDIO_TICKS: u64 = 960;

/// A packet to publish.
#[derive(Debug)]
pub(crate) struct MediaPacket {
    pub(crate) video: bool,
    pub(crate) sequence: u64,
    pub(crate) timestamp: u64,
    pub(crate) marker: bool,
    /// Whether it is the first packet of a keyframe; always true for audio.
    pub(crate) keyframe: bool,
    pub(crate) payload: Vec<u8>,
}

/// A microphone, with or without a camera.
#[derive(Debug)]
pub(crate) struct Feed {
    next_sound: Instant,
    next_frame: Option<Instant>,
    sounds: u64,
    frames: u64,
    pub(crate) packets_per_frame: u64,
    wants_keyframe: bool,
}

impl Feed {
    /// Starts at `now`.
    pub(crate) fn new(now: Instant, video: bool) -> Self {
        Self {
            next_sound: now,
            next_frame: video.then_some(now),
            sounds: 0,
            frames: 0,
            packets_per_frame: PACKETS_PER_FRAME,
            wants_keyframe: true,
        }
    }

    /// Makes the next frame a keyframe.
    pub(crate) const fn request_keyframe(&mut self) {
        self.wants_keyframe = true;
    }

    /// When the next packets are due.
    pub(crate) fn next_at(&self) -> Instant {
        self.next_frame.map_or(self.next_sound, |frame| frame.min(self.next_sound))
    }

    /// All packets that are due at `now`.
    pub(crate) fn take_due(&mut self, now: Instant) -> Vec<MediaPacket> {
        let mut media_packets = Vec::new();
        while self.next_sound <= now {
            media_packets.push(self.audio());
            self.next_sound += AUDIO_INTERVAL;
        }
        while let Some(due) = self.next_frame.filter(|due| *due <= now) {
            self.frame(&mut media_packets);
            self.next_frame = Some(due + FRAME_INTERVAL);
        }
        media_packets
    }

    fn audio(&mut self) -> MediaPacket {
        let sequence = self.sounds;
        self.sounds += 1;
        // The TOC byte of one 20 ms frame (RFC 6716 §3.1).
        let mut payload = vec![0xf8];
        payload.resize(AUDIO_PACKET_BYTES, 0);
        let timestamp = sequence * AUDIO_TICKS;
        MediaPacket { video: false, sequence, timestamp, marker: false, keyframe: true, payload }
    }

    fn frame(&mut self, media_packets: &mut Vec<MediaPacket>) {
        let keyframe = std::mem::take(&mut self.wants_keyframe);
        let [.., high, low] = (self.frames % 0x8000).to_be_bytes();
        for number in 0..self.packets_per_frame {
            let first = number == 0;
            // RFC 7741 §4.2: extended, start of a partition in the first packet; then picture id, TL0PICIDX and TID.
            let start = if first { 0x90 } else { 0x80 };
            let mut payload = vec![start, 0xe0, 0x80 | high, low, low, 0x20, u8::from(!keyframe)];
            payload.resize(VIDEO_PACKET_BYTES, 0);
            media_packets.push(MediaPacket {
                video: true,
                sequence: self.frames * self.packets_per_frame + number,
                timestamp: self.frames * FRAME_TICKS,
                marker: number + 1 == self.packets_per_frame,
                keyframe: keyframe && first,
                payload,
            });
        }
        self.frames += 1;
    }
}
