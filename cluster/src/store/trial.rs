//! Applies a proposal to a copy of the state, before it is in the log (`cluster/adr/0029-panics.md`).
//!
//! The leader keeps the results. When an entry is committed, its state machine takes the result from here, so that the
//! leader applies each entry only once.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use parking_lot::Mutex;
use plenary_directory::state::{Command, Event, Outcome, Proposal, State};

use crate::types::LogId;

/// The maximum number of kept results. Each holds the pages that its entry has copied. While more entries wait for their
/// commit, the state machine applies the others again.
const MAX_KEPT: usize = 256;

/// The result of applying an entry.
#[derive(Debug)]
pub(crate) struct Trial {
    pub(crate) state: Arc<State>,
    pub(crate) outcome: Outcome,
    pub(crate) events: Vec<Arc<Event>>,
}

/// The results of the entries that this node has appended as the leader, and has not published yet.
#[derive(Debug)]
pub(crate) struct Trials {
    /// In the order of their log indices.
    kept: Mutex<VecDeque<(LogId, Trial)>>,
    /// For tests: the kind of command after which `apply` panics, or `*` for all. Only debug builds read this.
    pub(crate) planted_panic: Mutex<Option<String>>,
}

impl Default for Trials {
    fn default() -> Self {
        let planted = if cfg!(debug_assertions) { std::env::var_os("PLANTED_PANIC") } else { None };
        Self { kept: Mutex::default(), planted_panic: Mutex::new(planted.and_then(|kind| kind.into_string().ok())) }
    }
}

impl Trials {
    /// Applies `proposal` as the entry after `before`. Returns `None` if that panics.
    pub(crate) fn run(&self, before: &State, proposal: &Proposal) -> Option<Trial> {
        let (mut state, mut events) = (before.clone(), Vec::new());
        let outcome = self.apply(&mut state, before.revision() + 1, proposal, &mut events)?;
        Some(Trial { state: Arc::new(state), outcome, events })
    }

    /// Applies an entry. Returns `None` if that panics, after which `state` and `events` must not be used.
    pub(super) fn apply(
        &self,
        state: &mut State,
        index: u64,
        proposal: &Proposal,
        events: &mut Vec<Arc<Event>>,
    ) -> Option<Outcome> {
        unless_panicking(|| {
            let applied = state.apply_and_collect(index, proposal, events);
            if cfg!(debug_assertions) {
                assert!(!self.is_planted(&proposal.command), "a planted panic");
            }
            state.outcome(proposal.id, applied)
        })
    }

    fn is_planted(&self, command: &Command) -> bool {
        !matches!(command, Command::RecordPanic { .. })
            && self.planted_panic.lock().as_ref().is_some_and(|kind| kind == "*" || command.has_kind(kind))
    }

    /// Keeps the result of the entry that is about to be appended as `id`. It replaces those of entries that were refused.
    pub(crate) fn keep(&self, id: LogId, trial: Trial) {
        let mut kept = self.kept.lock();
        let earlier = kept.partition_point(|(other, _)| other.index() < id.index());
        kept.truncate(earlier.min(MAX_KEPT - 1));
        kept.push_back((id, trial));
    }

    /// The state after the entry `id`, which must have a proposal.
    pub(crate) fn state_after(&self, id: LogId) -> Option<Arc<State>> {
        let kept = self.kept.lock();
        kept.iter().rev().find(|(other, _)| *other == id).map(|(_, trial)| Arc::clone(&trial.state))
    }

    /// Removes the results up to the entry `id`, which must have a proposal, and returns its own.
    pub(super) fn take(&self, id: LogId) -> Option<Trial> {
        let mut kept = self.kept.lock();
        let due = kept.partition_point(|(other, _)| other.index() <= id.index());
        let last = kept.drain(..due).next_back();
        last.filter(|(other, _)| *other == id).map(|(_, trial)| trial)
    }
}

/// Runs `work`, and returns `None` if it panics. A simulation exists to find panics, so it sees them all.
pub(crate) fn unless_panicking<T>(work: impl FnOnce() -> T) -> Option<T> {
    #[cfg(feature = "simulation")]
    if crate::runtime::executor::Handle::current().is_some() {
        return Some(work());
    }
    catch_unwind(AssertUnwindSafe(work)).ok()
}

#[cfg(test)]
mod tests {
    use openraft::vote::RaftLeaderId;
    use plenary_directory::model::NodeId;
    use plenary_directory::state::Applied;

    use super::*;
    use crate::types::Vote;

    fn id(term: u64, index: u64) -> LogId {
        LogId::new(Vote::new(term, NodeId::new(1)).leader_id.to_committed(), index)
    }

    fn keep(trials: &Trials, id: LogId, revision: u64) {
        let outcome = Outcome { revision, applied: Applied::Done };
        trials.keep(id, Trial { state: Arc::default(), outcome, events: Vec::new() });
    }

    fn take(trials: &Trials, id: LogId) -> Option<u64> {
        trials.take(id).map(|trial| trial.outcome.revision)
    }

    #[test]
    fn the_result_of_a_refused_or_overruled_entry_is_never_taken() {
        let trials = Trials::default();
        (1..=4).for_each(|index| keep(&trials, id(1, index), index));
        keep(&trials, id(1, 3), 30);
        assert!(trials.state_after(id(1, 3)).is_some() && trials.state_after(id(1, 4)).is_none());
        assert_eq!([id(2, 2), id(1, 1), id(1, 3)].map(|id| take(&trials, id)), [None, None, Some(30)]);
    }

    #[test]
    fn the_oldest_results_and_the_newest_are_kept() {
        let trials = Trials::default();
        (1..=1000).for_each(|index| keep(&trials, id(1, index), index));
        assert_eq!(trials.kept.lock().len(), MAX_KEPT);
        assert_eq!([1, 999, 1000].map(|index| take(&trials, id(1, index))), [Some(1), None, Some(1000)]);
    }
}
