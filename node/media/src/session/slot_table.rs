//! Assigns tracks to the slots of a subscriber.
//!
//! Slots of the same kind are interchangeable, with one exception: audio slot *i* and video slot *i* share a stream id,
//! so browsers play them in sync. A participant whose camera and microphone are both forwarded gets such a pair if one
//! is free.
//!
//! **Invariant:** a track keeps its slot for as long as it is wanted.

use plenary_model::{MediaKind, Source, TrackId};

/// The number of audio slots in every pool.
pub(crate) const AUDIO_SLOTS: usize = 3;

/// The possible numbers of video slots.
pub(crate) const VIDEO_STEPS: [usize; 3] = [4, 9, 25];

/// The number of video slots that the client should negotiate, given the number of wanted tracks and of existing slots.
/// `None` when the existing ones suffice, or no larger pool exists.
pub(crate) fn wanted_pool(wanted: usize, current: usize) -> Option<usize> {
    let largest = VIDEO_STEPS.last().copied().unwrap_or(0);
    let step = VIDEO_STEPS.into_iter().find(|step| *step >= wanted).unwrap_or(largest);
    (wanted > current && step > current).then_some(step)
}

/// The kind of a slot, and its index among the slots of that kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct SlotIndex {
    /// Audio or video.
    pub(crate) kind: MediaKind,
    /// The index among the slots of this kind, counted from 0.
    pub(crate) index: usize,
}

/// A change of a slot's track.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SlotMove {
    pub(crate) slot: SlotIndex,
    /// The new track; `None` to empty the slot.
    pub(crate) to: Option<TrackId>,
}

/// The slots of a subscriber, with their tracks.
#[derive(Debug, Clone, Default)]
pub(crate) struct SlotTable {
    audio: Vec<Option<TrackId>>,
    video: Vec<Option<TrackId>>,
}

impl SlotTable {
    /// Creates a table of empty slots.
    #[cfg(test)]
    fn new(audio: usize, video: usize) -> Self {
        Self { audio: vec![None; audio], video: vec![None; video] }
    }

    /// Adds slots up to these numbers. Slots are never removed.
    pub(crate) fn grow(&mut self, audio: usize, video: usize) {
        self.audio.resize(audio.max(self.audio.len()), None);
        self.video.resize(video.max(self.video.len()), None);
    }

    /// The number of slots of a kind.
    pub(crate) fn len(&self, kind: MediaKind) -> usize {
        self.slots(kind).len()
    }

    /// The track in a slot.
    #[cfg(test)]
    fn shows(&self, slot: SlotIndex) -> Option<TrackId> {
        self.slots(slot.kind).get(slot.index).copied().flatten()
    }

    /// The slot of a track.
    pub(crate) fn slot_of(&self, track: TrackId) -> Option<SlotIndex> {
        let kind = track.source.kind();
        let index = self.slots(kind).iter().position(|shown| *shown == Some(track))?;
        Some(SlotIndex { kind, index })
    }

    /// Replaces a track with another one of the same kind. Returns the slot of the replaced track, if it had one.
    pub(crate) fn replace(&mut self, track: TrackId, by: TrackId) -> Option<SlotIndex> {
        let slot = self.slot_of(track)?;
        let slots = match slot.kind {
            MediaKind::Audio => &mut self.audio,
            MediaKind::Video => &mut self.video,
        };
        slots[slot.index] = Some(by);
        Some(slot)
    }

    /// Assigns tracks to slots in order of priority, until the slots run out. Returns the changes. Tracks of the wrong
    /// kind are ignored.
    pub(crate) fn assign(&mut self, audio: &[TrackId], video: &[TrackId]) -> Vec<SlotMove> {
        let before = self.clone();
        let audio = first(audio, MediaKind::Audio, self.audio.len());
        let video = first(video, MediaKind::Video, self.video.len());
        let mut new_audio = keep(&mut self.audio, &audio);
        let mut new_video = keep(&mut self.video, &video);
        self.join_partners(&mut new_audio, &mut new_video);
        self.place_pairs(&mut new_audio, &mut new_video);
        self.place_singles(&new_audio, &new_video);
        self.moves_since(&before)
    }

    /// Puts each track into the given slot, and empties all other slots. Returns the changes.
    pub(crate) fn bind(&mut self, tracks: impl Iterator<Item = (SlotIndex, TrackId)>) -> Vec<SlotMove> {
        let before = self.clone();
        self.audio.fill(None);
        self.video.fill(None);
        for (SlotIndex { kind, index }, track) in tracks {
            match kind {
                MediaKind::Audio => self.audio[index] = Some(track),
                MediaKind::Video => self.video[index] = Some(track),
            }
        }
        self.moves_since(&before)
    }

