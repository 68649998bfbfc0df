//! Archiving must be invisible: a state that archives its meetings behaves like one that doesn't.

use proptest::prelude::*;
use sha2::{Digest, Sha256};

use super::people::Membership;
use super::{ARCHIVE_FILE, ArchiveCommand};
use crate::model::{DeliveryId, MeetingStatus, ObjectId, ObjectPlace, StoredObject};
use crate::state::tests::random::{proposal, step, step_of};
use crate::state::tests::*;
use crate::state::{Content, Delivery, FeatureCommand, FileCommand, ObjectCommand, RecordingCommand, RowError};

/// The number of the table of events.
const OUTBOX: u8 = 6;

/// The number of the table of webhook deliveries.
const DELIVERIES: u8 = 61;

/// The object storage of a test.
#[derive(Default)]
pub(crate) struct Objects(Vec<Vec<u8>>);

impl Objects {
    /// Writes the archive of a meeting, and returns the command that seals it.
    pub(crate) fn write(&mut self, state: &State, meeting: MeetingId) -> ArchiveCommand {
        let bytes = state.archive_bytes(meeting).expect("the meeting is resident");
        ArchiveCommand::Seal { meeting, object: self.put(bytes) }
    }

    pub(crate) fn put(&mut self, bytes: Vec<u8>) -> Arc<StoredObject> {
        let id = ObjectId::from_uuid(Uuid::from_u128(self.0.len() as u128));
        let (size, sha256) = (bytes.len() as u64, Sha256::digest(&bytes).into());
        self.0.push(bytes);
        Arc::new(StoredObject { id, size, sha256, place: ObjectPlace::Nodes(vec![NodeId::new(1)]) })
    }

    pub(crate) fn get(&self, object: &StoredObject) -> &[u8] {
        &self.0[usize::try_from(object.id.uuid().as_u128()).expect("small")]
    }

    fn read(&self, state: &State, meeting: MeetingId) -> (StoredObject, &[u8]) {
        let object = state.archive(meeting).expect("the meeting is archived").object.clone();
        (object.clone(), self.get(&object))
    }

    fn chunks(&self, state: &State, meeting: MeetingId) -> Vec<ArchiveCommand> {
        ArchiveCommand::restore(&state.archives_with(meeting, &[])[0], self.read(state, meeting).1).collect()
    }

    /// Restores a meeting without a log entry, so that the revisions of two states stay comparable.
    fn restore_silently(&self, state: &mut State, meeting: MeetingId) {
        for chunk in self.chunks(state, meeting) {
            assert_eq!(chunk.execute(state, None), Ok(Applied::Done));
        }
        state.count_changes();
    }

    fn restore_all_silently(&self, state: &mut State) {
        while let Some((meeting, _)) = state.archives.get_min().cloned() {
            self.restore_silently(state, meeting);
        }
    }
}

impl Log {
    pub(crate) fn seal(&mut self, objects: &mut Objects, n: u128) {
        let seal = objects.write(&self.state, meeting(n));
        self.run(Command::Archive(seal));
        assert!(self.state.archive(meeting(n)).is_some() && self.state.meeting(meeting(n)).is_none());
    }

    pub(crate) fn restore(&mut self, objects: &Objects, n: u128) {
        for chunk in objects.chunks(&self.state, meeting(n)) {
            assert_eq!(self.run(Command::Archive(chunk)), Applied::Done);
        }
        assert!(self.state.archive(meeting(n)).is_none());
    }
}

/// An ended meeting in which bob has written a message and sent a file.
fn ended() -> Log {
    let mut log = Log::with_users();
    log.run(chat::say(1, 2, None, "Zyxomma"));
    log.run(files::upload(1, 9, 2, 100, crate::model::StorageQuota::default()));
    assert_eq!(log.run(files::send(1, 7, 2, None, "a file", &[9])), Applied::Done);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log
}

pub(crate) fn forget(who: &str) -> Command {
    Command::ForgetPerson { tenant: campus(), user: user(who), alias: user("somebody_1"), pseudonyms: Vec::new() }
}

pub(super) fn has_text(state: &State, text: &str) -> bool {
    let rows = state.changes_since(&State::default()).filter_map(|change| change.unwrap().after).collect::<Vec<_>>();
    rows.iter().any(|row| row.windows(text.len()).any(|part| part == text.as_bytes()))
}

