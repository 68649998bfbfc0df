//! openraft's network interface to the other members, over [`Rpc`].

use std::fs::File;
use std::future::Future;
use std::io::{self, Read};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{Either, select};
use openraft::OptionalSend;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use plenary_directory::format::Layout;
use plenary_directory::model::NodeId;

use super::compaction::install_time;
use super::config::{ELECTION_MIN, MAX_ROUND_TRIP, SNAPSHOT_CHUNK_TIMEOUT};
use super::wire::{
    self, AppendReply, CHUNK_BYTES, ChunkReply, Kind, MAX_APPEND_SIZE, SnapshotChunk, decode_reply, encode_request,
};
use super::{Rpc, RpcError};
use crate::store::{SnapshotFile, View};
use crate::types::{Member, TypeConfig, Vote};

type CallError = RPCError<TypeConfig>;
type SnapshotOf = openraft::alias::SnapshotOf<TypeConfig, SnapshotFile>;

/// The deadline of an append request with entries. openraft's default is that of a heartbeat, but a busy disk may take
/// longer, and a retry would only add to its load.
const APPEND_TIMEOUT: Duration = Duration::from_secs(1);

/// How often a member is asked whether it has synced the entries of a request that has timed out.
const SYNC_POLLS: u32 = 3;

/// Creates a client for each member that openraft calls.
#[derive(Clone)]
pub(super) struct Network {
    pub(super) rpc: Arc<dyn Rpc>,
    pub(super) view: Arc<View>,
    /// Counter for snapshot transfer ids. It starts at a random number, so that ids are not reused after a restart.
    pub(super) transfers: Arc<AtomicU64>,
}

impl Network {
    /// The address of a member from the state or, failing that, from the Raft membership.
    pub(super) fn address(&self, target: NodeId, added: Option<SocketAddr>) -> Option<SocketAddr> {
        self.view.state().control_address(target).or(added)
    }

    /// The measured round trip to a member; `None` without a connection. Congestion can't stretch it without limit.
    pub(super) fn round_trip(&self, target: NodeId) -> Option<Duration> {
        self.rpc.round_trip(target).map(|time| time.min(MAX_ROUND_TRIP))
    }

