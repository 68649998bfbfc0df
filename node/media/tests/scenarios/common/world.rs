//! A simulated cluster: nodes with workers, clients, the network between them, one room, and virtual time.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant, SystemTime};

use plenary_media::io::{
    Command, HostCandidate, Input, Interest, MemberView, Output, Path, Peer, RoomView, SessionEvent, Settings,
};
use plenary_media::message::Lane;
use plenary_media::relay::{Cascade, Frame, Reliability, wire};
use plenary_media::tap::TapPacket;
use plenary_media::{Sfu, SfuError, generate_certificate};
use plenary_model::{MediaKind, NodeId, ParticipantId, PublishedTrack, RoomId, SessionId, Source};
use tracing::Dispatch;
use tracing::dispatcher::with_default;
use uuid::Uuid;

use super::client::{Client, Tag};
use super::network::{Flow, Link, LinkState, Network, Quality};
use super::{ms, secs};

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

#[derive(Debug)]
enum InFlight {
    ToWorker { worker: usize, source: SocketAddr, contents: Vec<u8> },
    ToClient { client: usize, source: SocketAddr, contents: Vec<u8> },
    Handover { worker: usize, from: Peer, frame: Frame },
    Link { node: NodeId, from: NodeId, bytes: Vec<u8> },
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
    /// The data channels that new clients open.
    pub(crate) lanes: Vec<Lane>,
    /// The bytes of media frames that were sent between nodes, including lost ones.
    pub(crate) link_media_bytes: usize,
    pub(crate) link_media_frames: usize,
    /// The packets that taps received, with their arrival times.
    pub(crate) tapped: Vec<(Instant, TapPacket)>,
    workers: Vec<Worker>,
    network: Network<InFlight>,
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
            lanes: Vec::new(),
            link_media_bytes: 0,
            link_media_frames: 0,
            tapped: Vec::new(),
            workers,
            network: Network::seeded(seed),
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

    /// Adds a client on a worker (numbered across all nodes). Returns once the client is connected and publishing.
    pub(crate) fn join(&mut self, tag: Tag, worker: usize) {
        self.enter(tag, worker);
        self.run_until(secs(5), |world| world.client(tag).connected);
        let now = self.now;
        self.client(tag).publish(now, -40);
        self.unpublished.retain(|other| *other != tag);
        self.announce();
    }

    /// Moves a participant to a new client on another worker. The directory learns the new client's tracks before that
    /// client is connected, and the old client stays until it leaves.
    pub(crate) fn begin_move(&mut self, old: Tag, new: Tag, worker: usize) {
        let participant = self.client(old).participant;
        self.replaced.push(old);
        self.enter_as(new, worker, participant);
        self.announce();
    }

    /// Waits until the new client is connected and sending media.
    pub(crate) fn finish_move(&mut self, new: Tag) {
        self.run_until(secs(5), |world| world.client(new).connected);
        let now = self.now;
        self.client(new).publish(now, -40);
    }

    /// Connects a participant's new client to another worker, as a standby session.
    pub(crate) fn prepare_move(&mut self, old: Tag, new: Tag, worker: usize) {
        let participant = self.client(old).participant;
        self.prepared.push(new);
        self.open_session(new, worker, participant, |session, participant, room, view_only| Command::PrepareSession {
            session,
            participant,
            room,
            view_only,
        });
        self.run_until(secs(5), |world| world.client(new).connected);
    }

    /// Replaces the old client with the new one.
    pub(crate) fn start_prepared(&mut self, old: Tag, new: Tag) {
        let now = self.now;
        let session = SessionId::from_uuid(Uuid::from_u128(0x300 + u128::from(new)));
        let client = self.client(new);
        client.publish(now, -40);
        let prepared = std::mem::replace(&mut client.session, session);
        let (worker, participant, room) = (client.worker, client.participant, self.room);
        self.command(worker, Command::StartSession { prepared, session, participant, room, view_only: false });
        self.prepared.retain(|prepared| *prepared != new);
        self.replaced.push(old);
        self.announce();
    }

