//! The interface to the replicated state: proposals, reads and change notifications.
//!
//! Read methods are named by their consistency guarantee. The response to a write contains its revision (log index) and
//! is sent after this node has applied it, so that a following local read includes it.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::watch;

use crate::changes::Changes;
use crate::model::{Author, MeetingId, NodeId};
use crate::state::{Applied, Command, Need, Rejection, State};

/// A committed proposal that this node has applied.
#[derive(Debug, Clone, PartialEq)]
pub struct Written {
    /// Log index of the proposal.
    pub revision: u64,
    /// The result; never [`Applied::Rejected`].
    pub applied: Applied,
}

/// Why a proposal failed.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum ProposeError {
    /// The state machine rejected it.
    #[error("refused: {0}")]
    Rejected(Rejection),
    /// No leader with a quorum responded in time. The proposal may still be applied.
    #[error("no quorum answered in time")]
    Unavailable { retry_after: Duration },
    /// A node that must store the proposal has a nearly full disk. Reads, votes and media are not affected. Clients see
    /// this text, so only the node's log names the folder.
    #[error("the disk of node {node} is nearly full: the operator must free space on it")]
    StorageFull { node: NodeId },
}

/// Why a read failed.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum ReadError {
    /// No leader with a quorum responded in time, or this node lags behind.
    #[error("no quorum answered in time")]
    Unavailable { retry_after: Duration },
}

/// The status of the Raft group as this node sees it.
#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct RaftStatus {
    pub node: NodeId,
    pub term: u64,
    /// The leader, if this node knows one.
    pub leader: Option<NodeId>,
    /// Index of the last log entry on this node.
    pub last_log: u64,
    /// Index of the last entry that this node has applied.
    pub applied: u64,
    pub voters: Vec<NodeId>,
    /// [`Directory::status`] leaves this empty, because timers call it and there can be hundreds.
    pub learners: Vec<NodeId>,
    /// Whether this node believes that a quorum is available. A follower only needs to know a leader; the leader needs
    /// recent responses from a quorum.
    pub quorum: bool,
    /// This node if its disk is nearly full, or else the node whose disk makes the cluster refuse changes.
    #[serde(default)]
    pub full_disk: Option<NodeId>,
}

/// Access to the replicated state. Each node implements it.
pub trait Directory: Send + Sync + 'static {
    /// Proposes a command from any node, and returns once this node has applied it. `meeting` is the meeting that the
    /// command applies to, if any; the parameter is reserved for future use as a sharding key.
    fn propose(&self, meeting: Option<MeetingId>, command: Command) -> BoxFuture<'_, Result<Written, ProposeError>> {
        self.propose_for(None, meeting, command)
    }

    /// Like [`Directory::propose`], on behalf of a user. If the command succeeds, the audit trail records it.
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>>;

    /// The state as applied on this node. It may be stale.
    fn read_local(&self) -> Arc<State>;

    /// The state at `revision` or later.
    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>>;

    /// A state that contains every write that was acknowledged before the call.
    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>>;

    /// Returns `state`, or a newer state, with the needed content of a meeting that may be archived. The result can lack the
    /// content of other meetings. A directory without access to the object storage returns `state` unchanged.
    fn with_meeting(
        &self,
        state: Arc<State>,
        _meeting: MeetingId,
        _need: Need,
    ) -> BoxFuture<'_, Result<Arc<State>, ProposeError>> {
        Box::pin(std::future::ready(Ok(state)))
    }

    /// Notifies the receiver of each applied revision. That is every write of the cluster, so lasting tasks use
    /// [`Directory::changes`] instead.
    fn revisions(&self) -> watch::Receiver<u64>;

    /// Notifications about single topics and meetings.
    fn changes(&self) -> &Changes;

    fn status(&self) -> RaftStatus;
}
