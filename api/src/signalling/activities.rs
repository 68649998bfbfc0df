//! Tracks which polls and questions have changed for a client.

use std::collections::BTreeMap;

use plenary_directory::model::{PollId, QuestionId};
use plenary_directory::state::{Ballot, State, Viewer};
use plenary_protocol::{PollList, Push, QuestionList};

use crate::features::polls::view::{changed_polls, latest_polls};
use crate::features::questions::view::{changed_questions, latest_questions};

/// The changed polls and questions. An entry's flag is true if only other people's votes have changed.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct ChangedActivities {
    polls: BTreeMap<PollId, bool>,
    questions: BTreeMap<QuestionId, bool>,
}

impl ChangedActivities {
    /// Marks a poll or question as changed, for example by the client's own vote.
    pub(crate) fn add(&mut self, changed: Ballot) {
        match changed {
            Ballot::Poll(poll) => self.polls.insert(poll, false),
            Ballot::Question(question) => self.questions.insert(question, false),
        };
    }

    pub(crate) fn add_votes_of_others(&mut self, ballot: Ballot) {
        match ballot {
            Ballot::Poll(poll) => self.polls.entry(poll).or_insert(true),
            Ballot::Question(question) => self.questions.entry(question).or_insert(true),
        };
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.polls.is_empty() && self.questions.is_empty()
    }

    /// The notifications about these changes.
    pub(crate) fn pushes(&self, state: &State, viewer: &Viewer) -> Vec<Push> {
        let (polls, questions) =
            (changed_polls(&self.polls, state, viewer), changed_questions(&self.questions, state, viewer));
        let polls = Some(polls).filter(|list| *list != PollList::default()).map(Push::Polls);
        let questions = Some(questions).filter(|list| *list != QuestionList::default()).map(Push::Questions);
        polls.into_iter().chain(questions).collect()
    }
}

/// The notifications with all polls and questions of the latest occurrence.
pub(crate) fn all(state: &State, viewer: &Viewer) -> [Push; 2] {
    [Push::Polls(latest_polls(state, viewer)), Push::Questions(latest_questions(state, viewer))]
}
