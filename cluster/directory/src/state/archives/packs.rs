//! Packs: objects that hold many small files of one meeting, so that a class leaves one object for all of them.
//!
//! ```text
//! loose files ── Pack ──► | a | b | c | ── delete b ──► | a | gap | c | ── Pack ──► | a | c |
//! ```
//!
//! A file's record says where it is in its pack, and leaves memory with an archive or a segment. A pack with a gap still
//! has the deleted bytes, so it is replaced as soon as possible, and its meeting is not archived before that.

#[cfg(test)]
pub(crate) mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use uuid::Uuid;

use crate::model::{File, FileContent, FileId, Meeting, MeetingId, Packed, StoredObject, TenantId, WhiteboardId};
use crate::state::index::is_live;
use crate::state::objects::ContentOf;
use crate::state::{ContentKind, Need, SegmentKind, State};

/// The first cluster version that has packs.
const PACKS_SINCE: u8 = 6;

/// A file of more bytes keeps its own object. Copying it would cost far more than its record does.
const FILE_BYTES_MAX: u64 = if cfg!(test) { 1_000 } else { 8_000_000 };

/// The maximum size of a pack in bytes. Deleting one file copies this much at most.
const PACK_BYTES_MAX: u64 = if cfg!(test) { 2_000 } else { 256_000_000 };

/// The maximum number of files in a pack, so that their ids fit into one log entry.
const PACK_FILES_MAX: usize = 1_000;

/// The first half of the file ids of packs. No real file has such an id, since those are UUIDv7.
const PACK_PREFIX: u64 = u64::MAX - 1;

/// Files with their content, in the order in which a new pack has them.
pub type PackPlan = Vec<(FileId, FileContent)>;

/// Whether a file id is that of a pack.
pub(crate) const fn is_pack(file: FileId) -> bool {
    file.uuid().as_u64_pair().0 == PACK_PREFIX
}

impl Need {
    /// The records of all files that can be in packs.
    pub const PACKED: Self = Self::Kinds(&[ContentKind::Chat, ContentKind::Files]);
}

impl State {
    pub(crate) fn has_packs(&self) -> bool {
        self.cluster_version() >= PACKS_SINCE
    }

    /// The object that holds a file: its own, or a pack.
    pub(crate) fn object_of(&self, file: &File) -> Option<&StoredObject> {
        self.object(file.meeting, file.packed.map_or(file.info.id, |packed| packed.pack))
    }

    /// Where the content of a file is.
    #[must_use]
    pub fn file_content(&self, file: &File) -> Option<FileContent> {
        Some(FileContent::new(file, self.object_of(file)?))
    }

    /// The meetings with a gap in a pack, and the archives whose files were never packed. A meeting can appear more than
    /// once.
    pub fn meetings_to_pack(&self) -> impl Iterator<Item = MeetingId> {
        let old = self.index.archived.with_loose_files().take_while(move |_| self.has_packs());
        self.pack_gaps.keys().map(|(meeting, _)| *meeting).chain(old)
    }

    /// Whether a meeting was archived before files were packed, and can be packed now.
    #[must_use]
    pub fn has_unpacked_archive(&self, meeting: MeetingId) -> bool {
        self.has_packs() && self.archive(meeting).is_some_and(|archive| !archive.is_packed)
    }

    /// Whether the past occurrences of a series have left files to pack.
    #[must_use]
    pub fn has_past_files_to_pack(&self, series: &Meeting) -> bool {
        self.uses_segments(series) && self.loose_files(series).nth(1).is_some()
    }

    /// The files for the next pack of a meeting that is over, or of the past occurrences of a series. The plan is empty
    /// if a pack would save no object.
    #[must_use]
    pub fn next_pack(&self, meeting: &Meeting, skipped: &BTreeSet<FileId>) -> PackPlan {
        let mut bytes = 0;
        let files = self.loose_files(meeting).filter(|file| !skipped.contains(&file.info.id));
        let plan = self.plan(files.take(PACK_FILES_MAX).take_while(|file| {
            bytes += file.info.size;
            bytes <= PACK_BYTES_MAX
        }));
        if plan.len() > 1 { plan } else { Vec::new() }
    }

    /// The files that belong into a pack, and are in none. Unsent ones are deleted soon, and a pack that had only empty
    /// ones left would count as unused.
    fn loose_files<'s>(&'s self, meeting: &'s Meeting) -> impl Iterator<Item = &'s File> {
        let is_loose =
            |file: &&File| file.packed.is_none() && !file.is_unsent() && (1..=FILE_BYTES_MAX).contains(&file.info.size);
        let is_past = move |file: &&File| {
            !self.uses_segments(meeting)
                || !is_live(meeting) && file.whiteboard.is_none_or(|id| self.is_past_whiteboard(meeting, id))
        };
        self.files(meeting.id).take_while(move |_| self.has_packs()).filter(is_loose).filter(is_past)
    }

    /// Whether a whiteboard of a series is neither in use, nor being prepared for the next occurrence.
    pub(crate) fn is_past_whiteboard(&self, series: &Meeting, id: WhiteboardId) -> bool {
        !is_live(series)
            && self
                .whiteboard(series.id, id)
                .is_some_and(|one| !one.is_shown && Some(one.created_at) <= series.ended_at)
    }

