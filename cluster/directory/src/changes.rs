//! Tells each task of a node about the changes that concern it, so that other writes wake nothing.
//!
//! ```text
//! apply ─► Changes::publish ─┬─ a topic's tables have changed ─► its watchers
//!                            └─ an event of a followed meeting ─► that meeting's queue in a Feed
//! ```
//!
//! A feed gets its events directly from `apply`, so a burst that overflows the state's outbox does not affect it.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use crate::model::MeetingId;
pub use crate::state::Topic;
use crate::state::{Event, EventKind, State};

/// The maximum number of events that wait for one meeting. Beyond it, reading the meeting again is cheaper.
const QUEUE_CAPACITY: usize = if cfg!(test) { 8 } else { 16_384 };

/// The subscriptions to one node's state.
#[derive(Default)]
pub struct Changes {
    topics: [watch::Sender<u64>; Topic::ALL.len()],
    published: Arc<Mutex<Published>>,
}

#[derive(Default)]
struct Published {
    /// The state after the last event in any queue.
    state: Arc<State>,
    feeds: Vec<Weak<Feed>>,
}

/// The events of selected meetings, for one reader.
pub struct Feed {
    published: Arc<Mutex<Published>>,
    also_wants: Box<EventFilter>,
    followed: Mutex<BTreeSet<MeetingId>>,
    waiting: Mutex<Batch>,
    ready: Notify,
}

type EventFilter = dyn Fn(&State, &EventKind) -> bool + Send + Sync;

/// What a feed has collected since it was last read.
#[derive(Debug, Default, PartialEq)]
pub struct Batch {
    /// Each meeting's events, oldest first.
    pub events: BTreeMap<MeetingId, Vec<Arc<Event>>>,
    /// The meetings that must be read again, because their events were dropped.
    pub missed: BTreeSet<MeetingId>,
    /// Whether this node has skipped log entries. Meetings that are not followed may then have become of interest.
    pub has_gap: bool,
}

impl fmt::Debug for Changes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Changes").finish_non_exhaustive()
    }
}

impl fmt::Debug for Feed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Feed").finish_non_exhaustive()
    }
}

impl Changes {
    /// Notifies the receiver of the revisions at which a topic may have changed.
    #[must_use]
    pub fn watch(&self, topic: Topic) -> watch::Receiver<u64> {
        self.topics[topic as usize].subscribe()
    }

    /// Opens a feed. `also_wants` selects events of meetings that are not followed. It runs for every event of the
    /// cluster, so it must be cheap.
    #[must_use]
    pub fn feed(&self, also_wants: impl Fn(&State, &EventKind) -> bool + Send + Sync + 'static) -> Arc<Feed> {
        let (published, also_wants) = (Arc::clone(&self.published), Box::new(also_wants));
        let (followed, waiting, ready) = Default::default();
        let feed = Arc::new(Feed { published, also_wants, followed, waiting, ready });
        let feeds = &mut self.published.lock().feeds;
        feeds.retain(|feed| feed.strong_count() > 0);
        feeds.push(Arc::downgrade(&feed));
        feed
    }

    /// Announces a state that readers can already get. `events` are those since the last announced state
    /// ([`State::apply_and_collect`]), or `None` if the state comes from a snapshot.
    pub fn publish(&self, state: &Arc<State>, events: Option<&[Arc<Event>]>) {
        let mut published = self.published.lock();
        let old = std::mem::replace(&mut published.state, Arc::clone(state));
        for feed in published.feeds.iter().filter_map(Weak::upgrade) {
            match events {
                Some(events) => feed.add(state, events.iter()),
                None => match state.shared_events_since(old.revision()) {
                    Ok(events) => feed.add(state, events),
                    Err(_) => feed.add_gap(),
                },
            }
        }
        drop(published);
        for topic in Topic::ALL.into_iter().filter(|topic| !topic.is_unchanged(&old, state)) {
            self.topics[topic as usize].send_replace(state.revision());
        }
    }
}

impl Feed {
    /// Collects a meeting's events from now on. Read the state after this call, so that nothing falls in between.
    pub fn follow(&self, meeting: MeetingId) {
        self.followed.lock().insert(meeting);
    }

    pub fn unfollow(&self, meeting: MeetingId) {
        self.followed.lock().remove(&meeting);
    }

    /// Waits until there may be something to [take](Self::take).
    pub async fn ready(&self) {
        self.ready.notified().await;
    }

    /// The meetings that have something to [take](Self::take_of).
    pub fn waiting_meetings(&self) -> Vec<MeetingId> {
        let waiting = self.waiting.lock();
        waiting.events.keys().chain(&waiting.missed).copied().collect()
    }

    /// Whether a meeting is one of the [`Self::waiting_meetings`].
    pub fn is_waiting(&self, meeting: MeetingId) -> bool {
        let waiting = self.waiting.lock();
        waiting.events.contains_key(&meeting) || waiting.missed.contains(&meeting)
    }

    /// Empties one meeting's queue. Returns the state after its events, and the events unless some were missed.
    pub fn take_of(&self, meeting: MeetingId) -> (Arc<State>, Option<Vec<Arc<Event>>>) {
        let (published, mut waiting) = (self.published.lock(), self.waiting.lock());
        let events = (!waiting.missed.remove(&meeting)).then(|| waiting.events.remove(&meeting).unwrap_or_default());
        let state = Arc::clone(&published.state);
        drop((waiting, published));
        let events = events.map(|all| all.iter().filter_map(|event| state.current_event(event)).cloned().collect());
        (state, events)
    }

    /// Empties the queues. While an event is in the outbox, later entries can still merge or scrub it.
    pub fn take(&self) -> Batch {
        let published = self.published.lock();
        let (state, mut batch) = (Arc::clone(&published.state), std::mem::take(&mut *self.waiting.lock()));
        drop(published);
        batch.events.retain(|_, events| {
            *events = events.iter().filter_map(|event| state.current_event(event)).cloned().collect();
            !events.is_empty()
        });
        batch
    }

    fn add<'e>(&self, state: &State, events: impl Iterator<Item = &'e Arc<Event>>) {
        let (followed, mut waiting) = (self.followed.lock(), self.waiting.lock());
        for event in events {
            let is_wanted = |meeting: &MeetingId| followed.contains(meeting) || (self.also_wants)(state, &event.kind);
            if let Some(meeting) = event.kind.meeting().filter(is_wanted) {
                waiting.add(meeting, event);
                self.ready.notify_one();
            }
        }
    }

    fn add_gap(&self) {
        let missed = self.followed.lock().clone();
        *self.waiting.lock() = Batch { events: BTreeMap::new(), missed, has_gap: true };
        self.ready.notify_one();
    }
}

impl Batch {
    fn add(&mut self, meeting: MeetingId, event: &Arc<Event>) {
        if self.missed.contains(&meeting) {
            return;
        }
        let queue = self.events.entry(meeting).or_default();
        if queue.len() < QUEUE_CAPACITY {
            queue.push(Arc::clone(event));
        } else {
            self.events.remove(&meeting);
            self.missed.insert(meeting);
        }
    }
}
