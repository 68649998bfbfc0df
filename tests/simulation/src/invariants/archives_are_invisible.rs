//! Archiving changes no result and loses no write. The same commands are applied to a state that never archives. Both
//! states must give the same results, and each meeting must have the same content in both.

use plenary_cluster::simulation::Payload;
use plenary_directory::model::{MeetingId, Timestamp};
use plenary_directory::state::{Applied, ArchiveCommand, Command, Need, Proposal, Rejection, State};

use super::archives_exist::with_archives;
use super::{ClusterView, Observation};
use crate::check::Invariant;

#[derive(Debug, Default)]
pub(crate) struct ArchivesAreInvisible {
    /// The state that never archives.
    plain: State,
}

impl Invariant for ArchivesAreInvisible {
    fn name(&self) -> &'static str {
        "archives_are_invisible"
    }

    fn source(&self) -> &'static str {
        "api/src/archives.rs: archived meetings work like resident ones"
    }

    fn observe(&mut self, observation: &Observation<'_>, view: &ClusterView<'_>) -> Result<(), String> {
        let Observation::Committed { committed, .. } = observation else { return Ok(()) };
        let (index, state) = (committed.id().index, &committed.state);
        let (Payload::Proposal(proposal), Some(applied)) = (&committed.entry.payload, &committed.applied) else {
            self.plain.advance(index);
            return Ok(());
        };
        let command = &proposal.command;
        if matches!(command, Command::Archive(_)) || *applied == Applied::Rejected(Rejection::Archived) {
            // Apply a command without effect instead, so that both states have the same time.
            let command = Command::UndoJoins { before: Timestamp::default() };
            self.plain.apply(index, &Proposal { command, ..proposal.clone() });
        } else {
            let expected = self.plain.apply(index, proposal);
            if *applied != expected {
                return Err(format!("{command:?} at {index} gave {applied:?}, but {expected:?} without archives"));
            }
        }
        let Some(meeting) = subject(command) else { return Ok(()) };
        if state.archives_for(meeting, Need::Everything).iter().any(|one| state.is_outdated(one)) {
            return Ok(());
        }
        let actual = content(&*with_archives(state, meeting, view)?, meeting);
        let expected = content(&self.plain, meeting);
        if actual == expected {
            return Ok(());
        }
        Err(format!("{meeting} has {actual:?} at {index}, but {expected:?} without archives"))
    }
}

/// The meeting that a command is about, including the commands that don't need it to be resident.
fn subject(command: &Command) -> Option<MeetingId> {
    if let Command::DeleteMeeting { meeting }
    | Command::Archive(
        ArchiveCommand::Seal { meeting, .. }
        | ArchiveCommand::SealSegment { meeting, .. }
        | ArchiveCommand::Restore { meeting, .. },
    ) = command
    {
        return Some(*meeting);
    }
    command.meeting()
}

/// Describes the record, participants and messages of a meeting. Times and revisions are left out, because erasures and
/// corrections of the clock reach an archived meeting later.
fn content(state: &State, meeting: MeetingId) -> Vec<String> {
    let record =
        state.meeting(meeting).map(|one| format!("{:?}", (&one.name, &one.creator, one.status, one.occurrence)));
    let participants =
        state.participants(meeting).map(|one| format!("{:?}", (one.id, &one.user, &one.name, one.status)));
    let messages = state.messages(meeting).map(|(sequence, one)| format!("{:?}", (sequence, &one.name, &one.text)));
    record.into_iter().chain(participants).chain(messages).collect()
}
