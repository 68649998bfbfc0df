//! One media worker: a thread that passes inputs to its `Sfu` and carries out the outputs. It decides nothing itself.
//! One iteration of its loop is called a turn.

mod input;
mod overload;

use std::collections::{HashMap, HashSet, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicU32, AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};

use plenary_api::ports::media::{MediaEvent, NOBODY};
use plenary_directory::model::SessionId;
use plenary_media::Sfu;
use plenary_media::io::{Command, Input, Output, Path, Peer, SessionEvent, Train, Transport};
use plenary_media::relay::{Frame, Reliability, wire};
use rustix::time::{ClockId, clock_gettime};
use tokio::sync::mpsc;

use self::overload::Intake;
use super::counters::Counters;
use super::fence::Fence;
use super::governor::{Governor, Turn};
use super::mailbox::{Inbox, Mailbox, Message};
use super::reachability::Reachability;
use super::relay_outbox::RelayOutbox;
use super::socket::{BoundSocket, ReceiveBuffers};
use super::tap_outbox::TapOutbox;
use super::tcp::TcpConnection;
use crate::workers::conversion;

/// The time budget per turn for offers and DTLS handshakes. Each takes one to two milliseconds, and a thousand
/// simultaneous joins must not delay the media of a running meeting.
const DEFERRED_BUDGET: Duration = Duration::from_millis(3);

/// The maximum number of queued handshake datagrams. Clients resend dropped datagrams (RFC 6347 §4.2.4).
const MAX_DEFERRED_HANDSHAKES: usize = 4_096;

/// The first byte of the DTLS records of a handshake (RFC 5246 §6.2.1).
const HANDSHAKE_RECORDS: std::ops::RangeInclusive<u8> = 20..=22;

/// The longest that a worker sleeps, which is also how often the gauges are updated.
const MAX_WAIT: Duration = Duration::from_secs(1);

/// The number of single datagrams that are sent with one call. More would save little, and delay the first.
const SEND_BATCH: usize = 32;

/// The load of a worker, for placing sessions and for health reports.
#[derive(Debug, Default)]
pub struct WorkerGauges {
    pub sessions: AtomicU32,
    /// The number of rooms with a shard on this worker.
    pub rooms: AtomicU32,
    /// Share of one core used over the last second, 0 to 100.
    pub load_percent: AtomicU8,
    /// Like `load_percent`, but without offers and handshakes. They yield to media, so they can't overload a worker.
    /// It is 100 while the worker holds back video.
    pub media_percent: AtomicU8,
    /// The CPU time per second, without offers and handshakes. Unlike `media_percent`, it excludes waits for a CPU.
    pub(crate) media_cpu_micros: AtomicU32,
    /// The total duration of all turns in microseconds.
    pub busy_micros: AtomicU64,
    /// What the worker sends to clients.
    pub(crate) sent_bytes_per_second: AtomicU64,
    /// How often the gauges were updated. It stands still while the worker hangs.
    pub(crate) updates: AtomicU64,
    /// The percentages of its CPU quota and bandwidth that the node uses. It sets them for the worker.
    pub(crate) shared_use: [AtomicU32; 2],
}

/// Everything that a worker owns or uses.
pub(super) struct Parts {
    pub(super) sfu: Sfu,
    pub(super) sockets: Arc<[BoundSocket]>,
    pub(super) inbox: Inbox,
    /// All workers of this node, this one included, by index.
    pub(super) siblings: Vec<Mailbox>,
    pub(super) index: u16,
    pub(super) relay: RelayOutbox,
    /// The relayed packets that all workers have received, as each last reported them.
    pub(super) all_relayed: Arc<AtomicU64>,
    pub(super) reachability: Arc<Reachability>,
    pub(super) gauges: Arc<WorkerGauges>,
    pub(super) fence: Arc<Fence>,
    /// `None` without load limits.
    pub(super) governor: Option<Governor>,
}

