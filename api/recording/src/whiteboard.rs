//! Whiteboards in a recording: when each one was shown, and the lines of its timeline.
//!
//! This crate does not read the lines. It knows only whose content each line has, so that a person can be removed. The
//! lines of a whiteboard are contiguous in a part, so its file consists of ranges of the parts, like a track's file.

use std::collections::BTreeMap;
use std::ops::Range;

use plenary_model::{ParticipantId, WhiteboardId};
use serde::{Deserialize, Serialize};

use crate::file::{Piece, TrackFile};
use crate::index::{GAP_MS, IndexError, Run, Span, WhiteboardStream};

/// Collects the changes of whiteboards between two parts.
#[derive(Debug, Default)]
pub struct WhiteboardWriter {
    /// The whiteboard that is shown, and since when.
    shown: Option<(WhiteboardId, u64)>,
    sections: BTreeMap<WhiteboardId, Section>,
}

/// A whiteboard's share of a part that is being written.
#[derive(Debug, Default)]
pub(crate) struct Section {
    shown: Vec<Span>,
    runs: Vec<Run>,
    pub(crate) lines: Vec<u8>,
}

/// A whiteboard in the index of a recording.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Whiteboard {
    pub id: WhiteboardId,
    /// The intervals in which it was shown to everyone. An interval can extend across gaps of the recording.
    pub shown: Vec<Span>,
    /// The number of each part that has lines, and their byte range.
    locations: Vec<(u32, Range<u64>)>,
}

impl WhiteboardWriter {
    /// Notes which whiteboard is shown from now on.
    pub fn show(&mut self, whiteboard: Option<WhiteboardId>, now_ms: u64) {
        if self.shown.map(|(id, _)| id) != whiteboard {
            self.end_showing(now_ms);
            self.shown = whiteboard.map(|id| (id, now_ms));
        }
    }

    /// Adds a line, with its line break. Removing any one of `people` from the recording removes the line.
    pub fn push(&mut self, whiteboard: WhiteboardId, people: &[ParticipantId], line: &[u8]) {
        self.sections.entry(whiteboard).or_default().push(people, line);
    }

    #[must_use]
    pub const fn is_shown(&self) -> bool {
        self.shown.is_some()
    }

    /// Whether there is nothing to store.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.shown.is_none() && self.sections.is_empty()
    }

    /// Takes everything for the part that covers `part`.
    pub(crate) fn take(&mut self, part: Span) -> BTreeMap<WhiteboardId, Section> {
        self.end_showing(part.end_ms);
        self.shown = self.shown.map(|(id, _)| (id, part.end_ms));
        let mut sections = std::mem::take(&mut self.sections);
        for Section { shown, .. } in sections.values_mut() {
            // The time between two parts was a pause.
            shown.iter_mut().for_each(|span| span.start_ms = span.start_ms.max(part.start_ms));
            shown.retain(|span| span.duration_ms() > 0);
        }
        sections
    }

    fn end_showing(&mut self, end_ms: u64) {
        if let Some((id, start_ms)) = self.shown {
            self.sections.entry(id).or_default().shown.push(Span { start_ms, end_ms });
        }
    }
}

impl Section {
    fn push(&mut self, people: &[ParticipantId], lines: &[u8]) {
        let length = lines.len() as u64;
        match self.runs.last_mut().filter(|last| last.people == people) {
            Some(last) => last.length += length,
            None => self.runs.push(Run { people: people.to_vec(), length }),
        }
        self.lines.extend_from_slice(lines);
    }

    /// Appends the lines to a part, and returns the entry for the part's index.
    pub(crate) fn write(self, id: WhiteboardId, part: &mut Vec<u8>) -> WhiteboardStream {
        let (offset, checksum) = (part.len() as u64, crc32fast::hash(&self.lines));
        part.extend(self.lines);
        WhiteboardStream { id, shown: self.shown, offset, checksum, runs: self.runs }
    }
}

impl WhiteboardStream {
    fn range(&self) -> Range<u64> {
        self.offset..self.runs.iter().fold(self.offset, |end, run| end.saturating_add(run.length))
    }

