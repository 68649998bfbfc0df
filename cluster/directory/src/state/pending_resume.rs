//! A preview of sessions that clients have resumed with a ticket, and that are not committed yet.

use super::State;
use crate::model::{MeetingId, NodeId, ParticipantId, PublishedTrack, Session, SessionId};

/// The content of a [`super::Command::ResumeSession`] that is being proposed.
#[derive(Debug, Clone)]
pub struct PendingResume {
    pub meeting: MeetingId,
    pub participant: ParticipantId,
    pub continues: SessionId,
    pub session: SessionId,
    pub node: NodeId,
    pub node_epoch: u64,
    pub worker: u16,
    pub tracks: Vec<PublishedTrack>,
}

impl PendingResume {
    /// Whether the state has this session.
    #[must_use]
    pub fn is_in(&self, state: &State) -> bool {
        let open = state.participant(self.meeting, self.participant).and_then(|record| record.session.as_ref());
        open.is_some_and(|open| open.id == self.session)
    }
}

impl State {
    /// A copy of the state as if these sessions were committed next. Removals, host mutes and limits apply as usual.
    #[must_use]
    pub fn with_resumed(&self, pending: Vec<PendingResume>) -> Self {
        let mut state = self.clone();
        for PendingResume { meeting, participant, continues, session: id, node, node_epoch, worker, tracks } in pending
        {
            let session = Session { id, node, node_epoch, worker, tracks, opened_at: self.now, livekit: None };
            // A rejection leaves the copy unchanged.
            let _ = state.resume_session(meeting, participant, continues, session);
        }
        state
    }
}
