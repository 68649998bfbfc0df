//! One simulation: runs the executor, checks each event, injects faults, and ends them.

mod archives;
mod calls;
mod jobs;
mod orphans;
mod partitions;
mod scale;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use plenary_cluster::simulation::{
    Bug, Damage, Disk, DiskEvent, Executor, Group, Handle, Journal, Latency, MemberStatus, Random, Step, member_status,
    plant, sleep,
};
use plenary_directory::directory::Directory;
use plenary_directory::model::NodeId;
use tempfile::TempDir;

pub use self::scale::{Measurements, Rate, Scale};
use crate::archive_clients::Workload;
use crate::archives::{ArchiveCounts, Bucket};
use crate::caller::Caller;
use crate::check::{Checks, ClusterView, Observation, Violation};
use crate::client::{CLIENTS, Clients, TIMEOUT};
use crate::commands::CommandGenerator;
use crate::fault::{Fault, FaultKind};
use crate::history::{History, HistoryEvent, Outcome, Request, RequestId};
use crate::network::Network;
use crate::plan::Plan;
use crate::process::Process;
use crate::reference_log::ReferenceLog;
use crate::trace::Trace;
use crate::{invariants, nemesis};

const FIRST_NODE: NodeId = NodeId::new(1);

/// The task group that controls the simulation.
const CONTROLLER: Group = Group(3);

/// The task group of the probe client, which sends a write to every node after the faults have ended.
const PROBE: Group = Group(4);

/// The first task group number for node processes. Each process gets its own group.
const PROCESSES: u64 = 100;

/// The deadline for the cluster to start. No faults are injected until it has.
const START_DEADLINE: Duration = Duration::from_secs(40);

/// How long the cluster may take to recover after the faults.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(30);

/// After this many steps without the clock advancing, a task is assumed to be in an endless loop.
const MAX_IDLE_STEPS: u64 = 2_000_000;

/// The parameters of a simulation.
#[derive(Debug, Clone, Copy, Default)]
pub struct Settings {
    /// The seed.
    pub seed: u64,
    /// A bug to plant.
    pub bug: Option<Bug>,
    /// If set, measures a cluster of this shape, with one failure and no other faults.
    pub scale: Option<Scale>,
    /// If set, runs this many rounds of partitions and no other faults. Nodes must agree soon after each round.
    pub partition_rounds: Option<u64>,
    /// Whether meetings move into archives, while clients write to them and erase people.
    pub archives: bool,
    /// Whether to run calls through slow disks, a slow node and chains of failovers, with no other faults.
    pub calls: bool,
    /// Whether classes are recorded, and nodes claim their composites.
    pub jobs: bool,
    /// Whether to keep the trace as text.
    pub keep_trace: bool,
}

/// Counters of a simulation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Counts {
    /// Lines of the trace.
    pub lines: u64,
    /// Steps of the executor.
    pub steps: u64,
    /// Committed entries.
    pub committed: u64,
    /// Requests.
    pub requests: u64,
    /// Requests with unknown outcome.
    pub unknown: u64,
    /// Installed snapshots.
    pub installed: u64,
    /// How often a node applied what it got through the replication tree.
    pub fed: u64,
    /// Elected leaders.
    pub leaders: u64,
    /// Faults by kind.
    pub faults: BTreeMap<FaultKind, u64>,
    /// The number of recovery phases, in which all faults are ended.
    pub recoveries: u64,
    /// The longest time that the nodes took to agree and accept writes after all faults had ended.
    pub longest_recovery: Duration,
    /// What happened to archives.
    pub archives: ArchiveCounts,
    /// Background jobs, and their failed attempts.
    pub jobs: u64,
    pub postponed_jobs: u64,
    /// Simulated time.
    pub time: Duration,
}

