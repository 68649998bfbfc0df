//! Drains this node before it is stopped: transfers leadership, then moves clients to other nodes, a few at a time.
//! Their old connections stay open until the new ones carry media.
//!
//! Operators request a drain through the directory ([`Node::drain`]), so that all nodes know about it. A process that
//! is told to stop drains automatically ([`Drainer::leave`]).

use std::sync::Arc;
use std::time::Duration;

use plenary_api::balance::Clients;
use plenary_cluster::raft::RaftNode;
use plenary_directory::changes::Topic;
use plenary_directory::directory::Directory;
use plenary_directory::model::{Drain, Node};
use plenary_directory::state::Command;
use plenary_protocol::MoveReason;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::gateway::Gateway;

/// The interval between two batches of moves.
const INTERVAL: Duration = Duration::from_millis(100);

/// The minimum number of moves per second, unless the operator sets a lower rate.
const MIN_RATE: f64 = 10.0;

/// The delay before a failed leadership transfer is retried.
const TRANSFER_INTERVAL: Duration = Duration::from_secs(5);

/// How long a stopping process waits to hand over leadership. After that, the other nodes hold an election.
const LEAVE_TRANSFER_TIMEOUT: Duration = Duration::from_secs(1);

/// If most other nodes have been silent for this long, a stopping process assumes that they are stopping too, and does
/// not wait for its clients to move.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(2);

/// How often a stopping process checks whether the other nodes are silent.
const SILENCE_INTERVAL: Duration = Duration::from_millis(250);

/// Carries out drain requests.
pub(crate) struct Drainer {
    directory: Arc<RaftNode>,
    clients: Clients,
    /// The deadline for stopping, once the process has been told to stop.
    stops_at: watch::Sender<Option<Instant>>,
}

/// The drain in progress.
#[derive(Debug)]
struct Progress {
    request: Request,
    until: Instant,
    /// The deadline for asking all clients to move. It leaves enough time for a second attempt.
    asked_by: Instant,
    pace: Pace,
    transfer_at: Instant,
    is_closed: bool,
}

/// A drain request, either from an operator or because the process is stopping.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Request {
    Operator(Drain),
    Stop(Instant),
}

impl Drainer {
    pub(crate) fn new(directory: Arc<RaftNode>, clients: Clients) -> Self {
        Self { directory, clients, stops_at: watch::Sender::new(None) }
    }

    /// Carries out requests until cancelled.
    pub(crate) async fn run(&self, cancelled: CancellationToken) {
        let (mut revisions, mut stops_at) = (self.directory.changes().watch(Topic::Nodes), self.stops_at.subscribe());
        let mut progress: Option<Progress> = None;
        let mut epoch = self.directory.epoch();
        loop {
            if epoch != self.directory.epoch() {
                epoch = self.directory.epoch();
                self.repeat_request(progress.as_ref()).await;
            }
            self.follow(epoch, &mut progress);
            if let Some(progress) = &mut progress {
                self.advance(progress).await;
            }
            tokio::select! {
                () = cancelled.cancelled() => return,
                changed = revisions.changed() => if changed.is_err() { return },
                _ = stops_at.changed() => {}
                () = tokio::time::sleep(INTERVAL), if progress.is_some() || self.directory.must_register() => {}
            }
        }
    }

