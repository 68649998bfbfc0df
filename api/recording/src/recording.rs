//! The index of a whole recording.

use std::collections::BTreeMap;
use std::ops::Range;

use plenary_model::ParticipantId;
use serde::{Deserialize, Serialize};

use crate::codec::Codec;
use crate::container::{Container, StoredSample};
use crate::file::{Piece, TrackFile};
use crate::index::{Format, Fragment, GAP_MS, IndexError, PartIndex, RECORDING, Span, Stream, TrackInfo, open, seal};
use crate::whiteboard::{Whiteboard, WhiteboardsBuilder};
use crate::{silence, speech};

/// A longer end without content is cut off, such as the time in which a deserted meeting waits for people to return.
const MAX_EMPTY_END_MS: u64 = 60_000;

/// The table of contents of a recording. It can be stored, or rebuilt from the indexes of the parts at any time, even
/// during the recording.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
pub struct RecordingIndex {
    /// The intervals that the parts cover, in order.
    pub(crate) parts: Vec<Span>,
    pub(crate) tracks: Vec<Track>,
    /// Stored after the other fields; see [`seal`].
    #[serde(skip)]
    pub(crate) whiteboards: Vec<Whiteboard>,
    /// See [`Self::cuts`]. They are not stored.
    #[serde(skip)]
    pub(crate) cuts: Vec<Span>,
}

/// A track of a recording. If a participant used several codecs for one source, there is a track for each codec.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Track {
    pub info: TrackInfo,
    /// The interval from the start of the track's first frame to the end of its last frame.
    pub span: Span,
    /// The intervals in which the participant spoke; empty unless the source is a microphone.
    pub speech: Vec<Span>,
    pub(crate) format: Format,
    pub(crate) locations: Vec<FragmentLocation>,
}

/// The location of a fragment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FragmentLocation {
    part: u32,
    offset: u64,
    pub(crate) fragment: Fragment,
}

impl FragmentLocation {
    /// The stored fragment.
    pub(crate) fn piece(&self) -> Piece {
        self.section(0..u64::from(self.fragment.length))
    }

    fn section(&self, bytes: Range<u64>) -> Piece {
        let range = self.offset.saturating_add(bytes.start)..self.offset.saturating_add(bytes.end);
        Piece::Part { number: self.part, range }
    }
}

impl RecordingIndex {
    /// Joins the indexes of parts, each with the number and the size of the part.
    ///
    /// After a missing part, each track resumes at its next keyframe.
    #[must_use]
    pub fn join(mut parts: Vec<(u32, u64, PartIndex)>) -> Self {
        parts.sort_by_key(|(number, _, index)| (index.span.start_ms, *number));
        if let Some(last) = parts.iter().rposition(|(_, _, index)| index.has_content()) {
            let limit_ms = parts[last].2.span.end_ms.saturating_add(MAX_EMPTY_END_MS);
            // A gap may be lost media, which the cut must not hide.
            let has_gap = parts[last..].windows(2).any(|pair| pair[0].2.span.end_ms != pair[1].2.span.start_ms);
            if !has_gap && parts.last().is_some_and(|(_, _, index)| index.span.end_ms > limit_ms) {
                parts.truncate(last + 1);
            }
        }
        let mut joined = Self::default();
        let mut tracks: BTreeMap<(TrackInfo, &str), TrackBuilder> = BTreeMap::new();
        let mut builder = WhiteboardsBuilder::default();
        for (number, size, PartIndex { span, streams, whiteboards }) in parts {
            builder.add(number, size, span, whiteboards);
            if joined.parts.last().is_some_and(|before| before.end_ms != span.start_ms) {
                tracks.values_mut().for_each(|track| track.lacks_frames = true);
            }
            joined.parts.push(span);
            for stream in streams {
                let key = (stream.info, stream.format.codec.name());
                tracks.entry(key).or_insert_with(|| TrackBuilder::new(&stream)).add(number, size, stream);
            }
        }
        joined.tracks = tracks.into_values().filter_map(TrackBuilder::finish).collect();
        joined.whiteboards = builder.finish();
        joined
    }

    /// Reads a stored index.
    ///
    /// # Errors
    /// When it is damaged.
    pub fn decode(bytes: &[u8]) -> Result<Self, IndexError> {
        open(&RECORDING, bytes).map(|(index, whiteboards): (Self, _)| Self { whiteboards, ..index })
    }

