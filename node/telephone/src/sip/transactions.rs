//! Runs the timers of the library's transactions, and remembers where each one's messages go.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::time::{Duration, Instant};

use sipx_sip::transaction::Dispatch;
use sipx_sip::{
    Message, Output, Reliability, Request, Response, Timer, Timers, TransactionKey, TransactionLayer, TuEvent,
};

use super::agent::{AgentOutput, CallKey};
use crate::trunk::{Flow, Transport};

/// A transaction lasts 32 s, so this allows about 300 new calls a second, and bounds the memory of a flood.
const MAX_TRANSACTIONS: usize = 20_000;

/// An INVITE that has a provisional response has no timer of its own.
const GIVE_UP_AFTER: Duration = Duration::from_secs(40);

/// Who has sent a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    /// The registration of the trunk with this index.
    Registration(usize),
    Invite(CallKey),
    Bye(CallKey),
}

/// The final result of a request.
pub(super) enum Outcome {
    Response(Box<Response>),
    Timeout,
    /// The connection could not be opened, or was closed.
    Unreachable,
}

type Due = (Instant, u64);

struct Entry {
    flow: Flow,
    /// Set for requests of this node, with the name that a TLS server must have.
    owner: Option<(Owner, String)>,
    /// `None` stands for [`GIVE_UP_AFTER`].
    timers: HashMap<Option<Timer>, Due>,
    has_outcome: bool,
}

pub(super) struct Transactions {
    layer: TransactionLayer,
    entries: HashMap<TransactionKey, Entry>,
    timers: BTreeMap<Due, (TransactionKey, Option<Timer>)>,
    timers_set: u64,
    pub(super) transmits: VecDeque<AgentOutput>,
    pub(super) outcomes: VecDeque<(Owner, Outcome)>,
}

const fn reliability(flow: Flow) -> Reliability {
    if matches!(flow.transport, Transport::Udp) { Reliability::Unreliable } else { Reliability::Reliable }
}

impl Transactions {
    pub(super) fn new() -> Self {
        Self {
            layer: TransactionLayer::new(Timers::default()),
            entries: HashMap::new(),
            timers: BTreeMap::new(),
            timers_set: 0,
            transmits: VecDeque::new(),
            outcomes: VecDeque::new(),
        }
    }

    pub(super) fn is_full(&self) -> bool {
        self.entries.len() >= MAX_TRANSACTIONS
    }

    #[cfg(test)]
    pub(super) fn count(&self) -> usize {
        self.entries.len().max(self.layer.len().0 + self.layer.len().1).max(self.timers.len())
    }

    pub(super) fn has(&self, key: Option<TransactionKey>) -> bool {
        key.is_some_and(|key| self.layer.server_request(&key).is_some())
    }

    /// Sends a message outside of any transaction. With a `host`, a connection may be opened for it.
    pub(super) fn transmit(&mut self, flow: Flow, host: Option<String>, message: &Message) {
        self.transmits.push_back(AgentOutput::Transmit { flow, host, bytes: message.to_bytes() });
    }

    pub(super) fn request(&mut self, now: Instant, owner: Owner, flow: Flow, host: String, request: Request) {
        let Some((key, outputs)) = self.layer.send_request(request, reliability(flow)) else { return };
        let entry = Entry { flow, owner: Some((owner, host)), timers: HashMap::new(), has_outcome: false };
        self.entries.insert(key.clone(), entry);
        self.set_timer(&key, None, Some(now + GIVE_UP_AFTER));
        self.carry_out(now, &key, outputs);
    }

    /// Answers a new request, and from then on its retransmissions. Returns the transaction.
    pub(super) fn respond(
        &mut self,
        now: Instant,
        flow: Flow,
        request: Request,
        response: Response,
    ) -> Option<TransactionKey> {
        let Dispatch::Created { key, .. } = self.layer.receive(Message::Request(request), reliability(flow)) else {
            return None;
        };
        self.entries.insert(key.clone(), Entry { flow, owner: None, timers: HashMap::new(), has_outcome: false });
        let outputs = self.layer.send_response(&key, response);
        self.carry_out(now, &key, outputs);
        Some(key)
    }

    /// Passes on a response, or a request for which [`Self::has`] is true.
    pub(super) fn receive(&mut self, now: Instant, flow: Flow, message: Message) {
        if let Dispatch::Matched { key, outputs } = self.layer.receive(message, reliability(flow)) {
            self.carry_out(now, &key, outputs);
        }
    }

    /// Forgets a received request.
    pub(super) fn abandon(&mut self, key: &TransactionKey) {
        self.layer.abandon(key);
        self.remove(key);
    }

    pub(super) fn handle_closed(&mut self, now: Instant, flow: Flow) {
        let waits = |entry: &Entry| entry.flow == flow && entry.owner.is_some() && !entry.has_outcome;
        let keys: Vec<_> = self.entries.iter().filter(|(_, entry)| waits(entry)).map(|(key, _)| key.clone()).collect();
        for key in keys {
            let outputs = self.layer.on_transport_error(&key);
            self.carry_out(now, &key, outputs);
        }
    }

    pub(super) fn handle_timeout(&mut self, now: Instant) {
        while let Some(entry) = self.timers.first_entry().filter(|entry| entry.key().0 <= now) {
            let (key, timer) = entry.remove();
            let outputs = match timer {
                Some(timer) => self.layer.on_timer(&key, timer),
                None => self.layer.on_transport_error(&key),
            };
            self.carry_out(now, &key, outputs);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.timers.first_key_value().map(|((at, _), _)| *at)
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the library's enums are not exhaustive")]
    fn carry_out(&mut self, now: Instant, key: &TransactionKey, outputs: Vec<Output>) {
        for output in outputs {
            let Some(entry) = self.entries.get_mut(key) else { return };
            match output {
                Output::Send(message) => {
                    let (flow, host) = (entry.flow, entry.owner.as_ref().map(|(_, host)| host.clone()));
                    self.transmit(flow, host, &message);
                }
                Output::SetTimer { timer, after } => self.set_timer(key, Some(timer), Some(now + after)),
                Output::ClearTimer(timer) => self.set_timer(key, Some(timer), None),
                Output::ToTu(event) => {
                    let outcome = match *event {
                        TuEvent::Response(response) if response.status.is_final() => Outcome::Response(response),
                        TuEvent::Timeout => Outcome::Timeout,
                        TuEvent::TransportError if !entry.has_outcome => Outcome::Unreachable,
                        _ => continue,
                    };
                    entry.has_outcome = true;
                    self.outcomes.extend(entry.owner.as_ref().map(|(owner, _)| (*owner, outcome)));
                }
                Output::Terminated(_) => self.remove(key),
                _ => {}
            }
        }
    }

    fn set_timer(&mut self, key: &TransactionKey, timer: Option<Timer>, at: Option<Instant>) {
        let Some(entry) = self.entries.get_mut(key) else { return };
        if let Some(due) = entry.timers.remove(&timer) {
            self.timers.remove(&due);
        }
        if let Some(at) = at {
            self.timers_set += 1;
            entry.timers.insert(timer, (at, self.timers_set));
            self.timers.insert((at, self.timers_set), (key.clone(), timer));
        }
    }

    fn remove(&mut self, key: &TransactionKey) {
        if let Some(entry) = self.entries.remove(key) {
            entry.timers.values().for_each(|due| drop(self.timers.remove(due)));
        }
    }
}
