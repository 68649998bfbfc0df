//! The response of the admin socket to `plenary explain`. `--json` prints it.

use plenary_api::features::quality::QualitySummary;
use plenary_api::ports::relays::RelayCondition;
use plenary_directory::model::{MeetingId, NodeId, Timestamp};
use serde::{Deserialize, Serialize};

/// One meeting, or the list of live meetings.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Explanation {
    /// Whether the asked node has a quorum. Without one, its list of meetings and participants may be outdated.
    pub(crate) quorum: bool,
    /// What the operator has to fix.
    pub(crate) problems: Vec<Trouble>,
    /// The requested meeting, if it exists.
    pub(crate) meeting: Option<MeetingExplanation>,
    /// The live meetings, worst first. Empty if `meeting` is set.
    pub(crate) live_meetings: Vec<MeetingSummary>,
}

/// A problem of the cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Trouble {
    pub(crate) kind: TroubleKind,
    pub(crate) node: Option<NodeId>,
    pub(crate) worker: Option<u16>,
    /// What is wrong, and who is affected.
    pub(crate) message: String,
    pub(crate) advice: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TroubleKind {
    NoQuorum,
    NoResponse,
    OverloadedWorker,
    /// A link is down, lossy or full.
    BadRelay,
    /// A link was lossy or full earlier in the meeting.
    PastBadRelay,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct MeetingSummary {
    pub(crate) id: MeetingId,
    pub(crate) name: String,
    /// `scheduled`, `live`, `paused` or `ended`.
    pub(crate) status: String,
    pub(crate) started_at: Option<Timestamp>,
    pub(crate) ended_at: Option<Timestamp>,
    /// The number of connected participants.
    pub(crate) participants: u32,
    pub(crate) viewers: u32,
    /// The participants and viewers who have a problem now.
    pub(crate) poor: u32,
    /// The participants whose node did not respond.
    pub(crate) unknown: u32,
    /// The sending and receiving nodes of the meeting's links that are down, lossy or full now.
    #[serde(default)]
    pub(crate) bad_relays: Vec<(NodeId, NodeId)>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct MeetingExplanation {
    #[serde(flatten)]
    pub(crate) summary: MeetingSummary,
    /// The nodes that serve the meeting, or served it.
    pub(crate) nodes: Vec<ServingNode>,
    pub(crate) relays: Vec<Relay>,
    /// Everyone who is connected or was measured in the latest occurrence, worst first.
    pub(crate) quality: Vec<QualitySummary>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ServingNode {
    pub(crate) node: NodeId,
    /// The name of the node's machine.
    pub(crate) host: String,
    /// Why the node is involved, in words.
    pub(crate) reasons: Vec<String>,
    /// `None` if the node did not respond or was not asked.
    pub(crate) load_percent: Option<u32>,
    /// The workers with sessions of the meeting.
    pub(crate) workers: Vec<ServingWorker>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct ServingWorker {
    pub(crate) worker: u16,
    /// `None` if the node did not respond, or has not measured it yet.
    pub(crate) load_percent: Option<u8>,
    pub(crate) overloaded: bool,
    pub(crate) participants: u32,
    pub(crate) viewers: u32,
    /// The viewers who have a problem now.
    pub(crate) poor_viewers: u32,
    /// The sessions of other meetings on this worker.
    pub(crate) other_sessions: u32,
}

/// One direction of a media link that the meeting's cascades use.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Relay {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    /// The number of publishers whose media takes this way if somebody subscribes to it.
    pub(crate) publishers: u32,
    #[serde(default)]
    pub(crate) condition: RelayCondition,
    /// Whether video is reduced because of `media_link.zone_limits_mbps`.
    #[serde(default)]
    pub(crate) at_limit: bool,
    /// `None` if the sending node did not respond, or has not measured the link yet.
    pub(crate) up: Option<bool>,
    pub(crate) round_trip_ms: Option<f64>,
    /// The loss in the last five seconds, for all meetings on the link.
    pub(crate) loss_percent: Option<f64>,
}
