//! A survivor continues the cluster alone after the majority is permanently lost.

use plenary_directory::state::MembershipStatus;

use super::*;
use crate::raft::{Answer, RecoveryError, Survivor};

/// Opens the store of a node that was just stopped.
pub(super) async fn survivor(folder: &TempDir, id: NodeId) -> Result<Survivor, RecoveryError> {
    loop {
        match Survivor::open(folder.path(), id).await {
            // The previous instance closes its store in the background.
            Err(RecoveryError::Store(StoreError::InUse { .. })) => tokio::task::yield_now().await,
            opened => return opened,
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survivor_continues_alone_and_refuses_the_lost_nodes() {
    let mut cluster = Cluster::with_three_nodes().await;
    cluster.leader().await;
    let written = cluster.node(2).propose(None, create(1)).await.expect("writes");
    let ids: Vec<NodeId> = cluster.members.iter().map(|member| member.node.id()).collect();
    let mut folders = Vec::new();
    while !cluster.members.is_empty() {
        folders.push(cluster.kill(0).await);
    }
    let (id, mesh) = (ids[2], &cluster.mesh);

    let found = survivor(&folders[2], id).await.expect("opens");
    assert_eq!(
        found.others().iter().map(|other| (other.node, other.votes)).collect::<Vec<_>>(),
        [(ids[0], true), (ids[1], true)]
    );
    assert!(found.last().index >= written.revision);
    assert!(!found.has_majority_with(&[].into()) && found.has_majority_with(&[ids[0]].into()));
    let copies = tempfile::tempdir().expect("a folder");
    let copy = copies.path().join("copy");
    found.continue_alone(&copy, Timestamp::from_millis(i64::from(u32::MAX))).await.expect("recovers");

    let alone = start(mesh, id.number(), &folders[2]).await;
    assert!(alone.read_local().is_removed(ids[0]), "from the start, before there is a leader");
    register(&alone).await;
    alone.propose(None, create(2)).await.expect("writes");
    let state = alone.read_local();
    assert!(state.meeting(meeting(1)).is_some() && state.meeting(meeting(2)).is_some());
    assert_eq!(alone.status().voters, [id]);

    // The lost nodes form a majority of their old cluster, but their commits do not reach the survivor.
    let returned = [start(mesh, ids[0].number(), &folders[0]).await, start(mesh, ids[1].number(), &folders[1]).await];
    wait_until("the others have a leader", || returned.iter().all(|node| node.status().quorum)).await;
    retry(|| returned[0].propose(None, create(3))).await;
    alone.propose(None, create(4)).await.expect("writes");
    assert!(alone.read_local().meeting(meeting(3)).is_none());
    assert_eq!(alone.standing(ids[0]), MembershipStatus::Removed);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recovery_can_be_undone_with_the_copy() {
    let mut cluster = Cluster::with_three_nodes().await;
    cluster.leader().await;
    cluster.node(0).propose(None, create(1)).await.expect("writes");
    let id = cluster.node(0).id();
    let folder = cluster.kill(0).await;

    let found = survivor(&folder, id).await.expect("opens");
    let other = found.others().remove(0);
    let rpc = cluster.mesh.connection(id);
    let answer = found.ask(&*rpc, &other, TIMEOUT).await;
    assert!(matches!(answer, Answer::Running(Some(last)) if last >= found.last()), "{answer:?}");
    let copies = tempfile::tempdir().expect("a folder");
    let copy = copies.path().join("copy");
    found.continue_alone(&copy, Timestamp::default()).await.expect("recovers");

    let options = Options {
        id,
        data_dir: copy,
        control_address: address(100),
        clock: Clock::system(),
        rpc: cluster.mesh.connection(id),
    };
    let back = RaftNode::start(options).await.expect("starts");
    cluster.mesh.join(&back);
    register(&back).await;
    assert_eq!(back.status().voters.len(), 3);
    let state = back.read_linearizable().await.expect("reads");
    assert!(state.meeting(meeting(1)).is_some());
}
