//! The commands that move a meeting into its archive and back.

use std::sync::Arc;

use sha2::{Digest, Sha256};

use super::content::Content;
use super::people::INLINE_PEOPLE;
use super::split::Piece;
use super::{ARCHIVE_FILE, Archive, ArchiveObject};
use crate::format::enum_layout;
use crate::model::{Author, FileId, Meeting, MeetingId, ObjectId, Room, StoredObject};
use crate::record::encode;
use crate::state::content::{SegmentKind, declarations};
use crate::state::{Applied, Command, FeatureCommand, Properties, RecordingRejection, Rejection, State};

/// The size of a chunk of a restored archive in bytes. A chunk must fit into one log entry and one row.
const CHUNK_BYTES: usize = if cfg!(test) { 512 } else { 24 * 1024 };

/// The number of [`super::people`] in one row of `archived_people`.
const PEOPLE_PER_ROW: usize = 2_000;

/// A command about the archive of a meeting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ArchiveCommand {
    /// Replaces the rows of a meeting with an object that holds them. If the meeting has changed since the object was
    /// written, the command succeeds without archiving it, and the nodes delete the object.
    Seal { meeting: MeetingId, object: Arc<StoredObject> },
    /// Carries one chunk of an archive or segment. The last missing chunk restores it. Several nodes may send the same
    /// chunks; a chunk of an archive that no longer exists is ignored.
    Restore {
        meeting: MeetingId,
        /// The log index at which the archive was sealed, which identifies it.
        sealed: u64,
        number: u32,
        bytes: Arc<[u8]>,
    },
    /// Like `Seal`, for one kind of content of the past occurrences of a series.
    SealSegment { meeting: MeetingId, kind: SegmentKind, object: Arc<StoredObject> },
    /// Drops a lost archive or segment, and keeps its meeting without that content.
    GiveUp { meeting: MeetingId, file: FileId },
    /// Moves files into a [pack](super::packs), which has their contents in this order. If one of them is deleted or not
    /// resident, the command succeeds without moving any, and the nodes delete the object.
    Pack { meeting: MeetingId, files: Vec<FileId>, object: Arc<StoredObject> },
    /// Stores [whom a segment names](super::segments::people), if it still has the object `source`.
    ListPeople { meeting: MeetingId, sealed: u64, source: ObjectId, people: Arc<[u32]> },
    /// [Replaces](super::split) an archive or a segment with its pieces. If it has another object by now, the command
    /// succeeds without doing so, and the nodes delete the pieces.
    Split {
        meeting: MeetingId,
        sealed: u64,
        /// The object that was split.
        source: ObjectId,
        pieces: Vec<Piece>,
        /// The SHA-256 of the rest of a whole archive, whose chunks have arrived with `Restore`.
        rest: [u8; 32],
    },
}

enum_layout!(ArchiveCommand {
    0 since 3: Seal { meeting, object },
    1 since 3: Restore { meeting, sealed, number, bytes },
    2 since 4: SealSegment { meeting, kind, object },
    3 since 4: GiveUp { meeting, file },
    4 since 6: Pack { meeting, files, object },
    5 since 7: ListPeople { meeting, sealed, source, people },
    6 since 7: Split { meeting, sealed, source, pieces, rest },
});

impl ArchiveCommand {
    /// The commands that restore a meeting from the bytes of its archive.
    pub fn restore<'b>(archive: &ArchiveObject, bytes: &'b [u8]) -> impl Iterator<Item = Self> + use<'b> {
        let (chunks, meeting, sealed) = ((0..).zip(bytes.chunks(CHUNK_BYTES)), archive.meeting, archive.sealed);
        chunks.map(move |(number, bytes)| Self::Restore { meeting, sealed, number, bytes: bytes.into() })
    }

    /// The command that replaces an archive with its pieces, and with the bytes of its `rest`.
    #[must_use]
    pub fn split(archive: &ArchiveObject, pieces: Vec<Piece>, rest: &[u8]) -> Self {
        let (meeting, sealed, source) = (archive.meeting, archive.sealed, archive.object.id);
        Self::Split { meeting, sealed, source, pieces, rest: Sha256::digest(rest).into() }
    }
}

