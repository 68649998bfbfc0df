//! Cuts: stretches that a host has taken out of a recording. All lists of cuts are sorted, and don't overlap.
//!
//! | function | removes | for |
//! |---|---|---|
//! | [`RecordingIndex::cut`] | the time | readers that trim the media themselves |
//! | [`RecordingIndex::without_frames_in`] | whole fragments | track files |
//! | [`without_cuts`] | single frames, from a stored part | deleting cuts for good |

use plenary_model::{Cut, WhiteboardId};

use crate::container::{Container, Sample};
use crate::index::{Fragment, IndexError, PART, PartIndex, Span, Stream, media, seal};
use crate::recording::{RecordingIndex, Track};

impl From<Cut> for Span {
    fn from(Cut { start_ms, end_ms }: Cut) -> Self {
        Self { start_ms, end_ms }
    }
}

impl Span {
    /// Whether this interval, or this moment if it is empty, reaches into a cut.
    #[must_use]
    pub fn is_cut(self, cuts: &[Self]) -> bool {
        cuts.iter().any(|&Self { start_ms, end_ms }| Cut { start_ms, end_ms }.overlaps(self.start_ms, self.end_ms))
    }

    /// The pieces of this interval that are outside the cuts.
    pub fn outside(self, cuts: &[Self]) -> impl Iterator<Item = Self> {
        let starts = std::iter::once(0).chain(cuts.iter().map(|cut| cut.end_ms));
        let ends = cuts.iter().map(|cut| cut.start_ms).chain([u64::MAX]);
        let piece =
            move |(start_ms, end_ms)| Self { start_ms: self.start_ms.max(start_ms), end_ms: self.end_ms.min(end_ms) };
        starts.zip(ends).map(piece).filter(|piece| piece.duration_ms() > 0)
    }
}

/// The pieces of `spans` that are outside the cuts.
pub(crate) fn outside(spans: &[Span], cuts: &[Span]) -> Vec<Span> {
    spans.iter().flat_map(|span| span.outside(cuts)).collect()
}

impl RecordingIndex {
    /// The index as if the cuts had not been recorded. Tracks and whiteboards keep their numbers and their whole files.
    #[must_use]
    pub fn cut(&self, cuts: &[Span]) -> Self {
        let mut index = self.clone();
        if cuts.is_empty() {
            return index;
        }
        index.parts = outside(&self.parts, cuts);
        // The parts of two recording nodes can overlap, and so can their pieces.
        index.parts.sort_by_key(|part| part.start_ms);
        index.tracks.iter_mut().for_each(|track| track.speech = outside(&track.speech, cuts));
        index.whiteboards.iter_mut().for_each(|whiteboard| whiteboard.shown = outside(&whiteboard.shown, cuts));
        index.cuts = cuts.to_vec();
        index
    }

    /// The cuts that [`Self::cut`] has applied.
    #[must_use]
    pub fn cuts(&self) -> &[Span] {
        &self.cuts
    }

    /// Leaves out each fragment that has a frame of a cut. Video resumes at a keyframe. The timeline stays as it is.
    #[must_use]
    pub fn without_frames_in(mut self, cuts: &[Span]) -> Self {
        if !cuts.is_empty() {
            self.tracks = self.tracks.into_iter().filter_map(|track| track.without_frames_in(cuts)).collect();
        }
        self
    }

    /// The index with only the files that have nothing of the cuts. A whiteboard's timeline can't be divided, so it is
    /// left out if it was shown during one.
    #[must_use]
    pub fn with_files_outside(&self, cuts: &[Span]) -> Self {
        let mut index = self.clone().without_frames_in(cuts);
        index.whiteboards.retain(|whiteboard| !whiteboard.shown.iter().any(|span| span.is_cut(cuts)));
        index
    }
}

impl Track {
    fn without_frames_in(mut self, cuts: &[Span]) -> Option<Self> {
        let is_audio = self.codec().is_audio();
        let (mut cuts_before, mut lacks_frames) = (0, false);
        self.locations.retain(|location| {
            let fragment = location.fragment;
            let begun = cuts.partition_point(|cut| cut.start_ms <= fragment.start_ms);
            // The frames that this fragment depends on may be gone from the parts already.
            let follows_cut = std::mem::replace(&mut cuts_before, begun) != begun;
            let end_ms = if is_audio { fragment.end_ms() } else { fragment.start_ms + u64::from(fragment.last_ms) + 1 };
            let is_cut = Span { start_ms: fragment.start_ms, end_ms }.is_cut(cuts);
            lacks_frames = is_cut || !fragment.keyframe && (lacks_frames || follows_cut);
            !lacks_frames
        });
        Some(Self { speech: outside(&self.speech, cuts), ..self.excerpt(0..self.locations.len())? })
    }
}

