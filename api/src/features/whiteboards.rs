//! Whiteboards, and their synchronisation between clients and nodes.
//!
//! ```text
//!  client ─ draw ─► its node ─┬─► other clients there
//!                             ├─ room bus ─► other nodes ─► their clients
//!                             └─ once a second ─► directory ─► all nodes
//! ```
//!
//! Each node has a copy of the whiteboards that its clients have open ([`live`]), and merges the updates from both
//! paths. The room bus is fast but can lose messages; lost updates arrive through the directory a second later. Without
//! a quorum, people can keep drawing, and their node stores the elements when the quorum returns. After a partition,
//! nodes exchange their differences as soon as they reconnect ([`exchange`]). The copies share a memory [`budget`].

mod budget;
mod client;
mod element;
mod errors;
mod exchange;
mod export;
mod live;
pub(crate) mod personal_data;
pub(crate) mod picture;
pub(crate) mod routes;
pub(crate) mod slides;
mod stacking;
mod store;
pub mod timeline;
pub(crate) mod view;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use budget::{Budget, Owner};
pub(crate) use client::{OPEN_MAX, OpenWhiteboards};
pub use exchange::MissedDrawing;
pub(crate) use live::DrawError;
use live::LiveWhiteboard;
use parking_lot::Mutex;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{MeetingId, ParticipantId, WhiteboardId};
use plenary_directory::state::{Need, SegmentKind, State};
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::archives::Archives;
use crate::limits::background::Background;
use crate::room_bus::{Element, NoticeContent, RoomBus, RoomNotice};

/// Whiteboards up to this compressed size are loaded inline, which takes at most a few milliseconds. Larger ones are
/// queued for a background thread.
const SMALL_BYTES: usize = 64 * 1024;

/// The whiteboards that are open on this node.
#[derive(Debug, Clone)]
pub struct Whiteboards(Arc<Inner>);

#[derive(Debug, Default)]
struct Inner {
    bus: RoomBus,
    open: Mutex<BTreeMap<WhiteboardId, Open>>,
    /// Lock it after `open`.
    budget: Mutex<Budget>,
    /// Wakes the task that stores elements, which sleeps while no whiteboard is open.
    opened: Notify,
    /// The key for the next client.
    next_client: AtomicU64,
}

#[derive(Debug)]
struct Open {
    live: LiveWhiteboard,
    owner: Owner,
    /// The clients that have the whiteboard open, each with the handle that wakes it.
    clients: BTreeMap<u64, Arc<Notify>>,
    /// Cloned into each [`Held`], so its reference count shows whether the whiteboard is in use.
    held: Arc<()>,
    /// Whether a request to store elements is in flight.
    is_storing: bool,
}

impl Open {
    fn new(live: LiveWhiteboard, owner: Owner) -> Self {
        Self { live, owner, clients: BTreeMap::new(), held: Arc::default(), is_storing: false }
    }

    fn wake_clients(&self) {
        self.clients.values().for_each(|client| client.notify_one());
    }

    fn hold(&self) -> Held {
        Held { _open: Arc::clone(&self.held) }
    }

    /// Whether the whiteboard is in use or has unstored elements.
    fn is_needed(&self) -> bool {
        let is_held = Arc::strong_count(&self.held) > 1;
        is_held || !self.clients.is_empty() || !self.is_stored()
    }

    /// Whether the directory has all of its elements.
    fn is_stored(&self) -> bool {
        !self.is_storing && !self.live.has_unstored()
    }
}

/// Keeps a whiteboard open on this node, unless it is deleted.
#[derive(Debug)]
pub(crate) struct Held {
    _open: Arc<()>,
}

/// Why a whiteboard can't be used.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum OpenError {
    /// It is from an earlier occurrence, and could not be restored.
    Archived(ProposeError),
    NotFound,
    /// This node does not know the whiteboard, and without a quorum it can't check whether it exists.
    NoQuorum,
    /// The node is stopping.
    Interrupted,
    /// The open whiteboards of the meeting's creator have used up their share of the memory.
    NoMemory,
}

impl Whiteboards {
    /// Creates the whiteboard state. Drawings are sent to the other nodes over `bus`.
    #[must_use]
    pub fn new(bus: RoomBus) -> Self {
        Self(Arc::new(Inner { bus, ..Inner::default() }))
    }

    /// Sets how many bytes the open whiteboards may take together. Until then there is no limit.
    pub fn limit_memory(&self, bytes: usize) {
        self.0.budget.lock().limit = bytes;
    }

