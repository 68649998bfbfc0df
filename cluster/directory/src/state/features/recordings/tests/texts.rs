//! The jobs for transcripts and summaries, and what erasures, cuts and holds do to their results.

use super::*;
use crate::model::versions::FORMAT;
use crate::model::{Caption, CaptionSource, ExternalProcessing, PointKind, SummaryPoint};
use crate::state::archives::tests::forget;
use crate::state::{CaptionCommand, Job, JobCommand, Queue, SummaryCommand};

const MEETING: MeetingId = MeetingId::from_uuid(Uuid::from_u128(1));
const RECORDING: RecordingId = RecordingId::from_uuid(Uuid::from_u128(1));

const fn job(queue: Queue) -> Job {
    Job { queue, meeting: MEETING, item: 1 }
}

fn points(times: &[u64]) -> Vec<SummaryPoint> {
    times.iter().map(|&start_ms| SummaryPoint { kind: PointKind::Task, text: "Read".to_owned(), start_ms }).collect()
}

fn store(epoch: u64, speakers: &[u128]) -> Command {
    let (points, speakers) = (points(&[500, 5_000]), speakers.iter().copied().map(person).collect());
    Command::Summary(SummaryCommand::Store { meeting: MEETING, recording: RECORDING, epoch, points, speakers })
}

fn edit(points: Option<Vec<SummaryPoint>>) -> Command {
    let (meeting, recording) = (MEETING, RECORDING);
    Command::Summary(SummaryCommand::Update { meeting, recording, points, is_released: Some(true), based_on: None })
}

fn first_second() -> Vec<Cut> {
    vec![Cut { start_ms: 0, end_ms: 1_000 }]
}

fn cut() -> Command {
    update(1, 1, RecordingPatch { cuts: Some(first_second()), ..RecordingPatch::default() })
}

/// Gives recording 1 a summary of what these people have said.
pub(crate) fn summarise(log: &mut Log, speakers: &[u128]) {
    assert_eq!(
        log.run(Command::Summary(SummaryCommand::Request { meeting: MEETING, recording: RECORDING })),
        Applied::Done
    );
    let epoch = log.claim_text_job(Queue::Summaries);
    assert_eq!(log.run(store(epoch, speakers)), Applied::Done);
}

impl Log {
    /// A finished recording with both jobs. Ada and Bob have agreed to it, and Cyd has not.
    fn to_transcribe() -> Self {
        let mut log = Self::to_record(0);
        log.run(Command::SetClusterVersion { version: FORMAT });
        for (n, user) in (1..).zip(["ada", "bob", "cyd"]) {
            log.run(join(1, n, Some(user), Role::Attendee));
            assert_eq!(log.open(n, n), Applied::Done);
            log.run(answer(1, n, n < 3));
        }
        log.run(start(1, 1, None));
        log.assign_recorder(1);
        log.add_part(1, 0, 10, NO_LIMIT);
        log.stop_recording(1);
        let Command::Recording(mut finish) = any_command(1, 1, 0, 13, false) else { panic!("another command") };
        if let RecordingCommand::Finish { transcribes, summarises, erased, .. } = &mut finish {
            (*transcribes, *summarises, *erased) = (true, true, Vec::new());
        }
        assert_eq!(log.report(finish), Applied::Done);
        log
    }

    fn claim_text_job(&mut self, queue: Queue) -> u64 {
        let (job, node) = (job(queue), NodeId::new(1));
        assert_eq!(
            self.run(Command::Job(JobCommand::Claim { job, expected: self.state.claim_epoch(job), node })),
            Applied::Done
        );
        self.state.claim_epoch(job).expect("claimed")
    }

    fn add_lines(&mut self, epoch: u64, speakers: &[u128]) -> Applied {
        let at = self.the_recording(1).started_at;
        let line = |speaker: &u128| Caption {
            participant: Some(person(*speaker)),
            name: String::new(),
            text: "Hello".to_owned(),
            start: at,
            end: at.after(std::time::Duration::from_secs(1)),
            language: None,
            source: CaptionSource::Speech,
            room: None,
            number: 0,
            writer: None,
            is_untimed: false,
        };
        let lines = speakers.iter().map(line).collect();
        self.run(Command::Recording(RecordingCommand::AddLines {
            meeting: MEETING,
            recording: RECORDING,
            epoch,
            lines,
        }))
    }