    /// Starts or ends a drain to match the current request. The request in the directory only counts while this node is
    /// still registered with `epoch`.
    fn follow(&self, epoch: u64, progress: &mut Option<Progress>) {
        let state = self.directory.read_local();
        let record = state.node(self.directory.id()).filter(|node| node.epoch == epoch);
        let stop = self.stops_at.borrow().map(Request::Stop);
        if record.is_none() && stop.is_none() {
            // Keep draining: after the node registers again, the drain request is missing until it is repeated.
            return;
        }
        let request = stop.or_else(|| record.and_then(|node| node.drain).map(Request::Operator));
        if progress.as_ref().map(|progress| progress.request) == request {
            return;
        }
        let Some(request) = request else {
            tracing::info!("this node accepts participants again");
            metrics::gauge!("plenary_drain_remaining").set(0.0);
            *progress = None;
            return self.clients.end_drain();
        };
        let (now, people) = (now(), self.clients.count());
        let until = match request {
            Request::Stop(until) => until,
            // Use the drain's duration rather than its end time, since the clocks of nodes may differ.
            Request::Operator(drain) => now + Duration::from_millis(drain.until.millis_since(drain.since)),
        };
        tracing::info!(
            people,
            seconds = (until - now).as_secs(),
            "draining this node: moving all participants to other nodes"
        );
        self.clients.begin_drain();
        let asked_by = now + (until - now) / 2;
        let pace = Pace::new(now);
        *progress = Some(Progress { request, until, asked_by, pace, transfer_at: now, is_closed: false });
    }

    async fn advance(&self, progress: &mut Progress) {
        let now = now();
        if now >= progress.transfer_at && self.leads() && self.can_others_take_over() {
            progress.transfer_at = now + TRANSFER_INTERVAL;
            match self.directory.transfer_leadership(None).await {
                Ok(leader) => tracing::info!(%leader, "leadership was transferred"),
                Err(error) => tracing::info!(%error, "leadership was not transferred yet"),
            }
        }
        let people = self.clients.count();
        metrics::gauge!("plenary_drain_remaining").set(f64::from(u32::try_from(people).unwrap_or(u32::MAX)));
        if now >= progress.until {
            if !progress.is_closed {
                tracing::info!(people, "the drain deadline has passed; closing the remaining sessions");
                self.clients.close();
                progress.is_closed = true;
            }
            return;
        }
        let rate = match progress.request {
            Request::Operator(Drain { rate, .. }) if rate > 0 => f64::from(rate),
            Request::Operator(_) | Request::Stop(_) => automatic_rate(people, progress.asked_by - now),
        };
        let due = progress.pace.due(now, rate);
        let asked = self.clients.ask_to_move(now.into_std(), due, MoveReason::Draining);
        progress.pace.spend(asked);
        metrics::counter!("plenary_drain_moves_total").increment(asked as u64);
    }

    /// Repeats the drain request after this node was declared down and registered again. The process was not restarted,
    /// so the drain continues.
    async fn repeat_request(&self, progress: Option<&Progress>) {
        let Some(Progress { request: Request::Operator(drain), until, .. }) = progress else { return };
        let left = until.saturating_duration_since(now());
        let command = drain_command(&self.directory, left, drain.rate);
        if let Err(error) = self.directory.propose(None, command).await {
            tracing::warn!(%error, "the drain was cancelled because this node had to register again");
        }
    }

    /// Drains the node because the process is about to stop. Returns when no client is left, no other node can take
    /// over, or the time is up.
    pub(crate) async fn leave(&self, time: Duration, gateway: Option<&Gateway>) {
        if time.is_zero() || !self.can_others_take_over() {
            return;
        }
        let until = now() + time;
        // Browsers try the next address of a name only if this one refuses the connection.
        if let Some(gateway) = gateway {
            gateway.stop_accepting();
        }
        self.clients.begin_stop();
        if self.leads() {
            // Transfer leadership, so that the other nodes continue without waiting for an election.
            let transfer = self.directory.transfer_leadership(None);
            let transferred = tokio::time::timeout(LEAVE_TRANSFER_TIMEOUT.min(time), transfer).await;
            tracing::info!(?transferred, "transferring leadership before this node stops");
        }
        let mut counts = self.clients.counts();
        if *counts.borrow() == 0 {
            // Otherwise the stop would count as a crash, and a second one would put the node on probation.
            let announced = self.directory.propose(None, drain_command(&self.directory, time, 0));
            drop(tokio::time::timeout(SILENCE_INTERVAL, announced).await);
            return;
        }
        self.stops_at.send_replace(Some(until));
        let announce = async {
            let command = drain_command(&self.directory, time, 0);
            if let Err(error) = self.directory.propose(None, command).await {
                tracing::debug!(%error, "could not tell the cluster that this node is stopping");
            }
            std::future::pending::<()>().await;
        };
        let everyone_moved = async {
            let mut heard = now();
            while *counts.borrow_and_update() > 0 && self.can_others_take_over() && heard.elapsed() < SILENCE_TIMEOUT {
                // Ignore the timeout, which only paces the check for silent nodes.
                let _ = tokio::time::timeout(SILENCE_INTERVAL, counts.changed()).await;
                if self.directory.status().quorum {
                    heard = now();
                }
            }
        };
        tokio::select! {
            () = announce => {}
            () = everyone_moved => {}
            () = tokio::time::sleep_until(until) => {}
        }
        tracing::info!(remaining = self.clients.count(), "stopping this node now");
    }

