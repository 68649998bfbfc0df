//! Decides which node continues the calls and the registrations of a node that has failed or is being drained.
//!
//! Each node decides from the directory alone, and only for itself. The directory accepts the first takeover of a call.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{BoxFuture, join_all};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use plenary_directory::changes::Topic;
use plenary_directory::model::{Node, NodeId, NodeStatus};
use plenary_directory::state::{CallCommand, CallId, Command, State, TelephoneCall};
use plenary_telephone::Role;
use sha2::{Digest, Sha256};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use super::Services;

/// How long each candidate leaves a call to the one before it, and how soon a proposal is repeated.
const TURN: Duration = Duration::from_secs(1);

/// A node that has not been declared down this long after its supposed exit is alive.
const EXIT_TRUSTED: Duration = Duration::from_secs(10);

/// A node and its epoch.
type Run = (NodeId, u64);

/// What this node has to do with a stored call.
#[derive(Debug)]
pub(super) enum Duty {
    /// Stop serving it, since it has ended or has a new generation.
    Release(CallId),
    Continue(TelephoneCall),
}

pub(super) struct Succession {
    services: Arc<Services>,
    state: Arc<State>,
    calls: watch::Receiver<u64>,
    nodes: watch::Receiver<u64>,
    /// The generation of each call that this node serves, or has served and not deleted yet.
    served: BTreeMap<CallId, u32>,
    /// The calls that are over here, but still stored.
    ended: BTreeSet<CallId>,
    /// When to propose the takeover or the end of a call.
    due: BTreeMap<CallId, Instant>,
    /// The same by time. Entries that `due` no longer has are skipped.
    wakes: BTreeSet<(Instant, CallId)>,
    proposals: FuturesUnordered<BoxFuture<'static, CallId>>,
    proposed: BTreeSet<CallId>,
    /// The processes that are watched, and whether each has ended. That is known long before a node is declared down.
    watched: BTreeMap<Run, bool>,
    exits: FuturesUnordered<BoxFuture<'static, Run>>,
}

impl Succession {
    pub(super) fn new(services: Arc<Services>) -> Self {
        let changes = services.directory.changes();
        let (calls, mut nodes) = (changes.watch(Topic::TelephoneCalls), changes.watch(Topic::Nodes));
        nodes.mark_changed();
        Self {
            state: Arc::default(),
            services,
            calls,
            nodes,
            served: BTreeMap::new(),
            ended: BTreeSet::new(),
            due: BTreeMap::new(),
            wakes: BTreeSet::new(),
            proposals: FuturesUnordered::new(),
            proposed: BTreeSet::new(),
            watched: BTreeMap::new(),
            exits: FuturesUnordered::new(),
        }
    }

    /// Notes a call that this node has answered.
    pub(super) fn begin(&mut self, call: CallId) {
        self.served.insert(call, 0);
    }

    /// Has a call deleted that has ended on this node.
    pub(super) fn end(&mut self, call: CallId) {
        if self.state.telephone_call(call).is_some() {
            self.ended.insert(call);
            self.schedule(call, Instant::now());
        } else {
            // If its start is still committed, it is deleted as a call that nobody serves.
            self.served.remove(&call);
        }
    }

    /// The lowest id registers, so that a node which joins the cluster changes nothing.
    pub(super) fn role(&self) -> Role {
        match self.candidates().position(|node| node.id == self.services.node) {
            Some(0) => Role::Registering,
            Some(_) => Role::Serving,
            None => Role::Draining,
        }
    }

    /// Deletes the calls that have ended, for a node that stops.
    pub(super) async fn finish(self) {
        let Self { ended, served, services, .. } = self;
        let ends =
            ended.iter().filter_map(|call| Some(CallCommand::End { call: *call, generation: *served.get(call)? }));
        join_all(ends.map(|end| services.directory.propose(None, Command::TelephoneCall(end))).collect::<Vec<_>>())
            .await;
    }

    pub(super) fn has_successor(&self) -> bool {
        self.candidates().any(|node| node.id != self.services.node)
    }