impl FeatureCommand for ArchiveCommand {
    fn meeting(&self) -> Option<MeetingId> {
        // These commands also work while their meeting is archived.
        None
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::GiveUp { meeting, .. } => Properties::audited_in("meeting.give_up_archive", *meeting).frees_space(),
            Self::Seal { .. }
            | Self::SealSegment { .. }
            | Self::Restore { .. }
            | Self::Pack { .. }
            | Self::ListPeople { .. }
            | Self::Split { .. } => Properties::default().frees_space(),
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Seal { meeting, object } => state.seal(*meeting, object),
            Self::Restore { meeting, sealed, number, bytes } => {
                state.add_chunk(*meeting, *sealed, *number, bytes)?;
            }
            Self::SealSegment { meeting, kind, object } => state.seal_segment(*meeting, *kind, object),
            Self::GiveUp { meeting, file } => state.give_up(*meeting, *file)?,
            Self::Pack { meeting, files, object } => state.pack(*meeting, files, object),
            Self::ListPeople { meeting, sealed, source, people } => {
                state.list_people((*meeting, *sealed), *source, people)
            }
            Self::Split { meeting, sealed, source, pieces, rest } => {
                state.split((*meeting, *sealed), *source, pieces, rest)
            }
        }
        Ok(Applied::Done)
    }
}

/// Whether these bytes are the content of an object.
pub(super) fn is_content_of(object: &StoredObject, bytes: &[u8]) -> bool {
    Sha256::digest(bytes)[..] == object.sha256
}

impl State {
    /// Makes the nodes purge their logs again if a late chunk has put erased data back into them. This is called for every
    /// entry, including retries.
    pub(crate) fn purge_late_chunk(&mut self, command: &Command) {
        if let Command::Archive(ArchiveCommand::Restore { meeting, sealed, .. }) = command
            && self.forgot_at > *sealed
            && !self.has_archive(*meeting, *sealed)
        {
            self.forgot_at = self.revision;
        }
    }

    fn seal(&mut self, id: MeetingId, object: &StoredObject) {
        let meeting = self.meetings.get(&id).filter(|meeting| self.can_archive(meeting, self.now)).cloned();
        let is_current =
            || planted!(SealStaleArchive) || self.archive_bytes(id).is_some_and(|bytes| is_content_of(object, &bytes));
        let Some(meeting) = meeting.filter(|_| is_current()) else {
            return self.discard_object(id, ARCHIVE_FILE, object);
        };
        let mut people = self.people_of(&meeting);
        self.keep_participation(&meeting, &people);
        self.keep_archived_names(&meeting);
        let more = people.split_off(people.len().min(INLINE_PEOPLE));
        let mut record = encode(&*meeting);
        record.shrink_to_fit();
        people.shrink_to_fit();
        let mut archive = Archive {
            object: object.clone(),
            sealed: self.revision,
            record,
            people,
            over_since: self.over_since(&meeting),
            unsent_since: None,
            oldest_expirable: self.oldest_expirable(&meeting),
            participants: u32::try_from(self.participants(id).count()).unwrap_or(u32::MAX),
            messages: 0,
            bytes: 0,
            is_packed: self.has_packs(),
            telephone_code_version: meeting.telephone_code_version(),
        };
        declarations().for_each(|kind| (kind.archiving.summarise)(self, id, &mut archive));
        self.trim_outbox_texts();
        self.keep_held_occurrences(id);
        self.remove_content(&self.content_of(id));
        archive.bytes = self.removed_bytes(id);
        for (number, row) in (0..).zip(more.chunks(PEOPLE_PER_ROW)) {
            self.archived_people.insert((id, number), row.into());
        }
        let lists = self.lists_of(id, &archive);
        self.index.archived.insert(id, lists);
        self.archives.insert(id, Arc::new(archive));
    }

