//! Simulates nodes with one worker each, participants, a network with a constant delay, one room, and the clock.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use plenary_media::io::{Command, MemberView, RoomView};
use plenary_media::relay::Cascade;
use plenary_model::{
    Binding, ControlRequest, ParticipantId, PublishedTrack, RoomId, SessionId, SessionOptions, Source,
};
use uuid::Uuid;

use crate::client::{Client, Publishes};
use crate::clock::start;
use crate::counted;
use crate::server::{Inbound, Outbound, Server};

/// The one-way delay, between nodes as well as to participants.
const DELAY: Duration = Duration::from_millis(10);

/// A packet in transit, with its destination.
#[derive(Debug)]
enum InTransit {
    ToServer(usize, Inbound),
    ToClient(usize, SocketAddr, Vec<u8>),
}

/// The RTCP datagrams of the servers while instructions are counted.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct RtcpCounts {
    pub(crate) received: u64,
    pub(crate) sent: u64,
}

/// The state of a scenario.
#[derive(Debug)]
pub(crate) struct Simulation {
    pub(crate) now: Instant,
    pub(crate) clients: Vec<Client>,
    /// The index of the first server whose work is counted; `None` while nothing is counted.
    pub(crate) measured_from: Option<usize>,
    pub(crate) rtcp: RtcpCounts,
    servers: Vec<Server>,
    network: BTreeMap<(Instant, u64), InTransit>,
    sent: u64,
    room: RoomId,
    is_livekit: bool,
}

impl Simulation {
    /// Creates `nodes` nodes without participants.
    pub(crate) fn new(nodes: u8, is_livekit: bool) -> Self {
        let now = start();
        Self {
            now,
            clients: Vec::new(),
            measured_from: None,
            rtcp: RtcpCounts::default(),
            servers: (1..=nodes).map(|number| Server::new(now, number)).collect(),
            network: BTreeMap::new(),
            sent: 0,
            room: RoomId::from_uuid(Uuid::from_u128(1)),
            is_livekit,
        }
    }

    /// Opens a session on a server and sends its offer.
    pub(crate) fn join(&mut self, server: usize, publishes: Publishes) -> anyhow::Result<()> {
        let number = u16::try_from(self.clients.len() + 1).context("too many participants")?;
        let session = SessionId::from_uuid(Uuid::from_u128(0x100 + u128::from(number)));
        let participant = ParticipantId::from_uuid(Uuid::from_u128(0x200 + u128::from(number)));
        let [high, low] = number.to_be_bytes();
        let address = SocketAddr::from((Ipv4Addr::new(192, 168, high, low), 6_000));
        let mut client = Client::new(self.now, server, address, session, participant, publishes)?;
        let offer = client.offer()?;
        self.clients.push(client);
        self.command(server, Command::OpenSession { session, participant, room: self.room, view_only: false })?;
        let (sdp, tracks, slots) = (offer.sdp, offer.tracks, offer.slots);
        if self.is_livekit {
            let options =
                SessionOptions { bound_slots: true, opaque_data: true, without_red: true, ..Default::default() };
            self.command(server, Command::Control { session, request: ControlRequest::Configure(options) })?;
            // The first and the last slot carry the tracks of the first participant.
            let participant = self.clients[0].participant;
            let lines = slots.first().into_iter().chain(slots.last()).zip([Source::Microphone, Source::Camera]);
            let bindings = lines.map(|(mid, source)| Binding { mid: mid.clone(), participant, source, size: (0, 0) });
            self.command(server, Command::Control { session, request: ControlRequest::Bind(bindings.collect()) })?;
        }
        self.command(server, Command::Offer { session, request: 1, sdp, tracks, slots })
    }

    /// Sends every server the view of the room, as the directory does.
    pub(crate) fn announce(&mut self) -> anyhow::Result<()> {
        let publishers = self.clients.iter().filter(|client| client.publishes != Publishes::Nothing);
        let members = publishers.map(|client| MemberView {
            participant: client.participant,
            session: client.session,
            node: self.servers[client.server].node,
            worker: 0,
            tracks: client
                .publishes
                .sources()
                .iter()
                .map(|source| PublishedTrack { source: *source, muted: false })
                .collect(),
            is_restricted: false,
        });
        let members: Vec<MemberView> = members.collect();
        let locations = self.clients.iter().map(|client| (self.servers[client.server].node, 0)).collect();
        let view = RoomView { room: self.room, members, locations, cascade: Cascade::default() };
        for server in 0..self.servers.len() {
            self.command(server, Command::Room(view.clone()))?;
        }
        Ok(())
    }

