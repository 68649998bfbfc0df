//! Plans the copies and deletions that give every object the right number of copies, on the right nodes. Each node
//! derives its own share of the work from the directory.
//!
//! A copy moves in two steps: the right node makes one more, which turns the one on the wrong node into a surplus.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use plenary_directory::changes::Topic;
use plenary_directory::model::{Node, NodeId, NodeStatus, ObjectId, ObjectPlace, StoredObject};
use plenary_directory::state::{OBJECT_COPIES, State};

use super::copies;
use super::records::{RecordKey, Task};

/// The maximum number of copies and deletions in one plan. Further work is left to the next plan.
const MAX_PLANNED: usize = 1_000;

/// One node's share of the work.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Duties {
    /// Objects to copy from another node.
    pub(super) fetch: Vec<Task>,
    /// Objects that have enough copies, but belong on this node.
    pub(super) take_over: Vec<Task>,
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

/// What decides where copies belong, besides the objects themselves.
#[derive(Debug, Default, PartialEq, Eq)]
struct Layout {
    /// The nodes whose copies count, with their zones.
    present: BTreeMap<NodeId, String>,
    wanted: usize,
    /// Whether copies are moved. A restart or a drain must not move a node's copies away and back again.
    is_settled: bool,
}

/// The objects with too few, too many or misplaced copies. All objects are visited only when the layout has changed.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    state: Arc<State>,
    layout: Layout,
    lacking: BTreeSet<RecordKey>,
    surplus: BTreeSet<RecordKey>,
    misplaced: BTreeSet<RecordKey>,
}

impl Backlog {
    /// Applies the changes since the last update. Copies on the nodes in `gone` don't count. Returns whether there may
    /// be new duties that should not wait for the next check.
    pub(super) fn update(&mut self, state: &Arc<State>, gone: &BTreeSet<NodeId>, max_copies: usize) -> bool {
        let present = || state.nodes().filter(|node| !gone.contains(&node.id));
        let layout = Layout {
            present: present().map(|node| (node.id, node.zone.clone())).collect(),
            wanted: copies::wanted(state, max_copies).max(OBJECT_COPIES),
            is_settled: state.cluster_version() >= copies::SINCE_VERSION && present().all(Node::is_available),
        };
        let before = std::mem::replace(&mut self.state, Arc::clone(state));
        if layout != self.layout {
            *self = Self { state: Arc::clone(state), layout, ..Self::default() };
            state.objects().for_each(|(meeting, file, object)| self.add((meeting, file), object));
            return true;
        }
        for (meeting, file, _) in state.objects_changed_since(&before) {
            for keys in [&mut self.lacking, &mut self.surplus, &mut self.misplaced] {
                keys.remove(&(meeting, file));
            }
        }
        let known = self.len();
        before.objects_changed_since(state).for_each(|(meeting, file, object)| self.add((meeting, file), object));
        // A plan visits the whole backlog, so a long one is not planned again at each change.
        self.len() > known && self.len() <= MAX_PLANNED
    }

    fn len(&self) -> usize {
        self.lacking.len() + self.surplus.len() + self.misplaced.len()
    }

    /// Moves on to a state whose nodes and objects are unchanged. Returns `false` if it needs an update instead.
    pub(super) fn skip_to(&mut self, state: &Arc<State>) -> bool {
        let is_same = Topic::Objects.is_unchanged(&self.state, state);
        if is_same {
            self.state = Arc::clone(state);
        }
        is_same
    }

    fn add(&mut self, key: RecordKey, object: &StoredObject) {
        let ObjectPlace::Nodes(nodes) = &object.place else { return };
        let Layout { present, wanted, is_settled } = &self.layout;
        let held = nodes.iter().filter(|node| present.contains_key(node)).count();
        if held < present.len().min(*wanted) {
            self.lacking.insert(key);
        } else if held > *wanted {
            self.surplus.insert(key);
        } else if *is_settled && self.next_place(object).is_some() {
            self.misplaced.insert(key);
        }
    }

    /// The first node on which an object belongs and that has no copy.
    fn next_place(&self, object: &StoredObject) -> Option<NodeId> {
        copies::places(&self.state, object.id)
            .take(self.layout.wanted)
            .find(|node| !object.place.nodes().contains(node))
    }

    /// The duties of `this` node.
    pub(super) fn duties(&self, this: NodeId, Situation { turn, postponed }: &Situation) -> Duties {
        let wanted = self.layout.wanted;
        let present = self.state.nodes().filter(|node| self.layout.present.contains_key(&node.id));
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
            let candidates = turn.saturating_add(wanted - taken.len());
            let others = copies::ranked(object.id, present.values().copied().filter(is_free).collect(), taken);
            others.take(candidates).any(|node| node == this)
        });
        let take_over = self
            .select(&self.misplaced, |object| !postponed.contains(&object.id) && self.next_place(object) == Some(this));
        let release = self.select(&self.surplus, |object| {
            let holders = holders(object);
            let are_up = holders.iter().all(|node| node.status == NodeStatus::Up);
            are_up && copies::ranked(object.id, holders, Vec::new()).skip(wanted).any(|node| node == this)
        });
        Duties { fetch, take_over, release, lacking: self.lacking.len() }
    }

    fn select(&self, keys: &BTreeSet<RecordKey>, is_mine: impl Fn(&StoredObject) -> bool) -> Vec<Task> {
        let records =
            keys.iter().filter_map(|&(meeting, file)| Some((meeting, file, self.state.object(meeting, file)?)));
        records.filter(|(.., object)| is_mine(object)).take(MAX_PLANNED).map(Task::from).collect()
    }
}

/// Whether an object has fewer listed copies than it should.
pub(super) fn lacks_copies(state: &State, object: &StoredObject, max_copies: usize) -> bool {
    let ObjectPlace::Nodes(nodes) = &object.place else { return false };
    nodes.iter().filter(|node| state.is_member(**node)).count() < copies::wanted(state, max_copies)
}
