//! The loop around a node's SIP agent: it starts a task for each call, and follows the directory's takeovers.

use std::collections::{BTreeMap, HashMap};
use std::net::{IpAddr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use metrics::{counter, gauge};
use plenary_directory::state::{CallId, TelephoneCall};
use plenary_telephone::{
    Agent, AgentInput, AgentOutput, Busy, CallKey, Dialog, Ending, Farewell, Local, Ports, Refusal, RegistrationStatus,
    Trunk,
};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, interval, sleep, sleep_until, timeout};
use tokio_rustls::TlsConnector;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::call::{self, Order, Start};
use super::guesses::Guesses;
use super::record::Record;
use super::status::Outcome;
use super::succession::{Duty, Succession};
use super::transport::{Event, Transports};
use super::{RtpPorts, Services, SipPorts, settings};
use crate::certificates::Certificates;
use crate::config;
use crate::link::LinkThreads;
use crate::workers::driver::reachability::Reachability;

const CALLS_PER_CORE: usize = 200;
/// New callers are refused while the threads for calls are busy for this part of their time.
const MAX_LOAD: f64 = 0.7;
const LOAD_INTERVAL: Duration = Duration::from_millis(500);
/// How often the names of servers are looked up, and how soon after a failure.
const RESOLVE_INTERVALS: (Duration, Duration) = (Duration::from_mins(1), Duration::from_secs(5));
/// A provider's name can lead to another server each time, so the earlier addresses still count.
const MAX_SERVER_ADDRESSES: usize = 16;
/// The time that the last node of a cluster takes to hang up.
const HANG_UP_TIME: Duration = Duration::from_secs(1);
/// The keys and renegotiations that may wait for a call's task.
const MAX_ORDERS: usize = 64;

pub(crate) struct Exchange {
    services: Arc<Services>,
    trunks: Arc<[Arc<Trunk>]>,
    guesses: BTreeMap<String, Arc<Guesses>>,
    agent: Agent,
    transports: Transports,
    succession: Succession,
    lines: Lines,
    threads: LinkThreads,
    tasks: JoinSet<Option<Farewell>>,
    /// The call of each task.
    keys: HashMap<tokio::task::Id, CallKey>,
    probes: (mpsc::Sender<CallKey>, mpsc::Receiver<CallKey>),
    /// The common origin of all calls' frames.
    started: Instant,
}

/// The calls of this node, and its capacity for more.
struct Lines {
    ports: RtpPorts,
    max_calls: usize,
    is_serving: bool,
    is_overloaded: Arc<AtomicBool>,
    /// The calls that await their ACK.
    answered: HashMap<CallKey, UdpSocket>,
    running: HashMap<CallKey, Running>,
}

struct Running {
    id: CallId,
    orders: mpsc::Sender<Order>,
    /// The reason for the metrics, once this node hangs up.
    reason: &'static str,
}

impl Ports for Lines {
    fn open(&mut self, call: CallKey) -> Result<u16, Busy> {
        // Unconfirmed calls don't count, so that forged INVITEs can't make the node busy.
        let has_room = self.running.len() < self.max_calls && !self.is_overloaded.load(Ordering::Relaxed);
        let Some((socket, port)) = (self.is_serving && has_room).then(|| self.ports.open()).flatten() else {
            let (busy, reason) = if self.is_serving { (Busy::Full, "full") } else { (Busy::Leaving, "draining") };
            counter!("plenary_telephone_refused_total", "reason" => reason).increment(1);
            return Err(busy);
        };
        self.answered.insert(call, socket);
        Ok(port)
    }
}