pub(super) struct Worker {
    parts: Parts,
    /// The time of the inputs. The clock is read once for each batch of them.
    now: Instant,
    sessions: HashMap<SessionId, mpsc::Sender<MediaEvent>>,
    /// The sessions of previews. They have no TURN credentials yet, so their failures say nothing about this node.
    previews: HashSet<SessionId>,
    taps: TapOutbox,
    /// Datagrams that wait to share a system call, one list per socket.
    outgoing: Vec<Vec<(SocketAddr, Train)>>,
    /// Which sockets had datagrams waiting when the turn began.
    readable: Vec<bool>,
    /// Feedback is not read again before this time.
    feedback_at: Instant,
    buffers: ReceiveBuffers,
    /// The clients' TCP and TURN connections that belong to this worker.
    tcp_connections: HashMap<Path, TcpConnection>,
    /// Deferred tasks, oldest first.
    deferred: VecDeque<DeferredTask>,
    /// How many of the deferred tasks are handshakes.
    handshakes: usize,
    /// Sessions to close because their owner did not read its events in time.
    lagging: Vec<SessionId>,
    stopping: bool,
    holds_grids: bool,
    busy: Duration,
    /// How long this turn has waited for the rest of a frame.
    paused: Duration,
    /// The part of `busy` that was spent on deferred tasks.
    busy_with_deferred: Duration,
    /// The thread's CPU time at `gauged_at`, plus that of the deferred tasks since.
    counted_cpu: Duration,
    gauged_at: Instant,
    gauged_bytes: u64,
    /// The age of the oldest video that waits for another turn.
    video_delay: Option<Duration>,
    /// When the thread's runnable time was last read, and its value.
    runnable: Option<(Instant, Duration)>,
    /// When the drops were last read, and the totals then.
    intake: (Instant, Intake),
    counters: Counters,
}

/// Slow work that is rationed per turn, so that it does not delay media.
enum DeferredTask {
    /// [`Command::Offer`]. Each session has only a few pending offers.
    Offer(Command),
    /// A handshake datagram, with the TCP connection it arrived on, if any.
    Handshake { path: Path, contents: Vec<u8>, connection: Option<TcpConnection> },
}

/// Reads the monotonic clock. Workers use no other function for this.
#[expect(clippy::disallowed_methods, reason = "the one place where media workers read the clock")]
pub(super) fn clock() -> Instant {
    Instant::now()
}

/// Reads the wall clock, which provides the start time for RTCP sender reports.
#[expect(clippy::disallowed_methods, reason = "read once, when a worker is created")]
pub(super) fn wall_clock() -> SystemTime {
    SystemTime::now()
}

fn thread_cpu_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap_or_default()
}

/// A turn longer than this counts as a stall, since it causes an audible or visible delay.
const STALL: Duration = Duration::from_millis(50);

impl Worker {
    pub(super) fn new(parts: Parts) -> Self {
        let outgoing = parts.sockets.iter().map(|_| Vec::new()).collect();
        let counters = Counters::new(parts.index);
        Self {
            parts,
            now: clock(),
            sessions: HashMap::new(),
            previews: HashSet::new(),
            taps: TapOutbox::default(),
            outgoing,
            readable: Vec::new(),
            feedback_at: clock(),
            buffers: ReceiveBuffers::new(),
            tcp_connections: HashMap::new(),
            deferred: VecDeque::new(),
            handshakes: 0,
            lagging: Vec::new(),
            stopping: false,
            holds_grids: false,
            busy: Duration::ZERO,
            paused: Duration::ZERO,
            busy_with_deferred: Duration::ZERO,
            counted_cpu: Duration::ZERO,
            gauged_at: clock(),
            gauged_bytes: 0,
            video_delay: None,
            runnable: None,
            intake: (clock(), Intake::default()),
            counters,
        }
    }

    /// Runs until a message stops it.
    pub(super) fn run(mut self) {
        for index in 0..self.parts.siblings.len() {
            let index = u16::try_from(index).expect("a node has at most 128 workers");
            if index != self.parts.index {
                self.handle_input(Input::PeerUp(Peer::Worker(index)));
            }
        }
        while !self.stopping {
            let has_messages = self.wait();
            let woken = self.now;
            let mut is_behind = has_messages && self.messages();
            if !self.parts.fence.is_closed() {
                is_behind |= self.sockets();
            }
            self.release_video();
            self.timer();
            self.drain();
            let deferred = self.run_deferred();
            self.close_lagging();
            self.flush();
            let now = clock();
            let turn = now.duration_since(woken);
            // Detects a suspension during the turn, as opposed to during the wait.
            self.parts.fence.check(woken, now);
            let busy = turn.saturating_sub(std::mem::take(&mut self.paused));
            self.busy += busy;
            self.busy_with_deferred += deferred;
            self.govern(Turn {
                end: now,
                busy: busy.saturating_sub(deferred),
                is_behind,
                video_delay: self.video_delay,
            });
            self.check_drops(now);
            if turn > STALL {
                self.counters.stalls.increment(1);
            }
            self.update_gauges(now);
        }
    }

