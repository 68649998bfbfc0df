use std::sync::Arc;

use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::local::Local;
use plenary_directory::model::{Device, MeetingStatus, NodeId, Role, RoomId};
use plenary_directory::state::{Event, EventKind, NewMeeting, RosterEntry};
use plenary_protocol::{MeetingInfo, Member, MoveReason, PoolSize, ReplyFrame, RosterChange, WaitingFor};
use serde_json::Value;
use uuid::Uuid;

use super::*;
use crate::hub::SharedEvent;
use crate::ports::media::{MediaEvent, OfferFault};

const ME: u128 = 1;
const MINE: u128 = 100;

fn participant(n: u128) -> ParticipantId {
    ParticipantId::from_uuid(Uuid::from_u128(n))
}

fn session_id(n: u128) -> SessionId {
    SessionId::from_uuid(Uuid::from_u128(n))
}

fn meeting() -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u128(7))
}

fn admission() -> Admission {
    let joined = Joined {
        participant: participant(ME).to_string(),
        session: session_id(MINE).to_string(),
        node: 1,
        meeting: MeetingInfo { id: meeting().to_string(), name: "Planning".to_owned(), e2ee: false },
        roster: Vec::new(),
        total: None,
        revision: 10,
        ice_servers: Vec::new(),
        pool: PoolSize { audio: 3, video: 4 },
        resume: None,
        time: None,
        max_video_height: None,
        alternatives: false,
    };
    Admission {
        meeting: meeting(),
        participant: participant(ME),
        session: session_id(MINE),
        is_viewer: false,
        audience: 0,
        is_host: false,
        paused: false,
        is_resuming: false,
        is_prepared: false,
        muted: Vec::new(),
        room: None,
        savings: Savings::default(),
        joined,
    }
}

fn drain(session: &mut Session) -> Vec<Output> {
    std::iter::from_fn(|| session.poll_output()).collect()
}

fn joined() -> Session {
    joined_with("", admission())
}

