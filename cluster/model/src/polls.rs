//! Polls and quizzes.

use std::collections::BTreeSet;

use super::{MeetingId, PollId, Timestamp, UserId};

/// How people vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum PollKind {
    /// Voters choose one option.
    #[default]
    Single,
    /// Voters choose one or more options.
    Multiple,
    /// Voters rank all options, best first.
    Ranking,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PollStatus {
    /// Only hosts see the poll.
    Draft,
    /// People can vote.
    Open,
    Closed,
}

/// Who sees the results. Hosts always do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ResultsFor {
    /// Everyone, even while the poll is open.
    Everyone,
    /// Everyone, once the poll is closed.
    #[default]
    EveryoneAfterwards,
    Hosts,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PollOption {
    pub text: String,
    /// Whether this is a correct answer. A poll with such an option is a quiz.
    pub is_correct: bool,
}

/// The parts of a poll that hosts can edit.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PollContent {
    pub question: String,
    pub kind: PollKind,
    pub options: Vec<PollOption>,
    /// Whether individual votes are hidden from everyone.
    pub is_anonymous: bool,
    pub results_for: ResultsFor,
    /// The start of the occurrence for which the poll was prepared.
    pub planned_for: Option<Timestamp>,
}

/// A poll in a meeting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Poll {
    pub id: PollId,
    pub meeting: MeetingId,
    pub content: PollContent,
    pub status: PollStatus,
    /// The meeting occurrence in which the poll was opened; see [`super::Meeting::occurrence`].
    pub occurrence: u32,
    /// When the poll was first opened.
    pub opened_at: Option<Timestamp>,
    /// When the poll was closed; `None` while it is open.
    pub closed_at: Option<Timestamp>,
    /// The totals of votes that are no longer linked to their voters.
    pub unlinked: Tally,
    /// The users who wrote the poll's question and options.
    pub authors: Vec<UserId>,
    /// Whether an author was erased. If so, the texts are removed, unless they belong to a held recording.
    pub is_erased: bool,
}

/// The totals of a set of votes.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Tally {
    /// The number of people who voted.
    pub voters: u32,
    /// The votes for each option. In a ranking of n options, first place scores n and last place scores 1. Empty if
    /// there are no votes, or if the results are withheld.
    pub votes: Vec<u32>,
    /// How many people gave the right answer to a quiz.
    pub correct: u32,
}

impl PollContent {
    #[must_use]
    pub fn is_quiz(&self) -> bool {
        self.options.iter().any(|option| option.is_correct)
    }

    /// Whether these option positions form a valid vote, without duplicates.
    #[must_use]
    pub fn accepts(&self, choices: &[u8]) -> bool {
        let are_options = choices.iter().all(|choice| usize::from(*choice) < self.options.len());
        let is_complete = match self.kind {
            PollKind::Single => choices.len() == 1,
            PollKind::Multiple => !choices.is_empty(),
            PollKind::Ranking => choices.len() == self.options.len(),
        };
        are_options && is_complete && choices.iter().collect::<BTreeSet<_>>().len() == choices.len()
    }

    /// Whether a vote is correct. A single-choice vote must pick one correct option; a multiple-choice vote must pick
    /// exactly the correct options.
    fn is_right(&self, choices: &[u8]) -> bool {
        let is_chosen = |index: usize| choices.iter().any(|choice| usize::from(*choice) == index);
        let mut options = self.options.iter().enumerate();
        match self.kind {
            PollKind::Single => options.any(|(index, option)| option.is_correct && is_chosen(index)),
            PollKind::Multiple => {
                self.is_quiz() && options.all(|(index, option)| option.is_correct == is_chosen(index))
            }
            PollKind::Ranking => false,
        }
    }
}

impl Tally {
    /// Adds a vote. A withdrawn vote has no choices and is not counted.
    pub fn add(&mut self, content: &PollContent, choices: &[u8]) {
        self.change(content, choices, u32::saturating_add);
    }

    /// Removes a vote that was added before.
    pub fn remove(&mut self, content: &PollContent, choices: &[u8]) {
        self.change(content, choices, u32::saturating_sub);
    }

    fn change(&mut self, content: &PollContent, choices: &[u8], change: fn(u32, u32) -> u32) {
        if choices.is_empty() {
            return;
        }
        self.votes.resize(content.options.len(), 0);
        self.voters = change(self.voters, 1);
        self.correct = change(self.correct, content.is_right(choices).into());
        for (place, choice) in choices.iter().enumerate() {
            let points = match content.kind {
                PollKind::Single | PollKind::Multiple => 1,
                PollKind::Ranking => u32::try_from(content.options.len() - place).unwrap_or(u32::MAX),
            };
            if let Some(sum) = self.votes.get_mut(usize::from(*choice)) {
                *sum = change(*sum, points);
            }
        }
    }

    /// A copy that contains only the number of voters.
    #[must_use]
    pub fn withheld(&self) -> Self {
        Self { voters: self.voters, ..Self::default() }
    }

    /// Whether there are votes, but the results are hidden.
    #[must_use]
    pub const fn is_withheld(&self) -> bool {
        self.voters > 0 && self.votes.is_empty()
    }

    /// The sum of both tallies.
    #[must_use]
    pub fn plus(&self, other: &Self) -> Self {
        let vote = |tally: &Self, index| tally.votes.get(index).copied().unwrap_or(0);
        let options = self.votes.len().max(other.votes.len());
        Self {
            voters: self.voters.saturating_add(other.voters),
            votes: (0..options).map(|index| vote(self, index).saturating_add(vote(other, index))).collect(),
            correct: self.correct.saturating_add(other.correct),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn content(kind: PollKind, correct: [bool; 3]) -> PollContent {
        let options = correct.map(|is_correct| PollOption { text: String::new(), is_correct }).to_vec();
        PollContent { kind, options, ..PollContent::default() }
    }

    #[test]
    fn each_kind_accepts_its_own_votes() {
        type Votes = &'static [&'static [u8]];
        let table: [(PollKind, Votes, Votes); 3] = [
            (PollKind::Single, &[&[0], &[2]], &[&[], &[3], &[0, 1]]),
            (PollKind::Multiple, &[&[1], &[2, 0]], &[&[], &[0, 0], &[0, 3]]),
            (PollKind::Ranking, &[&[2, 0, 1]], &[&[2, 0], &[0, 0, 1], &[0, 1, 2, 3]]),
        ];
        for (kind, valid, invalid) in table {
            let content = content(kind, [false; 3]);
            assert!(valid.iter().all(|choices| content.accepts(choices)), "{kind:?}");
            assert!(!invalid.iter().any(|choices| content.accepts(choices)), "{kind:?}");
        }
    }

    #[test]
    fn votes_are_summed_up_and_taken_back() {
        let sums = |kind, correct, votes: &[&[u8]]| {
            let (content, mut tally) = (content(kind, correct), Tally::default());
            votes.iter().for_each(|choices| tally.add(&content, choices));
            tally.add(&content, &[0]);
            tally.remove(&content, &[0]);
            (tally.voters, tally.votes, tally.correct)
        };
        let quiz = [true, true, false];
        assert_eq!(sums(PollKind::Single, quiz, &[&[0], &[1], &[2], &[]]), (3, vec![1, 1, 1], 2));
        assert_eq!(sums(PollKind::Multiple, quiz, &[&[1, 0], &[0], &[0, 1, 2]]), (3, vec![3, 2, 1], 1));
        assert_eq!(sums(PollKind::Ranking, [false; 3], &[&[2, 0, 1], &[2, 1, 0]]), (2, vec![3, 3, 6], 0));
    }
}
