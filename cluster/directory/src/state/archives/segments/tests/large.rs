//! An erasure brings only a small part of a large series into memory.

use super::super::{ARCHIVE_BYTES_MAX, SEGMENT_BYTES};
use super::*;
use crate::model::MeetingStatus;
use crate::state::{CaptionCommand, CaptionWriter, MeetingPatch, SegmentKind, Selection, SplitPlan, Splitter};

/// The size of each message and of each document of notes.
const TEXT_BYTES: usize = 6_000;

impl Class {
    /// A series with one occurrence that has not ended. Only the last message and the last notes are bob's.
    fn large(version: u8) -> Self {
        let (mut class, text) = (Self::new(version), "a".repeat(TEXT_BYTES));
        for n in 1..=12 {
            let (author, text) = if n == 12 { (2, "Zyxomma") } else { (3, text.as_str()) };
            let say = chat::say_as(n, 1, author, None, text);
            for command in
                [say, chat::react(3, n, "👍", true), notes::start(1, n, Some(n)), notes::write(1, n, author, text)]
            {
                assert_eq!(class.log.run(command), Applied::Done);
            }
        }
        class.log.run(captions::write(1, 3, "Good morning"));
        class
    }

    fn due(&self) -> Vec<ArchiveObject> {
        self.log.state.archives_due(SERIES, self.log.state.now())
    }

    fn kinds_due(&self) -> Vec<SegmentKind> {
        self.due().iter().map(|one| self.log.state.segments.get(&(SERIES, one.sealed)).unwrap().kind).collect()
    }

    fn largest_segment(&self) -> u64 {
        self.log.state.segments(SERIES).map(|(_, one)| one.bytes).max().unwrap()
    }

    /// The commands that split an archive. It arrives in parts that are smaller than its header.
    fn split(&mut self, archive: &ArchiveObject) -> Vec<ArchiveCommand> {
        let (source, mut splitter) = (self.objects.get(&archive.object).to_vec(), Splitter::default());
        source.chunks(5).for_each(|bytes| splitter.handle_bytes(bytes).unwrap());
        let SplitPlan { pieces, rest } = splitter.finish(&archive.object).unwrap();
        let select = |rows: &Selection| {
            let at = |offset: u64| usize::try_from(offset).unwrap();
            let parts: Vec<&[u8]> = rows.ranges().iter().map(|range| &source[at(range.start)..at(range.end)]).collect();
            rows.encode(&parts.concat()).unwrap()
        };
        let pieces = pieces.iter().map(|(kind, rows)| rows.piece(*kind, self.objects.put(select(rows)))).collect();
        let (rest, is_whole) = (select(&rest), self.log.state.archive(SERIES).is_some());
        let chunks = ArchiveCommand::restore(archive, &rest).filter(|_| is_whole);
        chunks.chain([ArchiveCommand::split(archive, pieces, &rest)]).collect()
    }

    /// Does the leader's work for an erasure. Returns the most bytes that the series has had in memory.
    fn catch_up(&mut self) -> u64 {
        let mut peak = 0;
        while self.log.state.deferred_work_count() > 0 {
            let archive = self.due().remove(0);
            if self.log.state.is_oversized(&archive) {
                self.split(&archive).iter().for_each(|command| self.run(command));
                assert!(!self.log.state.has_archive(SERIES, archive.sealed));
            } else if self.log.state.lacks_people(&archive) {
                let content = Content::decode(&archive.object, self.objects.get(&archive.object)).unwrap();
                self.run(&ArchiveCommand::list_people(&archive, &content).unwrap());
            } else {
                self.restore(&[archive]);
            }
            peak = peak.max(self.log.state.meeting_usage(SERIES).memory_bytes);
            self.seal();
        }
        peak
    }

