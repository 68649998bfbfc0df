//! The queue of objects that the storage still has to delete (`cluster/adr/0030-deletions.md`).
//!
//! `apply` queues every object whose record an entry has removed, so no feature knows of the queue. The leader deletes
//! from the bucket. A disk can have a copy that no record lists, so every node deletes every object from its own.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use uuid::Uuid;

use crate::format::struct_layout;
use crate::model::{
    FileId, MeetingId, Node, NodeId, NodeStatus, ObjectId, ObjectPlace, StoredObject, TenantId, Timestamp,
};
use crate::state::archives::packs::is_pack;
use crate::state::jobs::Declaration;
use crate::state::tables::Table;
use crate::state::{ARCHIVE_FILE, Archive, Backlog, Backoff, EventKind, Job, Queue, State};

/// Holds the failures of the deletions from the bucket.
pub const BUCKET_DELETION_JOB: Job =
    Job { queue: Queue::Deletions, meeting: MeetingId::from_uuid(Uuid::nil()), item: 0 };

/// Holds the reason why a requested sweep of the bucket is not complete.
pub const BUCKET_SWEEP_JOB: Job = Job { item: 1, ..BUCKET_DELETION_JOB };

/// Attempts are cheap, and erasures wait for them.
pub(crate) const QUEUE: Declaration = Declaration {
    count: Some(count),
    backoff: Backoff { first: Duration::from_secs(1), longest: Duration::from_secs(15) },
    ..Declaration::RECORDED
};

/// The ranks in `bucket_deletions`.
const ERASURE: u32 = 0;
const ROUTINE: u32 = 1;

/// An object that the nodes delete from their disks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DiskDeletion {
    since: Timestamp,
    /// The key of the object's record, if it still has one. Then only the copies that it does not list are deleted.
    record: Option<(MeetingId, FileId)>,
}

/// A request to delete all objects without a record from a disk or the bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SweepRequest {
    /// The log index of the latest request.
    revision: u64,
    since: Timestamp,
}

struct_layout!(DiskDeletion { since, record });
struct_layout!(SweepRequest { revision, since });

/// The tables that [`State::settle_objects`] compares, as they were before an entry.
pub(crate) struct ObjectRecords {
    objects: Table<(MeetingId, FileId), Arc<StoredObject>>,
    archives: Table<MeetingId, Arc<Archive>>,
    nodes: Table<NodeId, Node>,
}

fn count(state: &State, tenant: Option<&TenantId>, backlog: &mut Backlog) {
    // A deleted object belongs to no tenant.
    if tenant.is_some() {
        return;
    }
    let cause = |job: Job| state.job(job).map(|record| record.cause.as_str());
    let failure = cause(BUCKET_DELETION_JOB);
    state.bucket_deletions.values().for_each(|since| backlog.add(Some(*since), failure));
    state.disk_deletions.values().for_each(|deletion| backlog.add(Some(deletion.since), None));
    state.uploads_before_erasure().for_each(|since| backlog.add(Some(since), None));
    for (place, request) in state.sweeps.iter() {
        let problem = match place {
            Some(node) if !state.is_node_up(*node) => Some("a node that is down may have deleted files on its disk"),
            Some(_) => None,
            None => cause(BUCKET_SWEEP_JOB),
        };
        backlog.add(Some(request.since), problem);
    }
}

impl State {
    /// Whether the cluster has the queue of deletions, and records uploads.
    #[must_use]
    pub fn queues_deletions(&self) -> bool {
        self.cluster_version() >= 7
    }

    /// The amount of work after which no stored object has erased or deleted data.
    #[must_use]
    pub fn pending_erasures(&self) -> usize {
        let queued = self.bucket_deletions.len() + self.disk_deletions.len() + self.sweeps.len();
        // An older cluster version can't tell what is left. Its upgrade requests a sweep.
        let is_unknown = !self.queues_deletions() && self.forgot_at > 0;
        self.pending_rewrites() + queued + self.uploads_before_erasure().count() + usize::from(is_unknown)
    }

