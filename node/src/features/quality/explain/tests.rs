//! The explanation of a meeting on two nodes, from given responses of these nodes.

use std::net::{Ipv4Addr, SocketAddr};

use plenary_api::ports::relays::RelayCondition;
use plenary_directory::model::{
    BadLink, Device, MediaTransport, NodeAddresses, ParticipantId, PublishedTrack, QualityPeriod, Role, RoomId,
    SessionId, Source, Traffic,
};
use plenary_directory::state::{Applied, Command, NewMeeting, Proposal, ProposalId};
use uuid::Uuid;

use super::report::explanation;
use super::view::TroubleKind;
use super::*;
use crate::features::quality::links::{self, LinkQuality};
use crate::features::quality::survey::{Count, Share, WorkerLoad};

fn meeting(n: u128) -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u128(n))
}

fn apply(state: &mut State, command: Command) {
    let index = state.revision() + 1;
    let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: index };
    let applied = state.apply(index, &Proposal { id, time: Timestamp::from_millis(1), command, author: None });
    assert!(!matches!(applied, Applied::Rejected(_)), "{applied:?}");
}

/// Two live meetings. In the second, Ada publishes on node 1 and Bob on node 2, each on worker 1.
fn state() -> State {
    let (mut state, address) = (State::default(), SocketAddr::from((Ipv4Addr::LOCALHOST, 1)));
    for node in [1, 2].map(NodeId::new) {
        if node.number() == 2 {
            apply(&mut state, Command::AdmitNode { token: 1, expires: Timestamp::from_millis(2), control: address });
        }
        let addresses = NodeAddresses { http: address, control: address, media_link: address };
        apply(
            &mut state,
            Command::RegisterNode { node, addresses, workers: 2, zone: format!("zone-{node}"), version: String::new() },
        );
    }
    for n in [1, 2] {
        let (room, tenant, creator) =
            (RoomId::from_uuid(Uuid::from_u128(n)), "a".parse().unwrap(), "ada".parse().unwrap());
        let new = NewMeeting { guests_allowed: true, ..NewMeeting::new(meeting(n), room, tenant, creator, "Algebra") };
        apply(&mut state, Command::CreateMeeting(Arc::new(new)));
        apply(&mut state, Command::StartMeeting { meeting: meeting(n) });
    }
    for (n, name) in [(1, "Ada"), (2, "Bob")] {
        let (id, node, meeting) = (Uuid::from_u128(n.into()), NodeId::new(n), meeting(2));
        let (participant, session, name) = (ParticipantId::from_uuid(id), SessionId::from_uuid(id), name.to_owned());
        let (role, device, node_epoch) = (Role::Attendee, Device::default(), state.node(node).unwrap().epoch);
        let tracks = vec![PublishedTrack { source: Source::Camera, muted: false }];
        apply(
            &mut state,
            Command::JoinMeeting { meeting, participant, user: None, email: None, name, role, device, waits: false },
        );
        apply(&mut state, Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 1 });
        apply(&mut state, Command::PublishTracks { meeting, participant, session, tracks });
    }
    state
}

/// The response of a node whose worker 1 has this load, and whose link to `peer` has this loss in tenths of a percent.
fn survey(load_percent: u8, peer: u64, loss: u32) -> Survey {
    let (from, to) = (NodeId::new(3 - peer), NodeId::new(peer));
    let link = LinkQuality {
        peer: to,
        round_trip_ms: Some(1.5),
        loss_percent: Some(f64::from(loss) / 10.0),
        is_needed: Some(true),
        stays_down: false,
        is_at_limit: false,
        bad: (loss > 0).then_some(BadLink { from, to, loss_permille: Some(loss), full_at_kbps: None }),
    };
    let is_overloaded = load_percent >= 90;
    let participants = Count { all: 1, poor: is_overloaded.into() };
    Survey {
        load_percent: 50,
        workers: vec![WorkerLoad { load_percent: 3, is_overloaded: false }, WorkerLoad { load_percent, is_overloaded }],
        shares: vec![Share { meeting: meeting(2), worker: 1, participants, viewers: Count::default() }],
        links: vec![link],
        unreported: Vec::new(),
    }
}

