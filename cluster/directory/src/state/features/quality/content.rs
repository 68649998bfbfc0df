//! The life cycle of quality histories.

use super::append_period;
use crate::model::Participant;
use crate::state::archives::segments::people::Named;
use crate::state::content::expiry::{Ends, Inventory};
use crate::state::content::{
    Archiving, Audience, Declaration, Details, Erasure, Expiry, Hold, Limit, SegmentKind, Segments, Split, tables,
};
use crate::state::index::is_live;
use crate::state::{Action, State};

tables!(Quality {
    quality => nobody,
    node_moves => nobody,
});

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::only(Action::ViewAnalytics),
    permission: None,
    close: None,
    expiry: Expiry::WithOccurrence(list),
    limit: Limit::OnWrite,
    hold: Hold::Exempt,
    archiving: Archiving::with(Segments {
        split: Split::ByTime(SegmentKind::Quality),
        // A live occurrence continues the rows.
        is_due: |state, past| !is_live(past.series) && state.quality.prefixed(&past.series.id, None).next().is_some(),
        copy: |state, past, rows| rows.quality.copy_prefixed(&state.quality, &past.series.id),
        count: |_| 0,
        names: |rows| rows.quality.keys().map(|(_, id)| Named::Participant(*id)).collect(),
        // `add_segment` has left them out.
        erase: |_, _| (),
        details: Details { add: Some(add_segment), is_cumulative: true, ..Details::NONE },
    }),
    erasure: Erasure { participant: remove, record: remove, ..Erasure::NOTHING },
    index: |_, _| (),
    check: State::check_quality,
};

fn remove(state: &mut State, one: &Participant) {
    state.remove_quality(one.meeting, one.id);
}

fn list(state: &State, ends: &Ends, inventory: &mut Inventory) {
    for &Participant { meeting, id, .. } in state.participants(ends.meeting) {
        if let Some(oldest) = state.oldest_quality(meeting, id) {
            inventory.add(ends.at(oldest), None, move |state, ends| {
                state.trim_quality(meeting, id, |at| ends.at(at) >= ends.before);
            });
        }
    }
}

/// Joins the histories of each participant who has not been erased since. Combined segments have no series to ask.
fn add_segment(state: &mut State, rows: &State) {
    for (&(meeting, id), added) in rows.quality.iter() {
        if state.meetings.is_empty() || !state.is_erased(meeting, id) {
            let mut lists = [&**added, state.quality_of(meeting, id)];
            lists.sort_by_key(|periods| (periods.is_empty(), periods.first().map(|one| one.from)));
            let mut periods = lists[0].to_vec();
            lists[1].iter().for_each(|period| append_period(&mut periods, period.clone()));
            state.quality.insert((meeting, id), periods.into());
        }
    }
}