/// The result of a simulation.
#[derive(Debug, Clone)]
pub struct Report {
    /// The seed.
    pub seed: u64,
    /// A hash of the trace.
    pub hash: String,
    /// The first violation of an invariant.
    pub violation: Option<Violation>,
    pub counts: Counts,
    /// The results of a simulation with [`Settings::scale`].
    pub measurements: Option<Measurements>,
    /// The trace, if it was requested.
    pub trace: Vec<String>,
}

/// Runs a simulation until its end or the first violation.
///
/// # Panics
/// When no folder for snapshots can be created.
#[must_use]
pub fn simulate(settings: Settings) -> Report {
    plant(settings.bug);
    let mut simulation = Simulation::new(settings);
    let measurements = simulation.run();
    let report = simulation.finish(measurements);
    plant(None);
    report
}

/// The simulation's record of a node, which may or may not be running.
struct Slot {
    disk: Disk,
    process: u64,
    group: Group,
    up: bool,
    paused: bool,
    skew: Arc<AtomicI64>,
    member_status: Option<MemberStatus>,
    stopped: bool,
}

struct Simulation {
    seed: u64,
    plan: Plan,
    partition_rounds: Option<u64>,
    scale: Option<Scale>,
    executor: Executor,
    handle: Handle,
    random: Random,
    network: Network,
    journal: Journal,
    history: History,
    commands: CommandGenerator,
    clients: Clients,
    has_calls: bool,
    has_jobs: bool,
    callers: Vec<Caller>,
    slots: BTreeMap<NodeId, Slot>,
    /// The node of each process's task group.
    groups: BTreeMap<Group, NodeId>,
    disks: BTreeMap<NodeId, Disk>,
    damaged: BTreeSet<NodeId>,
    reference_log: ReferenceLog,
    checks: Checks,
    requests: BTreeMap<RequestId, Request>,
    recovered: BTreeSet<NodeId>,
    /// The recoveries that are now due, such as restarting or resuming a node.
    recoveries: Arc<parking_lot::Mutex<Vec<Recovery>>>,
    new_nodes: Arc<parking_lot::Mutex<Vec<NodeId>>>,
    trace: Trace,
    counts: Counts,
    folder: TempDir,
    processes: u64,
}

/// The end of a temporary fault.
#[derive(Debug, Clone, Copy)]
enum Recovery {
    Start(NodeId, u64),
    Resume(NodeId, u64),
    /// Ends a partition, unless another fault has been injected since it began.
    EndPartition(u64),
}

impl Simulation {
    fn new(settings: Settings) -> Self {
        let mut random = Random::new(settings.seed);
        let mut plan = Plan::draw(&mut random.fork());
        if let Some(scale) = settings.scale {
            plan = plan.without_faults(scale.nodes);
        }
        if settings.calls {
            plan = plan.without_faults([3, 5, 12][random.index(3)]);
        }
        if settings.partition_rounds.is_some() {
            plan.late = 0;
        }
        let mut invariants = invariants::general();
        if settings.archives {
            // Most of the load comes from the clients of the `Workload`.
            plan.clients = 1;
            invariants.extend(invariants::of_archives());
        }
        let executor = Executor::new(random.fork());
        let handle = executor.handle();
        let (history, commands) = (History::default(), CommandGenerator::default());
        let network = Network::new(handle.clone(), history.clone(), random.fork());
        let clients = Clients {
            handle: handle.clone(),
            network: network.clone(),
            history: history.clone(),
            commands: commands.clone(),
            bucket: settings.archives.then(|| Bucket::new(random.fork())),
            next_request_id: Arc::default(),
            timeout: TIMEOUT,
            stopped: Arc::new(AtomicBool::new(false)),
        };
        Self {
            seed: settings.seed,
            plan,
            partition_rounds: settings.partition_rounds,
            scale: settings.scale,
            executor,
            handle,
            random,
            network,
            journal: Journal::default(),
            history,
            commands,
            clients,
            has_calls: settings.calls,
            has_jobs: settings.jobs,
            callers: Vec::new(),
            slots: BTreeMap::new(),
            groups: BTreeMap::new(),
            disks: BTreeMap::new(),
            damaged: BTreeSet::new(),
            reference_log: ReferenceLog::default(),
            checks: Checks::new(invariants),
            requests: BTreeMap::new(),
            recovered: BTreeSet::new(),
            recoveries: Arc::default(),
            new_nodes: Arc::default(),
            trace: Trace::new(settings.keep_trace),
            counts: Counts::default(),
            folder: scratch(),
            processes: 0,
        }
    }