impl Exchange {
    pub(crate) fn new(
        services: Services,
        config: &config::Telephone,
        (local, ports): (Local, SipPorts),
        certificates: Option<Arc<Certificates>>,
        reachability: Arc<Reachability>,
    ) -> anyhow::Result<Self> {
        let (services, started, threads) = (Arc::new(services), Instant::now(), LinkThreads::for_calls()?);
        let trunks: Arc<[Arc<Trunk>]> = settings::trunks(config)?.into_iter().map(Arc::new).collect();
        let connectors =
            config.trunks.iter().map(|one| settings::tls_client(one).map(|tls| TlsConnector::from(Arc::new(tls))));
        let connectors = connectors.collect::<Result<_, _>>()?;
        let rtp = RtpPorts::new(config.listen.ip(), settings::media_ports(config)?);
        let per_cores = CALLS_PER_CORE * threads.handle().metrics().num_workers();
        let max_calls = rtp.count().min(if config.max_calls == 0 { per_cores } else { config.max_calls as usize });
        gauge!("plenary_telephone_max_calls").set(max_calls as f64);
        for trunk in trunks.iter().filter(|trunk| trunk.account.is_some()) {
            services.status.note_registration(&trunk.name, RegistrationStatus::Elsewhere);
        }
        let (answered, running, is_overloaded) = Default::default();
        Ok(Self {
            guesses: trunks
                .iter()
                .map(|one| (one.name.clone(), Arc::new(Guesses::new(config.wrong_codes_per_minute))))
                .collect(),
            agent: Agent::new(started.into_std(), local, Arc::clone(&trunks), rand::random()),
            transports: Transports::new(ports, certificates, connectors, reachability, Arc::clone(&services.status)),
            succession: Succession::new(Arc::clone(&services)),
            lines: Lines { ports: rtp, max_calls, is_serving: false, is_overloaded, answered, running },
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
        // A takeover needs the trunk's addresses.
        let (mut delay, mut lookups) = (Duration::ZERO, JoinSet::new());
        let Some(found) = cancelled.run_until_cancelled(resolve(Arc::clone(&self.trunks))).await else { return };
        lookups.spawn(std::future::ready(found));
        let (mut load_ticks, mut measured) = (interval(LOAD_INTERVAL), (Instant::now(), Duration::ZERO));
        loop {
            let due = self.agent.poll_timeout().map(Instant::from_std);
            tokio::select! {
                () = cancelled.cancelled() => return self.stop().await,
                Some(Ok(found)) = lookups.join_next() => {
                    delay = self.handle_addresses(found);
                    let trunks = Arc::clone(&self.trunks);
                    lookups.spawn(async move {
                        sleep(delay).await;
                        resolve(trunks).await
                    });
                }
                event = self.transports.next(&self.trunks) => self.handle_event(event),
                duties = self.succession.next(), if !delay.is_zero() => self.handle_duties(duties),
                Some(call) = self.probes.1.recv() => self.input(AgentInput::Probe(call)),
                Some(ended) = self.tasks.join_next_with_id() => match ended {
                    Ok((task, farewell)) => self.handle_finished(task, farewell),
                    Err(panic) => self.handle_finished(panic.id(), Some(Farewell::Refused(Refusal::Unavailable))),
                },
                _ = load_ticks.tick(), if !self.tasks.is_empty() => measured = self.measure_load(measured),
                () = sleep_until(due.unwrap_or(self.started)), if due.is_some() => self.input(AgentInput::Timeout),
            }
            self.carry_out();
        }
    }

    /// Calls are left to a successor. Without one, they are hung up.
    async fn stop(mut self) {
        if !self.succession.has_successor() {
            Vec::from_iter(self.lines.running.keys().copied())
                .into_iter()
                .for_each(|call| self.input(AgentInput::HangUp(call)));
            self.carry_out();
        }
        drop(timeout(HANG_UP_TIME, self.transports.close()).await);
    }

    fn input(&mut self, input: AgentInput) {
        self.agent.handle_input(Instant::now().into_std(), input);
    }

    fn handle_event(&mut self, event: Event) {
        match event {
            Event::Message(flow, message) => {
                self.agent.handle_message(Instant::now().into_std(), flow, message, &mut self.lines)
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

    /// Returns the delay until the next lookup.
    fn handle_addresses(&mut self, found: Vec<Result<Vec<IpAddr>, String>>) -> Duration {
        let delay = if found.iter().all(Result::is_ok) { RESOLVE_INTERVALS.0 } else { RESOLVE_INTERVALS.1 };
        let own = self.services.status.address.get().map(|(address, _)| address.is_ipv4());
        let update = |(trunk, found): (&Arc<Trunk>, Result<Vec<IpAddr>, String>)| {
            if found.is_err() || trunk.server_addresses.is_empty() {
                self.services.status.note_network(&trunk.name, found.clone().err());
            }
            let mut addresses = found.unwrap_or_default();
            addresses.retain(|ip| Some(ip.is_ipv4()) == own);
            addresses.extend(Vec::from_iter(trunk.server_addresses.iter().filter(|ip| !addresses.contains(ip))));
            addresses.truncate(MAX_SERVER_ADDRESSES);
            Arc::new(Trunk { server_addresses: addresses, ..Trunk::clone(trunk) })
        };
        self.trunks = self.trunks.iter().zip(found).map(update).collect();
        self.input(AgentInput::Trunks(Arc::clone(&self.trunks)));
        delay
    }

    fn handle_duties(&mut self, duties: Vec<Duty>) {
        self.lines.is_serving = self.succession.is_serving();
        self.input(AgentInput::Registers(self.succession.registers()));
        for duty in duties {
            match duty {
                Duty::Release(id) => {
                    for (call, running) in Vec::from_iter(self.lines.running.extract_if(|_, one| one.id == id)) {
                        drop(running.orders.try_send(Order::Release));
                        self.input(AgentInput::Release(call));
                    }
                }
                Duty::Continue(call) => {
                    if self.take_over(&call).is_none() {
                        tracing::warn!(call = %call.id, "a call is lost: this node lacks its trunk, or a free port in `telephone.media_ports`");
                        counter!("plenary_telephone_ended_total", "reason" => "takeover_failed").increment(1);
                        self.succession.end(call.id);
                    }
                }
            }
        }
    }

    /// Running calls come first, so `max_calls` does not apply.
    fn take_over(&mut self, stored: &TelephoneCall) -> Option<()> {
        let (record, (socket, port)) = (Record::open(&self.services.secret, stored)?, self.lines.ports.open()?);
        let call = self.agent.take_over(Instant::now().into_std(), record.dialog.clone(), stored.generation, port)?;
        counter!("plenary_telephone_takeovers_total").increment(1);
        let age = Duration::from_millis(self.services.clock.now().millis_since(stored.started_at));
        self.start(call, (stored.id, stored.generation), record, socket, age);
        Some(())
    }

    fn handle_confirmed(&mut self, call: CallKey, dialog: Dialog) {
        if let Some(socket) = self.lines.answered.remove(&call) {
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
        self.lines.running.insert(key, Running { id, orders: sender, reason: "stopped" });
        let start = Start {
            services: Arc::clone(&self.services),
            guesses: Arc::clone(&self.guesses[&trunk.name]),
            is_overloaded: Arc::clone(&self.lines.is_overloaded),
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

    fn order(&self, call: CallKey, order: Order) {
        self.lines
            .running
            .get(&call)
            .into_iter()
            .zip([order])
            .for_each(|(running, order)| drop(running.orders.try_send(order)));
    }

    fn handle_finished(&mut self, task: tokio::task::Id, farewell: Option<Farewell>) {
        if self.tasks.is_empty() {
            self.lines.is_overloaded.store(false, Ordering::Relaxed);
        }
        let Some((call, farewell)) = self.keys.remove(&task).zip(farewell) else { return };
        let Some(running) = self.lines.running.get_mut(&call) else { return };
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
        let (running, status, trunk) =
            (self.lines.running.remove(&call), &self.services.status, &self.trunks[trunk].name);
        self.lines.answered.remove(&call);
        let reason = match ending {
            Ending::Caller => "caller",
            Ending::Node => running.as_ref().map_or("refused", |running| running.reason),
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
        gauge!("plenary_telephone_calls").set(self.lines.running.len() as f64);
    }

    /// Takes and returns a time, and how long the threads had been busy by then.
    fn measure_load(&self, (since, before): (Instant, Duration)) -> (Instant, Duration) {
        let (now, threads) = (Instant::now(), self.threads.handle().metrics());
        if now < since + LOAD_INTERVAL / 2 {
            return (since, before);
        }
        let busy: Duration = (0..threads.num_workers()).map(|worker| threads.worker_total_busy_duration(worker)).sum();
        let load = busy.saturating_sub(before).div_duration_f64(now - since) / threads.num_workers() as f64;
        // Threads that never rest don't report their time.
        self.lines.is_overloaded.store(load > MAX_LOAD || busy == before && self.tasks.len() > 1, Ordering::Relaxed);
        (now, busy)
    }
}

/// The addresses of each trunk's server.
async fn resolve(trunks: Arc<[Arc<Trunk>]>) -> Vec<Result<Vec<IpAddr>, String>> {
    let look_up = async |trunk: Arc<Trunk>| {
        let Some(server) = &trunk.server else { return Ok(Vec::new()) };
        let found = tokio::net::lookup_host((server.host.as_str(), server.port)).await;
        found.map(|all| all.map(|one| one.ip()).collect()).map_err(|error| format!("{}: {error}", server.host))
    };
    futures_util::future::join_all(trunks.iter().cloned().map(look_up).collect::<Vec<_>>()).await
}
