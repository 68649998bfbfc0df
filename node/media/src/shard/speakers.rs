//! Detects active speakers: a stable ranking of audio tracks by their RFC 6464 levels, loudest first.
//!
//! The score of a track is a slow average of its level above silence. A track only overtakes another one when it is
//! clearly louder, so that two equally loud speakers don't keep swapping. A speaker who falls silent keeps their rank
//! until another participant speaks. Tracks that have not spoken follow in the order of their ids. Shards that receive
//! the same levels compute the same ranking, to within one tick.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use plenary_model::TrackId;

/// The interval at which scores are updated. It spans five Opus frames, short enough to catch a first syllable.
pub(crate) const TICK: Duration = Duration::from_millis(100);

/// How long a track without packets counts as speaking. With DTX, there is a packet every 400 ms.
pub(crate) const EXPIRY: Duration = Duration::from_secs(2);

/// How long a participant counts as an active speaker after speaking.
pub(crate) const RECENTLY_SPOKE: Duration = Duration::from_secs(10);

/// The RFC 6464 level at or above which a track is silent: −60 dBov, a quiet room.
const SILENT_LEVEL: u8 = 60;

/// Score points per decibel. The scaling gives the integer average enough resolution.
const POINTS: u32 = 64;

/// How much louder a track has to be to overtake another one: 4 dB.
const MARGIN: u32 = 4 * POINTS;

/// The score above which a track counts as speaking: 3 dB above silence on average.
const SPEAKING: u32 = 3 * POINTS;

/// The smoothing of a track's score: the level in each tick has a weight of 1/`SMOOTHING`.
const SMOOTHING: u32 = 4;

/// Ranks the audio tracks of a room.
#[derive(Debug, Default)]
pub(crate) struct Speakers {
    voices: BTreeMap<TrackId, Voice>,
    /// The tracks that have spoken, by rank.
    ranked: Vec<TrackId>,
    /// The tracks that have not spoken.
    quiet: BTreeSet<TrackId>,
    speaking: Vec<TrackId>,
    last_tick: Option<Instant>,
    changed: bool,
}

#[derive(Debug, Default)]
struct Voice {
    /// Whether the track is published. A published track stays ranked even without packets.
    published: bool,
    heard: Option<Instant>,
    sum: u32,
    levels: u32,
    score: u32,
    spoke: Option<Instant>,
}

impl Speakers {
    /// Creates an empty ranking.
    pub(crate) fn new() -> Self {
        Self::default()
    }

    /// Adds a published track. It is ranked behind the speakers even before its first packet, and does not expire.
    pub(crate) fn insert(&mut self, track: TrackId) {
        self.voice(track).published = true;
    }

    /// Removes a track that was muted or unpublished.
    pub(crate) fn remove(&mut self, track: TrackId) {
        if self.voices.remove(&track).is_some() {
            self.ranked.retain(|ranked| *ranked != track);
            self.quiet.remove(&track);
            self.changed = true;
        }
    }

    /// Replaces a track with its successor, which inherits its rank.
    pub(crate) fn replace(&mut self, track: TrackId, by: TrackId) {
        let Some(voice) = self.voices.remove(&track) else { return };
        self.remove(by);
        self.voices.insert(by, voice);
        for other in self.ranked.iter_mut().chain(&mut self.speaking).filter(|other| **other == track) {
            *other = by;
        }
        if self.quiet.remove(&track) {
            self.quiet.insert(by);
        }
        self.changed = true;
    }

    /// Handles the audio level of a packet: 0 is the loudest, and 127 is silence. `voice` is the sender's voice
    /// activity flag, if there is one.
    pub(crate) fn handle_level(&mut self, now: Instant, track: TrackId, level: u8, voice: Option<bool>) {
        let loudness = match voice {
            Some(false) => 0,
            Some(true) | None => u32::from(SILENT_LEVEL.saturating_sub(level)) * POINTS,
        };
        let entry = self.voice(track);
        entry.heard = Some(now);
        if entry.levels < u32::from(u16::MAX) {
            entry.sum += loudness;
            entry.levels += 1;
        }
    }

    /// Updates the ranking. Returns it if the ranking, or the set of speaking tracks, has changed since it was last
    /// returned.
    pub(crate) fn tick(&mut self, now: Instant) -> Option<Vec<TrackId>> {
        self.last_tick = Some(now);
        self.expire(now);
        for voice in self.voices.values_mut() {
            voice.update_score();
            if voice.score > SPEAKING {
                voice.spoke = Some(now);
            }
        }
        self.rank();
        let speaking: Vec<TrackId> = self.ranked.iter().filter(|track| self.score(track) > SPEAKING).copied().collect();
        if speaking != self.speaking {
            self.speaking = speaking;
            self.changed = true;
        }
        std::mem::take(&mut self.changed).then(|| self.ranking().collect())
    }

