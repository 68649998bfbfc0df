//! The locations of stored objects. File contents are stored outside the replicated state, on the disks of nodes or in
//! a bucket.
//!
//! An object is announced before it is written ([`uploads`]), and queued when its record is removed ([`deletions`]). Each
//! node also compares the records with its disk, and replicates objects with too few copies.

pub(crate) mod deletions;
pub(crate) mod takeover;
#[cfg(test)]
mod tests;
pub(crate) mod uploads;

use std::ops::Bound;
use std::sync::Arc;

use super::archives::ARCHIVE_FILE;
use super::index::Index;
use super::tables::Table;
use super::{Applied, EventKind, FeatureCommand, Properties, Rejection, State};
use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, FileId, Meeting, MeetingId, NodeId, ObjectId, ObjectPlace, StorageQuota, StoredObject, TenantId, Timestamp,
};

/// The replication factor of objects on the nodes' disks, if the cluster has enough nodes.
pub const OBJECT_COPIES: usize = 2;

/// The maximum number of objects in a meeting, where a pack counts once. Each takes some 300 bytes of memory on every node.
pub const OBJECTS_MAX: u32 = if cfg!(test) { 20 } else { 20_000 };

/// The maximum number of objects in a meeting's recordings, enough for a hundred hours. Each uses as much memory as any
/// other object.
pub const RECORDED_OBJECTS_MAX: u32 = if cfg!(test) { 20 } else { 60_000 };

/// For how many milliseconds an object counts as new. This is longer than the interval at which nodes check objects.
const NEW_MS: u64 = 60_000;

/// The purpose of an object. Recordings and chat files have separate limits, so that neither can use up the other's
/// space.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ContentOf {
    /// A [`File`](crate::model::File), or a pack of them.
    File,
    /// A part, index or composite of a [`Recording`](crate::model::Recording).
    Recording,
}

/// A command about the locations of stored objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ObjectCommand {
    /// Records that a node has an additional copy.
    AddCopy { meeting: MeetingId, file: FileId, object: ObjectId, node: NodeId },
    /// Records that a node no longer has a copy.
    RemoveCopy {
        meeting: MeetingId,
        file: FileId,
        object: ObjectId,
        node: NodeId,
        /// Whether the copy was lost. An intact copy is removed only if enough other copies exist.
        is_lost: bool,
    },
    /// Records that the bucket has an object that was on the nodes' disks. The nodes then delete their copies.
    MoveToBucket { meeting: MeetingId, file: FileId, object: ObjectId },
    /// Records that this state was restored from a backup. See [`State::restored_at`].
    MarkRestored { at: Timestamp },
    /// Records that the operator has deleted the objects that were kept because of a restore.
    UnmarkRestored,
    /// Announces an object before a node writes it.
    BeginUpload { object: ObjectId, node: NodeId, is_in_bucket: bool },
    /// Queues the deletion of those announced objects that have no record yet.
    AbandonUploads { objects: Vec<ObjectId>, by: NodeId },
    /// Refuses records for unannounced objects up to this id, so that a sweep can delete them.
    FenceUploads { object: ObjectId },
    /// Records that the bucket no longer has these objects.
    FinishBucketDeletions(Vec<ObjectId>),
    /// Records that a node has done the deletions that were queued up to a log index.
    FinishDiskDeletions { node: NodeId, revision: u64 },
    /// Records a sweep that began after this [request](State::sweep_request).
    FinishSweep { place: Option<NodeId>, request: u64 },
    /// Records that this cluster replaces the one from whose backup it was restored. See [`State::awaits_takeover`].
    TakeOver,
}

enum_layout!(ObjectPlace { 0 since 2: Nodes(nodes), 1 since 2: Bucket });
struct_layout!(StoredObject { id, size, sha256, place });
struct_layout!(StorageQuota { per_meeting, per_tenant });
enum_layout!(ObjectCommand {
    0 since 2: AddCopy { meeting, file, object, node },
    1 since 2: RemoveCopy { meeting, file, object, node, is_lost },
    2 since 3: MoveToBucket { meeting, file, object },
    3 since 3: MarkRestored { at },
    4 since 3: UnmarkRestored,
    5 since 7: BeginUpload { object, node, is_in_bucket },
    6 since 7: AbandonUploads { objects, by },
    7 since 7: FenceUploads { object },
    8 since 7: FinishBucketDeletions(objects),
    9 since 7: FinishDiskDeletions { node, revision },
    10 since 7: FinishSweep { place, request },
    11 since 7: TakeOver,
});

