//! Captions, and the speech recognition.

use crate::model::{Caption, CaptionSource, LiveCaptions, Permission};
use crate::state::tests::*;
use crate::state::{
    CAPTION_TEXT_MAX, CAPTIONS_AT_ONCE, CAPTIONS_MAX, CaptionCommand, CaptionWriter, RecordingCommand, RecordingPatch,
    RecordingRejection,
};

/// A caption from the first seconds of the meeting.
pub(crate) fn caption(speaker: Option<u128>, text: &str) -> Caption {
    Caption {
        participant: speaker.map(person),
        name: String::new(),
        text: text.to_owned(),
        start: Timestamp::from_millis(0),
        end: Timestamp::from_millis(1 << 40),
        language: Some("en".to_owned()),
        source: CaptionSource::Program,
        room: None,
        number: 0,
        writer: None,
        is_untimed: false,
    }
}

pub(crate) fn add(m: u128, writer: CaptionWriter, captions: Vec<Caption>) -> Command {
    Command::Caption(CaptionCommand::Add { meeting: meeting(m), writer, captions })
}

fn set_live(m: u128, enabled: bool) -> Command {
    Command::Caption(CaptionCommand::SetLive { meeting: meeting(m), enabled, language: None })
}

/// A command that adds a caption from an application.
pub(crate) fn write(m: u128, speaker: u128, text: &str) -> Command {
    add(m, CaptionWriter::Program, vec![caption(Some(speaker), text)])
}

/// A command for randomised tests. Commands from nodes also need [`with_epoch`].
pub(crate) fn any_command(m: u128, p: u128, what: u8, yes: bool) -> Command {
    let (meeting, captions) = (meeting(m), vec![caption(Some(p), "Hello"), caption(None, "there")]);
    match what {
        0 | 1 => set_live(m, what == 0 || yes),
        2 => Command::Caption(CaptionCommand::AssignRecognizer { meeting, expected: None, node: NodeId::new(1) }),
        3 => Command::Caption(CaptionCommand::Permit { meeting, participant: person(p), is_permitted: yes }),
        4 if yes => Command::Caption(CaptionCommand::Delete { meeting, participant: (p > 1).then(|| person(p)) }),
        5 => add(m, CaptionWriter::Person(person(p)), captions),
        6 => add(m, CaptionWriter::Recognizer { epoch: 0 }, captions),
        _ => add(m, CaptionWriter::Program, captions),
    }
}

/// Fills in the epoch of the current assignment, as a node does.
pub(crate) fn with_epoch(command: &mut CaptionCommand, state: &State) {
    let current = |meeting| state.live_captions(meeting)?.recognizer.map(|recognizer| recognizer.epoch);
    if let CaptionCommand::AssignRecognizer { meeting, expected, .. } = command {
        *expected = current(*meeting);
    } else if let CaptionCommand::Add { meeting, writer: CaptionWriter::Recognizer { epoch }, .. } = command {
        *epoch = current(*meeting).unwrap_or(0);
    }
}

impl Log {
    /// A live meeting in which node 1 recognises speech.
    fn with_live_captions(people: u128) -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version: 2 });
        log.live(people);
        assert_eq!(log.run(set_live(1, true)), Applied::Done);
        assert_eq!(log.run(any_command(1, 1, 2, true)), Applied::Done);
        log
    }

    fn hear(&mut self, captions: Vec<Caption>) -> Applied {
        self.hear_since(self.state.now(), captions)
    }

    /// Adds recognised speech that began at `start`.
    fn hear_since(&mut self, start: Timestamp, captions: Vec<Caption>) -> Applied {
        let captions = captions.into_iter().map(|one| Caption { start, ..one }).collect();
        let epoch = self.state.live_captions(meeting(1)).and_then(|live| live.recognizer).expect("assigned").epoch;
        self.run(add(1, CaptionWriter::Recognizer { epoch }, captions))
    }

    /// All captions as one text.
    pub(crate) fn transcript(&self) -> String {
        let all = self.state.captions(meeting(1)).map(|(_, caption)| caption.text.as_str());
        all.collect::<Vec<&str>>().join(" ")
    }
}

