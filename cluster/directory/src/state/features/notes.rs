//! Shared notes: one document for each room and occurrence, stored as the list of its edits.
//!
//! The edits are opaque here. Each comes with the form that replaces it when its author is erased, so that erasure
//! parses nothing. `api/adr/0039-shared-notes.md` gives the reasons.

pub(crate) mod content;
pub(crate) mod rejection;
#[cfg(test)]
pub(crate) mod tests;

use std::sync::Arc;

use self::rejection::NotesRejection;
use crate::format::{enum_layout, struct_layout};
use crate::model::{Author, MeetingId, NotesId, ParticipantId, RoomId, Timestamp};
use crate::state::index::is_live;
use crate::state::{
    Applied, ContentKind, EventKind, FeatureCommand, Growth, MeetingList, Need, Properties, Rejection, State,
};

/// The size of a document's edits, in bytes, beyond which nodes accept no more.
pub const NOTES_BYTES_MAX: u32 = if cfg!(test) { 100 } else { 16 * 1024 * 1024 };

/// The shared notes of a room.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Notes {
    pub id: NotesId,
    pub meeting: MeetingId,
    /// `None` for the main room.
    pub room: Option<RoomId>,
    pub created_at: Timestamp,
    /// When edits were last stored.
    pub changed_at: Option<Timestamp>,
    /// When their occurrence or its backstage ended. A room has at most one document that is not closed.
    pub closed_at: Option<Timestamp>,
    /// Whether they are on the stage of their room.
    pub is_shown: bool,
    /// The size of all edits.
    pub bytes: u32,
    /// How often erasures have changed stored edits, which readers must then read again.
    pub erasures: u32,
}

/// What one person has changed between two writes of their node, as Yjs updates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredEdit {
    /// `None` once they are erased.
    pub author: Option<ParticipantId>,
    pub update: Arc<[u8]>,
    /// The same update without its text and links. Empty if it has none.
    pub erased: Arc<[u8]>,
}

impl StoredEdit {
    fn without_author(&self) -> Self {
        let update = if self.erased.is_empty() { &self.update } else { &self.erased };
        Self { author: None, update: Arc::clone(update), erased: Arc::default() }
    }

    #[must_use]
    pub fn size(&self) -> u32 {
        const OVERHEAD: usize = 20;
        u32::try_from(self.update.len() + self.erased.len() + OVERHEAD).unwrap_or(u32::MAX)
    }
}

/// A command about shared notes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NotesCommand {
    /// Starts the notes of a room. Has no effect if it has some.
    Start {
        meeting: MeetingId,
        notes: NotesId,
        room: Option<RoomId>,
    },
    /// Appends edits that a node has accepted.
    Store {
        meeting: MeetingId,
        notes: NotesId,
        edits: Vec<StoredEdit>,
    },
    Show {
        meeting: MeetingId,
        notes: NotesId,
        is_shown: bool,
    },
    /// Has no effect if there are none.
    Delete {
        meeting: MeetingId,
        notes: NotesId,
    },
}

struct_layout!(Notes { id, meeting, room, created_at, changed_at, closed_at, is_shown, bytes, erasures });
struct_layout!(StoredEdit { author, update, erased });
enum_layout!(NotesCommand {
    0 since 6: Start { meeting, notes, room },
    1 since 6: Store { meeting, notes, edits },
    2 since 6: Show { meeting, notes, is_shown },
    3 since 6: Delete { meeting, notes },
});

