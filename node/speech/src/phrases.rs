//! Splits one speaker's audio into phrases, each of which is recognised as a whole.
//!
//! ```text
//! packets:   . . . a b c d . e f . . . . . . g h i j k l m n o …
//! phrases:       └───────────────┘         └── …
//!              lead-in        pause
//! ```
//!
//! Packets carry their audio level and voice activity (RFC 6464), so silence is never decoded. A phrase ends at a
//! pause, and long phrases end at shorter pauses. A phrase that reaches the maximum length is split at its quietest
//! moment.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use plenary_codec::opus;
use plenary_codec::packet::Packet;

use crate::audio::Meter;

/// The pause after which a phrase is complete. Pauses within a sentence are mostly shorter.
pub const PAUSE: Duration = Duration::from_millis(600);

/// Once a phrase is longer than this, a [`SHORT_PAUSE`] ends it, so that long sentences don't delay captions.
const LONG: Duration = Duration::from_secs(7);

/// The shortest silence that counts as a pause between words, rather than a plosive within a word.
const SHORT_PAUSE: Duration = Duration::from_millis(160);

/// The maximum length of a phrase. Whisper accepts up to 30 s, but captions would then lag too far.
pub const LONGEST: Duration = Duration::from_secs(14);

/// The window that is searched for the quietest moment when a phrase reaches its maximum length.
const SEARCH: Duration = Duration::from_secs(5);

/// The audio kept before and after the loud packets, to preserve quiet consonants and let the decoder settle.
const MARGIN: Duration = Duration::from_millis(240);

/// The minimum length of speech. Shorter sounds are ignored as coughs or clicks.
const SHORTEST: Duration = Duration::from_millis(160);

/// How long a phrase waits for more packets. Muted participants send none, and DTX sends one every 400 ms.
const PACKET_TIMEOUT: Duration = Duration::from_millis(1_000);

/// The silence threshold, in dB below the maximum. This is the level of a quiet room.
const SILENCE: f32 = 60.0;

/// How much louder than the background noise speech must be, in dB.
const ABOVE_NOISE: f32 = 9.0;

/// How fast the noise estimate rises towards louder audio, in dB per second. During pauses in speech, the estimate
/// quickly falls back to the real noise level.
const NOISE_RISE: f32 = 2.0;

/// The largest sequence number gap that counts as packet loss. A larger gap means that the track has a new source.
const JUMP: u64 = 500;

/// The speech between two pauses.
#[derive(Debug, Clone)]
pub struct Phrase {
    packets: Vec<Packet>,
}

impl Phrase {
    /// The start of the phrase, on the clock of the packets' capture times.
    ///
    /// # Panics
    /// Never: phrases aren't empty.
    #[must_use]
    pub fn start(&self) -> Instant {
        self.packets.first().expect("a phrase has packets").capture
    }

    /// The end of the phrase.
    ///
    /// # Panics
    /// Never: phrases aren't empty.
    #[must_use]
    pub fn end(&self) -> Instant {
        end_of(self.packets.last().expect("a phrase has packets"))
    }

    /// The phrase's Opus packets, in order.
    #[must_use]
    pub fn packets(&self) -> &[Packet] {
        &self.packets
    }
}

/// Cuts the packets of one microphone into phrases. Drain [`Self::poll_phrase`] after every input.
#[derive(Debug, Default)]
pub struct Phrases {
    /// The packets of the current phrase, or the most recent packets during silence.
    heard: VecDeque<MeasuredPacket>,
    /// The start of the current phrase's first loud packet, and the end of its last.
    speech: Option<(Instant, Instant)>,
    noise: Noise,
    meter: Meter,
    complete: VecDeque<Phrase>,
}

#[derive(Debug)]
struct MeasuredPacket {
    packet: Packet,
    /// The audio level, in dB below the maximum.
    level: f32,
    loud: bool,
}

