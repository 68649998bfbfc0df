//! Reads an object from a node that has a copy, or from the bucket. If a source fails or its copy is damaged, the read
//! continues from another one at the same byte.
//!
//! The node that has a copy verifies it, and so it is also the node that finds and repairs the damage.

use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::ports::storage::{Content, StorageError};
use plenary_directory::model::{NodeId, NodeStatus, ObjectId, ObjectPlace, StoredObject};
use tokio::sync::OwnedSemaphorePermit;

use super::backend::{Fault, listed};
use super::bucket::unavailable;
use super::findings::DAMAGED_METRIC;
use super::summary::Expected;
use super::{ObjectStorage, transfer};

/// What users are told if no copy is intact.
const DAMAGED: &str = "this file is damaged, and can't be read until the operator restores it";

#[derive(Debug, Clone, Copy)]
enum Source {
    Node(NodeId),
    Bucket,
}

/// A read of a range of an object.
struct Reading {
    storage: ObjectStorage,
    object: StoredObject,
    /// The range that is still to be read.
    left: Range<u64>,
    content: Content,
    /// The sources in the order in which they are asked next.
    sources: VecDeque<Source>,
    /// The number of sources that were not asked for the next byte yet. A source that has failed is asked again for
    /// later bytes, since two copies can be damaged in different blocks.
    untried: usize,
    /// Held while reading from another node.
    _permit: Option<OwnedSemaphorePermit>,
}

impl ObjectStorage {
    pub(super) async fn read_object(&self, object: StoredObject, range: Range<u64>) -> Result<Content, StorageError> {
        // The index of a recording can be older than a part that an erasure has shortened.
        if range.end > object.size {
            return Err(StorageError::Unavailable("this file is shorter than the requested range".to_owned()));
        }
        let nodes = self.sources(object.place.nodes());
        self.read_from(&nodes, object, range).await
    }

    /// Reads from the first of `nodes` that works. The bucket is the last source even for an object on the nodes, since
    /// the object may have been moved after the caller read its record.
    pub(super) async fn read_from(
        &self,
        nodes: &[NodeId],
        object: StoredObject,
        range: Range<u64>,
    ) -> Result<Content, StorageError> {
        let is_forwarded = nodes.first().is_some_and(|node| *node != self.node);
        let permit = is_forwarded.then(|| self.reader_permit()).transpose()?;
        let bucket = self.bucket.as_ref().map(|_| Source::Bucket);
        let sources: VecDeque<Source> = nodes.iter().copied().map(Source::Node).chain(bucket).collect();
        let (storage, content, untried) = (self.clone(), stream::empty().boxed(), sources.len());
        let mut reading = Reading { storage, object, left: range, content, sources, untried, _permit: permit };
        reading.content = reading.next_source().await?;
        Ok(stream::try_unfold(reading, Reading::next_part).boxed())
    }

    fn reader_permit(&self) -> Result<OwnedSemaphorePermit, StorageError> {
        let busy = |_| StorageError::Unavailable("this node is forwarding too many downloads at the moment".to_owned());
        Arc::clone(&self.forwarded).try_acquire_owned().map_err(busy)
    }

    /// The nodes that have a copy, in order of preference: this one first, those that seem down last.
    pub(super) fn sources(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        let state = self.directory.read_local();
        let is_down = |node: NodeId| state.node(node).is_none_or(|node| node.status == NodeStatus::Down);
        let mut sources = nodes.to_vec();
        sources.sort_by_key(|node| (*node != self.node, is_down(*node)));
        sources
    }

    /// Reads a range of an object from one node. Without `expected`, the caller has to verify the content.
    pub(super) async fn open(
        &self,
        node: NodeId,
        object: ObjectId,
        expected: Option<Expected>,
        range: Range<u64>,
    ) -> Result<Content, Fault> {
        if node != self.node {
            let stream = self.peers.open(node).await.map_err(Fault::failed)?;
            return transfer::read(stream, object, expected, range).await;
        }
        self.open_here(object, expected, range).await
    }

