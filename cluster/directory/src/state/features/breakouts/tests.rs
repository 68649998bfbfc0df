//! Breakout rooms: assignment, and access to their chat.

use std::collections::BTreeMap;

use crate::model::{BreakoutRoom, Breakouts, ChatReader, ChatScope, PublishedTrack, Source};
use crate::state::features::chat::tests::{say, say_as};
use crate::state::tests::*;
use crate::state::{
    BREAKOUT_ROOMS_MAX, BreakoutCommand, BreakoutPatch, BreakoutRejection, ChatRejection, MeetingPatch,
    WhiteboardCommand, WhiteboardRejection,
};

/// The id of breakout room `n`. Ids start at 10, because main rooms use the number of their meeting.
fn breakout(n: u128) -> RoomId {
    room(n + 10)
}

fn create(m: u128, rooms: impl IntoIterator<Item = u128>) -> Command {
    let room = |n| BreakoutRoom { id: breakout(n), name: format!("Room {n}") };
    Command::Breakout(BreakoutCommand::Create { meeting: meeting(m), rooms: rooms.into_iter().map(room).collect() })
}

fn update(m: u128, patch: BreakoutPatch) -> Command {
    Command::Breakout(BreakoutCommand::Update { meeting: meeting(m), patch })
}

pub(crate) fn set_open(m: u128, open: bool) -> Command {
    update(m, BreakoutPatch { open: Some(open), ..BreakoutPatch::default() })
}

fn assign(m: u128, people: &[u128], room: Option<u128>) -> Command {
    let (participants, room) = (people.iter().copied().map(person).collect(), room.map(breakout));
    Command::Breakout(BreakoutCommand::Assign { meeting: meeting(m), participants, room })
}

fn distribute(seed: u64, everyone: bool) -> Command {
    Command::Breakout(BreakoutCommand::Distribute { meeting: meeting(1), seed, everyone })
}

fn enter(m: u128, p: u128, room: Option<u128>) -> Command {
    let (participant, room) = (person(p), room.map(breakout));
    Command::Breakout(BreakoutCommand::Enter { meeting: meeting(m), participant, room })
}

fn ask_for_help(m: u128, p: u128, asks: bool) -> Command {
    Command::Breakout(BreakoutCommand::AskForHelp { meeting: meeting(m), participant: person(p), asks })
}

fn enable(m: u128, breakout_rooms_enabled: bool) -> Command {
    let features = Some(Features { breakout_rooms_enabled, ..Features::default() });
    let patch = Arc::new(MeetingPatch { features, ..MeetingPatch::default() });
    Command::UpdateMeeting { meeting: meeting(m), patch, expected: None }
}

/// Addresses a message to one room, or to all rooms.
fn say_in(wanted: ChatScope, mut message: Command) -> Command {
    if let Command::SendMessage { scope, .. } = &mut message {
        *scope = Some(wanted);
    }
    message
}

/// Opens a new room with this name, and moves a participant there.
pub(crate) fn visit_room(log: &mut Log, n: u128, p: u128, name: &str) {
    log.run(enable(1, true));
    let rooms = vec![BreakoutRoom { id: breakout(n), name: name.to_owned() }];
    log.run(Command::Breakout(BreakoutCommand::Create { meeting: meeting(1), rooms }));
    log.run(set_open(1, true));
    log.run(assign(1, &[p], Some(n)));
    assert_eq!(log.place(p), Some(n));
}

/// A command for random tests.
pub(crate) fn any_command(m: u128, n: u128, p: u128, what: u8, yes: bool) -> Command {
    let (meeting, room) = (meeting(m), yes.then_some(n));
    match what {
        0 => create(m, [n]),
        1 => enable(m, yes || n > 0),
        2 => set_open(m, yes || n > 0),
        3 => assign(m, &[p], room),
        4 => Command::Breakout(BreakoutCommand::Distribute { meeting, seed: 7, everyone: yes }),
        5 if n == 0 => Command::Breakout(BreakoutCommand::Delete { meeting, room: room.map(breakout) }),
        6 => ask_for_help(m, p, yes),
        7 => update(m, BreakoutPatch { closes_in: Some(yes.then_some(5_000)), ..BreakoutPatch::default() }),
        8 => Command::Breakout(BreakoutCommand::CloseDue { meeting }),
        9 => say(m, p, None, "hello"),
        _ => enter(m, p, room),
    }
}

