//! Copies the small files of a meeting into packs, and replaces the packs from which a file was deleted.
//!
//! The copy comes first, and reads the records from the archives. So nothing returns to memory while the storage is full.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, OnceLock};

use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::directory::Directory;
use plenary_directory::model::{FileContent, FileId, MeetingId, StoredObject, Timestamp};
use plenary_directory::state::{ArchiveCommand, ArchiveObject, Command, Need, PackPlan, SegmentKind};

use super::{Archives, SealError};
use crate::ports::storage::{Content, LOST, Storage, StorageError, is_permanent};

/// The number of packs that are written concurrently. Classes end together, and the copies must not crowd out the calls.
pub(super) const CONCURRENCY: usize = 4;

/// The number of files of one pack that are requested concurrently, which hides the latency of a bucket.
const READS_IN_FLIGHT: usize = 4;

/// The file at which a copy has failed because it is lost or damaged.
type LostFile = Arc<OnceLock<FileId>>;

impl Archives {
    /// Replaces the packs that still have the bytes of deleted files.
    pub(super) async fn close_gaps(&self, meeting: MeetingId) -> Result<(), SealError> {
        let packs: Vec<FileId> = self.directory.read_local().packs_with_gaps(meeting).collect();
        let mut result = Ok(());
        for pack in packs {
            result = result.and(self.replace_pack(meeting, pack).await);
        }
        result
    }

    /// Reads one segment after the other, and restores only those that have records of the pack's files.
    async fn replace_pack(&self, meeting: MeetingId, pack: FileId) -> Result<(), SealError> {
        let state = self.directory.read_local();
        let resident = state.remains_of_pack(meeting, pack);
        let (mut plan, mut holders): (BTreeMap<_, _>, _) = (resident.iter().cloned().collect(), Vec::new());
        for segment in state.archives_for(meeting, Need::PACKED) {
            let remains = state.with_segments(&self.load_one(&segment).await?).remains_of_pack(meeting, pack);
            if remains.len() > resident.len() {
                plan.extend(remains);
                holders.push(segment);
            }
        }
        drop(state);
        if plan.is_empty() {
            // Its other files were in a segment that was given up. The directory notices that once the rest is resident.
            return self.restore_all(meeting, Need::PACKED).await;
        }
        self.pack(meeting, plan.into_iter().collect(), &holders, LostFile::default()).await
    }

    /// Packs the files of a meeting that is about to be archived or was archived without packs, or those of the past
    /// occurrences of a series. Lost files keep their objects, so that the operator can fetch them from a backup.
    pub(super) async fn pack_loose_files(&self, meeting: MeetingId, now: Timestamp) -> Result<(), SealError> {
        let state = self.directory.read_local();
        let is_due = match state.meeting(meeting) {
            Some(record) => state.can_archive(record, now) || state.has_past_files_to_pack(record),
            None => state.has_unpacked_archive(meeting),
        };
        drop(state);
        if !is_due {
            return Ok(());
        }
        let mut skipped = BTreeSet::new();
        loop {
            let state = self.with_meeting(self.directory.read_local(), meeting, Need::Nothing).await?;
            let plan = state.meeting(meeting).map(|record| state.next_pack(record, &skipped)).unwrap_or_default();
            drop(state);
            if plan.is_empty() {
                return self.finish_packing(meeting).await;
            }
            let lost = LostFile::default();
            let whole = self.directory.read_local().archives_for(meeting, Need::Nothing);
            if let Err(error) = self.pack(meeting, plan, &whole, Arc::clone(&lost)).await {
                skipped.insert(*lost.get().ok_or(error)?);
            }
        }
    }

    /// Restores what has to be sealed again: an old archive even if it had nothing to pack, which marks it as done, and
    /// the messages whose files can now leave memory with them.
    async fn finish_packing(&self, meeting: MeetingId) -> Result<(), SealError> {
        let state = self.directory.read_local();
        if state.has_unpacked_archive(meeting) || state.has_files_of_archived_chat(meeting) {
            self.restore_all(meeting, Need::All(SegmentKind::Chat)).await?;
        }
        // A series keeps the records of its lost files in memory, so it is tried again.
        if state.meeting(meeting).is_some_and(|record| state.has_past_files_to_pack(record)) {
            return Err(StorageError::Unavailable(LOST.to_owned()).into());
        }
        Ok(())
    }

    async fn restore_all(&self, meeting: MeetingId, need: Need) -> Result<(), SealError> {
        let archives = self.directory.read_local().archives_for(meeting, need);
        Ok(self.restore(&archives).await?)
    }

    /// Writes a pack, and moves the files into it. The `archives` have those of their records that are not resident.
    async fn pack(
        &self,
        meeting: MeetingId,
        plan: PackPlan,
        archives: &[ArchiveObject],
        lost: LostFile,
    ) -> Result<(), SealError> {
        let files = plan.iter().map(|(id, _)| *id).collect();
        let object = Arc::new(self.concatenate(plan, lost).await?);
        let _kept = self.storage.keep(object.id);
        self.restore(archives).await?;
        let command = Command::Archive(ArchiveCommand::Pack { meeting, files, object });
        self.directory.propose(Some(meeting), command).await?;
        Ok(())
    }

    async fn concatenate(&self, plan: PackPlan, lost: LostFile) -> Result<StoredObject, StorageError> {
        let _permit = self.packs.acquire().await.expect("the semaphore is never closed");
        let size: u64 = plan.iter().map(|(_, content)| content.size).sum();
        let object = self.storage.write(contents(Arc::clone(&self.storage), plan, lost), Some(size)).await?;
        if object.size == size {
            Ok(object)
        } else {
            Err(StorageError::Interrupted(io::ErrorKind::UnexpectedEof.into()))
        }
    }
}

/// The contents of the files, one after the other.
fn contents(storage: Arc<dyn Storage>, plan: PackPlan, lost: LostFile) -> Content {
    let request = move |(id, content)| open(Arc::clone(&storage), id, content, Arc::clone(&lost));
    stream::iter(plan).map(request).buffered(READS_IN_FLIGHT).flatten().boxed()
}

async fn open(storage: Arc<dyn Storage>, id: FileId, content: FileContent, lost: LostFile) -> Content {
    let range = content.range();
    let opened = storage.read(content.object, range).await.map_err(io::Error::other);
    let report = move |error: &io::Error| {
        if is_permanent(&error.to_string()) {
            lost.get_or_init(|| id);
        }
    };
    stream::iter([opened]).try_flatten().inspect_err(report).boxed()
}
