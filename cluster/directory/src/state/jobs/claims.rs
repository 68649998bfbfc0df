//! Claims on jobs that are nothing but their [`JobRecord`].

use super::{Job, JobRecord, Queue};
use crate::model::{Assignment, NodeId, Timestamp};
use crate::state::{Rejection, State};

impl State {
    /// The job that a node should do next, among those for which `is_wanted` holds: one that it has claimed already, or
    /// else the oldest that is due and has no running claim.
    pub fn next_to_claim(
        &self,
        queue: Queue,
        node: NodeId,
        now: Timestamp,
        is_wanted: impl Fn(Job) -> bool,
    ) -> Option<Job> {
        let takes_jobs = self.takes_jobs(queue, node, now);
        let candidates = self.recorded_jobs(queue).filter(|(_, record)| match self.live_claim(record) {
            Some(claim) => claim.node == node,
            None => takes_jobs && record.retry_at <= now,
        });
        let wanted = candidates.filter(|(job, _)| is_wanted(*job));
        let first = wanted.min_by_key(|(_, record)| (self.live_claim(record).is_none(), record.since));
        first.map(|(job, _)| job)
    }

    /// The claim of a job, unless its node has failed or restarted since.
    #[must_use]
    pub fn running_claim(&self, job: Job) -> Option<Assignment> {
        self.live_claim(self.job(job)?)
    }

    fn live_claim(&self, record: &JobRecord) -> Option<Assignment> {
        record
            .claim
            .filter(|claim| self.node(claim.node).is_some_and(|node| node.is_in_service() && node.epoch <= claim.epoch))
    }

    /// The epoch of a job's latest claim.
    #[must_use]
    pub fn claim_epoch(&self, job: Job) -> Option<u64> {
        Some(self.job(job)?.claim?.epoch)
    }

    pub(super) fn claim_job(&mut self, job: Job, expected: Option<u64>, node: NodeId) -> Result<(), Rejection> {
        let claim = self.assign(self.job(job).ok_or(Rejection::AssignmentNotCurrent)?.claim, expected, node)?;
        self.jobs.change(job.key(), |record| record.claim = Some(claim));
        Ok(())
    }

    pub(crate) fn check_claim(&self, job: Job, epoch: u64) -> Result<(), Rejection> {
        if self.claim_epoch(job) == Some(epoch) { Ok(()) } else { Err(Rejection::AssignmentNotCurrent) }
    }

    /// Has a running job begin anew, because its input has changed.
    pub(crate) fn revoke_claim(&mut self, job: Job) {
        if self.claim_epoch(job).is_some() {
            self.jobs.change(job.key(), |record| record.claim = None);
        }
    }
}
