//! The media plane of one worker. The [crate's documentation](crate) shows how it fits in.
//!
//! [`Sfu::handle_input`] forwards packets immediately: when it returns, a packet is in the queues of its subscribers.
//! Sending happens in [`Sfu::poll_output`], which reconciles shards and then flushes one session at a time. A driver may
//! therefore pass in a whole batch of datagrams before it drains the outputs, and each subscriber's packets leave together.
//! Only the packets of a large grid, a listener or a paced screen can wait longer, for the next audio packet or a timeout.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use plenary_model::{NodeId, RoomId, SessionId};
use str0m::config::DtlsCert;

use crate::io::{Backlog, CloseReason, Input, Output, Peer, SessionEvent, Settings};
use crate::layer::{Budgets, LayerId};
use crate::limits::CheckLimit;
use crate::random::Random;
use crate::relay::{Frame, WorkerLocation};
use crate::rtcp::wallclock::WallClock;
use crate::session::hold::Hold;
use crate::session::{RtcTemplate, Session, SessionKey, SessionOutput, Sessions};
use crate::shard::effects::{Effects, Handles, count};
use crate::shard::shedding::Level;
use crate::shard::{Shard, ShardContext};
use crate::stats::{ParticipantStats, PathStats, QualityStats, SessionStats, Stats};
use demux::Demux;
use drive::Round;
use timers::{TimerOwner, Timers};
use video_queue::{Arrival, VideoQueue};

mod binding;
mod command;
mod control;
mod demux;
mod drive;
mod timers;
mod video_queue;

/// The maximum number of queued pulls for tracks not yet in this worker's view. When full, the oldest is dropped.
const MAX_PENDING_PULLS: usize = 1_024;

/// Why an input was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SfuError {
    /// The session is not open on this worker.
    #[error("session {0} is not open on this worker")]
    NoSession(SessionId),
    /// The session is open already.
    #[error("session {0} is open already")]
    SessionExists(SessionId),
}

/// Why [`Sfu::poll_timeout`] asks to be called back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum WakeReason {
    /// A session's timers: ICE, DTLS, RTCP, held video and connection timeouts.
    Session,
    /// A shard's timers: NACKs, keyframe retries, the linger time of unused relays, and speaker updates.
    Shard,
}

/// One worker's sessions, shards and relays.
///
/// All state machines in this crate have the same three methods: [`Sfu::handle_input`] takes an input,
/// [`Sfu::poll_output`] is called until it returns `None`, and [`Sfu::poll_timeout`] says when to come back. Time never
/// goes backwards.
#[derive(Debug)]
pub struct Sfu {
    settings: Settings,
    location: WorkerLocation,
    template: RtcTemplate,
    epoch: Instant,
    wallclock: WallClock,
    now: Instant,
    sessions: Sessions,
    demux: Demux,
    check_limit: CheckLimit,
    shards: BTreeMap<RoomId, Shard>,
    /// Shards that have to be reconciled.
    stale: Vec<RoomId>,
    handles: Handles,
    /// The nodes with a link to this one.
    links: BTreeSet<NodeId>,
    round_trips: BTreeMap<NodeId, Duration>,
    pending_pulls: VecDeque<PendingPull>,
    shedding: Level,
    holds_grids: bool,
    video: VideoQueue,
    effects: Effects,
    round: Round,
    timers: Timers,
    random: Random,
    /// A buffer that is reused between calls.
    session_outputs: Vec<SessionOutput>,
}

/// A pull of a track that is not in this worker's view of the room yet.
#[derive(Debug, Clone, Copy)]
struct PendingPull {
    from: Peer,
    room: RoomId,
    layer: LayerId,
    handle: u32,
    continues: bool,
    /// The budgets that the peer reported. They must be kept, because the peer only reports changes.
    budgets: Option<Budgets>,
}

