//! Once no erasure is deferred, no row and no recorded archive contains the user id of an erased person. Clients put
//! that id into the person's name and messages. `state_machine_safety` extends this check to every node.
//!
//! A late chunk of an old archive can bring the id back into the log. The nodes must then purge their logs again.

use std::collections::BTreeSet;

use plenary_cluster::simulation::Payload;
use plenary_directory::model::UserId;
use plenary_directory::state::{Applied, ArchiveCommand, Command, State};

use super::{ClusterView, Observation};
use crate::check::Invariant;

#[derive(Debug, Default)]
pub(crate) struct Erasure {
    /// The people who were erased and have not returned since.
    erased: BTreeSet<UserId>,
    /// Whether a person was erased since the last search.
    is_search_due: bool,
}

impl Erasure {
    /// Follows a command that took effect.
    fn follow(&mut self, command: &Command) {
        if let Command::ForgetPerson { user, .. } = command {
            self.erased.insert(user.clone());
            self.is_search_due = true;
        } else if let Command::JoinMeeting { user: Some(user), .. } = command {
            self.erased.remove(user);
        } else if let Command::CreateMeeting(new) = command {
            self.erased.remove(&new.creator);
        } else if let Command::UpdatePerson(person) = command {
            self.erased.remove(&person.id);
        }
    }

    /// An erased person whose user id occurs in these bytes.
    fn find_in(&self, bytes: &[u8]) -> Option<&UserId> {
        let text = String::from_utf8_lossy(bytes);
        self.erased.iter().find(|user| text.contains(user.as_str()))
    }

    fn search(&self, state: &State, view: &ClusterView<'_>) -> Result<(), String> {
        let (at, empty) = (state.revision(), State::default());
        for row in state.changes_since(&empty).flatten() {
            if let Some(user) = row.after.iter().chain([&row.key]).find_map(|bytes| self.find_in(bytes)) {
                return Err(format!("{user} was erased, but is in a row of table {} at {at}", row.key[0]));
            }
        }
        for (meeting, _, object) in state.objects() {
            let bytes = view.bucket.and_then(|bucket| bucket.content(object.id));
            if let Some(user) = bytes.and_then(|bytes| self.find_in(&bytes)) {
                return Err(format!("{user} was erased, but is in the archive of {meeting} at {at}"));
            }
        }
        Ok(())
    }
}

impl Invariant for Erasure {
    fn name(&self) -> &'static str {
        "erasure"
    }

    fn source(&self) -> &'static str {
        "GDPR Article 17; cluster/directory/src/state/features/privacy/erasure.rs"
    }

    fn observe(&mut self, observation: &Observation<'_>, view: &ClusterView<'_>) -> Result<(), String> {
        let Observation::Committed { committed, .. } = observation else { return Ok(()) };
        let Payload::Proposal(proposal) = &committed.entry.payload else { return Ok(()) };
        if committed.decided && !matches!(committed.applied, Some(Applied::Rejected(_))) {
            self.follow(&proposal.command);
        }
        let state = &committed.state;
        if state.deferred_work_count() > 0 {
            return Ok(());
        }
        if let Command::Archive(ArchiveCommand::Restore { bytes, .. }) = &proposal.command
            && let Some(user) = self.find_in(bytes).filter(|_| state.forgot_at() < state.revision())
        {
            let (at, purged) = (state.revision(), state.forgot_at());
            return Err(format!("{user} was erased, but is in the chunk at {at}; logs are purged up to {purged}"));
        }
        if std::mem::take(&mut self.is_search_due) { self.search(state, view) } else { Ok(()) }
    }
}
