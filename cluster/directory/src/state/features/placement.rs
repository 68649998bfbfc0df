//! The choice of a node for a meeting that has none yet in a zone, or has outgrown its nodes.
//!
//! The proposer lists the nodes that have headroom, and `apply` chooses among them. Simultaneous first joins therefore
//! agree, and each choice counts the people who are expected in all earlier ones. A choice only guides joins: a meeting
//! is wherever its sessions are.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crate::format::struct_layout;
use crate::model::{MeetingId, Node, NodeId, Timestamp};
use crate::state::index::is_live;
use crate::state::tables::{Set, Table};
use crate::state::{Applied, Rejection, State};

/// How long a node is reserved for the people who are expected. Most who come at all have come by then.
const RESERVATION_MS: u64 = 5 * 60 * 1000;

/// The maximum number of expired reservations that one command releases.
const RELEASE_BATCH: usize = 256;

/// The choice of a node for a meeting. It is deleted when the meeting ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NodeChoice {
    /// The log index of the choice.
    pub revision: u64,
    pub at: Timestamp,
    /// The number of people who have yet to connect to the node.
    pub expected: u32,
    /// Whether the meeting already had people on another node of the zone.
    pub is_overflow: bool,
}

struct_layout!(NodeChoice { revision, at, expected, is_overflow });

/// The index of the choices that still expect people.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct Reservations {
    /// The number of expected people; never 0.
    by_node: Table<NodeId, u64>,
    /// By log index, which unlike the cluster time never goes back.
    by_age: Set<(u64, MeetingId, NodeId)>,
}

impl Reservations {
    fn change(&mut self, (meeting, node): (MeetingId, NodeId), old: Option<NodeChoice>, new: Option<NodeChoice>) {
        let expected = |choice: Option<NodeChoice>| choice.map_or(0, |choice| u64::from(choice.expected));
        match self.by_node.get(&node).copied().unwrap_or(0) + expected(new) - expected(old) {
            0 => self.by_node.remove(&node),
            people => self.by_node.insert(node, people),
        };
        let key = |choice: NodeChoice| (choice.expected > 0).then_some((choice.revision, meeting, node));
        let (old, new) = (old.and_then(key), new.and_then(key));
        if old != new {
            old.iter().for_each(|key| self.by_age.remove(key));
            new.into_iter().for_each(|key| self.by_age.insert(key));
        }
    }
}

impl State {
    /// The number of a meeting's participants and viewers on each node that has any.
    #[must_use]
    pub fn people_by_node(&self, meeting: MeetingId) -> BTreeMap<NodeId, u32> {
        let viewers = |node| Some((node, *self.audiences.get(&(node, meeting))?));
        let mut people: BTreeMap<NodeId, u32> = self.audience_nodes(meeting).filter_map(viewers).collect();
        for (node, sessions) in self.index.connected.get(&meeting).into_iter().flat_map(|counts| counts.by_node()) {
            let count = people.entry(node).or_default();
            *count = count.saturating_add(sessions);
        }
        people
    }

    /// The nodes that were chosen for a live meeting, except those that have restarted or were removed since.
    pub fn node_choices(&self, meeting: MeetingId) -> impl Iterator<Item = (&Node, NodeChoice)> {
        let all = self.node_choices.prefixed(&meeting, None);
        all.filter_map(|((_, node), choice)| {
            Some((self.node(*node).filter(|node| node.epoch < choice.revision)?, *choice))
        })
    }

    /// The nodes that were chosen for a meeting so recently that its people go there even if nobody is connected.
    pub fn reserved_nodes(&self, meeting: MeetingId) -> impl Iterator<Item = &Node> {
        self.node_choices(meeting).filter(|(_, choice)| self.is_recent_choice(choice)).map(|(node, _)| node)
    }

    /// The number of people for whom a node is reserved. Expired reservations count until the next choice.
    #[must_use]
    pub fn expected_on(&self, node: NodeId) -> u64 {
        self.index.reservations.by_node.get(&node).copied().unwrap_or(0)
    }

    /// A node's connected and expected people per worker, in thousandths.
    #[must_use]
    pub fn occupancy(&self, node: &Node) -> u64 {
        (self.people_on(node.id) as u64 + self.expected_on(node.id)) * 1000 / u64::from(node.workers.max(1))
    }