/// Copies a part without the frames of the cuts, and with only the whiteboards' lines for which `keeps_line` holds.
/// Returns `None` if that changes nothing.
///
/// Later video can depend on the removed frames, so the recording's index needs [`RecordingIndex::without_frames_in`].
///
/// # Errors
/// When the part is damaged.
pub fn without_cuts(
    cuts: &[Span],
    keeps_line: impl Fn(WhiteboardId, &[u8]) -> bool,
    part: &[u8],
) -> Result<Option<(Vec<u8>, PartIndex)>, IndexError> {
    let mut index = PartIndex::decode(part)?;
    let mut fragments = index.streams.iter().flat_map(|stream| &stream.fragments);
    let has_frames = fragments.any(|one| Span { start_ms: one.start_ms, end_ms: one.end_ms() }.is_cut(cuts));
    if !has_frames && index.whiteboards.iter().all(|one| one.runs.is_empty()) {
        return Ok(None);
    }
    index.check(part)?;
    let mut copy = Vec::new();
    for stream in &mut index.streams {
        copy_stream(stream, cuts, part, &mut copy).ok_or(IndexError::Damaged)?;
    }
    index.streams.retain(|stream| !stream.fragments.is_empty());
    let whiteboards = index.whiteboards.into_iter().map(|one| {
        let id = one.id;
        one.copy_where(|_, line| keeps_line(id, line), part, &mut copy)
    });
    index.whiteboards = whiteboards.collect::<Result<_, _>>()?;
    seal(&PART, &index, &index.whiteboards, &mut copy);
    Ok((copy != part).then_some((copy, index)))
}

/// Appends a stream's frames outside the cuts to `copy`, and makes `stream` describe them.
fn copy_stream(stream: &mut Stream, cuts: &[Span], part: &[u8], copy: &mut Vec<u8>) -> Option<()> {
    let (container, is_audio) = (Container::of(stream.format.codec), stream.format.codec.is_audio());
    let (mut rest, offset) = (media(part, stream)?, copy.len());
    for fragment in std::mem::take(&mut stream.fragments) {
        let bytes = rest.split_off(..fragment.length as usize)?;
        let mut frames = container.read_fragment(fragment.start_ms, bytes);
        let ends: Vec<u64> = frames.iter().skip(1).map(|(next, _)| next.time_ms).chain([fragment.end_ms()]).collect();
        for ((sample, _), end_ms) in frames.iter_mut().zip(ends) {
            sample.duration_ms = u32::try_from(end_ms.checked_sub(sample.time_ms)?).ok()?;
        }
        // A picture is from one moment, however long it is displayed.
        let is_cut = |sample: &Sample| {
            let end_ms = sample.time_ms + if is_audio { u64::from(sample.duration_ms) } else { 0 };
            Span { start_ms: sample.time_ms, end_ms }.is_cut(cuts)
        };
        if frames.len() == fragment.frames as usize && !frames.iter().any(|(sample, _)| is_cut(sample)) {
            copy.extend_from_slice(bytes);
            stream.fragments.push(fragment);
            continue;
        }
        // A fragment of video has no keyframe after its first frame, so nothing after a cut could be decoded.
        let runs = frames.split(|(sample, _)| is_cut(sample)).take(if is_audio { usize::MAX } else { 1 });
        for run in runs.filter(|run| !run.is_empty()) {
            let samples: Vec<Sample> = run.iter().map(|(sample, _)| *sample).collect();
            let data: Vec<&[u8]> = run.iter().map(|(_, range)| &bytes[range.clone()]).collect();
            let (first, last) = (samples.first()?, samples.last()?);
            let last_ms = u32::try_from(last.time_ms - first.time_ms).ok()?;
            stream.fragments.push(Fragment {
                length: container.write_fragment(&samples, &data.concat(), copy),
                start_ms: first.time_ms,
                last_ms,
                duration_ms: last_ms + last.duration_ms,
                frames: u32::try_from(samples.len()).ok()?,
                keyframe: first.keyframe,
            });
        }
    }
    (stream.offset, stream.checksum) = (offset as u64, crc32fast::hash(&copy[offset..]));
    stream.speech = outside(&stream.speech, cuts);
    Some(())
}

