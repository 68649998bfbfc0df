//! The records of streams, and their binary layouts.

use std::sync::Arc;

use super::links::WatchSecret;
use crate::format::{enum_layout, struct_layout};
use crate::model::{Assignment, KeyId, MeetingId, NodeId, ParticipantId, TenantId, Timestamp, UserId};

plenary_model::uuid_id!(StreamId, StreamIdKind, "stream");

/// A running stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stream {
    pub id: StreamId,
    pub meeting: MeetingId,
    pub tenant: TenantId,
    pub started_at: Timestamp,
    /// The user with whose access the stream ends; `None` for a guest.
    pub starter: Option<UserId>,
    /// The API key with which it was started.
    pub starter_key: Option<KeyId>,
    pub encoder: Assignment,
    /// Whether there was an earlier encoder.
    pub is_reassigned: bool,
    pub status: EncoderStatus,
    pub targets: Vec<StreamTarget>,
    /// The id of the target that was added last.
    pub last_target: u32,
}

/// What the encoder has reported about itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EncoderStatus {
    Starting,
    Live,
    Failed(String),
}

/// An RTMP server that receives a stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamTarget {
    /// Never reused within a stream.
    pub id: u32,
    pub destination: Destination,
    /// Who added it. The server may be theirs, so it ends with their access.
    pub maker: Option<UserId>,
    pub maker_key: Option<KeyId>,
    /// Their participant record, which an anonymous guest has too.
    pub participant: Option<ParticipantId>,
    pub status: TargetStatus,
    /// Whether it has failed since it was last live.
    pub has_failed: bool,
}

/// The address of a target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Destination {
    /// The origin, such as `rtmps://live.example.org:443`. The rest of a URL may be secret.
    pub server: String,
    /// The whole address with the stream key, encrypted.
    pub sealed: Arc<[u8]>,
}

/// What the encoder has reported about a target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TargetStatus {
    Connecting,
    Live,
    Failed(String),
}

/// What webhooks learn about a failed target. It outlives the stream, so it has no key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TargetFailure {
    pub id: u32,
    pub server: String,
    pub problem: String,
}

/// A stream to start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewStream {
    pub id: StreamId,
    pub meeting: MeetingId,
    /// The first encoder.
    pub node: NodeId,
    /// The starter, who consents by starting if they are in the call.
    pub participant: Option<ParticipantId>,
    pub targets: Vec<Destination>,
    /// The watch link to create, unless the meeting has one.
    pub link: Option<WatchSecret>,
    /// The number of streams that the tenant may run.
    pub quota: u32,
}

struct_layout!(Stream {
    id,
    meeting,
    tenant,
    started_at,
    starter,
    starter_key,
    encoder,
    is_reassigned,
    status,
    targets,
    last_target,
});
enum_layout!(EncoderStatus { 0 since 4: Starting, 1 since 4: Live, 2 since 4: Failed(problem) });
struct_layout!(StreamTarget { id, destination, maker, maker_key, participant, status, has_failed });
struct_layout!(Destination { server, sealed });
enum_layout!(TargetStatus { 0 since 4: Connecting, 1 since 4: Live, 2 since 4: Failed(problem) });
struct_layout!(TargetFailure { id, server, problem });
struct_layout!(NewStream { id, meeting, node, participant, targets, link, quota });
