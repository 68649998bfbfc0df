//! Commands on which `apply` panics: on all nodes, on one, or on those of one release.

use futures_util::future::join_all;
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{Device, ParticipantId, Role};
use plenary_directory::state::{Proposal, ProposalId, Rejection};

use super::*;
use crate::raft::timers::PAUSE;
use crate::raft::wire::ProposeReply;
use crate::raft::{read_state, write_state};

const PANICKED: ProposeError = ProposeError::Rejected(Rejection::Panicked);

fn plant(node: &RaftNode, kind: Option<&str>) {
    *node.view.trials.planted_panic.lock() = kind.map(str::to_owned);
}

fn plant_everywhere(cluster: &Cluster, kind: Option<&str>) {
    cluster.members.iter().for_each(|member| plant(&member.node, kind));
}

fn delete(n: u128) -> Command {
    Command::DeleteMeeting { meeting: meeting(n) }
}

fn panics(state: &State) -> Vec<(&str, u64)> {
    state.panics().map(|(kind, panics)| (kind, panics.count)).collect()
}

/// Waits until the nodes are at the same entry, and returns their state, which must be the same.
async fn agreed_state<'n>(nodes: impl Iterator<Item = &'n Arc<RaftNode>> + Clone) -> Arc<State> {
    let states = retry(|| async {
        let mut states = Vec::new();
        for node in nodes.clone() {
            states.push(node.read_linearizable().await.map_err(drop)?);
        }
        if states.iter().all(|state| state.revision() == states[0].revision()) { Ok(states) } else { Err(()) }
    })
    .await;
    for state in &states {
        assert_eq!((state.digest().expect("encodes"), state.check()), (states[0].digest().expect("encodes"), Ok(())));
    }
    Arc::clone(&states[0])
}