    /// The erasures for which recorded objects still have to be replaced. A hold puts that off on purpose.
    fn pending_rewrites(&self) -> usize {
        let recordings = self.recording_erasures.keys().filter_map(|(key, _)| self.recordings.get(key));
        self.deferred_work_count() + recordings.filter(|recording| !recording.is_held).count()
    }

    /// The objects to delete from the bucket. Those of erasures come first.
    pub fn bucket_deletions(&self) -> impl Iterator<Item = ObjectId> {
        self.bucket_deletions.keys().map(|(_, object)| *object)
    }

    /// The objects that a node still has to delete from its disk, oldest first. Each comes with the log index at which it
    /// was queued, and with the key of its record if it still has one.
    pub fn disk_deletions(&self, node: NodeId) -> impl Iterator<Item = (u64, ObjectId, Option<(MeetingId, FileId)>)> {
        let next = (self.disk_progress_of(node) + 1, ObjectId::from_uuid(Uuid::nil()));
        self.disk_deletions.range(next..).map(|((revision, object), deletion)| (*revision, *object, deletion.record))
    }

    /// The log index at which a sweep of a node's disk, or with `None` of the bucket, was requested.
    #[must_use]
    pub fn sweep_request(&self, place: Option<NodeId>) -> Option<u64> {
        self.sweeps.get(&place).map(|request| request.revision)
    }

    fn disk_progress_of(&self, node: NodeId) -> u64 {
        self.disk_progress.get(&node).copied().unwrap_or(0)
    }

    pub(super) fn is_node_up(&self, node: NodeId) -> bool {
        self.node(node).is_some_and(|node| node.status == NodeStatus::Up)
    }

    pub(crate) fn object_records(&self) -> ObjectRecords {
        ObjectRecords { objects: self.objects.clone(), archives: self.archives.clone(), nodes: self.nodes.clone() }
    }

    /// Completes the uploads that an entry has recorded, and queues the objects and copies that it has released.
    pub(crate) fn settle_objects(&mut self, before: &ObjectRecords) {
        if !self.queues_deletions() {
            return;
        }
        if self.forgot_at == self.revision {
            self.note_erasure_time();
        }
        if !self.objects.is_same(&before.objects) || !self.archives.is_same(&before.archives) {
            self.settle_records(before);
        }
        if !self.nodes.is_same(&before.nodes) {
            self.trim_disk_deletions();
        }
    }

    fn settle_records(&mut self, before: &ObjectRecords) {
        let (objects, archives) = (self.objects.clone(), self.archives.clone());
        let files = objects.changes(&before.objects).map(|(key, old, new)| (*key, [old, new].map(|one| Some(&**one?))));
        let archived = archives.changes(&before.archives);
        let archived = archived.map(|(id, old, new)| ((*id, ARCHIVE_FILE), [old, new].map(|one| Some(&one?.object))));
        let changes: Vec<_> = files.chain(archived).collect();
        let recorded: BTreeSet<ObjectId> = changes.iter().filter_map(|(_, [_, new])| new.map(|new| new.id)).collect();
        for object in &recorded {
            self.uploads.remove(object);
        }
        let mut is_erasing = None;
        for (key, [old, new]) in changes {
            let Some(old) = old else { continue };
            let keeps_copies = |new: &StoredObject| old.place.nodes().iter().all(|one| new.place.nodes().contains(one));
            if !recorded.contains(&old.id) {
                // A pack is replaced only when one of its files has been deleted.
                let is_erasure = is_pack(key.1) || *is_erasing.get_or_insert_with(|| self.is_erasing());
                self.queue_deletion(old.id, old.place == ObjectPlace::Bucket, is_erasure);
            } else if new.is_some_and(|new| new.id == old.id && !keeps_copies(new)) {
                self.disk_deletions
                    .insert((self.revision, old.id), DiskDeletion { since: self.now, record: Some(key) });
            }
        }
    }

