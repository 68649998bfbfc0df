//! Simulates participants, nodes and the network between them in one thread with a virtual clock.
//!
//! Loss, media and identifiers are seeded. `node/media/tests/scenarios/common.rs` lists what can't be. Here, that is
//! mainly the delay after a lost DTLS handshake message, and the order of the NACKs in one RTCP packet.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use plenary_codec::packet::Codec;
use plenary_directory::model::{NodeId, ParticipantId, PublishedTrack, RoomId, SessionId, Source, SourceType};
use plenary_media::io::{self, Command, MemberView, Output as SfuOutput, RoomView, SessionEvent, Settings};
use plenary_media::relay::Cascade;
use plenary_media::tap::{TapId, TapPacket, TapTrack};
use plenary_media::{Sfu, generate_certificate};
use plenary_participant::{Epoch, Input, Output, Peer, PeerOptions, Report, Speech, Video};
use plenary_protocol::{
    Interest, Joined, MeetingInfo, PausedPicture, Pool, PoolSize, Push, PushFrame, Reply, ReplyFrame, Request,
    RequestFrame, ServerFrame, SlotAnnouncement, SourceName, UnsupportedTrack, VERSION, VideoInterest, WantedTrack,
};

/// The one-way delay, between participants and nodes as well as between nodes.
const DELAY: Duration = Duration::from_millis(4);

pub(crate) const SECOND: Duration = Duration::from_secs(1);

/// A packet that would wait longer than this in the queue of a limited path is dropped.
const MAX_QUEUEING_DELAY: Duration = Duration::from_millis(300);

/// The burst that a traffic policer allows, expressed as transmission time at the policed rate.
const BURST: Duration = Duration::from_millis(100);

/// The minimum step of the virtual clock.
const STEP: Duration = Duration::from_micros(200);

/// An item in transit.
enum InTransit {
    ToNode { node: usize, source: SocketAddr, contents: Vec<u8> },
    ToPeer { peer: usize, source: SocketAddr, contents: Vec<u8> },
    Relay { from: usize, to: usize, frame: plenary_media::relay::Frame },
}

pub(crate) struct Simulation {
    now: Instant,
    nodes: Vec<Sfu>,
    peers: Vec<Peer>,
    /// The peers that had an input since they were last polled. Polling the others would only cost time.
    unpolled: BTreeSet<usize>,
    /// The packets that the tap received.
    pub(crate) tapped: Vec<TapPacket>,
    /// The node of each peer.
    peer_nodes: Vec<usize>,
    interest: Interest,
    /// The camera of each peer. Its codec is the only one that the peer can receive.
    videos: Vec<Video>,
    wire: BTreeMap<(Instant, u64), InTransit>,
    sent: u64,
    /// The paths to peers with limited capacity.
    limited_paths: BTreeMap<usize, LimitedPath>,
    /// The random packet loss to each peer in percent.
    packet_loss: BTreeMap<usize, u64>,
    random_state: u64,
}

/// A network path with limited capacity.
struct LimitedPath {
    bitrate: u64,
    /// Whether the path has no queue, so that packets above the rate are dropped.
    is_policer: bool,
    free_at: Instant,
    /// The queueing delay of each datagram in milliseconds.
    delays: Vec<u128>,
    /// The number of datagrams that were dropped.
    lost: usize,
}

impl LimitedPath {
    /// When the datagram leaves the path; `None` if it is dropped.
    fn pass(&mut self, now: Instant, bytes: usize) -> Option<Instant> {
        let wait = self.free_at.saturating_duration_since(now);
        if wait > if self.is_policer { BURST } else { MAX_QUEUEING_DELAY } {
            self.lost += 1;
            return None;
        }
        self.delays.push(wait.as_millis());
        let length = Duration::from_nanos(bytes as u64 * 8_000_000_000 / self.bitrate);
        self.free_at = self.free_at.max(now) + length;
        Some(if self.is_policer { now } else { self.free_at })
    }
}

fn node_address(node: usize) -> SocketAddr {
    ([192, 0, 2, u8::try_from(node + 1).unwrap()], 6_000).into()
}

fn peer_address(peer: usize) -> SocketAddr {
    ([198, 51, 100, u8::try_from(peer + 1).unwrap()], 5_000).into()
}

/// The SSRC of an output that is an RTP packet (RFC 7983 §7, RFC 5761 §4).
fn ssrc_of(output: &Output) -> Option<&[u8]> {
    let Output::Transmit { contents, .. } = output else { return None };
    (contents[0] >> 6 == 2 && !(192..=223).contains(&contents[1])).then(|| &contents[8..12])
}

