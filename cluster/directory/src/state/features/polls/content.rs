//! The life cycle of polls and their votes.

use std::sync::Arc;

use uuid::Uuid;

use crate::model::{Meeting, MeetingId, Poll, PollId, PollStatus};
use crate::state::archives::segments::people::Named;
use crate::state::content::archiving::MissedErasure;
use crate::state::content::expiry::{Ends, Inventory};
use crate::state::content::{
    Archiving, Audience, Coverage, Declaration, Details, Erasure, Expiry, Hold, Limit, Readable, Recorded, SegmentKind,
    Segments, Split, Viewer, tables,
};
use crate::state::{Action, EventContent, Need, State};

tables!(Polls {
    polls => nobody,
    votes of polls(PollId) => (|(_, who), _| vec![*who]),
    polls_to_unlink => nobody,
} indexes: tallies);

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::of::<Poll>(),
    // Only hosts write polls, and everyone may vote.
    permission: None,
    close: Some(State::end_polls),
    expiry: Expiry::WithOccurrence(list),
    limit: Limit::OnWrite,
    hold: Hold::CoveredWithAuthors(State::erase_texts_of_polls),
    archiving: Archiving {
        has_work: |state, meeting, _| is_unlinking(state, meeting),
        ..Archiving::with(Segments {
            split: Split::ByTime(SegmentKind::Polls),
            is_due: |state, past| {
                past_polls(state, past.series).next().is_some() && !is_unlinking(state, past.series.id)
            },
            copy: |state, past, rows| {
                for poll in past_polls(state, past.series).take_while(|_| past.has_room()) {
                    past.copy(&mut rows.polls, state.polls.prefixed(&(poll.meeting, poll.id), None));
                    past.copy(&mut rows.votes, state.votes.prefixed(&poll.id, None));
                }
            },
            count: |rows| rows.polls.len(),
            names: |rows| rows.polls.values().flat_map(|poll| &poll.authors).map(Named::User).collect(),
            erase: erase_in_segment,
            details: Details::NONE,
        })
    },
    erasure: Erasure {
        unlink: |state, one| state.unlink_votes_of(one.meeting, one.id),
        author: |state, meeting, person| state.erase_polls_of(meeting, |author| person.is_user(author)),
        is_reported: |state, meeting, delivery| matches!(delivery.content, EventContent::Poll(id) if state.poll(meeting, id).is_none_or(|one| one.is_erased)),
        ..Erasure::NOTHING
    },
    index: |state, index| {
        let tallies = state.polls.values().map(|poll| (poll.id, state.summed_votes(poll)));
        index.tallies = tallies.filter(|(_, tally)| tally.voters > 0).collect();
    },
    check: State::check_polls,
};

/// A viewer sees the polls that were open in their periods. Drafts are for those who manage them.
impl Readable for Poll {
    const READERS: Action = Action::TakePart;

    fn filter<'a>(state: &'a State, viewer: &'a Viewer) -> impl Fn(&Self) -> bool + 'a {
        |poll| {
            (poll.status != PollStatus::Draft || viewer.manages(state, poll.occurrence))
                && poll.opened_at.is_none_or(|from| viewer.periods.overlap(from, poll.closed_at))
        }
    }
}

impl Recorded for Poll {
    fn is_in(&self, coverage: Coverage) -> bool {
        self.status != PollStatus::Draft && self.opened_at.is_some_and(|from| coverage.overlaps(from, self.closed_at))
    }
}

impl Need {
    #[must_use]
    pub fn poll(id: PollId) -> Self {
        let segment_of = |state: &State, meeting, id| {
            state.poll(meeting, PollId::from_uuid(Uuid::from_u128(id))).is_none().then_some(SegmentKind::Polls)
        };
        Self::Entry(segment_of, id.uuid().as_u128())
    }
}

fn list(state: &State, ends: &Ends, inventory: &mut Inventory) {
    for poll @ &Poll { meeting, id, .. } in state.polls(ends.meeting) {
        let voters = state.votes.prefixed(&id, None).map(|((_, voter), _)| *voter);
        let authors = poll.authors.iter().filter_map(|user| Some(state.participant_of(meeting, user)?.id));
        let end = ends.unless_held(state, poll, poll.closed_at);
        inventory.add(end, voters.chain(authors), move |state, _| state.remove_poll(meeting, id));
    }
}

fn past_polls<'s>(state: &'s State, series: &Meeting) -> impl Iterator<Item = &'s Poll> {
    state.polls(series.id).filter(|poll| poll.status == PollStatus::Closed && poll.occurrence < series.occurrence)
}

fn is_unlinking(state: &State, meeting: MeetingId) -> bool {
    state.polls_to_unlink.prefixed(&meeting, None).next().is_some()
}

fn erase_in_segment(state: &mut State, missed: &MissedErasure<'_>) {
    // Leave other polls alone, because the person may have returned since.
    for key in missed.rows.polls.keys() {
        if let Some(poll) =
            state.polls.get(key).filter(|poll| poll.authors.iter().any(|one| missed.users.contains(one)))
        {
            let erased = Poll { authors: Vec::new(), is_erased: true, ..Poll::clone(poll) };
            state.polls.insert(*key, Arc::new(erased));
        }
    }
    state.erase_texts_of_polls(missed.series);
    missed.participant.iter().for_each(|one| state.unlink_votes_of(one.meeting, one.id));
}