impl Phrases {
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Handles a packet. A late packet is inserted in order, unless its phrase is already complete.
    pub fn handle_packet(&mut self, packet: &Packet) {
        if !packet.codec.is_audio() {
            return;
        }
        if let Some(last) = self.heard.back().map(|heard| heard.packet.sequence) {
            if packet.sequence.abs_diff(last) > JUMP {
                self.finish();
                self.heard.clear();
            } else if packet.sequence <= last {
                return self.handle_late(packet);
            }
        }
        let level = packet.audio_level.map_or_else(|| self.meter.level(&packet.payload), f32::from);
        let loud = self.noise.hear(level, duration(packet)) && packet.voice != Some(false);
        self.heard.push_back(MeasuredPacket { packet: packet.clone(), level, loud });
        let end = end_of(packet);
        if loud {
            let (start, _) = self.speech.unwrap_or((packet.capture, end));
            self.speech = Some((start, end));
        }
        match self.speech {
            Some((start, last)) => self.end_at_pause(start, last, end),
            None => self.forget(end),
        }
    }

    /// Completes the current phrase if nothing has arrived for a while.
    pub fn handle_timeout(&mut self, now: Instant) {
        if self.poll_timeout().is_some_and(|due| due <= now) {
            self.finish();
        }
    }

    /// When [`Self::handle_timeout`] is due.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.speech.and_then(|_| self.heard.back()).map(|last| end_of(&last.packet) + PACKET_TIMEOUT)
    }

    /// The next complete phrase.
    pub fn poll_phrase(&mut self) -> Option<Phrase> {
        self.complete.pop_front()
    }

    /// The current phrase so far, for a draft. `None` while the sound is so short that it could be a click.
    #[must_use]
    pub fn unfinished(&self) -> Option<Phrase> {
        let (start, end) = self.speech?;
        let loud = self.heard.iter().filter(|heard| heard.loud).map(|heard| duration(&heard.packet)).sum::<Duration>();
        let packets =
            self.heard.iter().filter(|heard| within(&heard.packet, start, end)).map(|heard| heard.packet.clone());
        (loud >= SHORTEST).then(|| Phrase { packets: packets.collect() })
    }

    /// When the current phrase began.
    #[must_use]
    pub fn since(&self) -> Option<Instant> {
        self.speech.map(|(start, _)| start)
    }

    /// Whether the speaker is pausing. If the pause lasts, it ends the phrase, so [`Self::unfinished`] already contains
    /// the whole phrase.
    #[must_use]
    pub fn is_pausing(&self) -> bool {
        let last = self.speech.zip(self.heard.back());
        last.is_some_and(|((start, end), last)| !within(&last.packet, start, end))
    }

    fn handle_late(&mut self, packet: &Packet) {
        let at = self.heard.partition_point(|heard| heard.packet.sequence < packet.sequence);
        let is_new = self.heard.get(at).is_some_and(|next| next.packet.sequence != packet.sequence);
        // Drop duplicates, and packets older than all buffered ones, which belong to a completed phrase.
        if is_new && at > 0 {
            // Copy the previous packet's level: the phrase boundaries were already decided without this packet.
            let level = self.heard[at - 1].level;
            self.heard.insert(at, MeasuredPacket { packet: packet.clone(), level, loud: false });
        }
    }

    /// Ends the current phrase if the silence since its last loud packet is long enough to be a pause.
    fn end_at_pause(&mut self, start: Instant, last: Instant, now: Instant) {
        let pause = now.saturating_duration_since(last);
        let length = last.saturating_duration_since(start);
        if pause >= PAUSE || (length >= LONG && pause >= SHORT_PAUSE) {
            self.finish();
        } else if length >= LONGEST {
            self.cut(last);
        }
    }

    /// Completes the current phrase.
    fn finish(&mut self) {
        let Some((_, end)) = self.speech else { return };
        self.complete.extend(self.unfinished());
        self.speech = None;
        // The remaining packets can be the lead-in of the next phrase.
        self.heard.retain(|heard| heard.packet.capture >= end);
    }

    /// Splits the current phrase at the quietest moment of its last seconds.
    fn cut(&mut self, end: Instant) {
        let recent = |heard: &MeasuredPacket| end.saturating_duration_since(heard.packet.capture) <= SEARCH;
        let from = self.heard.partition_point(|heard| !recent(heard));
        // Compares three packets at a time, because single quiet packets occur within words.
        let quiet = |at: &usize| {
            let around = [at - 1, *at, at + 1].map(|at| self.heard.get(at).map_or(0.0, |heard| heard.level));
            around.iter().sum::<f32>()
        };
        let quietest = (from.max(1)..self.heard.len()).max_by(|a, b| quiet(a).total_cmp(&quiet(b)));
        let rest = self.heard.split_off(quietest.unwrap_or(self.heard.len()));
        let packets: Vec<Packet> = self.heard.drain(..).map(|heard| heard.packet).collect();
        self.complete.extend((!packets.is_empty()).then_some(Phrase { packets }));
        self.speech = rest.front().map(|first| (first.packet.capture, end));
        self.heard = rest;
    }

    /// Drops packets that are too old for the lead-in of a phrase.
    fn forget(&mut self, now: Instant) {
        while self.heard.front().is_some_and(|first| now.saturating_duration_since(first.packet.capture) > MARGIN) {
            self.heard.pop_front();
        }
    }
}

