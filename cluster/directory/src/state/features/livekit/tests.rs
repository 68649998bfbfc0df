//! Tests of LiveKit's keys, rooms, clients and dispatches.

mod announcements;

use std::collections::BTreeMap;

use super::{ClientChange, DispatchChange, LIVEKIT_KEYS_MAX, LIVEKIT_METADATA_BYTES_MAX, LiveKitCommand};
use crate::model::{KeyId, LiveKitClient, LiveKitKey, LiveKitRoom, MeetingStatus};
use crate::state::tests::*;
use crate::state::{DesertedMeetings, LiveKitRejection};

fn key(n: u128) -> KeyId {
    KeyId::from_uuid(Uuid::from_u128(n))
}

fn create_key(n: u128, by: &str) -> Command {
    let record = LiveKitKey {
        id: key(n),
        tenant: campus(),
        name: "App".to_owned(),
        plain_secret: "secret".to_owned(),
        sealed_secret: None,
        created_at: Timestamp::default(),
        created_by: Some(user(by)),
        restricts_creation: false,
    };
    Command::LiveKit(LiveKitCommand::CreateKey(record))
}

fn open_room(n: u128) -> Command {
    let (name, key) = ("lab".to_owned(), Some(key(1)));
    let room = Arc::new(LiveKitRoom { name, key, empty_timeout: 300, departure_timeout: 20, ..LiveKitRoom::default() });
    Command::LiveKit(LiveKitCommand::OpenRoom { room, meeting: Arc::new(new_meeting(n)) })
}

fn change(n: u128, change: ClientChange) -> Command {
    let (meeting, participant, session) = (meeting(1), person(n), session(n));
    Command::LiveKit(LiveKitCommand::ChangeClient { meeting, participant, session, change })
}

fn forget(who: &str) -> Command {
    Command::ForgetPerson { tenant: campus(), user: user(who), alias: user("somebody_1"), pseudonyms: Vec::new() }
}

fn with_room() -> Log {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 3 });
    assert_eq!(log.run(open_room(1)), Applied::Done);
    log
}

fn connect(log: &mut Log, n: u128, client: LiveKitClient) {
    log.run(join(1, n, Some(&format!("livekit:{n}")), Role::Attendee));
    assert_eq!(log.open(n, n), Applied::Done);
    assert_eq!(log.run(change(n, ClientChange::Introduce(Arc::new(client)))), Applied::Done);
}

fn is_idle_after(log: &Log, seconds: i64) -> bool {
    let now = Timestamp::from_millis(log.state.now().millis() + seconds * 1_000);
    !DesertedMeetings::default().due(&log.state, now).is_empty()
}

#[test]
fn an_empty_room_ends_and_frees_its_name_even_if_an_agent_stays() {
    let mut log = with_room();
    assert_eq!([is_idle_after(&log, 299), is_idle_after(&log, 300)], [false, true]);
    assert_eq!(log.run(open_room(2)), refused(Rejection::AlreadyExists));
    connect(&mut log, 1, LiveKitClient::default());
    connect(&mut log, 2, LiveKitClient { is_agent: true, ..LiveKitClient::default() });
    assert!(!is_idle_after(&log, 10_000));
    log.close(1, true);
    assert_eq!([is_idle_after(&log, 19), is_idle_after(&log, 20)], [false, true]);

    let end = || Command::LiveKit(LiveKitCommand::EndIdleRoom { meeting: meeting(1) });
    let status = |log: &Log| log.state.meeting(meeting(1)).map(|record| record.status);
    log.run(end());
    assert_eq!(status(&log), Some(MeetingStatus::Live));
    // Each entry takes a second.
    for _ in 0..20 {
        log.run(end());
    }
    assert_eq!((status(&log), log.state.livekit_rooms().count()), (Some(MeetingStatus::Ended), 0));
    assert_eq!(log.run(open_room(2)), Applied::Done);
}

#[test]
fn a_client_does_not_become_host() {
    let mut log = with_room();
    connect(&mut log, 1, LiveKitClient::default());
    assert_eq!(log.state.participant(meeting(1), person(1)).map(|one| one.role), Some(Role::Attendee));
}

#[test]
fn attributes_are_merged_up_to_the_limit() {
    let mut log = with_room();
    connect(&mut log, 1, LiveKitClient::default());
    let mut set = |name: &str, bytes: usize| {
        let attributes = BTreeMap::from([(name.to_owned(), "x".repeat(bytes))]);
        log.run(change(1, ClientChange::Update { metadata: None, attributes, permissions: None }))
    };
    let half = LIVEKIT_METADATA_BYTES_MAX / 2;
    assert_eq!([set("a", half), set("b", half)], [Applied::Done, refused(Rejection::TooLarge)]);
    assert_eq!([set("a", 0), set("b", half)], [Applied::Done, Applied::Done]);
}

#[test]
fn erasure_removes_metadata_also_from_queued_events() {
    let mut log = with_room();
    log.run(webhooks::create(1));
    connect(&mut log, 1, LiveKitClient { metadata: "a private note".to_owned(), ..LiveKitClient::default() });
    log.run(Command::RenameParticipant {
        meeting: meeting(1),
        participant: person(1),
        name: "A".to_owned(),
        by_themselves: true,
    });
    assert!(format!("{:?}", log.state).contains("a private note"));
    log.run(forget("livekit:1"));
    assert!(!format!("{:?}", log.state).contains("a private note"));
}

#[test]
fn keys_are_limited_and_are_revoked_with_their_creator() {
    let mut log = with_room();
    log.run(create_key(0, "bob"));
    for n in 1..LIVEKIT_KEYS_MAX as u128 {
        assert_eq!(log.run(create_key(n, "cyd")), Applied::Done);
    }
    assert_eq!(log.run(create_key(1_000, "bob")), refused(LiveKitRejection::TooManyKeys.into()));
    log.run(join(1, 1, Some("cyd"), Role::Attendee));
    log.run(forget("cyd"));
    assert_eq!(log.state.livekit_keys().map(|one| one.id).collect::<Vec<_>>(), [key(0)]);
}

#[test]
fn a_dispatch_has_one_job_and_an_unsettled_claim_expires() {
    let mut log = with_room();
    let run = |log: &mut Log, change| {
        let command = LiveKitCommand::ChangeDispatch { meeting: meeting(1), dispatch: Uuid::nil(), change };
        log.run(Command::LiveKit(command)) == Applied::Done
    };
    let claim = |n| DispatchChange::Claim { job: Uuid::from_u128(n) };
    let accept = |n| DispatchChange::Settle { job: Uuid::from_u128(n), is_accepted: true };
    assert!(run(&mut log, DispatchChange::Create { agent_name: "echo".to_owned(), metadata: String::new() }));
    assert!(run(&mut log, claim(1)));
    // Each entry takes a second.
    assert_eq!((1..20).find(|_| run(&mut log, claim(2))), Some(15));
    assert_eq!([run(&mut log, accept(1)), run(&mut log, accept(2))], [false, true]);
    assert!((1..20).all(|_| !run(&mut log, claim(3))));
}
