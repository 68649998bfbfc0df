//! The replication tree, which keeps the leader's traffic independent of the number of nodes.
//!
//! ```text
//! leader ── openraft ──► the other members ── applied entries ──► fed nodes ──► fed nodes
//!    ▲                         │   ▲                                  │             │
//!    └── progress, in batches ─┘   └───────────── progress ───────────┴─────────────┘
//! ```
//!
//! Only a few nodes are in openraft's membership ([`super::membership`]). Every other node is a *fed node*: it pulls
//! entries (`pull`) from its *feeder* (`feed`), which `shape` selects, and reports its `progress`. The leader only
//! tells a silent node where to pull (`invite`). The nodes' `loads` travel along the same edges.
//!
//! **Invariant:** a feeder passes on only committed entries, with the vote of a leader that has them. The receiver's
//! openraft thus gets requests that this leader could have sent, so it is safe to feed any node from any node.

mod feed;
mod invite;
mod loads;
pub(crate) mod messages;
mod progress;
mod pull;
mod shape;

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::storage::RaftLogReader;
use parking_lot::Mutex;
use plenary_directory::model::NodeId;
use plenary_directory::state::State;
use tokio::sync::Notify;

pub use self::messages::NodeLoad;
use self::messages::{TreeReply, TreeRequest};
pub use self::shape::TreeShape;
use super::node::RaftNode;
use super::wire::{Kind, decode_reply, encode_request};
use crate::runtime::Tasks;
use crate::types::{StoredMembership, TypeConfig};

/// The first cluster version whose nodes answer [`Kind::Tree`]. Before it, every node is a member.
const TREE_SINCE: u8 = 4;

/// One node's state in the tree.
pub(super) struct Tree {
    shape: TreeShape,
    source: feed::Source,
    upstream: pull::Upstream,
    pub(super) progress: Mutex<progress::ProgressTable>,
    /// Fed nodes with a higher vote than this leader's. They refuse its entries until openraft has seen that vote.
    pub(super) outranking: Mutex<BTreeSet<NodeId>>,
    loads: Mutex<loads::LoadTable>,
    loads_exchanged: Notify,
}

impl Tree {
    pub(super) fn new(shape: TreeShape, log: impl RaftLogReader<TypeConfig> + Clone) -> Self {
        Self {
            shape,
            source: feed::Source::new(log),
            upstream: pull::Upstream::default(),
            progress: Mutex::default(),
            outranking: Mutex::default(),
            loads: Mutex::new(loads::LoadTable::new(crate::runtime::random())),
            loads_exchanged: Notify::new(),
        }
    }

    pub(super) fn start(node: &Arc<RaftNode>, tasks: &mut Tasks) {
        tasks.spawn(pull::run(Arc::downgrade(node)));
        tasks.spawn(feed::send_snapshots(Arc::downgrade(node)));
        tasks.spawn(progress::run(Arc::downgrade(node)));
        tasks.spawn(invite::run(Arc::downgrade(node)));
    }

    /// Releases the log, which keeps the data folder locked.
    pub(super) fn close(&self) {
        self.source.close();
    }

    /// The size up to which openraft's membership includes every node.
    pub(super) fn max_members(&self, state: &State) -> usize {
        if state.cluster_version() >= TREE_SINCE { self.shape.members } else { usize::MAX }
    }
}

/// The admitted nodes that are not in openraft's membership.
pub(super) fn non_members(state: &State, membership: &StoredMembership) -> BTreeSet<NodeId> {
    // The first node of a cluster was never admitted.
    let all = state.admitted().map(|(id, _)| id).chain(state.nodes().next().map(|node| node.id));
    all.filter(|id| membership.membership().get_node(id).is_none()).collect()
}

/// Waits until openraft's membership is full, so that a smaller cluster runs no timers for the tree. Returns `None`
/// when the node has stopped.
async fn when_membership_is_full(node: &Weak<RaftNode>) -> Option<Arc<RaftNode>> {
    let (mut role, full) = node.upgrade().map(|node| (node.raft.server_metrics(), node.tree.shape.members))?;
    while role.borrow_watched().membership_config.nodes().count() < full {
        role.changed().await.ok()?;
    }
    node.upgrade()
}

impl RaftNode {
    /// The nodes that the tree feeds. While the membership has space, the leader adds new nodes to it instead.
    pub(super) fn fed_nodes(&self, state: &State, membership: &StoredMembership) -> BTreeSet<NodeId> {
        let is_full = membership.nodes().count() >= self.tree.max_members(state);
        if is_full { non_members(state, membership) } else { BTreeSet::new() }
    }

    pub(super) fn membership(&self) -> Arc<StoredMembership> {
        self.with_metrics(|metrics| Arc::clone(&metrics.membership_config))
    }

    pub(super) async fn serve_tree(&self, from: NodeId, request: TreeRequest) -> Result<TreeReply, String> {
        Ok(match request {
            TreeRequest::Pull { next, limit } => self.feed(from, next, limit).await?,
            TreeRequest::Invite(invitation) => TreeReply::Invited(self.accept_invitation(invitation)),
            TreeRequest::Progress(reports) => {
                self.record_progress(from, reports);
                TreeReply::Recorded(self.clock.now())
            }
            TreeRequest::Loads { seen, changes } => self.answer_loads(from, seen, changes),
        })
    }

    async fn call_tree(&self, target: NodeId, request: &TreeRequest, deadline: Duration) -> Option<TreeReply> {
        let address = self.invited_address(target).or_else(|| self.address(target))?;
        let reply = self.network.call(target, address, encode_request(Kind::Tree, request).ok()?, deadline).await;
        decode_reply(&reply.inspect_err(|error| tracing::debug!(%error, "a call in the tree failed")).ok()?).ok()
    }
}

fn millis(time: Duration) -> u32 {
    u32::try_from(time.as_millis()).unwrap_or(u32::MAX)
}
