//! Follows the directory once for all signalling sessions of this node, and distributes the events to the sessions of
//! each meeting.
//!
//! Each subscriber has a bounded queue. If the queue is full, the subscriber misses events and later gets
//! [`MeetingUpdate::Reset`], after which it must read the complete state of the meeting. Other meetings can't cause that:
//! the hub follows only the meetings with subscribers, and each has its own queue in the [`Feed`].
//!
//! Each meeting is paced by its own size, so a lecture delays no other meeting.

mod channel;
mod event;
mod roster;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use plenary_directory::changes::{Feed, Topic};
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, ParticipantId};
use plenary_directory::state::State;
use tokio::sync::{mpsc, watch};
use tokio::time::{MissedTickBehavior, interval, sleep};
use tokio_util::sync::CancellationToken;

use self::channel::{Channel, Subscriber};
pub(crate) use self::event::{SharedEvent, push_frame};
use self::roster::Listed;
pub(crate) use self::roster::{Describe, Roster, RosterView};

/// The number of updates by which a subscriber can fall behind.
const QUEUE_CAPACITY: usize = 64;

/// After publishing a meeting's events, the hub batches further ones for this long. When a thousand people join at once,
/// each client then gets a few updates a second instead of a thousand. An isolated event is published without delay.
const BATCH_WINDOW: Duration = Duration::from_millis(50);

/// The batch window grows by this much per notified subscriber, to limit the updates that a meeting gets per second.
const INTERVAL_PER_SUBSCRIBER: Duration = Duration::from_micros(200);

/// How long clients have to try one node, while this one has no quorum. It covers their timeout for connecting.
const SEARCH_INTERVAL: Duration = Duration::from_secs(3);

/// An update for the subscribers of a meeting.
#[derive(Debug, Clone)]
pub(crate) enum MeetingUpdate {
    /// New events. All events of one log entry are in the same update. In a large meeting or a webinar, the roster
    /// replaces the events about other participants.
    Events(Arc<[Arc<SharedEvent>]>, Option<Arc<Roster>>),
    /// Events were missed. The subscriber must read the complete state of the meeting.
    Reset,
}

/// What a subscriber needs.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Interest {
    /// Everything that this participant's client is told.
    Session(ParticipantId),
    /// Only the events about this participant.
    Participant(ParticipantId),
    /// To be woken, in order to read the state.
    AnyChange,
}

/// Distributes events. There is one hub for each node.
pub(crate) struct Hub {
    directory: Arc<dyn Directory>,
    describe: Describe,
    feed: Arc<Feed>,
    channels: Mutex<BTreeMap<MeetingId, Arc<Channel>>>,
    next: AtomicU64,
    /// The revision at which a node was last registered, went down or was removed.
    nodes_changed: watch::Sender<u64>,
    /// How many checks in a row have found no quorum.
    checks_without_quorum: AtomicUsize,
}

/// A subscription to the events of a meeting, which ends when it is dropped.
pub(crate) struct Subscription {
    hub: Arc<Hub>,
    channel: Arc<Channel>,
    key: u64,
    pub updates: mpsc::Receiver<MeetingUpdate>,
}

impl std::fmt::Debug for Hub {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Hub").field("meetings", &self.channels.lock().len()).finish_non_exhaustive()
    }
}

impl Hub {
    /// Creates a hub without subscribers.
    #[must_use]
    pub(crate) fn new(directory: Arc<dyn Directory>, describe: Describe) -> Arc<Self> {
        let feed = directory.changes().feed(|_, _| false);
        let (channels, next, nodes_changed, checks_without_quorum) = Default::default();
        Arc::new(Self { directory, describe, feed, channels, next, nodes_changed, checks_without_quorum })
    }

