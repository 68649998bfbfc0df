//! Implements the API's [`Media`] trait on top of the media workers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_api::balance::{Load, LoadLimits};
use plenary_api::ports::media::{
    Codecs, Media, MediaCommand, MediaError, MeetingStats, SessionHandle, SessionRequest, WorkerStatus,
};
use plenary_codec::packet::Codec;
use plenary_directory::model::{MeetingId, NodeId, ParticipantId, RoomId, SessionId};
use plenary_directory::state::{PendingResume, State};
use plenary_media::io::Command;
use plenary_media::stats::QualityStats;
use tokio::sync::{Notify, mpsc, oneshot};
use uuid::Uuid;

use super::conversion::to_command;
use super::driver::{Mailbox, Message, WorkerGauges, Workers};
use super::load_meter::LoadMeter;
pub(crate) use super::load_meter::Usage;
use super::placement::{Assignment, Limits, Placement};
use super::stats::{self, OtherNodes, StatsQuery};
use crate::config;

/// The capacity of a session's event queue. It holds the largest burst of data packets that a LiveKit client may send,
/// and takes memory only as it fills. Overflow closes the session.
const EVENTS_CAPACITY: usize = 8_192;

/// The media workers of this node, as `api` uses them.
#[derive(Debug)]
pub struct MediaAdapter {
    node: NodeId,
    epoch: AtomicU64,
    mailboxes: Vec<Mailbox>,
    gauges: Vec<Arc<WorkerGauges>>,
    limits: Limits,
    /// Without load limits, sessions are placed by their number alone.
    has_limits: bool,
    placement: Mutex<Placement>,
    meter: Mutex<LoadMeter>,
    /// Notified when a worker gets its first session of a room or loses its last one.
    meetings_changed: Notify,
    others: OtherNodes,
}

impl MediaAdapter {
    /// How to reach the other nodes.
    pub(crate) const fn others(&self) -> &OtherNodes {
        &self.others
    }

    #[must_use]
    pub(crate) fn new(others: OtherNodes, workers: &Workers, config: &config::Media) -> Self {
        let placement = Placement::new(workers.count().into());
        Self {
            node: others.node,
            epoch: AtomicU64::new(0),
            mailboxes: workers.mailboxes().to_vec(),
            gauges: workers.gauges().to_vec(),
            limits: Limits { per_shard: config.sessions_per_shard, per_worker: config.sessions_per_worker },
            has_limits: config.hard_limit > 0,
            placement: Mutex::new(placement),
            meter: Mutex::new(LoadMeter::new(LoadLimits::percent(config.soft_limit, config.hard_limit).hard)),
            meetings_changed: Notify::new(),
            others,
        }
    }

    /// Measures how busy this node is. Call this every second.
    pub(crate) fn measure(&self, usage: Usage) {
        let loads = self.media_loads();
        self.meter.lock().record(&loads, usage, self.open_sessions());
        let mut placement = self.placement.lock();
        for (worker, (gauges, load)) in self.gauges.iter().zip(loads).enumerate().filter(|_| self.has_limits) {
            let sessions = placement.active_sessions(worker);
            placement.costs.record(worker, load, sessions);
            gauges.shared_use[0].store(usage.cpu.into(), Ordering::Relaxed);
            gauges.shared_use[1].store(usage.bandwidth, Ordering::Relaxed);
        }
    }

    /// For each worker that should have fewer sessions: all of them, and how many should leave.
    pub(crate) fn surplus(&self) -> Vec<(BTreeSet<SessionId>, usize)> {
        self.placement.lock().surplus()
    }

    pub(crate) fn gauges(&self) -> &[Arc<WorkerGauges>] {
        &self.gauges
    }

    /// Each worker's utilisation by media over the last second, in percent.
    pub(crate) fn media_loads(&self) -> Vec<u8> {
        self.gauges.iter().map(|gauges| gauges.media_percent.load(Ordering::Relaxed)).collect()
    }

