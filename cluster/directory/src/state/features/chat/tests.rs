//! The chat, and the search for people.

use std::sync::Arc;

use crate::model::{DeletedBy, Mentions, MessageId, Person};
use crate::state::tests::*;
use crate::state::{ChatRejection, MENTIONS_MAX, MESSAGE_EMOJIS_MAX, MESSAGES_CAP, MeetingPatch};

fn message(n: u128) -> MessageId {
    MessageId::from_uuid(Uuid::from_u128(n))
}

/// A command that sends a message. The message id is the sender's number.
pub(crate) fn say(m: u128, from: u128, to: Option<u128>, text: &str) -> Command {
    say_as(from, m, from, to, text)
}

pub(crate) fn say_as(id: u128, m: u128, from: u128, to: Option<u128>, text: &str) -> Command {
    Command::SendMessage {
        meeting: meeting(m),
        message: message(id),
        participant: person(from),
        to: to.map(person),
        text: text.into(),
        reply_to: None,
        mentions: Mentions::default(),
        files: Vec::new(),
        scope: None,
    }
}

fn reply(id: u128, from: u128, to: Option<u128>, original: u128) -> Command {
    let mut command = say_as(id, 1, from, to, "re");
    if let Command::SendMessage { reply_to, .. } = &mut command {
        *reply_to = Some(message(original));
    }
    command
}

pub(crate) fn edit(editor: u128, id: u128, text: &str) -> Command {
    let (participant, mentions) = (person(editor), Mentions::default());
    Command::EditMessage { meeting: meeting(1), message: message(id), participant, text: text.into(), mentions }
}

pub(crate) fn delete(who: u128, id: u128, is_host: bool) -> Command {
    Command::DeleteMessage { meeting: meeting(1), message: message(id), participant: Some(person(who)), is_host }
}

pub(crate) fn react(who: u128, id: u128, emoji: &str, is_added: bool) -> Command {
    let (participant, emoji) = (person(who), emoji.to_owned());
    Command::ReactToMessage { meeting: meeting(1), message: message(id), participant, emoji, is_added }
}

/// A command that changes a message.
pub(crate) fn change(m: u128, who: u128, id: u128, yes: bool, what: u8) -> Command {
    let mut command = match what {
        0 => edit(who, id, if yes { "hello" } else { "good morning" }),
        1 => delete(who, id, yes),
        2 => react(who, id, "👍", yes),
        _ => react(who, id, "🎉", true),
    };
    if let Command::EditMessage { meeting: at, .. }
    | Command::DeleteMessage { meeting: at, .. }
    | Command::ReactToMessage { meeting: at, .. } = &mut command
    {
        *at = meeting(m);
    }
    command
}

pub(crate) fn update_person(id: &str, name: &str) -> Command {
    Command::UpdatePerson(Arc::new(Person {
        tenant: campus(),
        id: user(id),
        name: name.to_owned(),
        email: Some(format!("{id}@example.org")),
        user_type: None,
        other_emails: Vec::new(),
        image: None,
        seen_at: Timestamp::default(),
    }))
}

impl Log {
    fn text_of(&self, id: u128) -> &str {
        &self.state.message(meeting(1), message(id)).expect("it is stored").1.text
    }

    /// The sequence numbers of the messages that are new or have changed since a revision.
    fn since(&self, revision: u64) -> Vec<u64> {
        self.state.messages_since(meeting(1), revision, u64::MAX).map(|(sequence, _)| sequence).collect()
    }

    /// The reactions to a message, and the number of records that store them.
    fn reactions_to(&self, id: u128) -> (Vec<(String, u32)>, usize) {
        let (sequence, _) = self.state.message(meeting(1), message(id)).expect("it is stored");
        let counts = self.state.reactions_to(meeting(1), sequence).map(|all| all.counts.clone());
        (counts.unwrap_or_default(), self.state.reactors(meeting(1), sequence).count())
    }
}

#[test]
fn connected_participants_can_send_public_and_private_messages() {
    let mut log = Log::with_node();
    log.live(2);
    log.run(join(1, 3, None, Role::Attendee));
    assert_eq!(log.run(say(1, 1, None, "hello")), Applied::Done);
    assert!(matches!(&log.last_events()[..], [EventKind::MessageSent { message, .. }] if message.name == "Person 1"));
    assert_eq!(log.run(say(1, 2, Some(1), "psst")), Applied::Done);
    assert_eq!(log.run(say(1, 3, None, "I am not here yet")), refused(Rejection::NotConnected));
    assert_eq!(log.run(say(1, 1, Some(9), "nobody")), refused(Rejection::ParticipantNotFound));
    let heard = log
        .state
        .messages(meeting(1))
        .filter(|(_, message)| message.is_visible_to(log.state.chat_reader(meeting(1), Some(person(3)))));
    assert_eq!(heard.map(|(_, message)| message.text.as_str()).collect::<Vec<_>>(), ["hello"]);
    assert_eq!(log.state.participant(meeting(1), person(2)).expect("known").activity.messages, 1);
}