    fn transcribed(&self) -> Vec<ParticipantId> {
        self.state.captions(MEETING).filter_map(|(_, line)| line.participant).collect()
    }

    /// The times of the summary's points, and whether it is released.
    fn summarised(&self) -> Option<(Vec<u64>, bool)> {
        let summary = self.state.summary(self.the_recording(1))?;
        Some((summary.points.iter().map(|point| point.start_ms).collect(), summary.is_released))
    }

    fn is_queued(&self, queue: Queue) -> bool {
        self.state.job(job(queue)).is_some()
    }
}

#[test]
fn only_the_latest_claim_adds_lines_and_only_of_people_who_are_in_the_recording() {
    let mut log = Log::to_transcribe();
    let (lost, epoch) = (log.claim_text_job(Queue::Transcripts), log.claim_text_job(Queue::Transcripts));
    assert_eq!(log.add_lines(lost, &[1]), refused(Rejection::AssignmentNotCurrent));
    log.run(Command::Job(JobCommand::Complete { job: job(Queue::Transcripts), epoch: lost }));
    log.run(erase(1, 2));
    assert_eq!(log.add_lines(epoch, &[1, 2]), refused(Rejection::RecordChanged), "it is being rewritten");
    log.assign_recorder(1);
    log.finish(1, 51, &[2]);
    assert_eq!((log.add_lines(epoch, &[1, 2, 3]), log.transcribed()), (Applied::Done, vec![person(1)]));
    log.run(Command::Job(JobCommand::Complete { job: job(Queue::Transcripts), epoch }));
    assert_eq!([Queue::Transcripts, Queue::Summaries].map(|queue| log.is_queued(queue)), [false, true]);
    log.run(delete(1));
    assert_eq!((log.is_queued(Queue::Summaries), log.transcribed()), (false, vec![]));
}

#[test]
fn a_claim_ends_when_its_node_restarts() {
    let mut log = Log::to_transcribe();
    log.claim_text_job(Queue::Transcripts);
    let is_running = |log: &Log| {
        (
            log.state.running_claim(job(Queue::Transcripts)).is_some(),
            log.state.has_running_text_job(log.the_recording(1)),
        )
    };
    assert_eq!(is_running(&log), (true, true));
    log.run(register(1));
    assert_eq!(is_running(&log), (false, false));
}

#[test]
fn a_hold_makes_the_jobs_wait_without_an_alert_and_freezes_the_lines() {
    let mut log = Log::to_transcribe();
    let epoch = log.claim_text_job(Queue::Transcripts);
    log.add_lines(epoch, &[1]);
    let correct = Command::Caption(CaptionCommand::Correct {
        meeting: MEETING,
        recording: RECORDING,
        entry: log.index,
        number: 0,
        text: None,
    });
    let waiting = |log: &Log| log.state.backlog(Queue::Transcripts, None, log.state.now()).waiting;
    log.run(hold(1, true));
    assert_eq!((log.add_lines(epoch, &[2]), waiting(&log)), (refused(Rejection::RecordChanged), 0));
    assert_eq!(log.run(correct.clone()), refused(RecordingRejection::Held.into()));
    log.run(hold(1, false));
    assert_eq!((log.run(correct), log.transcribed(), waiting(&log)), (Applied::Done, vec![], 1));
}

#[test]
fn deleting_any_speech_of_a_summary_deletes_it_and_rejects_one_that_is_being_made() {
    let captions_of = |participant| Command::Caption(CaptionCommand::Delete { meeting: MEETING, participant });
    for deletion in [erase(1, 2), forget("bob"), captions_of(Some(person(2))), captions_of(None)] {
        let mut log = Log::to_transcribe();
        let epoch = log.claim_text_job(Queue::Summaries);
        log.run(deletion.clone());
        assert_eq!(log.run(store(epoch, &[2])), refused(Rejection::AssignmentNotCurrent), "{deletion:?}");

        let mut log = Log::to_transcribe();
        summarise(&mut log, &[2]);
        log.run(edit(Some(points(&[1]))));
        log.run(forget("cyd"));
        assert_eq!(
            (log.summarised(), log.is_queued(Queue::Summaries)),
            (Some((vec![1], true)), false),
            "Cyd said nothing"
        );
        log.run(deletion.clone());
        assert_eq!((log.summarised(), log.is_queued(Queue::Summaries)), (None, true), "{deletion:?}");
    }
}

