//! Room affinity: the people of a meeting share one node in each zone, so that their media needs no relay
//! ([decision](../../../adr/0010-placement.md)).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::directory::Directory;
use plenary_directory::model::{Meeting, MeetingId, MeetingStatus, Node, NodeId, Participant, ParticipantStatus};
use plenary_directory::placement::home;
use plenary_directory::state::{Command, State};
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use super::{JOIN_TIME, Load, Loads, now};

/// The first cluster version with [`Command::PlaceMeeting`].
const SINCE_VERSION: u8 = 4;

/// A meeting with at most this many people on a node is not split for load, because relaying their media would cost that
/// node about as much as another session. Shedding moves it as a whole. A larger one overflows at the soft limit.
const SMALL_MEETING: u32 = 16;

/// The number of people who are expected in a meeting about which nothing is known.
const MIN_EXPECTED: usize = 4;

/// Loads that differ by less than this count as equal. The measurement is noisy, and lags while people join.
const LOAD_TOLERANCE: u32 = Load::FULL / 5;

/// How many nodes a proposal lists. Enough to spread the proposals that are in flight together.
const MAX_CANDIDATES: usize = 16;

/// How long a client waits for the directory's choice. After that, it stays where it has arrived.
const CHOICE_TIMEOUT: Duration = Duration::from_secs(2);

/// Which node serves a person who joins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PlacementPolicy {
    /// The node of their meeting.
    Room,
    /// The node that they have reached, unless it is busy.
    Arrival,
}

/// A lock for each meeting whose node is being chosen, so that a crowd of first joins causes one proposal per node.
#[derive(Debug, Default)]
pub(super) struct Turns(Mutex<BTreeMap<MeetingId, Weak<tokio::sync::Mutex<()>>>>);

impl Turns {
    fn of(&self, meeting: MeetingId) -> Arc<tokio::sync::Mutex<()>> {
        let mut all = self.0.lock();
        all.retain(|_, turn| turn.strong_count() > 0);
        let turn = all.get(&meeting).and_then(Weak::upgrade).unwrap_or_default();
        all.insert(meeting, Arc::downgrade(&turn));
        turn
    }
}

impl Loads {
    /// Whether the policy is [`PlacementPolicy::Room`].
    #[must_use]
    pub fn keeps_rooms_together(&self) -> bool {
        self.0.policy == PlacementPolicy::Room
    }

    /// The node in the zone of `this` that has the meeting and can take more of its people.
    pub(crate) fn room_node(&self, state: &State, this: NodeId, own: Load, meeting: MeetingId) -> Option<NodeId> {
        MeetingInZone::new(self, state, this, own, meeting)?.node()
    }

    /// Like [`Loads::room_node`], but has a node chosen if the meeting needs one. With `None`, load alone decides.
    pub(crate) async fn assign_node(
        &self,
        directory: &dyn Directory,
        this: NodeId,
        own: Load,
        meeting: MeetingId,
    ) -> Option<NodeId> {
        if let Some(node) = MeetingInZone::new(self, &directory.read_local(), this, own, meeting)?.node() {
            return Some(node);
        }
        let choose = async {
            let _turn = self.0.turns.of(meeting).lock_owned().await;
            let state = directory.read_local();
            let zone = MeetingInZone::new(self, &state, this, own, meeting)?;
            if let Some(node) = zone.node() {
                return Some(node);
            }
            if state.cluster_version() < SINCE_VERSION {
                return home(zone.meeting.room, zone.candidates(0).iter().map(|node| node.id));
            }
            directory.propose(Some(meeting), zone.proposal()?).await.ok()?;
            self.room_node(&directory.read_local(), this, own, meeting)
        };
        timeout(CHOICE_TIMEOUT, choose).await.ok()?
    }
}

/// A live meeting in the zone of this node.
struct MeetingInZone<'s> {
    loads: &'s Loads,
    state: &'s State,
    this: &'s Node,
    own: Load,
    meeting: &'s Meeting,
    /// The zone's available nodes that serve the meeting or are reserved for it, with the number of its people.
    people: BTreeMap<NodeId, u32>,
}

impl<'s> MeetingInZone<'s> {
    /// Returns `None` if affinity does not apply.
    fn new(loads: &'s Loads, state: &'s State, this: NodeId, own: Load, meeting: MeetingId) -> Option<Self> {
        let this = state.node(this).filter(|_| loads.keeps_rooms_together())?;
        let is_live = |meeting: &&Meeting| matches!(meeting.status, MeetingStatus::Live | MeetingStatus::Paused);
        let meeting = state.meeting(meeting).filter(is_live)?;
        loads.0.known.lock().prune(state, this.id, now());
        let mut people = state.people_by_node(meeting.id);
        for node in state.reserved_nodes(meeting.id) {
            people.entry(node.id).or_default();
        }
        people.retain(|node, _| state.node(*node).is_some_and(|node| is_available_near(node, this)));
        Some(Self { loads, state, this, own, meeting, people })
    }

