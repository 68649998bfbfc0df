//! A person's captions in the export of their data.

use plenary_directory::model::{Caption, MeetingId, Timestamp};
use plenary_directory::state::Recorded as _;
use schemars::JsonSchema;
use serde::Serialize;

use crate::http::personal_data::Subject;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedCaption {
    meeting_id: MeetingId,
    text: String,
    start: Timestamp,
    end: Timestamp,
    language: Option<String>,
}

pub(crate) fn captions(subject @ &Subject { state, meeting, id, .. }: &Subject<'_>) -> Vec<ExportedCaption> {
    let all = subject.record().into_iter().flat_map(|_| state.captions(meeting));
    // Only hosts get what is cut out of a recording, and administrators, who can export it for the person.
    let gets_cuts =
        subject.is_for_administrator || subject.record().is_some_and(|one| one.assigned_role().can_moderate());
    let edited = state.recordings(meeting).filter(|one| one.edits.is_some() && !gets_cuts);
    let edited: Vec<_> = edited.map(|one| (one, one.all_cuts())).collect();
    let is_cut = |one: &Caption| {
        edited.iter().any(|(recording, cuts)| one.belongs_to(recording) && recording.is_cut(cuts, one.start, one.end))
    };
    let theirs =
        all.map(|(_, one)| one).filter(|one| one.participant.or(one.writer) == Some(id) && !is_cut(one)).cloned();
    theirs
        .map(|Caption { text, start, end, language, .. }| ExportedCaption {
            meeting_id: meeting,
            text,
            start,
            end,
            language,
        })
        .collect()
}
