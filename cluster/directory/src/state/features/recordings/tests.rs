//! Recordings and consent.

mod access;
mod edits;
mod jobs;
mod joining;
mod missing;
mod spool;
pub(crate) mod texts;
mod webhook_events;

use proptest::prelude::*;

use crate::model::{
    BreakoutRoom, Composition, ConsentAnswer, ConsentSource, Cut, FileId, ObjectId, ObjectPlace, Pause, RecordedPart,
    Recording, RecordingConfig, RecordingId, RecordingStatus, ShareAudience, StorageQuota, StoredObject,
};
use crate::state::tests::*;
use crate::state::{
    BreakoutCommand, BreakoutPatch, BreakoutRejection, Change, ConsentCommand, MeetingList, MeetingPatch,
    RECORDED_OBJECTS_MAX, RECORDINGS_MAX, RecordingCommand, RecordingPatch, RecordingRejection, RowError, ShareCommand,
    StorageUse,
};

const NO_LIMIT: StorageQuota = StorageQuota { per_meeting: 0, per_tenant: 0 };

const DAY: i64 = 24 * 3_600_000;

pub(crate) fn recording(n: u128) -> RecordingId {
    RecordingId::from_uuid(Uuid::from_u128(n))
}

/// The id of a recording file. These ids are higher than those of chat files, so they don't collide.
fn file(n: u128) -> FileId {
    FileId::from_uuid(Uuid::from_u128(n + 100))
}

fn object(n: u128, size: u64) -> Arc<StoredObject> {
    let place = ObjectPlace::Nodes(vec![NodeId::new(1)]);
    Arc::new(StoredObject { id: ObjectId::from_uuid(Uuid::from_u128(n + 100)), size, sha256: [1; 32], place })
}

pub(crate) fn start(m: u128, n: u128, breakout: Option<u128>) -> Command {
    let (recording, room, participant) = (recording(n), breakout.map(room), Some(person(1)));
    Command::Recording(RecordingCommand::Start { meeting: meeting(m), recording, room, participant })
}

fn update(m: u128, n: u128, patch: RecordingPatch) -> Command {
    Command::Recording(RecordingCommand::Update { meeting: meeting(m), recording: recording(n), patch })
}

pub(crate) fn hold(n: u128, is_held: bool) -> Command {
    update(1, n, RecordingPatch { is_held: Some(is_held), ..RecordingPatch::default() })
}

pub(crate) fn delete(n: u128) -> Command {
    Command::Recording(RecordingCommand::Delete { meeting: meeting(1), recording: recording(n) })
}

pub(crate) fn erase(m: u128, p: u128) -> Command {
    Command::Recording(RecordingCommand::Erase { meeting: meeting(m), participant: person(p) })
}

/// A six-second part; `n` is both its part number and its file number.
fn part(n: u128) -> RecordedPart {
    let start_ms = u64::try_from(n).expect("small") * 6_000;
    RecordedPart { file: file(n), start_ms, end_ms: start_ms + 6_000, size: 0, offset: None }
}

pub(crate) fn answer(m: u128, p: u128, agrees: bool) -> Command {
    let answer = if agrees { ConsentAnswer::Agreed } else { ConsentAnswer::Declined };
    let (participant, given_by) = (person(p), ConsentSource::Person);
    Command::Consent(ConsentCommand::Answer { meeting: meeting(m), participant, answer, given_by, external: None })
}

