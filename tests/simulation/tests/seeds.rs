//! No seed violates an invariant, and the same seed always gives the same run.

use std::time::Duration;

use plenary_simulation::{Measurements, Scale, Settings, simulate};

use crate::runs;

#[test]
fn all_invariants_hold_for_the_fixed_seeds() {
    // The full run injects each kind of fault many times.
    let mut fed = 0;
    for seed in 0..runs(10, 100) {
        let report = simulate(Settings { seed, ..Settings::default() });
        if let Some(violation) = report.violation {
            panic!("seed {seed}: {violation}\n  replay: scripts/simulate --seed {seed} --trace");
        }
        assert!(report.counts.committed > 10, "seed {seed} committed almost nothing");
        fed += report.counts.fed;
    }
    assert!(fed > 10, "no seed has used the replication tree");
}

#[test]
fn nodes_agree_within_seconds_after_each_partition() {
    for seed in 0..runs(1, 5) {
        let report = simulate(Settings { seed, partition_rounds: Some(4), ..Settings::default() });
        if let Some(violation) = report.violation {
            panic!("seed {seed}: {violation}\n  replay: scripts/simulate --seed {seed} --partitions 4 --trace");
        }
        assert_eq!(report.counts.recoveries, 4);
        assert!(report.counts.committed > 40, "seed {seed} committed almost nothing");
    }
}

#[test]
fn calls_survive_slow_disks_slow_nodes_and_chains_of_failovers() {
    for seed in 0..runs(1, 9) {
        let report = simulate(Settings { seed, calls: true, ..Settings::default() });
        if let Some(violation) = report.violation {
            panic!("seed {seed}: {violation}\n  replay: scripts/simulate --seed {seed} --calls --trace");
        }
        assert!(report.counts.committed > 48, "seed {seed} committed almost nothing");
    }
}

#[test]
fn the_same_seed_produces_an_identical_trace() {
    let hash = |seed| simulate(Settings { seed, ..Settings::default() }).hash;
    let (seeds, mut hashes) = (runs(2, 25), Vec::new());
    for seed in 0..seeds {
        let first = hash(seed);
        assert_eq!(first, hash(seed), "two runs of seed {seed} differ: scripts/simulate --seed {seed} --trace");
        hashes.push(first);
    }
    hashes.sort();
    hashes.dedup();
    assert_eq!(hashes.len() as u64, seeds, "two seeds gave the same run");
}

#[test]
fn distant_zones_keep_their_leader_and_survive_the_loss_of_any_zone() {
    // The seed selects the zone that is lost.
    for (seed, nodes) in [(0, 3), (1, 3), (2, 3), (0, 6), (1, 6), (2, 6)].into_iter().take(runs(3, 6)) {
        let found = measure(seed, Scale { nodes, has_zones: true });
        assert_ne!(found.leader_zone, 0, "leadership leaves the most remote zone: {found}");
        assert!(found.detection < Duration::from_secs(4), "{found}");
    }
}

#[test]
fn a_large_cluster_spares_its_leader_bypasses_failed_feeders_and_suspects_no_other_node() {
    // 64 nodes have two levels of fed nodes.
    let [small, large] = [8, runs(16, 64)].map(|nodes| measure(0, Scale { nodes, has_zones: false }));
    assert!(large.detection < Duration::from_secs(1), "{large}");
    assert!(large.idle_learner.messages < 40.0, "probes slow down in an idle cluster: {large}");
    assert!(large.per_write.bytes <= 1.25 * small.per_write.bytes, "{small}\n{large}");
    assert!(large.idle_leader.bytes <= 2.0 * small.idle_leader.bytes, "{small}\n{large}");
    assert!(large.bypass.is_some_and(|time| time < Duration::from_millis(1500)), "{large}");
}

fn measure(seed: u64, scale: Scale) -> Measurements {
    let report = simulate(Settings { seed, scale: Some(scale), ..Settings::default() });
    assert!(report.violation.is_none(), "seed {seed}, {scale:?}: {:?}", report.violation);
    assert!(report.counts.committed > 10, "seed {seed} committed almost nothing");
    // The first leader, the one in a central zone, and a successor if that one fails.
    let most = if scale.has_zones { 3 } else { 2 };
    assert!(report.counts.leaders <= most, "seed {seed}: {} leaders", report.counts.leaders);
    let found = report.measurements.expect("the cluster has a leader");
    assert_eq!((found.elections, found.false_suspicions, found.failed_writes), (0, 0, 0), "seed {seed}: {found}");
    found
}
