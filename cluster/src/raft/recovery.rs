//! Recovers a cluster that has permanently lost its majority, from the data of one stopped survivor.
//!
//! ```text
//! the survivor's log ─► a new term: every other node is removed ─► a membership with the survivor alone
//! ```
//!
//! Every entry in the survivor's log then counts as committed, even if the lost majority never confirmed it. The
//! recovery uses ordinary log entries. The lost nodes are therefore rejected like any other removed node, and their
//! data can't re-enter the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use openraft::entry::EntryPayload;
use openraft::raft::VoteResponse;
use openraft::storage::RaftStateMachine;
use openraft::vote::RaftLeaderId;
use plenary_directory::model::{Node, NodeId, NodeStatus, Timestamp};
use plenary_directory::state::{Command, Proposal, ProposalId, State};
use serde::{Deserialize, Serialize};

use super::wire::{Kind, VoteRequest, decode_reply, encode_request};
use super::{Rpc, RpcError};
use crate::store::{LogStore, StateMachine, Store, StoreError, copy_log};
use crate::types::{Entry, LogId, Member, StoredMembership, TypeConfig, Vote};

/// The number of entries per read.
const BATCH: u64 = 256;

/// Why a cluster can't be recovered from a data folder.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    /// The store is damaged or in use.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The store can't be read or written.
    #[error("the data folder can't be read or written")]
    Io(#[from] io::Error),
    /// The node never served clients.
    #[error("node {0} had not finished joining, so it can't continue the cluster: use another survivor")]
    NeverRegistered(NodeId),
    /// The cluster has removed the node.
    #[error("the cluster had removed node {0}, so it can't continue the cluster: use another survivor")]
    Removed(NodeId),
    /// The node is the only voter, so no recovery is needed.
    #[error("node {0} is the only voter of its cluster and needs no other node: start it")]
    OnlyVoter(NodeId),
}

/// The position of a log entry. When comparing two survivors, the one whose log ends later has more data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogPosition {
    pub term: u64,
    pub index: u64,
}

fn position(id: LogId) -> LogPosition {
    LogPosition { term: id.committed_leader_id().term, index: id.index() }
}

impl fmt::Display for LogPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "term {}, index {}", self.term, self.index)
    }
}

/// Another node of the cluster, as the survivor knows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OtherNode {
    pub node: NodeId,
    pub votes: bool,
    pub control: SocketAddr,
    /// The host name of the node's machine, if known.
    pub host: String,
}

/// Another node's response when the survivor asks whether it is running.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// The node did not respond.
    Silent,
    /// The node is running. Contains the position of its last log entry, if it reported one.
    Running(Option<LogPosition>),
}

/// A stopped node from whose data the cluster is recovered. Its data folder is locked.
pub struct Survivor {
    id: NodeId,
    folder: PathBuf,
    log: LogStore,
    /// Keeps the applied state locked.
    _machine: StateMachine,
    /// The state after applying the whole log.
    state: State,
    membership: StoredMembership,
    committed: Option<LogId>,
    last: LogId,
}

impl Survivor {
    /// Opens the store of node `id`, without changing its content.
    ///
    /// # Errors
    /// [`RecoveryError`]
    pub async fn open(data_dir: &Path, id: NodeId) -> Result<Self, RecoveryError> {
        let Store { log, mut machine } = Store::open(data_dir, id)?;
        if let Some(newer) = machine.get_current_snapshot().await?
            && newer.meta.last_log_id > machine.applied_state().await?.0
        {
            machine.install_snapshot(&newer.meta, newer.snapshot).await?;
        }
        let (applied, mut membership) = machine.applied_state().await?;
        let mut state = State::clone(&machine.view().state());
        let Some(last) = log.last().max(applied) else { return Err(RecoveryError::NeverRegistered(id)) };
        let mut next = applied.map_or(0, |applied| applied.index() + 1);
        while next <= last.index() {
            for Entry { log_id, payload } in log.read(next..(last.index() + 1).min(next + BATCH))? {
                match payload {
                    EntryPayload::Normal(proposal) => drop(state.apply(log_id.index(), &proposal)),
                    EntryPayload::Blank => state.advance(log_id.index()),
                    EntryPayload::Membership(newer) => {
                        state.advance(log_id.index());
                        membership = StoredMembership::new(Some(log_id), newer);
                    }
                }
                next = log_id.index() + 1;
            }
        }
        if state.is_removed(id) {
            return Err(RecoveryError::Removed(id));
        }
        if state.node(id).is_none() {
            return Err(RecoveryError::NeverRegistered(id));
        }
        if membership.voter_ids().eq([id]) {
            return Err(RecoveryError::OnlyVoter(id));
        }
        let committed = log.committed().max(applied);
        Ok(Self { id, folder: data_dir.to_owned(), log, _machine: machine, state, membership, committed, last })
    }

    /// The state after applying the survivor's whole log.
    #[must_use]
    pub const fn state(&self) -> &State {
        &self.state
    }

    /// The last entry that this node knows to be confirmed by a majority.
    #[must_use]
    pub fn committed(&self) -> Option<LogPosition> {
        self.committed.map(position)
    }

