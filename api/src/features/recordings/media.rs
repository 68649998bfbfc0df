//! Reads and caches the indexes of recordings.

use std::collections::VecDeque;
use std::sync::Arc;

use axum::body::Bytes;
use futures_util::TryStreamExt;
use parking_lot::Mutex;
use plenary_directory::model::{FileId, Recording, RecordingStatus};
use plenary_directory::state::State;
use plenary_recording::RecordingIndex;

use crate::app::App;
use crate::ports::storage::{Storage, StorageError};

/// The maximum number of cached indexes. Caching helps because players read a track in many requests.
const MAX_CACHED: usize = 16;

/// A cache of recently used recording indexes.
#[derive(Debug, Default)]
pub(crate) struct IndexCache {
    /// The indexes, keyed by file id. The id changes with the content. The most recently used entry is last.
    entries: Mutex<VecDeque<(FileId, Arc<RecordingIndex>)>>,
}

impl IndexCache {
    /// Loads one of a recording's indexes. The result is empty until the recording is ready.
    async fn index(
        &self,
        storage: &dyn Storage,
        state: &State,
        recording: &Recording,
        index: Option<FileId>,
    ) -> Result<Arc<RecordingIndex>, StorageError> {
        // Serve only ready recordings: while a participant is being erased, the old index still exists.
        let is_ready = recording.status == RecordingStatus::Ready;
        let Some(file) = index.filter(|_| is_ready) else { return Ok(Arc::default()) };
        if let Some(index) = self.get(file) {
            return Ok(index);
        }
        let object = state.object(recording.meeting, file).cloned().ok_or_else(deleted)?;
        let size = object.size;
        let parts = storage.read(object, 0..size).await?;
        let parts: Vec<Bytes> = parts.try_collect().await.map_err(StorageError::Interrupted)?;
        let bytes = parts.concat();
        let index = RecordingIndex::decode(&bytes)
            .map_err(|fault| StorageError::Unavailable(format!("the index of the recording can't be read: {fault}")))?;
        let index = Arc::new(index);
        let mut entries = self.entries.lock();
        entries.push_back((file, Arc::clone(&index)));
        if entries.len() > MAX_CACHED {
            entries.pop_front();
        }
        Ok(index)
    }

    fn get(&self, file: FileId) -> Option<Arc<RecordingIndex>> {
        let mut entries = self.entries.lock();
        let position = entries.iter().position(|(key, _)| *key == file)?;
        let found = entries.remove(position)?;
        let index = Arc::clone(&found.1);
        entries.push_back(found);
        Some(index)
    }
}

/// The index of a recording's tracks.
pub(crate) async fn index_of(
    app: &App,
    state: &State,
    recording: &Recording,
) -> Result<Arc<RecordingIndex>, StorageError> {
    app.feature::<IndexCache>().index(&*app.services.storage, state, recording, recording.index).await
}

/// The index used to build the composite video. It omits parts that were missing at the time and recovered later.
pub(crate) async fn composed_index_of(
    app: &App,
    state: &State,
    recording: &Recording,
) -> Result<Arc<RecordingIndex>, StorageError> {
    let index = recording.former.map(|former| former.index).or(recording.index);
    app.feature::<IndexCache>().index(&*app.services.storage, state, recording, index).await
}

pub(super) fn deleted() -> StorageError {
    StorageError::Unavailable("a part of the recording was deleted".to_owned())
}
