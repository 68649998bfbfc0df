//! The life cycle of files. One that was sent follows its message or its whiteboard.

use std::sync::Arc;

use uuid::Uuid;

use super::UNSENT_FILES_KEPT_MS;
use crate::model::{File, FileId, MeetingId, Permission, SlideSize, Timestamp, Whiteboard, WhiteboardId};
use crate::state::content::archiving::Past;
use crate::state::content::expiry::NEVER;
use crate::state::content::{
    Archiving, Audience, Declaration, Details, Erasure, Expiry, Hold, Limit, Readable, SegmentKind, Segments, Split,
    Viewer, tables,
};
use crate::state::features::chat::content::segment_at;
use crate::state::{Action, EventContent, Need, State};

tables!(Files {
    files => (|_, one| vec![one.participant]),
} indexes: unsent_files);

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::of::<File>(),
    permission: Some(Permission::ShareFiles),
    close: None,
    expiry: Expiry::WithOccurrence(|state, ends, inventory| {
        inventory.need(NEVER, state.files(ends.meeting).filter(|file| file.is_unsent()).map(|file| file.participant));
    }),
    limit: Limit::OnWrite,
    hold: Hold::Covered,
    archiving: Archiving {
        segments: Some(Segments {
            split: Split::WithOwners(SegmentKind::Files),
            is_due: |state, past| past_images(state, past).next().is_some(),
            copy: |state, past, rows| {
                for file in past_images(state, past).take_while(|_| past.has_room()) {
                    past.copy(&mut rows.files, [(&(file.meeting, file.info.id), file)]);
                }
            },
            count: |rows| rows.files.len(),
            names: |_| Vec::new(),
            erase: |state, missed| {
                if let Some(one) = missed.participant.as_ref().filter(|_| !missed.rows.files.is_empty()) {
                    state.delete_files_without_message_of(one.meeting, one.id);
                }
            },
            details: Details { after_removal: State::reconcile_files, ..Details::NONE },
        }),
        has_work: |state, meeting, now| {
            is_overdue(unsent_since(state, meeting), now) || state.packs_with_gaps(meeting).next().is_some()
        },
        due: |state, now| {
            let is_due = |id: &MeetingId| is_overdue(state.archive(*id).and_then(|one| one.unsent_since), now);
            state.index.archived.with_unsent_files().filter(is_due).collect()
        },
        summarise: |state, meeting, archive| archive.unsent_since = unsent_since(state, meeting),
    },
    erasure: Erasure {
        // People can upload files before they join.
        participant: |state, one| state.delete_files_without_message_of(one.meeting, one.id),
        record: State::delete_orphaned_files,
        is_kept: |state, one| {
            state.files(one.meeting).any(|file| file.participant == one.id && state.is_file_held(file))
        },
        is_reported: |state, meeting, delivery| {
            let EventContent::File(id) = delivery.content else { return false };
            state.file(meeting, id).is_none_or(|one| state.is_erased(meeting, one.participant))
        },
        ..Erasure::NOTHING
    },
    index: |state, index| state.files.values().for_each(|file| index.change_file(None, Some(file))),
    check: State::check_files,
};

impl Readable for File {
    const READERS: Action = Action::UseChat;

    fn filter<'a>(state: &'a State, viewer: &'a Viewer) -> impl Fn(&Self) -> bool + 'a {
        let was_sent_to = state.was_sent_to(viewer);
        move |file| {
            let message = file.message.and_then(|sequence| state.message_at(file.meeting, sequence));
            let whiteboard = file.whiteboard.and_then(|id| state.whiteboard(file.meeting, id));
            let is_known = viewer.participant == Some(file.participant)
                || message.is_some_and(&was_sent_to)
                || whiteboard.is_some_and(|one| viewer.sees(state, one));
            is_known && state.is_file_visible_to(file, viewer.participant, viewer.is_host)
        }
    }
}

