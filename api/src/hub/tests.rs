use plenary_directory::clock::Clock;
use plenary_directory::local::Local;
use plenary_directory::model::{Device, NodeId, ParticipantId, Permission, Role, RoomId, SessionId};
use plenary_directory::state::{Command, Event, EventKind, MeetingPatch, NewMeeting, Proposal, ProposalId, State};
use plenary_protocol::{Push, PushFrame, ServerFrame, VERSION};
use tokio::task::JoinSet;
use tokio::time::timeout;
use uuid::Uuid;

use super::*;
use crate::features::participants::view::describe_member;

/// Longer than any step takes, even on a busy machine.
const DEADLINE: Duration = Duration::from_secs(20);

#[test]
fn a_notification_for_many_is_written_once() {
    let (meeting, push) = (MeetingId::from_uuid(Uuid::nil()), Push::Audience { size: 42 });
    let event = Event { revision: 1, ordinal: 0, kind: EventKind::AudienceChanged { meeting, size: 42 } };
    let event = SharedEvent::from(event);
    let first = event.push(|| push.clone());
    assert_eq!(event.push(|| panic!("it is written already")), first);
    let frame = ServerFrame::Push(PushFrame { v: VERSION, seq: 7, push });
    assert_eq!(push_frame(7, &first), serde_json::to_string(&frame).expect("plain data"));
}

#[tokio::test]
async fn a_slow_subscriber_gets_a_reset_without_new_events() {
    let directory = filled(0, 0);
    let hub = Hub::new(Arc::clone(&directory) as _, describe_member);
    let mut subscription = hub.subscribe(meeting(0), Interest::AnyChange);
    let channel = Arc::clone(&subscription.channel);
    let kind = EventKind::AudienceChanged { meeting: meeting(0), size: 1 };
    let events = vec![Arc::new(Event { revision: 1, ordinal: 0, kind })];
    for _ in 0..QUEUE_CAPACITY {
        assert_eq!(channel.deliver(&directory.read_local(), Some(events.clone())).await, 1);
    }
    // Nothing is written after this, so only the retry can deliver the reset.
    directory.propose(None, Command::EndMeeting { meeting: meeting(0) }).await.unwrap();
    let mut tasks = JoinSet::new();
    tasks.spawn(async move { hub.run(CancellationToken::new()).await });
    let overflow = async {
        while !channel.owes_reset.load(Ordering::Relaxed) {
            tokio::task::yield_now().await;
        }
    };
    timeout(DEADLINE, overflow).await.expect("the queue is full");
    for _ in 0..QUEUE_CAPACITY {
        let update = subscription.updates.recv().await.expect("the hub is running");
        assert!(matches!(update, MeetingUpdate::Events(..)), "{update:?}");
    }
    let reset = timeout(DEADLINE, subscription.updates.recv()).await.expect("reminded");
    assert!(matches!(reset, Some(MeetingUpdate::Reset)));
    assert!(!channel.owes_reset.load(Ordering::Relaxed));
}

fn meeting(n: u128) -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u128(n))
}

/// A directory with the live meetings `0..=rooms`. All but the first have `size` sessions on node 1.
fn filled(rooms: u128, size: u128) -> Arc<Local> {
    let directory = Local::single(Clock::system(), 1);
    let (mut state, node, node_epoch) = (State::clone(&directory.read_local()), NodeId::new(1), directory.epoch());
    let mut run = |command| {
        let index = state.revision() + 1;
        let id = ProposalId { proposer: node, epoch: 0, sequence: index };
        state.apply(index, &Proposal { id, time: state.now(), command, author: None });
    };
    for n in 0..=rooms {
        let (room, tenant, creator) = (RoomId::from_uuid(Uuid::from_u128(n)), "t".parse(), "ada".parse());
        let new = NewMeeting::new(meeting(n), room, tenant.unwrap(), creator.unwrap(), "Standup");
        run(Command::CreateMeeting(Arc::new(new)));
        run(Command::StartMeeting { meeting: meeting(n) });
    }
    for n in 1..=rooms {
        let join = |id| {
            let (meeting, participant) = (meeting(n), ParticipantId::from_uuid(id));
            let (name, role, session) = ("Bob".to_owned(), Role::Attendee, SessionId::from_uuid(id));
            let (user, email, device) = (None, None, Device::default());
            [
                Command::JoinMeeting { meeting, participant, user, email, name, role, device, waits: false },
                Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 },
            ]
        };
        let joins = (n * size..(n + 1) * size).map(Uuid::from_u128).flat_map(join);
        run(Command::Batch(joins.map(|command| (command, None)).collect()));
    }
    directory.restore(Arc::new(state));
    Arc::new(directory)
}

#[tokio::test]
async fn the_death_of_a_node_with_5000_sessions_resets_nobody() {
    let (directory, node) = (filled(250, 20), NodeId::new(1));
    assert_eq!(directory.read_local().sessions_on(node), 5_000);
    let hub = Hub::new(Arc::clone(&directory) as _, describe_member);
    let (other, affected) =
        (hub.subscribe(meeting(0), Interest::AnyChange), hub.subscribe(meeting(1), Interest::AnyChange));
    // The hub has not delivered this event yet when the outbox overflows.
    let ended = directory.propose(None, Command::EndMeeting { meeting: meeting(0) }).await.unwrap();
    directory.propose(None, Command::NodeDown { node, epoch: directory.epoch() }).await.unwrap();
    assert!(directory.read_local().events_since(ended.revision).is_err());

    let mut tasks = JoinSet::new();
    tasks.spawn(async move { hub.run(CancellationToken::new()).await });
    for (mut subscription, count) in [(other, 1), (affected, 20)] {
        let update = timeout(DEADLINE, subscription.updates.recv()).await.expect("delivered");
        assert!(matches!(&update, Some(MeetingUpdate::Events(events, None)) if events.len() == count), "{update:?}");
        assert!(subscription.updates.is_empty());
    }
}

#[tokio::test]
async fn a_meeting_that_becomes_a_webinar_shows_an_attendee_nobody_else_in_joins_and_updates() {
    for size in [3, 60] {
        let (directory, me) = (filled(1, size), ParticipantId::from_uuid(Uuid::from_u128(size)));
        let hub = Hub::new(Arc::clone(&directory) as _, describe_member);
        let mut subscription = hub.subscribe(meeting(1), Interest::Session(me));
        for is_webinar in [true, false, true] {
            let permissions = [(Permission::SeeAttendees, !is_webinar)].into();
            let patch = Arc::new(MeetingPatch { permissions, ..MeetingPatch::default() });
            directory
                .propose(None, Command::UpdateMeeting { meeting: meeting(1), patch, expected: None })
                .await
                .unwrap();
            let (state, events) = hub.feed.take_of(meeting(1));
            let known = |mut view: RosterView| {
                drop(view.open(None));
                view.sent_ids().count() as u128
            };
            // A join comes before the update, and a reset has no limit.
            let views = [Some(10), None].map(|limit| subscription.roster(&state, me, limit).expect("a roster"));
            subscription.channel.deliver(&state, events).await;
            let Ok(MeetingUpdate::Events(_, Some(roster))) = subscription.updates.try_recv() else {
                panic!("a roster")
            };
            let expected = if is_webinar { 1 } else { size };
            assert_eq!((views.map(known), known(RosterView::new(roster, me))), ([expected; 2], expected));
        }
    }
}
