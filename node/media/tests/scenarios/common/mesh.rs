//! A simulated cluster for the relay alone: nodes in zones, links that fail, and views that arrive late.
//!
//! The first worker of each node is a real `Sfu`, which relays between nodes. The second worker is simulated: it
//! publishes a track for each local participant, and pulls all other tracks. Without clients and handshakes, minutes
//! with many participants are simulated in a moment.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant, SystemTime};

use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;
use plenary_media::io::{Command, Input, MemberView, Output, Peer, RoomView, Settings};
use plenary_media::layer::LayerId;
use plenary_media::relay::{Cascade, Frame, Reliability, ingress_worker, wire};
use plenary_media::{DtlsCert, Sfu, generate_certificate};
use plenary_model::{MediaKind, NodeId, ParticipantId, PublishedTrack, RoomId, SessionId, Source, TrackId};
use uuid::Uuid;

use super::network::{Network, Quality};
use super::{ms, secs};

/// The number of a participant in the room. Numbers are never reused.
pub(crate) type Person = u32;

/// The simulated worker of each node.
const PEOPLE: Peer = Peer::Worker(1);
/// The time between two packets of a track.
const INTERVAL: Duration = Duration::from_millis(40);
/// The size of a packet's payload in bytes.
pub(crate) const PAYLOAD: usize = 800;

/// Two nodes, the one with the lower number first.
type Link = (usize, usize);

#[derive(Debug)]
enum Event {
    /// A frame arrives, unless its connection has ended in the meantime.
    Frame {
        from: usize,
        to: usize,
        connection: u32,
        bytes: Vec<u8>,
    },
    View {
        to: usize,
        number: usize,
    },
    /// A node notices that a link is down.
    Lost {
        link: Link,
        at: usize,
    },
    /// A link is restored with a new connection.
    Restored(Link),
    /// A client sends a packet.
    Packet(Person),
}

struct Node {
    sfu: Sfu,
    /// The number of the latest view that the node has applied.
    view: usize,
    /// The local publishers whose tracks are pulled, with the handle of each pull.
    pulled: BTreeMap<Person, u32>,
    /// The publishers with a pending keyframe request.
    asked: BTreeSet<Person>,
    /// For each received publisher: the arrival time of the latest packet, and all sequence numbers.
    received: BTreeMap<Person, (Instant, BTreeSet<u64>)>,
}

/// The directory's view of a room: the node of each participant.
pub(crate) type People = BTreeMap<Person, usize>;

pub(crate) struct Mesh {
    pub(crate) now: Instant,
    /// The media frames sent between nodes: sender, receiver and size.
    pub(crate) relayed: Vec<(usize, usize, usize)>,
    /// The NACKs and keyframe requests sent between nodes: sender and receiver.
    pub(crate) nacks: Vec<(usize, usize)>,
    pub(crate) keyframe_requests: Vec<(usize, usize)>,
    /// The number of packets that people have published.
    pub(crate) published: usize,
    /// The publishers that have sent a keyframe on request.
    pub(crate) keyframes: BTreeSet<Person>,
    /// How often a node was woken by its timer.
    pub(crate) timeouts: usize,
    /// If set, the next media frame from the first node to the second is lost.
    pub(crate) loses_next: Option<(usize, usize)>,
    source: Source,
    zones: Vec<&'static str>,
    nodes: Vec<Node>,
    network: Network<Event>,
    /// The links that are down, and the subset that stays down.
    down: BTreeSet<Link>,
    cut: BTreeSet<Link>,
    /// The number of connections that each link has had, and which of its nodes have noticed that it is down.
    connections: BTreeMap<Link, u32>,
    noticed: BTreeSet<(Link, usize)>,
    views: Vec<People>,
    sent: BTreeMap<Person, u64>,
    room: RoomId,
}

fn node_id(node: usize) -> NodeId {
    NodeId::new(node as u64 + 1)
}

fn session_of(person: Person) -> SessionId {
    SessionId::from_uuid(Uuid::from_u128(person.into()))
}

fn person_of(track: TrackId) -> Person {
    Person::try_from(track.session.uuid().as_u128()).unwrap()
}

/// The link between two nodes.
pub(crate) fn link(one: usize, other: usize) -> Link {
    (one.min(other), one.max(other))
}