    /// The quality measurements of a worker's sessions, with their meetings. `None` if the worker's queue is full.
    pub(crate) async fn quality_stats(&self, worker: u16) -> Option<Vec<(MeetingId, QualityStats)>> {
        let (reply, response) = oneshot::channel();
        self.mailboxes.get(usize::from(worker))?.control(Message::Quality { reply }).ok()?;
        let sessions = response.await.ok()?;
        let placement = self.placement.lock();
        Some(
            sessions.into_iter().filter_map(|one| Some((placement.sessions.get(&one.session)?.meeting, one))).collect(),
        )
    }

    /// The number of active sessions, including those that a worker is about to open. Standby sessions don't count.
    pub(crate) fn open_sessions(&self) -> u32 {
        let placement = self.placement.lock();
        (0..placement.workers.len()).map(|worker| placement.active_sessions(worker)).sum()
    }

    /// The workers with sessions of a room. This includes the audience, which is not in the directory.
    pub(crate) fn workers_of(&self, room: RoomId) -> BTreeSet<u16> {
        let placement = self.placement.lock();
        let workers = (0..).take(placement.workers.len());
        workers.filter(|worker| placement.shards.contains_key(&(room, *worker))).collect()
    }

    /// The state with a meeting's sessions that have resumed on this node, if `state` lacks any of them.
    pub(crate) fn preview(&self, state: &State, meeting: MeetingId) -> Option<State> {
        let all = (meeting, SessionId::from_uuid(Uuid::nil()))..=(meeting, SessionId::from_uuid(Uuid::max()));
        let mut placement = self.placement.lock();
        let resuming = placement.resuming.range(all).map(|(_, one)| one.clone());
        let (committed, pending): (Vec<_>, Vec<_>) = resuming.partition(|one| one.is_in(state));
        for one in committed {
            placement.resuming.remove(&(meeting, one.session));
        }
        drop(placement);
        (!pending.is_empty()).then(|| state.with_resumed(pending))
    }

    /// Whether a worker has a session of this meeting.
    pub(crate) fn has_sessions(&self, meeting: MeetingId) -> bool {
        self.placement.lock().has_meeting(meeting)
    }

    /// Moves each session of a meeting to the room that `room_of` returns for its participant. Returns false if a
    /// worker's queue was full.
    pub(crate) fn assign_rooms(&self, meeting: MeetingId, room_of: impl Fn(ParticipantId) -> Option<RoomId>) -> bool {
        let (mut all_delivered, mut has_changed) = (true, false);
        let mut placement = self.placement.lock();
        for (session, Assignment { participant, room, worker, .. }) in placement.sessions_of(meeting) {
            let Some(wanted) = room_of(participant).filter(|wanted| *wanted != room) else { continue };
            let command = Message::Command(Command::EnterRoom { session, room: wanted });
            if self.mailboxes[usize::from(worker)].control(command).is_ok() {
                placement.change_room(session, wanted);
                has_changed = true;
            } else {
                all_delivered = false;
            }
        }
        drop(placement);
        if has_changed {
            self.meetings_changed.notify_one();
        }
        all_delivered
    }

    /// Waits until a worker gets its first session of a room or loses its last one. Returns the meetings concerned.
    pub(crate) async fn changed_meetings(&self) -> BTreeSet<MeetingId> {
        self.meetings_changed.notified().await;
        std::mem::take(&mut self.placement.lock().changed_meetings)
    }

    /// The statistics of this node's own workers.
    pub(crate) async fn local_stats(&self, query: StatsQuery) -> MeetingStats {
        let workers = if query.room.is_none() { self.workers() } else { Vec::new() };
        let rooms = query.room.map(|room| self.others.rooms_of_meeting(room)).unwrap_or_default();
        MeetingStats { workers, sessions: stats::sessions(&self.mailboxes, &rooms, query.over).await }
    }

    /// Sets the epoch that the registration returned.
    pub fn set_epoch(&self, epoch: u64) {
        self.epoch.store(epoch, Ordering::Release);
    }
}

