//! Access to the messages between members for the fuzzers (`tests/fuzz`). The message types stay private.

use bytes::Bytes;
use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, TransferLeaderResponse, VoteResponse};
use plenary_directory::format::Layout;
use plenary_directory::model::{NodeId, Timestamp};
use plenary_directory::state::{Digest, Proposal};

use super::tree::messages::{TreeReply, TreeRequest};
use super::wire::{
    AppendReply, Body, ChunkReply, Kind, ObserverReport, ProposeReply, ReadIndexReply, SnapshotChunk, TransferReply,
    VoteRequest, decode_reply, encode_reply, encode_request, split_request,
};
use crate::types::TypeConfig;

/// Decodes a request as a member does, and encodes it again. `None` when it is invalid.
#[must_use]
pub fn rewrite_request(request: &Bytes) -> Option<Bytes> {
    let (kind, body) = split_request(request).ok()?;
    match kind {
        Kind::Append => rewrite::<AppendEntriesRequest<TypeConfig>, _>(kind, body),
        Kind::Vote | Kind::PreVote => rewrite::<VoteRequest, _>(kind, body),
        Kind::Snapshot => rewrite::<SnapshotChunk, _>(kind, body),
        Kind::TransferLeader => rewrite::<TransferLeaderRequest<TypeConfig>, _>(kind, body),
        Kind::Propose => rewrite::<Vec<Proposal>, _>(kind, body),
        Kind::Fingerprint => rewrite::<u64, _>(kind, body),
        Kind::RequestTransfer => rewrite::<Option<NodeId>, _>(kind, body),
        Kind::Suspects => rewrite::<ObserverReport, _>(kind, body),
        Kind::Tree => rewrite::<TreeRequest, _>(kind, body),
        Kind::Try => rewrite::<(u64, Proposal), _>(kind, body),
        // These requests have no body; trailing bytes are ignored.
        Kind::ReadIndex | Kind::Probe | Kind::Distance => {
            Some(encode_request(kind, &()).expect("nothing can be written"))
        }
    }
}

fn rewrite<T: Layout<M>, M>(kind: Kind, body: Body<'_>) -> Option<Bytes> {
    let decoded: T = body.decode().ok()?;
    Some(encode_request(kind, &decoded).expect("what was read can be written"))
}

/// Decodes the response to a request as the caller does, and encodes it again. `None` when it is invalid.
#[must_use]
pub fn rewrite_reply(request: &Bytes, reply: &Bytes) -> Option<Bytes> {
    let (kind, _) = split_request(request).ok()?;
    match kind {
        Kind::Append => rewrite_response::<AppendReply, _>(reply),
        Kind::Vote | Kind::PreVote => rewrite_response::<VoteResponse<TypeConfig>, _>(reply),
        Kind::Snapshot => rewrite_response::<ChunkReply, _>(reply),
        Kind::TransferLeader => rewrite_response::<TransferLeaderResponse<TypeConfig>, _>(reply),
        Kind::Propose => rewrite_response::<Vec<ProposeReply>, _>(reply),
        Kind::ReadIndex => rewrite_response::<ReadIndexReply, _>(reply),
        Kind::Fingerprint => rewrite_response::<Option<Digest>, _>(reply),
        Kind::RequestTransfer => rewrite_response::<TransferReply, _>(reply),
        Kind::Suspects => rewrite_response::<Timestamp, _>(reply),
        Kind::Tree => rewrite_response::<TreeReply, _>(reply),
        Kind::Try => rewrite_response::<Option<bool>, _>(reply),
        Kind::Probe => rewrite_response::<(), _>(reply),
        Kind::Distance => rewrite_response::<Option<u64>, _>(reply),
    }
}

fn rewrite_response<T: Layout<M>, M>(reply: &Bytes) -> Option<Bytes> {
    let decoded: T = decode_reply(reply).ok()?;
    Some(encode_reply(&decoded).expect("what was read can be written"))
}
