//! Files in the chat, and images on whiteboards. Each file belongs to a message or a whiteboard, and is deleted
//! together with its owner.

pub(crate) mod content;
pub(crate) mod rejection;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, File, FileId, FileInfo, MeetingId, Message, Packed, Participant, ParticipantId, ParticipantStatus,
    StorageQuota, StoredObject, Timestamp, Whiteboard, WhiteboardId,
};
use crate::state::index::Index;
use crate::state::invariant::ensure;
use crate::state::objects::ContentOf;
use crate::state::{
    Applied, ChatRejection, Command, ContentKind, FeatureCommand, FileRejection, Growth, Hooks, Need, Properties,
    RecordingRejection, Rejection, SegmentKind, State, WhiteboardRejection,
};

/// The maximum number of files in a message. Even with the longest file names, the record fits into one stored value.
pub const MESSAGE_FILES_MAX: usize = 10;

/// The maximum size of the name of a file in bytes: 255 characters in any script, as file systems allow.
pub const FILE_NAME_MAX: usize = 1_020;

/// The maximum size of a media type in bytes (RFC 6838 §4.2).
pub const MEDIA_TYPE_MAX: usize = 127;

/// Files that were uploaded and not sent with a message are deleted after this many milliseconds.
const UNSENT_FILES_KEPT_MS: i64 = 24 * 3_600_000;

/// The maximum number of unsent files that one command deletes.
const DELETE_BATCH: usize = 100;

/// A command about files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FileCommand {
    /// Adds an uploaded file. Other participants only see the file once it is sent with a message.
    Add {
        meeting: MeetingId,
        participant: ParticipantId,
        file: Arc<FileInfo>,
        object: Arc<StoredObject>,
        quota: StorageQuota,
        /// The whiteboard that the image belongs to.
        whiteboard: Option<WhiteboardId>,
    },
    /// Deletes a file, and removes it from its message.
    Delete {
        meeting: MeetingId,
        file: FileId,
        /// The participant who deletes it; `None` for a user who has never joined.
        participant: Option<ParticipantId>,
        /// Whether the caller may delete other participants' files.
        is_host: bool,
    },
    /// Deletes files that were uploaded before the given time and never sent.
    DeleteUnsent { before: Timestamp },
}

struct_layout!(FileInfo { id, name, media_type, size });
struct_layout!(File { info, meeting, participant, uploaded_at, message, whiteboard } since 5 { slide } since 6 {
    packed,
});
struct_layout!(Packed { pack, offset, sha256 });
enum_layout!(FileCommand {
    0 since 2: Add { meeting, participant, file, object, quota, whiteboard },
    1 since 2: Delete { meeting, file, participant, is_host },
    2 since 2: DeleteUnsent { before },
});

impl FeatureCommand for FileCommand {
    fn meeting(&self) -> Option<MeetingId> {
        match self {
            Self::Add { meeting, .. } | Self::Delete { meeting, .. } => Some(*meeting),
            Self::DeleteUnsent { .. } => None,
        }
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Add { meeting, file, .. } => {
                Properties::audited_in("file.upload", *meeting).by_anyone().creates(file.id.uuid())
            }
            Self::Delete { meeting, is_host, .. } => {
                let deletion = Properties::audited_in("file.delete", *meeting).frees_space();
                if *is_host { deletion } else { deletion.by_anyone() }
            }
            Self::DeleteUnsent { .. } => Properties::default().frees_space(),
        }
    }

    fn growth(&self) -> Option<Growth<'_>> {
        let Self::Add { meeting, .. } = self else { return None };
        Some(Growth::Content(*meeting))
    }

    fn need(&self) -> Need {
        if let Self::Delete { file, .. } = self { Need::File(*file) } else { Need::Nothing }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Add { meeting, participant, file, object, quota, whiteboard } => {
                state.add_file(*meeting, *participant, file, object, *quota, *whiteboard)
            }
            Self::Delete { meeting, file, participant, is_host } => {
                state.delete_file(*meeting, *file, *participant, *is_host)
            }
            Self::DeleteUnsent { before } => {
                let old = state.index.unsent_files.iter().take_while(|(at, _, _)| at < before);
                let old: Vec<(MeetingId, FileId)> =
                    old.take(DELETE_BATCH).map(|(_, meeting, file)| (*meeting, *file)).collect();
                old.into_iter().for_each(|(meeting, file)| state.remove_file(meeting, file));
                Ok(Applied::Done)
            }
        }
    }
}

