//! Segments must be invisible: a series that archives its occurrences behaves like one that doesn't.

mod large;

use proptest::prelude::*;

use super::file_of;
use crate::model::{ChatReader, StorageQuota};
use crate::state::SegmentKind::{Attendance, Chat};
use crate::state::archives::content::Content;
use crate::state::archives::tests::{Objects, forget, has_text, lifecycle};
use crate::state::tests::random::{proposal, step, step_of};
use crate::state::tests::*;
use crate::state::{ArchiveCommand, ArchiveObject, FeatureCommand, Need, RecordingCommand, RowError};

const SERIES: MeetingId = MeetingId::from_uuid(Uuid::from_u128(1));

struct Class {
    log: Log,
    objects: Objects,
}

impl Class {
    /// A live series with ada, bob and cyd.
    fn new(version: u8) -> Self {
        let mut class = Self { log: Log::with_node(), objects: Objects::default() };
        class.log.run(Command::SetClusterVersion { version });
        let series = NewMeeting { meeting_type: MeetingType::Recurring, max_participants: 100, ..new_meeting(1) };
        class.log.run(Command::CreateMeeting(Arc::new(series)));
        class.start();
        class
    }

    /// A series with one archived occurrence, in which bob wrote a message and sent a file.
    fn held() -> Self {
        let mut class = Self::new(4);
        class.log.run(chat::say(1, 2, None, "Zyxomma"));
        class.log.run(files::upload(1, 9, 2, 100, StorageQuota::default()));
        assert_eq!(class.log.run(files::send(1, 7, 2, None, "a file", &[9])), Applied::Done);
        class.end();
        class
    }

    fn start(&mut self) {
        assert_eq!(self.log.run(Command::StartMeeting { meeting: SERIES }), Applied::Done);
        for (n, who) in (1..).zip(["ada", "bob", "cyd"]) {
            self.log.run(join(1, n, Some(who), Role::Attendee));
            assert_eq!(self.log.open(n, self.log.index.into()), Applied::Done);
        }
    }

    fn end(&mut self) {
        self.log.run(Command::EndMeeting { meeting: SERIES });
        self.seal();
    }

    /// Applies a command without advancing the time.
    fn run(&mut self, command: &ArchiveCommand) {
        self.log.index += 1;
        self.log.state.advance(self.log.index);
        assert_eq!(command.execute(&mut self.log.state, None), Ok(Applied::Done));
        self.log.state.count_changes();
        assert_eq!(self.log.state.check(), Ok(()));
    }

    fn seal(&mut self) {
        let next = |state: &State| state.kinds_to_seal(state.meeting(SERIES)?, state.now()).first().copied();
        while let Some(kind) = next(&self.log.state) {
            let object = self.objects.put(self.log.state.segment_bytes(SERIES, kind).unwrap());
            self.run(&ArchiveCommand::SealSegment { meeting: SERIES, kind, object });
            assert!(self.log.state.has_archive(SERIES, self.log.index));
        }
    }

    fn restore(&mut self, archives: &[ArchiveObject]) {
        for archive in archives {
            let chunks: Vec<_> = ArchiveCommand::restore(archive, self.objects.get(&archive.object)).collect();
            chunks.iter().for_each(|chunk| self.run(chunk));
        }
    }

    fn restore_for(&mut self, need: Need) {
        self.restore(&self.log.state.archives_for(SERIES, need));
    }

    fn restore_due(&mut self) {
        let state = self.log.state.clone();
        if state.archives_to_restore(state.now()).any(|id| id == SERIES) {
            self.restore(&state.archives_due(SERIES, state.now()));
        }
    }

    fn view(&self) -> Arc<State> {
        let mut all = Content(State::default());
        for ArchiveObject { object, .. } in self.log.state.archives_for(SERIES, Need::Everything) {
            all.append(&Content::decode(&object, self.objects.get(&object)).unwrap());
        }
        Arc::new(self.log.state.clone()).with_segments(&all)
    }
}

#[test]
fn the_next_occurrence_restores_nothing_and_readers_see_all_of_them() {
    let mut class = Class::held();
    assert!(class.log.state.chat.is_empty() && class.log.state.attendees.is_empty());
    assert_eq!((class.log.state.stored_bytes_of(&campus()), class.log.state.total_usage().file_bytes), (100, 100));
    class.start();
    assert_eq!(class.log.run(chat::say(1, 3, None, "Today")), Applied::Done);
    class.seal();
    assert_eq!((class.log.state.chat.len(), class.log.state.segment_count()), (1, 2));
    let view = class.view();
    assert!(view.messages(SERIES).map(|(_, one)| &one.text).eq(["Zyxomma", "a file", "Today"]));
    assert_eq!(view.readable_messages(SERIES, ChatReader { participant: None, room: None }), 3);
}

#[test]
fn events_do_not_keep_long_archived_texts_in_memory() {
    let mut class = Class::new(4);
    class.log.run(chat::say(1, 2, None, "Zyxomma"));
    let said = class.log.index;
    for _ in 0..7 {
        assert_eq!(class.log.run(chat::say(1, 3, None, &"a".repeat(16_000))), Applied::Done);
    }
    class.end();
    assert!(!has_text(&class.log.state, "Zyxomma"));
    assert!(class.log.state.events_since(said).is_err(), "a reader that lags learns of the gap");
}

