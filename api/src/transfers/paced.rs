//! Reads from the storage at the pace of a client, so that a slow client ties up nothing behind this node's HTTP server.
//!
//! An open read costs several times as much as a download, and keeps a file, a stream to another node or a connection to
//! the bucket. So open reads are a cache of limited size, in which fast clients displace idle ones. A download without an
//! open read fetches each piece separately.

use std::collections::BTreeMap;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::body::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use plenary_directory::model::{ObjectId, StoredObject};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout};

use super::{BLOCK_BYTES, LARGE_AFTER_BYTES, LARGE_PIECE_BYTES, Lease, PIECE_BYTES, Transfers, memory_of_read};
use crate::ports::storage::{Content, Storage, StorageError};

const PIECE: u64 = PIECE_BYTES as u64;

/// The fractions (1/n) of the budget for open reads, and for the pieces that are being fetched.
const OPEN_DIVISOR: u64 = 12;
const FETCH_DIVISOR: u64 = 20;

/// A client is idle if it asks for nothing for this long.
const IDLE: Duration = Duration::from_millis(250);

/// A client is fast once it has read this many bytes without being idle.
const FAST_BYTES: u64 = 256 << 10;

/// An unused read is not continued after this time, because buckets close idle connections.
const MAX_UNUSED: Duration = Duration::from_secs(15);

/// An open read ends at a multiple of `SPAN_BYTES`, after `GROWTH` times as much as its client has just read. This bounds
/// what is fetched in vain, and a large file still takes only a few requests.
const SPAN_BYTES: u64 = 1 << 20;
const GROWTH: u64 = 4;

/// How long the first piece may take, including its wait for a turn. It is longer than the storage's own timeout.
const START_TIMEOUT: Duration = Duration::from_secs(30);

/// The storage for responses to clients.
pub(crate) struct PacedStorage(Arc<Shared>);

struct Shared {
    storage: Arc<dyn Storage>,
    transfers: Transfers,
    unused: Mutex<Unused>,
    /// The memory of all open reads, whether they are in use or not.
    open_bytes: Arc<AtomicU64>,
    /// The turns for fetching a piece, and their number.
    fetches: Semaphore,
    fetch_limit: Mutex<usize>,
}

/// The open reads whose clients are busy with their last piece, by ticket, which is also by age.
#[derive(Default)]
struct Unused {
    reads: BTreeMap<u64, (Instant, OpenRead)>,
    last_ticket: u64,
}

struct OpenRead {
    content: Content,
    /// What is left of the last part of `content`.
    rest: Bytes,
    /// The offset in the object at which `content` ends.
    end: u64,
    _share: Share,
}

/// A part of [`Shared::open_bytes`].
struct Share(Arc<AtomicU64>, u64);

impl Drop for Share {
    fn drop(&mut self) {
        self.0.fetch_sub(self.1, Ordering::Relaxed);
    }
}

struct Download {
    shared: Arc<Shared>,
    object: StoredObject,
    left: Range<u64>,
    /// The ticket of its open read, which may have been closed since.
    ticket: Option<u64>,
    /// The bytes since the client was last idle.
    burst: u64,
    last_piece_at: Instant,
}

impl PacedStorage {
    pub(crate) fn new(storage: Arc<dyn Storage>, transfers: Transfers) -> Self {
        let (unused, open_bytes, fetches) = (Mutex::default(), Arc::default(), Semaphore::new(0));
        Self(Arc::new(Shared { storage, transfers, unused, open_bytes, fetches, fetch_limit: Mutex::new(0) }))
    }
}

impl Storage for PacedStorage {
    fn write(&self, content: Content, size: Option<u64>) -> BoxFuture<'_, Result<StoredObject, StorageError>> {
        self.0.storage.write(content, size)
    }

    fn keep(&self, object: ObjectId) -> Box<dyn Send + '_> {
        self.0.storage.keep(object)
    }

    fn read(&self, object: StoredObject, range: Range<u64>) -> BoxFuture<'_, Result<Content, StorageError>> {
        // The storage says whether such a range is an error.
        if range.is_empty() || range.end > object.size {
            return self.0.storage.read(object, range);
        }
        let shared = Arc::clone(&self.0);
        let mut download =
            Download { shared, object, left: range, ticket: None, burst: 0, last_piece_at: Instant::now() };
        async move {
            // Read the first piece now, so that the client can still get an error status.
            let late = |_| StorageError::Unavailable("the storage responds too slowly".to_owned());
            let first = timeout(START_TIMEOUT, download.next_piece()).await.map_err(late)??;
            let rest = stream::try_unfold(download, |mut download| async move {
                if download.left.is_empty() {
                    return Ok(None);
                }
                download.next_piece().await.map(|piece| Some((piece, download))).map_err(io::Error::other)
            });
            Ok(stream::iter([Ok(first)]).chain(rest).boxed())
        }
        .boxed()
    }
}

