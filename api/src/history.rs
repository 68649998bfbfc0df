//! A [`Directory`] for which archived meetings work like resident ones.
//!
//! Reads load the archive from the object storage and need no quorum. A command about an archived meeting restores the
//! meeting through the log first.

mod cache;

use std::sync::Arc;

use axum::body::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use plenary_directory::directory::{Directory, ProposeError, RaftStatus, ReadError, Written};
use plenary_directory::model::{Author, MeetingId, StoredObject};
use plenary_directory::state::{ArchiveCommand, Command, Content, Rejection, State};
use tokio::sync::watch;
use tokio::task::spawn_blocking;

use self::cache::Cache;
use crate::ports::storage::{Storage, StorageError};

/// How often to try again if a meeting is archived anew while it is being read or restored.
const ATTEMPTS: usize = 4;

/// The number of chunks of an archive that are proposed concurrently. Other commands wait behind at most that many.
const CHUNKS_IN_FLIGHT: usize = 8;

/// The error for an archive that can't be read.
const UNREADABLE: ProposeError = ProposeError::Rejected(Rejection::Archived);

tokio::task_local! {
    /// The meeting that the current task is about; see [`History::about`].
    static SUBJECT: (MeetingId, Mutex<Known>);
}

/// The newest content of a meeting that a task has seen.
enum Known {
    /// A state in which the meeting is resident, or doesn't exist.
    State(Arc<State>),
    Content(Arc<Content>),
}

/// Why a meeting was not archived.
#[derive(Debug, thiserror::Error)]
pub enum SealError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Directory(#[from] ProposeError),
}

/// The directory, with the archives in the object storage.
pub struct History {
    directory: Arc<dyn Directory>,
    storage: Arc<dyn Storage>,
    cache: Cache,
}

impl std::fmt::Debug for History {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("History").finish_non_exhaustive()
    }
}

impl History {
    #[must_use]
    pub fn new(directory: Arc<dyn Directory>, storage: Arc<dyn Storage>) -> Self {
        Self { directory, storage, cache: Cache::default() }
    }

    /// Moves a meeting into an archive. It stays resident if it changes in the meantime.
    ///
    /// # Errors
    /// When the archive can't be stored, or there is no quorum.
    pub async fn seal(&self, meeting: MeetingId) -> Result<(), SealError> {
        let state = self.directory.read_local();
        let Ok(Some(bytes)) = spawn_blocking(move || state.archive_bytes(meeting)).await else { return Ok(()) };
        let size = Some(bytes.len() as u64);
        let object = Arc::new(self.storage.write(stream::iter([Ok(Bytes::from(bytes))]).boxed(), size).await?);
        self.directory.propose(Some(meeting), Command::Archive(ArchiveCommand::Seal { meeting, object })).await?;
        Ok(())
    }

    /// Makes a meeting resident again, if it is archived.
    ///
    /// # Errors
    /// [`Rejection::Archived`] if the archive can't be read, or the reason why a chunk was not committed.
    pub async fn restore(&self, meeting: MeetingId) -> Result<(), ProposeError> {
        let Some(archive) = self.directory.read_local().archive(meeting).cloned() else { return Ok(()) };
        let _permit = self.cache.permit(&archive.object).await;
        let Some(bytes) = self.fetch(meeting, &archive.object).await else {
            return self.newer_state(meeting, &archive.object).await.map(drop);
        };
        let chunks: Vec<ArchiveCommand> = ArchiveCommand::restore(meeting, &archive, &bytes).collect();
        drop(bytes);
        let propose = |chunk| self.directory.propose(Some(meeting), Command::Archive(chunk)).map(|done| done.map(drop));
        stream::iter(chunks).map(Ok).try_for_each_concurrent(CHUNKS_IN_FLIGHT, propose).await?;
        metrics::counter!("plenary_history_restores_total").increment(1);
        Ok(())
    }

    /// Runs work about one meeting. All states that it reads from this directory contain that meeting, even if it is
    /// archived or becomes so in the meantime. Tasks that the work spawns are not covered.
    ///
    /// If the archive is unreadable and `needs_content` is false, the states contain only the meeting's record.
    pub(crate) async fn about<T>(
        &self,
        meeting: MeetingId,
        needs_content: bool,
        work: impl Future<Output = T>,
    ) -> Result<T, ProposeError> {
        let known = match self.find(self.directory.read_local(), meeting).await {
            Ok((state, content)) => content.map_or(Known::State(state), Known::Content),
            Err(error) if needs_content => return Err(error),
            Err(_) => Known::Content(Arc::new(self.directory.read_local().content_without_rows(meeting))),
        };
        Ok(SUBJECT.scope((meeting, Mutex::new(known)), work).await)
    }

    /// Drops the content that has not been read recently.
    pub fn expire_cache(&self) {
        self.cache.expire();
    }