    /// Waits for the next change. This is cancel-safe.
    pub(super) async fn next(&mut self) -> Vec<Duty> {
        let due = self.wakes.first().map(|(at, _)| *at);
        let mut touched = BTreeSet::new();
        let concerns_all = tokio::select! {
            Ok(()) = self.calls.changed() => false,
            Ok(()) = self.nodes.changed() => true,
            Some(run) = self.exits.next() => {
                if self.watched.remove(&run) == Some(false) {
                    self.watched.insert(run, true);
                    self.exits.push(sleep(EXIT_TRUSTED).map(move |()| run).boxed());
                }
                true
            }
            Some(call) = self.proposals.next() => {
                self.proposed.remove(&call);
                self.schedule(call, Instant::now() + TURN);
                false
            }
            () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => false,
            else => std::future::pending().await,
        };
        let (state, now) = (self.services.directory.read_local(), Instant::now());
        let before = std::mem::replace(&mut self.state, Arc::clone(&state));
        touched.extend(state.telephone_calls_changed_since(&before).map(|(call, ..)| *call));
        while let Some((_, call)) = self.wakes.first().copied().filter(|(at, _)| *at <= now) {
            self.wakes.pop_first();
            touched.extend(self.due.contains_key(&call).then_some(call));
        }
        if concerns_all {
            touched.extend(state.telephone_calls().map(|call| call.id));
            self.watched.retain(|(node, epoch), _| state.is_current(*node, *epoch));
            let registrar = self.candidates().next().map(|node| (node.id, node.epoch));
            registrar.into_iter().for_each(|run| self.watch(run));
        }
        touched.into_iter().flat_map(|call| self.examine(now, call, state.telephone_call(call))).collect()
    }

    fn schedule(&mut self, call: CallId, at: Instant) {
        self.due.insert(call, at);
        self.wakes.insert((at, call));
    }

    fn examine(&mut self, now: Instant, id: CallId, call: Option<&TelephoneCall>) -> Vec<Duty> {
        let mut duties = Vec::new();
        if self.served.get(&id).is_some_and(|own| call.is_none_or(|call| call.generation != *own)) {
            self.served.remove(&id);
            self.ended.remove(&id);
            duties.push(Duty::Release(id));
        }
        let (due, node) = (self.due.remove(&id), self.services.node);
        let Some(call) = call else { return duties };
        let (run, generation) = ((call.node, call.node_epoch), call.generation);
        let is_own = call.node == node && self.state.is_current(call.node, call.node_epoch);
        if is_own && generation > 0 && !self.served.contains_key(&id) {
            self.served.insert(id, generation);
            duties.push(Duty::Continue(call.clone()));
        }
        self.watch(run);
        let (command, turn) = if self.ended.contains(&id) || is_own && !self.served.contains_key(&id) {
            (CallCommand::End { call: id, generation }, 0)
        } else if let Some((turn, node_epoch)) = self.turn_for(id, run) {
            (CallCommand::TakeOver { call: id, generation, node, node_epoch }, turn)
        } else {
            return duties;
        };
        let due = due.unwrap_or(now + TURN * turn);
        if due > now {
            self.schedule(id, due);
        } else if self.proposed.insert(id) {
            let directory = Arc::clone(&self.services.directory);
            self.proposals.push(Box::pin(async move {
                // The state shows the result, and a proposal that has changed nothing is made again.
                drop(directory.propose(None, Command::TelephoneCall(command)).await);
                id
            }));
        }
        duties
    }

    /// This node's place among the successors of a call, and its epoch. `None` if the call needs no successor, or this
    /// node can't be one. Hashing spreads the calls of a node over all others.
    fn turn_for(&self, call: CallId, holder: Run) -> Option<(u32, u64)> {
        if self.candidates().any(|node| (node.id, node.epoch) == holder) {
            return None;
        }
        let mut nodes: Vec<&Node> = self.candidates().collect();
        nodes.sort_by_cached_key(|node| (!node.is_available(), Sha256::digest(format!("{call} {}", node.id)).to_vec()));
        (0..).zip(nodes).find(|(_, node)| node.id == self.services.node).map(|(turn, node)| (turn, node.epoch))
    }

    /// The nodes that can serve calls, by id.
    fn candidates(&self) -> impl Iterator<Item = &Node> {
        let has_exited = |node: &Node| self.watched.get(&(node.id, node.epoch)) == Some(&true);
        self.state
            .nodes()
            .filter(move |node| node.status == NodeStatus::Up && node.drain.is_none() && !has_exited(node))
    }

    fn watch(&mut self, run: Run) {
        if self.state.is_current(run.0, run.1) && !self.watched.contains_key(&run) {
            self.watched.insert(run, false);
            self.exits.extend(self.services.peers.exit_of(run.0).map(|exit| exit.map(move |()| run).boxed()));
        }
    }
}
