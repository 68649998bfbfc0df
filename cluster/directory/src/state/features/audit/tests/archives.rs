//! Archives, their search and retention, and the limit while none can be written.

use std::collections::BTreeMap;

use sha2::{Digest as _, Sha256};

use super::super::AUDIT_ENTRIES_MAX;
use super::super::archives::DAY_MS;
use super::{author, create_key};
use crate::model::{AuditEntry, Author, ChainHash, KeyId, ObjectId, ObjectPlace, StoredObject, SubjectId};
use crate::record::measure;
use crate::state::tests::*;
use crate::state::{AuditArchive, AuditCommand, AuditFilter, MeetingPatch, RowError};

/// The number of entries in an archive.
const SIZE: usize = 5;

/// A log with the contents of its archives.
struct Trail {
    log: Log,
    objects: BTreeMap<ObjectId, Vec<u8>>,
}

impl Trail {
    fn upgraded(mut log: Log) -> Self {
        log.run(Command::SetClusterVersion { version: 6 });
        Self { log, objects: BTreeMap::new() }
    }

    fn new() -> Self {
        Self::upgraded(Log::with_users())
    }

    fn act(&mut self, tenant: &str, name: &str, times: usize) {
        for _ in 0..times {
            assert_eq!(self.log.run_for(author(tenant, name), Command::RecordKeyReplacement), Applied::Done);
        }
    }

    fn begin_day(&mut self, day: i64) {
        self.log.index += 1;
        let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: self.log.index + 7 };
        let (time, command) = (Timestamp::from_millis(day * DAY_MS), Command::RecordKeyReplacement);
        self.log.state.apply(self.log.index, &Proposal { id, time, command, author: None });
    }

    fn write(&mut self) -> Option<Command> {
        let (archive, bytes) = self.log.state.next_audit_archive(SIZE)?;
        let id = ObjectId::from_uuid(Uuid::from_u128(self.objects.len() as u128));
        let (size, sha256) = (bytes.len() as u64, Sha256::digest(&bytes).into());
        self.objects.insert(id, bytes);
        let object = Arc::new(StoredObject { id, size, sha256, place: ObjectPlace::Bucket });
        Some(Command::Audit(AuditCommand::Seal { archive: Arc::new(archive), object }))
    }

    fn seal_all(&mut self) {
        while let Some(seal) = self.write() {
            assert_eq!(self.log.run(seal), Applied::Done);
        }
    }

    fn read(&self, archive: &AuditArchive) -> Vec<AuditEntry> {
        let object = self.log.state.audit_object(archive).expect("it is stored");
        archive.decode(object, &self.objects[&object.id]).expect("it is intact")
    }

    /// All entries, after checking their chains.
    fn entries(&self) -> Vec<AuditEntry> {
        let archived = self.log.state.audit_archives(0).flat_map(|archive| self.read(archive));
        let all: Vec<AuditEntry> = archived.chain(self.log.state.audit(0).cloned()).collect();
        let mut ends: BTreeMap<_, ChainHash> = BTreeMap::new();
        for entry in &all {
            let end = ends.insert(entry.category.map(|category| (entry.tenant.clone(), category)), entry.hash());
            assert!(end.is_none_or(|end| entry.follows.unwrap_or(entry.previous) == end), "{entry:?}");
        }
        all
    }

    fn count(&self, name: &str) -> usize {
        self.entries().iter().filter(|entry| entry.sealed == name).count()
    }

    fn expire(&mut self, before_day: i64) -> Applied {
        self.log.run(Command::Audit(AuditCommand::Expire { before: Timestamp::from_millis(before_day * DAY_MS) }))
    }
}

fn forget(name: &str) -> Command {
    Command::ForgetPerson { tenant: campus(), user: user(name), alias: user("somebody"), pseudonyms: Vec::new() }
}

