//! Writes parts.

use std::collections::BTreeMap;

use plenary_model::{ParticipantId, Source, WhiteboardId};

use crate::codec::Codec;
use crate::container::{Container, Sample};
use crate::frame::{Frame, SAMPLES_PER_MS};
use crate::index::{Format, Fragment, GAP_MS, IndexError, PART, PartIndex, Span, Stream, TrackInfo, media, seal};
use crate::whiteboard::{Section, WhiteboardWriter};
use crate::{silence, speech};

/// The maximum duration of a fragment. WebM block times are relative to their cluster, and overflow after 32 s.
const LONGEST_FRAGMENT_MS: u64 = 30_000;

/// The maximum size of a fragment, so that lengths fit in 32 bits.
const LARGEST_FRAGMENT: usize = 64 << 20;

/// The assumed duration of the last frame before a gap, if earlier frames give no estimate (30 frames per second).
const USUAL_FRAME_MS: u64 = 33;

/// Collects the frames of all tracks for one part.
#[derive(Debug)]
pub struct PartWriter {
    start_ms: u64,
    /// Video that was captured before this time is moved to it.
    video_from_ms: u64,
    tracks: Vec<TrackWriter>,
    whiteboards: BTreeMap<WhiteboardId, Section>,
    size: usize,
}

/// The frames of one track and codec.
#[derive(Debug)]
struct TrackWriter {
    info: TrackInfo,
    format: Format,
    /// The fragments that are complete.
    media: Vec<u8>,
    fragments: Vec<Fragment>,
    speech: Vec<Span>,
    /// The frames of the next fragment, and their data.
    samples: Vec<Sample>,
    data: Vec<u8>,
    /// The audio duration of the next fragment, in samples at 48 kHz; 0 for video.
    audio_samples: u64,
}

impl PartWriter {
    /// Begins a part. Any time between the end of the previous part and `start_ms` becomes a gap.
    #[must_use]
    pub const fn new(start_ms: u64) -> Self {
        Self { start_ms, video_from_ms: 0, tracks: Vec::new(), whiteboards: BTreeMap::new(), size: 0 }
    }

    /// Begins the part with which a node starts or resumes recording. The keyframes that it has requested can have been
    /// captured just before, and a viewer gets nothing from before the part.
    #[must_use]
    pub fn after_gap(start_ms: u64) -> Self {
        Self { video_from_ms: start_ms, ..Self::new(start_ms) }
    }

    /// Adds the next frame of a track.
    pub fn push(&mut self, track: TrackInfo, frame: &Frame) {
        let known = self.tracks.iter().position(|writer| writer.info == track && writer.format.codec == frame.codec);
        let at = known.unwrap_or_else(|| {
            self.tracks.push(TrackWriter::new(track, frame.codec));
            self.tracks.len() - 1
        });
        self.tracks[at].push(frame, if frame.codec.is_audio() { 0 } else { self.video_from_ms });
        self.size += frame.data.len();
    }

    /// Moves what `whiteboards` has collected into this part. Call it once, when the part ends at `end_ms`.
    pub fn take_whiteboards(&mut self, whiteboards: &mut WhiteboardWriter, end_ms: u64) {
        self.whiteboards = whiteboards.take(Span { start_ms: self.start_ms, end_ms });
        self.size += self.whiteboards.values().map(|section| section.lines.len()).sum::<usize>();
    }

    /// The total size in bytes of the content so far. Callers should end a part early if it takes too much memory.
    #[must_use]
    pub const fn size(&self) -> usize {
        self.size
    }

    /// Ends the part. Returns the part's bytes (including the encoded index) and the index as a value.
    #[must_use]
    pub fn finish(self, end_ms: u64) -> (Vec<u8>, PartIndex) {
        let (mut part, mut streams) = (Vec::with_capacity(self.size + self.size / 16), Vec::new());
        for track in self.tracks {
            let (media, stream) = track.finish(part.len() as u64);
            part.extend(media);
            streams.push(stream);
        }
        let span = Span { start_ms: self.start_ms, end_ms: end_ms.max(self.start_ms) };
        let whiteboards = self.whiteboards.into_iter().map(|(id, section)| section.write(id, &mut part)).collect();
        let index = PartIndex { span, streams, whiteboards };
        seal(&PART, &index, &index.whiteboards, &mut part);
        (part, index)
    }
}

impl TrackWriter {
    fn new(info: TrackInfo, codec: Codec) -> Self {
        Self {
            info,
            format: Format::new(codec),
            media: Vec::new(),
            fragments: Vec::new(),
            speech: Vec::new(),
            samples: Vec::new(),
            data: Vec::new(),
            audio_samples: 0,
        }
    }

