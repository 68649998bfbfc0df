//! Objects that are being written, and have no record yet.
//!
//! ```text
//! BeginUpload ─► write ─┬─► a command records the object
//!                       └─► AbandonUploads ─► the queue of deletions
//! ```
//!
//! **Invariant:** an object that was abandoned or swept never gets a record, since it may be deleted already.

use std::time::Duration;

use crate::format::struct_layout;
use crate::model::{MeetingId, NodeId, ObjectId, StoredObject, Timestamp};
use crate::state::{
    AUDIT_TRAIL, ArchiveCommand, AuditCommand, Command, FileCommand, PlatformCommand, RecordingCommand, Rejection,
    State, WhiteboardCommand,
};

/// An upload that begins this long after an erasure can still have content that its node has read before.
const PREPARATION_MAX: Duration = Duration::from_mins(1);

/// An object that a node has announced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Upload {
    pub node: NodeId,
    /// Whether the leader has abandoned it while its node was down. That node may have been cut off and still writing,
    /// so the row stays until the node abandons it too.
    pub is_abandoned: bool,
    is_in_bucket: bool,
    since: Timestamp,
}

/// What decides about uploads, besides their own rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct UploadMarks {
    /// Objects up to this id get a record only while their upload is running.
    fence: Option<ObjectId>,
    /// The time of the latest erasure.
    erased_at: Option<Timestamp>,
}

struct_layout!(Upload { node, is_abandoned, is_in_bucket, since });
struct_layout!(UploadMarks { fence, erased_at });

impl Command {
    /// The objects for which this command makes a record, and their meeting.
    #[expect(clippy::wildcard_enum_match_arm, reason = "few commands have an object")]
    fn new_objects(&self) -> Option<(MeetingId, Vec<&StoredObject>)> {
        match self {
            Self::Archive(
                ArchiveCommand::Seal { meeting, object, .. }
                | ArchiveCommand::SealSegment { meeting, object, .. }
                | ArchiveCommand::Pack { meeting, object, .. },
            )
            | Self::File(FileCommand::Add { meeting, object, .. })
            | Self::Platform(PlatformCommand::StoreDocument { meeting, object, .. })
            | Self::Recording(
                RecordingCommand::AddPart { meeting, object, .. }
                | RecordingCommand::ReplacePart { meeting, part: Some((_, object)), .. }
                | RecordingCommand::Finish { meeting, object, .. }
                | RecordingCommand::SetComposition { meeting, object: Some(object), .. },
            ) => Some((*meeting, vec![&**object])),
            Self::Recording(RecordingCommand::JoinParts { meeting, joined: Some(joined), .. }) => {
                Some((*meeting, vec![&*joined.object]))
            }
            Self::Whiteboard(WhiteboardCommand::AddSlide { meeting, slide, .. }) => {
                Some((*meeting, vec![&*slide.small, &*slide.large]))
            }
            Self::Archive(ArchiveCommand::Split { meeting, pieces, .. }) => {
                Some((*meeting, pieces.iter().map(|piece| &*piece.object).collect()))
            }
            Self::Audit(AuditCommand::Seal { object, .. }) => Some((AUDIT_TRAIL, vec![&**object])),
            _ => None,
        }
    }
}

impl State {
    /// The objects that nodes have announced, and that have no record yet.
    pub fn uploads(&self) -> impl Iterator<Item = (ObjectId, &Upload)> {
        self.uploads.iter().map(|(object, upload)| (*object, upload))
    }

    /// Whether an object was announced, and can still get a record.
    #[must_use]
    pub fn is_uploading(&self, object: ObjectId) -> bool {
        self.uploads.get(&object).is_some_and(|upload| !upload.is_abandoned)
    }

    /// When the uploads began that may have erased data.
    pub(super) fn uploads_before_erasure(&self) -> impl Iterator<Item = Timestamp> {
        let until = self.upload_marks().erased_at.map(|at| at.after(PREPARATION_MAX));
        let possible = self.uploads.values().filter(|upload| !upload.is_abandoned || self.is_node_up(upload.node));
        possible.map(|upload| upload.since).filter(move |since| Some(*since) <= until)
    }

    fn upload_marks(&self) -> UploadMarks {
        self.upload_marks.get(&0).copied().unwrap_or_default()
    }

    pub(super) fn note_erasure_time(&mut self) {
        self.upload_marks.insert(0, UploadMarks { erased_at: Some(self.now), ..self.upload_marks() });
    }

    /// Rejects a command whose object may have been deleted.
    pub(crate) fn check_uploads(&self, command: &Command) -> Result<(), Rejection> {
        let Some((meeting, objects)) = command.new_objects() else { return Ok(()) };
        let fence = self.upload_marks().fence;
        // A node repeats a command whose response was lost, so its object can have a record already.
        let is_intact = |id: ObjectId| Some(id) > fence || self.is_uploading(id) || self.has_object(meeting, id);
        if objects.iter().all(|object| is_intact(object.id)) { Ok(()) } else { Err(Rejection::UploadAbandoned) }
    }

    /// Whether a meeting has a record of an object. This visits all its objects.
    pub(super) fn has_object(&self, meeting: MeetingId, id: ObjectId) -> bool {
        self.archive(meeting).is_some_and(|archive| archive.object.id == id)
            || self.objects.prefixed(&meeting, None).any(|(_, object)| object.id == id)
    }

    pub(super) fn begin_upload(&mut self, object: ObjectId, node: NodeId, is_in_bucket: bool) {
        self.uploads.insert(object, Upload { node, is_abandoned: false, is_in_bucket, since: self.now });
    }

    pub(super) fn abandon_upload(&mut self, object: ObjectId, by: NodeId) {
        let Some(upload) = self.uploads.remove(&object) else { return };
        if upload.node != by && self.is_member(upload.node) {
            self.uploads.insert(object, Upload { is_abandoned: true, ..upload });
        }
        self.fence_uploads(object);
        self.queue_deletion(object, upload.is_in_bucket, true);
    }

    pub(super) fn fence_uploads(&mut self, object: ObjectId) {
        let marks = self.upload_marks();
        self.upload_marks.insert(0, UploadMarks { fence: marks.fence.max(Some(object)), ..marks });
    }
}