    fn run(&mut self) -> Option<Measurements> {
        self.start_cluster();
        if let Some(scale) = self.scale {
            return Some(self.measure(scale));
        }
        match self.partition_rounds {
            Some(rounds) => self.run_partitions(rounds),
            None if self.has_calls => self.run_calls(),
            None => self.run_faults(),
        }
        if self.clients.bucket.is_some() {
            self.archive_everything();
        }
        if self.has_jobs {
            self.expect_jobs_done_once();
        }
        None
    }

    /// Injects faults of all kinds while clients send requests, and then lets the cluster recover.
    fn run_faults(&mut self) {
        self.begin_requests();
        let Plan { chaos, between_faults, late, .. } = self.plan;
        if let Some(between_faults) = between_faults {
            let acts = nemesis::run(self.random.fork(), self.history.clone(), chaos, between_faults, late);
            drop(self.handle.spawn_in(CONTROLLER, acts));
        }
        let until = self.handle.now() + chaos;
        self.drive(until, |_| false);
        self.heal(RECOVERY_TIMEOUT);
    }

    /// Switches the network to its planned quality, and lets clients start sending requests.
    fn begin_requests(&mut self) {
        let (loss, duplicates, delay) = (self.plan.loss, self.plan.duplicates, self.plan.delay);
        self.network.set_quality(loss, duplicates, delay);
        self.clients.stopped = Arc::new(AtomicBool::new(false));
        for _ in 0..self.plan.clients {
            let task = self.clients.clone().run(self.random.fork());
            drop(self.handle.spawn_in(CLIENTS, task));
        }
        if self.clients.bucket.is_some() {
            Workload::start(&self.clients, &mut self.random);
        }
        if self.has_jobs {
            crate::jobs::start(&self.clients, &mut self.random);
        }
    }

    /// Creates the cluster and admits the other nodes, without faults.
    fn start_cluster(&mut self) {
        self.add(FIRST_NODE);
        let early = self.plan.nodes - self.plan.late;
        self.admit_nodes(early - 1);
        let wanted = voters_of(early);
        let up = self.drive(START_DEADLINE, |simulation| {
            let last = simulation.reference_log.committed_entries().last();
            last.is_some_and(|last| voters(&last.config.voters) == wanted && last.state.nodes().count() == early)
        });
        if !up && self.checks.violation.is_none() {
            let message = format!("{early} nodes did not form a cluster within {} s", START_DEADLINE.as_secs());
            self.checks.report(self.handle.now(), "liveness", "a cluster without faults starts", message);
        }
    }

    fn admit_nodes(&mut self, count: usize) {
        let (clients, new_nodes, mut random) = (self.clients.clone(), Arc::clone(&self.new_nodes), self.random.fork());
        drop(self.handle.spawn_in(CONTROLLER, async move {
            for _ in 0..count {
                let node = clients.admit(&mut random).await;
                new_nodes.lock().push(node);
            }
        }));
    }

    /// Adds a node with an empty disk.
    fn add(&mut self, id: NodeId) {
        let folder = self.folder.path().join(id.to_string());
        let disk = Disk::new(id, &folder, self.journal.clone(), self.random.fork(), self.plan.latency);
        let skew = i64::try_from(self.random.below(self.plan.skew + 1)).unwrap_or(0);
        self.disks.insert(id, disk.clone());
        if self.scale.is_some_and(|scale| scale.has_zones) {
            self.network.assign_zone(id);
        }
        let slot = Slot {
            disk,
            process: 0,
            group: Group::default(),
            up: false,
            paused: false,
            skew: Arc::new(AtomicI64::new(skew)),
            member_status: None,
            stopped: false,
        };
        self.slots.insert(id, slot);
        self.start(id);
    }