    /// The mean number of sessions in the meetings that have any.
    #[must_use]
    pub fn mean_meeting_size(&self) -> usize {
        self.sessions().checked_div(self.index.connected.len()).unwrap_or(0)
    }

    pub(crate) fn place_meeting(
        &mut self,
        meeting: MeetingId,
        nodes: &[NodeId],
        expected: u32,
        seen: u64,
    ) -> Result<Applied, Rejection> {
        if !is_live(self.unless_ended(meeting)?) {
            return Err(Rejection::MeetingNotLive);
        }
        self.release_reservations();
        let available = nodes.iter().filter_map(|node| self.node(*node)).filter(|node| node.is_available());
        let Some(node) = available.min_by_key(|node| self.occupancy(node)) else { return Ok(Applied::Done) };
        if !self.node_choices(meeting).any(|(other, choice)| other.zone == node.zone && choice.revision > seen) {
            let is_overflow = self.nodes_serving(meeting).any(|other| other.zone == node.zone && other.id != node.id);
            let choice = NodeChoice { revision: self.revision, at: self.now, expected, is_overflow };
            self.put_node_choice((meeting, node.id), Some(choice));
        }
        Ok(Applied::Done)
    }

    /// Stops expecting one person, who has connected to `node`.
    pub(crate) fn use_reservation(&mut self, meeting: MeetingId, node: NodeId) {
        if let Some(choice) = self.node_choices.get(&(meeting, node)).copied().filter(|choice| choice.expected > 0) {
            self.put_node_choice((meeting, node), Some(NodeChoice { expected: choice.expected - 1, ..choice }));
        }
    }

    pub(crate) fn delete_node_choices(&mut self, meeting: MeetingId) {
        for key in self.node_choices.prefixed(&meeting, None).map(|(key, _)| *key).collect::<Vec<_>>() {
            self.put_node_choice(key, None);
        }
    }

    pub(crate) fn rebuilt_reservations(&self) -> Reservations {
        let mut reservations = Reservations::default();
        for (key, choice) in self.node_choices.iter() {
            reservations.change(*key, None, Some(*choice));
        }
        reservations
    }

    /// A choice far in the future has expired too: it was made before the cluster time was set back.
    fn is_recent_choice(&self, choice: &NodeChoice) -> bool {
        self.now.millis().abs_diff(choice.at.millis()) < RESERVATION_MS
    }

    /// Stops expecting the people who have not come. Only choices read that number, so this needs no timer.
    fn release_reservations(&mut self) {
        let oldest = self.index.reservations.by_age.iter().map(|(_, meeting, node)| (*meeting, *node));
        let choices = oldest.filter_map(|key| Some((key, *self.node_choices.get(&key)?)));
        let expired = choices.take_while(|(_, choice)| !self.is_recent_choice(choice)).take(RELEASE_BATCH);
        for (key, choice) in expired.collect::<Vec<_>>() {
            self.put_node_choice(key, Some(NodeChoice { expected: 0, ..choice }));
        }
    }

    fn put_node_choice(&mut self, key: (MeetingId, NodeId), new: Option<NodeChoice>) {
        let old = match new {
            Some(choice) => self.node_choices.insert(key, choice),
            None => self.node_choices.remove(&key),
        };
        self.index.reservations.change(key, old, new);
    }

    /// The nodes that serve participants or viewers of a meeting.
    pub fn nodes_serving(&self, meeting: MeetingId) -> impl Iterator<Item = &Node> {
        let mut nodes: BTreeSet<NodeId> = self.audience_nodes(meeting).collect();
        // The encoder needs the notices with interim captions.
        nodes.extend(self.stream(meeting).map(|stream| stream.encoder.node));
        // Search the shorter of the two lists.
        if self.connected_count(meeting) as usize <= self.nodes.len() {
            nodes.extend(self.connected(meeting).filter_map(|one| Some(one.session.as_ref()?.node)));
        } else {
            let serves = |node: &NodeId| self.index.sessions.prefixed(&(*node, meeting)).next().is_some();
            nodes.extend(self.nodes().map(|node| node.id).filter(serves));
        }
        nodes.into_iter().filter_map(|node| self.node(node))
    }
}
