//! What is derived about the nodes, so that no write or timer has to visit all nodes or a node's sessions.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::model::{MeetingId, Node, NodeId, NodeStatus, Participant};
use crate::state::State;
use crate::state::tables::{Set, Table};

#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct NodeIndex {
    pub(crate) summary: Arc<Summary>,
    /// Nodes without clients are omitted.
    clients: Table<NodeId, Clients>,
    /// The nodes that serve viewers of each meeting.
    pub(crate) audiences: Set<(MeetingId, NodeId)>,
}

/// It is computed again whenever the record of a node changes.
#[derive(Debug, PartialEq, Default)]
pub(crate) struct Summary {
    /// The epoch of each node that is up.
    pub(crate) up: Arc<BTreeMap<NodeId, u64>>,
    pub(crate) available: Vec<NodeId>,
    pub(crate) supported_version: Option<u8>,
}

/// The clients of one node.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(crate) struct Clients {
    pub(crate) sessions: usize,
    pub(crate) waiting: usize,
    pub(crate) viewers: usize,
}

impl Summary {
    pub(crate) fn of(state: &State) -> Arc<Self> {
        let up = state.nodes().filter(|node| node.status == NodeStatus::Up);
        Arc::new(Self {
            up: Arc::new(up.map(|node| (node.id, node.epoch)).collect()),
            available: state.nodes().filter(|node| node.is_available()).map(|node| node.id).collect(),
            supported_version: state.nodes().map(Node::supported_version).min(),
        })
    }
}

impl NodeIndex {
    /// The index of a state, before its participants are added.
    pub(crate) fn without_participants(state: &State) -> Self {
        let mut index = Self { summary: Summary::of(state), ..Self::default() };
        for ((node, meeting), size) in state.audiences.iter() {
            index.change_audience(*node, *meeting, 0, *size);
        }
        index
    }

    pub(crate) fn clients(&self, node: NodeId) -> Clients {
        self.clients.get(&node).copied().unwrap_or_default()
    }

    pub(crate) fn change_participant(&mut self, old: Option<&Participant>, new: Option<&Participant>) {
        self.move_client([old, new].map(|one| Some(one?.session.as_ref()?.node)), |clients| &mut clients.sessions);
        self.move_client([old, new].map(|one| Some(one?.wait.as_ref()?.node)), |clients| &mut clients.waiting);
    }

    pub(crate) fn change_audience(&mut self, node: NodeId, meeting: MeetingId, old: u32, new: u32) {
        self.count(node, |clients| clients.viewers = clients.viewers - old as usize + new as usize);
        if new == 0 {
            self.audiences.remove(&(meeting, node));
        } else if old == 0 {
            self.audiences.insert((meeting, node));
        }
    }

    fn move_client(&mut self, [from, to]: [Option<NodeId>; 2], counter: fn(&mut Clients) -> &mut usize) {
        if from != to {
            from.into_iter().for_each(|node| self.count(node, |clients| *counter(clients) -= 1));
            to.into_iter().for_each(|node| self.count(node, |clients| *counter(clients) += 1));
        }
    }

    fn count(&mut self, node: NodeId, change: impl FnOnce(&mut Clients)) {
        let mut clients = self.clients(node);
        change(&mut clients);
        if clients == Clients::default() {
            self.clients.remove(&node);
        } else {
            self.clients.insert(node, clients);
        }
    }
}
