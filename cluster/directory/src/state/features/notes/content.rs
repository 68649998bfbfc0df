//! The life cycle of shared notes.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::Notes;
use crate::model::{Meeting, NotesId, Permission, Timestamp};
use crate::state::content::expiry::{Ends, Inventory};
use crate::state::content::{
    Archiving, Audience, Coverage, Declaration, Details, Erasure, Expiry, Hold, Limit, Readable, Recorded, SegmentKind,
    Segments, Split, Viewer, tables,
};
use crate::state::index::is_live;
use crate::state::invariant::ensure;
use crate::state::{Action, Need, State};

tables!(Notes {
    notes => nobody,
    notes_edits of notes(NotesId) => (|_, edits| edits.iter().filter_map(|edit| edit.author).collect()),
});

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::of::<Notes>(),
    permission: Some(Permission::EditNotes),
    close: Some(State::close_notes),
    expiry: Expiry::WithOccurrence(list),
    limit: Limit::OnWrite,
    hold: Hold::Covered,
    archiving: Archiving::with(Segments {
        split: Split::ByTime(SegmentKind::Notes),
        is_due: |state, past| past_notes(state, past.series).next().is_some(),
        copy: |state, past, rows| {
            for one in past_notes(state, past.series).take_while(|_| past.has_room()) {
                past.copy(&mut rows.notes, state.notes.prefixed(&(one.meeting, one.id), None));
                past.copy(&mut rows.notes_edits, state.notes_edits.prefixed(&one.id, None));
            }
        },
        count: |rows| rows.notes.len(),
        names: |_| Vec::new(),
        erase: |state, missed| missed.participant.iter().for_each(|one| state.erase_edits_of(one.meeting, one.id)),
        details: Details::NONE,
    }),
    erasure: Erasure { participant: |state, one| state.erase_edits_of(one.meeting, one.id), ..Erasure::NOTHING },
    index: |_, _| (),
    check: |state| {
        let (mut open, mut rooms) = (state.notes.values().filter(|one| one.closed_at.is_none()), BTreeSet::new());
        ensure(open.all(|one| rooms.insert((one.meeting, one.room))), || "a room has one open document".to_owned())
    },
};

/// Notes have only their latest text. A viewer reads them while they are in use, and afterwards if their last change or
/// their end is in the viewer's periods. A breakout room's are for those who have been in it.
impl Readable for Notes {
    const READERS: Action = Action::TakePart;

    fn filter<'a>(state: &'a State, viewer: &'a Viewer) -> impl Fn(&Self) -> bool + 'a {
        let meeting = state.meeting(viewer.meeting);
        let is_in_call = meeting.is_some_and(is_live) && viewer.periods.are_ongoing();
        let is_personal = meeting.is_some_and(|meeting| state.is_personal(meeting));
        move |one| {
            let saw = |at: Timestamp| viewer.periods.contain(at);
            let is_current = one.closed_at.map_or(is_in_call, |at| saw(at) || one.changed_at.is_some_and(saw));
            // In office hours, the notes of one visit are not for the next visitor.
            let is_shared = !is_personal || one.is_shown || saw(one.created_at);
            let was_in = |room| viewer.participant.is_some_and(|me| state.may_read_room(one.meeting, me, room));
            viewer.is_host || is_current && is_shared && one.room.is_none_or(was_in)
        }
    }
}

impl Recorded for Notes {
    fn is_in(&self, coverage: Coverage) -> bool {
        self.room == coverage.room && coverage.overlaps(self.created_at, self.closed_at)
    }
}

impl Need {
    #[must_use]
    pub fn notes(id: NotesId) -> Self {
        let segment_of = |state: &State, meeting, id| {
            state.notes(meeting, NotesId::from_uuid(Uuid::from_u128(id))).is_none().then_some(SegmentKind::Notes)
        };
        Self::Entry(segment_of, id.uuid().as_u128())
    }
}

fn list(state: &State, ends: &Ends, inventory: &mut Inventory) {
    for one @ &Notes { meeting, id, .. } in state.all_notes(ends.meeting) {
        let authors = state.edits_of(id, 0).flat_map(|(_, edits)| edits).filter_map(|edit| edit.author);
        let end = ends.unless_held(state, one, one.closed_at);
        inventory.add(end, authors, move |state, _| state.remove_notes(meeting, id));
    }
}

fn past_notes<'s>(state: &'s State, series: &Meeting) -> impl Iterator<Item = &'s Notes> {
    let live_since = series.started_at.filter(|_| is_live(series));
    let is_past = move |closed_at| live_since.is_none_or(|start| closed_at < start);
    state.all_notes(series.id).filter(move |one| one.closed_at.is_some_and(is_past))
}
