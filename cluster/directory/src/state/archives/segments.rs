//! The archives of a series. The series and its participants stay resident, so that a start or a join never reads the
//! storage. The content of its past occurrences moves into **segments**: archives that each hold one [`SegmentKind`].
//!
//! A row is either resident or in exactly one segment. Readers add segments to a copy of the state ([`rows`]). A command
//! that changes old content is rejected until the segments of that kind are restored ([`needs`]). An erasure restores only
//! the segments that name the person ([`people`]).

pub(crate) mod erasure;
pub(crate) mod needs;
pub(crate) mod people;
mod rows;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use uuid::Uuid;

use super::command::is_content_of;
use super::content::Content;
use super::{ARCHIVE_FILE, ArchiveObject};
use crate::format::struct_layout;
use crate::model::{FileId, Meeting, MeetingId, MeetingStatus, MeetingType, ObjectId, StoredObject, Timestamp};
use crate::state::content::archiving::all_segments;
use crate::state::content::{ContentKind, Limit, SegmentKind, declarations};
use crate::state::eviction::Size;
use crate::state::features::quotas::ledger::ROW_BYTES;
use crate::state::invariant::ensure;
use crate::state::{Rejection, State};

/// A segment of fewer bytes is merged with the next one of its kind, so that a series has few objects and rows.
const SMALL_BYTES: u64 = if cfg!(test) { 200 } else { 64 * 1024 };

/// A segment ends with the entry that brings it to this size, as quotas count it. A restore takes about six times as much
/// memory on every node.
pub(crate) const SEGMENT_BYTES: u64 = if cfg!(test) { 20_000 } else { 4_000_000 };

/// Segments of more bytes than this in total are never brought into memory together for an erasure or for one archive.
pub(super) const ARCHIVE_BYTES_MAX: u64 = 4 * SEGMENT_BYTES;

/// What stays in memory of a segment. Its object is recorded like that of a file, under [`file_of`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Segment {
    pub(super) kind: SegmentKind,
    /// The end of the latest occurrence when it was sealed. None of its content is newer.
    pub(crate) until: Timestamp,
    /// The number of its entries, as the limit of their kind counts them.
    pub(super) entries: u64,
    /// The size of its rows as quotas count it, in bytes.
    pub(crate) bytes: u64,
    /// The end of the oldest occurrence that had content which can expire, when it was sealed.
    pub(crate) oldest_expirable: Option<Timestamp>,
    /// The [`people`] whom it names. Without a list, it may name anybody.
    pub(super) people: Option<Box<[u32]>>,
}

struct_layout!(Segment { kind, until, entries, bytes, oldest_expirable } since 7 { people });

/// The file id of the segment that was sealed at a log index. No real file has such an id, since those are UUIDv7.
pub(super) const fn file_of(sealed: u64) -> FileId {
    FileId::from_uuid(Uuid::from_u64_pair(u64::MAX, sealed))
}

/// Whether a file id is that of an archive or of a segment.
#[must_use]
pub const fn is_archive_file(file: FileId) -> bool {
    file.uuid().as_u64_pair().0 == u64::MAX
}

impl State {
    /// Whether a meeting stays resident, and archives its content in segments.
    #[must_use]
    pub fn uses_segments(&self, meeting: &Meeting) -> bool {
        let is_series = meeting.meeting_type == MeetingType::Recurring && meeting.status != MeetingStatus::Ended;
        is_series && !meeting.is_dormant() && self.cluster_version() >= 4 || self.outgrows_archive(meeting.id)
    }

    /// Whether segments have a size limit and a list of people.
    pub(super) fn bounds_segments(&self) -> bool {
        self.cluster_version() >= 7
    }

    /// Whether a series keeps its segments even when it is over or dormant, because one archive would be too large.
    pub(super) fn outgrows_archive(&self, id: MeetingId) -> bool {
        self.bounds_segments() && (self.has_large_segments(id) || self.has_too_many_occurrences_for_archive(id))
    }

