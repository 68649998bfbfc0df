//! A screen's large frames are spread over time once they have overflowed a path's queue.

use std::collections::BTreeSet;

use plenary_media::io::SessionEvent;
use plenary_model::Source;

use crate::common::{Link, Tag, World, ms, secs};

const TEACHER: Tag = 1;
const STUDENT: Tag = 2;

/// Sends a frame that is longer than the link's queue.
fn scroll(world: &mut World) {
    world.client(TEACHER).extra_packets = 100;
    world.run(secs(6));
}

const fn link(bitrate: u64) -> Link {
    Link { bitrate: Some(bitrate), ..Link::lossy(ms(10), 0) }
}

/// The screen has 500 kbit/s.
fn lecture(bitrate: u64) -> World {
    let mut world = World::new(106, &[1]);
    world.sources = vec![Source::Microphone, Source::Screen];
    world.join(TEACHER, 0);
    world.enter(STUDENT, 0);
    world.set_uplink(TEACHER, Link::lossy(ms(10), 0));
    world.set_downlink(STUDENT, link(bitrate));
    world.run(secs(3));
    world
}

#[test]
fn a_screen_that_does_not_fit_is_paused_until_the_link_recovers() {
    let mut world = lecture(300_000);
    let is_sent = |world: &mut World| {
        world.client(STUDENT).events.iter().rev().find_map(|(_, event)| {
            let SessionEvent::Paused(tracks) = event else { return None };
            Some(tracks.is_empty())
        })
    };
    world.run(secs(45));
    assert_eq!(is_sent(&mut world), Some(false));
    world.set_downlink(STUDENT, Link::lossy(ms(10), 0));
    world.run(secs(5));
    assert_eq!(is_sent(&mut world), Some(true));
    let newest = world.client(STUDENT).from(TEACHER, false).pop().unwrap();
    assert!(world.now - newest.at < ms(100));
}

#[test]
fn later_bursts_lose_no_packets_and_do_not_delay_speech() {
    let mut world = lecture(300_000);
    world.set_downlink(STUDENT, link(1_200_000));
    world.run(secs(15));
    let since = world.now;
    (0..3).for_each(|_| scroll(&mut world));
    for (is_audio, least) in [(true, 890), (false, 1_300)] {
        let mut packets = world.client(STUDENT).from(TEACHER, is_audio);
        packets.retain(|packet| packet.at >= since);
        assert!(!is_audio || packets.windows(2).all(|pair| pair[1].at - pair[0].at < ms(150)));
        // Probes repeat older packets.
        let sequences: BTreeSet<_> = packets.iter().map(|packet| packet.sequence).collect();
        let newest: Vec<_> = sequences.into_iter().rev().take(least).collect();
        assert!(newest.len() == least && newest.windows(2).all(|pair| pair[0] == pair[1] + 1), "{newest:?}");
    }
}
