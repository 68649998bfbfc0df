//! A screen is sent in AV1 to those who accept that, and in VP8 only while somebody else watches.

use std::time::{Duration, Instant};

use plenary_codec::packet::Codec;
use plenary_media::io::{Command, OfferError, SessionEvent};
use plenary_media::tap::{TapId, TapTrack};
use plenary_model::{Savings, Source};

use crate::common::{Link, Tag, World, ms, secs};

const TEACHER: Tag = 1;
const STUDENT: Tag = 2;
const GUEST: Tag = 3;
/// The capacity of a downlink that just fits the VP8, in bit/s.
const SLOW: u32 = 750_000;
const ONLY_VP8: [bool; 2] = [true, false];
const ONLY_AV1: [bool; 2] = [false, true];
/// The workers of each node, and those of the student and the guest. The teacher has the first.
const PLACES: [(&[u16], usize, usize); 4] = [(&[1], 0, 0), (&[2], 1, 1), (&[1, 1, 1], 1, 2), (&[1, 1, 1], 1, 0)];

fn enter(world: &mut World, tag: Tag, worker: usize, has_av1: bool, alternatives: bool) {
    world.has_av1 = has_av1;
    world.enter(tag, worker);
    world.set_savings(tag, Savings { alternatives, bundled_audio: false });
}

/// A teacher who offers a screen in both codecs.
fn empty_lecture(nodes: &[u16]) -> World {
    let mut world = World::new(106, nodes);
    (world.has_av1, world.sources) = (true, vec![Source::Microphone, Source::Screen]);
    world.join(TEACHER, 0);
    world.client(TEACHER).add_alternative();
    world.offer_more_slots(TEACHER, 0);
    world
}

fn lecture(nodes: &[u16], worker: usize) -> World {
    let mut world = empty_lecture(nodes);
    enter(&mut world, STUDENT, worker, true, true);
    settle(&mut world, ONLY_AV1);
    world
}

fn sent(world: &mut World) -> [bool; 2] {
    world.client(TEACHER).alternative.as_ref().unwrap().sent()
}

/// Waits until the teacher sends these codecs, and checks that it stays so.
#[track_caller]
fn settle(world: &mut World, codecs: [bool; 2]) {
    world.run_until(secs(8), |world| sent(world) == codecs);
    for _ in 0..20 {
        world.run(ms(200));
        assert_eq!(sent(world), codecs);
    }
}

/// The codecs that a client has received since then, in their order, and the longest time without video.
fn watched(world: &mut World, tag: Tag, since: Instant) -> (Vec<Codec>, Duration) {
    let mut packets = world.client(tag).from(TEACHER, false);
    packets.retain(|packet| packet.at >= since);
    let mut codecs: Vec<_> = packets.iter().map(|packet| if packet.is_av1 { Codec::Av1 } else { Codec::Vp8 }).collect();
    codecs.dedup();
    let times: Vec<Instant> =
        [since].into_iter().chain(packets.iter().map(|packet| packet.at)).chain([world.now]).collect();
    (codecs, times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap())
}

#[track_caller]
fn assert_watched(world: &mut World, tag: Tag, since: Instant, codecs: &[Codec], longest: Duration) {
    let (seen, gap) = watched(world, tag, since);
    assert!(seen == codecs && gap <= longest, "client {tag} saw {seen:?}, with a gap of {gap:?}");
}

#[test]
fn a_receiver_without_av1_comes_and_goes_unnoticed() {
    for ((nodes, student, guest), (has_av1, accepts)) in
        PLACES.into_iter().zip([(false, true), (true, false)].repeat(2))
    {
        let mut world = lecture(nodes, student);
        let start = world.now;
        enter(&mut world, GUEST, guest, has_av1, accepts);
        settle(&mut world, [true; 2]);
        assert_watched(&mut world, GUEST, start, &[Codec::Vp8], secs(1));
        world.leave(GUEST);
        settle(&mut world, ONLY_AV1);
        assert_watched(&mut world, STUDENT, start, &[Codec::Av1], ms(70));
    }
}

#[test]
fn another_student_starts_with_av1() {
    for (nodes, worker) in [(&[1][..], 0), (&[1, 1], 1)] {
        let mut world = lecture(nodes, worker);
        let start = world.now;
        enter(&mut world, GUEST, worker, true, true);
        settle(&mut world, ONLY_AV1);
        assert_watched(&mut world, GUEST, start, &[Codec::Av1], secs(1));
    }
}

#[test]
fn av1_ends_with_its_last_receiver() {
    let mut world = lecture(&[1, 1], 1);
    world.leave(STUDENT);
    settle(&mut world, ONLY_VP8);
}

