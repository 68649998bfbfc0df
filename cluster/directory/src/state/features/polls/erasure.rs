//! Removes the poll texts that an erased person wrote. Other participants' votes remain.

use crate::model::{MeetingId, Poll, PollContent, PollOption, PollStatus, UserId};
use crate::state::State;

/// The text that replaces the question.
const ERASED_QUESTION: &str = "Erased poll";

impl State {
    /// Deletes the drafts that a person has written, and the texts of their other polls.
    pub(super) fn erase_polls_of(&mut self, meeting: MeetingId, is_theirs: impl Fn(&UserId) -> bool) {
        let theirs = self.polls(meeting).filter(|poll| poll.authors.iter().any(&is_theirs));
        for poll in theirs.cloned().collect::<Vec<Poll>>() {
            if poll.status == PollStatus::Draft {
                self.delete_poll(meeting, poll.id);
            } else {
                self.put_poll(Poll { authors: Vec::new(), is_erased: true, ..poll });
            }
        }
        self.erase_texts_of_polls(meeting);
    }

    /// Replaces the texts of erased polls, except in held recordings. Returns whether any text was replaced.
    pub(crate) fn erase_texts_of_polls(&mut self, meeting: MeetingId) -> bool {
        let due = self.polls(meeting).filter(|poll| poll.is_erased && !self.is_held(meeting, *poll));
        let erased = due.filter_map(|poll| {
            let content = without_texts(&poll.content);
            (content != poll.content).then(|| Poll { content, ..poll.clone() })
        });
        let erased: Vec<Poll> = erased.collect();
        let is_any = !erased.is_empty();
        erased.into_iter().for_each(|poll| self.put_poll(poll));
        is_any
    }
}

fn without_texts(content: &PollContent) -> PollContent {
    let option = |(number, one): (u32, &PollOption)| PollOption { text: format!("Option {number}"), ..*one };
    PollContent {
        question: ERASED_QUESTION.to_owned(),
        options: (1..).zip(&content.options).map(option).collect(),
        ..*content
    }
}
