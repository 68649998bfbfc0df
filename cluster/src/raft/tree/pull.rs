//! Pulls entries from a feeder and hands them to this node's openraft. Turns to the next feeder when one does not
//! respond, has lost the leader, or falls behind.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Weak;
use std::time::Duration;

use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::AppendEntriesRequest;
use parking_lot::Mutex;
use plenary_directory::model::NodeId;
use tokio::sync::{RwLock, watch};

use super::TREE_SINCE;
use super::feed::{MAX_ENTRIES, MAX_WAIT};
use super::messages::{Batch, Invitation, TreeReply, TreeRequest};
use crate::raft::node::RaftNode;
use crate::raft::wire::{ChunkReply, SnapshotChunk};
use crate::runtime::{Instant, now, sleep_until, time_until};
use crate::types::{LogId, Vote};

/// A fed node has lost contact this long after the leader's last message to the member above it. Each level passes on
/// only the rest, so nodes that are cut off together can't keep each other in contact.
const LEASE: Duration = MAX_WAIT.saturating_mul(10);

/// A feeder with a shorter lease is left, while there is still time to reach another.
const MIN_LEASE: Duration = MAX_WAIT.saturating_mul(4);

/// The deadline of a pull. A write on this node can wait for two feeders that hang, and still succeed.
const PULL_TIMEOUT: Duration = MAX_WAIT.saturating_add(Duration::from_millis(400));

/// The smallest batch has eight entries.
const MAX_HALVINGS: u32 = (MAX_ENTRIES / 8).ilog2();

/// How long a feeder may take to apply an entry that it knows to be committed.
const APPLY_TIMEOUT: Duration = Duration::from_millis(800);

/// How long to wait for the next chunk of a snapshot.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a feeder is avoided after a failure.
const AVOID_FOR: Duration = Duration::from_secs(10);

/// The pause after a pull that failed or announced a snapshot.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// How often the feeder is selected again, since that looks at every node.
const SELECT_INTERVAL: Duration = Duration::from_millis(500);

/// What a fed node knows about the nodes above it.
#[derive(Default)]
pub(super) struct Upstream {
    invitation: watch::Sender<Invitation>,
    /// The feeder that last delivered.
    feeder: Mutex<Option<NodeId>>,
    lease_until: Mutex<Option<Instant>>,
    /// Read-locked while a chunk is stored or installed. A pull in that time would start another transfer.
    receiving: RwLock<()>,
    last_chunk: Mutex<Option<Instant>>,
}

pub(super) async fn run(node: Weak<RaftNode>) {
    let watches = node.upgrade().map(|node| (node.raft.server_metrics(), node.tree.upstream.invitation.subscribe()));
    let Some((mut role, mut invitations)) = watches else { return };
    let mut puller = Puller::default();
    while let Some(node) = node.upgrade() {
        if node.is_fed() {
            puller.step(&node).await;
            continue;
        }
        puller = Puller::default();
        *node.tree.upstream.feeder.lock() = None;
        drop(node);
        let is_running = tokio::select! {
            biased;
            changed = role.changed() => changed.is_ok(),
            changed = invitations.changed() => changed.is_ok(),
        };
        if !is_running {
            return;
        }
    }
}

/// Whether `node` may be fed under this vote. Its own vote from before a restart would make it the leader again.
pub(super) fn may_follow(node: NodeId, vote: &Vote) -> bool {
    vote.is_committed() && vote.leader_id.node_id != node
}

/// A committed index that the feeder has not applied, and when it announced that index.
#[derive(Default)]
struct Backlog(Option<(u64, Instant)>);

impl Backlog {
    /// Records the feeder's position, and returns by how much time it is at least behind.
    fn age(&mut self, now: Instant, applied: u64, committed: u64) -> Duration {
        self.0 = self.0.into_iter().chain([(committed, now)]).find(|(index, _)| *index > applied);
        self.0.map_or(Duration::ZERO, |(_, since)| now.saturating_duration_since(since))
    }
}

#[derive(Default)]
struct Puller {
    /// The current feeder, and when it was selected.
    selected: Option<(NodeId, Instant)>,
    /// When each avoided feeder failed.
    failures: BTreeMap<NodeId, Instant>,
    /// The last entry that was pulled. openraft's metrics may not show it yet.
    last: Option<LogId>,
    /// The vote and the commit position that openraft was last given.
    announced: Option<(Vote, Option<LogId>)>,
    /// How often the size of a batch has been halved. Timeouts may mean that the link is too slow for a full one.
    halvings: u32,
    backlog: Backlog,
    /// Since when the feeder owes a snapshot.
    waiting_since: Option<Instant>,
}