#[test]
fn a_cut_replaces_the_models_summary_and_withdraws_a_hosts() {
    let mut log = Log::to_transcribe();
    summarise(&mut log, &[1]);
    log.run(cut());
    assert_eq!((log.summarised(), log.is_queued(Queue::Summaries)), (None, true));

    let mut log = Log::to_transcribe();
    summarise(&mut log, &[1]);
    log.run(edit(Some(points(&[4_000, 500]))));
    log.run(cut());
    assert_eq!((log.summarised(), log.is_queued(Queue::Summaries)), (Some((vec![500, 4_000], false)), false));
    log.run(Command::Recording(RecordingCommand::Purge {
        meeting: MEETING,
        recording: RECORDING,
        cuts: first_second(),
    }));
    assert_eq!(log.summarised(), Some((vec![4_000], false)));
}

#[test]
fn a_released_summary_outlasts_any_number_of_cuts_and_needs_a_new_release() {
    let needs_release = |log: &Log| log.state.summary(log.the_recording(1)).map(|one| one.needs_release);
    let mut log = Log::to_transcribe();
    summarise(&mut log, &[1]);
    log.run(edit(None));
    for _ in 0..2 {
        log.run(cut());
        log.run(update(1, 1, RecordingPatch { cuts: Some(Vec::new()), ..RecordingPatch::default() }));
        assert_eq!((log.summarised(), needs_release(&log)), (Some((vec![500, 5_000], false)), Some(true)));
    }
    log.run(edit(None));
    assert_eq!((needs_release(&log), log.is_queued(Queue::Summaries)), (Some(false), false));
}

#[test]
fn a_running_transcription_brings_no_deleted_line_back() {
    let deletions = |entry| {
        let line = CaptionCommand::Correct { meeting: MEETING, recording: RECORDING, entry, number: 0, text: None };
        [line, CaptionCommand::Delete { meeting: MEETING, participant: Some(person(1)) }]
    };
    for kind in 0..2 {
        let mut log = Log::to_transcribe();
        let epoch = log.claim_text_job(Queue::Transcripts);
        log.add_lines(epoch, &[1]);
        assert_eq!(log.run(Command::Caption(deletions(log.index)[kind].clone())), Applied::Done);
        assert_eq!((log.add_lines(epoch, &[1, 2]), log.transcribed()), (Applied::Done, vec![person(2)]));
        log.run(delete(1));
        assert_eq!(log.state.deleted_lines.len(), 0);
    }
}

#[test]
fn speech_leaves_the_cluster_only_if_every_agreement_since_then_allows_it() {
    use ExternalProcessing::{Speech, Text};
    let allows = |answers: &[(bool, Option<ExternalProcessing>)], processing, at| {
        let answers = (0..).zip(answers).map(|(number, &(agrees, external))| crate::model::Consent {
            answer: if agrees { ConsentAnswer::Agreed } else { ConsentAnswer::Declined },
            at: Timestamp::from_millis(10 * number),
            given_by: ConsentSource::Person,
            occurrence: 0,
            has_lapsed: false,
            external,
        });
        crate::model::ProofOfConsent { answers: answers.collect(), is_erased: false }
            .allows(processing, Timestamp::from_millis(at))
    };
    assert!(!allows(&[(true, None)], Text, 5) && !allows(&[], Text, 5) && !allows(&[(false, None)], Text, 5));
    assert!(allows(&[(true, Some(Text))], Text, 5) && !allows(&[(true, Some(Text))], Speech, 5));
    assert!(allows(&[(true, Some(Speech)), (false, None)], Text, 5), "declining only ends the recording");
    let interrupted = [(true, Some(Speech)), (false, None), (true, Some(Speech))];
    assert_eq!([5, 15, 25].map(|at| allows(&interrupted, Text, at)), [true, false, true]);
    let (later, withdrawn) = ([(true, None), (true, Some(Speech))], [(true, Some(Speech)), (true, None)]);
    assert!(!allows(&later, Speech, 5) && allows(&later, Speech, 15) && !allows(&withdrawn, Speech, 5));
}