pub(crate) const HOOKS: Hooks = Hooks {
    due: |state, now| {
        let before = Timestamp::from_millis(now.millis().saturating_sub(UNSENT_FILES_KEPT_MS));
        let is_due = state.has_unsent_files(before) && state.trusts_time(now);
        is_due.then_some(Command::File(FileCommand::DeleteUnsent { before })).into_iter().collect()
    },
    ..Hooks::NONE
};

impl State {
    #[must_use]
    pub fn file(&self, meeting: MeetingId, id: FileId) -> Option<&File> {
        self.files.get(&(meeting, id)).map(|file| &**file)
    }

    /// The files in a meeting, oldest first.
    pub fn files(&self, meeting: MeetingId) -> impl DoubleEndedIterator<Item = &File> {
        self.files_after(meeting, None)
    }

    /// The files in a meeting with an id after `after`, by id.
    pub fn files_after(&self, meeting: MeetingId, after: Option<FileId>) -> impl DoubleEndedIterator<Item = &File> {
        let after = after.map(|id| (meeting, id));
        self.files.prefixed(&meeting, after.as_ref()).map(|(_, file)| &**file)
    }

    /// Whether a reader may download a file. Readers may download their own files, and files in messages or on
    /// whiteboards that they can see. Hosts may also download the files of all public messages. Slides are not read as
    /// files, since that would reveal the pages that have not been shown.
    #[must_use]
    pub fn is_file_visible_to(&self, file: &File, reader: Option<ParticipantId>, is_host: bool) -> bool {
        if file.slide.is_some() {
            return false;
        }
        let message = file.message.and_then(|sequence| self.message_at(file.meeting, sequence));
        reader == Some(file.participant)
            || file
                .whiteboard
                .and_then(|id| self.whiteboard(file.meeting, id))
                .is_some_and(|whiteboard| self.is_whiteboard_visible_to(whiteboard, reader, is_host))
            || message.is_some_and(|message| {
                self.may_read_message(file.meeting, reader, message) || (is_host && message.to.is_none())
            })
    }

    /// Whether any files were uploaded before the given time and never sent.
    fn has_unsent_files(&self, before: Timestamp) -> bool {
        self.index.unsent_files.get_min().is_some_and(|(at, _, _)| *at < before)
    }

    /// Checks that a participant may currently share files in the chat or on a whiteboard.
    ///
    /// # Errors
    /// The reason why they may not.
    pub fn check_sharing(
        &self,
        meeting: MeetingId,
        participant: ParticipantId,
        whiteboard: Option<WhiteboardId>,
    ) -> Result<(), Rejection> {
        if self.cluster_version() < 2 {
            // Reject now, rather than after a large file has been uploaded.
            return Err(Rejection::NotSupportedYet);
        }
        let features = self.unless_ended(meeting)?.features;
        let owner = self.participant(meeting, participant).ok_or(Rejection::ParticipantNotFound)?;
        if owner.status == ParticipantStatus::Removed {
            return Err(Rejection::ParticipantRemoved);
        }
        if owner.status == ParticipantStatus::Waiting && self.cluster_version() >= 3 {
            return Err(Rejection::NotAdmitted);
        }
        if let Some(whiteboard) = whiteboard {
            let is_visible = |one: &&Whiteboard| self.is_whiteboard_visible_to(one, Some(participant), false);
            let found = self.whiteboard(meeting, whiteboard).filter(is_visible).ok_or(WhiteboardRejection::NotFound)?;
            self.check_not_frozen(meeting, found)?;
            self.check_drawing(meeting, participant)?;
        } else if features.chat_enabled {
            self.check_may_add(ContentKind::Chat, meeting, participant)?;
        } else {
            return Err(ChatRejection::Disabled.into());
        }
        self.check_may_add(ContentKind::Files, meeting, participant)
    }

