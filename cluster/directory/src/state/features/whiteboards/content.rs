//! The life cycle of whiteboards and decks, with their drawings.

use std::collections::BTreeMap;

use crate::model::{Permission, Timestamp, Whiteboard, WhiteboardId};
use crate::state::content::expiry::{Ends, Inventory, NEVER};
use crate::state::content::{
    Archiving, Audience, Coverage, Declaration, Details, Erasure, Expiry, Hold, Limit, Readable, Recorded, SegmentKind,
    Segments, Split, Viewer, tables,
};
use crate::state::index::is_live;
use crate::state::{Action, State};

tables!(Whiteboards {
    whiteboards => (|_, one| [one.creator, one.annotates, one.presenter()].into_iter().flatten().collect()),
    whiteboard_elements of whiteboards(WhiteboardId) => (|_, one| [one.author.as_slice(), &one.editors].concat()),
} indexes: whiteboard_sizes, drawn);

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::of::<Whiteboard>(),
    permission: Some(Permission::Draw),
    close: Some(State::end_whiteboards),
    expiry: Expiry::WithOccurrence(list),
    limit: Limit::OnWrite,
    hold: Hold::CoveredWithAuthors(State::erase_released_decks),
    archiving: Archiving::with(Segments {
        split: Split::ByEntry(|state, series| {
            state.whiteboards(series).map(|one| SegmentKind::Drawing(one.id)).collect()
        }),
        // Before cluster version 6, the drawings on a deck stay resident like its pages.
        is_due: |state, past| {
            let SegmentKind::Drawing(id) = past.kind else { return false };
            let can_leave = |one: &Whiteboard| !one.is_shown && (one.slides.is_none() || state.has_packs());
            !is_live(past.series)
                && state.whiteboard(past.series.id, id).is_some_and(can_leave)
                && state.elements(id).next().is_some()
        },
        copy: |state, past, rows| {
            if let SegmentKind::Drawing(id) = past.kind {
                rows.whiteboard_elements.copy_prefixed(&state.whiteboard_elements, &id);
            }
        },
        count: |rows| rows.whiteboard_elements.values().map(|element| element.content.len()).sum(),
        names: |_| Vec::new(),
        erase: |state, missed| missed.participant.iter().for_each(|one| state.delete_drawings_of(one.meeting, one.id)),
        details: Details::NONE,
    }),
    erasure: Erasure {
        // People can draw before they join.
        participant: |state, one| {
            state.delete_drawings_of(one.meeting, one.id);
            state.erase_slides_of(one.meeting, one.id);
        },
        author: |state, meeting, person| {
            state.erase_whiteboard_names_of(meeting, |author| person.is_user(author));
            state.erase_decks(meeting, |_, slides| slides.owner.as_ref().is_some_and(|owner| person.is_user(owner)));
        },
        ..Erasure::NOTHING
    },
    index: |state, index| {
        for ((whiteboard, id), element) in state.whiteboard_elements.iter() {
            index.whiteboard_sizes.change(*whiteboard, |size| size.add(element));
            index.drawn.insert((*whiteboard, element.revision, id.clone()));
        }
    },
    check: State::check_whiteboards,
};

/// A whiteboard has only its latest state. A viewer sees it if it was created or shown in their periods, and its last
/// change since then is in their periods too.
impl Readable for Whiteboard {
    const READERS: Action = Action::TakePart;

    fn filter<'a>(state: &'a State, viewer: &'a Viewer) -> impl Fn(&Self) -> bool + 'a {
        |one| {
            let knows_since = |at: Timestamp| {
                viewer.periods.contain(at) && viewer.sees_change(one.changed_at.filter(|changed| *changed > at))
            };
            let is_known = one.is_shown && viewer.periods.are_ongoing()
                || knows_since(one.created_at)
                || one.hidden_at.is_some_and(knows_since);
            let mut earlier = one.slides.iter().flat_map(|slides| slides.earlier.values().copied());
            is_known && state.is_whiteboard_visible_to(one, viewer.participant, viewer.is_host)
                || earlier.any(knows_since)
        }
    }
}

impl Recorded for Whiteboard {
    /// Whether the whiteboard is covered. Annotations never are, because they end with the screen share.
    fn is_in(&self, coverage: Coverage) -> bool {
        self.annotates.is_none() && self.room == coverage.room && coverage.overlaps(self.created_at, None)
    }
}

/// A whiteboard can be used for years, so it belongs to the first occurrence that ended after its last change. If there
/// is none, it is a draft for the next occurrence.
fn list(state: &State, ends: &Ends, inventory: &mut Inventory) {
    let mut files: BTreeMap<WhiteboardId, Vec<_>> = BTreeMap::new();
    for (whiteboard, file) in state.files(ends.meeting).filter_map(|file| Some((file.whiteboard?, file))) {
        files.entry(whiteboard).or_default().push(file);
    }
    for one @ &Whiteboard { meeting, id, .. } in state.whiteboards(ends.meeting) {
        let elements = || state.elements(id).map(|(_, element)| element);
        let images = || files.get(&id).into_iter().flatten();
        let drawn = elements().filter(|element| !element.is_deleted()).map(|element| element.revision).max();
        let added = images().map(|file| file.uploaded_at).fold(one.created_at, Ord::max);
        let end = if state.is_held(meeting, one) { NEVER } else { ends.first_since(drawn.unwrap_or(0), added) };

        let drawers = elements().flat_map(|element| element.editors.iter().copied().chain(element.author));
        let namer = one.named_by.as_ref().and_then(|user| Some(state.participant_of(meeting, user)?.id));
        let people = drawers.chain(images().map(|file| file.participant));
        let people = people.chain(one.creator).chain(namer).chain(one.presenter());
        if state.has_archived(meeting, SegmentKind::Drawing(id)) || state.segment_of_images(meeting, id).is_some() {
            // Its end depends on the archived drawings and images, so it was counted when they were sealed.
            inventory.need(end, people);
        } else {
            // Since cluster version 3, the events about its images follow those about the chat's files.
            inventory.add_late(end, people, move |state, _| state.remove_whiteboard(meeting, id));
        }
    }
}