#[test]
fn a_sealed_meeting_leaves_one_row_and_can_be_read_without_restoring_it() {
    let (mut log, mut objects) = (ended(), Objects::default());
    let before = log.state.clone();
    log.seal(&mut objects, 1);
    let state = Arc::new(log.state.clone());
    assert!(state.participants.is_empty() && state.chat.is_empty() && state.files.is_empty() && state.rooms.is_empty());
    assert_eq!(state.listed_meeting(meeting(1)).as_deref(), before.meeting(meeting(1)));
    assert_eq!(state.stored_bytes_of(&campus()), 100);
    assert_eq!(state.meetings_of(&campus(), &["cyd"], None).count(), 1);
    assert_eq!(state.meetings_in(&campus(), Some(MeetingStatus::Ended), None).count(), 1);
    let record = before.meeting(meeting(1)).unwrap();
    assert_eq!(state.archived_memberships(record, &user("cyd"), None), [Some(Membership::Member), None]);
    assert_eq!(state.archived_memberships(record, &user("Cyd"), Some("cyd@example.org")), [None, None]);

    let (object, bytes) = objects.read(&state, meeting(1));
    let view = state.with_content(&Content::decode(&object, bytes).unwrap());
    assert!(view.messages(meeting(1)).eq(before.messages(meeting(1))));
    assert_eq!(view.storage_use(meeting(1)), before.storage_use(meeting(1)));
    assert!(Content::decode(&object, &bytes[1..]).is_none());
}

#[test]
fn a_write_between_writing_and_sealing_keeps_the_meeting_resident() {
    let (mut log, mut objects) = (ended(), Objects::default());
    let seal = objects.write(&log.state, meeting(1));
    assert_eq!(log.run(chat::delete(2, 2, false)), Applied::Done);
    log.run(Command::Archive(seal));
    assert!(log.state.archive(meeting(1)).is_none());
    assert!(matches!(log.last_events()[..], [EventKind::NewObjectDeleted { file: ARCHIVE_FILE, .. }]));
}

#[test]
fn a_late_write_is_rejected_until_all_chunks_have_arrived_in_any_order() {
    let (mut log, mut objects) = (ended(), Objects::default());
    log.seal(&mut objects, 1);
    let chunks = objects.chunks(&log.state, meeting(1));
    assert!(chunks.len() > 1);
    for chunk in chunks.iter().rev() {
        assert_eq!(log.run(chat::delete(2, 2, false)), refused(Rejection::Archived));
        log.run(Command::Archive(chunk.clone()));
        log.run(Command::Archive(chunk.clone()));
    }
    assert_eq!(log.run(chat::delete(2, 2, false)), Applied::Done);
}

#[test]
fn meetings_with_people_or_before_cluster_version_3_are_not_archived() {
    let mut log = Log::with_users();
    let can_archive = |log: &Log| log.state.can_archive(log.state.meeting(meeting(1)).unwrap(), log.state.now());
    assert!(!can_archive(&log));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert!(can_archive(&log));
    log.state.cluster_version = 2;
    assert!(!can_archive(&log));
}

#[test]
fn an_erasure_reaches_archives_and_spares_what_the_person_does_afterwards() {
    let (mut log, mut objects) = (ended(), Objects::default());
    log.seal(&mut objects, 1);
    assert_eq!(log.run(forget("dan")), refused(Rejection::PersonNotFound));
    assert_eq!(log.run(forget("bob")), Applied::Done);
    assert!(log.state.has_deferred_work(log.state.archive(meeting(1)).unwrap()));
    assert_eq!(log.state.archives_to_restore(log.state.now()).next(), Some(meeting(1)));

    let mut returned = Log { state: log.state.clone(), index: log.index };
    returned.run(Command::CreateMeeting(Arc::new(new_meeting(2))));
    returned.run(join(2, 8, Some("bob"), Role::Attendee));
    returned.restore(&objects, 1);
    assert!(returned.state.participant_of(meeting(2), &user("bob")).is_some());

    let late = objects.chunks(&log.state, meeting(1)).remove(0);
    log.restore(&objects, 1);
    assert_eq!(log.state.forgot_at(), log.index, "the restored rows are purged from the log");
    log.run(Command::Archive(late));
    assert_eq!(log.state.forgot_at(), log.index, "so is a chunk from a second node");
    assert!(!has_text(&log.state, "Zyxomma") && !has_text(&log.state, "bob"));
    assert_eq!(log.state.objects().count(), 0);
}

