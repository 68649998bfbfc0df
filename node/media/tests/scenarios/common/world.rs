//! A simulated cluster: nodes with workers, clients, the network between them, one room, and virtual time.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant, SystemTime};

use plenary_codec::packet::Packet;
use plenary_media::io::{Backlog, Command, HostCandidate, Input, Settings};
use plenary_media::message::Lane;
use plenary_media::tap::TapPacket;
use plenary_media::{Sfu, SfuError, generate_certificate};
use plenary_model::{MediaKind, NodeId, RoomId, Source};
use tracing::Dispatch;
use uuid::Uuid;

use super::client::{Client, Tag};
use super::network::{LinkState, Network, Quality};
use super::secs;

mod directory;
mod links;
mod sessions;
mod transport;

use links::{Ends, LinkEnd};
use transport::InFlight;

/// How long an unused relay is kept in these scenarios.
pub(crate) const LINGER: Duration = Duration::from_secs(1);

#[derive(Debug)]
struct Worker {
    node: NodeId,
    worker: u16,
    workers: u16,
    address: SocketAddr,
    sfu: Sfu,
}

/// No scenario may lead to an SRTP index being used twice.
impl Drop for Worker {
    fn drop(&mut self) {
        assert!(std::thread::panicking() || self.sfu.stats().seals_refused == 0, "SRTP has refused packets");
    }
}

/// Captured packets with their senders, which an attacker could replay.
#[derive(Debug, Default)]
pub(crate) struct Captured {
    pub(crate) datagrams: Vec<(SocketAddr, Vec<u8>)>,
    pub(crate) frames: Vec<(NodeId, Vec<u8>)>,
}

/// Subscribes to the log events of workers while they handle the datagrams of one client.
#[derive(Debug)]
pub(crate) struct Tracer {
    pub(crate) of: Tag,
    pub(crate) subscriber: Dispatch,
    /// The tracing subscriber for all other clients. Without a second subscriber, a log event first reached outside the
    /// traced client would stay disabled for good.
    pub(crate) silence: Dispatch,
}

#[derive(Debug)]
pub(crate) struct World {
    pub(crate) now: Instant,
    pub(crate) clients: Vec<Client>,
    pub(crate) links: Quality,
    pub(crate) access: Quality,
    /// The numbers of audio and video slots that new clients offer.
    pub(crate) slots: (usize, usize),
    /// Whether all datagrams and frames that arrive are recorded in [`World::captured`].
    pub(crate) capturing: bool,
    pub(crate) captured: Captured,
    pub(crate) tracer: Option<Tracer>,
    /// Whether new clients are view-only.
    pub(crate) view_only: bool,
    /// Whether new clients behave like publishing applications instead of browsers.
    pub(crate) encodes: bool,
    /// Whether new clients support redundant audio (RFC 2198).
    pub(crate) uses_red: bool,
    /// Whether new clients support AV1.
    pub(crate) has_av1: bool,
    /// Whether the cameras of new clients have three layers.
    pub(crate) simulcast: bool,
    /// The [`Client::sources`] of new clients.
    pub(crate) sources: Vec<Source>,
    /// The data channels that new clients open.
    pub(crate) lanes: Vec<Lane>,
    /// The bytes of media frames that were sent between nodes, including lost ones.
    pub(crate) link_media_bytes: usize,
    pub(crate) link_media_frames: usize,
    /// The packets that links lost, with the nodes that they were sent to.
    pub(crate) link_losses: Vec<(NodeId, Packet)>,
    /// While capturing, the worker's backlog after each datagram.
    pub(crate) backlogs: Vec<Backlog>,
    /// The packets that taps received, with their arrival times.
    pub(crate) tapped: Vec<(Instant, TapPacket)>,
    /// The connectivity checks that workers have sent.
    pub(crate) checks_sent: usize,
    workers: Vec<Worker>,
    network: Network<InFlight>,
    link_ends: BTreeMap<Ends, LinkEnd>,
    /// The access links that differ from [`World::access`].
    uplinks: BTreeMap<Tag, LinkState>,
    downlinks: BTreeMap<Tag, LinkState>,
    room: RoomId,
    /// The breakout rooms that clients are in.
    rooms_of: BTreeMap<Tag, RoomId>,
    breakout_rooms: BTreeSet<RoomId>,
    muted: Vec<(Tag, Source)>,
    restricted: Vec<Tag>,
    unpublished: Vec<Tag>,
    gone: Vec<Tag>,
    /// Clients that the directory does not know yet.
    prepared: Vec<Tag>,
    /// Clients whose participants have another session, according to the directory.
    replaced: Vec<Tag>,
    /// A client that receives nothing until the given time.
    unreachable: Option<(Tag, Instant)>,
}

/// The address of a client.
fn address(tag: Tag) -> SocketAddr {
    SocketAddr::from((Ipv4Addr::new(192, 168, 0, tag), 6_000))
}

