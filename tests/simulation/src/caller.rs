//! A person in a call, who continues on another node as the client library does. Like a node with the person's ticket, it
//! starts each resumed session before the directory has accepted it.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_cluster::simulation::{Random, sleep};
use plenary_directory::directory::Directory;
use plenary_directory::model::{Device, MeetingId, NodeId, ParticipantId, Role, SessionId};
use plenary_directory::state::{Command, Rejection, State};
use uuid::Uuid;

use crate::client::Clients;
use crate::history::{Outcome, Request};

pub(crate) const MEETING: MeetingId = MeetingId::from_uuid(Uuid::from_u128(1));

const CHECK_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug, Clone)]
pub(crate) struct Caller {
    participant: ParticipantId,
    /// The latest session, or why there is none.
    session: Arc<Mutex<Result<SessionId, String>>>,
}

impl Caller {
    pub(crate) fn new(random: &mut Random) -> Self {
        let participant = ParticipantId::from_uuid(Uuid::from_u128(random.wide()));
        Self { participant, session: Arc::new(Mutex::new(Err("has not joined".to_owned()))) }
    }

    /// Why this person is not in the call, if they aren't.
    pub(crate) fn problem(&self, state: &State) -> Option<String> {
        let open = state.participant(MEETING, self.participant).and_then(|one| Some(one.session.as_ref()?.id));
        match &*self.session.lock() {
            Ok(session) => (open != Some(*session)).then(|| format!("{} is not back", self.participant)),
            Err(why) => Some(format!("{} {why}", self.participant)),
        }
    }

    /// Joins through a node with a single attempt, and then stays in the call until it is refused.
    pub(crate) async fn run(self, clients: Clients, mut node: NodeId, mut random: Random) {
        let (meeting, participant) = (MEETING, self.participant);
        let epoch_of = |node| clients.network.host(node).map_or(0, |host| host.node.epoch());
        let (mut session, mut node_epoch) = (SessionId::from_uuid(fresh(&clients, &mut random)), epoch_of(node));
        let (name, role, device) = ("Ada".to_owned(), Role::Attendee, Device::default());
        for command in [
            Command::JoinMeeting { meeting, participant, user: None, email: None, name, role, device, waits: false },
            Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 },
        ] {
            if !matches!(clients.request(node, Request::Write(Box::new(command))).await, Some(Outcome::Written { .. }))
            {
                return *self.session.lock() = Err(format!("could not join through {node}"));
            }
        }
        let mut is_committed = true;
        loop {
            *self.session.lock() = Ok(session);
            sleep(CHECK_INTERVAL).await;
            let servers = clients.network.servers();
            let Some((standby, host)) = random.pick(&servers) else { continue };
            let state = host.node.read_local();
            let is_lost =
                epoch_of(node) != node_epoch || state.revision() >= node_epoch && !state.is_current(node, node_epoch);
            if is_committed && !is_lost {
                continue;
            }
            let continues = session;
            session = state.successor_of(meeting, participant, continues, fresh(&clients, &mut random));
            (node, node_epoch) = (*standby, host.node.epoch());
            drop(servers);
            let resume = Command::ResumeSession {
                meeting,
                participant,
                continues,
                session,
                node,
                node_epoch,
                worker: 0,
                tracks: Vec::new(),
            };
            is_committed = match clients.request(node, Request::Write(Box::new(resume))).await {
                Some(Outcome::Written { .. }) => true,
                Some(Outcome::Rejected(why)) if why != Rejection::NodeNotCurrent => {
                    return *self.session.lock() = Err(format!("has lost the call: {why:?}"));
                }
                Some(Outcome::Rejected(_) | Outcome::Unknown | Outcome::State(_)) | None => false,
            };
        }
    }
}

/// Like a UUID of version 7, at the simulated time.
fn fresh(clients: &Clients, random: &mut Random) -> Uuid {
    Uuid::from_u128(clients.handle.now().as_millis() << 80 | random.wide() >> 48)
}
