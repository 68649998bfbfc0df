//! A [`Directory`] for which archived meetings work like resident ones.
//!
//! Reads load the archive from the object storage and need no quorum. A command about an archived meeting restores the
//! meeting through the log first. The segments of a series are read and restored only if they hold what is needed.

mod cache;
mod packing;
mod splitting;
mod subject;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use plenary_directory::changes::Changes;
use plenary_directory::directory::{Directory, ProposeError, RaftStatus, ReadError, Written};
use plenary_directory::model::{Author, MeetingId, ParticipantId, StoredObject, Timestamp};
use plenary_directory::state::{ArchiveCommand, ArchiveObject, Command, Content, Need, Rejection, SegmentKind, State};
use tokio::sync::{Semaphore, watch};
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use self::cache::Cache;
use self::subject::{Found, Subject};
use crate::ports::storage::{Storage, StorageError, is_permanent};

/// How often to try again if a meeting is archived anew while it is being read or restored.
const ATTEMPTS: usize = 4;

/// The number of chunks of an archive that are proposed concurrently. Other commands wait behind at most that many.
const CHUNKS_IN_FLIGHT: usize = 8;

/// The error for an archive that can't be read.
const UNREADABLE: ProposeError = ProposeError::Rejected(Rejection::Archived);

/// How long a request waits for archives, including the wait behind other loads. It is longer than the storage needs
/// to give up on a silent node and ask the next one.
const DEADLINE: Duration = Duration::from_secs(12);

/// How long a live call waits for an archive that it can do without.
const SHORT_DEADLINE: Duration = Duration::from_secs(1);

/// Each of this many bytes adds a second to the [`DEADLINE`].
const BYTES_PER_SECOND: u64 = 500_000;

/// The number of segments of one series that are fetched concurrently.
const FETCHES_IN_FLIGHT: usize = 8;

/// The participant records of one person.
pub(crate) type Person = Arc<BTreeSet<ParticipantId>>;

/// What a task does if the archives that it asks for can't be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum IfUnreadable {
    Fail,
    /// It runs with the resident rows. Of a meeting that is archived as a whole, that is only the record.
    Continue,
    /// Like `Continue`, and it waits no longer than [`SHORT_DEADLINE`].
    ContinueSoon,
}

/// Why a meeting was not archived.
#[derive(Debug, thiserror::Error)]
pub enum SealError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Directory(#[from] ProposeError),
}

impl SealError {
    /// Whether the storage takes no writes, so that other meetings can't be archived either. A file that can't be read
    /// concerns only its own meeting.
    #[must_use]
    pub fn is_outage(&self) -> bool {
        match self {
            Self::Storage(StorageError::Full(cause) | StorageError::Unavailable(cause)) => !is_permanent(cause),
            Self::Storage(StorageError::Interrupted(_)) | Self::Directory(_) => false,
        }
    }
}

/// The directory, with the archives in the object storage.
pub struct Archives {
    directory: Arc<dyn Directory>,
    storage: Arc<dyn Storage>,
    cache: Cache,
    /// A permit for each pack that is being written.
    packs: Semaphore,
}

impl std::fmt::Debug for Archives {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Archives").finish_non_exhaustive()
    }
}

impl Archives {
    #[must_use]
    pub fn new(directory: Arc<dyn Directory>, storage: Arc<dyn Storage>) -> Self {
        Self { directory, storage, cache: Cache::default(), packs: Semaphore::new(packing::CONCURRENCY) }
    }

