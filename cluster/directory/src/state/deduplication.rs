//! Deduplication of retried proposals.
//!
//! If the response to a forwarded proposal is lost, the node sends the proposal again with the same [`ProposalId`], and
//! gets the result of the first attempt. For each proposer, the state contains the results of the latest
//! [`OUTCOMES_CAP`] proposals in its current epoch. Older proposals are rejected as [`Rejection::ProposalExpired`],
//! since they may have been applied before.

use super::{Applied, Command, Proposal, ProposalId, Rejection, State};
use crate::format::struct_layout;
use crate::model::NodeId;

/// The maximum number of stored results per proposer. Retries stop within seconds, so this is enough for several
/// hundred proposals per second from each node.
pub(crate) const OUTCOMES_CAP: u32 = 1024;

/// The deduplication state of a proposer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Proposer {
    /// The current epoch; 0 before the registration.
    pub(crate) epoch: u64,
    /// The sequence number of the registration that started this epoch. A retry of that registration gets the same
    /// epoch.
    pub(crate) registration: u64,
    /// The lowest sequence number whose result is still kept. Older results have been deleted.
    pub(crate) floor: u64,
    /// The number of stored results.
    pub(crate) held: u32,
}

/// The result of a proposal. All retries get the same result.
#[derive(Debug, Clone, PartialEq)]
pub struct Outcome {
    /// Log index of the entry that took effect. A retry at a new leader can add another one, which has no effect.
    pub revision: u64,
    pub applied: Applied,
}

struct_layout!(Proposer { epoch, registration, floor, held });
struct_layout!(Outcome { revision, applied });

impl State {
    /// The result for a retried or expired proposal; `None` for a new one.
    pub(crate) fn result_of_retry(&self, proposal: &Proposal) -> Option<Applied> {
        let ProposalId { proposer, epoch, sequence } = proposal.id;
        let known = self.proposers.get(&proposer).copied().unwrap_or_default();
        if epoch == 0 {
            let registers = matches!(&proposal.command, Command::RegisterNode { node, .. } if *node == proposer);
            let again = registers && known.epoch != 0 && known.registration == sequence;
            return again.then_some(Applied::Registered { epoch: known.epoch });
        }
        if epoch != known.epoch || sequence < known.floor {
            return Some(Applied::Rejected(Rejection::ProposalExpired));
        }
        self.outcomes.get(&(proposer, sequence)).map(|outcome| outcome.applied.clone())
    }

    /// The outcome of a proposal that was applied lately.
    #[must_use]
    pub fn stored_outcome(&self, id: ProposalId) -> Option<&Outcome> {
        let outcome = self.outcomes.get(&(id.proposer, id.sequence))?;
        (self.proposers.get(&id.proposer)?.epoch == id.epoch).then_some(outcome)
    }

    /// The outcome of a proposal that was just applied. For a retry, this is the outcome of the first attempt.
    pub fn outcome(&self, id: ProposalId, applied: Applied) -> Outcome {
        let first = self.outcomes.get(&(id.proposer, id.sequence)).filter(|first| first.applied == applied);
        Outcome { revision: first.map_or(self.revision, |first| first.revision), applied }
    }

    /// Stores the result of a new proposal.
    pub(crate) fn store_outcome(&mut self, id: ProposalId, applied: &Applied) {
        if id.epoch == 0 || planted!(ForgetRepeats) {
            return;
        }
        let Some(mut known) = self.proposers.get(&id.proposer).copied() else { return };
        if known.epoch != id.epoch {
            return; // The proposal itself has started a new epoch, so retries of it are rejected.
        }
        let outcome = Outcome { revision: self.revision, applied: applied.clone() };
        self.outcomes.insert((id.proposer, id.sequence), outcome);
        known.held += 1;
        while known.held > OUTCOMES_CAP {
            let Some(oldest) = self.sequences(id.proposer).next() else { break };
            self.outcomes.remove(&(id.proposer, oldest));
            known.floor = oldest.saturating_add(1);
            known.held -= 1;
        }
        self.proposers.insert(id.proposer, known);
    }

    /// Starts a new epoch of a proposer, and deletes the results of older ones.
    pub(crate) fn begin_epoch(&mut self, proposer: NodeId, epoch: u64, registration: u64) {
        self.remove_proposer(proposer);
        self.proposers.insert(proposer, Proposer { epoch, registration, floor: 0, held: 0 });
    }

    /// Deletes the deduplication state of a proposer. Any later proposals from its current epoch are rejected.
    pub(crate) fn remove_proposer(&mut self, proposer: NodeId) {
        let old: Vec<u64> = self.sequences(proposer).collect();
        for sequence in old {
            self.outcomes.remove(&(proposer, sequence));
        }
        self.proposers.remove(&proposer);
    }

    /// The sequence numbers of a proposer's stored results, oldest first.
    pub(crate) fn sequences(&self, proposer: NodeId) -> impl Iterator<Item = u64> {
        self.outcomes.range((proposer, 0)..=(proposer, u64::MAX)).map(|((_, sequence), _)| *sequence)
    }
}
