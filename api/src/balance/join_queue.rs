//! The queue in which joins wait while this node is busy, so that running calls keep their share of it.
//!
//! ```text
//! resumes ──────────────────────┐
//! hosts ────────────────────────┼─► a token bucket, filled faster while the runtime keeps up, and slower if it lags
//! one lane per meeting, in turn ┘
//! ```

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::MeetingId;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};

/// The maximum number of waiting joins, apart from resumes. One lane may have half of them.
const CAPACITY: usize = if cfg!(test) { 200 } else { 20_000 };

/// The maximum number of joins that have had their turn and are not committed yet.
const MAX_RUNNING: usize = 512;

/// How many joins may begin simultaneously.
const BURST: f64 = 32.0;

/// Up to this many joins per second need no pacing, even on the smallest node.
const UNPACED_RATE: f64 = 20.0;

/// A resume ends a silence, so this many take the tokens of one join.
const RESUMES_PER_JOIN: f64 = 16.0;

const TICK: Duration = Duration::from_millis(10);

/// The runtime lags if a tick is this late, or if this many tasks wait that no thread has taken yet.
const MAX_LAG: (Duration, usize) = (Duration::from_millis(15), 128);

/// The lowest, first and highest number of joins per tick. It grows by the lowest, and halves when the runtime lags.
const RATES: (f64, f64, f64) = (0.25, 2.0, BURST);

/// Where a join waits. The first two lanes go first, and all others take turns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    Resume,
    Host,
    /// Requests for a room token. They have short timeouts, so they don't wait behind the meeting's sessions.
    Token(MeetingId),
    Session(MeetingId),
}

/// The joins that wait on this node.
#[derive(Debug, Clone, Default)]
pub struct JoinQueue(Arc<Mutex<Queue>>);

#[derive(Debug, Default)]
struct Queue {
    /// The waiting joins of each lane that has any, by their number in it.
    lanes: BTreeMap<Lane, BTreeMap<u64, oneshot::Sender<()>>>,
    waiting: usize,
    running: usize,
    /// The meeting's lane that was served last.
    served: Option<Lane>,
    /// The tokens that are missing from a full bucket.
    spent: f64,
    /// The time of the last join that began while there was no pacing.
    refilled_at: Option<Instant>,
    is_paced: bool,
}

/// A join's place in the queue. Keep it until the join is decided.
#[derive(Debug)]
pub(crate) struct Place {
    queue: JoinQueue,
    lane: Lane,
    /// The number in the lane and the signal, until the turn has been noticed.
    waits: Option<(u64, oneshot::Receiver<()>)>,
}

impl JoinQueue {
    /// The number of waiting joins.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.0.lock().waiting
    }

    /// Whether joins arrive fast enough to be paced. They then take all CPU time that calls leave.
    #[must_use]
    pub fn is_paced(&self) -> bool {
        self.0.lock().is_paced
    }

    /// Takes a place, unless the queue is full.
    pub(crate) fn enter(&self, lane: Lane) -> Option<Place> {
        let mut queue = self.0.lock();
        if !queue.is_paced {
            let idle = queue.refilled_at.replace(Instant::now()).map(|at| at.elapsed()).unwrap_or_default();
            queue.spent = (queue.spent - idle.as_secs_f64() * UNPACED_RATE).max(0.0);
        }
        if queue.waiting == 0 && queue.begin(lane) {
            return Some(Place { queue: self.clone(), lane, waits: None });
        }
        let in_lane = queue.lanes.get(&lane).map_or(0, BTreeMap::len);
        if lane != Lane::Resume && (queue.waiting >= CAPACITY || in_lane >= CAPACITY / 2) {
            return None;
        }
        let ((sender, turn), line) = (oneshot::channel(), queue.lanes.entry(lane).or_default());
        let number = line.last_key_value().map_or(0, |(last, _)| last + 1);
        line.insert(number, sender);
        queue.waiting += 1;
        if !std::mem::replace(&mut queue.is_paced, true) {
            drop(Handle::current().spawn(self.clone().pace()));
        }
        Some(Place { queue: self.clone(), lane, waits: Some((number, turn)) })
    }

    /// Refills the bucket until it is full and nobody waits.
    async fn pace(self) {
        let (least, mut rate, most) = RATES;
        loop {
            let due = Instant::now() + TICK;
            sleep(TICK).await;
            // A timer's task may run ahead of others, so also wait behind those.
            tokio::task::yield_now().await;
            let lags = due.elapsed() > MAX_LAG.0 || Handle::current().metrics().global_queue_depth() > MAX_LAG.1;
            rate = if lags { rate / 2.0 } else { rate + least }.clamp(least, most);
            let mut queue = self.0.lock();
            queue.spent = (queue.spent - rate).max(0.0);
            while queue.serve_next().is_some() {}
            if queue.waiting == 0 && queue.spent <= 0.0 {
                queue.is_paced = false;
                return;
            }
        }
    }
}

impl Queue {
    /// Takes the tokens for one join, if it may begin.
    fn begin(&mut self, lane: Lane) -> bool {
        let may_begin = self.spent < BURST && (lane == Lane::Resume || self.running < MAX_RUNNING);
        if may_begin {
            self.spent += if lane == Lane::Resume { RESUMES_PER_JOIN.recip() } else { 1.0 };
            self.running += 1;
        }
        may_begin
    }

    fn serve_next(&mut self) -> Option<()> {
        let first = self.lanes.first_key_value()?;
        let served = self.served.filter(|_| *first.0 > Lane::Host);
        let (lane, line) =
            served.and_then(|lane| self.lanes.range((Excluded(lane), Unbounded)).next()).unwrap_or(first);
        let (lane, number) = (*lane, *line.first_key_value()?.0);
        self.begin(lane).then_some(())?;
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
        if let Some((_, turn)) = &mut self.waits
            && tokio::time::timeout(time, turn).await.is_ok()
        {
            self.waits = None;
        }
        self.waits.is_none()
    }

    /// How many joins are ahead in the lane, including some that have given up.
    pub(crate) fn ahead(&self) -> u64 {
        let first = self.queue.0.lock().lanes.get(&self.lane).and_then(|line| line.keys().next().copied());
        self.waits.as_ref().zip(first).map_or(0, |((own, _), first)| own.saturating_sub(first))
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut queue = self.queue.0.lock();
        match self.waits.take().and_then(|(number, mut turn)| turn.try_recv().is_err().then_some(number)) {
            Some(number) => drop(queue.remove(self.lane, number)),
            None => queue.running -= 1,
        }
    }
}
