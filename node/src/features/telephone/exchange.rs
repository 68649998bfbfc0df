//! The loop around a node's SIP agent: it starts a task for each call, and follows the directory's takeovers.

use std::collections::{BTreeMap, HashMap};
use std::net::UdpSocket;
use std::sync::Arc;
use std::time::Duration;

use metrics::counter;
use plenary_directory::state::{CallId, TelephoneCall};
use plenary_telephone::{
    Agent, AgentInput, AgentOutput, CallKey, Dialog, Ending, Farewell, Local, Refusal, RegistrationStatus, Role, Trunk,
};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, sleep_until, timeout};
use tokio_rustls::TlsConnector;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::call::{self, Order, Start};
use super::capacity::{Capacity, LOAD_INTERVAL};
use super::guesses::Guesses;
use super::record::Record;
use super::servers::{self, Servers, Trunks};
use super::status::Outcome;
use super::succession::{Duty, Succession};
use super::transport::{Event, Transports};
use super::{RtpPorts, Services, SipPorts, settings};
use crate::certificates::Certificates;
use crate::config::Config;
use crate::link::LinkThreads;
use crate::workers::driver::reachability::Reachability;

/// A shorter time without a quorum is only an election.
const ISOLATED_AFTER: Duration = Duration::from_secs(2);
/// After a longer stall, SIP's timers wait as long again, so that the node first learns which calls it still has.
const MAX_LATENESS: Duration = Duration::from_secs(1);
/// The time that the last node of a cluster takes to hang up.
const HANG_UP_TIME: Duration = Duration::from_secs(1);
/// The keys and renegotiations that may wait for a call's task.
const MAX_ORDERS: usize = 64;

pub(crate) struct Exchange {
    services: Arc<Services>,
    trunks: Trunks,
    servers: Servers,
    guesses: BTreeMap<String, Arc<Guesses>>,
    agent: Agent,
    transports: Transports,
    succession: Succession,
    capacity: Capacity,
    running: HashMap<CallKey, Running>,
    by_id: HashMap<CallId, CallKey>,
    quorum_at: Instant,
    threads: LinkThreads,
    tasks: JoinSet<Option<Farewell>>,
    /// The call of each task.
    keys: HashMap<tokio::task::Id, CallKey>,
    probes: (mpsc::Sender<CallKey>, mpsc::Receiver<CallKey>),
    /// The common origin of all calls' frames.
    started: Instant,
}

struct Running {
    id: CallId,
    orders: mpsc::Sender<Order>,
    /// The reason for the metrics, once this node hangs up.
    reason: &'static str,
}

impl Exchange {
    pub(crate) fn new(
        services: Services,
        whole: &Config,
        (local, ports): (Local, SipPorts),
        certificates: Option<Arc<Certificates>>,
        reachability: Arc<Reachability>,
    ) -> anyhow::Result<Self> {
        let (services, started, threads) = (Arc::new(services), Instant::now(), LinkThreads::for_calls()?);
        let config = &whole.telephone;
        let trunks: Trunks = settings::trunks(config)?.into_iter().map(Arc::new).collect();
        let connectors =
            config.trunks.iter().map(|one| settings::tls_client(one).map(|tls| TlsConnector::from(Arc::new(tls))));
        let connectors = connectors.collect::<Result<_, _>>()?;
        let rtp = RtpPorts::new(config.listen.ip(), settings::media_ports(config)?);
        for trunk in trunks.iter().filter(|trunk| trunk.account.is_some()) {
            services.status.note_registration(&trunk.name, RegistrationStatus::Elsewhere);
        }
        Ok(Self {
            guesses: trunks
                .iter()
                .map(|one| (one.name.clone(), Arc::new(Guesses::new(config.wrong_codes_per_minute))))
                .collect(),
            agent: Agent::new(started.into_std(), local, Arc::clone(&trunks), rand::random()),
            transports: Transports::new(ports, certificates, connectors, reachability, Arc::clone(&services.status)),
            succession: Succession::new(Arc::clone(&services)),
            capacity: Capacity::new(rtp, whole, threads.handle().metrics().num_workers()),
            servers: Servers::default(),
            running: HashMap::new(),
            by_id: HashMap::new(),
            quorum_at: started,
            services,
            trunks,
            threads,
            tasks: JoinSet::new(),
            keys: HashMap::new(),
            probes: mpsc::channel(MAX_ORDERS),
            started,
        })
    }

