//! Publishing applications other than browsers (`common/client/encoder.rs`).

use plenary_media::io::SessionEvent;

use crate::common::{Quality, World, ms, secs};

#[test]
fn a_recorder_gets_retransmissions_on_the_same_ssrc() {
    let mut world = World::new(1, &[1]);
    world.join(2, 0);
    world.encodes = true;
    world.join(1, 0);
    world.run(secs(2));
    let before = world.client(2).from(1, false).len();
    world.access = Quality { loss: 5, ..Quality::GOOD };
    world.run(secs(10));
    world.access = Quality::GOOD;
    world.run(secs(2));
    let resent = world.client(1).encoder.as_ref().unwrap().resent;
    assert!(resent > 20, "{resent} were requested again");
    let came = world.client(2).from(1, false).len() - before;
    assert!(came > 710, "{came} of 720 video packets in 12 s");
}

#[test]
fn an_encoder_without_stun_checks_is_kept_while_it_sends() {
    let mut world = World::new(2, &[1]);
    world.join(2, 0);
    world.encodes = true;
    world.join(1, 0);
    world.run(secs(60));
    let before = world.client(2).from(1, true).len();
    world.run(secs(10));
    assert_eq!(world.client(2).from(1, true).len() - before, 500, "one audio packet every 20 ms");
    assert!(world.client(2).from(1, false).len() > 1_800, "30 frames per second, of two packets each");
}

/// ICE consent expires after 30 s (RFC 7675 §5.1).
#[test]
fn a_silent_microphone_alone_keeps_a_call_across_nodes_open_without_stun_checks() {
    let mut world = World::new(3, &[1, 1]);
    world.join(2, 1);
    world.encodes = true;
    world.join(1, 0);
    world.run(secs(1));
    for tag in [1, 2] {
        assert!(world.client(tag).answer.contains("usedtx=1"), "{tag} is not asked to omit silence");
        world.client(tag).skip_frames(36 * 30);
        world.client(tag).set_level(-127);
    }
    // For 36 s, there is one packet every 400 ms (RFC 7587 §3.1.3).
    for _ in 0..90 {
        world.clients.iter_mut().for_each(|client| client.skip_audio(19));
        world.run(ms(400));
    }
    let start = world.now;
    world.clients.iter_mut().for_each(|client| client.set_level(-20));
    for (viewer, shown, audio) in [(1, 2, true), (2, 1, true), (1, 2, false), (2, 1, false)] {
        world.run_until(secs(5), |world| {
            world.client(viewer).from(shown, audio).iter().filter(|packet| packet.at > start).count() > 20
        });
    }
    for (_, event) in world.clients.iter().flat_map(|client| &client.events) {
        assert!(!matches!(event, SessionEvent::Silent | SessionEvent::Closed(_)), "{event:?}");
    }
}