/// Estimates the background noise.
#[derive(Debug)]
struct Noise {
    /// The audio level, in dB below the maximum.
    level: f32,
}

impl Default for Noise {
    fn default() -> Self {
        Self { level: SILENCE + ABOVE_NOISE }
    }
}

impl Noise {
    /// Updates the estimate with an audio level. Returns whether the level is clearly above the previous estimate.
    fn hear(&mut self, level: f32, duration: Duration) -> bool {
        let loud = level <= SILENCE && level + ABOVE_NOISE <= self.level;
        self.level = if level > self.level {
            // Move the estimate only halfway, so that a single quiet packet has little effect.
            f32::midpoint(self.level, level).min(SILENCE + ABOVE_NOISE)
        } else {
            (self.level - NOISE_RISE * duration.as_secs_f32()).max(level)
        };
        loud
    }
}

fn within(packet: &Packet, start: Instant, end: Instant) -> bool {
    packet.capture + MARGIN >= start && packet.capture <= end + MARGIN
}

fn end_of(packet: &Packet) -> Instant {
    packet.capture + duration(packet)
}

fn duration(packet: &Packet) -> Duration {
    Duration::from_micros(opus::duration(&packet.payload) * 125 / 6)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Speaker, start};

    const LOUD: u8 = 25;
    const QUIET: u8 = 90;

    /// Takes audio as (milliseconds, level) pairs. Returns each phrase's start and end in milliseconds.
    fn cut(parts: &[(u64, u8)]) -> Vec<(u128, u128)> {
        let (mut phrases, mut speaker) = (Phrases::new(), Speaker::new());
        for (length, level) in parts {
            for packet in speaker.say(*length, Some(*level)) {
                phrases.handle_packet(&packet);
            }
        }
        taken(&mut phrases)
    }

    fn taken(phrases: &mut Phrases) -> Vec<(u128, u128)> {
        let since = |at: Instant| at.duration_since(start()).as_millis();
        std::iter::from_fn(|| phrases.poll_phrase())
            .map(|phrase| (since(phrase.start()), since(phrase.end())))
            .collect()
    }

    #[test]
    fn a_phrase_ends_at_a_pause_and_has_a_margin() {
        let phrases = cut(&[(1_000, QUIET), (2_000, LOUD), (1_000, QUIET), (1_000, LOUD), (1_000, QUIET)]);
        assert_eq!(phrases, [(760, 3_260), (3_760, 5_260)]);
    }

    #[test]
    fn short_pauses_only_end_long_phrases() {
        assert_eq!(cut(&[(2_000, LOUD), (300, QUIET), (2_000, LOUD), (300, QUIET)]), []);
        assert_eq!(cut(&[(8_000, LOUD), (300, QUIET), (2_000, LOUD)]), [(0, 8_160)]);
    }

    #[test]
    fn speech_without_pauses_is_split_where_it_is_quietest() {
        let phrases = cut(&[(11_000, LOUD), (100, 32), (10_000, LOUD)]);
        assert_eq!(phrases.len(), 1);
        assert!((11_000..11_100).contains(&phrases[0].1), "{phrases:?}");
    }

    #[test]
    fn nothing_is_lost_or_repeated_where_speech_is_split() {
        let (mut phrases, mut speaker) = (Phrases::new(), Speaker::new());
        let packets = speaker.say(60_000, Some(LOUD));
        packets.iter().for_each(|packet| phrases.handle_packet(packet));
        phrases.handle_timeout(start() + Duration::from_secs(62));
        let sequences = std::iter::from_fn(|| phrases.poll_phrase()).flat_map(|phrase| phrase.packets);
        assert!(sequences.map(|packet| packet.sequence).eq(packets.iter().map(|packet| packet.sequence)));
    }

    #[test]
    fn clicks_and_constant_noise_are_no_phrases() {
        assert_eq!(cut(&[(1_000, QUIET), (60, LOUD), (1_000, QUIET)]), []);
        let noise = cut(&[(20_000, 45), (20_000, 45)]);
        assert!(noise.len() <= 1, "{noise:?}");
        assert_eq!(
            cut(&[(20_000, 45), (2_000, 25), (1_000, 45)]).last(),
            Some(&(19_760, 22_240)),
            "speech above noise"
        );
    }

    #[test]
    fn the_voice_activity_flag_counts_if_it_is_sent() {
        let (mut phrases, mut speaker) = (Phrases::new(), Speaker::new());
        for mut packet in speaker.say(3_000, Some(LOUD)) {
            packet.voice = Some(false);
            phrases.handle_packet(&packet);
        }
        assert!(phrases.poll_timeout().is_none());
    }

    #[test]
    fn a_pause_is_noticed_when_the_phrase_has_its_margin() {
        let (mut phrases, mut speaker) = (Phrases::new(), Speaker::new());
        let mut hear = |length, level| {
            speaker.say(length, Some(level)).iter().for_each(|packet| phrases.handle_packet(packet));
            (phrases.is_pausing(), phrases.unfinished())
        };
        assert!(!hear(1_000, LOUD).0);
        assert!(!hear(260, QUIET).0);
        let (is_pausing, before) = hear(20, QUIET);
        assert!(is_pausing);
        hear(400, QUIET);
        let complete = phrases.poll_phrase().unwrap();
        let sequences = |phrase: &Phrase| phrase.packets.iter().map(|packet| packet.sequence).collect::<Vec<_>>();
        assert_eq!(sequences(&complete), sequences(&before.unwrap()));
        assert!(!phrases.is_pausing());
    }

    #[test]
    fn muting_ends_the_phrase_after_a_while() {
        let (mut phrases, mut speaker) = (Phrases::new(), Speaker::new());
        speaker.say(1_000, Some(LOUD)).iter().for_each(|packet| phrases.handle_packet(packet));
        let due = phrases.poll_timeout().unwrap();
        phrases.handle_timeout(due - Duration::from_millis(1));
        assert!(phrases.poll_phrase().is_none());
        assert!(phrases.unfinished().is_some());
        phrases.handle_timeout(due);
        assert_eq!(taken(&mut phrases), [(0, 1_000)]);
        assert!(phrases.poll_timeout().is_none() && phrases.unfinished().is_none());
    }

    #[test]
    fn late_packets_find_their_place_and_duplicates_are_dropped() {
        let (mut phrases, mut speaker) = (Phrases::new(), Speaker::new());
        let mut packets = speaker.say(1_000, Some(LOUD));
        packets.swap(10, 13);
        packets.push(packets[20].clone());
        packets.iter().for_each(|packet| phrases.handle_packet(packet));
        let order: Vec<u64> = phrases.unfinished().unwrap().packets.iter().map(|packet| packet.sequence).collect();
        assert_eq!(order.len(), 50);
        assert!(order.is_sorted_by(|a, b| a < b), "{order:?}");
    }

    #[test]
    fn a_new_source_begins_a_new_phrase() {
        let (mut phrases, mut speaker) = (Phrases::new(), Speaker::new());
        speaker.say(1_000, Some(LOUD)).iter().for_each(|packet| phrases.handle_packet(packet));
        speaker.restart();
        speaker.say(1_000, Some(LOUD)).iter().for_each(|packet| phrases.handle_packet(packet));
        assert_eq!(taken(&mut phrases), [(0, 1_000)]);
        assert_eq!(phrases.unfinished().unwrap().packets.len(), 50);
    }

    #[test]
    fn senders_without_levels_are_measured() {
        let (mut phrases, mut speaker) = (Phrases::new(), Speaker::new());
        for packet in speaker.say_aloud(1_000).into_iter().chain(speaker.say(1_000, None)) {
            phrases.handle_packet(&packet);
        }
        let phrases = taken(&mut phrases);
        assert_eq!(phrases.len(), 1, "{phrases:?}");
        assert!(phrases[0].0 < 100 && (1_000..1_400).contains(&phrases[0].1), "{phrases:?}");
    }
}
