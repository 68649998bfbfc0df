//! The playlists that viewers get (RFC 8216). A stream has one list of segments for all its sizes and encoders.

use std::cmp::Ordering;
use std::collections::VecDeque;
use std::fmt::Write;

use plenary_directory::state::StreamId;
use serde::{Deserialize, Serialize};

use super::{AUDIO_KBPS, SIZES};

/// In seconds. RFC 8216 §6.2.1 wants a new segment within 1.5 times this, and a cache can keep a playlist for two.
const TARGET_DURATION: u64 = 2;

/// The number of segments in a playlist.
pub(super) const LISTED: usize = 12;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Playlist {
    pub(super) stream: StreamId,
    /// The media sequence number of the first segment.
    sequence: u64,
    discontinuity_sequence: u64,
    segments: VecDeque<Segment>,
    pub(super) is_ended: bool,
}

/// One second of the stream, which has a file for each size.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Segment {
    epoch: u64,
    /// The number that ffmpeg has given it: the stream's age in seconds.
    pub(super) number: u64,
    duration: String,
    date: String,
    is_discontinuous: bool,
}

/// Orders playlists from the oldest to the newest.
pub(super) type Version = (StreamId, Option<(u64, u64)>, bool);

impl Playlist {
    /// Both sequences begin at `number`. Neither rises faster than the numbers of the segments, so even a playlist that
    /// replaces a lost one never goes back.
    pub(super) const fn new(stream: StreamId, number: u64) -> Self {
        Self { stream, sequence: number, discontinuity_sequence: number, segments: VecDeque::new(), is_ended: false }
    }

    pub(super) fn push(&mut self, segment: Segment) {
        let is_discontinuous =
            self.segments.back().is_some_and(|last| (last.epoch, last.number + 1) != (segment.epoch, segment.number));
        self.segments.push_back(Segment { is_discontinuous, ..segment });
        if self.segments.len() > LISTED {
            // RFC 8216 §6.2.2: the remaining segments keep both their numbers.
            self.sequence += 1;
            self.discontinuity_sequence += u64::from(self.segments.pop_front().is_some_and(|one| one.is_discontinuous));
        }
    }

    /// Whether `segment` comes after all segments of this playlist, without overlapping the last one.
    pub(super) fn precedes(&self, segment: &Segment) -> bool {
        self.segments.back().is_none_or(|last| match last.epoch.cmp(&segment.epoch) {
            Ordering::Less => segment.number >= self.successors_number(),
            Ordering::Equal => segment.number > last.number,
            Ordering::Greater => false,
        })
    }

    /// The lowest number at which another encoder can continue. A segment begins up to 0.9 s after its number, lasts a
    /// second, and its AAC frames stick out by up to 22 ms at each end.
    pub(super) fn successors_number(&self) -> u64 {
        self.segments.back().map_or(0, |last| last.number + 2)
    }

    /// The epoch of the last segment's encoder.
    pub(super) fn epoch(&self) -> u64 {
        self.segments.back().map_or(0, |last| last.epoch)
    }

    pub(super) fn version(&self) -> Version {
        (self.stream, self.segments.back().map(Segment::position), self.is_ended)
    }

    /// The names of the last segment's files, in the order of [`SIZES`].
    pub(super) fn last_files(&self) -> impl Iterator<Item = String> {
        self.segments.back().into_iter().flat_map(|last| SIZES.map(|(height, _)| last.file(self.stream, height)))
    }

    pub(super) fn render(&self, height: u32) -> String {
        let mut text = format!(
            "#EXTM3U\n#EXT-X-VERSION:3\n#EXT-X-TARGETDURATION:{TARGET_DURATION}\n#EXT-X-MEDIA-SEQUENCE:{}\n\
             #EXT-X-DISCONTINUITY-SEQUENCE:{}\n#EXT-X-INDEPENDENT-SEGMENTS\n",
            self.sequence, self.discontinuity_sequence
        );
        for segment @ Segment { duration, date, .. } in &self.segments {
            let discontinuity = if segment.is_discontinuous { "#EXT-X-DISCONTINUITY\n" } else { "" };
            let file = segment.file(self.stream, height);
            // Writing to a string never fails.
            let _ = writeln!(text, "{discontinuity}#EXT-X-PROGRAM-DATE-TIME:{date}\n#EXTINF:{duration},\n{file}");
        }
        text + if self.is_ended { "#EXT-X-ENDLIST\n" } else { "" }
    }
}

impl Segment {
    const fn position(&self) -> (u64, u64) {
        (self.epoch, self.number)
    }