    fn start(&mut self, id: NodeId) {
        let Some(slot) = self.slots.get_mut(&id).filter(|slot| !slot.up) else { return };
        self.processes += 1;
        slot.process = self.processes;
        slot.group = Group(PROCESSES + self.processes);
        self.groups.insert(slot.group, id);
        (slot.up, slot.paused, slot.stopped, slot.member_status) = (true, false, false, None);
        let process = Process {
            id,
            process: slot.process,
            group: slot.group,
            disk: slot.disk.clone(),
            tuning: self.plan.tuning,
            network: self.network.clone(),
            history: self.history.clone(),
            skew: Arc::clone(&slot.skew),
            founds: id == FIRST_NODE && slot.process == 1,
            bucket: self.clients.bucket.clone(),
        };
        drop(self.handle.spawn_in(slot.group, process.run()));
    }

    fn crash(&mut self, id: NodeId) {
        let Some(slot) = self.slots.get_mut(&id).filter(|slot| slot.up) else { return };
        slot.up = false;
        // Hold the last reference to the node until its tasks are killed, so that its threads end here.
        let host = self.network.disconnect(id);
        slot.disk.crash();
        self.handle.kill(slot.group);
        drop(host);
        self.handle.kill(slot.group);
    }

    /// Runs until the time `until`, until `done` returns true, or until a violation. Returns whether `done` was met.
    fn drive(&mut self, until: Duration, done: impl Fn(&Self) -> bool) -> bool {
        let mut spinning = 0;
        // The virtual clock jumps from timer to timer, so add a timer to make it stop at `until`.
        drop(self.handle.spawn_in(CONTROLLER, sleep(until.saturating_sub(self.handle.now()))));
        while self.handle.now() < until && self.checks.violation.is_none() {
            let step = self.executor.step();
            self.counts.steps += 1;
            match step {
                Step::Polled(group) => {
                    spinning += 1;
                    self.check_node(group);
                }
                Step::Moved => spinning = 0,
                Step::Idle => return done(self),
            }
            if spinning > MAX_IDLE_STEPS {
                let message =
                    format!("{MAX_IDLE_STEPS} steps without progress of the clock at {:?}", self.handle.now());
                self.checks.report(self.handle.now(), "liveness", "waiting tasks must not use the CPU", message);
            }
            if self.process_step() && done(self) {
                return true;
            }
        }
        false
    }

    /// Processes the events and panics from one executor step. Returns true if there were any events.
    fn process_step(&mut self) -> bool {
        let (seen, event) = (self.journal.take(), self.history.take());
        let something = !seen.is_empty() || !event.is_empty();
        for seen in seen {
            self.observe(&seen);
        }
        for event in event {
            self.record_event(event);
        }
        for (group, message) in self.handle.take_panics() {
            self.panicked(group, &message);
        }
        let recoveries = std::mem::take(&mut *self.recoveries.lock());
        for one in recoveries {
            self.recover(one);
        }
        let new_nodes = std::mem::take(&mut *self.new_nodes.lock());
        for id in new_nodes {
            self.add(id);
        }
        something
    }

    fn check(&mut self, observation: &Observation<'_>) {
        let Self { reference_log, disks, damaged, checks, handle, clients, .. } = self;
        let view = ClusterView { reference_log, disks, damaged, bucket: clients.bucket.as_ref() };
        checks.observe(handle.now(), observation, &view);
    }