impl FeatureCommand for ObjectCommand {
    fn meeting(&self) -> Option<MeetingId> {
        // These commands also work while their meeting is archived.
        None
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::AddCopy { .. } | Self::MarkRestored { .. } => Properties::default(),
            Self::TakeOver => Properties::audited("cluster.take_over").frees_space(),
            // An archive, which frees space, begins with an upload.
            Self::BeginUpload { .. }
            | Self::RemoveCopy { .. }
            | Self::MoveToBucket { .. }
            | Self::UnmarkRestored
            | Self::AbandonUploads { .. }
            | Self::FenceUploads { .. }
            | Self::FinishBucketDeletions(_)
            | Self::FinishDiskDeletions { .. }
            | Self::FinishSweep { .. } => Properties::default().frees_space(),
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::AddCopy { meeting, file, object, node } => {
                state.change_copies(*meeting, *file, *object, |nodes, _| {
                    nodes.retain(|one| one != node);
                    nodes.push(*node);
                    Ok(())
                })?;
            }
            Self::RemoveCopy { meeting, file, object, node, is_lost } => {
                state.change_copies(*meeting, *file, *object, |nodes, state| {
                    nodes.retain(|one| one != node);
                    let is_needed =
                        !is_lost && nodes.iter().filter(|id| state.is_node_up(**id)).count() < OBJECT_COPIES;
                    if is_needed { Err(Rejection::CopyNeeded) } else { Ok(()) }
                })?;
            }
            Self::MoveToBucket { meeting, file, object } => {
                state.object(*meeting, *file).filter(|stored| stored.id == *object).ok_or(Rejection::ObjectNotFound)?;
                state.set_place(*meeting, *file, ObjectPlace::Bucket);
            }
            Self::MarkRestored { at } => {
                state.restores.insert(state.revision, *at);
            }
            Self::UnmarkRestored => {
                state.restores = Table::default();
                if state.queues_deletions() {
                    state.request_sweep(None);
                }
            }
            Self::BeginUpload { object, node, is_in_bucket } => state.begin_upload(*object, *node, *is_in_bucket),
            Self::AbandonUploads { objects, by } => {
                objects.iter().for_each(|object| state.abandon_upload(*object, *by))
            }
            Self::FenceUploads { object } => state.fence_uploads(*object),
            Self::FinishBucketDeletions(objects) => state.finish_bucket_deletions(objects),
            Self::FinishDiskDeletions { node, revision } => state.finish_disk_deletions(*node, *revision),
            Self::FinishSweep { place, request } => state.finish_sweep(*place, *request),
            Self::TakeOver => state.take_over(),
        }
        Ok(Applied::Done)
    }
}

/// The storage used by objects of a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct StorageUse {
    pub objects: u32,
    pub bytes: u64,
}

impl State {
    /// The object that is recorded under a file id, or a meeting's archive if `file` is [`ARCHIVE_FILE`]. A shared file or
    /// a slide can be in a pack, so those are found with [`Self::file_content`].
    #[must_use]
    pub fn object(&self, meeting: MeetingId, file: FileId) -> Option<&StoredObject> {
        if file == ARCHIVE_FILE {
            return self.archive(meeting).map(|archive| &archive.object);
        }
        self.objects.get(&(meeting, file)).map(|object| &**object)
    }

    /// The objects of all meetings, each with its meeting and file id.
    pub fn objects(&self) -> impl Iterator<Item = (MeetingId, FileId, &StoredObject)> {
        self.objects_after(None)
    }

    /// The part of [`Self::objects`] that follows a key. A long pass continues with this in a later state.
    pub fn objects_after(
        &self,
        key: Option<(MeetingId, FileId)>,
    ) -> impl Iterator<Item = (MeetingId, FileId, &StoredObject)> {
        let range = (key.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded);
        let mut files = self.objects.range(range).map(|((meeting, file), one)| (*meeting, *file, &**one)).peekable();
        // An archive has the highest file id of its meeting.
        let start =
            |(meeting, file)| if file == ARCHIVE_FILE { Bound::Excluded(meeting) } else { Bound::Included(meeting) };
        let archives = self.archives.range((key.map_or(Bound::Unbounded, start), Bound::Unbounded));
        let mut archives = archives.map(|(meeting, archive)| (*meeting, ARCHIVE_FILE, &archive.object)).peekable();
        std::iter::from_fn(move || {
            let is_first = |archive: &(MeetingId, _, _)| files.peek().is_none_or(|file| archive.0 < file.0);
            archives.next_if(is_first).or_else(|| files.next())
        })
    }