#[test]
fn recognised_speech_is_stored_only_with_consent() {
    let mut log = Log::with_live_captions(3);
    assert!(log.state.needs_consent(meeting(1)));
    log.run(recordings::answer(1, 1, true));
    log.run(recordings::answer(1, 2, false));
    let said = [(1, "One"), (2, "Two"), (3, "Three"), (1, "Four")].map(|(p, text)| caption(Some(p), text));
    assert_eq!(log.hear(said.to_vec()), Applied::Done);
    assert_eq!(log.transcript(), "One Four");
    let (events, said_at) = (log.last_events(), log.state.now());
    log.hear_since(Timestamp::from_millis(0), vec![caption(Some(1), "Before the answer")]);
    assert_eq!(log.transcript(), "One Four", "what was said before that is not stored");
    let [EventKind::CaptionsAdded { captions, .. }] = &events[..] else { panic!("one event, not {events:?}") };
    let first = &captions[0];
    assert_eq!((&*first.name, first.source, first.end), ("Person 1", CaptionSource::Speech, said_at));
    assert_eq!(captions.iter().map(|one| one.number).collect::<Vec<_>>(), [0, 1]);
    log.hear(vec![caption(Some(1), "Five"), caption(None, "Six")]);
    let revision = log.index - 1;
    let newer: Vec<_> = log.state.captions_after(meeting(1), revision).map(|(_, one)| one.text.as_str()).collect();
    assert_eq!((newer, log.state.caption_count(meeting(1))), (vec!["Five"], 3));
}

#[test]
fn one_node_recognises_the_speech_in_all_rooms() {
    let mut log = Log::with_live_captions(2);
    breakouts::visit_room(&mut log, 1, 2, "Poets");
    let listeners = |log: &Log| log.state.listeners(meeting(1)).collect::<Vec<_>>();
    assert_eq!(listeners(&log), [(room(1), NodeId::new(1)), (room(11), NodeId::new(1))]);
    let old = log.state.live_captions(meeting(1)).and_then(|live| live.recognizer).expect("assigned");
    let (meeting, node) = (meeting(1), old.node);
    let assign = |expected| Command::Caption(CaptionCommand::AssignRecognizer { meeting, expected, node });
    assert_eq!(log.run(assign(None)), refused(Rejection::AssignmentNotCurrent));
    assert_eq!(log.run(assign(Some(old.epoch))), Applied::Done);
    let late = add(1, CaptionWriter::Recognizer { epoch: old.epoch }, vec![caption(Some(1), "Late")]);
    assert_eq!(log.run(late), refused(Rejection::AssignmentNotCurrent));

    assert_eq!(log.state.recognized_meetings().count(), 1);
    log.run(Command::EndMeeting { meeting });
    assert_eq!((log.state.recognized_meetings().count(), listeners(&log)), (0, vec![]));
    assert_eq!(log.state.live_captions(meeting), None, "the next occurrence begins without");
}

#[test]
fn a_new_language_does_not_change_the_node() {
    let mut log = Log::with_live_captions(1);
    let before = log.state.live_captions(meeting(1)).cloned().expect("on");
    let (meeting, language) = (meeting(1), Some("de".to_owned()));
    log.run(Command::Caption(CaptionCommand::SetLive { meeting, enabled: true, language: language.clone() }));
    assert_eq!(log.last_events(), [EventKind::LiveCaptionsChanged { meeting }]);
    assert_eq!(log.state.live_captions(meeting), Some(&LiveCaptions { language, ..before }));
    log.run(set_live(1, false));
    assert_eq!(log.state.live_captions(meeting), None);
}

#[test]
fn hosts_decide_who_writes_captions() {
    let mut log = Log::with_live_captions(2);
    let write = || add(1, CaptionWriter::Person(person(2)), vec![caption(Some(1), "Typed")]);
    let denied = refused(Rejection::PermissionDenied { permission: Permission::Caption });
    assert_eq!(log.run(write()), denied);
    log.run(Command::SetRole { meeting: meeting(1), participant: person(2), role: Role::Presenter });
    assert_eq!(log.run(write()), denied);
    let permit = |is_permitted| {
        let (meeting, participant) = (meeting(1), person(2));
        Command::Caption(CaptionCommand::Permit { meeting, participant, is_permitted })
    };
    log.run(permit(true));
    assert!(log.state.roster(meeting(1)).any(|one| one.participant == person(2) && one.may_caption));
    assert_eq!(log.run(write()), Applied::Done, "whoever speaks");
    log.run(permit(false));
    assert_eq!(log.run(write()), denied);
    log.run(Command::SetRole { meeting: meeting(1), participant: person(2), role: Role::CoHost });
    assert_eq!(log.run(write()), Applied::Done);
    let sources: Vec<_> = log.state.captions(meeting(1)).map(|(_, one)| (one.source, &*one.name)).collect();
    assert_eq!(sources, [(CaptionSource::Person, "Person 1"); 2]);
}

