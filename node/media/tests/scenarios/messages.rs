//! Data channel messages between participants.

use std::time::Duration;

use plenary_media::message::Lane;

use crate::common::{Link, Quality, ReceivedMessage, Tag, World, ms, secs};

/// Ada is on one node with Dan; Bob and Cid are on two workers of another node.
const ADA: Tag = 1;
const BOB: Tag = 2;
const CID: Tag = 3;
const DAN: Tag = 4;
const EVE: Tag = 5;

/// SCTP waits at least a second before it retransmits, and twice as long after each further loss (RFC 9260 §6.3.3).
const DEADLINE: Duration = secs(60);

/// Creates a room with the first four participants, each with both data channels open.
fn meeting(seed: u64) -> World {
    let mut world = World::new(seed, &[1, 2]);
    world.lanes = Lane::ALL.to_vec();
    for (tag, worker) in [(ADA, 0), (BOB, 1), (CID, 2), (DAN, 0)] {
        world.join(tag, worker);
    }
    world.run(secs(1));
    world
}

/// The messages that one participant received from another, in order of arrival.
fn messages(world: &mut World, listener: Tag, speaker: Tag, lane: Lane) -> Vec<ReceivedMessage> {
    let from = world.client(speaker).participant;
    let messages = &world.client(listener).messages;
    messages.iter().filter(|message| message.from == from && message.lane == lane).cloned().collect()
}

fn contents(messages: &[ReceivedMessage]) -> Vec<Vec<u8>> {
    messages.iter().map(|message| message.contents.clone()).collect()
}

/// Runs until one participant has at least `count` messages from another, and returns them.
#[track_caller]
fn receive(world: &mut World, listener: Tag, speaker: Tag, lane: Lane, count: usize) -> Vec<ReceivedMessage> {
    let deadline = world.now + DEADLINE;
    loop {
        world.run(ms(100));
        let received = messages(world, listener, speaker, lane);
        if received.len() >= count {
            return received;
        }
        assert!(world.now < deadline, "{listener} has {} of {count} messages from {speaker}", received.len());
    }
}

#[test]
fn a_seed_replays_when_messages_arrive_over_a_lossy_network() {
    let [first, again, other] = [50, 50, 60].map(|seed| {
        let mut world = meeting(seed);
        let start = world.now;
        world.access = Quality { delay: ms(20), jitter: ms(10), loss: 5 };
        for number in 0..10 {
            assert!(world.send_message(ADA, Lane::Reliable, &[number; 2_000]));
        }
        let received = receive(&mut world, DAN, ADA, Lane::Reliable, 10);
        received.iter().map(|message| message.at - start).collect::<Vec<_>>()
    });
    assert_eq!(first, again);
    assert_ne!(first, other);
}

#[test]
fn reliable_messages_reach_all_others_once_and_in_order() {
    let mut world = meeting(51);
    world.access = Quality { delay: ms(20), jitter: ms(10), loss: 5 };
    // Two participants send at the same time. The messages fit one packet or need several.
    let message = |number: u8| vec![number; 1 + usize::from(number) * 97 % 5_000];
    for number in 0..50 {
        assert!(world.send_message(ADA, Lane::Reliable, &message(number)));
        assert!(world.send_message(CID, Lane::Reliable, &message(number)));
        world.run(ms(100));
    }
    let pairs = [ADA, BOB, CID, DAN].into_iter().flat_map(|listener| [(listener, ADA), (listener, CID)]);
    for (listener, speaker) in pairs.clone().filter(|(listener, speaker)| listener != speaker) {
        receive(&mut world, listener, speaker, Lane::Reliable, 50);
    }
    // A duplicate would come with a retransmission.
    world.run(secs(2));
    for (listener, speaker) in pairs {
        let messages = messages(&mut world, listener, speaker, Lane::Reliable);
        assert_eq!(messages.len(), if listener == speaker { 0 } else { 50 }, "{speaker} to {listener}");
        for (number, received) in (0_u8..).zip(messages) {
            assert_eq!(received.number, u32::from(number), "{speaker} to {listener}");
            assert!(received.contents == message(number), "{speaker} to {listener}: message {number} differs");
        }
    }
}

#[test]
fn single_messages_rarely_wait_for_a_retransmission_on_a_lossy_downlink() {
    let mut world = World::new(61, &[1]);
    world.lanes = vec![Lane::Reliable];
    world.join(ADA, 0);
    world.join(BOB, 0);
    world.run(secs(1));
    world.set_downlink(BOB, Link::lossy(ms(20), 5));
    world.run(secs(2));
    let mut sent = Vec::new();
    for number in 0..200 {
        sent.push(world.now);
        assert!(world.send_message(ADA, Lane::Reliable, &[number; 200]));
        world.run(ms(250));
    }
    let received = receive(&mut world, BOB, ADA, Lane::Reliable, sent.len());
    assert!(received.iter().map(|message| message.number).eq(0..200));
    let delays = received.iter().zip(sent).map(|(message, sent)| message.at - sent);
    let late: Vec<_> = delays.filter(|delay| *delay > ms(100)).collect();
    // Without copies, about ten packets are lost, and each holds up three messages.
    assert!(late.len() <= 12, "{late:?}");
}

