//! Meetings move into archives and back under faults, erasures and late writes.

use plenary_simulation::{ArchiveCounts, Settings, simulate};

/// Enough seeds for each case of [`ArchiveCounts`] to occur many times.
const SEEDS: u64 = 15;

/// The number of seeds that are run twice to compare their traces.
const TWICE: u64 = 2;

#[test]
fn archiving_under_faults_loses_nothing_and_completes_erasures() {
    let mut total = ArchiveCounts::default();
    for seed in 0..SEEDS {
        let settings = Settings { seed, archives: true, ..Settings::default() };
        let report = simulate(settings);
        if let Some(violation) = report.violation {
            panic!("seed {seed}: {violation}\n  replay: scripts/simulate --seed {seed} --archives --trace");
        }
        assert!(seed >= TWICE || simulate(settings).hash == report.hash, "two runs of seed {seed} differ");
        total.add(report.counts.archives);
    }
    let ArchiveCounts { sealed, stale_seals, restored, late_writes, deferred_erasures, deleted } = total;
    let cases = [sealed, stale_seals, restored, late_writes, deferred_erasures, deleted];
    assert!(cases.iter().all(|count| *count >= 3), "a case has hardly occurred: {total}");
}
