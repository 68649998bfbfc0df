//! Shared notes: a Yjs text that everyone in a room edits at once.
//!
//! ```text
//!  client ─ edit ─► its node ─┬─► other clients there
//!                             ├─ room bus ─► other nodes ─► their clients
//!                             └─ once a second ─► directory ─► all nodes
//! ```
//!
//! Clients merge the edits. A node checks them ([`update`]), passes on each after those that it builds on ([`known`]),
//! and stores them in that order ([`document`], [`store`]). It merges them only to export the text ([`text`]).

mod authors;
mod client;
mod document;
mod errors;
mod known;
mod markdown;
pub(crate) mod personal_data;
mod piece;
pub(crate) mod routes;
mod store;
#[cfg(test)]
mod tests;
mod text;
mod update;
pub(crate) mod view;

use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) use client::OpenNotes;
use document::Document;
pub(crate) use document::EditError;
use parking_lot::Mutex;
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{MeetingId, NotesId, RoomId};
use plenary_directory::state::{Command, NotesCommand, NotesRejection, State};
use tokio::sync::Notify;
use uuid::Uuid;

use crate::app::App;

/// The notes that are open on this node.
#[derive(Debug, Default)]
pub(crate) struct SharedNotes {
    open: Mutex<BTreeMap<NotesId, Arc<Mutex<Document>>>>,
    /// Wakes the task that stores edits, which sleeps while no notes are open.
    opened: Notify,
}

/// Opens the notes of a room for a client, and starts them if the room has none.
pub(crate) async fn open(app: App, meeting: MeetingId, room: Option<RoomId>) -> Result<OpenNotes, ProposeError> {
    let missing = || ProposeError::Rejected(NotesRejection::NotFound.into());
    if app.directory().read_local().open_notes(meeting, room).is_none() {
        let notes = NotesId::from_uuid(Uuid::now_v7());
        app.directory().propose(Some(meeting), Command::Notes(NotesCommand::Start { meeting, notes, room })).await?;
    }
    let id = app.directory().read_local().open_notes(meeting, room).ok_or_else(missing)?.id;
    let document = if let Some(document) = app.feature::<SharedNotes>().find(id) {
        document
    } else {
        let loader = app.clone();
        let load = move || loader.feature::<SharedNotes>().load(&loader.directory().read_local(), meeting, id);
        app.exports.run_for(meeting.to_string(), load).await.map_err(|_| missing())?
    };
    document.lock().follow(&app.directory().read_local());
    Ok(OpenNotes::new(document))
}

impl SharedNotes {
    fn find(&self, id: NotesId) -> Option<Arc<Mutex<Document>>> {
        self.open.lock().get(&id).filter(|document| !document.lock().is_void).cloned()
    }

    /// A meeting's loads run one after the other, so all but the first find the document.
    fn load(&self, state: &State, meeting: MeetingId, id: NotesId) -> Arc<Mutex<Document>> {
        self.find(id).unwrap_or_else(|| {
            let document = Arc::new(Mutex::new(Document::load(state, meeting, id)));
            self.open.lock().insert(id, Arc::clone(&document));
            self.opened.notify_one();
            document
        })
    }
}

/// Takes an update as a node does, and returns the Markdown of its text and of what erasure leaves of it.
pub(crate) fn markdown_of_update(bytes: &[u8]) -> Option<[String; 2]> {
    let (pieces, _) = known::Known::default().order(update::decode(bytes).ok()?, |piece| piece);
    let erased: Vec<piece::Piece> = pieces.iter().flat_map(piece::Piece::erased).collect();
    Some([pieces, erased].map(|pieces| {
        let stored = update::decode(&update::encode(pieces)).expect("a node reads what it writes");
        markdown::write(&text::Text::default().with(stored).lines())
    }))
}
