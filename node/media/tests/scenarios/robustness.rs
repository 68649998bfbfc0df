//! Events that must not disturb a call.

use std::net::SocketAddr;
use std::time::Duration;

use plenary_media::SfuError;
use plenary_media::io::{CloseReason, Command, OfferError, SessionEvent};
use plenary_model::Source;
use str0m::ice::{StunMessage, TransId};

use crate::common::{Quality, Received, Tag, World, ms, secs};

fn offer(world: &mut World, tag: Tag, sdp: &str, slots: Vec<String>) -> OfferError {
    let (session, worker) = (world.client(tag).session, world.client(tag).worker);
    let tracks = world.client(tag).tracks();
    world.command(worker, Command::Offer { session, request: 99, sdp: sdp.to_owned(), tracks, slots });
    let SessionEvent::Answer { request: 99, result: Err(error) } = world.client(tag).events.pop().unwrap().1 else {
        panic!("the offer was accepted")
    };
    error
}

#[test]
fn garbage_is_counted_and_not_answered() {
    let mut world = World::new(31, &[1]);
    world.join(1, 0);
    world.join(2, 0);
    world.run(secs(1));
    let stranger = SocketAddr::from(([203, 0, 113, 9], 1));
    let before = world.sfu(0).stats().unknown_datagrams;
    for length in 0..100_usize {
        for first in [0, 1, 20, 22, 128, 200, 255] {
            let mut garbage = vec![first; length];
            garbage.push(u8::try_from(length).unwrap());
            assert_eq!(world.datagram(0, stranger, &garbage), 0);
        }
    }
    assert_eq!(world.sfu(0).stats().unknown_datagrams - before, 700);
    let before = world.client(2).from(1, false).len();
    world.run(secs(1));
    assert!(world.client(2).from(1, false).len() > before + 50);
}

#[test]
fn a_rejected_m_line_can_be_recycled_with_a_new_mid() {
    let mut world = World::new(39, &[1]);
    world.join(1, 0);
    world.join(2, 0);
    let (session, sdp) = (world.client(1).session, world.client(1).offer(0, 1));
    let (tracks, slots) = (world.client(1).tracks(), world.client(1).slot_names());
    let camera = tracks[1].0.clone();
    // Offers the camera's m-line under a mid. libwebrtc rejects the m-line of a stopped transceiver.
    let is_accepted = |world: &mut World, mid: &str, is_stopped: bool| {
        let (mut sdp, mut tracks) = (sdp.clone(), tracks.clone());
        sdp = sdp.replacen(&format!(" {camera} "), &if is_stopped { " ".to_owned() } else { format!(" {mid} ") }, 1);
        sdp = sdp.replace(&format!("a=mid:{camera}\r"), &format!("a=mid:{mid}\r"));
        mid.clone_into(&mut tracks[1].0);
        if is_stopped {
            sdp = sdp.replacen("m=video 9", "m=video 0", 1);
            tracks.pop();
        }
        world.command(0, Command::Offer { session, request: 9, sdp, tracks, slots: slots.clone() });
        let mut answers = world.client(1).events.drain(..).filter_map(|(_, event)| {
            if let SessionEvent::Answer { result, .. } = event { Some(result.is_ok()) } else { None }
        });
        answers.next_back().unwrap()
    };
    assert!(is_accepted(&mut world, &camera, false));
    assert!(!is_accepted(&mut world, "second", false), "the m-line is in use");
    assert!(is_accepted(&mut world, &camera, true));
    assert!(is_accepted(&mut world, "second", false));
    assert!(is_accepted(&mut world, "second", true));
    world.run(secs(1));

    // The client itself has sent on its first mid all along.
    let before = world.client(2).from(1, false).len();
    assert!(is_accepted(&mut world, &camera, false));
    world.run_until(secs(3), |world| world.client(2).from(1, false).len() > before + 50);
}

