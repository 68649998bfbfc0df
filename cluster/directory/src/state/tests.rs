//! Tests of the replicated state.

mod capacity;
mod deduplication;
mod eviction;
pub(crate) mod random;
mod references;
mod time_correction;

use std::net::{Ipv4Addr, SocketAddr};
pub(crate) use std::sync::Arc;

pub(crate) use uuid::Uuid;

use super::MeetingPatch;
pub(crate) use super::features::accounts::tests as accounts;
pub(crate) use super::features::breakouts::tests as breakouts;
pub(crate) use super::features::captions::tests as captions;
pub(crate) use super::features::chat::tests as chat;
pub(crate) use super::features::files::tests as files;
pub(crate) use super::features::mail::tests as mail;
pub(crate) use super::features::meetings::tests::invitations;
pub(crate) use super::features::moderation::tests as moderation;
pub(crate) use super::features::notes::tests as notes;
pub(crate) use super::features::participants::tests::second_device;
pub(crate) use super::features::polls::tests as polls;
pub(crate) use super::features::privacy::tests as privacy;
pub(crate) use super::features::quality::tests as quality;
pub(crate) use super::features::questions::tests as questions;
pub(crate) use super::features::recordings::tests as recordings;
pub(crate) use super::features::webhooks::tests as webhooks;
pub(crate) use super::features::webinars::tests as webinars;
pub(crate) use super::features::whiteboards::slides::tests as slides;
pub(crate) use super::features::whiteboards::tests as whiteboards;
pub(crate) use super::{Applied, Command, EventKind, NewMeeting, Proposal, ProposalId, Rejection, State};
pub(crate) use crate::model::{
    Device, Features, MeetingId, MeetingType, NodeAddresses, NodeId, ParticipantId, Role, RoomId, SessionId, TenantId,
    Timestamp, UserId,
};
use crate::model::{Participant, Permission};

pub(crate) fn meeting(n: u128) -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u128(n))
}

pub(crate) fn room(n: u128) -> RoomId {
    RoomId::from_uuid(Uuid::from_u128(n))
}

pub(crate) fn person(n: u128) -> ParticipantId {
    ParticipantId::from_uuid(Uuid::from_u128(n))
}

pub(crate) fn session(n: u128) -> SessionId {
    SessionId::from_uuid(Uuid::from_u128(n))
}

pub(crate) fn user(name: &str) -> UserId {
    name.parse().expect("a printable name")
}

pub(crate) fn campus() -> TenantId {
    "campus".parse().expect("a printable name")
}

pub(crate) fn address(port: u16) -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, port))
}

pub(crate) fn new_meeting(n: u128) -> NewMeeting {
    let plain = NewMeeting::new(meeting(n), room(n), campus(), user("ada"), "Standup");
    NewMeeting { meeting_type: MeetingType::Scheduled, max_participants: 3, guests_allowed: true, ..plain }
}

pub(crate) fn register(node: u64) -> Command {
    Command::RegisterNode {
        node: NodeId::new(node),
        addresses: NodeAddresses { http: address(1), control: address(2), media_link: address(3) },
        workers: 2,
        zone: String::new(),
        version: "0".to_owned(),
    }
}

/// A join command for user `who`, with the address `who@example.org`. A `mailto:` id joins without an account.
pub(crate) fn join(meeting_n: u128, person_n: u128, who: Option<&str>, role: Role) -> Command {
    Command::JoinMeeting {
        meeting: meeting(meeting_n),
        participant: person(person_n),
        user: who.map(user),
        email: who.map(|who| who.strip_prefix("mailto:").map_or_else(|| format!("{who}@example.org"), str::to_owned)),
        name: format!("Person {person_n}"),
        role,
        device: Device::default(),
        waits: false,
    }
}

/// Applies commands to a state, like a replicated log.
#[derive(Default)]
pub(crate) struct Log {
    pub(crate) state: State,
    pub(crate) index: u64,
}

impl Log {
    /// A log with one registered node, whose id is 1.
    pub(crate) fn with_node() -> Self {
        let mut log = Self::default();
        log.run(register(1));
        log
    }