    /// Handles deferred tasks, oldest first, within the time budget. Returns how long that took.
    fn run_deferred(&mut self) -> Duration {
        if self.deferred.is_empty() {
            return Duration::ZERO;
        }
        self.flush();
        let (started, cpu_before) = (clock(), thread_cpu_time());
        while let Some(task) = self.deferred.pop_front() {
            self.now = clock();
            match task {
                DeferredTask::Offer(command) => self.handle_input(Input::Command(command)),
                DeferredTask::Handshake { path, contents, connection } => {
                    self.handshakes -= 1;
                    match connection {
                        Some(connection) => self.handle_tcp_datagram(connection, &contents),
                        None => self.handle_input(Input::Datagram { path, contents: &contents }),
                    }
                }
            }
            if clock().duration_since(started) >= DEFERRED_BUDGET {
                break;
            }
        }
        self.drain();
        self.counted_cpu += thread_cpu_time() - cpu_before;
        clock().duration_since(started)
    }

    /// Defers a datagram that is part of a handshake. Returns false for any other datagram.
    fn defer_handshake(&mut self, path: Path, contents: &[u8], connection: Option<&TcpConnection>) -> bool {
        if !contents.first().is_some_and(|first| HANDSHAKE_RECORDS.contains(first)) {
            return false;
        }
        if self.handshakes < MAX_DEFERRED_HANDSHAKES {
            self.handshakes += 1;
            self.deferred.push_back(DeferredTask::Handshake {
                path,
                contents: contents.to_vec(),
                connection: connection.cloned(),
            });
        } else {
            self.counters.handshake_drops.increment(1);
        }
        true
    }

    fn message(&mut self, message: Message) {
        match message {
            Message::Open { command, events } => {
                if let Command::OpenSession { session, .. } | Command::PrepareSession { session, .. } = &command {
                    self.sessions.insert(*session, events);
                }
                if let Command::PrepareSession { session, participant: NOBODY, .. } = &command {
                    self.previews.insert(*session);
                }
                self.handle_input(Input::Command(command));
            }
            Message::Tap { command, packets } => {
                if let (Command::Tap { tap, room, .. }, Some(packets)) = (&command, packets) {
                    self.taps.insert(*tap, *room, packets);
                }
                self.handle_input(Input::Command(command));
            }
            // Deferring the offer is safe: the session's later commands do not depend on the SDP answer.
            Message::Command(offer @ Command::Offer { .. }) => self.deferred.push_back(DeferredTask::Offer(offer)),
            Message::Command(command) => {
                if let Command::CloseSession { session } = &command {
                    self.sessions.remove(session);
                    self.previews.remove(session);
                }
                if let Command::StartSession { prepared, session, .. } = &command {
                    self.rename(*prepared, *session);
                }
                self.handle_input(Input::Command(command));
            }
            // The requester may have given up.
            Message::Stats { room, reply } => drop(reply.send(self.parts.sfu.participant_stats(room))),
            Message::Quality { reply } => drop(reply.send(self.parts.sfu.quality_stats())),
            Message::PeerUp(peer) => self.handle_input(Input::PeerUp(peer)),
            Message::PeerDown(peer) => self.handle_input(Input::PeerDown(peer)),
            Message::RoundTrip(node, round_trip) => self.handle_input(Input::RoundTrip(node, round_trip)),
            Message::Frame { from, frame } => self.handle_input(Input::Relay { from, frame }),
            Message::Encoded { from, bytes } => match wire::decode(&bytes, self.now) {
                Ok(frame) => self.handle_input(Input::Relay { from: Peer::Node(from), frame }),
                Err(error) => {
                    self.counters.malformed_frames.increment(1);
                    tracing::debug!(%from, %error, "malformed relay frame dropped");
                }
            },
            Message::TcpDatagram { connection, contents } => {
                if !self.defer_handshake(connection.path(), &contents, Some(&connection)) {
                    self.handle_tcp_datagram(connection, &contents);
                }
            }
            Message::TcpClosed(connection) => {
                if self.tcp_connections.get(&connection.path()).is_some_and(|known| known.is_same(&connection)) {
                    self.tcp_connections.remove(&connection.path());
                }
            }
            Message::Stop => self.stopping = true,
            #[cfg(test)]
            Message::Panic => panic!("planted"),
        }
    }

