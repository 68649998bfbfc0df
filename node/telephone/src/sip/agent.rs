//! A node's user agent: it answers the calls of trunks, continues those of other nodes, and registers accounts.
//!
//! **Invariant:** a message from outside the trunks gets no response. One that belongs to no call leaves no state, unless
//! it is an INVITE that is answered.

mod leg;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use sipx_sip::{HeaderName, Message, Method, Request, TransactionKey};

use self::leg::Leg;
use super::dialog::Dialog;
use super::framing::SipMessage;
use super::message::{self, ALLOWED, Draft, Fields, NO_SUCH_CALL, OK, SDP, Status, UNAVAILABLE};
use super::registration::{Registration, RegistrationStatus};
use super::transactions::{Owner, Transactions};
use crate::random::Random;
use crate::trunk::{Flow, Transport, Trunk};

/// How often the timers of calls and registrations are checked.
const SCAN_INTERVAL: Duration = Duration::from_millis(100);

/// The answered INVITEs that may await their ACK. A forged one never gets it, so beyond this the oldest is dropped.
const MAX_UNCONFIRMED: usize = 64;

/// How trunks reach this node.
#[derive(Debug, Clone)]
pub struct Local {
    pub ip: IpAddr,
    /// For UDP and TCP.
    pub port: u16,
    /// The name in the node's certificate, or its IP address, and the port.
    pub tls: Option<(String, u16)>,
    /// A UUID that all nodes of the cluster share.
    pub instance: String,
}

impl Local {
    pub(super) fn host_and_port(&self, transport: Transport) -> String {
        match &self.tls {
            Some((host, port)) if transport == Transport::Tls => match host.parse() {
                Ok(ip) => SocketAddr::new(ip, *port).to_string(),
                Err(_) => format!("{host}:{port}"),
            },
            Some(_) | None => SocketAddr::new(self.ip, self.port).to_string(),
        }
    }

    pub(super) fn contact(&self, user: &str, transport: Transport) -> String {
        let parameter =
            if transport == Transport::Udp { String::new() } else { format!(";transport={}", transport.name()) };
        format!("<sip:{user}@{}{parameter}>", self.host_and_port(transport))
    }
}

/// Identifies a call on this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CallKey(u64);

/// This node's part in its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// It takes calls, and registers the accounts.
    Registering,
    Serving,
    /// Trunks should send new calls to other nodes.
    Draining,
    /// It has no quorum, so other nodes may have taken over its calls. It sends no re-INVITE, and takes no call.
    Isolated,
}

/// The RTP ports of a node.
pub trait Ports {
    /// Opens a port for a new call, until [`AgentOutput::Ended`]. `None` if the node is full.
    fn open(&mut self, call: CallKey) -> Option<u16>;
}

pub enum AgentInput {
    Timeout,
    /// A connection was closed, or could not be opened.
    Closed(Flow),
    /// The same trunks, with new addresses.
    Trunks(Arc<[Arc<Trunk>]>),
    Role(Role),
    HangUp(CallKey),
    /// Asks the trunk whether a call still exists.
    Probe(CallKey),
    /// Forgets a call that another node has taken over, without a message or an output.
    Release(CallKey),
}

#[derive(Debug)]
pub enum AgentOutput {
    /// Send a message. If the flow has no connection, open one only if there is a `host`, which TLS must verify.
    Transmit {
        flow: Flow,
        host: Option<String>,
        bytes: Bytes,
    },
    /// The trunk has confirmed a new call or a takeover, or the dialog has changed.
    Confirmed {
        call: CallKey,
        dialog: Box<Dialog>,
    },
    /// The caller has pressed a key, which came by INFO.
    Key {
        call: CallKey,
        key: char,
    },
    Ended {
        call: CallKey,
        trunk: usize,
        ending: Ending,
    },
    /// The trunk with this index has offered a call that can't be used, for this reason.
    Unusable {
        trunk: usize,
        reason: &'static str,
    },
    Registration {
        trunk: usize,
        status: RegistrationStatus,
    },
}

/// Why a dialog has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    Caller,
    /// After [`AgentInput::HangUp`].
    Node,
    /// The ACK never came, so the trunk probably can't reach the address that this node announces.
    Unconfirmed,
    /// The trunk no longer knows the call, or does not respond.
    Lost,
    /// The trunk did not accept that this node continues the call.
    TakeoverFailed,
}

