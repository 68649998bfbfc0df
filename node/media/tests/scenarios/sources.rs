//! Publishers with several sources of one type.

use plenary_media::io::{Command, Interest, VideoInterest, WantedTrack};
use plenary_media::tap::{TapId, TapTrack};
use plenary_model::Source;

use crate::common::{World, secs};

fn nth(source: Source, index: u8) -> Source {
    source.with_index(index).unwrap()
}

/// Two nodes, with client 1 and its sources on the first, and client 2 on the second.
fn world_with(sources: Vec<Source>) -> World {
    let mut world = World::new(63, &[1, 1]);
    let usual = std::mem::replace(&mut world.sources, sources);
    world.join(1, 0);
    world.sources = usual;
    world.join(2, 1);
    world
}

#[test]
fn the_last_sources_reach_subscribers_and_taps_on_another_node() {
    let sources = [Source::Microphone, Source::Camera].map(|source| nth(source, Source::PER_TYPE - 1));
    let mut world = world_with(sources.to_vec());
    let (room, participant) = (world.room(), world.client(1).participant);
    let tracks = sources.map(|source| TapTrack::new(participant, source, 720)).to_vec();
    world.command(1, Command::Tap { tap: TapId::new(1), room, tracks });
    world.run(secs(3));
    for (source, is_audio) in sources.into_iter().zip([true, false]) {
        assert!(world.client(2).from(1, is_audio).len() > 100, "{source}");
        assert!(world.tapped.iter().filter(|(_, packet)| packet.source == source).count() > 100, "{source}");
    }
}

#[test]
fn a_second_camera_is_forwarded_only_while_the_first_is_muted() {
    for is_named in [false, true] {
        let mut world = world_with(vec![Source::Microphone, nth(Source::Camera, 1), Source::Camera]);
        if is_named {
            let participant = world.client(1).participant;
            let camera = WantedTrack { participant, source: Source::Camera, width: 0, height: 0 };
            world.interest(2, Interest { video: VideoInterest::Tracks(vec![camera]), audio: true });
        }
        world.run(secs(2));
        assert_eq!(world.client(2).from(1, false).len(), 0, "named: {is_named}");
        world.mute(1, Source::Camera);
        world.run(secs(3));
        assert!(world.client(2).from(1, false).len() > 100, "named: {is_named}");
    }
}

#[test]
fn one_publisher_does_not_fill_all_audio_slots() {
    let microphones = (1..4).map(|index| nth(Source::Microphone, index));
    let mut world = world_with([Source::Microphone, Source::Camera].into_iter().chain(microphones).collect());
    // A track that has never been loud ranks behind all those of an earlier session.
    world.client(2).set_level(-127);
    world.join(3, 0);
    world.run(secs(3));
    assert!(world.client(3).from(2, true).len() > 100);
}