#[cfg(test)]
mod tests {
    use plenary_model::Source;

    use super::*;
    use crate::codec::Codec;
    use crate::frame::Frame;
    use crate::part::PartWriter;
    use crate::testing::{Recorded, camera, marks, picture, speech, track};

    fn spans(times: &[(u64, u64)]) -> Vec<Span> {
        times.iter().map(|&(start_ms, end_ms)| Span { start_ms, end_ms }).collect()
    }

    #[test]
    fn the_timeline_is_as_if_the_cuts_had_not_been_recorded() {
        let sent = [
            (1, Source::Microphone, 0..7_000),
            (2, Source::Microphone, 7_000..12_000),
            (2, Source::Screen, 8_000..11_000),
            (1, Source::Microphone, 12_000..18_000),
        ];
        let whole = Recorded::of(&[0..6_000, 6_000..12_000, 12_000..18_000], &sent).index;
        let cut = whole.cut(&spans(&[(0, 500), (6_500, 12_500), (17_000, 99_000)]));
        assert_eq!((cut.recorded(), cut.gaps()), (spans(&[(500, 6_500), (12_500, 17_000)]), spans(&[(6_500, 12_500)])));
        assert_eq!(
            [whole.speakers().len(), whole.screens().len(), cut.speakers().len(), cut.screens().len()],
            [3, 1, 1, 0]
        );
        assert!(cut.tracks().iter().map(Track::file).eq(whole.tracks().iter().map(Track::file)));
        assert_eq!(whole.cut(&[]), whole);
    }

    #[test]
    fn tracks_are_rounded_inwards_and_resume_at_a_keyframe() {
        let recorded = Recorded::of(
            &[0..3_000, 3_000..5_000, 5_000..9_000],
            &[(1, Source::Camera, 0..9_000), (2, Source::Camera, 4_100..4_500)],
        );
        let index = recorded.index.with_files_outside(&spans(&[(3_500, 4_500)]));
        let [track] = index.tracks() else { panic!("the second camera was on only during the cut") };
        let times = marks(&recorded.read_file(&track.file())).into_iter().map(|(_, time_ms)| time_ms);
        assert_eq!(Vec::from_iter(times), Vec::from_iter((0..3_000).chain(6_000..9_000).step_by(100)));
    }

    #[test]
    fn a_part_loses_exactly_the_frames_of_a_cut_and_those_that_depend_on_them() {
        for codec in [Codec::Vp8, Codec::H264] {
            let mut writer = PartWriter::new(0);
            let marked = |who, frame: Frame| Frame { data: format!("<frame {who} {}>", frame.time_ms).into(), ..frame };
            for time_ms in (0..6_000).step_by(20) {
                writer.push(track(1, Source::Microphone), &marked(1, speech(time_ms, true)));
                writer.push(camera(2), &marked(2, Frame { codec, ..picture(time_ms, time_ms % 2_000 == 0) }));
            }
            let (part, _) = writer.finish(6_000);
            let cuts = spans(&[(1_010, 2_500)]);
            let (copy, index) = without_cuts(&cuts, |_, _| true, &part).unwrap().unwrap();
            let sound = (0..1_000).chain(2_500..6_000).step_by(20).map(|time_ms| (1, time_ms));
            let video = (0..1_020).chain(4_000..6_000).step_by(20).map(|time_ms| (2, time_ms));
            assert_eq!(marks(&copy), Vec::from_iter(sound.chain(video)), "{codec:?}");
            assert_eq!((PartIndex::decode(&copy), index.check(&copy)), (Ok(index.clone()), Ok(())));
            assert_eq!(index.streams[0].speech, spans(&[(0, 1_010), (2_500, 6_000)]));
            assert_eq!(without_cuts(&cuts, |_, _| true, &copy), Ok(None));

            let joined = RecordingIndex::join(vec![(0, copy.len() as u64, index)]);
            let kept = joined.clone().without_frames_in(&cuts);
            assert!(kept.tracks().iter().map(Track::file).eq(joined.tracks().iter().map(Track::file)));
        }
    }
}
