//! Tests of topics and feeds.

use futures_util::FutureExt;

use super::{Batch, Feed, QUEUE_CAPACITY, Topic};
use crate::clock::Clock;
use crate::directory::Directory;
use crate::local::Local;
use crate::state::OUTBOX_CAP;
use crate::state::tests::*;

fn run(directory: &Local, command: Command) {
    directory.propose(None, command).now_or_never().expect("it applies immediately").expect("accepted");
}

/// A directory with the live meetings 1 and 2, and a feed that follows the first. Meeting 1 has three participants.
fn following() -> (Local, Arc<Feed>) {
    let directory = Local::new(Clock::system());
    let mut log = Log::with_users();
    log.run(Command::CreateMeeting(Arc::new(new_meeting(2))));
    log.run(Command::StartMeeting { meeting: meeting(2) });
    directory.restore(Arc::new(log.state));
    let feed = directory.changes().feed(|_, _| false);
    feed.follow(meeting(1));
    (directory, feed)
}

/// Causes `count` events in a meeting.
fn emit(directory: &Local, n: u128, count: usize) {
    let (meeting, node, node_epoch) = (meeting(n), NodeId::new(1), directory.epoch());
    for _ in 0..count {
        let size = directory.read_local().audience(meeting) + 1;
        run(directory, Command::SetAudience { meeting, node, node_epoch, size });
    }
}

#[test]
fn writes_to_other_meetings_wake_nobody() {
    let (directory, feed) = following();
    let topics = Topic::ALL.map(|topic| (topic, directory.changes().watch(topic)));
    let woken = || topics.iter().filter(|(_, one)| one.has_changed().unwrap()).map(|(topic, _)| *topic);
    run(&directory, Command::CreateMeeting(Arc::new(new_meeting(3))));
    run(&directory, join(2, 9, Some("dan"), Role::Attendee));
    emit(&directory, 2, 1);
    run(&directory, Command::EndMeeting { meeting: meeting(2) });
    assert_eq!((feed.ready().now_or_never(), woken().next()), (None, None));

    emit(&directory, 1, 1);
    assert!(feed.ready().now_or_never().is_some());
    assert_eq!(feed.take().events[&meeting(1)].len(), 1);
    feed.unfollow(meeting(1));
    run(&directory, register(1));
    assert_eq!(feed.take(), Batch::default());
    assert!(woken().any(|topic| topic == Topic::Nodes));
}

#[test]
fn a_flood_costs_only_its_own_meeting_its_events() {
    let (directory, feed) = following();
    feed.follow(meeting(2));
    emit(&directory, 1, QUEUE_CAPACITY);
    emit(&directory, 2, OUTBOX_CAP + 1);
    let batch = feed.take();
    assert_eq!((batch.events.len(), batch.events[&meeting(1)].len()), (1, QUEUE_CAPACITY));
    assert_eq!((batch.missed, batch.has_gap), ([meeting(2)].into(), false));
}

#[test]
fn a_snapshot_is_a_gap_only_if_its_outbox_begins_later() {
    let ((behind, feed), (ahead, _)) = (following(), following());
    emit(&ahead, 1, 2);
    behind.restore(ahead.read_local());
    assert_eq!(feed.take().events[&meeting(1)].len(), 2);
    emit(&ahead, 2, OUTBOX_CAP + 1);
    behind.restore(ahead.read_local());
    assert_eq!(feed.take(), Batch { missed: [meeting(1)].into(), has_gap: true, ..Batch::default() });
}

#[test]
fn waiting_events_lose_the_text_that_an_edit_has_replaced() {
    let (directory, feed) = following();
    run(&directory, chat::say_as(1, 1, 2, None, "hunter2"));
    run(&directory, chat::edit(2, 1, "Hello"));
    let events = format!("{:?}", feed.take());
    assert!(events.contains("Hello") && !events.contains("hunter2"), "{events}");
}
