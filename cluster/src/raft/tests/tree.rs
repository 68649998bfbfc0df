//! Clusters with more nodes than openraft's membership holds.

use futures_util::future::{FutureExt, join_all};
use openraft::raft::VoteRequest;
use plenary_directory::model::{Device, ParticipantId, Role};

use super::lost_majority::survivor;
use super::*;
use crate::raft::NodeLoad;
use crate::types::Vote;

/// The index of the first node that is fed.
const FED: usize = 7;

/// Grows a cluster to five voters, two spare members and one more node.
async fn grow(mut cluster: Cluster) -> Cluster {
    for _ in 0..FED {
        cluster.add_node().await;
    }
    let voters = || cluster.node(FED).membership().membership().get_joint_config().clone();
    wait_until("five voters", || matches!(&voters()[..], [only] if only.len() == 5)).await;
    cluster
}

async fn with_fed_node() -> Cluster {
    let cluster = grow(Cluster::with_one_node().await).await;
    wait_until("the last node is fed", || cluster.node(FED).feeder().is_some()).await;
    cluster
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_tree_begins_with_cluster_version_4() {
    let (mesh, folder) = (Mesh::default(), tempfile::tempdir().expect("a folder"));
    let node = start(&mesh, 1, &folder).await;
    node.initialize().await.expect("founds");
    register_with_format(&node, 3).await;
    let cluster = grow(Cluster { mesh, members: vec![Member { node, folder }] }).await;
    let members = || cluster.node(FED).membership().nodes().count();
    assert_eq!((members(), cluster.node(FED).feeder()), (8, None));

    register(cluster.node(0)).await;
    wait_until("one node has left the membership", || members() == 7).await;
    for (number, member) in (1..).zip(&cluster.members) {
        retry(|| member.node.propose(None, create(number))).await;
        assert_eq!(member.node.status_with_learners().learners.len(), 3);
    }
    let fed = || cluster.members.iter().filter_map(|member| member.node.feeder()).count();
    wait_until("that node has a feeder", || fed() == 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leader_learns_the_progress_clock_and_load_of_a_fed_node() {
    let cluster = with_fed_node().await;
    let (leader, fed) = (cluster.node(cluster.leader().await), cluster.node(FED));
    wait_until("it keeps up", || leader.replication_lag().get(&fed.id()) == Some(&0)).await;
    cluster.mesh.set_clock_error(fed.id(), 3_600_000);
    let is_named = || [leader, fed].iter().all(|node| node.wrong_clocks().keys().eq([&fed.id()]));
    wait_until("its clock is named", is_named).await;

    let load = NodeLoad { used: 5, per_session: 1 };
    let knows_all = |member: &Member| {
        let loads = member.node.exchanged_loads().now_or_never().unwrap_or_default();
        loads.iter().map(|(_, load)| *load).eq([load; FED])
    };
    retry(|| async {
        join_all(cluster.members.iter().map(|member| member.node.exchange_loads(load))).await;
        cluster.members.iter().all(knows_all).then_some(()).ok_or("loads are missing")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_fed_node_notices_a_partition_and_gets_an_erasure_by_snapshot() {
    let cluster = with_fed_node().await;
    let (first, fed) = (cluster.node(0), cluster.node(FED));
    retry(|| fed.propose(None, create(1))).await;
    let join = Command::JoinMeeting {
        meeting: meeting(1),
        participant: ParticipantId::from_uuid(uuid::Uuid::nil()),
        user: "ada".parse().ok(),
        email: None,
        name: "Ada".to_owned(),
        role: Role::Host,
        device: Device::default(),
        waits: false,
    };
    let joined = retry(|| fed.propose(None, join.clone())).await.revision;
    cluster.mesh.isolate(fed.id());
    wait_until("it knows that it is cut off", || !fed.status().quorum).await;

    let [user, alias] = ["ada", "erased"].map(|id| id.parse().expect("printable"));
    let erase = Command::ForgetPerson { tenant: "campus".parse().expect("printable"), user, alias, pseudonyms: vec![] };
    retry(|| first.propose(None, erase.clone())).await;
    let erased = first.read_local().forgot_at();
    assert!(erased > joined);
    let has_purged =
        |one: &Member| one.node.with_metrics(|metrics| metrics.purged.is_some_and(|id| id.index() >= erased));
    wait_until("the members have purged their logs", || cluster.members[..FED].iter().all(has_purged)).await;

    cluster.mesh.heal();
    wait_until("it has caught up", || has_purged(&cluster.members[FED]) && fed.status().quorum).await;
    assert_eq!(fed.read_local().meeting(meeting(1)).map(|one| one.creator.as_str()), Some("erased"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_fed_node_becomes_a_voter_when_the_spares_are_used_up() {
    let cluster = with_fed_node().await;
    let (leader, fed) = (cluster.node(cluster.leader().await), cluster.node(FED));
    for node in leader.voters().into_iter().filter(|id| *id != leader.id()).take(3) {
        retry(|| leader.propose(None, Command::DrainNode { node, time_ms: 60_000, rate: 1 })).await;
    }
    wait_until("it votes", || fed.voters().contains(&fed.id()) && fed.feeder().is_none()).await;
    wait_until("a former voter is fed", || cluster.members[..FED].iter().any(|one| one.node.feeder().is_some())).await;
    retry(|| leader.transfer_leadership(Some(fed.id()))).await;
    for (number, member) in (1..).zip(&cluster.members) {
        retry(|| member.node.propose(None, create(number))).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_fed_node_with_a_vote_from_a_failed_election_follows_again() {
    let cluster = with_fed_node().await;
    let fed = cluster.node(FED);
    let vote = Vote::new(fed.status().term + 5, cluster.node(1).id());
    retry(|| async {
        let (last_log_id, leadership_transfer_from) =
            fed.with_metrics(|metrics| (metrics.last_applied, Some(metrics.vote)));
        let response = fed.raft.vote(VoteRequest { vote, last_log_id, leadership_transfer_from }).await;
        response.expect("runs").vote_granted.then_some(()).ok_or("refused")
    })
    .await;
    let written = retry(|| cluster.node(0).propose(None, create(1))).await;
    retry(|| fed.read_at_least(written.revision)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_fed_node_with_a_different_state_stops() {
    let cluster = with_fed_node().await;
    retry(|| cluster.node(FED).read_linearizable()).await;
    cluster.node(FED).view.corrupt(u128::MAX);
    // A rejected command takes a log entry too, and is cheap to apply.
    let write = || cluster.node(0).propose(None, Command::DeleteMeeting { meeting: meeting(1) });
    while cluster.node(0).read_local().revision() < 1000 {
        join_all((0..50).map(|_| write())).await;
    }
    let reason = tokio::time::timeout(TIMEOUT, cluster.node(FED).stopped()).await.expect("it stops");
    assert!(reason.contains("its state at log index 1000"), "{reason}");
    assert!(cluster.members[..FED].iter().all(|member| member.node.stop_reason.borrow().is_none()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_is_recovered_from_a_fed_node() {
    let mut cluster = with_fed_node().await;
    let id = cluster.node(FED).id();
    retry(|| cluster.node(FED).propose(None, create(1))).await;
    let folder = cluster.kill(FED).await;
    while !cluster.members.is_empty() {
        cluster.kill(0).await;
    }
    let found = survivor(&folder, id).await.expect("opens");
    assert_eq!(found.others().len(), FED);
    let copies = tempfile::tempdir().expect("a folder");
    found.continue_alone(&copies.path().join("copy"), Clock::system().now()).await.expect("recovers");

    let alone = start(&cluster.mesh, id.number(), &folder).await;
    register(&alone).await;
    assert!(alone.read_local().meeting(meeting(1)).is_some());
    assert_eq!((alone.status().voters, alone.status_with_learners().learners), (vec![id], vec![]));
}
