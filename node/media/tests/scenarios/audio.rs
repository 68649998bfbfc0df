//! Audio on links that lose packets.

use std::collections::BTreeSet;
use std::time::Duration;

use plenary_model::Source;

use crate::common::{Link, Quality, Received, Tag, World, ms, secs};

const SPEAKER: Tag = 1;
const LISTENER: Tag = 2;
const ONE_WAY: Duration = ms(50);

/// A call with one publisher. The listener's downlink is long, but loses nothing yet.
fn call(seed: u64, uses_red: bool) -> World {
    let mut world = World::new(seed, &[1]);
    world.uses_red = uses_red;
    world.set_downlink(LISTENER, Link::lossy(ONE_WAY, 0));
    world.set_uplink(LISTENER, Link::lossy(ONE_WAY, 0));
    world.enter(LISTENER, 0);
    world.join(SPEAKER, 0);
    world.run(secs(3));
    world
}

/// Lets the protection adapt. Returns how many of the next 500 frames a listener with this jitter buffer misses.
fn missed_of_500(world: &mut World, buffer: Duration) -> usize {
    world.run(secs(3));
    let (start, heard) = (world.now, world.client(LISTENER).from(SPEAKER, true));
    let first = heard.iter().map(|frame| frame.timestamp).max().unwrap() + 960;
    world.run(secs(11));
    let mut frames = world.client(LISTENER).from(SPEAKER, true);
    frames.retain(|frame| (first..first + 500 * 960).contains(&frame.timestamp));
    let delay = |frame: &Received| secs(10) + (frame.at - start) - ms((frame.timestamp - first) / 48);
    let deadline = frames.iter().map(delay).min().unwrap() + buffer;
    let played: BTreeSet<u64> =
        frames.iter().filter(|frame| delay(frame) <= deadline).map(|frame| frame.timestamp).collect();
    500 - played.len()
}

/// The bytes that a client is sent in two seconds on a link without loss.
fn clean_traffic(world: &mut World, tag: Tag) -> u64 {
    world.set_downlink(tag, Link::lossy(ONE_WAY, 0));
    world.run(secs(2));
    world.downlink_bytes(tag)
}

#[test]
fn copies_repair_heavy_downlink_loss_with_and_without_red() {
    for (uses_red, has_video) in [(true, true), (true, false), (false, true), (false, false)] {
        let mut world = call(1, uses_red);
        if !has_video {
            world.mute(SPEAKER, Source::Camera);
        }
        world.set_downlink(LISTENER, Link::lossy(ONE_WAY, 20));
        let missed = missed_of_500(&mut world, ms(120));
        assert!(missed <= 5, "{missed} missed; RED: {uses_red}, video: {has_video}");
    }
}

#[test]
fn copies_bridge_bursts_of_loss() {
    for uses_red in [true, false] {
        let mut world = call(2, uses_red);
        world.set_downlink(LISTENER, Link { bursts: Some((ms(80), ms(790))), ..Link::lossy(ONE_WAY, 0) });
        let missed = missed_of_500(&mut world, ms(120));
        assert!(missed <= 5, "{missed} missed; RED: {uses_red}");
    }
}

#[test]
fn copies_go_only_to_the_lossy_link_and_end_with_its_loss() {
    const HEALTHY: Tag = 3;
    let mut world = call(3, true);
    world.set_downlink(HEALTHY, Link::lossy(ONE_WAY, 0));
    world.enter(HEALTHY, 0);
    world.mute(SPEAKER, Source::Camera);
    world.run(secs(3));
    let plain = clean_traffic(&mut world, HEALTHY);

    world.set_downlink(LISTENER, Link::lossy(ONE_WAY, 20));
    world.run(secs(3));
    assert!(clean_traffic(&mut world, HEALTHY) * 100 <= plain * 105);
    assert!(clean_traffic(&mut world, LISTENER) * 100 > plain * 140);
    world.run(secs(15));
    assert!(clean_traffic(&mut world, LISTENER) * 100 <= plain * 105);
}

#[test]
fn copies_do_not_keep_a_narrow_link_congested() {
    for uses_red in [true, false] {
        let mut world = call(4, uses_red);
        world.mute(SPEAKER, Source::Camera);
        world.client(LISTENER).nacks_audio = true;
        let narrow = Link { bitrate: Some(80_000), ..Link::lossy(ONE_WAY, 15) };
        world.set_downlink(LISTENER, narrow);
        world.run(secs(5));
        let before = world.downlink_bytes(LISTENER);
        world.run(secs(20));
        let bitrate = (world.downlink_bytes(LISTENER) - before) * 8 / 20;
        assert!(bitrate <= 80_000, "{bitrate} bit/s; RED: {uses_red}");
    }
}

#[test]
fn a_listener_gets_the_audio_packets_that_it_requests() {
    let mut world = call(5, false);
    assert!(world.client(LISTENER).answer.contains("a=rtcp-fb:111 nack"));
    world.client(LISTENER).nacks_audio = true;
    // Packets are stored from the first NACK on. These losses are too rare for copies.
    world.run(ms(100));
    world.set_downlink(LISTENER, Link { bursts: Some((ms(25), secs(7))), ..Link::lossy(ONE_WAY, 0) });
    assert_eq!(missed_of_500(&mut world, ms(250)), 0);
    let heard = world.client(LISTENER).from(SPEAKER, true);
    assert!(heard.windows(2).any(|pair| pair[1].sequence + 5 < pair[0].sequence), "nothing came a round trip late");
}

#[test]
fn a_publishers_copies_are_used_after_several_lost_packets() {
    let mut world = call(6, true);
    world.set_uplink(SPEAKER, Link { bursts: Some((ms(40), ms(200))), ..Link::lossy(ms(5), 0) });
    assert_eq!(missed_of_500(&mut world, ms(30)), 50, "of 50 lost pairs");
}

#[test]
fn a_publisher_without_red_is_asked_for_lost_audio() {
    let mut world = World::new(7, &[1]);
    world.enter(LISTENER, 0);
    world.encodes = true;
    world.join(SPEAKER, 0);
    world.set_uplink(SPEAKER, Link::lossy(ms(10), 10));
    let missed = missed_of_500(&mut world, ms(200));
    assert!(missed <= 3, "{missed} missed");
}

#[test]
fn loss_between_distant_nodes_is_repaired_without_a_round_trip() {
    let mut world = World::new(8, &[1, 1]);
    world.links = Quality { delay: ms(40), jitter: ms(1), loss: 4 };
    world.enter(LISTENER, 1);
    world.join(SPEAKER, 0);
    let missed = missed_of_500(&mut world, ms(30));
    assert!(missed <= 4, "{missed} missed");
}
