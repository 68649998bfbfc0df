//! Large entries lead to snapshots long before their number would.

use plenary_directory::directory::ProposeError;
use plenary_directory::state::Rejection;

use super::*;
use crate::raft::config::SNAPSHOT_BYTES;

const ENTRY_BYTES: usize = 16 * 1024;

/// Writes large entries that create the same meeting. All but the first are rejected, so only the log grows.
async fn write_half_of_the_limit(node: &RaftNode) {
    let Command::CreateMeeting(plain) = create(0) else { unreachable!("it creates a meeting") };
    let large = Arc::new(NewMeeting { meta_data: "x".repeat(ENTRY_BYTES), ..NewMeeting::clone(&plain) });
    for _ in 0..usize::try_from(SNAPSHOT_BYTES).expect("small") / ENTRY_BYTES / 2 {
        let result = node.propose(None, Command::CreateMeeting(Arc::clone(&large))).await;
        assert!(matches!(result, Ok(_) | Err(ProposeError::Rejected(Rejection::AlreadyExists))), "{result:?}");
    }
}

#[tokio::test]
async fn a_few_large_entries_lead_to_a_snapshot_even_across_a_restart() {
    let mut cluster = Cluster::with_one_node().await;
    write_half_of_the_limit(cluster.node(0)).await;
    let folder = cluster.kill(0).await;
    let node = start(&cluster.mesh, 1, &folder).await;
    register(&node).await;
    let has_snapshot = || node.with_metrics(|metrics| metrics.snapshot.is_some());
    assert!(!has_snapshot());
    write_half_of_the_limit(&node).await;
    wait_until("a snapshot is written", has_snapshot).await;
    assert!(node.snapshots.log_bytes_since() < SNAPSHOT_BYTES / 2, "the count starts again");
}