    /// The position of the last entry in the survivor's log.
    #[must_use]
    pub fn last(&self) -> LogPosition {
        position(self.last)
    }

    /// The time of the last change in the survivor's log.
    #[must_use]
    pub const fn changed_at(&self) -> Timestamp {
        self.state.now()
    }

    /// This node's record.
    #[must_use]
    pub fn node(&self) -> Option<&Node> {
        self.state.node(self.id)
    }

    /// The other nodes, which the recovery removes.
    #[must_use]
    pub fn others(&self) -> Vec<OtherNode> {
        let voters: BTreeSet<NodeId> = self.membership.voter_ids().collect();
        let mut addresses: BTreeMap<NodeId, SocketAddr> =
            self.membership.nodes().map(|(id, member)| (*id, member.control)).collect();
        addresses.extend(self.members().filter_map(|id| Some((id, self.state.control_address(id)?))));
        addresses.remove(&self.id);
        let other = |(node, control)| {
            let host = self.state.node(node).map_or_else(String::new, |node| node.host.clone());
            OtherNode { node, votes: voters.contains(&node), control, host }
        };
        addresses.into_iter().map(other).collect()
    }

    /// Whether this node and the `running` nodes form a majority, so that no recovery is needed.
    #[must_use]
    pub fn has_majority_with(&self, running: &BTreeSet<NodeId>) -> bool {
        let runs = |id: &&NodeId| **id == self.id || running.contains(id);
        let configs = self.membership.membership().get_joint_config();
        configs.iter().all(|voters| voters.iter().filter(runs).count() * 2 > voters.len())
    }

    /// Asks another node whether it is running, and for the end of its log.
    pub async fn ask(&self, rpc: &dyn Rpc, other: &OtherNode, deadline: Duration) -> Answer {
        // A pre-vote has no effect on the other node, and its response contains the end of the log.
        let question = VoteRequest { vote: Vote::new(0, self.id), last_log_id: Some(self.last), is_transfer: false };
        let Ok(question) = encode_request(Kind::PreVote, &question) else { return Answer::Silent };
        match rpc.call(other.node, other.control, question, deadline).await {
            Ok(reply) => {
                let response: Option<VoteResponse<TypeConfig>> = decode_reply(&reply).ok();
                Answer::Running(response.and_then(|response| response.last_log_id).map(position))
            }
            Err(RpcError::Refused { .. }) => Answer::Running(None),
            Err(RpcError::Unreachable { .. } | RpcError::Timeout { .. }) => Answer::Silent,
        }
    }

    /// Turns this node into a single-node cluster at the time `now`. First copies the log to the folder `copy`, from
    /// which the node's previous state can be restored.
    ///
    /// # Errors
    /// When a file can't be written. The node is then either unchanged, or the call can be repeated.
    pub async fn continue_alone(self, copy: &Path, now: Timestamp) -> Result<(), RecoveryError> {
        copy_log(&self.folder, copy)?;
        let vote = self.log.vote();
        let term = vote.map_or(0, |vote| vote.leader_id.term).max(self.last.committed_leader_id().term) + 1;
        let vote = Vote::new_committed(term, self.id);
        let leader = vote.leader_id.to_committed();
        let mut index = self.last.index();
        let mut entry = |payload| {
            index += 1;
            Entry { log_id: LogId::new(leader, index), payload }
        };
        let mut entries: Vec<Entry> = Vec::new();
        for command in self.commands() {
            // Sequence numbers need not be unique here: in epoch 0, only registrations are deduplicated.
            let id = ProposalId { proposer: self.id, epoch: 0, sequence: self.last.index() };
            entries.push(entry(EntryPayload::Normal(Proposal { id, time: now, command, author: None })));
        }
        // Write the membership entry last, so that an interrupted attempt has no effect.
        let control = self.state.control_address(self.id).ok_or(RecoveryError::NeverRegistered(self.id))?;
        let members = BTreeMap::from([(self.id, Member { control })]);
        let alone = openraft::Membership::new(vec![BTreeSet::from([self.id])], members).map_err(io::Error::other)?;
        entries.push(entry(EntryPayload::Membership(alone)));
        Ok(self.log.append_committed(&vote, entries).await?)
    }

    /// The commands that remove all other nodes.
    fn commands(&self) -> Vec<Command> {
        let mut commands = Vec::new();
        // Bring this node back up before removing the others, because the last node that is up can't be removed.
        if let Some(node) = self.node().filter(|node| node.status == NodeStatus::Down) {
            let Node { id, addresses, workers, zone, version, .. } = node.clone();
            commands.push(Command::RegisterNode { node: id, addresses, workers, zone, version });
        }
        let others = self.members().filter(|id| *id != self.id);
        commands.extend(others.map(|node| Command::RemoveNode { node, while_up: true }));
        commands
    }

    /// All nodes in the state.
    fn members(&self) -> impl Iterator<Item = NodeId> {
        let admitted = self.state.admitted().map(|(id, _)| id);
        self.state.nodes().map(|node| node.id).chain(admitted).collect::<BTreeSet<NodeId>>().into_iter()
    }
}