impl Sfu {
    /// Creates a worker without sessions.
    #[must_use]
    pub fn new(now: Instant, settings: Settings, certificate: DtlsCert) -> Self {
        let location = WorkerLocation { node: settings.node, worker: settings.worker };
        Self {
            location,
            template: RtcTemplate::new(certificate, settings.host_candidates.clone()),
            epoch: now,
            wallclock: WallClock::new(now, settings.time),
            now,
            sessions: Sessions::default(),
            demux: Demux::default(),
            check_limit: CheckLimit::new(settings.seed),
            shards: BTreeMap::new(),
            stale: Vec::new(),
            handles: Handles::new(settings.worker),
            links: BTreeSet::new(),
            round_trips: BTreeMap::new(),
            pending_pulls: VecDeque::new(),
            shedding: Level::NONE,
            holds_grids: false,
            video: VideoQueue::default(),
            effects: Effects::default(),
            round: Round::default(),
            timers: Timers::default(),
            random: Random::seeded(settings.seed),
            session_outputs: Vec::new(),
            settings,
        }
    }

    /// Handles an input that occurred at `now`. If `now` is earlier than in a previous call, the later time is used.
    ///
    /// # Errors
    ///
    /// If a command refers to a session that is not open, or opens one that already is. The state is then unchanged.
    pub fn handle_input(&mut self, now: Instant, input: Input<'_>) -> Result<(), SfuError> {
        self.now = self.now.max(now);
        match input {
            Input::Timeout => self.handle_timeout(),
            Input::Datagram { path, contents } => self.handle_datagram(path, contents),
            Input::Command(command) => return self.handle_command(command),
            Input::Relay { from, frame } => self.handle_frame(from, frame),
            Input::ScaleVideo { percent, is_urgent } => self.scale_video(percent, is_urgent),
            Input::HoldGrids(holds) => self.holds_grids = holds,
            Input::RoundTrip(node, round_trip) => drop(self.round_trips.insert(node, round_trip)),
            Input::PeerUp(peer) => {
                if let Peer::Node(node) = peer {
                    self.links.insert(node);
                }
                self.for_each_shard(|shard, context| shard.handle_peer_up(context, peer));
            }
            Input::PeerDown(peer) => {
                if let Peer::Node(node) = peer {
                    self.links.remove(&node);
                    self.round_trips.remove(&node);
                }
                self.pending_pulls.retain(|pull| pull.from != peer);
                self.for_each_shard(|shard, context| shard.handle_peer_down(context, peer));
            }
        }
        Ok(())
    }

    /// Returns the next output. After inputs, call it until it returns `None`.
    pub fn poll_output(&mut self) -> Option<Output> {
        if self.effects.outputs.is_empty() {
            // Rewinds the ring buffer, so that the next outputs use memory that is in the CPU's cache.
            self.effects.outputs.clear();
            self.process_changes();
        }
        self.effects.outputs.pop_front()
    }

    /// Helps a driver to decide whether to pass in more inputs before it takes the outputs.
    #[must_use]
    pub const fn backlog(&self) -> Backlog {
        self.effects.backlog
    }

