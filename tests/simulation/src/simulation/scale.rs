//! Measures a cluster with the product's timing: its traffic while idle and under writes, and what failures do.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::atomic::Ordering;
use std::time::Duration;

use plenary_cluster::simulation::{Payload, Random, sleep};
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, NodeStatus};
use plenary_directory::state::{Command, Proposal};

use super::{RECOVERY_TIMEOUT, START_DEADLINE, Simulation};
use crate::client::{CLIENTS, Clients, exceeds_limit};
use crate::history::Request;
use crate::network::Traffic;

/// How long a new cluster gets to become idle, and one with zones to move its leader.
const SETTLE: Duration = Duration::from_secs(8);
const SETTLE_ZONES: Duration = Duration::from_secs(45);

/// The duration of each phase.
const PHASE: Duration = Duration::from_secs(5);

/// Clients write 50 times a second, to random nodes. That is too seldom for writes to share messages.
const WRITE_INTERVAL: Duration = Duration::from_millis(20);

/// The shape of a cluster.
#[derive(Debug, Clone, Copy)]
pub struct Scale {
    /// The number of nodes.
    pub nodes: usize,
    /// Whether the nodes are in three zones with round trips of 80, 180 and 300 ms. The failure is then that of a zone.
    pub has_zones: bool,
}

/// Sent messages and bytes, per second or per write.
#[derive(Debug, Clone, Copy, Default)]
pub struct Rate {
    pub messages: f64,
    pub bytes: f64,
}

/// The results for one [`Scale`].
#[derive(Debug, Clone)]
pub struct Measurements {
    /// The zone of the leader once the cluster has settled.
    pub leader_zone: usize,
    /// What the leader, the average other voter and the average learner send per second while nobody writes.
    pub idle_leader: Rate,
    pub idle_voter: Rate,
    pub idle_learner: Rate,
    /// All that the leader sends while clients write, divided by the writes.
    pub per_write: Rate,
    /// Elections and failed writes before the failure.
    pub elections: u64,
    pub failed_writes: u64,
    /// How often a running node was declared down.
    pub false_suspicions: usize,
    /// The time until the failed nodes were declared down.
    pub detection: Duration,
    /// After one feeder has crashed and another hangs: the time until all other nodes have applied a newer write.
    pub bypass: Option<Duration>,
}

impl Simulation {
    /// Nodes that were admitted before the cluster version rose begin as members, and move to the tree a few at a time.
    pub(super) fn wait_for_tree(&mut self) {
        if self.has_surplus_members() {
            self.drive(self.handle.now() + START_DEADLINE, |simulation| !simulation.has_surplus_members());
        }
    }

    pub(super) fn measure(&mut self, scale: Scale) -> Measurements {
        self.wait_for_tree();
        self.wait(if scale.has_zones { SETTLE_ZONES } else { SETTLE });
        let (leader, leaders) = (self.leader().expect("a cluster without faults has a leader"), self.counts.leaders);
        let voters = self.network.host(leader).expect("the leader runs").node.status().voters;
        self.network.take_traffic();
        self.wait(PHASE);
        let idle = self.network.take_traffic();
        let idle = |is_counted: &dyn Fn(NodeId) -> bool| average(&idle, is_counted, PHASE.as_secs());

        let (requests, unknown) = (self.counts.requests, self.counts.unknown);
        drop(self.handle.spawn_in(CLIENTS, write(self.clients.clone(), self.random.fork())));
        self.wait(PHASE);
        let per_write = average(&self.network.take_traffic(), &|id| id == leader, self.counts.requests - requests);
        let (elections, failed_writes) = (self.counts.leaders - leaders, self.counts.unknown - unknown);

        let feeders = if scale.has_zones { Vec::new() } else { self.outer_feeders() };
        let bypass = self.fail_feeders(&feeders);

        let failed = self.victims(scale, leader);
        failed.iter().for_each(|id| self.crash(*id));
        let crashed_at = self.handle.now();
        self.drive(crashed_at + 2 * PHASE, |simulation| failed.iter().all(|id| simulation.is_down(*id)));
        let detection = self.handle.now() - crashed_at;
        self.wait(PHASE);
        self.heal(RECOVERY_TIMEOUT);
        Measurements {
            leader_zone: self.network.zone(leader),
            idle_leader: idle(&|id| id == leader),
            idle_voter: idle(&|id| id != leader && voters.contains(&id)),
            idle_learner: idle(&|id| !voters.contains(&id)),
            per_write,
            elections,
            failed_writes,
            false_suspicions: self.declared_down().filter(|id| !failed.contains(id) && !feeders.contains(id)).count(),
            detection,
            bypass,
        }
    }

