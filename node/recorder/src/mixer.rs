//! Decodes and mixes the audio of a live stream. Positions and lengths are in samples per channel, at 48 kHz.

use std::collections::BTreeMap;
use std::time::Instant;

use opus_pure::OpusDecoder;
use plenary_codec::packet::Packet;

const PER_MS: usize = 48;
const CHANNELS: usize = 2;

/// RFC 6716 §3.2.
const LONGEST_PACKET: usize = 120 * PER_MS;

/// Packets follow each other by their RTP timestamps, until they are this far from their capture time.
const TOLERANCE: usize = 40 * PER_MS;

/// Gaps up to this length are concealed, in steps of [`CONCEALED_STEP`]. Longer ones stay silent.
const LONGEST_CONCEALED: usize = 60 * PER_MS;
const CONCEALED_STEP: usize = 20 * PER_MS;

/// Packets are decoded this early, so that the gap before one is concealed before it is played.
const LOOKAHEAD: usize = LONGEST_CONCEALED + TOLERANCE;

/// Only the loudest tracks are decoded, so that open microphones cost neither CPU time nor clarity.
const MIXED_MAX: usize = 8;

/// The packets that a track may queue: ten seconds of the shortest usual ones.
const WAITING_MAX: usize = 1_000;

/// The time constant of a track's power.
const SMOOTHING: f32 = 300.0 * PER_MS as f32;

/// Mixes Opus tracks, which `K` identifies, to stereo. The caller mixes some time after the capture, and that delay is
/// the jitter buffer.
pub struct Mixer<K> {
    start: Instant,
    tracks: BTreeMap<K, Track>,
    output: Output,
}

/// The part of the mix that has not been taken yet.
#[derive(Default)]
struct Output {
    position: usize,
    samples: Vec<f32>,
}

#[derive(Default)]
struct Track {
    decoder: Option<OpusDecoder>,
    /// By sequence number, with the position of their capture.
    waiting: BTreeMap<u64, (usize, Packet)>,
    /// Packets before this sequence number come too late.
    next: u64,
    /// The RTP timestamp and the position at which the last packet ended.
    end: Option<(u64, usize)>,
    /// Delays a track whose packets all arrive late, as on a congested uplink. It would otherwise be silent.
    lag: usize,
    power: f32,
}

impl<K: Ord> Mixer<K> {
    /// The mix begins at `start`, on the clock of [`Packet::capture`].
    #[must_use]
    pub fn new(start: Instant) -> Self {
        Self { start, tracks: BTreeMap::new(), output: Output::default() }
    }

    pub fn push(&mut self, key: K, packet: Packet) {
        let since = packet.capture.saturating_duration_since(self.start);
        let Ok(at) = usize::try_from(since.as_micros() * PER_MS as u128 / 1_000) else { return };
        let track = self.tracks.entry(key).or_default();
        if packet.payload.is_empty() || packet.sequence < track.next || track.waiting.len() >= WAITING_MAX {
            return;
        }
        if at > self.output.position + LOOKAHEAD {
            track.lag = 0;
        } else if at + track.lag < self.output.position && track.waiting.is_empty() {
            track.lag = self.output.position + LOOKAHEAD - at;
        }
        track.waiting.insert(packet.sequence, (at, packet));
    }

    /// Forgets the other tracks, and their queued packets.
    pub fn retain(&mut self, is_kept: impl Fn(&K) -> bool) {
        self.tracks.retain(|key, _| is_kept(key));
    }

    /// The recent mean square of a track's samples.
    pub fn power(&self, key: &K) -> f32 {
        self.tracks.get(key).map_or(0.0, |track| track.power)
    }

    /// The next interleaved samples. Their sum can exceed 1, so they need a limiter.
    pub fn mix(&mut self, length: usize) -> Vec<f32> {
        let until = self.output.position + length + LOOKAHEAD;
        let mut tracks: Vec<&mut Track> = self.tracks.values_mut().collect();
        tracks.sort_by_cached_key(|track| track.reported_level());
        for (rank, track) in tracks.into_iter().enumerate() {
            track.power *= (-(length as f32) / SMOOTHING).exp();
            while let Some(entry) = track.waiting.first_entry().filter(|entry| entry.get().0 + track.lag < until) {
                let (at, packet) = entry.remove();
                track.next = packet.sequence + 1;
                if rank < MIXED_MAX {
                    track.play(at + track.lag, &packet, &mut self.output);
                }
            }
        }
        self.output.take(length)
    }
}

impl Track {
    /// The RFC 6464 level of the loudest queued packet, where 0 is the maximum. Unknown levels count as loud.
    fn reported_level(&self) -> u8 {
        self.waiting.values().map(|(_, packet)| packet.audio_level.unwrap_or(0)).min().unwrap_or(u8::MAX)
    }

