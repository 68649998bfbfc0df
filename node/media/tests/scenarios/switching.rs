//! Slots that switch to another track.

use std::time::Duration;

use plenary_media::io::{Interest, SessionEvent, VideoInterest, WantedTrack};
use plenary_model::{MediaKind, Source};

use crate::common::{Quality, Received, Tag, World, ms, secs};

fn watch(world: &mut World, viewer: Tag, shown: Tag) {
    let participant = world.client(shown).participant;
    let wanted = WantedTrack { participant, source: Source::Camera, width: 0, height: 0 };
    world.interest(viewer, Interest { video: VideoInterest::Tracks(vec![wanted]), audio: true });
}

/// Runs 20 seconds, in which the slots of the third client alternate between the other two. Returns the packets of each
/// slot in order.
fn by_turns(jitter: Duration) -> Vec<Vec<Received>> {
    let mut world = World::new(21, &[1]);
    world.slots = (1, 1);
    world.access = Quality { jitter, ..Quality::GOOD };
    for tag in 1..=3 {
        world.join(tag, 0);
    }
    for second in 0..20 {
        watch(&mut world, 3, 1 + second % 2);
        for tag in [1, 2] {
            world.client(tag).set_level(if tag == 1 + second % 2 { -20 } else { -90 });
        }
        world.run(secs(1));
    }
    let client = world.client(3);
    assert!(client.slot_changes().count() > 30);
    let of_slot = |mid| {
        let mut packets: Vec<_> = client.received.iter().filter(|packet| packet.mid == mid).copied().collect();
        packets.sort_by_key(|packet| packet.sequence);
        // The last packets may still be reordered.
        packets.truncate(packets.len() - 4);
        packets
    };
    client.slots.iter().map(|mid| of_slot(*mid)).collect()
}

#[test]
fn timestamps_and_sequence_numbers_are_continuous_with_a_switch_every_second() {
    let mut switches = 0;
    for slot in by_turns(ms(0)) {
        for pair in slot.windows(2) {
            assert_eq!(pair[1].sequence, pair[0].sequence + 1, "no gaps and no duplicates: {pair:?}");
            assert!(pair[1].timestamp >= pair[0].timestamp);
            if pair[1].audio {
                assert_eq!((pair[1].timestamp - pair[0].timestamp) % 960, 0, "audio steps by whole frames");
            }
            if pair[1].from != pair[0].from {
                switches += 1;
                assert!(pair[1].timestamp > pair[0].timestamp, "a switch starts a new frame");
            }
        }
    }
    // Expect 19 video switches, and about as many audio switches.
    assert!(switches >= 30, "{switches} switches");
}

#[test]
fn a_slot_change_is_announced_before_its_first_packet() {
    let mut world = World::new(23, &[1]);
    world.slots = (1, 1);
    for tag in 1..=3 {
        world.join(tag, 0);
    }
    for turn in 0..6 {
        watch(&mut world, 3, 1 + turn % 2);
        world.run(secs(1));
    }
    let client = world.client(3);
    let video = client.slots[1].to_string();
    let mut told = false;
    let mut changes = 0;
    for (_, event) in &client.events {
        match event {
            SessionEvent::Switching(mids) => told = mids.contains(&video),
            SessionEvent::Slots(slots) if slots.iter().any(|slot| slot.mid == video) => {
                // Expect a notice before every change except the first, where the slot had no track to replace.
                assert_eq!(told, changes > 0, "change {changes}");
                told = false;
                changes += 1;
            }
            SessionEvent::Slots(_)
            | SessionEvent::Control(_)
            | SessionEvent::Answer { .. }
            | SessionEvent::Layers { .. }
            | SessionEvent::Paused(_)
            | SessionEvent::Busy(_)
            | SessionEvent::Connected
            | SessionEvent::Silent
            | SessionEvent::Pool { .. }
            | SessionEvent::Speakers(_)
            | SessionEvent::Unsupported(_)
            | SessionEvent::Closed(_) => {}
        }
    }
    assert_eq!(changes, 6);
}

