//! Documents that a platform has sent for a running meeting. They wait for a host's browser to turn them into slides.

use std::sync::Arc;

use crate::format::struct_layout;
use crate::model::{FileId, MeetingId, StorageQuota, StoredObject, Timestamp};
use crate::state::objects::ContentOf;
use crate::state::{FileRejection, Rejection, State};

/// The maximum number of waiting documents of a meeting.
pub const DOCUMENTS_MAX: usize = 20;

/// A document. It is ready once [`State::object`] has its content.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Document {
    pub name: String,
    pub added_at: Timestamp,
    /// Why it will never be ready.
    pub error: Option<String>,
    /// The attendees are to get it as a file.
    pub is_downloadable: bool,
}

struct_layout!(Document { name, added_at, error } since 6 { is_downloadable });

impl State {
    #[must_use]
    pub fn document(&self, meeting: MeetingId, id: FileId) -> Option<&Document> {
        self.documents.get(&(meeting, id))
    }

    /// The documents of a meeting, oldest first.
    pub fn documents(&self, meeting: MeetingId) -> impl Iterator<Item = (FileId, &Document)> {
        self.documents.prefixed(&meeting, None).map(|((_, id), document)| (*id, document))
    }

    pub(super) fn check_document_count(&self, meeting: MeetingId, new: usize) -> Result<(), Rejection> {
        if self.documents(meeting).count() + new > DOCUMENTS_MAX { Err(Rejection::TooLarge) } else { Ok(()) }
    }

    pub(super) fn add_documents(
        &mut self,
        meeting: MeetingId,
        new: &[(FileId, String)],
        downloadable: &[FileId],
    ) -> Result<(), Rejection> {
        let hands_out = !self.room_settings(meeting).ok_or(Rejection::MeetingEnded)?.forbids_handouts;
        self.check_document_count(meeting, new.len())?;
        for (id, name) in new {
            let (name, is_downloadable) = (name.clone(), hands_out && downloadable.contains(id));
            self.documents.insert((meeting, *id), Document { name, added_at: self.now, error: None, is_downloadable });
        }
        Ok(())
    }

    fn loading_document(&self, meeting: MeetingId, id: FileId) -> Result<&Document, FileRejection> {
        self.document(meeting, id).filter(|_| self.object(meeting, id).is_none()).ok_or(FileRejection::NotFound)
    }

    pub(super) fn store_document(
        &mut self,
        meeting: MeetingId,
        id: FileId,
        object: &Arc<StoredObject>,
        quota: StorageQuota,
    ) -> Result<(), Rejection> {
        self.loading_document(meeting, id)?;
        self.check_storage(meeting, object.size, quota)?;
        self.put_object(meeting, id, Arc::clone(object), ContentOf::File);
        Ok(())
    }

    pub(super) fn fail_document(&mut self, meeting: MeetingId, id: FileId, error: &str) -> Result<(), Rejection> {
        let failed = Document { error: Some(error.to_owned()), ..self.loading_document(meeting, id)?.clone() };
        self.documents.insert((meeting, id), failed);
        Ok(())
    }

    pub(super) fn delete_document(&mut self, meeting: MeetingId, id: FileId) {
        if self.documents.remove(&(meeting, id)).is_some() {
            self.remove_object(meeting, id, ContentOf::File);
        }
    }
}
