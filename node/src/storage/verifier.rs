//! Reads from one backend, and verifies each block before it returns any byte of that block.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt, TryStreamExt};
use parking_lot::Mutex;
use plenary_api::ports::storage::Content;
use plenary_directory::model::{NodeId, ObjectId};
use rustix::io::Errno;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::backend::{Backend, Fault};
use super::checksums::{self, BLOCK, ChecksumBuilder, Checksums};
use super::summary::{Expected, Summary};
use super::throttle::Throttle;

/// How long a copy without checksums is known to be damaged. Each request would otherwise read the whole copy again.
const DAMAGE_REMEMBERED: Duration = Duration::from_mins(1);

/// The number of objects in a bucket whose checksums are cached. Those of a 4 GiB recording take 64 KiB.
const MAX_CACHED: usize = 64;

/// How many reads from a disk can begin simultaneously. Each takes a thread and a block, however little it returns.
const MAX_BEGINNING: usize = 32;

/// Verified content. It ends with [`Fault::Damaged`] at the first damaged block.
pub(super) type Verified = BoxStream<'static, Result<Bytes, Fault>>;

/// The checksums of an intact copy; `None` if the object is too small to have any.
type Verdict = Result<Option<Checksums>, Fault>;

/// A backend whose reads are verified.
#[derive(Debug, Clone)]
pub(super) struct Verifier {
    pub(super) backend: Backend,
    /// The node that [`Fault::Damaged`] names.
    node: NodeId,
    running: Arc<Mutex<Verifications>>,
    /// The checksums last read from a bucket, oldest first. A player requests many ranges of the same object, and each
    /// would otherwise cost a second request. For a disk, the operating system has a cache.
    cache: Arc<Mutex<VecDeque<(ObjectId, Checksums)>>>,
    beginning: Arc<Semaphore>,
}

/// The copies that are being read whole because they have no checksums yet.
#[derive(Debug, Default)]
struct Verifications {
    verdicts: BTreeMap<ObjectId, watch::Receiver<Option<Verdict>>>,
    tasks: JoinSet<()>,
}

impl Verifier {
    pub(super) fn new(backend: Backend, node: NodeId) -> Self {
        // A bucket that is slow for one read must not delay the others.
        let beginning = Semaphore::new(if backend.folder().is_some() { MAX_BEGINNING } else { Semaphore::MAX_PERMITS });
        Self { backend, node, running: Arc::default(), cache: Arc::default(), beginning: Arc::new(beginning) }
    }

    /// Reads a range. The first block is verified before this returns, so that a client can still get an error status.
    pub(super) async fn read(&self, id: ObjectId, expected: Expected, range: Range<u64>) -> Result<Verified, Fault> {
        if range.is_empty() {
            return self.backend.read(id, range).await.map(|_| stream::empty().boxed());
        }
        let checksums = self.checksums(id, expected).await?;
        let _turn = self.beginning.acquire().await.expect("the semaphore is never closed");
        let block = BLOCK as u64;
        let left = range.start / block * block..range.end.next_multiple_of(block).min(expected.size);
        let source = self.backend.read(id, left.clone()).await?;
        let mut blocks = Blocks { source, buffer: BytesMut::new(), left, range, expected, checksums, node: self.node };
        let first = blocks.next().await?;
        let rest =
            stream::try_unfold(
                blocks,
                |mut blocks| async move { Ok(blocks.next().await?.map(|block| (block, blocks))) },
            );
        Ok(stream::iter(first.map(Ok)).chain(rest).boxed())
    }

    /// Compares the whole copy with its hash. If it is intact, this also replaces absent or damaged checksums.
    pub(super) async fn verify(&self, id: ObjectId, expected: Expected, throttle: Option<&Throttle>) -> Verdict {
        verify(&self.backend, self.node, id, expected, throttle).await
    }

    async fn checksums(&self, id: ObjectId, expected: Expected) -> Verdict {
        if !checksums::are_needed(expected.size) {
            return Ok(None);
        }
        if let Some((_, cached)) = self.cache.lock().iter().find(|(cached, _)| *cached == id) {
            return Ok(Some(cached.clone()));
        }
        if let Some(stored) = self.backend.read_checksums(id, expected.size).await? {
            if self.backend.folder().is_none() {
                let mut cache = self.cache.lock();
                if cache.len() == MAX_CACHED {
                    cache.pop_front();
                }
                cache.push_back((id, stored.clone()));
            }
            return Ok(Some(stored));
        }
        let mut verdict = self.verify_once(id, expected);
        let verdict = verdict.wait_for(Option::is_some).await.map_err(Fault::failed)?;
        verdict.clone().expect("it was awaited")
    }

