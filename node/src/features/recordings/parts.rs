//! Stores finished parts in order, while the next ones are being captured. Slow or full storage never delays capturing:
//! parts wait in memory, and later ones are dropped when the memory limit is reached. Hosts are notified as soon as a
//! part can't be stored.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use plenary_api::ports::storage::StorageError;
use plenary_directory::model::{FileId, RecordedPart, StoredObject};
use plenary_directory::state::{RecordingCommand, Rejection};
use plenary_recording::PartWriter;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::{Recorder, Task};

/// How soon to try again when a part can't be stored.
const RETRY: Duration = Duration::from_millis(if cfg!(test) { 5 } else { 2_000 });

/// How long storing may continue after the recording has ended. Parts that are not stored by then are lost.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(if cfg!(test) { 50 } else { 20_000 });

/// How long retries may reuse an uploaded object. An object that the directory doesn't list is deleted after 1 h.
const OBJECT_LIFETIME: Duration = Duration::from_mins(30);

/// The capacity of the queue in parts. It is large enough that the memory limit is always reached first.
const QUEUE: usize = 1_000;

/// The sending end of the queue of parts.
pub(super) struct PartSender {
    sender: mpsc::Sender<Waiting>,
    memory: Arc<Semaphore>,
}

/// A part that is waiting to be stored.
pub(super) struct Waiting {
    part: PartWriter,
    start_ms: u64,
    end_ms: u64,
    /// This part's share of the memory limit.
    _memory: OwnedSemaphorePermit,
}

impl PartSender {
    /// Queues a part. Never waits.
    pub(super) fn push(&self, part: PartWriter, start_ms: u64, end_ms: u64) {
        if self.sender.is_closed() {
            // Drop the part, since the recording has been reassigned.
            return;
        }
        let kib = u32::try_from(part.size() / 1024 + 1).unwrap_or(u32::MAX);
        let memory = Arc::clone(&self.memory).try_acquire_many_owned(kib).ok();
        let waiting = memory.map(|memory| Waiting { part, start_ms, end_ms, _memory: memory });
        if waiting.is_none_or(|waiting| self.sender.try_send(waiting).is_err()) {
            lose_part("the storage is too slow");
        }
    }
}

impl Recorder {
    /// A queue for parts. It ends when its sender is dropped.
    pub(super) fn queue_parts(&self) -> (PartSender, mpsc::Receiver<Waiting>) {
        let (sender, parts) = mpsc::channel(QUEUE);
        (PartSender { sender, memory: Arc::clone(&self.waiting) }, parts)
    }

    /// Stores parts until the queue ends or the recording is reassigned.
    pub(super) async fn store_parts(&self, task: Task, mut parts: mpsc::Receiver<Waiting>) {
        // Start from the stored problem, which another node or an earlier process may have reported.
        let reported = task.find(&self.directory.read_local()).and_then(|one| one.problem.clone());
        let (mut problem, mut deadline) = (reported, None);
        while let Some(Waiting { part, start_ms, end_ms, _memory }) = parts.recv().await {
            let Ok((bytes, _)) = spawn_blocking(move || part.finish(end_ms)).await else {
                lose_part("of a bug");
                continue;
            };
            let (bytes, file) = (Bytes::from(bytes), FileId::from_uuid(Uuid::now_v7()));
            let part = RecordedPart { file, start_ms, end_ms, size: bytes.len() as u64, offset: None };
            let mut stored = None;
            loop {
                let failure = match self.store_part(task, part, &bytes, &mut stored).await {
                    Ok(()) => break self.report(task, &mut problem, None).await,
                    Err(Failure::Replaced) => return,
                    Err(Failure::Unstored(failure)) => failure,
                };
                self.report(task, &mut problem, Some(failure)).await;
                // Keep retrying for as long as the recording runs.
                if parts.is_closed()
                    && Instant::now() >= *deadline.get_or_insert_with(|| Instant::now() + FLUSH_TIMEOUT)
                {
                    break lose_part("the storage did not accept the part");
                }
                sleep(RETRY).await;
            }
        }
    }