    /// What precedes the index in a stored object. No release's [`Self::decode`] reads it.
    #[must_use]
    pub fn preamble(bytes: &[u8]) -> &[u8] {
        crate::index::before_index(bytes).unwrap_or_default()
    }

    /// The bytes to store.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        seal(&RECORDING, self, &self.whiteboards, &mut bytes);
        bytes
    }

    /// The interval from the start of the first part to the end of the last part.
    #[must_use]
    pub fn span(&self) -> Span {
        let start_ms = self.parts.first().map_or(0, |part| part.start_ms);
        Span { start_ms, end_ms: self.parts.iter().map(|part| part.end_ms).max().unwrap_or(start_ms) }
    }

    /// All tracks, ordered by participant and source.
    #[must_use]
    pub fn tracks(&self) -> &[Track] {
        &self.tracks
    }

    /// The whiteboards that were shown to everyone, oldest first.
    #[must_use]
    pub fn whiteboards(&self) -> &[Whiteboard] {
        &self.whiteboards
    }

    /// Whether there is nothing to play.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.tracks.is_empty() && self.whiteboards.is_empty()
    }

    /// The participant of each track, in the order in which the tracks start.
    #[must_use]
    pub fn participants(&self) -> Vec<ParticipantId> {
        let mut tracks: Vec<&Track> = self.tracks().iter().collect();
        tracks.sort_by_key(|track| track.span.start_ms);
        tracks.into_iter().map(|track| track.info.participant).collect()
    }

    /// The intervals between parts, in which the recording was paused or a part was lost.
    #[must_use]
    pub fn gaps(&self) -> Vec<Span> {
        between(self.parts.iter().copied(), 0)
    }

    /// The recorded intervals between the gaps.
    #[must_use]
    pub fn recorded(&self) -> Vec<Span> {
        let Span { mut start_ms, end_ms } = self.span();
        let mut recorded = Vec::new();
        for gap in self.gaps().into_iter().chain([Span { start_ms: end_ms, end_ms }]) {
            recorded.push(Span { start_ms, end_ms: gap.start_ms });
            start_ms = gap.end_ms;
        }
        recorded.retain(|span| span.duration_ms() > 0);
        recorded
    }
}

impl Track {
    #[must_use]
    pub const fn codec(&self) -> Codec {
        self.format.codec
    }

    /// The largest frame width and height; 0 for audio.
    #[must_use]
    pub const fn size(&self) -> (u16, u16) {
        (self.format.width, self.format.height)
    }

    /// The average number of frames per second, rounded down.
    #[must_use]
    pub fn frame_rate(&self) -> u64 {
        let frames: u64 = self.locations.iter().map(|location| u64::from(location.fragment.frames)).sum();
        frames * 1_000 / self.span.duration_ms().max(1)
    }

    /// The name of the track's file, which is unique in the recording, such as `participant_…-camera-vp8.webm`.
    #[must_use]
    pub fn file_name(&self) -> String {
        let extension = match Container::of(self.codec()) {
            Container::WebM => "webm",
            Container::Mp4 => "mp4",
        };
        let codec = self.codec().name().to_lowercase();
        format!("{}-{}-{codec}.{extension}", self.info.participant, self.info.source)
    }

