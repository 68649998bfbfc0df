//! Creates the composite: a single video of a finished recording, with the active speaker, shared screens,
//! whiteboards, names and mixed audio.
//!
//! ```text
//! tracks ─► mix a minute (sound) ──► encode ──► a file ──────────────┐
//! tracks ─► draw a scene (picture) ──────────────► MPEG-TS ─► write the MP4 ─► storage
//! timeline ─► pictures (whiteboard) ─┘
//! ```
//!
//! The system's ffmpeg runs each step at the lowest priority. It reads the tracks from pipes, so none is copied to
//! disk, and its filter graphs don't grow with the length of the recording. Pauses, gaps and the hosts' cuts are
//! left out, and a caption marks each gap.

mod composer;
mod picture;
mod sound;
#[cfg(test)]
mod tests;
pub(crate) mod trial;
mod whiteboard;

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use plenary_api::Archives;
use plenary_api::features::jobs::Fault;
use plenary_api::features::recordings::cuts_of;
use plenary_api::ports::storage::{StorageError, is_permanent};
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{Composition, FileId, NodeId, Recording, StoredObject};
use plenary_directory::state::{Command, Job, MemoryPressure, Queue, RecordingCommand, Rejection, State};
use plenary_recording::RecordingIndex;
use tokio::time::sleep;
use tokio_util::io::ReaderStream;
use uuid::Uuid;

use self::composer::Composer;
use super::{Recorder, Task};
use crate::features::jobs::{Failure, Jobs, Work};
use crate::ffmpeg::{self, Ffmpeg, FfmpegError, Pace, ScratchFolder};
use crate::memory;
use crate::storage::check_room;

/// How often a node checks that a composite is still wanted. A node with calls also leaves a new one to the others for
/// this long.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A node runs several composites only with this much free memory for each, in bytes.
const MEMORY_BYTES: u64 = 1 << 30;

/// Why the composite could not be created. Hosts see this text.
#[derive(Debug, thiserror::Error)]
enum ComposeError {
    #[error("ffmpeg is missing on node {0}: install it, for example with `apt-get install ffmpeg`")]
    NoFfmpeg(NodeId),
    #[error("ffmpeg can't create videos on node {0}: `plenary doctor` says why")]
    UnsuitableFfmpeg(NodeId),
    #[error(transparent)]
    Ffmpeg(#[from] FfmpegError),
    #[error("the disk of node {0} is nearly full")]
    Full(NodeId),
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error("the video can't be written: {0}")]
    File(#[from] io::Error),
    #[error("the recording is damaged: {0}")]
    Damaged(String),
    #[error(transparent)]
    Rejected(#[from] Rejection),
}

impl ComposeError {
    fn fault(&self) -> Fault {
        match self {
            Self::Ffmpeg(error) if error.is_node_fault() => Fault::Node,
            Self::NoFfmpeg(_) | Self::UnsuitableFfmpeg(_) | Self::Full(_) | Self::File(_) => Fault::Node,
            Self::Storage(StorageError::Interrupted(error)) if is_permanent(&error.to_string()) => Fault::Input,
            Self::Storage(error) if is_permanent(&error.to_string()) => Fault::Input,
            Self::Storage(_) | Self::Rejected(Rejection::UploadAbandoned) => Fault::Service,
            Self::Ffmpeg(_) | Self::Damaged(_) | Self::Rejected(_) => Fault::Input,
        }
    }

    /// Explains an error from writing to ffmpeg. If it has stopped reading, its log has the cause.
    async fn explained_by(self, ffmpeg: Ffmpeg) -> Self {
        let is_closed = matches!(&self, Self::File(error) if error.kind() == io::ErrorKind::BrokenPipe);
        if is_closed { ffmpeg.finish().await.err().map_or(self, Self::from) } else { self }
    }
}

/// This node's work on the queue of composites.
struct Composites<'r> {
    recorder: &'r Recorder,
    /// The directory, which restores an archived meeting for a claim.
    archives: Archives,
    pace: Pace,
    /// Whether ffmpeg has passed its trial since the last failure.
    has_ffmpeg: AtomicBool,
}

impl Work for Composites<'_> {
    const QUEUE: Queue = Queue::Composites;

