//! Moves this node's part of a meeting to another node: to shed load, or to gather a meeting that is scattered.
//!
//! Gathering needs no agreement between nodes. A part moves only to a node of its zone that has another part, so each
//! completed move leaves the meeting on one node fewer. A part stays if one of its clients can't move without a gap, or
//! is still or again here after it was asked. Small parts then come to it, after a longer delay.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use plenary_directory::model::{MeetingId, Node, NodeId, ParticipantId};
use plenary_directory::state::State;
use plenary_protocol::MoveReason;

use super::clients::{MOVE_TIMEOUT, Member, Order, SMALL_ROOM};
use super::standbys::successors;
use super::{Clients, Loads};

/// How long a part must be able to join a larger one before it does. Failovers and planned moves are over by then.
const GATHER_DELAY: Duration = Duration::from_secs(10);

/// The same for joining a smaller part, which has evidently not been able to come here.
const YIELD_DELAY: Duration = Duration::from_secs(40);

/// How long a participant is not asked again. A client that can't reach its target would otherwise move forever.
const ASK_AGAIN_AFTER: Duration = Duration::from_mins(30);

/// How long a client that ignores the request keeps its meeting from being shed as a whole.
const SHED_AGAIN_AFTER: Duration = Duration::from_mins(1);

/// Decides which meetings leave this node, and for which node.
#[derive(Debug)]
pub struct Rebalancer {
    this: NodeId,
    clients: Clients,
    loads: Loads,
    /// The meetings whose clients could be gathered: where to, and since when.
    scattered: BTreeMap<MeetingId, (Target, Instant)>,
    /// When participants were asked to join the rest of their meeting.
    asked: BTreeMap<ParticipantId, Instant>,
    /// How many clients were shed ahead of time, to keep their meeting together.
    shed_ahead: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Target {
    node: NodeId,
    delay: Duration,
}

impl Rebalancer {
    /// Creates the rebalancer of the node `this`.
    #[must_use]
    pub const fn new(this: NodeId, clients: Clients, loads: Loads) -> Self {
        Self { this, clients, loads, scattered: BTreeMap::new(), asked: BTreeMap::new(), shed_ahead: 0 }
    }

    /// Asks `count` clients per call, on average, to move to less loaded nodes. Meetings are split only if none can
    /// move as a whole. Returns how many clients were asked.
    pub fn shed(&mut self, state: &State, now: Instant, count: usize) -> usize {
        let due = count.saturating_sub(self.shed_ahead);
        self.shed_ahead = self.shed_ahead.saturating_sub(count);
        let mut asked = 0;
        for meeting in self.clients.meetings() {
            if asked >= due {
                break;
            }
            asked += self.shed_meeting(state, now, meeting).unwrap_or(0);
        }
        self.shed_ahead += asked.saturating_sub(due);
        if asked > 0 { asked } else { self.clients.ask_to_move(now, due, MoveReason::Overloaded) }
    }

    /// Ends an overload. Clients that were shed ahead of time must not delay the response to the next one.
    pub const fn end_overload(&mut self) {
        self.shed_ahead = 0;
    }

    fn shed_meeting(&self, state: &State, now: Instant, meeting: MeetingId) -> Option<usize> {
        let members = self.clients.members_of(meeting);
        let is_recent = |at| now.saturating_duration_since(at) < SHED_AGAIN_AFTER;
        if members.len() > SMALL_ROOM
            || members.iter().any(|one| !one.is_movable || one.asked_at.is_some_and(is_recent))
        {
            return None;
        }
        let (zone, parts) = (&state.node(self.this)?.zone, state.people_by_node(meeting));
        let mut nodes = successors(state, self.this, meeting);
        nodes.sort_by_key(|node| (node.zone != *zone, Reverse(parts.get(&node.id))));
        let node = nodes.into_iter().find(|node| self.fits(state, node.id, members.len()))?.id;
        for member in &members {
            self.loads.expect(meeting, member.participant, node);
            self.clients.send(now, member, Order::Shed(node));
        }
        Some(members.len())
    }