    /// When this state was last restored from a backup. The bucket can have objects from before that time which the
    /// backup does not know. They are kept until the operator deletes them.
    #[must_use]
    pub fn restored_at(&self) -> Option<Timestamp> {
        self.restores.values().copied().max()
    }

    /// The objects that were changed or deleted since an older state, with their old records.
    pub fn objects_changed_since<'s>(
        &'s self,
        old: &'s Self,
    ) -> impl Iterator<Item = (MeetingId, FileId, &'s StoredObject)> {
        let (files, archives) = (self.objects.changed_since(&old.objects), self.archives.changed_since(&old.archives));
        let archives = archives.map(|(meeting, before)| (*meeting, ARCHIVE_FILE, &before.object));
        files.map(|((meeting, file), before)| (*meeting, *file, &**before)).chain(archives)
    }

    /// The storage used by a meeting's files, without its recordings.
    #[must_use]
    pub fn storage_use(&self, meeting: MeetingId) -> StorageUse {
        let stored = self.index.storage.get(&meeting).copied().unwrap_or_default();
        StorageUse { bytes: stored.bytes.saturating_sub(self.gap_bytes(meeting)), ..stored }
    }

    /// The storage used by a meeting's recordings.
    #[must_use]
    pub fn recorded_storage_use(&self, meeting: MeetingId) -> StorageUse {
        self.index.recorded_storage.get(&meeting).copied().unwrap_or_default()
    }

    /// The bytes used by a tenant's objects, including recordings.
    #[must_use]
    pub fn stored_bytes_of(&self, tenant: &TenantId) -> u64 {
        self.index.tenant_storage.get(tenant).copied().unwrap_or(0).saturating_sub(self.gap_bytes_of(tenant))
    }

    /// How many more bytes of files can be stored for a meeting; `None` if there is no limit.
    #[must_use]
    pub fn free_storage(&self, meeting: MeetingId, quota: StorageQuota) -> Option<u64> {
        let of_tenant = self.meeting(meeting).map_or(0, |record| self.stored_bytes_of(&record.tenant));
        let limits = [(quota.per_meeting, self.storage_use(meeting).bytes), (quota.per_tenant, of_tenant)];
        limits.into_iter().filter(|(limit, _)| *limit > 0).map(|(limit, used)| limit.saturating_sub(used)).min()
    }

    /// Checks that another file of this size can be stored for a meeting.
    ///
    /// # Errors
    /// The limit that it would exceed.
    pub fn check_storage(&self, meeting: MeetingId, size: u64, quota: StorageQuota) -> Result<(), Rejection> {
        self.check_limits(meeting, size, quota, self.storage_use(meeting), OBJECTS_MAX)
    }

    /// Checks that another object of this size can be stored for the recordings of a meeting.
    pub(crate) fn check_recorded_storage(
        &self,
        meeting: MeetingId,
        size: u64,
        quota: StorageQuota,
    ) -> Result<(), Rejection> {
        self.check_limits(meeting, size, quota, self.recorded_storage_use(meeting), RECORDED_OBJECTS_MAX)
    }

    fn check_limits(
        &self,
        meeting: MeetingId,
        size: u64,
        quota: StorageQuota,
        used: StorageUse,
        objects_max: u32,
    ) -> Result<(), Rejection> {
        if used.objects >= objects_max {
            return Err(Rejection::TooManyObjects { limit: objects_max });
        }
        let tenant = &self.meeting(meeting).ok_or(Rejection::MeetingNotFound)?.tenant;
        let exceeds = |limit: u64, used: u64| limit > 0 && used.saturating_add(size) > limit;
        if exceeds(quota.per_meeting, used.bytes) {
            return Err(Rejection::MeetingStorageFull { limit: quota.per_meeting });
        }
        if exceeds(quota.per_tenant, self.stored_bytes_of(tenant)) {
            return Err(Rejection::TenantStorageFull { limit: quota.per_tenant });
        }
        Ok(())
    }

    /// Changes the list of nodes with a copy of an object, and drops removed nodes from it.
    fn change_copies(
        &mut self,
        meeting: MeetingId,
        file: FileId,
        id: ObjectId,
        change: impl FnOnce(&mut Vec<NodeId>, &Self) -> Result<(), Rejection>,
    ) -> Result<(), Rejection> {
        let object = self.object(meeting, file).filter(|object| object.id == id).ok_or(Rejection::ObjectNotFound)?;
        let ObjectPlace::Nodes(nodes) = &object.place else { return Err(Rejection::ObjectNotFound) };
        let mut nodes: Vec<NodeId> = nodes.iter().copied().filter(|node| self.is_member(*node)).collect();
        change(&mut nodes, self)?;
        nodes.sort_unstable();
        self.set_place(meeting, file, ObjectPlace::Nodes(nodes));
        Ok(())
    }

    /// Changes where an existing object is stored.
    pub(crate) fn set_place(&mut self, meeting: MeetingId, file: FileId, place: ObjectPlace) {
        if let Some(mut archive) = self.archive(meeting).filter(|_| file == ARCHIVE_FILE).cloned() {
            archive.object.place = place;
            self.archives.insert(meeting, Arc::new(archive));
        } else if let Some(object) = self.objects.get(&(meeting, file)) {
            let object = Arc::new(StoredObject { place, ..StoredObject::clone(object) });
            self.objects.insert((meeting, file), object);
        }
    }

    /// Records the stored object for a new file. The meeting must exist.
    pub(crate) fn put_object(&mut self, meeting: MeetingId, file: FileId, object: Arc<StoredObject>, of: ContentOf) {
        self.count_object(meeting, &object, of, true);
        self.objects.insert((meeting, file), object);
    }

    pub(crate) fn remove_object(&mut self, meeting: MeetingId, file: FileId, of: ContentOf) {
        if let Some(object) = self.objects.remove(&(meeting, file)) {
            self.count_object(meeting, &object, of, false);
            self.announce_deletion(meeting, file, &object);
        }
    }

    /// Removes the object of a file or recording while its meeting is archived.
    pub(crate) fn remove_archived_object(&mut self, meeting: &Meeting, file: FileId) {
        if let Some(object) = self.objects.remove(&(meeting.id, file)) {
            self.index.count_for_tenant(&meeting.tenant, &object, false);
            self.announce_deletion(meeting.id, file, &object);
        }
    }

    /// Before cluster version 7, tells the nodes about the deletion of an object whose record they may never have seen.
    pub(crate) fn announce_deletion(&mut self, meeting: MeetingId, file: FileId, object: &StoredObject) {
        if !self.queues_deletions() && self.now.millis_since(created_at(object.id)) < NEW_MS {
            self.emit(EventKind::NewObjectDeleted { meeting, file, object: object.id });
        }
    }

    fn count_object(&mut self, meeting: MeetingId, object: &StoredObject, of: ContentOf, is_stored: bool) {
        if let Some(record) = self.meetings.get(&meeting) {
            self.index.count_object(meeting, &record.tenant, object, of, is_stored);
        }
    }
}

