//! A person's captions in the export of their data.

use plenary_directory::model::{Caption, MeetingId, Timestamp};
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
    let all = subject.record().and_then(|one| one.joined_at).into_iter().flat_map(|_| state.captions(meeting));
    let theirs = all.map(|(_, one)| one).filter(|one| one.participant.or(one.writer) == Some(id)).cloned();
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
