//! The life cycle of captions.

use crate::model::{Caption, Cut, Meeting, Permission, Recording, Timestamp};
use crate::state::content::expiry::{Ends, Inventory, NEVER};
use crate::state::content::{
    Archiving, Audience, Coverage, Declaration, Details, Erasure, Expiry, Hold, Limit, Readable, Recorded, SegmentKind,
    Segments, Split, Viewer, tables,
};
use crate::state::tables::Merge;
use crate::state::{Action, State};

tables!(Captions {
    captions => (|_, all| all.iter().flat_map(|one| [one.participant, one.writer]).flatten().collect()),
    live_captions => nobody,
} indexes: captions);

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::of::<Caption>(),
    permission: Some(Permission::Caption),
    close: None,
    expiry: Expiry::WithOccurrence(list),
    limit: Limit::Evicts {
        entries: |state, index, meeting| {
            let rows = state.captions.prefixed(&meeting, None);
            rows.map(|((_, entry), all)| state.share_of_captions(index, meeting, *entry, all)).collect()
        },
        trim: State::trim_captions,
    },
    hold: Hold::Covered,
    archiving: Archiving::with(Segments {
        split: Split::ByTime(SegmentKind::Captions),
        is_due: |state, past| state.captions(past.series.id).next().is_some_and(|(entry, _)| entry < past.end),
        copy: |state, past, rows| {
            let all = state.captions.range((past.series.id, 0)..(past.series.id, past.end));
            past.copy(&mut rows.captions, all.take_while(|_| past.has_room()));
        },
        count: |rows| rows.captions.values().map(|row| row.len()).sum(),
        names: |_| Vec::new(),
        erase: |state, missed| missed.participant.iter().for_each(|one| state.forget_captions_of(one)),
        details: Details {
            add: Some(|state, rows| {
                state.captions.merge(&rows.captions, Merge::Add);
                rows.index
                    .captions
                    .iter()
                    .for_each(|(id, count)| state.index.captions.change(*id, |sum| *sum += count));
            }),
            // The transcript is deleted with the recording.
            is_needed: State::has_expired_recording,
            ..Details::NONE
        },
    }),
    erasure: Erasure { participant: State::forget_captions_of, ..Erasure::NOTHING },
    index: |state, index| {
        state.captions.iter().for_each(|((meeting, _), all)| index.captions.change(*meeting, |sum| *sum += all.len()));
    },
    check: State::check_captions,
};

/// Attendees read what they were in the room to hear, except the transcript of a recording that is withheld from them.
/// While its occurrence lasts, they still follow that by its captions. What is cut out of a recording is never theirs.
impl Readable for Caption {
    const READERS: Action = Action::ViewRecordings;

    fn filter<'a>(state: &'a State, viewer: &'a Viewer) -> impl Fn(&Self) -> bool + 'a {
        let me = viewer.participant.and_then(|id| state.participant(viewer.meeting, id));
        let stays = me.map(|me| state.stays_of(me)).unwrap_or_default();
        let is_withheld = |one: &Recording, meeting: &Meeting| {
            let is_over = meeting.ended_at.is_some() || meeting.started_at.is_none_or(|at| one.started_at < at);
            is_over && state.is_withheld(one, meeting)
        };
        let meeting = state.meeting(viewer.meeting);
        let withheld: Vec<&Recording> = state
            .recordings(viewer.meeting)
            .filter(|one| meeting.is_some_and(|meeting| is_withheld(one, meeting)))
            .collect();
        let edited = state.recordings(viewer.meeting).filter(|one| one.edits.is_some());
        let edited: Vec<(&Recording, Vec<Cut>)> = edited.map(|one| (one, one.all_cuts())).collect();
        move |one| {
            let is_cut = || {
                edited
                    .iter()
                    .any(|(recording, cuts)| one.belongs_to(recording) && recording.is_cut(cuts, one.start, one.end))
            };
            let has_heard = || stays.iter().any(|stay| stay.overlaps(one.room, one.start, Some(one.end)));
            viewer.is_host || has_heard() && !withheld.iter().any(|recording| one.belongs_to(recording)) && !is_cut()
        }
    }
}

impl Recorded for Caption {
    fn is_in(&self, coverage: Coverage) -> bool {
        self.room == coverage.room && coverage.overlaps(self.start, Some(self.end))
    }
}

fn list(state: &State, ends: &Ends, inventory: &mut Inventory) {
    let mut oldest = NEVER;
    for (_, one) in state.captions(ends.meeting) {
        let end = end_of(state, ends, one);
        inventory.need(end, one.participant.into_iter().chain(one.writer));
        oldest = oldest.min(end);
    }
    inventory.add(oldest, None, |state, ends| {
        state.remove_captions(ends.meeting, |state, one| end_of(state, ends, one) < ends.before);
    });
}

/// A caption stays as long as a recording that has it in its transcript.
fn end_of(state: &State, ends: &Ends, caption: &Caption) -> Timestamp {
    ends.with_recordings(ends.unless_held(state, caption, Some(caption.start)), |one| caption.belongs_to(one))
}
