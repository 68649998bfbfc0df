//! Packs must be invisible, and must not keep the bytes of deleted files.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::PackPlan;
use crate::model::{FileId, ObjectId, ObjectPlace, StoredObject, WhiteboardId};
use crate::state::archives::tests::{Objects, forget, has_text, lifecycle};
use crate::state::tests::random::{proposal, step, step_of};
use crate::state::tests::*;
use crate::state::{ArchiveCommand, ArchiveObject, FileCommand, Need, RecordingCommand, RowError, SegmentKind};

const CLASS: MeetingId = MeetingId::from_uuid(Uuid::from_u128(1));
const DECK: WhiteboardId = WhiteboardId::from_uuid(Uuid::from_u128(2 << 32));

/// The command that follows the copy of these files.
pub(crate) fn pack_command(state: &State, meeting: MeetingId, plan: &PackPlan) -> Command {
    let id = ObjectId::from_uuid(Uuid::from_u128(1_000_000 + u128::from(state.revision())));
    let size = plan.iter().map(|(_, content)| content.size).sum();
    let object = Arc::new(StoredObject { id, size, sha256: [2; 32], place: ObjectPlace::Bucket });
    Command::Archive(ArchiveCommand::Pack { meeting, files: plan.iter().map(|(id, _)| *id).collect(), object })
}

struct Class {
    log: Log,
    objects: Objects,
}

impl Class {
    /// A live meeting with ada, bob and cyd.
    fn new(version: u8, meeting_type: MeetingType) -> Self {
        let mut class = Self { log: Log::with_node(), objects: Objects::default() };
        class.log.run(Command::SetClusterVersion { version });
        let new = NewMeeting { meeting_type, max_participants: 100, ..new_meeting(1) };
        class.log.run(Command::CreateMeeting(Arc::new(new)));
        class.start();
        class
    }

    /// An ended class. Bob has added two pages of 30 bytes each and drawn on them, and cyd has sent files 8 and 9 of 100.
    fn held(version: u8, meeting_type: MeetingType) -> Self {
        let mut class = Self::new(version, meeting_type);
        for (what, page) in [(0, 0), (1, 1), (1, 2), (3, 1)] {
            class.run(slides::any_command(1, Some(2), what, page));
        }
        class.run(whiteboards::draw(1, 2 << 32, vec![whiteboards::drawn(1, 1, 1, 2, "Line")]));
        for n in [8, 9] {
            class.run(files::upload(1, n, 3, 100, files::NO_LIMIT));
            class.run(files::send(1, n, 3, None, "A file", &[n]));
        }
        class.run(Command::EndMeeting { meeting: CLASS });
        class
    }

    fn start(&mut self) {
        self.run(Command::StartMeeting { meeting: CLASS });
        for (n, who) in (1..).zip(["ada", "bob", "cyd"]) {
            self.log.run(join(1, n, Some(who), Role::Attendee));
            assert_eq!(self.log.open(n, self.log.index.into()), Applied::Done);
        }
    }

    /// Restores what a command needs, and applies it.
    #[track_caller]
    fn run(&mut self, command: Command) {
        if command.meeting().is_some() {
            self.restore_for(command.need());
        }
        assert_eq!(self.log.run(command), Applied::Done);
    }

    /// Applies a command without advancing the time.
    fn run_silently(&mut self, command: Command) {
        self.log.index += 1;
        let id = ProposalId { proposer: NodeId::new(9), epoch: 0, sequence: self.log.index };
        let proposal = Proposal { id, time: self.log.state.now(), command, author: None };
        self.log.state.advance(self.log.index);
        assert_eq!(self.log.state.execute(&proposal), Ok(Applied::Done));
        self.log.state.count_changes();
        assert_eq!(self.log.state.check(), Ok(()));
    }