    /// When [`Self::tick`] is due; `None` before the first call, which is due immediately.
    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        self.last_tick.map(|last| last + TICK)
    }

    /// The first `n` tracks of the ranking.
    pub(crate) fn loudest(&self, n: usize) -> Vec<TrackId> {
        self.ranking().take(n).collect()
    }

    /// The tracks that were speaking at the last tick, by rank.
    pub(crate) fn speaking(&self) -> &[TrackId] {
        &self.speaking
    }

    /// Whether a track spoke within [`RECENTLY_SPOKE`].
    pub(crate) fn spoke(&self, now: Instant, track: TrackId) -> bool {
        let spoke = self.voices.get(&track).and_then(|voice| voice.spoke);
        spoke.is_some_and(|spoke| now.saturating_duration_since(spoke) < RECENTLY_SPOKE)
    }

    pub(super) fn ranking(&self) -> impl Iterator<Item = TrackId> {
        self.ranked.iter().chain(&self.quiet).copied()
    }

    fn score(&self, track: &TrackId) -> u32 {
        self.voices.get(track).map_or(0, |voice| voice.score)
    }

    fn voice(&mut self, track: TrackId) -> &mut Voice {
        self.voices.entry(track).or_insert_with(|| {
            self.quiet.insert(track);
            self.changed = true;
            Voice::default()
        })
    }

    /// Expires tracks without packets. Published ones stay, as silent tracks.
    fn expire(&mut self, now: Instant) {
        let gone = |voice: &Voice| voice.heard.is_some_and(|heard| now.saturating_duration_since(heard) > EXPIRY);
        let aged: Vec<TrackId> = self.voices.iter().filter(|(_, voice)| gone(voice)).map(|(track, _)| *track).collect();
        for track in aged {
            let published = self.voices.get(&track).is_some_and(|voice| voice.published);
            if published {
                if let Some(voice) = self.voices.get_mut(&track) {
                    *voice = Voice { published, spoke: voice.spoke, ..Voice::default() };
                }
                if self.ranked.contains(&track) {
                    self.ranked.retain(|ranked| *ranked != track);
                    self.quiet.insert(track);
                    self.changed = true;
                }
            } else {
                self.remove(track);
            }
        }
    }

    /// Moves clearly louder tracks up, the loudest first. Among equals, the smaller id comes first.
    fn rank(&mut self) {
        let mut loud: Vec<(u32, TrackId)> = self
            .voices
            .iter()
            .filter(|(_, voice)| voice.score > MARGIN)
            .map(|(track, voice)| (voice.score, *track))
            .collect();
        loud.sort_by(|(a, x), (b, y)| b.cmp(a).then_with(|| x.cmp(y)));
        for (score, track) in loud {
            let passed = self.ranked.iter().position(|other| score > self.score(other) + MARGIN);
            let at = self.ranked.iter().position(|ranked| *ranked == track);
            match (passed, at) {
                (Some(to), Some(from)) if to < from => self.ranked[to..=from].rotate_right(1),
                (Some(to), None) => self.ranked.insert(to, track),
                (None, None) => self.ranked.push(track),
                (Some(_) | None, Some(_)) => continue,
            }
            self.quiet.remove(&track);
            self.changed = true;
        }
    }
}

impl Voice {
    /// Adds the levels since the last tick to the score. A tick without packets counts as silence.
    fn update_score(&mut self) {
        let level = self.sum.checked_div(self.levels).unwrap_or(0);
        self.score = (self.score * (SMOOTHING - 1) + level) / SMOOTHING;
        self.sum = 0;
        self.levels = 0;
    }
}

#[cfg(test)]
mod tests {
    use plenary_model::Source;

    use super::*;
    use crate::testing::{start, track};

    fn microphone(session: u32) -> TrackId {
        track(session, Source::Microphone)
    }

    /// Runs ticks in which each session sends its level.
    fn hear(speakers: &mut Speakers, now: &mut Instant, ticks: u32, levels: &[(u32, u8)]) -> u32 {
        let mut changes = 0;
        for _ in 0..ticks {
            for (session, level) in levels {
                speakers.handle_level(*now, microphone(*session), *level, None);
            }
            *now += TICK;
            changes += u32::from(speakers.tick(*now).is_some());
        }
        changes
    }