impl Log {
    /// A live meeting with participants and open breakout rooms. Participant 1 is host.
    fn with_rooms(people: u128, rooms: u128) -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version: 2 });
        log.live(people);
        log.run(Command::SetRole { meeting: meeting(1), participant: person(1), role: Role::CoHost });
        assert_eq!(log.run(enable(1, true)), Applied::Done);
        assert_eq!(log.run(create(1, 1..=rooms)), Applied::Done);
        assert_eq!(log.run(set_open(1, true)), Applied::Done);
        log
    }

    /// The number of a participant's breakout room.
    fn place(&self, p: u128) -> Option<u128> {
        let room = self.state.participant(meeting(1), person(p)).expect("known").room?;
        Some(room.uuid().as_u128() - 10)
    }

    fn breakouts(&self) -> &Breakouts {
        self.state.breakouts(meeting(1)).expect("there are some")
    }

    /// The messages that a participant can read, and how many there are.
    fn read_by(&self, p: u128) -> (String, usize) {
        self.read(self.state.chat_reader(meeting(1), Some(person(p))))
    }

    fn read(&self, reader: ChatReader) -> (String, usize) {
        let readable = self.state.messages(meeting(1)).filter(|(_, message)| message.is_visible_to(reader));
        let texts: Vec<&str> = readable.map(|(_, message)| message.text.as_str()).collect();
        (texts.join(" "), self.state.readable_messages(meeting(1), reader))
    }
}

#[test]
fn people_go_to_their_rooms_when_these_open_and_return_when_they_close() {
    let mut log = Log::with_rooms(3, 2);
    log.run(set_open(1, false));
    assert_eq!(log.run(assign(1, &[2, 3], Some(2))), Applied::Participants(vec![person(2), person(3)]));
    assert_eq!([1, 2, 3].map(|p| log.place(p)), [None; 3], "the rooms are closed");
    log.run(set_open(1, true));
    assert_eq!([1, 2, 3].map(|p| log.place(p)), [None, Some(2), Some(2)]);
    assert_eq!(log.state.media_room(meeting(1), person(2)), Some(breakout(2)));
    assert_eq!(log.state.media_room(meeting(1), person(1)), Some(room(1)));

    log.run(assign(1, &[3], Some(1)));
    assert_eq!(log.place(3), Some(1), "a host moves people at once");
    log.run(set_open(1, false));
    assert_eq!([1, 2, 3].map(|p| log.place(p)), [None; 3]);
    log.run(set_open(1, true));
    assert_eq!([1, 2, 3].map(|p| log.place(p)), [None, Some(2), Some(1)], "they are still assigned");

    let visits = log.state.room_visits_of(meeting(1), person(3));
    let visits: Vec<(&str, bool)> = visits.map(|visit| (visit.name.as_str(), visit.left_at.is_some())).collect();
    assert_eq!(visits, [("Room 2", true), ("Room 1", true), ("Room 1", false)]);
}

#[test]
fn rooms_close_when_their_time_is_over() {
    let mut log = Log::with_rooms(2, 1);
    log.run(assign(1, &[2], Some(1)));
    let closes_in = |millis| update(1, BreakoutPatch { closes_in: Some(Some(millis)), ..BreakoutPatch::default() });
    log.run(closes_in(10_000));
    let due = |log: &Log| log.state.due_breakouts(log.state.now()).count();
    let close_due = || Command::Breakout(BreakoutCommand::CloseDue { meeting: meeting(1) });
    log.run(close_due());
    assert_eq!((due(&log), log.breakouts().are_open()), (0, true));
    log.run(closes_in(2_000));
    log.run(close_due());
    log.run(close_due());
    assert_eq!((due(&log), log.breakouts().are_open(), log.place(2)), (0, false, None));
    assert_eq!(log.run(closes_in(1_000)), refused(BreakoutRejection::Closed.into()));
}