impl Puller {
    async fn step(&mut self, node: &RaftNode) {
        drop(node.tree.upstream.receiving.write().await);
        if let Some(feeder) = self.select(node) {
            let Err(reason) = self.pull(node, feeder).await else { return };
            tracing::debug!(node = %node.id, %feeder, reason, "a feeder is bypassed");
            self.failures.insert(feeder, now());
            (self.selected, self.waiting_since, self.backlog) = (None, None, Backlog::default());
        }
        sleep_until(now() + RETRY_DELAY).await;
    }

    /// The best feeder that has not failed lately, or else the one whose failure is oldest.
    fn select(&mut self, node: &RaftNode) -> Option<NodeId> {
        // Another feeder would begin its snapshot from the start.
        if self.selected.is_none_or(|(_, at)| self.waiting_since.is_none() && at.elapsed() >= SELECT_INTERVAL) {
            self.failures.retain(|_, at| at.elapsed() < AVOID_FOR);
            // Only the first choice is worth leaving a feeder that works.
            let (ranked, working) = (node.feeders().into_iter().enumerate(), node.feeder());
            let best =
                ranked.min_by_key(|(rank, id)| (self.failures.get(id).copied(), *rank > 0, Some(*id) != working));
            self.selected = best.map(|(_, feeder)| (feeder, now()));
        }
        self.selected.map(|(feeder, _)| feeder)
    }

    async fn pull(&mut self, node: &RaftNode, feeder: NodeId) -> Result<(), &'static str> {
        // Continue after the committed entries, not after the log: a former member may have a tail that was overruled.
        let committed = if self.waiting_since.is_some() {
            // The metrics may not show the installed snapshot yet, and the feeder would send it again.
            node.raft.with_raft_state(|state| state.local_committed().copied()).await.ok().flatten()
        } else {
            node.with_metrics(|metrics| metrics.local_committed)
        };
        self.last = self.last.max(committed);
        let next = self.last.map_or(0, |last| last.index() + 1);
        let request = TreeRequest::Pull { next, limit: MAX_ENTRIES >> self.halvings };
        let reply = node.call_tree(feeder, &request, PULL_TIMEOUT).await;
        self.halvings =
            if reply.is_some() { self.halvings.saturating_sub(1) } else { MAX_HALVINGS.min(self.halvings + 2) };
        match reply {
            Some(TreeReply::Entries(batch)) => self.handle_batch(node, batch).await?,
            Some(TreeReply::SnapshotFollows) => self.wait_for_snapshot(node).await?,
            // The chunks can delay a response, and another feeder would begin its snapshot from the start.
            None if self.waiting_since.is_some() => self.wait_for_snapshot(node).await?,
            Some(TreeReply::Invited(_) | TreeReply::Recorded(_) | TreeReply::Loads { .. }) | None => {
                return Err("it does not respond");
            }
        }
        *node.tree.upstream.feeder.lock() = Some(feeder);
        self.failures.remove(&feeder);
        Ok(())
    }

    async fn handle_batch(&mut self, node: &RaftNode, batch: Batch) -> Result<(), &'static str> {
        let Batch { vote, entries, committed, applied, lease_ms } = batch;
        let lease = Duration::from_millis(lease_ms.into()).min(LEASE);
        let lease_until = now() + lease;
        if !may_follow(node.id, &vote) {
            return Err("it knows no leader");
        }
        let last = entries.last().map(|entry| entry.log_id);
        // Every append renews openraft's lease on the leader. A node that was made a voter without learning of it must
        // be able to vote, so it appends only news.
        if last.is_some() || (lease >= MIN_LEASE && self.announced != Some((vote, committed))) {
            let request = AppendEntriesRequest { vote, prev_log_id: self.last, entries, leader_commit: committed };
            if !node.append_committed(request).await {
                return Err("its leader is outdated");
            }
            (self.last, self.announced) = (self.last.max(last), Some((vote, committed)));
        }
        let mut known = node.tree.upstream.lease_until.lock();
        *known = (*known).max(Some(lease_until));
        self.waiting_since = None;
        if self.backlog.age(now(), applied, committed.map_or(0, |id| id.index())) >= APPLY_TIMEOUT {
            return Err("it is behind");
        }
        if lease < MIN_LEASE { Err("it has lost the leader") } else { Ok(()) }
    }

    async fn wait_for_snapshot(&mut self, node: &RaftNode) -> Result<(), &'static str> {
        let since = *self.waiting_since.get_or_insert_with(now);
        let last_chunk = *node.tree.upstream.last_chunk.lock();
        if last_chunk.map_or(since, |at| at.max(since)).elapsed() >= CHUNK_TIMEOUT {
            return Err("it sends no snapshot");
        }
        sleep_until(now() + RETRY_DELAY).await;
        Ok(())
    }
}

