//! The machine-made summaries of recordings.

pub(crate) mod routes;
mod view;

use std::collections::BTreeSet;

use plenary_directory::model::{ExternalProcessing, ParticipantId, Recording};
use plenary_directory::state::{SUMMARY_SPEAKERS_MAX, State};
use plenary_recording::RecordingIndex;

use super::captions::view::{in_spoken_order, recorded_captions};
use super::recordings::cuts_of;

/// A line of a transcript that may be sent to the language model.
#[derive(Debug, Clone)]
pub struct SummaryLine {
    pub speaker: ParticipantId,
    pub name: String,
    pub text: String,
    /// In milliseconds since the start of the recording.
    pub start_ms: u64,
}

/// The lines of a recording that are not cut, and whose speakers have agreed that their text leaves the cluster.
#[must_use]
pub fn lines_to_summarise(state: &State, recording: &Recording, index: &RecordingIndex) -> Vec<SummaryLine> {
    let (index, mut speakers) = (index.cut(&cuts_of(recording, true)), BTreeSet::new());
    let lines = in_spoken_order(recorded_captions(state, recording, &index)).into_iter().filter_map(|(_, line)| {
        let speaker = line.participant?;
        let has_agreed = state.proof_of_consent(recording, speaker)?.allows(ExternalProcessing::Text, line.start);
        if has_agreed && speakers.len() < SUMMARY_SPEAKERS_MAX {
            speakers.insert(speaker);
        }
        let start_ms = line.start.millis_since(recording.started_at);
        (has_agreed && speakers.contains(&speaker)).then(|| SummaryLine {
            speaker,
            name: line.name.clone(),
            text: line.text.clone(),
            start_ms,
        })
    });
    lines.collect()
}