    /// Starts a verification, or joins the one that is running. It continues when its readers give up, since a large
    /// object can take longer than a client waits.
    fn verify_once(&self, id: ObjectId, expected: Expected) -> watch::Receiver<Option<Verdict>> {
        let Verifications { verdicts, tasks } = &mut *self.running.lock();
        while tasks.try_join_next().is_some() {}
        // A task drops its sender when it ends.
        verdicts.retain(|_, verdict| verdict.has_changed().is_ok());
        let start = || {
            let ((sender, receiver), backend, node) = (watch::channel(None), self.backend.clone(), self.node);
            tasks.spawn(async move {
                let verdict = verify(&backend, node, id, expected, None).await;
                let is_damaged = matches!(verdict, Err(Fault::Damaged { .. }));
                sender.send_replace(Some(verdict));
                if is_damaged {
                    sleep(DAMAGE_REMEMBERED).await;
                }
            });
            receiver
        };
        verdicts.entry(id).or_insert_with(start).clone()
    }
}

async fn verify(
    backend: &Backend,
    node: NodeId,
    id: ObjectId,
    expected: Expected,
    throttle: Option<&Throttle>,
) -> Verdict {
    let mut content = backend.read(id, 0..expected.size).await?;
    let (mut summary, mut builder) = (Summary::default(), ChecksumBuilder::default());
    while let Some(part) = content.try_next().await.map_err(|error| read_fault(&error, node))? {
        if let Some(throttle) = throttle {
            throttle.wait(part.len()).await;
        }
        summary.add(&part);
        builder.add(&part);
    }
    if !summary.matches(expected) {
        return Err(Fault::Damaged { node });
    }
    let Some(computed) = builder.finish(id) else { return Ok(None) };
    if backend.read_checksums(id, expected.size).await.ok().flatten().as_ref() != Some(&computed) {
        backend.write_checksums(id, &computed).await;
    }
    Ok(Some(computed))
}

/// Classifies a read error. A disk reports an unreadable sector as `EIO`, and a new copy repairs that.
fn read_fault(error: &io::Error, node: NodeId) -> Fault {
    if Errno::from_io_error(error) == Some(Errno::IO) { Fault::Damaged { node } } else { Fault::caused_by(error) }
}

/// A read of the blocks that overlap a range.
struct Blocks {
    source: Content,
    buffer: BytesMut,
    /// The blocks that are still to be read.
    left: Range<u64>,
    /// The bytes to return.
    range: Range<u64>,
    expected: Expected,
    /// `None` if the object is a single block.
    checksums: Option<Checksums>,
    node: NodeId,
}

impl Blocks {
    /// Returns the part of the next block that is within the range.
    async fn next(&mut self) -> Result<Option<Bytes>, Fault> {
        if self.left.is_empty() {
            return Ok(None);
        }
        let (offset, node) = (self.left.start, self.node);
        let within_block = |at: u64| usize::try_from(at.saturating_sub(offset)).map_or(BLOCK, |at| at.min(BLOCK));
        let length = within_block(self.left.end);
        let block = self.read(length).await?;
        if !self.is_intact(offset, &block) {
            return Err(Fault::Damaged { node });
        }
        self.left.start += length as u64;
        let wanted = within_block(self.range.start).min(length)..within_block(self.range.end).min(length);
        Ok(Some(block.slice(wanted)))
    }

    async fn read(&mut self, length: usize) -> Result<Bytes, Fault> {
        let node = self.node;
        while self.buffer.len() < length {
            let part = self.source.try_next().await.map_err(|error| read_fault(&error, node))?;
            // A source that ends early without an error is truncated.
            let part = part.ok_or(Fault::Damaged { node })?;
            if self.buffer.is_empty() && part.len() == length {
                return Ok(part);
            }
            self.buffer.extend_from_slice(&part);
        }
        Ok(self.buffer.split_to(length).freeze())
    }

    fn is_intact(&self, offset: u64, block: &Bytes) -> bool {
        if let Some(checksums) = &self.checksums {
            return checksums.matches(offset, block);
        }
        let mut summary = Summary::default();
        summary.add(block);
        summary.matches(self.expected)
    }
}
