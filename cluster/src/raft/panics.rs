//! What the leader does about a command on which `apply` panics, here or on another node (`cluster/adr/0029-panics.md`).
//!
//! The other nodes that try such a command are its *witnesses*. Their answers never affect agreement, because all nodes
//! follow the log. They only keep as many nodes running as possible.

use futures_util::stream::{FuturesUnordered, StreamExt};
use plenary_directory::model::{Node, NodeId, NodeStatus};
use plenary_directory::state::{Command, Proposal, Rejection, State};

use super::node::RaftNode;
use super::wire::{Kind, decode_reply, encode_request};
use crate::store::{PANICS_ALONE, Trial};

/// The first cluster version that has [`Command::RecordPanic`].
const RECORDS_SINCE: u8 = 7;

/// How many nodes of a release with a known bug are asked. One answer is enough.
const WITNESSES_PER_RELEASE: usize = 3;

/// What becomes of a proposal.
#[expect(clippy::large_enum_variant, reason = "the large variant is the usual one")]
pub(super) enum Verdict {
    /// Append this entry: the proposal, or the record of its panic.
    Append(Proposal, Trial),
    /// Reject it without an entry.
    Refuse(Rejection),
    /// This node panics alone, and leaves the proposal to the next leader.
    Stop,
}

impl RaftNode {
    /// The nodes that have to try a command before [`Self::judge`] decides. Usually there are none.
    pub(super) fn witnesses(&self, state: &State, command: &Command, has_panicked: bool) -> Vec<NodeId> {
        let own = || state.node(self.id).map_or("", Node::release);
        let others = || state.nodes().filter(|node| node.id != self.id && node.status == NodeStatus::Up);
        if has_panicked {
            if state.panics().any(|(kind, known)| known.release == own() && command.has_kind(kind)) {
                return Vec::new();
            }
            let voters = self.voters();
            return others().map(|node| node.id).filter(|id| voters.contains(id)).collect();
        }
        // While a fix is rolled out, a command that works here would stop all nodes that still have the bug.
        let mut witnesses = Vec::new();
        for (kind, known) in state.panics().filter(|(_, known)| known.release != own()) {
            let mut affected = others().filter(|node| node.release() == known.release).peekable();
            if affected.peek().is_some() && command.has_kind(kind) {
                witnesses.extend(affected.take(WITNESSES_PER_RELEASE).map(|node| node.id));
            }
        }
        witnesses
    }

    /// Decides about a proposal that follows `state`. `trial` is `None` if it has panicked here.
    pub(super) async fn judge(
        &self,
        state: &State,
        proposal: Proposal,
        trial: Option<Trial>,
        witnesses: &[NodeId],
    ) -> Verdict {
        let revision = state.revision();
        if let Some(trial) = trial {
            if witnesses.is_empty() {
                return Verdict::Append(proposal, trial);
            }
            return match self.ask_to_try(witnesses, revision, &proposal, 1).await {
                Testimony::PanicsOn(witness) => self.reject(state, &proposal, witness),
                Testimony::Works | Testimony::Unknown => Verdict::Append(proposal, trial),
            };
        }
        match self.ask_to_try(witnesses, revision, &proposal, self.voters().len() / 2 + 1).await {
            Testimony::Works => {
                self.stop_with(format!(
                    "it panics on a command of the kind {} that the majority applies: {PANICS_ALONE}",
                    proposal.command.kind()
                ));
                Verdict::Stop
            }
            Testimony::PanicsOn(_) | Testimony::Unknown => self.reject(state, &proposal, self.id),
        }
    }

    /// Replaces a proposal with the record that it has panicked on `node`.
    fn reject(&self, state: &State, proposal: &Proposal, node: NodeId) -> Verdict {
        let kind = proposal.command.kind();
        metrics::counter!("plenary_directory_panics_total").increment(1);
        tracing::warn!(kind, %node, "a command was rejected because of a bug; please report the panic in that node's log");
        if state.cluster_version() < RECORDS_SINCE {
            // Older nodes can read neither the record nor its rejection.
            return Verdict::Refuse(Rejection::NotSupportedYet);
        }
        let command = Command::RecordPanic { kind, node };
        let record = Proposal { id: proposal.id, time: proposal.time, command, author: None };
        match self.view.trials.run(state, &record) {
            Some(trial) => Verdict::Append(record, trial),
            None => Verdict::Refuse(Rejection::Panicked),
        }
    }

    /// Has the witnesses try a proposal after the entry `revision`, until it panics on one or works on `enough`.
    async fn ask_to_try(&self, witnesses: &[NodeId], revision: u64, proposal: &Proposal, enough: usize) -> Testimony {
        let Ok(request) = encode_request(Kind::Try, &(revision, proposal.clone())) else { return Testimony::Unknown };
        let timeout = self.attempt_timeout() + self.expected_commit_time();
        let mut answers = FuturesUnordered::new();
        for &witness in witnesses {
            let call = self.call(witness, request.clone(), timeout);
            answers.push(async move { (witness, call.await) });
        }
        let mut successes = 0;
        while let Some((witness, reply)) = answers.next().await {
            match reply.ok().and_then(|reply| decode_reply::<Option<bool>, _>(&reply).ok()?) {
                Some(false) => return Testimony::PanicsOn(witness),
                Some(true) if successes + 1 >= enough => return Testimony::Works,
                Some(true) => successes += 1,
                None => {}
            }
        }
        Testimony::Unknown
    }

    /// Whether a proposal can be applied after the entry `revision` without a panic. `None` if this node's state is not
    /// at that entry.
    pub(super) async fn try_for_leader(&self, revision: u64, proposal: &Proposal) -> Option<bool> {
        let state = self.wait_applied(revision, self.deadline()).await?;
        (state.revision() == revision).then(|| self.view.trials.run(&state, proposal).is_some())
    }
}

/// What the witnesses say about a proposal.
enum Testimony {
    Works,
    PanicsOn(NodeId),
    /// Too few have answered.
    Unknown,
}
