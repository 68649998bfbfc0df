//! Background jobs, and the rule for their faults (`cluster/adr/0025-jobs.md`).
//!
//! A feature's own records say which work is left. This module adds what all [`Queue`]s share: since when a job has
//! waited, when it is tried again, and which nodes are barred from a queue.

mod backlog;
mod backoff;
mod claims;
mod command;
mod queues;

use std::time::Duration;

pub use backlog::Backlog;
pub use backoff::Backoff;
pub use command::{JOBS_PER_COMMAND, JobCommand};
pub(crate) use queues::Declaration;
pub use queues::Queue;

use super::State;
use crate::format::struct_layout;
use crate::model::{Assignment, MeetingId, Node, NodeId, TenantId, Timestamp};

/// How long a node is barred. A repaired node must soon get work again, and a check of its health is cheap.
const BAR: Backoff = Backoff { first: Duration::from_secs(10), longest: Duration::from_mins(5) };

/// How many characters of a fault's cause are stored.
const CAUSE_MAX: usize = 300;

/// A piece of background work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Job {
    pub queue: Queue,
    /// The meeting, whose tenant sees the job. Work for the whole cluster has the nil id.
    pub meeting: MeetingId,
    /// Distinguishes the jobs of one meeting in a queue, such as by the id of a recording.
    pub item: u128,
}

/// The number of a job's queue, its meeting and its item.
pub(crate) type JobKey = (u32, (MeetingId, u128));

impl Job {
    const fn key(self) -> JobKey {
        (self.queue as u32, (self.meeting, self.item))
    }
}

/// How a job has fared so far.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct JobRecord {
    /// When the job entered its queue.
    pub since: Timestamp,
    /// The number of failed attempts.
    pub failures: u32,
    /// The earliest time for the next attempt.
    pub retry_at: Timestamp,
    /// The last node on which an attempt failed by that node's fault.
    pub faulty_node: Option<NodeId>,
    /// Why the last attempt failed.
    pub cause: String,
    /// The node that has [claimed](JobCommand::Claim) the job, in the queues that have no other record of that.
    pub claim: Option<Assignment>,
}

/// Keeps a node from taking the jobs of one queue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bar {
    /// The node's epoch. A restart, which may follow a repair, ends the bar.
    epoch: u64,
    /// The number of bars that came right before this one.
    repeats: u32,
    pub until: Timestamp,
    pub cause: String,
}

struct_layout!(Job { queue, meeting, item });
struct_layout!(JobRecord { since, failures, retry_at, faulty_node, cause, claim });
struct_layout!(Bar { epoch, repeats, until, cause });

impl State {
    /// Whether the cluster stores jobs and bars, and accepts [`JobCommand`]s.
    #[must_use]
    pub fn records_jobs(&self) -> bool {
        self.cluster_version() >= 6
    }

    /// A job that was queued before cluster version 6 has no record until it fails.
    #[must_use]
    pub fn job(&self, job: Job) -> Option<&JobRecord> {
        self.jobs.get(&job.key())
    }

    /// The jobs of a queue that have a record.
    pub fn recorded_jobs(&self, queue: Queue) -> impl Iterator<Item = (Job, &JobRecord)> {
        let rows = self.jobs.prefixed(&(queue as u32), None);
        rows.map(move |(&(_, (meeting, item)), record)| (Job { queue, meeting, item }, record))
    }

    /// Whether the delay after a job's last failure is over.
    #[must_use]
    pub fn is_job_due(&self, job: Job, now: Timestamp) -> bool {
        self.job(job).is_none_or(|record| record.retry_at <= now)
    }

    /// The bar that keeps a node from a queue at `now`.
    #[must_use]
    pub fn bar(&self, queue: Queue, node: NodeId, now: Timestamp) -> Option<&Bar> {
        let bar = self.bars.get(&(queue as u32, node)).filter(|bar| bar.until > now)?;
        self.node(node).is_some_and(|node| node.epoch == bar.epoch).then_some(bar)
    }

    /// The nodes that are barred from a queue at `now`.
    pub fn bars(&self, queue: Queue, now: Timestamp) -> impl Iterator<Item = (NodeId, &Bar)> {
        let nodes = self.bars.prefixed(&(queue as u32), None).map(|((_, node), _)| *node);
        nodes.filter_map(move |node| Some((node, self.bar(queue, node, now)?)))
    }

    /// Whether a node may take another job of a queue.
    #[must_use]
    pub fn takes_jobs(&self, queue: Queue, node: NodeId, now: Timestamp) -> bool {
        self.node(node).is_some_and(Node::is_available) && self.bar(queue, node, now).is_none()
    }

