//! What the jobs that transcribe and summarise a recording share: claiming one, reading its input, and giving it up.

#[cfg(test)]
pub(super) mod testing;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::TryStreamExt;
use plenary_api::features::jobs::Fault;
use plenary_api::ports::storage::{Storage, is_permanent};
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{NodeId, Recording};
use plenary_directory::state::{Command, Job, JobCommand, Need, Queue, Rejection, State};
use plenary_recording::{IndexError, RecordingIndex};
use tokio::time::sleep;

use super::jobs::{Failure, Jobs, Work};

/// How often a node checks that its job is still wanted.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(if cfg!(test) { 20 } else { 1_000 });

/// A fault of this node, rather than of a service.
#[derive(Debug, thiserror::Error)]
#[error("speech recognition fails on node {0}: `plenary doctor` says why")]
pub(super) struct ModelFault(pub(super) NodeId);

#[derive(Clone)]
pub(crate) struct TextJobs {
    pub(crate) node: NodeId,
    /// It must restore archived meetings.
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) clock: Clock,
    pub(crate) storage: Arc<dyn Storage>,
}

impl TextJobs {
    /// Does jobs until the future is dropped.
    pub(super) async fn work(&self, work: &impl Work) {
        Jobs::new(Arc::clone(&self.directory), self.clock.clone()).work(work).await;
    }

    pub(super) fn next(&self, queue: Queue, state: &State, is_wanted: impl Fn(Job) -> bool) -> Option<Job> {
        state.next_to_claim(queue, self.node, self.clock.now(), |job| state.is_text_job_ready(job) && is_wanted(job))
    }

    /// Claims a job, runs `work` with the claim's epoch for as long as it is wanted, and completes the job.
    pub(super) async fn attempt<F: Future<Output = Result<()>>>(
        &self,
        job: Job,
        work: impl FnOnce(u64) -> F,
    ) -> Result<(), Failure> {
        let Some(epoch) = self.claim(job).await else { return Ok(()) };
        tracing::info!(queue = job.queue.name(), meeting = %job.meeting, "starting a background job");
        let result = tokio::select! {
            biased;
            () = self.until_unwanted(job, epoch) => return Ok(()),
            result = work(epoch) => result,
        };
        let failure = result.err().filter(|_| self.is_wanted(job, epoch)).map(|error| {
            let cause = error.to_string();
            let fault = if error.is::<ModelFault>() {
                Fault::Node
            } else if error.is::<IndexError>() || is_permanent(&cause) {
                Fault::Input
            } else {
                Fault::Service
            };
            Failure { fault, cause, epoch: Some(epoch) }
        });
        if self.is_wanted(job, epoch) && failure.as_ref().is_none_or(|failure| failure.fault == Fault::Input) {
            // Ignore an error: the job is then still this node's, and is done again.
            let _ = self.directory.propose(None, Command::Job(JobCommand::Complete { job, epoch })).await;
        }
        failure.map_or(Ok(()), Err)
    }

    /// The epoch of this node's claim. `None` if another node was faster.
    async fn claim(&self, job: Job) -> Option<u64> {
        let own = || self.directory.read_local().running_claim(job).filter(|claim| claim.node == self.node);
        let (node, state) = (self.node, self.directory.read_local());
        if own().is_none() && self.next(job.queue, &state, |other| other == job).is_some() {
            let claim = JobCommand::Claim { job, expected: state.claim_epoch(job), node };
            if self.directory.propose(None, Command::Job(claim)).await.is_err() {
                sleep(POLL_INTERVAL).await;
            }
        }
        own().map(|claim| claim.epoch)
    }

    fn is_wanted(&self, job: Job, epoch: u64) -> bool {
        let state = self.directory.read_local();
        state.claim_epoch(job) == Some(epoch) && state.is_text_job_ready(job)
    }

    async fn until_unwanted(&self, job: Job, epoch: u64) {
        while self.is_wanted(job, epoch) {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// The latest state with the job's meeting, and its recording.
    pub(super) async fn read(
        &self,
        job: Job,
        need: impl FnOnce(&Recording) -> Need,
    ) -> Result<(Arc<State>, Recording)> {
        let state = self.directory.read_local();
        let recording = state.recording_of(job).ok_or(Rejection::RecordChanged)?.clone();
        let state = self.directory.with_meeting(state, job.meeting, need(&recording)).await;
        Ok((state.context("the archive of the meeting can't be read")?, recording))
    }

    pub(super) async fn index(&self, state: &State, recording: &Recording) -> Result<RecordingIndex> {
        let object =
            recording.index.and_then(|file| state.object(recording.meeting, file)).ok_or(Rejection::ObjectNotFound)?;
        let content: Vec<_> = self.storage.read(object.clone(), 0..object.size).await?.try_collect().await?;
        Ok(RecordingIndex::decode(&content.concat())?)
    }

    pub(super) async fn propose(&self, job: Job, command: Command) -> Result<(), ProposeError> {
        self.directory.propose(Some(job.meeting), command).await.map(drop)
    }
}
