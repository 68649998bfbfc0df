//! The stage of a webinar.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// How far an attendee has come on the way to the stage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum StageName {
    /// A host has invited them. They accept with `PUT /api/meeting/:id/participants/:participant_id/stage`.
    Invited,
    /// They have accepted. Everyone sees them, and they may use their microphone and camera.
    Accepted,
}
