//! Choices of nodes for meetings.

use super::Reservations;
use crate::state::archives::tests::Objects;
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

/// Whether no choice is left in the table or in its index.
fn has_no_choices(log: &Log) -> bool {
    log.state.node_choices.is_empty() && log.state.index.reservations == Reservations::default()
}

#[test]
fn the_first_of_simultaneous_proposals_decides() {
    let mut log = cluster();
    log.run(place(1, &[2], 4));
    log.run(place(1, &[1, 3], 4));
    assert_eq!((reserved(&log, 1), expected(&log)), (vec![2], [0, 4, 0]));
}

#[test]
fn simultaneous_proposals_choose_one_node_in_each_zone() {
    let mut log = cluster();
    let [x, y] = [4, 5].map(|token| {
        log.run(Command::AdmitNode { token, expires: Timestamp::from_millis(1 << 40), control: address(2) });
        let (node, mut command) = (log.index, register(log.index));
        if let Command::RegisterNode { zone, .. } = &mut command {
            *zone = "south".to_owned();
        }
        log.run(command);
        node
    });
    for nodes in [[2, 1], [y, x], [3, 1], [x, y]] {
        log.run(place(1, &nodes, 4));
    }
    assert_eq!(reserved(&log, 1), [2, y]);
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

#[test]
fn a_choice_uses_no_quota_and_is_gone_before_its_meeting_is_deleted_or_archived() {
    let (mut log, mut objects) = (cluster(), Objects::default());
    let usage = log.state.total_usage();
    log.run(place(1, &[1], 4));
    log.run(place(2, &[2], 4));
    assert_eq!((log.state.total_usage(), expected(&log)), (usage, [4, 4, 0]));
    assert_eq!(log.run(Command::DeleteMeeting { meeting: meeting(1) }), refused(Rejection::MeetingLive));
    assert!(!log.state.can_archive(log.state.meeting(meeting(2)).unwrap(), log.state.now()));

    for n in [1, 2] {
        log.run(Command::EndMeeting { meeting: meeting(n) });
    }
    assert!(has_no_choices(&log));
    assert_eq!(log.run(Command::DeleteMeeting { meeting: meeting(1) }), Applied::Done);
    log.seal(&mut objects, 2);
    for n in [1, 2] {
        assert!(matches!(log.run(place(n, &[1], 4)), Applied::Rejected(_)), "a late proposal");
    }
    log.restore(&objects, 2);
    assert!(has_no_choices(&log));
}

#[test]
fn the_choice_of_a_removed_node_is_ignored_and_ends_with_the_meeting() {
    let mut log = cluster();
    log.run(place(1, &[2], 4));
    assert_eq!(log.run(Command::RemoveNode { node: NodeId::new(2), while_up: true }), Applied::Done);
    log.run(place(1, &[2, 3], 4));
    assert_eq!(reserved(&log, 1), [3]);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert!(has_no_choices(&log));
}

#[test]
fn a_choice_survives_a_snapshot_and_is_ignored_in_a_restored_backup() {
    let mut log = cluster();
    log.run(place(1, &[2], 4));
    let empty = State::default();
    let rows = log.state.changes_since(&empty).map(|change| change.map(|row| (row.key, row.after.unwrap())));
    let mut log = Log { state: State::from_rows(rows).expect("rows decode"), index: log.index };
    assert_eq!((reserved(&log, 1), expected(&log)), (vec![2], [0, 4, 0]));

    let node = log.state.restore(address(9), 4, Timestamp::from_millis(1 << 40)).expect("restored").number();
    log.index = log.state.revision();
    log.run(place(1, &[node], 4));
    assert_eq!(reserved(&log, 1), [node]);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert!(has_no_choices(&log));
}
