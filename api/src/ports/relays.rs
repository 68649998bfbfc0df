//! The relays that carry media between the nodes. `plenary` implements this by asking every node.

use futures_util::future::BoxFuture;
use plenary_directory::model::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The state of a media link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RelayCondition {
    /// A meeting needs the link, but it is not connected.
    Down,
    /// The link loses packets. It may also be full.
    Lossy,
    /// Video is reduced or paused, because the network has too little bandwidth.
    Full,
    /// The sending node did not respond, or has not measured the link yet.
    #[default]
    Unknown,
    /// The link works, possibly at the limit that the operator has set.
    Up,
}

/// The media link from one node to another, during the last five seconds.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, JsonSchema)]
#[schemars(rename = "Relay")]
pub struct RelayStatus {
    pub from_node_id: NodeId,
    pub to_node_id: NodeId,
    /// The number of publishers whose media takes this way if somebody subscribes to it, in all meetings.
    pub publishers: u32,
    pub condition: RelayCondition,
    /// Whether the link is connected; `null` if the sending node did not respond, or has not measured it yet.
    pub up: Option<bool>,
    pub round_trip_ms: Option<f64>,
    /// The packets that were lost; `null` if none were sent.
    pub loss_percent: Option<f64>,
}

/// The relays of the whole cluster.
pub trait Relays: Send + Sync + 'static {
    /// The relays that are connected or needed, ordered by sending and receiving node.
    fn list(&self) -> BoxFuture<'_, Vec<RelayStatus>>;
}
