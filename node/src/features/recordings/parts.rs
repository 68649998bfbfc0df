//! Stores finished parts, while the next ones are being captured. Slow or full storage never delays capturing: a part
//! that is not stored within a few seconds goes to the [spool](super::spool). Parts wait in memory only if that is full
//! too, and later ones are lost when the memory limit is reached. Hosts are told of each of these stages.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use plenary_api::ports::storage::{Content, StorageError};
use plenary_directory::model::{FileId, RecordedPart, StoredObject};
use plenary_directory::state::{RecordingCommand, Rejection};
use plenary_recording::PartWriter;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use super::spool::Part;
use super::{Recorder, Task};

/// How long storing a part may take before it goes to the spool. A node that stops has five seconds for both.
const STORE_TIMEOUT: Duration = Duration::from_secs(3);

/// How soon to try again when a part can be neither stored nor spooled.
const RETRY: Duration = Duration::from_millis(if cfg!(test) { 5 } else { 2_000 });

/// The capacity of the queue in parts. It is large enough that the memory limit is always reached first, and then holds
/// the losses of half a day.
const QUEUE: usize = 10_000;

/// The problem shown to hosts from the first loss on, unless there is a more recent one.
const LOST: &str = "some parts could not be stored and are lost";

/// The sending end of the queue of parts.
pub(super) struct PartSender {
    sender: mpsc::Sender<Waiting>,
    memory: Arc<Semaphore>,
    task: Task,
}

/// A part that is waiting to be stored.
pub(super) struct Waiting {
    time: Range<u64>,
    /// The content with its share of the memory limit; `None` if that was reached.
    content: Option<(PartWriter, OwnedSemaphorePermit)>,
}

/// Why a part was not stored.
pub(super) enum Failure {
    /// The recording was reassigned or deleted.
    Replaced,
    /// The storage is full or unreachable.
    Unstored(String),
    OverQuota(String),
    /// The disk with the spool does not return the part.
    Unreadable,
}

impl Failure {
    pub(super) fn silent() -> Self {
        Self::Unstored("the storage does not respond".to_owned())
    }
}

impl From<StorageError> for Failure {
    fn from(error: StorageError) -> Self {
        let is_of_disk = matches!(&error, StorageError::Interrupted(cause) if cause.raw_os_error().is_some());
        if is_of_disk { Self::Unreadable } else { Self::Unstored(error.to_string()) }
    }
}

impl From<Rejection> for Failure {
    fn from(rejection: Rejection) -> Self {
        let is_quota = matches!(
            rejection,
            Rejection::MeetingStorageFull { .. }
                | Rejection::TenantStorageFull { .. }
                | Rejection::TooManyObjects { .. }
        );
        if is_quota {
            Self::OverQuota(rejection.to_string())
        } else if rejection == Rejection::UploadAbandoned {
            Self::Unstored(rejection.to_string())
        } else {
            Self::Replaced
        }
    }
}

impl PartSender {
    /// Queues a part. Never waits.
    pub(super) fn push(&self, part: PartWriter, start_ms: u64, end_ms: u64) {
        let kib = u32::try_from(part.size() / 1024 + 1).unwrap_or(u32::MAX);
        let content = Arc::clone(&self.memory).try_acquire_many_owned(kib).ok().map(|memory| (part, memory));
        if self.sender.try_send(Waiting { time: start_ms..end_ms, content }).is_err() {
            count_loss(self.task, "too many parts are waiting");
        }
    }
}

impl Recorder {
    /// A queue for parts. It ends when its sender is dropped.
    pub(super) fn queue_parts(&self, task: Task) -> (PartSender, mpsc::Receiver<Waiting>) {
        let (sender, parts) = mpsc::channel(QUEUE);
        (PartSender { sender, memory: Arc::clone(&self.waiting), task }, parts)
    }

    /// Stores or spools parts until the queue ends.
    pub(super) async fn store_parts(&self, task: Task, mut parts: mpsc::Receiver<Waiting>) {
        while let Some(Waiting { time, content }) = parts.recv().await {
            let (start_ms, end_ms) = (time.start, time.end);
            let Some((writer, _memory)) = content else {
                self.lose(task, time, "the memory for waiting parts is full").await;
                continue;
            };
            let Ok((bytes, _)) = spawn_blocking(move || writer.finish(end_ms)).await else {
                self.lose(task, time, "a bug").await;
                continue;
            };
            let (file, size) = (FileId::from_uuid(Uuid::now_v7()), bytes.len() as u64);
            self.store_or_spool(Part { task, start_ms, end_ms, file, size }, &Bytes::from(bytes)).await;
        }
    }

