//! What a node does with archives: the leader seals and restores meetings, and any node restores one for a write.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use parking_lot::Mutex;
use plenary_cluster::raft::RaftNode;
use plenary_cluster::simulation::sleep;
use plenary_directory::directory::{Directory, ProposeError, Written};
use plenary_directory::model::{Meeting, MeetingId, Timestamp};
use plenary_directory::state::{ArchiveCommand, ArchiveObject, Command, Need, Rejection, SegmentKind, State};

use super::Bucket;

/// The interval between two passes of the leader.
const INTERVAL: Duration = Duration::from_millis(300);

/// The size of a chunk in bytes. It is far smaller than in the product, so that small meetings need several chunks.
const CHUNK_BYTES: usize = 256;

/// The number of chunks that are proposed concurrently.
const CHUNKS_IN_FLIGHT: usize = 8;

/// How often a write is tried if its meeting is archived again and again.
const ATTEMPTS: usize = 4;

/// The error for a meeting that could not be restored.
const NOT_RESTORED: ProposeError = ProposeError::Rejected(Rejection::Archived);

/// Restores and seals the meetings that are due whenever this node is the leader. Runs until the process is killed.
pub(crate) async fn run(node: Arc<RaftNode>, bucket: Bucket) {
    loop {
        sleep(INTERVAL).await;
        let status = node.status();
        if !status.quorum || status.leader != Some(status.node) {
            continue;
        }
        let (state, now) = (node.read_local(), node.time());
        let due: BTreeSet<MeetingId> = state.archives_to_restore(now).collect();
        let leftover = state.meetings().filter(|one| state.has_leftover_segments(one));
        let due = due.into_iter().flat_map(|meeting| state.archives_due(meeting, now));
        let due: Vec<_> = due.chain(leftover.flat_map(|one| state.archives_for(one.id, Need::Everything))).collect();
        join_all(due.iter().map(|archive| restore(&node, &bucket, archive))).await;
        let (state, now) = (node.read_local(), node.time());
        let due: Vec<MeetingId> = state.meetings().filter(|one| has_work(&state, one, now)).map(|one| one.id).collect();
        join_all(due.into_iter().map(|meeting| seal(&node, &bucket, meeting))).await;
    }
}

fn has_work(state: &State, meeting: &Meeting, now: Timestamp) -> bool {
    state.can_archive(meeting, now) || !state.kinds_to_seal(meeting, now).is_empty()
}

/// Proposes a command, and first restores its meeting if that is archived.
pub(crate) async fn propose(node: &RaftNode, bucket: &Bucket, command: Command) -> Result<Written, ProposeError> {
    let Some(meeting) = command.meeting() else { return node.propose(None, command).await };
    for _ in 0..ATTEMPTS {
        for archive in node.read_local().archives_for(meeting, command.need()) {
            restore(node, bucket, &archive).await?;
        }
        match node.propose(None, command.clone()).await {
            // Catch up, because this node may not have applied the seal yet.
            Err(ProposeError::Rejected(Rejection::Archived)) => drop(node.read_linearizable().await),
            result => return result,
        }
    }
    Err(NOT_RESTORED)
}

/// Writes the archive of a meeting and proposes the seal. If that fails, the next pass tries again.
async fn seal(node: &RaftNode, bucket: &Bucket, meeting: MeetingId) {
    let state = node.read_local();
    if let Some(series) = state.meeting(meeting).filter(|one| state.uses_segments(one)) {
        for kind in state.kinds_to_seal(series, node.time()) {
            seal_segment(node, bucket, meeting, kind).await;
        }
        return;
    }
    let Some(bytes) = state.archive_bytes(meeting) else { return };
    let Some(object) = bucket.write(bytes, node.time()).await else { return };
    drop(node.propose(None, Command::Archive(ArchiveCommand::Seal { meeting, object: Arc::new(object) })).await);
}

async fn seal_segment(node: &RaftNode, bucket: &Bucket, meeting: MeetingId, kind: SegmentKind) {
    for small in node.read_local().segments_to_merge(meeting, kind) {
        drop(restore(node, bucket, &small).await);
    }
    let Some(bytes) = node.read_local().segment_bytes(meeting, kind) else { return };
    let Some(object) = bucket.write(bytes, node.time()).await.map(Arc::new) else { return };
    drop(node.propose(None, Command::Archive(ArchiveCommand::SealSegment { meeting, kind, object })).await);
}

/// Proposes all chunks of an archive or segment.
async fn restore(node: &RaftNode, bucket: &Bucket, archive: &ArchiveObject) -> Result<(), ProposeError> {
    let (meeting, sealed) = (archive.meeting, archive.sealed);
    let Some(bytes) = bucket.read(archive.object.id).await else {
        // The object is deleted as soon as another node has restored it.
        let state = node.read_linearizable().await.map_err(|_| NOT_RESTORED)?;
        return if state.has_archive(meeting, sealed) { Err(NOT_RESTORED) } else { Ok(()) };
    };
    let chunk =
        |(number, bytes): (u32, &[u8])| ArchiveCommand::Restore { meeting, sealed, number, bytes: bytes.into() };
    let chunks: Vec<ArchiveCommand> = (0..).zip(bytes.chunks(CHUNK_BYTES)).map(chunk).collect();
    // A stream would poll the proposals in the order of their wake-ups, which tokio's channels choose at random.
    let chunks = Mutex::new(chunks.into_iter());
    let next = || chunks.lock().next();
    let lane = |_| async move {
        while let Some(chunk) = next() {
            node.propose(None, Command::Archive(chunk)).await?;
        }
        Ok(())
    };
    try_join_all((0..CHUNKS_IN_FLIGHT).map(lane)).await.map(drop)
}