    fn restore(&mut self, archives: &[ArchiveObject]) {
        for archive in archives {
            let chunks: Vec<_> = ArchiveCommand::restore(archive, self.objects.get(&archive.object)).collect();
            chunks.into_iter().for_each(|chunk| self.run_silently(Command::Archive(chunk)));
        }
    }

    fn restore_for(&mut self, need: Need) {
        self.restore(&self.log.state.archives_for(CLASS, need));
    }

    fn restore_due(&mut self) {
        let state = self.log.state.clone();
        if state.archives_to_restore(state.now()).any(|id| id == CLASS) {
            self.restore(&state.archives_due(CLASS, state.now()));
        }
    }

    /// Does what the leader does.
    fn archive(&mut self) {
        self.restore_due();
        for pack in self.log.state.packs_with_gaps(CLASS).collect::<Vec<_>>() {
            self.restore_for(Need::PACKED);
            let plan = self.log.state.remains_of_pack(CLASS, pack);
            if !plan.is_empty() {
                self.run_silently(pack_command(&self.log.state, CLASS, &plan));
            }
        }
        let Some(record) = self.log.state.meeting(CLASS).cloned() else { return };
        let now = self.log.state.now();
        while self.log.state.can_archive(&record, now) || self.log.state.has_past_files_to_pack(&record) {
            let plan = self.log.state.next_pack(&record, &BTreeSet::new());
            if plan.is_empty() {
                break;
            }
            self.run_silently(pack_command(&self.log.state, CLASS, &plan));
        }
        if self.log.state.has_files_of_archived_chat(CLASS) {
            self.restore_for(Need::All(SegmentKind::Chat));
        }
        for kind in self.log.state.kinds_to_seal(&record, now) {
            let object = self.objects.put(self.log.state.segment_bytes(CLASS, kind).unwrap());
            self.run_silently(Command::Archive(ArchiveCommand::SealSegment { meeting: CLASS, kind, object }));
        }
        if self.log.state.can_archive(&record, now) {
            let seal = self.objects.write(&self.log.state, CLASS);
            self.run_silently(Command::Archive(seal));
        }
    }

    /// The sizes of the objects that are no archives.
    fn stored(&self) -> Vec<u64> {
        let files = self.log.state.objects().filter(|(_, file, _)| !self.log.state.is_archive(CLASS, *file));
        files.map(|(.., object)| object.size).collect()
    }

    fn pack(&self) -> ObjectId {
        self.log.state.objects().find(|(_, file, _)| super::is_pack(*file)).expect("a pack").2.id
    }
}

const KINDS: [MeetingType; 2] = [MeetingType::Scheduled, MeetingType::Recurring];

#[test]
fn the_files_of_a_class_leave_one_object_and_no_record() {
    for kind in KINDS {
        let mut class = Class::held(6, kind);
        class.archive();
        let state = &class.log.state;
        assert_eq!((class.stored(), state.files.len(), state.whiteboard_elements.len()), (vec![260], 0, 0));
        assert_eq!((state.stored_bytes_of(&campus()), state.total_usage().file_bytes), (260, 260));
        class.restore_for(Need::Everything);
        let state = &class.log.state;
        let ranges: Vec<_> = state.files(CLASS).map(|file| state.file_content(file).unwrap().range()).collect();
        assert_eq!(ranges, [0..100, 100..200, 200..210, 210..230, 230..240, 240..260]);
        let pack = class.pack();
        class.archive();
        assert_eq!(class.pack(), pack, "sealing again copies nothing");
    }
}

#[test]
fn large_and_unsent_files_keep_their_objects_and_a_full_pack_gets_a_successor() {
    let mut class = Class::new(6, MeetingType::Scheduled);
    for (n, size) in (1..).zip([1_001, 900, 900, 900, 800, 5]) {
        class.run(files::upload(1, n, 3, size, files::NO_LIMIT));
    }
    class.run(files::send(1, 1, 3, None, "", &[1, 2, 3, 4, 5]));
    class.run(Command::EndMeeting { meeting: CLASS });
    class.archive();
    assert_eq!(class.stored(), [1_001, 5, 1_800, 1_700]);
}