    pub(super) fn file(&self, stream: StreamId, height: u32) -> String {
        format!("{}-{height}p-{}.ts", prefix(stream, self.epoch), self.number)
    }
}

/// Names the folder of an assignment, and begins the names of its segments, so that no URL is ever reused.
pub(super) fn prefix(stream: StreamId, epoch: u64) -> String {
    format!("{}-{epoch}", stream.uuid().simple())
}

/// The master playlist. With a stream, it names playlists that no later stream replaces.
pub(super) fn index(stream: Option<StreamId>) -> String {
    let stream = stream.map(|stream| format!("{}-", stream.uuid().simple())).unwrap_or_default();
    SIZES.into_iter().fold("#EXTM3U\n".to_owned(), |text, (height, kbps)| {
        // A tenth is added for the container.
        let (width, bandwidth) = (height * 16 / 9, (kbps + AUDIO_KBPS) * 1_100);
        format!(
            "{text}#EXT-X-STREAM-INF:BANDWIDTH={bandwidth},RESOLUTION={width}x{height},CODECS=\"avc1.64001f,mp4a.40.2\"\n\
             {stream}{height}p.m3u8\n"
        )
    })
}

/// The stream and the height in the name of a media playlist. A name without a stream stands for the latest one.
pub(super) fn parse_name(name: &str) -> Option<(Option<StreamId>, u32)> {
    let (stream, size) = match name.split_once('-') {
        Some((stream, size)) => (Some(StreamId::from_uuid(stream.parse().ok()?)), size),
        None => (None, name),
    };
    SIZES.into_iter().find(|(height, _)| size == format!("{height}p.m3u8")).map(|(height, _)| (stream, height))
}

/// The segments in a playlist that ffmpeg has written.
pub(super) fn parse_segments(text: &str, epoch: u64) -> Vec<Segment> {
    let segment = |entry: &str| {
        let (duration, _) = entry.split_once(',')?;
        let date = entry.lines().find_map(|line| line.strip_prefix("#EXT-X-PROGRAM-DATE-TIME:"))?;
        let number = entry.lines().find_map(|line| line.strip_suffix(".ts"))?.rsplit('-').next()?.parse().ok()?;
        Some(Segment { epoch, number, duration: duration.to_owned(), date: date.to_owned(), is_discontinuous: false })
    };
    text.split("#EXTINF:").skip(1).filter_map(segment).collect()
}

#[cfg(test)]
mod tests {
    use super::super::tests::{STREAM, ffmpegs_playlist, playlist};
    use super::*;

    #[test]
    fn a_successor_continues_the_numbers_after_a_discontinuity() {
        let mut list = playlist(1, 5..6);
        parse_segments(&ffmpegs_playlist(20..22), 2).into_iter().for_each(|segment| list.push(segment));
        list.is_ended = true;
        let entry = |epoch, number| {
            let file = format!("{}-360p-{number}.ts", prefix(STREAM, epoch));
            format!("#EXT-X-PROGRAM-DATE-TIME:2027-01-02T10:00:{number:02}.000+0000\n#EXTINF:1.000000,\n{file}\n")
        };
        let expected = [
            "#EXTM3U\n#EXT-X-VERSION:3\n#EXT-X-TARGETDURATION:2\n#EXT-X-MEDIA-SEQUENCE:5\n",
            "#EXT-X-DISCONTINUITY-SEQUENCE:5\n#EXT-X-INDEPENDENT-SEGMENTS\n",
            &entry(1, 5),
            "#EXT-X-DISCONTINUITY\n",
            &entry(2, 20),
            &entry(2, 21),
            "#EXT-X-ENDLIST\n",
        ];
        assert_eq!(list.render(360), expected.concat());
    }

    #[test]
    fn the_discontinuity_sequence_rises_when_its_tag_leaves() {
        let (mut list, mut seen) = (playlist(1, 1..2), Vec::new());
        for segment in parse_segments(&ffmpegs_playlist(20..33), 2) {
            list.push(segment);
            seen.push((list.sequence, list.discontinuity_sequence, list.render(720).contains("DISCONTINUITY\n")));
        }
        assert_eq!(seen[10..], [(1, 1, true), (2, 1, true), (3, 2, false)]);
    }

    #[test]
    fn only_the_names_in_an_index_are_media_playlists() {
        for stream in [None, Some(STREAM)] {
            let names: Vec<_> = index(stream).lines().filter_map(parse_name).collect();
            assert_eq!(names, [(stream, 720), (stream, 360)]);
        }
        for name in ["480p.m3u8", "0720p.m3u8", "a-720p.m3u8", "-720p.m3u8", "720p.ts", ""] {
            assert_eq!(parse_name(name), None, "{name}");
        }
    }
}