    pub(crate) fn run(&mut self, command: Command) -> Applied {
        self.run_as(ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: self.index + 7 }, command)
    }

    pub(crate) fn run_as(&mut self, id: ProposalId, command: Command) -> Applied {
        self.index += 1;
        let time = Timestamp::from_millis(i64::try_from(self.index).expect("small") * 1000);
        let applied = self.state.apply(self.index, &Proposal { id, time, command, author: None });
        assert_eq!(self.state.check(), Ok(()));
        applied
    }

    pub(crate) fn epoch(&self, node: u64) -> u64 {
        self.state.node(NodeId::new(node)).expect("a known node").epoch
    }

    /// Creates a live meeting with participants 1 to `people`. Participant `n` has session `n` on node 1.
    pub(crate) fn live(&mut self, people: u128) {
        assert_eq!(self.run(Command::CreateMeeting(Arc::new(new_meeting(1)))), Applied::Done);
        assert_eq!(self.run(Command::StartMeeting { meeting: meeting(1) }), Applied::Done);
        for n in 1..=people {
            assert!(matches!(self.run(join(1, n, None, Role::Attendee)), Applied::Joined { .. }));
            assert_eq!(self.open(n, n), Applied::Done);
        }
    }

    /// A live meeting at cluster version 3, with spare capacity. Participants 1 to 3 are ada, bob and cyd.
    pub(crate) fn with_users() -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version: 3 });
        log.run(Command::CreateMeeting(Arc::new(NewMeeting { max_participants: 100, ..new_meeting(1) })));
        log.run(Command::StartMeeting { meeting: meeting(1) });
        for (n, who) in (1..).zip(["ada", "bob", "cyd"]) {
            log.run(join(1, n, Some(who), Role::Attendee));
            assert_eq!(log.open(n, n), Applied::Done);
        }
        log
    }

    /// Like [`Self::with_users`], at cluster version 5 and with these permissions denied to bob and cyd.
    pub(crate) fn denying(denied: &[Permission]) -> Self {
        let mut log = Self::with_users();
        log.run(Command::SetClusterVersion { version: 5 });
        log.update(MeetingPatch {
            permissions: denied.iter().map(|one| (*one, false)).collect(),
            ..Default::default()
        });
        log
    }

    pub(crate) fn update(&mut self, patch: MeetingPatch) -> Applied {
        self.run(Command::UpdateMeeting { meeting: meeting(1), patch: Arc::new(patch), expected: None })
    }

    pub(crate) fn assign_role(&mut self, n: u128, role: Role) {
        let applied = self.run(Command::SetRole { meeting: meeting(1), participant: person(n), role });
        assert!(matches!(applied, Applied::RoleSet { .. }), "{applied:?}");
    }

    pub(crate) fn member(&self, n: u128) -> &Participant {
        self.state.participant(meeting(1), person(n)).expect("a known participant")
    }

    /// Joins and connects a guest without a user id.
    pub(crate) fn add_guest(&mut self, n: u128, with: Device) {
        let mut command = join(1, n, None, Role::Attendee);
        if let Command::JoinMeeting { device, .. } = &mut command {
            *device = with;
        }
        self.run(command);
        assert_eq!(self.open(n, n), Applied::Done);
    }

    pub(crate) fn open(&mut self, person_n: u128, session_n: u128) -> Applied {
        let node_epoch = self.epoch(1);
        self.run(Command::OpenSession {
            meeting: meeting(1),
            participant: person(person_n),
            session: session(session_n),
            node: NodeId::new(1),
            node_epoch,
            worker: 0,
        })
    }

    pub(crate) fn close(&mut self, n: u128, left: bool) -> Applied {
        self.run(Command::CloseSession { meeting: meeting(1), participant: person(n), session: session(n), left })
    }

    /// The events of the last entry.
    pub(crate) fn last_events(&self) -> Vec<EventKind> {
        let events = self.state.events_since(self.index - 1).expect("nothing was trimmed");
        events.map(|event| event.kind.clone()).collect()
    }
}

pub(crate) const fn refused(rejection: Rejection) -> Applied {
    Applied::Rejected(rejection)
}