#[test]
fn an_invalid_offer_leaves_the_session_unchanged() {
    let mut world = World::new(32, &[1]);
    world.join(1, 0);
    world.join(2, 0);
    world.run(secs(1));
    let slots = world.client(2).slot_names();
    let malformed = offer(&mut world, 2, "v=0\r\nnonsense", slots.clone());
    assert!(matches!(malformed, OfferError::Malformed(_)), "{malformed:?}");
    let good = world.client(2).offer(0, 1);
    let cut_short = good.split("m=").take(3).collect::<Vec<_>>().join("m=");
    let shorter = offer(&mut world, 2, &cut_short, slots.clone());
    assert!(matches!(shorter, OfferError::Unsupported(_) | OfferError::Mid { .. }), "{shorter:?}");
    for (unanswered, cause) in [
        ("m=text 9 RTP/AVP 98\r\na=mid:t\r\n", "mid t is neither audio nor video"),
        ("nonsense\r\nm=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:t\r\n", "mid t follows an invalid line"),
    ] {
        let answered_in_part = offer(&mut world, 2, &format!("{good}{unanswered}"), slots.clone());
        assert_eq!(answered_in_part, OfferError::Unsupported(cause.to_owned()));
    }
    let mut unknown = slots;
    unknown.push("nowhere".to_owned());
    let unknown = offer(&mut world, 2, &good, unknown);
    assert_eq!(
        unknown,
        OfferError::Mid { field: "slots", mid: "nowhere".to_owned(), problem: "the description has no such m-line" }
    );
    let before = world.client(2).from(1, false).len();
    world.run(secs(1));
    assert!(world.client(2).from(1, false).len() > before + 50);
}

#[test]
fn a_session_that_never_connects_is_closed() {
    let mut world = World::new(33, &[1]);
    world.access = Quality { loss: 100, ..Quality::GOOD };
    world.enter(1, 0);
    world.run(secs(14));
    let closed = |world: &mut World| {
        let events = &world.client(1).events;
        events.iter().find_map(|(_, event)| if let SessionEvent::Closed(reason) = event { Some(*reason) } else { None })
    };
    assert_eq!(closed(&mut world), None);
    world.run(secs(2));
    assert_eq!(closed(&mut world), Some(CloseReason::NeverConnected));
    assert_eq!(world.sfu(0).stats().sessions, 0);
}

#[test]
fn a_silent_session_is_closed() {
    let mut world = World::new(34, &[1]);
    world.join(1, 0);
    world.run(secs(1));
    world.access = Quality { loss: 100, ..Quality::GOOD };
    world.run(secs(8));
    let last = world.client(1).events.last().map(|(_, event)| event.clone());
    assert_eq!(last, Some(SessionEvent::Closed(CloseReason::MediaLost)));
}

#[test]
fn lost_packets_to_a_client_are_retransmitted() {
    let mut world = World::new(35, &[1]);
    world.join(1, 0);
    world.join(2, 0);
    world.run(secs(1));
    world.access = Quality { delay: ms(10), jitter: ms(2), loss: 3 };
    let from = world.client(1).packets_sent;
    world.run(secs(5));
    let to = world.client(1).packets_sent;
    world.access = Quality::GOOD;
    world.run(secs(1));
    // There are no NACKs for audio. Nearly all video packets arrive, although 3% are lost in each direction.
    let video = world.client(2).from(1, false);
    let video = video.iter().filter(|packet| (from..to).contains(&packet.number)).count();
    assert!(video >= 295, "{video} of 300 video packets");
}

#[test]
fn a_command_for_an_unknown_session_is_an_error() {
    let mut world = World::new(36, &[1]);
    world.enter(1, 0);
    let session = world.client(1).session;
    world.leave(1);
    let room = world.room();
    world.command(0, Command::CloseRoom(room));
    assert_eq!(world.sfu(0).stats().rooms, 0);
    let result = world.try_command(0, Command::CloseSession { session });
    assert_eq!(result, Err(SfuError::NoSession(session)));
}