#[test]
fn people_are_distributed_evenly_and_the_same_seed_gives_the_same_rooms() {
    let groups = |seed| {
        let mut log = Log::with_node();
        log.run(Command::CreateMeeting(Arc::new(NewMeeting { max_participants: 100, ..new_meeting(1) })));
        log.run(Command::StartMeeting { meeting: meeting(1) });
        for n in 1..=20 {
            log.run(join(1, n, None, Role::Attendee));
            log.open(n, n);
        }
        log.run(Command::SetRole { meeting: meeting(1), participant: person(1), role: Role::CoHost });
        log.run(enable(1, true));
        log.run(create(1, 1..=4));
        log.run(set_open(1, true));
        log.run(assign(1, &[2, 3, 4], Some(1)));
        log.run(distribute(seed, false));
        log
    };
    let log = groups(5);
    let mut sizes: BTreeMap<Option<u128>, usize> = BTreeMap::new();
    (1..=20).for_each(|p| *sizes.entry(log.place(p)).or_default() += 1);
    assert_eq!(sizes, [(None, 1), (Some(1), 5), (Some(2), 5), (Some(3), 5), (Some(4), 4)].into());
    assert_eq!([2, 3, 4].map(|p| log.place(p)), [Some(1); 3], "who has a room keeps it");
    let places = |log: &Log| (1..=20).map(|p| log.place(p)).collect::<Vec<_>>();
    assert_eq!(places(&groups(5)), places(&log));
    assert_ne!(places(&groups(6)), places(&log));

    let mut log = log;
    assert_eq!(log.run(distribute(6, false)), Applied::Participants(Vec::new()));
    let before = places(&log);
    log.run(distribute(6, true));
    assert_ne!(places(&log), before);
}

#[test]
fn people_choose_a_room_and_return_only_if_hosts_let_them() {
    let mut log = Log::with_rooms(3, 2);
    let allow = |people_choose, people_may_return| {
        let (people_choose, people_may_return) = (Some(people_choose), Some(people_may_return));
        update(1, BreakoutPatch { people_choose, people_may_return, ..BreakoutPatch::default() })
    };
    log.run(allow(false, false));
    assert_eq!(log.run(enter(1, 2, Some(1))), refused(BreakoutRejection::NotAllowed.into()));
    log.run(assign(1, &[2], Some(1)));
    assert_eq!(log.run(enter(1, 2, None)), refused(BreakoutRejection::NotAllowed.into()));
    log.run(allow(false, true));
    assert_eq!((log.run(enter(1, 2, None)), log.place(2)), (Applied::Done, None));
    assert_eq!((log.run(enter(1, 2, Some(1))), log.place(2)), (Applied::Done, Some(1)), "the room is still theirs");
    assert_eq!(log.run(enter(1, 2, Some(2))), refused(BreakoutRejection::NotAllowed.into()));
    log.run(allow(true, true));
    assert_eq!((log.run(enter(1, 2, Some(2))), log.place(2)), (Applied::Done, Some(2)));
    assert_eq!(log.run(enter(1, 2, Some(7))), refused(BreakoutRejection::NotFound.into()));
    log.run(set_open(1, false));
    assert_eq!(log.run(enter(1, 2, Some(2))), refused(BreakoutRejection::Closed.into()));
}

#[test]
fn a_host_entering_a_room_clears_its_help_requests() {
    let mut log = Log::with_rooms(3, 2);
    log.run(assign(1, &[2, 3], Some(2)));
    assert_eq!(log.run(ask_for_help(1, 1, true)), refused(BreakoutRejection::NotInRoom.into()));
    for p in [2, 3] {
        assert_eq!(log.run(ask_for_help(1, p, true)), Applied::Done);
    }
    let asks = |log: &Log, p| log.state.participant(meeting(1), person(p)).expect("known").asked_for_help_at.is_some();
    log.run(ask_for_help(1, 3, false));
    assert_eq!([2, 3].map(|p| asks(&log, p)), [true, false]);
    log.run(enter(1, 1, Some(1)));
    assert!(asks(&log, 2), "that is another room");
    log.run(enter(1, 1, Some(2)));
    assert!(!asks(&log, 2));
    assert_eq!(log.state.participant(meeting(1), person(1)).expect("known").assigned_room, None);
    log.run(ask_for_help(1, 2, true));
    log.run(assign(1, &[2], Some(1)));
    assert!(!asks(&log, 2), "it concerned the other room");
}

