//! Sessions that their transport controls.

use plenary_media::io::SessionEvent;
use plenary_media::message::Lane;
use plenary_model::{Binding, ControlRequest, MediaKind, SessionOptions, Source};

use crate::common::{Link, World, ms, secs};

const OPTIONS: SessionOptions = SessionOptions {
    bound_slots: true,
    opaque_data: true,
    without_red: true,
    outage: secs(15),
    prompts_nomination: false,
};

/// Client 1 publishes. Client 2 is connected without slots, and survives an outage of 15 s.
fn connected(seed: u64) -> World {
    connected_with(seed, OPTIONS)
}

fn connected_with(seed: u64, options: SessionOptions) -> World {
    let mut world = World::new(seed, &[1]);
    world.join(1, 0);
    world.enter_controlled(2, 0, options);
    world.offer_to(2, &[]);
    world.run_until(secs(5), |world| world.client(2).connected);
    world
}

fn subscribe(world: &mut World) {
    world.offer_to(2, &[MediaKind::Video]);
    let (mid, participant) = (world.client(2).slot_names().remove(0), world.client(1).participant);
    let binding = Binding { mid, participant, source: Source::Camera, size: (640, 360) };
    world.control(2, ControlRequest::Bind(vec![binding]));
}

#[track_caller]
fn receives_video(world: &mut World) {
    let before = world.client(2).from(1, false).len();
    world.run_until(secs(10), |world| world.client(2).from(1, false).len() > before + 50);
}

fn is_closed(world: &mut World) -> bool {
    world.client(2).events.iter().any(|(_, event)| matches!(event, SessionEvent::Closed(_)))
}

fn set_loss(world: &mut World, percent: u64) {
    world.set_uplink(2, Link::lossy(ms(5), percent));
    world.set_downlink(2, Link::lossy(ms(5), percent));
}

#[test]
fn a_session_without_slots_stays_connected_until_it_gets_some() {
    let mut world = connected(81);
    world.run(secs(20));
    subscribe(&mut world);
    receives_video(&mut world);
}

#[test]
fn a_session_survives_an_outage_within_its_limit() {
    let mut world = connected(82);
    subscribe(&mut world);
    world.run(secs(7));
    set_loss(&mut world, 100);
    world.run(secs(10));
    set_loss(&mut world, 0);
    receives_video(&mut world);
    assert!(!is_closed(&mut world));
}

#[test]
fn a_session_is_closed_after_a_longer_outage() {
    let mut world = connected(83);
    subscribe(&mut world);
    world.run(secs(7));
    set_loss(&mut world, 100);
    world.run(secs(13));
    assert!(!is_closed(&mut world));
    world.run_until(secs(3), is_closed);
}

#[test]
fn a_session_is_closed_if_its_client_keeps_opening_data_channels() {
    let mut world = connected(85);
    for is_too_many in [false, true] {
        (0..20).for_each(|_| world.client(2).open_channel(Lane::Reliable));
        world.run(secs(1));
        assert_eq!(is_closed(&mut world), is_too_many);
    }
}

#[test]
fn a_client_that_needs_it_is_prompted_to_nominate_until_it_is_connected() {
    assert_eq!(connected(84).checks_sent, 0);
    let mut world = connected_with(84, SessionOptions { prompts_nomination: true, ..OPTIONS });
    subscribe(&mut world);
    receives_video(&mut world);
    let prompts = world.checks_sent;
    world.run(secs(10));
    assert!(prompts > 0);
    assert_eq!(world.checks_sent, prompts);
}
