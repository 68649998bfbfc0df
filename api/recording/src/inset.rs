//! Insets: small copies of cameras, which viewers get while the speaker is shown beside a slide or a screen.
//!
//! An inset is stored as its owner's 16th camera, so that erasures and cuts cover it like any track. Sources are numbered
//! in order, so a real 16th camera is known by the 15th.

use plenary_model::{ParticipantId, Source};

use crate::cuts::outside;
use crate::index::{Span, TrackInfo};
use crate::recording::{RecordingIndex, Track};

const INSET: Source = Source::Camera.with_index(Source::PER_TYPE - 1).expect("the last index");

impl TrackInfo {
    /// The source whose owner gets no inset.
    pub const BEFORE_INSET: Source = Source::Camera.with_index(Source::PER_TYPE - 2).expect("within the limit");

    /// The inset of a participant's first camera.
    #[must_use]
    pub const fn inset_of(participant: ParticipantId) -> Self {
        Self { participant, source: INSET }
    }
}

impl RecordingIndex {
    /// Whether a track is an inset, which users don't see as a track.
    #[must_use]
    pub fn is_inset(&self, track: &Track) -> bool {
        let before = TrackInfo { source: TrackInfo::BEFORE_INSET, ..track.info };
        track.info.source == INSET && self.tracks().iter().all(|other| other.info != before)
    }

    /// Divides the time in which a camera is `shown` between its track and its inset. The inset takes over at its first
    /// keyframe in each of `beside_stage`, and the camera again at its next keyframe, so that the picture has no gap.
    pub(crate) fn with_inset(&self, camera: usize, shown: Span, beside_stage: &[Span]) -> Vec<(usize, Span)> {
        let full = &self.tracks()[camera];
        let is_its_inset = |one: &Track| {
            (one.info.participant, one.codec()) == (full.info.participant, full.codec()) && self.is_inset(one)
        };
        let inset = self.tracks().iter().position(is_its_inset).filter(|_| full.info.source == Source::Camera);
        let Some(inset) = inset else { return vec![(camera, shown)] };
        let mut small: Vec<Span> = Vec::new();
        for sent in self.tracks()[inset].active() {
            for wanted in beside_stage {
                let free_ms = small.last().map_or(0, |last| last.end_ms);
                let start_ms = self.tracks()[inset].next_keyframe_ms(wanted.start_ms.max(sent.start_ms).max(free_ms));
                let end_ms = full.next_keyframe_ms(wanted.end_ms).min(sent.end_ms).min(shown.end_ms);
                small.extend((start_ms < wanted.end_ms.min(end_ms)).then_some(Span { start_ms, end_ms }));
            }
        }
        let large = outside(&[shown], &small).into_iter().map(|span| (camera, span));
        large.chain(small.into_iter().map(|span| (inset, span))).collect()
    }
}

impl Track {
    /// The time of the first keyframe at or after a time; the end of time if there is none.
    fn next_keyframe_ms(&self, from_ms: u64) -> u64 {
        let later = &self.locations[self.locations.partition_point(|one| one.fragment.start_ms < from_ms)..];
        later.iter().find(|one| one.fragment.keyframe).map_or(u64::MAX, |one| one.fragment.start_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Clip;
    use crate::scenes::scenes;
    use crate::testing::Recorded;

    /// The source, start and end of each clip of a lecturer's cameras, who shares a screen from 5 to 15 seconds.
    fn clips(further: &[(u128, Source, std::ops::Range<u64>)]) -> Vec<(Source, u64, u64)> {
        let lecture =
            [(1, Source::Microphone, 0..24_000), (1, Source::Camera, 0..24_000), (1, Source::Screen, 5_000..15_000)];
        let index = Recorded::of(&[0..12_000, 12_000..24_000], &[lecture.as_slice(), further].concat()).index;
        let describe = |clip: Clip| (index.tracks()[clip.track].info.source, clip.span.start_ms, clip.span.end_ms);
        Clip::all(&index, &scenes(&index)).into_iter().map(describe).filter(|clip| clip.0 != Source::Screen).collect()
    }

    #[test]
    fn beside_a_stage_the_inset_replaces_the_camera_without_a_gap() {
        // Keyframes come every two seconds, counted from the start of a track.
        let expected = [(Source::Camera, 0, 5_400), (INSET, 5_400, 16_000), (Source::Camera, 16_000, 24_000)];
        assert_eq!(clips(&[(1, INSET, 5_400..18_000), (2, INSET, 5_400..18_000)]), expected);
        let ended = [(Source::Camera, 0, 5_400), (INSET, 5_400, 9_000), (Source::Camera, 10_000, 24_000)];
        assert_eq!(clips(&[(1, INSET, 5_400..9_000)]), ended);
    }

    #[test]
    fn a_real_sixteenth_camera_is_no_inset() {
        let further = [(1, INSET, 0..24_000), (1, TrackInfo::BEFORE_INSET, 0..24_000)];
        assert_eq!(clips(&further), [(Source::Camera, 0, 24_000)]);
    }
}