    /// The media type of the track's file.
    #[must_use]
    pub const fn media_type(&self) -> &'static str {
        match (Container::of(self.codec()), self.codec().is_audio()) {
            (Container::WebM, true) => "audio/webm",
            (Container::WebM, false) => "video/webm",
            (Container::Mp4, _) => "video/mp4",
        }
    }

    /// The intervals of more than two seconds without a frame, for example because the participant was muted.
    #[must_use]
    pub fn gaps(&self) -> Vec<Span> {
        let fragments = self.locations.iter().map(|location| location.fragment);
        between(fragments.map(|fragment| Span { start_ms: fragment.start_ms, end_ms: fragment.end_ms() }), GAP_MS)
    }

    /// The section of the track that a player needs for this interval, if any. Video begins at the preceding keyframe.
    #[must_use]
    pub fn during(&self, time: Span) -> Option<Self> {
        let end = self.locations.partition_point(|location| location.fragment.start_ms < time.end_ms);
        let before = self.locations[..end].partition_point(|location| location.fragment.start_ms <= time.start_ms);
        let is_key = |location: &FragmentLocation| location.fragment.keyframe;
        let start = if self.codec().is_audio() {
            self.locations[..end].partition_point(|location| location.fragment.end_ms() <= time.start_ms)
        } else {
            self.locations[..before].iter().rposition(is_key).unwrap_or(0)
        };
        self.excerpt(start..end)
    }

    /// The section of the track that has these of its fragments, if there are any.
    pub(crate) fn excerpt(&self, fragments: Range<usize>) -> Option<Self> {
        let locations = self.locations[fragments].to_vec();
        let start_ms = locations.first()?.fragment.start_ms;
        let end_ms = locations.iter().map(|location| location.fragment.end_ms()).max()?;
        let span = Span { start_ms, end_ms };
        Some(Self { info: self.info, span, speech: Vec::new(), format: self.format.clone(), locations })
    }

    /// The file with the whole track. It begins with the first frame: its time 0 is the start of [`Track::span`].
    #[must_use]
    pub fn file(&self) -> TrackFile {
        self.file_of(self.chunks())
    }

    /// Like [`Self::file`], with only these frames of the last fragment.
    pub(crate) fn shortened_file(&self, kept: &[StoredSample]) -> Option<TrackFile> {
        let mut chunks = self.chunks();
        let number = u32::try_from(chunks.len()).ok()?;
        let (Chunk { time_ms, fragment, content }, (last, _)) = (chunks.last_mut()?, kept.last()?);
        let (begins, rest) = Container::of(self.codec()).shorten(kept, number, *time_ms)?;
        fragment.length = u32::try_from(begins.len() + rest.len()).ok()?;
        fragment.duration_ms = u32::try_from(last.time_ms - fragment.start_ms).ok()? + last.duration_ms;
        *content = Content::Shortened(begins, self.locations.last()?.section(rest.start as u64..rest.end as u64));
        Some(self.file_of(chunks))
    }

    fn file_of(&self, chunks: Vec<Chunk>) -> TrackFile {
        let container = Container::of(self.codec());
        let fragments: Vec<(u64, Fragment)> = chunks.iter().map(|chunk| (chunk.time_ms, chunk.fragment)).collect();
        let mut file = TrackFile::default();
        file.push(Piece::Bytes(container.header(&self.format, &fragments).unwrap_or_default()));
        for (number, Chunk { time_ms, fragment, content }) in (1..).zip(chunks) {
            match content {
                Content::Stored(location) => {
                    let begins = container.begin_fragment(&fragment, number, time_ms);
                    let rest = location.section(begins.len() as u64..u64::from(fragment.length));
                    file.push(Piece::Bytes(begins));
                    file.push(rest);
                }
                Content::Shortened(begins, rest) => {
                    file.push(Piece::Bytes(begins));
                    file.push(rest);
                }
                Content::Silence(bytes) => file.push(Piece::Bytes(bytes)),
            }
        }
        file
    }

    /// The fragments of the file in order, including inserted silence.
    fn chunks(&self) -> Vec<Chunk> {
        let mut chunks: Vec<Chunk> = Vec::with_capacity(self.locations.len());
        for (location, (time_ms, fragment)) in self.locations.iter().zip(self.fragments()) {
            // Add silence between parts too, since the encoder may have omitted packets there.
            let last = chunks.last().filter(|_| self.codec().is_audio());
            let silence = last.and_then(|last| Chunk::silence(last.end_ms(), time_ms));
            chunks.extend(silence);
            chunks.push(Chunk { time_ms, fragment, content: Content::Stored(*location) });
        }
        chunks
    }

    /// The fragments with their times in the file. Fragments recorded by different nodes may overlap by a few
    /// milliseconds, which players reject, so the later one is shifted.
    fn fragments(&self) -> Vec<(u64, Fragment)> {
        let mut free_ms = 0;
        let location = |location: &FragmentLocation| {
            let time_ms = location.fragment.start_ms.saturating_sub(self.span.start_ms).max(free_ms);
            free_ms = time_ms.saturating_add(u64::from(location.fragment.last_ms)).saturating_add(1);
            (time_ms, location.fragment)
        };
        self.locations.iter().map(location).collect()
    }
}

/// A fragment in a track file.
struct Chunk {
    /// The fragment's start time in the file.
    time_ms: u64,
    fragment: Fragment,
    content: Content,
}

enum Content {
    Stored(FragmentLocation),
    Shortened(Vec<u8>, Piece),
    Silence(Vec<u8>),
}