    /// Packs the files of a meeting, and archives what can be archived of it at `now`. Content that changes in the meantime
    /// stays resident.
    ///
    /// # Errors
    /// When a file can't be read, a pack or an archive can't be stored, or there is no quorum.
    pub async fn archive(&self, meeting: MeetingId, now: Timestamp) -> Result<(), SealError> {
        let state = self.directory.read_local();
        if state.meeting(meeting).is_some_and(|record| state.has_leftover_segments(record)) {
            self.restore(&state.archives_for(meeting, Need::Everything)).await?;
        }
        drop(state);
        // A file that can't be read does not keep the rest of a series in memory.
        let packed = self.close_gaps(meeting).await.and(self.pack_loose_files(meeting, now).await);
        let state = self.directory.read_local();
        let Some(record) = state.meeting(meeting) else { return packed };
        for kind in state.kinds_to_seal(record, now) {
            self.seal_segments(meeting, kind, now).await?;
        }
        packed?;
        if state.can_archive(record, now) { self.seal(meeting).await } else { Ok(()) }
    }

    async fn seal(&self, meeting: MeetingId) -> Result<(), SealError> {
        let state = self.directory.read_local();
        let Ok(Some(bytes)) = spawn_blocking(move || state.archive_bytes(meeting)).await else { return Ok(()) };
        let object = self.write(bytes).await?;
        self.directory.propose(Some(meeting), Command::Archive(ArchiveCommand::Seal { meeting, object })).await?;
        Ok(())
    }

    /// Seals the past content of a kind, in as many segments as it fills.
    async fn seal_segments(&self, meeting: MeetingId, kind: SegmentKind, now: Timestamp) -> Result<(), SealError> {
        let state = self.directory.read_local();
        if state.check_restore(meeting, Need::All(kind)).is_ok() {
            // If this fails, the new content gets a segment of its own.
            drop(self.restore(&state.segments_to_merge(meeting, kind)).await);
        }
        drop(state);
        loop {
            let state = self.directory.read_local();
            let Ok(Some(bytes)) = spawn_blocking(move || state.segment_bytes(meeting, kind)).await else {
                return Ok(());
            };
            let object = self.write(bytes).await?;
            let id = object.id;
            self.directory
                .propose(Some(meeting), Command::Archive(ArchiveCommand::SealSegment { meeting, kind, object }))
                .await?;
            let state = self.directory.read_local();
            let is_sealed = state.archives_with(meeting, &[kind]).iter().any(|one| one.object.id == id);
            if !is_sealed || !state.meeting(meeting).is_some_and(|one| state.kinds_to_seal(one, now).contains(&kind)) {
                return Ok(());
            }
        }
    }

    async fn write(&self, bytes: Vec<u8>) -> Result<Arc<StoredObject>, StorageError> {
        let size = Some(bytes.len() as u64);
        Ok(Arc::new(self.storage.write(stream::iter([Ok(Bytes::from(bytes))]).boxed(), size).await?))
    }

    /// Makes the content of archives resident again.
    ///
    /// # Errors
    /// [`Rejection::Archived`] if an archive can't be read, or the reason why a chunk was not committed.
    pub async fn restore(&self, archives: &[ArchiveObject]) -> Result<(), ProposeError> {
        for archive in archives {
            self.restore_one(archive, None).await?;
        }
        Ok(())
    }

    /// Takes the next step with an archive that misses an erasure or other deferred work. An oversized one is split, and a
    /// segment is restored only if it names the person. The caller then [archives](Self::archive) the meeting again.
    ///
    /// # Errors
    /// When the archive can't be read, a piece of it can't be stored, or there is no quorum.
    pub async fn catch_up(&self, archive: &ArchiveObject) -> Result<(), SealError> {
        let (is_oversized, lacks_people) = {
            let state = self.directory.read_local();
            (state.is_oversized(archive), state.lacks_people(archive))
        };
        if is_oversized && self.split(archive).await? {
            return Ok(());
        }
        if lacks_people {
            let command = ArchiveCommand::list_people(archive, &self.load_one(archive).await?);
            if let Some(command) = command {
                self.directory.propose(Some(archive.meeting), Command::Archive(command)).await?;
            }
        }
        if self.directory.read_local().is_outdated(archive) {
            self.restore_one(archive, None).await?;
        }
        Ok(())
    }

