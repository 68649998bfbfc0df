//! Reads an object from a node that has a copy, or from the bucket. If a source fails or its copy is damaged, the read
//! continues from another one at the same byte. If a source is silent, the next one is asked too, and the first answer
//! wins.
//!
//! The node that has a copy verifies it, and so it is also the node that finds and repairs the damage.
//!
//! **Invariant:** every wait for the next bytes has a deadline.

use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use plenary_api::ports::storage::{Content, DAMAGED, LOST, StorageError};
use plenary_api::transfers::{Lease, memory_of_read};
use plenary_directory::model::{NodeId, NodeStatus, ObjectId, ObjectPlace, StoredObject};
use tokio::time::{Instant, timeout, timeout_at};

use super::backend::{Fault, listed};
use super::bucket::unavailable;
use super::findings::DAMAGED_METRIC;
use super::summary::Expected;
use super::{ObjectStorage, copies, transfer};

/// The next source is asked after this fraction (1/n) of the read timeout.
const HEDGE_DIVISOR: u32 = 20;

/// The timeout grows by a second for this many bytes, since a copy without checksums is verified whole before it is sent.
const VERIFIED_BYTES_PER_SECOND: u64 = 50_000_000;

/// A request to one source. It succeeds once the first bytes have arrived.
type Attempt = BoxFuture<'static, (Source, Result<Content, Fault>)>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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
    /// The sources in the order in which they are asked next; the last one is sending. A source that has failed is asked
    /// again for later bytes, since two copies can be damaged in different blocks.
    sources: VecDeque<Source>,
    _lease: Lease,
}

impl ObjectStorage {
    pub(super) async fn read_object(&self, object: StoredObject, range: Range<u64>) -> Result<Content, StorageError> {
        // The index of a recording can be older than a part that an erasure has shortened.
        if range.end > object.size {
            return Err(StorageError::Unavailable("this file is shorter than the requested range".to_owned()));
        }
        let mut nodes = self.sources(object.place.nodes());
        if let ObjectPlace::Nodes(listed) = &object.place {
            // The copies may have moved to where they belong after the caller read the record.
            let state = self.directory.read_local();
            let places = copies::places(&state, object.id).take(copies::wanted(&state, self.max_copies));
            nodes.extend(places.filter(|node| !listed.contains(node)));
        }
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
        let lease = self.transfers.reserve(memory_of_read(&object, range.end.saturating_sub(range.start)));
        let bucket = self.bucket.as_ref().map(|_| Source::Bucket);
        let sources: VecDeque<Source> = nodes.iter().copied().map(Source::Node).chain(bucket).collect();
        let (storage, content) = (self.clone(), stream::empty().boxed());
        let mut reading = Reading { storage, object, left: range, content, sources, _lease: lease };
        reading.content = reading.next_source(None).await?;
        Ok(stream::try_unfold(reading, Reading::next_part).boxed())
    }

