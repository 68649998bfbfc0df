//! The life cycle of questions and their votes.

use uuid::Uuid;

use crate::model::{Meeting, Participant, Permission, Question, QuestionId, QuestionStatus};
use crate::state::content::expiry::{Ends, Inventory};
use crate::state::content::{
    Archiving, Audience, Coverage, Declaration, Details, Erasure, Expiry, Hold, Limit, Readable, Recorded, SegmentKind,
    Segments, Split, Viewer, tables,
};
use crate::state::{Action, EventContent, Need, State, WebhookEvent};

tables!(Questions {
    questions => (|_, one| [one.participant, one.answered_by, one.anonymous_asker].into_iter().flatten().collect()),
    question_votes of questions(QuestionId) => (|(_, who), ()| vec![*who]),
} indexes: question_votes);

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::of::<Question>(),
    permission: Some(Permission::Ask),
    close: Some(|state, meeting| state.unlink_anonymous_questions(meeting, |_| true)),
    expiry: Expiry::WithOccurrence(list),
    limit: Limit::Evicts {
        entries: |state, index, id| state.questions(id).map(|one| state.share_of_question(index, one)).collect(),
        trim: State::trim_questions,
    },
    hold: Hold::Covered,
    archiving: Archiving::with(Segments {
        split: Split::ByTime(SegmentKind::Questions),
        is_due: |state, past| past_questions(state, past.series).next().is_some(),
        copy: |state, past, rows| {
            for one in past_questions(state, past.series).take_while(|_| past.has_room()) {
                past.copy(&mut rows.questions, state.questions.prefixed(&(one.meeting, one.id), None));
                past.copy(&mut rows.question_votes, state.question_votes.prefixed(&one.id, None));
            }
        },
        count: |rows| rows.questions.len(),
        names: |_| Vec::new(),
        erase: |state, missed| missed.participant.iter().for_each(|one| erase(state, one)),
        details: Details::NONE,
    }),
    erasure: Erasure {
        unlink: erase,
        is_reported: |state, meeting, delivery| {
            let EventContent::Question(id) = delivery.content else { return false };
            let is_erased = |id| state.is_erased(meeting, id);
            let had_answer = delivery.event == WebhookEvent::QuestionAnswered;
            state.question(meeting, id).is_none_or(|one| {
                one.participant.is_some_and(is_erased) || one.answered_by.map_or(had_answer, is_erased)
            })
        },
        ..Erasure::NOTHING
    },
    index: |state, index| {
        state.question_votes.keys().for_each(|(id, _)| index.question_votes.change(*id, |sum| *sum += 1))
    },
    check: |_| Ok(()),
};

/// Only those who manage a question see it once it is dismissed. While it is pending, its asker does too.
impl Readable for Question {
    const READERS: Action = Action::TakePart;

    fn filter<'a>(state: &'a State, viewer: &'a Viewer) -> impl Fn(&Self) -> bool + 'a {
        |one| {
            let is_readable = match one.status {
                QuestionStatus::Open | QuestionStatus::Answered => true,
                QuestionStatus::Dismissed => false,
                QuestionStatus::Pending => {
                    viewer.participant.is_some() && viewer.participant == one.participant.or(one.anonymous_asker)
                }
            };
            viewer.periods.contain(one.asked_at) && (is_readable || viewer.manages(state, one.occurrence))
        }
    }
}

impl Recorded for Question {
    fn is_in(&self, coverage: Coverage) -> bool {
        coverage.overlaps(self.asked_at, Some(self.asked_at))
    }
}

impl Need {
    #[must_use]
    pub fn question(id: QuestionId) -> Self {
        let segment_of = |state: &State, meeting, id| {
            state
                .question(meeting, QuestionId::from_uuid(Uuid::from_u128(id)))
                .is_none()
                .then_some(SegmentKind::Questions)
        };
        Self::Entry(segment_of, id.uuid().as_u128())
    }
}

fn list(state: &State, ends: &Ends, inventory: &mut Inventory) {
    for one @ &Question { meeting, id, .. } in state.questions(ends.meeting) {
        let voters = state.question_votes.prefixed(&id, None).map(|((_, voter), ())| *voter);
        let people = voters.chain(one.participant).chain(one.answered_by);
        let end = ends.unless_held(state, one, Some(one.asked_at));
        inventory.add(end, people, move |state, _| state.remove_question(meeting, id));
    }
}

fn past_questions<'s>(state: &'s State, series: &Meeting) -> impl Iterator<Item = &'s Question> {
    state.questions(series.id).filter(|one| one.occurrence < series.occurrence)
}

fn erase(state: &mut State, one: &Participant) {
    state.delete_questions_of(one.meeting, one.id);
}
