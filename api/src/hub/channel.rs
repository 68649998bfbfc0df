//! The subscribers of one meeting.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use plenary_directory::model::{MeetingId, ParticipantId};
use plenary_directory::state::{Event, EventKind, State};
use tokio::sync::mpsc;

use super::roster::{Describe, Roster};
use super::{Interest, MeetingUpdate, SharedEvent};

/// With more sessions than this, a meeting's clients get snapshots of the roster instead of its events.
const LARGE_MEETING: u32 = 100;

/// How many subscribers are woken before other tasks get their turn.
const SLICE: usize = 32;

#[derive(Debug)]
pub(super) struct Channel {
    pub(super) meeting: MeetingId,
    pub(super) describe: Describe,
    pub(super) subscribers: Mutex<BTreeMap<u64, Subscriber>>,
    /// Set from the time that the meeting is large or a webinar, even if that ends.
    pub(super) roster: Mutex<Option<Arc<Roster>>>,
    /// Whether a subscriber waits for a reset.
    pub(super) owes_reset: AtomicBool,
}

#[derive(Debug)]
pub(super) struct Subscriber {
    pub(super) queue: mpsc::Sender<MeetingUpdate>,
    pub(super) interest: Interest,
    /// The subscriber has missed events and has not received a reset yet.
    pub(super) behind: bool,
}

/// The events of one update, arranged so that a subscriber's share does not grow with the meeting.
struct Delivery {
    /// All events, except those that `roster` replaces.
    common: Arc<[Arc<SharedEvent>]>,
    personal: BTreeMap<ParticipantId, Vec<Arc<SharedEvent>>>,
    roster: Option<Arc<Roster>>,
}

impl Channel {
    /// The roster at this state or a later one, if the meeting is large. A webinar has one at any size, so that only
    /// [`super::RosterView`] decides whom its attendees are shown.
    pub(super) fn roster_at(&self, state: &State) -> Option<Arc<Roster>> {
        let mut roster = self.roster.lock();
        let is_needed = || state.connected_count(self.meeting) > LARGE_MEETING || state.is_webinar(self.meeting);
        if roster.as_ref().map_or_else(is_needed, |known| known.revision < state.revision()) {
            *roster = Some(Arc::new(Roster::new(state, self.meeting, roster.as_deref(), self.describe)));
        }
        roster.clone()
    }

    /// Sends the events that have led to `state`, or a reset if they are unknown. Returns how many subscribers woke.
    pub(super) async fn deliver(&self, state: &State, events: Option<Vec<Arc<Event>>>) -> u32 {
        let delivery = events.map(|events| self.arrange(state, &events));
        if delivery.is_none() {
            // Joins rely on the roster following every change.
            drop(self.roster_at(state));
        }
        self.owes_reset.store(false, Ordering::Relaxed);
        let (mut from, mut woken) = (0, 0);
        while let Some(next) = self.deliver_slice(delivery.as_ref(), from, &mut woken) {
            from = next;
            tokio::task::yield_now().await;
        }
        woken
    }

    /// Returns the key at which the next slice begins.
    fn deliver_slice(&self, delivery: Option<&Delivery>, from: u64, woken: &mut u32) -> Option<u64> {
        let mut left = SLICE;
        for (key, subscriber) in self.subscribers.lock().range_mut(from..) {
            if left == 0 {
                return Some(*key);
            }
            // A subscriber that is behind reads the complete state, which includes this update.
            let delivery = delivery.filter(|_| !subscriber.behind);
            let update = delivery.map_or(Some(MeetingUpdate::Reset), |one| one.update_for(subscriber.interest));
            let Some(update) = update else { continue };
            let was_behind = subscriber.behind;
            subscriber.behind = subscriber.queue.try_send(update).is_err();
            if subscriber.behind {
                self.owes_reset.store(true, Ordering::Relaxed);
                metrics::counter!("plenary_signal_news_dropped_total").increment((!was_behind).into());
            }
            (left, *woken) = (left - 1, *woken + 1);
        }
        None
    }

    fn arrange(&self, state: &State, events: &[Arc<Event>]) -> Delivery {
        let mut common: Vec<_> =
            events.iter().map(|event| Arc::new(SharedEvent::new(state, self.meeting, event))).collect();
        let mut personal: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for event in &common {
            event.subject().into_iter().for_each(|id| personal.entry(id).or_default().push(Arc::clone(event)));
        }
        let has_sessions = || self.subscribers.lock().values().any(|one| matches!(one.interest, Interest::Session(_)));
        let is_needed = || self.roster.lock().is_some() || has_sessions();
        // A change of the meeting can make it a webinar, or end that.
        let has_changed =
            !personal.is_empty() || events.iter().any(|event| matches!(event.kind, EventKind::MeetingChanged { .. }));
        let roster = if has_changed && is_needed() { self.roster_at(state) } else { None };
        common.retain(|event| roster.is_none() || event.subject().is_none());
        Delivery { common: common.into(), personal, roster }
    }
}

impl Delivery {
    fn update_for(&self, interest: Interest) -> Option<MeetingUpdate> {
        let events = match interest {
            _ if self.common.is_empty() && self.personal.is_empty() => return None,
            Interest::Participant(id) => self.personal.get(&id)?.as_slice().into(),
            Interest::Session(id) if self.roster.is_some() && self.personal.contains_key(&id) => {
                let mut events = [&self.common[..], &self.personal[&id]].concat();
                events.sort_by_key(|shared| (shared.event.revision, shared.event.ordinal));
                events.into()
            }
            Interest::Session(_) | Interest::AnyChange => Arc::clone(&self.common),
        };
        Some(MeetingUpdate::Events(events, self.roster.clone()))
    }
}
