//! Drives the [`Link`] of an open connection. Each task of the link feeds it what it has read, and carries out its
//! outputs, so that no packet waits for a second task.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use plenary_media::relay::{Link, LinkOutput, Reliability};
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::MediaSink;
use super::peer::Peer;
use super::sender::LinkSender;
use super::wire::Frame;

/// How soon a frame is offered again to a full sink or stream.
const FULL_RETRY: Duration = Duration::from_millis(5);
/// How often a link in use reads its round-trip time and the operator's limit, and publishes its condition.
const REVIEW: Duration = Duration::from_millis(250);
/// A link that receives this many bytes between two reviews, 100 Mbit/s, asks for more flows.
const BUSY_BYTES: u64 = 3_125_000;

pub(crate) struct Driver {
    pub(crate) sender: Arc<LinkSender>,
    pub(crate) peer: Arc<Peer>,
    /// Cancelled once the link has been busy.
    pub(crate) busy: CancellationToken,
    sink: Arc<dyn MediaSink>,
    state: Mutex<State>,
    /// Tells the timer that it is due earlier.
    earlier: Notify,
}

struct State {
    link: Link,
    /// The reliable frames for which the sink has had no room.
    undelivered: VecDeque<Bytes>,
    timeout: Option<Instant>,
    review_at: Instant,
    /// Whether the published condition has a limit, so that it needs a review even if the link falls idle.
    has_limit: bool,
    /// The bytes received until the last review.
    received: u64,
    /// The round-trip time that the sink knows.
    round_trip: Duration,
    outgoing: Vec<Bytes>,
}

impl Driver {
    pub(crate) fn new(sender: Arc<LinkSender>, peer: Arc<Peer>, sink: Arc<dyn MediaSink>) -> Self {
        let now = Instant::now();
        let state = Mutex::new(State {
            link: Link::new(now.into_std()),
            undelivered: VecDeque::new(),
            timeout: None,
            review_at: now,
            has_limit: false,
            received: peer.counters.datagrams_received.bytes(),
            round_trip: Duration::ZERO,
            outgoing: Vec::new(),
        });
        Self { sender, peer, busy: CancellationToken::new(), sink, state, earlier: Notify::new() }
    }

    pub(crate) fn send_datagrams(&self, frames: Vec<Bytes>) {
        self.step(|link, now| frames.into_iter().for_each(|one| link.handle_outgoing(now, Reliability::Datagram, one)));
    }

    /// Waits while the peer is not reading.
    pub(crate) async fn send_reliable(&self, frame: Bytes) {
        self.step(|link, now| link.handle_outgoing(now, Reliability::Reliable, frame));
        while self.sender.is_behind() {
            tokio::time::sleep(FULL_RETRY).await;
        }
    }

    pub(crate) fn receive_datagrams(&self, datagrams: Vec<Bytes>) {
        self.step(|link, now| {
            datagrams.into_iter().for_each(|one| link.handle_incoming(now, Reliability::Datagram, one))
        });
    }

    /// Waits while the sink is full. The stream's flow control then slows the peer down, and nothing is lost.
    pub(crate) async fn receive_reliable(&self, frame: Bytes) {
        self.peer.counters.reliable_received.add(frame.len());
        self.step(|link, now| link.handle_incoming(now, Reliability::Reliable, frame));
        while !self.state.lock().undelivered.is_empty() {
            tokio::time::sleep(FULL_RETRY).await;
        }
    }

    pub(crate) async fn run_timer(&self) -> ! {
        loop {
            let timeout = self.state.lock().timeout;
            let Some(at) = timeout else {
                self.earlier.notified().await;
                continue;
            };
            if tokio::time::timeout_at(at, self.earlier.notified()).await.is_err() {
                self.state.lock().timeout = None;
                self.step(|_, _| ());
            }
        }
    }

    fn step(&self, input: impl FnOnce(&mut Link, std::time::Instant)) {
        let mut guard = self.state.lock();
        // Read under the lock, so that the link's time never goes back.
        let (state, now, mut arrived) = (&mut *guard, Instant::now(), Vec::new());
        if state.review_at <= now {
            self.review(state, now);
        }
        input(&mut state.link, now.into_std());
        while let Some(output) = state.link.poll_output(now.into_std()) {
            match output {
                LinkOutput::Send(Reliability::Datagram, datagram) => state.outgoing.push(datagram),
                // A full queue closes the link.
                LinkOutput::Send(Reliability::Reliable, frame) => _ = self.sender.send_frame(Frame::Data(frame)),
                LinkOutput::Deliver(Reliability::Datagram, frame) => arrived.push(frame),
                LinkOutput::Deliver(Reliability::Reliable, frame) => state.undelivered.push_back(frame),
            }
        }
        self.sender.spread(&mut state.outgoing, &self.peer.counters);
        while state.undelivered.pop_front_if(|frame| self.sink.reliable(self.peer.node, frame)).is_some() {}
        let retry = (!state.undelivered.is_empty()).then(|| now + FULL_RETRY);
        let due = state.link.poll_timeout(now.into_std()).map(Instant::from_std);
        let next = [due, retry, state.has_limit.then_some(state.review_at)].into_iter().flatten().min();
        if next.is_some_and(|next| state.timeout.is_none_or(|set| next < set)) {
            state.timeout = next;
            self.earlier.notify_one();
        }
        drop(guard);
        if !arrived.is_empty() {
            self.peer.counters.datagrams_received.add_many(arrived.len(), arrived.iter().map(Bytes::len).sum());
            self.sink.datagrams(self.peer.node, arrived);
        }
    }

    fn review(&self, state: &mut State, now: Instant) {
        let (round_trip, received) = (self.sender.connection.rtt(), self.peer.counters.datagrams_received.bytes());
        state.review_at = now + REVIEW;
        state.link.set_round_trip(round_trip);
        state.link.set_cap(*self.peer.cap.lock());
        let condition = state.link.condition();
        state.has_limit = condition.estimate.is_some();
        *self.sender.condition.lock() = condition;
        if round_trip.abs_diff(state.round_trip) > state.round_trip / 8 + Duration::from_millis(5) {
            state.round_trip = round_trip;
            self.sink.round_trip(self.peer.node, round_trip);
        }
        if received - std::mem::replace(&mut state.received, received) >= BUSY_BYTES {
            self.busy.cancel();
        }
    }
}
