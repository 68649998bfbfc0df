//! Video on bad networks: how soon lost packets are repaired, and what the repair costs.

use std::collections::BTreeMap;
use std::time::Duration;

use plenary_model::MediaKind;

use crate::common::{Link, Quality, Tag, World, ms, secs};

const ADA: Tag = 1;
const BOB: Tag = 2;
const CLEO: Tag = 3;
/// How long the test client may take to send a NACK: until the next frame, and then until its timer.
const DETECTION: Duration = ms(70);

/// Ada publishes on the first node. Bob and Cleo subscribe on the last one, Bob with this one-way delay.
fn call(nodes: &[u16], delay: Duration) -> World {
    let mut world = World::new(61, nodes);
    world.access = Link::lossy(ms(1), 0).quality;
    world.set_uplink(BOB, Link::lossy(delay, 0));
    world.set_downlink(BOB, Link::lossy(delay, 0));
    world.join(ADA, 0);
    world.enter(BOB, nodes.len() - 1);
    world.enter(CLEO, nodes.len() - 1);
    world.run(secs(4));
    world
}

/// The percentage of the last 600 video packets (10 s) that came more than `limit` later than the fastest one, or never.
fn late_percent(world: &mut World, tag: Tag, limit: Duration) -> f64 {
    let packets = world.client(tag).from(ADA, false);
    let (first, last) = (packets[0], packets[packets.len() - 1]);
    assert!(world.now - last.at < ms(500), "the video has stopped");
    let mut delays = BTreeMap::new();
    // The very last packets have had no time for their repair.
    for packet in packets.iter().filter(|packet| (last.sequence - 660..last.sequence - 60).contains(&packet.sequence)) {
        delays.entry(packet.sequence).or_insert_with(|| packet.at - ms((packet.timestamp - first.timestamp) / 90));
    }
    let deadline = *delays.values().min().unwrap() + limit;
    100.0 - delays.values().filter(|at| **at <= deadline).count() as f64 / 6.0
}

fn estimate(world: &mut World, tag: Tag) -> f64 {
    let (worker, session) = (world.client(tag).worker, world.client(tag).session);
    world.sfu(worker).session_stats(session).unwrap().path.estimate.unwrap()
}

#[test]
fn one_nack_repairs_downlink_loss_and_a_healthy_subscriber_notices_nothing() {
    for (delay, loss, most) in [(ms(50), 10, 0.5), (ms(50), 20, 1.0), (ms(50), 30, 3.0), (ms(125), 20, 1.0)] {
        let mut world = call(&[1], delay);
        let (before, keyframes) = (estimate(&mut world, BOB), world.client(ADA).keyframes_sent);
        world.set_downlink(BOB, Link::lossy(delay, loss));
        world.run(secs(13));
        // With single retransmissions, the square of the loss would be late.
        let late = late_percent(&mut world, BOB, 2 * delay + DETECTION + ms(30));
        assert!(late <= most, "{late} % are late at {loss} % loss and {delay:?}");
        assert!(estimate(&mut world, BOB) >= before);
        assert_eq!((late_percent(&mut world, CLEO, ms(5)), world.client(ADA).keyframes_sent), (0.0, keyframes));
    }
}

#[test]
fn bursts_of_loss_are_repaired_without_a_lower_bitrate() {
    let mut world = call(&[1], ms(50));
    let before = estimate(&mut world, BOB);
    world.set_downlink(BOB, Link { bursts: Some((ms(120), ms(930))), ..Link::lossy(ms(50), 0) });
    world.run(secs(12));
    assert_eq!(late_percent(&mut world, BOB, ms(120 + 100) + DETECTION), 0.0);
    assert!(estimate(&mut world, BOB) >= before);
}

#[test]
fn most_uplink_loss_is_repaired_within_three_round_trips() {
    let mut world = call(&[1], ms(1));
    world.client(ADA).lift_retransmission_limit();
    world.set_downlink(ADA, Link::lossy(ms(50), 0));
    world.set_uplink(ADA, Link::lossy(ms(50), 10));
    world.run(secs(13));
    let late = late_percent(&mut world, BOB, ms(350));
    assert!(late <= 0.5, "{late} % are late");
}

#[test]
fn loss_between_nodes_is_repaired_before_the_video_freezes() {
    let mut world = call(&[1, 1], ms(1));
    world.links = Quality { loss: 2, ..world.links };
    world.run(secs(12));
    assert_eq!(late_percent(&mut world, BOB, ms(150)), 0.0);
}

#[test]
fn a_congested_path_gets_few_retransmissions_even_if_it_is_lossy() {
    let mut world = call(&[1], ms(20));
    let mut sent_over = |link| {
        world.set_downlink(BOB, link);
        world.run(secs(1));
        let before = world.downlink_bytes(BOB);
        world.run(ms(1_500));
        (world.downlink_bytes(BOB) - before) as f64
    };
    let lossy = Link::lossy(ms(20), 20);
    let [clean, wide, narrow] =
        [Link::lossy(ms(20), 0), lossy, Link { bitrate: Some(250_000), ..lossy }].map(&mut sent_over);
    assert!(wide > 1.4 * clean && narrow < 1.35 * clean, "{clean}, {wide} and {narrow} bytes");
}

#[test]
fn an_overloaded_path_gets_few_retransmissions() {
    let mut world = call(&[1], ms(20));
    world.set_downlink(BOB, Link { bitrate: Some(250_000), ..Link::lossy(ms(20), 0) });
    world.run(secs(2));
    let (worker, session) = (world.client(BOB).worker, world.client(BOB).session);
    let slots = world.sfu(worker).session_stats(session).unwrap().slots;
    let counts = &slots.iter().find(|slot| slot.kind == MediaKind::Video && slot.shows.is_some()).unwrap().counts;
    assert!(counts.resent > 0 && counts.resent * 5 < counts.nacked * 2, "{counts:?}");
}

#[test]
fn an_outage_ends_with_a_keyframe_and_the_same_bitrate() {
    let mut world = call(&[1], ms(20));
    let (before, keyframes) = (estimate(&mut world, BOB), world.client(ADA).keyframes_sent);
    world.drop_packets_to(BOB, secs(3));
    world.run(secs(3) + ms(200));
    assert_eq!(world.client(ADA).keyframes_sent, keyframes + 1);
    for _ in 0..20 {
        world.run(ms(100));
        assert!(estimate(&mut world, BOB) >= before);
    }
    assert_eq!(world.client(ADA).keyframes_sent, keyframes + 1);
}