impl FeatureCommand for NotesCommand {
    fn meeting(&self) -> Option<MeetingId> {
        let (Self::Start { meeting, .. }
        | Self::Store { meeting, .. }
        | Self::Show { meeting, .. }
        | Self::Delete { meeting, .. }) = self;
        Some(*meeting)
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Start { .. } | Self::Store { .. } => Properties::default(),
            Self::Show { meeting, .. } => Properties::audited_in("notes.update", *meeting).by_anyone(),
            Self::Delete { meeting, .. } => Properties::audited_in("notes.delete", *meeting).frees_space(),
        }
    }

    /// Others have already seen what [`Self::Store`] stores. Its node has called [`State::check_notes_edit`].
    fn growth(&self) -> Option<Growth<'_>> {
        if let Self::Start { meeting, .. } = self { Some(Growth::Content(*meeting)) } else { None }
    }

    fn need(&self) -> Need {
        if let Self::Delete { notes, .. } = self { Need::notes(*notes) } else { Need::Nothing }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match *self {
            Self::Start { meeting, notes, room } => state.start_notes(meeting, notes, room)?,
            Self::Store { meeting, notes, ref edits } => state.store_edits(meeting, notes, edits)?,
            Self::Show { meeting, notes, is_shown } => {
                let found = state.notes(meeting, notes).ok_or(NotesRejection::NotFound)?;
                if found.closed_at.is_some() {
                    return Err(NotesRejection::Closed.into());
                }
                state.put_notes(Notes { is_shown, ..found.clone() });
            }
            Self::Delete { meeting, notes } => {
                if let Some(found) = state.notes(meeting, notes) {
                    state.check_not_held(meeting, found)?;
                    state.remove_notes(meeting, notes);
                    state.emit(EventKind::ListChanged { meeting, list: MeetingList::Notes });
                }
            }
        }
        Ok(Applied::Done)
    }
}

impl State {
    #[must_use]
    pub fn notes(&self, meeting: MeetingId, id: NotesId) -> Option<&Notes> {
        self.notes.get(&(meeting, id)).map(|notes| &**notes)
    }

    /// The notes of all rooms and occurrences, oldest first.
    pub fn all_notes(&self, meeting: MeetingId) -> impl DoubleEndedIterator<Item = &Notes> {
        self.notes.prefixed(&meeting, None).map(|(_, notes)| &**notes)
    }

    /// The notes of a room that are not closed.
    #[must_use]
    pub fn open_notes(&self, meeting: MeetingId, room: Option<RoomId>) -> Option<&Notes> {
        self.all_notes(meeting).rfind(|one| one.closed_at.is_none() && one.room == room)
    }

    /// The numbered batches of a document's edits after the batch `after`. The first has the number 1. A batch builds
    /// only on itself and on earlier ones.
    pub fn edits_of(&self, id: NotesId, after: u32) -> impl DoubleEndedIterator<Item = (u32, &[StoredEdit])> {
        self.notes_edits.prefixed(&id, Some(&(id, after))).map(|((_, number), edits)| (*number, &**edits))
    }

    /// Checks that a participant may edit notes now.
    ///
    /// # Errors
    /// The reason why they may not.
    pub fn check_notes_edit(&self, notes: &Notes, participant: ParticipantId) -> Result<(), Rejection> {
        self.check_may_add(ContentKind::Notes, notes.meeting, participant)?;
        self.check_not_frozen(notes.meeting, notes)?;
        self.check_new_content(notes.meeting)
    }

    fn start_notes(&mut self, meeting: MeetingId, id: NotesId, room: Option<RoomId>) -> Result<(), Rejection> {
        if !is_live(self.unless_ended(meeting)?) {
            return Err(Rejection::MeetingNotLive);
        }
        if self.open_notes(meeting, room).is_some() {
            return Ok(());
        }
        if self.notes(meeting, id).is_some() {
            return Err(Rejection::AlreadyExists);
        }
        let (created_at, changed_at, closed_at) = (self.now, None, None);
        self.put_notes(Notes {
            id,
            meeting,
            room,
            created_at,
            changed_at,
            closed_at,
            is_shown: false,
            bytes: 0,
            erasures: 0,
        });
        Ok(())
    }