    fn observe(&mut self, seen: &DiskEvent) {
        self.trace.add(self.handle.now(), seen);
        match seen {
            DiskEvent::Appended { entry, previous, .. } => self.reference_log.append(entry, *previous),
            DiskEvent::Applied { node, id, installed, .. } => {
                self.counts.fed += u64::from(self.feeder(*node).is_some());
                self.counts.installed += u64::from(*installed);
                self.commit(*id);
            }
            DiskEvent::Cut { .. }
            | DiskEvent::Purged { .. }
            | DiskEvent::Synced { .. }
            | DiskEvent::Voted { .. }
            | DiskEvent::Opened { .. }
            | DiskEvent::Refused { .. } => {}
        }
        self.check(&Observation::Disk(seen));
    }

    /// Adds the entries up to `id`, which a node has just applied, to the reference log.
    fn commit(&mut self, id: plenary_cluster::simulation::LogId) {
        let now = self.handle.now();
        let first = match self.reference_log.extend(id) {
            Ok(first) => first,
            Err(message) => {
                let source = "Raft §5.4.3, state machine safety: no other entry is ever applied at an index";
                self.checks.report(now, "state_machine_safety", source, message);
                return;
            }
        };
        let Self { reference_log, disks, damaged, checks, clients, .. } = self;
        let view = ClusterView { reference_log, disks, damaged, bucket: clients.bucket.as_ref() };
        for committed in reference_log.committed_entries().get(first..).unwrap_or_default() {
            let before = committed.id().index.checked_sub(1).and_then(|index| reference_log.at(index));
            if let (Some(bucket), Some(before)) = (view.bucket, before) {
                bucket.delete_released(&before.state, committed);
            }
            let holders = disks.iter().filter(|(_, disk)| disk.holds(committed.id())).map(|(id, _)| *id).collect();
            checks.observe(now, &Observation::Committed { committed, holders: &holders }, &view);
        }
    }

    fn record_event(&mut self, event: HistoryEvent) {
        self.trace.add(self.handle.now(), &event);
        match event {
            HistoryEvent::Requested { request_id, request, .. } => {
                self.counts.requests += 1;
                self.check(&Observation::Requested { request_id, request: &request });
                self.requests.insert(request_id, request);
            }
            HistoryEvent::Responded { request_id, outcome } => {
                self.counts.unknown += u64::from(matches!(outcome, Outcome::Unknown));
                if let Some(request) = self.requests.remove(&request_id) {
                    self.check(&Observation::Responded { request_id, request: &request, outcome: &outcome });
                }
            }
            HistoryEvent::Followed { node, after, upto, events } => {
                self.check(&Observation::Followed { node, after, upto, events: events.as_deref() });
            }
            HistoryEvent::NotStarted { node, reason } => self.check(&Observation::Stopped { node, reason: &reason }),
            // Clients declare nodes down at random if they know their epochs, which would look like false suspicions.
            HistoryEvent::Registered { .. } if self.scale.is_some() || self.has_calls => {}
            HistoryEvent::Registered { node, epoch } => self.commands.registered(node, epoch),
            HistoryEvent::Recovered { node } => drop(self.recovered.insert(node)),
            HistoryEvent::Fault(fault) => self.inject(fault),
            HistoryEvent::Delivered { .. } | HistoryEvent::Started { .. } => {}
        }
    }

    /// Checks whether the node whose task just ran has become leader or has stopped.
    fn check_node(&mut self, group: Group) {
        let Some(id) = self.groups.get(&group) else { return };
        let Some(slot) = self.slots.get_mut(id).filter(|slot| slot.up && slot.group == group) else { return };
        let Some(host) = self.network.host(*id) else { return };
        let now = member_status(&host.node);
        if slot.member_status == Some(now) {
            return;
        }
        let led = slot.member_status.is_some_and(|before| before.leads && before.ballot == now.ballot);
        slot.member_status = Some(now);
        let (node, process, stopped) = (*id, slot.process, now.stopped && !slot.stopped);
        slot.stopped |= now.stopped;
        if now.leads && !led {
            self.counts.leaders += 1;
            self.trace.add(self.handle.now(), format_args!("{node} leads by {}", now.ballot));
            self.check(&Observation::Leads { node, process, ballot: now.ballot });
        }
        if stopped {
            self.check(&Observation::Stopped { node, reason: "raft has stopped" });
        }
    }

