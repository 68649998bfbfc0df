//! Recorders and speech recognisers get tracks on nodes without participants.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use plenary_codec::packet::{Lag, Packet};
use plenary_media::io::Command;
use plenary_media::tap::{TapId, TapPacket, TapTrack};
use plenary_model::{MediaKind, Source};

use crate::common::{Link, Quality, Tag, World, ms, secs};

const TAP: TapId = TapId::new(1);

/// Subscribes a tap on a worker to the camera and the microphone of a client's participant.
fn tap(world: &mut World, worker: usize, tag: Tag) {
    let (room, participant) = (world.room(), world.client(tag).participant);
    let tracks = [Source::Camera, Source::Microphone].map(|source| TapTrack::new(participant, source, 720));
    world.command(worker, Command::Tap { tap: TAP, room, tracks: tracks.to_vec() });
}

/// The packets of a source in the order of their sequence numbers, with the time of their arrival.
fn tapped(world: &World, source: Source) -> Vec<(Instant, &TapPacket)> {
    let mut packets: Vec<_> =
        world.tapped.iter().filter(|(_, packet)| packet.source == source).map(|(at, packet)| (*at, packet)).collect();
    packets.sort_by_key(|(_, packet)| packet.packet.sequence);
    packets
}

/// The number that the client has written into a packet.
fn number(packet: &Packet) -> u32 {
    let at = if packet.codec.is_audio() { 2 } else { 17 };
    packet.payload[at..at + 4].try_into().map(u32::from_be_bytes).unwrap()
}

/// Checks that the sequence numbers of a source have no gap.
fn assert_continuous(world: &World, source: Source) {
    let packets = tapped(world, source);
    assert!(packets.len() > 100, "{source:?}: {} packets", packets.len());
    // The latest packets may still overtake each other.
    let numbers = packets[..packets.len() - 4].iter().map(|(_, packet)| packet.packet.sequence);
    assert!(numbers.eq(0..packets.len() as u64 - 4), "{source:?}");
}

/// The longest time without a packet from a source.
fn longest_gap(world: &World, source: Source) -> Duration {
    let mut times: Vec<Instant> = tapped(world, source).into_iter().map(|(at, _)| at).collect();
    times.sort_unstable();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap()
}

#[test]
fn a_tap_on_another_node_gets_every_packet_although_some_are_lost() {
    let mut world = World::new(71, &[1, 1]);
    world.links = Quality { delay: ms(10), jitter: ms(4), loss: 5 };
    world.join(1, 0);
    tap(&mut world, 1, 1);
    world.run(secs(10));
    let recovered = world.sfu(1).stats().relay_recovered;
    assert!(recovered > 30, "{recovered} recovered");
    // The client uses one packet counter for both sources.
    let numbers: BTreeSet<u32> = world.tapped.iter().map(|(_, packet)| number(&packet.packet)).collect();
    let first = number(&tapped(&world, Source::Camera)[0].1.packet);
    // The last packets are still in transit.
    let last = world.client(1).packets_sent - 20;
    let missing: Vec<u32> = (first..last).filter(|number| !numbers.contains(number)).collect();
    assert!(last - first > 900 && missing.len() <= 1, "missing {missing:?} of {first} to {last}");
    for source in [Source::Camera, Source::Microphone] {
        let in_order = tapped(&world, source);
        let keeps_order = |pair: &[(Instant, &TapPacket)]| {
            let [before, after] = [0, 1].map(|at| &pair[at].1.packet);
            before.sequence < after.sequence
                && number(before) < number(after)
                && before.capture <= after.capture + ms(20)
        };
        assert!(in_order.windows(2).all(keeps_order), "{source:?}");
    }
}

#[test]
fn a_tap_gets_tracks_of_its_own_worker_and_of_others() {
    for worker in [0, 1] {
        let mut world = World::new(72, &[2]);
        world.join(1, 0);
        tap(&mut world, worker, 1);
        world.run(secs(3));
        assert_continuous(&world, Source::Camera);
        assert_continuous(&world, Source::Microphone);
    }
}

#[test]
fn nothing_comes_while_a_source_is_muted_and_then_it_continues_without_a_gap() {
    let mut world = World::new(73, &[1, 1]);
    world.join(1, 0);
    tap(&mut world, 1, 1);
    world.run(secs(2));
    for source in [Source::Camera, Source::Microphone] {
        world.mute(1, source);
    }
    world.run(ms(100));
    let before = world.tapped.len();
    // The client continues to send.
    world.run(secs(2));
    assert_eq!(world.tapped.len(), before);
    for source in [Source::Camera, Source::Microphone] {
        world.unmute(1, source);
    }
    world.run(secs(2));
    let first = world.tapped[before..].iter().find(|(_, packet)| packet.source.kind() == MediaKind::Video);
    assert!(first.is_some_and(|(_, packet)| packet.packet.keyframe), "the pictures before it are missing");
    assert_continuous(&world, Source::Camera);
    assert_continuous(&world, Source::Microphone);
}