#[test]
fn an_edit_needs_only_the_segments_of_its_kind_and_outdates_a_written_one() {
    let mut class = Class::held();
    let delete = chat::delete(2, 2, false);
    assert_eq!(class.log.run(delete.clone()), refused(Rejection::Archived));
    class.restore_for(delete.need());
    let object = class.objects.put(class.log.state.segment_bytes(SERIES, Chat).unwrap());
    assert_eq!(class.log.run(delete), Applied::Done);
    class.run(&ArchiveCommand::SealSegment { meeting: SERIES, kind: Chat, object });
    assert_eq!([Chat, Attendance].map(|kind| class.log.state.has_archived(SERIES, kind)), [false, true]);
}

#[test]
fn an_erasure_reaches_the_segments_of_a_live_series() {
    let mut class = Class::held();
    class.start();
    class.log.run(forget("bob"));
    assert_eq!(class.log.state.deferred_work_count(), 1);
    class.restore_due();
    let state = &class.log.state;
    assert_eq!((state.deferred_work_count(), state.forgot_at(), state.objects().count()), (0, class.log.index, 0));
    assert!(!has_text(state, "Zyxomma") && !has_text(state, "bob") && !has_text(state, "Person 2"));
}

#[test]
fn lost_segments_can_be_given_up_or_deleted_with_their_series() {
    let mut class = Class::held();
    let file = file_of(class.log.state.archives_with(SERIES, &[Chat])[0].sealed);
    class.run(&ArchiveCommand::GiveUp { meeting: SERIES, file });
    assert_eq!((class.log.state.segment_count(), class.log.state.files(SERIES).count()), (1, 0));
    class.log.run(forget("bob"));
    assert_eq!(class.log.run(Command::DeleteMeeting { meeting: SERIES }), Applied::Done);
    assert_eq!((class.log.state.objects().count(), class.log.state.deferred_work_count()), (0, 0));
}

#[test]
fn occurrences_in_segments_expire_one_after_the_other() {
    let mut class = Class::held();
    class.start();
    class.log.run(chat::say(1, 3, None, "Second"));
    class.end();
    let oldest = |class: &Class| class.log.state.oldest_expirable(class.log.state.meeting(SERIES).unwrap());
    for (held, messages_left) in class.log.state.held_occurrences(SERIES).into_iter().zip([1, 0]) {
        assert_eq!(oldest(&class), Some(held.ended_at));
        let before = Timestamp::from_millis(held.ended_at.millis() + 1);
        let expire = Command::ExpireOccurrences { meeting: SERIES, before };
        class.restore_for(expire.need());
        assert_eq!(class.log.run(expire), Applied::Done);
        class.seal();
        assert_eq!(class.view().messages(SERIES).count(), messages_left);
    }
    assert_eq!(oldest(&class), None);
}

#[test]
fn a_series_that_version_3_archived_as_a_whole_migrates() {
    let mut class = Class::new(3);
    class.log.run(chat::say(1, 2, None, "Zyxomma"));
    class.end();
    class.log.seal(&mut class.objects, 1);
    class.restore_due();
    assert_eq!(class.log.state.series_to_migrate().count(), 1);
    class.log.run(Command::SetClusterVersion { version: 4 });
    class.restore_due();
    class.seal();
    class.start();
    assert_eq!((class.log.state.chat.len(), class.view().messages(SERIES).count()), (0, 1));
}

/// What readers see of the content. Revisions are left out, because an erasure reaches a segment later.
fn content(state: &State) -> Vec<String> {
    let messages = state.messages(SERIES).map(|(at, one)| {
        format!("{:?}", (at, &one.name, &one.text, &one.files, Vec::from_iter(state.reactors(SERIES, at))))
    });
    let polls = state.polls(SERIES).map(|one| format!("{:?}", (one, state.tally(one))));
    let questions = state.questions(SERIES).map(|one| format!("{:?}", (one, state.question_votes(one.id))));
    let elements = state.whiteboard_elements.iter().map(|(key, one)| format!("{:?}", (key, one.version, &one.content)));
    let rest =
        format!("{:?}", (state.chat_size(SERIES), &state.captions, &state.attendees, &state.files, &state.quality));
    messages.chain(polls).chain(questions).chain(elements).chain([rest]).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 150, ..ProptestConfig::default() })]

    #[test]
    fn segments_change_no_result_and_no_content(
        steps in prop::collection::vec(prop_oneof![12 => step(), 1 => step_of(lifecycle())], 1..160),
        version in prop::sample::select(vec![4, 7]),
    ) {
        let mut class = Class::new(version);
        let mut plain = class.log.state.clone();
        // Times in segments are not corrected, and another meeting would share the ids of polls and questions.
        let is_comparable = |command: &Command| !matches!(command, Command::SetTimeBack { .. } | Command::CreateMeeting(_));
        for step in steps.iter().filter(|step| is_comparable(&step.command)) {
            let mut proposal = proposal(step, &plain);
            proposal.id.epoch = 0;
            // The steps reuse a few ids, which real proposers never do.
            let reuses_id = proposal.command.properties().creates.is_some();
            if reuses_id || matches!(proposal.command, Command::Recording(RecordingCommand::DeleteExpired)) {
                class.restore_for(Need::Everything);
            }
            class.restore_for(proposal.command.need());
            class.log.index += 1;
            let index = class.log.index;
            prop_assert_eq!(class.log.state.apply(index, &proposal), plain.apply(index, &proposal), "{:?}", proposal);
            class.restore_due();
            class.seal();
            prop_assert_eq!(content(&class.view()), content(&plain), "{:?}", proposal);
        }
        let (state, empty) = (&class.log.state, State::default());
        let rows = state.changes_since(&empty).map(|row| row.map(|row| (row.key, row.after.unwrap())));
        prop_assert_eq!(&State::from_rows::<RowError>(rows.collect::<Vec<_>>()).unwrap(), state);
    }
}
