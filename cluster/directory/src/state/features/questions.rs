//! Q&A: questions to the hosts, ranked by upvotes. An anonymous question doesn't reveal who asked it.

pub(crate) mod content;
pub(crate) mod rejection;
#[cfg(test)]
pub(crate) mod tests;

use std::cmp::Reverse;
use std::sync::Arc;

use uuid::Uuid;

use crate::format::{enum_layout, struct_layout};
use crate::model::{Author, MeetingId, ParticipantId, Permission, Question, QuestionId, QuestionStatus};
use crate::state::content::{ContentKind, HELD_FACTOR};
use crate::state::eviction::{Evictable, List, Size};
use crate::state::index::Index;
use crate::state::records::participants::is_visible;
use crate::state::tables::Table;
use crate::state::{
    Applied, Ballot, EventContent, EventKind, FeatureCommand, Growth, Need, Properties, QuestionRejection,
    RecordingRejection, Rejection, State, WebhookEvent,
};

/// The capacity for questions in a meeting, times its [allowance](State::allowance).
pub const QUESTIONS_CAP: usize = if cfg!(test) { 20 } else { 2_000 };

/// The maximum size of a question or an answer, in bytes: 2,000 characters in any script.
const QUESTION_TEXT_MAX: usize = 8_000;

const NAMED: List = List(ContentKind::Questions, 0);
const UNNAMED: List = List(ContentKind::Questions, 1);

/// The number of votes for each question that has any.
pub(crate) type VoteCounts = Table<QuestionId, u32>;

/// A command about questions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum QuestionCommand {
    Ask {
        meeting: MeetingId,
        question: QuestionId,
        participant: ParticipantId,
        /// See [`Question::anonymous_asker`].
        anonymous: bool,
        text: Arc<str>,
    },
    /// Approves, answers, dismisses or restores a question.
    Update {
        meeting: MeetingId,
        question: QuestionId,
        /// The acting user's participant id, if they have one.
        by: Option<ParticipantId>,
        /// The new status; `None` keeps the current status.
        status: Option<QuestionStatus>,
        /// The new answer; `None` keeps the current one.
        answer: Option<Arc<str>>,
    },
    /// Deletes a question with its votes. Has no effect if there is none.
    Delete { meeting: MeetingId, question: QuestionId },
    /// Votes for a question, or withdraws the vote.
    Vote { meeting: MeetingId, question: QuestionId, participant: ParticipantId, voted: bool },
}

enum_layout!(QuestionStatus { 0 since 2: Open, 1 since 2: Answered, 2 since 2: Dismissed, 3 since 6: Pending });
struct_layout!(Question { id, meeting, participant, text, asked_at, occurrence, status, answer, answered_by } since 3 {
    anonymous_asker,
} since 4 { answered_at });
enum_layout!(QuestionCommand {
    0 since 2: Ask { meeting, question, participant, anonymous, text },
    1 since 2: Update { meeting, question, by, status, answer },
    2 since 2: Delete { meeting, question },
    3 since 2: Vote { meeting, question, participant, voted },
});

impl FeatureCommand for QuestionCommand {
    fn meeting(&self) -> Option<MeetingId> {
        let (Self::Ask { meeting, .. }
        | Self::Update { meeting, .. }
        | Self::Delete { meeting, .. }
        | Self::Vote { meeting, .. }) = self;
        Some(*meeting)
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Ask { question, .. } => Properties::default().creates(question.uuid()),
            Self::Update { meeting, .. } => Properties::audited_in("question.update", *meeting),
            Self::Delete { meeting, .. } => {
                Properties::audited_in("question.delete", *meeting).by_anyone().frees_space()
            }
            Self::Vote { .. } => Properties::default(),
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others add no content")]
    fn growth(&self) -> Option<Growth<'_>> {
        match self {
            Self::Ask { meeting, .. } | Self::Vote { meeting, voted: true, .. } => Some(Growth::Content(*meeting)),
            Self::Update { meeting, answer: Some(answer), .. } if !answer.is_empty() => Some(Growth::Content(*meeting)),
            _ => None,
        }
    }