    pub(super) fn has_large_segments(&self, id: MeetingId) -> bool {
        self.segments(id).map(|(_, segment)| segment.bytes).sum::<u64>() > ARCHIVE_BYTES_MAX
    }

    /// The segment with this key, if it still has this object.
    pub(super) fn segment_with(&self, key @ (id, sealed): (MeetingId, u64), object: ObjectId) -> Option<&Segment> {
        self.segments.get(&key).filter(|_| self.object(id, file_of(sealed)).is_some_and(|one| one.id == object))
    }

    /// The segments of a series, oldest first, each with the log index at which it was sealed.
    pub(crate) fn segments(&self, series: MeetingId) -> impl DoubleEndedIterator<Item = (u64, &Segment)> {
        self.segments.prefixed(&series, None).map(|((_, sealed), segment)| (*sealed, segment))
    }

    fn segments_of(&self, series: MeetingId, kind: SegmentKind) -> impl Iterator<Item = (u64, &Segment)> {
        self.segments(series).filter(move |(_, segment)| segment.kind == kind)
    }

    /// The number of segments of all series.
    #[must_use]
    pub fn segment_count(&self) -> usize {
        self.segments.len()
    }

    /// Whether a series has archived content of this kind.
    #[must_use]
    pub fn has_archived(&self, series: MeetingId, kind: SegmentKind) -> bool {
        self.segments_of(series, kind).next().is_some()
    }

    /// Whether a series has archived content of this kind, and this state is not a view that includes segments.
    #[must_use]
    pub fn lacks_archived(&self, series: MeetingId, kind: SegmentKind) -> bool {
        self.index.whole.is_none() && self.has_archived(series, kind)
    }

    /// The number of archived entries of a series, as the limit of their kind counts them.
    pub(crate) fn archived_entries(&self, series: MeetingId, kind: ContentKind) -> usize {
        self.archived_size(series, kind).count
    }

    /// Like [`Self::archived_entries`], with the bytes of their values if each entry is a row.
    pub(crate) fn archived_size(&self, series: MeetingId, kind: ContentKind) -> Size {
        let all = self.segments(series).filter(|(_, segment)| segment.kind.content() == kind);
        let (count, bytes) = all.fold((0, 0_u64), |(count, bytes), (_, one)| (count + one.entries, bytes + one.bytes));
        let [count, bytes] =
            [count, bytes.saturating_sub(count * ROW_BYTES)].map(|sum| usize::try_from(sum).unwrap_or(usize::MAX));
        Size { count, bytes }
    }

    /// The archives that hold these kinds of a meeting's content, oldest first: its one archive, or its segments.
    #[must_use]
    pub fn archives_with(&self, meeting: MeetingId, kinds: &[SegmentKind]) -> Vec<ArchiveObject> {
        if let Some(archive) = self.archive(meeting) {
            return vec![ArchiveObject { meeting, sealed: archive.sealed, object: archive.object.clone() }];
        }
        let wanted = kinds.iter().flat_map(|kind| self.segments_of(meeting, *kind));
        let with_object = |(sealed, _)| {
            Some(ArchiveObject { meeting, sealed, object: self.object(meeting, file_of(sealed))?.clone() })
        };
        wanted.filter_map(with_object).collect()
    }

    /// The segments to restore before more content of their kind is sealed: the small ones, or those that it continues.
    #[must_use]
    pub fn segments_to_merge(&self, series: MeetingId, kind: SegmentKind) -> Vec<ArchiveObject> {
        let mut all = self.archives_with(series, &[kind]);
        let is_continued = kind.declaration().details.is_cumulative && all.len() > 1;
        all.retain(|one| is_continued || one.object.size < SMALL_BYTES);
        all
    }

