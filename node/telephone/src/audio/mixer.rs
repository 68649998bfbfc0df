//! Mixes the speakers that a caller's session receives. The SFU has chosen the loudest ones, and left out the caller.
//!
//! Each has a jitter buffer that starts empty, grows when packets come late, and shrinks when it is not needed.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::concealment::Concealment;
use super::decoding::{Listener, Packet, SharedPackets};
use super::frame_length;

/// The most packets that may wait. A caller gains nothing from sound that is a second old.
const MAX_PACKETS: usize = 25;
/// The frames that are made up for missing packets. After them, the speaker counts as silent.
const MAX_CONCEALED: u32 = 3;
/// The longest delay that late packets cause, in frames.
const MAX_RESERVE: u32 = 8;
/// A buffer that had sound to spare for this many frames loses a frame.
const SHRINK_AFTER: u32 = 100;
/// After this many frames without a late packet, the reserve is one frame less.
const RELAX_AFTER: u32 = 500;

/// `K` identifies a stream.
pub(crate) struct Mixer<K> {
    rate: usize,
    shared: Arc<SharedPackets>,
    streams: BTreeMap<K, Stream>,
}

struct Stream {
    packets: BTreeMap<u64, Arc<Packet>>,
    listener: Listener,
    /// Opus's own would change the decoder, which other callers need.
    concealment: Concealment,
    samples: VecDeque<f32>,
    /// The sequence number that is due.
    next: u64,
    /// The frames in a row for which no packet was there.
    missed: u32,
    /// How many frames a silent speaker's first packet waits.
    reserve: u32,
    /// The frames to wait before the next packet is played.
    hold: u32,
    spare_for: u32,
    punctual_for: u32,
}

impl<K: Ord> Mixer<K> {
    pub(crate) const fn new(rate: usize, shared: Arc<SharedPackets>) -> Self {
        Self { rate, shared, streams: BTreeMap::new() }
    }

    pub(crate) fn set_rate(&mut self, rate: usize) {
        if std::mem::replace(&mut self.rate, rate) != rate {
            self.streams.clear();
        }
    }

    pub(crate) fn push(&mut self, key: K, sequence: u64, payload: Arc<[u8]>) {
        let stream = self.streams.entry(key).or_insert_with(|| Stream::new(self.rate, sequence));
        if sequence < stream.next {
            stream.note_late();
            stream.hold = 1;
            return;
        }
        if stream.packets.is_empty() && stream.missed > MAX_CONCEALED {
            (stream.next, stream.hold) = (sequence, stream.reserve);
        } else if stream.packets.is_empty() && stream.missed > 0 && sequence == stream.next {
            stream.note_late();
        }
        let previous = stream.packets.values().next_back().map(Arc::as_ref).or_else(|| stream.listener.played());
        stream.packets.insert(sequence, self.shared.share(self.rate, payload, previous));
        if stream.packets.len() > MAX_PACKETS {
            stream.packets = stream.packets.split_off(&sequence.saturating_sub(stream.reserve.into()));
            stream.next = stream.packets.keys().next().copied().unwrap_or(sequence);
        }
    }

    /// Adds the next frame to `mix`.
    pub(crate) fn add_to(&mut self, mix: &mut [f32]) {
        for stream in self.streams.values_mut() {
            stream.fill(self.rate);
            let length = mix.len().min(stream.samples.len());
            mix.iter_mut().zip(stream.samples.drain(..length)).for_each(|(sum, sample)| *sum += sample);
            stream.adapt();
        }
    }
}

impl Stream {
    fn new(rate: usize, next: u64) -> Self {
        Self {
            packets: BTreeMap::new(),
            listener: Listener::default(),
            concealment: Concealment::new(rate),
            samples: VecDeque::new(),
            next,
            missed: u32::MAX,
            reserve: 0,
            hold: 0,
            spare_for: 0,
            punctual_for: 0,
        }
    }

    fn decode(&mut self, sequence: u64, packet: Arc<Packet>) -> Vec<f32> {
        self.next = sequence + 1;
        self.listener.decode(packet)
    }

    fn note_late(&mut self) {
        (self.reserve, self.punctual_for, self.spare_for) = ((self.reserve + 1).min(MAX_RESERVE), 0, 0);
    }

