//! Real-time text (EN 301 549 §6.2): typing instead of speaking.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The current state of a line that the client types.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RealTimeTextUpdate {
    /// A random number that identifies the line.
    pub line: u32,
    /// The whole line so far: at most 500 characters, or 3,000 bytes of ciphertext. Empty if it was erased.
    pub text: String,
    /// The line is complete, and no longer changes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub finished: bool,
    /// The finished line was sent before. It is forwarded again for those who have missed it, but not stored again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub repeated: bool,
    /// The id of the breakout room for which the line is meant; absent for the main room. If the participant is in
    /// another room by now, the line is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub breakout_room: Option<String>,
}

/// The current state of a line that another participant types.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RealTimeTextInfo {
    /// The typist's participant id.
    pub participant: String,
    /// The typist's name.
    pub name: String,
    /// The typist is a guest.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
    /// Identifies the line among those of its typist.
    pub line: u32,
    /// The whole line so far. Empty if it was erased.
    pub text: String,
    /// The line is complete. Ignore any later notification about it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub finished: bool,
}
