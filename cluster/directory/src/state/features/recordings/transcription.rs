//! The jobs that give a finished recording its transcript, and then its [summary](super::summaries). The lines are
//! ordinary captions, so they are read, erased, held, archived and deleted like those of live recognition.

use std::time::Duration;

use crate::model::{Caption, CaptionSource, Recording, RecordingStatus, TenantId};
use crate::state::jobs::Declaration;
use crate::state::{Applied, Backlog, Job, Queue, RecordingRejection, Rejection, State};

const QUEUES: [Queue; 2] = [Queue::Transcripts, Queue::Summaries];

const CLAIMED: Declaration = Declaration {
    release: |state, job, epoch| state.job(job).is_some() && state.claim_epoch(job) == epoch,
    // A day's classes may take the night.
    patience: Duration::from_hours(24),
    ..Declaration::RECORDED
};

pub(crate) const TRANSCRIPTS: Declaration =
    Declaration { count: Some(|state, tenant, backlog| count(state, Queue::Transcripts, tenant, backlog)), ..CLAIMED };

pub(crate) const SUMMARIES: Declaration =
    Declaration { count: Some(|state, tenant, backlog| count(state, Queue::Summaries, tenant, backlog)), ..CLAIMED };

/// Leaves out held recordings, whose jobs may wait for years.
fn count(state: &State, queue: Queue, tenant: Option<&TenantId>, backlog: &mut Backlog) {
    for (job, record) in state.recorded_jobs(queue) {
        if state.is_in_tenant(job.meeting, tenant) && state.recording_of(job).is_some_and(|one| !one.is_held) {
            backlog.add_recorded(record);
        }
    }
}

impl State {
    /// Whether a node can work on a transcript or a summary now. A hold freezes the captions, so they wait for its end.
    #[must_use]
    pub fn is_text_job_ready(&self, job: Job) -> bool {
        self.recording_of(job)
            .is_some_and(|one| one.status == RecordingStatus::Ready && !one.needs_processing() && !one.is_held)
    }

    /// Whether a node is at work on a recording's transcript or summary.
    pub(super) fn has_running_text_job(&self, recording: &Recording) -> bool {
        let jobs = QUEUES.map(|queue| Job::of_recording(queue, recording));
        jobs.into_iter().any(|job| self.running_claim(job).is_some() && self.is_text_job_ready(job))
    }

    /// Queues a job, or has a running one begin anew.
    pub(super) fn queue_text_job(&mut self, queue: Queue, recording: &Recording) {
        self.add_job(Job::of_recording(queue, recording));
        self.revoke_claim(Job::of_recording(queue, recording));
    }

    /// Queues a job at a host's request.
    pub(super) fn request_text_job(&mut self, queue: Queue, recording: &Recording) -> Result<Applied, Rejection> {
        if recording.is_held {
            return Err(RecordingRejection::Held.into());
        }
        if recording.index.is_none() || recording.status == RecordingStatus::Failed {
            return Err(RecordingRejection::NotPlayable.into());
        }
        self.queue_text_job(queue, recording);
        Ok(Applied::Done)
    }

    pub(super) fn remove_text_jobs(&mut self, recording: &Recording) {
        QUEUES.into_iter().for_each(|queue| self.remove_job(Job::of_recording(queue, recording)));
    }

    /// Stores recognised lines. It drops those that were erased or deleted while they were being recognised.
    pub(super) fn add_transcribed(
        &mut self,
        recording: &Recording,
        epoch: u64,
        lines: &[Caption],
    ) -> Result<Applied, Rejection> {
        let job = Job::of_recording(Queue::Transcripts, recording);
        self.check_claim(job, epoch)?;
        if !self.is_text_job_ready(job) {
            return Err(Rejection::RecordChanged);
        }
        let complete = |line: &Caption| {
            let speaker = self.participant(recording.meeting, line.participant?)?;
            let middle_ms = line.start.millis_since(recording.started_at) + line.end.millis_since(line.start) / 2;
            let may_stay = !speaker.is_erased
                && !self.deleted_lines_of(recording, speaker.id).any(|time| time.overlaps(middle_ms, middle_ms))
                && self.may_have_media_of(recording, speaker.id)
                && !recording.is_cut(recording.deleted_cuts(), line.start, line.end);
            let (name, source, room) = (speaker.name.clone(), CaptionSource::Speech, recording.room);
            may_stay.then(|| Caption { name, source, room, writer: None, ..line.clone() })
        };
        let lines: Vec<Caption> = lines.iter().filter_map(complete).collect();
        self.append_captions(recording.meeting, lines)
    }
}
