//! Clips: the video of a camera or screen for as long as the scenes show it, and not a frame more.

use std::ops::Range;

use crate::codec::Codec;
use crate::container::Container;
use crate::cuts::outside;
use crate::file::{Piece, TrackFile};
use crate::index::Span;
use crate::recording::{FragmentLocation, RecordingIndex};
use crate::scenes::{Scene, Stage};

/// An uninterrupted stretch of a track. Its methods take the index that it was made from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Clip {
    /// The number of the track in [`RecordingIndex::tracks`].
    pub track: usize,
    /// From the first keyframe that is shown, which is the file's time 0, until the track is no longer shown.
    pub span: Span,
    fragments: Range<usize>,
}

impl Clip {
    /// The clips of these scenes, in the order of their start.
    #[must_use]
    pub fn all(index: &RecordingIndex, scenes: &[Scene]) -> Vec<Self> {
        let camera = |scene: &Scene| scene.speaker?.track;
        let screen = |scene: &Scene| if let Stage::Screen(shown) = scene.stage? { shown.track } else { None };
        let mut clips = Vec::new();
        for shown in [camera, screen] {
            let runs = scenes.chunk_by(|one, next| one.span.end_ms == next.span.start_ms && shown(one) == shown(next));
            for (track, run) in runs.filter_map(|run| Some((shown(&run[0])?, run))) {
                let whole = Span { end_ms: run[run.len() - 1].span.end_ms, ..run[0].span };
                let alone = Vec::from_iter(run.iter().filter(|scene| scene.stage.is_none()).map(|scene| scene.span));
                let pieces = index.with_inset(track, whole, &outside(&[whole], &alone));
                clips.extend(pieces.into_iter().filter_map(|(track, span)| Self::within(index, track, span)));
            }
        }
        clips.sort_by_key(|clip| clip.span.start_ms);
        clips
    }

    fn within(index: &RecordingIndex, track: usize, shown: Span) -> Option<Self> {
        let all = &index.tracks()[track].locations;
        let [from, to] = [shown.start_ms, shown.end_ms].map(|ms| all.partition_point(|one| one.fragment.start_ms < ms));
        let first = (from..to).find(|at| all[*at].fragment.keyframe)?;
        // The fragments of two recording nodes can overlap.
        let end = (first..to).find(|at| outlasts(&all[*at], shown)).map_or(to, |last| last + 1);
        Some(Self { track, span: Span { start_ms: all[first].fragment.start_ms, ..shown }, fragments: first..end })
    }

    fn locations<'i>(&self, index: &'i RecordingIndex) -> &'i [FragmentLocation] {
        &index.tracks()[self.track].locations[self.fragments.clone()]
    }

    /// The last fragment, if it has frames that are not shown. The index does not know where they begin.
    #[must_use]
    pub fn fragment_to_shorten(&self, index: &RecordingIndex) -> Option<Piece> {
        self.locations(index).last().filter(|last| outlasts(last, self.span)).map(FragmentLocation::piece)
    }

    /// The clip's file. `last` is the content of [`Self::fragment_to_shorten`]. `None` if that is damaged.
    #[must_use]
    pub fn file(&self, index: &RecordingIndex, last: &[u8]) -> Option<TrackFile> {
        let track = index.tracks()[self.track].excerpt(self.fragments.clone())?;
        let Some(location) = track.locations.last().filter(|last| outlasts(last, self.span)) else {
            return Some(track.file());
        };
        let mut kept = Container::of(track.codec()).read_fragment(location.fragment.start_ms, last);
        kept.retain(|(sample, _)| sample.time_ms < self.span.end_ms);
        let (sample, _) = kept.last_mut()?;
        sample.duration_ms = u32::try_from(self.span.end_ms - sample.time_ms).ok()?;
        track.shortened_file(&kept)
    }

    /// The fragment with a keyframe from the middle of the clip, if [`Self::still`] can make a picture of it.
    #[must_use]
    pub fn fragment_for_still(&self, index: &RecordingIndex) -> Option<Piece> {
        let all = self.locations(index);
        let keyframe = all[..=all.len() / 2].iter().rfind(|one| one.fragment.keyframe)?;
        (index.tracks()[self.track].codec() == Codec::Vp8).then(|| keyframe.piece())
    }

    /// The first frame of a fragment as a WebP picture, whose lossy format is a VP8 keyframe (RFC 9649 §2.5).
    #[must_use]
    pub fn still(fragment: &[u8]) -> Option<Vec<u8>> {
        let (sample, data) = Container::WebM.read_fragment(0, fragment).into_iter().next()?;
        let padding = &[0][..data.len() % 2];
        let [whole, length] = [12 + sample.length.next_multiple_of(2), sample.length].map(u32::to_le_bytes);
        Some([&b"RIFF"[..], &whole, b"WEBPVP8 ", &length, &fragment[data], padding].concat())
    }
}

