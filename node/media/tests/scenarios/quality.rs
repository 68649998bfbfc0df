//! The measurements for the quality history.

use plenary_media::stats::{DirectionStats, LayerRank, QualityStats};
use plenary_model::Source;

use crate::common::{Quality, Tag, World, ms, secs};

fn stats(world: &mut World, tag: Tag) -> QualityStats {
    let (worker, session) = (world.client(tag).worker, world.client(tag).session);
    world.sfu(worker).quality_stats().into_iter().find(|stats| stats.session == session).unwrap()
}

/// The freezes of the uplink and of the downlink.
fn freezes(world: &mut World, tag: Tag) -> (u64, u64) {
    let stats = stats(world, tag);
    (stats.uplink.freezes, stats.downlink.freezes)
}

#[test]
fn loss_is_counted_before_retransmission_and_reordering_is_no_loss() {
    let mut world = World::new(1, &[1]);
    world.join(1, 0);
    world.join(2, 0);
    world.run(secs(2));
    let before = stats(&mut world, 1);
    assert!(before.uplink.packets > 150 && before.uplink.lost <= 1, "{before:?}");
    assert_eq!([before.uplink.layer, before.downlink.layer], [Some(LayerRank::Large); 2]);

    world.access = Quality { loss: 15, ..Quality::GOOD };
    world.run(secs(10));
    let after = stats(&mut world, 1);
    let percent = |a: DirectionStats, b: DirectionStats| (b.lost - a.lost) * 100 / (b.packets - a.packets);
    assert!((11..=19).contains(&percent(before.uplink, after.uplink)), "{after:?}");
    // Downlink loss is only what the client's feedback reports as lost, which can be less than the actual loss.
    assert!((5..=19).contains(&percent(before.downlink, after.downlink)), "{after:?}");
}

#[test]
fn a_camera_that_stops_freezes_for_its_publisher_and_its_subscribers_on_all_nodes() {
    let mut world = World::new(2, &[1, 1]);
    for (tag, worker) in [(1, 0), (2, 0), (3, 1)] {
        world.join(tag, worker);
    }
    world.run(secs(2));
    world.client(1).skip_frames(6);
    world.run(secs(2));
    assert_eq!([1, 2, 3].map(|tag| freezes(&mut world, tag)), [(0, 0); 3], "a fifth of a second is no freeze");

    world.client(1).skip_frames(30);
    world.run(secs(4));
    assert_eq!([1, 2, 3].map(|tag| freezes(&mut world, tag)), [(1, 0), (0, 1), (0, 1)]);
}

#[test]
fn a_camera_that_is_switched_off_does_not_freeze() {
    let mut world = World::new(3, &[1]);
    world.join(1, 0);
    world.join(2, 0);
    world.run(secs(2));
    world.client(1).skip_frames(60);
    world.run(ms(900));
    assert!(!stats(&mut world, 2).lacks_bandwidth, "the subscriber is not blamed for the pause");
    world.mute(1, Source::Camera);
    world.run(secs(1));
    world.unmute(1, Source::Camera);
    world.run(secs(2));
    assert_eq!([1, 2].map(|tag| freezes(&mut world, tag)), [(0, 0); 2]);
}

#[test]
fn only_speech_that_a_relay_fails_to_repair_is_lost_for_the_listeners_behind_it() {
    let mut world = World::new(4, &[1, 1]);
    for (tag, worker) in [(1, 0), (2, 1)] {
        world.join(tag, worker);
    }
    world.run(secs(2));
    let mut percent_lost = |loss| {
        world.links.loss = loss;
        let before = stats(&mut world, 2).relayed_audio;
        world.run(secs(10));
        let after = stats(&mut world, 2).relayed_audio;
        (after.lost - before.lost) * 100 / (after.packets - before.packets)
    };
    let [clean, repaired, broken] = [0, 10, 65].map(&mut percent_lost);
    assert!(clean == 0 && repaired < 2 && broken > 10, "{clean} %, {repaired} %, {broken} %");
}
