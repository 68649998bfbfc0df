//! The notes that one client has open: its edits, and the news that it gets.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use parking_lot::Mutex;
use plenary_directory::model::{MeetingId, NotesId, ParticipantId};
use plenary_directory::state::{Notes, NotesRejection, State};
use plenary_protocol::{NotesEdit, NotesSynced, NotesUpdate};
use tokio::sync::watch;
use tokio::time::Instant;

use super::document::{Cursor, Document, EditError, first_client_id};
use super::update::{self, Invalid};
use super::view::notes_in_call;
use crate::room_bus::{NoticeContent, RoomBus, RoomNotice};

/// The minimum interval between messages to a client. It grows with the number of readers on this node, so that 5,000
/// get two messages a second.
const INTERVAL: Duration = Duration::from_millis(25);
const INTERVAL_PER_READER: Duration = Duration::from_micros(100);

/// The number of edits for which a client is told separately that they are saved.
const UNSAVED_MAX: usize = 100;

#[derive(Debug)]
pub(crate) struct OpenNotes {
    meeting: MeetingId,
    id: NotesId,
    document: Arc<Mutex<Document>>,
    changed: watch::Receiver<()>,
    cursor: Cursor,
    is_synced: bool,
    /// The `sequence` of each unsaved edit, and the number of pieces that the document had accepted with it.
    unsaved: VecDeque<(u32, u64)>,
    next_at: Instant,
}

impl OpenNotes {
    pub(super) fn new(document: Arc<Mutex<Document>>) -> Self {
        let (meeting, id, mut changed) = {
            let document = document.lock();
            (document.meeting, document.id, document.changed.subscribe())
        };
        changed.mark_changed();
        let (cursor, unsaved, next_at) = (Cursor::default(), VecDeque::new(), Instant::now());
        Self { meeting, id, document, changed, cursor, is_synced: false, unsaved, next_at }
    }

    /// The record of the notes, while they are those of the participant's room.
    pub(crate) fn current<'s>(&self, state: &'s State, me: ParticipantId) -> Option<&'s Notes> {
        notes_in_call(state, self.meeting, me).filter(|notes| notes.id == self.id && !self.document.lock().is_void)
    }

    /// Takes an edit, and passes it on to the other nodes.
    pub(crate) fn edit(
        &mut self,
        state: &State,
        bus: &RoomBus,
        me: ParticipantId,
        edit: &NotesEdit,
    ) -> Result<(), EditError> {
        let notes = self.current(state, me).filter(|notes| edit.notes.parse() == Ok(notes.id));
        let notes = notes.ok_or_else(|| EditError::Rejected(NotesRejection::NotFound.into()))?;
        state.check_notes_edit(notes, me).map_err(EditError::Rejected)?;
        let bytes = BASE64_STANDARD.decode(&edit.update).map_err(|_| Invalid::Damaged);
        let pieces = bytes.and_then(|bytes| update::decode(&bytes)).map_err(EditError::Invalid)?;
        let mut document = self.document.lock();
        let new = document.edit(state, me, pieces, edit.fill_gaps)?;
        self.unsaved.truncate(UNSAVED_MAX - 1);
        self.unsaved.push_back((edit.sequence, document.accepted()));
        // If the node had all of it, it may be saved already.
        self.changed.mark_changed();
        if !new.is_empty() {
            let content =
                NoticeContent::NotesEdited { notes: self.id, update: BASE64_STANDARD.encode(update::encode(new)) };
            // The lock is still held, so that the other nodes get the edits in the order in which they were taken.
            bus.forward(RoomNotice { meeting: self.meeting, from: me, to: None, room: notes.room, content });
        }
        Ok(())
    }

    /// Waits until there may be news, and it is time to send them.
    pub(crate) async fn changed(&mut self) {
        tokio::time::sleep_until(self.next_at).await;
        // The document has the sender, and lives as long as this does.
        let _ = self.changed.changed().await;
    }

    pub(crate) fn take_news(&mut self, state: &State, me: ParticipantId) -> Option<NotesUpdate> {
        let document = self.document.lock();
        let (update, is_complete) = document.news(state, &mut self.cursor);
        if !is_complete {
            self.changed.mark_changed();
        }
        let synced = (is_complete && !std::mem::replace(&mut self.is_synced, true)).then(|| NotesSynced {
            first_client_id: first_client_id(me),
            state_vector: BASE64_STANDARD.encode(document.state_vector()),
        });
        let stored = self.unsaved.partition_point(|(_, accepted)| document.has_stored(*accepted));
        let saved = self.unsaved.drain(..stored).next_back().map(|(sequence, _)| sequence);
        let readers = u32::try_from(document.changed.receiver_count()).unwrap_or(u32::MAX);
        self.next_at = Instant::now() + INTERVAL.max(INTERVAL_PER_READER * readers);
        let update = update.map(|bytes| BASE64_STANDARD.encode(bytes));
        let has_news = update.is_some() || synced.is_some() || saved.is_some();
        let erasures = Some(document.erasures()).filter(|count| *count > 0);
        has_news.then(|| NotesUpdate { notes: self.id.to_string(), update, synced, saved, erasures })
    }
}