impl Mesh {
    /// Creates one node for each of these zones. All people publish the same source.
    #[expect(clippy::disallowed_methods, reason = "an Instant can't be made otherwise; the scenario counts from here")]
    pub(crate) fn new(seed: u64, source: Source, zones: &[&'static str]) -> Self {
        let now = Instant::now() + secs(3_600);
        let certificate = generate_certificate();
        let mut rooms = (1..).map(|number| RoomId::from_uuid(Uuid::from_u128(number)));
        let mut mesh = Self {
            now,
            relayed: Vec::new(),
            nacks: Vec::new(),
            keyframe_requests: Vec::new(),
            published: 0,
            keyframes: BTreeSet::new(),
            timeouts: 0,
            loses_next: None,
            source,
            zones: zones.to_vec(),
            nodes: (0..zones.len()).map(|node| Node::new(now, node, &certificate)).collect(),
            network: Network::seeded(seed),
            down: BTreeSet::new(),
            cut: BTreeSet::new(),
            connections: BTreeMap::new(),
            noticed: BTreeSet::new(),
            views: vec![People::new()],
            sent: BTreeMap::new(),
            room: rooms.find(|room| ingress_worker(*room, 2) == 0).unwrap(),
        };
        mesh.down = (0..zones.len()).flat_map(|one| (0..one).map(move |other| link(one, other))).collect();
        for restored in mesh.down.clone() {
            mesh.handle(Event::Restored(restored));
        }
        mesh
    }

    /// A random number below `limit`.
    pub(crate) fn random(&mut self, limit: usize) -> usize {
        usize::try_from(self.network.random()).unwrap() % limit
    }

    /// The participants and their nodes.
    pub(crate) fn people(&self) -> &People {
        self.views.last().unwrap()
    }

    /// Changes the participants. Each node learns of the change within `delay`.
    pub(crate) fn set_people(&mut self, people: People, delay: Duration) {
        let new: Vec<Person> = people.keys().filter(|person| !self.people().contains_key(person)).copied().collect();
        self.views.push(people);
        for person in new {
            self.sent.insert(person, 0);
            self.network.send_surely(self.now, after(INTERVAL), Event::Packet(person));
        }
        let number = self.views.len() - 1;
        for to in 0..self.nodes.len() {
            let quality = Quality { delay: Duration::ZERO, jitter: delay, loss: 0 };
            self.network.send_surely(self.now, quality, Event::View { to, number });
        }
    }

    /// Cuts these links, and restores all others. Each node notices within a second that a link is down.
    pub(crate) fn set_cut(&mut self, cut: BTreeSet<Link>) {
        for link in cut.difference(&self.down) {
            for at in [link.0, link.1] {
                let notices = Quality { delay: ms(10), jitter: ms(990), loss: 0 };
                self.network.send_surely(self.now, notices, Event::Lost { link: *link, at });
            }
        }
        for link in self.down.difference(&cut) {
            let connects = Quality { delay: ms(10), jitter: ms(100), loss: 0 };
            self.network.send_surely(self.now, connects, Event::Restored(*link));
        }
        self.down.extend(&cut);
        self.cut = cut;
    }

    /// Requests a keyframe of a track on behalf of a subscriber on a node.
    pub(crate) fn request_keyframe(&mut self, node: usize, person: Person) {
        let frame = Frame::Keyframe { room: self.room, layer: self.layer(person) };
        self.input(node, Input::Relay { from: PEOPLE, frame });
    }

    pub(crate) fn run(&mut self, time: Duration) {
        let end = self.now + time;
        while self.step(end) {}
        self.now = end;
    }

    /// Runs until each node receives all tracks published on the other nodes, and returns how long that took.
    pub(crate) fn run_until_all_receive_all(&mut self, within: Duration) -> Duration {
        let start = self.now;
        while let Some(missing) = self.missing(start) {
            assert!(self.now < start + within, "{missing}");
            self.run(ms(20));
        }
        self.now - start
    }

    /// The longest time that any of these participants' nodes has gone without a packet from another of them.
    pub(crate) fn silence_among(&self, people: &[Person]) -> Duration {
        let homes = people.iter().filter_map(|person| self.people().get(person));
        let received =
            homes.flat_map(|home| people.iter().filter_map(move |person| self.nodes[*home].received.get(person)));
        let silences = received.map(|(latest, _)| self.now - *latest);
        silences.max().expect("they are on different nodes")
    }

    /// Describes a track that has not reached a node since `since`, if there is one.
    fn missing(&self, since: Instant) -> Option<String> {
        let served: BTreeSet<usize> = self.people().values().copied().collect();
        self.people().iter().find_map(|(person, home)| {
            let receives = |node: usize| self.nodes[node].received.get(person).is_some_and(|(at, _)| *at > since);
            let without = served.iter().find(|node| *node != home && !receives(**node))?;
            Some(format!("node {without} receives nothing of person {person} on node {home}"))
        })
    }

    fn step(&mut self, end: Instant) -> bool {
        let timers = self.nodes.iter().filter_map(|node| node.sfu.poll_timeout()).map(|(at, _)| at);
        let Some(next) = timers.chain(self.network.next_at()).min().filter(|next| *next < end) else { return false };
        self.now = self.now.max(next);
        while let Some(event) = self.network.pop_due(self.now) {
            self.handle(event);
        }
        for at in 0..self.nodes.len() {
            if self.nodes[at].sfu.poll_timeout().is_some_and(|(due, _)| due <= self.now) {
                self.timeouts += 1;
                self.input(at, Input::Timeout);
            }
        }
        true
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Frame { from, to, connection, bytes } => {
                let link = link(from, to);
                if !self.down.contains(&link) && self.connections[&link] == connection {
                    assert_eq!(wire::route(&bytes, 2), Some(0));
                    let frame = wire::decode(&bytes, self.now).unwrap();
                    self.input(to, Input::Relay { from: Peer::Node(node_id(from)), frame });
                }
            }
            Event::View { to, number } => self.apply_view(to, number),
            Event::Lost { link, at } => {
                if self.down.contains(&link) && self.noticed.insert((link, at)) {
                    self.input(at, Input::PeerDown(Peer::Node(node_id(link.0 + link.1 - at))));
                }
            }
            Event::Restored(link) => self.restore(link),
            Event::Packet(person) => self.publish(person),
        }
    }