/// Whether a fragment has a frame after the end of `time`.
fn outlasts(FragmentLocation { fragment, .. }: &FragmentLocation, time: Span) -> bool {
    fragment.start_ms + u64::from(fragment.last_ms) >= time.end_ms
}

#[cfg(test)]
mod tests {
    use plenary_model::Source;

    use super::*;
    use crate::container::Sample;
    use crate::scenes::scenes;
    use crate::testing::{Recorded, marks};

    #[test]
    fn a_clip_begins_at_a_keyframe_and_ends_with_the_last_frame_that_is_shown() {
        let sent = [
            (1, Source::Camera, 0..24_000),
            (2, Source::Camera, 0..24_000),
            (3, Source::Camera, 0..24_000),
            (1, Source::Microphone, 0..7_300),
            (2, Source::Microphone, 7_300..14_500),
            (1, Source::Microphone, 14_500..24_000),
            (3, Source::Screen, 9_000..13_000),
        ];
        let recorded = Recorded::of(&[0..6_000, 6_000..12_000, 12_000..18_000, 20_000..24_000], &sent);
        let index = &recorded.index;
        let frames = |clip: &Clip| {
            let last = clip.fragment_to_shorten(index).map(|piece| recorded.read(&piece)).unwrap_or_default();
            let frames = marks(&recorded.read_file(&clip.file(index, &last).unwrap()));
            assert!(frames.windows(2).all(|pair| pair[1] == (pair[0].0, pair[0].1 + 100)), "{frames:?}");
            assert_eq!(frames[0].1, clip.span.start_ms);
            (frames[0].0, frames[0].1, frames[frames.len() - 1].1)
        };
        let found = Vec::from_iter(Clip::all(index, &scenes(index)).iter().map(frames));
        // Keyframes come every two seconds, counted from the start of a track.
        let expected =
            [(1, 0, 7_200), (2, 8_000, 14_400), (3, 9_000, 12_900), (1, 16_000, 17_900), (1, 20_000, 23_900)];
        assert_eq!(found, expected);
    }

    #[test]
    fn a_shortened_fragment_equals_one_that_never_had_more_frames() {
        let lengths = [1, 122, 123, 20_000, 5];
        let sample = |(number, length): (u64, u32)| Sample {
            time_ms: 500 + number * 40,
            duration_ms: 40,
            length,
            keyframe: number == 0,
        };
        let samples = Vec::from_iter((0..).zip(lengths).map(sample));
        let data = Vec::from_iter((0..=u8::MAX).cycle().take(lengths.iter().sum::<u32>() as usize));
        for container in [Container::WebM, Container::Mp4] {
            let written = |count: usize| {
                let (mut out, length) = (Vec::new(), lengths[..count].iter().sum::<u32>() as usize);
                container.write_fragment(&samples[..count], &data[..length], &mut out);
                out
            };
            let whole = written(5);
            let read = container.read_fragment(500, &whole);
            assert!(read.iter().map(|(one, _)| one.time_ms).eq(samples.iter().map(|one| one.time_ms)));
            for count in 1..=5 {
                let (begins, rest) = container.shorten(&read[..count], 1, 500).unwrap();
                assert_eq!([&begins, &whole[rest]].concat(), written(count), "{container:?} with {count}");
            }
            assert_eq!(container.read_fragment(500, &whole[..whole.len() - 1]), read[..4]);
        }
    }
}