    fn need(&self) -> Need {
        match self {
            Self::Update { question, .. } | Self::Delete { question, .. } | Self::Vote { question, .. } => {
                Need::question(*question)
            }
            Self::Ask { .. } => Need::Nothing,
        }
    }

    fn batchable_since(&self) -> Option<u8> {
        matches!(self, Self::Vote { .. }).then_some(5)
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Ask { meeting, question, participant, anonymous, text } => {
                state.ask(*meeting, *question, *participant, *anonymous, text)
            }
            Self::Update { meeting, question, by, status, answer } => {
                state.update_question(*meeting, *question, *status, answer.as_deref(), *by)
            }
            Self::Delete { meeting, question } => {
                // Ignore a missing question, since another host may have just deleted it.
                if let Some(found) = state.question(*meeting, *question) {
                    state.check_not_held(*meeting, found)?;
                    state.remove_question(*meeting, *question);
                    state.question_changed(*meeting, *question);
                }
                Ok(Applied::Done)
            }
            Self::Vote { meeting, question, participant, voted } => {
                state.vote_for_question(*meeting, *question, *participant, *voted)
            }
        }
    }
}

impl State {
    #[must_use]
    pub fn question(&self, meeting: MeetingId, id: QuestionId) -> Option<&Question> {
        self.questions.get(&(meeting, id)).map(|question| &**question)
    }

    /// The questions in a meeting, oldest first.
    pub fn questions(&self, meeting: MeetingId) -> impl Iterator<Item = &Question> {
        self.questions.prefixed(&meeting, None).map(|(_, question)| &**question)
    }

    /// How many people have voted for a question.
    #[must_use]
    pub fn question_votes(&self, id: QuestionId) -> u32 {
        self.index.question_votes.get(&id).copied().unwrap_or(0)
    }

    #[must_use]
    pub fn has_voted_for_question(&self, id: QuestionId, participant: ParticipantId) -> bool {
        self.question_votes.contains_key(&(id, participant))
    }

    fn ask(
        &mut self,
        meeting: MeetingId,
        id: QuestionId,
        participant: ParticipantId,
        anonymous: bool,
        text: &str,
    ) -> Result<Applied, Rejection> {
        let record = self.unless_ended(meeting)?;
        if record.features.questions_disabled {
            return Err(QuestionRejection::Disabled.into());
        }
        let (occurrence, reviews) = (record.occurrence, record.webinar.review_questions);
        self.check_may_add(ContentKind::Questions, meeting, participant)?;
        if anonymous {
            self.check_permission(meeting, Some(participant), Permission::AskAnonymously)?;
        }
        let asker = self.participant(meeting, participant).ok_or(Rejection::ParticipantNotFound)?;
        if !is_visible(asker) {
            return Err(Rejection::NotConnected);
        }
        if self.questions.contains_key(&(meeting, id)) {
            return Err(Rejection::AlreadyExists);
        }
        if text.len() > QUESTION_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        // Version 2 counts anonymous questions as engagement, and does not store their asker.
        let is_secret = anonymous && self.cluster_version() >= 3;
        let question = Question {
            id,
            meeting,
            participant: (!anonymous).then_some(participant),
            text: text.to_owned(),
            asked_at: self.now,
            occurrence,
            status: if reviews && !asker.role.can_moderate() { QuestionStatus::Pending } else { QuestionStatus::Open },
            answer: String::new(),
            answered_by: None,
            answered_at: None,
            anonymous_asker: is_secret.then_some(participant),
        };
        if self.is_held(meeting, &question)
            && self.questions(meeting).count() >= HELD_FACTOR * QUESTIONS_CAP * self.allowance(meeting)
        {
            return Err(RecordingRejection::Held.into());
        }
        if !self.is_held(meeting, &question) {
            let lists = if anonymous { [UNNAMED, NAMED] } else { [NAMED, UNNAMED] };
            let capacity = Size { count: QUESTIONS_CAP * self.allowance(meeting), bytes: 0 };
            self.check_capacity(meeting, &lists, self.writer(meeting, Some(participant)), capacity)?;
        }
        if !is_secret {
            self.count_contribution(meeting, participant);
        }
        self.put_question(question);
        self.notify(WebhookEvent::QuestionAsked, meeting, &EventContent::Question(id));
        self.trim_questions(meeting);
        Ok(Applied::Done)
    }