    fn is_erasing(&self) -> bool {
        self.forgot_at == self.revision || self.pending_rewrites() > 0
    }

    pub(super) fn queue_deletion(&mut self, object: ObjectId, is_in_bucket: bool, is_erasure: bool) {
        if is_in_bucket {
            self.bucket_deletions.insert((if is_erasure { ERASURE } else { ROUTINE }, object), self.now);
        } else {
            self.disk_deletions.insert((self.revision, object), DiskDeletion { since: self.now, record: None });
        }
    }

    /// Deletes the new object of a command that has become obsolete. It may have data that has just been erased.
    pub(crate) fn discard_object(&mut self, meeting: MeetingId, file: FileId, object: &StoredObject) {
        if !self.queues_deletions() {
            self.emit(EventKind::NewObjectDeleted { meeting, file, object: object.id });
        } else if !self.has_object(meeting, object.id) {
            if self.uploads.remove(&object.id).is_some() {
                self.fence_uploads(object.id);
            }
            self.queue_deletion(object.id, object.place == ObjectPlace::Bucket, true);
        }
    }

    pub(super) fn finish_bucket_deletions(&mut self, objects: &[ObjectId]) {
        for object in objects {
            self.bucket_deletions.remove(&(ERASURE, *object));
            self.bucket_deletions.remove(&(ROUTINE, *object));
        }
        if self.bucket_deletions.is_empty() {
            self.remove_job(BUCKET_DELETION_JOB);
        }
    }

    pub(super) fn finish_disk_deletions(&mut self, node: NodeId, revision: u64) {
        self.disk_progress.insert(node, revision.max(self.disk_progress_of(node)));
        self.trim_disk_deletions();
    }

    /// Drops the deletions that all running nodes have done. A node that is down sweeps its disk instead, so that the
    /// queue does not grow during its absence.
    fn trim_disk_deletions(&mut self) {
        let known = self.disk_progress.keys().chain(self.sweeps.keys().flatten());
        for removed in known.copied().filter(|node| self.node(*node).is_none()).collect::<Vec<NodeId>>() {
            self.disk_progress.remove(&removed);
            self.sweeps.remove(&Some(removed));
        }
        if self.disk_deletions.is_empty() {
            return;
        }
        let (up, down): (Vec<NodeId>, Vec<NodeId>) = self.nodes.keys().partition(|node| self.is_node_up(**node));
        let until = up.into_iter().map(|node| self.disk_progress_of(node)).min().unwrap_or(0);
        let done: Vec<_> = self.disk_deletions.keys().copied().take_while(|(revision, _)| *revision <= until).collect();
        let Some(&(last, _)) = done.last() else { return };
        for key in done {
            self.disk_deletions.remove(&key);
        }
        for node in down {
            if self.disk_progress_of(node) < last {
                self.request_sweep(Some(node));
            }
        }
    }

    /// Has the objects deleted that older cluster versions have left behind.
    pub(crate) fn begin_deletions(&mut self) {
        if self.totals.meetings > 0 {
            let places: Vec<Option<NodeId>> = self.nodes.keys().copied().map(Some).chain([None]).collect();
            places.into_iter().for_each(|place| self.request_sweep(place));
        }
    }

    pub(super) fn request_sweep(&mut self, place: Option<NodeId>) {
        let since = self.sweeps.get(&place).map_or(self.now, |request| request.since);
        self.sweeps.insert(place, SweepRequest { revision: self.revision, since });
    }

    pub(super) fn finish_sweep(&mut self, place: Option<NodeId>, request: u64) {
        if self.sweep_request(place) == Some(request) {
            self.sweeps.remove(&place);
            if place.is_none() {
                self.remove_job(BUCKET_SWEEP_JOB);
                self.forget_former_folders();
            }
        }
    }
}
