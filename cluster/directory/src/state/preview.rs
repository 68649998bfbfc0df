//! Finds out what a command would do, without proposing it.

use super::{Command, Proposal, ProposalId, Rejection, State};
use crate::model::NodeId;

impl State {
    /// A copy of the state as if this command were committed next.
    ///
    /// # Errors
    /// Why the command would be rejected.
    pub fn preview(&self, command: Command) -> Result<Self, Rejection> {
        let id = ProposalId { proposer: NodeId::default(), epoch: 0, sequence: 0 };
        let mut state = self.clone();
        state.check_quotas(&command)?;
        state.execute(&Proposal { id, time: self.now, command, author: None })?;
        Ok(state)
    }
}
