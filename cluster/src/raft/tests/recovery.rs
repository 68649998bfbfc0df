//! Members that fail, restart and join late.

use std::collections::BTreeSet;

use futures_util::stream::{self, StreamExt};
use openraft::ChangeMembers;
use openraft::vote::RaftLeaderId;
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{Device, ParticipantId, ParticipantStatus, Role, SessionId};
use plenary_directory::state::{MembershipStatus, Rejection};
use tokio::task::JoinSet;

use super::*;
use crate::raft::compaction::{ENTRIES_KEPT, SNAPSHOT_ENTRIES};
use crate::raft::wire::{Kind, VoteRequest, encode_request};
use crate::types::Vote;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_failure_interrupts_writes_for_less_than_two_seconds() {
    let mut cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    cluster.node(leader).propose(None, create(1)).await.expect("writes");
    let id = cluster.node(leader).id();
    let died = Instant::now();
    let folder = cluster.kill(leader).await;
    let survivor = cluster.node(0);
    retry(|| survivor.propose(None, create(2))).await;
    let gap = died.elapsed();
    let is_idle = std::env::var_os("TIMES").is_some_and(|times| times == "held");
    assert!(!is_idle || gap < Duration::from_secs(2), "a new write {gap:?} after the leader died");

    let down = || survivor.read_local().node(id).is_some_and(|node| node.status == NodeStatus::Down);
    wait_until("the dead node is declared down", down).await;
    let back = start(&cluster.mesh, id.number(), &folder).await;
    assert!(back.must_register());
    let epoch = register(&back).await;
    let state = back.read_linearizable().await.expect("reads");
    assert_eq!(state.node(id).map(|node| (node.epoch, node.status)), Some((epoch, NodeStatus::Up)));
    assert!(state.meeting(meeting(1)).is_some() && state.meeting(meeting(2)).is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_node_gets_time_to_respond() {
    let mut cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let victim = (leader + 1) % 3;
    let id = cluster.node(victim).id();
    let watcher = Arc::clone(cluster.node(leader));
    let status = || watcher.read_local().node(id).map(|node| node.status);
    let folder = cluster.kill(victim).await;
    wait_until("it is declared down", || status() == Some(NodeStatus::Down)).await;

    // The node can send but can't be reached, so the leader sees it as silent in its new epoch.
    cluster.mesh.make_unreachable(id);
    let back = start(&cluster.mesh, id.number(), &folder).await;
    let mut speaking = JoinSet::new();
    // Measure from the last time it was seen down, so that a late check can't shorten the result.
    let mut up = Instant::now();
    speaking.spawn(async move { register(&back).await });
    wait_until("it is up again", || {
        let (checked_at, is_up) = (Instant::now(), status() == Some(NodeStatus::Up));
        if !is_up {
            up = checked_at;
        }
        is_up
    })
    .await;
    wait_until("it is declared down again", || status() == Some(NodeStatus::Down)).await;
    assert!(up.elapsed() > Duration::from_millis(500), "down again after {:?}", up.elapsed());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn participants_of_a_failed_node_are_reconnecting() {
    let mut cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let victim = (leader + 1) % 3;
    let (node, node_epoch) = (cluster.node(victim).id(), cluster.node(victim).epoch());
    let participant = ParticipantId::from_uuid(uuid::Uuid::from_u128(5));
    let session = SessionId::from_uuid(uuid::Uuid::from_u128(6));
    let id = meeting(1);
    let join = Command::JoinMeeting {
        meeting: id,
        participant,
        user: None,
        email: None,
        name: "Bob".to_owned(),
        role: Role::Attendee,
        device: Device::default(),
        waits: false,
    };
    let open = Command::OpenSession { meeting: id, participant, session, node, node_epoch, worker: 0 };
    for command in [create(1), Command::StartMeeting { meeting: id }, join, open] {
        cluster.node(victim).propose(Some(id), command).await.expect("writes");
    }
    cluster.kill(victim).await;
    let survivor = cluster.node(0);
    let status = || survivor.read_local().participant(id, participant).map(|one| one.status);
    wait_until("Bob is reconnecting", || status() == Some(ParticipantStatus::Reconnecting)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn meetings_survive_a_restart_of_all_nodes() {
    let mut cluster = Cluster::with_three_nodes().await;
    cluster.leader().await;
    for n in 1..=20 {
        cluster.node(usize::try_from(n % 3).expect("small")).propose(None, create(n)).await.expect("writes");
    }
    let ids: Vec<u64> = cluster.members.iter().map(|member| member.node.id().number()).collect();
    let mut folders = Vec::new();
    while !cluster.members.is_empty() {
        folders.push(cluster.kill(0).await);
    }
    for (id, folder) in ids.into_iter().zip(folders) {
        let node = start(&cluster.mesh, id, &folder).await;
        cluster.members.push(Member { node, folder });
    }
    for member in &cluster.members {
        member.node.wait_recovered(TIMEOUT).await.expect("recovers");
        let state = retry(|| member.node.read_linearizable()).await;
        assert_eq!(state.meetings().count(), 20);
        assert_eq!(state.check(), Ok(()));
        assert!(member.node.must_register(), "a new process is a new epoch");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_member_gets_purged_entries_as_a_snapshot() {
    let mut cluster = Cluster::with_one_node().await;
    for n in 1..=50 {
        cluster.node(0).propose(None, create(n)).await.expect("writes");
    }
    let founder = Arc::clone(cluster.node(0));
    let last = founder.status().applied;
    founder.raft.trigger().snapshot().await.expect("runs");
    wait_until("a snapshot", || founder.with_metrics(|metrics| metrics.snapshot.is_some())).await;
    founder.raft.trigger().purge_log(last).await.expect("runs");
    wait_until("the log is purged", || founder.with_metrics(|metrics| metrics.purged.is_some())).await;

    let place = cluster.add_node().await;
    let newcomer = cluster.node(place);
    let state = newcomer.read_linearizable().await.expect("reads");
    assert_eq!(state.meetings().count(), 50);
    assert_eq!(*state, *founder.read_at_least(state.revision()).await.expect("reads"));
    assert!(newcomer.with_metrics(|metrics| metrics.snapshot.is_some()), "it came as a snapshot");

    let id = newcomer.id().number();
    let folder = cluster.kill(place).await;
    let again = start(&cluster.mesh, id, &folder).await;
    assert_eq!(again.read_local().meetings().count(), 50, "and it is on its disk");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshots_are_written_and_the_log_is_purged() {
    let cluster = Cluster::with_one_node().await;
    let node = cluster.node(0);
    // Rejected proposals fill the log without enlarging the state.
    let refused = || node.propose(None, Command::DeleteMeeting { meeting: meeting(1) });
    let mut all = stream::iter(0..SNAPSHOT_ENTRIES + ENTRIES_KEPT).map(|_| refused()).buffer_unordered(256);
    while let Some(answer) = all.next().await {
        assert!(matches!(answer, Err(ProposeError::Rejected(Rejection::MeetingNotFound))), "{answer:?}");
    }
    wait_until("the log is purged", || node.with_metrics(|metrics| metrics.purged.is_some())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn voter_keeps_its_lease_only_while_the_leader_responds() {
    let cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let (voter, other) = (cluster.node((leader + 1) % 3), cluster.node((leader + 2) % 3));
    let ask = async || {
        let vote = voter.with_metrics(|metrics| metrics.vote);
        let later = Vote::new(vote.leader_id.term() + 1, other.id());
        let last_log_id = voter.with_metrics(|metrics| metrics.last_applied);
        let request = VoteRequest { vote: later, last_log_id, is_transfer: false };
        voter.handle(other.id(), encode_request(Kind::PreVote, &request).expect("encodes")).await
    };
    let has_released = |node: &RaftNode| matches!(*node.released_lease.lock(), Some((_, true)));

    cluster.mesh.isolate(voter.id());
    wait_until("the lease on the leader is released", || has_released(voter)).await;
    ask().await.expect("it would consider another");
    cluster.mesh.heal();
    wait_until("the leader responds again", || !has_released(voter)).await;
    assert_eq!(ask().await.expect_err("it has a leader"), "this voter's lease on the leader has not ended");

    cluster.mesh.isolate(cluster.node(leader).id());
    let follows = || voter.status().leader.filter(|now| *now != cluster.node(leader).id());
    wait_until("the two others agree on another leader", || follows().is_some()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_can_be_transferred() {
    let cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let next = cluster.node((leader + 1) % 3);
    cluster.node(leader).transfer_leadership(Some(next.id())).await.expect("handed over");
    wait_until("the other one leads", || next.status().leader == Some(next.id())).await;
    next.propose(None, create(1)).await.expect("writes");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn interrupted_membership_change_is_completed() {
    let mut cluster = Cluster::with_one_node().await;
    let place = cluster.add_node().await;
    let (founder, second) = (Arc::clone(cluster.node(0)), cluster.node(place).id());
    let joint = |node: &RaftNode| node.with_metrics(|metrics| metrics.membership_config.get_joint_config().len() == 2);

    // With two members, maintenance adds no second voter, so only this test changes the membership. Adding a voter
    // would need no joint step.
    cluster.mesh.isolate(second);
    let mut caller = JoinSet::new();
    let raft = founder.raft.clone();
    caller.spawn(async move {
        raft.change_membership(ChangeMembers::ReplaceAllVoters(BTreeSet::from([second])), true).await
    });
    wait_until("the change has begun", || joint(&founder)).await;
    caller.shutdown().await;
    cluster.mesh.heal();

    let ended = || {
        cluster.node(place).with_metrics(|metrics| {
            let committed = metrics.committed_membership_config.membership();
            committed.get_joint_config().len() == 1 && committed.voter_ids().eq([second])
        })
    };
    wait_until("the new voter and no joint membership", ended).await;
    retry(|| cluster.node(place).propose(None, create(1))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_needed_for_the_quorum_is_not_removed() {
    let mut cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let (lead, dead, other) = {
        let id = |offset: usize| cluster.node((leader + offset) % 3).id();
        (id(0), id(1), id(2))
    };
    cluster.kill((leader + 1) % 3).await;
    let at = |cluster: &Cluster, id| {
        let member = cluster.members.iter().find(|member| member.node.id() == id).expect("it lives");
        Arc::clone(&member.node)
    };
    let (leader, follower) = (at(&cluster, lead), at(&cluster, other));
    let down = || leader.read_local().node(dead).is_some_and(|node| node.status == NodeStatus::Down);
    wait_until("the dead one is declared down", down).await;
    for leaving in [lead, other] {
        let remove = Command::RemoveNode { node: leaving, while_up: true };
        let refused = follower.propose(None, remove).await;
        assert_eq!(refused, Err(ProposeError::Rejected(Rejection::QuorumNeedsNode)), "node {leaving}");
    }
    let remove = Command::RemoveNode { node: dead, while_up: false };
    follower.propose(None, remove).await.expect("the dead one can go");
    leader.propose(None, create(1)).await.expect("writes go on");
    assert_eq!(
        leader.standing(NodeId::new(u64::MAX)),
        MembershipStatus::NeverAdmitted,
        "a leader knows every id there is"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn last_remaining_voter_has_a_quorum() {
    let cluster = Cluster::with_three_nodes().await;
    let leader = cluster.leader().await;
    let last = cluster.node(leader);
    let members = || last.with_metrics(|metrics| metrics.membership_config.membership().nodes().count());
    for (left, offset) in [(2, 1), (1, 2)] {
        let remove = Command::RemoveNode { node: cluster.node((leader + offset) % 3).id(), while_up: true };
        retry(|| last.propose(None, remove.clone())).await;
        wait_until("it is out of the membership", || members() == left).await;
    }
    let silence = || last.with_metrics(|metrics| metrics.last_quorum_acked.as_deref().map(openraft::Instant::elapsed));
    wait_until("no other member has acknowledged for two seconds", || {
        silence().is_none_or(|silence| silence > Duration::from_secs(2))
    })
    .await;
    assert!(last.status().quorum, "it is the only voter");
    assert_eq!(last.status().leader, Some(last.id()));
}
