//! The clients that are connected to one node. They stand in for signalling, and use its [`SessionClaims`].

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use plenary_cluster::raft::RaftNode;
use plenary_cluster::simulation::sleep;
use plenary_directory::claims::{Claim, SWEEP_INTERVAL, SessionClaims};
use plenary_directory::model::{MeetingId, ParticipantId, SessionId};

#[derive(Debug, Clone, Default)]
pub(crate) struct Connections {
    claims: SessionClaims,
    open: Arc<Mutex<BTreeMap<SessionId, Claim>>>,
}

impl Connections {
    pub(crate) fn connect(&self, meeting: MeetingId, participant: ParticipantId, session: SessionId) {
        self.open.lock().insert(session, self.claims.claim(meeting, participant, session));
    }

    pub(crate) fn disconnect(&self, session: SessionId) {
        self.open.lock().remove(&session);
    }

    pub(crate) fn serves(&self, session: SessionId) -> bool {
        self.open.lock().contains_key(&session)
    }

    /// Runs the node's search for sessions without a connection.
    pub(crate) async fn close_orphans(self, node: Arc<RaftNode>) {
        loop {
            sleep(SWEEP_INTERVAL).await;
            drop(self.claims.close_orphans(&*node).await);
        }
    }
}