    /// Restores what a client's request needs, unless memory is too low for that.
    pub(crate) async fn restore_for(&self, meeting: MeetingId, need: Need) -> Result<(), ProposeError> {
        let archives = self.directory.read_local().archives_for(meeting, need);
        for (place, archive) in archives.iter().rev().enumerate() {
            // The need of one entry ends with the segment that has it, and most changes are to recent entries.
            if place > 0 && self.directory.read_local().archives_for(meeting, need).is_empty() {
                break;
            }
            // This future is large and rarely needed. Without the box, every write would copy it.
            Box::pin(self.restore_one(archive, (place == 0).then_some(need))).await?;
        }
        Ok(())
    }

    /// If the restore is `requested` by a client, memory is checked once it is its turn. An earlier check would let any
    /// number of concurrent requests pass.
    async fn restore_one(&self, archive: &ArchiveObject, requested: Option<Need>) -> Result<(), ProposeError> {
        let (meeting, size) = (archive.meeting, archive.object.size);
        let turn = async { (self.cache.turn(archive).await, self.cache.permit(size).await) };
        let _turn = timeout(deadline(size), turn).await.map_err(|_| UNREADABLE)?;
        if !self.directory.read_local().has_archive(meeting, archive.sealed) {
            return Ok(());
        }
        if let Some(need) = requested {
            self.directory.read_local().check_restore(meeting, need).map_err(ProposeError::Rejected)?;
        }
        let Ok(Some(bytes)) = timeout(deadline(size), self.fetch(archive)).await else {
            return self.newer_state(meeting, std::slice::from_ref(archive)).await.map(drop);
        };
        self.propose_chunks(archive, bytes).await?;
        metrics::counter!("plenary_history_restores_total").increment(1);
        Ok(())
    }

    async fn propose_chunks(&self, archive: &ArchiveObject, bytes: Vec<u8>) -> Result<(), ProposeError> {
        let (meeting, chunks): (_, Vec<_>) = (archive.meeting, ArchiveCommand::restore(archive, &bytes).collect());
        drop(bytes);
        let propose = |chunk| self.directory.propose(Some(meeting), Command::Archive(chunk)).map(|done| done.map(drop));
        stream::iter(chunks).map(Ok).try_for_each_concurrent(CHUNKS_IN_FLIGHT, propose).await
    }

    /// Runs work about one meeting. All states that it reads from this directory contain that meeting and the needed
    /// content, even if they are archived or become so in the meantime. Tasks that the work spawns are not covered.
    pub(crate) async fn about<T>(
        &self,
        meeting: MeetingId,
        need: Need,
        if_unreadable: IfUnreadable,
        work: impl Future<Output = T>,
    ) -> Result<T, ProposeError> {
        let state = self.directory.read_local();
        let kinds = state.kinds_for(meeting, need);
        let find = self.find(state, meeting, &kinds, None);
        let found = match if_unreadable {
            IfUnreadable::ContinueSoon => timeout(SHORT_DEADLINE, find).await.unwrap_or(Err(UNREADABLE)),
            IfUnreadable::Fail | IfUnreadable::Continue => find.await,
        };
        let subject = match found {
            Ok(found) => Subject::new(meeting, kinds, found),
            Err(error) if if_unreadable == IfUnreadable::Fail => return Err(error),
            Err(_) => Subject::without_archives(meeting, self.directory.read_local()),
        };
        Ok(subject.scope(work).await)
    }

    /// Like [`Directory::with_meeting`] for all content. A large series can lack what is [not the person's](Content::narrowed_to).
    pub(crate) async fn with_content_of(
        &self,
        state: &Arc<State>,
        meeting: MeetingId,
        person: &Person,
    ) -> Result<Arc<State>, ProposeError> {
        let state = Arc::clone(state.whole());
        // The participant records of a whole archive are not known yet.
        let only = state.archive(meeting).is_none().then_some(person);
        let kinds = state.kinds_for(meeting, Need::Everything);
        Ok(Box::pin(self.find(state, meeting, &kinds, only)).await?.view(meeting))
    }

