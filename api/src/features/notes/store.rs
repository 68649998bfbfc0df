//! The task that stores the edits of open notes, and brings in those of other nodes.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use plenary_directory::changes::Topic;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::state::{Command, NotesCommand, State, StoredEdit};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until};
use tokio_util::sync::CancellationToken;

use super::document::Document;
use super::{SharedNotes, update};
use crate::room_bus::{NoticeContent, RoomBus, RoomNotice};

const STORE_INTERVAL: Duration = Duration::from_secs(1);

/// The directory is read at most this often.
const READ_INTERVAL: Duration = Duration::from_millis(50);

impl SharedNotes {
    /// Runs until cancelled, and then stores what is left. Cancel it only after the last client has disconnected.
    pub(crate) async fn run(&self, directory: &dyn Directory, bus: &RoomBus, cancelled: CancellationToken) {
        let (mut revisions, mut requests) = (directory.changes().watch(Topic::Notes), FuturesUnordered::new());
        let (mut store, mut read_at, mut is_idle) = (interval(STORE_INTERVAL), Instant::now(), true);
        store.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let changed = async {
                sleep_until(read_at).await;
                revisions.changed().await
            };
            tokio::select! {
                changed = changed, if !is_idle => {
                    if changed.is_err() {
                        return;
                    }
                    self.documents().iter().for_each(|document| document.lock().follow(&directory.read_local()));
                    read_at = Instant::now() + READ_INTERVAL;
                }
                notices = bus.edited_notes() => notices.into_iter().for_each(|notice| self.receive(&directory.read_local(), notice)),
                () = self.opened.notified(), if is_idle => is_idle = false,
                _ = store.tick(), if !is_idle => {
                    self.open.lock().retain(|_, one| is_needed(one));
                    let documents = self.documents();
                    is_idle = documents.is_empty();
                    metrics::gauge!("plenary_notes_open").set(u32::try_from(documents.len()).unwrap_or(u32::MAX));
                    requests.extend(documents.into_iter().map(|one| store_due(directory, one, Instant::now())));
                }
                () = cancelled.cancelled() => break,
                Some(()) = requests.next() => {}
            }
        }
        while requests.next().await.is_some() {}
        // Other nodes' edits are stored too, since those of this node's clients can build on them.
        let later = Instant::now() + Duration::from_mins(1);
        requests.extend(self.documents().into_iter().map(|one| store_due(directory, one, later)));
        while requests.next().await.is_some() {}
    }

    fn documents(&self) -> Vec<Arc<Mutex<Document>>> {
        self.open.lock().values().cloned().collect()
    }

    fn receive(&self, state: &State, notice: RoomNotice) {
        let NoticeContent::NotesEdited { notes, update } = notice.content else { return };
        let Some(document) = self.find(notes) else { return };
        if let Ok(Ok(pieces)) = BASE64_STANDARD.decode(update).map(|bytes| update::decode(&bytes)) {
            document.lock().receive(state, notice.from, pieces);
        }
    }
}

fn is_needed(shared: &Arc<Mutex<Document>>) -> bool {
    let document = shared.lock();
    !document.is_void && (Arc::strong_count(shared) > 1 || document.has_unstored())
}

/// Stores the edits that are due. Without a quorum they stay due.
async fn store_due(directory: &dyn Directory, document: Arc<Mutex<Document>>, now: Instant) {
    let (meeting, notes, entries): (_, _, Vec<Vec<StoredEdit>>) = {
        let mut document = document.lock();
        if std::mem::replace(&mut document.is_storing, true) {
            return;
        }
        document.follow(&directory.read_local());
        (document.meeting, document.id, document.due(now))
    };
    for edits in entries {
        match directory.propose(Some(meeting), Command::Notes(NotesCommand::Store { meeting, notes, edits })).await {
            Ok(_) => continue,
            Err(ProposeError::Rejected(_)) => document.lock().void(),
            Err(error) => tracing::debug!(%notes, %error, "edits of notes could not be stored yet"),
        }
        break;
    }
    document.lock().is_storing = false;
}