#[test]
fn someone_who_moves_to_another_node_continues_as_the_same_participant() {
    // At any time between two frames, the new session's keyframe may overtake packets of the old one.
    for jitter in [1, 15] {
        for after in (500..533).step_by(4) {
            assert_continuous_move(ms(after), ms(jitter));
        }
    }
}

/// Moves a tapped publisher, whose new session starts to send `after` the move, over links with this jitter.
fn assert_continuous_move(after: Duration, jitter: Duration) {
    let mut world = World::new(74, &[1, 1, 1]);
    world.links.jitter = jitter;
    world.join(1, 0);
    tap(&mut world, 1, 1);
    world.run(secs(1));
    world.begin_move(1, 11, 2);
    world.run(after);
    world.finish_move(11);
    world.run(ms(500));
    world.leave(1);
    world.run(secs(2));
    let participant = world.client(11).participant;
    assert!(world.tapped.iter().all(|(_, packet)| packet.participant == participant));
    for (source, longest) in [(Source::Camera, ms(100)), (Source::Microphone, ms(60))] {
        assert_continuous(&world, source);
        let mut sessions: Vec<_> = tapped(&world, source).into_iter().map(|(_, packet)| packet.track.session).collect();
        sessions.dedup();
        assert_eq!(sessions, [1, 11].map(|tag| world.client(tag).session), "{source:?}");
        let gap = longest_gap(&world, source);
        assert!(gap <= longest, "nothing came of {source:?} for {gap:?}, after {after:?} with {jitter:?}");
    }
}

#[test]
fn nothing_is_relayed_for_a_tap_that_is_closed_or_wants_nothing() {
    let mut world = World::new(75, &[1, 1]);
    world.join(1, 0);
    let room = world.room();
    for end in [Command::Tap { tap: TAP, room, tracks: Vec::new() }, Command::CloseTap { tap: TAP, room }] {
        tap(&mut world, 1, 1);
        let before = world.link_media_frames;
        world.run(secs(2));
        assert!(world.link_media_frames > before + 100);
        world.command(1, end);
        let got = world.tapped.len();
        world.run(secs(2));
        let after = world.link_media_frames;
        world.run(secs(2));
        assert_eq!((world.link_media_frames, world.tapped.len()), (after, got));
    }
}

#[test]
fn restricted_tracks_reach_neither_taps_nor_unbound_slots() {
    let mut world = World::new(79, &[1, 1]);
    world.join(1, 0);
    world.join(2, 1);
    tap(&mut world, 1, 1);
    world.run(secs(3));
    world.restrict(1);
    world.run(secs(1));
    let counts = |world: &mut World| {
        [world.tapped.len(), world.client(2).from(1, true).len(), world.client(2).from(1, false).len()]
    };
    let before = counts(&mut world);
    assert!(before.iter().all(|count| *count > 0), "{before:?}");
    world.run(secs(2));
    assert_eq!(counts(&mut world), before);
}

/// Where the media of a publisher is held up.
#[derive(Debug, Clone, Copy)]
enum Delay {
    Uplink,
    Relay,
}

/// Selects a publisher some time after their media has begun to take three seconds, as a recorder does at their consent.
fn assert_nothing_from_before_the_selection(delay: Delay, worker: usize, after: Duration) {
    let mut world = World::new(79, &[2, 1]);
    world.join(1, 0);
    if matches!(delay, Delay::Relay) {
        // A subscriber keeps the tracks flowing to the tap's node.
        world.join(2, worker);
    }
    world.run(secs(12));
    let set = |world: &mut World, time| match delay {
        Delay::Uplink => world.set_uplink(1, Link::lossy(time, 0)),
        Delay::Relay => world.links.delay = time,
    };
    set(&mut world, secs(3));
    world.run(after.saturating_sub(Lag::STEP));
    let earlier = world.client(1).packets_sent;
    world.run(Lag::STEP);
    tap(&mut world, worker, 1);
    world.run(secs(4));
    let case = format!("{delay:?}, worker {worker}, after {after:?}");
    let first = tapped(&world, Source::Microphone).first().map(|(_, packet)| number(&packet.packet));
    // The client sends about a hundred packets a second.
    assert!(first.is_some_and(|first| first < earlier + 100), "{case}: speech begins at {first:?}, not {earlier}");
    set(&mut world, ms(10));
    world.run(secs(8));
    assert!(tapped(&world, Source::Camera).first().is_some_and(|(_, packet)| packet.packet.keyframe), "{case}");
    let oldest = world.tapped.iter().map(|(_, packet)| number(&packet.packet)).min();
    assert!(oldest >= Some(earlier), "{case}: packet {oldest:?} is from before {earlier}");
}

#[test]
fn media_that_arrives_late_is_left_out_if_it_was_captured_before_the_selection() {
    // During the stall with which the delay begins, after it, and when the capture times have followed it.
    for after in [secs(2), secs(4), secs(15)] {
        // The publisher's worker, another worker, and another node.
        for worker in [0, 1, 2] {
            assert_nothing_from_before_the_selection(Delay::Uplink, worker, after);
        }
        assert_nothing_from_before_the_selection(Delay::Relay, 2, after);
    }
}