    async fn store_or_spool(&self, part: Part, bytes: &Bytes) {
        let task = part.task;
        // While earlier parts wait, this one would only wait for the timeout.
        let mut deadline = (!self.spool.has(task.recording)).then_some(STORE_TIMEOUT);
        loop {
            let mut failure = None;
            if let Some(deadline) = deadline {
                let content = stream::iter([Ok(bytes.clone())]).boxed();
                match timeout(deadline, self.store_part(part, content)).await.unwrap_or_else(|_| Err(Failure::silent()))
                {
                    Ok(()) if self.spool.has(task.recording) => return,
                    Ok(()) => return self.report(task, None).await,
                    Err(other) => failure = Some(other),
                }
            }
            let Err(error) = self.spool.add(part, bytes.clone()).await else { return };
            match failure {
                Some(Failure::Unstored(problem) | Failure::OverQuota(problem)) if !self.has_waited(task) => {
                    self.report(task, Some(&problem)).await;
                    sleep(RETRY).await;
                }
                Some(_) => {
                    return self.lose(task, part.time(), &format!("it does not fit into the spool: {error}")).await;
                }
                None => {}
            }
            // Without the spool, a slow storage is the only chance.
            deadline = Some(STORE_TIMEOUT * 10);
        }
    }

    /// Uploads a part and adds it to its recording.
    pub(super) async fn store_part(&self, part: Part, content: Content) -> Result<(), Failure> {
        let Part { task: task @ Task { recording, meeting, epoch }, start_ms, end_ms, file, size } = part;
        let quota = self.settings.quota;
        self.directory.read_local().check_part_fits(meeting, size, quota)?;
        let object = Arc::new(self.storage.write(content, Some(size)).await?);
        let part = RecordedPart { file, start_ms, end_ms, size, offset: None };
        match self.propose(task, RecordingCommand::AddPart { meeting, recording, epoch, part, object, quota }).await {
            // An earlier attempt had succeeded although its response was lost.
            Ok(()) | Err(Rejection::AlreadyExists) => Ok(()),
            Err(rejection) => Err(rejection.into()),
        }
    }

    /// Stores content with the required number of copies.
    pub(super) async fn store(&self, content: Bytes) -> Result<Arc<StoredObject>, StorageError> {
        let size = content.len() as u64;
        self.storage.write(stream::once(async { Ok(content) }).boxed(), Some(size)).await.map(Arc::new)
    }

    /// Gives a part up, and tells the hosts and the operator.
    pub(super) async fn lose(&self, task: Task, time: Range<u64>, cause: &str) {
        let (Task { meeting, recording, epoch }, start_ms, end_ms) = (task, time.start, time.end);
        let command = RecordingCommand::LosePart { meeting, recording, epoch, start_ms, end_ms };
        // A rejection means that nothing is missing: the part is stored, or another node has recorded its time.
        if !self.directory.read_local().lists_spooled_parts() || self.propose(task, command).await.is_ok() {
            count_loss(task, cause);
            self.report(task, Some(LOST)).await;
        }
    }

    /// Sets or clears the problem shown to hosts, if the recording is still assigned to this node.
    pub(super) async fn report(&self, task: Task, problem: Option<&str>) {
        let state = self.directory.read_local();
        let Some(recording) = task.find(&state) else { return };
        let has_losses = recording.problem.as_deref() == Some(LOST) || state.lost_times(recording).next().is_some();
        let problem = problem.or_else(|| has_losses.then_some(LOST));
        if recording.problem.as_deref() == problem {
            return;
        }
        drop(state);
        if let Some(problem) = problem {
            tracing::warn!(problem, recording = %task.recording, "a recording has a problem");
        }
        let Task { meeting, recording, epoch } = task;
        let command = RecordingCommand::Report { meeting, recording, epoch, problem: problem.map(str::to_owned) };
        // Without a quorum, the next parts must not wait for this. They report again.
        drop(timeout(STORE_TIMEOUT, self.propose(task, command)).await);
    }
}

pub(super) fn count_loss(task: Task, cause: &str) {
    metrics::counter!("plenary_recording_lost_parts_total").increment(1);
    tracing::warn!(cause, recording = %task.recording, meeting = %task.meeting, "a part of a recording was lost");
}

#[cfg(test)]
mod tests;
