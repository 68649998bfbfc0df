//! The simulated meetings, and the commands that their nodes propose. All ids are derived from numbers, so that the
//! benchmark itself needs no memory per participant.

use std::ops::Range;
use std::sync::Arc;

use anyhow::{Result, bail};
use plenary_directory::clock::Clock;
use plenary_directory::model::{
    Author, Device, LayerSeconds, MediaTransport, MeetingId, NodeId, ParticipantId, Person, PublishedTrack,
    QualityPeriod, Role, RoomId, SessionId, Source, SubjectId, TenantId, Timestamp, Traffic, UserId,
};
use plenary_directory::placement::mix;
use plenary_directory::state::{Applied, Command, NewMeeting, QUALITY_BATCH_MAX, QualityReport, State};
use uuid::Uuid;

/// The number of people in a meeting. Person `n` is in meeting `n / ROOM_SIZE`, and the first of them is the host.
pub(super) const ROOM_SIZE: u32 = 4;

/// The size of an author's encrypted id, name and address.
const SEALED_BYTES: usize = 160;

/// The content of a log entry.
pub(super) type Entry = (Command, Option<Arc<Author>>);

pub(super) struct Population {
    /// The simulated nodes, with their epochs.
    nodes: Vec<(NodeId, u64)>,
    /// The numbers of the live meetings.
    pub(super) live: Range<u32>,
}

/// An id that grows with its number, as real ones grow with time.
fn id(number: u32) -> Uuid {
    Uuid::from_u64_pair((1_700_000_000_000 + u64::from(number)) << 16, mix(number.into()))
}

fn ids(person: u32) -> (MeetingId, ParticipantId, SessionId) {
    let own = id(person);
    (MeetingId::from_uuid(id(person / ROOM_SIZE)), ParticipantId::from_uuid(own), SessionId::from_uuid(own))
}

fn people(meeting: u32) -> Range<u32> {
    meeting * ROOM_SIZE..(meeting + 1) * ROOM_SIZE
}

/// Each call allocates the text, as decoding a log entry does.
pub(super) fn tenant() -> TenantId {
    "default".parse().expect("printable")
}

/// User ids are in no order, and as long as an `ObjectId` of MongoDB.
fn user(person: u32) -> UserId {
    format!("{:016x}{person:08x}", mix(person.into())).parse().expect("printable")
}

pub(super) fn person(number: u32) -> Person {
    Person {
        tenant: tenant(),
        id: user(number),
        name: format!("Participant {number}"),
        email: Some(format!("{:016x}@example.org", mix((!number).into()))),
        user_type: Some("student".to_owned()),
        other_emails: Vec::new(),
        image: None,
        seen_at: Timestamp::default(),
    }
}

fn author(person: u32) -> Option<Arc<Author>> {
    let (subject, sealed) = (SubjectId::new(mix(person.into())), "x".repeat(SEALED_BYTES));
    Some(Arc::new(Author { user: Some(user(person)), subject, sealed, ..Author::retention(tenant()) }))
}

/// Fails if a command was rejected, also within a batch.
pub(super) fn check(applied: &Applied) -> Result<()> {
    if let Applied::Rejected(rejection) = applied {
        bail!("a command was rejected: {rejection}");
    }
    if let Applied::Batch(results) = applied { results.iter().try_for_each(check) } else { Ok(()) }
}

impl Population {
    pub(super) const fn new(nodes: Vec<(NodeId, u64)>) -> Self {
        Self { nodes, live: 0..0 }
    }

    /// The node that serves a meeting, and its epoch.
    pub(super) fn node(&self, meeting: u32) -> (NodeId, u64) {
        self.nodes[meeting as usize % self.nodes.len()]
    }

    /// Creates, starts and places a meeting.
    pub(super) fn start(&self, number: u32) -> Vec<Entry> {
        let (meeting, room, host) =
            (MeetingId::from_uuid(id(number)), RoomId::from_uuid(id(number)), number * ROOM_SIZE);
        let new = NewMeeting::new(meeting, room, tenant(), user(host), format!("Weekly planning of team {number}"));
        vec![
            (Command::CreateMeeting(Arc::new(new)), author(host)),
            (Command::StartMeeting { meeting }, author(host)),
            (Command::PlaceMeeting { meeting, nodes: vec![self.node(number).0], expected: ROOM_SIZE, seen: 0 }, None),
        ]
    }