    /// Reads a range from this node's disk, and reports the copy if it is missing or damaged.
    pub(super) async fn open_here(
        &self,
        object: ObjectId,
        expected: Option<Expected>,
        range: Range<u64>,
    ) -> Result<Content, Fault> {
        let findings = Arc::clone(&self.findings);
        let report = move |fault: &Fault| findings.report(object, fault);
        let Some(expected) = expected else { return self.disk.backend.read(object, range).await.inspect_err(report) };
        let content = self.disk.read(object, expected, range).await.inspect_err(&report)?;
        Ok(content.inspect_err(report).map_err(io::Error::other).boxed())
    }

    async fn open_in_bucket(&self, object: &StoredObject, range: Range<u64>) -> Result<Content, Fault> {
        let bucket = self.bucket.as_ref().expect("the bucket is a source only if there is one");
        let content = bucket.read(object.id, object.into(), range).await?;
        Ok(content.map_err(io::Error::other).boxed())
    }
}

impl Reading {
    /// Requests the remaining range from the next source.
    async fn next_source(&mut self) -> Result<Content, StorageError> {
        let (mut of_nodes, mut of_bucket) = (Vec::new(), None);
        while self.untried > 0 {
            let (source, object, range) = (self.sources[0], &self.object, self.left.clone());
            self.sources.rotate_left(1);
            self.untried -= 1;
            let opened = match source {
                Source::Node(node) => self.storage.open(node, object.id, Some(object.into()), range).await,
                Source::Bucket => self.storage.open_in_bucket(object, range).await,
            };
            let fault = match opened {
                Ok(content) => return Ok(content),
                Err(fault) => fault,
            };
            tracing::debug!(?source, %fault, object = %object.id, "a copy can't be read");
            match source {
                Source::Node(node) => of_nodes.push((node, fault)),
                Source::Bucket => of_bucket = Some(fault),
            }
        }
        Err(match self.object.place {
            ObjectPlace::Nodes(_) => explain_nodes(self.object.id, &of_nodes),
            ObjectPlace::Bucket if self.sources.is_empty() => {
                let reason = "this file is in a bucket, and this node has no `storage.bucket.name`";
                StorageError::Unavailable(reason.to_owned())
            }
            ObjectPlace::Bucket => {
                explain_bucket(self.object.id, of_bucket.unwrap_or_else(|| Fault::failed("it sends no content")))
            }
        })
    }

    async fn next_part(mut self) -> io::Result<Option<(Bytes, Self)>> {
        while !self.left.is_empty() {
            match self.content.next().await {
                Some(Ok(part)) => {
                    self.left.start += part.len() as u64;
                    self.untried = self.sources.len();
                    return Ok(Some((part, self)));
                }
                Some(Err(_)) | None => self.content = self.next_source().await.map_err(io::Error::other)?,
            }
        }
        Ok(None)
    }
}

/// Logs why no node delivers an object, and returns the error for users.
fn explain_nodes(object: ObjectId, faults: &[(NodeId, Fault)]) -> StorageError {
    tracing::warn!(faults = listed(faults), %object, "no copy of a file can be read");
    let is_damaged = faults.iter().any(|(_, fault)| matches!(fault, Fault::Damaged { .. }));
    let may_return = faults.iter().any(|(_, fault)| matches!(fault, Fault::Failed(_)));
    let reason = if is_damaged && !may_return { DAMAGED } else { "no node that has this file responds" };
    StorageError::Unavailable(reason.to_owned())
}

/// Logs why the bucket does not deliver an object, and returns the error for users.
fn explain_bucket(object: ObjectId, fault: Fault) -> StorageError {
    if !matches!(fault, Fault::Damaged { .. }) {
        return tracing::warn_span!("read", %object).in_scope(|| unavailable(fault));
    }
    tracing::warn!(%object, "a file in `storage.bucket` is damaged; restore it from a backup");
    metrics::counter!(DAMAGED_METRIC).increment(1);
    StorageError::Unavailable(DAMAGED.to_owned())
}
