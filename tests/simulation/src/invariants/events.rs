//! Consumers receive all events in order, or are told to read the state again.

use plenary_cluster::simulation::Payload;
use plenary_directory::state::Command;

use super::{ClusterView, Observation};
use crate::check::Invariant;

#[derive(Debug)]
pub(crate) struct Events;

impl Invariant for Events {
    fn name(&self) -> &'static str {
        "events"
    }

    fn source(&self) -> &'static str {
        "ARCHITECTURE.md: events are the log, seen; etcd's watch guarantees: ordered, reliable, atomic"
    }

    fn observe(&mut self, observation: &Observation<'_>, view: &ClusterView<'_>) -> Result<(), String> {
        let Observation::Followed { node, after, upto, events: Some(events) } = observation else { return Ok(()) };
        if (after + 1..=*upto).any(|index| rewrites_events(index, view)) {
            return Ok(());
        }
        let happened = (after + 1..=*upto)
            .filter_map(|index| view.reference_log.at(index))
            .flat_map(|committed| &committed.events);
        let mut received = events.iter();
        for event in happened {
            match received.next() {
                Some(one) if one == event => {}
                Some(one) => return Err(format!("{node} got {one:?} instead of {event:?}")),
                None => return Err(format!("{node} did not get {event:?} when it followed {after} to {upto}")),
            }
        }
        received.next().map_or(Ok(()), |extra| Err(format!("{node} got {extra:?}, which did not happen")))
    }
}

/// Whether the entry at this index may remove deleted or erased text from the events of earlier entries.
fn rewrites_events(index: u64, view: &ClusterView<'_>) -> bool {
    let Some(Payload::Proposal(proposal)) = view.reference_log.at(index).map(|one| &one.entry.payload) else {
        return false;
    };
    let is_erasing = || view.reference_log.at(index - 1).is_some_and(|one| one.state.deferred_work_count() > 0);
    matches!(proposal.command, Command::ForgetPerson { .. } | Command::DeleteMessage { .. })
        || matches!(proposal.command, Command::Archive(_) | Command::DeleteMeeting { .. }) && is_erasing()
}
