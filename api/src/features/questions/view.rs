//! Questions, filtered by what each viewer may see. REST and signalling send the same representation.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use plenary_directory::model::{MeetingId, ParticipantId, Question, QuestionId, QuestionStatus};
use plenary_directory::state::{SegmentKind, State, Viewer};
use plenary_protocol::{QuestionInfo, QuestionList, QuestionState};
use schemars::JsonSchema;
use serde::Serialize;

use crate::limits::list_size::fitting;

/// The update for changed questions. A question's flag in `changed` is true if only other people's votes have changed.
pub(crate) fn changed_questions(changed: &BTreeMap<QuestionId, bool>, state: &State, viewer: &Viewer) -> QuestionList {
    let mut list = QuestionList::default();
    for (id, is_only_vote) in changed {
        match state.question(viewer.meeting, *id).filter(|question| can_see_question(state, question, viewer)) {
            None => list.removed.push(id.to_string()),
            Some(_) if *is_only_vote => list.votes.extend([(id.to_string(), state.question_votes(*id))]),
            Some(question) => list.questions.extend(question_info(state, question, viewer)),
        }
    }
    list
}

pub(crate) fn latest_questions(state: &State, viewer: &Viewer) -> QuestionList {
    let mut latest: Vec<&Question> =
        state.questions(viewer.meeting).filter(|question| !is_earlier_question(state, question)).collect();
    let votes = |id| Reverse(state.question_votes(id));
    latest.sort_by_cached_key(|one| {
        (!matches!(one.status, QuestionStatus::Open | QuestionStatus::Pending), votes(one.id), one.id)
    });
    let (mut questions, is_cut) = fitting(latest.into_iter().filter_map(|one| question_info(state, one, viewer)));
    questions.sort_by(|one, other| one.id.cmp(&other.id));
    let has_earlier = viewer.is_host
        && (state.has_archived(viewer.meeting, SegmentKind::Questions)
            || state.questions(viewer.meeting).any(|one| is_earlier_question(state, one)));
    let more = is_cut || has_earlier;
    QuestionList { reset: true, questions, more, ..QuestionList::default() }
}

/// Whether participants can ask questions.
pub(crate) fn are_questions_enabled(state: &State, meeting: MeetingId) -> bool {
    state.meeting(meeting).is_some_and(|record| !record.features.questions_disabled)
}

pub(super) fn is_earlier_question(state: &State, question: &Question) -> bool {
    !state.is_of_latest_occurrence(question.meeting, question.occurrence)
}

/// Whether a question is in the viewer's list. Only hosts have those of earlier occurrences in it.
fn can_see_question(state: &State, question: &Question, viewer: &Viewer) -> bool {
    (viewer.is_host || !is_earlier_question(state, question)) && viewer.sees(state, question)
}

/// A question, or `None` if the viewer can't see it.
pub(crate) fn question_info(state: &State, question: &Question, viewer: &Viewer) -> Option<QuestionInfo> {
    if can_see_question(state, question, viewer) { past_question_info(state, question, viewer) } else { None }
}

/// Like [`question_info`], but also returns questions of an earlier occurrence that the viewer attended.
pub(crate) fn past_question_info(state: &State, question: &Question, viewer: &Viewer) -> Option<QuestionInfo> {
    if !viewer.sees(state, question) {
        return None;
    }
    let name = |id: ParticipantId| state.participant(question.meeting, id).map(|one| one.name.clone());
    let sees_answer = viewer.sees_change(question.answered_at);
    Some(QuestionInfo {
        id: question.id.to_string(),
        text: question.text.clone(),
        name: question.participant.and_then(name),
        unverified: question.participant.is_some_and(|id| state.is_unverified(question.meeting, id)),
        asked_at: question.asked_at.to_string(),
        status: match question.status {
            QuestionStatus::Open => QuestionState::Open,
            QuestionStatus::Answered => QuestionState::Answered,
            QuestionStatus::Dismissed => QuestionState::Dismissed,
            QuestionStatus::Pending => QuestionState::Pending,
        },
        answer: Some(question.answer.clone()).filter(|answer| sees_answer && !answer.is_empty()),
        answered_by: question.answered_by.filter(|_| sees_answer).and_then(name),
        votes: state.question_votes(question.id),
        voted: viewer.participant.is_some_and(|me| state.has_voted_for_question(question.id, me)),
        own: question.participant.is_some() && question.participant == viewer.participant,
        earlier: is_earlier_question(state, question),
    })
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingQuestions {
    /// Whether participants can ask questions.
    pub(crate) enabled: bool,
    pub(crate) questions: Vec<QuestionInfo>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct QuestionExport {
    pub(crate) questions: Vec<QuestionInfo>,
}
