//! Assigns each agent dispatch to one worker, whichever nodes the workers are connected to.

use uuid::Uuid;

use super::DispatchChange;
use crate::model::{AgentJob, Dispatch, MeetingId, Timestamp};
use crate::state::{Rejection, State};

/// A claim that was not settled expires after this many milliseconds, because its node may have failed.
const CLAIM_TIMEOUT_MS: u64 = 15_000;

impl State {
    /// The dispatches of a meeting that a worker can claim at `now`.
    pub fn open_dispatches(&self, meeting: MeetingId, now: Timestamp) -> impl Iterator<Item = &Dispatch> {
        let all = self.livekit_room(meeting).into_iter().flat_map(|room| &room.dispatches);
        all.filter(move |dispatch| is_open(dispatch, now))
    }

    pub(super) fn change_dispatch(
        &mut self,
        meeting: MeetingId,
        id: Uuid,
        change: &DispatchChange,
    ) -> Result<(), Rejection> {
        let now = self.now;
        self.change_livekit_room(meeting, |room| {
            let found = room.dispatches.iter_mut().find(|dispatch| dispatch.id == id);
            match (change, found) {
                (DispatchChange::Create { agent_name, metadata }, None) => {
                    let (agent_name, metadata) = (agent_name.clone(), metadata.clone());
                    room.dispatches.push(Dispatch { id, agent_name, metadata, job: None });
                }
                (DispatchChange::Delete, _) => room.dispatches.retain(|dispatch| dispatch.id != id),
                (DispatchChange::Claim { job }, Some(dispatch)) if is_open(dispatch, now) => {
                    dispatch.job = Some(AgentJob { id: *job, claimed_at: now, is_accepted: false });
                }
                (DispatchChange::Settle { job, is_accepted }, Some(dispatch))
                    if dispatch.job.is_some_and(|claim| claim.id == *job) =>
                {
                    dispatch.job =
                        dispatch.job.filter(|_| *is_accepted).map(|job| AgentJob { is_accepted: true, ..job });
                }
                (DispatchChange::Create { .. } | DispatchChange::Claim { .. } | DispatchChange::Settle { .. }, _) => {
                    return Err(Rejection::RecordChanged);
                }
            }
            Ok(())
        })
    }
}

fn is_open(dispatch: &Dispatch, now: Timestamp) -> bool {
    dispatch.job.is_none_or(|job| !job.is_accepted && now.millis_since(job.claimed_at) >= CLAIM_TIMEOUT_MS)
}