#[test]
fn every_source_is_announced_however_fast_a_slot_switches() {
    let mut world = World::new(25, &[1]);
    world.slots = (1, 1);
    for tag in 1..=3 {
        world.join(tag, 0);
    }
    for turn in 0..60_u8 {
        let (shown, other) = if turn % 2 == 0 { (1, 2) } else { (2, 1) };
        watch(&mut world, 3, shown);
        world.unmute(shown, Source::Microphone);
        world.mute(other, Source::Microphone);
        // The shortest turns may end before the first packet of their source.
        world.run(ms(20 + 20 * u64::from(turn % 3)));
    }
    let participants = [1, 2].map(|tag| world.client(tag).participant);
    let client = world.client(3);
    for packet in &client.received {
        let (mid, time) = (packet.mid.to_string(), u32::try_from(packet.timestamp & 0xffff_ffff).unwrap());
        let shown = client.slot_changes().filter(|change| change.mid == mid).filter_map(|change| change.shows);
        let begun = shown.filter(|source| time.wrapping_sub(source.rtp_timestamp).cast_signed() >= 0);
        let announced = begun.last().map(|source| source.participant);
        assert_eq!(announced, Some(participants[usize::from(packet.from) - 1]), "{packet:?}");
    }
    let heard: Vec<u8> = client.received.iter().filter(|packet| packet.audio).map(|packet| packet.from).collect();
    let switches = heard.windows(2).filter(|pair| pair[0] != pair[1]).count();
    assert!(switches > 15, "{switches} switches of audio");
}

#[test]
fn a_reordered_keyframe_is_forwarded_whole() {
    let slots = by_turns(ms(2));
    let video = slots.iter().find(|slot| !slot[0].audio).unwrap();
    let mut switches = 0;
    for three in video.windows(3).filter(|three| three[0].from != three[1].from) {
        switches += 1;
        assert_eq!(three[2].sequence, three[1].sequence + 1);
        assert_eq!(three[2].timestamp, three[1].timestamp, "both packets of the keyframe");
    }
    assert!(switches >= 18, "{switches} switches");
}

#[test]
fn sender_reports_stay_linear_over_a_hundred_switches() {
    let mut world = World::new(22, &[1]);
    world.slots = (1, 1);
    for tag in 1..=3 {
        world.join(tag, 0);
    }
    world.run(secs(2));
    let start = world.now;
    for turn in 0..100 {
        watch(&mut world, 3, 1 + turn % 2);
        world.run(ms(400));
    }
    let mid = *world.client(3).slots.last().unwrap();
    let reports: Vec<_> =
        world.client(3).reports.iter().filter(|(at, of, _)| *of == mid && *at >= start).copied().collect();
    assert!(reports.len() > 20, "{} reports", reports.len());
    let (first_at, _, first_time) = reports[0];
    for (at, _, time) in reports {
        assert_ne!(time, 0, "the report of an active slot contains its RTP timestamp");
        let elapsed = i64::try_from((at - first_at).as_millis()).unwrap();
        let line = i64::try_from(time).unwrap() - i64::try_from(first_time).unwrap();
        assert!((line / 90 - elapsed).abs() < 50, "{} ms for {elapsed} ms", line / 90);
    }
}

#[test]
fn many_keyframe_requests_become_one_request_to_the_publisher() {
    let mut world = World::new(23, &[1]);
    for tag in 1..=8 {
        world.join(tag, 0);
    }
    world.run(secs(2));
    let before = (world.client(1).keyframe_requests, world.sfu(0).stats());
    for viewer in 2..=8 {
        let mid = world.slot_showing(viewer, 1, MediaKind::Video);
        if let Some(mid) = mid {
            world.client(viewer).request_keyframe(mid);
        }
    }
    world.run(secs(1));
    let after = (world.client(1).keyframe_requests, world.sfu(0).stats());
    assert_eq!(after.0 - before.0, 1);
    assert!(after.1.keyframes_coalesced >= before.1.keyframes_coalesced + 3);
}

#[test]
fn the_slot_of_an_unpublished_track_is_idle() {
    let mut world = World::new(24, &[1]);
    world.join(1, 0);
    world.join(2, 0);
    world.run(secs(1));
    let mid = world.slot_showing(2, 1, MediaKind::Video).unwrap();
    world.leave(1);
    world.run(ms(100));
    assert_eq!(world.client(2).shown_in(mid), None);
}
