//! The life cycle of files. One that was sent follows its message or its whiteboard.

use uuid::Uuid;

use super::UNSENT_FILES_KEPT_MS;
use crate::model::{File, FileId, MeetingId, Permission, Timestamp};
use crate::state::content::expiry::NEVER;
use crate::state::content::{
    Archiving, Audience, Declaration, Erasure, Expiry, Hold, Limit, Readable, SegmentKind, Viewer, tables,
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
        segments: None,
        has_work: |state, meeting, now| is_overdue(unsent_since(state, meeting), now),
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
    /// The message with which a file was sent.
    #[must_use]
    pub fn file(id: FileId) -> Self {
        let segment_of = |state: &State, meeting, id| {
            segment_at(state, meeting, state.file(meeting, FileId::from_uuid(Uuid::from_u128(id)))?.message?)
        };
        Self::Entry(segment_of, id.uuid().as_u128())
    }
}

impl State {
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
