//! The messages between members.
//!
//! ```text
//! request:  | schema: u8 | kind: u8 | body |        response:  | schema: u8 | body |
//! ```
//!
//! Bodies are encoded by [`plenary_directory::format`]. The schema byte is the format version that the body needs, plus
//! one, because the first schema was never released. A member rejects versions newer than its own, so a new version is
//! not used before all members support it (see [`plenary_directory::state::State::cluster_version`]).

use bytes::Bytes;
#[cfg(test)]
use plenary_directory::format::examples::{Lines, add};
use plenary_directory::format::{Decoder, Encoder, FormatError, Layout, enum_layout, struct_layout};
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{NodeId, Timestamp};
use plenary_directory::state::Applied;

use crate::health::failure_detector::Epochs;
use crate::types::{LogId, SnapshotMeta, TypeConfig, Vote};

/// The offset that is added to the format version to get a message's schema byte.
const SCHEMA_OFFSET: u8 = 1;

/// The maximum size of a body in bytes. The largest body is an append request: [`MAX_APPEND_SIZE`] plus one entry.
pub(crate) const MAX_BODY_SIZE: usize = 4 * 1024 * 1024;

/// The maximum size in bytes of the entries in one append request.
pub(crate) const MAX_APPEND_SIZE: usize = 1024 * 1024;

/// The size of a snapshot chunk in bytes.
pub(crate) const CHUNK_BYTES: usize = 1024 * 1024;

const _: () = assert!(
    MAX_APPEND_SIZE + 2 * plenary_directory::record::VALUE_MAX < MAX_BODY_SIZE && CHUNK_BYTES * 2 < MAX_BODY_SIZE
);

/// The kind of a request. The numbers are on the wire: never reuse one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Kind {
    Append = 1,
    Vote = 2,
    PreVote = 3,
    Snapshot = 4,
    TransferLeader = 5,
    Propose = 6,
    ReadIndex = 7,
    Fingerprint = 8,
    RequestTransfer = 9,
    Suspects = 10,
    Probe = 11,
    Distance = 12,
    Tree = 13,
    Try = 14,
}

impl Kind {
    const ALL: [Self; 14] = [
        Self::Append,
        Self::Vote,
        Self::PreVote,
        Self::Snapshot,
        Self::TransferLeader,
        Self::Propose,
        Self::ReadIndex,
        Self::Fingerprint,
        Self::RequestTransfer,
        Self::Suspects,
        Self::Probe,
        Self::Distance,
        Self::Tree,
        Self::Try,
    ];
}

/// Why a message can't be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum WireError {
    #[error("message is truncated")]
    Short,
    #[error("message has format version {0}, this node knows versions up to {FORMAT}: upgrade the older node")]
    Version(u8),
    #[error("request of unknown kind {0}")]
    Kind(u8),
    #[error("message can't be decoded: {0}")]
    Decode(#[from] FormatError),
    #[error("message of {0} bytes is longer than {MAX_BODY_SIZE} bytes")]
    TooLong(usize),
}

/// A follower's response to an append request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AppendReply {
    Success,
    /// The entries up to this one were accepted.
    PartialSuccess(Option<LogId>),
    /// The follower lacks the entry that precedes those of the request.
    Conflict,
    HigherVote(Vote),
}

enum_layout!(AppendReply { 0: Success, 1: PartialSuccess(last), 2: Conflict, 3: HigherVote(vote) });

/// A request for a vote or a pre-vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct VoteRequest {
    pub(crate) vote: Vote,
    pub(crate) last_log_id: Option<LogId>,
    /// Whether the leader has asked for this election, so that its lease does not count.
    pub(crate) is_transfer: bool,
}

struct_layout!(VoteRequest { vote, last_log_id, is_transfer });

impl From<openraft::raft::VoteRequest<TypeConfig>> for VoteRequest {
    fn from(request: openraft::raft::VoteRequest<TypeConfig>) -> Self {
        let is_transfer = request.leadership_transfer_from.is_some();
        Self { vote: request.vote, last_log_id: request.last_log_id, is_transfer }
    }
}

/// A chunk of a snapshot for a follower.
#[derive(Debug, Clone)]
pub(crate) struct SnapshotChunk {
    /// The sender's vote.
    pub(crate) vote: Vote,
    /// The id of the transfer.
    pub(crate) transfer: u64,
    /// The position of `data` in the snapshot; 0 begins a transfer.
    pub(crate) offset: u64,
    pub(crate) data: Vec<u8>,
    /// The snapshot's metadata; only set in the last chunk.
    pub(crate) done: Option<SnapshotMeta>,
}

/// The response to a chunk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ChunkReply {
    /// The chunk is stored, and the sender should send the next.
    Next,
    /// The snapshot is installed. Contains the receiver's vote.
    Installed(Vote),
}

/// The response to a forwarded proposal.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum ProposeReply {
    /// Committed and applied.
    Written { revision: u64, applied: Applied },
    /// This node is not the leader. `leader` is the current one, if known.
    NotLeader { leader: Option<NodeId> },
    /// There was no result in time; the proposal may still be applied.
    Unavailable,
    /// The disk of the leader, or of a voter that the quorum needs, is nearly full. Only older releases read `folder`.
    StorageFull { node: NodeId, folder: String },
}

