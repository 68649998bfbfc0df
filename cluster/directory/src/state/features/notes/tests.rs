//! Shared notes.

use super::{NotesCommand, NotesRejection, StoredEdit};
use crate::model::NotesId;
use crate::state::archives::tests::forget;
use crate::state::tests::*;

fn notes(n: u128) -> NotesId {
    NotesId::from_uuid(Uuid::from_u128(n))
}

pub(crate) fn start(m: u128, n: u128, breakout: Option<u128>) -> Command {
    Command::Notes(NotesCommand::Start { meeting: meeting(m), notes: notes(n), room: breakout.map(room) })
}

pub(crate) fn write(m: u128, n: u128, p: u128, text: &str) -> Command {
    let edit = StoredEdit { author: Some(person(p)), update: text.as_bytes().into(), erased: b"-"[..].into() };
    Command::Notes(NotesCommand::Store { meeting: meeting(m), notes: notes(n), edits: vec![edit] })
}

/// A command for random tests. Each meeting has ids of its own, as it has with real ones.
pub(crate) fn any_command(m: u128, n: u128, p: u128, what: u8, yes: bool) -> Command {
    let n = 10 * m + n;
    match what {
        0 | 1 => start(m, n, yes.then_some(p)),
        2 => Command::Notes(NotesCommand::Show { meeting: meeting(m), notes: notes(n), is_shown: yes }),
        3 => Command::Notes(NotesCommand::Delete { meeting: meeting(m), notes: notes(n) }),
        _ => write(m, n, p, "text"),
    }
}

impl Log {
    fn notes_text(&self, n: u128) -> String {
        let edits = self.state.edits_of(notes(n), 0).flat_map(|(_, edits)| edits);
        edits.map(|edit| String::from_utf8_lossy(&edit.update)).collect()
    }
}

fn class() -> Log {
    let mut log = Log::with_users();
    log.run(Command::SetClusterVersion { version: 6 });
    assert_eq!(log.run(start(1, 1, None)), Applied::Done);
    log
}

#[test]
fn a_room_has_one_document_and_blank_ones_go_with_the_occurrence() {
    let mut log = class();
    for command in [start(1, 2, None), start(1, 3, Some(7)), write(1, 1, 2, "Agenda")] {
        assert_eq!(log.run(command), Applied::Done);
    }
    let ids = |log: &Log| log.state.all_notes(meeting(1)).map(|one| one.id).collect::<Vec<_>>();
    assert_eq!(ids(&log), [notes(1), notes(3)]);
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!(ids(&log), [notes(1)]);
    assert_eq!(log.run(write(1, 1, 2, "!")), Applied::Done, "what was typed in the last second");
    assert_eq!(log.notes_text(1), "Agenda!");
}

#[test]
fn erasure_replaces_stored_and_late_edits() {
    let mut log = class();
    [write(1, 1, 1, "Ada"), write(1, 1, 2, "Bob")].into_iter().for_each(|command| drop(log.run(command)));
    log.run(forget("bob"));
    log.run(write(1, 1, 2, "Bob again"));
    assert_eq!(log.notes_text(1), "Ada--");
    assert_eq!(log.state.notes(meeting(1), notes(1)).map(|one| one.erasures), Some(1));
}

#[test]
fn nodes_together_can_store_twice_the_limit() {
    let mut log = class();
    assert_eq!(log.run(write(1, 1, 2, &"x".repeat(200))), Applied::Done);
    assert_eq!(log.run(write(1, 1, 2, "x")), Applied::Rejected(NotesRejection::Full.into()));
}
