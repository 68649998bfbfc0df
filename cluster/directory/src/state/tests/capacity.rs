//! A full list refuses entries, first of those who have the most, and loses none.

use super::*;
use crate::model::Pseudonym;
use crate::state::{CAPTIONS_MAX, CaptionWriter, QUESTIONS_CAP};

fn class() -> Log {
    let mut log = Log::with_users();
    log.run(Command::SetClusterVersion { version: 7 });
    log
}

impl Log {
    /// Runs commands up to the first that is refused. Returns how many were accepted, and the refusal.
    fn fill(&mut self, command: impl Fn(u128) -> Command) -> (usize, Applied) {
        let results = (1_000..2_000).map(|n| self.run(command(n)));
        results.enumerate().find(|(_, result)| *result != Applied::Done).expect("the list has a limit")
    }
}

#[test]
fn a_full_chat_refuses_its_largest_writers_and_keeps_every_message() {
    for to in [None, Some(1)] {
        let (mut log, text) = (class(), "x".repeat(16_000));
        assert_eq!(log.fill(|n| chat::say_as(n, 1, 2, to, &text)), (263, refused(Rejection::ShareOfListUsed)));
        assert_eq!(log.run(chat::say_as(1, 1, 3, to, "Others still write")), Applied::Done);
        assert_eq!(log.run(chat::edit(3, 1, &text)), Applied::Done);
        assert_eq!(log.state.chat_size(meeting(1)).count, 264);
        (1_000..1_002).for_each(|id| assert_eq!(log.run(chat::delete(2, id, false)), Applied::Done));
        assert_eq!(log.run(chat::say_as(2, 1, 2, to, "Deleting makes room")), Applied::Done);
    }
}

#[test]
fn guests_of_one_address_have_one_share() {
    let mut log = class();
    for (guest, network) in [(10, 1), (11, 1), (12, 2)] {
        log.add_guest(guest, Device { network: Some(Pseudonym::new(network)), ..Device::default() });
    }
    let refusal = refused(Rejection::ShareOfListUsed);
    assert_eq!(log.fill(|n| questions::ask(1, n, 10, true, "Why?")), (QUESTIONS_CAP, refusal.clone()));
    assert_eq!([11, 12].map(|guest| log.run(questions::ask(1, guest, guest, true, "How?"))), [refusal, Applied::Done]);
    assert_eq!(log.state.questions(meeting(1)).count(), QUESTIONS_CAP + 1);
}

#[test]
fn at_twice_its_capacity_a_list_refuses_everyone() {
    let mut log = class();
    log.fill(|n| questions::ask(1, n, 2, false, "Why?"));
    for n in 10..=10 + QUESTIONS_CAP as u128 {
        log.add_guest(n, Device { network: Some(Pseudonym::new(u64::try_from(n).unwrap())), ..Device::default() });
        let is_last = n == 10 + QUESTIONS_CAP as u128;
        let wanted = if is_last { refused(Rejection::ListFull) } else { Applied::Done };
        assert_eq!(log.run(questions::ask(1, n, n, false, "How?")), wanted);
    }
    assert_eq!(log.state.questions(meeting(1)).count(), 2 * QUESTIONS_CAP);
}

#[test]
fn full_captions_keep_their_first_line() {
    let mut log = class();
    assert_eq!(
        log.fill(|n| captions::write(1, 2, &n.to_string())),
        (CAPTIONS_MAX, refused(Rejection::ShareOfListUsed))
    );
    let typed = captions::add(1, CaptionWriter::Person(person(1)), vec![captions::caption(Some(2), "typed")]);
    assert_eq!(log.run(typed), Applied::Done);
    assert!(log.transcript().starts_with("1000 1001") && log.transcript().ends_with("typed"));
}