#[test]
fn a_publisher_can_withdraw_the_alternative_and_offer_it_again() {
    for (nodes, worker, _) in PLACES {
        let mut world = lecture(nodes, worker);
        let start = world.now;
        for codecs in [ONLY_VP8, ONLY_AV1] {
            world.client(TEACHER).alternative.as_mut().unwrap().is_withdrawn = codecs == ONLY_VP8;
            world.offer_more_slots(TEACHER, 1);
            settle(&mut world, codecs);
        }
        assert_watched(&mut world, STUDENT, start, &[Codec::Av1, Codec::Vp8, Codec::Av1], ms(500));
    }
}

#[test]
fn an_alternative_that_never_arrives_costs_nobody_the_picture() {
    let mut world = empty_lecture(&[1, 1]);
    world.client(TEACHER).alternative.as_mut().unwrap().is_broken = true;
    for (tag, worker) in [(STUDENT, 1), (GUEST, 0)] {
        let start = world.now;
        enter(&mut world, tag, worker, true, true);
        settle(&mut world, [true; 2]);
        assert_watched(&mut world, tag, start, &[Codec::Vp8], secs(1));
    }
}

#[test]
fn a_tap_gets_av1_only_if_it_accepts_that() {
    for (accepts_av1, codec, codecs) in [(false, Codec::Vp8, [true; 2]), (true, Codec::Av1, ONLY_AV1)] {
        let mut world = lecture(&[1, 1], 1);
        let (start, room, participant) = (world.now, world.room(), world.client(TEACHER).participant);
        let tracks = vec![TapTrack { accepts_av1, ..TapTrack::new(participant, Source::Screen, u16::MAX) }];
        world.command(1, Command::Tap { tap: TapId::new(1), room, tracks });
        settle(&mut world, codecs);
        assert!(world.tapped.len() > 100 && world.tapped[0].0 < start + secs(1));
        assert!(world.tapped.iter().all(|(_, tapped)| tapped.packet.codec == codec));
        assert_watched(&mut world, STUDENT, start, &[Codec::Av1], ms(70));
    }
}

/// The latest limits of the codecs that the teacher sends, in bit/s.
fn limits(world: &mut World) -> Vec<u32> {
    let latest = world.client(TEACHER).events.iter().rev().find_map(|(_, event)| {
        let SessionEvent::Layers { source: Source::Screen, bitrates, .. } = event else { return None };
        Some(bitrates.clone())
    });
    latest.unwrap()
}

fn enter_slowly(world: &mut World, tag: Tag, has_av1: bool) {
    enter(world, tag, 1, has_av1, true);
    world.set_downlink(tag, Link { bitrate: Some(SLOW.into()), ..Link::lossy(ms(10), 0) });
    world.run(secs(10));
}

#[test]
fn a_slow_receiver_limits_both_codecs_while_it_waits_for_av1() {
    let mut world = empty_lecture(&[1, 1]);
    world.client(TEACHER).alternative.as_mut().unwrap().is_broken = true;
    enter_slowly(&mut world, STUDENT, true);
    let limits = limits(&mut world);
    assert!(limits.len() == 2 && limits.iter().all(|limit| (1..2 * SLOW).contains(limit)), "{limits:?}");
}

#[test]
fn a_slow_receiver_without_av1_does_not_limit_a_recording() {
    let mut world = lecture(&[1, 1], 1);
    enter_slowly(&mut world, GUEST, false);
    let alone = limits(&mut world)[0];
    let (room, participant) = (world.room(), world.client(TEACHER).participant);
    let tracks = vec![TapTrack::new(participant, Source::Screen, u16::MAX)];
    world.command(1, Command::Tap { tap: TapId::new(1), room, tracks });
    world.run(secs(2));
    let recorded = limits(&mut world)[0];
    assert!((1..2 * SLOW).contains(&alone) && recorded > 2 * alone, "{alone}, then {recorded}");
}

#[test]
fn only_a_screen_can_have_an_alternative() {
    let mut world = World::new(106, &[1]);
    world.has_av1 = true;
    world.join(TEACHER, 0);
    world.client(TEACHER).add_alternative();
    world.offer_more_slots(TEACHER, 0);
    world.run(ms(100));
    let is_refusal = |(_, event): &(Instant, SessionEvent)| {
        matches!(event, SessionEvent::Answer { result: Err(OfferError::Mid { field: "tracks", .. }), .. })
    };
    assert!(world.client(TEACHER).events.iter().any(is_refusal));
}
