//! Carries the outputs of workers and clients to their receivers.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use bytes::Bytes;
use plenary_media::io::{HostCandidate, Input, Output, Path, Peer, SessionEvent};
use plenary_media::relay::{Frame, Reliability, wire};
use plenary_model::{NodeId, SessionId};
use tracing::dispatcher::with_default;

use super::links::Ends;
use super::{World, address};
use crate::common::client::Tag;
use crate::common::network::{Flow, Link, LinkState, Quality};

/// The first bytes of a connectivity check (RFC 8489 §5).
const BINDING_REQUEST: [u8; 2] = [0, 1];

#[derive(Debug)]
pub(super) enum InFlight {
    ToWorker { worker: usize, source: SocketAddr, contents: Vec<u8> },
    ToClient { client: usize, source: SocketAddr, contents: Vec<u8> },
    Handover { worker: usize, from: Peer, frame: Frame },
    Link { ends: Ends, reliability: Reliability, bytes: Bytes },
    Download { ends: Ends, sent_at: Instant, has_arrived: bool },
}

impl World {
    pub(crate) fn set_uplink(&mut self, tag: Tag, link: Link) {
        self.uplinks.insert(tag, LinkState::new(self.now, link));
    }

    pub(crate) fn set_downlink(&mut self, tag: Tag, link: Link) {
        self.downlinks.insert(tag, LinkState::new(self.now, link));
    }

    /// The bytes that were sent to a client since [`Self::set_downlink`].
    pub(crate) fn downlink_bytes(&self, tag: Tag) -> u64 {
        self.downlinks[&tag].bytes
    }

    /// Drops all datagrams to a client for a while.
    pub(crate) fn drop_packets_to(&mut self, tag: Tag, time: Duration) {
        self.unreachable = Some((tag, self.now + time));
    }

    pub(crate) fn datagram(&mut self, worker: usize, source: SocketAddr, contents: &[u8]) -> usize {
        let path = Path { client: source, host_candidate: HostCandidate::Udp(self.workers[worker].address) };
        let (sfu, input) = (&mut self.workers[worker].sfu, Input::Datagram { path, contents });
        let take_in = || sfu.handle_input(self.now, input);
        match &self.tracer {
            Some(tracer) if source == address(tracer.of) => with_default(&tracer.subscriber, take_in),
            Some(tracer) => with_default(&tracer.silence, take_in),
            None => take_in(),
        }
        .unwrap();
        self.backlogs.extend(self.capturing.then_some(sfu.backlog()));
        self.drain(worker)
    }

    pub(super) fn deliver(&mut self, parcel: InFlight) {
        match parcel {
            InFlight::ToWorker { worker, source, contents } => {
                self.datagram(worker, source, &contents);
                if self.capturing {
                    self.captured.datagrams.push((source, contents));
                }
            }
            InFlight::ToClient { client, source, contents } => {
                self.clients[client].handle_datagram(self.now, source, &contents);
                self.run_client(client);
            }
            InFlight::Handover { worker, from, frame } => {
                self.workers[worker].sfu.handle_input(self.now, Input::Relay { from, frame }).unwrap();
                self.drain(worker);
            }
            InFlight::Link { ends, reliability, bytes } => self.receive_from_node(ends, reliability, bytes),
            InFlight::Download { ends, sent_at, has_arrived } => self.handle_download(ends, sent_at, has_arrived),
        }
    }

    /// Passes bytes from a link to a node. Returns whether they are a valid frame.
    pub(crate) fn frame(&mut self, node: NodeId, from: NodeId, bytes: &[u8]) -> bool {
        let workers = self.workers.iter().find(|worker| worker.node == node).unwrap().workers;
        let (Some(target), Ok(frame)) = (wire::route(bytes, workers), wire::decode(bytes, self.now)) else {
            return false;
        };
        let at = self.position(node, target);
        let input = Input::Relay { from: Peer::Node(from), frame };
        self.workers[at].sfu.handle_input(self.now, input).unwrap();
        self.drain(at);
        true
    }

    pub(super) fn run_client(&mut self, at: usize) {
        for transmit in self.clients[at].run(self.now) {
            let worker = self.workers.iter().position(|worker| worker.address == transmit.destination);
            let Some(worker) = worker else { continue };
            let link = self.uplinks.get_mut(&self.clients[at].tag);
            let quality = link.map_or(self.access, |link| link.enter(self.now, &transmit.contents));
            let flow = Flow::of(transmit.source, transmit.destination, &transmit.contents);
            let parcel = InFlight::ToWorker { worker, source: transmit.source, contents: transmit.contents.into() };
            self.network.send_in_flow(self.now, quality, flow, parcel);
        }
    }

    fn position(&self, node: NodeId, number: u16) -> usize {
        self.workers.iter().position(|worker| worker.node == node && worker.worker == number).unwrap()
    }

    /// Handles the outputs of a worker. Returns the number of datagrams that it sent.
    pub(super) fn drain(&mut self, at: usize) -> usize {
        let mut datagrams = 0;
        while let Some(output) = self.workers[at].sfu.poll_output() {
            match output {
                Output::Transmit { path, train } => {
                    datagrams += train.datagrams().len();
                    self.checks_sent += usize::from(train.contents.starts_with(&BINDING_REQUEST));
                    let client = self.clients.iter().position(|client| client.address == path.client);
                    let unreachable = self.unreachable.filter(|(_, until)| self.now < *until).map(|(tag, _)| tag);
                    let lost = |tag| self.gone.contains(&tag) || unreachable == Some(tag);
                    let Some(client) = client.filter(|client| !lost(self.clients[*client].tag)) else {
                        continue;
                    };
                    let source = path.host_candidate.address();
                    for contents in train.datagrams().map(<[u8]>::to_vec) {
                        let flow = Flow::of(source, path.client, &contents);
                        let link = self.downlinks.get_mut(&self.clients[client].tag);
                        let quality = link.map_or(self.access, |link| link.enter(self.now, &contents));
                        let parcel = InFlight::ToClient { client, source, contents };
                        self.network.send_in_flow(self.now, quality, flow, parcel);
                    }
                }
                Output::Session { session, event } => self.handle_session_event(session, event),
                Output::Relay { to, frame } => self.relay(at, to, frame),
                Output::Tap { packet, .. } => self.tapped.push((self.now, *packet)),
            }
        }
        datagrams
    }

    fn handle_session_event(&mut self, session: SessionId, event: SessionEvent) {
        let now = self.now;
        if let Some(at) = self.clients.iter().position(|client| client.session == session) {
            self.clients[at].handle_event(now, event);
            self.run_client(at);
        }
    }

    fn relay(&mut self, at: usize, to: Peer, frame: Frame) {
        let (node, number) = (self.workers[at].node, self.workers[at].worker);
        match to {
            Peer::Worker(worker) => {
                let worker = self.position(node, worker);
                let quality = Quality { delay: Duration::from_micros(50), jitter: Duration::ZERO, loss: 0 };
                let parcel = InFlight::Handover { worker, from: Peer::Worker(number), frame };
                self.network.send_surely(self.now, quality, parcel);
            }
            Peer::Node(other) => self.send_to_node((node, other), &frame),
        }
    }
}
