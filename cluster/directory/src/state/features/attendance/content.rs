//! The life cycle of the attendees of past occurrences.

use crate::model::Participant;
use crate::state::archives::segments::people::Named;
use crate::state::content::{
    Archiving, Audience, Declaration, Details, Erasure, Expiry, Hold, Limit, SegmentKind, Segments, Split, tables,
};
use crate::state::{Action, State};

tables!(Attendance {
    attendees => nobody,
    returns => nobody,
});

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::only(Action::ViewAnalytics),
    permission: None,
    close: None,
    expiry: Expiry::WithOccurrence(|state, ends, inventory| {
        for (revision, end) in state.attended_occurrences(ends.meeting) {
            inventory.add(end, None, move |state, ends| state.remove_attendees((ends.meeting, revision)));
        }
    }),
    // The oldest occurrences go first, regardless of who attended them.
    limit: Limit::Evicts { entries: |_, _, _| Vec::new(), trim: State::evict_occurrences },
    hold: Hold::Exempt,
    archiving: Archiving::with(Segments {
        split: Split::ByTime(SegmentKind::Attendance),
        is_due: |state, past| state.attendees.prefixed(&past.series.id, None).next().is_some(),
        copy: |state, past, rows| {
            let all = state.attendees.prefixed(&past.series.id, None);
            past.copy(&mut rows.attendees, all.take_while(|_| past.has_room()));
        },
        count: |rows| rows.attendees.values().map(|row| row.len()).sum(),
        names: |rows| {
            let all = rows.attendees.values().flat_map(|row| row.iter());
            all.map(|one| Named::Participant(one.participant)).collect()
        },
        erase: |state, missed| missed.participant.iter().for_each(|one| erase(state, one)),
        details: Details { add: Some(add_segment), ..Details::NONE },
    }),
    erasure: Erasure {
        participant: erase,
        record: |state, one| _ = state.returns.remove(&(one.meeting, one.id)),
        ..Erasure::NOTHING
    },
    index: |_, _| (),
    check: |_| Ok(()),
};

fn erase(state: &mut State, one: &Participant) {
    state.erase_attendance(one.meeting, one.id);
}

/// Leaves out the occurrences that the series has evicted since. Combined segments have no series to ask.
fn add_segment(state: &mut State, rows: &State) {
    for (key @ (occurrence, _), row) in rows.attendees.iter() {
        if state.meetings.is_empty() || state.occurrences.contains_key(occurrence) {
            state.attendees.insert(*key, row.clone());
        }
    }
}
