//! The queues in which joins and API requests wait while this node is busy, so that running calls keep their share of it.
//!
//! ```text
//! resumes ────────────────────────────────┐
//! hosts ──────────────────────────────────┼─► a token bucket, filled faster while the runtime keeps up, slower if it lags
//! one lane per meeting or caller, in turn ┘
//! ```

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::{KeyId, MeetingId};
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};

const JOINS: Pacing = Pacing {
    capacity: if cfg!(test) { 200 } else { 20_000 },
    max_running: 512,
    burst: 32.0,
    unpaced_rate: 20.0,
    rates: (0.25, 2.0, 32.0),
};

/// A waiting request holds a connection's buffers, so fewer of them fit.
const REQUESTS: Pacing = Pacing {
    capacity: if cfg!(test) { 200 } else { 4_000 },
    max_running: 256,
    burst: 128.0,
    unpaced_rate: 200.0,
    rates: (1.0, 16.0, 1024.0),
};

/// A resume ends a silence, so this many take the tokens of one join.
const RESUMES_PER_JOIN: f64 = 16.0;

const TICK: Duration = Duration::from_millis(10);

/// The runtime lags if a tick is this late, or if this many tasks wait that no thread has taken yet.
const MAX_LAG: (Duration, usize) = (Duration::from_millis(15), 128);

#[derive(Debug, Clone, Copy)]
struct Pacing {
    /// How many may wait, apart from resumes. One lane may have half of them.
    capacity: usize,
    /// How many may have had their turn without being finished.
    max_running: usize,
    /// How many may begin simultaneously.
    burst: f64,
    /// Up to this many per second need no pacing, even on the smallest node.
    unpaced_rate: f64,
    /// The lowest, first and highest number per tick. It grows by the lowest, and halves when the runtime lags.
    rates: (f64, f64, f64),
}

/// Where a join or a request waits. The first two lanes go first, and all others take turns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    Resume,
    Host,
    /// Requests for a room token. They have short timeouts, so they don't wait behind the meeting's sessions.
    Token(MeetingId),
    Session(MeetingId),
    Reads(Client),
    /// They have their own lane, so that an application's polling does not delay them.
    Writes(Client),
}

/// Who has sent a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Client {
    Key(KeyId),
    /// The hash of a user's or a participant's id.
    Person(u128),
    /// The hash of the address of a client without valid credentials.
    Address(u128),
}

/// The joins or the API requests that wait on this node.
#[derive(Debug, Clone)]
pub struct PacedQueue(Arc<Mutex<Queue>>);

#[derive(Debug)]
struct Queue {
    pacing: Pacing,
    /// Those who wait in each lane that has any, by their number in it.
    lanes: BTreeMap<Lane, BTreeMap<u64, oneshot::Sender<()>>>,
    waiting: usize,
    running: usize,
    /// The last lane that was served in turn.
    served: Option<Lane>,
    /// The tokens that are missing from a full bucket. Negative if a tick has added more than a burst.
    spent: f64,
    /// The time of the last arrival while there was no pacing.
    refilled_at: Option<Instant>,
    /// How often the runtime's threads had run out of work when the last request arrived.
    parks: u64,
    is_paced: bool,
}

/// A place in a queue. Keep it until the work is done.
#[derive(Debug)]
pub(crate) struct Place {
    queue: PacedQueue,
    /// The lane, the number in it and the signal, until the turn has been noticed.
    waits: Option<(Lane, u64, oneshot::Receiver<()>)>,
}

impl PacedQueue {
    pub(crate) fn for_joins() -> Self {
        Self::new(JOINS)
    }

    pub(crate) fn for_requests() -> Self {
        Self::new(REQUESTS)
    }

    fn new(pacing: Pacing) -> Self {
        let (lanes, waiting, running, served, spent, refilled_at, parks, is_paced) = Default::default();
        let queue = Queue { pacing, lanes, waiting, running, served, spent, refilled_at, parks, is_paced };
        Self(Arc::new(Mutex::new(queue)))
    }