    /// Subscribes to the events of a meeting. It includes all events that are applied from now on.
    #[must_use]
    pub(crate) fn subscribe(self: &Arc<Self>, meeting: MeetingId, interest: Interest) -> Subscription {
        let (queue, updates) = mpsc::channel(QUEUE_CAPACITY);
        let key = self.next.fetch_add(1, Ordering::Relaxed);
        let mut channels = self.channels.lock();
        let channel = channels.entry(meeting).or_insert_with(|| {
            self.feed.follow(meeting);
            let (subscribers, roster, owes_reset) = Default::default();
            Arc::new(Channel { meeting, describe: self.describe, subscribers, roster, owes_reset })
        });
        channel.subscribers.lock().insert(key, Subscriber { queue, interest, behind: false });
        Subscription { hub: Arc::clone(self), channel: Arc::clone(channel), key, updates }
    }

    /// Watches for changes to the cluster's nodes, and to [`Hub::search_round`]. Subscriptions omit them.
    #[must_use]
    pub(crate) fn node_changes(&self) -> watch::Receiver<u64> {
        self.nodes_changed.subscribe()
    }

    /// Counts up while this node has been without a quorum for longer than an election takes.
    pub(crate) fn search_round(&self) -> Option<usize> {
        self.checks_without_quorum.load(Ordering::Relaxed).checked_sub(2)
    }

    /// Follows the directory until cancelled.
    pub(crate) async fn run(&self, cancelled: CancellationToken) {
        let mut nodes = self.directory.changes().watch(Topic::Nodes);
        let (mut deliveries, mut busy) = (FuturesUnordered::new(), BTreeSet::new());
        let mut checks = interval(SEARCH_INTERVAL);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                () = cancelled.cancelled() => return,
                Ok(()) = nodes.changed() => drop(self.nodes_changed.send_replace(*nodes.borrow())),
                _ = checks.tick() => self.check_quorum(),
                Some(meeting) = deliveries.next() => drop(busy.remove(&meeting)),
                () = self.feed.ready() => {
                    let due = self.feed.waiting_meetings().into_iter().filter(|meeting| busy.insert(*meeting));
                    deliveries.extend(due.map(|meeting| self.deliver(meeting)));
                }
            }
        }
    }

    /// Delivers a meeting's events at its pace, until there are no more.
    async fn deliver(&self, meeting: MeetingId) -> MeetingId {
        loop {
            let (state, events) = self.feed.take_of(meeting);
            let Some(channel) = self.channels.lock().get(&meeting).cloned() else { return meeting };
            let woken = channel.deliver(&state, events).await;
            drop(state);
            sleep(BATCH_WINDOW.max(INTERVAL_PER_SUBSCRIBER * woken)).await;
            if !channel.owes_reset.load(Ordering::Relaxed) && !self.feed.is_waiting(meeting) {
                return meeting;
            }
        }
    }

    fn check_quorum(&self) {
        let before = self.search_round();
        let checks =
            if self.directory.status().quorum { 0 } else { self.checks_without_quorum.load(Ordering::Relaxed) + 1 };
        self.checks_without_quorum.store(checks, Ordering::Relaxed);
        self.nodes_changed.send_if_modified(|_| self.search_round() != before);
    }
}

impl Subscription {
    /// A participant's view of the roster, if the meeting is large or a webinar. For a part of it, the last update's
    /// roster will do. The next update then brings the rest, and the join takes no time that grows with the meeting.
    pub(crate) fn roster(&self, state: &State, me: ParticipantId, limit: Option<u32>) -> Option<RosterView> {
        let Channel { meeting, describe, roster, .. } = &*self.channel;
        // A roster from before the meeting became a webinar would show everyone.
        let is_same_kind = |known: &Arc<Roster>| known.is_webinar == state.is_webinar(*meeting);
        let known = limit.and_then(|_| roster.lock().clone()).filter(is_same_kind);
        let view = RosterView::new(known.or_else(|| self.channel.roster_at(state))?, me);
        let own = state.roster_record(*meeting, me).map(|record| Listed::new(Arc::clone(record), *describe));
        Some(view.with_own(state.revision(), own))
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        let (mut channels, mut subscribers) = (self.hub.channels.lock(), self.channel.subscribers.lock());
        subscribers.remove(&self.key);
        if subscribers.is_empty() {
            channels.remove(&self.channel.meeting);
            self.hub.feed.unfollow(self.channel.meeting);
        }
    }
}
