//! Counts all objects and the under-replicated ones, for the metrics.

use std::collections::BTreeMap;
use std::sync::Arc;

use plenary_directory::model::{NodeId, NodeStatus, ObjectPlace, StoredObject};
use plenary_directory::state::{State, Topic};

use super::copies;

/// The metrics of the objects on the nodes' disks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Counts {
    /// The number of objects on this node, and their size.
    pub(super) held: usize,
    pub(super) held_bytes: u64,
    /// The number of objects in the cluster with too few copies on nodes that are up.
    pub(super) lacking: usize,
    /// How many of those have no such copy at all.
    pub(super) unavailable: usize,
}

/// Counts objects incrementally. All objects are visited only on the first update and after a node has changed.
#[derive(Debug)]
pub(super) struct Inventory {
    node: NodeId,
    max_copies: usize,
    /// The state that was counted.
    counted: Option<Arc<State>>,
    counts: Counts,
}

impl Inventory {
    /// Creates an inventory for the objects of `node`.
    pub(super) fn new(node: NodeId, max_copies: usize) -> Self {
        Self { node, max_copies, counted: None, counts: Counts::default() }
    }

    /// Moves on to a state whose nodes and objects are unchanged. Returns `false` if it needs an update instead.
    pub(super) fn skip_to(&mut self, state: &Arc<State>) -> bool {
        let same = self.counted.as_mut().filter(|counted| Topic::Objects.is_unchanged(counted, state));
        same.map(|counted| counted.clone_from(state)).is_some()
    }

    pub(super) fn update(&mut self, state: Arc<State>) -> Counts {
        let rules = |state: &State| (statuses(state), state.cluster_version());
        let has_same_rules = |old: &Arc<State>| Topic::Nodes.is_unchanged(old, &state) || rules(old) == rules(&state);
        match self.counted.take().filter(has_same_rules) {
            Some(counted) => {
                state.objects_changed_since(&counted).for_each(|(.., before)| self.count(&state, before, false));
                counted.objects_changed_since(&state).for_each(|(.., now)| self.count(&state, now, true));
            }
            None => {
                self.counts = Counts::default();
                state.objects().for_each(|(.., object)| self.count(&state, object, true));
            }
        }
        self.counted = Some(state);
        self.counts
    }

    /// Adds an object to the counts, or subtracts it.
    fn count(&mut self, state: &State, object: &StoredObject, is_there: bool) {
        let ObjectPlace::Nodes(nodes) = &object.place else { return };
        let is_up = |id: &&NodeId| state.node(**id).is_some_and(|node| node.status == NodeStatus::Up);
        let is_held = nodes.contains(&self.node);
        let available = nodes.iter().filter(is_up).count();
        let is_lacking = available < copies::wanted(state, self.max_copies);
        let Counts { held, held_bytes, lacking, unavailable } = &mut self.counts;
        if is_there {
            *held += usize::from(is_held);
            *held_bytes += if is_held { object.size } else { 0 };
            *lacking += usize::from(is_lacking);
            *unavailable += usize::from(available == 0);
        } else {
            *held -= usize::from(is_held);
            *held_bytes -= if is_held { object.size } else { 0 };
            *lacking -= usize::from(is_lacking);
            *unavailable -= usize::from(available == 0);
        }
    }
}

fn statuses(state: &State) -> BTreeMap<NodeId, NodeStatus> {
    state.nodes().map(|node| (node.id, node.status)).collect()
}