    #[test]
    fn up_to_n_speakers_are_all_selected_at_any_level() {
        let (mut speakers, mut now) = (Speakers::new(), start());
        hear(&mut speakers, &mut now, 10, &[(3, 20), (1, 127), (2, 127)]);
        assert_eq!(speakers.loudest(3), [microphone(3), microphone(1), microphone(2)]);
        hear(&mut speakers, &mut now, 10, &[(3, 127), (1, 127), (2, 20)]);
        let mut selected = speakers.loudest(3);
        selected.sort();
        assert_eq!(selected, [microphone(1), microphone(2), microphone(3)]);
    }

    #[test]
    fn only_a_clearly_louder_speaker_overtakes_another() {
        let (mut speakers, mut now) = (Speakers::new(), start());
        hear(&mut speakers, &mut now, 20, &[(1, 30)]);
        hear(&mut speakers, &mut now, 3, &[(1, 30), (2, 28)]);
        assert_eq!(speakers.speaking(), [microphone(1), microphone(2)]);
        assert_eq!(hear(&mut speakers, &mut now, 40, &[(1, 30), (2, 28)]), 0);
        assert_eq!(speakers.loudest(1), [microphone(1)]);
        hear(&mut speakers, &mut now, 20, &[(1, 30), (2, 20)]);
        assert_eq!(speakers.loudest(1), [microphone(2)]);
    }

    #[test]
    fn a_silent_speaker_keeps_the_rank_until_another_speaks() {
        let (mut speakers, mut now) = (Speakers::new(), start());
        hear(&mut speakers, &mut now, 10, &[(1, 127), (5, 25)]);
        hear(&mut speakers, &mut now, 30, &[(1, 127), (5, 127)]);
        assert!(speakers.speaking().is_empty());
        assert!(speakers.spoke(now, microphone(5)) && !speakers.spoke(now, microphone(1)));
        assert!(!speakers.spoke(now + RECENTLY_SPOKE, microphone(5)));
        assert_eq!(speakers.loudest(1), [microphone(5)]);
        hear(&mut speakers, &mut now, 5, &[(1, 25), (5, 127)]);
        assert_eq!(speakers.loudest(1), [microphone(1)]);
        assert_eq!(speakers.speaking(), [microphone(1)]);
    }

    #[test]
    fn a_new_speaker_is_ranked_within_two_ticks() {
        let (mut speakers, mut now) = (Speakers::new(), start());
        hear(&mut speakers, &mut now, 10, &[(1, 127), (2, 127), (3, 127), (4, 127)]);
        hear(&mut speakers, &mut now, 2, &[(1, 127), (2, 127), (3, 127), (4, 25)]);
        assert_eq!(speakers.loudest(1), [microphone(4)]);
    }

    #[test]
    fn the_voice_activity_flag_counts_if_the_sender_sets_it() {
        let (mut speakers, mut now) = (Speakers::new(), start());
        for _ in 0..10 {
            speakers.handle_level(now, microphone(1), 10, Some(false));
            now += TICK;
            speakers.tick(now);
        }
        assert!(speakers.speaking().is_empty(), "noise is not speech");
    }

    #[test]
    fn a_speaker_without_packets_expires_unless_published() {
        let (mut speakers, mut now) = (Speakers::new(), start());
        speakers.insert(microphone(9));
        hear(&mut speakers, &mut now, 5, &[(9, 20), (1, 30)]);
        hear(&mut speakers, &mut now, 25, &[(2, 40)]);
        assert_eq!(speakers.loudest(5), [microphone(2), microphone(9)]);
        speakers.remove(microphone(9));
        assert_eq!(speakers.loudest(5), [microphone(2)]);
    }

    #[test]
    fn shards_with_the_same_levels_agree_in_any_order() {
        let levels = [(4, 30), (2, 30), (7, 22), (1, 127), (3, 30)];
        let rankings: Vec<Vec<TrackId>> = [levels.to_vec(), levels.iter().rev().copied().collect()]
            .into_iter()
            .map(|levels| {
                let (mut speakers, mut now) = (Speakers::new(), start());
                hear(&mut speakers, &mut now, 20, &levels);
                speakers.loudest(5)
            })
            .collect();
        assert_eq!(rankings[0], rankings[1]);
        assert_eq!(rankings[0], [7, 2, 3, 4, 1].map(microphone));
    }
}