    /// Opens a session for a client, and sends its offer.
    pub(crate) fn enter(&mut self, tag: Tag, worker: usize) {
        self.unpublished.push(tag);
        self.enter_as(tag, worker, ParticipantId::from_uuid(Uuid::from_u128(0x200 + u128::from(tag))));
        self.announce();
    }

    fn enter_as(&mut self, tag: Tag, worker: usize, participant: ParticipantId) {
        self.open_session(tag, worker, participant, |session, participant, room, view_only| Command::OpenSession {
            session,
            participant,
            room,
            view_only,
        });
    }

    fn open_session(
        &mut self,
        tag: Tag,
        worker: usize,
        participant: ParticipantId,
        command: impl FnOnce(SessionId, ParticipantId, RoomId, bool) -> Command,
    ) {
        let ids = (SessionId::from_uuid(Uuid::from_u128(0x100 + u128::from(tag))), participant);
        let mut client = Client::new(self.now, tag, worker, address(tag), ids, self.encodes, self.uses_red);
        client.lanes.clone_from(&self.lanes);
        let sdp = client.offer(self.slots.0, self.slots.1);
        let (tracks, slots) = (client.tracks(), client.slot_names());
        self.clients.push(client);
        self.command(worker, command(ids.0, ids.1, self.room, self.view_only));
        self.command(worker, Command::Offer { session: ids.0, request: 1, sdp, tracks, slots });
    }

    /// Sends a message on a client's data channel. Returns `false` when there is no channel, or its buffer is full.
    pub(crate) fn send_message(&mut self, tag: Tag, lane: Lane, contents: &[u8]) -> bool {
        let at = self.clients.iter().position(|client| client.tag == tag).unwrap();
        let said = self.clients[at].send_message(lane, contents);
        self.run_client(at);
        said
    }

    pub(crate) fn leave(&mut self, tag: Tag) {
        let at = self.clients.iter().position(|client| client.tag == tag).unwrap();
        let (worker, session) = (self.clients[at].worker, self.clients[at].session);
        self.gone.push(tag);
        self.command(worker, Command::CloseSession { session });
        self.announce();
    }

    /// Takes a client into a breakout room, or back into the main room.
    pub(crate) fn change_room(&mut self, tag: Tag, breakout: Option<u8>) {
        let room = breakout.map(|number| RoomId::from_uuid(Uuid::from_u128(0x1000 + u128::from(number))));
        self.rooms_of.remove(&tag);
        self.rooms_of.extend(room.map(|room| (tag, room)));
        self.breakout_rooms.extend(room);
        self.announce();
        let (worker, session) = (self.client(tag).worker, self.client(tag).session);
        self.command(worker, Command::EnterRoom { session, room: room.unwrap_or(self.room) });
    }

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

    pub(crate) fn interest(&mut self, tag: Tag, interest: Interest) {
        let (worker, session) = (self.client(tag).worker, self.client(tag).session);
        self.command(worker, Command::Interest { session, interest });
    }

    pub(crate) fn mute(&mut self, tag: Tag, source: Source) {
        self.muted.push((tag, source));
        self.announce();
    }

    pub(crate) fn restrict(&mut self, tag: Tag) {
        self.restricted.push(tag);
        self.announce();
    }

    pub(crate) fn unmute(&mut self, tag: Tag, source: Source) {
        self.muted.retain(|muted| *muted != (tag, source));
        self.announce();
    }

    /// Briefly shows one worker a room without publishers, as if the meeting were paused.
    pub(crate) fn pause_on(&mut self, worker: usize) {
        let (members, locations) = (Vec::new(), BTreeSet::new());
        self.command(
            worker,
            Command::Room(RoomView { room: self.room, members, locations, cascade: Cascade::default() }),
        );
        self.run(ms(100));
        self.announce();
    }

    pub(crate) fn command(&mut self, worker: usize, command: Command) {
        self.workers[worker].sfu.handle_input(self.now, Input::Command(command)).unwrap();
        self.drain(worker);
    }

