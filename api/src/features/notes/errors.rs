//! The errors for rejected commands about shared notes.

use plenary_directory::state::{NOTES_BYTES_MAX, NotesRejection};
use plenary_protocol::ErrorCode;

use super::update::UNITS_MAX;
use crate::http::problem::{Code, Problem};

impl From<NotesRejection> for Problem {
    fn from(rejection: NotesRejection) -> Self {
        match rejection {
            NotesRejection::NotFound => Self::new(
                Code::NotesNotFound,
                "there are no such notes: take the `id` from GET /api/meeting/:id/notes, or send `open_notes`",
            )
            .in_signalling(ErrorCode::NotesNotFound),
            NotesRejection::Closed => {
                Self::new(Code::Conflict, "the occurrence of these notes is over, so they can't be shown any more")
            }
            NotesRejection::Full => {
                let message = format!(
                    "notes take at most {UNITS_MAX} typed characters and {} MiB of edits: export them, and have a host \
                     delete them to start new ones",
                    NOTES_BYTES_MAX >> 20
                );
                Self::new(Code::Conflict, message).in_signalling(ErrorCode::NotesFull)
            }
        }
    }
}
