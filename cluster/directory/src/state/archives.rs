//! Archives: meetings whose rows have left the state for an archive in the object storage.
//!
//! ```text
//! resident ── Seal ──► archived ── Restore, in chunks ──► resident
//! ```
//!
//! An archived meeting keeps one [`Archive`] row, its recordings and the records of its objects, which are few because
//! its files are in [`packs`]. [`State::meeting`] doesn't find it, and commands about it are rejected with
//! [`Rejection::Archived`] until it is restored. Readers don't restore it: they combine the archive's content with the
//! state ([`State::with_content`]).
//!
//! A series stays resident, and archives only its content ([`segments`]). A large one does so even when it is over.

mod command;
pub(crate) mod content;
pub(crate) mod deferred;
pub(crate) mod lists;
pub(crate) mod packs;
pub(crate) mod participation;
pub(crate) mod people;
pub(crate) mod segments;
pub(crate) mod split;
pub(crate) mod splitter;

#[cfg(test)]
pub(crate) mod tests;

use std::borrow::Cow;
use std::collections::BTreeSet;

pub use command::ArchiveCommand;
use uuid::Uuid;

use super::content::declarations;
use super::index::is_live;
use super::invariant::ensure;
use super::{Command, MemoryPressure, Rejection, State};
use crate::format::struct_layout;
use crate::model::{FileId, Meeting, MeetingId, MeetingStatus, MeetingType, StoredObject, TenantId, Timestamp, UserId};
use crate::record::{decode, decode_start};

/// The file id under which [`State::object`] finds the archive of a meeting.
pub const ARCHIVE_FILE: FileId = FileId::from_uuid(Uuid::max());

/// A meeting that never started is archived this many milliseconds after its planned end or its last change.
const UNSTARTED_MS: u64 = 24 * 3_600_000;

/// What stays in memory of an archived meeting: enough to list it, search it, expire it and find it by person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Archive {
    /// The object with the meeting's rows.
    pub object: StoredObject,
    /// The log index of the entry that sealed it.
    sealed: u64,
    /// The encoded [`Meeting`], which takes a quarter of the memory of the decoded one.
    record: Vec<u8>,
    /// The first of the meeting's [`people`].
    people: Vec<u64>,
    /// See [`State::over_since`].
    over_since: Option<Timestamp>,
    /// When the oldest file that was never sent was uploaded.
    pub(crate) unsent_since: Option<Timestamp>,
    /// For a series, the end of the oldest occurrence that has content which can expire.
    pub(crate) oldest_expirable: Option<Timestamp>,
    /// The number of participant records.
    pub participants: u32,
    /// The number of public chat messages.
    pub messages: u32,
    /// The size of the archived rows as quotas count it, in bytes.
    pub(crate) bytes: u64,
    /// Whether it was sealed at a cluster version that packs files.
    is_packed: bool,
    /// See [`State::telephone_code_version`].
    telephone_code_version: Option<u32>,
}

struct_layout!(Archive {
    object,
    sealed,
    record,
    people,
    over_since,
    unsent_since,
    oldest_expirable,
    participants,
    messages,
    bytes,
} since 6 { is_packed, telephone_code_version });

/// The object of an archive or of a segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ArchiveObject {
    pub meeting: MeetingId,
    /// The log index of the entry that sealed it, which identifies it.
    pub sealed: u64,
    pub object: StoredObject,
}

impl Archive {
    /// The record of the meeting when it was sealed.
    pub(crate) fn meeting(&self) -> Meeting {
        decode(&self.record).expect("the record was encoded when the meeting was sealed, and its row has a checksum")
    }

    /// The tenant and the creator of the meeting. This is several times faster than decoding the whole record.
    pub(crate) fn owner(&self) -> (TenantId, UserId) {
        let (_, owner): (MeetingId, _) = decode_start(&self.record).expect("a meeting begins with these fields");
        owner
    }
}

impl State {
    /// The archive of a meeting; `None` if the meeting is resident or unknown.
    #[must_use]
    pub fn archive(&self, id: MeetingId) -> Option<&Archive> {
        self.archives.get(&id).map(|archive| &**archive)
    }

    /// Whether a stored object is an archive or a segment.
    #[must_use]
    pub fn is_archive(&self, meeting: MeetingId, file: FileId) -> bool {
        segments::is_archive_file(file) && self.object(meeting, file).is_some()
    }

    /// Whether the archive or segment that was sealed at this log index still exists.
    #[must_use]
    pub fn has_archive(&self, meeting: MeetingId, sealed: u64) -> bool {
        self.archive(meeting).is_some_and(|one| one.sealed == sealed) || self.segments.contains_key(&(meeting, sealed))
    }

    /// Whether an erasure, a removal or a policy has not reached an archive or segment, which must therefore be restored
    /// instead of read.
    #[must_use]
    pub fn is_outdated(&self, archive: &ArchiveObject) -> bool {
        self.archive(archive.meeting)
            .is_some_and(|whole| self.has_deferred_work(whole) || self.misses_policy(whole, archive.sealed))
            || self.erasures_since((archive.meeting, archive.sealed)).next().is_some()
    }

    /// The numbers of resident and of archived meetings.
    #[must_use]
    pub fn meeting_counts(&self) -> (usize, usize) {
        (self.meetings.len(), self.archives.len())
    }

    /// The number of erasures and deleted accounts that have not reached all archives yet, and of the packs that still
    /// have the bytes of deleted files.
    #[must_use]
    pub fn deferred_work_count(&self) -> usize {
        let in_segments: BTreeSet<u64> = self.segment_erasures.keys().map(|((_, cause), _)| *cause).collect();
        let is_counted = |cause: &u64| self.deferred.prefixed(cause, None).next().is_some();
        self.deferred.len() + self.pack_gaps.len() + in_segments.iter().filter(|cause| !is_counted(cause)).count()
    }

