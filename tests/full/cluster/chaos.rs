//! A short version of `scripts/chaos`: real nodes under faults, and a check of what their clients observed. Needs root.

use std::time::Duration;

use anyhow::Result;
use plenary_tests::chaos::{Limits, on_client_host, run_under_faults};
use plenary_tests::faults::Kind;
use plenary_tests::{say, setting};

#[test]
fn a_cluster_under_faults_stays_consistent() -> Result<()> {
    let limits = Limits {
        faults: setting("CHAOS_FAULTS", 20) as usize,
        time: Duration::MAX,
        seed: setting("CHAOS_SEED", 3).into(),
        // Skip full disks, after which a store may need manual repair. `scripts/chaos` does include them.
        kinds: Kind::ALL.into_iter().filter(|kind| *kind != Kind::DiskFull).collect(),
    };
    let report = on_client_host("share", 3, async |lan| run_under_faults(lan, 3, &limits).await)?;
    say(&report);
    say(report.json());
    assert_eq!(report.failures(), Vec::<String>::new());
    Ok(())
}