impl Media for MediaAdapter {
    fn open(&self, request: SessionRequest) -> Result<SessionHandle, MediaError> {
        let SessionRequest { session, participant, meeting, room, audience, is_prepared } = request;
        let limits = self.limits.for_session(&request);
        let (events, receiver) = mpsc::channel(EVENTS_CAPACITY);
        let command = if is_prepared {
            Command::PrepareSession { session, participant, room, view_only: audience }
        } else {
            Command::OpenSession { session, participant, room, view_only: audience }
        };
        // Hold the lock until the command is queued, so that no other command for this session can overtake it.
        let mut placement = self.placement.lock();
        let worker =
            placement.place(session, participant, meeting, room, limits, is_prepared).ok_or(MediaError::Full)?;
        let surplus = placement.take_surplus(worker, self.limits.per_worker);
        let mailbox = &self.mailboxes[usize::from(worker)];
        // Close the evicted standby session. Its client then opens a standby connection elsewhere.
        let closed = surplus.map(|session| mailbox.control(Message::Command(Command::CloseSession { session })));
        let is_open =
            closed.is_none_or(|closed| closed.is_ok()) && mailbox.control(Message::Open { command, events }).is_ok();
        if !is_open {
            placement.remove(session);
        }
        drop(placement);
        self.meetings_changed.notify_one();
        if is_open { Ok(SessionHandle { worker, events: receiver }) } else { Err(MediaError::Full) }
    }

    fn command(&self, session: SessionId, command: MediaCommand) -> Result<(), MediaError> {
        let closing = matches!(command, MediaCommand::Close);
        let started = if let MediaCommand::Start(request) = &command { Some(*request) } else { None };
        let message = Message::Command(to_command(session, command));
        let mut placement = self.placement.lock();
        let worker = placement.sessions.get(&session).ok_or(MediaError::Gone)?.worker;
        let mailbox = &self.mailboxes[usize::from(worker)];
        if let Some(SessionRequest { session: id, participant, room, .. }) = started {
            // Hold the lock until both placement and worker have the new id. If the worker's queue is full, the
            // session keeps its old id, and its owner closes it under that id.
            mailbox.control(message).map_err(|_| MediaError::Full)?;
            placement.start(session, id, participant, room);
            self.meetings_changed.notify_one();
            return Ok(());
        }
        if closing {
            placement.remove(session);
            self.meetings_changed.notify_one();
        }
        drop(placement);
        mailbox.control(message).map_err(|_| MediaError::Full)
    }

    fn reserve(&self, session: SessionId) -> Result<(), MediaError> {
        if self.placement.lock().reserve(session) { Ok(()) } else { Err(MediaError::Gone) }
    }

    fn expect_resume(&self, pending: PendingResume) {
        let mut placement = self.placement.lock();
        if placement.sessions.contains_key(&pending.session) {
            placement.changed_meetings.insert(pending.meeting);
            placement.resuming.insert((pending.meeting, pending.session), pending);
            self.meetings_changed.notify_one();
        }
    }

    fn codecs(&self) -> Codecs {
        let (audio, video): (Vec<Codec>, Vec<Codec>) = Codec::ALL.into_iter().partition(|codec| codec.is_audio());
        let names = |codecs: Vec<Codec>| codecs.into_iter().map(|codec| codec.name().to_owned()).collect();
        Codecs { audio: names(audio), video: names(video) }
    }

    fn workers(&self) -> Vec<WorkerStatus> {
        let status = |gauges: &Arc<WorkerGauges>| WorkerStatus {
            sessions: gauges.sessions.load(Ordering::Relaxed),
            rooms: gauges.rooms.load(Ordering::Relaxed),
            load_percent: gauges.load_percent.load(Ordering::Relaxed),
        };
        self.gauges.iter().map(status).collect()
    }

    fn load(&self, joining: u32) -> Load {
        let workers = u32::try_from(self.mailboxes.len()).unwrap_or(u32::MAX);
        let capacity = self.limits.per_worker.saturating_mul(workers);
        self.meter.lock().load(self.open_sessions(), joining, capacity)
    }

    fn stats(&self, room: Option<RoomId>, over: Duration) -> BoxFuture<'_, MeetingStats> {
        Box::pin(async move {
            let query = StatsQuery { room, over };
            let (here, others) = tokio::join!(self.local_stats(query), self.others.ask(query));
            MeetingStats {
                workers: [here.workers, others.workers].concat(),
                sessions: [here.sessions, others.sessions].concat(),
            }
        })
    }

    fn node(&self) -> (NodeId, u64) {
        (self.node, self.epoch.load(Ordering::Acquire))
    }
}