    /// The record of a meeting, resident or archived.
    #[must_use]
    pub fn listed_meeting(&self, id: MeetingId) -> Option<Cow<'_, Meeting>> {
        let archived = || self.archive(id).map(|archive| Cow::Owned(self.without_erased(archive)));
        self.meeting(id).map(Cow::Borrowed).or_else(archived)
    }

    /// The [version of a meeting's telephone code](Meeting::telephone_code_version), without decoding an archived record.
    #[must_use]
    pub fn telephone_code_version(&self, id: MeetingId) -> Option<u32> {
        self.meeting(id).map_or_else(|| self.archive(id)?.telephone_code_version, Meeting::telephone_code_version)
    }

    /// Whether a meeting exists, resident or archived.
    #[must_use]
    pub fn has_meeting(&self, id: MeetingId) -> bool {
        self.meetings.contains_key(&id) || self.archives.contains_key(&id)
    }

    /// Whether a meeting can be archived at `now`: it is over or dormant, nobody waits for it, and no work is pending.
    #[must_use]
    pub fn can_archive(&self, meeting: &Meeting, now: Timestamp) -> bool {
        let id = meeting.id;
        let is_abandoned = || {
            let since = meeting.over_since().unwrap_or(meeting.updated_at);
            meeting.meeting_type != MeetingType::Recurring && now.millis_since(since) > UNSTARTED_MS
        };
        // Cluster version 3 also archives meetings that can start again.
        let has_ended = if self.cluster_version() >= 4 {
            meeting.status == MeetingStatus::Ended
        } else {
            meeting.ended_at.is_some()
        };
        self.cluster_version() >= 3
            && (meeting.is_dormant() || !is_live(meeting) && (has_ended || is_abandoned()))
            && self.live_captions(id).is_none()
            && self.segments(id).next().is_none()
            && !self.outgrows_archive(id)
            && self.is_unattended(id)
            && !declarations().any(|kind| (kind.archiving.has_work)(self, id, now))
    }

    /// The meetings with archives that have to be restored at `now`, because work on their content is due. A meeting can
    /// appear more than once.
    pub fn archives_to_restore(&self, now: Timestamp) -> impl Iterator<Item = MeetingId> {
        let interrupted = self.restored_chunks.keys().map(|(meeting, _)| *meeting);
        let due = declarations().flat_map(move |kind| (kind.archiving.due)(self, now));
        let series = self.segment_chunks.keys().chain(self.segment_erasures.keys()).map(|((series, _), _)| *series);
        let series: BTreeSet<MeetingId> = series.collect();
        let can_migrate = self.cluster_version() >= 4 && self.memory_pressure() != MemoryPressure::Critical;
        let old = self.series_to_migrate().take_while(move |_| can_migrate);
        let all = interrupted.chain(self.archives_with_deferred_work()).chain(series).chain(due);
        all.chain(old).filter(move |id| !self.archives_due(*id, now).is_empty())
    }

    /// What to restore of a meeting from [`Self::archives_to_restore`].
    #[must_use]
    pub fn archives_due(&self, meeting: MeetingId, now: Timestamp) -> Vec<ArchiveObject> {
        match self.archive(meeting) {
            Some(_) => self.archives_with(meeting, &[]),
            None => self.segments_to_restore(meeting, now),
        }
    }

    /// Whether a meeting has segments although it is no longer a series that can start again. They are restored, so
    /// that it moves into one archive like any ended meeting. Large ones stay.
    #[must_use]
    pub fn has_leftover_segments(&self, meeting: &Meeting) -> bool {
        let id = meeting.id;
        !self.uses_segments(meeting) && self.segments(id).next().is_some() && !self.has_large_segments(id)
    }

    /// The archived meetings that were over before `time`, with the time since when, in no particular order.
    pub(crate) fn archives_over_before(&self, time: Timestamp) -> impl Iterator<Item = (Timestamp, MeetingId)> {
        // Cluster version 5 stores no time for a meeting that had none planned.
        let since = |archive: &Archive| archive.over_since.or_else(|| self.over_since(&archive.meeting()));
        let over = self.archives.iter().filter_map(move |(id, archive)| Some((since(archive)?, *id)));
        over.filter(move |(since, _)| *since < time)
    }

    /// Rejects a command about an archived meeting, or about content in a segment.
    pub(super) fn check_resident(&self, command: &Command) -> Result<(), Rejection> {
        let is_archived = command.meeting().is_some_and(|id| !self.archives_for(id, command.need()).is_empty());
        if is_archived && !planted!(LateWriteToArchive) { Err(Rejection::Archived) } else { Ok(()) }
    }

    pub(crate) fn check_archives(&self) -> Result<(), String> {
        self.check_segments()?;
        let has_pack = |key: &(MeetingId, FileId)| self.meetings.contains_key(&key.0) && self.objects.contains_key(key);
        ensure(self.pack_gaps.keys().all(has_pack), || "gaps are in the packs of resident meetings".to_owned())?;
        let is_both = self.meetings.keys().any(|id| self.archives.contains_key(id));
        ensure(!is_both, || "a meeting is either resident or archived".to_owned())?;
        let mut parts = self.restored_chunks.keys().chain(self.archived_people.keys());
        ensure(parts.all(|(id, _)| self.archives.contains_key(id)), || "chunks belong to archives".to_owned())
    }
}
