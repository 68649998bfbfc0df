//! Checks that a bug in one session closes only that session.
//!
//! Bugs are injected through log events: a panicking tracing subscriber causes a panic wherever the code logs, so the
//! media plane needs no hooks for this.

use std::sync::atomic::{AtomicU32, Ordering};

use plenary_media::io::{CloseReason, SessionEvent};
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::NoSubscriber;
use tracing::{Dispatch, Event, Metadata, Subscriber};

use crate::common::{Tag, Tracer, World, ms, secs};

/// The log targets of an `Rtc`: str0m itself, ICE and DTLS.
const RTC: &[&str] = &["str0m", "is::", "dimpl"];

/// Panics once, on the n-th log event.
struct InjectedBug {
    /// The prefixes of the log targets that count.
    within: &'static [&'static str],
    left: AtomicU32,
}

impl InjectedBug {
    /// Injects a bug that only occurs while the datagrams of one client are handled.
    fn inject(world: &mut World, of: Tag, within: &'static [&'static str], depth: u32) {
        let subscriber = Dispatch::new(Self { within, left: AtomicU32::new(depth) });
        world.tracer = Some(Tracer { of, subscriber, silence: Dispatch::new(NoSubscriber::default()) });
    }
}

impl Subscriber for InjectedBug {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        self.within.iter().any(|module| metadata.target().starts_with(module))
    }

    fn event(&self, _: &Event<'_>) {
        let left = self.left.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1));
        assert!(left != Ok(1), "an injected bug");
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}

/// The clients whose sessions were closed because of a bug.
fn faulted(world: &World) -> Vec<Tag> {
    let fault = SessionEvent::Closed(CloseReason::Fault);
    let of_bug = world.clients.iter().filter(|client| client.events.iter().any(|(_, event)| *event == fault));
    of_bug.map(|client| client.tag).collect()
}

/// Asserts that these clients received all of each other's packets, starting at the packet number `from`.
fn assert_received_all(world: &mut World, tags: &[Tag], from: u32) {
    for (viewer, publisher) in tags.iter().flat_map(|viewer| tags.iter().map(move |other| (*viewer, *other))) {
        if viewer == publisher {
            continue;
        }
        // The latest packets are still in transit.
        let to = world.client(publisher).packets_sent - 10;
        assert_eq!(world.client(viewer).missing(publisher, from..to), [0; 0], "{publisher} to {viewer}");
    }
}

#[test]
fn a_panic_on_a_clients_datagram_closes_only_its_session() {
    let mut world = World::new(51, &[1]);
    world.join(1, 0);
    world.join(2, 0);
    world.run(secs(1));
    let from = world.client(1).packets_sent.max(world.client(2).packets_sent);
    // Inject the panic at ever later log events, until a client manages to connect before it occurs.
    for tag in 3.. {
        InjectedBug::inject(&mut world, tag, RTC, u32::from(tag) - 2);
        world.enter(tag, 0);
        world.run_until(secs(5), |world| world.client(tag).connected || faulted(world).last() == Some(&tag));
        if world.client(tag).connected {
            break;
        }
        // Keep running, so that any state damaged by the bug would affect the other sessions.
        world.run(ms(50));
        assert_eq!((world.sfu(0).stats().faults, world.sfu(0).stats().sessions), (u64::from(tag) - 2, 2));
    }
    assert!(faulted(&world).len() > 30);
    world.run(secs(1));
    assert_received_all(&mut world, &[1, 2], from);
}

#[test]
fn a_panic_on_forwarding_closes_only_the_receiving_session() {
    let mut world = World::new(52, &[1]);
    (1..=4).for_each(|tag| world.join(tag, 0));
    world.run(secs(2));
    let from = (1..=4).map(|tag| world.client(tag).packets_sent).max().unwrap();
    InjectedBug::inject(&mut world, 1, &["plenary_media::session"], 20);
    world.run(secs(2));
    let faulted = faulted(&world);
    assert_eq!((faulted.len(), world.sfu(0).stats().faults, world.sfu(0).stats().sessions), (1, 1, 3));
    let others: Vec<Tag> = (1..=4).filter(|tag| !faulted.contains(tag)).collect();
    assert!(others.contains(&1), "the panic occurred while a packet of the publisher was forwarded");
    assert_received_all(&mut world, &others, from);
}
