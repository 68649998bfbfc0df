//! Assigns each session of this node to a media worker.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use plenary_api::ports::media::{NOBODY, SessionRequest};
use plenary_directory::model::{MeetingId, ParticipantId, RoomId, SessionId};
use plenary_directory::state::PendingResume;

use super::costs::Costs;

#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    pub(super) per_shard: u32,
    pub(super) per_worker: u32,
}

/// Each worker reserves 1 session in this many for participants, keeping out the audience and standby sessions.
const AUDIENCE_RESERVE: u32 = 10;

impl Limits {
    /// The limits that apply to a new session.
    pub(super) fn for_session(self, request: &SessionRequest) -> Self {
        if request.participant == NOBODY {
            self.for_previews()
        } else if request.audience || request.is_prepared {
            self.for_audience()
        } else {
            self
        }
    }

    /// The limits for audience and standby sessions.
    pub(super) const fn for_audience(self) -> Self {
        Self { per_worker: self.per_worker - self.per_worker / AUDIENCE_RESERVE, ..self }
    }

    /// The limits for sessions of previews. They need no token, so they must leave room for standby sessions.
    pub(super) const fn for_previews(self) -> Self {
        Self { per_worker: self.per_worker / 2, ..self }
    }
}

/// Which worker serves each session. This changes only when sessions open or close, never on the media path.
#[derive(Debug, Default)]
pub(super) struct Placement {
    pub(super) sessions: HashMap<SessionId, Assignment>,
    /// The sessions of each meeting.
    meetings: BTreeMap<MeetingId, BTreeSet<SessionId>>,
    /// Number of sessions by room and worker.
    pub(super) shards: HashMap<(RoomId, u16), u32>,
    /// Number of sessions by worker.
    pub(super) workers: Vec<u32>,
    pub(super) costs: Costs,
    /// The standby sessions of each worker. They cost almost nothing, and may never be used.
    prepared: Vec<BTreeSet<SessionId>>,
    /// The meetings in which a room gained its first session on a worker, or lost its last, since the previous call of
    /// `MediaAdapter::changed_meetings`.
    pub(super) changed_meetings: BTreeSet<MeetingId>,
    /// The resumed sessions that were not seen in the directory yet.
    pub(super) resuming: BTreeMap<(MeetingId, SessionId), PendingResume>,
}

/// The participant, room and worker of a session.
#[derive(Debug, Clone, Copy)]
pub(super) struct Assignment {
    pub(super) participant: ParticipantId,
    pub(super) meeting: MeetingId,
    pub(super) room: RoomId,
    pub(super) worker: u16,
}

impl Placement {
    pub(super) fn new(workers: usize) -> Self {
        Self {
            workers: vec![0; workers],
            costs: Costs::new(workers),
            prepared: vec![BTreeSet::new(); workers],
            ..Self::default()
        }
    }

    /// The number of sessions on a worker, without standby sessions.
    pub(super) fn active_sessions(&self, worker: usize) -> u32 {
        self.workers[worker] - u32::try_from(self.prepared[worker].len()).unwrap_or(u32::MAX)
    }

    /// Chooses a worker that already serves the room and has capacity, or else the least busy one. Returns `None` when
    /// all are full. Prepared (standby) sessions only get spare capacity.
    pub(super) fn place(
        &mut self,
        session: SessionId,
        participant: ParticipantId,
        meeting: MeetingId,
        room: RoomId,
        limits: Limits,
        is_prepared: bool,
    ) -> Option<u16> {
        let rank = |index: usize| {
            let worker = u16::try_from(index).ok()?;
            let all = if is_prepared { self.workers[index] } else { self.active_sessions(index) };
            let here = self.shards.get(&(room, worker)).copied().unwrap_or(0);
            let joins_shard = here > 0 && here < limits.per_shard && self.costs.has_room(index);
            (all < limits.per_worker).then_some((
                !joins_shard,
                self.costs.step(index),
                here >= limits.per_shard,
                all,
                worker,
            ))
        };
        let (.., worker) = (0..self.workers.len()).filter_map(rank).min()?;
        let of_room = (0..).take(self.workers.len()).filter(|other| self.shards.contains_key(&(room, *other)));
        self.costs.add(worker.into(), of_room.map(usize::from));
        let place = Assignment { participant, meeting, room, worker };
        self.sessions.insert(session, place);
        self.meetings.entry(meeting).or_default().insert(session);
        self.count_in(place);
        self.workers[usize::from(worker)] += 1;
        if is_prepared {
            self.prepared[usize::from(worker)].insert(session);
        }
        Some(worker)
    }