    /// Permissions are not checked again, and closed notes take edits too: a host may have locked the notes or ended
    /// the meeting since the edits were made.
    fn store_edits(&mut self, meeting: MeetingId, id: NotesId, edits: &[StoredEdit]) -> Result<(), Rejection> {
        let old = self.notes(meeting, id).ok_or(NotesRejection::NotFound)?;
        self.check_not_frozen(meeting, old)?;
        // Each node checks the limit alone, so together they can exceed it.
        if old.bytes > 2 * NOTES_BYTES_MAX {
            return Err(NotesRejection::Full.into());
        }
        let checked = |edit: &StoredEdit| match edit.author {
            Some(author) if !self.is_erased(meeting, author) => edit.clone(),
            Some(_) | None => edit.without_author(),
        };
        let edits: Arc<[StoredEdit]> = edits.iter().map(checked).collect();
        let bytes = edits.iter().map(StoredEdit::size).fold(old.bytes, u32::saturating_add);
        // A late edit from the backstage must not count as made in front of the attendees.
        let new = Notes { bytes, changed_at: Some(old.closed_at.unwrap_or(self.now)), ..old.clone() };
        let number = self.edits_of(id, 0).next_back().map_or(1, |(last, _)| last + 1);
        self.notes_edits.insert((id, number), edits);
        self.notes.insert((meeting, id), Arc::new(new));
        Ok(())
    }

    fn put_notes(&mut self, notes: Notes) {
        let meeting = notes.meeting;
        self.notes.insert((meeting, notes.id), Arc::new(notes));
        self.emit(EventKind::ListChanged { meeting, list: MeetingList::Notes });
    }

    fn remove_notes(&mut self, meeting: MeetingId, id: NotesId) {
        for number in self.edits_of(id, 0).map(|(number, _)| number).collect::<Vec<u32>>() {
            self.notes_edits.remove(&(id, number));
        }
        self.notes.remove(&(meeting, id));
    }

    pub(crate) fn delete_notes(&mut self, meeting: MeetingId) {
        for id in self.all_notes(meeting).map(|one| one.id).collect::<Vec<NotesId>>() {
            self.remove_notes(meeting, id);
        }
    }

    /// Closes the notes of all rooms, and deletes those in which nobody has written.
    pub(crate) fn close_notes(&mut self, meeting: MeetingId) {
        for one in self.all_notes(meeting).filter(|one| one.closed_at.is_none()).cloned().collect::<Vec<Notes>>() {
            let (id, is_blank) = (one.id, one.changed_at.is_none());
            self.put_notes(Notes { closed_at: Some(self.now), is_shown: false, ..one });
            if is_blank {
                self.remove_notes(meeting, id);
            }
        }
    }

    /// Reopens the main room's notes after a visit that only prepared the next occurrence, which thus begins with them.
    pub(crate) fn keep_prepared_notes(&mut self, meeting: MeetingId) {
        let prepared = self.all_notes(meeting).rfind(|one| one.room.is_none() && one.closed_at == Some(self.now));
        if let Some(one) = prepared.cloned() {
            self.put_notes(Notes { closed_at: None, ..one });
        }
    }

    /// Takes a participant's text out of all notes that no hold covers.
    fn erase_edits_of(&mut self, meeting: MeetingId, author: ParticipantId) {
        let is_theirs = |edit: &StoredEdit| edit.author == Some(author);
        let erase = |edit: &StoredEdit| if is_theirs(edit) { edit.without_author() } else { edit.clone() };
        for one in self.all_notes(meeting).filter(|one| !self.is_held(meeting, *one)).cloned().collect::<Vec<Notes>>() {
            let batches = self.edits_of(one.id, 0).filter(|(_, edits)| edits.iter().any(is_theirs));
            let erased: Vec<(u32, Arc<[StoredEdit]>)> =
                batches.map(|(number, edits)| (number, edits.iter().map(erase).collect())).collect();
            if erased.is_empty() {
                continue;
            }
            for (number, edits) in erased {
                self.notes_edits.insert((one.id, number), edits);
            }
            let bytes = self.edits_of(one.id, 0).flat_map(|(_, edits)| edits).map(StoredEdit::size).sum();
            self.notes.insert((meeting, one.id), Arc::new(Notes { bytes, erasures: one.erasures + 1, ..one }));
        }
    }
}
