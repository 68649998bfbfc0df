//! Reads the tracks of recordings from storage.
//!
//! A track is not stored as a file. Its header is generated on request, and its media consists of byte ranges of the
//! parts that the recorder stored. When the parts are joined during a download, the download continues from the joined
//! object.

use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::sync::Arc;

use axum::body::Bytes;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, RecordedPart, Recording, RecordingId, StoredObject};
use plenary_directory::state::{Need, State};
use plenary_recording::{Piece, Track, TrackFile};

use super::media::deleted;
use crate::app::App;
use crate::ports::storage::{Content, Storage, StorageError};

/// How many pieces [`StoredParts::read_each`] reads at the same time.
const MAX_CONCURRENT_READS: usize = 8;

/// Reads pieces of a recording's parts into memory.
#[derive(Clone, Copy)]
pub struct StoredParts<'a> {
    pub storage: &'a Arc<dyn Storage>,
    pub directory: &'a Arc<dyn Directory>,
    pub state: &'a State,
    pub recording: &'a Recording,
}

impl StoredParts<'_> {
    /// # Errors
    /// If the storage fails, or the recording was deleted in the meantime.
    pub async fn read(self, piece: Piece) -> Result<Vec<u8>, StorageError> {
        let content = read_file(self.storage, self.directory, self.state, self.recording, &piece.into(), 0..u64::MAX)?;
        Ok(content.try_collect::<Vec<Bytes>>().await.map_err(StorageError::Interrupted)?.concat())
    }

    /// The content of each piece, in their order.
    pub(super) fn read_each(self, pieces: Vec<Piece>) -> impl Stream<Item = Result<Vec<u8>, StorageError>> {
        stream::iter(pieces).map(move |piece| self.read(piece)).buffered(MAX_CONCURRENT_READS)
    }
}

/// The source of one piece of a track's file.
enum Source {
    Bytes(Bytes),
    Part(PartRange),
}

/// A byte range of a part, and the object that contains the part.
struct PartRange {
    number: u32,
    part: RecordedPart,
    object: StoredObject,
    /// The bytes of the part that are still to be read.
    left: Range<u64>,
}

/// A read of a range of a track's file.
struct Download {
    storage: Arc<dyn Storage>,
    directory: Arc<dyn Directory>,
    meeting: MeetingId,
    recording: RecordingId,
    /// The pieces that are still to be read.
    sources: VecDeque<Source>,
    /// The content of the first source, once it has been requested.
    open: Option<Content>,
}

/// Reads a byte range of a track's file, or of an excerpt ([`Track::during`]).
///
/// # Errors
/// If the recording was deleted in the meantime.
pub fn read_track(
    storage: &Arc<dyn Storage>,
    directory: &Arc<dyn Directory>,
    state: &State,
    recording: &Recording,
    track: &Track,
    range: Range<u64>,
) -> Result<Content, StorageError> {
    read_file(storage, directory, state, recording, &track.file(), range)
}

/// Reads a byte range of the file of a track or a whiteboard.
///
/// # Errors
/// If the recording was deleted in the meantime.
pub fn read_file(
    storage: &Arc<dyn Storage>,
    directory: &Arc<dyn Directory>,
    state: &State,
    recording: &Recording,
    file: &TrackFile,
    range: Range<u64>,
) -> Result<Content, StorageError> {
    let source = |piece| match piece {
        Piece::Bytes(bytes) => Some(Source::Bytes(bytes.into())),
        Piece::Part { number, range } => PartRange::find(state, recording, number, range).map(Source::Part),
    };
    let download = Download {
        storage: Arc::clone(storage),
        directory: Arc::clone(directory),
        meeting: recording.meeting,
        recording: recording.id,
        sources: file.read(range).into_iter().map(source).collect::<Option<_>>().ok_or_else(deleted)?,
        open: None,
    };
    let chunks = stream::try_unfold(download, |mut download| async move {
        Ok(download.next_chunk().await?.map(|chunk| (chunk, download)))
    });
    Ok(chunks.boxed())
}

/// Ends a response once `is_current` no longer holds for its recording. A player keeps one open for as long as it plays.
pub(super) fn while_current(
    app: &App,
    (meeting, id): (MeetingId, RecordingId),
    content: Content,
    is_current: impl Fn(&Recording) -> bool + Send + 'static,
) -> Content {
    let app = app.clone();
    let check = move |chunk: io::Result<Bytes>| {
        let is_current = app.directory().read_local().recording(meeting, id).is_some_and(&is_current);
        if is_current { chunk } else { Err(io::Error::other("the recording has changed")) }
    };
    content.map(check).boxed()
}

/// The most memory that [`read_file`] needs for its list of sources.
pub(super) const fn memory_of_download(file: &TrackFile) -> u64 {
    (2 * file.piece_count() * size_of::<Source>()) as u64
}

impl PartRange {
    fn find(state: &State, recording: &Recording, number: u32, left: Range<u64>) -> Option<Self> {
        let part = *state.part(recording, number)?;
        Some(Self { number, part, object: state.object(recording.meeting, part.file)?.clone(), left })
    }
}

impl Download {
    async fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        loop {
            match self.try_next_chunk().await {
                Err(_) if self.follow_parts().await => {}
                read => return read,
            }
        }
    }

    async fn try_next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        loop {
            let source = match self.sources.front_mut() {
                None => return Ok(None),
                Some(Source::Bytes(bytes)) => {
                    let bytes = std::mem::take(bytes);
                    self.sources.pop_front();
                    return Ok(Some(bytes));
                }
                Some(Source::Part(source)) => source,
            };
            let mut content = match self.open.take() {
                Some(content) => content,
                // Don't ask for an object that is known to be deleted, because the storage would log a warning.
                None if self.directory.read_local().object(self.meeting, source.part.file).is_none() => {
                    return Err(io::Error::other(deleted()));
                }
                None => {
                    let range = source.part.in_object(source.left.clone());
                    self.storage.read(source.object.clone(), range).await.map_err(io::Error::other)?
                }
            };
            if let Some(chunk) = content.next().await.transpose()? {
                source.left.start += chunk.len() as u64;
                self.open = Some(content);
                return Ok(Some(chunk));
            }
            self.sources.pop_front();
        }
    }

    /// Looks up the remaining parts in the latest state. Returns whether the next one has moved to another object.
    async fn follow_parts(&mut self) -> bool {
        // Another node may have deleted the object before this node has learnt why.
        let state = self.directory.read_linearizable().await.unwrap_or_else(|_| self.directory.read_local());
        // The meeting is archived soon after its parts are joined.
        let Ok(state) = self.directory.with_meeting(state, self.meeting, Need::Nothing).await else { return false };
        let Some(recording) = state.recording(self.meeting, self.recording) else { return false };
        let mut has_moved = None;
        for source in &mut self.sources {
            let Source::Part(old) = source else { continue };
            // An erasure makes a part smaller, and the ranges of the old index don't fit it.
            let new = PartRange::find(&state, recording, old.number, old.left.clone());
            let Some(new) = new.filter(|new| new.part.size == old.part.size) else { return false };
            has_moved.get_or_insert(new.part.file != old.part.file);
            *old = new;
        }
        has_moved == Some(true)
    }
}