#[test]
fn lossy_messages_arrive_at_most_once_with_their_sequence_number() {
    let mut world = meeting(52);
    let lossy = Quality { delay: ms(20), jitter: ms(10), loss: 10 };
    (world.access, world.links) = (lossy, lossy);
    for number in 0..200_u32 {
        assert!(world.send_message(ADA, Lane::Lossy, &number.to_be_bytes()));
        world.run(ms(20));
    }
    for listener in [BOB, CID, DAN] {
        receive(&mut world, listener, ADA, Lane::Lossy, 120);
    }
    // No event says that the others are lost, so leave time for retransmissions, which must not come.
    world.run(secs(5));
    for listener in [BOB, CID, DAN] {
        let messages = messages(&mut world, listener, ADA, Lane::Lossy);
        let mut numbers: Vec<u32> = messages.iter().map(|message| message.number).collect();
        numbers.sort_unstable();
        numbers.dedup();
        assert_eq!(numbers.len(), messages.len(), "no duplicates");
        // Each hop loses 10% of the messages, and there are two or three hops. Copies repair most of the last.
        assert!((120..190).contains(&messages.len()), "{listener} received {} messages", messages.len());
        let sent = |message: &ReceivedMessage| message.contents.as_slice().try_into().map(u32::from_be_bytes).unwrap();
        assert_eq!(messages.iter().find(|message| sent(message) < message.number), None);
    }
    assert!(messages(&mut world, ADA, ADA, Lane::Lossy).is_empty());
}

#[test]
fn a_client_without_data_channels_gets_no_messages() {
    let mut world = World::new(53, &[1, 1]);
    world.join(BOB, 1);
    assert!(!world.client(BOB).answer.contains("m=application"));
    world.lanes = vec![Lane::Reliable];
    world.join(ADA, 0);
    world.join(CID, 1);
    assert!(world.client(ADA).answer.contains("m=application"));
    world.run(secs(1));
    assert!(world.send_message(ADA, Lane::Reliable, b"hello"));
    assert!(!world.send_message(ADA, Lane::Lossy, b"hello"), "the channel was not opened");
    world.run(secs(1));
    assert_eq!(contents(&messages(&mut world, CID, ADA, Lane::Reliable)), [b"hello"]);
    assert!(world.client(BOB).messages.is_empty());
    assert!(world.client(BOB).from(ADA, true).len() > 50);
}

#[test]
fn data_channels_stay_open_when_the_slot_pool_grows() {
    let mut world = meeting(59);
    world.offer_more_slots(ADA, 2);
    world.run(secs(1));
    for lane in Lane::ALL {
        assert!(world.send_message(ADA, lane, b"still here") && world.send_message(BOB, lane, b"yes"));
        world.run(secs(1));
        assert_eq!(contents(&messages(&mut world, BOB, ADA, lane)), [b"still here"]);
        assert_eq!(contents(&messages(&mut world, ADA, BOB, lane)), [b"yes"]);
    }
    assert_eq!(world.client(ADA).closed_channels, 0);
}

#[test]
fn a_message_that_is_too_long_is_rejected_and_counted() {
    let mut world = meeting(54);
    let longest = Lane::Lossy.longest();
    assert!(world.send_message(ADA, Lane::Lossy, &vec![1; longest + 1]));
    assert!(world.send_message(ADA, Lane::Lossy, &vec![2; longest]));
    // The SDP answer contains the maximum message size, which the client enforces.
    assert!(!world.send_message(ADA, Lane::Reliable, &vec![3; Lane::Reliable.longest() + 1]));
    assert!(world.send_message(ADA, Lane::Reliable, &vec![4; Lane::Reliable.longest()]));
    world.run(secs(1));
    for listener in [BOB, CID, DAN] {
        let messages = &world.client(listener).messages;
        let mut lengths: Vec<usize> = messages.iter().map(|message| message.contents.len()).collect();
        lengths.sort_unstable();
        assert_eq!(lengths, [longest, Lane::Reliable.longest()]);
    }
    let stats = world.sfu(0).stats();
    assert_eq!((stats.messages_refused, stats.messages_received, stats.channels_closed), (1, 2, 0));
}

#[test]
fn closed_and_view_only_sessions_send_no_messages() {
    let mut world = meeting(55);
    world.view_only = true;
    world.join(EVE, 0);
    world.run(secs(1));
    assert!(world.send_message(EVE, Lane::Lossy, b"me too"));
    assert!(world.send_message(EVE, Lane::Reliable, b"me too"));
    world.run(secs(1));
    assert_eq!(world.sfu(0).stats().messages_refused, 2);
    assert_eq!(world.client(EVE).closed_channels, 1, "the reliable one");
    world.leave(DAN);
    world.send_message(DAN, Lane::Reliable, b"and I");
    world.run(secs(1));
    for listener in [BOB, CID] {
        assert!(world.client(listener).messages.is_empty());
    }
}