#[test]
fn captions_are_limited_and_the_oldest_are_deleted_first() {
    let mut log = Log::with_live_captions(1);
    let program = |captions| add(1, CaptionWriter::Program, captions);
    let long = caption(None, &"a".repeat(CAPTION_TEXT_MAX + 1));
    assert_eq!(log.run(program(vec![long])), refused(Rejection::TooLarge));
    assert_eq!(log.run(program(vec![caption(None, "a"); CAPTIONS_AT_ONCE + 1])), refused(Rejection::TooLarge));
    for n in 0..CAPTIONS_MAX / 2 {
        assert_eq!(log.run(program(vec![caption(None, &n.to_string()); 2])), Applied::Done);
    }
    assert_eq!(log.transcript(), "0 0 1 1 2 2 3 3 4 4 5 5");
    log.run(program(vec![caption(None, "6")]));
    assert_eq!(log.transcript(), "1 1 2 2 3 3 4 4 5 5 6");
    log.run(Command::Caption(CaptionCommand::Delete { meeting: meeting(1), participant: None }));
    assert_eq!((log.transcript(), log.state.caption_count(meeting(1))), (String::new(), 0));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.run(program(vec![caption(None, "7")])), refused(Rejection::MeetingEnded));
}

#[test]
fn the_captions_of_a_recording_are_deleted_with_it() {
    let mut log = Log::with_live_captions(2);
    let say = |text: &str, at: Timestamp| {
        add(1, CaptionWriter::Program, vec![Caption { start: at, end: at, ..caption(Some(1), text) }])
    };
    log.run(say("Before", log.state.now()));
    log.run(recordings::start(1, 1, None));
    log.run(say("During", log.state.now()));
    let (meeting, recording) = (meeting(1), recordings::recording(1));
    log.run(Command::Recording(RecordingCommand::Stop { meeting, recording }));
    log.run(Command::Caption(CaptionCommand::Permit { meeting, participant: person(1), is_permitted: true }));
    log.run(say("After", log.state.now()));
    assert_eq!(log.transcript(), "Before During After");
    log.run(Command::Recording(RecordingCommand::Delete { meeting, recording }));
    assert_eq!(log.transcript(), "Before After");
}

#[test]
fn captions_can_be_deleted_unless_they_belong_to_a_held_recording() {
    let mut log = Log::with_live_captions(2);
    let (meeting, recording) = (meeting(1), recordings::recording(1));
    let delete = |p: Option<u128>| Command::Caption(CaptionCommand::Delete { meeting, participant: p.map(person) });
    let hold = |is_held| {
        let patch = RecordingPatch { is_held: Some(is_held), ..RecordingPatch::default() };
        Command::Recording(RecordingCommand::Update { meeting, recording, patch })
    };
    let say = |p, text: &str, at: Timestamp| {
        add(1, CaptionWriter::Program, vec![Caption { start: at, end: at, ..caption(Some(p), text) }])
    };
    log.run(say(1, "Before", log.state.now()));
    log.run(recordings::start(1, 1, None));
    log.run(say(2, "During", log.state.now()));
    log.run(Command::Recording(RecordingCommand::Stop { meeting, recording }));
    assert_eq!(log.run(hold(true)), Applied::Done);
    for p in [None, Some(2)] {
        assert_eq!(log.run(delete(p)), refused(RecordingRejection::Held.into()));
    }
    assert_eq!((log.run(delete(Some(1))), log.transcript()), (Applied::Done, "During".to_owned()));
    assert_eq!(log.last_events(), [EventKind::CaptionsChanged { meeting }]);
    assert_eq!((log.run(delete(Some(1))), log.last_events()), (Applied::Done, vec![]), "there were none");
    assert_eq!(log.run(delete(Some(7))), refused(Rejection::ParticipantNotFound));
    log.run(hold(false));
    assert_eq!((log.run(delete(None)), log.transcript()), (Applied::Done, String::new()));
}

#[test]
fn erased_people_leave_no_captions() {
    let mut log = Log::with_live_captions(2);
    let named = Caption { name: "Person 1".to_owned(), ..caption(None, "Named") };
    log.run(add(1, CaptionWriter::Program, vec![caption(Some(1), "Mine"), caption(Some(2), "Yours"), named]));
    log.run(Command::Recording(RecordingCommand::Erase { meeting: meeting(1), participant: person(1) }));
    assert_eq!(log.transcript(), "Yours");
}

#[test]
fn captions_of_erased_people_stay_in_a_held_recording_until_it_is_released() {
    let mut log = Log::with_live_captions(2);
    log.run(write(1, 1, "Before"));
    log.run(recordings::start(1, 1, None));
    let now = log.state.now();
    let said = [(1, "Mine"), (2, "Yours")].map(|(p, text)| Caption { start: now, ..caption(Some(p), text) });
    log.run(add(1, CaptionWriter::Program, said.to_vec()));
    log.run(recordings::hold(1, true));
    assert_eq!(log.run(recordings::erase(1, 1)), Applied::Done);
    assert_eq!(log.transcript(), "Mine Yours");
    log.run(recordings::hold(1, false));
    assert_eq!(log.transcript(), "Yours");
}
