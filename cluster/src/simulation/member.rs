//! A member of a simulated cluster: the product's node on a simulated disk, and access to its internal status.

use std::sync::Arc;

use bytes::Bytes;
use openraft::SnapshotPolicy;
use openraft::raft::AppendEntriesRequest;

use super::disk::{Disk, DiskRows};
use super::events::Ballot;
use super::log::Log;
use crate::raft::config::config;
use crate::raft::wire::{Kind, encode_request, split_request};
use crate::raft::{Options, RaftNode, StartError, TreeShape};
use crate::store::{Snapshots, StateMachine};
use crate::types::TypeConfig;

/// Options that a simulation changes, so that rare events become frequent.
#[derive(Debug, Clone, Copy)]
pub struct Tuning {
    /// The number of entries between two snapshots.
    pub snapshot_every: u64,
    /// How many entries before a snapshot are kept in the log.
    pub keep_behind: u64,
    /// Whether to run the failure detector. Its probes are most of the messages, so searches through many seeds do
    /// without it.
    pub probes: bool,
    /// The dimensions of the replication tree.
    pub tree: TreeShape,
}

/// Starts a member from the content of its disk. Must be called by a task of the member's group.
///
/// # Errors
/// [`StartError`] when the disk is damaged, or Raft can't start.
pub async fn start(options: Options, disk: &Disk, tuning: Tuning) -> Result<Arc<RaftNode>, StartError> {
    let failed = |reason: String| StartError::Raft(reason);
    let generation = disk.open().map_err(failed)?;
    let snapshots = Snapshots::open(disk.folder()).map_err(|error| failed(error.to_string()))?;
    let rows = Arc::new(DiskRows { disk: disk.clone(), generation });
    let machine = StateMachine::open(rows, Arc::new(snapshots)).map_err(|error| failed(error.to_string()))?;
    let mut config = config().map_err(|error| failed(error.to_string()))?;
    config.snapshot_policy = SnapshotPolicy::LogsSinceLast(tuning.snapshot_every);
    config.max_in_snapshot_log_to_keep = tuning.keep_behind;
    let node =
        RaftNode::start_on(options, config, tuning.tree, Arc::default(), Log::start(disk.clone(), generation), machine)
            .await?;
    if tuning.probes {
        node.start_probes();
    }
    Ok(node)
}

/// The status of a member at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemberStatus {
    /// The member's vote.
    pub ballot: Ballot,
    /// Whether the member is the leader under its current vote.
    pub leads: bool,
    /// Raft has stopped because of an error.
    pub stopped: bool,
}

/// The current status of a member.
#[must_use]
pub fn member_status(node: &RaftNode) -> MemberStatus {
    node.with_metrics(|metrics| MemberStatus {
        ballot: Ballot::of(&metrics.vote),
        leads: metrics.state.is_leader(),
        stopped: metrics.running_state.is_err(),
    })
}

/// Rewrites a former leader's append request, so that it appears to come from the leader that `node` follows.
#[must_use]
pub fn forge_leader(node: &RaftNode, request: &Bytes) -> Bytes {
    let forged = || {
        let (kind, body) = split_request(request).ok().filter(|(kind, _)| *kind == Kind::Append)?;
        let mut append: AppendEntriesRequest<TypeConfig> = body.decode().ok()?;
        let vote = node.with_metrics(|metrics| metrics.vote);
        if !(vote.is_committed() && append.vote < vote) {
            return None;
        }
        append.vote = vote;
        encode_request(kind, &append).ok()
    };
    forged().unwrap_or_else(|| request.clone())
}
