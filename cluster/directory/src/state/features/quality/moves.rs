//! Records when a participant's session is lost or replaced, and why.
//!
//! A client often moves before the cluster knows the cause. Such a move is first recorded as a lost connection, and is
//! corrected when the node is declared down or reports that it was overloaded.

use crate::model::{MeetingId, MoveCause, NodeId, NodeMove, Participant, ParticipantId, ParticipantStatus};
use crate::state::index::is_live;
use crate::state::{Applied, State};

/// The maximum number of moves per participant. The oldest are deleted first.
pub(super) const MOVES_MAX: usize = 20;

/// For how many milliseconds the cause of a move can be corrected.
const CORRECTION_MS: u64 = 30_000;

impl State {
    /// A participant's moves, oldest first.
    #[must_use]
    pub fn moves_of(&self, meeting: MeetingId, participant: ParticipantId) -> &[NodeMove] {
        self.node_moves.get(&(meeting, participant)).map(|moves| &**moves).unwrap_or_default()
    }

    /// Records that a participant's current session ends. `to` is the node of the session that replaces it.
    pub(crate) fn record_move(&mut self, who: &Participant, to: Option<NodeId>) {
        // Older cluster versions don't store moves.
        let is_stored = self.cluster_version() >= 3 && !who.is_erased;
        let Some(session) = who.session.as_ref().filter(|_| is_stored) else { return };
        let cause = if !self.is_current(session.node, session.node_epoch) {
            MoveCause::NodeDown
        } else if self.node(session.node).is_some_and(|node| node.drain.is_some()) {
            MoveCause::Draining
        } else {
            MoveCause::ConnectionLost
        };
        let earlier = self.moves_of(who.meeting, who.id);
        let kept = earlier[earlier.len().saturating_sub(MOVES_MAX - 1)..].iter().copied();
        let moves = kept.chain([NodeMove { at: self.now, from: session.node, to, cause }]).collect();
        self.node_moves.insert((who.meeting, who.id), moves);
    }

    /// Records that a participant opens a session on `node`. `resumes` is whether it continues their previous session.
    pub(crate) fn record_arrival(&mut self, who: &Participant, node: NodeId, resumes: bool) {
        if who.session.is_some() {
            // A new session that replaces an open one means that the person has opened the meeting a second time.
            if resumes {
                self.record_move(who, Some(node));
            }
        } else if resumes || who.status == ParticipantStatus::Reconnecting {
            self.change_last_move((who.meeting, who.id), |last| NodeMove { to: last.to.or(Some(node)), ..last });
        }
    }

    /// Corrects the cause of the recent moves away from a node that has failed.
    pub(crate) fn explain_moves_from(&mut self, node: NodeId) {
        let left_node = self.node_moves.iter().filter(|(_, all)| all.last().is_some_and(|last| last.from == node));
        let live = left_node.map(|(key, _)| *key).filter(|(meeting, _)| self.meeting(*meeting).is_some_and(is_live));
        for key in live.collect::<Vec<_>>() {
            self.explain_move(key, node, MoveCause::NodeDown);
        }
    }

    /// Corrects the cause of a participant's last move, if they have just lost their connection to `node`.
    pub(super) fn explain_move(&mut self, key: (MeetingId, ParticipantId), node: NodeId, cause: MoveCause) {
        let now = self.now;
        self.change_last_move(key, |last| {
            let is_recent = last.from == node && now.millis_since(last.at) <= CORRECTION_MS;
            let has_left = last.to != Some(node);
            if is_recent && has_left && last.cause == MoveCause::ConnectionLost {
                NodeMove { cause, ..last }
            } else {
                last
            }
        });
    }

    /// Deletes a participant's last move if it has just brought them from `node` to the rest of their meeting.
    pub(crate) fn forget_move(&mut self, meeting: MeetingId, id: ParticipantId, node: NodeId) -> Applied {
        let is_planned = |last: &NodeMove| {
            (last.from, last.cause) == (node, MoveCause::ConnectionLost)
                && self.now.millis_since(last.at) <= CORRECTION_MS
        };
        match self.moves_of(meeting, id) {
            [last] if is_planned(last) => {
                self.node_moves.remove(&(meeting, id));
            }
            [earlier @ .., last] if is_planned(last) => {
                let earlier = earlier.iter().copied().collect();
                self.node_moves.insert((meeting, id), earlier);
            }
            _ => {}
        }
        Applied::Done
    }

    fn change_last_move(&mut self, key: (MeetingId, ParticipantId), change: impl FnOnce(NodeMove) -> NodeMove) {
        let Some((last, earlier)) = self.moves_of(key.0, key.1).split_last() else { return };
        let changed = change(*last);
        if changed != *last {
            let moves = earlier.iter().copied().chain([changed]).collect();
            self.node_moves.insert(key, moves);
        }
    }
}