    /// Asks the clients of scattered meetings to join the rest. Call this every second. Returns how many were asked.
    pub fn gather(&mut self, state: &State, now: Instant) -> usize {
        self.asked.retain(|_, at| now.saturating_duration_since(*at) < ASK_AGAIN_AFTER);
        let (before, mut asked) = (std::mem::take(&mut self.scattered), 0);
        if self.clients.is_draining() {
            return 0;
        }
        for meeting in self.clients.meetings() {
            let Some((target, members)) = self.plan(state, now, meeting) else { continue };
            let since = before.get(&meeting).filter(|(old, _)| old.node == target.node).map_or(now, |(_, at)| *at);
            self.scattered.insert(meeting, (target, since));
            if now.saturating_duration_since(since) < target.delay || asked >= SMALL_ROOM {
                continue;
            }
            for member in members.iter().take(SMALL_ROOM) {
                self.asked.insert(member.participant, now);
                self.loads.expect(meeting, member.participant, target.node);
                self.clients.send(now, member, Order::Gather(target.node));
                asked += 1;
            }
        }
        asked
    }

    /// Where this node's part of a meeting could go now, and its clients that are not on their way yet.
    fn plan(&self, state: &State, now: Instant, meeting: MeetingId) -> Option<(Target, Vec<Member>)> {
        let mut parts = state.people_by_node(meeting);
        let own = (parts.remove(&self.this)?, self.this);
        let zone = &state.node(self.this)?.zone;
        let is_near = |node: &Node| node.zone == *zone && node.is_available();
        parts.retain(|node, _| state.node(*node).is_some_and(is_near));
        if parts.is_empty() {
            return None;
        }
        let mut members = self.clients.members_of(meeting);
        members.retain(|one| one.asked_at.is_none_or(|at| now.saturating_duration_since(at) >= MOVE_TIMEOUT));
        if !members.iter().all(|member| self.moves_without_gap(state, meeting, member)) {
            return None;
        }
        // It is not worth moving many people, or moving to a bot or a viewer.
        let can_yield = |node: NodeId| members.len() <= SMALL_ROOM && has_publisher(state, meeting, node);
        let parts = parts.into_iter().map(|(node, people)| (people, node));
        let roomy = parts.filter(|part| self.fits(state, part.1, members.len()));
        let largest = roomy.filter(|part| *part > own || can_yield(part.1)).max()?;
        Some((Target { node: largest.1, delay: if largest > own { GATHER_DELAY } else { YIELD_DELAY } }, members))
    }

    fn moves_without_gap(&self, state: &State, meeting: MeetingId, member: &Member) -> bool {
        let session = state.participant(meeting, member.participant).and_then(|record| record.session.as_ref());
        // LiveKit's clients close their session before they open the next one.
        let is_livekit = session.is_some_and(|session| session.livekit.is_some());
        member.is_movable && !is_livekit && !self.asked.contains_key(&member.participant)
    }

    /// Whether a node stays below the soft limit. Shedding starts only at the hard limit, so nobody is sent back.
    fn fits(&self, state: &State, node: NodeId, people: usize) -> bool {
        // A node with few sessions underestimates their cost, so also assume that they cost as much as here.
        let used = |node| self.loads.of(node).map_or(0, |load| u64::from(load.used));
        let share = used(self.this) * people as u64 / self.clients.count().max(1) as u64;
        used(node) + share < u64::from(self.loads.limits().soft)
            && self.loads.fits(state, node, people.try_into().unwrap_or(u32::MAX))
    }
}

fn has_publisher(state: &State, meeting: MeetingId, node: NodeId) -> bool {
    let mut sessions = state.connected(meeting).filter_map(|participant| participant.session.as_ref());
    sessions.any(|session| session.node == node && !session.tracks.is_empty())
}
