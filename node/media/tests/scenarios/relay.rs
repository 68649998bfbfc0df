//! Rooms on several workers and nodes.

use std::collections::BTreeSet;
use std::time::{Instant, SystemTime};

use plenary_codec::size::Size;
use plenary_media::io::{Command, Input, Interest, MemberView, Output, Peer, RoomView, Settings, VideoInterest};
use plenary_media::layer::{Budget, Budgets, LayerId, LayerShape};
use plenary_media::relay::{Cascade, Frame};
use plenary_media::{Sfu, generate_certificate};
use plenary_model::{NodeId, ParticipantId, PublishedTrack, RoomId, SessionId, Source, TrackId};
use uuid::Uuid;

use crate::common::{Quality, World, ms, secs};

fn see_and_hear_each_other(world: &mut World, tags: &[u8]) {
    for viewer in tags {
        for shown in tags.iter().filter(|shown| *shown != viewer) {
            let video = world.client(*viewer).from(*shown, false).len();
            let audio = world.client(*viewer).from(*shown, true).len();
            assert!(video > 120 && audio > 100, "{viewer} got {video} and {audio} packets of {shown}");
        }
    }
}

#[test]
fn two_workers_of_a_node_share_a_room() {
    let mut world = World::new(11, &[2]);
    world.join(1, 0);
    world.join(2, 1);
    world.run(secs(3));
    see_and_hear_each_other(&mut world, &[1, 2]);
    assert_eq!(world.link_media_frames, 0);
}

#[test]
fn nodes_with_several_workers_share_a_room() {
    let mut world = World::new(12, &[3, 2]);
    world.join(1, 0);
    world.join(2, 2);
    world.join(3, 3);
    world.join(4, 4);
    world.run(secs(4));
    see_and_hear_each_other(&mut world, &[1, 2, 3, 4]);
}

#[test]
fn packets_lost_on_a_link_are_nacked() {
    let mut world = World::new(13, &[1, 1]);
    world.links = Quality { delay: ms(10), jitter: ms(4), loss: 5 };
    world.join(1, 0);
    world.join(2, 1);
    world.run(secs(10));
    let (first, last) = (world.client(2).from(1, false)[0].number, world.client(1).packets_sent);
    // The last packets are still in transit, or being repaired.
    world.links.loss = 0;
    world.run(ms(150));
    assert_eq!(world.client(2).missing(1, first..last), [0; 0]);

    let losses = world.link_losses.iter().filter(|(to, _)| *to == NodeId::new(2));
    let [audio, video] =
        [true, false].map(|audio| losses.clone().filter(|(_, lost)| lost.codec.is_audio() == audio).count() as u64);
    let (nacked, recovered) = (world.sfu(1).stats().relay_nacked, world.sfu(1).stats().relay_recovered);
    let counts = format!("{audio} audio and {video} video packets lost, {nacked} requested, {recovered} recovered");
    assert!(audio > 15 && video > 15 && recovered > 30, "{counts}");
    // All lost video is requested, but little audio: after a NACK, audio is sent twice for a while.
    assert!((video + 1..video + audio / 3).contains(&nacked), "{counts}");
}

#[test]
fn a_link_carries_one_copy_for_two_subscribers() {
    let mut world = World::new(14, &[1, 2]);
    world.join(1, 0);
    world.join(2, 1);
    world.join(3, 2);
    world.interest(1, Interest { video: VideoInterest::Speakers { max: 0 }, audio: false });
    world.mute(2, Source::Microphone);
    world.mute(3, Source::Microphone);
    world.run(secs(3));
    let (bytes, published) = (world.link_media_bytes, world.client(1).published_bytes);
    world.run(secs(5));
    let relayed = world.link_media_bytes - bytes;
    let published = world.client(1).published_bytes - published;
    assert!(relayed * 100 <= published * 105, "{relayed} relayed of {published} published");
    assert!(relayed * 100 >= published * 90, "{relayed} relayed of {published} published");
}

#[test]
fn an_unsubscribed_track_is_not_relayed() {
    let mut world = World::new(15, &[1, 1]);
    world.join(1, 0);
    world.join(2, 1);
    world.run(secs(2));
    assert!(world.link_media_frames > 100);
    world.leave(2);
    world.run(secs(2));
    let after = world.link_media_frames;
    world.run(secs(2));
    assert_eq!(world.link_media_frames, after);
}