    pub(crate) async fn run(mut self, cancelled: CancellationToken) {
        let (mut lookups, mut ticks, mut timers_from) = (JoinSet::new(), interval(LOAD_INTERVAL), self.started);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        lookups.spawn(servers::look_up(Arc::clone(&self.trunks), Arc::clone(&self.services.status)));
        loop {
            let due = self.agent.poll_timeout().map(|due| timers_from.max(due.into()));
            tokio::select! {
                () = cancelled.cancelled() => return self.stop().await,
                Some(Ok((found, delay))) = lookups.join_next() => {
                    let trunks = self.servers.update(&self.trunks, found);
                    self.set_trunks(trunks);
                    let lookup = servers::look_up(Arc::clone(&self.trunks), Arc::clone(&self.services.status));
                    lookups.spawn(async move {
                        sleep(delay).await;
                        lookup.await
                    });
                }
                event = self.transports.next(&self.trunks) => self.handle_event(event),
                duties = self.succession.next() => self.handle_duties(duties),
                Some(call) = self.probes.1.recv() => self.input(AgentInput::Probe(call)),
                Some(ended) = self.tasks.join_next_with_id() => match ended {
                    Ok((task, farewell)) => self.handle_finished(task, farewell),
                    Err(panic) => self.handle_finished(panic.id(), Some(Farewell::Refused(Refusal::Unavailable))),
                },
                _ = ticks.tick() => {
                    self.capacity.measure_load(&self.services.media.workers());
                    self.update_role();
                }
                () = sleep_until(due.unwrap_or(self.started)), if due.is_some() => {
                    if self.running.is_empty() || due.is_none_or(|due| due.elapsed() < MAX_LATENESS) {
                        self.input(AgentInput::Timeout);
                    } else {
                        timers_from = Instant::now() + MAX_LATENESS;
                    }
                }
            }
            self.carry_out();
        }
    }

    /// Calls are left to a successor. Without one, they are hung up.
    async fn stop(mut self) {
        if !self.succession.has_successor() {
            for call in Vec::from_iter(self.running.keys().copied()) {
                self.input(AgentInput::HangUp(call));
            }
            self.carry_out();
        }
        for running in self.running.values() {
            drop(running.orders.try_send(Order::Release));
        }
        let finish = futures_util::future::join(self.transports.close(), self.succession.finish());
        drop(timeout(HANG_UP_TIME, finish).await);
    }

    fn set_trunks(&mut self, trunks: Trunks) {
        self.trunks = trunks;
        self.input(AgentInput::Trunks(Arc::clone(&self.trunks)));
    }

    fn update_role(&mut self) {
        if self.services.directory.status().quorum {
            self.quorum_at = Instant::now();
        }
        let role = if self.quorum_at.elapsed() < ISOLATED_AFTER { self.succession.role() } else { Role::Isolated };
        self.input(AgentInput::Role(role));
    }

    fn input(&mut self, input: AgentInput) {
        self.agent.handle_input(Instant::now().into_std(), input);
    }

    fn handle_event(&mut self, event: Event) {
        match event {
            Event::Message(flow, message) => {
                self.agent.handle_message(Instant::now().into_std(), flow, message, &mut self.capacity)
            }
            Event::Closed(flow, error) => {
                for trunk in self.trunks.iter().filter(|trunk| trunk.has(flow.peer.ip())) {
                    error.iter().for_each(|error| {
                        self.services.status.note_network(&trunk.name, Some(format!("{}: {error}", flow.peer)))
                    });
                }
                self.input(AgentInput::Closed(flow));
            }
        }
    }

    fn handle_duties(&mut self, duties: Vec<Duty>) {
        self.update_role();
        for duty in duties {
            match duty {
                Duty::Release(id) => {
                    let Some(call) = self.by_id.get(&id).copied() else { continue };
                    self.order(call, Order::Release);
                    self.forget(call);
                    self.input(AgentInput::Release(call));
                }
                Duty::Continue(call) => {
                    if self.take_over(&call).is_none() {
                        tracing::warn!(call = %call.id, "a call is lost: this node lacks its trunk, or a free port in `telephone.media_ports`");
                        self.succession.end(call.id);
                    }
                }
            }
        }
    }

    fn take_over(&mut self, stored: &TelephoneCall) -> Option<()> {
        let record = Record::open(&self.services.secret, stored)?;
        // The server's name may have led to another address on the previous node.
        let peer = record.dialog.peer();
        let lacks = |trunk: &Trunk| trunk.name == record.dialog.trunk && trunk.server.is_some() && !trunk.has(peer);
        if let Some(index) = self.trunks.iter().position(|trunk| lacks(trunk)) {
            let trunks = self.servers.add_earlier(&self.trunks, index, peer);
            self.set_trunks(trunks);
        }
        let (socket, port) = self.capacity.open_port().unzip();
        let call = self.agent.take_over(Instant::now().into_std(), record.dialog.clone(), stored.generation, port)?;
        let age = Duration::from_millis(self.services.clock.now().millis_since(stored.started_at));
        self.start(call, (stored.id, stored.generation), record, socket?, age);
        counter!("plenary_telephone_takeovers_total").increment(1);
        Some(())
    }

