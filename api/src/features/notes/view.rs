//! Shared notes as clients see them.

use plenary_directory::model::{MeetingId, ParticipantId};
use plenary_directory::state::{Notes, State, Viewer};
use plenary_protocol::NotesInfo;
use schemars::JsonSchema;
use serde::Serialize;

use super::text::Line;

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct NotesList {
    /// Oldest first.
    pub(super) notes: Vec<NotesInfo>,
}

/// Shared notes with their text.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct NotesView {
    #[serde(flatten)]
    pub(super) info: NotesInfo,
    /// The lines that are not empty.
    pub(super) lines: Vec<Line>,
}

pub(crate) fn notes_info(state: &State, notes: &Notes) -> NotesInfo {
    // The room may have been deleted, but a visit keeps its name.
    let room_name = notes.room.and_then(|room| {
        let authors = state.edits_of(notes.id, 0).flat_map(|(_, edits)| edits).filter_map(|edit| edit.author);
        let mut visits = authors.flat_map(|author| state.room_visits_of(notes.meeting, author));
        let current = || state.breakouts(notes.meeting)?.rooms.iter().find(|one| one.id == room).map(|one| &one.name);
        current().or_else(|| visits.find(|visit| visit.room == room).map(|visit| &visit.name)).cloned()
    });
    NotesInfo {
        id: notes.id.to_string(),
        created_at: notes.created_at.to_string(),
        shown: notes.is_shown,
        room: notes.room.map(|room| room.to_string()),
        room_name,
    }
}

/// The open notes of a participant's room, if they may read them.
pub(crate) fn notes_in_call(state: &State, meeting: MeetingId, me: ParticipantId) -> Option<&Notes> {
    let notes = state.open_notes(meeting, state.participant(meeting, me).and_then(|one| one.room))?;
    Viewer::in_call(state, meeting, me, |viewer| viewer.sees(state, notes)).then_some(notes)
}