    /// The complete joins of a meeting's people. Each is a user whom the cluster has never seen, the most expensive case.
    pub(super) fn joins(&self, number: u32) -> Vec<Entry> {
        let (node, node_epoch) = self.node(number);
        let join = |person: u32| {
            let (meeting, participant, session) = ids(person);
            let record = self::person(person);
            let (name, email) = (record.name.clone(), record.email.clone());
            let device = Device { platform: "web".to_owned(), browser: "chrome".to_owned(), ..Device::default() };
            let (user, role) = (Some(user(person)), Role::Attendee);
            let tracks = [Source::Microphone, Source::Camera].map(|source| PublishedTrack { source, muted: false });
            [
                (Command::UpdatePerson(record.into()), None),
                (
                    Command::JoinMeeting { meeting, participant, user, email, name, role, device, waits: false },
                    author(person),
                ),
                (Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 }, None),
                (Command::PublishTracks { meeting, participant, session, tracks: tracks.into() }, None),
            ]
        };
        people(number).flat_map(join).collect()
    }

    /// Ends the oldest meeting after its people have left, and begins a new one.
    pub(super) fn replace_oldest(&mut self) -> [Vec<Entry>; 2] {
        let Range { start: old, end: new } = self.live;
        self.live = old + 1..new + 1;
        let leaves = people(old).rev().map(ids).map(|(meeting, participant, session)| {
            (Command::CloseSession { meeting, participant, session, left: true }, None)
        });
        let end = (Command::EndMeeting { meeting: MeetingId::from_uuid(id(old)) }, author(old * ROOM_SIZE));
        [leaves.chain([end]).collect(), self.start(new).into_iter().chain(self.joins(new)).collect()]
    }

    /// A random meeting that has not just begun, and is not about to end.
    pub(super) fn random_meeting(&self) -> u32 {
        let margin = (self.live.end - self.live.start) / 50;
        rand::random_range(self.live.start + margin..self.live.end - margin)
    }

    /// A random person mutes or unmutes their microphone.
    pub(super) fn mute(&self, state: &State) -> Entry {
        let (meeting, participant, session) = ids(rand::random_range(people(self.random_meeting())));
        let open = state.participant(meeting, participant).and_then(|one| one.session.as_ref());
        let muted = open.is_some_and(|open| open.sends(Source::Microphone));
        (Command::MuteTrack { meeting, participant, session, source: Source::Microphone, muted }, None)
    }

    /// How many meetings fit into one command with quality reports.
    pub(super) const REPORTED_MEETINGS: usize = QUALITY_BATCH_MAX / ROOM_SIZE as usize;

    /// Reports the next minute of good quality for the people in these meetings.
    pub(super) fn quality(&self, state: &State, meetings: impl Iterator<Item = u32>) -> Entry {
        let began = Timestamp::from_millis(Clock::system().now().millis() - 30 * 60_000);
        let layers = LayerSeconds { small: 0, medium: 0, large: 60 };
        let traffic = Traffic { packets: 9_000, lost: 3, kilobits: 60_000, freezes: 0, layers };
        let report = |person: u32| {
            let (meeting, participant, _) = ids(person);
            let from = state.quality_of(meeting, participant).last().map_or(began, |last| last.to);
            let period = QualityPeriod {
                from,
                to: Timestamp::from_millis(from.millis() + 60_000),
                node: self.node(person / ROOM_SIZE).0,
                worker: 0,
                transport: MediaTransport::Udp,
                uplink: traffic,
                downlink: traffic,
                round_trip_ms: Some(30),
                available_kbps: Some(5_000),
                load_percent: 50,
                problems: [].into(),
                relayed_audio: Traffic::default(),
                bad_links: Vec::new(),
            };
            QualityReport { meeting, participant, periods: vec![period], was_shed: false }
        };
        (
            Command::RecordQuality { node: self.node(0).0, reports: meetings.flat_map(people).map(report).collect() },
            None,
        )
    }
}