    fn add_file(
        &mut self,
        meeting: MeetingId,
        participant: ParticipantId,
        info: &FileInfo,
        object: &Arc<StoredObject>,
        quota: StorageQuota,
        whiteboard: Option<WhiteboardId>,
    ) -> Result<Applied, Rejection> {
        self.check_sharing(meeting, participant, whiteboard)?;
        if info.name.len() > FILE_NAME_MAX || info.media_type.len() > MEDIA_TYPE_MAX {
            return Err(Rejection::TooLarge);
        }
        if self.files.contains_key(&(meeting, info.id)) {
            return Err(Rejection::AlreadyExists);
        }
        self.check_storage(meeting, object.size, quota)?;
        self.put_object(meeting, info.id, Arc::clone(object), ContentOf::File);
        let info = FileInfo { size: object.size, ..info.clone() };
        let (uploaded_at, slide, packed) = (self.now, None, None);
        self.put_file(File { info, meeting, participant, uploaded_at, message: None, whiteboard, slide, packed });
        Ok(Applied::Done)
    }

    fn delete_file(
        &mut self,
        meeting: MeetingId,
        id: FileId,
        participant: Option<ParticipantId>,
        is_host: bool,
    ) -> Result<Applied, Rejection> {
        // Don't reveal that a file exists in a private message between others, not even to a host.
        let file = self.file(meeting, id).filter(|file| self.is_file_visible_to(file, participant, is_host));
        let file = file.ok_or(FileRejection::NotFound)?;
        let (message, is_own) = (file.message, participant == Some(file.participant));
        if !is_own && !is_host {
            return Err(FileRejection::NotOwner.into());
        }
        if self.is_file_held(file) {
            return Err(RecordingRejection::Held.into());
        }
        match message {
            Some(sequence) => self.remove_file_from_message(meeting, sequence, id, is_own),
            None => self.remove_file(meeting, id),
        }
        Ok(Applied::Done)
    }

    /// The files that a participant wants to send with a message.
    pub(crate) fn files_to_send(
        &self,
        meeting: MeetingId,
        participant: ParticipantId,
        ids: &[FileId],
    ) -> Result<Vec<FileInfo>, Rejection> {
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        self.check_may_add(ContentKind::Files, meeting, participant)?;
        if ids.len() > MESSAGE_FILES_MAX {
            return Err(Rejection::TooLarge);
        }
        let is_free = |file: &&File| file.participant == participant && file.is_unsent();
        let found = |id: &FileId| self.file(meeting, *id).filter(is_free).map(|file| file.info.clone());
        let unique: BTreeSet<&FileId> = ids.iter().collect();
        if unique.len() < ids.len() {
            return Err(FileRejection::NotFound.into());
        }
        ids.iter().map(|id| found(id).ok_or_else(|| FileRejection::NotFound.into())).collect()
    }

    /// Attaches uploaded files to the message that is being sent.
    pub(crate) fn bind_files(&mut self, meeting: MeetingId, message: &Message) {
        for info in &message.files {
            if let Some(file) = self.file(meeting, info.id).cloned() {
                self.put_file(File { message: Some(self.revision), ..file });
            }
        }
    }

    /// Deletes the files that were removed from a message.
    pub(crate) fn release_files(&mut self, meeting: MeetingId, before: &Message, now: Option<&Message>) {
        let is_kept = |id: FileId| now.is_some_and(|now| now.files.iter().any(|kept| kept.id == id));
        for file in before.files.iter().filter(|file| !is_kept(file.id)) {
            self.remove_file(meeting, file.id);
        }
    }

    pub(crate) fn put_file(&mut self, file: File) {
        let key = (file.meeting, file.info.id);
        let before = self.files.get(&key).cloned();
        self.index.change_file(before.as_deref(), Some(&file));
        self.files.insert(key, Arc::new(file));
    }

    pub(crate) fn remove_file(&mut self, meeting: MeetingId, id: FileId) {
        if let Some(file) = self.files.remove(&(meeting, id)) {
            self.index.change_file(Some(&file), None);
            self.release_content(&file);
        }
    }

    pub(crate) fn delete_files(&mut self, meeting: MeetingId) {
        self.delete_files_that(meeting, |_| true);
    }

    /// Deletes the images on a whiteboard.
    pub(crate) fn delete_images(&mut self, meeting: MeetingId, whiteboard: WhiteboardId) {
        self.delete_files_that(meeting, |file| file.whiteboard == Some(whiteboard));
    }

