//! The content of an archive: a complete [`State`] with one meeting, encoded as a list of rows.
//!
//! The rows and index entries of a meeting move in bulk. No other meeting shares their keys, so they can be added and
//! removed without knowing what they mean.

use std::sync::Arc;

use sha2::{Digest, Sha256};

use crate::model::{MeetingId, StoredObject};
use crate::record::{decode, encode};
use crate::state::content::declarations;
use crate::state::tables::Merge;
use crate::state::{Row, RowError, State};

/// The rows of one meeting or of segments, with their index.
#[derive(Debug)]
pub struct Content(pub(super) State);

impl Content {
    /// Decodes an archive. Returns `None` if the bytes don't match the object's hash.
    #[must_use]
    pub fn decode(object: &StoredObject, bytes: &[u8]) -> Option<Self> {
        Self::decode_hashed(&object.sha256, bytes)
    }

    pub(super) fn decode_hashed(sha256: &[u8; 32], bytes: &[u8]) -> Option<Self> {
        let rows: Vec<Row> = (Sha256::digest(bytes)[..] == *sha256).then(|| decode(bytes).ok())??;
        State::from_rows_uncounted(rows.into_iter().map(Ok::<_, RowError>)).ok().map(Self)
    }
}

impl State {
    /// The bytes of a meeting's archive. The same rows always give the same bytes. `None` if the meeting is not resident.
    #[must_use]
    pub fn archive_bytes(&self, meeting: MeetingId) -> Option<Vec<u8>> {
        self.meeting(meeting)?;
        self.rows_of(meeting).encoded_rows()
    }

    pub(super) fn encoded_rows(&self) -> Option<Vec<u8>> {
        let empty = Self::default();
        let rows = self.changes_since(&empty).map(|change| change.ok().and_then(|one| Some((one.key, one.after?))));
        Some(encode(&rows.collect::<Option<Vec<Row>>>()?))
    }

    /// The content of a resident meeting.
    #[must_use]
    pub fn content_of(&self, meeting: MeetingId) -> Content {
        Content(self.rows_of(meeting).with_rebuilt_index())
    }

    /// A state with the rows of one meeting, and no index.
    fn rows_of(&self, meeting: MeetingId) -> Self {
        let mut rows = Self { cluster_version: self.cluster_version, ..Self::default() };
        rows.copy_records(self, meeting);
        declarations().for_each(|kind| (kind.tables.copy)(&mut rows, self, meeting));
        if let Some(record) = self.meeting(meeting) {
            rows.rooms.copy_prefixed(&self.rooms, &record.room);
        }
        // These rows stay in memory. The archive has a copy, because the index of the moved rows depends on them.
        rows.objects.copy_prefixed(&self.objects, &meeting);
        rows
    }

    /// The record of an archived meeting without its rows, for deleting a meeting whose archive is lost.
    #[must_use]
    pub fn content_without_rows(&self, meeting: MeetingId) -> Content {
        let mut rows = Self::default();
        if let Some(record) = self.listed_meeting(meeting) {
            rows.meetings.insert(meeting, Arc::new(record.into_owned()));
        }
        Content(rows.with_rebuilt_index())
    }

    /// A view for reading one archived meeting as if it were resident. The view lacks the content of all other meetings,
    /// which is why it takes constant time.
    #[must_use]
    pub fn with_content(self: &Arc<Self>, content: &Content) -> Arc<Self> {
        let mut view = Self::clone(self);
        view.merge(&content.0, Merge::Replace);
        for meeting in content.0.meetings.keys() {
            view.archives.remove(meeting);
        }
        view.index.whole = Some(Arc::clone(self));
        Arc::new(view)
    }

    /// The state that a view was made from, or else this state.
    #[must_use]
    pub fn whole(self: &Arc<Self>) -> &Arc<Self> {
        self.index.whole.as_ref().unwrap_or(self)
    }

    pub(super) fn remove_content(&mut self, content: &Content) {
        self.merge(&content.0, Merge::Remove);
    }

    pub(super) fn add_content(&mut self, mut content: Content) {
        if content.0.meetings().any(|meeting| meeting.updated_at > self.now) {
            // The cluster time was set back while the meeting was archived.
            (content.0.now, content.0.revision) = (self.now, self.revision);
            content.0.clamp_times_in_meetings(self.now);
        }
        self.merge(&content.0, Merge::Add);
    }

    fn merge(&mut self, other: &Self, merge: Merge) {
        self.merge_records(other, merge);
        self.rooms.merge(&other.rooms, merge);
        self.index.merge_records(&other.index, merge);
        declarations().for_each(|kind| (kind.tables.merge)(self, other, merge));
    }
}