    fn leads(&self) -> bool {
        self.directory.status().leader == Some(self.directory.id())
    }

    fn can_others_take_over(&self) -> bool {
        let state = self.directory.read_local();
        state.nodes().any(|node| node.id != self.directory.id() && Node::is_in_service(node))
    }
}

fn drain_command(directory: &RaftNode, time: Duration, rate: u32) -> Command {
    let time_ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    Command::DrainNode { node: directory.id(), time_ms, rate }
}

/// The rate, in moves per second, that is needed to ask all clients to move within `left`.
fn automatic_rate(people: usize, left: Duration) -> f64 {
    let people = f64::from(u32::try_from(people).unwrap_or(u32::MAX));
    (people / left.as_secs_f64().max(INTERVAL.as_secs_f64())).max(MIN_RATE)
}

/// Spreads moves evenly over time.
#[derive(Debug)]
struct Pace {
    since: Instant,
    saved: f64,
}

impl Pace {
    const fn new(now: Instant) -> Self {
        Self { since: now, saved: 1.0 }
    }

    /// The number of moves that are due now.
    fn due(&mut self, now: Instant, rate: f64) -> usize {
        self.saved += rate * (now - self.since).as_secs_f64();
        // Cap the saved budget, so that an idle period is not followed by a burst.
        self.saved = self.saved.min(1.0 + rate * 2.0 * INTERVAL.as_secs_f64());
        self.since = now;
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "not negative, and small")]
        let due = self.saved.max(0.0) as usize;
        due
    }

    /// A meeting moves as a whole, so this can be more than was due. The next moves then wait longer.
    fn spend(&mut self, moved: usize) {
        self.saved -= f64::from(u32::try_from(moved).unwrap_or(u32::MAX));
    }
}

/// The only place where this module reads the clock.
fn now() -> Instant {
    Instant::now()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How many of `people` have moved after each second.
    fn moved(people: usize, seconds: u32, rate: impl Fn(usize, Duration) -> f64) -> Vec<usize> {
        let start = now();
        let (mut pace, mut gone) = (Pace::new(start), 0);
        let half = start + Duration::from_secs(seconds.into()) / 2;
        let mut after = Vec::new();
        for step in 1..=seconds * 10 {
            let at = start + INTERVAL * step;
            let due = pace.due(at, rate(people - gone, half - at)).min(people - gone);
            pace.spend(due);
            gone += due;
            if step % 10 == 0 {
                after.push(gone);
            }
        }
        after
    }

    #[test]
    fn people_move_evenly_at_the_requested_rate() {
        let after = moved(20, 6, |_, _| 4.0);
        assert!(after.iter().zip([4, 8, 12, 16, 20, 20]).all(|(moved, even)| moved.abs_diff(even) <= 1), "{after:?}");
    }

    #[test]
    fn many_people_move_faster_so_that_there_is_time_for_a_second_attempt() {
        let after = moved(5_000, 20, automatic_rate);
        assert!(after[10] == 5_000, "{after:?}");
        assert!(after[0] <= 600, "not all at once: {after:?}");
        assert_eq!(moved(20, 120, automatic_rate)[2], 20, "few people need not wait");
    }
}