#[test]
fn an_erased_creator_disappears_from_lists_immediately() {
    let (mut log, mut objects) = (ended(), Objects::default());
    log.seal(&mut objects, 1);
    log.run(forget("ada"));
    let listed = log.state.listed_meeting(meeting(1)).unwrap();
    assert_eq!(listed.creator, user("somebody_1"));
    assert_eq!(log.state.archived_memberships(&listed, &user("ada"), None), [Some(Membership::Removed), None]);
}

#[test]
fn an_archived_meeting_is_deleted_without_its_archive_which_also_completes_an_erasure() {
    let (mut log, mut objects) = (ended(), Objects::default());
    log.seal(&mut objects, 1);
    log.run(forget("bob"));
    assert_eq!(log.run(Command::DeleteMeeting { meeting: meeting(1) }), Applied::Done);
    assert_eq!((log.state.objects().count(), log.state.stored_bytes_of(&campus())), (0, 0));
    assert!(!has_text(&log.state, "Zyxomma") && !has_text(&log.state, "bob"));
}

#[test]
fn a_meeting_whose_archive_is_given_up_keeps_its_record() {
    let (mut log, mut objects) = (ended(), Objects::default());
    log.seal(&mut objects, 1);
    log.run(Command::SetClusterVersion { version: 4 });
    let give_up = || Command::Archive(ArchiveCommand::GiveUp { meeting: meeting(1), file: ARCHIVE_FILE });
    assert_eq!(log.run(give_up()), Applied::Done);
    assert_eq!((log.state.meeting(meeting(1)).unwrap().name.as_str(), log.state.objects().count()), ("Standup", 0));
    assert_eq!(log.run(give_up()), refused(Rejection::ObjectNotFound));
}

#[test]
fn the_copies_of_an_archive_are_recorded_like_those_of_a_file() {
    let (mut log, mut objects) = (ended(), Objects::default());
    log.seal(&mut objects, 1);
    log.run(register(2));
    let (before, node) = (log.state.clone(), NodeId::new(2));
    let object = objects.read(&before, meeting(1)).0.id;
    log.run(Command::Object(ObjectCommand::AddCopy { meeting: meeting(1), file: ARCHIVE_FILE, object, node }));
    assert_eq!(log.state.object(meeting(1), ARCHIVE_FILE).unwrap().place.nodes(), [NodeId::new(1), node]);
    assert_eq!(log.state.objects_changed_since(&before).count(), 1);
    let after = |file| log.state.objects_after(Some((meeting(1), file))).map(|(_, file, _)| file).collect::<Vec<_>>();
    let files: Vec<_> = log.state.objects().map(|(_, file, _)| file).collect();
    assert_eq!((after(files[0]), after(files[1])), (vec![ARCHIVE_FILE], vec![]));
}

/// Commands that end, restart and erase, which the general strategy produces too rarely.
pub(super) fn lifecycle() -> impl Strategy<Value = Command> {
    prop_oneof![
        4 => (0..3_u128).prop_map(|n| Command::EndMeeting { meeting: meeting(n) }),
        2 => (0..3_u128).prop_map(|n| Command::StartMeeting { meeting: meeting(n) }),
        1 => prop::sample::select(vec!["ada", "bob", "mailto:cyd@example.org"]).prop_map(forget),
    ]
}