#[test]
fn latecomers_join_the_smallest_room_and_returning_participants_their_own() {
    let mut log = Log::with_rooms(2, 2);
    log.run(assign(1, &[2], Some(1)));
    log.run(join(1, 3, None, Role::Attendee));
    log.open(3, 3);
    assert_eq!(log.place(3), Some(2));

    log.run(register(1));
    assert_eq!(log.place(2), Some(1), "they have lost the connection");
    log.open(2, 12);
    assert_eq!(log.place(2), Some(1));
    log.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(2) });
    assert_eq!(log.place(2), None);
    log.open(2, 22);
    assert_eq!(log.place(2), Some(1));

    log.run(update(1, BreakoutPatch { assigns_latecomers: Some(false), ..BreakoutPatch::default() }));
    log.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(3) });
    log.run(join(1, 4, None, Role::Attendee));
    log.open(4, 4);
    assert_eq!(log.place(4), None);
}

#[test]
fn each_room_has_a_chat_of_its_own() {
    let mut log = Log::with_rooms(3, 2);
    log.run(say_as(1, 1, 1, None, "main"));
    log.run(assign(1, &[2], Some(1)));
    log.run(assign(1, &[3], Some(2)));
    log.run(say_as(2, 1, 2, None, "first"));
    log.run(say_as(3, 1, 3, None, "second"));
    log.run(say_as(4, 1, 3, Some(2), "private"));
    log.run(say_in(ChatScope::AllRooms, say_as(5, 1, 1, None, "everyone")));
    let read = |log: &Log| [1, 2, 3].map(|p| log.read_by(p));
    let expected = [("main everyone", 2), ("first private everyone", 3), ("second private everyone", 3)];
    assert_eq!(read(&log), expected.map(|(texts, count)| (texts.to_owned(), count)));

    log.run(enter(1, 1, Some(1)));
    assert_eq!(log.read_by(1), ("first everyone".to_owned(), 2), "whoever comes reads what was said there");
    log.run(set_open(1, false));
    assert_eq!(log.read_by(2), ("main private everyone".to_owned(), 3));
    let reader = ChatReader { participant: Some(person(2)), room: Some(breakout(1)) };
    assert_eq!(log.read(reader), ("first private everyone".to_owned(), 3), "it is kept");
    let may_read = |p, n| log.state.may_read_room(meeting(1), person(p), breakout(n));
    assert_eq!([may_read(1, 2), may_read(2, 1), may_read(2, 2)], [true, true, false]);
}

#[test]
fn a_message_reaches_only_the_room_that_it_was_written_for() {
    let mut log = Log::with_rooms(2, 1);
    log.run(assign(1, &[2], Some(1)));
    let in_room = |id, to| say_in(ChatScope::BreakoutRoom(breakout(1)), say_as(id, 1, 2, to, "between us"));
    assert_eq!(log.run(in_room(1, None)), Applied::Done);
    log.run(set_open(1, false));
    assert_eq!(log.run(in_room(2, None)), refused(ChatRejection::RoomChanged.into()));
    assert_eq!(log.read_by(1), (String::new(), 0));
    assert_eq!(log.run(say_in(ChatScope::MainRoom, say_as(3, 1, 2, None, "hello"))), Applied::Done);
    assert_eq!(log.run(in_room(4, Some(1))), Applied::Done, "a private message arrives wherever the two are");
    assert_eq!(log.read_by(1), ("hello between us".to_owned(), 2));
}

