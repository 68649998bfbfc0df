//! Checks that the simulation catches each planted bug within a limited number of seeds.

use plenary_cluster::simulation::Bug;

use crate::{Settings, Violation, simulate};

/// The result for one bug.
#[derive(Debug, Clone)]
pub struct HuntResult {
    pub bug: Bug,
    /// The seed that caught the bug, with the violation; `None` if no seed did.
    pub caught: Option<(u64, Violation)>,
    /// The number of seeds that were tried.
    pub tried: u64,
}

/// Tries seeds until one catches the bug.
#[must_use]
pub fn hunt(bug: Bug, seeds: impl IntoIterator<Item = u64>) -> HuntResult {
    let mut tried = 0;
    for seed in seeds {
        tried += 1;
        // `LateReconnect` shows only in partition rounds. After other faults, the recovery deadline is too generous.
        let partition_rounds = (bug == Bug::LateReconnect).then_some(2);
        let archives = matches!(bug, Bug::SealStaleArchive | Bug::LateWriteToArchive | Bug::ArchiveNotErased);
        let calls = matches!(bug, Bug::SlowCommitAbandoned | Bug::RetryAppended | Bug::ResumeWithoutLineage);
        let report =
            simulate(Settings { seed, bug: Some(bug), partition_rounds, archives, calls, ..Settings::default() });
        if let Some(violation) = report.violation {
            return HuntResult { bug, caught: Some((seed, violation)), tried };
        }
    }
    HuntResult { bug, caught: None, tried }
}

impl std::fmt::Display for HuntResult {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let name = self.bug.name();
        match &self.caught {
            Some((seed, violation)) => {
                write!(f, "{name:<24} {:<22} seed {seed:<5} after {:>3} seeds", violation.invariant, self.tried)
            }
            None => write!(f, "{name:<24} NOT CAUGHT in {} seeds", self.tried),
        }
    }
}
