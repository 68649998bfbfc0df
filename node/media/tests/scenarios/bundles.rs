//! A listener gets two audio frames in each packet, and video together with them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plenary_model::Savings;

use crate::common::{Link, Received, Tag, World, ms, secs};

const TEACHER: Tag = 1;
const LISTENER: Tag = 2;
/// Gets every packet at once.
const HOST: Tag = 3;

fn set_bundling(world: &mut World, bundled_audio: bool) {
    world.set_savings(LISTENER, Savings { bundled_audio, alternatives: false });
}

fn lecture(uses_red: bool) -> World {
    let mut world = World::new(107, &[1]);
    (world.access, world.uses_red) = (Link::lossy(ms(1), 0).quality, uses_red);
    world.join(TEACHER, 0);
    [LISTENER, HOST].into_iter().for_each(|tag| world.enter(tag, 0));
    set_bundling(&mut world, true);
    world.run(secs(3));
    forget(&mut world);
    world
}

fn forget(world: &mut World) {
    [LISTENER, HOST].into_iter().for_each(|tag| world.client(tag).received.clear());
}

/// How much later than the host the listener got each packet. None may be missing in between.
fn waits(world: &mut World, audio: bool) -> Vec<Duration> {
    let [listener, host] = [LISTENER, HOST].map(|tag| {
        world
            .client(tag)
            .from(TEACHER, audio)
            .iter()
            .map(|packet| (packet.number, packet.at))
            .collect::<BTreeMap<_, _>>()
    });
    let last = *listener.keys().next_back().unwrap();
    host.range(..=last).map(|(number, at)| listener[number] - *at).collect()
}

/// The number of frames per packet.
fn bundling(frames: &[Received]) -> f32 {
    let count = |count: usize| f32::from(u16::try_from(count).unwrap());
    count(frames.len()) / count(frames.iter().map(|frame| frame.sequence).collect::<BTreeSet<_>>().len())
}

fn assert_continuous(frames: &[Received]) {
    for pair in frames.windows(2) {
        assert!(pair[1].sequence - pair[0].sequence <= 1 && pair[1].timestamp > pair[0].timestamp, "{pair:?}");
    }
}

#[test]
fn a_listener_gets_half_as_many_audio_packets_and_video_with_them() {
    for uses_red in [false, true] {
        let mut world = lecture(uses_red);
        world.run(secs(4));
        let frames = world.client(LISTENER).from(TEACHER, true);
        assert!(frames.len() >= 198 && bundling(&frames) > 1.98, "{} frames", frames.len());
        assert_continuous(&frames);
        assert!(frames.windows(2).all(|pair| pair[1].timestamp == pair[0].timestamp + 960));
        assert_eq!(waits(&mut world, true).into_iter().max(), Some(ms(20)));
        assert!(waits(&mut world, false).into_iter().max() <= Some(ms(30)));
        let [listener, host] = [LISTENER, HOST]
            .map(|tag| world.client(tag).received.iter().map(|packet| packet.at).collect::<BTreeSet<_>>().len());
        assert!(2 * listener <= host, "{listener} batches instead of {host}");
    }
}

#[test]
fn the_last_frame_before_a_pause_is_not_left_behind() {
    let mut world = lecture(false);
    for frames in 1..=6 {
        world.run(ms(20) * frames);
        world.client(TEACHER).skip_audio(20);
        world.run(ms(400));
    }
    assert_continuous(&world.client(LISTENER).from(TEACHER, true));
    assert_eq!(waits(&mut world, true).into_iter().max(), Some(ms(30)));
}

#[test]
fn a_listener_who_gets_the_floor_waits_for_no_further_frame() {
    for phase in [ms(0), ms(20)] {
        let mut world = lecture(false);
        world.run(ms(200) + phase);
        set_bundling(&mut world, false);
        world.run(secs(1));
        assert_continuous(&world.client(LISTENER).from(TEACHER, true));
        let waits = waits(&mut world, true);
        assert!(waits[waits.len() - 48..].iter().all(Duration::is_zero), "{waits:?}");
    }
}

#[test]
fn loss_suspends_bundling() {
    for uses_red in [false, true] {
        let mut world = lecture(uses_red);
        for (loss, settling, expected) in [(5, secs(2), 1.0..1.2), (0, secs(30), 1.9..2.1)] {
            world.set_downlink(LISTENER, Link::lossy(ms(1), loss));
            world.run(settling);
            forget(&mut world);
            world.run(secs(2));
            let frames = bundling(&world.client(LISTENER).from(TEACHER, true));
            assert!(expected.contains(&frames), "{frames} frames per packet at {loss} % loss");
        }
    }
}