/// A command for randomised tests. Commands from nodes also need [`with_epoch`].
pub(crate) fn any_command(m: u128, n: u128, p: u128, what: u8, yes: bool) -> Command {
    let (meeting, recording, number) = (meeting(m), recording(n), 5 * n + p);
    let (epoch, quota, object) = (0, NO_LIMIT, object(number, 10));
    Command::Recording(match what {
        0..3 => return start(m, n, (n == 2).then_some(11)),
        3 => RecordingCommand::Pause { meeting, recording },
        4 => RecordingCommand::Resume { meeting, recording },
        5 => RecordingCommand::Stop { meeting, recording },
        6..9 => RecordingCommand::Assign { meeting, recording, expected: None, node: NodeId::new(1) },
        9..12 => RecordingCommand::AddPart { meeting, recording, epoch, part: part(number), object, quota },
        12 => RecordingCommand::ReplacePart {
            meeting,
            recording,
            epoch,
            number: 0,
            part: yes.then(|| (part(number), object)),
        },
        13..16 => RecordingCommand::Finish {
            meeting,
            recording,
            epoch,
            index: file(number + 100),
            object,
            duration_ms: 6_000,
            erased: (0..5).map(person).collect(),
            composes: yes,
            kept_days: None,
            missing: if yes { vec![0, 1] } else { vec![] },
            on_demand: false,
            transcribes: false,
            summarises: false,
        },
        16 => RecordingCommand::Fail { meeting, recording, epoch, problem: "broken".to_owned(), kept_days: Some(0) },
        17 => {
            let composition = if yes { Composition::Ready(file(number + 200)) } else { Composition::Waiting };
            RecordingCommand::SetComposition { meeting, recording, epoch, composition, object: Some(object), quota }
        }
        18 => {
            return update(
                m,
                n,
                RecordingPatch { is_held: Some(yes), composes: Some(yes), ..RecordingPatch::default() },
            );
        }
        19 => return erase(m, p),
        20 => RecordingCommand::Delete { meeting, recording },
        21 => RecordingCommand::DeleteExpired,
        22 => return Command::PauseMeeting { meeting, paused: yes },
        23 => RecordingCommand::Complete { meeting, recording },
        24 => {
            let joined =
                Some(crate::state::JoinedParts { first: 0, last: u32::from(yes), file: file(number + 300), object });
            RecordingCommand::JoinParts { meeting, recording, joined }
        }
        26 | 27 => {
            let (RecordedPart { start_ms, end_ms, .. }, node) = (part(number), NodeId::new(1));
            if what == 26 {
                RecordingCommand::SpoolPart { meeting, recording, epoch, start_ms, end_ms, node }
            } else {
                RecordingCommand::LosePart { meeting, recording, epoch, start_ms, end_ms }
            }
        }
        28 | 29 => {
            let cuts = Some(Vec::from_iter(yes.then_some(Cut { start_ms: 0, end_ms: 2_000 })));
            return update(m, n, RecordingPatch { cuts, ..RecordingPatch::default() });
        }
        30 => RecordingCommand::Purge { meeting, recording, cuts: vec![Cut { start_ms: 0, end_ms: 1_000 }] },
        31 => RecordingCommand::RequestComposites { recordings: vec![(meeting, recording)] },
        _ => return answer(m, p, yes),
    })
}

/// Fills in the epoch of the current assignment, as a node does.
pub(crate) fn with_epoch(command: &mut RecordingCommand, state: &State) {
    let current = |meeting, recording| state.recording(meeting, recording)?.recorder.map(|recorder| recorder.epoch);
    if let RecordingCommand::Assign { meeting, recording, expected, .. } = command {
        *expected = current(*meeting, *recording);
    } else if let RecordingCommand::AddPart { meeting, recording, epoch, .. }
    | RecordingCommand::SpoolPart { meeting, recording, epoch, .. }
    | RecordingCommand::LosePart { meeting, recording, epoch, .. }
    | RecordingCommand::Report { meeting, recording, epoch, .. }
    | RecordingCommand::ReplacePart { meeting, recording, epoch, .. }
    | RecordingCommand::Finish { meeting, recording, epoch, .. }
    | RecordingCommand::Fail { meeting, recording, epoch, .. }
    | RecordingCommand::SetComposition { meeting, recording, epoch, .. } = command
    {
        *epoch = current(*meeting, *recording).unwrap_or(0);
    }
}