/// What registrations and calls share.
pub(super) struct Context {
    pub(super) now: Instant,
    pub(super) local: Local,
    pub(super) random: Random,
    transactions: Transactions,
    outputs: VecDeque<AgentOutput>,
}

impl Context {
    pub(super) fn request(&mut self, owner: Owner, flow: Flow, host: &str, draft: Draft) -> Option<()> {
        let request = draft.build(&self.local, flow.transport, &mut self.random)?;
        self.transactions.request(self.now, owner, flow, host.to_owned(), request);
        Some(())
    }

    /// RFC 3261 §8.2.7: a response without a transaction needs no memory, and is never repeated unasked.
    fn respond_statelessly(&mut self, source: Flow, request: &Request, status: Status, fields: Fields) {
        if let Some(response) = message::response(request, status, "plenary", fields, None) {
            self.transactions.transmit(message::response_flow(request, source), None, &Message::Response(response));
        }
    }
}

/// After each input, call [`Self::poll_output`] until it returns `None`, and then [`Self::poll_timeout`].
pub struct Agent {
    context: Context,
    trunks: Arc<[Arc<Trunk>]>,
    registrations: BTreeMap<usize, Registration>,
    legs: BTreeMap<CallKey, Leg>,
    by_tag: HashMap<String, CallKey>,
    /// The calls over connections, and those over UDP, whose forged INVITEs must not displace the others.
    unconfirmed: [BTreeSet<CallKey>; 2],
    role: Role,
    last_key: u64,
    next_scan: Instant,
}

impl Agent {
    /// `seed` must be secret, because tags and keys are derived from it.
    #[must_use]
    pub fn new(now: Instant, local: Local, trunks: Arc<[Arc<Trunk>]>, seed: [u8; 32]) -> Self {
        let (random, transactions) = (Random::new(seed), Transactions::new());
        Self {
            context: Context { now, local, random, transactions, outputs: VecDeque::new() },
            trunks,
            registrations: BTreeMap::new(),
            legs: BTreeMap::new(),
            by_tag: HashMap::new(),
            unconfirmed: Default::default(),
            role: Role::Serving,
            last_key: 0,
            next_scan: now,
        }
    }

    pub fn handle_input(&mut self, now: Instant, input: AgentInput) {
        self.context.now = now;
        match input {
            AgentInput::Timeout => self.handle_timeout(),
            AgentInput::Closed(flow) => {
                self.legs.values_mut().for_each(|leg| leg.handle_closed(flow));
                self.registrations.values_mut().for_each(|one| one.handle_closed(now, flow));
                self.context.transactions.handle_closed(now, flow);
            }
            AgentInput::Trunks(trunks) => self.trunks = trunks,
            AgentInput::Role(role) => self.set_role(role),
            AgentInput::HangUp(call) => self.with_leg(call, |leg, context, _| leg.hang_up(context, Ending::Node)),
            AgentInput::Probe(_) if self.role == Role::Isolated => {}
            AgentInput::Probe(call) => self.with_leg(call, |leg, context, _| leg.invite(context, None)),
            AgentInput::Release(call) => self.remove(call),
        }
        self.handle_outcomes();
    }

    pub fn handle_message(
        &mut self,
        now: Instant,
        source: Flow,
        SipMessage(message): SipMessage,
        ports: &mut impl Ports,
    ) {
        self.context.now = now;
        if !self.trunks.iter().any(|trunk| trunk.accepts(source)) {
            return;
        }
        match message {
            Message::Request(request) => self.handle_request(source, request, ports),
            response @ Message::Response(_) => self.context.transactions.receive(now, source, response),
        }
        self.handle_outcomes();
    }

    /// Continues a call of another node, with a re-INVITE that names this node and its RTP port, or hangs up if there is
    /// no port. `generation` counts the call's takeovers. Returns `None` if this node does not have the trunk.
    pub fn take_over(&mut self, now: Instant, dialog: Dialog, generation: u32, port: Option<u16>) -> Option<CallKey> {
        self.context.now = now;
        let trunk =
            self.trunks.iter().position(|one| one.name == dialog.trunk && one.has(dialog.next_hop.peer.ip()))?;
        let call = self.new_key();
        self.insert(call, Leg::taken_over(call, trunk, dialog, generation, port.unwrap_or_default()));
        self.with_leg(call, |leg, context, _| match port {
            Some(_) => leg.invite(context, None),
            None => leg.hang_up(context, Ending::Node),
        });
        Some(call)
    }