    pub(super) fn wait(&mut self, time: Duration) {
        self.drive(self.handle.now() + time, |_| false);
    }

    /// The oldest feeder, which is a member, and the newest, which is fed itself if the tree has two levels.
    fn outer_feeders(&self) -> Vec<NodeId> {
        let mut all: BTreeSet<NodeId> = self.slots.keys().filter_map(|id| self.feeder(*id)).collect();
        [all.pop_first(), all.pop_last()].into_iter().flatten().collect()
    }

    /// Suspends the first feeder and kills the others. Returns [`Measurements::bypass`].
    fn fail_feeders(&mut self, feeders: &[NodeId]) -> Option<Duration> {
        let (hanging, crashing) = feeders.split_first()?;
        self.pause(*hanging, PHASE);
        crashing.iter().for_each(|id| self.crash(*id));
        let (failed_at, next) = (self.handle.now(), self.reference_log.committed_entries().len() as u64);
        for (_, host) in self.network.hosts().into_iter().filter(|(id, _)| id != hanging) {
            self.drive(failed_at + PHASE, |_| host.node.read_local().revision() >= next);
        }
        let bypass = self.handle.now() - failed_at;
        self.drive(failed_at + PHASE, |simulation| feeders.iter().all(|id| simulation.is_down(*id)));
        Some(bypass)
    }

    fn has_surplus_members(&self) -> bool {
        let last = self.reference_log.committed_entries().last();
        last.is_some_and(|last| last.config.members.len() > self.plan.tuning.tree.members)
    }

    fn is_down(&self, id: NodeId) -> bool {
        let node = self.reference_log.committed_entries().last().and_then(|last| last.state.node(id));
        node.is_some_and(|node| node.status == NodeStatus::Down)
    }

    /// The zone that the seed selects, or the leader in a cluster without zones.
    fn victims(&self, scale: Scale, leader: NodeId) -> BTreeSet<NodeId> {
        let fails =
            |id: NodeId| if scale.has_zones { self.network.zone(id) as u64 == self.seed % 3 } else { id == leader };
        self.slots.keys().copied().filter(|id| fails(*id)).collect()
    }

    fn declared_down(&self) -> impl Iterator<Item = NodeId> {
        self.reference_log.committed_entries().iter().filter_map(|committed| match &committed.entry.payload {
            Payload::Proposal(Proposal { command: Command::NodeDown { node, .. }, .. }) => Some(*node),
            Payload::Proposal(_) | Payload::Blank | Payload::Members(_) => None,
        })
    }
}

/// Writes at a fixed rate, without waiting for responses.
async fn write(clients: Clients, mut random: Random) {
    while !clients.stopped.load(Ordering::Relaxed) {
        if let Some((node, host)) = random.pick(&clients.network.servers()) {
            let command = clients.commands.random_command(&mut random, *node, host.node.epoch());
            if exceeds_limit(&host.node, &command) {
                continue;
            }
            let (client, node) = (clients.clone(), *node);
            drop(clients.handle.spawn(async move { client.request(node, Request::Write(Box::new(command))).await }));
        }
        sleep(WRITE_INTERVAL).await;
    }
}

/// The average traffic of some nodes, divided by `units`.
#[expect(clippy::cast_precision_loss, reason = "the counts of a run are far below 2^52")]
fn average(traffic: &BTreeMap<NodeId, Traffic>, is_counted: &dyn Fn(NodeId) -> bool, units: u64) -> Rate {
    let counted = || traffic.iter().filter(|(id, _)| is_counted(**id)).map(|(_, traffic)| traffic);
    let divisor = (counted().count() as u64 * units).max(1) as f64;
    Rate {
        messages: counted().map(|traffic| traffic.messages).sum::<u64>() as f64 / divisor,
        bytes: counted().map(|traffic| traffic.bytes).sum::<u64>() as f64 / divisor,
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.1} messages, {:.0} bytes", self.messages, self.bytes)
    }
}

impl fmt::Display for Measurements {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { leader_zone, idle_leader, idle_voter, idle_learner, per_write, .. } = self;
        let Self { elections, failed_writes, false_suspicions, detection, .. } = self;
        writeln!(f, "sent per second while idle: leader {idle_leader}; voter {idle_voter}; learner {idle_learner}")?;
        writeln!(f, "sent per write by the leader, in zone {leader_zone}: {per_write}")?;
        writeln!(f, "before the failure: {elections} elections, {failed_writes} failed writes")?;
        if let Some(bypass) = self.bypass {
            writeln!(f, "failed feeders bypassed after {} ms", bypass.as_millis())?;
        }
        write!(f, "declared down after {} ms; {false_suspicions} false suspicions", detection.as_millis())
    }
}