    fn next(&self, state: &State, is_wanted: &dyn Fn(Job) -> bool) -> Option<Job> {
        state.next_composite(self.recorder.node, self.recorder.clock.now(), is_wanted)
    }

    fn admits(&self, job: Job, running: usize) -> BoxFuture<'_, Result<bool, String>> {
        Box::pin(async move {
            if running > 0 && !(self.has_memory_for(running + 1) && self.pace.has_spare_cores().await) {
                return Ok(false);
            }
            // Only an attempt gives an assigned job back. Before cluster version 6, it is also how a job gets from a faulty
            // node to one of an older release, which claims none.
            if self.own_task(job).is_none() && self.recorder.directory.read_local().records_jobs() {
                if self.recorder.directory.read_local().memory_pressure_of(self.recorder.node) != MemoryPressure::Normal
                {
                    return Err(format!("node {} is short of memory", self.recorder.node));
                }
                self.check().await.map_err(|error| error.to_string())?;
                if self.recorder.directory.read_local().sessions_on(self.recorder.node) > 0 {
                    sleep(POLL_INTERVAL).await;
                }
            }
            Ok(true)
        })
    }

    fn run(&self, job: Job) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(async move {
            let Some(task) = self.claim(job).await? else { return Ok(()) };
            let _run = self.pace.enter();
            let result = tokio::select! {
                biased;
                () = self.until_unwanted(task) => Ok(()),
                result = self.create(task) => result,
            };
            let Err(error) = result else { return Ok(()) };
            if !self.is_wanted(task) {
                return Ok(());
            }
            self.has_ffmpeg.store(false, Ordering::Relaxed);
            let failure = Failure { fault: error.fault(), cause: error.to_string(), epoch: Some(task.epoch) };
            match failure.fault {
                Fault::Input => {
                    // Ignore a rejection, which means that the task is no longer assigned to this node.
                    let _ = self.recorder.set_composition(task, Composition::Failed(error.to_string()), None).await;
                }
                Fault::Node => self.pass_on_in_older_cluster(task).await,
                Fault::Service => {}
            }
            Err(failure)
        })
    }
}