    /// The lines within their part, if they match the checksum.
    pub(crate) fn lines<'p>(&self, part: &'p [u8]) -> Option<&'p [u8]> {
        let Range { start, end } = self.range();
        let lines = part.get(usize::try_from(start).ok()?..usize::try_from(end).ok()?)?;
        (crc32fast::hash(lines) == self.checksum).then_some(lines)
    }

    pub(crate) fn has_content_of(&self, participant: ParticipantId) -> bool {
        self.runs.iter().any(|run| run.people.contains(&participant))
    }

    /// Appends the lines without those of one participant to `copy`, and returns the entry for the copy's index.
    pub(crate) fn copy_without(
        self,
        participant: ParticipantId,
        part: &[u8],
        copy: &mut Vec<u8>,
    ) -> Result<Self, IndexError> {
        self.copy_where(|people, _| !people.contains(&participant), part, copy)
    }

    /// Like [`Self::copy_without`], with the lines for which `keeps` holds. It gets each line with its people.
    pub(crate) fn copy_where(
        self,
        keeps: impl Fn(&[ParticipantId], &[u8]) -> bool,
        part: &[u8],
        copy: &mut Vec<u8>,
    ) -> Result<Self, IndexError> {
        let mut rest = self.lines(part).ok_or(IndexError::Damaged)?;
        let mut section = Section { shown: self.shown, ..Section::default() };
        for Run { people, length } in self.runs {
            let split = usize::try_from(length).ok().and_then(|length| rest.split_at_checked(length));
            let (lines, after) = split.ok_or(IndexError::Damaged)?;
            for line in lines.split_inclusive(|byte| *byte == b'\n').filter(|line| keeps(&people, line)) {
                section.push(&people, line);
            }
            rest = after;
        }
        Ok(section.write(self.id, copy))
    }
}

impl Whiteboard {
    /// The name of the file with the timeline, which is unique in the recording.
    #[must_use]
    pub fn file_name(&self) -> String {
        format!("{}.jsonl", self.id)
    }

    /// The file with the timeline.
    #[must_use]
    pub fn file(&self) -> TrackFile {
        let mut file = TrackFile::default();
        for (number, range) in self.locations.iter().cloned() {
            file.push(Piece::Part { number, range });
        }
        file
    }
}

/// Builds the whiteboards of a recording from its parts, in order.
#[derive(Default)]
pub(crate) struct WhiteboardsBuilder {
    /// Each whiteboard, and whether it has anybody's content.
    whiteboards: BTreeMap<WhiteboardId, (Whiteboard, bool)>,
    /// The end of the previous part.
    end_ms: u64,
}

impl WhiteboardsBuilder {
    pub(crate) fn add(&mut self, number: u32, size: u64, part: Span, streams: Vec<WhiteboardStream>) {
        for stream in streams.into_iter().filter(|stream| stream.range().end <= size) {
            let new = || (Whiteboard { id: stream.id, shown: Vec::new(), locations: Vec::new() }, false);
            let (whiteboard, has_content) = self.whiteboards.entry(stream.id).or_insert_with(new);
            *has_content |= stream.runs.iter().any(|run| !run.people.is_empty());
            whiteboard.locations.extend(Some((number, stream.range())).filter(|(_, range)| !range.is_empty()));
            for span in stream.shown {
                // A node that takes over needs a moment to read the whiteboard, which was shown all the time.
                let goes_on = |last: &&mut Span| {
                    last.end_ms == self.end_ms && span.start_ms <= part.start_ms.saturating_add(GAP_MS)
                };
                match whiteboard.shown.last_mut().filter(goes_on) {
                    Some(last) => last.end_ms = last.end_ms.max(span.end_ms),
                    None => whiteboard.shown.push(span),
                }
            }
        }
        self.end_ms = part.end_ms;
    }

