//! A person's messages and reactions in the export of their data.

use plenary_directory::model::{MeetingId, MessageId};
use schemars::JsonSchema;
use serde::Serialize;

use super::view::MessageView;
use crate::http::personal_data::{Exported, Subject};

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedReactions {
    meeting_id: MeetingId,
    message_id: MessageId,
    /// The emojis with which the person reacted.
    reactions: Vec<String>,
}

pub(crate) fn messages(
    subject @ &Subject { state, meeting, id, is_own, .. }: &Subject<'_>,
) -> Vec<Exported<MessageView>> {
    let all =
        subject.record().filter(|one| state.may_have_written(one)).into_iter().flat_map(|_| state.messages(meeting));
    let theirs = all.filter(|(_, one)| one.participant == id && (is_own || one.to.is_none()));
    theirs.map(|(sequence, one)| subject.exported(MessageView::new(state, meeting, sequence, one, Some(id)))).collect()
}

pub(crate) fn reactions(&Subject { state, meeting, id, is_own, .. }: &Subject<'_>) -> Vec<ExportedReactions> {
    let reactions = |sequence| {
        let message = state.message_at(meeting, sequence).filter(|one| is_own || one.to.is_none())?;
        let reactions = state.reactions_by(meeting, sequence, id).to_vec();
        Some(ExportedReactions { meeting_id: meeting, message_id: message.id, reactions })
    };
    state.reacted_to(meeting, id).filter_map(reactions).collect()
}