/// A session whose `join` request had these additional fields.
fn joined_with(fields: &str, admission: Admission) -> Session {
    let mut session = Session::default();
    session.handle_text(&format!(r#"{{"v":1,"id":1,"type":"join","token":"t","meeting":"m"{fields}}}"#));
    session.handle_admission(Ok(admission));
    drain(&mut session);
    session
}

fn closes(left: bool, status: u16, reason: &str) -> Output {
    Output::Close { left, status, reason: reason.to_owned() }
}

/// Handles a text frame and returns the only error reply.
fn fault(session: &mut Session, text: &str) -> (u64, ProtocolError) {
    session.handle_text(text);
    match drain(session).as_slice() {
        [Output::Send(ServerFrame::Reply(ReplyFrame { re, reply: Reply::Error(fault), .. })), ..] => {
            (*re, fault.clone())
        }
        other => panic!("expected one error, got {other:?}"),
    }
}

fn replies(outputs: &[Output]) -> Vec<u64> {
    let reply = |output: &Output| match output {
        Output::Send(ServerFrame::Reply(frame)) => Some(frame.re),
        Output::Send(ServerFrame::Push(_))
        | Output::SendShared { .. }
        | Output::Join { .. }
        | Output::RosterLimited
        | Output::StandBy { .. }
        | Output::Prepare { .. }
        | Output::EarlyOffer(_)
        | Output::Superseded
        | Output::Propose(_)
        | Output::React(_)
        | Output::Rest(_)
        | Output::Typing { .. }
        | Output::Data { .. }
        | Output::Keys(_)
        | Output::Whiteboard { .. }
        | Output::Notes { .. }
        | Output::Media(_)
        | Output::Lists
        | Output::Activities(_)
        | Output::TypedText { .. }
        | Output::TypedLine(_)
        | Output::Close { .. } => None,
    };
    outputs.iter().filter_map(reply).collect()
}

fn changed(revision: u64, who: u128, session: Option<u128>) -> SharedEvent {
    let entry = RosterEntry {
        participant: participant(who),
        name: format!("person {who}"),
        role: Role::Attendee,
        session: session.map(session_id),
        tracks: Vec::new(),
        reconnecting: session.is_none(),
        hand_raised_at: None,
        spotlighted_at: None,
        attributes: BTreeMap::new(),
        is_acting_host: false,
        continues: None,
        is_guest: false,
        is_telephone: false,
        may_unmute: false,
        may_use_camera: false,
        stage: None,
        may_caption: false,
        room: None,
        assigned_room: None,
        asked_for_help_at: None,
    };
    Event { revision, ordinal: 0, kind: EventKind::ParticipantChanged { meeting: meeting(), entry } }.into()
}

#[test]
fn a_session_stays_open_while_the_client_continues_in_another_one() {
    let mut session = joined();
    let continued = |revision, continues| {
        let mut event = changed(revision, ME, Some(200));
        if let EventKind::ParticipantChanged { entry, .. } = &mut event.event.kind {
            entry.continues = Some(session_id(continues));
        }
        event
    };
    session.handle_events([&continued(11, MINE)]);
    let outputs = drain(&mut session);
    assert!(matches!(outputs[..], [Output::Superseded, Output::Send(_)]), "{outputs:?}");
    session.handle_events([&continued(12, 150)]);
    assert_eq!(drain(&mut session).last(), Some(&closes(false, 1000, "session_replaced")));
}

#[test]
fn a_client_can_join_again_when_it_has_not_closed_a_continued_session() {
    let mut session = joined();
    session.handle_continued();
    assert_eq!(drain(&mut session).last(), Some(&closes(false, 1000, "session_continued")));
}

#[test]
fn a_client_that_was_asked_to_move_is_not_sent_away_by_its_new_session_in_a_directory_of_version_1() {
    let mut session = joined();
    session.handle_move(MoveReason::Draining, None);
    drain(&mut session);
    session.handle_events([&changed(11, ME, Some(200))]);
    let outputs = drain(&mut session);
    assert!(matches!(outputs[..], [Output::Superseded, Output::Send(_)]), "{outputs:?}");
}

#[test]
fn a_client_that_stays_or_leaves_does_not_count_as_moving() {
    let mut session = joined();
    session.handle_move(MoveReason::Overloaded, None);
    session.handle_stay();
    session.handle_events(&[changed(11, ME, Some(200))]);
    assert_eq!(drain(&mut session).last(), Some(&closes(false, 1000, "session_replaced")), "by another tab");

    let mut session = joined();
    session.handle_move(MoveReason::Draining, None);
    assert!(session.is_asked_to_move());
    session.handle_text(r#"{"v":1,"id":2,"type":"leave"}"#);
    assert!(!session.is_asked_to_move());
}

/// A directory in which this client has continued its session.
async fn resumed() -> Local {
    let directory = Local::single(Clock::system(), 1);
    let (tenant, ada) = ("campus".parse().expect("a tenant"), "ada".parse().expect("a user"));
    let room = RoomId::from_uuid(Uuid::from_u128(8));
    let join = Command::JoinMeeting {
        meeting: meeting(),
        participant: participant(ME),
        user: None,
        email: None,
        name: "Bob".to_owned(),
        role: Role::Attendee,
        device: Device::default(),
        waits: false,
    };
    let new = NewMeeting { guests_allowed: true, ..NewMeeting::new(meeting(), room, tenant, ada, "Planning") };
    let begin = [Command::CreateMeeting(Arc::new(new)), Command::StartMeeting { meeting: meeting() }, join];
    for command in begin.into_iter().chain([open(&directory, MINE)]) {
        directory.propose(None, command).await.expect("possible");
    }
    directory
}

fn open(directory: &Local, session: u128) -> Command {
    Command::OpenSession {
        meeting: meeting(),
        participant: participant(ME),
        session: session_id(session),
        node: NodeId::new(1),
        node_epoch: directory.epoch(),
        worker: 0,
    }
}

#[tokio::test]
async fn a_resuming_session_ends_if_something_else_happened_before_the_directory_responded() {
    let close = Command::CloseSession {
        meeting: meeting(),
        participant: participant(ME),
        session: session_id(MINE),
        left: false,
    };
    let remove = Command::RemoveParticipants {
        meeting: meeting(),
        participants: vec![participant(ME)],
        invited: Vec::new(),
        reason: "Spam".to_owned(),
        may_return: false,
    };
    let leave = Command::LeaveMeeting { meeting: meeting(), participant: participant(ME) };
    for (happened, end) in [
        (None, (1000, "session_replaced")),
        (Some(close), (1011, "media_failed")),
        (Some(remove), (1000, "removed")),
        (Some(leave), (1000, "removed")),
        (Some(Command::EndMeeting { meeting: meeting() }), (1000, "meeting_ended")),
    ] {
        let directory = resumed().await;
        let resumed_at = directory.read_local().revision();
        let happened = happened.unwrap_or_else(|| open(&directory, 200));
        directory.propose(None, happened).await.expect("possible");
        let mut session = Session::default();
        session.handle_text(r#"{"v":1,"id":1,"type":"join","token":"t","meeting":"m"}"#);
        session.handle_admission(Ok(Admission { is_resuming: true, ..admission() }));
        session.handle_resumed(Ok(resumed_at), &directory.read_local());
        assert_eq!(drain(&mut session).last(), Some(&closes(false, end.0, end.1)));
    }
}

#[tokio::test]
async fn a_resume_that_lost_to_another_attempt_of_its_join_is_not_taken_for_another_tab() {
    let attempt = session_id(MINE).successor(Uuid::nil()).uuid().as_u128();
    for (winner, end) in [(attempt, Output::Superseded), (200, closes(false, 1000, "session_replaced"))] {
        let directory = resumed().await;
        directory.propose(None, open(&directory, winner)).await.expect("possible");
        let mut session = Session::default();
        session.handle_text(r#"{"v":1,"id":1,"type":"join","token":"t","meeting":"m"}"#);
        session.handle_admission(Ok(Admission { is_resuming: true, ..admission() }));
        session.handle_overtaken(&directory.read_local());
        assert_eq!(drain(&mut session).last(), Some(&end));
    }
}

#[tokio::test]
async fn a_resuming_session_ignores_the_end_of_the_one_that_it_continues() {
    let mut session = Session::default();
    session.handle_text(r#"{"v":1,"id":1,"type":"join","token":"t","meeting":"m"}"#);
    let mut admission = Admission { is_resuming: true, ..admission() };
    admission.joined.revision = 1;
    session.handle_admission(Ok(admission));
    session.handle_events([&changed(2, ME, None)]);
    let directory = resumed().await;
    let state = directory.read_local();
    let at = state.revision();
    session.handle_resumed(Ok(at), &state);
    session.handle_events([&changed(at - 1, ME, None), &changed(at, ME, None), &changed(at, ME, Some(MINE))]);
    assert!(!drain(&mut session).iter().any(|output| matches!(output, Output::Close { .. })));
    session.handle_events([&changed(at + 1, ME, None)]);
    assert_eq!(drain(&mut session).last(), Some(&closes(false, 1011, "media_failed")));
}

#[test]
fn an_offer_may_follow_the_join_without_waiting() {
    let mut session = Session::default();
    session.handle_text(r#"{"v":1,"id":1,"type":"join","token":"t","meeting":"m"}"#);
    session.handle_text(r#"{"v":1,"id":2,"type":"offer","sdp":"s","tracks":[],"slots":["0"]}"#);
    assert_eq!(
        drain(&mut session),
        [Output::Join { token: "t".to_owned(), meeting: "m".to_owned(), resume: None, redirect: false, e2ee: false }]
    );
    session.handle_admission(Ok(admission()));
    let outputs = drain(&mut session);
    assert_eq!(replies(&outputs), [1]);
    assert!(matches!(outputs.last(), Some(Output::Media(MediaCommand::Offer { request: 2, .. }))), "{outputs:?}");
}

#[test]
fn replies_keep_the_order_of_requests() {
    let mut session = joined();
    session.handle_text(r#"{"v":1,"id":2,"type":"publish","tracks":[{"source":"camera"}]}"#);
    session.handle_text(r#"{"v":1,"id":3,"type":"offer","sdp":"s","tracks":[],"slots":[]}"#);
    session.handle_text(r#"{"v":1,"id":4,"type":"ping"}"#);
    session.handle_media(MediaEvent::Answer { request: 3, result: Ok("a".to_owned()) });
    assert_eq!(replies(&drain(&mut session)), [0_u64; 0]);
    session.handle_proposed(Ok(()));
    assert_eq!(replies(&drain(&mut session)), [2, 3, 4]);
}

#[test]
fn media_does_not_wait_for_the_tracks_of_clients_that_are_newer_than_0_1() {
    for fields in [r#","redirect":true"#, r#","resume":{"session":"s","tracks":[]}"#] {
        let mut session = joined_with(fields, admission());
        session.handle_text(r#"{"v":1,"id":2,"type":"publish","tracks":[{"source":"camera"}]}"#);
        session.handle_text(r#"{"v":1,"id":3,"type":"offer","sdp":"s","tracks":[],"slots":[]}"#);
        session.handle_text(r#"{"v":1,"id":4,"type":"ping"}"#);
        session.handle_media(MediaEvent::Answer { request: 3, result: Ok("a".to_owned()) });
        assert_eq!(replies(&drain(&mut session)), [3], "{fields}");
        session.handle_proposed(Ok(()));
        assert_eq!(replies(&drain(&mut session)), [2, 4]);
    }
}

#[test]
fn replies_about_media_do_not_wait_for_changes() {
    let mut session = joined();
    for text in [
        r#"{"v":1,"id":2,"type":"rest","method":"POST","path":"chat","body":{"message":"hello"}}"#,
        r#"{"v":1,"id":3,"type":"hand","raised":true}"#,
        r#"{"v":1,"id":4,"type":"offer","sdp":"s","tracks":[],"slots":[]}"#,
        r#"{"v":1,"id":5,"type":"offer","sdp":"s","tracks":[],"slots":[]}"#,
        r#"{"v":1,"id":6,"type":"ping"}"#,
    ] {
        session.handle_text(text);
    }
    session.handle_media(MediaEvent::Answer { request: 5, result: Ok("a".to_owned()) });
    assert_eq!(replies(&drain(&mut session)), [0_u64; 0], "answers keep their order");
    session.handle_media(MediaEvent::Answer { request: 4, result: Ok("a".to_owned()) });
    assert_eq!(replies(&drain(&mut session)), [4, 5, 6]);
    session.handle_proposed(Ok(()));
    session.handle_response(Reply::Response { status: 201, body: Value::Null, retry_after_ms: None });
    assert_eq!(replies(&drain(&mut session)), [2, 3]);
}

#[test]
fn nothing_waits_for_the_tracks_of_a_session_that_the_directory_does_not_know_yet() {
    let resume = r#","resume":{"session":"s","tracks":[]}"#;
    let mut session = joined_with(resume, Admission { is_resuming: true, ..admission() });
    session.handle_text(r#"{"v":1,"id":2,"type":"publish","tracks":[{"source":"camera"}]}"#);
    session.handle_text(r#"{"v":1,"id":3,"type":"ping"}"#);
    assert_eq!(replies(&drain(&mut session)), [3]);
    session.handle_proposed(Ok(()));
    assert_eq!(replies(&drain(&mut session)), [2]);
}

#[test]
fn a_refused_join_can_be_tried_again() {
    let mut session = Session::default();
    session.handle_text(r#"{"v":1,"id":1,"type":"join","token":"old","meeting":"m"}"#);
    session.handle_admission(Err(error(ErrorCode::TokenExpired, "`token` has expired")));
    session.handle_text(r#"{"v":1,"id":2,"type":"join","token":"new","meeting":"m"}"#);
    let outputs = drain(&mut session);
    assert_eq!(replies(&outputs), [1]);
    assert_eq!(
        outputs.last(),
        Some(&Output::Join {
            token: "new".to_owned(),
            meeting: "m".to_owned(),
            resume: None,
            redirect: false,
            e2ee: false
        })
    );
}

#[test]
fn the_join_deadline_applies_only_without_a_pending_join() {
    let mut session = Session::default();
    assert!(session.awaits_join());
    session.handle_text(r#"{"v":1,"id":1,"type":"join","token":"old","meeting":"m"}"#);
    assert!(!session.awaits_join(), "a join is pending");
    drain(&mut session);
    session.handle_join_deadline();
    assert_eq!(drain(&mut session), []);

    session.handle_admission(Err(error(ErrorCode::TokenExpired, "`token` has expired")));
    assert!(session.awaits_join(), "the join was rejected");
    session.handle_join_deadline();
    assert_eq!(drain(&mut session).last(), Some(&closes(false, 1008, "NOT_JOINED")));
    assert!(!session.awaits_join());

    assert!(!joined().awaits_join());
}

#[test]
fn invalid_frames_get_errors_with_the_field_and_the_fix() {
    let mut session = joined();
    let table = [
        ("{", 0, ErrorCode::MalformedMessage, "JSON"),
        (r#"{"id":5,"type":"ping"}"#, 5, ErrorCode::UnsupportedVersion, "`v`"),
        (r#"{"v":1,"type":"ping"}"#, 0, ErrorCode::MalformedMessage, "`id` is missing:"),
        (r#"{"v":1,"id":-1,"type":"ping"}"#, 0, ErrorCode::MalformedMessage, "`id` is invalid:"),
        (r#"{"v":1,"id":6}"#, 6, ErrorCode::MalformedMessage, "`type`"),
        (r#"{"v":1,"id":7,"type":"dance"}"#, 7, ErrorCode::UnknownType, "\"dance\""),
        (r#"{"v":1,"id":8,"type":"offer"}"#, 8, ErrorCode::MalformedMessage, "sdp"),
        (r#"{"v":1,"id":9,"type":"join","token":"t","meeting":"m"}"#, 9, ErrorCode::AlreadyJoined, "connection"),
        (
            r#"{"v":1,"id":10,"type":"publish","tracks":[{"source":"camera"},{"source":"camera"}]}"#,
            10,
            ErrorCode::InvalidField,
            "tracks.1.source",
        ),
        (
            r#"{"v":1,"id":11,"type":"interest","video":{"mode":"tracks","tracks":[{"participant":"x","source":"camera"}]}}"#,
            11,
            ErrorCode::InvalidField,
            "video.tracks.0.participant",
        ),
    ];
    for (text, id, code, word) in table {
        let (re, fault) = fault(&mut session, text);
        assert_eq!((re, fault.code), (id, code), "{text}");
        assert!(fault.message.contains(word), "{text}: {}", fault.message);
    }
}

#[test]
fn an_oversized_frame_gets_an_error_and_closes_the_connection() {
    let mut session = joined();
    session.handle_text(&"x".repeat(MAX_FRAME_BYTES + 1));
    let outputs = drain(&mut session);
    assert_eq!(replies(&outputs), [0]);
    assert_eq!(outputs.last(), Some(&closes(false, 1009, "MESSAGE_TOO_LARGE")));
}

#[test]
fn only_join_and_ping_work_before_the_join() {
    let mut session = Session::default();
    let (_, fault) = fault(&mut session, r#"{"v":1,"id":1,"type":"leave"}"#);
    assert_eq!(fault.code, ErrorCode::NotJoined);
    session.handle_join_deadline();
    assert_eq!(drain(&mut session).last(), Some(&closes(false, 1008, "NOT_JOINED")));
}

#[test]
fn an_invalid_sdp_gets_an_error_and_the_session_continues() {
    let mut session = joined();
    session.handle_text(r#"{"v":1,"id":2,"type":"offer","sdp":"nonsense","tracks":[],"slots":[]}"#);
    drain(&mut session);
    let result = Err(OfferFault { field: "sdp", message: "not a session description".to_owned() });
    session.handle_media(MediaEvent::Answer { request: 2, result });
    let [Output::Send(ServerFrame::Reply(ReplyFrame { re: 2, reply: Reply::Error(fault), .. }))] =
        &drain(&mut session)[..]
    else {
        panic!("expected an error");
    };
    assert_eq!(fault.code, ErrorCode::MalformedSdp);
    assert!(session.identity().is_some());
}

#[test]
fn roster_changes_are_sent_once_in_one_push() {
    let mut session = joined();
    session.handle_events(&[changed(9, 2, Some(200)), changed(11, 2, Some(200)), changed(12, 3, Some(300))]);
    let outputs = drain(&mut session);
    let [Output::Send(ServerFrame::Push(PushFrame { seq: 1, push: Push::Roster { revision: 12, changes, .. }, .. }))] =
        &outputs[..]
    else {
        panic!("expected one roster push, got {outputs:?}");
    };
    let ids: Vec<_> = changes
        .iter()
        .map(|change| match change {
            RosterChange::Set { member: Member { id, .. } } | RosterChange::Left { id } => id.clone(),
        })
        .collect();
    assert_eq!(ids, [participant(2).to_string(), participant(3).to_string()]);
}

#[test]
fn a_newer_session_of_the_participant_closes_this_one() {
    let mut session = joined();
    session.handle_events(&[changed(11, ME, Some(MINE + 1))]);
    let outputs = drain(&mut session);
    assert_eq!(outputs.last(), Some(&closes(false, 1000, "session_replaced")));
    assert!(format!("{outputs:?}").contains("session_replaced"));
}

#[test]
fn the_end_of_the_meeting_closes_the_connection() {
    let mut session = joined();
    let kind = EventKind::MeetingChanged {
        meeting: meeting(),
        tenant: "t".parse().unwrap(),
        status: Some(MeetingStatus::Ended),
    };
    session.handle_events(&[Event { revision: 11, ordinal: 0, kind }.into()]);
    let outputs = drain(&mut session);
    assert!(format!("{outputs:?}").contains("meeting_ended"));
    assert_eq!(outputs.last(), Some(&closes(false, 1000, "meeting_ended")));
    session.handle_text(r#"{"v":1,"id":2,"type":"ping"}"#);
    assert_eq!(drain(&mut session), []);
}

#[test]
fn the_end_of_the_meeting_takes_precedence_over_the_removal() {
    let mut session = joined();
    let left = EventKind::ParticipantLeft { meeting: meeting(), participant: participant(ME) };
    let ended = EventKind::MeetingChanged {
        meeting: meeting(),
        tenant: "t".parse().unwrap(),
        status: Some(MeetingStatus::Ended),
    };
    session.handle_events(&[
        Event { revision: 11, ordinal: 0, kind: left }.into(),
        Event { revision: 11, ordinal: 1, kind: ended }.into(),
    ]);
    let said = format!("{:?}", drain(&mut session));
    assert!(said.contains("meeting_ended") && !said.contains("removed"), "{said}");
}

#[test]
fn the_client_learns_why_the_node_closes_its_connection() {
    type End = fn(&mut Session);
    let ends: [(End, u16, &str); 3] = [
        (Session::handle_silence, 1008, "too_slow"),
        (Session::handle_expiry, 1008, "NOT_JOINED"),
        (|session| session.handle_unreadable(1007, "this is not UTF-8"), 1007, "MALFORMED_MESSAGE"),
    ];
    for (end, status, code) in ends {
        let mut session = joined();
        end(&mut session);
        let outputs = drain(&mut session);
        let [Output::Send(ServerFrame::Push(PushFrame { push: Push::Closed(close), .. })), last] = &outputs[..] else {
            panic!("expected a reason and the end, got {outputs:?}");
        };
        assert_eq!((&*close.code, close.rejoin, last), (code, true, &closes(true, status, code)));
    }
}

#[test]
fn a_session_declared_lost_is_closed_with_rejoin() {
    let mut session = joined();
    session.handle_events(&[changed(11, ME, None)]);
    let said = format!("{:?}", drain(&mut session));
    assert!(said.contains("media_failed") && said.contains("rejoin: true"), "{said}");
}

#[test]
fn no_frame_is_read_while_too_many_replies_are_pending() {
    let mut session = joined();
    for id in 2..2 + u64::try_from(MAX_PENDING_REPLIES).unwrap() {
        assert!(session.wants_input());
        session.handle_text(&format!(r#"{{"v":1,"id":{id},"type":"publish","tracks":[]}}"#));
    }
    assert!(!session.wants_input());
    session.handle_proposed(Ok(()));
    assert!(session.wants_input());
}

#[test]
fn numbers_for_the_rest_api_stay_as_they_were_written() {
    let mut session = joined();
    session.handle_text(r#"{"v":1,"id":2,"type":"Rest","method":"PATCH","body":{"meeting_name":0042,"n":[1e3,2]}}"#);
    let outputs = drain(&mut session);
    let [Output::Rest(RestRequest { body, .. })] = &outputs[..] else { panic!("{outputs:?}") };
    assert_eq!(body.as_str(), Some(r#"{"meeting_name":0042,"n":[1e3,2]}"#));
}

#[test]
fn responses_of_the_rest_api_keep_the_order_of_the_requests() {
    let mut session = joined();
    session.handle_text(r#"{"v":1,"id":2,"type":"rest","method":"post","path":"chat","body":{"message":"hello"}}"#);
    session.handle_text(r#"{"v":1,"id":3,"type":"hand","raised":true}"#);
    let outputs = drain(&mut session);
    let body = serde_json::json!({"message": "hello"});
    let request = RestRequest { method: "post".to_owned(), path: "chat".to_owned(), body, idempotency_key: None };
    assert!(matches!(&outputs[..], [Output::Rest(sent), Output::Propose(_)] if *sent == request), "{outputs:?}");
    session.handle_proposed(Ok(()));
    assert_eq!(replies(&drain(&mut session)), [0; 0]);
    session.handle_response(Reply::Response { status: 200, body: Value::Null, retry_after_ms: None });
    assert_eq!(replies(&drain(&mut session)), [2, 3]);
}

#[test]
fn a_client_that_sends_many_rest_requests_can_still_send_others() {
    let mut session = joined();
    let request = |id| format!(r#"{{"v":1,"id":{id},"type":"rest","path":"participants"}}"#);
    (2..410).for_each(|id| session.handle_text(&request(id)));
    let begun = |outputs: &[Output]| outputs.iter().filter(|output| matches!(output, Output::Rest(_))).count();
    assert_eq!(begun(&drain(&mut session)), 8, "the others wait");
    let (id, refused) = fault(&mut session, &request(410));
    assert_eq!((id, refused.code), (410, ErrorCode::RateLimitExceeded));
    assert!(session.wants_input());
    session.handle_text(r#"{"v":1,"id":411,"type":"offer","sdp":"s","tracks":[],"slots":[]}"#);
    assert!(matches!(drain(&mut session)[..], [Output::Media(_)]));

    session.handle_response(Reply::Response { status: 200, body: Value::Null, retry_after_ms: None });
    let next = drain(&mut session);
    assert_eq!((replies(&next), begun(&next)), (vec![2], 1));
    assert_eq!(session.take_waiting_rest().len(), 399);
}

#[test]
fn a_request_that_begins_when_the_connection_is_lost_is_not_forgotten() {
    let mut session = joined();
    for id in 2..12 {
        session.handle_text(&format!(r#"{{"v":1,"id":{id},"type":"rest","method":"POST","path":"{id}"}}"#));
    }
    drain(&mut session);
    session.handle_response(Reply::Response { status: 201, body: Value::Null, retry_after_ms: None });
    // The connection has ended, so the response can't be sent.
    let left = session.take_waiting_rest();
    assert_eq!(left.iter().map(|request| &*request.path).collect::<Vec<_>>(), ["10", "11"]);
}

#[test]
fn leave_gets_a_reply_before_the_connection_closes() {
    let mut session = joined();
    session.handle_text(r#"{"v":1,"id":2,"type":"leave"}"#);
    let outputs = drain(&mut session);
    assert_eq!(replies(&outputs), [2]);
    assert_eq!(outputs.last(), Some(&closes(true, 1000, "left")));
}

proptest::proptest! {
    #[test]
    fn no_text_makes_a_session_panic(texts in proptest::collection::vec("\\PC{0,60}", 0..8), kind in "[a-z]{4,9}") {
        for mut session in [Session::default(), joined()] {
            for (id, text) in (2_u64..).zip(&texts) {
                session.handle_text(text);
                session.handle_text(&serde_json::json!({"v": 1, "id": id, "type": kind, "sdp": text}).to_string());
            }
            drain(&mut session);
        }
    }
}

#[test]
fn viewers_can_not_publish_and_need_no_participant_record() {
    let mut session = Session::default();
    session.handle_text(r#"{"v":1,"id":1,"type":"join","token":"t","meeting":"m"}"#);
    session.handle_admission(Ok(Admission { is_viewer: true, audience: 41, ..admission() }));
    let told = drain(&mut session);
    assert!(matches!(
        told.as_slice(),
        [
            ..,
            Output::Send(ServerFrame::Push(PushFrame { push: Push::Audience { size: 41 }, .. })),
            Output::Lists,
            Output::Activities(None)
        ]
    ));
    for request in [
        r#"{"v":1,"id":2,"type":"publish","tracks":[{"source":"camera","muted":false}]}"#,
        r#"{"v":1,"id":2,"type":"offer","sdp":"","tracks":[{"mid":"0","source":"camera"}],"slots":[]}"#,
    ] {
        assert_eq!(fault(&mut session, request).1.code, ErrorCode::AccessDenied);
    }
    let kind = EventKind::AudienceChanged { meeting: meeting(), size: 42 };
    session.handle_events(&[Event { revision: 11, ordinal: 0, kind }.into()]);
    let told = drain(&mut session);
    assert!(matches!(
        told.as_slice(),
        [Output::Send(ServerFrame::Push(PushFrame { push: Push::Audience { size: 42 }, .. }))]
    ));
}

#[test]
fn a_client_that_stands_by_has_to_join_once_it_is_called() {
    let mut session = Session::default();
    session.handle_text(r#"{"v":1,"id":1,"type":"stand_by","ticket":"t"}"#);
    session.handle_standing_by(Ok(2), None);
    assert!(!session.awaits_join());
    session.handle_move(MoveReason::NodeDown, None);
    assert!(session.awaits_join());
    session.handle_standing_by(Ok(2), None);
    assert!(!session.awaits_join(), "it has continued elsewhere, and sent its next ticket");
    session.handle_move(MoveReason::NodeDown, None);
    drain(&mut session);
    session.handle_join_deadline();
    let closed = |output: &Output| matches!(output, Output::Close { reason, .. } if reason == "NOT_JOINED");
    assert!(drain(&mut session).iter().any(closed));
}

#[test]
fn offers_are_answered_by_the_media_session_that_was_prepared_or_not_at_all() {
    for is_prepared in [true, false] {
        let mut session = Session::default();
        session.handle_text(r#"{"v":1,"id":1,"type":"stand_by","ticket":"t"}"#);
        session.handle_standing_by(Ok(2), None);
        session.handle_text(r#"{"v":1,"id":2,"type":"offer","sdp":"v=0","tracks":[],"slots":[]}"#);
        session.handle_text(r#"{"v":1,"id":3,"type":"join","token":"t","meeting":"m"}"#);
        session.handle_admission(Ok(Admission { is_prepared, ..admission() }));
        assert_eq!(replies(&drain(&mut session)), if is_prepared { vec![1] } else { vec![1, 2, 3] });
        session.handle_media(MediaEvent::Answer { request: 2, result: Ok("a".to_owned()) });
        session.handle_text(r#"{"v":1,"id":4,"type":"ping"}"#);
        assert_eq!(replies(&drain(&mut session)), if is_prepared { vec![2, 3, 4] } else { vec![4] });
    }
}

#[test]
fn the_reply_to_join_does_not_wait_for_a_media_session_that_is_closed() {
    for waits in [false, true] {
        let mut session = Session::default();
        session.handle_text(r#"{"v":1,"id":1,"type":"stand_by","ticket":"t"}"#);
        session.handle_standing_by(Ok(2), None);
        session.handle_text(r#"{"v":1,"id":2,"type":"offer","sdp":"v=0","tracks":[],"slots":[]}"#);
        session.handle_text(r#"{"v":1,"id":3,"type":"join","token":"t","meeting":"m"}"#);
        if waits {
            session.handle_waiting(WaitingFor::Host.into());
            session.handle_admission(Ok(admission()));
        } else {
            session.handle_admission(Err(error(ErrorCode::NoQuorum, "try again")));
        }
        assert_eq!(replies(&drain(&mut session)), [1, 2, 3]);
    }
}