#[test]
fn a_node_that_misses_a_short_pause_continues_to_get_media() {
    let mut world = World::new(17, &[1, 1]);
    world.join(1, 0);
    world.join(2, 1);
    world.run(secs(1));
    world.pause_on(0);
    world.run(ms(200));
    let before = [false, true].map(|audio| world.client(2).from(1, audio).len());
    world.run(secs(1));
    let after = [false, true].map(|audio| world.client(2).from(1, audio).len());
    assert!(after[0] > before[0] + 30 && after[1] > before[1] + 30, "{before:?}, then {after:?}");
}

#[test]
fn relaying_resumes_with_the_link() {
    let mut world = World::new(16, &[1, 1]);
    world.join(1, 0);
    world.join(2, 1);
    world.run(secs(1));
    world.cut(false);
    world.run(ms(200));
    let before = world.client(2).from(1, false).len();
    world.run(secs(1));
    assert_eq!(world.client(2).from(1, false).len(), before);
    world.cut(true);
    world.run(secs(1));
    assert!(world.client(2).from(1, false).len() > before + 30);
}

/// The budgets that a node reports upstream within a second after a track appears in the room.
fn reported_budgets(sfu: &mut Sfu, now: &mut Instant, view: &RoomView, track: TrackId) -> Option<Budgets> {
    let (room, origin) = (view.room, Peer::Node(view.members[0].node));
    sfu.handle_input(*now, Input::Command(Command::Room(view.clone()))).unwrap();
    let size = Size { width: 640, height: 360 };
    let shapes = vec![LayerShape { size, bitrate: 800_000, active: true, ..LayerShape::default() }];
    let mut reported = None;
    let mut take_outputs = |sfu: &mut Sfu| {
        while let Some(output) = sfu.poll_output() {
            if let Output::Relay { to, frame: Frame::Budgets { budgets, .. } } = output
                && to == origin
            {
                reported = Some(budgets);
            }
        }
    };
    take_outputs(sfu);
    sfu.handle_input(*now, Input::Relay { from: origin, frame: Frame::Shapes { room, track, shapes } }).unwrap();
    let end = *now + secs(1);
    take_outputs(sfu);
    while let Some((at, _)) = sfu.poll_timeout().filter(|(at, _)| *at < end) {
        *now = at.max(*now);
        sfu.handle_input(*now, Input::Timeout).unwrap();
        take_outputs(sfu);
    }
    reported
}

#[test]
#[expect(clippy::disallowed_methods, reason = "an Instant can't be made otherwise; the scenario counts from here")]
fn a_node_keeps_what_others_report_about_a_track_until_it_knows_the_track() {
    let mut now = Instant::now() + secs(3_600);
    let [publisher, here, below] = [1, 2, 3].map(NodeId::new);
    let settings = Settings {
        node: here,
        worker: 0,
        workers: 1,
        host_candidates: Vec::new(),
        loudest: 3,
        max_video_height: 2_160,
        linger: ms(500),
        seed: 18,
        time: SystemTime::UNIX_EPOCH,
    };
    let mut sfu = Sfu::new(now, settings, generate_certificate());
    let (room, session) = (RoomId::from_uuid(Uuid::from_u128(1)), SessionId::from_uuid(Uuid::from_u128(2)));
    let track = TrackId { session, source: Source::Camera };
    let member = MemberView {
        participant: ParticipantId::from_uuid(Uuid::from_u128(3)),
        session,
        node: publisher,
        worker: 0,
        tracks: vec![PublishedTrack { source: Source::Camera, muted: false }],
        is_restricted: false,
    };
    let locations: BTreeSet<(NodeId, u16)> = [publisher, here, below].map(|node| (node, 0)).into();
    let view = RoomView { room, members: vec![member], locations, cascade: Cascade::default() };
    let budgets = [Budget { subscribers: 1, bits: 600_000, only_tapped: false }, Budget::default(), Budget::default()];
    for input in [
        Input::PeerUp(Peer::Node(publisher)),
        Input::PeerUp(Peer::Node(below)),
        Input::Relay {
            from: Peer::Node(below),
            frame: Frame::Pull { room, layer: LayerId::lowest(track), handle: 7, continues: false },
        },
        Input::Relay { from: Peer::Node(below), frame: Frame::Budgets { room, track, budgets } },
    ] {
        sfu.handle_input(now, input).unwrap();
    }
    assert_eq!(reported_budgets(&mut sfu, &mut now, &view, track), Some(budgets));
    // The publisher is briefly absent, which the downstream node does not notice.
    let without = RoomView { members: Vec::new(), ..view.clone() };
    sfu.handle_input(now, Input::Command(Command::Room(without))).unwrap();
    assert_eq!(reported_budgets(&mut sfu, &mut now, &view, track), Some(budgets), "again");
}
