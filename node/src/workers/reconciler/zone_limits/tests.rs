//! Tests of the division of a limit, and of the weights that the directory gives.

use std::net::{Ipv4Addr, SocketAddr};

use plenary_directory::model::{
    Device, NodeAddresses, ParticipantId, PublishedTrack, Role, RoomId, SessionId, Source, Timestamp,
};
use plenary_directory::state::{Applied, Command, NewMeeting, Proposal, ProposalId};
use uuid::Uuid;

use super::*;

const MBIT: u64 = 1_000_000;
const MEETING: MeetingId = MeetingId::from_uuid(Uuid::from_u128(1));

/// The shares of the links 1 → 3, 1 → 4, 2 → 3 and 2 → 4, each as its sender computes it.
fn shares(limit: u64, weights: &[(u64, u64, u64)]) -> Vec<u64> {
    let [senders, receivers] = [[1, 2], [3, 4]].map(|nodes| BTreeSet::from(nodes.map(NodeId::new)));
    let weights: Weights =
        weights.iter().map(|&(from, to, weight)| ((NodeId::new(from), NodeId::new(to)), weight)).collect();
    senders.iter().flat_map(|here| divide(limit, *here, &senders, &receivers, &weights).into_values()).collect()
}

#[test]
fn idle_links_share_the_limit_evenly() {
    assert_eq!(shares(80 * MBIT, &[]), [20 * MBIT; 4]);
}

#[test]
fn a_single_busy_link_gets_nearly_all_and_no_link_is_unlimited() {
    assert_eq!(shares(80 * MBIT, &[(2, 3, 16)]), [MBIT, MBIT, 77 * MBIT, MBIT]);
}

#[test]
fn busy_links_share_by_weight_whatever_other_zones_get() {
    let weights = [(1, 3, 30), (2, 4, 10), (1, 9, 500), (9, 3, 500)];
    assert_eq!(shares(80 * MBIT, &weights), [58 * MBIT, MBIT, MBIT, 20 * MBIT]);
}

#[test]
fn the_shares_add_up_to_the_limit() {
    for limit in [MBIT, 7 * MBIT, u64::from(u32::MAX) * MBIT] {
        let sum: u64 = shares(limit, &[(1, 3, 1), (1, 4, 4_801), (2, 4, 77)]).iter().sum();
        assert!((limit / 100 * 99..=limit).contains(&sum), "{sum} of {limit}");
    }
}

fn apply(state: &mut State, command: Command) {
    let index = state.revision() + 1;
    let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: index };
    let applied = state.apply(index, &Proposal { id, time: Timestamp::from_millis(1), command, author: None });
    assert!(!matches!(applied, Applied::Rejected(_)), "{applied:?}");
}

/// A cluster with a node in each of these zones, and a live meeting.
fn cluster<const N: usize>(zones: [&str; N]) -> (State, [NodeId; N]) {
    let (mut state, address) = (State::default(), SocketAddr::from((Ipv4Addr::LOCALHOST, 1)));
    let nodes = zones.map(|zone| {
        let node = NodeId::new(state.revision() + 1);
        if state.revision() > 0 {
            let (token, expires) = (u128::from(node.number()), Timestamp::from_millis(2));
            apply(&mut state, Command::AdmitNode { token, expires, control: address });
        }
        let addresses = NodeAddresses { http: address, control: address, media_link: address };
        let (zone, version) = (zone.to_owned(), String::new());
        apply(&mut state, Command::RegisterNode { node, addresses, workers: 1, zone, version });
        node
    });
    apply(&mut state, Command::SetClusterVersion { version: 2 });
    let (room, tenant, creator) = (RoomId::from_uuid(Uuid::from_u128(1)), "a".parse().unwrap(), "ada".parse().unwrap());
    let new = NewMeeting { guests_allowed: true, ..NewMeeting::new(MEETING, room, tenant, creator, "Algebra") };
    apply(&mut state, Command::CreateMeeting(Arc::new(new)));
    apply(&mut state, Command::StartMeeting { meeting: MEETING });
    (state, nodes)
}

/// Connects a new participant, whose tracks are each given as a source and whether it is muted.
fn join(state: &mut State, node: NodeId, tracks: &[(Source, bool)]) {
    let (meeting, id) = (MEETING, Uuid::from_u128(state.revision().into()));
    let (participant, session, name) = (ParticipantId::from_uuid(id), SessionId::from_uuid(id), "Ada".to_owned());
    let (role, device, node_epoch) = (Role::Attendee, Device::default(), state.node(node).unwrap().epoch);
    let tracks = tracks.iter().map(|&(source, muted)| PublishedTrack { source, muted }).collect();
    let (user, email) = (None, None);
    apply(state, Command::JoinMeeting { meeting, participant, user, email, name, role, device, waits: false });
    apply(state, Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 });
    apply(state, Command::PublishTracks { meeting, participant, session, tracks });
}

/// The limits of a node in the zone `eu`, from a configuration that all zones share.
fn limits(node: NodeId) -> Limits {
    let zone_limits_mbps = BTreeMap::from([("eu".to_owned(), 10), ("us".to_owned(), 80)]);
    Limits { node, zone: "eu".to_owned(), config: Link { zone_limits_mbps, ..Link::default() } }
}

#[test]
fn only_links_to_a_limited_zone_have_caps_and_they_follow_the_unmuted_tracks() {
    let (mut state, [eu_1, eu_2, us_1, us_2, asia]) = cluster(["eu", "eu", "us", "us", "asia"]);
    join(&mut state, eu_1, &[(Source::Microphone, false), (Source::Camera, false)]);
    join(&mut state, eu_2, &[(Source::Camera, true)]);
    join(&mut state, us_1, &[(Source::Camera, false)]);
    join(&mut state, asia, &[(Source::Camera, false)]);
    let weights = limits(eu_1).weights(&state);
    assert_eq!(weights, Weights::from([((eu_1, us_1), 1 + VIDEO_WEIGHT)]));
    assert_eq!(limits(eu_2).weights(&state), weights, "all nodes of the zone agree");
    assert_eq!(limits(eu_1).caps(&state, &weights), BTreeMap::from([(us_1, 77 * MBIT), (us_2, MBIT)]));
    assert_eq!(limits(eu_2).caps(&state, &weights), BTreeMap::from([(us_1, MBIT), (us_2, MBIT)]));
}

#[test]
fn a_publisher_counts_once_for_a_zone_with_viewers_on_two_nodes() {
    let (mut state, [eu, us_1, us_2]) = cluster(["eu", "us", "us"]);
    join(&mut state, eu, &[(Source::Camera, false)]);
    for node in [us_1, us_2] {
        let node_epoch = state.node(node).unwrap().epoch;
        apply(&mut state, Command::SetAudience { meeting: MEETING, node, node_epoch, size: 100 });
    }
    assert_eq!(Vec::from_iter(limits(eu).weights(&state).into_values()), [VIDEO_WEIGHT]);
}

#[test]
fn a_paused_meeting_has_no_hops() {
    let (mut state, [eu, us]) = cluster(["eu", "us"]);
    join(&mut state, eu, &[(Source::Camera, false)]);
    join(&mut state, us, &[(Source::Camera, true)]);
    let ends =
        |state: &State| Vec::from_iter(hops(state, state.meeting(MEETING).unwrap(), |_| true).map(|(ends, _)| ends));
    assert_eq!(ends(&state), [(eu, us)]);
    apply(&mut state, Command::PauseMeeting { meeting: MEETING, paused: true });
    assert!(ends(&state).is_empty());
}
