//! A person's consents in the export of their data.

use std::collections::BTreeSet;

use plenary_directory::model::{ConsentAnswer, MeetingId, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use super::view::ExternalProcessingName;
use crate::http::personal_data::Subject;

/// An answer to the request for consent to be recorded.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedConsent {
    meeting_id: MeetingId,
    agreed: bool,
    answered_at: Timestamp,
    /// What may be sent to other servers; absent if nothing may.
    #[serde(skip_serializing_if = "Option::is_none")]
    external_processing: Option<ExternalProcessingName>,
}

pub(crate) fn consents(&Subject { state, meeting, id, .. }: &Subject<'_>) -> Vec<ExportedConsent> {
    let proofs = state.recordings(meeting).filter_map(|one| state.proof_of_consent(one, id));
    let answers = proofs.flat_map(|proof| &proof.answers).chain(state.last_consent(meeting, id));
    // Deduplicate, because one consent answer can apply to several recordings.
    let answers: BTreeSet<_> =
        answers.map(|one| (one.at, one.answer == ConsentAnswer::Agreed, one.external.map(Into::into))).collect();
    answers
        .into_iter()
        .map(|(answered_at, agreed, external_processing)| ExportedConsent {
            meeting_id: meeting,
            agreed,
            answered_at,
            external_processing,
        })
        .collect()
}
