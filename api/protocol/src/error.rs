//! Errors of the signalling protocol: a stable code, a message, and the invalid fields.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::nodes::StandbyNode;

/// The request was not carried out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema, thiserror::Error)]
#[error("{message}")]
pub struct ProtocolError {
    /// A stable code for programs.
    pub code: ErrorCode,
    /// An explanation for developers: the cause and how to fix it.
    pub message: String,
    /// The invalid fields.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<FieldError>,
    /// Retry after this many milliseconds. Absent if a retry does not help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_ms: Option<u64>,
    /// Another node that can accept the session: send the same `join` there. Present only with `NODE_FULL`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<StandbyNode>,
}

/// An invalid field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FieldError {
    /// The path of the field, with dots between its parts.
    pub path: String,
    /// A stable code for programs.
    pub code: String,
    /// What is wrong and how to fix it.
    pub message: String,
}

/// Stable error codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ErrorCode {
    /// The message is not a JSON object of the documented form.
    MalformedMessage,
    /// The protocol version is not supported.
    UnsupportedVersion,
    /// The request type is unknown.
    UnknownType,
    /// The message is longer than [`crate::MAX_FRAME_BYTES`]. The node closes the connection.
    MessageTooLarge,
    /// The first request must be `join`.
    NotJoined,
    /// `join` can be sent only once on a connection.
    AlreadyJoined,
    /// The token is missing, or is not a room token of this cluster.
    InvalidToken,
    /// The token has expired.
    TokenExpired,
    /// The token was issued for another meeting.
    TokenMeetingMismatch,
    /// The meeting does not exist.
    MeetingNotFound,
    /// The meeting has ended.
    MeetingEnded,
    /// The meeting has not started.
    MeetingNotLive,
    /// The meeting has reached its `max_participants` limit.
    MeetingFull,
    /// The participant does not belong to the meeting any more.
    ParticipantNotFound,
    /// A newer session has replaced this one.
    SessionReplaced,
    /// The session description is invalid.
    MalformedSdp,
    /// The ICE candidate is invalid.
    MalformedCandidate,
    /// A field has an invalid value.
    InvalidField,
    /// The meeting's settings or the participant's role do not allow the request.
    AccessDenied,
    /// The meeting is end-to-end encrypted, and this client does not encrypt or is a viewer.
    E2eeRequired,
    /// The cluster has no quorum. Try again.
    NoQuorum,
    /// The disk of a node is nearly full. Requests that store nothing still work.
    InsufficientStorage,
    /// A quota of the meeting, its creator, its tenant or the cluster is used up. Content can still be deleted.
    QuotaReached,
    /// A node is close to its memory limit. Requests that add no content still work.
    MemoryLow,
    /// The whiteboard does not exist or was deleted.
    WhiteboardNotFound,
    /// The whiteboard is full. Elements can still be deleted.
    WhiteboardFull,
    /// The notes were deleted, are over, or are not those that the client has open.
    NotesNotFound,
    /// The notes have reached their maximum size.
    NotesFull,
    /// The edit builds on text that this node does not have yet. Send it again in a second.
    NotesBehind,
    /// Too many requests.
    RateLimitExceeded,
    /// This node is full, or another one is less loaded: join the node in `to`. Without `to`, all nodes are full.
    NodeFull,
    /// An internal error of the node.
    Internal,
}
