//! The messages with which clients exchange keys for end-to-end encryption.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A key message. Nodes forward it without interpreting it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeyMessage {
    /// The participant id of the only recipient. Without it, the message goes to everyone else in the sender's room.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// The content: at most 1,024 bytes.
    pub data: String,
}