impl Log {
    /// A live meeting with the given number of participants.
    fn to_record(people: u128) -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version: 2 });
        log.live(people);
        log
    }

    /// A live meeting with a recording on node 1 that has two parts.
    fn with_recording(people: u128) -> Self {
        let mut log = Self::to_record(people);
        assert_eq!(log.run(start(1, 1, None)), Applied::Recording { recording: recording(1) });
        log.assign_recorder(1);
        for n in [0, 1] {
            assert_eq!(log.add_part(1, n, 10, NO_LIMIT), Applied::Done);
        }
        log
    }

    /// Like `with_recording`, after the recording has ended.
    fn with_finished_recording(people: u128) -> Self {
        let mut log = Self::with_recording(people);
        log.stop_recording(1);
        assert_eq!(log.finish(1, 50, &[]), Applied::Done);
        log
    }

    pub(crate) fn the_recording(&self, n: u128) -> &Recording {
        self.state.recording(meeting(1), recording(n)).expect("it exists")
    }

    pub(crate) fn assign_recorder(&mut self, n: u128) {
        let mut command = any_command(1, n, 0, 6, true);
        if let Command::Recording(command) = &mut command {
            with_epoch(command, &self.state);
        }
        assert_eq!(self.run(command), Applied::Done);
    }

    /// Runs a command on behalf of the assigned node.
    fn report(&mut self, mut command: RecordingCommand) -> Applied {
        with_epoch(&mut command, &self.state);
        self.run(Command::Recording(command))
    }

    fn add_part(&mut self, n: u128, number: u128, size: u64, quota: StorageQuota) -> Applied {
        let (meeting, recording, part, object) = (meeting(1), recording(n), part(number), object(number, size));
        self.report(RecordingCommand::AddPart { meeting, recording, epoch: 0, part, object, quota })
    }

    pub(crate) fn stop_recording(&mut self, n: u128) {
        let (meeting, recording) = (meeting(1), recording(n));
        assert_eq!(self.run(Command::Recording(RecordingCommand::Stop { meeting, recording })), Applied::Done);
    }

    /// Finishes a recording with an index in the file `index`.
    pub(crate) fn finish(&mut self, n: u128, index: u128, erased: &[u128]) -> Applied {
        self.finish_without(n, index, erased, &[])
    }

    /// Like `finish`, with these parts missing.
    fn finish_without(&mut self, n: u128, index: u128, erased: &[u128], missing: &[u32]) -> Applied {
        self.report(RecordingCommand::Finish {
            meeting: meeting(1),
            recording: recording(n),
            epoch: 0,
            index: file(index),
            object: object(index, 1),
            duration_ms: 11_000,
            erased: erased.iter().copied().map(person).collect(),
            composes: true,
            kept_days: Some(30),
            missing: missing.to_vec(),
            on_demand: false,
            transcribes: false,
            summarises: false,
        })
    }

    /// Reports a composite, which may be assigned to a different node than the recording.
    fn compose(&mut self, composition: Composition, object: Option<Arc<StoredObject>>) -> Applied {
        if self.the_recording(1).recorder.is_none() {
            self.assign_recorder(1);
        }
        let (meeting, recording, quota) = (meeting(1), recording(1), NO_LIMIT);
        self.report(RecordingCommand::SetComposition { meeting, recording, epoch: 0, composition, object, quota })
    }

    fn recorded(&self) -> StorageUse {
        self.state.recorded_storage_use(meeting(1))
    }

    fn pause_meeting(&mut self, paused: bool) {
        assert_eq!(self.run(Command::PauseMeeting { meeting: meeting(1), paused }), Applied::Done);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, ..ProptestConfig::default() })]

    /// Runs random recording commands, and checks the invariants after each one.
    #[test]
    fn random_commands_about_recordings_keep_records_that_can_be_stored(
        steps in prop::collection::vec((0..4_u128, 1..4_u128, 0..32_u8, any::<bool>()), 1..80),
        version in prop::sample::select(vec![2_u8, 3, 6]),
    ) {
        let mut log = Log::to_record(3);
        log.run(Command::SetClusterVersion { version });
        log.run(captions::write(1, 1, "Hello"));
        breakouts::visit_room(&mut log, 1, 2, "Poets");
        for (n, p, what, yes) in steps {
            let mut command = any_command(1, n, p, what, yes);
            if let Command::Recording(command) = &mut command {
                with_epoch(command, &log.state);
            }
            log.run(command);
        }
        let empty = State::default();
        let rows = log.state.changes_since(&empty).map(|change| {
            let Change { key, after, .. } = change.expect("every row fits");
            Ok::<_, RowError>((key, after.expect("nothing was there before")))
        });
        prop_assert_eq!(State::from_rows(rows).expect("rows decode"), log.state);
    }
}