#[test]
fn a_message_flood_is_limited_and_delays_no_audio() {
    let mut world = meeting(56);
    let late = |world: &mut World, since| {
        let sound = world.client(BOB).from(DAN, true);
        let times: Vec<_> = sound.iter().map(|packet| packet.at).filter(|at| *at >= since).collect();
        assert!(times.len() > 90, "{} packets in two seconds", times.len());
        times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap()
    };
    let quiet = world.now;
    world.run(secs(2));
    let before = late(&mut world, quiet);
    let flooded = world.now;
    let (mut sent, mut closed) = (0_u32, 0);
    while world.now < flooded + secs(2) {
        // Send as much as the sender's network path can carry.
        while world.send_message(ADA, Lane::Reliable, &[7; 1_000]) | world.send_message(ADA, Lane::Lossy, &[8; 1_000]) {
            sent += 1;
        }
        world.run(ms(5));
        // Behave like an application that simply reopens its channel whenever it is closed.
        if world.client(ADA).closed_channels > closed {
            closed = world.client(ADA).closed_channels;
            world.client(ADA).open_channel(Lane::Reliable);
        }
    }
    assert!(late(&mut world, flooded) <= before + ms(2));
    let stats = world.sfu(0).stats();
    assert!(sent > 1_000 && closed > 0, "{sent} sent, {closed} closed");
    // The limit is a burst of 100 messages plus 100 per second.
    assert!((250..=310).contains(&stats.messages_received), "{stats:?}");
    assert!(stats.messages_refused > 500, "{stats:?}");
    assert_eq!(world.sfu(1).stats().channels_closed, 0, "the receivers are fast enough");
}

#[test]
fn a_slow_receiver_is_informed_and_does_not_slow_others() {
    let mut world = meeting(57);
    world.drop_packets_to(BOB, secs(4));
    let sent = 30_u8;
    for number in 0..sent {
        assert!(world.send_message(ADA, Lane::Lossy, &[number; 1_000]));
        assert!(world.send_message(ADA, Lane::Reliable, &vec![number; 14_000]));
        world.run(ms(150));
    }
    world.run_until(DEADLINE, |world| world.client(BOB).closed_channels > 0);
    let stats = world.sfu(1).stats();
    assert_eq!((stats.channels_closed, world.client(BOB).closed_channels), (1, 1));
    assert!(stats.messages_left_out > 10, "lossy messages are dropped first: {stats:?}");
    let kept = messages(&mut world, BOB, ADA, Lane::Reliable);
    assert!(
        kept.iter().map(|message| message.number).eq(0..u32::try_from(kept.len()).unwrap()),
        "no gap before the channel was closed"
    );
    assert_eq!(receive(&mut world, CID, ADA, Lane::Reliable, sent.into()).len(), usize::from(sent));
    world.client(BOB).open_channel(Lane::Reliable);
    world.run(secs(1));
    for lane in Lane::ALL {
        assert!(world.send_message(CID, lane, b"back?"));
        assert_eq!(contents(&receive(&mut world, BOB, CID, lane, 1)), [b"back?"]);
    }
}

/// Twenty participants simultaneously send as much as they can, to each other and to one participant on another node.
#[test]
fn message_floods_of_many_senders_are_limited_before_they_delay_media() {
    let mut world = World::new(58, &[1, 1]);
    world.slots = (1, 1);
    world.lanes = Lane::ALL.to_vec();
    for tag in 1..=20 {
        world.enter(tag, 0);
    }
    world.enter(21, 1);
    world.run(secs(2));
    let all_say = |world: &mut World, lane| {
        for tag in 1..=20 {
            for number in 0..100 {
                assert!(world.send_message(tag, lane, &[number]));
            }
        }
        world.run(ms(200));
        world.sfu(0).stats()
    };
    // 2,000 messages go to 19 receivers each, but the limit is a burst of 5,000 writes plus 20,000 per second.
    let stats = all_say(&mut world, Lane::Lossy);
    assert!((5_000..=9_000).contains(&stats.messages_sent), "{stats:?}");
    assert!(
        stats.messages_received > 1_000 && stats.messages_left_out > 5_000 && stats.channels_closed == 0,
        "{stats:?}"
    );
    world.run(secs(2));
    // The relay limit is a burst of 400 messages plus 2,000 per second.
    let relayed = stats.frames_sent.message;
    let stats = all_say(&mut world, Lane::Reliable);
    assert!((400..=800).contains(&(stats.frames_sent.message - relayed)), "{stats:?}");
    assert!(stats.channels_closed > 10, "{stats:?}");
    assert_eq!(world.sfu(0).stats().sessions, 20);
}