    /// Returns `state` or a newer one, and the content of the meeting if it is archived in that state.
    async fn find(
        &self,
        mut state: Arc<State>,
        meeting: MeetingId,
    ) -> Result<(Arc<State>, Option<Arc<Content>>), ProposeError> {
        for _ in 0..ATTEMPTS {
            let Some(archive) = state.archive(meeting) else { return Ok((state, None)) };
            let object = archive.object.clone();
            state = if state.has_deferred_work(archive) {
                self.restore(meeting).await?;
                self.directory.read_local()
            } else if let Some(content) = self.cache.get_or_load(&object, self.load(meeting, &object)).await {
                return Ok((state, Some(content)));
            } else {
                self.newer_state(meeting, &object).await?
            };
        }
        Err(UNREADABLE)
    }

    /// The newest state, if the meeting no longer has this archive there. The object of an archive is deleted as soon as
    /// another node restores the meeting, which this node may not have seen yet.
    async fn newer_state(&self, meeting: MeetingId, unreadable: &StoredObject) -> Result<Arc<State>, ProposeError> {
        let state = self.directory.read_linearizable().await.map_err(|_| UNREADABLE)?;
        if state.archive(meeting).is_none_or(|archive| archive.object != *unreadable) {
            return Ok(state);
        }
        metrics::counter!("plenary_history_read_failures_total").increment(1);
        tracing::warn!(%meeting, object = %unreadable.id, "no copy of the archive of a meeting can be read");
        Err(UNREADABLE)
    }

    async fn load(&self, meeting: MeetingId, object: &StoredObject) -> Option<Content> {
        let (bytes, object) = (self.fetch(meeting, object).await?, object.clone());
        spawn_blocking(move || Content::decode(&object, &bytes)).await.ok()?
    }

    async fn fetch(&self, meeting: MeetingId, object: &StoredObject) -> Option<Vec<u8>> {
        let read = async {
            let content = self.storage.read(object.clone(), 0..object.size).await?;
            content.map_ok(Vec::from).try_concat().await.map_err(StorageError::Interrupted)
        };
        read.await.inspect_err(|error| tracing::debug!(%meeting, %error, "could not read an archive")).ok()
    }

    /// Adds the meeting of the current task to a state, using the newest content that the task has seen.
    fn with_subject(state: Arc<State>) -> Arc<State> {
        let view = SUBJECT.try_with(|(meeting, known)| {
            let mut known = known.lock();
            if state.archive(*meeting).is_none() {
                *known = Known::State(Arc::clone(&state));
                return None;
            }
            let content = match &*known {
                Known::State(earlier) => Arc::new(earlier.content_of(*meeting)),
                Known::Content(content) => Arc::clone(content),
            };
            *known = Known::Content(Arc::clone(&content));
            Some(state.with_content(&content))
        });
        view.ok().flatten().unwrap_or(state)
    }

    /// Like [`Self::with_subject`], but loads the archive that belongs to this state, so that a consistent read is as new
    /// as it promises.
    async fn with_current_subject(&self, state: Arc<State>) -> Arc<State> {
        let Ok(meeting) = SUBJECT.try_with(|(meeting, _)| *meeting) else { return state };
        let Ok((newer, content)) = self.find(Arc::clone(&state), meeting).await else {
            return Self::with_subject(state);
        };
        if let Some(content) = content {
            SUBJECT.with(|(_, known)| *known.lock() = Known::Content(content));
        }
        Self::with_subject(newer)
    }
}

/// Whether a command restores its meeting even if memory is low. Calls, joins and deletions must go on.
fn continues_under_pressure(command: &Command) -> bool {
    let joins =
        matches!(command, Command::JoinMeeting { .. } | Command::RejoinAsGuest { .. } | Command::StartWaiting { .. });
    joins || matches!(command, Command::StartMeeting { .. }) || command.properties().frees_space
}

impl Directory for History {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        let Some(subject) = command.meeting() else { return self.directory.propose_for(author, meeting, command) };
        Box::pin(async move {
            for _ in 0..ATTEMPTS {
                if !continues_under_pressure(&command) {
                    self.directory.read_local().check_restore(subject).map_err(ProposeError::Rejected)?;
                }
                self.restore(subject).await?;
                match self.directory.propose_for(author.clone(), meeting, command.clone()).await {
                    // This node may not have applied the entry that sealed the meeting yet.
                    Err(ProposeError::Rejected(Rejection::Archived)) => drop(self.directory.read_linearizable().await),
                    result => {
                        // Remember the written content, in case the meeting is archived again before it is read.
                        drop(self.read_local());
                        return result;
                    }
                }
            }
            Err(UNREADABLE)
        })
    }

    fn read_local(&self) -> Arc<State> {
        Self::with_subject(self.directory.read_local())
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        Box::pin(async move { Ok(self.with_current_subject(self.directory.read_at_least(revision).await?).await) })
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        Box::pin(async move { Ok(self.with_current_subject(self.directory.read_linearizable().await?).await) })
    }

    fn with_meeting(&self, state: Arc<State>, meeting: MeetingId) -> BoxFuture<'_, Result<Arc<State>, ProposeError>> {
        Box::pin(async move {
            let (state, content) = self.find(Arc::clone(state.whole()), meeting).await?;
            Ok(content.map(|content| state.with_content(&content)).unwrap_or(state))
        })
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.directory.revisions()
    }

    fn status(&self) -> RaftStatus {
        self.directory.status()
    }
}