fn node_id(node: usize) -> NodeId {
    NodeId::new(node as u64 + 1)
}

fn session(peer: usize) -> SessionId {
    format!("session_{peer:032x}").parse().unwrap()
}

pub(crate) fn participant(peer: usize) -> ParticipantId {
    format!("participant_{peer:032x}").parse().unwrap()
}

fn room() -> RoomId {
    format!("room_{:032x}", 1).parse().unwrap()
}

pub(crate) fn seed_of(id: &str) -> Option<u64> {
    u64::from_str_radix(id.strip_prefix("participant_")?, 16).ok()
}

fn source_of(name: SourceName) -> Source {
    match name {
        SourceName::Microphone => Source::Microphone,
        SourceName::Camera => Source::Camera,
        SourceName::Screen => Source::Screen,
        SourceName::ScreenAudio => Source::ScreenAudio,
    }
}

fn name_of(source: Source) -> SourceName {
    match source.source_type() {
        SourceType::Microphone => SourceName::Microphone,
        SourceType::Camera => SourceName::Camera,
        SourceType::Screen => SourceName::Screen,
        SourceType::ScreenAudio => SourceName::ScreenAudio,
    }
}

fn interest_of(interest: &Interest) -> io::Interest {
    let wanted = |track: &WantedTrack| io::WantedTrack {
        participant: track.participant.parse().unwrap(),
        source: source_of(track.source),
        width: track.width,
        height: track.height,
    };
    let video = match &interest.video {
        VideoInterest::Speakers { max } => io::VideoInterest::Speakers { max: *max },
        VideoInterest::Tracks { tracks } => io::VideoInterest::Tracks(tracks.iter().map(wanted).collect()),
    };
    io::Interest { video, audio: interest.audio }
}

impl Simulation {
    /// Creates nodes, and a peer for each entry of `peer_nodes` on that node. Each peer has this interest and as many slots.
    pub(crate) fn new(nodes: usize, peer_nodes: &[usize], interest: Interest) -> Self {
        Self::with_video(Video::default(), nodes, peer_nodes, interest)
    }

    /// Like `new`, with this video configuration for all cameras.
    pub(crate) fn with_video(video: Video, nodes: usize, peer_nodes: &[usize], interest: Interest) -> Self {
        Self::with_videos(&vec![video; peer_nodes.len()], nodes, peer_nodes, interest)
    }

    /// Like `with_video`, with different cameras. Every peer only receives the codec of its own camera.
    pub(crate) fn with_videos(videos: &[Video], nodes: usize, peer_nodes: &[usize], interest: Interest) -> Self {
        #[expect(clippy::disallowed_methods, reason = "an Instant can't be made otherwise; the test counts from here")]
        let now = Instant::now();
        Peer::seed_identifiers(1);
        let settings = |node: usize| Settings {
            node: node_id(node),
            worker: 0,
            workers: 1,
            host_candidates: vec![io::HostCandidate::Udp(node_address(node))],
            loudest: 3,
            max_video_height: 2_160,
            linger: SECOND,
            seed: node as u64,
            time: std::time::SystemTime::UNIX_EPOCH,
        };
        let nodes: Vec<Sfu> = (0..nodes).map(|node| Sfu::new(now, settings(node), generate_certificate())).collect();
        let mut simulation = Self {
            now,
            nodes,
            peers: Vec::new(),
            unpolled: (0..peer_nodes.len()).collect(),
            tapped: Vec::new(),
            peer_nodes: peer_nodes.to_vec(),
            interest,
            videos: videos.to_vec(),
            wire: BTreeMap::new(),
            sent: 0,
            limited_paths: BTreeMap::new(),
            packet_loss: BTreeMap::new(),
            random_state: 1,
        };
        simulation.link_nodes();
        for (peer, node) in peer_nodes.iter().enumerate() {
            let (session, participant) = (session(peer), participant(peer));
            simulation.command(*node, Command::OpenSession { session, participant, room: room(), view_only: false });
        }
        simulation.send_room_view(None);
        simulation.peers =
            (0..peer_nodes.len()).map(|peer| Peer::new(now, simulation.options(peer)).unwrap()).collect();
        simulation.process_outputs();
        simulation
    }

    fn options(&self, peer: usize) -> PeerOptions {
        PeerOptions {
            resume: None,
            redirect: false,
            publisher: peer as u64,
            epoch: Epoch { instant: self.now, unix: Duration::from_secs(1_700_000_000) },
            local: peer_address(peer),
            meeting: "meeting_1".to_owned(),
            token: "token".to_owned(),
            sources: vec![SourceName::Microphone, SourceName::Camera],
            publish: vec![SourceName::Microphone, SourceName::Camera],
            video: self.videos[peer],
            clip: None,
            speech: Speech::Talking,
            pool: self.pool(),
            interest: Some(self.interest.clone()),
        }
    }