#[test]
fn archives_keep_every_entry_and_continue_the_chains() {
    let mut trail = Trail::new();
    for _ in 0..3 {
        trail.act("school", "bob", 1);
        trail.act("campus", "ada", 30);
        trail.seal_all();
        assert!((SIZE..=2 * SIZE).contains(&trail.log.state.audit_len()));
    }
    assert_eq!(trail.entries().iter().map(|entry| entry.sequence).collect::<Vec<_>>(), (1..=93).collect::<Vec<_>>());
    let (state, empty) = (&trail.log.state, State::default());
    assert_eq!(state.objects().count(), state.audit_archive_count());
    assert_eq!(state.stored_bytes_of(&campus()), 0);
    let rows = state.changes_since(&empty).map(|row| row.map(|row| (row.key, row.after.expect("a new row"))));
    assert_eq!(State::from_rows::<RowError>(rows).as_ref(), Ok(state));
}

#[test]
fn an_altered_or_exchanged_archive_is_not_read() {
    let mut trail = Trail::new();
    trail.act("campus", "ada", 20);
    trail.seal_all();
    let state = &trail.log.state;
    let [first, second] = &state.audit_archives(0).collect::<Vec<_>>()[..] else { panic!("two archives") };
    let object = state.audit_object(first).expect("it is stored");
    let mut bytes = trail.objects[&object.id].clone();
    assert_eq!(second.decode(object, &bytes), None);
    bytes[40] ^= 1;
    assert_eq!(first.decode(object, &bytes), None);
}

#[test]
fn a_trail_that_has_evicted_entries_is_archived_after_the_upgrade() {
    let mut log = Log::with_node();
    log.run_for(author("campus", "ada"), Command::RecordKeyReplacement);
    log.run(Command::SetClusterVersion { version: 5 });
    log.run_for(author("campus", "bob"), Command::RecordKeyReplacement);
    for _ in 0..30 {
        log.run_for(author("campus", "eve"), Command::RecordKeyReplacement);
    }
    assert!(log.state.next_audit_archive(SIZE).is_none() && log.state.audit(0).any(|entry| entry.follows.is_some()));
    let before: Vec<String> = log.state.audit(0).map(AuditEntry::line).collect();
    let mut trail = Trail::upgraded(log);
    trail.seal_all();
    assert_eq!(trail.log.state.audit_archive_count(), 1);
    assert_eq!(trail.entries().iter().map(AuditEntry::line).collect::<Vec<_>>(), before);
}

#[test]
fn while_nothing_can_be_archived_only_a_flooder_loses_entries_and_only_at_the_limit() {
    let mut trail = Trail::new();
    trail.act("campus", "eve", 11);
    trail.seal_all();
    trail.act("campus", "ada", 30);
    trail.act("school", "bob", 30);
    trail.act("campus", "eve", AUDIT_ENTRIES_MAX - 66);
    assert_eq!(trail.entries().len(), AUDIT_ENTRIES_MAX + SIZE);

    let outdated = trail.write().expect("an archive is due");
    trail.act("campus", "eve", 20);
    trail.log.run(outdated);
    assert!(matches!(trail.log.last_events()[..], [EventKind::NewObjectDeleted { .. }]));
    assert_eq!(trail.log.state.audit_archive_count(), 1);

    // A new entry does not invalidate each attempt.
    trail.act("campus", "eve", 1);
    let seal = trail.write().expect("an archive is due");
    trail.act("campus", "eve", 1);
    trail.log.run(seal);
    assert_eq!(trail.log.state.audit_archive_count(), 2);
    trail.seal_all();
    assert_eq!([trail.count("ada"), trail.count("bob")], [30, 30]);
}