impl Composites<'_> {
    fn has_memory_for(&self, composites: usize) -> bool {
        self.recorder.directory.read_local().memory_pressure_of(self.recorder.node) == MemoryPressure::Normal
            && memory::free_bytes().is_some_and(|free| free >= composites as u64 * MEMORY_BYTES)
    }

    /// Checks that this node can create composites.
    async fn check(&self) -> Result<(), ComposeError> {
        let Recorder { node, settings, .. } = self.recorder;
        if settings.folder.parent().is_some_and(|folder| check_room(folder, 0).is_err()) {
            return Err(ComposeError::Full(*node));
        }
        if !self.has_ffmpeg.load(Ordering::Relaxed) {
            match ffmpeg::trial::run(false).await {
                Ok(run) if run.status.success() => self.has_ffmpeg.store(true, Ordering::Relaxed),
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Err(ComposeError::NoFfmpeg(*node)),
                Ok(_) | Err(_) => return Err(ComposeError::UnsuitableFfmpeg(*node)),
            }
        }
        Ok(())
    }

    fn own_task(&self, job: Job) -> Option<Task> {
        let state = self.recorder.directory.read_local();
        let is_own = |one: &&Recording| one.recorder.is_some_and(|recorder| recorder.node == self.recorder.node);
        state.recording_of(job).filter(is_own).and_then(Task::of)
    }

    /// Assigns a job to this node. Returns `None` if another node was faster.
    async fn claim(&self, job: Job) -> Result<Option<Task>, Failure> {
        if let Some(task) = self.own_task(job) {
            return Ok(Some(task));
        }
        let state = self.recorder.directory.read_local();
        let is_free = self.next(&state, &|other| other == job).is_some();
        let Some(recording) = state.recording_of(job).filter(|_| is_free) else { return Ok(None) };
        let (meeting, expected) = (job.meeting, recording.recorder.map(|recorder| recorder.epoch));
        let claim = RecordingCommand::Assign { meeting, recording: recording.id, expected, node: self.recorder.node };
        drop(state);
        let cause = match self.archives.propose(Some(meeting), Command::Recording(claim)).await {
            Ok(_) | Err(ProposeError::Rejected(Rejection::AssignmentNotCurrent)) => return Ok(self.own_task(job)),
            Err(ProposeError::Rejected(Rejection::Archived)) => "the archive of the meeting can't be read".to_owned(),
            Err(error) => error.to_string(),
        };
        Err(Failure { fault: Fault::Service, cause, epoch: expected })
    }

    /// Before cluster version 6, a job can't return to its queue, so the next node in turn gets it.
    async fn pass_on_in_older_cluster(&self, Task { meeting, recording, epoch }: Task) {
        let (state, own) = (self.recorder.directory.read_local(), self.recorder.node);
        let others = state.nodes().filter(|node| node.is_available() && node.id != own).map(|node| node.id);
        let Some(node) = others.min_by_key(|node| (*node < own, *node)).filter(|_| !state.records_jobs()) else {
            return;
        };
        let assign = RecordingCommand::Assign { meeting, recording, expected: Some(epoch), node };
        // Ignore a rejection, since this node then tries again later.
        let _ = self.recorder.propose_about(meeting, assign).await;
    }

    fn is_wanted(&self, task: Task) -> bool {
        task.find(&self.recorder.directory.read_local()).is_some_and(Recording::needs_composition)
    }

    /// Waits until the composite is reassigned or no longer needed.
    async fn until_unwanted(&self, task: Task) {
        while self.is_wanted(task) {
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn create(&self, task: Task) -> Result<(), ComposeError> {
        let scratch = ScratchFolder::new(&self.recorder.settings.folder.join(task.epoch.to_string()))?;
        let Err(error) = self.create_in(task, &scratch).await else { return Ok(()) };
        if matches!(error, ComposeError::Ffmpeg(_)) {
            // ffmpeg's message doesn't say whose fault it was. Check before the scratch folder frees its space.
            self.has_ffmpeg.store(false, Ordering::Relaxed);
            self.check().await?;
        }
        let state = self.recorder.directory.read_local();
        let is_lost = task.find(&state).is_some_and(|one| has_lost_parts(&state, one));
        Err(if is_lost {
            ComposeError::Damaged("the nodes with some of its parts were removed".to_owned())
        } else {
            error
        })
    }

    async fn create_in(&self, task: Task, scratch: &ScratchFolder) -> Result<(), ComposeError> {
        let (recorder, state) = (self.recorder, self.recorder.directory.read_local());
        let recording = task.find(&state).ok_or(Rejection::AssignmentNotCurrent)?.clone();
        let object = recording.index.and_then(|file| state.object(task.meeting, file)).cloned();
        let (object, cuts) = (object.ok_or(Rejection::ObjectNotFound)?, cuts_of(&recording, true));
        drop(state);
        let index = RecordingIndex::decode(&recorder.read(&object, 0..object.size).await?);
        let index = index.map_err(|error| ComposeError::Damaged(error.to_string()))?.cut(&cuts);
        tracing::info!(recording = %task.recording, "creating the composite video of a recording");
        let video = Composer::new(recorder, task, recording, index, scratch, &self.pace).compose().await?;
        let size = video.metadata().await?.len();
        let object = recorder.storage.write(ReaderStream::new(video).boxed(), Some(size)).await?;
        let composition = Composition::Ready(FileId::from_uuid(Uuid::now_v7()));
        Ok(recorder.set_composition(task, composition, Some(Arc::new(object))).await?)
    }
}

/// Whether parts that the index of a recording still lists are gone for good.
fn has_lost_parts(state: &State, recording: &Recording) -> bool {
    let lost = state.parts(recording).filter(|(_, part)| state.is_lost(recording, part)).count();
    lost > state.missing_parts(recording).filter(|(_, part)| state.is_lost(recording, part)).count()
}

impl Recorder {
    /// Claims and creates composites.
    pub(super) async fn compose_recordings(&self) {
        // Deletes the files left by a killed process, and the folder when this node stops.
        drop(ScratchFolder(self.settings.folder.clone()));
        let _folder = ScratchFolder(self.settings.folder.clone());
        let archives = Archives::new(Arc::clone(&self.directory), Arc::clone(&self.storage));
        let work = Composites { recorder: self, archives, pace: Pace::default(), has_ffmpeg: AtomicBool::new(false) };
        let jobs = Jobs::new(Arc::clone(&self.directory), self.clock.clone());
        tokio::join!(jobs.work(&work), work.pace.regulate());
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