fn explained(quorum: bool, surveys: [Result<Survey, String>; 2], id: Option<MeetingId>) -> Explanation {
    let surveys = (1..).map(NodeId::new).zip(surveys).collect();
    explanation(&state(), quorum, &surveys, Timestamp::from_millis(2), id)
}

#[test]
fn an_overloaded_worker_and_a_lossy_relay_are_named_with_those_affected() {
    let all = explained(true, [Ok(survey(20, 2, 45)), Ok(survey(97, 1, 0))], Some(meeting(2)));
    let [worker, relay] = &all.problems[..] else { panic!("{:?}", all.problems) };
    assert!(worker.message.starts_with("Worker 1 of node 2 is overloaded, at 97 % load. On it: Bob."), "{worker:?}");
    assert!(worker.advice.contains("media.sessions_per_shard"), "worker 0 is idle: {worker:?}");
    assert!(relay.message.starts_with("The link from node 1 to node 2 loses 4.5 % of its packets."), "{relay:?}");
    assert_eq!(all.meeting.unwrap().relays.len(), 2);
}

#[test]
fn the_relays_of_the_cluster_include_those_of_a_node_that_does_not_respond() {
    let surveys = (1..).map(NodeId::new).zip([Ok(survey(20, 2, 45)), Err("does not respond".to_owned())]).collect();
    let relays = relays::relays(&state(), &surveys);
    let found =
        Vec::from_iter(relays.iter().map(|one| (one.to_node_id.number(), one.publishers, one.up, one.loss_percent)));
    assert_eq!(found, [(2, 1, Some(true), Some(4.5)), (1, 1, None, None)]);
    assert_eq!([relays[0].condition, relays[1].condition], [RelayCondition::Lossy, RelayCondition::Unknown]);
}

#[test]
fn without_a_quorum_and_a_response_the_known_facts_remain() {
    let all = explained(false, [Ok(survey(20, 2, 0)), Err("does not respond".to_owned())], Some(meeting(2)));
    assert_eq!(
        all.problems.iter().map(|one| one.kind).collect::<Vec<_>>(),
        [TroubleKind::NoQuorum, TroubleKind::NoResponse]
    );
    assert!(all.problems[1].message.ends_with("Connected to it: Bob."), "{:?}", all.problems);
    let meeting = all.meeting.unwrap();
    let nodes: Vec<_> = meeting.nodes.iter().map(|one| (one.load_percent, one.workers[0].participants)).collect();
    assert_eq!((nodes, meeting.summary.unknown), (vec![(Some(50), 1), (None, 1)], 1));
}

#[test]
fn the_list_begins_with_the_worst_meeting() {
    let all = explained(true, [Ok(survey(20, 2, 0)), Ok(survey(97, 1, 0))], None);
    let meetings: Vec<_> = all.live_meetings.iter().map(|one| (one.id, one.poor)).collect();
    assert_eq!(meetings, [(meeting(2), 1), (meeting(1), 0)]);
    assert!(
        all.problems[0].message.ends_with(&format!("It serves 1 session of {}.", meeting(2))),
        "{:?}",
        all.problems
    );
}

#[test]
fn a_worker_that_has_only_reached_the_limit_is_not_called_overloaded() {
    let mut busy = survey(55, 1, 0);
    busy.workers[1].is_overloaded = true;
    let all = explained(true, [Ok(survey(20, 2, 0)), Ok(busy)], Some(meeting(2)));
    let [worker] = &all.problems[..] else { panic!("{:?}", all.problems) };
    assert!(worker.message.starts_with("Worker 1 of node 2 has reached `media.hard_limit`, at 55 %"), "{worker:?}");
}

