//! A client sends requests to random nodes. After a timeout, the outcome is unknown.

mod sessions;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::{Either, select};
use plenary_cluster::raft::RaftNode;
use plenary_cluster::simulation::{Group, Handle, Random, sleep};
use plenary_directory::directory::{Directory, ProposeError, Written};
use plenary_directory::model::NodeId;

use crate::archives::{Bucket, archiver};
use crate::commands::{CommandGenerator, admission};
use crate::history::{History, HistoryEvent, Outcome, Request, RequestId};
use crate::network::{Host, Network};

/// The task group of the clients, which is never paused or killed.
pub(crate) const CLIENTS: Group = Group(2);

/// The timeout of a request.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(4);

/// The state that all clients share.
#[derive(Clone)]
pub(crate) struct Clients {
    pub(crate) handle: Handle,
    pub(crate) network: Network,
    pub(crate) history: History,
    pub(crate) commands: CommandGenerator,
    /// The object storage, in a simulation with archives.
    pub(crate) bucket: Option<Bucket>,
    pub(crate) next_request_id: Arc<AtomicU64>,
    pub(crate) timeout: Duration,
    pub(crate) stopped: Arc<AtomicBool>,
}

impl Clients {
    /// Sends requests until the simulation ends.
    pub(crate) async fn run(self, mut random: Random) {
        let pause = Duration::from_millis(random.between(10, 80));
        while !self.stopped.load(Ordering::Relaxed) {
            sleep(random.time(Duration::ZERO, pause * 2)).await;
            let hosts = self.network.servers();
            let Some((node, host)) = random.pick(&hosts) else { continue };
            let request = self.random_request(&mut random, host);
            if random.chance(10) {
                // Delay the request, so that the revisions and ids that it uses become stale.
                sleep(random.time(Duration::ZERO, TIMEOUT)).await;
            }
            drop(self.request(*node, request).await);
        }
    }

    fn random_request(&self, random: &mut Random, host: &Host) -> Request {
        match random.below(100) {
            0..10 => Request::ReadLocal,
            10..20 => Request::ReadAtLeast(self.commands.revision()),
            20..35 => Request::ReadLinearizable,
            _ => Request::Write(Box::new(self.commands.random_command(random, host.node.id(), host.node.epoch()))),
        }
    }

    /// Sends a request to a node. Returns `None` if the node is not reachable for clients.
    pub(crate) async fn request(&self, node: NodeId, request: Request) -> Option<Outcome> {
        let host = self.network.host(node).filter(|host| host.serves)?;
        let request_id = RequestId(self.next_request_id.fetch_add(1, Ordering::Relaxed));
        self.history.record(HistoryEvent::Requested { request_id, node, request: request.clone() });
        let opened =
            if let Request::Write(command) = &request { sessions::prepare(&self.network, command) } else { Vec::new() };
        let serving = self.handle.spawn_in(host.group, serve(host.node, self.bucket.clone(), request));
        let outcome = match select(serving, std::pin::pin!(sleep(self.timeout))).await {
            Either::Left((Ok(outcome), _)) => outcome,
            Either::Left((Err(_), _)) | Either::Right(_) => Outcome::Unknown,
        };
        match &outcome {
            Outcome::Written { revision, .. } => self.commands.received(*revision),
            Outcome::State(state) => self.commands.received(state.revision()),
            // The client goes away, although its session may still be opened.
            Outcome::Rejected(_) | Outcome::Unknown => sessions::disconnect(&self.network, &opened),
        }
        self.history.record(HistoryEvent::Responded { request_id, outcome: outcome.clone() });
        Some(outcome)
    }

    /// Asks random nodes to admit a new node, until a request succeeds.
    pub(crate) async fn admit(&self, random: &mut Random) -> NodeId {
        loop {
            let hosts = self.network.servers();
            if let Some((node, _)) = random.pick(&hosts) {
                let outcome = self.request(*node, Request::Write(Box::new(admission(random)))).await;
                if let Some(Outcome::Written {
                    applied: plenary_directory::state::Applied::Admitted { node }, ..
                }) = outcome
                {
                    return node;
                }
            }
            sleep(Duration::from_millis(100)).await;
        }
    }
}

/// Handles a request on the node.
async fn serve(node: Arc<RaftNode>, bucket: Option<Bucket>, request: Request) -> Outcome {
    let read = match request {
        Request::Write(command) => return write(&node, bucket, *command).await,
        Request::ReadLocal => Ok(node.read_local()),
        Request::ReadAtLeast(revision) => node.read_at_least(revision).await,
        Request::ReadLinearizable => node.read_linearizable().await,
    };
    read.map_or(Outcome::Unknown, Outcome::State)
}

/// Whether a command joins a meeting that is full. The REST API checks this before proposing. The check may be outdated;
/// only `apply` guarantees the limit.
pub(crate) fn exceeds_limit(node: &RaftNode, command: &plenary_directory::state::Command) -> bool {
    let plenary_directory::state::Command::OpenSession { meeting, participant, .. } = command else { return false };
    let state = node.read_local();
    state.meeting(*meeting).is_some_and(|record| !state.has_seat(record, state.participant(*meeting, *participant)))
}

async fn write(node: &RaftNode, bucket: Option<Bucket>, command: plenary_directory::state::Command) -> Outcome {
    if exceeds_limit(node, &command) {
        return Outcome::Unknown;
    }
    let result = match bucket {
        Some(bucket) => archiver::propose(node, &bucket, command).await,
        None => node.propose(None, command).await,
    };
    match result {
        Ok(Written { revision, applied }) => {
            Outcome::Written { revision, applied, local: node.read_local().revision() }
        }
        Err(ProposeError::Rejected(rejection)) => Outcome::Rejected(rejection),
        Err(ProposeError::Unavailable { .. } | ProposeError::StorageFull { .. }) => Outcome::Unknown,
    }
}