impl Shared {
    /// Makes room for an open read. Slow clients get only the first half of the room, and displace nobody.
    fn share(&self, bytes: u64, is_fast: bool) -> Option<Share> {
        let room = self.transfers.budget() / OPEN_DIVISOR;
        let (room, patience) = if is_fast { (room, IDLE) } else { (room / 2, MAX_UNUSED) };
        if bytes > room {
            return None;
        }
        let mut unused = self.unused.lock();
        while self.open_bytes.load(Ordering::Relaxed) + bytes > room {
            unused.reads.first_entry().filter(|oldest| oldest.get().0.elapsed() >= patience)?.remove();
        }
        self.open_bytes.fetch_add(bytes, Ordering::Relaxed);
        Some(Share(Arc::clone(&self.open_bytes), bytes))
    }

    fn keep(&self, read: OpenRead) -> u64 {
        let Unused { reads, last_ticket } = &mut *self.unused.lock();
        *last_ticket += 1;
        reads.insert(*last_ticket, (Instant::now(), read));
        *last_ticket
    }

    fn take(&self, ticket: u64) -> Option<OpenRead> {
        let (since, read) = self.unused.lock().reads.remove(&ticket)?;
        (since.elapsed() < MAX_UNUSED).then_some(read)
    }

    /// Reads a range whole. The turns keep a crowd from filling the memory with the blocks around its pieces.
    async fn fetch(&self, object: &StoredObject, range: Range<u64>) -> Result<Bytes, StorageError> {
        self.adapt_fetch_limit();
        let _turn = self.fetches.acquire().await.expect("the semaphore is never closed");
        let content = self.storage.read(object.clone(), range).await?;
        let parts: Vec<Bytes> = content.try_collect().await.map_err(unreadable)?;
        Ok(parts.concat().into())
    }

    fn adapt_fetch_limit(&self) {
        let wanted = (self.transfers.budget() / FETCH_DIVISOR / (BLOCK_BYTES + PIECE)).clamp(4, 1_000) as usize;
        let mut limit = self.fetch_limit.lock();
        if wanted >= *limit {
            self.fetches.add_permits(wanted - *limit);
            *limit = wanted;
        } else {
            *limit -= self.fetches.forget_permits(*limit - wanted);
        }
    }
}

impl Download {
    async fn next_piece(&mut self) -> Result<Bytes, StorageError> {
        if self.last_piece_at.elapsed() >= IDLE {
            self.burst = 0;
        }
        let start = self.left.start;
        let piece = match self.open_read().await? {
            Some(mut read) => {
                let large = (self.burst >= LARGE_AFTER_BYTES).then(|| self.shared.transfers.lease_for_large_piece());
                let piece = read.next_piece(large.flatten()).await.map_err(unreadable)?;
                self.ticket = (start + (piece.len() as u64) < read.end).then(|| self.shared.keep(read));
                piece
            }
            None => self.shared.fetch(&self.object, start..self.end_after(0, PIECE)).await?,
        };
        self.left.start += piece.len() as u64;
        self.burst += piece.len() as u64;
        self.last_piece_at = Instant::now();
        Ok(piece)
    }

    /// Continues the open read, or begins one if there is room.
    async fn open_read(&mut self) -> Result<Option<OpenRead>, StorageError> {
        if let Some(read) = self.ticket.take().and_then(|ticket| self.shared.take(ticket)) {
            return Ok(Some(read));
        }
        let (start, is_fast) = (self.left.start, self.burst >= FAST_BYTES);
        // A small budget has no room for a long read from a bucket, but may have for a short one.
        let found = [GROWTH * self.burst, 0].into_iter().find_map(|bytes| {
            let end = self.end_after(bytes, SPAN_BYTES);
            Some((end, self.shared.share(memory_of_read(&self.object, end - start), is_fast)?))
        });
        let Some((end, share)) = found else { return Ok(None) };
        let content = self.shared.storage.read(self.object.clone(), start..end).await?;
        Ok(Some(OpenRead { content, rest: Bytes::new(), end, _share: share }))
    }

    /// The end of a range with more than `bytes`. It is aligned, so that no block is verified for two ranges needlessly.
    fn end_after(&self, bytes: u64, alignment: u64) -> u64 {
        (self.left.start + bytes + 1).next_multiple_of(alignment).min(self.left.end)
    }
}

impl Drop for Download {
    fn drop(&mut self) {
        drop(self.ticket.and_then(|ticket| self.shared.take(ticket)));
    }
}