#[test]
fn only_the_newest_messages_are_kept() {
    let mut log = Log::with_node();
    log.live(1);
    for number in 0..MESSAGES_CAP + 5 {
        log.index += 1;
        let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: log.index + 7 };
        let command = say(1, 1, None, &number.to_string());
        log.state.apply(log.index, &Proposal { id, time: Timestamp::default(), command, author: None });
    }
    let texts: Vec<&str> = log.state.messages(meeting(1)).map(|(_, message)| message.text.as_str()).collect();
    assert_eq!((texts.len(), texts[0]), (MESSAGES_CAP, "5"));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert_eq!(log.state.messages(meeting(1)).count(), 0);
}

#[test]
fn longer_texts_of_edited_messages_count_for_the_limit() {
    let mut log = Log::with_node();
    log.live(1);
    let ids = 1..=300;
    for id in ids.clone() {
        log.run(say_as(id, 1, 1, None, "x"));
    }
    for id in ids {
        assert_eq!(log.run(edit(1, id, &"x".repeat(16_000))), Applied::Done);
    }
    let size: usize = log.state.messages(meeting(1)).map(|(_, message)| message.text.len()).sum();
    assert!(size <= 4 * 1024 * 1024, "{size}");
}

#[test]
fn a_reply_reaches_only_people_who_can_read_the_original() {
    let mut log = Log::with_node();
    log.live(3);
    log.run(say(1, 1, None, "hello"));
    log.run(say(1, 2, Some(1), "psst"));
    for (command, result) in [
        (reply(10, 3, None, 1), Applied::Done),
        (reply(11, 3, Some(2), 1), Applied::Done),
        (reply(12, 1, Some(2), 2), Applied::Done),
        (reply(13, 1, None, 2), refused(ChatRejection::MessagePrivate.into())),
        (reply(14, 1, Some(3), 2), refused(ChatRejection::MessagePrivate.into())),
        (reply(15, 3, None, 2), refused(ChatRejection::MessageNotFound.into())),
        (reply(16, 3, None, 99), refused(ChatRejection::MessageNotFound.into())),
    ] {
        assert_eq!(log.run(command.clone()), result, "{command:?}");
    }
    let (_, answer) = log.state.message(meeting(1), message(10)).expect("it is stored");
    assert_eq!(answer.reply_to, Some(message(1)));
}

#[test]
fn mentions_of_strangers_are_left_out() {
    let mut log = Log::with_node();
    log.live(2);
    let mentioning = |people: Vec<ParticipantId>| {
        let mut command = say(1, 1, None, "@Person 2");
        if let Command::SendMessage { mentions, .. } = &mut command {
            *mentions = Mentions { participants: people, everyone: true };
        }
        command
    };
    assert_eq!(log.run(mentioning(vec![person(2), person(9)])), Applied::Done);
    let (_, said) = log.state.message(meeting(1), message(1)).expect("it is stored");
    assert_eq!(said.mentions, Mentions { participants: vec![person(2)], everyone: true });
    assert_eq!(log.run(mentioning(vec![person(2); MENTIONS_MAX + 1])), refused(Rejection::TooLarge));
}

