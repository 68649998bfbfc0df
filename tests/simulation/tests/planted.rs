//! Shows that the invariants detect bugs.

use std::fmt::Write;

use plenary_cluster::simulation::Bug;
use plenary_simulation::planted::hunt;

/// The number of seeds within which each bug must be caught.
const BUDGET: u64 = 200;

/// Seeds that are tried first, for bugs that need a rare order of events and would otherwise take most of a minute to
/// find. If a change to the cluster invalidates a seed, the search finds another, and the test prints it.
const FIRST_SEEDS: &[(Bug, u64)] =
    &[(Bug::CapOutsideApply, 68), (Bug::OutboxTrimmedInSilence, 166), (Bug::UnknownReportedRefused, 180)];

#[test]
fn every_planted_bug_is_detected() {
    // Suppress the backtraces of simulated nodes, which would bury the results table.
    std::panic::set_hook(Box::new(|_| {}));
    let mut table = String::new();
    let mut missed = Vec::new();
    for bug in Bug::ALL {
        let first = FIRST_SEEDS.iter().filter(|(known, _)| known == bug).map(|(_, seed)| *seed);
        let result = hunt(*bug, first.chain(0..BUDGET));
        if result.caught.is_none() {
            missed.push(bug.name());
        }
        writeln!(table, "{result}").expect("writing to a string can't fail");
    }
    drop(std::panic::take_hook());
    assert!(Bug::ALL.len() >= 20, "there must be at least 20 bugs");
    assert!(missed.is_empty(), "not caught: {missed:?}\n{table}");
    std::io::Write::write_all(&mut std::io::stdout(), table.as_bytes()).expect("can't write to the standard output");
}