    /// Changes the id of a session.
    fn rename(&mut self, session: SessionId, id: SessionId) {
        // Drain first, since the events that the `Sfu` has already queued still carry the old id.
        self.drain();
        self.previews.remove(&session);
        if let Some(events) = self.sessions.remove(&session) {
            self.sessions.insert(id, events);
        }
        for task in &mut self.deferred {
            if let DeferredTask::Offer(Command::Offer { session: of, .. }) = task
                && *of == session
            {
                *of = id;
            }
        }
    }

    /// Handles a datagram from a TCP connection. The connection is kept only if this worker responded to it.
    fn handle_tcp_datagram(&mut self, connection: TcpConnection, contents: &[u8]) {
        let path = connection.path();
        self.tcp_connections.insert(path, connection.clone());
        self.handle_input(Input::Datagram { path, contents });
        // Media stays in the backlog until the turn ends, so that it counts towards the ration of video.
        if connection.is_owned_by(self.parts.index) {
            return;
        }
        self.drain();
        if !connection.is_owned_by(self.parts.index) {
            self.tcp_connections.remove(&path);
        }
    }

    fn timer(&mut self) {
        if self.parts.sfu.poll_timeout().is_some_and(|(at, _)| at <= self.now) {
            self.handle_input(Input::Timeout);
        }
    }

    /// Passes one input to the `Sfu`.
    fn handle_input(&mut self, input: Input<'_>) {
        if matches!(&input, Input::Datagram { contents, .. } if self.parts.reachability.take_probe(contents)) {
            return;
        }
        if let Err(error) = self.parts.sfu.handle_input(self.now, input) {
            tracing::debug!(%error, "the media state machine refused an input");
        }
    }

    /// Carries out all outputs that the `Sfu` has queued.
    fn drain(&mut self) {
        let mut has_audience = self.parts.sfu.backlog().packets > SEND_BATCH;
        while let Some(output) = self.parts.sfu.poll_output() {
            // Other nodes must not wait until all local subscribers have been served.
            if matches!(output, Output::Transmit { .. }) && std::mem::take(&mut has_audience) {
                self.parts.relay.flush();
            }
            self.carry_out(output);
        }
    }

    fn carry_out(&mut self, output: Output) {
        match output {
            Output::Transmit { path, train } => self.send_to_client(path, train),
            Output::Session { session, event } => self.send_event(session, event),
            Output::Relay { to: Peer::Worker(worker), frame } => self.send_to_worker(worker, frame),
            Output::Relay { to: Peer::Node(node), frame } => self.parts.relay.send(node, &frame),
            Output::Tap { tap, packet } => self.taps.push(tap, *packet),
        }
    }

    fn send_to_client(&mut self, path: Path, train: Train) {
        let dropped = match path.transport() {
            Transport::Udp => {
                let address = path.host_candidate.address();
                match self.parts.sockets.iter().position(|socket| socket.advertised() == address) {
                    Some(socket) => {
                        // A longer train needs a call of its own, best while it is still in the CPU's cache.
                        let is_due = !train.is_single() || self.outgoing[socket].len() + 1 == SEND_BATCH;
                        self.outgoing[socket].push((path.client, train));
                        if is_due {
                            self.send(socket);
                        }
                        0
                    }
                    // Can't happen: an `Sfu` sends only from its own addresses.
                    None => 1,
                }
            }
            Transport::Tcp | Transport::Turn => {
                self.tcp_connections.get(&path).map_or(1, |connection| connection.send(self.parts.index, train))
            }
        };
        if dropped > 0 {
            self.counters.send_drops.increment(dropped);
        }
    }