impl World {
    /// Creates nodes with these numbers of workers.
    #[expect(clippy::disallowed_methods, reason = "an Instant can't be made otherwise; the scenario counts from here")]
    pub(crate) fn new(seed: u64, nodes: &[u16]) -> Self {
        let now = Instant::now() + secs(3_600);
        // str0m takes its identifiers from this thread's generator.
        fastrand::seed(seed);
        let mut workers = Vec::new();
        let certificate = generate_certificate();
        for (number, count) in (1_u8..).zip(nodes) {
            for worker in 0..*count {
                let address = SocketAddr::from((Ipv4Addr::new(10, 0, number, 1), 4_000 + worker));
                let node = NodeId::new(u64::from(number));
                let settings = Settings {
                    node,
                    worker,
                    workers: *count,
                    host_candidates: vec![HostCandidate::Udp(address)],
                    loudest: 3,
                    max_video_height: 2_160,
                    linger: LINGER,
                    seed: seed + u64::from(worker),
                    time: SystemTime::UNIX_EPOCH,
                };
                let sfu = Sfu::new(now, settings, certificate.clone());
                workers.push(Worker { node, worker, workers: *count, address, sfu });
            }
        }
        Self {
            now,
            clients: Vec::new(),
            links: Quality { delay: Duration::from_millis(20), ..Quality::GOOD },
            access: Quality::GOOD,
            slots: (3, 4),
            capturing: false,
            captured: Captured::default(),
            tracer: None,
            view_only: false,
            encodes: false,
            uses_red: false,
            has_av1: false,
            simulcast: false,
            sources: vec![Source::Microphone, Source::Camera],
            lanes: Vec::new(),
            link_media_bytes: 0,
            link_media_frames: 0,
            link_losses: Vec::new(),
            backlogs: Vec::new(),
            tapped: Vec::new(),
            checks_sent: 0,
            workers,
            network: Network::seeded(seed),
            link_ends: BTreeMap::new(),
            uplinks: BTreeMap::new(),
            downlinks: BTreeMap::new(),
            room: RoomId::from_uuid(Uuid::from_u128(u128::from(seed) * 7 + 1)),
            rooms_of: BTreeMap::new(),
            breakout_rooms: BTreeSet::new(),
            muted: Vec::new(),
            restricted: Vec::new(),
            unpublished: Vec::new(),
            gone: Vec::new(),
            prepared: Vec::new(),
            replaced: Vec::new(),
            unreachable: None,
        }
    }

    pub(crate) fn sfu(&self, worker: usize) -> &Sfu {
        &self.workers[worker].sfu
    }

    pub(crate) fn client(&mut self, tag: Tag) -> &mut Client {
        self.clients.iter_mut().find(|client| client.tag == tag).unwrap()
    }

    pub(crate) fn command(&mut self, worker: usize, command: Command) {
        self.workers[worker].sfu.handle_input(self.now, Input::Command(command)).unwrap();
        self.drain(worker);
    }

    pub(crate) fn try_command(&mut self, worker: usize, command: Command) -> Result<(), SfuError> {
        self.workers[worker].sfu.handle_input(self.now, Input::Command(command))
    }

    pub(crate) fn sfu_mut(&mut self, worker: usize) -> &mut Sfu {
        &mut self.workers[worker].sfu
    }

    /// Runs the simulation for a time.
    pub(crate) fn run(&mut self, time: Duration) {
        let end = self.now + time;
        while self.step(end) {}
        self.now = end;
    }

    /// Runs the simulation until a condition holds.
    #[track_caller]
    pub(crate) fn run_until(&mut self, deadline: Duration, mut done: impl FnMut(&mut Self) -> bool) {
        let end = self.now + deadline;
        while !done(self) {
            assert!(self.step(end), "the condition did not hold within {deadline:?}");
        }
    }

    /// Runs the next events before `end`.
    fn step(&mut self, end: Instant) -> bool {
        let timers = self.workers.iter().filter_map(|worker| worker.sfu.poll_timeout()).map(|(at, _)| at);
        let clients = self.clients.iter().map(Client::next_at);
        let links = self.link_ends.values().filter_map(|end| end.link.poll_timeout(self.now));
        let Some(next) = timers.chain(clients).chain(links).chain(self.network.next_at()).min() else { return false };
        if next >= end {
            return false;
        }
        self.now = self.now.max(next);
        while let Some(parcel) = self.network.pop_due(self.now) {
            self.deliver(parcel);
        }
        for at in 0..self.workers.len() {
            if self.workers[at].sfu.poll_timeout().is_some_and(|(due, _)| due <= self.now) {
                self.workers[at].sfu.handle_input(self.now, Input::Timeout).unwrap();
                self.drain(at);
            }
        }
        for ends in self.link_ends.keys().copied().collect::<Vec<_>>() {
            self.run_link(ends);
        }
        for at in 0..self.clients.len() {
            if self.clients[at].next_at() <= self.now {
                self.run_client(at);
            }
        }
        true
    }

    pub(crate) const fn room(&self) -> RoomId {
        self.room
    }

    /// The slot in which a client is shown another client's track, according to the events.
    pub(crate) fn slot_showing(&mut self, viewer: Tag, shown: Tag, kind: MediaKind) -> Option<str0m::media::Mid> {
        let participant = self.client(shown).participant;
        let slots = self.client(viewer).slots.clone();
        let viewer = self.client(viewer);
        slots.into_iter().find(|mid| {
            let source = viewer.shown_in(*mid);
            source.is_some_and(|source| source.participant == participant && source.track.source.kind() == kind)
        })
    }
}
