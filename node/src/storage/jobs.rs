//! The long tasks that an operator starts with `plenary storage`. A job runs in the node, and the command polls its
//! status through the admin socket. A node runs one job at a time.

use serde::{Deserialize, Serialize};
use tokio::sync::watch;

/// A task that concerns the bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Job {
    /// Moves all objects from the nodes' disks to the bucket.
    Move,
    /// Counts the objects that are kept because of a restore.
    CountOrphans,
    /// Deletes those objects.
    DeleteOrphans,
}

/// An operator's request about jobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JobRequest {
    /// Starts a job, unless the same job is running.
    Start(Job),
    /// Returns the status of the latest job.
    Status,
    /// Stops the running job.
    Cancel,
}

/// A number of objects, and their size.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct Amount {
    pub(crate) objects: u64,
    pub(crate) bytes: u64,
}

impl Amount {
    pub(super) fn add(&mut self, size: u64) {
        self.objects += 1;
        self.bytes += size;
    }

    /// The amount of objects with these sizes.
    pub(crate) fn of(sizes: impl IntoIterator<Item = u64>) -> Self {
        let mut amount = Self::default();
        sizes.into_iter().for_each(|size| amount.add(size));
        amount
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct JobStatus {
    pub(crate) job: Job,
    /// The objects that the job has found at its start.
    pub(crate) total: Amount,
    pub(crate) done: Amount,
    is_cancelled: bool,
    /// `None` while the job runs. An error is a message for the operator.
    pub(crate) outcome: Option<Result<(), String>>,
}

/// The status of this node's latest job.
#[derive(Debug, Default)]
pub(super) struct Jobs(watch::Sender<Option<JobStatus>>);

fn running(status: &Option<JobStatus>) -> Option<Job> {
    status.as_ref().filter(|status| status.outcome.is_none()).map(|status| status.job)
}

impl Jobs {
    pub(super) fn handle(&self, request: JobRequest) -> Result<JobStatus, String> {
        let mut refusal = None;
        self.0.send_modify(|status| match (request, running(status)) {
            (JobRequest::Start(job), None) => {
                let (total, done) = (Amount::default(), Amount::default());
                *status = Some(JobStatus { job, total, done, is_cancelled: false, outcome: None });
            }
            (JobRequest::Start(job), Some(other)) if job != other => {
                refusal = Some("another `plenary storage` command is running on this node: wait until it has ended");
            }
            (JobRequest::Cancel, Some(_)) => status.iter_mut().for_each(|status| status.is_cancelled = true),
            (JobRequest::Cancel, None) => refusal = Some("no `plenary storage` command is running on this node"),
            (JobRequest::Start(_), Some(_)) | (JobRequest::Status, _) => {}
        });
        let status = self.0.borrow().clone().ok_or("the node has restarted: run the command again to continue");
        refusal.map_or(status, Err).map_err(str::to_owned)
    }

    /// Waits until a job is started.
    pub(super) async fn next(&self) -> Job {
        let mut status = self.0.subscribe();
        let status = status.wait_for(|status| running(status).is_some()).await.expect("the sender exists");
        running(&status).expect("it was awaited")
    }

    /// Waits until the running job is cancelled.
    pub(super) async fn cancelled(&self) {
        let is_cancelled = |status: &Option<JobStatus>| status.as_ref().is_some_and(|status| status.is_cancelled);
        self.0.subscribe().wait_for(is_cancelled).await.map(drop).expect("the sender exists");
    }

    pub(super) fn update(&self, change: impl FnOnce(&mut JobStatus)) {
        self.0.send_modify(|status| change(status.as_mut().expect("a job is running")));
    }
}