    /// Decodes until a frame is ready, or the speaker is silent.
    fn fill(&mut self, rate: usize) {
        while self.samples.len() < frame_length(rate) {
            let first = self.packets.first_entry().filter(|_| self.hold == 0);
            self.hold = self.hold.saturating_sub(1);
            match first {
                Some(first) if *first.key() == self.next || self.missed >= MAX_CONCEALED => {
                    let (sequence, packet) = first.remove_entry();
                    let mut samples = self.decode(sequence, packet);
                    self.concealment.pass(&mut samples);
                    self.samples.extend(samples);
                    self.missed = 0;
                    continue;
                }
                // A later packet is there, so this one is lost. Otherwise it may still come, and is then played late.
                Some(_) => self.next += 1,
                None => {}
            }
            self.missed = self.missed.saturating_add(1);
            if self.missed > MAX_CONCEALED {
                return;
            }
            self.samples.extend(self.concealment.conceal(frame_length(rate)));
        }
    }

    fn adapt(&mut self) {
        self.punctual_for += 1;
        if self.punctual_for == RELAX_AFTER {
            (self.reserve, self.punctual_for) = (self.reserve.saturating_sub(1), 0);
        }
        let spare = u32::try_from(self.packets.len()).expect("few packets wait").saturating_sub(self.reserve);
        self.spare_for = if spare > 0 { self.spare_for + spare } else { 0 };
        if self.spare_for >= SHRINK_AFTER
            && let Some((sequence, packet)) = self.packets.pop_first()
        {
            // The decoder needs every packet.
            self.decode(sequence, packet);
            self.spare_for = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::super::testing::{opus_tone, share_of, through_network};
    use super::super::{FRAME, power};
    use super::*;

    type Arrival = (Duration, (u8, u64, Arc<[u8]>));

    fn speaker(key: u8, hertz: f32, loss_percent: u32, jitter_ms: u32) -> Vec<Arrival> {
        let packets = opus_tone(hertz, 500).into_iter().zip(0..).map(|(payload, sequence)| (key, sequence, payload));
        through_network(packets, FRAME, loss_percent, jitter_ms)
    }

    /// Twelve seconds of the mix, in frames.
    fn mix(mut arrivals: Vec<Arrival>) -> Vec<Vec<f32>> {
        arrivals.sort_by_key(|(after, _)| *after);
        let (mut mixer, mut arrivals) = (Mixer::new(8_000, Arc::default()), arrivals.into_iter().peekable());
        let frame = |number| {
            while let Some((_, (key, sequence, payload))) = arrivals.next_if(|(after, _)| *after <= FRAME * number) {
                mixer.push(key, sequence, payload);
            }
            let mut frame = vec![0.0; 160];
            mixer.add_to(&mut frame);
            frame
        };
        (0..600).map(frame).collect()
    }

    /// The first and the last frame with sound, and the number of silent ones between them.
    fn audible(frames: &[Vec<f32>]) -> (usize, usize, usize) {
        let all: Vec<usize> = (0..frames.len()).filter(|at| power(&frames[*at]) > 1e-3).collect();
        (all[0], all[all.len() - 1], all[all.len() - 1] - all[0] + 1 - all.len())
    }

    #[test]
    fn two_speakers_on_clean_lines_are_both_heard_without_delay() {
        let frames = mix([speaker(1, 440.0, 0, 0), speaker(2, 1_000.0, 0, 0)].concat());
        let (first, last, silent) = audible(&frames);
        assert!(first == 0 && last <= 502 && silent == 0, "{first} {last} {silent}");
        assert!([440.0, 1_000.0].iter().all(|hertz| share_of(*hertz, 8_000, &frames[..500].concat()) > 0.35));
    }

    #[test]
    fn loss_and_jitter_are_concealed_with_a_short_delay() {
        let frames = mix(speaker(1, 440.0, 5, 60));
        let (_, last, silent) = audible(&frames);
        assert!(last <= 508 && silent < 10, "of 500 frames, 25 are lost: {last} {silent}");
        assert!(share_of(440.0, 8_000, &frames[..500].concat()) > 0.8);
    }

    #[test]
    fn the_delay_of_a_stall_is_given_up_again() {
        for frames in [15, 60] {
            let mut arrivals = speaker(1, 440.0, 0, 0);
            arrivals[50..50 + frames as usize].iter_mut().for_each(|(after, _)| *after = FRAME * (50 + frames));
            let (_, last, _) = audible(&mix(arrivals));
            assert!(last <= 504, "{frames}: {last}");
        }
    }
}
