//! Plans the copies and deletions that give every object the right number of copies. Each node derives its own share of
//! the work from the directory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use plenary_directory::model::{Node, NodeId, NodeStatus, ObjectId, ObjectPlace, StoredObject};
use plenary_directory::placement;
use plenary_directory::state::{OBJECT_COPIES, State};

use super::records::{RecordKey, Task};

/// The maximum number of copies and deletions in one plan. Further work is left to the next plan.
const MAX_PLANNED: usize = 1_000;

/// One node's share of the work.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Duties {
    /// Objects to copy from another node.
    pub(super) fetch: Vec<Task>,
    /// Surplus copies that this node can delete.
    pub(super) release: Vec<Task>,
    /// The number of objects for which some node has to make a copy.
    pub(super) lacking: usize,
}

/// The inputs of a plan besides the directory.
#[derive(Debug, Default)]
pub(super) struct Situation {
    /// The number of candidates that have timed out without making a missing copy. All nodes agree on the order of the
    /// candidates, and each timeout lets one more candidate try.
    pub(super) turn: usize,
    /// Objects that can't be copied for now.
    pub(super) postponed: BTreeSet<ObjectId>,
}

/// The objects with too few or too many copies. All objects are visited only when the set of nodes has changed.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    state: Arc<State>,
    /// The nodes whose copies count.
    present: BTreeSet<NodeId>,
    lacking: BTreeSet<RecordKey>,
    surplus: BTreeSet<RecordKey>,
}

impl Backlog {
    /// Applies the changes since the last update. Copies on the nodes in `gone` don't count.
    pub(super) fn update(&mut self, state: &Arc<State>, gone: &BTreeSet<NodeId>) {
        let present = state.nodes().map(|node| node.id).filter(|node| !gone.contains(node)).collect();
        let before = std::mem::replace(&mut self.state, Arc::clone(state));
        if present != self.present {
            *self = Self { state: Arc::clone(state), present, ..Self::default() };
            return state.objects().for_each(|(meeting, file, object)| self.add((meeting, file), object));
        }
        for (meeting, file, _) in state.objects_changed_since(&before) {
            self.lacking.remove(&(meeting, file));
            self.surplus.remove(&(meeting, file));
        }
        before.objects_changed_since(state).for_each(|(meeting, file, object)| self.add((meeting, file), object));
    }

    /// Whether the last update was for this very state.
    pub(super) fn is_for(&self, state: &Arc<State>) -> bool {
        Arc::ptr_eq(&self.state, state)
    }

    fn add(&mut self, key: RecordKey, object: &StoredObject) {
        let ObjectPlace::Nodes(nodes) = &object.place else { return };
        let copies = nodes.iter().filter(|node| self.present.contains(node)).count();
        if copies < OBJECT_COPIES.min(self.present.len()) {
            self.lacking.insert(key);
        } else if copies > OBJECT_COPIES {
            self.surplus.insert(key);
        }
    }

    /// The duties of `this` node.
    pub(super) fn duties(&self, this: NodeId, Situation { turn, postponed }: &Situation) -> Duties {
        let present = self.state.nodes().filter(|node| self.present.contains(&node.id));
        let present: BTreeMap<NodeId, &Node> = present.map(|node| (node.id, node)).collect();
        let holders = |object: &StoredObject| -> Vec<&Node> {
            object.place.nodes().iter().filter_map(|node| present.get(node).copied()).collect()
        };
        let fetch = self.select(&self.lacking, |object| {
            let is_free = |node: &&Node| node.status == NodeStatus::Up && !object.place.nodes().contains(&node.id);
            let taken: Vec<&str> = holders(object).iter().map(|node| node.zone.as_str()).collect();
            // An object without a reachable copy has to wait until one of its nodes is back.
            if taken.is_empty() || postponed.contains(&object.id) || object.place.nodes().contains(&this) {
                return false;
            }
            let others = placement::for_object(object.id, present.values().copied().filter(is_free), &taken);
            others.iter().take(turn.saturating_add(1)).any(|node| node.id == this)
        });
        let release = self.select(&self.surplus, |object| {
            let holders = holders(object);
            let are_up = holders.iter().all(|node| node.status == NodeStatus::Up);
            are_up && object.place.nodes().contains(&this) && !kept(object, &holders).contains(&this)
        });
        Duties { fetch, release, lacking: self.lacking.len() }
    }

    fn select(&self, keys: &BTreeSet<RecordKey>, is_mine: impl Fn(&StoredObject) -> bool) -> Vec<Task> {
        let records =
            keys.iter().filter_map(|&(meeting, file)| Some((meeting, file, self.state.object(meeting, file)?)));
        records.filter(|(.., object)| is_mine(object)).take(MAX_PLANNED).map(Task::from).collect()
    }
}

/// Whether an object has fewer listed copies than it should.
pub(super) fn lacks_copies(state: &State, object: &StoredObject) -> bool {
    let ObjectPlace::Nodes(nodes) = &object.place else { return false };
    nodes.iter().filter(|node| state.is_member(**node)).count() < OBJECT_COPIES.min(state.nodes().count())
}

/// Chooses the nodes that keep their copies when there are too many, preferring different zones.
fn kept(object: &StoredObject, holders: &[&Node]) -> Vec<NodeId> {
    let (mut kept, mut zones) = (Vec::new(), Vec::new());
    while kept.len() < OBJECT_COPIES {
        let rest = holders.iter().copied().filter(|node| !kept.contains(&node.id));
        let Some(next) = placement::for_object(object.id, rest, &zones).first().copied() else { break };
        kept.push(next.id);
        zones.push(next.zone.as_str());
    }
    kept
}