#[test]
fn hosts_write_to_all_rooms_without_a_chat_but_not_to_one_person() {
    let mut log = Log::with_rooms(2, 1);
    let features = Some(Features { chat_enabled: false, breakout_rooms_enabled: true, ..Features::default() });
    let patch = Arc::new(MeetingPatch { features, ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    let call = |id, to| say_in(ChatScope::AllRooms, say_as(id, 1, 1, to, "everyone"));
    assert_eq!(log.run(call(1, Some(2))), refused(ChatRejection::Disabled.into()));
    assert_eq!(log.run(call(2, None)), Applied::Done);
}

#[test]
fn a_host_mutes_everyone_in_their_own_room() {
    let mut log = Log::with_rooms(3, 1);
    log.run(assign(1, &[2], Some(1)));
    let except = Some(person(1));
    let mute = Command::MuteParticipants {
        meeting: meeting(1),
        participants: None,
        except,
        source: Source::Camera,
        muted: true,
        all_tracks: false,
    };
    for p in [2, 3] {
        let tracks = vec![PublishedTrack { source: Source::Camera, muted: false }];
        let (meeting, participant) = (meeting(1), person(p));
        log.run(Command::PublishTracks { meeting, participant, session: session(p), tracks });
    }
    assert_eq!(log.run(mute), Applied::Participants(vec![person(3)]));
}

#[test]
fn deleted_rooms_are_left_and_limits_hold() {
    let mut log = Log::with_rooms(2, 2);
    log.run(assign(1, &[2], Some(1)));
    let delete = |room: Option<u128>| {
        Command::Breakout(BreakoutCommand::Delete { meeting: meeting(1), room: room.map(breakout) })
    };
    log.run(delete(Some(1)));
    assert_eq!((log.place(2), log.breakouts().rooms.len()), (None, 1));
    let too_many = 3..=3 + BREAKOUT_ROOMS_MAX as u128;
    assert_eq!(log.run(create(1, too_many)), refused(BreakoutRejection::TooMany.into()));
    assert_eq!(log.run(create(1, [2])), refused(Rejection::AlreadyExists));
    log.run(delete(None));
    assert_eq!(log.state.breakouts(meeting(1)), None);
    assert_eq!(log.run(set_open(1, true)), refused(BreakoutRejection::NotFound.into()));

    log.run(create(1, [3]));
    log.run(set_open(1, true));
    log.run(assign(1, &[2], Some(3)));
    log.run(enable(1, false));
    assert_eq!((log.breakouts().are_open(), log.place(2)), (false, None));
    assert_eq!(log.run(create(1, [4])), refused(BreakoutRejection::Disabled.into()));
    assert_eq!(log.run(set_open(1, true)), refused(BreakoutRejection::Disabled.into()));
}

#[test]
fn breakout_whiteboards_are_private_to_visitors_until_shown_elsewhere() {
    let mut log = Log::with_rooms(3, 2);
    log.run(assign(1, &[2], Some(1)));
    log.run(assign(1, &[3], Some(2)));
    let mut command = whiteboards::create(1, 1, 2, None, true);
    if let Command::Whiteboard(WhiteboardCommand::Create { room, .. }) = &mut command {
        *room = Some(breakout(1));
    }
    assert_eq!(log.run(command), Applied::Done);
    let readers = |log: &Log| {
        let whiteboard = log.state.whiteboard(meeting(1), whiteboards::board(1)).expect("it exists");
        [1, 2, 3].map(|p| log.state.is_whiteboard_visible_to(whiteboard, Some(person(p)), false))
    };
    assert_eq!(readers(&log), [true, true, false], "the host, and who is there");
    log.run(set_open(1, false));
    assert_eq!(readers(&log), [true, true, false], "who was there");
    let (meeting, whiteboard, name, is_shown) = (meeting(1), whiteboards::board(1), None, Some(true));
    log.run(Command::Whiteboard(WhiteboardCommand::Update { meeting, whiteboard, name, is_shown, room: None }));
    assert_eq!(readers(&log), [true; 3], "somebody has shown it to everyone");
}

#[test]
fn only_people_who_see_a_shared_screen_draw_on_it() {
    let mut log = Log::with_rooms(3, 2);
    log.run(assign(1, &[2], Some(1)));
    let tracks = vec![PublishedTrack { source: Source::Screen, muted: false }];
    let (meeting, participant, session) = (meeting(1), person(2), session(2));
    assert_eq!(log.run(Command::PublishTracks { meeting, participant, session, tracks }), Applied::Done);
    let annotate = |n, p| whiteboards::create(1, n, p, Some(2), true);
    assert_eq!(log.run(annotate(1, 3)), refused(WhiteboardRejection::ScreenNotShared.into()));
    log.run(assign(1, &[3], Some(1)));
    assert_eq!(log.run(annotate(1, 3)), Applied::Done);
    assert_eq!(log.state.annotation_of(meeting, participant).map(|one| one.room), Some(Some(breakout(1))));
    log.run(assign(1, &[2], Some(2)));
    assert_eq!(log.state.annotation_of(meeting, participant), None, "others see the screen now");
}