    fn add_chunk(&mut self, id: MeetingId, sealed: u64, number: u32, bytes: &Arc<[u8]>) -> Result<(), Rejection> {
        let Some(object) = self.archive(id).filter(|one| one.sealed == sealed).map(|one| one.object.clone()) else {
            return self.add_segment_chunk((id, sealed), number, bytes);
        };
        self.restored_chunks.insert((id, number), Arc::clone(bytes));
        if self.restored_chunks.prefixed(&id, None).map(|(_, chunk)| chunk.len() as u64).sum::<u64>() < object.size {
            return Ok(());
        }
        let content = Content::decode(&object, &self.take_chunks(id)).ok_or(Rejection::Archived)?;
        self.replace_archive(id, content, |_| ());
        Ok(())
    }

    /// Removes and joins the chunks that have arrived of an archive.
    pub(super) fn take_chunks(&mut self, id: MeetingId) -> Vec<u8> {
        let bytes =
            self.restored_chunks.prefixed(&id, None).map(|(_, chunk)| &**chunk).collect::<Vec<&[u8]>>().concat();
        self.restored_chunks.remove_meeting(id);
        bytes
    }

    /// Makes an archived meeting resident, and does its deferred work. `add_segments` adds what `content` lacks.
    pub(super) fn replace_archive(&mut self, id: MeetingId, content: Content, add_segments: impl FnOnce(&mut Self)) {
        let due = self.archive(id).map(|archive| self.deferred_work(archive)).unwrap_or_default();
        self.remove_archive(id);
        self.add_content(content);
        add_segments(self);
        self.do_deferred_work(id, &due);
        self.review_restored(id);
    }

    /// Removes the row of an archive. The nodes then delete its object.
    fn remove_archive(&mut self, id: MeetingId) {
        let Some(archive) = self.archives.remove(&id) else { return };
        let lists = self.lists_of(id, &archive);
        self.index.archived.remove(id, lists);
        self.release_archived_names(id, &archive);
        self.archived_people.remove_meeting(id);
        self.archived_witnesses.remove_meeting(id);
        self.archived_visitors.remove_meeting(id);
        self.restored_chunks.remove_meeting(id);
        self.archived_occurrences.remove(&id);
        self.announce_deletion(id, ARCHIVE_FILE, &archive.object);
    }

    fn give_up(&mut self, id: MeetingId, file: FileId) -> Result<(), Rejection> {
        if !self.is_archive(id, file) {
            return Err(Rejection::ObjectNotFound);
        }
        let Some(archive) = self.archive(id) else {
            self.remove_segment((id, file.uuid().as_u64_pair().1));
            return Ok(());
        };
        let (room, had_blocked) = (archive.meeting().room, self.has_archived_removals(id, archive));
        self.drop_archive(id)?;
        let Some(meeting) = self.meeting(id).cloned() else { return Ok(()) };
        self.put_room(Room { id: room, meeting: id, home: None, home_epoch: self.revision }, false);
        // The archive had the list of their parts.
        self.delete_recordings(id);
        // It also said who is blocked, so from now on a host decides.
        self.put_meeting(Meeting { require_host_approval: meeting.require_host_approval || had_blocked, ..meeting });
        self.review_restored(id);
        Ok(())
    }

    /// Deletes a meeting without reading its archive, so that this also works if the archive is lost.
    pub(crate) fn delete_archived_meeting(&mut self, id: MeetingId) -> Result<Applied, Rejection> {
        self.drop_archive(id)?;
        if self.meetings.contains_key(&id) { self.delete_meeting(id) } else { Ok(Applied::Done) }
    }

    /// Deletes the archive and the files of a meeting, and makes its record resident.
    pub(crate) fn drop_archive(&mut self, id: MeetingId) -> Result<(), Rejection> {
        let archive = self.archive(id).ok_or(Rejection::MeetingNotFound)?;
        let (meeting, due) = (archive.meeting(), self.deferred_work(archive));
        if self.recordings(id).any(|recording| recording.is_held) {
            return Err(RecordingRejection::Held.into());
        }
        let files: Vec<FileId> = self.objects.prefixed(&id, None).map(|((_, file), _)| *file).collect();
        for file in files {
            self.remove_archived_object(&meeting, file);
        }
        self.remove_archive(id);
        self.index.references.change_meeting(None, Some(&meeting));
        self.meetings.insert(id, Arc::new(meeting));
        // The meeting's events, emails and webhook deliveries may outlive it.
        self.do_deferred_work(id, &due);
        Ok(())
    }
}