    fn pool(&self) -> PoolSize {
        let video = match &self.interest.video {
            VideoInterest::Speakers { .. } => 4,
            VideoInterest::Tracks { tracks } => u16::try_from(tracks.len()).unwrap(),
        };
        PoolSize { audio: 3, video }
    }

    fn link_nodes(&mut self) {
        for one in 0..self.nodes.len() {
            for other in (0..self.nodes.len()).filter(|other| *other != one) {
                let up = io::Input::PeerUp(io::Peer::Node(node_id(other)));
                self.nodes[one].handle_input(self.now, up).unwrap();
            }
        }
    }

    /// Removes a participant from the room. Their client ignores the removal and continues to send.
    pub(crate) fn remove(&mut self, peer: usize) {
        self.send_room_view(Some(peer));
        self.process_outputs();
    }

    fn send_room_view(&mut self, removed: Option<usize>) {
        let track = |source| PublishedTrack { source, muted: false };
        let present = self.peer_nodes.iter().enumerate().filter(|(peer, _)| removed != Some(*peer));
        let members = present.map(|(peer, home)| MemberView {
            participant: participant(peer),
            session: session(peer),
            node: node_id(*home),
            worker: 0,
            tracks: vec![track(Source::Microphone), track(Source::Camera)],
            is_restricted: false,
        });
        let members: Vec<MemberView> = members.collect();
        let locations = members.iter().map(|member| (member.node, member.worker)).collect();
        let view = RoomView { room: room(), members, locations, cascade: Cascade::default() };
        for node in 0..self.nodes.len() {
            self.command(node, Command::Room(view.clone()));
        }
    }

    fn command(&mut self, node: usize, command: Command) {
        self.nodes[node].handle_input(self.now, io::Input::Command(command)).unwrap();
    }

    fn input(&mut self, peer: usize, input: Input<'_>) {
        self.peers[peer].handle_input(self.now, input);
        self.unpolled.insert(peer);
    }

    fn say(&mut self, peer: usize, frame: ServerFrame) {
        self.input(peer, Input::Frame(frame));
    }

    pub(crate) fn command_peer(&mut self, peer: usize, command: plenary_participant::Command) {
        self.input(peer, Input::Command(command));
        self.process_outputs();
    }

    /// Subscribes a tap on a node to a peer's microphone, and to its camera at up to `max_height` pixels.
    pub(crate) fn tap(&mut self, node: usize, peer: usize, max_height: u16) {
        let track = |source| TapTrack::new(participant(peer), source, max_height);
        let tracks = vec![track(Source::Microphone), track(Source::Camera)];
        self.command(node, Command::Tap { tap: TapId::new(1), room: room(), tracks });
        self.process_outputs();
    }

    /// Limits the capacity of the path to a peer, in bit/s.
    pub(crate) fn limit_bandwidth(&mut self, peer: usize, bitrate: u64) {
        let path = LimitedPath { bitrate, is_policer: false, free_at: self.now, delays: Vec::new(), lost: 0 };
        self.limited_paths.insert(peer, path);
    }

    /// Like `limit_bandwidth`, with a policer instead of a queue.
    pub(crate) fn limit_with_policer(&mut self, peer: usize, bitrate: u64) {
        let path = LimitedPath { bitrate, is_policer: true, free_at: self.now, delays: Vec::new(), lost: 0 };
        self.limited_paths.insert(peer, path);
    }

    /// Sets the random packet loss of the path to a peer.
    pub(crate) fn set_packet_loss(&mut self, peer: usize, percent: u64) {
        self.packet_loss.insert(peer, percent);
    }