/// The creation time of an object, taken from its id.
fn created_at(object: ObjectId) -> Timestamp {
    let time = object.uuid().get_timestamp().map_or(0, |time| time.to_unix().0);
    Timestamp::from_millis(i64::try_from(time).unwrap_or(i64::MAX).saturating_mul(1_000))
}

impl Index {
    /// Adds an object to the storage use of its meeting and tenant, or subtracts it.
    pub(crate) fn count_object(
        &mut self,
        meeting: MeetingId,
        tenant: &TenantId,
        object: &StoredObject,
        of: ContentOf,
        is_stored: bool,
    ) {
        let storage = match of {
            ContentOf::File => &mut self.storage,
            ContentOf::Recording => &mut self.recorded_storage,
        };
        let StorageUse { objects, bytes } = storage.get(&meeting).copied().unwrap_or_default();
        let of_meeting = if is_stored {
            StorageUse { objects: objects + 1, bytes: bytes + object.size }
        } else {
            StorageUse { objects: objects - 1, bytes: bytes - object.size }
        };
        if of_meeting.objects == 0 {
            storage.remove(&meeting);
        } else {
            storage.insert(meeting, of_meeting);
        }
        self.count_for_tenant(tenant, object, is_stored);
    }

    /// Adds an object to the storage use of its tenant, or subtracts it. Archived meetings have no count of their own.
    pub(crate) fn count_for_tenant(&mut self, tenant: &TenantId, object: &StoredObject, is_stored: bool) {
        let before = self.tenant_storage.get(tenant).copied().unwrap_or(0);
        match if is_stored { before + object.size } else { before - object.size } {
            0 => self.tenant_storage.remove(tenant),
            bytes => self.tenant_storage.insert(tenant.clone(), bytes),
        };
    }
}
