//! The JSON representation of reactions and raised hands.

use plenary_directory::model::{ParticipantId, Timestamp};
use plenary_directory::state::{Reaction, State, Viewer};
use plenary_protocol::{Push, ReactionCount};
use schemars::JsonSchema;
use serde::Serialize;

/// Converts reactions to a push.
pub(crate) fn reactions_of(reactions: &[Reaction]) -> Push {
    let count = |one: &Reaction| ReactionCount {
        reaction: one.emoji.clone(),
        count: one.count,
        participant: one.participant.map(|id| id.to_string()),
    };
    Push::Reactions { reactions: reactions.iter().map(count).collect() }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RaisedHandList {
    hands: Vec<RaisedHand>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RaisedHand {
    participant_id: ParticipantId,
    name: String,
    /// Present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    raised_at: Timestamp,
}

impl RaisedHandList {
    pub(super) fn new(state: &State, viewer: &Viewer) -> Self {
        let all = if viewer.periods.are_ongoing() { state.raised_hands(viewer.meeting) } else { Vec::new() };
        let hands = all.into_iter().filter(|one| viewer.is_shown(state, one)).filter_map(|one| {
            Some(RaisedHand {
                participant_id: one.id,
                name: one.name.clone(),
                unverified: one.is_unverified(),
                raised_at: one.hand_raised_at?,
            })
        });
        Self { hands: hands.collect() }
    }
}

/// An empty object.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SentReaction {}
