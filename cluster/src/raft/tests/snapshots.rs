//! When snapshots are written, and how the nodes of a busy cluster join and restart.

use plenary_directory::model::{Device, ParticipantId, Role, SessionId};

use super::*;
use crate::raft::compaction::SNAPSHOT_BYTES;
use crate::raft::wire::SnapshotChunk;
use crate::store::{PACKED_ABOVE, Store};

const ENTRY_BYTES: usize = 16 * 1024;

async fn write_half_of_the_limit(node: &RaftNode, first: u128) {
    let entries = usize::try_from(SNAPSHOT_BYTES).expect("small") / ENTRY_BYTES / 2;
    for number in (first..).take(entries) {
        let Command::CreateMeeting(plain) = create(number) else { unreachable!("it creates a meeting") };
        let large = NewMeeting { meta_data: "x".repeat(ENTRY_BYTES), ..NewMeeting::clone(&plain) };
        node.propose(None, Command::CreateMeeting(Arc::new(large))).await.expect("creates");
    }
}

#[tokio::test]
async fn a_few_large_entries_lead_to_a_snapshot_even_across_a_restart() {
    let mut cluster = Cluster::with_one_node().await;
    write_half_of_the_limit(cluster.node(0), 0).await;
    let folder = cluster.kill(0).await;
    let node = start(&cluster.mesh, 1, &folder).await;
    register(&node).await;
    let has_snapshot = || node.with_metrics(|metrics| metrics.snapshot.is_some());
    assert!(!has_snapshot());
    write_half_of_the_limit(&node, 1000).await;
    wait_until("a snapshot is written", has_snapshot).await;
    assert!(node.snapshots.log_bytes_since() < SNAPSHOT_BYTES / 2, "the count starts again");
}

/// Holds a meeting with one connected person for each number.
async fn hold_meetings(node: &RaftNode, numbers: std::ops::RangeInclusive<usize>) {
    let node_epoch = node.read_local().node(node.id()).expect("registered").epoch;
    for number in numbers.map(|number| number as u128) {
        let (meeting, id) = (meeting(number), uuid::Uuid::from_u128(number));
        let (participant, session) = (ParticipantId::from_uuid(id), SessionId::from_uuid(id));
        let (name, role, device) = ("Bob".to_owned(), Role::Attendee, Device::default());
        let user = (number == 1).then(|| "bob".parse().expect("printable"));
        for command in [
            create(number),
            Command::StartMeeting { meeting },
            Command::JoinMeeting { meeting, participant, user, email: None, name, role, device, waits: false },
            Command::OpenSession { meeting, participant, session, node: node.id(), node_epoch, worker: 0 },
        ] {
            node.propose(None, command).await.expect("accepted");
        }
    }
}

/// Erases the person in meeting 1.
async fn erase_bob(node: &RaftNode) {
    let (tenant, user) = ("campus".parse().expect("printable"), "bob".parse().expect("printable"));
    let erase =
        Command::ForgetPerson { tenant, user, alias: "erased".parse().expect("printable"), pseudonyms: Vec::new() };
    node.propose(None, erase).await.expect("erases");
}

#[tokio::test]
async fn an_erasure_removes_an_abandoned_transfer() {
    let cluster = Cluster::with_one_node().await;
    let Member { node, folder } = &cluster.members[0];
    hold_meetings(node, 1..=1).await;
    let vote = node.with_metrics(|metrics| metrics.vote);
    let chunk = SnapshotChunk { vote, transfer: 1, offset: 0, data: b"Bob".to_vec(), done: None };
    node.handle_chunk(NodeId::new(2), chunk).await.expect("stored");
    let part = folder.path().join("snapshots/0.tmp");
    assert!(part.exists());
    erase_bob(node).await;
    wait_until("the part is removed", || !part.exists()).await;
}

/// Stops a member and starts it again. Returns the number of sessions in sled, and in its state after the start.
async fn restart(cluster: &mut Cluster, place: usize) -> (usize, usize) {
    let (id, mut writer) = (cluster.node(place).id(), cluster.node(place).view.fault());
    let folder = cluster.kill(place).await;
    // The row writer outlives the log, and sled has no lock while the writer replaces the database.
    while writer.changed().await.is_ok() {}
    let in_rows = retry(|| async { Store::open(folder.path(), id) }).await.machine.view().state().sessions();
    let node = start(&cluster.mesh, id.number(), &folder).await;
    node.wait_recovered(TIMEOUT).await.expect("recovers");
    let sessions = node.read_local().sessions();
    cluster.members.insert(place, Member { node, folder });
    (in_rows, sessions)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_many_sessions_nodes_join_and_restart_from_packs() {
    let mut cluster = Cluster::with_one_node().await;
    let (founder, many) = (cluster.node(0), PACKED_ABOVE + 1);
    wait_until("the newest version", || founder.read_local().cluster_version() == FORMAT).await;
    hold_meetings(founder, 1..=many).await;
    founder.raft.trigger().snapshot().await.expect("runs");
    wait_until("a snapshot", || founder.with_metrics(|metrics| metrics.snapshot.is_some())).await;
    founder.raft.trigger().purge_log(u64::MAX).await.expect("runs");
    wait_until("a purge", || founder.with_metrics(|metrics| metrics.purged.is_some())).await;

    let newcomer = cluster.add_node().await;
    // A learner applies entries before its own sync, but writes rows only after it.
    let lag = || cluster.node(0).replication_lag().remove(&cluster.node(newcomer).id());
    wait_until("the newcomer's log is durable", || lag() == Some(0)).await;
    assert_eq!(restart(&mut cluster, newcomer).await, (many, many));
    assert_eq!(restart(&mut cluster, 0).await, (many, many));

    hold_meetings(cluster.node(0), many + 1..=many + 2).await;
    assert_eq!(restart(&mut cluster, 0).await, (many, many + 2), "a few entries come from the log");

    erase_bob(cluster.node(0)).await;
    let (in_sled, sessions) = restart(&mut cluster, 0).await;
    assert!(in_sled == sessions && sessions > many, "an erasure replaces the packs");

    // A new epoch ends the sessions.
    register(cluster.node(0)).await;
    hold_meetings(cluster.node(0), 0..=0).await;
    assert_eq!(restart(&mut cluster, 0).await, (1, 1), "single rows are written again");
    assert_eq!(cluster.node(0).read_local().meetings().count(), many + 3);
}