/// The deliveries of each meeting in order, without their ids. An erasure reaches archived meetings after resident ones,
/// which changes the order between meetings. `cleared` lists attempts whose response is left out.
fn deliveries(state: &State, cleared: &[(DeliveryId, u32)]) -> Vec<Delivery> {
    let without_id = |one: &Arc<Delivery>| {
        let response_text =
            if cleared.contains(&(one.id, one.attempts)) { String::new() } else { one.response_text.clone() };
        Delivery { id: DeliveryId::from_uuid(Uuid::nil()), response_text, ..Delivery::clone(one) }
    };
    let mut all: Vec<Delivery> = state.deliveries.values().map(without_id).collect();
    all.sort_by_key(|one| one.meeting);
    all
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 150, ..ProptestConfig::default() })]

    #[test]
    fn archiving_changes_no_result_and_no_row(
        steps in prop::collection::vec(prop_oneof![12 => step(), 1 => step_of(lifecycle())], 1..120),
    ) {
        let (mut log, mut objects) = (Log::with_users(), Objects::default());
        let series = NewMeeting { meeting_type: MeetingType::Recurring, ..new_meeting(2) };
        // The API records each user before they can create a meeting.
        let (tenant, id, name, seen_at) = (campus(), series.creator.clone(), String::new(), log.state.now());
        let creator = crate::model::Person { tenant, id, name, email: None, other_emails: vec![], user_type: None, image: None, seen_at };
        log.run(Command::UpdatePerson(Arc::new(creator)));
        log.run(Command::CreateMeeting(Arc::new(series)));
        log.run(Command::StartMeeting { meeting: meeting(2) });
        let (mut plain, mut archiving) = (log.state.clone(), log.state);
        // Times in archives are corrected later, so setting the time back is not comparable.
        let steps = steps.iter().filter(|step| !matches!(step.command, Command::SetTimeBack { .. }));
        let (mut before_erasure, mut attempts, mut cleared) = (Vec::new(), Vec::new(), Vec::new());
        for (index, step) in (log.index + 1..).zip(steps) {
            let mut proposal = proposal(step, &plain);
            proposal.id.epoch = 0;
            let is_expiry = matches!(
                proposal.command,
                Command::File(FileCommand::DeleteUnsent { .. }) | Command::Recording(RecordingCommand::DeleteExpired)
            );
            if is_expiry {
                objects.restore_all_silently(&mut archiving);
            } else if let Some(id) = proposal.command.meeting().filter(|id| archiving.archive(*id).is_some()) {
                objects.restore_silently(&mut archiving, id);
            }
            prop_assert_eq!(archiving.apply(index, &proposal), plain.apply(index, &proposal), "{:?}", proposal);
            // An archive can't tell whom a receiver's response is about, so any erasure since the event clears it.
            let is_erasure = plain.forgot_at() == index;
            if is_erasure {
                before_erasure = attempts.iter().map(|(id, _)| *id).collect();
            }
            for one in plain.deliveries.values().filter(|one| one.response_status.is_some() && before_erasure.contains(&one.id)) {
                let is_archived = one.meeting.is_some_and(|id| archiving.archive(id).is_some());
                if is_archived && (is_erasure || !attempts.contains(&(one.id, one.attempts))) {
                    cleared.push((one.id, one.attempts));
                }
            }
            attempts = plain.deliveries.values().map(|one| (one.id, one.attempts)).collect();
            let next_deferred = |state: &State| state.archives_with_deferred_work().next();
            while let Some(id) = next_deferred(&archiving) {
                objects.restore_silently(&mut archiving, id);
            }
            let due = archiving.meetings().filter(|one| archiving.can_archive(one, archiving.now()));
            for id in due.map(|one| one.id).collect::<Vec<_>>() {
                let seal = objects.write(&archiving, id);
                seal.execute(&mut archiving, None).unwrap();
                archiving.count_changes();
                prop_assert!(archiving.archive(id).is_some());
            }
            prop_assert_eq!(archiving.check(), Ok(()));
        }
        let empty = State::default();
        let rows = archiving.changes_since(&empty).map(|row| row.map(|row| (row.key, row.after.unwrap())));
        prop_assert_eq!(&State::from_rows::<RowError>(rows.collect::<Vec<_>>()).unwrap(), &archiving);
        objects.restore_all_silently(&mut archiving);
        prop_assert_eq!(archiving.check(), Ok(()));
        // The outbox has additional events about the deleted archives.
        archiving.trimmed = plain.trimmed;
        let differences = archiving.changes_since(&plain).map(Result::unwrap).filter(|change| ![OUTBOX, DELIVERIES].contains(&change.key[0]));
        prop_assert_eq!(differences.collect::<Vec<_>>(), []);
        prop_assert_eq!(deliveries(&archiving, &[]), deliveries(&plain, &cleared));
    }
}