    /// Places new tracks next to partners that already have a slot.
    fn join_partners(&mut self, new_audio: &mut Vec<TrackId>, new_video: &mut Vec<TrackId>) {
        new_audio.retain(|track| !join(*track, &self.video, &mut self.audio));
        new_video.retain(|track| !join(*track, &self.audio, &mut self.video));
    }

    /// Places pairs of new tracks where both slots of a pair are free.
    fn place_pairs(&mut self, new_audio: &mut Vec<TrackId>, new_video: &mut Vec<TrackId>) {
        new_audio.retain(|audio| {
            let Some(at) = new_video.iter().position(|video| *video == partner(*audio)) else { return true };
            let free = |(_, pair): &(usize, (&Option<TrackId>, &Option<TrackId>))| pair.0.is_none() && pair.1.is_none();
            let Some((pair, _)) = self.audio.iter().zip(&self.video).enumerate().find(free) else { return true };
            self.audio[pair] = Some(*audio);
            self.video[pair] = Some(new_video.remove(at));
            false
        });
    }

    /// Places the remaining tracks so that as many slot pairs as possible stay free. A screen can be seconds late
    /// (`pacer`), so it does not share a pair with a voice, which browsers would delay to match.
    fn place_singles(&mut self, new_audio: &[TrackId], new_video: &[TrackId]) {
        let pairs = self.audio.len().min(self.video.len());
        let is_screen = |track: &TrackId| track.source.first() == Source::Screen;
        for track in new_audio {
            let rank = |index: usize| match self.video.get(index) {
                Some(Some(video)) if is_screen(video) => 2,
                Some(None) => 1,
                Some(Some(_)) | None => 0,
            };
            place(&mut self.audio, *track, rank);
        }
        for track in new_video {
            let rank = |index: usize| match (index < pairs).then(|| self.audio[index]) {
                Some(Some(_)) if is_screen(track) => 2,
                Some(None) => 1,
                Some(Some(_)) | None => 0,
            };
            place(&mut self.video, *track, rank);
        }
    }

    fn moves_since(&self, before: &Self) -> Vec<SlotMove> {
        let of_kind = |kind: MediaKind| {
            let pairs = self.slots(kind).iter().zip(before.slots(kind)).enumerate();
            pairs
                .filter(|(_, (now, before))| now != before)
                .map(move |(index, (now, _))| SlotMove { slot: SlotIndex { kind, index }, to: *now })
        };
        of_kind(MediaKind::Audio).chain(of_kind(MediaKind::Video)).collect()
    }

    fn slots(&self, kind: MediaKind) -> &[Option<TrackId>] {
        match kind {
            MediaKind::Audio => &self.audio,
            MediaKind::Video => &self.video,
        }
    }
}

/// The partner of a track: the audio or video track that is played in sync with it.
const fn partner(track: TrackId) -> TrackId {
    TrackId { session: track.session, source: track.source.partner() }
}

/// The first `most` distinct tracks of a kind.
fn first(wanted: &[TrackId], kind: MediaKind, most: usize) -> Vec<TrackId> {
    let mut tracks: Vec<TrackId> = Vec::with_capacity(most.min(wanted.len()));
    for track in wanted.iter().filter(|track| track.source.kind() == kind) {
        if tracks.len() == most {
            break;
        }
        if !tracks.contains(track) {
            tracks.push(*track);
        }
    }
    tracks
}

/// Empties the slots of tracks that are not wanted any more. Returns the wanted tracks without a slot.
fn keep(slots: &mut [Option<TrackId>], wanted: &[TrackId]) -> Vec<TrackId> {
    for slot in slots.iter_mut() {
        *slot = slot.filter(|track| wanted.contains(track));
    }
    wanted.iter().filter(|track| !slots.contains(&Some(**track))).copied().collect()
}

/// Places a track next to its partner, if the partner has a slot and the paired one is free.
fn join(track: TrackId, partners: &[Option<TrackId>], slots: &mut [Option<TrackId>]) -> bool {
    let Some(index) = partners.iter().position(|shown| *shown == Some(partner(track))) else { return false };
    match slots.get_mut(index) {
        Some(slot @ None) => {
            *slot = Some(track);
            true
        }
        Some(Some(_)) | None => false,
    }
}