    pub(crate) fn try_command(&mut self, worker: usize, command: Command) -> Result<(), SfuError> {
        self.workers[worker].sfu.handle_input(self.now, Input::Command(command))
    }

    /// Sends another offer of a client, with additional video slots.
    pub(crate) fn offer_more_slots(&mut self, tag: Tag, video: usize) {
        let client = self.client(tag);
        let sdp = client.offer(0, video);
        let (worker, session) = (client.worker, client.session);
        let (tracks, slots) = (client.tracks(), client.slot_names());
        self.command(worker, Command::Offer { session, request: 2, sdp, tracks, slots });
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
        self.drain(worker)
    }

    /// Notifies all workers of two nodes that the other node is unreachable, or reachable again.
    pub(crate) fn cut(&mut self, up: bool) {
        for at in 0..self.workers.len() {
            let other = NodeId::new(3 - self.workers[at].node.number());
            let input = if up { Input::PeerUp(Peer::Node(other)) } else { Input::PeerDown(Peer::Node(other)) };
            self.workers[at].sfu.handle_input(self.now, input).unwrap();
            self.drain(at);
        }
    }

    /// Sends the current view of each room to all workers, as the directory would.
    fn announce(&mut self) {
        let rooms: Vec<RoomId> = self.breakout_rooms.iter().copied().chain([self.room]).collect();
        for view in rooms.into_iter().map(|room| self.view(room)).collect::<Vec<RoomView>>() {
            for worker in 0..self.workers.len() {
                self.command(worker, Command::Room(view.clone()));
            }
        }
    }

    fn view(&self, room: RoomId) -> RoomView {
        let absent = [&self.gone, &self.replaced, &self.prepared];
        let is_member = |client: &&Client| {
            absent.iter().all(|tags| !tags.contains(&client.tag))
                && self.rooms_of.get(&client.tag).copied().unwrap_or(self.room) == room
        };
        let members = self.clients.iter().filter(is_member).map(|client| {
            let published = |source| PublishedTrack { source, muted: self.muted.contains(&(client.tag, source)) };
            let silent = self.unpublished.contains(&client.tag);
            let sources = if silent { vec![] } else { vec![Source::Microphone, Source::Camera] };
            MemberView {
                participant: client.participant,
                session: client.session,
                node: self.workers[client.worker].node,
                worker: self.workers[client.worker].worker,
                tracks: sources.into_iter().map(published).collect(),
                is_restricted: self.restricted.contains(&client.tag),
            }
        });
        let members: Vec<MemberView> = members.collect();
        let locations = members.iter().map(|member| (member.node, member.worker)).collect();
        RoomView { room, members, locations, cascade: Cascade::default() }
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
        let Some(next) = timers.chain(clients).chain(self.network.next_at()).min() else { return false };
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
        for at in 0..self.clients.len() {
            if self.clients[at].next_at() <= self.now {
                self.run_client(at);
            }
        }
        true
    }

    fn deliver(&mut self, parcel: InFlight) {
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
            InFlight::Link { node, from, bytes } => {
                assert!(self.frame(node, from, &bytes));
                if self.capturing {
                    self.captured.frames.push((from, bytes));
                }
            }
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

    fn run_client(&mut self, at: usize) {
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
    fn drain(&mut self, at: usize) -> usize {
        let mut datagrams = 0;
        while let Some(output) = self.workers[at].sfu.poll_output() {
            match output {
                Output::Transmit { path, train } => {
                    datagrams += train.datagrams().len();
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
            Peer::Node(other) => {
                let mut bytes = Vec::new();
                wire::encode(&frame, &mut bytes);
                if matches!(frame, Frame::Media { .. }) {
                    self.link_media_bytes += bytes.len();
                    self.link_media_frames += 1;
                }
                let parcel = InFlight::Link { node: other, from: node, bytes };
                match frame.reliability() {
                    Reliability::Datagram => self.network.send(self.now, self.links, parcel),
                    Reliability::Reliable => {
                        let in_order = Quality { jitter: Duration::ZERO, ..self.links };
                        self.network.send_surely(self.now, in_order, parcel);
                    }
                }
            }
        }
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
