//! Receives snapshots, which the leader sends in chunks.

use openraft::storage::Snapshot;
use plenary_directory::model::NodeId;

use super::node::RaftNode;
use super::wire::{ChunkReply, SnapshotChunk};
use crate::runtime::blocking;
use crate::store::{SnapshotFile, SnapshotWriter};
use crate::types::SnapshotMeta;

/// The maximum size in bytes of a snapshot.
const MAX_SNAPSHOT_SIZE: u64 = 16 * 1024 * 1024 * 1024;

/// The snapshot that is being received. Only one transfer runs at a time; a newer transfer replaces it.
#[derive(Debug)]
pub(super) struct IncomingSnapshot {
    from: NodeId,
    transfer: u64,
    writer: SnapshotWriter,
}

impl RaftNode {
    pub(super) async fn handle_chunk(&self, from: NodeId, chunk: SnapshotChunk) -> Result<ChunkReply, String> {
        let SnapshotChunk { vote, transfer, offset, data, done } = chunk;
        let Some(meta) = done else {
            return self.append_chunk(from, transfer, offset, &data).await.map(|()| ChunkReply::Next);
        };
        self.append_chunk(from, transfer, offset, &data).await?;
        // The lock makes further transfers wait. Each of them would hold another whole state in memory.
        let mut slot = self.incoming.lock().await;
        let Some(incoming) = slot.take() else {
            return Err("there is no transfer in progress".to_owned());
        };
        let snapshot = finish(incoming.writer, meta.clone()).await?;
        let installed = self.raft.install_full_snapshot(vote, Snapshot { meta, snapshot }).await;
        installed.map(|response| ChunkReply::Installed(response.vote)).map_err(|error| error.to_string())
    }

    async fn append_chunk(&self, from: NodeId, transfer: u64, offset: u64, data: &[u8]) -> Result<(), String> {
        let mut slot = self.incoming.lock().await;
        if offset == 0 {
            let writer = self.snapshots.create().map_err(|error| error.to_string())?;
            *slot = Some(IncomingSnapshot { from, transfer, writer });
        }
        let incoming = slot
            .as_mut()
            .filter(|incoming| incoming.from == from && incoming.transfer == transfer)
            .ok_or("another transfer is in progress: start at offset 0")?;
        if incoming.writer.written() != offset || offset > MAX_SNAPSHOT_SIZE {
            let expected = incoming.writer.written();
            *slot = None;
            return Err(format!("expected the chunk at offset {expected}, got {offset}"));
        }
        incoming.writer.add(data).map_err(|error| error.to_string())
    }
}

/// Syncs the file and verifies it by reading it back, so that only a complete snapshot is installed.
async fn finish(writer: SnapshotWriter, meta: SnapshotMeta) -> Result<SnapshotFile, String> {
    let finished = blocking(move || {
        let file = writer.finish(&meta).map_err(|error| error.to_string())?;
        file.verified(&meta).map_err(|error| error.to_string())
    });
    finished.await.unwrap_or_else(|| Err("finishing the snapshot was interrupted".to_owned()))
}
