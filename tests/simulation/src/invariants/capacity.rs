//! Only hosts and co-hosts get into a meeting that has its maximum number of participants, regardless of which nodes they
//! connect to.

use plenary_cluster::simulation::Payload;
use plenary_directory::state::{Applied, Command};

use super::{ClusterView, Observation};
use crate::check::Invariant;

#[derive(Debug)]
pub(crate) struct Capacity;

impl Invariant for Capacity {
    fn name(&self) -> &'static str {
        "capacity"
    }

    fn source(&self) -> &'static str {
        "ARCHITECTURE.md: caps are decided in apply, cluster-wide"
    }

    fn observe(&mut self, observation: &Observation<'_>, view: &ClusterView<'_>) -> Result<(), String> {
        let Observation::Committed { committed, .. } = observation else { return Ok(()) };
        let Payload::Proposal(proposal) = &committed.entry.payload else { return Ok(()) };
        let Command::OpenSession { meeting, participant, .. } = &proposal.command else { return Ok(()) };
        let Some(record) = committed.state.meeting(*meeting) else { return Ok(()) };
        let before = committed.id().index.checked_sub(1).and_then(|index| view.reference_log.at(index));
        let opener = before.and_then(|before| before.state.participant(*meeting, *participant));
        // Someone who replaces their session takes no further seat.
        if opener.is_some_and(|one| one.role.can_moderate() || one.session.is_some()) {
            return Ok(());
        }
        // Count the records instead of trusting the index that `apply` uses. Clients never lower a limit.
        let connected =
            committed.state.participants(*meeting).filter(|participant| participant.session.is_some()).count();
        let full = connected > record.max_participants as usize;
        if full && committed.applied == Some(Applied::Done) {
            let most = record.max_participants;
            return Err(format!(
                "{connected} participants are in {meeting} at {}, the limit is {most}",
                committed.id()
            ));
        }
        Ok(())
    }
}