fn nodes(cluster: &Cluster) -> impl Iterator<Item = &Arc<RaftNode>> + Clone {
    cluster.members.iter().map(|member| &member.node)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_that_panics_is_rejected_and_its_neighbours_are_applied() {
    let cluster = Cluster::with_three_nodes().await;
    plant_everywhere(&cluster, Some("DeleteMeeting"));
    for (first, node) in (0..).step_by(100).zip(nodes(&cluster)) {
        retry(|| node.propose(None, create(first))).await;
        let commands = (first + 1..first + 20).map(|n| if n % 5 == 0 { delete(first) } else { create(n) });
        let results = join_all(commands.map(|command| node.propose(None, command))).await;
        for (n, result) in (1..).zip(results) {
            assert_eq!(result.err(), (n % 5 == 0).then_some(PANICKED), "command {n} on node {}", node.id());
        }
    }
    let state = agreed_state(nodes(&cluster)).await;
    assert_eq!(panics(&state), [("DeleteMeeting", 9)]);
    assert!(
        (0..300).filter(|n| n % 100 < 20 && (n % 100 == 0 || n % 5 != 0)).all(|n| state.meeting(meeting(n)).is_some())
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_without_the_bug_never_apply_a_rejected_command() {
    let mut cluster = Cluster::with_three_nodes().await;
    plant_everywhere(&cluster, Some("DeleteMeeting"));
    let absent = (cluster.leader().await + 1) % 3;
    let absent_id = cluster.node(absent).id().number();
    let absent_folder = cluster.kill(absent).await;
    let node = cluster.node(cluster.leader().await);
    retry(|| node.propose(None, create(1))).await;
    let id = ProposalId { proposer: node.id(), epoch: node.epoch(), sequence: node.next_sequence() };
    let proposal = Proposal { id, time: Timestamp::default(), command: delete(1), author: None };
    let rejection = node.write(proposal.clone(), node.deadline()).await;
    assert!(matches!(rejection, ProposeReply::Written { applied: Applied::Rejected(Rejection::Panicked), .. }));

    // The one that was down catches up, and the others lose their rows and replay their logs.
    let mut stopped = vec![(absent_id, absent_folder)];
    while !cluster.members.is_empty() {
        stopped.push((cluster.node(0).id().number(), cluster.kill(0).await));
    }
    for (id, folder) in stopped {
        let copy = tempfile::tempdir().expect("a folder");
        let store = copy.path().join("store");
        crate::store::copy_log(folder.path(), &store).expect("copies");
        for file in std::fs::read_dir(&store).expect("lists").map(|file| file.expect("lists")) {
            std::fs::rename(file.path(), copy.path().join(file.file_name())).expect("moves");
        }
        cluster.members.push(Member { node: start(&cluster.mesh, id, &copy).await, folder: copy });
    }
    let state = agreed_state(nodes(&cluster)).await;
    assert!(state.meeting(meeting(1)).is_some());
    assert_eq!(panics(&state), [("DeleteMeeting", 1)]);
    let leader = cluster.node(cluster.leader().await);
    assert_eq!(leader.write(proposal, leader.deadline()).await, rejection, "a retry gets the same answer");

    let mut backup = Vec::new();
    write_state(&state, &mut backup).expect("writes");
    assert_eq!(read_state(&backup[..]).expect("reads").digest().expect("encodes"), state.digest().expect("encodes"));
    retry(|| leader.propose(None, delete(1))).await;
    assert!(leader.read_local().meeting(meeting(1)).is_none(), "a new request works");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_single_node_survives_a_panic_at_every_entry() {
    let cluster = Cluster::with_one_node().await;
    let node = cluster.node(0);
    node.propose(None, delete(1)).await.expect_err("there is no meeting");
    wait_until("the version is raised", || node.read_local().cluster_version() == FORMAT).await;
    plant(node, Some("*"));
    assert_eq!(node.propose(None, create(1)).await, Err(PANICKED));
    let state = node.read_linearizable().await.expect("reads");
    assert_eq!((state.records(), state.check(), panics(&state)), (0, Ok(()), vec![("CreateMeeting", 1)]));
    plant(node, None);
    node.propose(None, create(1)).await.expect("writes");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_panics_alone_stops_and_the_others_apply_the_command() {
    for leads in [true, false] {
        let mut cluster = Cluster::with_three_nodes().await;
        retry(|| cluster.node(0).propose(None, create(1))).await;
        let faulty = (cluster.leader().await + usize::from(!leads)) % 3;
        plant(cluster.node(faulty), Some("StartMeeting"));
        let (stopping, proposer) = (Arc::clone(cluster.node(faulty)), Arc::clone(cluster.node((faulty + 1) % 3)));
        let stop = async {
            let reason = tokio::time::timeout(TIMEOUT, stopping.stopped()).await.expect("it stops");
            cluster.kill(faulty).await;
            reason
        };
        let start = retry(|| proposer.propose(None, Command::StartMeeting { meeting: meeting(1) }));
        let (reason, _) = tokio::join!(stop, start);
        assert!(reason.contains("panics on") && reason.contains("StartMeeting"), "{reason}");
        let state = agreed_state(nodes(&cluster)).await;
        assert!(panics(&state).is_empty() && state.room(RoomId::from_uuid(uuid::Uuid::from_u128(1))).is_some());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_with_the_fix_does_not_stop_the_nodes_without_it() {
    let cluster = Cluster::with_three_nodes().await;
    retry(|| cluster.node(0).propose(None, create(1))).await;
    plant_everywhere(&cluster, Some("DeleteMeeting"));
    let first = cluster.leader().await;
    for place in (first..first + 3).map(|place| place % 3) {
        let node = cluster.node(place);
        assert_eq!(node.propose(None, delete(1)).await, Err(PANICKED));
        plant(node, None);
        let addresses = node.read_local().node(node.id()).expect("registered").addresses.clone();
        let (zone, version) = (String::new(), "fixed".to_owned());
        node.register(Registration { addresses, workers: 1, zone, version, format: FORMAT }).await.expect("registers");
    }
    cluster.node(0).propose(None, delete(1)).await.expect("all have the fix");
    assert_eq!(panics(&*agreed_state(nodes(&cluster)).await), [("DeleteMeeting", 3)]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn before_cluster_version_7_a_panic_leaves_no_entry() {
    let (mesh, folder) = (Mesh::default(), tempfile::tempdir().expect("a folder"));
    let node = start(&mesh, 1, &folder).await;
    node.initialize().await.expect("founds");
    register_with_format(&node, 6).await;
    wait_until("the version is raised", || node.read_local().cluster_version() == 6).await;
    plant(&node, Some("CreateMeeting"));
    let before = node.read_local().revision();
    assert_eq!(node.propose(None, create(1)).await, Err(ProposeError::Rejected(Rejection::NotSupportedYet)));
    assert_eq!(node.read_linearizable().await.expect("reads").revision(), before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_timer_that_panics_pauses_and_runs_once_it_works() {
    let cluster = Cluster::with_one_node().await;
    let (node, meeting) = (cluster.node(0), meeting(1));
    wait_until("the version is raised", || node.read_local().cluster_version() == FORMAT).await;
    let (participant, name) = (ParticipantId::from_uuid(uuid::Uuid::from_u128(1)), "Bob".to_owned());
    let (user, email, role, device) = (None, None, Role::Attendee, Device::default());
    let join = Command::JoinMeeting { meeting, participant, user, email, name, role, device, waits: false };
    for command in [create(1), Command::StartMeeting { meeting }, join] {
        node.propose(None, command).await.expect("writes");
    }
    plant(node, Some("UndoJoins"));
    let (joined, since) = (node.read_local().participant(meeting, participant).cloned(), Instant::now());
    cluster.mesh.set_clock_error(node.id(), 3_600_000);
    wait_until("it panics", || !panics(&node.read_local()).is_empty()).await;
    node.propose(None, create(2)).await.expect("writes");
    plant(node, None);
    wait_until("the join is undone", || node.read_local().participant(meeting, participant).cloned() != joined).await;
    assert!(since.elapsed() >= PAUSE);
}
