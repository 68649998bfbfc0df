//! The records behind LiveKit's protocol: keys, rooms, agent dispatches, and what a client adds to its session.

use std::collections::BTreeMap;
use std::sync::Arc;

use uuid::Uuid;

use super::{KeyId, Source, TenantId, Timestamp, UserId};

/// A key with which an application signs access tokens.
#[derive(Clone, PartialEq, Eq)]
pub struct LiveKitKey {
    pub id: KeyId,
    pub tenant: TenantId,
    /// The name of the application.
    pub name: String,
    /// The secret before cluster version 4. Empty once it is encrypted.
    pub plain_secret: String,
    /// The encrypted secret.
    pub sealed_secret: Option<Vec<u8>>,
    pub created_at: Timestamp,
    /// Removing this administrator revokes the key.
    pub created_by: Option<UserId>,
    /// Whether only tokens with the grant `roomCreate` create rooms. Otherwise every join can.
    pub restricts_creation: bool,
}

impl std::fmt::Debug for LiveKitKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The secret must not appear in logs.
        f.debug_struct("LiveKitKey").field("id", &self.id).finish_non_exhaustive()
    }
}

/// A running meeting, as LiveKit's clients see it. The record is deleted when the meeting ends.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LiveKitRoom {
    /// The name that the application chose, or else the meeting's id.
    pub name: String,
    /// The key that created the meeting. Only such a meeting ends when it is empty.
    pub key: Option<KeyId>,
    /// Seconds after which the meeting ends if nobody has joined.
    pub empty_timeout: u32,
    /// Seconds after which the meeting ends once everyone has left.
    pub departure_timeout: u32,
    pub metadata: String,
    pub dispatches: Vec<Dispatch>,
}

/// A request for an agent to join a room.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dispatch {
    pub id: Uuid,
    /// The name under which workers register. Empty for the automatic dispatch.
    pub agent_name: String,
    pub metadata: String,
    /// Set once a worker has claimed the dispatch.
    pub job: Option<AgentJob>,
}

/// A worker's claim on a [`Dispatch`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AgentJob {
    pub id: Uuid,
    pub claimed_at: Timestamp,
    /// Whether the worker has accepted the job. Until then, the claim can expire.
    pub is_accepted: bool,
}

/// What a LiveKit client adds to its session. Byte fields are protobuf messages that only the API reads.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LiveKitClient {
    /// Whether the client is an agent, which does not keep its room open.
    pub is_agent: bool,
    pub metadata: String,
    pub attributes: BTreeMap<String, String>,
    /// A `ParticipantPermission`.
    pub permissions: Arc<[u8]>,
    /// A `TrackInfo` for each published source.
    pub tracks: BTreeMap<Source, Arc<[u8]>>,
    /// A `SubscriptionPermission`; `None` if everyone may subscribe.
    pub subscribers: Option<Arc<[u8]>>,
    /// Whether the SDK encrypts the frames of a track.
    pub is_encrypted: bool,
    /// The version of the protocol between clients, by which they choose how to send RPC and streams to this one.
    pub protocol: u32,
}

impl LiveKitClient {
    /// The number of bytes that metadata and attributes take in a record.
    #[must_use]
    pub fn size_of(metadata: &str, attributes: &BTreeMap<String, String>) -> usize {
        const LENGTHS: usize = 4;
        metadata.len() + attributes.iter().map(|(name, value)| LENGTHS + name.len() + value.len()).sum::<usize>()
    }

    /// Whether the tracks are only for LiveKit's clients. Others can't be named as subscribers, and can't decrypt.
    #[must_use]
    pub const fn is_restricted(&self) -> bool {
        self.subscribers.is_some() || self.is_encrypted
    }
}