impl Need {
    /// The slides and images of a whiteboard, without its drawings.
    #[must_use]
    pub fn images(id: WhiteboardId) -> Self {
        let segment_of =
            |state: &State, meeting, id| state.segment_of_images(meeting, WhiteboardId::from_uuid(Uuid::from_u128(id)));
        Self::Entry(segment_of, id.uuid().as_u128())
    }
}

/// The packed slides and images of the whiteboards that past occurrences have used.
fn past_images<'s>(state: &'s State, past: &'s Past<'_>) -> impl Iterator<Item = &'s Arc<File>> {
    let files = state.files.prefixed(&past.series.id, None).map(|(_, file)| file);
    files.filter(move |file| {
        file.packed.is_some() && file.whiteboard.is_some_and(|id| state.is_past_whiteboard(past.series, id))
    })
}

impl State {
    /// The segments to read for [`Need::File`].
    pub(crate) fn segments_of_file(&self, meeting: MeetingId, id: FileId) -> Vec<SegmentKind> {
        match self.file(meeting, id) {
            Some(file) => file.message.and_then(|at| segment_at(self, meeting, at)).into_iter().collect(),
            None if self.has_packs() => vec![SegmentKind::Chat, SegmentKind::Files],
            None => Vec::new(),
        }
    }

    /// The segments that can have slides or images of a whiteboard. One that is newer than they are needs none.
    pub(crate) fn segment_of_images(&self, series: MeetingId, id: WhiteboardId) -> Option<SegmentKind> {
        let owner = self.whiteboard(series, id)?.source().map_or(id, |(deck, _)| deck);
        let created_at = self.whiteboard(series, owner)?.created_at;
        self.has_archived_from(series, SegmentKind::Files, created_at).then_some(SegmentKind::Files)
    }

    /// Follows the restore or the loss of a segment. An erasure may have deleted a deck whose pages were archived, and a
    /// deck whose pages are lost can't be shown.
    fn reconcile_files(&mut self, series: MeetingId) {
        if !self.has_packs() {
            return;
        }
        let is_orphan = |file: &&File| file.whiteboard.is_some_and(|id| self.whiteboard(series, id).is_none());
        let orphans: Vec<FileId> = self.files(series).filter(is_orphan).map(|file| file.info.id).collect();
        orphans.into_iter().for_each(|id| self.remove_file(series, id));
        if !self.has_archived(series, SegmentKind::Files) {
            let lacks_pages = |deck: &&Whiteboard| {
                let mut pages = 1..=deck.slides.as_ref().map_or(0, |slides| slides.ready);
                deck.source().is_none() && pages.any(|page| self.slide(deck, page, SlideSize::Small).is_none())
            };
            let lost: Vec<WhiteboardId> = self.whiteboards(series).filter(lacks_pages).map(|deck| deck.id).collect();
            lost.into_iter().for_each(|id| self.remove_whiteboard(series, id));
        }
        self.release_unknown_files(series);
    }

    /// Once a series has no archived chat, it is known which files were sent with the messages of a lost segment.
    pub(crate) fn delete_files_of_lost_messages(&mut self, series: MeetingId) {
        if !self.has_archived(series, SegmentKind::Chat) {
            let lost =
                self.files(series).filter(|one| one.message.is_some_and(|at| self.message_at(series, at).is_none()));
            lost.map(|one| one.info.id).collect::<Vec<_>>().into_iter().for_each(|id| self.remove_file(series, id));
        }
    }
}

/// When the oldest file that was never sent was uploaded.
fn unsent_since(state: &State, meeting: MeetingId) -> Option<Timestamp> {
    state.files(meeting).filter(|file| file.is_unsent()).map(|file| file.uploaded_at).min()
}

fn is_overdue(since: Option<Timestamp>, now: Timestamp) -> bool {
    since.is_some_and(|since| since.millis().saturating_add(UNSENT_FILES_KEPT_MS) < now.millis())
}