    fn command(&mut self, at: usize, command: Command) -> anyhow::Result<()> {
        let out = self.servers[at].command(self.now, command)?;
        self.deliver(at, out)
    }

    /// Runs until `done` returns true.
    pub(crate) fn run_until(&mut self, deadline: Duration, mut done: impl FnMut(&Self) -> bool) -> anyhow::Result<()> {
        let end = self.now + deadline;
        while !done(self) {
            ensure!(self.now < end, "the condition did not hold within {deadline:?}");
            self.step()?;
        }
        Ok(())
    }

    /// Advances to the next event.
    fn step(&mut self) -> anyhow::Result<()> {
        let timers = self.servers.iter().filter_map(|server| server.due);
        let parcels = self.network.first_key_value().map(|((at, _), _)| *at);
        let next = timers.chain(self.clients.iter().map(Client::next_at)).chain(parcels).min();
        self.now = self.now.max(next.context("there is no next event")?);
        let mut arrived: Vec<Vec<Inbound>> = self.servers.iter().map(|_| Vec::new()).collect();
        while let Some(packet) = self.network.first_entry().filter(|entry| entry.key().0 <= self.now) {
            match packet.remove() {
                InTransit::ToServer(at, inbound) => arrived[at].push(inbound),
                InTransit::ToClient(at, source, contents) => {
                    self.clients[at].handle_datagram(self.now, source, &contents)?;
                    self.run_client(at)?;
                }
            }
        }
        for (at, arrived) in arrived.into_iter().enumerate() {
            self.turn(at, arrived)?;
        }
        for at in 0..self.clients.len() {
            if self.clients[at].next_at() <= self.now {
                self.run_client(at)?;
            }
        }
        Ok(())
    }

    fn is_measured(&self, server: usize) -> bool {
        self.measured_from.is_some_and(|first| server >= first)
    }

    fn turn(&mut self, at: usize, arrived: Vec<Inbound>) -> anyhow::Result<()> {
        let (now, is_measured, server) = (self.now, self.is_measured(at), &mut self.servers[at]);
        if arrived.is_empty() && server.due.is_none_or(|due| due > now) {
            return Ok(());
        }
        let out = counted::counted_if(is_measured, || server.turn(now, arrived))?;
        self.deliver(at, out)
    }

    /// Delivers the output of a server.
    fn deliver(&mut self, from: usize, out: Vec<Outbound>) -> anyhow::Result<()> {
        let (node, source) = (self.servers[from].node, self.servers[from].address);
        for outbound in out {
            match outbound {
                Outbound::Datagrams { destination, train } => {
                    let client = self.clients.iter().position(|client| client.address == destination);
                    let client = client.context("unknown receiver")?;
                    for contents in train.datagrams().map(<[u8]>::to_vec) {
                        self.rtcp.sent += u64::from(self.is_measured(from) && is_rtcp(&contents));
                        self.send(InTransit::ToClient(client, source, contents));
                    }
                }
                Outbound::Link { to, bytes } => {
                    let server = self.servers.iter().position(|server| server.node == to);
                    let server = server.context("unknown node")?;
                    self.send(InTransit::ToServer(server, Inbound::Link { from: node, bytes }));
                }
                Outbound::Session { session, event } => {
                    let client = self.clients.iter().position(|client| client.session == session);
                    let client = client.context("unknown session")?;
                    self.clients[client].handle_event(&event)?;
                    self.run_client(client)?;
                }
            }
        }
        Ok(())
    }

    fn run_client(&mut self, at: usize) -> anyhow::Result<()> {
        let server = self.clients[at].server;
        for transmit in self.clients[at].run(self.now)? {
            let (source, contents) = (transmit.source, Vec::from(transmit.contents));
            self.rtcp.received += u64::from(self.is_measured(server) && is_rtcp(&contents));
            self.send(InTransit::ToServer(server, Inbound::Datagram { source, contents }));
        }
        Ok(())
    }

    fn send(&mut self, packet: InTransit) {
        self.sent += 1;
        self.network.insert((self.now + DELAY, self.sent), packet);
    }
}

/// RFC 7983 §7, RFC 5761 §4.
const fn is_rtcp(datagram: &[u8]) -> bool {
    matches!(datagram, [128..=191, 192..=223, ..])
}