    fn push(&mut self, frame: &Frame, from_ms: u64) {
        // Keep times increasing: a new session's first frames may have been captured before the old session's last.
        let earliest = self.last_ms().map_or(from_ms, |last| last + 1);
        let time_ms = frame.time_ms.max(earliest);
        if frame.codec.is_audio() {
            self.fill_until(time_ms);
        }
        if self.ends_before(frame, time_ms) {
            self.end_fragment(Some(time_ms));
        }
        if frame.keyframe {
            self.format.add(&frame.setup);
        }
        let audio_ms = frame.audio_ms();
        if frame.speech && self.info.source.first() == Source::Microphone {
            speech::add(&mut self.speech, Span { start_ms: time_ms, end_ms: time_ms + audio_ms });
        }
        let length = u32::try_from(frame.data.len()).unwrap_or(u32::MAX);
        self.samples.push(Sample { time_ms, duration_ms: narrow(audio_ms), length, keyframe: frame.keyframe });
        self.data.extend_from_slice(&frame.data);
        self.audio_samples += frame.audio_samples;
    }

    /// Adds silence up to this time, unless the interval is long enough to count as a gap.
    fn fill_until(&mut self, time_ms: u64) {
        let (Some(first), Some(last)) = (self.samples.first(), self.samples.last()) else { return };
        if time_ms - last.time_ms > GAP_MS {
            return;
        }
        // Find the audio's end by counting samples: timestamps are rounded and follow the capture clock.
        let end_ms = (first.time_ms + self.audio_samples / SAMPLES_PER_MS).max(last.time_ms + 1);
        let (samples, data) = silence::between(end_ms, time_ms);
        self.audio_samples += samples.iter().map(|sample| u64::from(sample.duration_ms) * SAMPLES_PER_MS).sum::<u64>();
        self.samples.extend(samples);
        self.data.extend(data);
    }

    /// The time of the last frame.
    fn last_ms(&self) -> Option<u64> {
        let before = || self.fragments.last().map(|fragment| fragment.start_ms + u64::from(fragment.last_ms));
        self.samples.last().map(|sample| sample.time_ms).or_else(before)
    }

    /// Whether a new fragment must begin with this frame. Players can only seek to the start of a fragment, and a
    /// fragment can't contain a gap.
    fn ends_before(&self, frame: &Frame, time_ms: u64) -> bool {
        let (Some(first), Some(last)) = (self.samples.first(), self.samples.last()) else { return false };
        frame.keyframe && !frame.codec.is_audio()
            || time_ms - last.time_ms > GAP_MS
            || time_ms - first.time_ms > LONGEST_FRAGMENT_MS
            || self.data.len() + frame.data.len() > LARGEST_FRAGMENT
    }

    /// Writes the fragment. `next` is the time of the next frame, if there is one.
    fn end_fragment(&mut self, next: Option<u64>) {
        let samples = &mut self.samples;
        let (Some(first), Some(last)) = (samples.first().copied(), samples.last().copied()) else { return };
        let before = samples.iter().rev().nth(1).map(|before| last.time_ms - before.time_ms);
        let usual = if self.format.codec.is_audio() {
            u64::from(last.duration_ms)
        } else {
            before.filter(|duration| *duration <= GAP_MS).unwrap_or(USUAL_FRAME_MS)
        };
        let follows = next.map(|next| next - last.time_ms).filter(|duration| *duration <= GAP_MS);
        let end = last.time_ms + follows.unwrap_or(usual);
        let ends: Vec<u64> = samples.iter().skip(1).map(|sample| sample.time_ms).chain([end]).collect();
        for (sample, end) in samples.iter_mut().zip(ends) {
            sample.duration_ms = narrow(end - sample.time_ms);
        }
        let length = Container::of(self.format.codec).write_fragment(samples, &self.data, &mut self.media);
        self.fragments.push(Fragment {
            length,
            start_ms: first.time_ms,
            last_ms: narrow(last.time_ms - first.time_ms),
            duration_ms: narrow(end - first.time_ms),
            frames: narrow(samples.len() as u64),
            keyframe: first.keyframe,
        });
        samples.clear();
        self.data.clear();
        self.audio_samples = 0;
    }

    fn finish(mut self, offset: u64) -> (Vec<u8>, Stream) {
        self.end_fragment(None);
        let stream = Stream {
            info: self.info,
            format: self.format,
            offset,
            checksum: crc32fast::hash(&self.media),
            fragments: self.fragments,
            speech: self.speech,
        };
        (self.media, stream)
    }
}

/// Converts a value to 32 bits. Durations and counts within a fragment always fit.
fn narrow(value: u64) -> u32 {
    u32::try_from(value).unwrap_or(u32::MAX)
}

