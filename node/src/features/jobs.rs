//! Runs background jobs, and reports their faults to the directory (`cluster/adr/0025-jobs.md`).

mod export;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use plenary_api::features::jobs::Fault;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::Timestamp;
use plenary_directory::state::{Command, JOBS_PER_COMMAND, Job, JobCommand, Queue, State};
use tokio::time::sleep;

pub(crate) use self::export::{export_backlogs, queues_in_use};
use crate::ticks;

/// How often a node looks for a job.
const POLL_INTERVAL: Duration = Duration::from_millis(if cfg!(test) { 20 } else { 1_000 });

/// The maximum number of jobs that one call enters into a queue, so that listing a backlog does not hold up its work.
const ADDED_MAX: usize = 8 * JOBS_PER_COMMAND;

/// A failed attempt.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) fault: Fault,
    /// Hosts and administrators see this text, so it names no address, folder or person.
    pub(crate) cause: String,
    /// The epoch of the job's assignment, if it has one.
    pub(crate) epoch: Option<u64>,
}

/// How a node does the jobs of a queue that all nodes share.
pub(crate) trait Work: Sync {
    const QUEUE: Queue;

    /// The job that this node should do next, among those for which `is_wanted` holds.
    fn next(&self, state: &State, is_wanted: &dyn Fn(Job) -> bool) -> Option<Job>;

    /// Whether there is capacity for a job beside those that are `running`. An error says why this node can't do such
    /// jobs at all, and bars it.
    fn admits(&self, job: Job, running: usize) -> BoxFuture<'_, Result<bool, String>>;

    /// Makes one attempt, and commits its result. After a fault of the input, that result is the failure.
    fn run(&self, job: Job) -> BoxFuture<'_, Result<(), Failure>>;
}

/// A node's access to the queues.
pub(crate) struct Jobs {
    directory: Arc<dyn Directory>,
    clock: Clock,
    /// The number of failures and the next attempt, for jobs whose failure the directory has not stored: it had no
    /// quorum, or is older than cluster version 6.
    unrecorded: Mutex<BTreeMap<Job, (u32, Timestamp)>>,
}

impl Jobs {
    pub(crate) fn new(directory: Arc<dyn Directory>, clock: Clock) -> Self {
        Self { directory, clock, unrecorded: Mutex::default() }
    }

    /// Does jobs until the future is dropped.
    pub(crate) async fn work<W: Work>(&self, work: &W) {
        let (mut running, mut busy) = (FuturesUnordered::new(), BTreeSet::new());
        loop {
            tokio::select! {
                Some(job) = running.next() => drop(busy.remove(&job)),
                job = self.until_admitted(work, &busy) => {
                    busy.insert(job);
                    running.push(self.attempt(work, job));
                }
            }
        }
    }

    async fn until_admitted<W: Work>(&self, work: &W, busy: &BTreeSet<Job>) -> Job {
        loop {
            if let Some(job) = self.find(work, busy) {
                match work.admits(job, busy.len()).await {
                    Ok(true) => return job,
                    Ok(false) => {}
                    Err(cause) => self.bar(W::QUEUE, cause).await,
                }
            }
            ticks::next(POLL_INTERVAL).await;
        }
    }

    fn find(&self, work: &impl Work, busy: &BTreeSet<Job>) -> Option<Job> {
        let state = self.directory.read_local();
        work.next(&state, &|job| !busy.contains(&job) && self.is_due(&state, job))
    }

    async fn attempt<W: Work>(&self, work: &W, job: Job) -> Job {
        if let Err(failure) = work.run(job).await {
            self.fail(&[job], &failure).await;
        }
        job
    }

    async fn bar(&self, queue: Queue, cause: String) {
        tracing::warn!(queue = queue.name(), cause, "this node can't do background jobs; it checks again later");
        if !self.propose(JobCommand::Bar { queue, node: self.directory.status().node, cause }).await {
            sleep(Duration::from_mins(1)).await;
        }
    }

    /// Whether the delay after a job's last failure is over.
    pub(crate) fn is_due(&self, state: &State, job: Job) -> bool {
        let now = self.clock.now();
        state.is_job_due(job, now) && self.unrecorded.lock().get(&job).is_none_or(|(_, at)| *at <= now)
    }