#[test]
fn the_list_names_a_lossy_link_and_begins_with_the_meeting_that_uses_it() {
    let all = explained(true, [Ok(survey(20, 2, 100)), Ok(survey(20, 1, 0))], None);
    let meetings: Vec<_> = all.live_meetings.iter().map(|one| (one.id, one.bad_relays.clone())).collect();
    assert_eq!(meetings, [(meeting(2), vec![(NodeId::new(1), NodeId::new(2))]), (meeting(1), Vec::new())]);
    let [relay] = &all.problems[..] else { panic!("{:?}", all.problems) };
    assert!(relay.message.ends_with(&format!("It carries {}.", meeting(2))), "{relay:?}");
    assert!(relay.advice.starts_with("Find the hop"), "{relay:?}");

    let other = explained(true, [Ok(survey(20, 2, 100)), Ok(survey(20, 1, 0))], Some(meeting(1)));
    assert!(other.problems.is_empty(), "{:?}", other.problems);
}

#[test]
fn a_link_in_the_history_is_named_unless_it_is_still_bad() {
    let (from, to) = (NodeId::new(1), NodeId::new(2));
    let period = QualityPeriod {
        from: Timestamp::from_millis(60_000),
        to: Timestamp::from_millis(180_000),
        node: from,
        worker: 1,
        transport: MediaTransport::Udp,
        uplink: Traffic::default(),
        downlink: Traffic::default(),
        round_trip_ms: None,
        available_kbps: None,
        load_percent: 20,
        problems: [].into(),
        relayed_audio: Traffic::default(),
        bad_links: vec![BadLink { from, to, loss_permille: None, full_at_kbps: Some(4_000) }],
    };
    let problems = |loss| {
        let unreported = vec![(ParticipantId::from_uuid(Uuid::from_u128(1)), vec![period.clone()])];
        let surveys = [Ok(Survey { unreported, ..survey(20, 2, loss) }), Ok(survey(20, 1, 0))];
        explained(true, surveys, Some(meeting(2))).problems
    };
    let [past] = &problems(0)[..] else { panic!("one problem") };
    let fault = "The link from node 1 to node 2 was full at 4000 kbit/s from 00:01 to 00:03 UTC";
    assert!(past.message.starts_with(fault), "{past:?}");
    assert_eq!(problems(100).iter().map(|one| one.kind).collect::<Vec<_>>(), [TroubleKind::BadRelay]);
}

#[test]
fn a_closed_link_of_the_previous_release_is_down_only_if_a_meeting_uses_it() {
    let closed = |peer: u64| -> LinkQuality {
        serde_json::from_value(serde_json::json!({ "peer": peer, "round_trip_ms": null, "loss_percent": null }))
            .unwrap()
    };
    let surveys = || [Ok(Survey { links: vec![closed(2), closed(3)], ..survey(20, 2, 0) }), Ok(survey(20, 1, 0))];
    for id in [None, Some(meeting(2))] {
        let all = explained(true, surveys(), id);
        let [relay] = &all.problems[..] else { panic!("{:?}", all.problems) };
        assert!(relay.message.starts_with("The link from node 1 to node 2 is down."), "{relay:?}");
    }
    let relays = relays::relays(&state(), &(1..).map(NodeId::new).zip(surveys()).collect());
    assert_eq!(Vec::from_iter(relays.iter().map(|one| one.condition)), [RelayCondition::Down, RelayCondition::Up]);
}

#[test]
fn a_limit_is_advised_only_between_zones() {
    let advises_limit = |to| {
        let full =
            BadLink { from: NodeId::new(1), to: NodeId::new(to), loss_permille: None, full_at_kbps: Some(4_000) };
        links::advice(&state(), &full).contains("just below the total rate between the two zones")
    };
    assert_eq!([advises_limit(2), advises_limit(1)], [true, false]);
}
