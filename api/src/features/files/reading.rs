//! Reads a file that can move meanwhile. People download a class's files just when those are packed, which deletes the
//! objects that they were in.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use axum::body::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::directory::Directory;
use plenary_directory::model::{File, FileContent, FileId, MeetingId, ObjectId};
use plenary_directory::state::Need;

use crate::app::App;
use crate::ports::storage::{Content, Storage, StorageError};

struct Download {
    source: Source,
    /// The range of the file that is still to be read.
    left: Range<u64>,
    open: Content,
}

struct Source {
    directory: Arc<dyn Directory>,
    storage: Arc<dyn Storage>,
    meeting: MeetingId,
    file: FileId,
    /// The object that is being read.
    object: ObjectId,
}

/// Reads a range of a file, and continues at the same byte if the file moves to another object.
pub(super) async fn read_file(
    app: &App,
    storage: &Arc<dyn Storage>,
    file: &File,
    content: FileContent,
    range: Range<u64>,
) -> Result<Content, StorageError> {
    let mut source = Source {
        directory: Arc::clone(&app.archives) as _,
        storage: Arc::clone(storage),
        meeting: file.meeting,
        file: file.info.id,
        object: content.object.id,
    };
    let open = source.open(content, range.clone()).await?;
    Ok(stream::try_unfold(Download { source, left: range, open }, Download::next_part).boxed())
}

impl Download {
    async fn next_part(mut self) -> io::Result<Option<(Bytes, Self)>> {
        loop {
            match self.open.try_next().await {
                Ok(None) => return Ok(None),
                Ok(Some(part)) => {
                    self.left.start += part.len() as u64;
                    return Ok(Some((part, self)));
                }
                Err(error) => {
                    let content = self.source.moved().await.ok_or(error)?;
                    self.open = self.source.open(content, self.left.clone()).await.map_err(io::Error::other)?;
                }
            }
        }
    }
}

impl Source {
    async fn open(&mut self, content: FileContent, range: Range<u64>) -> Result<Content, StorageError> {
        let range = content.in_object(range);
        self.object = content.object.id;
        self.storage.read(content.object, range).await
    }

    /// The new place of the file, if it has left the object that is being read.
    async fn moved(&self) -> Option<FileContent> {
        // Another node may have deleted the object before this node has learnt why.
        let state = self.directory.read_linearizable().await.unwrap_or_else(|_| self.directory.read_local());
        let state = self.directory.with_meeting(state, self.meeting, Need::File(self.file)).await.ok()?;
        state.file_content(state.file(self.meeting, self.file)?).filter(|content| content.object.id != self.object)
    }
}
