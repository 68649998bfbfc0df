//! Choices of nodes for meetings.

use crate::state::tests::*;

/// Nodes 1 to 3, and live meetings 1 to 6.
fn cluster() -> Log {
    let mut log = Log::with_node();
    for token in [2, 3] {
        log.run(Command::AdmitNode { token, expires: Timestamp::from_millis(1 << 40), control: address(2) });
    }
    for command in [register(2), register(3), Command::SetClusterVersion { version: 4 }] {
        log.run(command);
    }
    for n in 1..=6 {
        log.run(Command::CreateMeeting(Arc::new(new_meeting(n))));
        log.run(Command::StartMeeting { meeting: meeting(n) });
    }
    log
}

/// The proposal of a node that has seen no other choice.
fn place(n: u128, nodes: &[u64], expected: u32) -> Command {
    let nodes = nodes.iter().copied().map(NodeId::new).collect();
    Command::PlaceMeeting { meeting: meeting(n), nodes, expected, seen: 0 }
}

fn reserved(log: &Log, n: u128) -> Vec<u64> {
    log.state.reserved_nodes(meeting(n)).map(|node| node.id.number()).collect()
}

fn expected(log: &Log) -> [u64; 3] {
    [1, 2, 3].map(|node| log.state.expected_on(NodeId::new(node)))
}

#[test]
fn the_first_of_simultaneous_proposals_decides() {
    let mut log = cluster();
    log.run(place(1, &[2], 4));
    log.run(place(1, &[1, 3], 4));
    assert_eq!((reserved(&log, 1), expected(&log)), (vec![2], [0, 4, 0]));
}

#[test]
fn meetings_that_begin_together_spread_by_their_expected_sizes() {
    let mut log = cluster();
    for (n, people) in (1..).zip([12, 4, 6, 4, 6, 4]) {
        log.run(place(n, &[1, 2, 3], people));
    }
    assert_eq!(expected(&log), [12; 3]);
}

#[test]
fn a_reservation_ends_with_an_arrival_with_time_or_with_the_meeting() {
    let mut log = cluster();
    log.run(place(1, &[1], 4));
    log.add_guest(1, Device::default());
    assert_eq!(expected(&log), [3, 0, 0]);
    // Each log index is one second.
    log.index += 300;
    log.run(place(2, &[2], 4));
    assert_eq!((reserved(&log, 1), expected(&log)), (vec![], [0, 4, 0]));
    for n in [1, 2] {
        log.run(Command::EndMeeting { meeting: meeting(n) });
    }
    assert_eq!((log.state.node_choices.len(), expected(&log)), (0, [0; 3]));
    assert_eq!(log.run(place(1, &[1], 4)), refused(Rejection::MeetingEnded));
}

#[test]
fn a_choice_needs_an_available_node_and_does_not_survive_its_restart() {
    let mut log = cluster();
    log.run(Command::DrainNode { node: NodeId::new(2), time_ms: 1000, rate: 1 });
    log.run(place(1, &[2, 9, 3], 4));
    assert_eq!(reserved(&log, 1), [3]);
    log.run(register(3));
    assert!(reserved(&log, 1).is_empty());
}