    /// Drops the content that has not been read recently.
    pub fn expire_cache(&self) {
        self.cache.expire();
    }

    /// Returns `state` or a newer one, with the content that is archived in that state.
    async fn find(
        &self,
        mut state: Arc<State>,
        meeting: MeetingId,
        kinds: &[SegmentKind],
        only: Option<&Person>,
    ) -> Result<Found, ProposeError> {
        for _ in 0..ATTEMPTS {
            let archives = state.archives_with(meeting, kinds);
            if archives.is_empty() {
                return Ok(Found { state, content: None });
            }
            let outdated: Vec<ArchiveObject> = archives.iter().filter(|one| state.is_outdated(one)).cloned().collect();
            let size = archives.iter().map(|one| one.object.size).sum();
            let load = self.load_shared(&archives, size, only);
            state = if state.are_left_to_leader(&outdated) {
                // It is not known yet which pieces of a whole archive will be needed.
                if state.archive(meeting).is_some() {
                    break;
                }
                Box::pin(self.until_caught_up(meeting, kinds)).await?
            } else if !outdated.is_empty() {
                for archive in &outdated {
                    self.restore_one(archive, Some(Need::Everything)).await?;
                }
                self.directory.read_local()
            } else if let Ok(Some(content)) = timeout(deadline(size), load).await {
                return Ok(Found { state, content: Some(content) });
            } else {
                self.newer_state(meeting, &archives).await?
            };
        }
        Err(UNREADABLE)
    }

    /// Waits until the leader has brought an erasure to most segments of these kinds.
    async fn until_caught_up(&self, meeting: MeetingId, kinds: &[SegmentKind]) -> Result<Arc<State>, ProposeError> {
        let mut revisions = self.directory.revisions();
        let wait = async {
            loop {
                let state = self.directory.read_local();
                let mut outdated = state.archives_with(meeting, kinds);
                outdated.retain(|one| state.is_outdated(one));
                if !state.are_left_to_leader(&outdated) {
                    return Some(state);
                }
                drop(state);
                revisions.changed().await.ok()?;
            }
        };
        timeout(DEADLINE, wait).await.ok().flatten().ok_or(UNREADABLE)
    }

    /// The newest state, if one of these archives has gone or moved there. The object of an archive is deleted as soon as
    /// another node restores it, which this node may not have seen yet.
    async fn newer_state(&self, meeting: MeetingId, unreadable: &[ArchiveObject]) -> Result<Arc<State>, ProposeError> {
        let state = self.directory.read_linearizable().await.map_err(|_| UNREADABLE)?;
        let current = state.archives_for(meeting, Need::Everything);
        if unreadable.iter().any(|one| !current.contains(one)) {
            return Ok(state);
        }
        metrics::counter!("plenary_history_read_failures_total").increment(1);
        tracing::warn!(%meeting, "no copy of the archive of a meeting can be read");
        Err(UNREADABLE)
    }

    /// Loads an archive without the cache.
    async fn load_one(&self, archive: &ArchiveObject) -> Result<Content, ProposeError> {
        let load = self.load(std::slice::from_ref(archive), None);
        timeout(deadline(archive.object.size), load).await.ok().flatten().ok_or(UNREADABLE)
    }

    /// Loads archives of `size` bytes through the cache. If they exceed it, and `only` one person's content is needed, each
    /// is narrowed to that before the next is decoded.
    async fn load_shared(&self, archives: &[ArchiveObject], size: u64, only: Option<&Person>) -> Option<Arc<Content>> {
        if only.is_none() || size <= u64::from(cache::BYTES) {
            return self.cache.get_or_load(archives, size, Box::pin(self.load(archives, None))).await;
        }
        let _permit = self.cache.permit(size).await;
        Box::pin(self.load(archives, only)).await.map(Arc::new)
    }

