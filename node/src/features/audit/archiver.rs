//! The leader moves the oldest entries of the audit trail into archives, and deletes those whose retention period is over.

use std::sync::Arc;
use std::time::Duration;

use plenary_api::auth::DEFAULT_TENANT;
use plenary_api::features::audit::archives;
use plenary_api::ports::storage::Storage;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::Author;
use plenary_directory::state::{AUDIT_ARCHIVE_ENTRIES, AUDIT_ENTRIES_MAX, AuditCommand, Command, State};
use tokio_util::sync::CancellationToken;

use crate::ticks;

/// The interval between two passes.
const INTERVAL: Duration = Duration::from_secs(1);

/// How long to wait after an archive could not be written.
const RETRY_AFTER: Duration = Duration::from_secs(15);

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
        let work = async {
            loop {
                ticks::next(INTERVAL).await;
                self.report();
                if self.is_leader() {
                    self.expire().await;
                    self.seal_due().await;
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

    async fn seal_due(&self) {
        while self.is_leader() {
            match archives::seal(&*self.directory, &*self.storage, AUDIT_ARCHIVE_ENTRIES).await {
                Ok(true) => self.report(),
                Ok(false) => return,
                Err(error) => {
                    metrics::counter!("plenary_history_write_failures_total").increment(1);
                    tracing::debug!(%error, "could not archive the audit trail; its entries stay in memory");
                    return tokio::time::sleep(RETRY_AFTER).await;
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

/// The cause and the fix, if the trail is more than half full and archiving is what should empty it.
pub(crate) fn warning(state: &State) -> Option<String> {
    let resident = state.audit_len();
    let is_late = resident > AUDIT_ENTRIES_MAX / 2 && state.audit_backlog(AUDIT_ARCHIVE_ENTRIES).next().is_some();
    is_late.then(|| {
        format!(
            "{resident} audit entries are not archived, and the trail drops entries at {AUDIT_ENTRIES_MAX}: repair the \
             bucket or free disk space, so that archives can be stored"
        )
    })
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicI64, Ordering};

    use plenary_directory::local::Local;
    use plenary_directory::model::Timestamp;

    use super::*;
    use crate::features::recordings::testing::Memory;

    const HOUR: i64 = 3_600_000;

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
