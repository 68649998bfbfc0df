//! Manages the link to one peer. The link is opened while this node needs it, accepted while the peer needs it, and has
//! one connection at a time.
//!
//! One task per peer owns the link. Only this task calls [`MediaSink::up`] and [`MediaSink::down`], so the calls
//! alternate. The tasks that move data run only between them.
//!
//! The two nodes often connect to each other simultaneously. The connection opened by the node with the smaller id is
//! kept. To avoid switching connections while media flows, that node puts the peer's connection on hold while its own
//! attempt is recent. The peer does not consider its connection up until it has received the first frame.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwapOption;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_directory::model::NodeId;
use quinn::{Connection, VarInt};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::dial::{Arrival, Dialler, Established};
use super::driver::Driver;
use super::sender::LinkSender;
use super::stats::{Counters, LinkStats, Totals};
use super::wire::Frame;
use super::{DownReason, MediaSink, flows, pump};

/// How long the peer's connection is kept on hold while this node's own attempt is in progress.
const HOLD_TIMEOUT: Duration = Duration::from_millis(200);
/// The delay after a failed attempt or a lost link. It doubles with each failed attempt.
const INITIAL_BACKOFF: Duration = Duration::from_millis(25);
/// The longest delay between attempts. It is short, so that a restarted node is reached soon.
const MAX_BACKOFF: Duration = Duration::from_millis(500);
/// The maximum number of queued incoming connections from one peer.
pub(crate) const INCOMING_QUEUE: usize = 4 + flows::MAX_FLOWS;

/// The per-peer state that is shared across the endpoint.
#[derive(Debug)]
pub(crate) struct Peer {
    pub(crate) node: NodeId,
    pub(crate) sender: ArcSwapOption<LinkSender>,
    pub(crate) counters: Counters,
    /// The totals of earlier connections. Locked while `sender` is taken away.
    pub(crate) earlier: Mutex<Totals>,
    /// The operator's limit in bit/s.
    pub(crate) cap: Mutex<Option<u64>>,
    /// The peer's address while this node needs the link.
    pub(crate) desired: watch::Sender<Option<SocketAddr>>,
    pub(crate) incoming: mpsc::Sender<Arrival>,
}

impl Peer {
    pub(crate) fn stats(&self) -> LinkStats {
        let earlier = self.earlier.lock();
        let sender = self.sender.load();
        let rtt = |sender: &Arc<LinkSender>| u64::try_from(sender.connection.rtt().as_micros()).unwrap_or(u64::MAX);
        let counters = &self.counters;
        let totals = earlier.plus(sender.as_ref().map(|sender| sender.totals()).unwrap_or_default());
        let condition = sender.as_ref().map(|sender| *sender.condition.lock()).unwrap_or_default();
        LinkStats {
            peer: self.node,
            up: sender.is_some(),
            dialled_by_us: sender.as_ref().is_some_and(|sender| sender.dialled_by_us),
            rtt_micros: sender.as_ref().map(rtt),
            ups: counters.ups.count(),
            datagrams_sent: counters.datagrams_sent.count(),
            datagram_bytes_sent: counters.datagrams_sent.bytes(),
            datagrams_on_streams: counters.datagrams_on_streams.count(),
            datagrams_received: counters.datagrams_received.count(),
            datagram_bytes_received: counters.datagrams_received.bytes(),
            reliable_sent: counters.reliable_sent.count(),
            reliable_bytes_sent: counters.reliable_sent.bytes(),
            reliable_received: counters.reliable_received.count(),
            reliable_bytes_received: counters.reliable_received.bytes(),
            dropped: counters.dropped.count(),
            displacing: counters.displacing.count(),
            packets_sent: totals.packets_sent,
            packets_lost: totals.packets_lost,
            estimate: condition.estimate,
            is_capped: condition.is_capped,
            reduced_tracks: condition.reduced_tracks,
            paused_tracks: condition.paused_tracks,
            stale_bytes: totals.stale_bytes,
            parity_bytes: totals.parity_bytes,
            flows: sender.as_ref().map_or(0, |sender| sender.flows()),
        }
    }

    fn retire_sender(&self) {
        let mut earlier = self.earlier.lock();
        *earlier = earlier.plus(self.sender.swap(None).map(|sender| sender.totals()).unwrap_or_default());
    }
}

