//! Continuing a session on another node: the client's ticket and standby nodes, the reasons to move, and the update of
//! the directory.

use std::time::Duration;

use plenary_directory::directory::{ProposeError, Written};
use plenary_directory::model::{MeetingId, Node, ParticipantId, PublishedTrack, SessionId};
use plenary_directory::state::{Command, PendingResume, Rejection, State};
use plenary_protocol::{MoveReason, ProtocolError, Resumption, StandbyNode};
use tokio_util::sync::CancellationToken;

use super::wire::propose_error;
use crate::app::App;
use crate::auth::{Grant, Ticket};
use crate::balance::standbys::{in_search_of_majority, shared_standbys};
use crate::client_address::ClientAddress;
use crate::http::origin::url_of;

/// The delay before retrying a proposal while this node has to register again.
const REGISTRATION_RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// How long a client has to close its old session after resuming it in a new one.
pub(super) const SUPERSEDED_TIMEOUT: Duration = Duration::from_secs(5);

/// A session on this node that resumes an earlier session.
#[derive(Debug, Clone)]
pub(super) struct ResumedSession {
    pub(super) meeting: MeetingId,
    pub(super) participant: ParticipantId,
    /// The session to continue.
    pub(super) continues: SessionId,
    /// The new session.
    pub(super) session: SessionId,
    /// The media worker that serves it.
    pub(super) worker: u16,
    pub(super) tracks: Vec<PublishedTrack>,
}

/// The ticket and the standby nodes for a session.
pub(super) fn resumption(app: &App, grant: &Grant, session: SessionId, client: ClientAddress) -> Resumption {
    let (node, node_epoch) = app.media().node();
    let ticket = Ticket { grant: Grant { inside: true, ..grant.clone() }, session, node, node_epoch };
    let ticket = app.tokens.issue_ticket(&ticket, app.services.clock.now()).unwrap_or_default();
    let shared = standbys_of_meeting(app, grant.meeting, client);
    let preferred = shared.iter().flatten().next().cloned();
    Resumption { ticket, standbys: shared.unwrap_or_else(|| standbys(app, session, client)), preferred, serving: None }
}

/// The nodes to which this node's clients of a meeting can move, if they stay together.
pub(super) fn standbys_of_meeting(app: &App, meeting: MeetingId, client: ClientAddress) -> Option<Vec<StandbyNode>> {
    let state = app.directory().read_local();
    let this = app.media().node().0;
    let nodes = match app.hub.search_round() {
        Some(round) => in_search_of_majority(&state, &app.directory().status().voters, this, meeting, round),
        None => shared_standbys(&state, &app.services.loads, &app.clients, this, meeting)?,
    };
    Some(nodes.into_iter().map(|node| standby(node, client)).collect())
}

/// The nodes to which the client of a session can move on its own.
pub(super) fn standbys(app: &App, session: SessionId, client: ClientAddress) -> Vec<StandbyNode> {
    let state = app.directory().read_local();
    let (node, _) = app.media().node();
    let has_room = |node| !app.services.loads.is_full(node);
    state.standbys(session, node, has_room).map(|node| standby(node, client)).collect()
}

/// How a client reaches a node.
pub(super) fn standby(node: &Node, client: ClientAddress) -> StandbyNode {
    StandbyNode { node: node.id.number(), url: url_of(node, client) }
}

/// Whether the holder of a ticket has to move to another node.
pub(super) fn must_move(state: &State, ticket: &Ticket) -> Option<MoveReason> {
    let record = state.participant(ticket.grant.meeting, ticket.grant.participant);
    let is_lost = record.and_then(|record| record.lost).is_some_and(|lost| lost.id == ticket.session);
    // Trust the local state only if it already includes the node registration that the ticket refers to.
    let is_known = state.revision() >= ticket.node_epoch;
    let is_down = is_known && !state.is_current(ticket.node, ticket.node_epoch);
    (is_lost || is_down).then_some(MoveReason::NodeDown)
}

impl ResumedSession {
    /// Replaces the old session in the directory. Repeats the proposal until it is decided or the client disconnects.
    /// Returns the revision of the change.
    pub(super) async fn register(self, app: App, disconnected: CancellationToken) -> Result<u64, ProtocolError> {
        loop {
            app.media().expect_resume(self.pending(&app));
            let fault = match self.propose(&app).await {
                Ok(revision) => return Ok(revision),
                Err(fault) => fault,
            };
            let retry_after = match fault {
                ProposeError::Unavailable { retry_after } => retry_after,
                ProposeError::Rejected(Rejection::NodeNotCurrent) => REGISTRATION_RETRY_INTERVAL,
                ProposeError::Rejected(_) | ProposeError::StorageFull { .. } => {
                    // The session looks up who has replaced it.
                    drop(app.directory().read_linearizable().await);
                    return Err(propose_error(&fault));
                }
            };
            tokio::select! {
                () = disconnected.cancelled() => return Err(propose_error(&fault)),
                () = tokio::time::sleep(retry_after) => {}
            }
        }
    }

    fn pending(&self, app: &App) -> PendingResume {
        let (node, node_epoch) = app.media().node();
        let Self { meeting, participant, continues, session, worker, tracks } = self.clone();
        PendingResume { meeting, participant, continues, session, node, node_epoch, worker, tracks }
    }

    /// Proposes the new session once, and returns the revision of the change.
    pub(super) async fn propose(&self, app: &App) -> Result<u64, ProposeError> {
        let (node, node_epoch) = app.media().node();
        let Self { meeting, participant, continues, session, worker, tracks } = self.clone();
        let resume = Command::ResumeSession {
            meeting,
            participant,
            continues,
            session,
            node,
            node_epoch,
            worker,
            tracks: tracks.clone(),
        };
        let revision = |written: Written| written.revision;
        match app.directory().propose(Some(meeting), resume).await {
            // The cluster has a Plenary 0.1 node, so fall back to opening a new session.
            Err(ProposeError::Rejected(Rejection::NotSupportedYet)) => {}
            decided => return decided.map(revision),
        }
        let open = Command::OpenSession { meeting, participant, session, node, node_epoch, worker };
        app.directory().propose(Some(meeting), open).await?;
        let publish = Command::PublishTracks { meeting, participant, session, tracks };
        app.directory().propose(Some(meeting), publish).await.map(revision)
    }
}