    fn assert_only_bob_is_erased(&self) {
        let view = self.view();
        assert!(!has_text(&view, "Zyxomma") && has_text(&view, "Good morning"));
        assert_eq!((view.messages(SERIES).count(), view.chat_size(SERIES).reactions), (11, 11));
        let edits = view.notes_edits.values().flat_map(|edits| edits.iter());
        assert_eq!(edits.filter(|edit| edit.update.len() == TEXT_BYTES).count(), 11);
    }
}

#[test]
fn segments_have_a_size_limit_and_an_erasure_needs_only_those_that_name_the_person() {
    let mut class = Class::large(7);
    class.end();
    assert!(class.largest_segment() < SEGMENT_BYTES + 2 * TEXT_BYTES as u64);
    assert!(class.log.state.chat.is_empty() && class.log.state.notes.is_empty());
    class.log.run(forget("bob"));
    assert_eq!(class.kinds_due(), [Chat, Attendance, SegmentKind::Notes]);
    assert!(class.catch_up() < 2 * SEGMENT_BYTES);
    class.assert_only_bob_is_erased();
    assert!(class.log.state.forgot_at() > class.log.index - 3, "the restored rows have passed through the log");
}

#[test]
fn the_erasure_of_an_invitee_who_never_came_needs_no_segment() {
    let mut class = Class::large(7);
    let patch = Arc::new(MeetingPatch { invited: Some(vec!["dan".to_owned()]), ..MeetingPatch::default() });
    assert_eq!(class.log.run(Command::UpdateMeeting { meeting: SERIES, patch, expected: None }), Applied::Done);
    class.end();
    assert_eq!(class.log.run(forget("dan")), Applied::Done);
    assert_eq!((class.kinds_due(), class.log.state.deferred_work_count()), (vec![], 0));
}

#[test]
fn oversized_segments_of_version_6_are_split_and_not_restored() {
    let mut class = Class::large(6);
    class.end();
    assert!(class.largest_segment() > 3 * SEGMENT_BYTES);
    class.log.run(forget("bob"));
    class.log.run(Command::SetClusterVersion { version: 7 });
    assert!(class.log.state.are_left_to_leader(&class.due()));
    assert!(class.catch_up() < 2 * SEGMENT_BYTES);
    class.assert_only_bob_is_erased();
}

#[test]
fn a_split_changes_neither_content_nor_its_size_and_a_second_one_is_ignored() {
    let mut class = Class::large(6);
    class.end();
    class.log.run(Command::SetClusterVersion { version: 7 });
    let sizes = |class: &Class| class.log.state.segments(SERIES).map(|(_, one)| one.bytes).sum::<u64>();
    let (before, archive) =
        ((content(&class.view()), sizes(&class)), class.log.state.archives_with(SERIES, &[Chat]).remove(0));
    for command in [class.split(&archive), class.split(&archive)].concat() {
        class.run(&command);
        assert_eq!((content(&class.view()), sizes(&class)), before);
        assert!(class.log.state.archives_with(SERIES, &[Chat]).len() > 2);
    }
}

#[test]
fn a_large_series_that_is_over_keeps_its_segments() {
    let mut class = Class::large(7);
    class.end();
    // Nobody can start it without its creator.
    class.log.run(forget("ada"));
    class.log.run(forget("bob"));
    assert!(class.catch_up() < 2 * SEGMENT_BYTES);
    let (state, series) = (&class.log.state, class.log.state.meeting(SERIES).unwrap());
    assert_eq!(series.status, MeetingStatus::Ended);
    assert!(!state.has_leftover_segments(series) && !state.can_archive(series, state.now()));
    class.assert_only_bob_is_erased();
}

#[test]
fn a_series_that_version_6_archived_as_a_whole_is_split() {
    let mut class = Class::large(6);
    class.log.run(Command::EndMeeting { meeting: SERIES });
    class.log.run(forget("ada"));
    class.log.seal(&mut class.objects, 1);
    assert!(class.log.state.meeting_usage(SERIES).bytes > ARCHIVE_BYTES_MAX);
    class.log.run(Command::SetClusterVersion { version: 7 });
    class.log.run(forget("bob"));
    assert!(class.catch_up() < 2 * SEGMENT_BYTES);
    class.assert_only_bob_is_erased();
    assert!(!has_text(&class.log.state, "bob"));
}

