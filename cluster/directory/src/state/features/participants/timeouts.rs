//! Removes participants who never connect, or who don't reconnect.

use std::time::Duration;

use crate::model::Timestamp;
use crate::state::{BATCH_MAX, Command, State};

/// A participant who has not reconnected for this many milliseconds counts as having left.
const RECONNECT_TIMEOUT_MS: u32 = 30_000;

/// The maximum number of lost sessions that one check closes. Four checks a second leave time for other writes.
const ABANDONED_MAX: usize = 1024;

/// How long a participant has to connect after joining. This equals the lifetime of the token that a join returns.
const JOIN_TIMEOUT_MS: i64 = 10 * 60_000;

/// Commands that remove participants who lost their session and did not reconnect.
pub(crate) fn abandoned_sessions(state: &State, now: Timestamp, led_for: Duration) -> Vec<Command> {
    // Give participants the full timeout after an election, since they couldn't reconnect without a leader.
    if led_for <= Duration::from_millis(RECONNECT_TIMEOUT_MS.into()) {
        return Vec::new();
    }
    let before = Timestamp::from_millis(now.millis().saturating_sub(RECONNECT_TIMEOUT_MS.into()));
    let closes = state.disconnected_before(before).take(ABANDONED_MAX).filter_map(|one| {
        Some(Command::CloseSession { meeting: one.meeting, participant: one.id, session: one.lost?.id, left: true })
    });
    state.batched(closes.collect())
}

impl State {
    /// Combines commands that close sessions into as few log entries as the cluster version allows.
    pub(crate) fn batched(&self, closes: Vec<Command>) -> Vec<Command> {
        if closes.len() <= 1 || self.cluster_version() < 4 {
            return closes;
        }
        let batch = |chunk: &[Command]| Command::Batch(chunk.iter().map(|command| (command.clone(), None)).collect());
        closes.chunks(BATCH_MAX).map(batch).collect()
    }
}

/// A command that undoes the joins of people who never connected, if there are any.
pub(super) fn overdue_joins(state: &State, now: Timestamp) -> Option<Command> {
    let before = Timestamp::from_millis(now.millis().saturating_sub(JOIN_TIMEOUT_MS));
    state.awaited_before(before).next().map(|_| Command::UndoJoins { before })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use uuid::Uuid;

    use super::*;
    use crate::model::{Device, MeetingId, NodeId, ParticipantId, Role, RoomId};
    use crate::state::{NewMeeting, Proposal, ProposalId};

    #[test]
    fn joins_are_undone_when_their_token_has_expired() {
        let mut state = State::default();
        state.use_newest_cluster_version();
        let (meeting, room) = (MeetingId::from_uuid(Uuid::nil()), RoomId::from_uuid(Uuid::nil()));
        let (tenant, creator) = ("campus".parse().expect("printable"), "ada".parse().expect("printable"));
        let join = Command::JoinMeeting {
            meeting,
            participant: ParticipantId::from_uuid(Uuid::nil()),
            user: None,
            email: None,
            name: "Bob".to_owned(),
            role: Role::Attendee,
            device: Device::default(),
            waits: false,
        };
        let create = Command::CreateMeeting(Arc::new(NewMeeting::new(meeting, room, tenant, creator, "Standup")));
        let minutes = |minutes: i64| Timestamp::from_millis(minutes * 60_000);
        for (sequence, command) in (1..).zip([create, join]) {
            let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence };
            state.apply(sequence, &Proposal { id, time: minutes(5), command, author: None });
        }
        assert_eq!(overdue_joins(&state, minutes(15)), None);
        assert_eq!(overdue_joins(&state, minutes(16)), Some(Command::UndoJoins { before: minutes(6) }));
    }
}