    /// The packs of a meeting that still have the bytes of deleted files.
    pub fn packs_with_gaps(&self, meeting: MeetingId) -> impl Iterator<Item = FileId> + use<'_> {
        self.pack_gaps.prefixed(&meeting, None).map(|((_, pack), _)| *pack)
    }

    /// The files for the pack that replaces this one. The state must have [`Need::PACKED`].
    #[must_use]
    pub fn remains_of_pack(&self, meeting: MeetingId, pack: FileId) -> PackPlan {
        self.plan(self.files(meeting).filter(|file| file.packed.is_some_and(|packed| packed.pack == pack)))
    }

    fn plan<'s>(&self, files: impl Iterator<Item = &'s File>) -> PackPlan {
        files.filter_map(|file| Some((file.info.id, self.file_content(file)?))).collect()
    }

    /// Whether the records of packed files stay in memory only because their messages were archived without them.
    #[must_use]
    pub fn has_files_of_archived_chat(&self, series: MeetingId) -> bool {
        let is_apart = |file: &File| file.message.is_some_and(|at| self.message_at(series, at).is_none());
        self.files(series).any(|file| file.packed.is_some() && is_apart(file))
    }

    /// Moves files into an object that has their contents in this order. No quota applies, since their size stays the
    /// same.
    pub(super) fn pack(&mut self, meeting: MeetingId, ids: &[FileId], object: &Arc<StoredObject>) {
        let pack = FileId::from_uuid(Uuid::from_u64_pair(PACK_PREFIX, object.id.uuid().as_u64_pair().1));
        if self.objects.contains_key(&(meeting, pack)) {
            return;
        }
        let with_content = |id: &FileId| {
            let file = self.file(meeting, *id)?;
            Some((file.clone(), self.file_content(file)?))
        };
        let Some(files) = ids.iter().map(with_content).collect::<Option<Vec<(File, FileContent)>>>() else {
            return self.discard_object(meeting, pack, object);
        };
        let mut offset = 0;
        for (file, FileContent { size, sha256, .. }) in files {
            self.release_content(&file);
            self.put_file(File { packed: Some(Packed { pack, offset, sha256 }), ..file });
            offset += size;
        }
        self.put_object(meeting, pack, Arc::clone(object), ContentOf::File);
    }

    /// Frees the content of a file that is deleted or moved.
    pub(crate) fn release_content(&mut self, file: &File) {
        let Some(Packed { pack, .. }) = file.packed else {
            return self.remove_object(file.meeting, file.info.id, ContentOf::File);
        };
        let gap = self.pack_gaps.get(&(file.meeting, pack)).copied().unwrap_or(0);
        self.set_gap(file.meeting, pack, gap + file.info.size);
    }

    /// Records how many bytes of a pack are unused, and removes it if that is all of them.
    fn set_gap(&mut self, meeting: MeetingId, pack: FileId, gap: u64) {
        if self.object(meeting, pack).is_none_or(|object| gap >= object.size) {
            self.pack_gaps.remove(&(meeting, pack));
            self.remove_object(meeting, pack, ContentOf::File);
        } else if gap > 0 {
            self.pack_gaps.insert((meeting, pack), gap);
        }
    }

    /// Whether the records of packed files can be in the segments of a series.
    pub(crate) fn has_archived_files(&self, series: MeetingId) -> bool {
        self.has_archived(series, SegmentKind::Files) || self.has_archived(series, SegmentKind::Chat)
    }

    /// Frees the files whose records have gone with a segment. They are known only once all other records are resident.
    pub(crate) fn release_unknown_files(&mut self, series: MeetingId) {
        if self.has_archived_files(series) {
            return;
        }
        let packs = self.objects.prefixed(&series, None).filter(|((_, file), _)| is_pack(*file));
        let mut gaps: BTreeMap<FileId, u64> = packs.map(|((_, pack), object)| (*pack, object.size)).collect();
        for file in self.files(series) {
            if let Some(gap) = file.packed.and_then(|packed| gaps.get_mut(&packed.pack)) {
                *gap = gap.saturating_sub(file.info.size);
            }
        }
        gaps.into_iter().for_each(|(pack, gap)| self.set_gap(series, pack, gap));
    }

    /// The bytes of deleted files that a meeting's packs still have. Quotas don't count them.
    pub(crate) fn gap_bytes(&self, meeting: MeetingId) -> u64 {
        self.pack_gaps.prefixed(&meeting, None).map(|(_, gap)| *gap).sum()
    }

    /// Like [`Self::gap_bytes`], for all meetings of a tenant.
    pub(crate) fn gap_bytes_of(&self, tenant: &TenantId) -> u64 {
        let is_theirs = |meeting: MeetingId| self.meeting(meeting).is_some_and(|one| one.tenant == *tenant);
        self.pack_gaps.iter().filter(|((meeting, _), _)| is_theirs(*meeting)).map(|(_, gap)| *gap).sum()
    }

    /// Whether a pack is the content of resident files, apart from its gap, or can be that of archived ones.
    pub(crate) fn is_pack_used(&self, meeting: MeetingId, pack: FileId) -> bool {
        let used: u64 = self.remains_of_pack(meeting, pack).iter().map(|(_, content)| content.size).sum();
        let known = used + self.pack_gaps.get(&(meeting, pack)).copied().unwrap_or(0);
        self.object(meeting, pack)
            .is_some_and(|object| known == object.size || known < object.size && self.has_archived_files(meeting))
    }
}