#[test]
fn any_combination_of_filters_finds_the_same_as_reading_everything() {
    let mut trail = Trail::new();
    let (names, tenants) = (["ada", "bob", "cyd"], ["campus", "school"]);
    for number in 2..42_u8 {
        let turn = usize::from(number);
        let by = |step: usize| author(tenants[turn / 5 % 2], names[(turn / 7 + step) % 3]);
        trail.begin_day((number / 9).into());
        trail.log.run_for(by(0), Command::CreateMeeting(Arc::new(new_meeting(number.into()))));
        let patch = Arc::new(MeetingPatch { name: Some(format!("Meeting {number}")), ..MeetingPatch::default() });
        trail
            .log
            .run_for(by(1), Command::UpdateMeeting { meeting: meeting((number / 2).into()), patch, expected: None });
        trail.seal_all();
    }
    let (state, all) = (&trail.log.state, trail.entries());
    assert_eq!(all.len(), 80);
    let times = [None, Some(2 * DAY_MS), Some(2 * DAY_MS + 1)].map(|time| time.map(Timestamp::from_millis));
    for (tenant, action) in tenants.iter().flat_map(|one| ["", "m", "meeting.update", "key"].map(|name| (one, name))) {
        for (meeting, before) in [(None, None), (Some(meeting(7)), None), (None, Some(33))] {
            for people in [None, Some(&names[..1]), Some(&names[1..])] {
                for (from, to) in times.iter().flat_map(|from| times.map(|to| (*from, to))) {
                    let subjects = people.map(|all| all.iter().map(|name| author(tenant, name).subject).collect());
                    let (tenant, action) = (tenant.parse().expect("a tenant"), action.to_owned());
                    let filter = AuditFilter { tenant, before, action, meeting, subjects, from, to };
                    let archived = state.find_audit_archives(&filter).into_iter().flat_map(|one| trail.read(&one));
                    let archived = archived.filter(|entry| filter.selects(entry)).map(|entry| entry.sequence);
                    let found = archived.chain(state.find_audit_entries(&filter).map(|entry| entry.sequence));
                    let expected = all.iter().filter(|entry| filter.selects(entry)).map(|entry| entry.sequence);
                    assert!(found.eq(expected), "{filter:?}");
                }
            }
        }
    }
}

#[test]
fn a_class_of_forty_leaves_under_sixty_bytes_and_few_needless_reads() {
    let mut trail = Trail::new();
    trail.act("campus", "ada", 1);
    let (template, mut state) = (trail.entries().remove(0), trail.log.state);
    // An archive of 125 classes, whose students each appear once.
    for sequence in 2..=10_001 {
        let (subject, meeting) = (SubjectId::new(sequence), Some(meeting((sequence / 40).into())));
        state.audit.insert(sequence, Arc::new(AuditEntry { sequence, subject, meeting, ..template.clone() }));
        state.index.subjects.insert(subject, (campus(), user("student")));
    }
    let (archive, _) = state.next_audit_archive(5_000).expect("it is due");
    assert!(measure(&archive).0 < 125 * 60, "{} bytes", measure(&archive).0);
    state.audit_archives.insert(archive.last, Arc::new(archive));
    let is_read = |subject: &u64| {
        let filter = AuditFilter { subjects: Some(vec![SubjectId::new(*subject)]), ..AuditFilter::new(campus()) };
        !state.find_audit_archives(&filter).is_empty()
    };
    assert_eq!((2..=5_000).filter(is_read).count(), 4_999);
    assert!((100_000..110_000).filter(is_read).count() < 100);
}

#[test]
fn a_person_whose_entries_are_all_archived_is_erased() {
    let mut trail = Trail::new();
    trail.act("campus", "dan", 2);
    trail.act("campus", "ada", 20);
    trail.seal_all();
    let dan = author("campus", "dan").subject;
    assert!(trail.log.state.archived_subjects(&campus()).any(|one| one == (dan, "dan")));
    assert_eq!(trail.log.run(forget("dan")), Applied::Done);
    assert_eq!(trail.log.state.forgotten().collect::<Vec<_>>(), [dan]);
    assert!(!trail.log.state.knows_user(&campus(), &user("dan")));
}