/// The response to a request for the index that a linearizable read has to wait for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ReadIndexReply {
    /// Wait until this log index is applied.
    Index(u64),
    /// This node is not the leader. `leader` is the current one, if known.
    NotLeader { leader: Option<NodeId> },
    /// The leader has no quorum.
    Unavailable,
}

/// An observer's report to a voter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ObserverReport {
    /// The nodes that don't respond to the observer.
    pub(crate) suspects: Epochs,
    /// The observer's wall clock time. Omitted while the cluster may have members that only support version 1.
    pub(crate) clock: Option<Timestamp>,
}

/// The response to a request to transfer leadership.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum TransferReply {
    /// The transfer to this node has begun.
    Offered(NodeId),
    /// This node is not the leader. `leader` is the current one, if known.
    NotLeader { leader: Option<NodeId> },
    /// No voter can take over, or the requested one can't. Contains the reason.
    Refused(String),
}

struct_layout!(ObserverReport { suspects } since 2 { clock });
struct_layout!(SnapshotChunk { vote, transfer, offset, data, done });
enum_layout!(ChunkReply { 0: Next, 1: Installed(vote) });
enum_layout!(ProposeReply {
    0: Written { revision, applied },
    1: NotLeader { leader },
    2: Unavailable,
    3: StorageFull { node, folder },
});
enum_layout!(ReadIndexReply { 0: Index(index), 1: NotLeader { leader }, 2: Unavailable });
enum_layout!(TransferReply { 0: Offered(node), 1: NotLeader { leader }, 2: Refused(reason) });

pub(crate) fn encode_request<T: Layout<M>, M>(kind: Kind, body: &T) -> Result<Bytes, WireError> {
    encode_after(vec![0, kind as u8], body)
}

pub(crate) fn encode_reply<T: Layout<M>, M>(body: &T) -> Result<Bytes, WireError> {
    encode_after(vec![0], body)
}

fn encode_after<T: Layout<M>, M>(mut bytes: Vec<u8>, body: &T) -> Result<Bytes, WireError> {
    bytes[0] = Encoder::append(&mut bytes, body) + SCHEMA_OFFSET;
    if bytes.len() > MAX_BODY_SIZE { Err(WireError::TooLong(bytes.len())) } else { Ok(bytes.into()) }
}

/// Decodes the kind of a request; the body is decoded later.
pub(crate) fn split_request(bytes: &Bytes) -> Result<(Kind, Body<'_>), WireError> {
    let (&[schema, kind], bytes) = bytes.split_first_chunk().ok_or(WireError::Short)?;
    let version = version(schema)?;
    let kind = Kind::ALL.into_iter().find(|known| *known as u8 == kind).ok_or(WireError::Kind(kind))?;
    Ok((kind, Body { bytes, version }))
}

pub(crate) fn decode_reply<T: Layout<M>, M>(bytes: &Bytes) -> Result<T, WireError> {
    let (&schema, bytes) = bytes.split_first().ok_or(WireError::Short)?;
    Body { bytes, version: version(schema)? }.decode()
}

fn version(schema: u8) -> Result<u8, WireError> {
    let version = schema.saturating_sub(SCHEMA_OFFSET);
    if (1..=FORMAT).contains(&version) { Ok(version) } else { Err(WireError::Version(version)) }
}

/// The encoded body of a message.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Body<'b> {
    bytes: &'b [u8],
    version: u8,
}

impl Body<'_> {
    pub(crate) fn decode<T: Layout<M>, M>(self) -> Result<T, WireError> {
        Ok(Decoder::read(self.bytes, self.version)?)
    }
}

/// Adds examples of the messages that this crate defines, as opposed to openraft's.
#[cfg(test)]
pub(crate) fn examples_of_messages(lines: &mut Lines, version: u8) {
    add::<SnapshotChunk, _>(lines, "snapshot chunk", version);
    add::<ChunkReply, _>(lines, "snapshot chunk response", version);
    add::<ProposeReply, _>(lines, "propose response", version);
    add::<ReadIndexReply, _>(lines, "read index response", version);
    add::<TransferReply, _>(lines, "hand over response", version);
    add::<super::tree::messages::TreeRequest, _>(lines, "tree request", version);
    add::<super::tree::messages::TreeReply, _>(lines, "tree response", version);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_round_trip_and_invalid_ones_are_rejected() {
        let bytes = encode_request(Kind::ReadIndex, &ReadIndexReply::Index(300)).expect("encodes");
        assert_eq!(&bytes[..], [2, 7, 0, 251, 44, 1]);
        let (kind, body) = split_request(&bytes).expect("splits");
        assert_eq!(kind, Kind::ReadIndex);
        assert_eq!(body.decode::<ReadIndexReply, _>(), Ok(ReadIndexReply::Index(300)));

        let refused = |bytes: &'static [u8]| split_request(&Bytes::from_static(bytes)).expect_err("refused");
        assert_eq!(refused(&[2]), WireError::Short);
        assert_eq!(refused(&[9, 1]), WireError::Version(8));
        assert_eq!(refused(&[2, 99]), WireError::Kind(99));
        let endless = Bytes::from_static(&[2, 253, 255, 255, 255, 255, 255, 0, 0, 0]);
        assert_eq!(decode_reply::<Vec<u8>, _>(&endless), Err(WireError::Decode(FormatError::End)));
    }
}