    fn restore(&mut self, link: Link) {
        if self.cut.contains(&link) || !self.down.remove(&link) {
            return;
        }
        let connections = self.connections.entry(link).or_default();
        *connections += 1;
        let is_first = *connections == 1;
        for (at, other) in [link, (link.1, link.0)] {
            let peer = Peer::Node(node_id(other));
            // If the node has not noticed that the previous connection ended, report that first.
            if !self.noticed.remove(&(link, at)) && !is_first {
                self.input(at, Input::PeerDown(peer));
            }
            self.input(at, Input::PeerUp(peer));
        }
    }

    /// Lets a person's client send a packet, if they are still in the room.
    fn publish(&mut self, person: Person) {
        let Some(home) = self.people().get(&person).copied() else { return };
        self.network.send_surely(self.now, after(INTERVAL), Event::Packet(person));
        let sequence = self.sent.get_mut(&person).unwrap();
        *sequence += 1;
        let keyframe = self.nodes[home].asked.remove(&person);
        self.keyframes.extend(keyframe.then_some(person));
        let packet = packet(self.source, *sequence, keyframe, self.now);
        self.published += 1;
        if let Some(handle) = self.nodes[home].pulled.get(&person) {
            let frame = Frame::Media { handle: *handle, packet };
            self.input(home, Input::Relay { from: PEOPLE, frame });
        }
    }

    /// Applies the directory's views to a node, in order. Its participants then pull the new tracks.
    fn apply_view(&mut self, at: usize, number: usize) {
        if number <= self.nodes[at].view {
            return;
        }
        let people = self.views[number].clone();
        self.nodes[at].view = number;
        let is_served = people.values().any(|home| *home == at);
        let wanted = |person: &Person| is_served && people.get(person).is_some_and(|home| *home != at);
        let pulled: Vec<Person> = self.nodes[at].received.keys().copied().collect();
        for person in pulled.iter().filter(|person| !wanted(person)) {
            self.nodes[at].received.remove(person);
            let frame = Frame::Release { room: self.room, layer: self.layer(*person), handle: handle_of(*person) };
            self.input(at, Input::Relay { from: PEOPLE, frame });
        }
        let view = if is_served { Command::Room(self.view(&people)) } else { Command::CloseRoom(self.room) };
        self.input(at, Input::Command(view));
        for person in people.keys().filter(|person| wanted(person) && !pulled.contains(person)) {
            self.nodes[at].received.insert(*person, (self.now, BTreeSet::new()));
            let (layer, handle) = (self.layer(*person), handle_of(*person));
            let frame = Frame::Pull { room: self.room, layer, handle, continues: false };
            self.input(at, Input::Relay { from: PEOPLE, frame });
        }
    }

    fn layer(&self, person: Person) -> LayerId {
        LayerId::lowest(TrackId { session: session_of(person), source: self.source })
    }

    fn view(&self, people: &People) -> RoomView {
        let member = |(person, home): (&Person, &usize)| MemberView {
            participant: ParticipantId::from_uuid(Uuid::from_u128((*person).into())),
            session: session_of(*person),
            node: node_id(*home),
            worker: 1,
            tracks: vec![PublishedTrack { source: self.source, muted: false }],
            is_restricted: false,
        };
        let zones = people.values().map(|home| (node_id(*home), self.zones[*home].to_owned()));
        RoomView {
            room: self.room,
            members: people.iter().map(member).collect(),
            locations: people.values().map(|home| (node_id(*home), 1)).collect(),
            cascade: Cascade::new(zones.collect()),
        }
    }