/// The task that manages the link to one peer.
pub(crate) struct LinkTask {
    me: NodeId,
    peer: Arc<Peer>,
    sink: Arc<dyn MediaSink>,
    dialler: Arc<Dialler>,
    desired: watch::Receiver<Option<SocketAddr>>,
    incoming: mpsc::Receiver<Arrival>,
    link: Option<Link>,
    dial: Option<Dial>,
    held: Option<(Established, Instant)>,
    backoff: Backoff,
}

struct Link {
    driver: Arc<Driver>,
    dialled: Option<SocketAddr>,
    pumps: JoinSet<()>,
    peer_wants: watch::Receiver<bool>,
    /// Whether this node's last message to the peer said that this node needs the link.
    sent_wanted: bool,
}

struct Dial {
    address: SocketAddr,
    outcome: BoxFuture<'static, Result<Established, String>>,
}

#[derive(Default)]
struct Backoff {
    address: Option<SocketAddr>,
    failures: u32,
    until: Option<Instant>,
}

enum Event {
    Changed,
    Incoming(Arrival),
    Dialled(Result<Established, String>),
    HoldOver,
    LinkOver,
    Closing,
}

impl LinkTask {
    pub(crate) fn new(
        dialler: Arc<Dialler>,
        sink: Arc<dyn MediaSink>,
        peer: Arc<Peer>,
        incoming: mpsc::Receiver<Arrival>,
    ) -> Self {
        let (me, desired) = (dialler.identity.node(), peer.desired.subscribe());
        let backoff = Backoff::default();
        Self { me, peer, sink, dialler, desired, incoming, link: None, dial: None, held: None, backoff }
    }

    /// Runs until the endpoint closes.
    pub(crate) async fn run(mut self, closing: CancellationToken) {
        loop {
            self.reconcile().await;
            match self.next(&closing).await {
                Event::Changed => {}
                Event::Incoming(Arrival::Link(established)) => self.handle_incoming(established).await,
                Event::Incoming(Arrival::Flow(connection)) => {
                    if let Some(link) = &mut self.link {
                        link.pumps.spawn(flows::send(Arc::clone(&link.driver), connection));
                    }
                }
                Event::Dialled(outcome) => self.handle_dialled(outcome).await,
                Event::HoldOver => self.release_held().await,
                Event::LinkOver => self.handle_link_over().await,
                Event::Closing => break,
            }
        }
        self.end_link(DownReason::Closed).await;
    }

    async fn next(&mut self, closing: &CancellationToken) -> Event {
        let hold_over = self.held.as_ref().map(|(_, until)| *until);
        let retry = self.backoff.until.filter(|_| self.dial.is_none());
        let (pumps, peer_wants) = match &mut self.link {
            Some(link) => (Some(&mut link.pumps), Some(&mut link.peer_wants)),
            None => (None, None),
        };
        tokio::select! {
            () = closing.cancelled() => Event::Closing,
            Some(_) = optional(pumps.map(JoinSet::join_next)) => Event::LinkOver,
            Some(arrival) = self.incoming.recv() => Event::Incoming(arrival),
            outcome = optional(self.dial.as_mut().map(|dial| &mut dial.outcome)) => Event::Dialled(outcome),
            Ok(()) = self.desired.changed() => Event::Changed,
            Ok(()) = optional(peer_wants.map(watch::Receiver::changed)) => Event::Changed,
            () = optional(hold_over.map(tokio::time::sleep_until)) => Event::HoldOver,
            () = optional(retry.map(tokio::time::sleep_until)) => {
                self.backoff.until = None;
                Event::Changed
            }
        }
    }

    /// Starts and stops connection attempts, tells the peer whether this node needs the link, and closes a link that
    /// neither side needs.
    async fn reconcile(&mut self) {
        let desired = *self.desired.borrow_and_update();
        if self.backoff.address != desired {
            self.backoff = Backoff { address: desired, ..Backoff::default() };
        }
        let address = desired.filter(|address| match &self.link {
            None => true,
            // The peer has a new address, and the current connection leads to its old one.
            Some(link) => link.dialled.is_some_and(|dialled| dialled != *address),
        });
        if self.dial.as_ref().map(|dial| dial.address) != address {
            self.dial = None;
        }
        if let (Some(address), None, None) = (address, &self.dial, self.backoff.until) {
            let outcome = Arc::clone(&self.dialler).dial(self.peer.node, address);
            self.dial = Some(Dial { address, outcome: Box::pin(outcome) });
        }
        if self.dial.is_none() {
            self.release_held().await;
        }
        self.send_wanted(desired.is_some()).await;
    }

