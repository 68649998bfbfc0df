//! Streams an incoming object to the disks of several nodes simultaneously.

use std::io;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::BoxStream;
use plenary_api::ports::storage::{Content, StorageError};
use plenary_directory::model::{NodeId, ObjectId, ObjectPlace, StoredObject};
use plenary_directory::state::OBJECT_COPIES;
use tokio::time::timeout;

use super::backend::{Backend, BackendWriter, Fault, listed};
use super::summary::Summary;
use super::throttle::Throttle;
use super::transfer::PeerWriter;
use super::{ObjectStorage, copies};

/// Writes a copy of an object.
enum Writer {
    Here(Box<BackendWriter>),
    There(PeerWriter),
}

impl Writer {
    async fn write(&mut self, part: &Bytes) -> Result<(), Fault> {
        match self {
            Self::Here(writer) => writer.write(part).await,
            Self::There(writer) => writer.write(part).await,
        }
    }

    async fn finish(self) -> Result<(), Fault> {
        match self {
            Self::Here(writer) => writer.finish().await,
            Self::There(writer) => writer.finish().await,
        }
    }
}

impl ObjectStorage {
    /// Stores content with the wanted number of copies. If only two nodes can take one, the third is made later.
    pub(super) async fn write_copies(
        &self,
        id: ObjectId,
        mut content: Content,
        size: Option<u64>,
    ) -> Result<StoredObject, StorageError> {
        let state = self.directory.read_local();
        let mut places = copies::places(&state, id).collect::<Vec<_>>().into_iter();
        let (wanted, needed) = (copies::wanted(&state, self.max_copies), places.len().clamp(1, OBJECT_COPIES));
        drop(state);
        let (mut writers, mut faults) = (Vec::new(), Vec::new());
        while writers.len() < wanted {
            let Some(node) = places.next() else { break };
            match self.begin(node, id, size).await {
                Ok(writer) => writers.push((node, writer)),
                Err(fault) => faults.push((node, fault)),
            }
        }
        if writers.len() < needed {
            return Err(explain(&faults));
        }
        let mut summary = Summary::default();
        while let Some(part) = content.next().await {
            let part = part.map_err(StorageError::Interrupted)?;
            summary.add(&part);
            let written = join_all(writers.iter_mut().map(|(_, writer)| writer.write(&part))).await;
            let mut written = written.into_iter();
            // If one writer fails, the others continue.
            writers.retain(|(node, _)| match written.next() {
                Some(Err(fault)) => {
                    faults.push((*node, fault));
                    false
                }
                Some(Ok(())) | None => true,
            });
            if writers.is_empty() {
                return Err(explain(&faults));
            }
        }
        let finished = writers.into_iter().map(|(node, writer)| async move { (node, writer.finish().await) });
        let mut nodes = Vec::new();
        for (node, finished) in join_all(finished).await {
            match finished {
                Ok(()) => nodes.push(node),
                Err(fault) => faults.push((node, fault)),
            }
        }
        let mut object = summary.object(id, ObjectPlace::Nodes(nodes.clone()));
        while nodes.len() < wanted {
            // A node was lost during the upload, so copy the complete object to another one.
            let (Some(from), Some(to)) = (nodes.first().copied(), places.next()) else { break };
            match self.copy(&object, from, to, None).await {
                Ok(()) => nodes.push(to),
                Err(fault) => faults.push((to, fault)),
            }
        }
        if nodes.len() < needed {
            return Err(explain(&faults));
        }
        for (node, fault) in &faults {
            tracing::info!(%node, %fault, object = %id, "a node could not store its copy of an object; other nodes have a copy");
        }
        nodes.sort_unstable();
        object.place = ObjectPlace::Nodes(nodes);
        Ok(object)
    }

    async fn begin(&self, node: NodeId, object: ObjectId, size: Option<u64>) -> Result<Writer, Fault> {
        if node == self.node {
            return Ok(Writer::Here(Box::new(self.disk.backend.write(object, size)?)));
        }
        let stream = self.peers.open(node).await.map_err(Fault::failed)?;
        self.in_time(PeerWriter::begin(stream, object, size)).await?.map(Writer::There)
    }

    /// Limits the wait for a source that may be silent.
    pub(super) async fn in_time<T>(&self, answer: impl Future<Output = T>) -> Result<T, Fault> {
        timeout(self.read_timeout, answer).await.map_err(|_| Fault::silent())
    }

    /// Copies an object from one node to another, no faster than the throttle allows.
    pub(super) async fn copy(
        &self,
        object: &StoredObject,
        from: NodeId,
        to: NodeId,
        throttle: Option<&Throttle>,
    ) -> Result<(), Fault> {
        let mut content = self.in_time(self.open(from, object.id, None, 0..object.size)).await??;
        let (mut writer, mut summary) = (self.begin(to, object.id, Some(object.size)).await?, Summary::default());
        while let Some(part) = self.in_time(content.next()).await? {
            let part = part.map_err(Fault::failed)?;
            if let Some(throttle) = throttle {
                throttle.wait(part.len()).await;
            }
            summary.add(&part);
            writer.write(&part).await?;
        }
        if summary.matches(object.into()) { writer.finish().await } else { Err(Fault::Damaged { node: from }) }
    }
}

/// Why [`rewrite`] has failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum RewriteError {
    #[error("{0}")]
    Read(String),
    #[error(transparent)]
    Write(#[from] Fault),
}

impl From<StorageError> for RewriteError {
    fn from(error: StorageError) -> Self {
        Self::Read(error.to_string())
    }
}

/// Writes the content of an existing object to a backend. The backend changes only if the content has the right hash.
pub(super) async fn rewrite(
    backend: &Backend,
    object: &StoredObject,
    mut content: BoxStream<'_, io::Result<Bytes>>,
    throttle: &Throttle,
) -> Result<(), RewriteError> {
    let (mut writer, mut summary) = (backend.write(object.id, Some(object.size))?, Summary::default());
    while let Some(part) = content.next().await {
        let part = part.map_err(|error| RewriteError::Read(error.to_string()))?;
        throttle.wait(part.len()).await;
        summary.add(&part);
        writer.write(&part).await?;
    }
    if !summary.matches(object.into()) {
        return Err(RewriteError::Read("the content does not have the recorded hash".to_owned()));
    }
    Ok(writer.finish().await?)
}

/// Logs why an object can't be stored, and returns a generic error for users, since the faults name folders and
/// addresses.
fn explain(faults: &[(NodeId, Fault)]) -> StorageError {
    tracing::warn!(faults = listed(faults), "too few nodes can store a file");
    match faults.iter().find(|(_, fault)| matches!(fault, Fault::Full { .. })) {
        Some((node, _)) => StorageError::Full(format!("the disk of node {node} is nearly full: tell the operator")),
        None => StorageError::Unavailable("too few nodes can store files (the log of the node says why)".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_read_neither_folders_nor_addresses() {
        let lost = (NodeId::new(2), Fault::failed("10.1.2.3:4510 does not respond"));
        let full = (NodeId::new(3), Fault::Full { folder: "/srv/objects".to_owned() });
        assert_eq!(explain(&[lost.clone(), full]).to_string(), "the disk of node 3 is nearly full: tell the operator");
        assert_eq!(explain(&[lost]).to_string(), "too few nodes can store files (the log of the node says why)");
    }
}