    fn is_lost(&mut self, peer: usize) -> bool {
        // Knuth's MMIX generator; its high bits are the random ones.
        self.random_state =
            self.random_state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random_state >> 33) % 100 < self.packet_loss.get(&peer).copied().unwrap_or_default()
    }

    /// The available bandwidth to a peer that its node estimates, in bit/s.
    pub(crate) fn estimate(&self, peer: usize) -> f64 {
        let stats = self.nodes[self.peer_nodes[peer]].session_stats(session(peer)).unwrap();
        stats.path.estimate.unwrap_or_default()
    }

    /// The 95th percentile of the queueing delay to a peer in milliseconds, since its capacity was last limited.
    pub(crate) fn queueing_delay(&self, peer: usize) -> u128 {
        let mut delays = self.limited_paths[&peer].delays.clone();
        delays.sort_unstable();
        delays[delays.len() * 19 / 20]
    }

    /// The fraction of datagrams to a peer that were dropped because of its capacity, since that was last limited.
    pub(crate) fn drop_rate(&self, peer: usize) -> f64 {
        let LimitedPath { delays, lost, .. } = &self.limited_paths[&peer];
        *lost as f64 / (lost + delays.len()) as f64
    }

    fn transmit(&mut self, packet: InTransit) {
        let mut at = self.now;
        if let InTransit::ToPeer { peer, .. } = &packet
            && self.is_lost(*peer)
        {
            return;
        }
        if let InTransit::ToPeer { peer, contents, .. } = &packet
            && let Some(path) = self.limited_paths.get_mut(peer)
        {
            let Some(through) = path.pass(self.now, contents.len()) else { return };
            at = through;
        }
        self.sent += 1;
        self.wire.insert((at + DELAY, self.sent), packet);
    }

    /// Processes all outputs until there are none at this instant.
    fn process_outputs(&mut self) {
        loop {
            let mut idle = true;
            while let Some(peer) = self.unpolled.pop_first() {
                let mut outputs: Vec<Output> = std::iter::from_fn(|| self.peers[peer].poll_output()).collect();
                // str0m serves its streams in the order of a hash map.
                outputs.sort_by(|one, other| ssrc_of(one).cmp(&ssrc_of(other)));
                for output in outputs {
                    idle = false;
                    self.handle_peer_output(peer, output);
                }
            }
            for node in 0..self.nodes.len() {
                while let Some(output) = self.nodes[node].poll_output() {
                    idle = false;
                    self.handle_node_output(node, output);
                }
            }
            if idle {
                return;
            }
        }
    }

    fn handle_peer_output(&mut self, peer: usize, output: Output) {
        match output {
            Output::Transmit { destination, contents } => {
                let node = (0..self.nodes.len()).find(|node| node_address(*node) == destination).unwrap();
                self.transmit(InTransit::ToNode { node, source: peer_address(peer), contents });
            }
            Output::Request(frame) => self.respond(peer, frame),
        }
    }

    fn respond(&mut self, peer: usize, RequestFrame { id, request, .. }: RequestFrame) {
        let (home, session) = (self.peer_nodes[peer], session(peer));
        #[expect(clippy::wildcard_enum_match_arm, reason = "all other requests are only acknowledged")]
        let reply = match request {
            Request::Join { .. } => Reply::Joined(Box::new(Joined {
                participant: participant(peer).to_string(),
                session: session.to_string(),
                node: node_id(home).number(),
                meeting: MeetingInfo { id: "meeting_1".to_owned(), name: "Test".to_owned(), e2ee: false },
                roster: Vec::new(),
                total: None,
                revision: 1,
                ice_servers: Vec::new(),
                pool: self.pool(),
                resume: None,
                time: None,
                max_video_height: None,
                alternatives: false,
            })),
            Request::Offer { sdp, tracks, slots, .. } => {
                let tracks = tracks.into_iter().map(|track| (track.mid, source_of(track.source))).collect();
                return self.command(home, Command::Offer { session, request: id, sdp, tracks, slots });
            }
            Request::Interest(interest) => {
                self.command(home, Command::Interest { session, interest: interest_of(&interest) });
                Reply::Ok
            }
            Request::Keyframe { mid } => {
                self.command(home, Command::Keyframe { session, mid });
                Reply::Ok
            }
            Request::Prepare { .. } => Reply::Prepared { other_zones: Vec::new(), to: None },
            Request::StandBy { .. } => Reply::StandingBy { node: node_id(home).number(), entry: None },
            _ => Reply::Ok,
        };
        self.say(peer, ServerFrame::Reply(ReplyFrame { v: VERSION, re: id, reply }));
    }

    fn handle_node_output(&mut self, node: usize, output: SfuOutput) {
        match output {
            SfuOutput::Transmit { path, train } => {
                let peer = (0..self.peers.len()).find(|peer| peer_address(*peer) == path.client).unwrap();
                let source = path.host_candidate.address();
                for contents in train.datagrams().map(<[u8]>::to_vec) {
                    self.transmit(InTransit::ToPeer { peer, source, contents });
                }
            }
            SfuOutput::Relay { to: io::Peer::Node(to), frame } => {
                let to = (0..self.nodes.len()).find(|node| node_id(*node) == to).unwrap();
                self.transmit(InTransit::Relay { from: node, to, frame });
            }
            SfuOutput::Relay { to: io::Peer::Worker(worker), .. } => panic!("there is no worker {worker}"),
            SfuOutput::Tap { packet, .. } => self.tapped.push(*packet),
            SfuOutput::Session { session: whose, event } => {
                let peer = (0..self.peers.len()).find(|peer| session(*peer) == whose).unwrap();
                self.deliver_event(peer, event);
            }
        }
    }

    fn deliver_event(&mut self, peer: usize, event: SessionEvent) {
        let push = match event {
            SessionEvent::Answer { request, result } => {
                let reply = ReplyFrame { v: VERSION, re: request, reply: Reply::Answer { sdp: result.unwrap() } };
                return self.say(peer, ServerFrame::Reply(reply));
            }
            SessionEvent::Connected => Push::MediaConnected,
            SessionEvent::Busy(busy) => Push::Busy { busy },
            SessionEvent::Silent => Push::MediaSilent,
            SessionEvent::Control(event) => panic!("no transport controls these sessions: {event:?}"),
            SessionEvent::Slots(changes) => {
                let announce = |change: &io::SlotChange| SlotAnnouncement {
                    mid: change.mid.clone(),
                    generation: change.generation,
                    participant: change.shows.map(|shows| shows.participant.to_string()),
                    source: change.shows.map(|shows| name_of(shows.track.source)),
                    rtp_timestamp: change.shows.map(|shows| shows.rtp_timestamp),
                };
                Push::Slots { slots: changes.iter().map(announce).collect() }
            }
            SessionEvent::Switching(mids) => Push::Switching { mids },
            SessionEvent::Layers { source, rids, mids, bitrates } => {
                Push::Layers { source: name_of(source), rids, mids, bitrates }
            }
            SessionEvent::Paused(pictures) => {
                let picture = |(participant, source): (ParticipantId, Source)| PausedPicture {
                    participant: participant.to_string(),
                    source: name_of(source),
                };
                Push::Paused { pictures: pictures.into_iter().map(picture).collect() }
            }
            SessionEvent::Pool { audio, video } => Push::Pool(Pool { size: PoolSize { audio, video } }),
            SessionEvent::Speakers(speakers) => {
                Push::Speakers { speakers: speakers.iter().map(ToString::to_string).collect() }
            }
            SessionEvent::Unsupported(tracks) => {
                let track = |(participant, source, codec): (ParticipantId, Source, Codec)| UnsupportedTrack {
                    participant: participant.to_string(),
                    source: name_of(source),
                    codec: codec.name().to_owned(),
                };
                Push::Unsupported { tracks: tracks.into_iter().map(track).collect() }
            }
            SessionEvent::Closed(reason) => panic!("peer {peer} was closed: {reason:?}"),
        };
        self.say(peer, ServerFrame::Push(PushFrame { v: VERSION, seq: 1, push }));
    }

    pub(crate) fn run(&mut self, duration: Duration) {
        let end = self.now + duration;
        loop {
            let peers = self.peers.iter().filter_map(Peer::poll_timeout);
            let nodes = self.nodes.iter().filter_map(|node| node.poll_timeout().map(|(at, _)| at));
            let wire = self.wire.keys().next().map(|(at, _)| *at);
            let next = peers.chain(nodes).chain(wire).min().unwrap_or(end);
            if next >= end {
                self.now = end;
                return;
            }
            self.now = next.max(self.now + STEP);
            self.step();
        }
    }

    fn step(&mut self) {
        let now = self.now;
        while let Some(entry) = self.wire.first_entry().filter(|entry| entry.key().0 <= now) {
            match entry.remove() {
                InTransit::ToNode { node, source, contents } => {
                    let path = io::Path { client: source, host_candidate: io::HostCandidate::Udp(node_address(node)) };
                    let input = io::Input::Datagram { path, contents: &contents };
                    self.nodes[node].handle_input(now, input).unwrap();
                }
                InTransit::ToPeer { peer, source, contents } => {
                    self.input(peer, Input::Datagram { source, contents: &contents });
                }
                InTransit::Relay { from, to, frame } => {
                    let from = io::Peer::Node(node_id(from));
                    self.nodes[to].handle_input(now, io::Input::Relay { from, frame }).unwrap();
                }
            }
            self.process_outputs();
        }
        for node in &mut self.nodes {
            node.handle_input(now, io::Input::Timeout).unwrap();
        }
        for peer in 0..self.peers.len() {
            if self.peers[peer].poll_timeout().is_some_and(|due| due <= now) {
                self.input(peer, Input::Timeout);
            }
        }
        self.process_outputs();
    }

    pub(crate) fn report(&self, peer: usize) -> Report {
        self.peers[peer].report(self.now)
    }
}
