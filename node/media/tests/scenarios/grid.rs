//! A subscriber of many videos gets their packets together, at the cost of a short wait.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plenary_media::io::{Input, Interest, VideoInterest};

use crate::common::{Link, Tag, World, ms, secs};

const CAMERAS: Tag = 10;
const GRID: Tag = 11;
/// Subscribes to too few videos for a wait.
const STRIP: Tag = 12;

/// Ten cameras whose frames are spread in time. Only two clients subscribe.
fn seminar(audio: bool) -> World {
    let mut world = World::new(89, &[1]);
    world.access = Link::lossy(ms(1), 0).quality;
    hold_grids(&mut world, true);
    world.slots = (0, 0);
    for tag in 1..=CAMERAS {
        world.join(tag, 0);
        world.run(ms(3));
    }
    world.slots = (3, CAMERAS.into());
    for (tag, max) in [(GRID, CAMERAS), (STRIP, 3)] {
        world.enter(tag, 0);
        world.interest(tag, Interest { video: VideoInterest::Speakers { max: max.into() }, audio });
    }
    world.run(secs(6));
    [GRID, STRIP].into_iter().for_each(|tag| world.client(tag).received.clear());
    world
}

fn hold_grids(world: &mut World, holds: bool) {
    let now = world.now;
    world.sfu_mut(0).handle_input(now, Input::HoldGrids(holds)).unwrap();
}

/// How much later than the strip the grid got each packet that both have.
fn waits(world: &mut World, audio: bool) -> Vec<Duration> {
    let [grid, strip] = [GRID, STRIP].map(|tag| {
        let packets = world.client(tag).received.iter().filter(|packet| packet.audio == audio);
        packets.map(|packet| ((packet.from, packet.number), packet.at)).collect::<BTreeMap<_, _>>()
    });
    let waits: Vec<_> = strip.iter().filter_map(|(id, at)| Some(*grid.get(id)? - *at)).collect();
    assert!(waits.len() > 100, "only {} packets can be compared", waits.len());
    waits
}

fn cameras(world: &mut World) -> usize {
    (1..=CAMERAS).filter(|tag| !world.client(GRID).from(*tag, false).is_empty()).count()
}

#[test]
fn a_grid_gets_video_in_batches_within_ten_milliseconds() {
    let mut world = seminar(false);
    world.run(secs(2));
    assert_eq!(cameras(&mut world), usize::from(CAMERAS));
    let longest = waits(&mut world, false).into_iter().max().unwrap();
    assert!(ms(3) < longest && longest <= ms(10), "the longest wait is {longest:?}");
    let received = &world.client(GRID).received;
    let batches = received.iter().map(|packet| packet.at).collect::<BTreeSet<_>>().len();
    assert!(received.len() >= 4 * batches, "{} packets came in {batches} batches", received.len());
}

#[test]
fn a_worker_with_idle_time_holds_no_video() {
    let mut world = seminar(false);
    hold_grids(&mut world, false);
    world.run(ms(300));
    [GRID, STRIP].into_iter().for_each(|tag| world.client(tag).received.clear());
    world.run(secs(2));
    assert_eq!(waits(&mut world, false).into_iter().max(), Some(Duration::ZERO));
}

#[test]
fn audio_never_waits() {
    let mut world = seminar(true);
    world.run(secs(2));
    assert_eq!(waits(&mut world, true).into_iter().max(), Some(Duration::ZERO));
}

#[test]
fn batches_do_not_make_random_loss_look_like_congestion() {
    let mut world = seminar(true);
    world.set_downlink(GRID, Link::lossy(ms(20), 5));
    world.run(secs(8));
    world.client(GRID).received.clear();
    world.run(secs(1));
    assert_eq!(cameras(&mut world), usize::from(CAMERAS));
}

#[test]
fn a_grid_shrinks_to_fit_a_narrow_path() {
    let mut world = seminar(true);
    world.set_downlink(GRID, Link { bitrate: Some(2_500_000), ..Link::lossy(ms(1), 0) });
    // After about nine seconds the estimate rises again, and briefly tries more cameras than fit.
    world.run(secs(6));
    [GRID, STRIP].into_iter().for_each(|tag| world.client(tag).received.clear());
    world.run(secs(2));
    assert!((2..=5).contains(&cameras(&mut world)), "{} cameras of 500 kbit/s", cameras(&mut world));
    // By now the queue has drained, and that attempt must not delay speech.
    [GRID, STRIP].into_iter().for_each(|tag| world.client(tag).received.clear());
    world.run(secs(2));
    assert!(waits(&mut world, true).into_iter().max() < Some(ms(100)));
}

#[test]
fn an_overloaded_worker_holds_no_video() {
    let mut world = seminar(false);
    let now = world.now;
    world.sfu_mut(0).handle_input(now, Input::ScaleVideo { percent: 95, is_urgent: false }).unwrap();
    world.run(ms(300));
    [GRID, STRIP].into_iter().for_each(|tag| world.client(tag).received.clear());
    world.run(secs(2));
    assert!(world.sfu(0).sheds_video() && cameras(&mut world) >= 8);
    assert_eq!(waits(&mut world, false).into_iter().max(), Some(Duration::ZERO));
}

#[test]
fn a_subscriber_can_leave_while_its_video_is_held() {
    let mut world = seminar(false);
    world.run_until(secs(1), |world| {
        let Some(last) = world.client(STRIP).received.last().copied() else { return false };
        world.client(GRID).from(last.from, false).iter().all(|packet| packet.number < last.number)
    });
    world.leave(GRID);
    world.run(secs(1));
    assert_eq!(world.sfu(0).stats().faults, 0);
    assert!(world.client(STRIP).received.len() > 150);
}