    /// Says when to call [`Self::handle_input`] with [`Input::Timeout`], and why. Call it after all outputs were taken.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<(Instant, WakeReason)> {
        let timer = self.timers.next().map(|(at, owner)| match owner {
            TimerOwner::Session(_) => (at, WakeReason::Session),
            TimerOwner::Shard(_) => (at, WakeReason::Shard),
        });
        match self.effects.held.next() {
            Some(until) if timer.is_none_or(|(at, _)| until < at) => Some((until, WakeReason::Session)),
            _ => timer,
        }
    }

    /// Gauges and counters.
    #[must_use]
    pub fn stats(&self) -> Stats {
        Stats { sessions: self.sessions.len(), rooms: self.shards.len(), ..self.effects.stats }
    }

    /// The network path statistics of all connected clients.
    pub fn paths(&self) -> impl Iterator<Item = PathStats> + '_ {
        self.sessions.iter().filter(|session| session.is_connected()).map(Session::path_stats)
    }

    /// Statistics of the participants of a room whose sessions are on this worker.
    #[must_use]
    pub fn participant_stats(&self, room: RoomId) -> Vec<ParticipantStats> {
        self.shards.get(&room).map_or_else(Vec::new, |shard| shard.participant_stats(self.now, &self.sessions))
    }

    /// The measurements of all connected sessions that are in a room.
    #[must_use]
    pub fn quality_stats(&self) -> Vec<QualityStats> {
        self.shards.values().flat_map(|shard| shard.quality_stats(&self.sessions)).collect()
    }

    /// Statistics of one session.
    ///
    /// # Errors
    ///
    /// When the session is not open on this worker.
    pub fn session_stats(&self, session: SessionId) -> Result<SessionStats, SfuError> {
        let open = self.sessions.key(session).and_then(|key| self.sessions.get(key));
        open.map(Session::stats).ok_or(SfuError::NoSession(session))
    }

    /// Whether any video is reduced or paused because of [`Input::ScaleVideo`].
    #[must_use]
    pub fn sheds_video(&self) -> bool {
        self.shedding != Level::NONE
    }

    fn scale_video(&mut self, percent: u32, is_urgent: bool) {
        let mut steps = Vec::new();
        self.shards.values().for_each(|shard| shard.list_steps(self.now, &self.sessions, &mut steps));
        let has_effect = |level| steps.iter().any(|(step, saving)| *step < level && *saving > 0.0);
        let level = if percent == 100 {
            self.shedding
        } else {
            self.shedding.scaled(f64::from(percent) / 100.0, steps.clone())
        };
        let level = if is_urgent { level } else { level.min(self.shedding.max(Level::ESSENTIALS)) };
        let level = if has_effect(level) { level } else { Level::NONE };
        if std::mem::replace(&mut self.shedding, level) != level {
            self.for_each_shard(Shard::handle_shedding_change);
        }
    }

    fn handle_timeout(&mut self) {
        while let Some((until, key)) = self.effects.held.pop_due(self.now) {
            if let Some(session) = self.sessions.get_mut(key).filter(|session| session.is_held_until(until)) {
                self.effects.mark_sent(key, session);
                let now = self.now;
                self.run_isolated(key, |session, _| session.release_frames(now));
            }
        }
        while let Some(owner) = self.timers.pop_due(self.now) {
            match owner {
                TimerOwner::Session(key) => {
                    if let Some(session) = self.sessions.get_mut(key) {
                        session.timer = None;
                        self.effects.mark_dirty(key, session);
                    }
                }
                TimerOwner::Shard(room) => {
                    self.with_shard(room, Shard::handle_timeout);
                    self.timers.set(owner, self.shards.get(&room).and_then(Shard::poll_timeout));
                    self.drop_empty_shard(room);
                }
            }
        }
    }

    fn handle_frame(&mut self, from: Peer, frame: Frame) {
        count(&mut self.effects.stats.frames_received, &frame);
        match frame {
            Frame::Pull { room, layer, handle, continues } => {
                self.handle_pull(PendingPull { from, room, layer, handle, continues, budgets: None });
            }
            Frame::Release { room, layer, handle } => {
                self.pending_pulls.retain(|pull| pull.from != from || pull.handle != handle);
                self.with_shard(room, |shard, _| shard.handle_release(layer, from, handle));
            }
            Frame::Keyframe { room, layer } => {
                self.with_shard(room, |shard, context| shard.handle_relay_keyframe(context, from, layer));
            }
            Frame::Media { handle, packet } => match self.handles.find(handle) {
                Some((room, layer)) => {
                    self.handle_arrival(Arrival { room, layer, relay: Some((from, handle)), packet })
                }
                None => self.effects.stats.relay_dropped += 1,
            },
            Frame::Nack { room, layer, handle, sequences } => {
                self.with_shard(room, |shard, context| shard.handle_nack(context, from, layer, handle, &sequences));
            }
            Frame::Message { room, message } => {
                self.with_shard(room, |shard, context| shard.handle_relayed_message(context, from, &message));
            }
            Frame::Budgets { room, track, budgets } => {
                let is_from_there = |pull: &&mut PendingPull| pull.from == from && pull.layer.track == track;
                self.pending_pulls.iter_mut().filter(is_from_there).for_each(|pull| pull.budgets = Some(budgets));
                self.with_shard(room, |shard, _| shard.handle_budgets(from, track, budgets));
            }
            Frame::Via { room, track, nodes } => {
                self.with_shard(room, |shard, context| shard.handle_via(context, from, track, nodes));
            }
            Frame::Shapes { room, track, shapes } => {
                self.with_shard(room, |shard, context| shard.handle_shapes(context, from, track, shapes));
            }
        }
    }

    fn handle_pull(&mut self, pull: PendingPull) {
        let known = self.shards.get(&pull.room).is_some_and(|shard| shard.has_track(pull.layer.track));
        if known {
            let PendingPull { from, room, layer, handle, continues, budgets } = pull;
            self.with_shard(room, |shard, context| {
                shard.handle_pull(context, from, layer, handle, continues);
                if let Some(budgets) = budgets {
                    shard.handle_budgets(from, layer.track, budgets);
                }
            });
            return;
        }
        self.pending_pulls.retain(|other| (other.from, other.handle) != (pull.from, pull.handle));
        if self.pending_pulls.len() == MAX_PENDING_PULLS {
            self.pending_pulls.pop_front();
        }
        self.pending_pulls.push_back(pull);
    }

    /// Retries the pulls that waited for a room's view.
    fn retry_pending_pulls(&mut self, room: RoomId) {
        let (of_room, others): (VecDeque<_>, VecDeque<_>) =
            self.pending_pulls.drain(..).partition(|pull| pull.room == room);
        self.pending_pulls = others;
        for pull in of_room {
            self.handle_pull(pull);
        }
    }

    /// Runs `run` on a room's shard, if it exists. Updates the shard's timer, and queues the shard if it has to be
    /// reconciled.
    fn with_shard(&mut self, room: RoomId, run: impl FnOnce(&mut Shard, &mut ShardContext<'_>)) {
        let Some(shard) = self.shards.get_mut(&room) else { return };
        let mut context = ShardContext {
            now: self.now,
            location: self.location,
            workers: self.settings.workers,
            loudest: usize::from(self.settings.loudest),
            max_video_height: self.settings.max_video_height,
            linger: self.settings.linger,
            shedding: self.shedding,
            holds: match (self.shedding, self.holds_grids) {
                (Level::NONE, true) => &[Hold::Listener, Hold::Grid],
                (Level::NONE, false) => &[Hold::Listener],
                // Held video would be in the way of audio.
                _ => &[],
            },
            links: &self.links,
            round_trips: &self.round_trips,
            sessions: &mut self.sessions,
            effects: &mut self.effects,
            handles: &mut self.handles,
        };
        let due = shard.poll_timeout();
        run(shard, &mut context);
        if shard.is_stale() && !self.stale.contains(&room) {
            self.stale.push(room);
        }
        if shard.poll_timeout() != due {
            self.timers.set(TimerOwner::Shard(room), shard.poll_timeout());
        }
    }

    fn for_each_shard(&mut self, run: impl Fn(&mut Shard, &mut ShardContext<'_>)) {
        let rooms: Vec<RoomId> = self.shards.keys().copied().collect();
        for room in rooms {
            self.with_shard(room, &run);
        }
    }

    /// Removes a session and notifies its owner of the reason.
    fn drop_session(&mut self, key: SessionKey, reason: CloseReason) {
        if let Some(id) = self.remove_session(key) {
            tracing::info!(session = %id, ?reason, "session closed");
            self.effects.notify(id, SessionEvent::Closed(reason));
        }
    }
}