/// Puts a track into the first free slot of the lowest rank.
fn place(slots: &mut [Option<TrackId>], track: TrackId, rank: impl Fn(usize) -> u8) {
    if let Some(index) = (0..slots.len()).filter(|index| slots[*index].is_none()).min_by_key(|index| rank(*index)) {
        slots[index] = Some(track);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::testing::track;

    fn microphone(session: u32) -> TrackId {
        track(session, Source::Microphone)
    }

    fn camera(session: u32) -> TrackId {
        track(session, Source::Camera)
    }

    fn index(table: &SlotTable, track: TrackId) -> usize {
        table.slot_of(track).unwrap().index
    }

    #[test]
    fn a_participant_with_audio_and_video_gets_a_slot_pair() {
        let mut table = SlotTable::new(3, 4);
        table.assign(&[microphone(1), microphone(2), microphone(3)], &[camera(2), camera(3), camera(1)]);
        for session in 1..=3 {
            assert_eq!(index(&table, microphone(session)), index(&table, camera(session)));
        }
    }

    #[test]
    fn video_joins_the_slot_pair_of_its_audio() {
        let mut table = SlotTable::new(3, 4);
        table.assign(&[microphone(1), microphone(2)], &[]);
        let moves = table.assign(&[microphone(2), microphone(1)], &[camera(2)]);
        let slot = SlotIndex { kind: MediaKind::Video, index: index(&table, microphone(2)) };
        assert_eq!(moves, [SlotMove { slot, to: Some(camera(2)) }]);
    }

    #[test]
    fn a_screen_is_not_synchronised_with_a_voice() {
        let screen = track(1, Source::Screen);
        let mut table = SlotTable::new(3, 4);
        table.assign(&[microphone(1)], &[screen]);
        assert_eq!(index(&table, screen), 3);
        let mut table = SlotTable::new(3, 4);
        table.assign(&[], &[camera(2), screen]);
        table.assign(&[microphone(1)], &[camera(2), screen]);
        assert_ne!(index(&table, microphone(1)), index(&table, screen));
    }

    #[test]
    fn video_without_audio_leaves_slot_pairs_free() {
        let mut table = SlotTable::new(3, 4);
        table.assign(&[], &[camera(9)]);
        assert_eq!(index(&table, camera(9)), 3);
    }

    #[test]
    fn a_leaving_participant_frees_its_slot_and_moves_no_other() {
        let mut table = SlotTable::new(3, 4);
        let all = [camera(1), camera(2), camera(3), camera(4)];
        table.assign(&[], &all);
        let slot = table.slot_of(camera(2)).unwrap();
        let moves = table.assign(&[], &[camera(4), camera(3), camera(1)]);
        assert_eq!(moves, [SlotMove { slot, to: None }]);
        let moves = table.assign(&[], &[camera(5), camera(4), camera(3), camera(1)]);
        assert_eq!(moves, [SlotMove { slot, to: Some(camera(5)) }]);
        assert!(table.assign(&[], &[camera(1), camera(3), camera(4), camera(5)]).is_empty());
    }

    #[test]
    fn added_slots_are_filled_without_moving_assigned_ones() {
        let mut table = SlotTable::new(1, 1);
        let wanted = [camera(1), camera(2)];
        table.assign(&[], &wanted);
        assert_eq!(table.slot_of(camera(2)), None);
        table.grow(3, 4);
        assert_eq!(table.assign(&[], &wanted).len(), 1);
        assert_eq!(index(&table, camera(1)), 0);
    }

    #[test]
    fn slot_pools_grow_in_steps() {
        assert_eq!(wanted_pool(0, 0), None);
        assert_eq!(wanted_pool(1, 0), Some(4));
        assert_eq!(wanted_pool(4, 4), None);
        assert_eq!(wanted_pool(5, 4), Some(9));
        assert_eq!(wanted_pool(30, 9), Some(25));
        assert_eq!(wanted_pool(30, 25), None);
        assert_eq!(wanted_pool(2, 9), None);
    }

    fn tracks(sources: [Source; 2]) -> impl Strategy<Value = Vec<TrackId>> {
        proptest::collection::vec((0..12_u32, 0..2_usize), 0..10)
            .prop_map(move |picks| picks.into_iter().map(|(session, which)| track(session, sources[which])).collect())
    }

    proptest! {
        #[test]
        fn the_first_wanted_tracks_are_assigned_once_and_keep_their_slots(
            rounds in proptest::collection::vec((
                tracks([Source::Microphone, Source::ScreenAudio]),
                tracks([Source::Camera, Source::Screen]),
            ), 1..12)
        ) {
            let mut table = SlotTable::new(3, 4);
            for (audio, video) in rounds {
                let before = table.clone();
                let moves = table.assign(&audio, &video);
                for (kind, wanted) in [(MediaKind::Audio, &audio), (MediaKind::Video, &video)] {
                    let wanted = first(wanted, kind, table.len(kind));
                    let shown: Vec<TrackId> = table.slots(kind).iter().flatten().copied().collect();
                    prop_assert_eq!(shown.len(), wanted.len());
                    for track in wanted {
                        prop_assert!(shown.contains(&track));
                        if let Some(slot) = before.slot_of(track) {
                            prop_assert_eq!(table.slot_of(track), Some(slot));
                        }
                    }
                }
                for change in moves {
                    prop_assert!(before.shows(change.slot) != change.to);
                    prop_assert_eq!(table.shows(change.slot), change.to);
                }
            }
        }
    }
}