    /// Why a job waits: its last attempt has failed, or no node can do it.
    #[must_use]
    pub fn job_problem(&self, job: Job, now: Timestamp) -> Option<&str> {
        let failed = self.job(job).filter(|record| record.failures > 0);
        failed.map(|record| record.cause.as_str()).or_else(|| self.queue_problem(job.queue, now))
    }

    /// The cause of a bar, if no node is left that takes the jobs of a queue.
    fn queue_problem(&self, queue: Queue, now: Timestamp) -> Option<&str> {
        let (_, bar) = self.bars(queue, now).next()?;
        self.nodes().all(|node| !self.takes_jobs(queue, node.id, now)).then_some(bar.cause.as_str())
    }

    /// Whether a meeting belongs to a tenant. `None` stands for the whole cluster.
    pub(crate) fn is_in_tenant(&self, meeting: MeetingId, tenant: Option<&TenantId>) -> bool {
        tenant.is_none_or(|tenant| self.tenant_of_meeting(meeting).as_ref() == Some(tenant))
    }

    pub(crate) fn add_job(&mut self, job: Job) {
        if self.records_jobs() && self.job(job).is_none() {
            self.jobs.insert(job.key(), JobRecord { since: self.now, ..JobRecord::default() });
        }
    }

    pub(crate) fn remove_job(&mut self, job: Job) {
        self.jobs.remove(&job.key());
    }

    /// Returns a job to its queue after a fault of a service, or of `faulty_node`.
    fn postpone_job(&mut self, job: Job, epoch: Option<u64>, faulty_node: Option<NodeId>, cause: &str) {
        let declaration = job.queue.declaration();
        if !(declaration.release)(self, job, epoch) {
            return;
        }
        self.add_job(job);
        let Some(before) = self.job(job).cloned() else { return };
        // A job that fails on one node after another is itself the likely cause, so it bars only the first.
        let to_bar = faulty_node.filter(|_| before.faulty_node.is_none());
        let delay = if to_bar.is_some() { Duration::ZERO } else { declaration.backoff.after_failures(before.failures) };
        let record = JobRecord {
            since: before.since,
            failures: before.failures.saturating_add(1),
            retry_at: self.now.after(delay),
            faulty_node: faulty_node.or(before.faulty_node),
            cause: shortened_cause(cause),
            claim: None,
        };
        self.jobs.insert(job.key(), record);
        if let Some(node) = to_bar {
            self.bar_node(job.queue, node, cause);
        }
    }

    fn bar_node(&mut self, queue: Queue, node: NodeId, cause: &str) {
        let forgotten = self.now.before(BAR.longest);
        self.remove_bars(|_, bar| bar.until < forgotten);
        let Some(epoch) = self.node(node).map(|node| node.epoch) else { return };
        let key = (queue as u32, node);
        let before = self.bars.get(&key).filter(|bar| bar.epoch == epoch);
        let repeats = before.map_or(0, |bar| bar.repeats.saturating_add(1));
        let until = self.now.after(BAR.after_failures(repeats));
        self.bars.insert(key, Bar { epoch, repeats, until, cause: shortened_cause(cause) });
    }

    /// Removes the selected bars. `is_selected` gets the number of the queue.
    fn remove_bars(&mut self, is_selected: impl Fn(u32, &Bar) -> bool) {
        let selected = self.bars.iter().filter(|((queue, _), bar)| is_selected(*queue, bar));
        for key in selected.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.bars.remove(&key);
        }
    }

    /// Makes the jobs of a queue due, and queues its failed ones again. A node that is still faulty is barred anew.
    fn retry_jobs(&mut self, queue: Queue, tenant: Option<&TenantId>) {
        let now = self.now;
        let postponed = self.recorded_jobs(queue).filter(|(_, record)| record.retry_at > now).map(|(job, _)| job);
        for job in postponed.filter(|job| self.is_in_tenant(job.meeting, tenant)).collect::<Vec<Job>>() {
            self.jobs.change(job.key(), |record| record.retry_at = now);
        }
        if tenant.is_none() {
            self.remove_bars(|barred_from, _| barred_from == queue as u32);
        }
        (queue.declaration().retry)(self, tenant);
    }

    /// Ends the delays and bars that a wrong clock has put into the future.
    pub(crate) fn correct_jobs(&mut self, to: Timestamp) {
        let late = self.jobs.iter().filter(|(_, record)| record.since.max(record.retry_at) > to);
        for key in late.map(|(key, _)| *key).collect::<Vec<JobKey>>() {
            self.jobs.change(key, |one| (one.since, one.retry_at) = (one.since.min(to), one.retry_at.min(to)));
        }
        self.remove_bars(|_, bar| bar.until > to);
    }
}

pub(crate) fn shortened_cause(cause: &str) -> String {
    cause.chars().take(CAUSE_MAX).collect()
}