#[test]
fn a_room_has_one_recording_at_a_time() {
    let mut log = Log::to_record(1);
    assert_eq!(log.run(start(1, 1, None)), Applied::Recording { recording: recording(1) });
    assert_eq!(log.run(start(1, 2, None)), Applied::Recording { recording: recording(1) }, "it continues");
    log.stop_recording(1);
    log.stop_recording(1);
    assert_eq!(log.the_recording(1).status, RecordingStatus::Processing);
    assert_eq!(log.run(start(1, 2, None)), Applied::Recording { recording: recording(2) });
    assert_eq!(log.last_events(), [EventKind::RecordingsChanged { meeting: meeting(1) }]);
    assert_eq!((log.state.recordings(meeting(1)).count(), log.state.totals().recordings), (2, 2));
    let (meeting, recording) = (meeting(1), recording(1));
    let resume = Command::Recording(RecordingCommand::Resume { meeting, recording });
    assert_eq!(log.run(resume), refused(RecordingRejection::Ended.into()));
}

#[test]
fn recordings_need_a_live_meeting_that_allows_them() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    assert_eq!(log.run(start(1, 1, None)), refused(Rejection::MeetingNotFound));
    log.run(Command::CreateMeeting(Arc::new(new_meeting(1))));
    assert_eq!(log.run(start(1, 1, None)), refused(Rejection::MeetingNotLive));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    assert_eq!(log.run(start(1, 1, Some(11))), refused(BreakoutRejection::Closed.into()));
    log.run(start(1, 1, None));

    let features = Some(Features { recording_enabled: false, ..Features::default() });
    let patch = Arc::new(MeetingPatch { features, ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    assert_eq!(log.the_recording(1).status, RecordingStatus::Processing, "it ends when a host forbids it");
    assert_eq!(log.run(start(1, 2, None)), refused(RecordingRejection::Disabled.into()));
}

#[test]
fn the_number_of_recordings_is_limited() {
    let mut log = Log::to_record(1);
    for n in (0..).take(RECORDINGS_MAX) {
        log.run(start(1, n, None));
        log.stop_recording(n);
    }
    assert_eq!(log.run(start(1, 99, None)), refused(RecordingRejection::TooMany.into()));
    log.run(delete(0));
    assert_eq!(log.run(start(1, 99, None)), Applied::Recording { recording: recording(99) });
}

#[test]
fn a_meeting_can_be_recorded_from_its_beginning_to_its_end() {
    for (version, expected) in [(1, 0), (2, 1)] {
        let mut log = Log::with_node();
        log.run(Command::SetClusterVersion { version });
        let config = RecordingConfig { auto_record: true, record_chat: false, ..RecordingConfig::default() };
        log.run(Command::CreateMeeting(Arc::new(NewMeeting { recording: config, ..new_meeting(1) })));
        assert_eq!(log.state.needs_consent(meeting(1)), version == 2, "people who come early are asked at once");
        log.run(Command::StartMeeting { meeting: meeting(1) });
        let running: Vec<Recording> = log.state.running_recordings().cloned().collect();
        assert_eq!(running.len(), expected, "version {version}");
        let Some(recording) = running.first() else { continue };
        assert_eq!((recording.started_by, recording.audio, recording.chat), (None, true, false));
        log.run(Command::EndMeeting { meeting: meeting(1) });
        let ended: Vec<RecordingId> = log.state.recordings_to_process().map(|one| one.id).collect();
        assert_eq!((ended, log.state.running_recordings().count()), (vec![recording.id], 0));
    }
}

#[test]
fn a_recording_paused_by_a_host_stays_paused_when_the_meeting_resumes() {
    let mut log = Log::to_record(1);
    let (meeting, recording) = (meeting(1), recording(1));
    log.run(start(1, 1, None));
    let status = |log: &Log| log.the_recording(1).status;
    log.pause_meeting(true);
    assert_eq!(status(&log), RecordingStatus::Paused);
    log.pause_meeting(false);
    assert_eq!(status(&log), RecordingStatus::Active);

    log.run(Command::Recording(RecordingCommand::Pause { meeting, recording }));
    log.pause_meeting(true);
    log.pause_meeting(false);
    assert_eq!(status(&log), RecordingStatus::Paused, "a host wanted that");
    log.pause_meeting(true);
    log.run(Command::Recording(RecordingCommand::Resume { meeting, recording }));
    assert_eq!(status(&log), RecordingStatus::Paused, "there is nothing to record yet");
    log.pause_meeting(false);
    assert_eq!(status(&log), RecordingStatus::Active);
    let pauses: Vec<Pause> = log.the_recording(1).pauses.clone();
    assert!(pauses.len() == 2 && pauses.iter().all(|pause| pause.to > Some(pause.from)), "{pauses:?}");

    for _ in 0..2 {
        log.run(Command::Recording(RecordingCommand::Pause { meeting, recording }));
        log.run(start(1, 2, None));
    }
    assert_eq!(status(&log), RecordingStatus::Processing, "no more pauses fit into the record");
}

#[test]
fn breakout_rooms_have_recordings_of_their_own_until_they_close() {
    let mut log = Log::to_record(2);
    breakouts::visit_room(&mut log, 1, 2, "Poets");
    log.run(start(1, 1, None));
    assert_eq!(log.run(start(1, 2, Some(9))), refused(BreakoutRejection::NotFound.into()));
    assert_eq!(log.run(start(1, 2, Some(11))), Applied::Recording { recording: recording(2) });
    for n in [1, 2] {
        log.assign_recorder(n);
    }
    let listeners: Vec<_> = log.state.listeners(meeting(1)).collect();
    assert_eq!(listeners, [(room(1), NodeId::new(1)), (room(11), NodeId::new(1))]);
    let patch = BreakoutPatch { open: Some(false), ..BreakoutPatch::default() };
    log.run(Command::Breakout(BreakoutCommand::Update { meeting: meeting(1), patch }));
    let statuses = [1, 2].map(|n| log.the_recording(n).status);
    assert_eq!(statuses, [RecordingStatus::Active, RecordingStatus::Processing]);
    assert_eq!(log.the_recording(2).room_name, "Poets");

    let patch = BreakoutPatch { open: Some(true), ..BreakoutPatch::default() };
    log.run(Command::Breakout(BreakoutCommand::Update { meeting: meeting(1), patch }));
    let rooms = vec![BreakoutRoom { id: room(12), name: "Painters".to_owned() }];
    log.run(Command::Breakout(BreakoutCommand::Create { meeting: meeting(1), rooms }));
    for (n, breakout) in [(3, 11), (4, 12)] {
        log.run(start(1, n, Some(breakout)));
    }
    log.run(Command::Breakout(BreakoutCommand::Delete { meeting: meeting(1), room: Some(room(11)) }));
    let running: Vec<RecordingId> = log.state.running_recordings_of(meeting(1)).map(|one| one.id).collect();
    assert_eq!(running, [recording(1), recording(4)]);
}

#[test]
fn only_the_assigned_node_adds_media() {
    let mut log = Log::with_recording(1);
    assert_eq!((log.the_recording(1).size, log.the_recording(1).duration_ms), (20, 12_000));
    assert_eq!(log.add_part(1, 1, 10, NO_LIMIT), refused(Rejection::AlreadyExists), "it was only tried again");
    let old = log.the_recording(1).recorder.expect("assigned").epoch;
    let (meeting, recording) = (meeting(1), recording(1));
    let assign = |expected, node| {
        Command::Recording(RecordingCommand::Assign { meeting, recording, expected, node: NodeId::new(node) })
    };
    assert_eq!(log.run(assign(None, 1)), refused(Rejection::AssignmentNotCurrent));
    assert_eq!(log.run(assign(Some(old), 9)), refused(Rejection::NodeNotCurrent));
    assert_eq!(log.run(assign(Some(old), 1)), Applied::Done);
    let late = |epoch| {
        let (part, object, quota) = (part(2), object(2, 10), NO_LIMIT);
        Command::Recording(RecordingCommand::AddPart { meeting, recording, epoch, part, object, quota })
    };
    assert_eq!(log.run(late(old)), refused(Rejection::AssignmentNotCurrent));
    log.stop_recording(1);
    assert_eq!(log.add_part(1, 2, 10, NO_LIMIT), Applied::Done, "what was still in memory");
    let numbers: Vec<u32> = log.state.parts(log.the_recording(1)).map(|(number, _)| number).collect();
    assert_eq!(numbers, [0, 1, 2]);
    assert_eq!(log.finish(1, 50, &[]), Applied::Done);
    assert_eq!(log.finish(1, 51, &[]), refused(Rejection::AssignmentNotCurrent), "there is nothing left to do");
    log.assign_recorder(1);
    assert_eq!(
        log.add_part(1, 3, 10, NO_LIMIT),
        refused(RecordingRejection::Ended.into()),
        "only a composition is missing"
    );
    assert_eq!(log.finish(1, 51, &[]), refused(Rejection::RecordChanged));
}

#[test]
fn recordings_and_files_have_limits_of_their_own() {
    let mut log = Log::with_recording(1);
    let quota = |per_meeting, per_tenant| StorageQuota { per_meeting, per_tenant };
    assert_eq!(log.add_part(1, 2, 11, quota(30, 0)), refused(Rejection::MeetingStorageFull { limit: 30 }));
    assert_eq!(log.add_part(1, 2, 11, quota(0, 30)), refused(Rejection::TenantStorageFull { limit: 30 }));
    assert_eq!(log.state.check_storage(meeting(1), 20, quota(20, 0)), Ok(()));
    for n in 2..u128::from(RECORDED_OBJECTS_MAX) {
        assert_eq!(log.add_part(1, n, 1, NO_LIMIT), Applied::Done);
    }
    let full = refused(Rejection::TooManyObjects { limit: RECORDED_OBJECTS_MAX });
    assert_eq!(log.add_part(1, 90, 1, NO_LIMIT), full);
    assert_eq!(log.state.storage_use(meeting(1)), StorageUse::default());

    let (meeting, recording, long) = (meeting(1), recording(1), "ä".repeat(1_000));
    log.report(RecordingCommand::Report { meeting, recording, epoch: 0, problem: Some(long) });
    assert_eq!(log.the_recording(1).problem, Some("ä".repeat(500)));
    log.report(RecordingCommand::Report { meeting, recording, epoch: 0, problem: None });
    assert_eq!(log.the_recording(1).problem, None);
}

#[test]
fn a_composition_is_made_after_the_end() {
    let mut log = Log::with_finished_recording(1);
    assert_eq!((log.the_recording(1).status, log.the_recording(1).duration_ms), (RecordingStatus::Ready, 11_000));
    assert_eq!(log.state.recordings_to_compose().count(), 1);
    assert_eq!(log.compose(Composition::Composing { percent: 50 }, None), Applied::Done);
    assert_eq!(log.compose(Composition::Ready(file(60)), None), refused(Rejection::ObjectNotFound));
    assert_eq!(log.compose(Composition::Failed("no space".to_owned()), None), Applied::Done);
    assert_eq!(log.state.recordings_to_compose().count(), 0);
    let composes = |composes| RecordingPatch { composes: Some(composes), ..RecordingPatch::default() };
    log.run(update(1, 1, composes(true)));
    assert_eq!(log.state.recordings_to_compose().count(), 1, "a host wants another try");
    assert_eq!(log.compose(Composition::Ready(file(60)), Some(object(60, 5))), Applied::Done);
    assert_eq!(log.recorded(), StorageUse { objects: 4, bytes: 26 });
    assert_eq!(log.compose(Composition::Waiting, None), refused(Rejection::RecordChanged));
    log.run(update(1, 1, composes(false)));
    assert_eq!(log.recorded(), StorageUse { objects: 3, bytes: 21 });
}

#[test]
fn recordings_are_deleted_in_time_unless_they_are_held() {
    let mut log = Log::with_finished_recording(1);
    let delete_at = log.the_recording(1).delete_at.expect("they are kept for 30 days");
    let ended_at = log.the_recording(1).ended_at.expect("it has ended");
    assert_eq!(delete_at.millis() - ended_at.millis(), 30 * DAY);
    assert_eq!(log.state.recordings_expired_at(ended_at).count(), 0);
    assert_eq!(log.state.recordings_expired_at(delete_at).count(), 1);
    assert!(log.state.keeps_meeting(meeting(1), ended_at) && !log.state.keeps_meeting(meeting(1), delete_at));

    let past = RecordingPatch { delete_at: Some(Some(ended_at)), ..RecordingPatch::default() };
    log.run(update(1, 1, past));
    log.run(hold(1, true));
    log.run(Command::Recording(RecordingCommand::DeleteExpired));
    assert_eq!(log.run(delete(1)), refused(RecordingRejection::Held.into()));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.run(Command::DeleteMeeting { meeting: meeting(1) }), refused(RecordingRejection::Held.into()));
    assert!(log.state.keeps_meeting(meeting(1), delete_at));
    log.run(hold(1, false));
    log.state.use_newest_cluster_version();
    log.run(Command::Recording(RecordingCommand::DeleteExpired));
    let audited: Vec<_> = log.state.audit(0).map(|entry| (entry.action.as_str(), entry.meeting)).collect();
    assert_eq!(audited, [("recording.delete", Some(meeting(1)))]);
    assert_eq!((log.state.recordings(meeting(1)).count(), log.recorded()), (0, StorageUse::default()));
}

