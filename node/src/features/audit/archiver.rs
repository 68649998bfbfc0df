//! The leader moves the oldest entries of the audit trail into archives, and deletes those whose retention period is over.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use plenary_api::auth::DEFAULT_TENANT;
use plenary_api::features::audit::archives;
use plenary_api::features::jobs::Fault;
use plenary_api::ports::storage::Storage;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::Author;
use plenary_directory::state::{AUDIT_ARCHIVE_ENTRIES, AUDIT_JOB, AuditCommand, Command};
use tokio_util::sync::CancellationToken;

use crate::features::jobs::{Failure, Jobs};
use crate::ticks;

/// The interval between two passes.
const INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct AuditArchiver {
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) storage: Arc<dyn Storage>,
    pub(crate) clock: Clock,
    /// `None` keeps the entries for ever.
    pub(crate) retention: Option<Duration>,
}

impl AuditArchiver {
    /// Runs until cancelled.
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        let jobs = Jobs::new(Arc::clone(&self.directory), self.clock.clone());
        let work = async {
            loop {
                ticks::next(INTERVAL).await;
                self.report();
                if self.is_leader() {
                    self.expire().await;
                    self.seal_due(&jobs).await;
                }
            }
        };
        cancelled.run_until_cancelled(work).await;
    }

    fn is_leader(&self) -> bool {
        let status = self.directory.status();
        status.quorum && status.leader == Some(status.node)
    }

    fn report(&self) {
        let state = self.directory.read_local();
        metrics::gauge!("plenary_audit_resident_entries").set(state.audit_len() as f64);
        metrics::gauge!("plenary_audit_archives").set(state.audit_archive_count() as f64);
    }

    async fn seal_due(&self, jobs: &Jobs) {
        while self.is_leader() && jobs.is_due(&self.directory.read_local(), AUDIT_JOB) {
            match archives::seal(&*self.directory, &*self.storage, AUDIT_ARCHIVE_ENTRIES).await {
                Ok(true) => self.report(),
                Ok(false) => return jobs.replace(AUDIT_JOB.queue, &BTreeSet::new()).await,
                Err(error) => {
                    metrics::counter!("plenary_history_write_failures_total").increment(1);
                    let failure = Failure { fault: Fault::Service, cause: error.to_string(), epoch: None };
                    return jobs.fail(&[AUDIT_JOB], &failure).await;
                }
            }
        }
    }

    async fn expire(&self) {
        let (state, now) = (self.directory.read_local(), self.clock.now());
        let Some(before) = self.retention.map(|period| now.before(period)) else { return };
        if state.expired_audit_entries(before).is_none() || !state.trusts_time(now) || !state.agrees_on_retention() {
            return;
        }
        let author = DEFAULT_TENANT.parse().ok().map(Author::retention).map(Arc::new);
        match self.directory.propose_for(author, None, Command::Audit(AuditCommand::Expire { before })).await {
            Ok(_) => tracing::info!(%before, "retention has deleted old audit entries"),
            Err(error) => tracing::debug!(%error, "could not delete old audit entries; trying again later"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicI64, Ordering};

    use plenary_directory::local::Local;
    use plenary_directory::model::Timestamp;
    use plenary_directory::state::JobCommand;

    use super::*;
    use crate::features::recordings::testing::Memory;

    const HOUR: i64 = 3_600_000;

    #[tokio::test]
    async fn archives_that_cannot_be_stored_are_a_backlog_until_the_storage_returns() {
        let clock = Clock::from_fn(|| Timestamp::from_millis(HOUR));
        let (directory, storage) = (Arc::new(Local::single(clock.clone(), 1)), Arc::new(Memory::default()));
        let jobs = Jobs::new(Arc::clone(&directory) as _, clock.clone());
        let archiver = AuditArchiver {
            directory: Arc::clone(&directory) as _,
            storage: Arc::clone(&storage) as _,
            clock,
            retention: None,
        };
        let author = Arc::new(Author::automatic("campus".parse().expect("a tenant")));
        for _ in 0..=3 * AUDIT_ARCHIVE_ENTRIES {
            directory.propose_for(Some(Arc::clone(&author)), None, Command::RecordKeyReplacement).await.unwrap();
        }
        let backlog = || {
            let backlog = directory.read_local().backlog(AUDIT_JOB.queue, None, Timestamp::from_millis(HOUR));
            (backlog.waiting, backlog.retrying)
        };
        storage.set_room(Some(0));
        archiver.seal_due(&jobs).await;
        assert_eq!(backlog(), (2, 1));
        storage.set_room(None);
        directory.propose(None, Command::Job(JobCommand::Retry { queue: None, tenant: None })).await.unwrap();
        archiver.seal_due(&jobs).await;
        let state = directory.read_local();
        assert_eq!((backlog(), state.audit_archive_count(), state.job(AUDIT_JOB)), ((0, 0), 2, None));
    }

    #[tokio::test]
    async fn retention_deletes_whole_days_and_waits_after_a_jump_of_the_clock() {
        let time = Arc::new(AtomicI64::new(0));
        let shown = Arc::clone(&time);
        let clock = Clock::from_fn(move || Timestamp::from_millis(shown.load(Ordering::Relaxed)));
        let directory = Arc::new(Local::single(clock.clone(), 1));
        let archiver = AuditArchiver {
            directory: Arc::clone(&directory) as _,
            storage: Arc::new(Memory::default()),
            clock,
            retention: Some(Duration::from_hours(48)),
        };
        let author = Arc::new(Author::automatic("campus".parse().expect("a tenant")));
        let hours = || directory.read_local().audit(0).map(|entry| entry.at.millis() / HOUR).collect::<Vec<_>>();
        for hour in [1, 23, 25, 71] {
            time.store(hour * HOUR, Ordering::Relaxed);
            directory.propose_for(Some(Arc::clone(&author)), None, Command::RecordKeyReplacement).await.unwrap();
            archiver.expire().await;
        }
        assert_eq!(hours(), [1, 23, 25, 71]);
        time.store(72 * HOUR, Ordering::Relaxed);
        archiver.expire().await;
        assert_eq!(hours(), [25, 71, 72]);
        assert_eq!(directory.read_local().audit(0).next_back().unwrap().action, "cluster.expire_audit");
        time.store(24 * 365 * HOUR, Ordering::Relaxed);
        archiver.expire().await;
        assert_eq!(hours(), [25, 71, 72]);
    }
}