    pub fn poll_output(&mut self) -> Option<AgentOutput> {
        self.context.transactions.transmits.pop_front().or_else(|| self.context.outputs.pop_front())
    }

    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        let scan = (!self.legs.is_empty() || !self.registrations.is_empty()).then_some(self.next_scan);
        scan.into_iter().chain(self.context.transactions.poll_timeout()).min()
    }

    #[cfg(test)]
    pub(super) fn remembered(&self) -> usize {
        self.legs.len()
            + self.by_tag.len()
            + self.unconfirmed.iter().flatten().count()
            + self.context.transactions.count()
    }

    fn handle_timeout(&mut self) {
        let now = self.context.now;
        self.context.transactions.handle_timeout(now);
        if now < self.next_scan {
            return;
        }
        self.next_scan = now + SCAN_INTERVAL;
        for (trunk, registration) in &mut self.registrations {
            registration.handle_timeout(&mut self.context, &self.trunks[*trunk]);
        }
        let may_invite = self.role != Role::Isolated;
        let due: Vec<CallKey> =
            self.legs.iter().filter(|(_, leg)| leg.is_due(now, may_invite)).map(|(call, _)| *call).collect();
        due.into_iter().for_each(|call| self.with_leg(call, |leg, context, _| leg.handle_timeout(context)));
    }

    fn set_role(&mut self, role: Role) {
        self.role = role;
        let registers = role == Role::Registering;
        for (trunk, _) in self.trunks.iter().enumerate().filter(|(_, trunk)| trunk.account.is_some()) {
            let status = match (registers, self.registrations.contains_key(&trunk)) {
                (true, false) => {
                    self.registrations.insert(trunk, Registration::new(trunk, &mut self.context));
                    RegistrationStatus::Pending
                }
                (false, true) => {
                    self.registrations.remove(&trunk);
                    RegistrationStatus::Elsewhere
                }
                (true, true) | (false, false) => continue,
            };
            self.context.outputs.push_back(AgentOutput::Registration { trunk, status });
        }
    }

    fn handle_outcomes(&mut self) {
        while let Some((owner, outcome)) = self.context.transactions.outcomes.pop_front() {
            match owner {
                Owner::Registration(trunk) => {
                    let Some(registration) = self.registrations.get_mut(&trunk) else { continue };
                    let status = registration.handle_outcome(&mut self.context, &self.trunks[trunk], outcome);
                    self.context.outputs.extend(status.map(|status| AgentOutput::Registration { trunk, status }));
                }
                Owner::Invite(call) => {
                    self.with_leg(call, |leg, context, trunk| leg.handle_invited(context, trunk, outcome))
                }
                Owner::Bye(call) => {
                    self.with_leg(call, |leg, context, trunk| leg.handle_hung_up(context, trunk, &outcome))
                }
            }
        }
    }

    fn handle_request(&mut self, source: Flow, request: Request, ports: &mut impl Ports) {
        let (context, tag) = (&mut self.context, message::tag(&request.headers, &HeaderName::To));
        if context.transactions.has(TransactionKey::from_request(&request)) {
            context.transactions.receive(context.now, source, Message::Request(request.clone()));
            // Some devices give the ACK of a success the branch of its INVITE.
            if request.method != Method::Ack {
                return;
            }
        }
        let is_own = |leg: &Leg| leg.is_addressed_by(&request) && self.trunks[leg.trunk].has(source.peer.ip());
        let call = tag.as_ref().and_then(|tag| self.by_tag.get(tag)).copied();
        let call = call.filter(|call| self.legs.get(call).is_some_and(is_own));
        let required = message::tokens(&request.headers, &HeaderName::Require);
        let unsupported: Vec<String> = required.into_iter().filter(|extension| extension != "timer").collect();
        let allowed = || vec![(HeaderName::Allow, ALLOWED.to_owned()), (HeaderName::Accept, SDP.to_owned())];
        let (status, fields) = match (&request.method, call) {
            (Method::Ack, Some(call)) => {
                return self.with_leg(call, |leg, context, trunk| leg.handle_ack(context, trunk, &request));
            }
            (Method::Ack, None) => return,
            // Every INVITE has its final response already, so there is nothing to cancel.
            (Method::Cancel, _) if context.transactions.has(TransactionKey::for_cancelled_invite(&request)) => {
                (OK, vec![])
            }
            (Method::Cancel, _) => (NO_SUCH_CALL, vec![]),
            (_, None) if tag.is_some() => (NO_SUCH_CALL, vec![]),
            // RFC 3261 §11.2: OPTIONS gets the status that an INVITE would, which is how trunks find nodes in service.
            (Method::Options | Method::Invite, None) if matches!(self.role, Role::Draining | Role::Isolated) => {
                (UNAVAILABLE, vec![])
            }
            (Method::Options, _) => (OK, allowed()),
            _ if !unsupported.is_empty() => {
                ((420, "Bad Extension"), vec![(HeaderName::Unsupported, unsupported.join(", "))])
            }
            (method, _) if *method != Method::Bye && context.transactions.is_full() => (UNAVAILABLE, vec![]),
            (Method::Invite | Method::Update | Method::Info | Method::Bye, Some(call)) => {
                return self.with_leg(call, |leg, context, trunk| leg.handle_request(context, trunk, source, request));
            }
            (Method::Invite, None) => match self.answer(source, &request, ports) {
                Ok(()) => return,
                Err(refusal) => refusal,
            },
            (Method::Update | Method::Info | Method::Bye, None) => (NO_SUCH_CALL, vec![]),
            _ => ((405, "Method Not Allowed"), allowed()),
        };
        self.context.respond_statelessly(source, &request, status, fields);
    }

    fn answer(&mut self, source: Flow, invite: &Request, ports: &mut impl Ports) -> Result<(), (Status, Fields)> {
        // Several accounts or numbers of one provider have the same addresses.
        let user = message::user(&invite.uri);
        let is_named = |trunk: &Trunk| {
            trunk.account.as_ref().is_some_and(|one| one.username == user) || trunk.number(&user).is_some()
        };
        let candidates = self.trunks.iter().enumerate().filter(|(_, trunk)| trunk.accepts(source));
        let (index, trunk) = candidates.min_by_key(|(_, trunk)| !is_named(trunk)).expect("the source is a trunk's");
        let (trunk, call) = (Arc::clone(trunk), self.new_key());
        let leg = Leg::answer(&mut self.context, call, (index, &trunk), source, invite, ports)?;
        if leg.is_gone() {
            return Ok(());
        }
        self.insert(call, leg);
        let unconfirmed = &mut self.unconfirmed[usize::from(source.transport == Transport::Udp)];
        unconfirmed.insert(call);
        if let Some(oldest) = unconfirmed.first().copied().filter(|_| unconfirmed.len() > MAX_UNCONFIRMED) {
            self.with_leg(oldest, |leg, context, _| leg.abandon(context));
        }
        Ok(())
    }

    const fn new_key(&mut self) -> CallKey {
        self.last_key += 1;
        CallKey(self.last_key)
    }

    fn insert(&mut self, call: CallKey, leg: Leg) {
        self.next_scan = self.next_scan.max(self.context.now);
        self.by_tag.insert(leg.dialog.own_tag.clone(), call);
        self.legs.insert(call, leg);
    }

    fn remove(&mut self, call: CallKey) {
        self.unconfirmed.iter_mut().for_each(|calls| _ = calls.remove(&call));
        // A call that came back from another node has a new key, and the same tag.
        if let Some(leg) = self.legs.remove(&call).filter(|leg| self.by_tag.get(&leg.dialog.own_tag) == Some(&call)) {
            self.by_tag.remove(&leg.dialog.own_tag);
        }
    }

    fn with_leg(&mut self, call: CallKey, act: impl FnOnce(&mut Leg, &mut Context, &Trunk)) {
        let Some(leg) = self.legs.get_mut(&call) else { return };
        let trunk = &self.trunks[leg.trunk];
        act(leg, &mut self.context, trunk);
        if leg.is_gone() {
            self.remove(call);
        } else if leg.is_confirmed() {
            self.unconfirmed.iter_mut().for_each(|calls| _ = calls.remove(&call));
        }
    }
}
