//! A person's questions and answers in the export of their data.

use plenary_directory::state::Viewer;
use plenary_protocol::QuestionInfo;

use super::view::question_info;
use crate::http::personal_data::{Exported, Subject};

pub(crate) fn questions(subject @ &Subject { state, meeting, id, .. }: &Subject<'_>) -> Vec<Exported<QuestionInfo>> {
    let viewer = Viewer::host(meeting, Some(id));
    let theirs = state.questions(meeting).filter(|one| [one.participant, one.answered_by].contains(&Some(id)));
    theirs.filter_map(|one| Some(subject.exported(question_info(state, one, &viewer)?))).collect()
}
