//! Commands about background jobs.

use super::{Job, Queue};
use crate::format::enum_layout;
use crate::model::{Author, MeetingId, NodeId, TenantId};
use crate::state::{Applied, FeatureCommand, Properties, Rejection, State};

/// The maximum number of jobs in a command, so that it fits into one log entry.
pub const JOBS_PER_COMMAND: usize = 256;

/// A command about background jobs. One that has become obsolete succeeds without effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum JobCommand {
    /// Enters jobs that no other record shows.
    Add(Vec<Job>),
    /// Removes such jobs.
    Remove(Vec<Job>),
    /// Returns jobs to their queue after a fault of a node or a service.
    Postpone {
        jobs: Vec<Job>,
        /// The epoch of the job's assignment, if it has one.
        epoch: Option<u64>,
        /// The node, if the fault is its own.
        faulty_node: Option<NodeId>,
        cause: String,
    },
    /// Bars a node that has found itself unable to do the jobs of a queue.
    Bar { queue: Queue, node: NodeId, cause: String },
    /// Makes waiting jobs due, and queues failed ones again.
    Retry {
        /// `None` for all queues.
        queue: Option<Queue>,
        /// `None` for all tenants.
        tenant: Option<TenantId>,
    },
    /// Gives a job to a node. Rejected unless `expected` is the epoch of its present claim.
    Claim { job: Job, expected: Option<u64>, node: NodeId },
    /// Removes a job that is still claimed with this epoch.
    Complete { job: Job, epoch: u64 },
}

enum_layout!(JobCommand {
    0 since 6: Add(jobs),
    1 since 6: Remove(jobs),
    2 since 6: Postpone { jobs, epoch, faulty_node, cause },
    3 since 6: Bar { queue, node, cause },
    4 since 6: Retry { queue, tenant },
    5 since 6: Claim { job, expected, node },
    6 since 6: Complete { job, epoch },
});

impl FeatureCommand for JobCommand {
    fn meeting(&self) -> Option<MeetingId> {
        // These commands also work while their meetings are archived.
        None
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Retry { .. } => Properties::audited("jobs.retry"),
            Self::Add(_)
            | Self::Remove(_)
            | Self::Postpone { .. }
            | Self::Bar { .. }
            | Self::Claim { .. }
            | Self::Complete { .. } => Properties::default().frees_space(),
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Add(jobs) => jobs.iter().for_each(|job| state.add_job(*job)),
            Self::Remove(jobs) => jobs.iter().for_each(|job| state.remove_job(*job)),
            Self::Postpone { jobs, epoch, faulty_node, cause } => {
                jobs.iter().for_each(|job| state.postpone_job(*job, *epoch, *faulty_node, cause));
            }
            Self::Bar { queue, node, cause } => state.bar_node(*queue, *node, cause),
            Self::Claim { job, expected, node } => state.claim_job(*job, *expected, *node)?,
            Self::Complete { job, epoch } => {
                if state.claim_epoch(*job) == Some(*epoch) {
                    state.remove_job(*job);
                }
            }
            Self::Retry { queue, tenant } => {
                for one in Queue::ALL.iter().filter(|one| queue.is_none_or(|queue| queue == **one)) {
                    state.retry_jobs(*one, tenant.as_ref());
                }
            }
        }
        Ok(Applied::Done)
    }
}