    /// Calls a member. `deadline` is for a nearby one, and grows by the round trip and one retransmission.
    /// For heartbeats and votes, openraft's own timeouts apply as well.
    pub(super) async fn call(
        &self,
        target: NodeId,
        address: SocketAddr,
        request: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, RpcError> {
        self.rpc.call(target, address, request, deadline + 2 * self.round_trip(target).unwrap_or_default()).await
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Client;

    async fn new_client(&mut self, target: NodeId, member: &Member) -> Client {
        Client { network: self.clone(), target, member: *member }
    }
}

/// The client for one member.
pub(super) struct Client {
    network: Network,
    target: NodeId,
    member: Member,
}

impl Client {
    async fn call<Q: Layout<M>, A: Layout<N>, M, N>(
        &self,
        kind: Kind,
        request: &Q,
        deadline: Duration,
    ) -> Result<A, CallError> {
        let request = encode_request(kind, request).map_err(|error| CallError::from(NetworkError::new(&error)))?;
        let address = self.network.address(self.target, Some(self.member.control)).unwrap_or(self.member.control);
        let reply = self.network.call(self.target, address, request, deadline).await.map_err(call_error)?;
        decode_reply(&reply).map_err(|error| NetworkError::new(&error).into())
    }

    /// Waits until a member has synced the log that an empty `request` follows. openraft's retry would include newer
    /// entries, which need another sync, so a disk slower than [`APPEND_TIMEOUT`] would never acknowledge anything.
    async fn await_sync(&self, request: AppendEntriesRequest<TypeConfig>) -> Result<AppendReply, CallError> {
        for _ in 0..SYNC_POLLS {
            match self.call(Kind::Append, &request, APPEND_TIMEOUT).await {
                Err(RPCError::Network(_)) => {}
                // The entries have not arrived. That says nothing about the log before them.
                Ok(AppendReply::Conflict) => break,
                response => return response,
            }
        }
        Err(NetworkError::from_string("the entries were not acknowledged").into())
    }

    pub(super) async fn send_snapshot(
        &self,
        vote: Vote,
        snapshot: &SnapshotOf,
    ) -> Result<Vote, StreamingError<TypeConfig>> {
        let transfer = self.network.transfers.fetch_add(1, Ordering::Relaxed);
        let mut chunks = Chunks::open(&snapshot.snapshot).map_err(|error| file_error(&error))?;
        let mut offset = 0;
        loop {
            let (data, last) = chunks.next().map_err(|error| file_error(&error))?;
            let length = data.len() as u64;
            let done = last.then(|| snapshot.meta.clone());
            let chunk = SnapshotChunk { vote, transfer, offset, data, done };
            let installing = if last { install_time(offset + length) } else { Duration::ZERO };
            match self.call(Kind::Snapshot, &chunk, SNAPSHOT_CHUNK_TIMEOUT + installing).await? {
                ChunkReply::Next => offset += length,
                ChunkReply::Installed(vote) => return Ok(vote),
            }
            if last {
                return Err(NetworkError::from_string(
                    "the last chunk was accepted, but the snapshot was not installed",
                )
                .into());
            }
        }
    }
}

/// Tells openraft to back off if the node was unreachable or refused the request. After a timeout the request may have
/// been handled, so openraft continues without a backoff.
fn call_error(error: RpcError) -> CallError {
    match error {
        RpcError::Unreachable { .. } | RpcError::Refused { .. } => Unreachable::new(&error).into(),
        RpcError::Timeout { .. } => NetworkError::new(&error).into(),
    }
}

/// A newer snapshot may have replaced the file. openraft then retries with the newer one.
fn file_error(error: &io::Error) -> StreamingError<TypeConfig> {
    NetworkError::new(error).into()
}

impl RaftNetworkV2<TypeConfig> for Client {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        mut request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, CallError> {
        request.entries.truncate(entries_that_fit(&request));
        let (previous, last) = (request.prev_log_id, request.entries.last().map(|entry| entry.log_id));
        let deadline = if request.entries.is_empty() { option.hard_ttl().max(ELECTION_MIN) } else { APPEND_TIMEOUT };
        let response = match self.call(Kind::Append, &request, deadline).await {
            Err(RPCError::Network(_)) if last.is_some() => {
                self.await_sync(AppendEntriesRequest { prev_log_id: last, entries: Vec::new(), ..request }).await?
            }
            response => response?,
        };
        Ok(match response {
            AppendReply::Success => Ok(last.or(previous)),
            AppendReply::PartialSuccess(accepted) => Ok(accepted),
            AppendReply::Conflict => {
                let log_id = previous.ok_or_else(|| NetworkError::from_string("a conflict before the first entry"))?;
                Err(AppendError::Conflict { log_id, hint: None })
            }
            AppendReply::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, CallError> {
        self.call(Kind::Vote, &wire::VoteRequest::from(request), option.hard_ttl()).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, CallError> {
        self.call(Kind::PreVote, &wire::VoteRequest::from(request), option.hard_ttl()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let sending = std::pin::pin!(self.send_snapshot(vote, &snapshot));
        match select(sending, std::pin::pin!(cancel)).await {
            Either::Left((sent, _)) => sent.map(SnapshotResponse::new),
            Either::Right((closed, _)) => Err(closed.into()),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, CallError> {
        self.call(Kind::TransferLeader, &request, option.hard_ttl().max(ELECTION_MIN)).await
    }
}

/// How many entries fit into one request; at least one.
fn entries_that_fit(request: &AppendEntriesRequest<TypeConfig>) -> usize {
    let mut size = 0;
    let within = |entry: &_| {
        size += plenary_directory::record::measure(entry).0;
        size <= MAX_APPEND_SIZE
    };
    request.entries.iter().map(within).take_while(|fits| *fits).count().max(1)
}

/// A file that is read in chunks.
struct Chunks {
    file: File,
    left: u64,
}

impl Chunks {
    fn open(snapshot: &SnapshotFile) -> io::Result<Self> {
        let file = File::open(&snapshot.path)?;
        let left = file.metadata()?.len();
        Ok(Self { file, left })
    }

    /// The next chunk, and whether it is the last.
    fn next(&mut self) -> io::Result<(Vec<u8>, bool)> {
        let length = self.left.min(CHUNK_BYTES as u64);
        let mut data = Vec::new();
        (&mut self.file).take(length).read_to_end(&mut data)?;
        if data.len() as u64 != length {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        self.left -= length;
        Ok((data, self.left == 0))
    }
}
