//! The live quality of participants' connections.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What is wrong with a connection between a participant and their node. If nothing is set, the connection is good.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct Weakness {
    /// Packets from the participant are lost, so others may hear and see them badly.
    pub uplink: bool,
    /// Packets to the participant are lost, or their bandwidth is too low for video.
    pub downlink: bool,
    /// The round-trip time is long enough to disturb a conversation.
    pub delay: bool,
}

/// The new state of a participant's connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConnectionChange {
    /// The participant id.
    pub participant: String,
    /// What is wrong with the connection.
    #[serde(flatten)]
    pub weakness: Weakness,
}
