//! A person's files and slides in the export of their data.

use plenary_directory::model::File;

use super::view::SharedFile;
use crate::http::personal_data::{Exported, Subject};

pub(crate) fn files(
    subject @ &Subject { state, meeting, id, users, is_own, .. }: &Subject<'_>,
) -> Vec<Exported<SharedFile>> {
    // All hosts who add slides without having joined have the same participant id.
    let is_their_slide = |file: &File| {
        let slides = file.whiteboard.and_then(|deck| state.whiteboard(meeting, deck)?.slides.as_deref());
        slides.and_then(|slides| slides.owner.as_ref()).is_some_and(|owner| users.contains(owner))
    };
    let theirs =
        state.files(meeting).filter(|file| file.participant == id && (!id.uuid().is_nil() || is_their_slide(file)));
    let shown = theirs.filter(|file| is_own || file.slide.is_some() || state.is_file_visible_to(file, None, true));
    shown.map(|file| subject.exported(SharedFile::new(state, file))).collect()
}
