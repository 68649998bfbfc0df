//! What a person has written in shared notes, in the export of their data.

use plenary_directory::model::{MeetingId, NotesId};
use schemars::JsonSchema;
use serde::Serialize;

use super::piece::{Content, Piece};
use super::update;
use crate::http::personal_data::Subject;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedNotes {
    meeting_id: MeetingId,
    notes_id: NotesId,
    /// What the person has typed, in the order of typing, including what was deleted later.
    text: String,
    /// The links that they have set.
    links: Vec<String>,
}

pub(crate) fn notes<'a>(
    subject @ &Subject { state, meeting, id, .. }: &'a Subject<'a>,
) -> impl Iterator<Item = ExportedNotes> {
    subject.record().into_iter().flat_map(move |_| state.all_notes(meeting)).filter_map(move |notes| {
        let theirs = state.edits_of(notes.id, 0).flat_map(|(_, edits)| edits).filter(|edit| edit.author == Some(id));
        // Two nodes can have stored the same edit, and an update has each unit once.
        let once = update::encode(theirs.flat_map(|edit| update::decode(&edit.update)).flatten());
        let (mut text, mut links) = (Vec::new(), Vec::new());
        for piece in update::decode(&once).ok()? {
            let Piece::Insert(item) = piece else { continue };
            match item.content {
                Content::Text(more) => text.extend(more),
                Content::Mark("link", url) => links.extend(url.as_str().map(str::to_owned)),
                Content::Mark(..) | Content::Deleted(_) => {}
            }
        }
        let text = String::from_utf16_lossy(&text);
        (!text.is_empty() || !links.is_empty()).then_some(ExportedNotes {
            meeting_id: meeting,
            notes_id: notes.id,
            text,
            links,
        })
    })
}
