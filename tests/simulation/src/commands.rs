//! Generates random commands. They refer to meetings and participants that clients have tried to create, whether or not
//! the cluster accepted them.

use std::sync::Arc;

use parking_lot::Mutex;
use plenary_cluster::simulation::Random;
use plenary_directory::model::{MeetingId, NodeId, ParticipantId, RoomId, SessionId};
use plenary_directory::state::{Command, MeetingPatch, NewMeeting};
use uuid::Uuid;

use crate::process::address;

/// The number of meetings in use at a time. It is kept low, so that the clients' commands conflict.
const MEETINGS: usize = 6;

/// The number of participants of a meeting in use at a time.
const PARTICIPANTS: usize = 6;

#[derive(Debug, Clone, Default)]
pub(crate) struct CommandGenerator(Arc<Mutex<Inner>>);

#[derive(Debug, Default)]
struct Inner {
    meetings: Vec<Meeting>,
    /// A counter that makes every change unique.
    changes: u64,
    /// The highest revision that any client received.
    revision: u64,
    /// All epochs that nodes have had.
    epochs: Vec<(NodeId, u64)>,
}

#[derive(Debug, Clone)]
struct Meeting {
    id: MeetingId,
    participants: Vec<(ParticipantId, Option<SessionId>)>,
}

impl CommandGenerator {
    pub(crate) fn revision(&self) -> u64 {
        self.0.lock().revision
    }

    pub(crate) fn received(&self, revision: u64) {
        let mut inner = self.0.lock();
        inner.revision = inner.revision.max(revision);
    }

    pub(crate) fn registered(&self, node: NodeId, epoch: u64) {
        self.0.lock().epochs.push((node, epoch));
    }

    /// A random command to send to `node`, whose current epoch is `epoch`.
    pub(crate) fn random_command(&self, random: &mut Random, node: NodeId, epoch: u64) -> Command {
        let inner = &mut *self.0.lock();
        let kind = random.below(100);
        if inner.meetings.is_empty() || kind < 8 {
            return inner.create(random);
        }
        let at = random.index(inner.meetings.len());
        inner.changes += 1;
        let change = inner.changes;
        let Inner { meetings, epochs, .. } = inner;
        let Some(meeting) = meetings.get_mut(at) else { return Command::StartMeeting { meeting: unknown_meeting() } };
        let id = meeting.id;
        match kind {
            8..30 => Command::UpdateMeeting {
                meeting: id,
                patch: Arc::new(MeetingPatch { name: Some(format!("change {change}")), ..MeetingPatch::default() }),
                expected: None,
            },
            30..40 => Command::StartMeeting { meeting: id },
            40..43 => Command::EndMeeting { meeting: id },
            43..44 => Command::DeleteMeeting { meeting: id },
            44..60 => meeting.join(random),
            60..85 => meeting.open(random, node, epoch),
            85..98 => meeting.close(random),
            _ => match random.pick(epochs) {
                Some((node, epoch)) => Command::NodeDown { node: *node, epoch: *epoch },
                None => Command::StartMeeting { meeting: id },
            },
        }
    }
}

impl Inner {
    fn create(&mut self, random: &mut Random) -> Command {
        let id = MeetingId::from_uuid(Uuid::from_u128(random.wide()));
        if self.meetings.len() >= MEETINGS {
            let gone = random.index(self.meetings.len());
            self.meetings.swap_remove(gone);
        }
        self.meetings.push(Meeting { id, participants: Vec::new() });
        let room = RoomId::from_uuid(Uuid::from_u128(random.wide()));
        let plain = NewMeeting::new(id, room, text("default"), text("ada"), "new");
        let max_participants = u32::try_from(random.between(1, 3)).unwrap_or(1);
        Command::CreateMeeting(Arc::new(NewMeeting { max_participants, guests_allowed: true, ..plain }))
    }
}

impl Meeting {
    fn join(&mut self, random: &mut Random) -> Command {
        let participant = ParticipantId::from_uuid(Uuid::from_u128(random.wide()));
        let user = if self.participants.is_empty() || random.chance(20) { Some(text("ada")) } else { None };
        if self.participants.len() >= PARTICIPANTS {
            let gone = random.index(self.participants.len());
            self.participants.swap_remove(gone);
        }
        self.participants.push((participant, None));
        Command::JoinMeeting {
            meeting: self.id,
            participant,
            user,
            email: None,
            name: "someone".to_owned(),
            role: plenary_directory::model::Role::Attendee,
            device: plenary_directory::model::Device::default(),
            waits: false,
        }
    }

    fn open(&mut self, random: &mut Random, node: NodeId, epoch: u64) -> Command {
        let session = SessionId::from_uuid(Uuid::from_u128(random.wide()));
        let at = random.index(self.participants.len());
        let Some((participant, last)) = self.participants.get_mut(at) else { return self.join(random) };
        *last = Some(session);
        Command::OpenSession {
            meeting: self.id,
            participant: *participant,
            session,
            node,
            node_epoch: epoch,
            worker: 0,
        }
    }

    fn close(&mut self, random: &mut Random) -> Command {
        let open: Vec<_> = self.participants.iter().filter_map(|(id, session)| Some((*id, (*session)?))).collect();
        match random.pick(&open) {
            Some((participant, session)) => Command::CloseSession {
                meeting: self.id,
                participant: *participant,
                session: *session,
                left: random.chance(60),
            },
            None => self.join(random),
        }
    }
}

/// A command that admits a new node.
pub(crate) fn admission(random: &mut Random) -> Command {
    Command::AdmitNode {
        token: random.wide(),
        expires: plenary_directory::model::Timestamp::from_millis(i64::MAX),
        control: address(NodeId::new(0)),
    }
}

/// Parses an id that is known to be valid.
pub(crate) fn text<T: std::str::FromStr>(text: &str) -> T {
    text.parse().ok().expect("a valid id")
}

const fn unknown_meeting() -> MeetingId {
    MeetingId::from_uuid(Uuid::nil())
}