    /// The whiteboards, without those that are empty because everyone who drew on them was removed.
    pub(crate) fn finish(self) -> Vec<Whiteboard> {
        let all = self.whiteboards.into_values();
        all.filter(|(one, has_content)| *has_content && !one.shown.is_empty()).map(|(one, _)| one).collect()
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::testing::{camera, picture};
    use crate::{PartIndex, PartWriter, RecordingIndex, without_participant};

    const BOARD: WhiteboardId = WhiteboardId::from_uuid(Uuid::from_u128(1));

    fn person(number: u128) -> ParticipantId {
        camera(number).participant
    }

    /// Ends a part in which person 9 has a camera.
    fn part(whiteboards: &mut WhiteboardWriter, start_ms: u64, end_ms: u64) -> Vec<u8> {
        let mut writer = PartWriter::new(start_ms);
        writer.push(camera(9), &picture(start_ms, true));
        writer.take_whiteboards(whiteboards, end_ms);
        let (part, index) = writer.finish(end_ms);
        assert_eq!((PartIndex::decode(&part), index.check(&part)), (Ok(index), Ok(())));
        part
    }

    /// When the only whiteboard was shown, and its file.
    fn played(parts: &[Vec<u8>]) -> Option<(Vec<(u64, u64)>, String)> {
        let indexes = (0..).zip(parts).map(|(at, part)| (at, part.len() as u64, PartIndex::decode(part).unwrap()));
        let index = RecordingIndex::decode(&RecordingIndex::join(indexes.collect()).encode()).unwrap();
        let whiteboard = index.whiteboards().first()?;
        let bytes = |piece| match piece {
            Piece::Bytes(bytes) => bytes,
            Piece::Part { number, range } => {
                let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).unwrap());
                parts[number as usize][start..end].to_vec()
            }
        };
        let file = whiteboard.file().read(0..u64::MAX).into_iter().flat_map(bytes).collect();
        let shown = whiteboard.shown.iter().map(|span| (span.start_ms, span.end_ms)).collect();
        Some((shown, String::from_utf8(file).unwrap()))
    }

    #[test]
    fn a_whiteboard_goes_on_after_a_pause_and_on_another_node() {
        let (mut first, mut second) = (WhiteboardWriter::default(), WhiteboardWriter::default());
        first.show(Some(BOARD), 1_000);
        first.push(BOARD, &[person(1)], b"a\n");
        let mut parts = vec![part(&mut first, 0, 6_000), part(&mut first, 9_000, 15_000)];
        second.show(Some(BOARD), 20_200);
        second.push(BOARD, &[person(1)], b"b\n");
        second.show(None, 22_000);
        second.show(Some(BOARD), 23_000);
        second.show(None, 24_000);
        parts.push(part(&mut second, 20_000, 26_000));
        assert!(second.is_empty());
        assert_eq!(played(&parts), Some((vec![(1_000, 22_000), (23_000, 24_000)], "a\nb\n".to_owned())));
    }

    #[test]
    fn a_removed_person_takes_along_every_line_with_their_content() {
        let mut writer = WhiteboardWriter::default();
        writer.show(Some(BOARD), 0);
        for (people, line) in [(&[][..], "view\n"), (&[1], "ada\n"), (&[2], "bob\n"), (&[1, 2], "both\n")] {
            writer.push(BOARD, &people.iter().copied().map(person).collect::<Vec<_>>(), line.as_bytes());
        }
        let whole = part(&mut writer, 0, 6_000);
        let without = |number, part: &[u8]| without_participant(person(number), part).unwrap().map(|(copy, _)| copy);
        let text = |part: &[u8]| played(&[part.to_vec()]).map(|(_, text)| text);
        assert_eq!(without(3, &whole), None);
        assert_eq!(text(&without(9, &whole).unwrap()), text(&whole), "the lines move when a track is removed");
        let adas = without(2, &whole).unwrap();
        assert_eq!(text(&adas).as_deref(), Some("view\nada\n"));
        assert!(!adas.windows(3).any(|bytes| bytes == b"bob"));
        assert_eq!(text(&without(1, &adas).unwrap()), None, "an empty whiteboard is not shown");
    }

    #[test]
    fn only_parts_with_a_whiteboard_need_the_second_version() {
        let mut writer = WhiteboardWriter::default();
        assert!(part(&mut writer, 0, 6_000).ends_with(b"part\x01\0\0\0"));
        writer.show(Some(BOARD), 7_000);
        assert!(part(&mut writer, 6_000, 12_000).ends_with(b"part\x02\0\0\0"));
    }
}