    /// A node whose load is unknown counts as idle. It has usually just started, and it enforces its own limits.
    fn load(&self, node: NodeId) -> Load {
        if node == self.this.id { self.own } else { self.loads.expected(self.state, node).unwrap_or_default() }
    }

    /// Among the meeting's nodes that have capacity, the one with most of its people.
    fn node(&self) -> Option<NodeId> {
        let chosen: BTreeSet<NodeId> = self.state.node_choices(self.meeting.id).map(|(node, _)| node.id).collect();
        let open = self.people.iter().filter(|(node, people)| self.takes_more(**node, **people));
        let ranked: Vec<_> = open.map(|(node, people)| ((*people, chosen.contains(node)), *node)).collect();
        let (best, _) = ranked.iter().max()?;
        home(self.meeting.room, ranked.iter().filter(|(rank, _)| rank == best).map(|(_, node)| *node))
    }

    /// Whether a node that has `people` of the meeting takes one more.
    fn takes_more(&self, node: NodeId, people: u32) -> bool {
        let (load, limits, state) = (self.load(node), self.loads.limits(), self.state);
        if people > SMALL_MEETING {
            return load.used < limits.soft;
        }
        if load.used < limits.hard {
            return true;
        }
        let is_just_chosen = state.node_choices(self.meeting.id).any(|(chosen, choice)| {
            chosen.id == node && Duration::from_millis(state.now().millis().abs_diff(choice.at.millis())) < JOIN_TIME
        });
        let has_slot = Load { used: 0, ..load }.plus(state.people_on(node) as u64 + 1).used <= Load::FULL;
        // The reserve above the hard limit avoids a split. It admits nobody whom a full zone would turn away.
        (people > 0 || is_just_chosen) && has_slot && self.nodes().any(|other| self.load(other.id).used < limits.hard)
    }

    /// The command that gives the meeting another node, if there is a choice.
    fn proposal(&self) -> Option<Command> {
        self.nodes().find(|node| node.id != self.this.id)?;
        let expected = self.expected_people();
        let mut nodes = self.candidates(expected);
        // The first of equally occupied nodes is chosen, and this one saves the client a redirect.
        nodes.sort_by_cached_key(|node| (self.state.occupancy(node), node.id != self.this.id));
        let nodes: Vec<NodeId> = nodes.iter().take(MAX_CANDIDATES).map(|node| node.id).collect();
        let (meeting, seen) = (self.meeting.id, self.state.revision());
        (!nodes.is_empty()).then_some(Command::PlaceMeeting { meeting, nodes, expected, seen })
    }

    fn nodes(&self) -> impl Iterator<Item = &'s Node> {
        self.state.nodes().filter(|node| is_available_near(node, self.this))
    }

    /// The nodes without the meeting that have the best kind of headroom. Measured load lags by seconds, so ranking by
    /// its exact value would send all meetings that begin together to one node.
    fn candidates(&self, expected: u32) -> Vec<&'s Node> {
        let limits = self.loads.limits();
        let class = |node: &'s Node| {
            let load = self.load(node.id);
            let planned = load.plus(self.state.expected_on(node.id) + u64::from(expected)).used;
            let fits = planned < limits.soft;
            let classes = [fits, load.used < limits.soft, load.used < limits.hard && self.people.is_empty()];
            Some((classes.iter().position(|holds| *holds)?, planned, node))
        };
        let all: Vec<_> = self.nodes().filter(|node| !self.people.contains_key(&node.id)).filter_map(class).collect();
        let (best, lowest) = all.iter().map(|(class, planned, _)| (*class, *planned)).min().unwrap_or_default();
        let good =
            all.into_iter().filter(|(class, planned, _)| *class == best || planned.abs_diff(lowest) < LOAD_TOLERANCE);
        good.map(|(.., node)| node).collect()
    }

    /// How many more people will probably connect.
    fn expected_people(&self) -> u32 {
        let Self { state, meeting, .. } = self;
        let is_coming = |one: &&Participant| {
            matches!(one.status, ParticipantStatus::Invited | ParticipantStatus::Joining | ParticipantStatus::Waiting)
        };
        let coming = state.participants(meeting.id).filter(is_coming).count();
        // The creator is not among the invited.
        let invited = (meeting.invited.len() + 1).saturating_sub(state.connected_count(meeting.id) as usize);
        let usual = state.mean_meeting_size().clamp(MIN_EXPECTED, SMALL_MEETING as usize);
        u32::try_from(coming.max(invited).max(usual)).unwrap_or(u32::MAX).min(meeting.max_participants)
    }
}

fn is_available_near(node: &Node, this: &Node) -> bool {
    node.zone == this.zone && node.is_available()
}