    /// Uploads a part and lists it in the directory. `stored` holds the object from an earlier attempt whose upload
    /// succeeded.
    async fn store_part(
        &self,
        task: Task,
        part: RecordedPart,
        bytes: &Bytes,
        stored: &mut Option<(Arc<StoredObject>, Instant)>,
    ) -> Result<(), Failure> {
        let (meeting, recording, epoch, quota) = (task.meeting, task.recording, task.epoch, self.settings.quota);
        let object = match stored.take().filter(|(_, at)| at.elapsed() < OBJECT_LIFETIME) {
            Some(known) => known,
            None => {
                let object = self.store(bytes.clone()).await.map_err(|error| Failure::Unstored(error.to_string()))?;
                (object, Instant::now())
            }
        };
        let (object, _) = stored.insert(object).clone();
        let command = RecordingCommand::AddPart { meeting, recording, epoch, part, object, quota };
        match self.propose(task, command).await {
            // The first attempt had succeeded although its response was lost.
            Ok(()) | Err(Rejection::AlreadyExists) => Ok(()),
            Err(
                full @ (Rejection::MeetingStorageFull { .. }
                | Rejection::TenantStorageFull { .. }
                | Rejection::TooManyObjects { .. }),
            ) => Err(Failure::Unstored(full.to_string())),
            Err(rejection) => {
                tracing::info!(%rejection, %recording, "the recording is no longer assigned to this node");
                Err(Failure::Replaced)
            }
        }
    }

    /// Stores content with the required number of copies.
    pub(super) async fn store(&self, content: Bytes) -> Result<Arc<StoredObject>, StorageError> {
        let size = content.len() as u64;
        self.storage.write(stream::once(async { Ok(content) }).boxed(), Some(size)).await.map(Arc::new)
    }

    /// Sets or clears the problem shown to hosts.
    async fn report(&self, task: Task, reported: &mut Option<String>, problem: Option<String>) {
        if *reported == problem {
            return;
        }
        if let Some(problem) = &problem {
            tracing::warn!(%problem, recording = %task.recording, "a part of a recording can't be stored; trying again");
        }
        let (meeting, recording, epoch) = (task.meeting, task.recording, task.epoch);
        let command = RecordingCommand::Report { meeting, recording, epoch, problem: problem.clone() };
        if self.propose(task, command).await.is_ok() {
            *reported = problem;
        }
    }
}

/// Why a part was not stored.
enum Failure {
    /// The recording was reassigned or deleted.
    Replaced,
    /// The storage is full or unreachable.
    Unstored(String),
}

fn lose_part(reason: &str) {
    metrics::counter!("plenary_recording_lost_parts_total").increment(1);
    tracing::warn!(reason, "a part of a recording was lost");
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::StorageQuota;

    use super::*;
    use crate::features::recordings::Settings;
    use crate::features::recordings::testing::{MEETING, RECORDING, World};

    #[tokio::test]
    async fn a_full_storage_is_reported_and_does_not_get_the_same_part_again() {
        let (world, epoch) = World::recording(&[]).await;
        let quota = StorageQuota { per_meeting: 1, per_tenant: 0 };
        let recorder = world.recorder(Settings { quota, ..world.settings() });
        let task = Task { recording: RECORDING, meeting: MEETING, epoch };
        let (sender, parts) = recorder.queue_parts();
        sender.push(PartWriter::new(0), 0, 6_000);
        drop(sender);
        recorder.store_parts(task, parts).await;
        let recording = world.recorded();
        assert!(recording.problem.is_some_and(|problem| !problem.is_empty()));
        assert_eq!((recording.size, world.storage.len()), (0, 1), "one object, which is deleted later");

        let recorder = world.recorder(world.settings());
        let (sender, parts) = recorder.queue_parts();
        sender.push(PartWriter::new(6_000), 6_000, 12_000);
        drop(sender);
        recorder.store_parts(task, parts).await;
        let recording = world.recorded();
        assert_eq!((recording.problem, recording.duration_ms), (None, 12_000), "there is room again");
    }
}