#[test]
fn a_deleted_file_frees_its_quota_immediately_and_its_pack_is_replaced() {
    for kind in KINDS {
        let mut class = Class::held(6, kind);
        class.archive();
        class.run(files::delete(1, 8, 3, false));
        let state = &class.log.state;
        assert_eq!((state.storage_use(CLASS).bytes, state.stored_bytes_of(&campus())), (160, 160));
        assert_eq!((state.meetings_to_pack().collect(), state.deferred_work_count()), (vec![CLASS], 1));
        assert!(!state.can_archive(state.meeting(CLASS).unwrap(), state.now()));
        class.archive();
        assert_eq!((class.stored(), class.log.state.deferred_work_count()), (vec![160], 0));
    }
}

#[test]
fn a_pack_with_a_file_that_was_deleted_meanwhile_is_discarded() {
    let mut class = Class::held(6, MeetingType::Scheduled);
    let state = class.log.state.clone();
    let pack = pack_command(&state, CLASS, &state.next_pack(state.meeting(CLASS).unwrap(), &BTreeSet::new()));
    class.run(files::delete(1, 8, 3, false));
    class.run(pack);
    assert!(matches!(class.log.last_events()[..], [EventKind::NewObjectDeleted { .. }]));
    assert_eq!(class.stored().len(), 5);
}

#[test]
fn an_erasure_takes_the_bytes_out_of_the_pack() {
    for kind in KINDS {
        let mut class = Class::held(6, kind);
        for (who, left) in [("bob", vec![200]), ("cyd", vec![])] {
            class.archive();
            class.run(forget(who));
            class.archive();
            assert_eq!((class.stored(), class.log.state.deferred_work_count()), (left, 0));
            class.restore_for(Need::Everything);
            assert!(!has_text(&class.log.state, "Secret") && !has_text(&class.log.state, "Line"));
        }
    }
}

#[test]
fn a_series_needs_its_segments_only_to_show_an_old_deck() {
    let mut class = Class::held(6, MeetingType::Recurring);
    class.archive();
    let segments = class.log.state.segment_count();
    class.start();
    class.run(whiteboards::create(1, 1, 2, None, true));
    class.run(whiteboards::draw(1, 1, vec![whiteboards::drawn(1, 1, 1, 2, "New")]));
    let new = WhiteboardId::from_uuid(Uuid::from_u128(1));
    assert_eq!(class.log.state.archives_for(CLASS, Need::Whiteboard(new)), []);
    assert_eq!(class.log.state.segment_count(), segments);

    let show = slides::any_command(1, Some(1), 3, 2);
    assert_eq!(class.log.run(show.clone()), refused(Rejection::Archived));
    class.run(show);
    class.archive();
    assert_eq!((class.log.state.files(CLASS).count(), class.log.state.elements(DECK).count()), (4, 1));
}

#[test]
fn packs_go_with_their_meeting_their_occurrence_or_a_lost_segment() {
    for kind in KINDS {
        let mut class = Class::held(6, kind);
        class.archive();
        class.run(Command::DeleteMeeting { meeting: CLASS });
        assert_eq!((class.log.state.objects().count(), class.log.state.stored_bytes_of(&campus())), (0, 0));
    }
    let mut class = Class::held(6, MeetingType::Recurring);
    class.archive();
    let before = Timestamp::from_millis(1 << 40);
    assert_eq!(class.log.state.expired_occurrences(before).count(), 1);
    class.run(Command::ExpireOccurrences { meeting: CLASS, before });
    assert_eq!(class.log.state.objects().count(), 0);

    let mut class = Class::held(6, MeetingType::Recurring);
    class.archive();
    let sealed = class.log.state.archives_with(CLASS, &[SegmentKind::Files])[0].sealed;
    let file = FileId::from_uuid(Uuid::from_u64_pair(u64::MAX, sealed));
    class.run(Command::Archive(ArchiveCommand::GiveUp { meeting: CLASS, file }));
    assert_eq!(class.log.state.whiteboards(CLASS).count(), 0);
    class.restore_for(Need::PACKED);
    class.archive();
    assert_eq!(class.stored(), [200]);
}