    /// The nodes that have a copy, in order of preference: this one first, those that seem down last.
    pub(super) fn sources(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        let state = self.directory.read_local();
        let is_down = |node: NodeId| state.node(node).is_none_or(|node| node.status == NodeStatus::Down);
        let mut sources: Vec<NodeId> = nodes.iter().copied().filter(|node| !state.is_removed(*node)).collect();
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
    fn hedge_delay(&self) -> Duration {
        self.storage.read_timeout / HEDGE_DIVISOR
    }

    fn ask(&self, source: Source) -> Attempt {
        let (storage, object, range) = (self.storage.clone(), self.object.clone(), self.left.clone());
        let opened = async move {
            let is_empty = range.is_empty();
            let content = match source {
                Source::Node(node) => storage.open(node, object.id, Some((&object).into()), range).await,
                Source::Bucket => storage.open_in_bucket(&object, range).await,
            }?;
            if is_empty { Ok(content) } else { until_flowing(content).await }
        };
        opened.map(move |opened| (source, opened)).boxed()
    }

    /// Requests the remaining range from one source after another. `stalled` is the current one, which may still win.
    async fn next_source(&mut self, stalled: Option<Attempt>) -> Result<Content, StorageError> {
        let verification = Duration::from_secs(self.object.size / VERIFIED_BYTES_PER_SECOND);
        let deadline = Instant::now() + self.storage.read_timeout + verification;
        let mut attempts: FuturesUnordered<Attempt> = stalled.into_iter().collect();
        let (mut untried, mut faults) = (self.sources.clone(), Vec::new());
        loop {
            attempts.extend(untried.pop_front().map(|source| self.ask(source)));
            let until = if untried.is_empty() { deadline } else { Instant::now() + self.hedge_delay() };
            match timeout_at(until, attempts.next()).await {
                Ok(Some((source, Ok(content)))) => {
                    self.sources.retain(|other| *other != source);
                    self.sources.push_back(source);
                    return Ok(content);
                }
                Ok(Some((source, Err(fault)))) => {
                    tracing::debug!(?source, %fault, object = %self.object.id, "a copy can't be read");
                    faults.push((source, fault));
                }
                Err(_) if !untried.is_empty() => {}
                Ok(None) | Err(_) => return Err(self.explain(&faults)),
            }
        }
    }

    /// The error for users. A source without a fault was silent.
    fn explain(&self, faults: &[(Source, Fault)]) -> StorageError {
        let fault_of = |source| faults.iter().rfind(|(of, _)| *of == source).map(|(_, fault)| fault.clone());
        let (storage, id) = (&self.storage, self.object.id);
        match (&self.object.place, &storage.bucket) {
            (ObjectPlace::Nodes(nodes), _) => {
                let with_fault = |node| (node, fault_of(Source::Node(node)).unwrap_or_else(Fault::silent));
                explain_nodes(id, &storage.sources(nodes).into_iter().map(with_fault).collect::<Vec<_>>())
            }
            (ObjectPlace::Bucket, None) => {
                let reason = "this file is in a bucket, and this node has no `storage.bucket.name`";
                StorageError::Unavailable(reason.to_owned())
            }
            (ObjectPlace::Bucket, Some(bucket)) => {
                let fault = fault_of(Source::Bucket);
                match &fault {
                    Some(Fault::Missing | Fault::Damaged { .. }) => storage.findings.add_unreadable([id]),
                    Some(Fault::Full { .. } | Fault::Failed(_)) => {}
                    None => bucket.backend.count_error(),
                }
                explain_bucket(id, fault.unwrap_or_else(Fault::silent))
            }
        }
    }

    async fn next_part(mut self) -> io::Result<Option<(Bytes, Self)>> {
        while !self.left.is_empty() {
            let delay = self.hedge_delay();
            let stalled = match timeout(delay, self.content.next()).await {
                Ok(Some(Ok(part))) => {
                    self.left.start += part.len() as u64;
                    return Ok(Some((part, self)));
                }
                Ok(Some(Err(_)) | None) => None,
                Err(_) => {
                    let content = std::mem::replace(&mut self.content, stream::empty().boxed());
                    self.sources.back().map(|&source| until_flowing(content).map(move |next| (source, next)).boxed())
                }
            };
            self.content = self.next_source(stalled).await.map_err(io::Error::other)?;
        }
        Ok(None)
    }
}

/// Waits for the next bytes of `content`, without consuming them.
async fn until_flowing(mut content: Content) -> Result<Content, Fault> {
    let first = content.try_next().await.map_err(Fault::failed)?.ok_or_else(|| Fault::failed("it sends no content"))?;
    Ok(stream::iter([Ok(first)]).chain(content).boxed())
}

/// Logs why no node delivers an object, and returns the error for users.
fn explain_nodes(object: ObjectId, faults: &[(NodeId, Fault)]) -> StorageError {
    tracing::warn!(faults = listed(faults), %object, "no copy of a file can be read");
    let is_damaged = faults.iter().any(|(_, fault)| matches!(fault, Fault::Damaged { .. }));
    let may_return = faults.iter().any(|(_, fault)| matches!(fault, Fault::Failed(_)));
    let reason = match (may_return, is_damaged) {
        (true, _) => "no node that has this file responds",
        (false, true) => DAMAGED,
        (false, false) => LOST,
    };
    StorageError::Unavailable(reason.to_owned())
}

/// Logs why the bucket does not deliver an object, and returns the error for users.
fn explain_bucket(object: ObjectId, fault: Fault) -> StorageError {
    if fault == Fault::Missing {
        tracing::warn!(%object, "a file is missing from `storage.bucket`; restore it from a backup");
        return StorageError::Unavailable(LOST.to_owned());
    }
    if !matches!(fault, Fault::Damaged { .. }) {
        return tracing::warn_span!("read", %object).in_scope(|| unavailable(fault));
    }
    tracing::warn!(%object, "a file in `storage.bucket` is damaged; restore it from a backup");
    metrics::counter!(DAMAGED_METRIC).increment(1);
    StorageError::Unavailable(DAMAGED.to_owned())
}