#[test]
fn a_guest_leaves_nothing_in_memory_and_can_still_be_erased() {
    let (mut trail, name) = (Trail::new(), "guest_0192f3a47b5c7d8e9f0a1b2c3d4e5f60");
    let subject = trail.log.state.subject_for_entries(&campus(), &user(name)).expect("it follows from the id");
    trail.begin_day(1);
    trail.log.run_for(Author { subject, ..author("campus", name) }, Command::RecordKeyReplacement);
    trail.act("campus", "dan", 1);
    let linked_on = |day| {
        trail.begin_day(day);
        trail.act("campus", "ada", 20);
        trail.seal_all();
        [name, "dan"].map(|name| trail.log.state.knows_user(&campus(), &user(name)))
    };
    assert_eq!([2, 3, 4].map(linked_on), [[true, true], [true, true], [false, true]]);

    let state = &trail.log.state;
    let subjects = Some(state.subjects_of(&state.whole_identity_of(&campus(), &user(name))).collect());
    assert_eq!(state.find_audit_archives(&AuditFilter { subjects, ..AuditFilter::new(campus()) }).len(), 1);
    assert_eq!(trail.log.run(forget(name)), Applied::Done);
    assert_eq!(trail.log.state.forgotten().collect::<Vec<_>>(), [subject]);
    assert_eq!(trail.log.state.subject_for_entries(&campus(), &user(name)), None);
}

#[test]
fn retention_deletes_whole_days_with_the_links_to_their_people() {
    let mut trail = Trail::new();
    for (day, name, times) in [(1, "dan", 7), (2, "eve", 7), (3, "ada", 3), (4, "bob", 6)] {
        trail.begin_day(day);
        trail.act("campus", name, times);
    }
    trail.seal_all();
    let is_linked = |trail: &Trail, name| trail.log.state.subject(&campus(), &user(name)).is_some();
    assert_eq!(trail.expire(1), refused(Rejection::RecordChanged));
    assert_eq!(trail.expire(2), Applied::Done);
    assert_eq!((trail.entries().len(), is_linked(&trail, "dan"), is_linked(&trail, "eve")), (16, false, true));
    assert_eq!(trail.expire(4), Applied::Done);
    assert_eq!((trail.entries().len(), trail.log.state.objects().count(), is_linked(&trail, "ada")), (6, 0, false));
    assert_eq!(trail.expire(9), Applied::Done);
    trail.act("campus", "bob", 1);
    assert_eq!(trail.entries().iter().map(|entry| entry.sequence).collect::<Vec<_>>(), [23, 24]);
}

#[test]
fn entries_from_a_clock_that_was_ahead_do_not_hold_up_retention() {
    let mut trail = Trail::new();
    trail.begin_day(900);
    trail.act("campus", "ada", 2);
    trail.log.run(Command::SetTimeBack { to: Timestamp::from_millis(DAY_MS) });
    trail.act("campus", "bob", 2);
    trail.begin_day(5);
    trail.act("campus", "cyd", 2);
    assert_eq!(trail.expire(1), refused(Rejection::RecordChanged));
    trail.expire(2);
    assert_eq!((trail.entries().len(), trail.count("cyd")), (2, 2));
}

#[test]
fn what_only_old_entries_record_outlasts_their_archiving_and_retention() {
    let mut log = Log::with_node();
    log.live(0);
    log.run(chat::update_person("bob", "Stage"));
    let bob = || Author { sealed: "secret".to_owned(), ..author("campus", "bob") };
    log.run_for(bob(), create_key(1, "campus"));
    let mut encoder = join(1, 10, None, Role::Attendee);
    if let Command::JoinMeeting { name, device, .. } = &mut encoder {
        (*name, device.platform) = ("Stage".to_owned(), "WHIP".to_owned());
    }
    log.run_for(bob(), encoder);
    log.open(10, 10);
    let mut trail = Trail::upgraded(log);
    trail.act("campus", "ada", 20);
    trail.seal_all();
    trail.begin_day(2);
    trail.expire(1);
    assert_eq!(trail.entries().len(), 1);
    assert!(trail.log.state.audit_with_evidence().all(|entry| entry.sealed != "secret"));

    trail.log.run(forget("bob"));
    assert!(trail.log.state.participant(meeting(1), person(10)).is_some_and(|one| one.is_erased));
    assert!(trail.log.state.key(KeyId::from_uuid(Uuid::from_u128(1))).is_none());
}
