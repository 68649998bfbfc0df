//! Live streams.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A meeting's stream, and the participant's consent to it.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct StreamNotice {
    /// The running stream, if there is one.
    pub stream: Option<Box<StreamInfo>>,
    /// Whether the participant has agreed to be streamed; `null` until they answer.
    pub consent: Option<bool>,
    /// Whether the client should ask the participant for consent.
    pub consent_needed: bool,
    /// The ids of up to 1,000 participants who have agreed. Empty except for hosts and co-hosts.
    pub consenting: Vec<String>,
}

/// A running stream.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StreamInfo {
    /// The id of the stream.
    pub id: String,
    /// When it started, as an RFC 3339 time in UTC.
    pub started_at: String,
    /// The state of its encoder.
    pub status: StreamState,
    /// Why the encoder has failed. Only hosts and co-hosts see this.
    pub problem: Option<String>,
    /// The id of the node that encodes it. Only hosts and co-hosts see this.
    pub node: Option<u64>,
    /// The RTMP targets. Empty except for hosts and co-hosts.
    pub targets: Vec<StreamTargetInfo>,
}

/// The state of a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum StreamState {
    /// There is nothing to watch yet.
    Starting,
    /// The stream can be watched.
    Live,
    /// The encoder has failed or is being replaced.
    Interrupted,
}

/// An RTMP server that receives a stream.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StreamTargetInfo {
    /// The id of the target within its stream.
    pub id: u32,
    /// The scheme, host and port. The rest of the URL may be secret, and is never shown.
    pub server: String,
    /// The state of the connection.
    pub status: StreamTargetState,
    /// Why the target has failed.
    pub problem: Option<String>,
}

/// The state of the connection to a target.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum StreamTargetState {
    /// The server has not accepted the stream yet.
    Connecting,
    /// The server receives the stream.
    Live,
    /// The latest attempt has failed.
    Failed,
}
