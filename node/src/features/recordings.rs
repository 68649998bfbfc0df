//! Records meetings.
//!
//! The directory says which rooms are recorded, and by which node. Each node reconciles its work with that:
//!
//! ```text
//! assign    the leader assigns each recording to a node, and reassigns it when that node fails or is about to stop
//! capture   tap ─► frames ─► a part every few seconds ─► parts: into the storage, then into the directory
//!           whiteboard: the directory's shown whiteboard ─► lines of a timeline, in the same parts
//! unspool   parts that could not be stored wait in the spool, on this node's disk ─► storage
//! finish    after the end: removes erased people and deleted cuts, and joins the indexes of the parts; then the recording is playable
//! complete  when the nodes with missing parts are back: has the recording finished again
//! join      when it is complete: copies the parts into one object, so that their records leave memory
//! compose   later, on a node that claims the job: creates the composite video
//! ```
//!
//! A part that is listed in the directory is on the disks of several nodes, or in the bucket. Losing a node costs only
//! the part that it was writing, plus the time until another node takes over. Each assignment has an epoch, which stops
//! a node that was suspended from adding to a recording that has been reassigned.

mod assign;
mod capture;
mod complete;
mod compose;
mod finish;
mod gate;
mod insets;
mod join;
mod parts;
mod spool;
#[cfg(test)]
pub(super) mod testing;
mod unspool;
mod whiteboard;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use plenary_api::ports::storage::Storage;
use plenary_directory::changes::Topic;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{MeetingId, NodeId, Recording, RecordingId, StorageQuota};
use plenary_directory::state::{Command, RecordingCommand, RecordingCursor, Rejection, State};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

pub(crate) use self::compose::trial;
use self::spool::Spool;
use crate::config::{self, Config};
use crate::ticks;
use crate::workers::tap::Taps;

/// How often a node reconciles its work with the directory.
const TICK: Duration = Duration::from_millis(200);

/// How soon to try again when the cluster does not respond.
const RETRY: Duration = Duration::from_millis(500);

/// The memory limit for parts on their way to the storage or the spool, in KiB. Two cores record this much data in about
/// 15 seconds.
const WAITING_KIB: usize = 128 * 1024;

/// How many recordings are finished concurrently. Hundreds may be waiting after nodes come back, and each takes a few
/// megabytes of memory.
const MAX_CONCURRENT_FINISHES: usize = 4;

/// This node's recording settings.
#[derive(Debug, Clone)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent settings")]
pub(crate) struct Settings {
    /// The maximum height of recorded camera video, in pixels.
    pub(crate) height: u16,
    /// Whether screens are recorded in their AV1 alternative.
    pub(crate) accepts_av1: bool,
    /// How long an ended recording waits for unreadable parts before it becomes playable without them.
    pub(crate) wait: Duration,
    /// The folder for parts that can't be stored yet, and its limit in bytes.
    pub(crate) spool: PathBuf,
    pub(crate) spool_bytes: u64,
    /// Whether each recording gets a composite video.
    pub(crate) composes: bool,
    /// Whether that video waits until somebody asks for it.
    pub(crate) composes_on_demand: bool,
    /// Whether each recording is transcribed, and whether it is summarised.
    pub(crate) transcribes: bool,
    pub(crate) summarises: bool,
    /// How many days recordings are kept, unless their meeting overrides it; `None` for as long as the meeting.
    pub(crate) kept_days: Option<u32>,
    pub(crate) quota: StorageQuota,
    /// The maximum rate at which parts are copied into a joined object, in bytes per second.
    pub(crate) copy_rate: u64,
    /// The ffmpeg executable.
    pub(crate) ffmpeg: &'static str,
    /// A scratch folder for composite videos. Nothing else may use it.
    pub(crate) folder: PathBuf,
}

impl Settings {
    pub(crate) fn from_config(config: &Config) -> Self {
        let config::Recording {
            camera_height,
            av1_screens,
            compose,
            compose_on_demand,
            keep_days,
            wait_seconds,
            spool_mb,
        } = config.recording;
        Self {
            height: camera_height,
            accepts_av1: av1_screens,
            wait: Duration::from_secs(wait_seconds.into()),
            spool: config.storage_parent().join("spool"),
            spool_bytes: u64::from(spool_mb) * 1_000_000,
            composes: compose,
            composes_on_demand: compose_on_demand,
            transcribes: config.transcription.enabled,
            summarises: !config.summary.url.is_empty(),
            kept_days: (keep_days > 0).then_some(keep_days),
            quota: config.storage.quota(),
            copy_rate: config.storage.copy_bytes_per_second(),
            ffmpeg: "ffmpeg",
            folder: config.storage_parent().join("compositions"),
        }
    }
}

/// Makes the recordings that are assigned to this node.
pub(crate) struct Recorder {
    pub(crate) node: NodeId,
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) clock: Clock,
    pub(crate) taps: Taps,
    pub(crate) storage: Arc<dyn Storage>,
    pub(crate) settings: Settings,
    /// Limits the memory of parts that are waiting to be stored.
    waiting: Arc<Semaphore>,
    spool: Spool,
    /// Limits how many recordings are finished or joined concurrently.
    finishing: Semaphore,
}