    /// Replaces resident rows with the segment that holds them, unless they have changed since it was written.
    pub(super) fn seal_segment(&mut self, id: MeetingId, kind: SegmentKind, object: &Arc<StoredObject>) {
        let series = self.meeting(id).filter(|one| self.kinds_to_seal(one, self.now).contains(&kind));
        let found = series.and_then(|series| Some((self.past_rows(series, kind)?, self.oldest_to_expire(series))));
        let is_current = |rows: &Self| rows.encoded_rows().is_some_and(|bytes| is_content_of(object, &bytes));
        let Some(((rows, until), oldest_expirable)) =
            found.filter(|((rows, _), _)| planted!(SealStaleArchive) || is_current(rows))
        else {
            return self.discard_object(id, ARCHIVE_FILE, object);
        };
        self.remove_past_rows(id, &rows);
        self.trim_outbox_texts();
        let (entries, bytes) = ((kind.declaration().count)(&rows) as u64, self.removed_bytes(id));
        let people = self.bounds_segments().then(|| people::people_in(&rows)).flatten();
        self.segments.insert((id, self.revision), Segment { kind, until, entries, bytes, oldest_expirable, people });
        self.objects.insert((id, file_of(self.revision)), Arc::clone(object));
    }

    /// Stores a chunk of a segment. The last missing chunk makes its rows resident again.
    pub(super) fn add_segment_chunk(
        &mut self,
        key @ (id, sealed): (MeetingId, u64),
        number: u32,
        bytes: &Arc<[u8]>,
    ) -> Result<(), Rejection> {
        let Some(object) = self.objects.get(&(id, file_of(sealed))).cloned() else { return Ok(()) };
        self.segment_chunks.insert((key, number), Arc::clone(bytes));
        let chunks: Vec<&[u8]> = self.segment_chunks.prefixed(&key, None).map(|(_, chunk)| &**chunk).collect();
        if chunks.iter().map(|chunk| chunk.len() as u64).sum::<u64>() < object.size {
            return Ok(());
        }
        let content = Content::decode(&object, &chunks.concat());
        self.remove_segment_chunks(key);
        let Content(rows) = content.ok_or(Rejection::Archived)?;
        self.add_rows(&rows);
        self.index_holds(id);
        self.erase_in_restored(key, &rows);
        self.remove_segment(key);
        for kind in declarations() {
            if let Limit::Evicts { trim, .. } = kind.limit {
                trim(self, id);
            }
        }
        Ok(())
    }

    fn remove_segment_chunks(&mut self, key: (MeetingId, u64)) {
        for chunk in self.segment_chunks.prefixed(&key, None).map(|(chunk, _)| *chunk).collect::<Vec<_>>() {
            self.segment_chunks.remove(&chunk);
        }
    }

    /// Forgets a segment. The nodes then delete its object.
    pub(super) fn remove_segment(&mut self, key @ (id, sealed): (MeetingId, u64)) {
        self.segments.remove(&key);
        self.remove_segment_chunks(key);
        if let Some(object) = self.objects.remove(&(id, file_of(sealed))) {
            self.announce_deletion(id, file_of(sealed), &object);
        }
        self.finish_segment_erasures(id);
        all_segments().for_each(|segments| (segments.details.after_removal)(self, id));
    }

    /// Drops the segments of one kind without reading them.
    pub(crate) fn delete_segments_of(&mut self, series: MeetingId, kind: SegmentKind) {
        for sealed in self.segments_of(series, kind).map(|(sealed, _)| sealed).collect::<Vec<_>>() {
            self.remove_segment((series, sealed));
        }
    }

    pub(crate) fn delete_segments(&mut self, series: MeetingId) {
        for sealed in self.segments(series).map(|(sealed, _)| sealed).collect::<Vec<_>>() {
            self.remove_segment((series, sealed));
        }
    }

    pub(super) fn check_segments(&self) -> Result<(), String> {
        let is_complete = |(id, sealed): &(MeetingId, u64)| {
            self.meetings.contains_key(id) && self.objects.contains_key(&(*id, file_of(*sealed)))
        };
        ensure(self.segments.keys().all(is_complete), || "a segment has a resident meeting and an object".to_owned())?;
        let mut chunks = self.segment_chunks.keys();
        ensure(chunks.all(|(key, _)| self.segments.contains_key(key)), || "chunks belong to segments".to_owned())
    }
}
