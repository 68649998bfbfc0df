//! Scenarios with a fixed course, under the invariants of every simulation.

use plenary_directory::model::{Device, MeetingId, ParticipantId, Role, RoomId, SessionId, Timestamp};
use plenary_directory::state::{BATCH_MAX, Command, NewMeeting, State};
use uuid::Uuid;

use super::*;

fn meeting(n: u128) -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u128(n))
}

/// The commands that start meeting `n`, with 50 sessions on a node.
fn call(n: u128, node: NodeId, node_epoch: u64) -> Vec<Command> {
    let (meeting, room) = (meeting(n), RoomId::from_uuid(Uuid::from_u128(n)));
    let new = NewMeeting::new(meeting, room, "campus".parse().unwrap(), "ada".parse().unwrap(), "Class");
    let join = |id| {
        let (participant, session) = (ParticipantId::from_uuid(id), SessionId::from_uuid(id));
        let (name, role, device) = ("Bob".to_owned(), Role::Attendee, Device::default());
        [
            Command::JoinMeeting { meeting, participant, user: None, email: None, name, role, device, waits: false },
            Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 },
        ]
    };
    let joins: Vec<_> = (50 * n..50 * (n + 1)).map(Uuid::from_u128).flat_map(join).map(|one| (one, None)).collect();
    let batches = joins.chunks(BATCH_MAX).map(|chunk| Command::Batch(chunk.iter().cloned().collect()));
    [Command::CreateMeeting(Arc::new(new)), Command::StartMeeting { meeting }].into_iter().chain(batches).collect()
}

impl Simulation {
    fn with_nodes(nodes: usize) -> Self {
        let mut simulation =
            Self::new(Settings { scale: Some(Scale { nodes, has_zones: false }), ..Settings::default() });
        simulation.start_cluster();
        simulation.wait_for_tree();
        simulation.drive(simulation.handle.now() + Duration::from_secs(2), |_| false);
        simulation
    }

    /// Runs until a node's state fulfils a condition, which must happen in this many simulated seconds.
    #[track_caller]
    fn expect_within(&mut self, seconds: u64, node: NodeId, holds: impl Fn(&State) -> bool) {
        let node = self.network.host(node).expect("it runs").node;
        self.drive(self.handle.now() + Duration::from_secs(seconds), |_| holds(&node.read_local()));
        assert!(holds(&node.read_local()));
    }
}

#[test]
fn the_death_of_a_node_with_5000_sessions_disturbs_no_other_meeting() {
    let size: usize = std::env::var_os("SIMULATED_NODES").map_or(3, |n| n.to_string_lossy().parse().expect("a number"));
    let mut simulation = Simulation::with_nodes(size);
    let nodes: Vec<_> = simulation.network.hosts().into_iter().map(|(id, host)| (id, host.node.epoch())).collect();
    // In a large cluster, the newest nodes are fed through the replication tree.
    let ((survivor, own_epoch), (victim, epoch)) = (nodes[size - 2], nodes[size - 1]);
    let mut commands = call(0, survivor, own_epoch);
    commands.extend((1..=100).flat_map(|n| call(n, victim, epoch)));
    let clients = simulation.clients.clone();
    drop(simulation.handle.spawn_in(CLIENTS, async move {
        for command in commands {
            clients.request(survivor, Request::Write(Box::new(command))).await;
        }
    }));
    simulation.expect_within(60, survivor, |state| state.sessions_on(victim) == 5_000);
    let feed = simulation.network.host(survivor).expect("it runs").node.changes().feed(|_, _| false);
    feed.follow(meeting(0));
    feed.follow(meeting(1));

    simulation.crash(victim);
    simulation.expect_within(2, survivor, |state| state.sessions() == 50);
    // People have 30 seconds to return.
    let for_ever = Timestamp::from_millis(i64::MAX);
    simulation.expect_within(33, survivor, |state| state.disconnected_before(for_ever).next().is_none());
    let batch = feed.take();
    assert!(batch.missed.is_empty() && !batch.has_gap);
    let counts: Vec<_> = batch.events.iter().map(|(meeting, events)| (*meeting, events.len())).collect();
    assert_eq!(counts, [(meeting(1), 100)], "each of its people loses their session, and then leaves");
    let violation = simulation.finish(None).violation;
    assert!(violation.is_none(), "{violation:?}");
}

#[test]
fn an_idle_cluster_keeps_its_quorum_and_replaces_a_dead_leader() {
    let mut simulation = Simulation::with_nodes(3);
    let (leader, end) = (simulation.leader().expect("elected"), simulation.handle.now() + Duration::from_secs(20));
    simulation.drive(end, |simulation| {
        assert!(simulation.network.hosts().iter().all(|(_, host)| host.node.status().leader == Some(leader)));
        false
    });
    let follower = simulation.slots.keys().copied().find(|id| *id != leader).expect("there are three");
    simulation.crash(leader);
    simulation.expect_within(2, follower, |state| !state.up_nodes().contains_key(&leader));
    let violation = simulation.finish(None).violation;
    assert!(violation.is_none(), "{violation:?}");
}