#[test]
fn the_archived_entries_of_a_series_never_close_its_list_and_none_is_dropped() {
    let mut class = Class::new(7);
    let ten = || captions::add(1, CaptionWriter::Program, vec![captions::caption(None, "Hello"); 10]);
    for _ in 0..4 {
        assert_eq!(class.log.run(ten()), Applied::Done);
        class.end();
        class.start();
    }
    assert_eq!([class.log.run(ten()), class.log.run(ten())], [Applied::Done, refused(Rejection::ShareOfListUsed)]);
    class.restore_for(Need::Everything);
    assert_eq!(class.log.state.caption_count(SERIES), 50);
}

/// A series with two archived occurrences. Bob has a caption in the first, and cyd in the second.
fn two_captioned_occurrences() -> Class {
    let mut class = Class::new(7);
    assert_eq!(class.log.run(captions::write(1, 2, "Zyxomma")), Applied::Done);
    class.end();
    class.start();
    assert_eq!(class.log.run(captions::write(1, 3, "Good morning")), Applied::Done);
    class.end();
    assert_eq!(class.log.state.archives_with(SERIES, &[SegmentKind::Captions]).len(), 2);
    class
}

#[test]
fn deleting_a_speakers_captions_needs_only_the_segments_that_name_them() {
    let (meeting, participant) = (SERIES, person(2));
    for command in [
        Command::Caption(CaptionCommand::Delete { meeting, participant: Some(participant) }),
        Command::Recording(RecordingCommand::Erase { meeting, participant }),
    ] {
        let mut class = two_captioned_occurrences();
        assert_eq!(class.log.state.archives_for(SERIES, command.need()).len(), 1);
        class.restore_for(command.need());
        assert_eq!(class.log.run(command), Applied::Done);
        let view = class.view();
        assert_eq!(view.captions(SERIES).map(|(_, one)| one.text.as_str()).collect::<Vec<_>>(), ["Good morning"]);
    }
}

#[test]
fn deleting_all_captions_drops_their_segments_unread() {
    let mut class = two_captioned_occurrences();
    let delete = Command::Caption(CaptionCommand::Delete { meeting: SERIES, participant: None });
    assert_eq!(class.log.run(delete), Applied::Done);
    assert_eq!(class.view().captions(SERIES).count(), 0);
}

#[test]
fn narrowed_segments_keep_the_persons_content_and_all_chat() {
    let mut class = Class::large(7);
    class.end();
    let (mut all, bob) = (Content(State::default()), std::collections::BTreeSet::from([person(2)]));
    for ArchiveObject { object, .. } in class.log.state.archives_for(SERIES, Need::Everything) {
        all.append(&Content::decode(&object, class.objects.get(&object)).unwrap().narrowed_to(&bob));
    }
    let view = Arc::new(class.log.state.clone()).with_segments(&all);
    let authors: Vec<_> = view.notes_edits.values().flat_map(|edits| edits.iter()).map(|edit| edit.author).collect();
    assert_eq!(authors, [Some(person(2))]);
    assert_eq!((view.captions(SERIES).count(), view.messages(SERIES).count()), (0, 12));
}

#[test]
fn damaged_bytes_are_not_split() {
    let mut class = Class::large(6);
    class.end();
    let object = class.log.state.archives_with(SERIES, &[Chat]).remove(0).object;
    let source = class.objects.get(&object);
    let plan = |bytes: &[u8]| {
        let mut splitter = Splitter::default();
        splitter.handle_bytes(bytes).and_then(|()| splitter.finish(&object))
    };
    assert!(plan(&source[..source.len() - 1]).is_none() && plan(&[&[9], &source[1..]].concat()).is_none());
    assert_eq!(plan(source).unwrap().pieces[0].1.encode(&[]), None);
}