/// Copies a part without the tracks and drawings of one participant. Returns `None` when the part has none.
///
/// # Errors
/// When the part is damaged.
pub fn without_participant(
    participant: ParticipantId,
    part: &[u8],
) -> Result<Option<(Vec<u8>, PartIndex)>, IndexError> {
    let PartIndex { span, mut streams, whiteboards } = PartIndex::decode(part)?;
    let before = streams.len();
    streams.retain(|stream| stream.info.participant != participant);
    if streams.len() == before && !whiteboards.iter().any(|one| one.has_content_of(participant)) {
        return Ok(None);
    }
    let mut copy = Vec::new();
    for stream in &mut streams {
        let media = media(part, stream).filter(|media| crc32fast::hash(media) == stream.checksum);
        let media = media.ok_or(IndexError::Damaged)?;
        stream.offset = copy.len() as u64;
        copy.extend_from_slice(media);
    }
    let whiteboards = whiteboards.into_iter().map(|one| one.copy_without(participant, part, &mut copy));
    let index = PartIndex { span, streams, whiteboards: whiteboards.collect::<Result<_, _>>()? };
    seal(&PART, &index, &index.whiteboards, &mut copy);
    Ok(Some((copy, index)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{camera, picture, speech};

    /// The fragments of the only track: start, duration, number of frames, and whether it begins with a keyframe.
    fn fragments(frames: &[Frame]) -> Vec<(u64, u32, u32, bool)> {
        let mut writer = PartWriter::new(0);
        frames.iter().for_each(|frame| writer.push(camera(1), frame));
        let (part, index) = writer.finish(6_000);
        assert_eq!(PartIndex::decode(&part), Ok(index.clone()));
        assert_eq!(index.check(&part), Ok(()));
        let fragment =
            |fragment: &Fragment| (fragment.start_ms, fragment.duration_ms, fragment.frames, fragment.keyframe);
        index.streams[0].fragments.iter().map(fragment).collect()
    }

    #[test]
    fn a_keyframe_from_just_before_a_resumption_is_moved_into_the_part() {
        for (mut writer, start_ms) in [(PartWriter::after_gap(1_000), 1_000), (PartWriter::new(1_000), 980)] {
            writer.push(camera(1), &picture(980, true));
            assert_eq!(writer.finish(7_000).1.streams[0].fragments[0].start_ms, start_ms);
        }
    }

    #[test]
    fn fragments_begin_with_keyframes_and_after_gaps() {
        let times = [(10, true), (50, false), (90, true), (130, false), (5_000, false)];
        let frames = times.map(|(time_ms, keyframe)| picture(time_ms, keyframe));
        assert_eq!(fragments(&frames), [(10, 80, 2, true), (90, 80, 2, true), (5_000, 33, 1, false)]);
    }

    #[test]
    fn stored_times_increase_even_if_frame_times_do_not() {
        let frames = [(100, true), (90, false), (101, false)].map(|(time_ms, keyframe)| picture(time_ms, keyframe));
        assert_eq!(fragments(&frames), [(100, 3, 3, true)]);
    }

    #[test]
    fn speech_is_noted_for_microphones() {
        let mut writer = PartWriter::new(0);
        let microphone = TrackInfo { source: Source::Microphone, ..camera(1) };
        for time_ms in (0..6_000).step_by(20) {
            let speaks = (1_000..2_000).contains(&time_ms) || (2_500..3_000).contains(&time_ms) || time_ms > 5_000;
            writer.push(microphone, &speech(time_ms, speaks));
        }
        let (_, index) = writer.finish(6_000);
        let expected = [Span { start_ms: 1_000, end_ms: 3_000 }, Span { start_ms: 5_020, end_ms: 6_000 }];
        assert_eq!(index.streams[0].speech, expected);
        assert_eq!(index.streams[0].fragments.len(), 1);
    }

    #[test]
    fn packets_omitted_by_the_encoder_are_filled_with_silence() {
        let frames = |times: &[u64]| {
            let mut writer = PartWriter::new(0);
            times.iter().for_each(|time_ms| writer.push(camera(1), &speech(*time_ms, false)));
            let fragments = writer.finish(6_000).1.streams.remove(0).fragments;
            fragments
                .iter()
                .map(|fragment| (fragment.start_ms, fragment.duration_ms, fragment.frames))
                .collect::<Vec<_>>()
        };
        assert_eq!(frames(&[0, 20, 420, 820]), [(0, 840, 42)], "a packet every 400 ms");
        assert_eq!(frames(&[0, 21, 39, 61, 80]), [(0, 100, 5)], "times are rounded");
        assert_eq!(frames(&[0, 40, 61]), [(0, 81, 4)], "a packet was lost");
        assert_eq!(frames(&[0, 3_000]), [(0, 20, 1), (3_000, 20, 1)], "somebody was muted");
    }

    #[test]
    fn a_person_can_be_removed_from_a_part() {
        let mut writer = PartWriter::new(0);
        for (person, bytes) in [(1, b"aaaa"), (2, b"bbbb"), (3, b"cccc")] {
            writer.push(camera(person), &Frame { data: bytes.to_vec(), ..picture(10, true) });
        }
        let (part, _) = writer.finish(6_000);
        assert_eq!(without_participant(camera(4).participant, &part), Ok(None));
        let (copy, index) = without_participant(camera(2).participant, &part).unwrap().unwrap();
        assert!(!copy.windows(4).any(|bytes| bytes == b"bbbb"));
        assert_eq!(index.tracks().collect::<Vec<_>>(), [camera(1), camera(3)]);
        assert_eq!((PartIndex::decode(&copy), index.check(&copy)), (Ok(index.clone()), Ok(())));
        let damaged = [&b"x"[..], &part[1..]].concat();
        assert_eq!(index.check(&damaged), Err(IndexError::Damaged));
        assert_eq!(without_participant(camera(2).participant, &damaged), Err(IndexError::Damaged));
    }
}
