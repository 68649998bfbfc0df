//! A media worker and its environment.

use std::net::SocketAddr;
use std::sync::LazyLock;
use std::time::{Duration, Instant, SystemTime};

use plenary_directory::model::{MediaKind, NodeId, ParticipantId, PublishedTrack, RoomId, SessionId, Source};
use plenary_media::io::{
    Command, HostCandidate, Input, MemberView, OfferError, Output, Path, RoomView, SessionEvent, Settings,
};
use plenary_media::relay::{Cascade, ingress_worker};
use plenary_media::tap::{TapId, TapTrack};
use plenary_media::{DtlsCert, Sfu, generate_certificate};
use uuid::Uuid;

use crate::clock::START;

/// The number of workers of this node; the tested one is the first.
const WORKERS: u16 = 2;
/// The maximum number of timeouts within the longest wait of an input. Any more indicate an endless loop.
const MAX_TIMEOUTS: usize = 100_000;

/// The certificate is shared, because generating a key takes longer than running most inputs.
static CERTIFICATE: LazyLock<DtlsCert> = LazyLock::new(generate_certificate);

/// A room whose ingress worker for other nodes is this one.
static ROOM: LazyLock<RoomId> = LazyLock::new(|| {
    let mut rooms = (1..).map(|number| RoomId::from_uuid(Uuid::from_u128(number)));
    rooms.find(|room| ingress_worker(*room, WORKERS) == 0).expect("half of all rooms")
});

/// An offer with just a microphone and a video slot. It is minimal because parsing it dominates the run time.
pub(crate) static OFFER: LazyLock<String> = LazyLock::new(|| include_str!("../offer.sdp").replace('\n', "\r\n"));

pub(crate) struct Node {
    pub(crate) now: Instant,
    sfu: Sfu,
}

/// The session of the client, if it has one.
fn session() -> SessionId {
    session_of(1)
}

fn session_of(member: u128) -> SessionId {
    SessionId::from_uuid(Uuid::from_u128(member))
}

/// The network path of the client.
pub(crate) fn path() -> Path {
    let host_candidate = HostCandidate::Udp(SocketAddr::from(([192, 0, 2, 1], 4_520)));
    Path { client: SocketAddr::from(([198, 51, 100, 1], 6_000)), host_candidate }
}

impl Node {
    pub(crate) fn new() -> Self {
        let settings = Settings {
            node: NodeId::new(1),
            worker: 0,
            workers: WORKERS,
            host_candidates: vec![path().host_candidate],
            loudest: 3,
            max_video_height: 2_160,
            linger: Duration::from_secs(1),
            seed: 1,
            time: SystemTime::UNIX_EPOCH,
        };
        Self { now: *START, sfu: Sfu::new(*START, settings, CERTIFICATE.clone()) }
    }

    /// Opens the client's session.
    pub(crate) fn with_session(mut self) -> Self {
        let participant = ParticipantId::from_uuid(Uuid::from_u128(1));
        self.command(Command::OpenSession { session: session(), participant, room: *ROOM, view_only: false });
        self
    }

    /// Puts three participants into the room: one on this worker, one on the other, one on node 2. All publish audio
    /// and video, and a tap gets it.
    pub(crate) fn with_room(mut self) -> Self {
        let member = |(number, node, worker)| MemberView {
            participant: ParticipantId::from_uuid(Uuid::from_u128(number)),
            session: session_of(number),
            node: NodeId::new(node),
            worker,
            tracks: [Source::Microphone, Source::Camera].map(|source| PublishedTrack { source, muted: false }).into(),
            is_restricted: false,
        };
        let members: Vec<MemberView> = [(1, 1, 0), (2, 1, 1), (3, 2, 0)].map(member).into();
        let locations = members.iter().map(|member| (member.node, member.worker)).collect();
        let of_member = |MemberView { participant, .. }: &MemberView| {
            let participant = *participant;
            [Source::Microphone, Source::Camera].map(|source| TapTrack::new(participant, source, 720))
        };
        let tracks = members.iter().flat_map(of_member).collect();
        self.command(Command::Tap { tap: TapId::new(1), room: *ROOM, tracks });
        self.command(Command::Room(RoomView { room: *ROOM, members, locations, cascade: Cascade::default() }));
        self
    }

    fn command(&mut self, command: Command) -> Vec<Output> {
        self.handle(Input::Command(command))
    }

    /// Processes an input and returns the output. Checks that no session has panicked.
    pub(crate) fn handle(&mut self, input: Input<'_>) -> Vec<Output> {
        // Ignore errors: rejecting a command for a session that has since closed is correct.
        let _ = self.sfu.handle_input(self.now, input);
        let outputs = std::iter::from_fn(|| self.sfu.poll_output()).collect();
        assert_eq!(self.sfu.stats().faults, 0, "a session panicked");
        outputs
    }

    /// Advances the clock and handles all timeouts.
    pub(crate) fn wait(&mut self, time: Duration) -> Vec<Output> {
        let end = self.now + time;
        let mut outputs = Vec::new();
        for _ in 0..MAX_TIMEOUTS {
            let Some((at, _)) = self.sfu.poll_timeout().filter(|(at, _)| *at <= end) else {
                self.now = end;
                return outputs;
            };
            self.now = self.now.max(at);
            outputs.extend(self.handle(Input::Timeout));
        }
        panic!("{:?} does not advance", self.sfu.poll_timeout());
    }

    /// The answer to an offer. The direction of an m-line determines whether it is a track or a slot.
    pub(crate) fn offer(&mut self, sdp: &str) -> Result<String, OfferError> {
        let (tracks, slots) = signalled(sdp);
        let outputs =
            self.command(Command::Offer { session: session(), request: 7, sdp: sdp.to_owned(), tracks, slots });
        let answer = outputs.into_iter().find_map(|output| match output {
            Output::Session { event: SessionEvent::Answer { request: 7, result }, .. } => Some(result),
            Output::Session { .. } | Output::Transmit { .. } | Output::Relay { .. } | Output::Tap { .. } => None,
        });
        answer.expect("no answer")
    }
}

/// The values of an attribute in order.
pub(crate) fn attributes<'a>(sdp: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    sdp.lines().filter_map(move |line| line.trim_end().strip_prefix("a=")?.strip_prefix(name)?.strip_prefix(':'))
}

/// The m-lines of the description without `m=`, each with its mid.
pub(crate) fn media(sdp: &str) -> impl Iterator<Item = (&str, &str)> {
    sdp.split("\nm=").skip(1).filter_map(|section| Some((section, attributes(section, "mid").last()?)))
}

/// The client's declarations about its m-lines: `recvonly` ones are slots, and up to two others of each kind carry its
/// sources.
fn signalled(sdp: &str) -> (Vec<(String, Source)>, Vec<String>) {
    let mut sources = vec![Source::ScreenAudio, Source::Screen, Source::Microphone, Source::Camera];
    let (mut tracks, mut slots) = (Vec::new(), Vec::new());
    for (section, mid) in media(sdp) {
        let kind = match section.split(' ').next() {
            Some("audio") => MediaKind::Audio,
            Some("video") => MediaKind::Video,
            Some(_) | None => continue,
        };
        if section.contains("a=recvonly") {
            slots.push(mid.to_owned());
        } else if let Some(at) = sources.iter().rposition(|source| source.kind() == kind) {
            tracks.push((mid.to_owned(), sources.remove(at)));
        }
    }
    (tracks, slots)
}