    /// Creates the state for a new client.
    pub(crate) fn client(&self) -> OpenWhiteboards {
        OpenWhiteboards::new(self.clone(), self.0.next_client.fetch_add(1, Ordering::Relaxed))
    }

    /// Keeps a whiteboard open on this node, loading it from the directory if necessary. Large ones are loaded on
    /// `queue`.
    pub(crate) async fn hold(
        &self,
        directory: &Archives,
        queue: &Background,
        meeting: MeetingId,
        id: WhiteboardId,
    ) -> Result<Held, OpenError> {
        directory.restore_for(meeting, Need::All(SegmentKind::Drawing(id))).await.map_err(OpenError::Archived)?;
        let mut state = directory.read_local();
        if state.whiteboard(meeting, id).is_none() {
            // Retry with a linearizable read, because another node may have just created the whiteboard.
            state = directory.read_linearizable().await.map_err(|_| OpenError::NoQuorum)?;
        }
        let record = state.whiteboard(meeting, id).and_then(|_| state.meeting(meeting)).ok_or(OpenError::NotFound)?;
        if let Some(open) = self.0.open.lock().get(&id) {
            return Ok(open.hold());
        }
        let owner = (record.tenant.clone(), record.creator.clone());
        if !self.0.budget.lock().has_room(&owner) {
            return Err(OpenError::NoMemory);
        }
        let is_small = state.whiteboard_size(id).bytes <= SMALL_BYTES;
        let load = move || LiveWhiteboard::load(&state, meeting, id, now());
        let live = if is_small {
            load()
        } else {
            queue.run_for(meeting.to_string(), load).await.map_err(|_| OpenError::Interrupted)?
        };
        let mut open = self.0.open.lock();
        if !open.contains_key(&id) {
            // Check again, because other whiteboards may have been loaded meanwhile.
            let mut budget = self.0.budget.lock();
            if !budget.has_room(&owner) {
                return Err(OpenError::NoMemory);
            }
            budget.add(&owner, live.memory());
            self.0.opened.notify_one();
        }
        let open = open.entry(id).or_insert_with(|| Open::new(live, owner));
        // Catch up with changes made during loading, because the directory only notifies of later ones.
        if open.live.follow(&directory.read_local(), now()) {
            open.wake_clients();
        }
        Ok(open.hold())
    }

    /// Applies a client's elements to a [`Held`] whiteboard, and forwards them to the other nodes.
    fn draw(
        &self,
        state: &State,
        meeting: MeetingId,
        from: ParticipantId,
        whiteboard: WhiteboardId,
        elements: Vec<Element>,
        client: u64,
    ) -> Result<(), DrawError> {
        let now = now();
        let drawn = {
            let mut open = self.0.open.lock();
            // If the whiteboard is not open any more, it has just been deleted, so there is nothing to draw on.
            let Some(open) = open.get_mut(&whiteboard) else { return Ok(()) };
            let deck = state.whiteboard(meeting, whiteboard);
            let is_visible = |page| deck.is_some_and(|deck| state.is_page_visible_to(deck, page, Some(from), false));
            if !elements.iter().all(|element| open.live.pages_changed_by(element).all(is_visible)) {
                return Err(DrawError::HiddenPage);
            }
            if open.live.grows_by(&elements) {
                // Refuse here, because clients see an element a second before it reaches the directory.
                state.check_new_content(meeting).map_err(DrawError::Rejected)?;
                if !self.0.budget.lock().has_room(&open.owner) {
                    return Err(DrawError::NoMemory);
                }
            }
            let before = open.live.memory();
            let drawn = open.live.draw(state, elements, client, now)?;
            self.0.budget.lock().add(&open.owner, open.live.memory().saturating_sub(before));
            open.wake_clients();
            drawn
        };
        if !drawn.is_empty() {
            metrics::counter!("plenary_whiteboard_elements_total").increment(drawn.len() as u64);
            let content = NoticeContent::Drawn { whiteboard, elements: drawn };
            self.0.bus.send(RoomNotice { meeting, from, to: None, room: None, content }, now);
        }
        Ok(())
    }

    /// Merges elements from another node's clients. They are ignored if the whiteboard is not open here.
    pub fn receive(&self, whiteboard: WhiteboardId, elements: &[Element], now: Instant) {
        if let Some(open) = self.0.open.lock().get_mut(&whiteboard)
            && open.live.receive(elements, now)
        {
            open.wake_clients();
        }
    }
}

fn now() -> Instant {
    Instant::now()
}