    fn panicked(&mut self, group: Group, message: &str) {
        let found = self.slots.iter().find(|(_, slot)| slot.group == group).map(|(id, _)| *id);
        self.trace.add(self.handle.now(), format_args!("panic in {group:?}: {message}"));
        let node = found.unwrap_or(NodeId::new(0));
        self.check(&Observation::Stopped { node, reason: message });
    }

    fn recover(&mut self, one: Recovery) {
        match one {
            Recovery::Start(id, process) => {
                if self.slots.get(&id).is_some_and(|slot| slot.process == process) {
                    self.trace.add(self.handle.now(), format_args!("{id} restarts"));
                    self.start(id);
                }
            }
            Recovery::EndPartition(faults) => {
                if faults == self.counts.faults.values().sum::<u64>() {
                    self.network.heal();
                    self.trace.add(self.handle.now(), "partitions end");
                }
            }
            Recovery::Resume(id, process) => {
                if let Some(slot) = self.slots.get_mut(&id).filter(|slot| slot.process == process && slot.paused) {
                    slot.paused = false;
                    self.handle.resume(slot.group);
                    self.trace.add(self.handle.now(), format_args!("{id} continues"));
                }
            }
        }
    }

    fn schedule(&self, time: Duration, one: Recovery) {
        let recoveries = Arc::clone(&self.recoveries);
        drop(self.handle.spawn_in(CONTROLLER, async move {
            sleep(time).await;
            recoveries.lock().push(one);
        }));
    }

    fn feeder(&self, id: NodeId) -> Option<NodeId> {
        self.network.host(id)?.node.feeder()
    }

    fn leader(&self) -> Option<NodeId> {
        let leads = |slot: &Slot| slot.up && slot.member_status.is_some_and(|member_status| member_status.leads);
        let leaders = self.slots.iter().filter(|(_, slot)| leads(slot));
        leaders.max_by_key(|(_, slot)| slot.member_status.map(|member_status| member_status.ballot)).map(|(id, _)| *id)
    }

    /// Injects a fault.
    fn inject(&mut self, fault: Fault) {
        *self.counts.faults.entry(fault.kind).or_default() += 1;
        let ids: Vec<NodeId> = self.slots.keys().copied().collect();
        let mut random = Random::new(fault.lot);
        let leader = self.leader();
        // Favour the leader as the victim, because faults have the largest effect there.
        let anyone = random.pick(&ids).copied();
        let victim = if random.chance(40) { leader.or(anyone) } else { anyone };
        let Some(victim) = victim else { return };
        match fault.kind {
            FaultKind::Minority | FaultKind::LeaderAlone | FaultKind::Bridge | FaultKind::OneWay => {
                if random.chance(60) {
                    self.network.heal();
                }
                self.network.cut(nemesis::links(fault, &ids, leader));
                self.schedule(fault.time, Recovery::EndPartition(self.counts.faults.values().sum()));
            }
            FaultKind::EndPartition => self.network.heal(),
            FaultKind::Pause => self.pause(victim, fault.time),
            FaultKind::Crash => self.crash_for(victim, fault.time),
            FaultKind::CrashAll => {
                for id in ids {
                    let time = fault.time.mul_f64(0.2) + random.time(Duration::ZERO, Duration::from_secs(1));
                    self.crash_for(id, time);
                }
            }
            FaultKind::SlowDisk => self.slow_disk(victim, &mut random),
            FaultKind::NetworkQuality => self.change_network_quality(&mut random),
            FaultKind::ClockJump => self.change_clock(victim, &mut random),
            FaultKind::Damage => self.damage_disk(victim, &mut random),
            FaultKind::Newcomer => self.admit_nodes(1),
            FaultKind::Transfer => self.transfer(leader, victim),
        }
    }