    pub(crate) fn trim_questions(&mut self, meeting: MeetingId) {
        while self.evicts_content()
            && let Some(id) = self.surplus_question(meeting)
        {
            self.remove_question(meeting, id);
            self.question_changed(meeting, id);
        }
    }

    /// The question to evict next, if the meeting has too many.
    fn surplus_question(&self, meeting: MeetingId) -> Option<QuestionId> {
        if !self.evicts_fairly() {
            let oldest = self.questions(meeting).next()?;
            return (self.questions(meeting).count() > QUESTIONS_CAP).then_some(oldest.id);
        }
        let (shares, lists) = (&self.index.shares, [NAMED, UNNAMED].map(|list| (meeting, list)));
        if lists.iter().map(|list| shares.total(list).count).sum::<usize>() <= QUESTIONS_CAP * self.allowance(meeting) {
            return None;
        }
        let victims = lists.iter().filter_map(|list| shares.victim(list));
        let victim = victims.max_by_key(|victim| (victim.weight, Reverse(victim.entry)))?;
        Some(QuestionId::from_uuid(Uuid::from_u128(victim.entry)))
    }

    pub(crate) fn share_of_question(&self, index: &Index, question: &Question) -> Evictable {
        let list = if question.participant.is_some() { NAMED } else { UNNAMED };
        Evictable {
            list: (question.meeting, list),
            writer: self.writer(question.meeting, question.participant.or(question.anonymous_asker)),
            entry: question.id.uuid().as_u128(),
            size: Size::ONE,
            is_held: index.is_held(question.meeting, question),
        }
    }

    fn update_question(
        &mut self,
        meeting: MeetingId,
        id: QuestionId,
        status: Option<QuestionStatus>,
        answer: Option<&str>,
        by: Option<ParticipantId>,
    ) -> Result<Applied, Rejection> {
        let old = self.questions.get(&(meeting, id)).cloned().ok_or(QuestionRejection::NotFound)?;
        let mut question = Question { status: status.unwrap_or(old.status), ..Question::clone(&old) };
        if let Some(answer) = answer.filter(|answer| *answer != old.answer) {
            if answer.len() > QUESTION_TEXT_MAX {
                return Err(Rejection::TooLarge);
            }
            if question.answer != answer {
                question.answered_at = self.time_of_change(meeting);
            }
            answer.clone_into(&mut question.answer);
            question.answered_by = by.filter(|_| !answer.is_empty());
        }
        let is_answered = question.status == QuestionStatus::Answered && old.status != QuestionStatus::Answered;
        if question != *old {
            self.check_not_frozen(meeting, &question)?;
            if question.answer != old.answer && !old.answer.is_empty() {
                self.check_not_held(meeting, &question)?;
            }
            self.put_question(question);
        }
        if is_answered {
            self.notify(WebhookEvent::QuestionAnswered, meeting, &EventContent::Question(id));
        }
        Ok(Applied::Done)
    }

    fn vote_for_question(
        &mut self,
        meeting: MeetingId,
        id: QuestionId,
        participant: ParticipantId,
        voted: bool,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        let question = self.question(meeting, id).ok_or(QuestionRejection::NotFound)?;
        if matches!(question.status, QuestionStatus::Dismissed | QuestionStatus::Pending) {
            return Err(QuestionRejection::NotFound.into());
        }
        let voter = self.participant(meeting, participant).ok_or(Rejection::ParticipantNotFound)?;
        // A person has one vote, which their first device casts.
        if !is_visible(voter) || voter.device.is_second() {
            return Err(Rejection::NotConnected);
        }
        if self.has_voted_for_question(id, participant) != voted {
            self.check_not_frozen(meeting, question)?;
            self.set_question_vote(id, participant, voted);
            self.emit_vote(meeting, Ballot::Question(id), participant);
        }
        Ok(Applied::Done)
    }

