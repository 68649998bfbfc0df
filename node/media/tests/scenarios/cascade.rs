//! Rooms on many nodes: tracks reach them through other nodes.

use std::collections::BTreeSet;

use plenary_model::Source;

use crate::common::{Mesh, PAYLOAD, People, link, ms, secs, test_size};

/// Eight nodes in three zones.
const ZONES: [&str; 8] = ["a", "a", "a", "b", "b", "b", "c", "c"];

/// Asserts that each packet reaches each node once and enters each zone once, with at most 5% overhead.
fn assert_shortest_way(mesh: &mut Mesh) {
    let (sent, published) = (mesh.relayed.len(), mesh.published);
    mesh.run(secs(2));
    let published = mesh.published - published;
    let relayed = &mesh.relayed[sent..];
    let nodes: BTreeSet<usize> = mesh.people().values().copied().collect();
    let zones: BTreeSet<&str> = nodes.iter().map(|node| ZONES[*node]).collect();
    let bytes: usize = relayed.iter().map(|(_, _, bytes)| bytes).sum();
    let across = relayed.iter().filter(|(from, to, _)| ZONES[*from] != ZONES[*to]).count();
    // Allow for packets that are in transit at the start and at the end of the measurement.
    let margin = mesh.people().len() * 2;
    let (copies, crossings) = (published * (nodes.len() - 1), published * (zones.len() - 1));
    assert!(relayed.len().abs_diff(copies) <= margin, "{} frames instead of {copies}", relayed.len());
    assert!(across.abs_diff(crossings) <= margin, "{across} crossings instead of {crossings}");
    assert!(bytes * 100 <= (copies + margin) * PAYLOAD * 105, "{bytes} bytes for {copies} packets");
}

#[test]
fn a_track_enters_each_zone_once() {
    let mut mesh = Mesh::new(61, Source::Microphone, &ZONES);
    mesh.set_people((0..8).map(|node| (node + 1, node as usize)).collect(), ms(0));
    assert!(mesh.run_until_all_receive_all(secs(1)) < ms(200));
    assert_shortest_way(&mut mesh);
}

#[test]
fn each_node_handles_feedback_from_its_downstream_nodes() {
    let mut mesh = Mesh::new(62, Source::Camera, &ZONES[2..6]);
    mesh.set_people(People::from([(1, 0), (2, 1), (3, 2), (4, 3)]), ms(0));
    mesh.run(secs(1));
    // The first node is alone in its zone. Its track enters the other zone at one of the three nodes there.
    let entry = mesh.relayed.iter().find(|(from, _, _)| *from == 0).unwrap().1;
    let below: Vec<usize> = (1..4).filter(|node| *node != entry).collect();
    let track_of_first = |(from, to): &(usize, usize)| *to == 0 || *from == 0;

    mesh.nacks.clear();
    mesh.loses_next = Some((entry, below[0]));
    mesh.run(secs(1));
    assert_eq!(mesh.nacks, [(below[0], entry)]);

    mesh.keyframe_requests.clear();
    for node in 1..4 {
        mesh.request_keyframe(node, 1);
    }
    mesh.run(ms(400));
    let asked: Vec<_> = mesh.keyframe_requests.iter().filter(|request| track_of_first(request)).collect();
    assert_eq!(asked, [&(entry, 0)]);
}

#[test]
fn a_room_continues_without_the_link_between_two_of_its_nodes() {
    let mut mesh = Mesh::new(63, Source::Microphone, &ZONES[..3]);
    mesh.set_people(People::from([(1, 0), (2, 1), (3, 2)]), ms(0));
    mesh.run(secs(2));
    mesh.set_cut(BTreeSet::from([link(0, 1)]));
    mesh.run(secs(2));
    // With their link cut, the first two nodes receive each other's tracks through the third node.
    mesh.run_until_all_receive_all(ms(100));
    mesh.set_cut(BTreeSet::new());
    mesh.run(secs(3));
    assert_shortest_way(&mut mesh);
}

#[test]
fn people_on_other_nodes_miss_nothing_when_a_node_fails() {
    let mut mesh = Mesh::new(70, Source::Microphone, &["a"; 5]);
    mesh.set_people((0..5).map(|node| (node + 1, node as usize)).collect(), ms(0));
    mesh.run(secs(2));
    let stays = |mesh: &mut Mesh, time: u64| {
        for _ in 0..time / 20 {
            mesh.run(ms(20));
            assert!(mesh.silence_among(&[1, 2, 3, 4]) < ms(60));
        }
    };
    mesh.set_cut((0..4).map(|node| link(node, 4)).collect());
    stays(&mut mesh, 1_000);
    // The fifth participant rejoins on the first node with a new session.
    let mut people = mesh.people().clone();
    people.remove(&5);
    people.insert(6, 0);
    mesh.set_people(people, ms(300));
    stays(&mut mesh, 2_000);
    mesh.run_until_all_receive_all(ms(100));
}