impl OpenRead {
    async fn next_piece(&mut self, large: Option<Lease>) -> io::Result<Bytes> {
        if self.rest.is_empty() {
            self.rest = self.content.try_next().await?.ok_or(io::ErrorKind::UnexpectedEof)?;
        }
        if let Some(lease) = large {
            return Ok(lease.for_bytes(self.rest.split_to(self.rest.len().min(LARGE_PIECE_BYTES))));
        }
        // A slice would keep its whole block in memory.
        Ok(Bytes::copy_from_slice(&self.rest.split_to(self.rest.len().min(PIECE_BYTES))))
    }
}

fn unreadable(error: io::Error) -> StorageError {
    StorageError::Unavailable(error.to_string())
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use plenary_directory::model::ObjectPlace;
    use uuid::Uuid;

    use super::*;

    const SIZE: usize = 30_000_000;

    /// One object, whose reads are counted.
    struct Source {
        content: Bytes,
        reads: AtomicU64,
        /// Each open read has a clone.
        open: Arc<()>,
    }

    impl Storage for Source {
        fn write(&self, _: Content, _: Option<u64>) -> BoxFuture<'_, Result<StoredObject, StorageError>> {
            unreachable!("downloads only read")
        }

        fn read(&self, _: StoredObject, range: Range<u64>) -> BoxFuture<'_, Result<Content, StorageError>> {
            self.reads.fetch_add(1, Ordering::Relaxed);
            let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).unwrap());
            let (content, open) = (self.content.clone(), Arc::clone(&self.open));
            let parts = stream::iter((start..end).step_by(200_000)).map(move |at| {
                let _open = &open;
                Ok(content.slice(at..end.min(at + 200_000)))
            });
            ready(Ok(parts.boxed())).boxed()
        }
    }

    /// The storage of a node with 1 GB.
    fn storage() -> (PacedStorage, Arc<Source>, StoredObject) {
        let content = (0..=250).collect::<Vec<u8>>().repeat(SIZE / 250).into();
        let (source, transfers) =
            (Arc::new(Source { content, reads: AtomicU64::new(0), open: Arc::new(()) }), Transfers::default());
        transfers.follow_memory(0, 1_000_000_000, u64::MAX);
        let id = ObjectId::from_uuid(Uuid::from_u128(1));
        let object = StoredObject { id, size: SIZE as u64, sha256: [0; 32], place: ObjectPlace::Nodes(Vec::new()) };
        (PacedStorage::new(Arc::clone(&source) as _, transfers), source, object)
    }

    async fn whole(content: Content) -> Vec<u8> {
        content.map_ok(|piece| piece.to_vec()).try_concat().await.unwrap()
    }

    #[tokio::test]
    async fn clients_that_wait_keep_few_reads_open_and_get_the_right_bytes_later() {
        let (storage, source, object) = storage();
        let mut waiting = Vec::new();
        for start in 0..200 {
            waiting.push(storage.read(object.clone(), start * 999..2_000_000).await.unwrap());
        }
        assert_eq!(Arc::strong_count(&source.open) - 1, 23);
        for start in [199, 100, 0] {
            assert!(whole(waiting.remove(start)).await == source.content[start * 999..2_000_000]);
        }
        drop(waiting);
        assert_eq!((Arc::strong_count(&source.open), storage.0.open_bytes.load(Ordering::Relaxed)), (1, 0));
    }

    #[tokio::test]
    async fn only_few_large_pieces_exist_at_a_time() {
        let (storage, _, object) = storage();
        let content = storage.read(object.clone(), 0..object.size).await.unwrap();
        let unwritten: Vec<Bytes> = content.try_collect().await.unwrap();
        let large = unwritten.iter().filter(|piece| piece.len() > PIECE_BYTES).count();
        assert!((1..=43).contains(&large), "{large} large pieces");
        drop(unwritten);
        assert_eq!(storage.0.transfers.0.lock().held, 0);
    }

    #[tokio::test]
    async fn a_fast_client_displaces_idle_ones_and_needs_few_reads() {
        let (storage, source, object) = storage();
        let mut paused = Vec::new();
        for _ in 0..100 {
            let mut content = storage.read(object.clone(), 0..object.size).await.unwrap();
            let mut read = 0;
            while read < 400_000 {
                read += content.next().await.unwrap().unwrap().len();
            }
            paused.push((read, content));
        }
        storage.0.unused.lock().reads.values_mut().for_each(|(since, _)| *since -= IDLE);
        let before = source.reads.load(Ordering::Relaxed);
        assert!(whole(storage.read(object.clone(), 0..object.size).await.unwrap()).await == source.content[..SIZE]);
        let reads = source.reads.load(Ordering::Relaxed) - before;
        assert!(reads < 50, "{reads} reads");
        let (read, displaced) = paused.remove(0);
        assert!(whole(displaced).await == source.content[read..SIZE]);
    }
}