    /// Adds or removes a vote. The caller must ensure that this is an actual change.
    fn set_question_vote(&mut self, id: QuestionId, participant: ParticipantId, voted: bool) {
        let before = self.question_votes(id);
        if voted {
            self.question_votes.insert((id, participant), ());
            self.index.question_votes.insert(id, before + 1);
        } else {
            self.question_votes.remove(&(id, participant));
            match before {
                0 | 1 => self.index.question_votes.remove(&id),
                more => self.index.question_votes.insert(id, more - 1),
            };
        }
    }

    fn put_question(&mut self, question: Question) {
        let (meeting, id) = (question.meeting, question.id);
        self.store_question((meeting, id), Some(question));
        self.question_changed(meeting, id);
    }

    /// Inserts, replaces or removes a question, without an event.
    fn store_question(&mut self, key: (MeetingId, QuestionId), question: Option<Question>) {
        let share = |question: &Question| self.share_of_question(&self.index, question);
        let (before, now) = (self.question(key.0, key.1).map(share), question.as_ref().map(share));
        before.into_iter().for_each(|share| self.index.shares.remove(share));
        now.into_iter().for_each(|share| self.index.shares.add(share));
        match question {
            Some(question) => self.questions.insert(key, Arc::new(question)),
            None => self.questions.remove(&key),
        };
    }

    /// Deletes the link between anonymous questions and their askers. Emits no event, because that would reveal the
    /// asker.
    pub(crate) fn unlink_anonymous_questions(
        &mut self,
        meeting: MeetingId,
        is_selected: impl Fn(ParticipantId) -> bool,
    ) {
        let linked = self.questions(meeting).filter(|one| one.anonymous_asker.is_some_and(&is_selected));
        for question in linked.cloned().collect::<Vec<Question>>() {
            self.store_question((meeting, question.id), Some(Question { anonymous_asker: None, ..question }));
        }
    }

    fn question_changed(&mut self, meeting: MeetingId, question: QuestionId) {
        self.emit(EventKind::QuestionChanged { meeting, question });
    }

    pub(crate) fn remove_question(&mut self, meeting: MeetingId, id: QuestionId) {
        let votes: Vec<_> = self.question_votes.prefixed(&id, None).map(|(key, ())| *key).collect();
        for key in votes {
            self.question_votes.remove(&key);
        }
        self.index.question_votes.remove(&id);
        self.store_question((meeting, id), None);
    }

    pub(crate) fn delete_questions(&mut self, meeting: MeetingId) {
        let ids: Vec<QuestionId> = self.questions(meeting).map(|question| question.id).collect();
        for id in ids {
            self.remove_question(meeting, id);
        }
    }

    /// Deletes a participant's questions, answers and upvotes, except in held recordings. Their anonymous questions
    /// remain, because deleting them would reveal the asker.
    pub(crate) fn delete_questions_of(&mut self, meeting: MeetingId, participant: ParticipantId) {
        self.unlink_anonymous_questions(meeting, |asker| asker == participant);
        let all = self.questions.prefixed(&meeting, None).map(|(_, one)| Arc::clone(one));
        let all: Vec<Arc<Question>> = all.filter(|one| !self.is_held(meeting, &**one)).collect();
        for question in all {
            let id = question.id;
            if question.participant == Some(participant) {
                self.remove_question(meeting, id);
                self.question_changed(meeting, id);
                continue;
            }
            if question.answered_by == Some(participant) {
                let (answer, answered_by) = (String::new(), None);
                self.put_question(Question { answer, answered_by, ..Question::clone(&question) });
            }
            if self.has_voted_for_question(id, participant) {
                self.set_question_vote(id, participant, false);
                self.question_changed(meeting, id);
            }
        }
    }
}