#[test]
fn what_cluster_version_5_has_archived_is_packed_once() {
    for kind in KINDS {
        let mut class = Class::held(5, kind);
        class.archive();
        assert_eq!((class.stored().len(), class.log.state.meetings_to_pack().count()), (6, 0));
        class.run(Command::SetClusterVersion { version: 6 });
        if kind == MeetingType::Scheduled {
            assert!(class.log.state.meetings_to_pack().eq([CLASS]));
            class.restore_for(Need::Nothing);
        }
        class.archive();
        let state = &class.log.state;
        assert_eq!((class.stored(), state.files.len(), state.meetings_to_pack().count()), (vec![260], 0, 0));
    }
}

/// What readers and quotas see of the files.
fn content(state: &State) -> Vec<String> {
    let files = state.files(CLASS).map(|file| {
        let content = state.file_content(file).unwrap();
        format!("{:?}", (&file.info, file.message, &file.slide, content.size, content.sha256))
    });
    let whiteboards = state.whiteboards(CLASS).map(|one| format!("{:?}", (one.id, state.elements(one.id).count())));
    files.chain(whiteboards).chain([state.storage_use(CLASS).bytes.to_string()]).collect()
}

/// Commands about the files of the class, which the general strategy produces too rarely.
fn about_files() -> impl Strategy<Value = Command> {
    prop_oneof![
        (1..12_u128, 1..4_u128, 0..5_u8, any::<bool>())
            .prop_map(|(n, who, what, yes)| files::any_command(1, n, who, what, yes)),
        (1..4_u128, 0..6_u8, 1..3_u16).prop_map(|(who, what, page)| slides::any_command(1, Some(who), what, page)),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, ..ProptestConfig::default() })]

    #[test]
    fn packs_change_no_result_and_no_content(
        steps in prop::collection::vec(prop_oneof![3 => step(), 4 => step_of(about_files()), 2 => step_of(lifecycle())], 1..80),
    ) {
        let mut class = Class::held(6, MeetingType::Recurring);
        let mut plain = class.log.state.clone();
        // Times in segments are not corrected, and another meeting would share the ids of polls and questions.
        let is_comparable = |command: &Command| !matches!(command, Command::SetTimeBack { .. } | Command::CreateMeeting(_));
        for step in steps.iter().filter(|step| is_comparable(&step.command)) {
            class.archive();
            let mut proposal = proposal(step, &plain);
            proposal.id.epoch = 0;
            // The steps reuse a few ids, which real proposers never do.
            let reuses_id = proposal.command.properties().creates.is_some();
            let is_expiry = matches!(
                proposal.command,
                Command::File(FileCommand::DeleteUnsent { .. }) | Command::Recording(RecordingCommand::DeleteExpired)
            );
            class.restore_for(if reuses_id || is_expiry { Need::Everything } else { proposal.command.need() });
            class.log.index += 1;
            let index = class.log.index;
            prop_assert_eq!(class.log.state.apply(index, &proposal), plain.apply(index, &proposal), "{:?}", proposal);
            class.restore_due();
        }
        class.archive();
        let (state, empty) = (&class.log.state, State::default());
        prop_assert_eq!(state.deferred_work_count(), 0);
        let rows = state.changes_since(&empty).map(|row| row.map(|row| (row.key, row.after.unwrap())));
        prop_assert_eq!(&State::from_rows::<RowError>(rows.collect::<Vec<_>>()).unwrap(), state);
        class.restore_for(Need::Everything);
        prop_assert_eq!(content(&class.log.state), content(&plain));
    }
}
