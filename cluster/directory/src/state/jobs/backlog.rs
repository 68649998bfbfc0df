//! The summary of a queue.

use super::{JobRecord, Queue};
use crate::model::{TenantId, Timestamp};
use crate::state::State;

/// The unfinished work of a queue.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Backlog {
    /// The jobs that are waiting or running.
    pub waiting: u32,
    /// How many of those are held up by a failed attempt.
    pub retrying: u32,
    /// The jobs that were given up, and that "retry all" queues again.
    pub failed: u32,
    /// When the oldest waiting job entered the queue.
    pub oldest: Option<Timestamp>,
    /// The cause of one failure, preferably of a job that is still waiting.
    pub problem: Option<String>,
}

impl Backlog {
    /// Adds a waiting job. `problem` is why its last attempt failed.
    pub(crate) fn add(&mut self, since: Option<Timestamp>, problem: Option<&str>) {
        self.waiting += 1;
        self.oldest = self.oldest.into_iter().chain(since).min();
        if let Some(problem) = problem {
            if self.retrying == 0 {
                self.problem = Some(problem.to_owned());
            }
            self.retrying += 1;
        }
    }

    pub(crate) fn add_recorded(&mut self, record: &JobRecord) {
        self.add(Some(record.since), (record.failures > 0).then_some(record.cause.as_str()));
    }

    pub(crate) fn add_failed(&mut self, cause: &str) {
        self.failed += 1;
        self.problem.get_or_insert_with(|| cause.to_owned());
    }
}

impl State {
    /// The backlog of a tenant, or with `None` of the whole cluster. This visits each job of the queue.
    #[must_use]
    pub fn backlog(&self, queue: Queue, tenant: Option<&TenantId>, now: Timestamp) -> Backlog {
        let mut backlog = Backlog::default();
        if let Some(count) = queue.declaration().count {
            count(self, tenant, &mut backlog);
        } else {
            let own = self.recorded_jobs(queue).filter(|(job, _)| self.is_in_tenant(job.meeting, tenant));
            own.for_each(|(_, record)| backlog.add_recorded(record));
        }
        if let Some(problem) = self.queue_problem(queue, now).filter(|_| backlog.waiting > 0) {
            backlog.problem = Some(problem.to_owned());
        }
        backlog.problem.take_if(|problem| problem.is_empty());
        backlog
    }
}