impl Chunk {
    /// Builds a silent chunk for this interval; `None` if the interval is too short, or long enough to be a gap.
    fn silence(start_ms: u64, end_ms: u64) -> Option<Self> {
        if end_ms.saturating_sub(start_ms) > GAP_MS {
            return None;
        }
        let (samples, data) = silence::between(start_ms, end_ms);
        let last = samples.last()?;
        let (mut bytes, last_ms) = (Vec::new(), u32::try_from(last.time_ms - start_ms).ok()?);
        let length = Container::of(Codec::Opus).write_fragment(&samples, &data, &mut bytes);
        let (duration_ms, frames) = (last_ms + last.duration_ms, u32::try_from(samples.len()).ok()?);
        let fragment = Fragment { length, start_ms, last_ms, duration_ms, frames, keyframe: true };
        Some(Self { time_ms: start_ms, fragment, content: Content::Silence(bytes) })
    }

    fn end_ms(&self) -> u64 {
        self.time_ms.saturating_add(u64::from(self.fragment.duration_ms))
    }
}

/// The gaps between these spans that are longer than `shortest`.
fn between(spans: impl Iterator<Item = Span>, shortest: u64) -> Vec<Span> {
    let (mut gaps, mut covered) = (Vec::new(), None);
    for span in spans {
        if let Some(start_ms) = covered.filter(|covered| span.start_ms.saturating_sub(*covered) > shortest) {
            gaps.push(Span { start_ms, end_ms: span.start_ms });
        }
        covered = covered.max(Some(span.end_ms));
    }
    gaps
}

/// Builds a track from its parts.
struct TrackBuilder {
    track: Track,
    /// Whether earlier frames are missing, in which case the track can only continue with a keyframe.
    lacks_frames: bool,
}

impl TrackBuilder {
    const fn new(stream: &Stream) -> Self {
        let format = Format::new(stream.format.codec);
        let span = Span { start_ms: 0, end_ms: 0 };
        let track = Track { info: stream.info, span, speech: Vec::new(), format, locations: Vec::new() };
        Self { track, lacks_frames: true }
    }

    fn add(&mut self, part: u32, size: u64, stream: Stream) {
        if stream.offset.saturating_add(stream.length()) > size {
            self.lacks_frames = true;
            return;
        }
        let mut offset = stream.offset;
        for fragment in stream.fragments {
            if fragment.keyframe || !self.lacks_frames {
                self.lacks_frames = false;
                self.track.locations.push(FragmentLocation { part, offset, fragment });
            }
            offset += u64::from(fragment.length);
        }
        self.track.format.join(&stream.format);
        stream.speech.into_iter().for_each(|span| speech::add(&mut self.track.speech, span));
    }