    /// Evicts a preview's session, or else a standby session, if the worker has more than `most` sessions, and returns it for the worker to close.
    pub(super) fn take_surplus(&mut self, worker: u16, most: u32) -> Option<SessionId> {
        let index = usize::from(worker);
        let oldest = self.prepared[index].first().filter(|_| self.workers[index] > most)?;
        let is_preview = |session: &&SessionId| self.sessions.get(session).is_some_and(|one| one.participant == NOBODY);
        let surplus = *self.prepared[index].iter().find(is_preview).unwrap_or(oldest);
        self.remove(surplus);
        Some(surplus)
    }

    /// Counts a prepared session as active, so that it can't be evicted. Returns false if the session is gone.
    pub(super) fn reserve(&mut self, session: SessionId) -> bool {
        let Some(place) = self.sessions.get(&session) else { return false };
        self.prepared[usize::from(place.worker)].remove(&session);
        true
    }

    /// Activates a prepared session under a new id, for a participant in their room.
    pub(super) fn start(&mut self, prepared: SessionId, id: SessionId, participant: ParticipantId, room: RoomId) {
        self.change_room(prepared, room);
        if let Some(place) = self.sessions.remove(&prepared) {
            self.prepared[usize::from(place.worker)].remove(&prepared);
            self.sessions.insert(id, Assignment { participant, ..place });
            // The participant may have been assigned to another room while the session was not known as theirs.
            self.changed_meetings.insert(place.meeting);
            let of_meeting = self.meetings.entry(place.meeting).or_default();
            of_meeting.remove(&prepared);
            of_meeting.insert(id);
        }
    }

    pub(super) fn has_meeting(&self, meeting: MeetingId) -> bool {
        self.meetings.contains_key(&meeting)
    }

    /// For each worker that should have fewer sessions: all of them, and how many should leave.
    pub(super) fn surplus(&self) -> Vec<(BTreeSet<SessionId>, usize)> {
        let counts = (0..self.workers.len()).map(|worker| (worker, self.costs.surplus(worker) as usize));
        let sessions_on = |worker| {
            let all = self.meetings.values().flatten().copied();
            all.filter(|session| usize::from(self.sessions[session].worker) == worker).collect()
        };
        counts.filter(|(_, count)| *count > 0).map(|(worker, count)| (sessions_on(worker), count)).collect()
    }

    pub(super) fn sessions_of(&self, meeting: MeetingId) -> Vec<(SessionId, Assignment)> {
        let sessions = self.meetings.get(&meeting).into_iter().flatten();
        sessions.filter_map(|session| Some((*session, *self.sessions.get(session)?))).collect()
    }

    /// Moves a session to another room on the same worker.
    pub(super) fn change_room(&mut self, session: SessionId, room: RoomId) {
        let Some(place) = self.sessions.get_mut(&session) else { return };
        let before = std::mem::replace(place, Assignment { room, ..*place });
        self.count_out(before);
        self.count_in(Assignment { room, ..before });
    }

    pub(super) fn remove(&mut self, session: SessionId) {
        let Some(place) = self.sessions.remove(&session) else { return };
        let index = usize::from(place.worker);
        if self.resuming.remove(&(place.meeting, session)).is_some() {
            self.changed_meetings.insert(place.meeting);
        }
        self.workers[index] -= 1;
        self.prepared[index].remove(&session);
        if let Some(of_meeting) = self.meetings.get_mut(&place.meeting) {
            of_meeting.remove(&session);
            if of_meeting.is_empty() {
                self.meetings.remove(&place.meeting);
            }
        }
        self.count_out(place);
    }

    fn count_in(&mut self, Assignment { meeting, room, worker, .. }: Assignment) {
        let here = self.shards.entry((room, worker)).or_default();
        *here += 1;
        if *here == 1 {
            self.changed_meetings.insert(meeting);
        }
    }