    async fn load(&self, archives: &[ArchiveObject], only: Option<&Person>) -> Option<Content> {
        let fetches: Vec<_> = archives.iter().map(|one| self.fetch(one)).collect();
        let mut fetched = stream::iter(fetches).buffered(FETCHES_IN_FLIGHT);
        let mut all: Option<Content> = None;
        for archive in archives {
            let (bytes, object, only) = (fetched.next().await??, archive.object.clone(), only.cloned());
            let add = move || {
                let mut content = Content::decode(&object, &bytes)?;
                if let Some(person) = only {
                    content = content.narrowed_to(&person);
                }
                let Some(mut all) = all else { return Some(content) };
                all.append(&content);
                Some(all)
            };
            all = Some(spawn_blocking(add).await.ok()??);
        }
        all
    }

    async fn fetch(&self, archive: &ArchiveObject) -> Option<Vec<u8>> {
        let (meeting, object, mut bytes) = (archive.meeting, archive.object.id, Vec::new());
        let read = self.append_range(archive, 0..archive.object.size, &mut bytes).await;
        read.inspect_err(|error| tracing::debug!(%meeting, %object, %error, "could not read an archive")).ok()?;
        Some(bytes)
    }

    /// Adds a part of an archive's object to `bytes`.
    async fn append_range(
        &self,
        archive: &ArchiveObject,
        range: Range<u64>,
        bytes: &mut Vec<u8>,
    ) -> Result<(), StorageError> {
        let mut content = self.storage.read(archive.object.clone(), range).await?;
        while let Some(part) = content.try_next().await.map_err(StorageError::Interrupted)? {
            bytes.extend_from_slice(&part);
        }
        Ok(())
    }

    /// Like [`Subject::view`], but loads the archives that belong to this state, so that a consistent read is as new as
    /// it promises.
    async fn with_current_subject(&self, state: Arc<State>) -> Arc<State> {
        let Some((meeting, kinds)) = Subject::to_reload(&state) else { return Subject::view(state) };
        match Box::pin(self.find(Arc::clone(&state), meeting, &kinds, None)).await {
            Ok(found) => Subject::update(found),
            Err(_) => Subject::view(state),
        }
    }
}

fn deadline(bytes: u64) -> Duration {
    DEADLINE + Duration::from_secs(bytes / BYTES_PER_SECOND)
}

impl Directory for Archives {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        let Some(subject) = command.meeting() else { return self.directory.propose_for(author, meeting, command) };
        Box::pin(async move {
            for _ in 0..ATTEMPTS {
                self.restore_for(subject, command.need()).await?;
                match self.directory.propose_for(author.clone(), meeting, command.clone()).await {
                    // This node may not have applied the entry that sealed the meeting yet.
                    Err(ProposeError::Rejected(Rejection::Archived)) => drop(self.directory.read_linearizable().await),
                    result => {
                        // Remember the written content, in case the meeting is archived again before it is read.
                        drop(self.with_current_subject(self.directory.read_local()).await);
                        return result;
                    }
                }
            }
            Err(UNREADABLE)
        })
    }

    fn read_local(&self) -> Arc<State> {
        Subject::view(self.directory.read_local())
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        Box::pin(async move { Ok(self.with_current_subject(self.directory.read_at_least(revision).await?).await) })
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        Box::pin(async move { Ok(self.with_current_subject(self.directory.read_linearizable().await?).await) })
    }

    fn with_meeting(
        &self,
        state: Arc<State>,
        meeting: MeetingId,
        need: Need,
    ) -> BoxFuture<'_, Result<Arc<State>, ProposeError>> {
        Box::pin(async move {
            let state = state.whole();
            Ok(self.find(Arc::clone(state), meeting, &state.kinds_for(meeting, need), None).await?.view(meeting))
        })
    }

    fn changes(&self) -> &Changes {
        self.directory.changes()
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.directory.revisions()
    }

    fn status(&self) -> RaftStatus {
        self.directory.status()
    }
}
