//! Passes this node's applied entries, or its snapshot, on to the nodes that ask for them.

use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use futures_util::stream::{FuturesUnordered, StreamExt};
use openraft::network::RaftNetworkFactory;
use openraft::storage::RaftLogReader;
use parking_lot::Mutex;
use plenary_directory::model::NodeId;
use tokio::sync::mpsc;

use super::messages::{Batch, TreeReply};
use super::millis;
use crate::raft::config::HEARTBEAT_INTERVAL;
use crate::raft::node::RaftNode;
use crate::runtime::now;
use crate::types::{Entry, Member, TypeConfig};

/// How long a pull waits for an entry. The empty response after it is the tree's heartbeat.
pub(super) const MAX_WAIT: Duration = HEARTBEAT_INTERVAL;

/// The maximum number of entries in a response. The log also limits their size.
pub(super) const MAX_ENTRIES: u64 = 4096;

/// How many snapshots a node sends simultaneously. Further children turn to another feeder.
const MAX_TRANSFERS: usize = 4;

type ReadLog = Box<dyn Fn(u64, u64) -> BoxFuture<'static, io::Result<Vec<Entry>>> + Send>;

/// The log that this node feeds from, and its snapshot transfers.
pub(super) struct Source {
    read_log: Mutex<Option<ReadLog>>,
    /// The children that need a snapshot; set once [`send_snapshots`] runs.
    snapshot_requests: Mutex<Option<mpsc::Sender<NodeId>>>,
}

impl Source {
    pub(super) fn new(log: impl RaftLogReader<TypeConfig> + Clone) -> Self {
        let read_log: ReadLog = Box::new(move |start, end| {
            let mut log = log.clone();
            async move { log.limited_get_log_entries(start, end).await }.boxed()
        });
        Self { read_log: Mutex::new(Some(read_log)), snapshot_requests: Mutex::default() }
    }

    pub(super) fn close(&self) {
        *self.read_log.lock() = None;
    }

    /// The entries from `first` up to at most `last`; `None` if the first has been purged.
    async fn read(&self, first: u64, last: u64) -> Result<Option<Vec<Entry>>, String> {
        let reading = self.read_log.lock().as_ref().map(|read| read(first, last + 1));
        let entries = reading.ok_or("this node has stopped")?.await.map_err(|error| error.to_string())?;
        Ok(entries.first().is_some_and(|entry| entry.log_id.index() == first).then_some(entries))
    }
}

pub(super) async fn send_snapshots(node: Weak<RaftNode>) {
    let (sender, mut requests) = mpsc::channel(MAX_TRANSFERS);
    match node.upgrade() {
        Some(node) => *node.tree.source.snapshot_requests.lock() = Some(sender),
        None => return,
    }
    let (mut children, mut transfers) = (BTreeSet::<NodeId>::new(), FuturesUnordered::new());
    loop {
        tokio::select! {
            biased;
            request = requests.recv() => {
                let (Some(child), Some(node)) = (request, node.upgrade()) else { return };
                if children.len() < MAX_TRANSFERS && children.insert(child) {
                    transfers.push(send_snapshot(node, child).map(move |_| child));
                }
            }
            Some(child) = transfers.next() => drop(children.remove(&child)),
        }
    }
}

/// Sends the newest snapshot once. If that fails, the child asks again.
async fn send_snapshot(node: Arc<RaftNode>, child: NodeId) -> Option<()> {
    let snapshot = node.raft.get_snapshot().await.ok()??;
    let vote = node.raft.with_raft_state(|state| *state.vote_ref()).await.ok()?;
    if !super::pull::may_follow(child, &vote) {
        return None;
    }
    let client = node.network.clone().new_client(child, &Member { control: node.address(child)? }).await;
    let sent = client.send_snapshot(vote, &snapshot).await;
    sent.map(drop).inspect_err(|error| tracing::debug!(%child, %error, "a snapshot could not be sent")).ok()
}

impl RaftNode {
    /// Answers a pull for at most `limit` entries from index `next` on.
    pub(super) async fn feed(&self, child: NodeId, next: u64, limit: u64) -> Result<TreeReply, String> {
        // Revision 0 is also that of a node that has applied nothing.
        let applied = self.wait_applied(next.max(1), now() + MAX_WAIT).await.map(|state| state.revision());
        // Read the vote after the applied index, and not from the metrics, which lag. An earlier leader than the one
        // that committed an entry may have another entry at its index (Raft dissertation, figure 3.7).
        let known = self.raft.with_raft_state(|state| {
            let committed = state.cluster_committed().max(state.local_committed()).copied();
            (*state.vote_ref(), committed, state.log_ids.purged().map(|id| id.index()))
        });
        let (vote, committed, purged) = known.await.map_err(|error| error.to_string())?;
        let entries = match applied {
            None => Some(Vec::new()),
            // Right after a snapshot's installation, the log can still hold entries that the snapshot has overruled.
            Some(_) if purged >= Some(next) => None,
            Some(applied) => self.tree.source.read(next, applied.min(next + limit.clamp(1, MAX_ENTRIES) - 1)).await?,
        };
        let Some(entries) = entries else {
            if let Some(requests) = &*self.tree.source.snapshot_requests.lock() {
                requests.try_send(child).ok();
            }
            return Ok(TreeReply::SnapshotFollows);
        };
        let (applied, lease_ms) = (self.read_state().revision(), millis(self.lease_for_children()));
        Ok(TreeReply::Entries(Batch { vote, entries, committed, applied, lease_ms }))
    }
}
