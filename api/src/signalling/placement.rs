//! Redirects joins to their meeting's node or away from a busy node, and rejects them when all nodes are full.

use plenary_directory::model::NodeId;
use plenary_directory::state::State;
use plenary_protocol::{ErrorCode, ProtocolError};

use super::resume::standby;
use super::wire::error;
use crate::app::App;
use crate::auth::Grant;
use crate::balance::load::Placement;
use crate::client_address::ClientAddress;

/// Whether the participant has a session, or had one until its node failed. Replacing it needs no additional capacity.
pub(super) fn has_session(state: &State, grant: &Grant) -> bool {
    let record = state.participant(grant.meeting, grant.participant);
    record.is_some_and(|record| record.session.is_some() || record.lost.is_some())
}

/// Checks whether a new session should be opened here. If not, the error says where the client can go, or when it can
/// try again. With `redirect`, the client may be sent elsewhere even while this node still has capacity.
pub(super) async fn check_placement(
    app: &App,
    grant: &Grant,
    client: ClientAddress,
    redirect: bool,
) -> Result<(), ProtocolError> {
    // Release the capacity reserved for the pending join. From now on, the participant's session is counted.
    app.services.loads.stop_expecting(grant.participant);
    if redirect && let Some(node) = node_for(app, grant).await {
        return if node == app.media().node().0 { Ok(()) } else { Err(redirected(app, grant, node, client)) };
    }
    if has_session(&app.directory().read_local(), grant) {
        return Ok(());
    }
    match app.place(grant.meeting) {
        Placement::Here => Ok(()),
        Placement::Better(_) if !redirect => Ok(()),
        Placement::Elsewhere(_) if app.room_node(grant.meeting) == Some(app.media().node().0) => Ok(()),
        Placement::Better(node) | Placement::Elsewhere(node) => Err(redirected(app, grant, node, client)),
        Placement::Nowhere => Err(refused(app)),
    }
}

/// The node to which room affinity sends a participant.
async fn node_for(app: &App, grant: &Grant) -> Option<NodeId> {
    match node_of_session(app, grant).filter(|_| app.services.loads.keeps_rooms_together()) {
        // Replacing a session is no reason to give a meeting another node.
        Some(current) => app.room_node(grant.meeting).or(Some(current)),
        None => app.assign_node(grant.meeting).await,
    }
}

/// The node of the participant's open session, if it is available and in this node's zone.
fn node_of_session(app: &App, grant: &Grant) -> Option<NodeId> {
    let state = app.directory().read_local();
    let node = state.node(state.participant(grant.meeting, grant.participant)?.session.as_ref()?.node)?;
    (node.is_available() && node.zone == state.node(app.media().node().0)?.zone).then_some(node.id)
}

/// The error when the media workers are full, regardless of the measured load.
pub(super) fn workers_full(app: &App, grant: &Grant, client: ClientAddress) -> ProtocolError {
    match app.place_elsewhere(grant.meeting) {
        Some(node) => redirected(app, grant, node, client),
        None => refused(app),
    }
}

fn redirected(app: &App, grant: &Grant, node: NodeId, client: ClientAddress) -> ProtocolError {
    metrics::counter!("plenary_joins_redirected_total").increment(1);
    app.redirects.record(grant.participant);
    app.services.loads.expect(grant.meeting, grant.participant, node);
    let state = app.directory().read_local();
    let to = state.node(node).map(|node| standby(node, client));
    let message = "another node has this meeting or more capacity: send the same `join` to the node in `to`";
    ProtocolError { to, ..error(ErrorCode::NodeFull, message) }
}

fn refused(app: &App) -> ProtocolError {
    metrics::counter!("plenary_joins_refused_total").increment(1);
    let retry_after_ms = u64::try_from(app.services.loads.retry_after().as_millis()).ok();
    ProtocolError {
        retry_after_ms,
        ..error(ErrorCode::NodeFull, "all nodes are full: try again after `retry_after_ms`")
    }
}