    fn pause(&mut self, id: NodeId, time: Duration) {
        let Some(slot) = self.slots.get_mut(&id).filter(|slot| slot.up && !slot.paused) else { return };
        slot.paused = true;
        let (group, process) = (slot.group, slot.process);
        self.handle.pause(group);
        self.schedule(time, Recovery::Resume(id, process));
    }

    fn crash_for(&mut self, id: NodeId, time: Duration) {
        let Some(slot) = self.slots.get(&id).filter(|slot| slot.up) else { return };
        let process = slot.process;
        self.crash(id);
        self.schedule(time, Recovery::Start(id, process));
    }

    fn slow_disk(&self, id: NodeId, random: &mut Random) {
        let slow = Latency {
            least: Duration::from_millis(20),
            most: Duration::from_millis(250),
            rare: Duration::from_secs(2),
        };
        if let Some(slot) = self.slots.get(&id) {
            slot.disk.set_latency(if random.chance(60) { slow } else { self.plan.latency });
        }
    }

    fn change_network_quality(&self, random: &mut Random) {
        let (loss, duplicates) = ([0, 5, 30][random.index(3)], [0, 10][random.index(2)]);
        let most = Duration::from_millis([2, 40, 400][random.index(3)]);
        self.network.set_quality(loss, duplicates, (Duration::from_micros(200), most));
    }

    fn change_clock(&self, id: NodeId, random: &mut Random) {
        if let Some(slot) = self.slots.get(&id) {
            let far = i64::try_from(random.below(7_200_000)).unwrap_or(0) - 3_600_000;
            slot.skew.store(far, Ordering::Relaxed);
        }
    }

    /// Damages a node's disk, at most once per simulation. The node loses its log, which Raft tolerates for a minority.
    fn damage_disk(&mut self, id: NodeId, random: &mut Random) {
        let config = self.reference_log.committed_entries().last().map(|committed| Arc::clone(&committed.config));
        let spare = config.is_some_and(|config| config.voters.len() == 1 && voters(&config.voters) >= 3);
        if !self.damaged.is_empty() || !spare || !self.slots.get(&id).is_some_and(|slot| slot.up) {
            return;
        }
        self.crash(id);
        let damage_disk = if random.chance(50) { Damage::Rot } else { Damage::ShortTail };
        let (damaged, process) = match self.slots.get(&id) {
            Some(slot) => (slot.disk.harm(damage_disk), slot.process),
            None => return,
        };
        if damaged {
            self.damaged.insert(id);
        }
        self.schedule(Duration::from_millis(200), Recovery::Start(id, process));
    }

    fn transfer(&self, leader: Option<NodeId>, to: NodeId) {
        let Some(host) = leader.filter(|leader| *leader != to).and_then(|leader| self.network.host(leader)) else {
            return;
        };
        drop(self.handle.spawn_in(host.group, async move { drop(host.node.transfer_leadership(Some(to)).await) }));
    }

    /// Ends all faults and expects the cluster to recover in time: all nodes agree, and every node accepts writes.
    fn heal(&mut self, within: Duration) {
        if self.checks.violation.is_some() {
            return;
        }
        self.trace.add(self.handle.now(), "healing");
        self.network.heal();
        self.network.set_quality(0, 0, (Duration::from_micros(200), Duration::from_millis(2)));
        let ids: Vec<NodeId> = self.slots.keys().copied().collect();
        for id in ids {
            let Some(slot) = self.slots.get_mut(&id) else { continue };
            slot.disk.set_latency(self.plan.latency);
            if slot.paused {
                slot.paused = false;
                self.handle.resume(slot.group);
            }
            self.start(id);
        }
        self.clients.stopped.store(true, Ordering::Relaxed);
        self.recovered.clear();
        let clients = (self.clients.clone(), self.random.fork());
        drop(self.handle.spawn_in(PROBE, probe(clients.0, clients.1)));
        let began = self.handle.now();
        self.drive(began + within, |simulation| {
            let have_written = simulation.recovered.len() + simulation.damaged.len() >= simulation.slots.len();
            have_written && simulation.unrecovered().is_empty()
        });
        self.handle.kill(PROBE);
        self.counts.recoveries += 1;
        self.counts.longest_recovery = self.counts.longest_recovery.max(self.handle.now() - began);
        if self.checks.violation.is_none() {
            let unrecovered = self.unrecovered();
            self.check(&Observation::Healed { within, unrecovered: &unrecovered });
            self.expect_no_orphans();
        }
    }