    fn input(&mut self, at: usize, input: Input<'_>) {
        self.nodes[at].sfu.handle_input(self.now, input).unwrap();
        while let Some(output) = self.nodes[at].sfu.poll_output() {
            let Output::Relay { to, frame } = output else { panic!("there are no sessions: {output:?}") };
            match to {
                Peer::Worker(_) => self.nodes[at].handle_frame(self.now, frame),
                Peer::Node(node) => self.relay(at, usize::try_from(node.number()).unwrap() - 1, &frame),
            }
        }
    }

    fn relay(&mut self, from: usize, to: usize, frame: &Frame) {
        let mut bytes = Vec::new();
        wire::encode(frame, &mut bytes);
        match frame {
            Frame::Media { .. } => {
                self.relayed.push((from, to, bytes.len()));
                if self.loses_next == Some((from, to)) {
                    self.loses_next = None;
                    return;
                }
            }
            Frame::Nack { .. } => self.nacks.push((from, to)),
            Frame::Keyframe { .. } => self.keyframe_requests.push((from, to)),
            Frame::Pull { .. }
            | Frame::Release { .. }
            | Frame::Shapes { .. }
            | Frame::Via { .. }
            | Frame::Budgets { .. }
            | Frame::Message { .. } => {}
        }
        // Nodes in the same zone have a lower delay.
        let delay = if self.zones[from] == self.zones[to] { ms(1) } else { ms(15) };
        let jitter = if frame.reliability() == Reliability::Datagram { ms(2) } else { Duration::ZERO };
        let connection = self.connections[&link(from, to)];
        let event = Event::Frame { from, to, connection, bytes };
        self.network.send_surely(self.now, Quality { delay, jitter, loss: 0 }, event);
    }
}

/// The handle with which a simulated worker pulls a track.
const fn handle_of(person: Person) -> u32 {
    1 << 24 | person
}

const fn after(delay: Duration) -> Quality {
    Quality { delay, jitter: Duration::ZERO, loss: 0 }
}

fn packet(source: Source, sequence: u64, keyframe: bool, now: Instant) -> Packet {
    let is_audio = source.kind() == MediaKind::Audio;
    Packet {
        sequence,
        rtp_time: sequence * 1_920,
        capture: now,
        origin_capture: sequence * 40_000,
        lag: Lag::NONE,
        marker: false,
        codec: if is_audio { Codec::Opus } else { Codec::Vp8 },
        keyframe: keyframe || is_audio,
        temporal: Temporal::default(),
        down_switch: false,
        audio_level: is_audio.then_some(30),
        voice: is_audio.then_some(true),
        payload: vec![0; PAYLOAD].into(),
    }
}

impl Node {
    fn new(now: Instant, node: usize, certificate: &DtlsCert) -> Self {
        let settings = Settings {
            node: node_id(node),
            worker: 0,
            workers: 2,
            host_candidates: Vec::new(),
            loudest: 3,
            max_video_height: 2_160,
            linger: ms(500),
            seed: node as u64,
            time: SystemTime::UNIX_EPOCH,
        };
        Self {
            sfu: Sfu::new(now, settings, certificate.clone()),
            view: 0,
            pulled: BTreeMap::new(),
            asked: BTreeSet::new(),
            received: BTreeMap::new(),
        }
    }

    /// Handles a frame for the simulated worker.
    fn handle_frame(&mut self, now: Instant, frame: Frame) {
        match frame {
            Frame::Pull { layer, handle, .. } => {
                self.pulled.insert(person_of(layer.track), handle);
            }
            Frame::Release { layer, handle, .. } => {
                let person = person_of(layer.track);
                if self.pulled.get(&person) == Some(&handle) {
                    self.pulled.remove(&person);
                }
            }
            Frame::Keyframe { layer, .. } => {
                self.asked.insert(person_of(layer.track));
            }
            Frame::Media { handle, packet } => {
                let Some((latest, numbers)) = self.received.get_mut(&(handle & 0xff_ffff)) else { return };
                *latest = now;
                // A packet can only arrive twice if there is a loop.
                assert!(numbers.insert(packet.sequence), "a packet has passed a node twice");
            }
            Frame::Nack { .. }
            | Frame::Shapes { .. }
            | Frame::Via { .. }
            | Frame::Budgets { .. }
            | Frame::Message { .. } => {}
        }
    }
}