    fn play(&mut self, mut at: usize, packet: &Packet, output: &mut Output) {
        if let Some((rtp_time, end)) = self.end
            && let Ok(gap) = usize::try_from(packet.rtp_time.wrapping_sub(rtp_time))
            && gap <= LONGEST_CONCEALED
            && at.abs_diff(end + gap) <= TOLERANCE
        {
            for step in 0..gap / CONCEALED_STEP {
                output.add(end + step * CONCEALED_STEP, &self.decode(&[], CONCEALED_STEP));
            }
            at = end + gap;
        }
        let samples = self.decode(&packet.payload, LONGEST_PACKET);
        let length = samples.len() / CHANNELS;
        self.end = Some((packet.rtp_time.wrapping_add(length as u64), at + length));
        self.power += samples.iter().map(|sample| sample * sample).sum::<f32>() / CHANNELS as f32 / SMOOTHING;
        output.add(at, &samples);
    }

    /// An empty payload stands for a lost packet. An invalid one gives no samples.
    fn decode(&mut self, payload: &[u8], longest: usize) -> Vec<f32> {
        let decoder = self.decoder.get_or_insert_with(|| OpusDecoder::new(48_000, CHANNELS).expect("a valid format"));
        let mut samples = vec![0.0; longest * CHANNELS];
        let length = decoder.decode(payload, longest, &mut samples).unwrap_or(0);
        samples.truncate(length * CHANNELS);
        samples
    }
}

impl Output {
    fn add(&mut self, at: usize, samples: &[f32]) {
        let samples = samples.get(self.position.saturating_sub(at) * CHANNELS..).unwrap_or_default();
        let from = at.saturating_sub(self.position) * CHANNELS;
        self.samples.resize(self.samples.len().max(from + samples.len()), 0.0);
        self.samples[from..].iter_mut().zip(samples).for_each(|(sum, sample)| *sum += sample);
    }

    fn take(&mut self, length: usize) -> Vec<f32> {
        self.position += length;
        self.samples.resize(self.samples.len().max(length * CHANNELS), 0.0);
        self.samples.drain(..length * CHANNELS).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use opus_pure::{Application, OpusEncoder};

    use super::*;
    use crate::testing::{sound, start};

    const PACKET: usize = 20 * PER_MS;

    /// A second of a mono tone that begins 200 ms after `start`.
    fn tone(start: Instant) -> Vec<Packet> {
        let mut encoder = OpusEncoder::new(48_000, 1, Application::Audio).unwrap();
        let wave: Vec<f32> = (0..PACKET).map(|at| 0.3 * (at as f32 * std::f32::consts::TAU / 96.0).sin()).collect();
        let packet = |sequence| {
            let mut payload = [0; 1_275];
            let length = encoder.encode(&wave, PACKET, &mut payload).unwrap();
            let capture = start + Duration::from_millis(200 + 20 * sequence);
            Packet { capture, payload: payload[..length].into(), ..sound(sequence) }
        };
        (0..50).map(packet).collect()
    }

    fn is_audible(mixer: &mut Mixer<u8>) -> bool {
        mixer.mix(PACKET).iter().any(|sample| sample.abs() > 0.05)
    }

    #[test]
    fn sound_plays_at_its_capture_time_despite_reordering_and_loss() {
        let start = start();
        let mut mixer = Mixer::new(start);
        tone(start).into_iter().rev().filter(|one| one.sequence != 20).for_each(|one| mixer.push(1, one));
        let audible: Vec<usize> = (0..70).filter(|_| is_audible(&mut mixer)).collect();
        assert_eq!(audible, Vec::from_iter(10..60));
    }

    #[test]
    fn a_track_that_always_arrives_late_is_delayed_and_not_lost() {
        let start = start();
        let mut mixer = Mixer::new(start);
        mixer.mix(100 * PACKET);
        let mut packets = tone(start).into_iter();
        let audible = (0..70).filter(|_| {
            packets.next().into_iter().for_each(|one| mixer.push(1, one));
            is_audible(&mut mixer)
        });
        assert_eq!(audible.count(), 50);
    }

    #[test]
    fn only_the_loudest_tracks_are_mixed_and_removed_ones_fall_silent() {
        let start = start();
        let (mut mixer, packets) = (Mixer::new(start), tone(start));
        for key in 0..10 {
            packets.iter().for_each(|one| mixer.push(key, Packet { audio_level: Some(40 - key), ..one.clone() }));
        }
        mixer.mix(20 * PACKET);
        assert_eq!(Vec::from_iter((0..10).filter(|key| mixer.power(key) > 0.01)), Vec::from_iter(2..10));
        mixer.retain(|_| false);
        mixer.mix(LOOKAHEAD);
        assert!(!is_audible(&mut mixer));
    }
}