    /// How many wait.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.0.lock().waiting
    }

    /// Whether work arrives fast enough to be paced. It then takes all CPU time that calls leave.
    #[must_use]
    pub fn is_paced(&self) -> bool {
        self.0.lock().is_paced
    }

    /// Lets a request begin if it need not wait, which saves finding its lane. If the runtime has run out of work since
    /// the last request, the bucket is full again, so an idle node paces nothing.
    pub(crate) fn begin_request(&self) -> Option<Place> {
        let runtime = Handle::current().metrics();
        let parks = (0..runtime.num_workers()).map(|worker| runtime.worker_park_count(worker)).sum();
        let mut queue = self.0.lock();
        if std::mem::replace(&mut queue.parks, parks) != parks && !queue.is_paced {
            queue.spent = 0.0;
        }
        queue.begin_unless_others_wait(false).then(|| Place { queue: self.clone(), waits: None })
    }

    /// Takes a place, unless the queue is full.
    pub(crate) fn enter(&self, lane: Lane) -> Option<Place> {
        let mut queue = self.0.lock();
        if queue.begin_unless_others_wait(lane == Lane::Resume) {
            return Some(Place { queue: self.clone(), waits: None });
        }
        if !queue.has_space_in(lane) {
            return None;
        }
        let ((sender, turn), line) = (oneshot::channel(), queue.lanes.entry(lane).or_default());
        let number = line.last_key_value().map_or(0, |(last, _)| last + 1);
        line.insert(number, sender);
        queue.waiting += 1;
        if !std::mem::replace(&mut queue.is_paced, true) {
            drop(Handle::current().spawn(self.clone().pace()));
        }
        Some(Place { queue: self.clone(), waits: Some((lane, number, turn)) })
    }

    /// Refills the bucket until it is full and nobody waits.
    async fn pace(self) {
        let Pacing { burst, rates: (least, mut rate, most), .. } = self.0.lock().pacing;
        loop {
            let due = Instant::now() + TICK;
            sleep(TICK).await;
            // A timer's task may run ahead of others, so also wait behind those.
            tokio::task::yield_now().await;
            let lags = due.elapsed() > MAX_LAG.0 || Handle::current().metrics().global_queue_depth() > MAX_LAG.1;
            rate = if lags { rate / 2.0 } else { rate + least }.clamp(least, most);
            let mut queue = self.0.lock();
            queue.spent = (queue.spent - rate).max((burst - rate).min(0.0));
            while queue.serve_next().is_some() {}
            if queue.waiting == 0 && queue.spent <= 0.0 {
                queue.is_paced = false;
                return;
            }
        }
    }
}

impl Queue {
    fn begin_unless_others_wait(&mut self, is_resume: bool) -> bool {
        if !self.is_paced {
            let idle = self.refilled_at.replace(Instant::now()).map(|at| at.elapsed()).unwrap_or_default();
            self.spent = (self.spent - idle.as_secs_f64() * self.pacing.unpaced_rate).max(0.0);
        }
        self.waiting == 0 && self.begin(is_resume)
    }

    /// Takes the tokens for one join or request, if it may begin.
    fn begin(&mut self, is_resume: bool) -> bool {
        let may_begin = self.spent < self.pacing.burst && (is_resume || self.running < self.pacing.max_running);
        if may_begin {
            self.spent += if is_resume { RESUMES_PER_JOIN.recip() } else { 1.0 };
            self.running += 1;
        }
        may_begin
    }

    fn has_space_in(&self, lane: Lane) -> bool {
        let (in_lane, capacity) = (self.lanes.get(&lane).map_or(0, BTreeMap::len), self.pacing.capacity);
        let free = capacity.saturating_sub(self.waiting);
        match lane {
            Lane::Resume => true,
            Lane::Host | Lane::Token(_) | Lane::Session(_) => free > 0 && in_lane < capacity / 2,
            // Pollers never stop, so their lanes must leave space however many there are.
            Lane::Reads(Client::Key(_)) => 3 * in_lane < free,
            Lane::Reads(Client::Person(_) | Client::Address(_)) | Lane::Writes(_) => in_lane < free,
        }
    }

    fn serve_next(&mut self) -> Option<()> {
        let first = self.lanes.first_key_value()?;
        let served = self.served.filter(|_| *first.0 > Lane::Host);
        let (lane, line) =
            served.and_then(|lane| self.lanes.range((Excluded(lane), Unbounded)).next()).unwrap_or(first);
        let (lane, number) = (*lane, *line.first_key_value()?.0);
        self.begin(lane == Lane::Resume).then_some(())?;
        if lane > Lane::Host {
            self.served = Some(lane);
        }
        self.remove(lane, number)?.send(()).ok()
    }

    fn remove(&mut self, lane: Lane, number: u64) -> Option<oneshot::Sender<()>> {
        let line = self.lanes.get_mut(&lane)?;
        let sender = line.remove(&number)?;
        if line.is_empty() {
            self.lanes.remove(&lane);
        }
        self.waiting -= 1;
        Some(sender)
    }
}

impl Place {
    /// Waits at most this long for the turn. Returns whether it has come.
    pub(crate) async fn turn_within(&mut self, time: Duration) -> bool {
        if let Some((_, _, turn)) = &mut self.waits
            && tokio::time::timeout(time, turn).await.is_ok()
        {
            self.waits = None;
        }
        self.waits.is_none()
    }

    /// How many are ahead in the lane, including some that have given up.
    pub(crate) fn ahead(&self) -> u64 {
        let Some((lane, own, _)) = &self.waits else { return 0 };
        let first = self.queue.0.lock().lanes.get(lane).and_then(|line| line.keys().next().copied());
        first.map_or(0, |first| own.saturating_sub(first))
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut queue = self.queue.0.lock();
        match self.waits.take().and_then(|(lane, number, mut turn)| turn.try_recv().is_err().then_some((lane, number)))
        {
            Some((lane, number)) => drop(queue.remove(lane, number)),
            None => queue.running -= 1,
        }
    }
}