    /// Builds the track. Returns `None` if it has nothing that can be played.
    fn finish(self) -> Option<Track> {
        let Track { locations, format, .. } = &self.track;
        Container::of(format.codec).header(format, &[])?;
        let start_ms = locations.first()?.fragment.start_ms;
        let end_ms = locations.iter().map(|location| location.fragment.end_ms()).max()?;
        Some(Track { span: Span { start_ms, end_ms }, ..self.track })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::part::PartWriter;
    use crate::testing::{camera, picture, speech};

    /// The index of part `number`, which covers one second and has a video frame every 100 ms.
    fn part(number: u32, keyframes: &[u64]) -> (u32, u64, PartIndex) {
        let start_ms = u64::from(number) * 1_000;
        let mut writer = PartWriter::new(start_ms);
        for at in 0..10 {
            writer.push(camera(1), &picture(start_ms + at * 100, keyframes.contains(&at)));
        }
        let (part, index) = writer.finish(start_ms + 1_000);
        (number, part.len() as u64, index)
    }

    #[test]
    fn parts_become_a_track() {
        let recording = RecordingIndex::join(vec![part(1, &[]), part(0, &[0]), part(2, &[5])]);
        assert_eq!(recording.span(), Span { start_ms: 0, end_ms: 3_000 });
        assert_eq!(recording.gaps(), []);
        let [track] = recording.tracks() else { panic!("one track") };
        assert_eq!((track.span, track.size()), (Span { start_ms: 0, end_ms: 3_000 }, (640, 360)));
        assert_eq!((track.locations.len(), track.gaps()), (4, vec![]));
        assert_eq!(track.file_name(), format!("{}-camera-vp8.webm", camera(1).participant));
        assert_eq!(RecordingIndex::decode(&recording.encode()), Ok(recording));
    }

    #[test]
    fn a_time_of_a_track_begins_with_a_keyframe() {
        let recording = RecordingIndex::join(vec![part(0, &[2, 6]), part(1, &[5]), part(2, &[5])]);
        let [track] = recording.tracks() else { panic!("one track") };
        let during = |start_ms, end_ms| {
            let part = track.during(Span { start_ms, end_ms })?;
            assert_eq!(part.file().read(0..4), track.file().read(0..4));
            Some((part.span.start_ms, part.span.end_ms))
        };
        assert_eq!(during(650, 700), Some((600, 1_000)));
        assert_eq!(during(1_200, 1_600), Some((600, 2_000)));
        assert_eq!(during(2_500, 9_000), Some((2_500, 3_000)));
        assert_eq!(during(0, 400), Some((200, 600)), "the picture comes later");
        assert_eq!(during(0, 200), None);
        assert_eq!(during(0, u64::MAX), Some((200, 3_000)));
    }

    #[test]
    fn a_track_continues_with_a_keyframe_after_a_missing_part() {
        let recording = RecordingIndex::join(vec![part(0, &[0]), part(4, &[]), part(5, &[5]), part(6, &[])]);
        assert_eq!(recording.gaps(), [Span { start_ms: 1_000, end_ms: 4_000 }]);
        let [track] = recording.tracks() else { panic!("one track") };
        assert_eq!(track.gaps(), [Span { start_ms: 1_000, end_ms: 5_500 }]);
        assert_eq!(track.span, Span { start_ms: 0, end_ms: 7_000 });
    }

    #[test]
    fn only_a_long_empty_end_is_cut_off() {
        let empty = |number: u32| {
            let start_ms = u64::from(number) * 1_000;
            let (part, index) = PartWriter::new(start_ms).finish(start_ms + 1_000);
            (number, part.len() as u64, index)
        };
        let end_ms = |seconds, with_media: &[u32]| {
            let parts = (0..seconds).map(|at| if with_media.contains(&at) { part(at, &[0]) } else { empty(at) });
            RecordingIndex::join(parts.collect()).span().end_ms
        };
        assert_eq!(end_ms(900, &[0, 1]), 2_000);
        assert_eq!(end_ms(900, &[0, 500]), 501_000);
        assert_eq!(end_ms(30, &[0]), 30_000);
        assert_eq!(RecordingIndex::join(vec![part(0, &[0]), empty(900)]).span().end_ms, 901_000, "after a gap");
    }

    #[test]
    fn each_part_can_be_played_alone() {
        let recording = RecordingIndex::join(vec![part(7, &[3])]);
        let [track] = recording.tracks() else { panic!("one track") };
        assert_eq!(track.span, Span { start_ms: 7_300, end_ms: 8_000 });
        let file = track.file();
        let pieces = file.read(0..u64::MAX);
        assert!(matches!(pieces[..], [Piece::Bytes(_), Piece::Bytes(_), Piece::Part { number: 7, .. }]));
        assert_eq!(file.read(0..4), [Piece::Bytes(vec![0x1a, 0x45, 0xdf, 0xa3])]);
    }

    #[test]
    fn sound_goes_on_from_part_to_part() {
        let parts = [(0, 900), (1_300, 1_900), (9_000, 9_100)].into_iter().zip(0..).map(|((first, last), number)| {
            let mut writer = PartWriter::new(first);
            (first..last).step_by(20).for_each(|time_ms| writer.push(camera(1), &speech(time_ms, true)));
            let (part, index) = writer.finish(last);
            (number, part.len() as u64, index)
        });
        let recording = RecordingIndex::join(parts.collect());
        let [track] = recording.tracks() else { panic!("one track") };
        let pieces = track.file().read(0..u64::MAX);
        let stored = pieces.iter().filter(|piece| matches!(piece, Piece::Part { .. })).count();
        let silent = |piece: &Piece| match piece {
            Piece::Bytes(bytes) => bytes.windows(3).filter(|packet| *packet == [0xf8, 0xff, 0xfe]).count(),
            Piece::Part { .. } => 0,
        };
        assert_eq!((stored, pieces.iter().map(silent).sum::<usize>()), (3, 20), "400 ms, but not seven seconds");
    }

    #[test]
    fn an_index_that_claims_more_than_its_part_has_is_ignored() {
        let (number, size, index) = part(0, &[0]);
        let recording = RecordingIndex::join(vec![(number, size / 20, index)]);
        assert_eq!(recording.tracks(), []);
        assert_eq!(recording.span().duration_ms(), 1_000);
    }
}