#[test]
fn senders_edit_their_messages_and_the_old_text_is_gone() {
    let mut log = Log::with_node();
    log.live(2);
    log.run(say(1, 1, None, "the password is swordfish"));
    log.run(say(1, 2, None, "thanks"));
    assert_eq!(log.run(edit(2, 1, "mine now")), refused(ChatRejection::NotSender.into()));
    assert_eq!(log.run(edit(1, 1, "the password is on the swordfish board")), Applied::Done);
    assert_eq!(log.run(edit(1, 1, "ask me for the password")), Applied::Done);
    let (sequence, edited) = log.state.message(meeting(1), message(1)).expect("it is stored");
    assert_eq!((edited.edited_at, edited.changed), (Some(log.state.now()), log.index));
    let sent = EventKind::MessageChanged { meeting: meeting(1), sequence, message: Arc::new(edited.clone()) };
    assert_eq!(log.last_events(), [sent]);
    assert!(!format!("{:?}", log.state).contains("swordfish"), "not even in events");

    log.run(edit(1, 1, "ask me for the password"));
    assert_eq!(log.last_events(), [], "nothing has changed");
    let features = Features { chat_enabled: false, ..Features::default() };
    let patch = Arc::new(MeetingPatch { features: Some(features), ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    assert_eq!(log.run(edit(1, 1, "again")), refused(ChatRejection::Disabled.into()));
}

#[test]
fn deleted_messages_leave_only_a_trace() {
    let mut log = Log::with_node();
    log.live(3);
    log.run(say(1, 1, None, "swordfish"));
    log.run(say(1, 2, Some(1), "psst"));
    log.run(say(1, 3, None, "rubbish"));
    log.run(react(2, 1, "👍", true));
    assert_eq!(log.run(delete(2, 1, false)), refused(ChatRejection::NotSender.into()));
    assert_eq!(log.run(delete(1, 1, false)), Applied::Done);
    assert!(!format!("{:?}", log.state).contains("swordfish"));
    assert_eq!((log.text_of(1), log.reactions_to(1)), ("", (vec![], 0)));
    for command in [edit(1, 1, "back"), react(2, 1, "👍", true), reply(10, 2, None, 1)] {
        assert_eq!(log.run(command), refused(ChatRejection::MessageNotFound.into()));
    }

    assert_eq!(log.run(delete(2, 3, true)), Applied::Done);
    assert_eq!(log.run(delete(3, 3, false)), Applied::Done, "a second time has no effect");
    let deleted_by = |id| log.state.message(meeting(1), message(id)).expect("it is stored").1.deleted_by;
    assert_eq!([deleted_by(1), deleted_by(3)], [Some(DeletedBy::Sender), Some(DeletedBy::Host)]);
    assert_eq!(
        log.run(delete(3, 2, true)),
        refused(ChatRejection::MessageNotFound.into()),
        "hosts know no private messages"
    );
    assert_eq!(log.state.chat_size(meeting(1)).count, 3);
}

#[test]
fn reactions_are_counted_in_small_records() {
    let mut log = Log::with_node();
    log.live(3);
    log.run(say(1, 1, None, "lunch?"));
    log.run(say(1, 2, Some(1), "psst"));
    for (who, emoji) in [(1, "👍"), (2, "👍"), (2, "🎉"), (2, "🎉")] {
        assert_eq!(log.run(react(who, 1, emoji, true)), Applied::Done);
    }
    let counted = |counts: &[(&str, u32)]| counts.iter().map(|(emoji, count)| ((*emoji).to_owned(), *count)).collect();
    assert_eq!(log.reactions_to(1), (counted(&[("👍", 2), ("🎉", 1)]), 2));
    log.run(react(1, 1, "👍", false));
    let EventKind::MessageReactionsChanged { readers: None, reactions, .. } = &log.last_events()[0] else {
        panic!("{:?}", log.last_events())
    };
    assert_eq!(reactions.counts, counted(&[("👍", 1), ("🎉", 1)]));
    let (sequence, _) = log.state.message(meeting(1), message(1)).expect("it is stored");
    assert_eq!(log.state.reactions_by(meeting(1), sequence, person(2)), ["👍", "🎉"]);
    assert_eq!(log.since(log.index - 1), [sequence]);

    log.run(react(1, 2, "👍", true));
    assert!(matches!(&log.last_events()[..], [EventKind::MessageReactionsChanged { readers: Some(_), .. }]));
    assert_eq!(log.run(react(3, 2, "👍", true)), refused(ChatRejection::MessageNotFound.into()), "it is private");
    for number in 2..MESSAGE_EMOJIS_MAX {
        assert_eq!(log.run(react(3, 1, &number.to_string(), true)), Applied::Done);
    }
    let refusal = ChatRejection::TooManyEmojis { limit: 20 }.into();
    assert_eq!(log.run(react(3, 1, "one more", true)), refused(refusal));
    assert_eq!(log.run(react(3, 1, "👍", true)), Applied::Done, "others have chosen it already");
}

#[test]
fn clients_catch_up_with_what_is_new_or_has_changed() {
    let mut log = Log::with_node();
    log.live(3);
    for id in 1..=5 {
        log.run(say_as(id, 1, 1, (id == 2).then_some(2), "hello"));
    }
    let sent: Vec<u64> = log.state.messages(meeting(1)).map(|(sequence, _)| sequence).collect();
    let then = log.index;
    log.run(edit(1, 4, "good morning"));
    log.run(react(2, 1, "👍", true));
    log.run(react(2, 4, "👍", true));
    log.run(delete(1, 4, false));
    log.run(say_as(6, 1, 2, None, "hello"));
    log.run(edit(2, 6, "hi"));
    assert_eq!(log.since(then), [then + 5, sent[3], sent[0]], "each once, the newest first");
    assert_eq!(log.since(then + 2), [then + 5, sent[3]]);
    assert_eq!(log.since(log.index), Vec::<u64>::new());
    assert_eq!(log.since(0).len(), 6);
    let before = log.state.messages_since(meeting(1), then, sent[3]).map(|(sequence, _)| sequence);
    assert_eq!(before.collect::<Vec<_>>(), [sent[0]]);

    let reader = |who: Option<u128>| log.state.chat_reader(meeting(1), who.map(person));
    let readable = |who| log.state.readable_messages(meeting(1), reader(who));
    assert_eq!([Some(1), Some(2), Some(3), None].map(readable), [6, 6, 5, 5]);
}

#[test]
fn reactions_go_with_their_message_and_with_their_author() {
    let mut log = Log::with_node();
    log.live(0);
    for (p, who) in [(1, "ada"), (2, "bob")] {
        log.run(join(1, p, Some(who), Role::Attendee));
        log.open(p, p);
        log.run(say(1, p, None, "hello"));
    }
    for (who, id) in [(1, 1), (1, 2), (2, 1), (2, 2)] {
        assert_eq!(log.run(react(who, id, "👍", true)), Applied::Done);
    }
    log.run(Command::ForgetPerson {
        tenant: campus(),
        user: user("bob"),
        alias: user("somebody_1"),
        pseudonyms: Vec::new(),
    });
    assert_eq!(log.state.message(meeting(1), message(2)), None);
    assert_eq!(log.reactions_to(1), (vec![("👍".to_owned(), 1)], 1));
    assert_eq!(log.state.chat_size(meeting(1)).reactions, 1);

    log.run(join(1, 3, Some("cyd"), Role::Attendee));
    log.open(3, 3);
    assert_eq!(log.run(react(3, 1, "👍", true)), Applied::Done);
    log.run(Command::ForgetPerson {
        tenant: campus(),
        user: user("cyd"),
        alias: user("somebody_2"),
        pseudonyms: Vec::new(),
    });
    assert_eq!(log.reactions_to(1), (vec![("👍".to_owned(), 1)], 1), "also of people who have written nothing");
}

#[test]
fn open_pages_learn_that_the_messages_of_a_forgotten_person_are_gone() {
    let forget = |who: &str| Command::ForgetPerson {
        tenant: campus(),
        user: user(who),
        alias: user("somebody_1"),
        pseudonyms: Vec::new(),
    };
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    log.live(0);
    for (p, who) in [(1, "ada"), (2, "bob")] {
        log.run(join(1, p, Some(who), Role::Attendee));
        log.open(p, p);
        log.run(say(1, p, None, "hello"));
    }
    log.run(react(2, 1, "👍", true));
    let then = log.index;
    assert_eq!(log.run(forget("bob")), Applied::Done);
    let (sequence, trace) = log.state.message(meeting(1), message(2)).expect("a trace remains while pages show it");
    assert_eq!((trace.text.as_str(), trace.name.as_str()), ("", "Somebody"));
    let (meeting, trace, events) = (meeting(1), Arc::new(trace.clone()), log.last_events());
    assert!(events.contains(&EventKind::MessageChanged { meeting, sequence, message: trace }), "{events:?}");
    assert!(events.iter().any(|kind| matches!(kind, EventKind::MessageReactionsChanged { .. })), "{events:?}");
    assert_eq!(log.since(then).len(), 2, "clients that were away ask for what has changed");

    log.run(Command::EndMeeting { meeting });
    assert_eq!(log.run(forget("ada")), Applied::Done);
    assert_eq!(log.state.message(meeting, message(1)), None);
}

#[test]
fn a_hidden_history_has_the_messages_of_a_reload_but_not_of_a_long_absence() {
    let mut log = Log::with_users();
    log.run(Command::SetClusterVersion { version: 4 });
    let patch = MeetingPatch { chat_history: Some(crate::model::ChatHistory::Hidden), ..MeetingPatch::default() };
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch: Arc::new(patch), expected: None });
    let sees = |log: &Log, id| {
        let (_, sent) = log.state.message(meeting(1), message(id)).unwrap();
        log.state.chat_periods_of(meeting(1), Some(person(3))).contain(sent.sent_at)
    };
    log.run(say_as(1, 1, 2, None, "with cyd"));
    for (id, seconds_away, is_seen) in [(20, 30, true), (30, 70, false)] {
        log.run(Command::LeaveMeeting { meeting: meeting(1), participant: person(3) });
        log.run(say_as(id, 1, 2, None, "without cyd"));
        assert!(!sees(&log, id));
        log.index += seconds_away;
        log.run(join(1, 3, Some("cyd"), Role::Attendee));
        assert_eq!(sees(&log, id), is_seen, "while connecting");
        assert_eq!(log.open(3, id), Applied::Done);
        assert_eq!((sees(&log, 1), sees(&log, id)), (true, is_seen));
    }
}