#[test]
fn session_statistics_describe_the_path() {
    let mut world = World::new(37, &[1]);
    world.join(1, 0);
    world.join(2, 0);
    world.access = Quality { delay: ms(30), jitter: ms(2), loss: 4 };
    world.run(secs(10));
    let (publisher, viewer) = (world.client(1).session, world.client(2).session);
    let stats = world.sfu(0).session_stats(viewer).unwrap();
    let round_trip = stats.path.round_trip.unwrap();
    assert!(round_trip > ms(45) && round_trip < ms(75), "{round_trip:?}");
    let lost = stats.path.lost.unwrap();
    assert!(lost > 0.005 && lost < 0.15, "{lost}");
    let video =
        stats.slots.iter().find(|slot| slot.shows.is_some_and(|shown| shown.track.source == Source::Camera)).unwrap();
    assert_eq!(video.shows.unwrap().track.session, publisher);
    assert!(video.counts.packets > 500 && video.counts.nacked > 10 && video.counts.resent > 10, "{video:?}");
    let stats = world.sfu(0).session_stats(publisher).unwrap();
    let camera = stats.sources.iter().find(|source| source.source == Source::Camera).unwrap();
    assert!(camera.packets > 500 && camera.bytes > 500_000 && camera.keyframes_asked > 0, "{camera:?}");
    assert!(camera.lost < camera.packets / 50, "repaired: {camera:?}");

    // The client reports the jitter of all packets, and repaired ones are late. The others have only the path's.
    let mut audio = world.client(2).from(1, true);
    let (reported, highest) = (reported_audio_jitter(&mut world, 2), jitters(&audio).max().unwrap());
    assert!(reported > Duration::ZERO && reported <= highest, "{reported:?} of at most {highest:?}");
    let mut newest = 0;
    audio.retain(|packet| {
        newest = newest.max(packet.sequence);
        packet.sequence == newest
    });
    let in_order = jitters(&audio).sum::<Duration>() / u32::try_from(audio.len()).unwrap();
    assert!(audio.len() > 430 && in_order < ms(2), "{in_order:?} in {} packets", audio.len());
    world.access.loss = 0;
    world.run(secs(7));
    let reported = reported_audio_jitter(&mut world, 2);
    assert!(reported > Duration::ZERO && reported < ms(2), "{reported:?}");
}

fn reported_audio_jitter(world: &mut World, listener: Tag) -> Duration {
    let session = world.client(listener).session;
    let mut slots = world.sfu(0).session_stats(session).unwrap().slots.into_iter();
    slots.find(|slot| slot.shows.is_some_and(|shown| shown.track.source == Source::Microphone)).unwrap().jitter
}

/// RFC 3550 §6.4.1: the interarrival jitter after each audio packet.
fn jitters(audio: &[Received]) -> impl Iterator<Item = Duration> {
    let sent = |packet: &Received| Duration::from_micros(packet.timestamp * 1_000 / 48);
    audio.windows(2).scan(Duration::ZERO, move |jitter, pair| {
        let variation = (sent(&pair[0]) + (pair[1].at - pair[0].at)).abs_diff(sent(&pair[1]));
        *jitter = (*jitter * 15 + variation) / 16;
        Some(*jitter)
    })
}

#[test]
fn media_returns_from_a_path_that_a_client_nominates_but_does_not_use() {
    let mut world = World::new(38, &[1]);
    world.capturing = true;
    world.join(2, 0);
    world.join(1, 0);
    world.run(secs(2));
    let (_, first_check) = world.captured.datagrams.remove(0);
    let username = StunMessage::parse(&first_check).unwrap().username().unwrap();
    let password = world.client(2).answer.lines().find_map(|line| line.strip_prefix("a=ice-pwd:")).unwrap();
    let hmac = str0m::crypto::from_feature_flags().sha1_hmac_provider;
    let (controls, nominates, mut check) = (true, true, [0; 256]);
    let length = StunMessage::binding_request(username, TransId::new(), controls, 1, 1, nominates)
        .to_bytes(Some(password.as_bytes()), &mut check, |key, parts| hmac.sha1_hmac(key, parts))
        .unwrap();
    let unused = SocketAddr::new(world.client(2).address.ip(), 6_001);
    assert!(world.datagram(0, unused, &check[..length]) > 0, "the check is not answered");

    let before = world.client(2).from(1, true).len();
    world.captured.datagrams.clear();
    world.run_until(ms(300), |world| world.client(2).from(1, true).len() >= before + 5);
    let mut sent = world.captured.datagrams.iter().filter(|(source, _)| source.ip() == unused.ip());
    assert!(sent.all(|(_, datagram)| StunMessage::parse(datagram).is_err()), "the client has nominated its path again");
}