    fn count_out(&mut self, Assignment { meeting, room, worker, .. }: Assignment) {
        if let Some(count) = self.shards.get_mut(&(room, worker)) {
            *count -= 1;
            if *count == 0 {
                self.shards.remove(&(room, worker));
                self.changed_meetings.insert(meeting);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: Limits = Limits { per_shard: 2, per_worker: 3 };

    /// A placement for two workers.
    fn placement() -> Placement {
        Placement::new(2)
    }

    fn place(placement: &mut Placement, n: u128, of: u128) -> Option<u16> {
        let (participant, meeting, room) = room(of);
        placement.place(session(n), participant, meeting, room, LIMITS, false)
    }

    fn session(n: u128) -> SessionId {
        SessionId::from_uuid(uuid::Uuid::from_u128(n))
    }

    fn room(n: u128) -> (ParticipantId, MeetingId, RoomId) {
        let id = uuid::Uuid::from_u128(n);
        (ParticipantId::from_uuid(id), MeetingId::from_uuid(id), RoomId::from_uuid(id))
    }

    #[test]
    fn a_room_stays_on_its_worker_until_the_shard_is_full() {
        let mut placement = placement();
        let workers: Vec<_> = (0..4).map(|n| place(&mut placement, n, 1)).collect();
        assert_eq!(workers, [Some(0), Some(0), Some(1), Some(1)]);
    }

    #[test]
    fn another_room_goes_to_the_least_busy_worker() {
        let mut placement = placement();
        assert_eq!(place(&mut placement, 1, 1), Some(0));
        assert_eq!(place(&mut placement, 2, 2), Some(1));
    }

    #[test]
    fn a_session_that_changes_rooms_stays_on_its_worker() {
        let mut placement = placement();
        (0..2).for_each(|n| assert_eq!(place(&mut placement, n, 1), Some(0)));
        let (_, meeting, breakout) = room(9);
        placement.change_room(session(0), breakout);
        assert_eq!((placement.shards[&(breakout, 0)], placement.shards[&(room(1).2, 0)]), (1, 1));
        assert_eq!(placement.sessions_of(room(1).1).len(), 2, "it is still in its meeting");
        assert!(placement.sessions_of(meeting).is_empty());
        (0..2).for_each(|n| placement.remove(session(n)));
        assert!(placement.shards.is_empty() && placement.meetings.is_empty());
    }

    #[test]
    fn a_full_node_refuses_and_a_leaver_makes_space() {
        let mut placement = placement();
        for n in 0..6 {
            assert!(place(&mut placement, n, n).is_some());
        }
        assert_eq!(place(&mut placement, 6, 6), None);
        placement.remove(session(0));
        assert_eq!(place(&mut placement, 6, 6), Some(0));
    }

    #[test]
    fn previews_get_half_of_a_worker_and_leave_room_for_standby_sessions() {
        let mut placement = Placement::new(1);
        let (participant, meeting, room) = room(1);
        let mut prepare = |n: u128, participant: ParticipantId| {
            let session = session(n);
            let request = SessionRequest { session, participant, meeting, room, audience: true, is_prepared: true };
            let limits = Limits { per_shard: 10, per_worker: 10 }.for_session(&request);
            placement.place(session, participant, meeting, room, limits, true)
        };
        assert_eq!((0..10).filter_map(|n| prepare(n, NOBODY)).count(), 5);
        assert_eq!((10..20).filter_map(|n| prepare(n, participant)).count(), 4);
    }

    #[test]
    fn previews_are_evicted_before_standby_sessions() {
        let mut placement = Placement::new(1);
        let (participant, meeting, room) = room(1);
        for (n, owner) in [(1, participant), (2, NOBODY), (3, participant)] {
            placement.place(session(n), owner, meeting, room, LIMITS, true);
        }
        assert_eq!([2, 1].map(|most| placement.take_surplus(0, most)), [Some(session(2)), Some(session(1))]);
    }

    #[test]
    fn a_reserved_preview_is_not_evicted() {
        let mut placement = Placement::new(1);
        let (participant, meeting, room) = room(1);
        for n in [1, 2] {
            placement.place(session(n), NOBODY, meeting, room, LIMITS, true);
        }
        assert!(placement.reserve(session(1)));
        assert_eq!([0, 0].map(|most| placement.take_surplus(0, most)), [Some(session(2)), None]);
        assert!(!placement.reserve(session(2)), "it was evicted");
        placement.start(session(1), session(3), participant, room);
        assert_eq!(placement.active_sessions(0), 1);
    }

    #[test]
    fn standby_sessions_do_not_block_new_sessions() {
        let mut placement = Placement::new(1);
        let (participant, meeting, room) = room(1);
        let prepare =
            |placement: &mut Placement, n| placement.place(session(n), participant, meeting, room, LIMITS, true);
        assert_eq!([1, 2, 3, 4].map(|n| prepare(&mut placement, n)), [Some(0), Some(0), Some(0), None]);
        assert_eq!(placement.active_sessions(0), 0, "they are no load");
        for n in 5..7 {
            assert_eq!(place(&mut placement, n, 1), Some(0));
            assert!(placement.take_surplus(0, LIMITS.per_worker).is_some(), "one makes room");
        }
        placement.start(session(3), session(7), participant, room);
        assert_eq!((placement.active_sessions(0), place(&mut placement, 8, 1)), (3, None), "the last one is used");
        assert_eq!(placement.take_surplus(0, 0), None);
        (5..8).for_each(|n| placement.remove(session(n)));
        assert_eq!((placement.workers, placement.shards.len()), (vec![0], 0));
    }
}