    /// Counts failed attempts, and returns the jobs to their queue unless the input was at fault.
    pub(crate) async fn fail(&self, jobs: &[Job], Failure { fault, cause, epoch }: &Failure) {
        let Some(&Job { queue, meeting, .. }) = jobs.first() else { return };
        jobs.iter().for_each(|job| fault.count(job.queue));
        let faulty_node = match fault {
            Fault::Input => return tracing::warn!(queue = queue.name(), %meeting, cause, "gave up on a background job"),
            Fault::Node => Some(self.directory.status().node),
            Fault::Service => None,
        };
        tracing::info!(queue = queue.name(), %meeting, jobs = jobs.len(), cause, "a background job has failed; it is tried again");
        for jobs in jobs.chunks(JOBS_PER_COMMAND) {
            let postpone =
                JobCommand::Postpone { jobs: jobs.to_vec(), epoch: *epoch, faulty_node, cause: cause.clone() };
            if !self.propose(postpone).await {
                self.postpone_locally(queue, jobs);
            }
        }
    }

    fn postpone_locally(&self, queue: Queue, jobs: &[Job]) {
        let (now, backoff, mut unrecorded) = (self.clock.now(), queue.backoff(), self.unrecorded.lock());
        unrecorded.retain(|_, (_, at)| at.after(backoff.longest) > now);
        for job in jobs {
            let failures = unrecorded.get(job).map_or(0, |(failures, _)| *failures);
            unrecorded.insert(*job, (failures + 1, now.after(backoff.after_failures(failures))));
        }
    }

    /// Makes `jobs` the content of a queue whose backlog only this node knows.
    pub(crate) async fn replace(&self, queue: Queue, jobs: &BTreeSet<Job>) {
        let state = self.directory.read_local();
        let done: Vec<Job> = state.recorded_jobs(queue).map(|(job, _)| job).filter(|job| !jobs.contains(job)).collect();
        let new: Vec<Job> = jobs.iter().copied().filter(|job| state.job(*job).is_none()).take(ADDED_MAX).collect();
        drop(state);
        let removals = done.chunks(JOBS_PER_COMMAND).map(|jobs| JobCommand::Remove(jobs.to_vec()));
        let additions = new.chunks(JOBS_PER_COMMAND).map(|jobs| JobCommand::Add(jobs.to_vec()));
        let commands: Vec<JobCommand> = removals.chain(additions).collect();
        for command in commands {
            if !self.propose(command).await {
                return;
            }
        }
    }

    /// Returns whether the directory has stored the command.
    async fn propose(&self, command: JobCommand) -> bool {
        self.directory.read_local().records_jobs() && self.directory.propose(None, Command::Job(command)).await.is_ok()
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::local::Local;
    use plenary_directory::model::MeetingId;
    use uuid::Uuid;

    use super::*;

    fn job(item: u128) -> Job {
        Job { queue: Queue::Archives, meeting: MeetingId::from_uuid(Uuid::nil()), item }
    }

    #[tokio::test]
    async fn a_failed_job_waits_with_or_without_a_quorum_and_leaves_the_queue_when_it_is_done() {
        let clock = Clock::from_fn(|| Timestamp::from_millis(1_000));
        let directory = Arc::new(Local::single(clock.clone(), 1));
        let jobs = Jobs::new(Arc::clone(&directory) as _, clock);
        let failure = Failure { fault: Fault::Service, cause: "away".to_owned(), epoch: None };
        jobs.replace(Queue::Archives, &(0..300).map(job).collect()).await;
        jobs.fail(&[job(0)], &failure).await;
        directory.set_available(false);
        jobs.fail(&[job(1)], &failure).await;
        directory.set_available(true);
        let state = directory.read_local();
        assert_eq!([0, 1, 2].map(|item| jobs.is_due(&state, job(item))), [false, false, true]);
        let backlog = state.backlog(Queue::Archives, None, state.now());
        assert_eq!((backlog.waiting, backlog.retrying), (300, 1));

        jobs.replace(Queue::Archives, &BTreeSet::new()).await;
        let state = directory.read_local();
        assert_eq!(state.recorded_jobs(Queue::Archives).count(), 0);
        jobs.replace(Queue::Archives, &BTreeSet::new()).await;
        assert_eq!(directory.read_local().revision(), state.revision(), "no backlog costs no log entry");
    }
}