    async fn send_wanted(&mut self, wanted: bool) {
        let Some(link) = &mut self.link else { return };
        if link.sent_wanted != wanted {
            link.sent_wanted = wanted;
            // Ignore errors: a full queue closes the link, and the next link's first frame carries the flag.
            let _ = link.driver.sender.send_frame(Frame::Wanted(wanted));
        }
        if !wanted && !*link.peer_wants.borrow_and_update() {
            self.end_link(DownReason::NotWanted).await;
        }
    }

    async fn handle_incoming(&mut self, established: Established) {
        let dialled_by_smaller = self.peer.node < self.me;
        if self.link.as_ref().is_some_and(|link| link.dialled.is_some() && !dialled_by_smaller) {
            refuse(&established.connection);
        } else if self.link.is_none() && self.dial.is_some() && !dialled_by_smaller {
            let until = self.held.take().map_or_else(
                || Instant::now() + HOLD_TIMEOUT,
                |(older, until)| {
                    refuse(&older.connection);
                    until
                },
            );
            self.held = Some((established, until));
        } else {
            self.start_link(established).await;
        }
    }

    async fn handle_dialled(&mut self, outcome: Result<Established, String>) {
        self.dial = None;
        match outcome {
            Ok(established) => {
                self.backoff = Backoff { address: self.backoff.address, ..Backoff::default() };
                if let Some((held, _)) = self.held.take() {
                    refuse(&held.connection);
                }
                self.start_link(established).await;
            }
            Err(reason) => {
                tracing::debug!(peer = %self.peer.node, reason, "could not connect a media link");
                let backoff = INITIAL_BACKOFF.saturating_mul(1 << self.backoff.failures.min(8)).min(MAX_BACKOFF);
                self.backoff.failures = self.backoff.failures.saturating_add(1);
                self.backoff.until = Some(Instant::now() + backoff);
            }
        }
    }

    async fn release_held(&mut self) {
        if let Some((held, _)) = self.held.take() {
            self.start_link(held).await;
        }
    }

    async fn handle_link_over(&mut self) {
        if let Some(reason) = self.link.as_ref().map(|link| link.driver.sender.down_reason()) {
            self.backoff.until = Some(Instant::now() + INITIAL_BACKOFF);
            self.end_link(reason).await;
        }
    }

    async fn start_link(&mut self, established: Established) {
        if established.connection.close_reason().is_some() {
            return;
        }
        self.end_link(DownReason::Replaced).await;
        self.dial = None;
        let Established { connection, streams, peer_wants, dialled } = established;
        // A connecting side has already said in its first frame that it needs the link. An accepting side sends its
        // first frame now.
        let sent_wanted = if dialled.is_some() { true } else { self.desired.borrow().is_some() };
        let (sender, queues) = LinkSender::new(connection, dialled.is_some());
        let sender = Arc::new(sender);
        let peer_wants = watch::Sender::new(peer_wants);
        let seen = peer_wants.subscribe();
        self.peer.counters.ups.add(0);
        self.peer.sender.store(Some(Arc::clone(&sender)));
        tracing::info!(peer = %self.peer.node, dialled_by_us = dialled.is_some(), "media link up");
        self.sink.up(self.peer.node);
        let driver = Arc::new(Driver::new(sender, Arc::clone(&self.peer), Arc::clone(&self.sink)));
        let mut pumps = pump::start(&driver, queues, streams, sent_wanted, peer_wants);
        for _ in 0..flows::wanted() {
            pumps.spawn(flows::receive(Arc::clone(&driver), Arc::clone(&self.dialler)));
        }
        self.link = Some(Link { driver, dialled, pumps, peer_wants: seen, sent_wanted });
    }

    /// Closes the link if it is open. Nothing more arrives over it once this returns.
    async fn end_link(&mut self, reason: DownReason) {
        let Some(mut link) = self.link.take() else { return };
        self.peer.retire_sender();
        link.driver.sender.close(reason);
        link.pumps.shutdown().await;
        tracing::info!(peer = %self.peer.node, reason = reason.label(), "media link down");
        self.sink.down(self.peer.node, reason);
    }
}

/// Closes a duplicate connection, telling the peer that the other connection is kept.
fn refuse(connection: &Connection) {
    let reason = DownReason::Replaced;
    connection.close(VarInt::from_u32(reason.code()), reason.label().as_bytes());
}

/// Waits for an optional future. Without one, it waits forever.
async fn optional<F: Future>(future: Option<F>) -> F::Output {
    match future {
        Some(future) => future.await,
        None => std::future::pending().await,
    }
}
