//! Synchronises open whiteboards with the directory: stores local changes, and merges the changes that other nodes
//! stored.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use plenary_directory::changes::Topic;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, WhiteboardId};
use plenary_directory::state::{Command, DrawnElement, State, WhiteboardCommand};
use tokio::time::{MissedTickBehavior, interval, sleep_until};
use tokio_util::sync::CancellationToken;

use super::{Open, Whiteboards, now};
use crate::auth::pseudonyms;
use crate::room_bus::Element;

/// The interval for storing elements in the directory. Once others have seen a drawing for two seconds, it survives the
/// loss of any node and that node's clients.
const STORE_INTERVAL: Duration = Duration::from_secs(1);

/// The directory can change thousands of times a second. It is read at most this often.
const READ_INTERVAL: Duration = Duration::from_millis(50);

/// The maximum total size of the elements in one log entry, which must fit into 32 KiB. This is enough for one element
/// of maximum size.
const ENTRY_BYTES: usize = 29 * 1024;

/// An element's encoded size without its id and content.
const ELEMENT_OVERHEAD: usize = 48;

/// The encoded size of an editor's id.
const EDITOR_BYTES: usize = 17;

/// Elements of a whiteboard that have to be stored.
struct Due {
    meeting: MeetingId,
    whiteboard: WhiteboardId,
    elements: Vec<Element>,
}

impl Whiteboards {
    /// Runs until cancelled, and then stores the remaining elements. Cancel it only after the last client has
    /// disconnected.
    pub(crate) async fn run(&self, directory: Arc<dyn Directory>, cancelled: CancellationToken) {
        let (mut revisions, mut requests) = (directory.changes().watch(Topic::Whiteboards), FuturesUnordered::new());
        let (mut store, mut read_at) = (interval(STORE_INTERVAL), now());
        store.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut is_idle = false;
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
                    self.follow(&directory.read_local());
                    read_at = now() + READ_INTERVAL;
                }
                () = self.0.opened.notified(), if is_idle => {
                    is_idle = false;
                    store.reset();
                }
                _ = store.tick(), if !is_idle => {
                    let due = self.take_due(&directory.read_local());
                    requests.extend(due.into_iter().map(|due| put(&*directory, due)));
                    is_idle = self.0.open.lock().is_empty();
                }
                () = cancelled.cancelled() => break,
                Some((due, failed)) = requests.next() => self.stored(&due, &failed, &directory.read_local()),
            }
        }
        // Finish pending requests first, because their whiteboards may have received more elements meanwhile.
        while let Some((due, failed)) = requests.next().await {
            self.stored(&due, &failed, &directory.read_local());
        }
        let rest = self.take_due(&directory.read_local());
        join_all(rest.into_iter().map(|due| put(&*directory, due))).await;
    }

    /// Stores what this node knows of a meeting's drawings and the directory lacks, whichever node they come from.
    pub(crate) async fn store_now(&self, directory: &dyn Directory, meeting: MeetingId) {
        let missed = self.missed_drawings(&directory.read_local(), |other| other == meeting);
        let due = missed.into_iter().map(|one| Due { meeting, whiteboard: one.whiteboard, elements: one.elements });
        // What fails here is retried at the usual interval.
        join_all(due.map(|due| put(directory, due))).await;
    }

    /// Merges the elements that the directory has stored.
    fn follow(&self, state: &State) {
        let (now, mut open) = (now(), self.0.open.lock());
        open.retain(|id, one| state.whiteboard(one.live.meeting, *id).is_some());
        for one in open.values_mut() {
            if one.live.follow(state, now) {
                one.wake_clients();
            }
        }
    }

    /// Takes the elements that are due to be stored. Closes whiteboards that are no longer needed.
    fn take_due(&self, state: &State) -> Vec<Due> {
        let (now, mut open) = (now(), self.0.open.lock());
        open.retain(|_, one| one.is_needed());
        self.enforce_budget(&mut open);
        metrics::gauge!("plenary_whiteboards_open").set(u32::try_from(open.len()).unwrap_or(u32::MAX));
        let mut all = Vec::new();
        for (id, one) in open.iter_mut().filter(|(_, one)| !one.is_storing) {
            one.live.forget_deleted(state);
            let elements = one.live.take_due(now);
            if !elements.is_empty() && state.whiteboard(one.live.meeting, *id).is_some() {
                one.is_storing = true;
                all.push(Due { meeting: one.live.meeting, whiteboard: *id, elements });
            }
        }
        all
    }

    /// Counts the memory of the open whiteboards. They can exceed the budget only by what is drawn on other nodes, which
    /// can't be refused here. The largest ones of the user who has most are then closed, and their clients get no more
    /// updates until they open them again.
    fn enforce_budget(&self, open: &mut BTreeMap<WhiteboardId, Open>) {
        let mut budget = self.0.budget.lock();
        loop {
            budget.recount(open.values().map(|one| (&one.owner, one.live.memory())));
            if !budget.is_exceeded() {
                break;
            }
            // Consider only the user who has most, even if all of their whiteboards still have elements to store.
            let most = open.values().map(|one| budget.used_by(&one.owner)).max();
            let closable = open.iter().filter(|(_, one)| Some(budget.used_by(&one.owner)) == most && one.is_stored());
            let Some((&whiteboard, _)) = closable.max_by_key(|(_, one)| one.live.memory()) else { break };
            tracing::warn!(%whiteboard, "open whiteboards take too much memory; the largest one is closed");
            open.remove(&whiteboard);
        }
        metrics::gauge!("plenary_whiteboards_open_bytes").set(u32::try_from(budget.total()).unwrap_or(u32::MAX));
    }

    /// Handles the result of a request. The `failed` elements are requeued.
    fn stored(&self, due: &Due, failed: &[Element], state: &State) {
        if let Some(open) = self.0.open.lock().get_mut(&due.whiteboard) {
            open.is_storing = false;
            open.live.retry(failed, state, now());
        }
    }
}

/// Stores elements. Returns the ones that could not be stored, for example because there is no quorum.
async fn put(directory: &dyn Directory, due: Due) -> (Due, Vec<Element>) {
    let (meeting, whiteboard) = (due.meeting, due.whiteboard);
    let mut next = 0;
    while next < due.elements.len() {
        let elements = entry(&due.elements[next..], directory.read_local().cluster_version());
        let count = elements.len();
        let command = Command::Whiteboard(WhiteboardCommand::Draw { meeting, whiteboard, elements });
        if let Err(error) = directory.propose(Some(meeting), command).await {
            tracing::debug!(%whiteboard, %error, "whiteboard elements could not be stored yet");
            let failed = due.elements[next..].to_vec();
            return (due, failed);
        }
        next += count;
    }
    (due, Vec::new())
}

/// Takes as many elements from the front as fit into one log entry, and always at least one.
fn entry(elements: &[Element], cluster_version: u8) -> Vec<DrawnElement> {
    let (mut bytes, mut taken) = (0, Vec::new());
    for element in elements {
        let mut stored = element.to_stored();
        if cluster_version < pseudonyms::SINCE_CLUSTER_VERSION {
            stored.editors.clear();
        }
        bytes +=
            stored.id.as_str().len() + stored.content.len() + stored.editors.len() * EDITOR_BYTES + ELEMENT_OVERHEAD;
        if bytes > ENTRY_BYTES && !taken.is_empty() {
            break;
        }
        taken.push(stored);
    }
    taken
}