#[test]
fn a_meeting_says_how_long_its_recordings_are_kept_and_takes_them_with_it() {
    let mut log = Log::with_recording(1);
    let config = RecordingConfig { retention_days: Some(2), ..RecordingConfig::default() };
    let patch = Arc::new(MeetingPatch { recording: Some(config), ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.finish(1, 50, &[]);
    let kept = log.the_recording(1).delete_at.zip(log.the_recording(1).ended_at);
    assert_eq!(kept.map(|(until, end)| until.millis() - end.millis()), Some(2 * DAY));
    assert_eq!(log.run(Command::DeleteMeeting { meeting: meeting(1) }), Applied::Done);
    assert_eq!((log.state.objects().count(), log.state.stored_bytes_of(&campus())), (0, 0));
}

#[test]
fn people_are_erased_from_the_recordings_in_which_they_may_be() {
    let mut log = Log::with_finished_recording(2);
    log.compose(Composition::Ready(file(60)), Some(object(60, 5)));
    log.run(join(1, 3, None, Role::Attendee));
    assert_eq!(log.open(3, 3), Applied::Done);
    assert_eq!(log.run(erase(1, 3)), Applied::Done);
    assert_eq!(log.the_recording(1).status, RecordingStatus::Ready, "they came later");

    log.run(hold(1, true));
    log.run(erase(1, 2));
    assert_eq!(log.the_recording(1).status, RecordingStatus::Ready, "held recordings stay as they are");
    log.run(hold(1, false));
    assert_eq!((log.the_recording(1).status, log.the_recording(1).recorder), (RecordingStatus::Processing, None));
    assert_eq!(log.state.erasures(log.the_recording(1)).collect::<Vec<_>>(), [person(2)]);

    log.assign_recorder(1);
    let (meeting, recording, epoch) = (meeting(1), recording(1), 0);
    let replace = |number, part| RecordingCommand::ReplacePart { meeting, recording, epoch, number, part };
    assert_eq!(log.finish(1, 51, &[]), refused(Rejection::RecordChanged), "they are still there");
    assert_eq!(log.report(replace(0, Some((part(70), object(70, 4))))), Applied::Done);
    assert_eq!(log.the_recording(1).composition, Composition::Waiting, "they were in it");
    assert_eq!(log.report(replace(1, None)), Applied::Done);
    assert_eq!(log.report(replace(1, None)), Applied::Done, "it was only tried again");
    assert_eq!(log.report(replace(9, Some((part(71), object(71, 4))))), refused(Rejection::RecordChanged));
    assert_eq!(log.finish(1, 51, &[2]), Applied::Done);
    assert_eq!(log.recorded(), StorageUse { objects: 2, bytes: 5 });
    assert_eq!((log.the_recording(1).size, log.state.recording_erasures.len()), (4, 0));
}

#[test]
fn nothing_is_left_if_people_cannot_be_erased() {
    let mut log = Log::with_recording(1);
    log.run(erase(1, 1));
    assert_eq!(log.the_recording(1).status, RecordingStatus::Active, "others go on talking");
    log.stop_recording(1);
    let (meeting, recording, problem) = (meeting(1), recording(1), "unreadable".to_owned());
    log.report(RecordingCommand::Fail { meeting, recording, epoch: 0, problem, kept_days: None });
    assert_eq!((log.the_recording(1).status, log.recorded()), (RecordingStatus::Failed, StorageUse::default()));
    assert_eq!(log.the_recording(1).delete_at, None, "it stays as long as the meeting");
}

#[test]
fn nobody_is_recorded_who_has_not_agreed() {
    let mut log = Log::to_record(3);
    let may_record = |log: &Log| [1, 2, 3].map(|p| log.state.may_record(meeting(1), person(p)));
    assert!(!log.state.needs_consent(meeting(1)));
    log.run(start(1, 1, None));
    assert!(log.state.needs_consent(meeting(1)));
    log.run(answer(1, 1, true));
    log.run(answer(1, 2, false));
    assert_eq!(may_record(&log), [true, false, false]);
    let changed = EventKind::ListChanged { meeting: meeting(1), list: MeetingList::Consents };
    assert_eq!(log.last_events(), std::slice::from_ref(&changed));
    let events = log.state.events_since(0).expect("nothing was trimmed");
    assert_eq!(events.filter(|event| event.kind == changed).count(), 1, "the last one says it all");
    log.run(answer(1, 1, false));
    log.run(answer(1, 2, true));
    assert_eq!(may_record(&log), [false, true, false], "people can change their mind");
    assert_eq!(log.run(answer(1, 9, true)), refused(Rejection::ParticipantNotFound));
    let consents: Vec<_> = log.state.consents(meeting(1)).map(|(who, consent)| (who, consent.answer)).collect();
    assert_eq!(consents, [(person(1), ConsentAnswer::Declined), (person(2), ConsentAnswer::Agreed)]);
}

#[test]
fn people_are_asked_again_at_the_next_occurrence() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    let weekly = NewMeeting { meeting_type: MeetingType::Recurring, ..new_meeting(1) };
    log.run(Command::CreateMeeting(Arc::new(weekly)));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    log.run(join(1, 1, Some("bob"), Role::Attendee));
    assert_eq!(log.open(1, 1), Applied::Done);
    log.run(answer(1, 1, true));
    assert!(log.state.may_record(meeting(1), person(1)));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.state.consent(meeting(1), person(1)), None);
    assert_eq!(log.state.consents(meeting(1)).count(), 0);
    assert_eq!(log.run(answer(1, 1, true)), Applied::Done, "for the next time");
    assert!(log.state.may_record(meeting(1), person(1)));
}

#[test]
fn a_recording_that_relies_on_consent_from_before_the_notice_cannot_be_shared() {
    let mut log = Log::with_node();
    log.state.cluster_version = 2;
    log.live(1);
    log.run(start(1, 1, None));
    assert_eq!(log.run(answer(1, 1, true)), Applied::Done);
    log.state.stop_recordings(meeting(1), |_| true);
    log.state.cluster_version = 3;
    log.run(start(1, 2, None));
    assert!(!log.state.recording(meeting(1), recording(2)).expect("started").can_be_shared());
}

#[test]
fn a_recording_from_before_the_notice_about_sharing_cannot_be_shared() {
    for (version, expected) in [(2, refused(RecordingRejection::NotShareable.into())), (3, Applied::Done)] {
        let mut log = Log::with_node();
        log.state.cluster_version = version;
        log.live(1);
        log.run(start(1, 1, None));
        log.state.cluster_version = 3;
        let (audience, secret) = (ShareAudience::Invitees, [0; 16]);
        let share = ShareCommand::Share {
            meeting: meeting(1),
            recording: recording(1),
            audience,
            expires_at: None,
            secret,
            access: None,
        };
        assert_eq!(log.run(Command::Share(share)), expected);
    }
}
