//! Nodes claim, fail and take over background jobs under faults.

use plenary_simulation::{Settings, simulate};

#[test]
fn every_job_is_done_once_soon_after_the_faults() {
    let (mut jobs, mut postponed) = (0, 0);
    for seed in 0..crate::runs(5, 40) {
        let report = simulate(Settings { seed, jobs: true, ..Settings::default() });
        if let Some(violation) = report.violation {
            panic!("seed {seed}: {violation}\n  replay: scripts/simulate --seed {seed} --jobs --trace");
        }
        jobs += report.counts.jobs;
        postponed += report.counts.postponed_jobs;
    }
    assert!(jobs >= 20 && postponed >= 5, "only {jobs} jobs, with {postponed} failed attempts");
}
