//! Proposals and reads through every member.

use std::sync::Arc;

use plenary_directory::directory::{ProposeError, ReadError};
use plenary_directory::state::{MeetingPatch, OptionalField, Rejection};

use super::*;
use crate::raft::InitializeError;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn single_node_serves_and_initializes_only_once() {
    let cluster = Cluster::with_one_node().await;
    let founder = cluster.node(0);
    assert!(founder.is_initialized().await.expect("runs"));
    assert_eq!(founder.initialize().await, Err(InitializeError::AlreadyInitialized(NodeId::new(1))));
    assert!(!founder.must_register());
    let written = founder.propose(None, create(1)).await.expect("writes");
    assert_eq!(founder.read_local().meeting(meeting(1)).expect("there").revision, written.revision);
    assert!(founder.read_linearizable().await.expect("reads").meeting(meeting(1)).is_some());
    let status = founder.status();
    assert_eq!((status.leader, status.quorum, status.voters), (Some(NodeId::new(1)), true, vec![NodeId::new(1)]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_immediately_accepts_commands_of_the_newest_version() {
    let cluster = Cluster::with_one_node().await;
    let patch = MeetingPatch { removed: [OptionalField::EndTime].into(), ..MeetingPatch::default() };
    let update = Command::UpdateMeeting { meeting: meeting(9), patch: Arc::new(patch), expected: None };
    let refused = cluster.node(0).propose(None, update).await;
    assert_eq!(refused, Err(ProposeError::Rejected(Rejection::MeetingNotFound)), "it is applied");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_member_of_three_can_propose() {
    let cluster = Cluster::with_three_nodes().await;
    cluster.leader().await;
    for (n, member) in (1..).zip(&cluster.members) {
        let written = member.node.propose(Some(meeting(n)), create(n)).await.expect("writes");
        assert!(member.node.read_local().revision() >= written.revision, "the writer sees its own write");
        for other in &cluster.members {
            let state = other.node.read_linearizable().await.expect("reads");
            assert!(state.meeting(meeting(n)).is_some(), "{} misses meeting {n}", other.node.id());
            let state = other.node.read_at_least(written.revision).await.expect("reads");
            assert!(state.revision() >= written.revision);
        }
    }
    let states: Vec<Arc<State>> = cluster.members.iter().map(|member| member.node.read_local()).collect();
    let newest = states.iter().map(|state| state.revision()).max().expect("three");
    for member in &cluster.members {
        let state = member.node.read_at_least(newest).await.expect("reads");
        assert_eq!(state.check(), Ok(()));
        assert_eq!(state.nodes().filter(|node| node.status == NodeStatus::Up).count(), 3);
        assert_eq!(member.node.epoch(), state.node(member.node.id()).expect("registered").epoch);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_member_returns_rejections() {
    let cluster = Cluster::with_three_nodes().await;
    cluster.leader().await;
    for member in &cluster.members {
        let end = Command::EndMeeting { meeting: meeting(9) };
        assert_eq!(member.node.propose(None, end).await, Err(ProposeError::Rejected(Rejection::MeetingNotFound)));
        let patch = MeetingPatch { description: Some("x".repeat(40_000)), ..MeetingPatch::default() };
        let update = Command::UpdateMeeting { meeting: meeting(9), patch: Arc::new(patch), expected: None };
        assert_eq!(member.node.propose(None, update).await, Err(ProposeError::Rejected(Rejection::TooLarge)));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn proposal_with_lost_responses_is_applied_once() {
    let cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let follower = cluster.node((leader + 1) % 3);
    cluster.mesh.lose_responses(2);
    let written = follower.propose(None, create(1)).await.expect("writes in the end");
    assert_eq!(written.applied, Applied::Done, "a second application would have said that the id is taken");
    let state = cluster.node(leader).read_linearizable().await.expect("reads");
    assert_eq!(state.meeting(meeting(1)).expect("there").revision, written.revision, "when it took effect");
    assert_eq!(cluster.mesh.responses_to_lose(), 0, "it was sent more than once");
    assert_eq!(state.revision(), written.revision, "the retries have added no entry");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stopped_member_is_unavailable_and_does_not_flood_the_leader() {
    let cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let stopped = cluster.node((leader + 1) % 3);
    stopped.raft.shutdown().await.expect("stops");
    let before = cluster.node(leader).status().last_log;
    let answer = stopped.propose(Some(meeting(1)), create(1)).await;
    assert!(matches!(answer, Err(ProposeError::Unavailable { .. })), "{answer:?}");
    let entries = cluster.node(leader).status().last_log - before;
    assert!(entries < 20, "one proposal became {entries} entries");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn isolated_leader_is_unavailable_and_catches_up_later() {
    let cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let alone = cluster.node(leader);
    cluster.mesh.isolate(alone.id());
    assert!(matches!(alone.propose(None, create(1)).await, Err(ProposeError::Unavailable { .. })));
    assert!(matches!(alone.read_linearizable().await, Err(ReadError::Unavailable { .. })));
    wait_until("the cut off leader notices", || !alone.status().quorum).await;
    let other = cluster.node((leader + 1) % 3);
    retry(|| other.propose(None, create(2))).await;

    cluster.mesh.heal();
    let newest = other.read_local().revision();
    let state = retry(|| alone.read_at_least(newest)).await;
    assert!(state.meeting(meeting(2)).is_some());
    cluster.leader().await;
    retry(|| alone.propose(None, create(3))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_with_a_different_state_stops() {
    let cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let victim = (leader + 1) % 3;
    let settled = cluster.node(leader).read_linearizable().await.expect("reads").revision();
    cluster.node(victim).read_at_least(settled).await.expect("reads");
    cluster.node(victim).view.corrupt(7);
    for n in 1..=1000_u128 {
        cluster.node(leader).propose(None, create(n)).await.expect("writes");
    }
    let reason = tokio::time::timeout(TIMEOUT, cluster.node(victim).stopped()).await.expect("it stops");
    assert!(reason.contains("its state at log index 1000"), "{reason}");
    for place in [leader, (leader + 2) % 3] {
        let node = cluster.node(place);
        assert!(node.fingerprint(1000).is_some(), "a fingerprint was taken");
        assert!(node.stop_reason.borrow().is_none(), "the majority goes on");
    }
}