/// A recording that is assigned to this node. Each assignment has its own epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Task {
    recording: RecordingId,
    meeting: MeetingId,
    epoch: u64,
}

impl Recorder {
    pub(crate) fn new(
        node: NodeId,
        directory: Arc<dyn Directory>,
        clock: Clock,
        taps: Taps,
        storage: Arc<dyn Storage>,
        settings: Settings,
    ) -> Self {
        let (waiting, finishing) = (Arc::new(Semaphore::new(WAITING_KIB)), Semaphore::new(MAX_CONCURRENT_FINISHES));
        let spool = Spool::open(settings.spool.clone(), settings.spool_bytes);
        Self { node, directory, clock, taps, storage, settings, waiting, spool, finishing }
    }

    /// Runs until cancelled, then stores or spools the media recorded so far.
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        let this = Arc::new(self);
        tokio::join!(
            this.record(&cancelled),
            cancelled.run_until_cancelled(this.empty_spool()),
            cancelled.run_until_cancelled(this.lead()),
            cancelled.run_until_cancelled(this.complete_recordings()),
            cancelled.run_until_cancelled(this.join_recordings()),
            cancelled.run_until_cancelled(this.compose_recordings()),
        );
    }

    /// Captures and finishes the recordings that are assigned to this node.
    async fn record(self: &Arc<Self>, cancelled: &CancellationToken) {
        // One tokio task for each `Task`.
        let (mut running, mut busy) = (JoinSet::new(), BTreeMap::new());
        let mut revisions = self.directory.changes().watch(Topic::Recordings);
        let (mut cursor, mut own) = (RecordingCursor::default(), BTreeSet::new());
        while !cancelled.is_cancelled() {
            let state = self.directory.read_local();
            self.update_tasks(&mut own, &state, &mut cursor);
            for task in own.iter().copied().filter(|task| !busy.contains_key(task)).collect::<Vec<Task>>() {
                let (recorder, cancelled) = (Arc::clone(self), cancelled.clone());
                let started = running.spawn(async move { recorder.work(task, &cancelled).await });
                busy.insert(task, started.id());
            }
            drop(state);
            metrics::gauge!("plenary_recordings").set(busy.len() as f64);
            tokio::select! {
                () = cancelled.cancelled() => {}
                Some(ended) = running.join_next_with_id() => {
                    let ended = ended.map_or_else(|panicked| panicked.id(), |(id, ())| id);
                    busy.retain(|_, id| *id != ended);
                }
                () = next_change(&mut revisions) => {}
            }
        }
        while running.join_next().await.is_some() {}
    }

    /// Updates the set of recordings that this node has to capture or finish.
    fn update_tasks(&self, tasks: &mut BTreeSet<Task>, state: &State, cursor: &mut RecordingCursor) {
        let is_own = |one: &Arc<Recording>| one.recorder.is_some_and(|recorder| recorder.node == self.node);
        tasks.extend(cursor.advance(state).into_iter().filter(is_own).filter_map(|one| Task::of(&one)));
        tasks.retain(|task| task.find(state).is_some_and(|one| one.status.is_running() || one.needs_processing()));
    }

    /// Captures a recording while it is assigned to this node, then finishes it.
    async fn work(&self, task: Task, cancelled: &CancellationToken) {
        if task.find(&self.directory.read_local()).is_some_and(|one| one.status.is_running()) {
            self.capture(task, cancelled).await;
        }
        if task.find(&self.directory.read_local()).is_some_and(Recording::needs_processing) {
            cancelled.run_until_cancelled(self.finish(task)).await;
        }
    }

    /// Proposes a command until the cluster accepts or rejects it.
    async fn propose(&self, task: Task, command: RecordingCommand) -> Result<(), Rejection> {
        self.propose_about(task.meeting, command).await
    }

    /// Like `propose`, for work that has no assignment.
    async fn propose_about(&self, meeting: MeetingId, command: RecordingCommand) -> Result<(), Rejection> {
        loop {
            match self.directory.propose(Some(meeting), Command::Recording(command.clone())).await {
                Ok(_) => return Ok(()),
                Err(ProposeError::Rejected(rejection)) => return Err(rejection),
                Err(error @ (ProposeError::Unavailable { .. } | ProposeError::StorageFull { .. })) => {
                    tracing::debug!(%error, %meeting, "could not commit a change to a recording; trying again");
                    sleep(RETRY).await;
                }
            }
        }
    }
}

/// Waits for a change of the directory, and then for the next [`TICK`], so that many changes are handled together.
async fn next_change(revisions: &mut watch::Receiver<u64>) {
    // The directory outlives the recorder.
    let _ = revisions.changed().await;
    ticks::next(TICK).await;
}

impl Task {
    /// The task for a recording, if it is assigned to a node.
    fn of(recording: &Recording) -> Option<Self> {
        let epoch = recording.recorder?.epoch;
        Some(Self { recording: recording.id, meeting: recording.meeting, epoch })
    }

    /// The recording, while it is assigned to this node.
    fn find(self, state: &State) -> Option<&Recording> {
        let recording = state.recording(self.meeting, self.recording)?;
        recording.recorder.filter(|recorder| recorder.epoch == self.epoch).map(|_| recording)
    }
}
