//! The state in a backup. It has the format of a snapshot, and a restore makes it the first snapshot of a new store.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};
use std::path::Path;

use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::vote::RaftLeaderId;
use plenary_directory::model::NodeId;
use plenary_directory::state::State;

use super::Store;
use super::snapshot::{SnapshotReader, write_snapshot};
use crate::types::{LogId, Member, SnapshotMeta, StoredMembership, Vote};

/// Writes a state for a backup. The log position and the membership are left out, because a restore replaces both.
///
/// # Errors
/// When `to` can't be written.
pub fn write_state(state: &State, to: &mut impl Write) -> io::Result<()> {
    let meta = SnapshotMeta { last_log_id: None, last_membership: StoredMembership::default() };
    Ok(write_snapshot(to, &meta, state)?)
}

/// Reads what [`write_state`] wrote, and checks the invariants of the state.
///
/// # Errors
/// When the content is damaged or incomplete.
pub fn read_state(from: impl Read) -> io::Result<State> {
    let state = SnapshotReader::new(from)?.state()?;
    state.check().map_err(io::Error::other)?;
    Ok(state)
}

/// Creates the store of node `id` in a new folder. The node is the only voter, and its log continues after `state`.
///
/// # Errors
/// When the folder can't be written, or the node is not a member in `state`.
pub async fn create_store(folder: &Path, id: NodeId, state: &State) -> io::Result<()> {
    let control = state.control_address(id).ok_or_else(|| io::Error::other(format!("node {id} is not a member")))?;
    let members = BTreeMap::from([(id, Member { control })]);
    let alone = openraft::Membership::new(vec![BTreeSet::from([id])], members).map_err(io::Error::other)?;
    let vote = Vote::new_committed(1, id);
    let last = LogId::new(vote.leader_id.to_committed(), state.revision());
    let meta = SnapshotMeta { last_log_id: Some(last), last_membership: StoredMembership::new(Some(last), alone) };

    let Store { mut log, mut machine } = Store::open(folder, id).map_err(io::Error::other)?;
    let file = machine.snapshots().write(&meta, state)?;
    machine.install_snapshot(&meta, file).await?;
    log.purge(last).await?;
    // Saving the vote syncs the log, including the purge.
    log.save_vote(&vote).await
}
