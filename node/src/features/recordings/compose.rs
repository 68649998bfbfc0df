//! Creates the composite: a single video of a finished recording, with the active speaker, shared screens,
//! whiteboards, names and mixed audio.
//!
//! ```text
//! tracks ─► mix a minute (sound) ──► encode ──► a file ──────────────┐
//! tracks ─► draw a scene (scenes, picture) ────────► H.264 ─► write the MP4 ─► storage
//! timeline ─► pictures (whiteboard) ─┘
//! ```
//!
//! The system's ffmpeg runs each step at the lowest priority. It reads the tracks from pipes, so none is copied to
//! disk, and its filter graphs don't grow with the length of the recording. Pauses and gaps are cut, and a caption
//! marks each gap.

mod composer;
mod picture;
mod scenes;
mod sound;
#[cfg(test)]
mod tests;
pub(crate) mod trial;
mod whiteboard;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use plenary_api::ports::storage::StorageError;
use plenary_directory::model::{Composition, FileId, NodeId, Recording, StoredObject};
use plenary_directory::state::{RecordingCommand, Rejection};
use plenary_recording::RecordingIndex;
use tokio::time::sleep;
use tokio_util::io::ReaderStream;
use uuid::Uuid;

use self::composer::Composer;
use super::{Recorder, Task};
use crate::ffmpeg::{Ffmpeg, FfmpegError, ScratchFolder};
use crate::ticks;

/// How often a node looks for a recording to compose, and checks that the current one is still wanted.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The number of attempts when parts can't be read or the result can't be stored. The nodes involved may still be
/// starting.
const ATTEMPTS: u32 = 10;

/// The time between two attempts.
const RETRY: Duration = Duration::from_secs(30);

/// Why the composite could not be created. Hosts see this text.
#[derive(Debug, thiserror::Error)]
enum ComposeError {
    #[error(
        "ffmpeg is missing on node {0}: install it on every node, for example with `apt-get install ffmpeg`, and try again"
    )]
    NoFfmpeg(NodeId),
    #[error(transparent)]
    Ffmpeg(#[from] FfmpegError),
    #[error("the disk of node {0} is nearly full: tell the operator, and try again")]
    Full(NodeId),
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error("the video can't be written: {0}")]
    File(#[from] io::Error),
    #[error(transparent)]
    Rejected(#[from] Rejection),
}

impl ComposeError {
    /// Whether another attempt may succeed.
    const fn is_temporary(&self) -> bool {
        matches!(self, Self::Ffmpeg(error) if error.is_temporary())
            || matches!(self, Self::Storage(StorageError::Unavailable(_) | StorageError::Interrupted(_)))
    }

    /// Explains an error from writing to ffmpeg. If it has stopped reading, its log has the cause.
    async fn explained_by(self, ffmpeg: Ffmpeg) -> Self {
        let is_closed = matches!(&self, Self::File(error) if error.kind() == io::ErrorKind::BrokenPipe);
        if is_closed { ffmpeg.finish().await.err().map_or(self, Self::from) } else { self }
    }
}

impl Recorder {
    /// Creates the composites that are assigned to this node, one at a time.
    pub(super) async fn compose_recordings(&self) {
        // Deletes the files left by a killed process.
        drop(ScratchFolder(self.settings.folder.clone()));
        loop {
            let state = self.directory.read_local();
            let is_mine = |one: &&Recording| one.recorder.is_some_and(|recorder| recorder.node == self.node);
            match state.recordings_to_compose().find(is_mine).and_then(Task::of) {
                Some(task) => {
                    tokio::select! {
                        () = self.compose(task) => {}
                        () = self.until_unwanted(task) => {}
                    }
                }
                None => ticks::next(POLL_INTERVAL).await,
            }
        }
    }

    /// Waits until the composite is reassigned or no longer needed.
    async fn until_unwanted(&self, task: Task) {
        while task.find(&self.directory.read_local()).is_some_and(Recording::needs_composition) {
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn compose(&self, task: Task) {
        for attempt in 1.. {
            let error = match self.try_compose(task).await {
                Ok(()) => return,
                Err(error) => error,
            };
            tracing::warn!(%error, attempt, recording = %task.recording, "could not create the composite video of a recording");
            if !error.is_temporary() || attempt >= ATTEMPTS {
                // Ignore a rejection, which means that the task is no longer assigned to this node.
                let _ = self.set_composition(task, Composition::Failed(error.to_string()), None).await;
                return;
            }
            sleep(RETRY).await;
        }
    }

    async fn try_compose(&self, task: Task) -> Result<(), ComposeError> {
        let state = self.directory.read_local();
        let deleted = || StorageError::Unavailable("the recording was deleted".to_owned());
        let recording = task.find(&state).ok_or_else(deleted)?.clone();
        let object = recording.index.and_then(|file| state.object(task.meeting, file)).ok_or_else(deleted)?;
        let index = RecordingIndex::decode(&self.read(object, 0..object.size).await?);
        let index = index.map_err(|error| StorageError::Unavailable(format!("the index of the recording: {error}")))?;
        drop(state);
        tracing::info!(recording = %task.recording, "creating the composite video of a recording");
        let scratch = ScratchFolder::new(&self.settings.folder)?;
        let video = Composer::new(self, task, recording, index, &scratch).compose().await?;
        let size = video.metadata().await?.len();
        let object = self.storage.write(ReaderStream::new(video).boxed(), Some(size)).await?;
        let composition = Composition::Ready(FileId::from_uuid(Uuid::now_v7()));
        Ok(self.set_composition(task, composition, Some(Arc::new(object))).await?)
    }

    async fn set_composition(
        &self,
        task: Task,
        composition: Composition,
        object: Option<Arc<StoredObject>>,
    ) -> Result<(), Rejection> {
        let (Task { meeting, recording, epoch }, quota) = (task, self.settings.quota);
        let command = RecordingCommand::SetComposition { meeting, recording, epoch, composition, object, quota };
        self.propose(task, command).await
    }
}
