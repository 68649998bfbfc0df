//! Closes the sessions that the directory has on this node, although no connection here serves them.
//!
//! Such an orphan arises when a join commits after its proposer has given up, or when the end of a session finds no
//! quorum. A connection [claims](SessionClaims::claim) an id before it proposes the session, and ids are never reused.
//! A session in the state without a claim has therefore ended for good, and no grace period is needed.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use crate::directory::{Directory, ProposeError};
use crate::model::{MeetingId, ParticipantId, SessionId};
use crate::state::Command;

/// How often a node looks for orphans.
pub const SWEEP_INTERVAL: Duration = Duration::from_secs(2);

/// The sessions and waiting clients that the connections of one node serve or are setting up. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct SessionClaims(Arc<Mutex<Sessions>>);

#[derive(Debug, Default)]
struct Sessions {
    claimed: BTreeSet<SessionId>,
    /// The participants of these have left, which the directory may not have recorded.
    left: BTreeSet<SessionId>,
}

/// Keeps a session or a waiting client from being closed as an orphan, until it is dropped.
#[derive(Debug)]
pub struct Claim {
    claims: SessionClaims,
    meeting: MeetingId,
    participant: ParticipantId,
    session: SessionId,
}

impl SessionClaims {
    /// Claims a new id. Call this before proposing it.
    #[must_use]
    pub fn claim(&self, meeting: MeetingId, participant: ParticipantId, session: SessionId) -> Claim {
        self.0.lock().claimed.insert(session);
        Claim { claims: self.clone(), meeting, participant, session }
    }

    /// Closes the orphans, and returns how many there were. Participants who have not left may still resume.
    ///
    /// # Errors
    /// If the cluster does not accept the change. The next call tries again.
    pub async fn close_orphans(&self, directory: &dyn Directory) -> Result<usize, ProposeError> {
        let closes = self.orphans(directory);
        let count = closes.len();
        let entries = directory.read_local().batched(closes);
        for entry in entries {
            directory.propose(entry.meeting(), entry).await?;
        }
        Ok(count)
    }

    fn orphans(&self, directory: &dyn Directory) -> Vec<Command> {
        // The state is read first. Otherwise a session could be claimed and opened in between.
        let recorded: Vec<_> = directory.read_local().connections_on(directory.status().node).collect();
        let Sessions { claimed, left } = &mut *self.0.lock();
        let has_left = std::mem::take(left);
        let mut closes = Vec::new();
        for (meeting, participant, session) in recorded {
            left.extend(has_left.get(&session));
            if !claimed.contains(&session) && !planted!(OrphansStay) {
                closes.push(Command::CloseSession { meeting, participant, session, left: left.contains(&session) });
            }
        }
        closes
    }
}

impl Claim {
    /// Proposes the end of the session once, and returns whether that was recorded. Without a quorum,
    /// [`SessionClaims::close_orphans`] takes over when the claim is dropped.
    pub async fn close(&self, directory: &dyn Directory, left: bool) -> bool {
        let Self { meeting, participant, session, .. } = *self;
        // The directory may have ended the session already, for example with its meeting.
        let close = directory.read_local().reduce(Command::CloseSession { meeting, participant, session, left });
        let Some(close) = close else { return false };
        let result = directory.propose(Some(meeting), close).await;
        if left && matches!(result, Err(ProposeError::Unavailable { .. })) {
            self.claims.0.lock().left.insert(session);
        }
        result.is_ok()
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        self.claims.0.lock().claimed.remove(&self.session);
    }
}
