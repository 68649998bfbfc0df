//! Moving a session to another node.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The data that a client needs to resume its session on another node if its current connection fails.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Resumption {
    /// Identifies the client to any node. Send it as `ticket` in `stand_by`, and as `token` in a `join` with `resume`.
    /// It is valid for ten minutes; the `standbys` notification delivers a new ticket every few minutes.
    pub ticket: String,
    /// The fallback nodes, in order of preference. Empty if the cluster has no other node.
    pub standbys: Vec<StandbyNode>,
    /// The first standby, if the other clients of the meeting go there too. Unlike in `standbys`, its URL may lead
    /// through another node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preferred: Option<StandbyNode>,
    /// The session's own node, if another node forwards this connection. If the connection fails while media still
    /// arrives, resume the session there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub serving: Option<StandbyNode>,
}

/// A node that a client can move to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StandbyNode {
    /// The node's id.
    pub node: u64,
    /// The URL of this specific node; append `/ws` for its WebSocket. Absent if the node is reachable only through the
    /// cluster's URL. A page that was loaded over HTTPS can't use an `http:` URL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

/// Why a client has to continue its session on another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum MoveReason {
    /// The node is about to stop.
    Draining,
    /// The node is down, or has lost the session.
    NodeDown,
    /// The node is overloaded, or saves load by bringing the meeting together on another node.
    Overloaded,
}
