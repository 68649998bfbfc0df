//! Before cluster version 7, full lists evict from their largest writer.

use super::*;
use crate::model::{Message, Pseudonym};
use crate::state::{CAPTIONS_MAX, CaptionWriter, MESSAGES_CAP, QUESTIONS_CAP};

/// Enough maximum-length messages to exceed the chat's limit.
const FLOOD: u128 = 270;

fn at(network: u64) -> Device {
    Device { network: Some(Pseudonym::new(network)), ..Device::default() }
}

impl Log {
    /// Runs many commands, and checks the invariants only after the last one.
    pub(crate) fn flood(&mut self, commands: impl Iterator<Item = Command>) {
        for command in commands {
            self.index += 1;
            self.state.advance(self.index);
            let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: self.index + 7 };
            let proposal = Proposal { id, time: self.state.now(), command, author: None };
            assert_eq!(self.state.execute(&proposal), Ok(Applied::Done));
            self.state.trim_outbox();
        }
        assert_eq!(self.state.check(), Ok(()));
    }

    /// The participants take turns sending maximum-length messages.
    pub(crate) fn flood_chat(&mut self, writers: &[u128], to: Option<u128>) {
        let text = "x".repeat(16_000);
        self.flood(
            (1000..1000 + FLOOD).zip(writers.iter().cycle()).map(|(id, from)| chat::say_as(id, 1, *from, to, &text)),
        );
    }

    pub(crate) fn messages_of(&self, writer: u128) -> Vec<&Message> {
        self.state.messages(meeting(1)).map(|(_, one)| one).filter(|one| one.participant == person(writer)).collect()
    }
}

#[test]
fn guests_of_one_address_push_out_only_each_other() {
    let mut log = Log::with_users();
    let flooders: Vec<u128> = (20..50).collect();
    flooders.iter().for_each(|n| log.add_guest(*n, at(1)));
    log.add_guest(10, at(1));
    log.add_guest(11, at(2));
    log.run(chat::say(1, 10, None, "From the same address"));
    // Each of these two guests writes more than any of the other thirty participants.
    let long = "y".repeat(16_000);
    log.flood((100..120).flat_map(|id| [2, 11].map(|from| chat::say_as(id * from, 1, from, None, &long))));
    log.flood_chat(&flooders, None);
    assert_eq!([2, 11, 10].map(|writer| log.messages_of(writer).len()), [20, 20, 1]);
    assert_eq!(log.state.chat_size(meeting(1)).count, 4 * 1024 * 1024 / 16_000 + 1);
}

#[test]
fn private_messages_push_out_no_public_ones_and_are_not_counted() {
    let mut log = Log::with_users();
    log.run(chat::say(1, 2, None, "Hello"));
    log.run(chat::say(1, 3, Some(1), "Psst"));
    log.flood_chat(&[2], Some(2));
    assert_eq!((log.messages_of(2)[0].text.as_str(), log.messages_of(3).len()), ("Hello", 1));
    assert!(log.messages_of(2).len() < 265);
    assert_eq!(log.state.attendance(meeting(1), log.state.now(), 1).messages, 1);
}

#[test]
fn a_busy_bot_loses_its_oldest_messages_and_nobody_loses_a_file() {
    let mut log = Log::with_users();
    log.run(chat::say(1, 1, None, "Welcome"));
    log.run(files::upload(1, 1, 2, 10, files::NO_LIMIT));
    assert_eq!(log.run(files::send(1, 5, 2, None, "The report", &[1])), Applied::Done);
    log.flood((0..MESSAGES_CAP + 4).map(|n| chat::say_as(100 + n as u128, 1, 2, None, &n.to_string())));
    let texts: Vec<&str> = log.state.messages(meeting(1)).map(|(_, one)| one.text.as_str()).collect();
    assert_eq!((&texts[..3], texts.len()), (&["Welcome", "The report", "5"][..], MESSAGES_CAP + 1));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(log.run(Command::DeleteMeeting { meeting: meeting(1) }), Applied::Done);
}

#[test]
fn typed_captions_are_charged_to_the_captioner() {
    let mut log = Log::with_users();
    log.run(Command::SetRole { meeting: meeting(1), participant: person(2), role: Role::CoHost });
    let typed =
        |by, text: &str| captions::add(1, CaptionWriter::Person(person(by)), vec![captions::caption(Some(1), text)]);
    log.run(typed(1, "a"));
    log.run(captions::write(1, 1, "b"));
    for n in 0..2 * CAPTIONS_MAX {
        assert_eq!(log.run(typed(2, &n.to_string())), Applied::Done);
    }
    assert_eq!(log.transcript(), "a b 14 15 16 17 18 19 20 21 22 23");
}

#[test]
fn anonymous_questions_push_out_only_those_of_their_asker() {
    let mut log = Log::with_users();
    log.run(questions::ask(1, 1, 2, false, "Bob, by name"));
    log.run(questions::ask(1, 2, 3, true, "Cyd"));
    for n in 0..2 * QUESTIONS_CAP {
        assert_eq!(log.run(questions::ask(1, 10 + n as u128, 2, true, &n.to_string())), Applied::Done);
    }
    let texts: Vec<&str> = log.state.questions(meeting(1)).map(|one| one.text.as_str()).collect();
    assert_eq!((&texts[..3], texts.len()), (&["Bob, by name", "Cyd", "22"][..], QUESTIONS_CAP));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert!(log.state.questions(meeting(1)).all(|one| one.anonymous_asker.is_none()));
}
