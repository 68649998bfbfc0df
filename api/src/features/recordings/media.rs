//! Reads and caches the indexes of recordings.
//!
//! The stored object begins with the outlines of the recording's whiteboards, as JSON. Older releases skip them, and
//! don't write them.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;

use axum::body::Bytes;
use futures_util::TryStreamExt;
use plenary_directory::model::{FileId, Recording, RecordingStatus, WhiteboardId};
use plenary_directory::state::State;
use plenary_recording::RecordingIndex;

use super::track::StoredParts;
use crate::app::App;
use crate::cache::Cache;
use crate::features::whiteboards::timeline::{Outline, Outliner};
use crate::ports::storage::StorageError;

/// How much more memory an index takes than its stored form.
const DECODED_FACTOR: usize = 3;

pub(super) type Outlines = BTreeMap<WhiteboardId, Outline>;

/// The content of an index's object.
#[derive(Debug, Clone, Default)]
pub(super) struct StoredIndex {
    pub(super) index: Arc<RecordingIndex>,
    pub(super) outlines: Option<Arc<Outlines>>,
    /// The memory that both take, in bytes.
    pub(super) size: usize,
}

/// Recently used indexes, since players read a track in many requests. A file's id changes with its content.
#[derive(Debug, Default)]
pub(crate) struct IndexCache(Cache<FileId, StoredIndex, 24_000_000>);

/// Loads one of a recording's indexes. The result is empty until the recording is ready.
pub(super) async fn stored_index(
    app: &App,
    state: &State,
    recording: &Recording,
    index: Option<FileId>,
) -> Result<StoredIndex, StorageError> {
    // Serve only ready recordings: while a participant is being erased, the old index still exists.
    let is_ready = recording.status == RecordingStatus::Ready;
    let Some(file) = index.filter(|_| is_ready) else { return Ok(StoredIndex::default()) };
    let load = async {
        let object = state.object(recording.meeting, file).cloned().ok_or_else(deleted)?;
        let size = object.size;
        let parts = app.services.storage.read(object, 0..size).await?;
        let parts: Vec<Bytes> = parts.try_collect().await.map_err(StorageError::Interrupted)?;
        let bytes = parts.concat();
        let index = RecordingIndex::decode(&bytes)
            .map_err(|fault| StorageError::Unavailable(format!("the index of the recording can't be read: {fault}")))?;
        let outlines = serde_json::from_slice(RecordingIndex::preamble(&bytes)).ok().map(Arc::new);
        let size = bytes.len() * DECODED_FACTOR;
        Ok((StoredIndex { index: Arc::new(index), outlines, size }, size))
    };
    app.feature::<IndexCache>().0.get(file, load).await
}

/// The object to store for an index. If a timeline can't be read now, its first viewer causes that.
pub async fn encode_index(parts: StoredParts<'_>, index: &RecordingIndex) -> Vec<u8> {
    let outlines = read_outlines(parts, index).await.ok();
    [outlines.and_then(|all| serde_json::to_vec(&all).ok()).unwrap_or_default(), index.encode()].concat()
}

pub(super) async fn read_outlines(parts: StoredParts<'_>, index: &RecordingIndex) -> Result<Outlines, StorageError> {
    let mut outlines = Outlines::new();
    for whiteboard in index.whiteboards() {
        let (mut outliner, mut pieces) =
            (Outliner::default(), pin!(parts.read_each(whiteboard.file().read(0..u64::MAX))));
        while let Some(lines) = pieces.try_next().await? {
            outliner.push(&lines);
        }
        outlines.insert(whiteboard.id, outliner.outline);
    }
    Ok(outlines)
}

/// The index of a recording's tracks.
pub(crate) async fn index_of(
    app: &App,
    state: &State,
    recording: &Recording,
) -> Result<Arc<RecordingIndex>, StorageError> {
    Ok(stored_index(app, state, recording, recording.index).await?.index)
}

/// The index used to build the composite video. It omits parts that were missing at the time and recovered later.
pub(crate) async fn composed_index_of(
    app: &App,
    state: &State,
    recording: &Recording,
) -> Result<Arc<RecordingIndex>, StorageError> {
    let index = recording.former.map(|former| former.index).or(recording.index);
    Ok(stored_index(app, state, recording, index).await?.index)
}

pub(super) fn deleted() -> StorageError {
    StorageError::Unavailable("a part of the recording was deleted".to_owned())
}