    fn handle_confirmed(&mut self, call: CallKey, dialog: Dialog) {
        if let Some(socket) = self.capacity.answered.remove(&call) {
            let id = CallId::from_uuid(Uuid::now_v7());
            self.succession.begin(id);
            self.start(call, (id, 0), Record::new(dialog), socket, Duration::ZERO);
        } else {
            self.order(call, Order::Dialog(Box::new(dialog)));
        }
    }

    fn start(
        &mut self,
        key: CallKey,
        (id, generation): (CallId, u32),
        record: Record,
        socket: UdpSocket,
        age: Duration,
    ) {
        let trunk =
            self.trunks.iter().find(|trunk| trunk.name == record.dialog.trunk).expect("the agent has the same trunks");
        let (sender, orders) = mpsc::channel(MAX_ORDERS);
        self.running.insert(key, Running { id, orders: sender, reason: "stopped" });
        self.by_id.insert(id, key);
        self.capacity.set_running(self.running.len());
        let start = Start {
            services: Arc::clone(&self.services),
            guesses: Arc::clone(&self.guesses[&trunk.name]),
            load: Arc::clone(&self.capacity.load),
            trunk: Arc::clone(trunk),
            probes: self.probes.0.clone(),
            frames_since: self.started,
            key,
            id,
            generation,
            record,
            age,
        };
        self.keys.insert(self.tasks.spawn_on(call::run(start, socket, orders), self.threads.handle()).id(), key);
    }

    fn forget(&mut self, call: CallKey) -> Option<Running> {
        let running = self.running.remove(&call)?;
        self.by_id.remove(&running.id);
        self.capacity.set_running(self.running.len());
        Some(running)
    }

    fn order(&self, call: CallKey, order: Order) {
        if let Some(running) = self.running.get(&call) {
            drop(running.orders.try_send(order));
        }
    }

    fn handle_finished(&mut self, task: tokio::task::Id, farewell: Option<Farewell>) {
        let Some((call, farewell)) = self.keys.remove(&task).zip(farewell) else { return };
        let Some(running) = self.running.get_mut(&call) else { return };
        running.reason = match farewell {
            Farewell::TimeLimit => "time_limit",
            Farewell::Refused(Refusal::UnknownCode) => "wrong_codes",
            Farewell::Refused(Refusal::Ended | Refusal::Removed) => "meeting",
            Farewell::Refused(Refusal::Encrypted | Refusal::Locked | Refusal::Full | Refusal::NotOpen) => "refused",
            Farewell::Refused(Refusal::Unavailable) => "unavailable",
        };
        self.input(AgentInput::HangUp(call));
    }

    fn handle_ended(&mut self, call: CallKey, trunk: usize, ending: Ending) {
        let (running, status, trunk) = (self.forget(call), &self.services.status, &self.trunks[trunk].name);
        self.capacity.answered.remove(&call);
        let reason = match ending {
            Ending::Caller => "caller",
            Ending::Node => running.as_ref().map_or("unavailable", |running| running.reason),
            Ending::Lost => "lost",
            Ending::Unconfirmed => {
                status.note_call(trunk, Outcome::Unconfirmed);
                "unconfirmed"
            }
            Ending::TakeoverFailed => {
                tracing::warn!(trunk, "a trunk did not let this node continue a call; run `plenary doctor`");
                status.note_call(trunk, Outcome::TakeoverFailed);
                "takeover_failed"
            }
        };
        counter!("plenary_telephone_ended_total", "reason" => reason).increment(1);
        running.into_iter().for_each(|running| self.succession.end(running.id));
    }

    fn carry_out(&mut self) {
        while let Some(output) = self.agent.poll_output() {
            match output {
                AgentOutput::Transmit { flow, host, bytes } => self.transports.send(&self.trunks, flow, host, bytes),
                AgentOutput::Confirmed { call, dialog } => self.handle_confirmed(call, *dialog),
                AgentOutput::Key { call, key } => self.order(call, Order::Key(key)),
                AgentOutput::Ended { call, trunk, ending } => self.handle_ended(call, trunk, ending),
                AgentOutput::Unusable { trunk, reason } => {
                    counter!("plenary_telephone_refused_total", "reason" => "unusable").increment(1);
                    self.services.status.note_call(&self.trunks[trunk].name, Outcome::Unusable(reason));
                }
                AgentOutput::Registration { trunk, status } => {
                    if status == RegistrationStatus::Registered {
                        self.services.status.note_network(&self.trunks[trunk].name, None);
                    }
                    self.services.status.note_registration(&self.trunks[trunk].name, status);
                }
            }
        }
    }
}