    fn send_event(&mut self, session: SessionId, event: SessionEvent) {
        let over = matches!(event, SessionEvent::Closed(_));
        let ends_preview = over && self.previews.remove(&session);
        let Some(events) = self.sessions.get(&session) else { return };
        let mut event = conversion::to_media_event(event);
        if !ends_preview {
            self.parts.reachability.observe(&mut event, clock());
        }
        if events.try_send(event).is_err() {
            self.lagging.push(session);
        }
        if over {
            self.sessions.remove(&session);
        }
    }

    fn send_to_worker(&mut self, worker: u16, frame: Frame) {
        let Some(mailbox) = self.parts.siblings.get(usize::from(worker)) else { return };
        let reliability = frame.reliability();
        let message = Message::Frame { from: Peer::Worker(self.parts.index), frame };
        let queued = match reliability {
            Reliability::Datagram => mailbox.media(message),
            Reliability::Reliable => mailbox.control(message),
        };
        if queued.is_err() {
            self.counters.ring_drops.increment(1);
        }
    }

    fn close_lagging(&mut self) {
        while let Some(session) = self.lagging.pop() {
            if self.sessions.remove(&session).is_some() {
                tracing::warn!(%session, "closing a session whose client does not read its events in time");
                self.handle_input(Input::Command(Command::CloseSession { session }));
            }
        }
        self.drain();
    }

    fn flush(&mut self) {
        for command in self.taps.flush(&self.counters.tap_drops) {
            self.handle_input(Input::Command(command));
            self.drain();
        }
        self.parts.relay.flush();
        (0..self.outgoing.len()).for_each(|socket| self.send(socket));
    }

    fn send(&mut self, socket: usize) {
        let refused = self.parts.sockets[socket].send(&mut self.outgoing[socket]);
        if refused > 0 {
            self.counters.send_drops.increment(refused);
        }
    }

    fn update_gauges(&mut self, now: Instant) {
        let elapsed = now.duration_since(self.gauged_at);
        if elapsed < MAX_WAIT {
            return;
        }
        let percent = |busy: Duration| {
            u8::try_from(busy.as_micros() * 100 / elapsed.as_micros().max(1)).map_or(100, |percent| percent.min(100))
        };
        let (all, media) = (percent(self.busy), percent(self.busy.saturating_sub(self.busy_with_deferred)));
        self.choose_holding(media);
        let stats = self.parts.sfu.stats();
        let gauges = &self.parts.gauges;
        gauges.load_percent.store(all, Ordering::Relaxed);
        let cpu = thread_cpu_time();
        let micros = cpu.saturating_sub(std::mem::replace(&mut self.counted_cpu, cpu)).as_nanos() / elapsed.as_millis();
        gauges.media_cpu_micros.store(u32::try_from(micros).unwrap_or(0), Ordering::Relaxed);
        let sheds = self.parts.sfu.sheds_video();
        gauges.media_percent.store(if sheds { 100 } else { media }, Ordering::Relaxed);
        self.counters.shedding.set(u8::from(sheds));
        let sent = u128::from(stats.bytes_sent - std::mem::replace(&mut self.gauged_bytes, stats.bytes_sent));
        gauges
            .sent_bytes_per_second
            .store(u64::try_from(sent * 1000 / elapsed.as_millis()).unwrap_or(0), Ordering::Relaxed);
        gauges.updates.fetch_add(1, Ordering::Relaxed);
        gauges.busy_micros.fetch_add(u64::try_from(self.busy.as_micros()).unwrap_or(0), Ordering::Relaxed);
        gauges.sessions.store(u32::try_from(stats.sessions).unwrap_or(u32::MAX), Ordering::Relaxed);
        gauges.rooms.store(u32::try_from(stats.rooms).unwrap_or(u32::MAX), Ordering::Relaxed);
        self.counters.publish(&stats);
        self.counters.observe(self.parts.sfu.paths());
        self.parts.reachability.observe_transports(self.parts.sfu.paths().filter_map(|path| path.transport), now);
        (self.busy, self.busy_with_deferred) = (Duration::ZERO, Duration::ZERO);
        self.gauged_at = now;
    }
}

#[cfg(test)]
mod tests;