    /// The problems that remain after the faults.
    fn unrecovered(&self) -> Vec<String> {
        let mut unrecovered = self.problems_of_calls();
        let tip = self.reference_log.committed_entries().len() as u64;
        for (id, slot) in self.slots.iter().filter(|(id, _)| !self.damaged.contains(id)) {
            let Some(host) = self.network.host(*id).filter(|_| slot.up) else {
                unrecovered.push(format!("{id} is not running"));
                continue;
            };
            if !self.recovered.contains(id) {
                unrecovered.push(format!("{id} has not accepted a write since"));
            }
            let at = host.node.read_local().revision();
            if at + 1 != tip {
                unrecovered.push(format!("{id} has applied up to {at}, but {} entries are committed", tip));
            }
            if host.node.must_register() {
                unrecovered.push(format!("{id} has no current epoch"));
            }
        }
        unrecovered
    }

    fn finish(self, measurements: Option<Measurements>) -> Report {
        let Self { seed, mut counts, trace, handle, executor, checks, reference_log, folder, network, .. } = self;
        counts.time = handle.now();
        counts.committed = reference_log.committed_entries().len() as u64;
        counts.archives = ArchiveCounts::of(&reference_log);
        counts.lines = trace.count;
        for (id, _) in network.hosts() {
            drop(network.disconnect(id));
        }
        drop(executor);
        drop(folder);
        let (hash, trace) = trace.finish();
        Report { seed, hash, violation: checks.violation, counts, measurements, trace }
    }
}

/// Runs after the faults have ended, and sends writes to every node until each node has answered one.
async fn probe(clients: Clients, mut random: Random) {
    let mut left: Vec<NodeId> = clients.network.servers().into_iter().map(|(id, _)| id).collect();
    let mut seen: BTreeSet<NodeId> = left.iter().copied().collect();
    loop {
        for (id, _) in clients.network.servers() {
            if seen.insert(id) {
                left.push(id);
            }
        }
        let Some(node) = left.first().copied() else {
            sleep(Duration::from_millis(100)).await;
            continue;
        };
        let command = clients.commands.random_command(&mut random, node, 0);
        match clients.request(node, Request::Write(Box::new(command))).await {
            Some(Outcome::Written { .. } | Outcome::Rejected(_)) => {
                clients.history.record(HistoryEvent::Recovered { node });
                left.remove(0);
            }
            Some(Outcome::Unknown | Outcome::State(_)) | None => {
                left.rotate_left(1);
                sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

fn voters(sets: &[BTreeSet<NodeId>]) -> usize {
    match sets {
        [only] => only.len(),
        _ => 0,
    }
}

/// The number of voters in a cluster of this size without faults.
const fn voters_of(nodes: usize) -> usize {
    match nodes {
        0..3 => 1,
        3 | 4 => 3,
        _ => 5,
    }
}

/// Creates a temporary folder for snapshot files, in memory if possible, since they are not needed afterwards.
fn scratch() -> TempDir {
    let mut builder = tempfile::Builder::new();
    builder.prefix("plenary-simulation-");
    builder.tempdir_in("/dev/shm").or_else(|_| builder.tempdir()).expect("a folder for snapshots")
}
