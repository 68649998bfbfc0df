//! A person's votes in the export of their data.

use plenary_directory::model::{MeetingId, Poll, PollId};
use schemars::JsonSchema;
use serde::Serialize;

use crate::http::personal_data::Subject;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedVote {
    meeting_id: MeetingId,
    poll_id: PollId,
    question: String,
    /// The texts of the chosen options.
    choices: Vec<String>,
}

/// Anonymous polls are omitted: together with the results, even the fact that a person voted could reveal their choice.
pub(crate) fn votes(&Subject { state, meeting, id, .. }: &Subject<'_>) -> Vec<ExportedVote> {
    let vote = |poll: &Poll| {
        let text = |choice: &u8| poll.content.options.get(usize::from(*choice)).map(|option| option.text.clone());
        let choices = state.vote_of(poll, id)?.iter().filter_map(text).collect();
        Some(ExportedVote { meeting_id: meeting, poll_id: poll.id, question: poll.content.question.clone(), choices })
    };
    state.polls(meeting).filter_map(vote).collect()
}