impl RaftNode {
    /// The node from which this one gets its log entries; `None` if the leader replicates to it.
    #[must_use]
    pub fn feeder(&self) -> Option<NodeId> {
        *self.tree.upstream.feeder.lock()
    }

    /// Whether this node must pull. A new member also replays memberships without itself, but before its admission.
    fn is_fed(&self) -> bool {
        let state = self.read_state();
        let is_outside = self.membership().membership().get_node(&self.id).is_none();
        self.with_invitation(|_| ()).is_some()
            || (is_outside && state.cluster_version() >= TREE_SINCE && state.is_member(self.id))
    }

    fn feeders(&self) -> Vec<NodeId> {
        self.with_invitation(|invitation| invitation.feeders.iter().map(|(id, _)| *id).collect())
            .unwrap_or_else(|| self.tree.shape.feeders(self.id, &self.read_state(), &self.membership(), self.leader()))
    }

    /// Reads the invitation, as long as it is newer than this node's state.
    fn with_invitation<T>(&self, read: impl FnOnce(&Invitation) -> T) -> Option<T> {
        let invitation = self.tree.upstream.invitation.borrow();
        (invitation.until > self.read_state().revision()).then(|| read(&invitation))
    }

    pub(super) fn invited_address(&self, target: NodeId) -> Option<SocketAddr> {
        let find = |invitation: &Invitation| invitation.feeders.iter().copied().find(|(id, _)| *id == target);
        self.with_invitation(find)?.map(|(_, address)| address)
    }

    /// Stores an invitation unless a newer one is known, and returns this node's vote.
    pub(super) fn accept_invitation(&self, invitation: Invitation) -> Vote {
        self.tree.upstream.invitation.send_modify(|known| {
            if invitation.until >= known.until {
                *known = invitation;
            }
        });
        self.with_metrics(|metrics| metrics.vote)
    }

    /// Handles a chunk of a snapshot, from the leader or from a feeder.
    pub(in crate::raft) async fn receive_chunk(
        &self,
        from: NodeId,
        chunk: SnapshotChunk,
    ) -> Result<ChunkReply, String> {
        let _receiving = self.tree.upstream.receiving.read().await;
        let is_from_feeder = from != chunk.vote.leader_id.node_id || self.is_fed();
        if let Some(meta) = chunk.done.as_ref().filter(|_| is_from_feeder) {
            // A former member's log can reach beyond the snapshot, which openraft does not expect. Once it knows that the
            // snapshot's entries are committed, it applies its own and skips the installation.
            let (vote, leader_commit) = (chunk.vote, meta.last_log_id);
            let commit = AppendEntriesRequest { vote, prev_log_id: None, entries: Vec::new(), leader_commit };
            // A newer vote also makes openraft refuse the snapshot.
            let _ = self.raft.append_entries(commit).await.map_err(|error| error.to_string())?;
        }
        let reply = self.handle_chunk(from, chunk).await?;
        *self.tree.upstream.last_chunk.lock() = Some(now());
        Ok(reply)
    }

    /// How much longer this node is in contact with the leader through the tree.
    pub(in crate::raft) fn tree_lease(&self) -> Duration {
        self.tree.upstream.lease_until.lock().map_or(Duration::ZERO, time_until)
    }

    pub(super) fn lease_for_children(&self) -> Duration {
        if self.with_metrics(|metrics| metrics.state.is_leader()) && self.has_contact() {
            return LEASE;
        }
        let direct = self.last_leader_message.lock().map_or(Duration::ZERO, |at| time_until(at + LEASE));
        direct.max(self.tree_lease())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_feeder_is_not_behind_but_one_that_trickles_is() {
        let (mut backlog, start) = (Backlog::default(), now());
        let mut age =
            |at, applied, committed| backlog.age(start + Duration::from_secs(at), applied, committed).as_secs();
        assert_eq!([age(0, 90, 100), age(1, 190, 200), age(2, 290, 300)], [0, 0, 0]);
        assert_eq!([age(3, 291, 400), age(4, 292, 500), age(5, 600, 600)], [1, 2, 0]);
    }
}
