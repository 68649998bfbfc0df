//! Replies of a node to requests.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::error::ProtocolError;
use crate::meetings::MeetingInfo;
use crate::nodes::{Resumption, StandbyNode};
use crate::participants::Member;

/// The frame of a reply.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ReplyFrame {
    /// Protocol version.
    pub v: u16,
    /// The `id` of the request, or 0 if the request had no readable id.
    pub re: u64,
    /// The reply.
    #[serde(flatten)]
    pub reply: Reply,
}

/// The reply to a request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Reply {
    /// The request succeeded.
    Ok,
    /// The session is open.
    Joined(Box<Joined>),
    /// The client can connect its media.
    Prepared {
        /// A node with spare capacity in each other zone. The client can prepare at the nearest one instead.
        other_zones: Vec<StandbyNode>,
        /// The meeting's node in this zone, if that is another node. The client should prepare there instead.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<StandbyNode>,
    },
    /// The connection is now a standby.
    StandingBy {
        /// The id of the standby node.
        node: u64,
        /// The node that forwards this connection, if any. The standby is useless if that is the session's own node.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        entry: Option<u64>,
    },
    /// The SDP answer to an offer.
    Answer {
        /// The session description (RFC 8866).
        sdp: String,
    },
    /// The response to a `rest` request, including error responses.
    Response {
        /// The HTTP status.
        status: u16,
        /// The JSON body, or the text of another format.
        body: Value,
        /// Retry after this many milliseconds. Absent if a retry does not help.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        retry_after_ms: Option<u64>,
    },
    /// The request failed.
    Error(ProtocolError),
}

/// The data of a new session.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Joined {
    /// The client's own participant id.
    pub participant: String,
    /// The id of this session.
    pub session: String,
    /// The node that serves the session, for troubleshooting.
    pub node: u64,
    /// The meeting.
    pub meeting: MeetingInfo,
    /// All connected participants, including the client, as of `revision`.
    pub roster: Vec<Member>,
    /// The number of participants in the client's room, if `limit_roster` leaves out anyone in the meeting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<u32>,
    /// The directory revision that `roster` reflects. `roster` pushes have later revisions.
    pub revision: u64,
    /// The ICE servers for the `RTCPeerConnection`.
    pub ice_servers: Vec<IceServer>,
    /// The number of slots for the first offer.
    pub pool: PoolSize,
    /// The data needed to resume this session on another node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resume: Option<Resumption>,
    /// The node's current time, as an RFC 3339 time in UTC. Use it as the reference for other times, such as the
    /// closing time of breakout rooms, because the client's clock can be wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// The largest video that the client should send: the length of the picture's shorter side in pixels, such as 1080.
    /// The node forwards a larger layer only if it is the smallest one of its track. Absent if there is no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_video_height: Option<u16>,
    /// The client may offer its screen in a second codec: see `tracks` of `offer`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub alternatives: bool,
}

/// The number of audio slots and video slots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PoolSize {
    /// Audio slots.
    pub audio: u16,
    /// Video slots.
    pub video: u16,
}

/// An ICE server, as `RTCIceServer` of the WebRTC specification.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct IceServer {
    /// STUN and TURN URLs.
    pub urls: Vec<String>,
    /// The user name for TURN.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// The password for TURN.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub credential: Option<String>,
}
