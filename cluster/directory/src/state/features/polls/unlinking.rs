//! Deletes individual votes and keeps the totals.

use std::sync::Arc;

use crate::model::{MeetingId, ParticipantId, Poll, PollId};
use crate::state::State;

/// The maximum number of votes that one log entry deletes, so that ending a large meeting does not delay other
/// meetings.
const UNLINK_BATCH: usize = if cfg!(test) { 5 } else { 2_000 };

impl State {
    /// Whether ended meetings still have anonymous votes stored. [`super::PollCommand::UnlinkVotes`] deletes a batch.
    pub(super) fn has_votes_to_unlink(&self) -> bool {
        !self.polls_to_unlink.is_empty()
    }

    /// Closes the open polls of an ending meeting, and deletes the individual votes in anonymous polls. If there are
    /// many votes, the leader deletes the rest in batches.
    pub(crate) fn end_polls(&mut self, meeting: MeetingId) {
        self.close_polls(meeting);
        let has_secrets =
            |poll: &&Poll| poll.content.is_anonymous && self.votes.prefixed(&poll.id, None).next().is_some();
        let secret: Vec<PollId> = self.polls(meeting).filter(has_secrets).map(|poll| poll.id).collect();
        for id in secret {
            self.polls_to_unlink.insert((meeting, id), ());
        }
        self.unlink_some_votes();
    }

    /// Deletes one batch of anonymous votes from ended meetings.
    pub(super) fn unlink_some_votes(&mut self) {
        let mut left = UNLINK_BATCH;
        while left > 0 {
            let Some(((meeting, id), ())) = self.polls_to_unlink.get_min().copied() else { return };
            let voters = self.votes.prefixed(&id, None).map(|((_, voter), _)| *voter);
            let voters: Vec<ParticipantId> = voters.take(left).collect();
            if voters.len() < left {
                self.polls_to_unlink.remove(&(meeting, id));
            }
            left -= voters.len();
            self.unlink_votes(meeting, id, &voters);
        }
    }

    /// Deletes a participant's individual votes, but keeps them in the totals.
    pub(crate) fn unlink_votes_of(&mut self, meeting: MeetingId, participant: ParticipantId) {
        let voted = self.polls(meeting).filter(|poll| self.votes.contains_key(&(poll.id, participant)));
        for id in voted.map(|poll| poll.id).collect::<Vec<PollId>>() {
            self.unlink_votes(meeting, id, &[participant]);
        }
    }

    /// Deletes individual votes. Emits no event, since the results stay the same.
    fn unlink_votes(&mut self, meeting: MeetingId, id: PollId, voters: &[ParticipantId]) {
        let Some(mut poll) = self.poll(meeting, id).cloned() else { return };
        let mut tally = self.index.tallies.get(&id).cloned().unwrap_or_default();
        for voter in voters {
            let choices = self.votes.remove(&(id, *voter)).unwrap_or_default();
            tally.remove(&poll.content, &choices);
            poll.unlinked.add(&poll.content, &choices);
        }
        self.put_tally(id, tally);
        self.polls.insert((meeting, id), Arc::new(poll));
    }
}