#[test]
fn video_continues_with_a_keyframe_after_an_interruption() {
    let mut mesh = Mesh::new(67, Source::Camera, &ZONES[..3]);
    mesh.set_people(People::from([(1, 0), (2, 1), (3, 2)]), ms(0));
    mesh.run(secs(2));
    mesh.keyframes.clear();
    mesh.set_cut(BTreeSet::from([link(0, 1)]));
    mesh.run(secs(2));
    assert_eq!(mesh.keyframes, BTreeSet::from([1, 2]));
    mesh.keyframes.clear();
    // No packet is missing when the shorter route takes over again.
    mesh.set_cut(BTreeSet::new());
    mesh.run(secs(3));
    assert_eq!(mesh.keyframes, BTreeSet::new());
}

#[test]
fn the_only_node_with_a_link_to_the_publishers_is_found() {
    let mut mesh = Mesh::new(68, Source::Microphone, &["a"; 7]);
    let publishers = (1..=40).map(|person| (person, 0));
    mesh.set_people(publishers.chain((1..7).map(|node| (40 + node, node as usize))).collect(), ms(0));
    mesh.run(secs(2));
    mesh.set_cut((1..6).map(|node| link(0, node)).collect());
    mesh.run(secs(10));
    for _ in 0..50 {
        mesh.run_until_all_receive_all(ms(150));
    }
}

#[test]
fn a_hundred_tracks_need_few_timeouts() {
    let mut mesh = Mesh::new(69, Source::Microphone, &["a", "b", "b"]);
    mesh.set_people((1..=100).map(|person| (person, 0)).chain([(101, 1), (102, 2)]).collect(), ms(0));
    mesh.run(secs(2));
    mesh.timeouts = 0;
    mesh.run(secs(2));
    assert!(mesh.timeouts <= 40, "{}", mesh.timeouts);
}

/// Only the last node has a link to the publishers' node. Its preferred parent is the fourth node, which gets some of
/// the tracks through the third, the second, and finally the last.
#[test]
fn no_node_relies_on_a_route_that_loops_through_itself() {
    let mut mesh = Mesh::new(66, Source::Microphone, &["a", "b", "c", "d", "d"]);
    let publishers = (1..=40).map(|person| (person, 0));
    mesh.set_people(publishers.chain([(41, 1), (42, 2), (43, 3), (44, 4)]).collect(), ms(0));
    mesh.run(secs(2));
    mesh.set_cut(BTreeSet::from([link(0, 1), link(0, 2), link(0, 3), link(1, 3)]));
    mesh.run(secs(5));
    for _ in 0..100 {
        mesh.run_until_all_receive_all(ms(150));
    }
}

#[test]
fn nodes_below_one_that_leaves_the_room_miss_nothing() {
    let mut mesh = Mesh::new(64, Source::Microphone, &ZONES);
    mesh.set_people((0..8).map(|node| (node + 1, node as usize)).collect(), ms(0));
    mesh.run(secs(2));
    for node in 0..8 {
        let mut people = mesh.people().clone();
        people.retain(|_, home| *home != node as usize);
        mesh.set_people(people.clone(), ms(100));
        for _ in 0..15 {
            mesh.run_until_all_receive_all(ms(100));
        }
        people.insert(node + 9, node as usize);
        mesh.set_people(people, ms(100));
        mesh.run(secs(3));
    }
}

#[test]
fn partitions_and_late_views_cause_neither_loops_nor_silence() {
    let mut mesh = Mesh::new(65, Source::Microphone, &ZONES);
    let mut joined = 0;
    for round in 1..=test_size(50, 500) {
        for _ in 0..=mesh.random(2) {
            let mut people = mesh.people().clone();
            if people.len() >= 10 || people.len() > 3 && mesh.random(2) == 0 {
                let leaving = mesh.random(people.len());
                people.remove(&people.keys().copied().nth(leaving).unwrap());
            } else {
                joined += 1;
                people.insert(joined, mesh.random(ZONES.len()));
            }
            mesh.set_people(people, ms(300));
        }
        let links: Vec<_> = (0..ZONES.len()).flat_map(|one| (0..one).map(move |other| link(one, other))).collect();
        let (is_partition, island) = (mesh.random(2) == 0, mesh.random(1 << ZONES.len()));
        let is_cut = |(one, other): &(usize, usize)| (island >> one ^ island >> other) & 1 == 1;
        let cut = links.into_iter().filter(|link| if is_partition { is_cut(link) } else { mesh.random(3) == 0 });
        let cut = cut.collect();
        mesh.set_cut(cut);
        let duration = mesh.random(1_500);
        mesh.run(ms(duration as u64));
        mesh.set_cut(BTreeSet::new());
        mesh.run_until_all_receive_all(secs(5));
        if round % 25 == 0 {
            mesh.run(secs(5));
            assert_shortest_way(&mut mesh);
        }
    }
}