    /// Deletes the files that a participant has uploaded and not sent.
    pub(crate) fn delete_unsent_files_of(&mut self, meeting: MeetingId, participant: ParticipantId) {
        self.delete_files_that(meeting, |file| file.participant == participant && file.is_unsent());
    }

    /// Deletes a participant's files that belong to no message. This includes whiteboard images, unless a held
    /// recording covers them. Slides go only with their deck, which would otherwise have gaps.
    fn delete_files_without_message_of(&mut self, meeting: MeetingId, participant: ParticipantId) {
        let theirs = self.files(meeting).filter(|file| file.participant == participant && file.message.is_none());
        let free = theirs.filter(|file| file.slide.is_none() && !self.is_file_held(file));
        let free: Vec<FileId> = free.map(|file| file.info.id).collect();
        free.into_iter().for_each(|id| self.remove_file(meeting, id));
    }

    /// Deletes the uploads of a participant who never connected and whose record is being deleted. Otherwise the files
    /// would use storage without being visible to hosts. Whiteboard images that a host added in advance are kept.
    pub(crate) fn delete_orphaned_files(&mut self, owner: &Participant) {
        if owner.joined_at.is_some() || self.cluster_version() < 3 {
            return;
        }
        if owner.assigned_role().can_moderate() {
            self.delete_unsent_files_of(owner.meeting, owner.id);
        } else {
            self.delete_files_without_message_of(owner.meeting, owner.id);
        }
    }

    fn delete_files_that(&mut self, meeting: MeetingId, is_selected: impl Fn(&File) -> bool) {
        let found = self.files(meeting).filter(|file| is_selected(file));
        let found: Vec<FileId> = found.map(|file| file.info.id).collect();
        found.into_iter().for_each(|id| self.remove_file(meeting, id));
    }

    /// Clamps the upload times of files to `to`.
    pub(crate) fn correct_files(&mut self, to: Timestamp) {
        let late: Vec<Arc<File>> = self.files.values().filter(|file| file.uploaded_at > to).cloned().collect();
        late.into_iter().for_each(|file| self.put_file(File { uploaded_at: to, ..File::clone(&file) }));
    }

    pub(crate) fn check_files(&self) -> Result<(), String> {
        for file in self.files.values() {
            let id = file.info.id;
            let message = file.message.map(|message| self.message_at(file.meeting, message));
            let is_sent = |message: &Message| message.files.iter().any(|sent| sent.id == id);
            let may_be_archived = || self.has_archived(file.meeting, SegmentKind::Chat);
            let is_bound = message.is_none_or(|message| message.map_or_else(may_be_archived, is_sent));
            ensure(is_bound && self.object_of(file).is_some(), || {
                format!("{id} has a content, and belongs to the message that it was sent with")
            })?;
            let is_there = file.whiteboard.is_none_or(|one| self.whiteboard(file.meeting, one).is_some());
            ensure(is_there, || format!("the whiteboard of {id} exists"))?;
        }
        let mut sent =
            self.chat.iter().flat_map(|((meeting, _), message)| message.files.iter().map(|file| (*meeting, file.id)));
        ensure(sent.all(|file| self.files.contains_key(&file)), || "the files of messages exist".to_owned())
    }

    /// Whether a file is in a message, or on a whiteboard, that belongs to a held recording.
    pub(crate) fn is_file_held(&self, &File { meeting, message, whiteboard, .. }: &File) -> bool {
        message.and_then(|sequence| self.message_at(meeting, sequence)).is_some_and(|one| self.is_held(meeting, one))
            || whiteboard.and_then(|id| self.whiteboard(meeting, id)).is_some_and(|one| self.is_held(meeting, one))
    }
}

impl Index {
    /// Updates the index entry of a file.
    pub(crate) fn change_file(&mut self, old: Option<&File>, new: Option<&File>) {
        let unsent = |file: &File| file.is_unsent().then_some((file.uploaded_at, file.meeting, file.info.id));
        old.and_then(unsent).iter().for_each(|entry| self.unsent_files.remove(entry));
        new.and_then(unsent).into_iter().for_each(|entry| self.unsent_files.insert(entry));
    }
}
