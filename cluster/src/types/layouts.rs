//! The layout of openraft's types: log entries, votes, the membership, requests and responses. openraft's own serde
//! encoding changes between releases; this format doesn't depend on it.

use std::collections::{BTreeMap, BTreeSet};

use openraft::alias::{EntryPayloadOf, LeaderIdOf};
use openraft::raft::{
    AppendEntriesRequest, TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse, VoteResponse,
};
use plenary_directory::format::examples::Examples;
use plenary_directory::format::{Decoder, Encoder, FormatError, Layout, enum_layout, struct_layout};
use plenary_directory::model::NodeId;

use super::{Entry, LogId, Member, SnapshotMeta, StoredMembership, TypeConfig, Vote};

/// The marker that lets this crate implement [`Layout`] for openraft's types.
pub(crate) enum Openraft {}

type LeaderId = LeaderIdOf<TypeConfig>;
type Membership = openraft::Membership<NodeId, Member>;
type Payload = EntryPayloadOf<TypeConfig>;
type AppendReq = AppendEntriesRequest<TypeConfig>;
type VoteResp = VoteResponse<TypeConfig>;
type TransferReq = TransferLeaderRequest<TypeConfig>;
type TransferError = TransferLeaderError<TypeConfig>;

struct_layout!(LeaderId as Openraft { term, node_id });
struct_layout!(Vote as Openraft { leader_id, committed });
struct_layout!(Member { control });
struct_layout!(Entry as Openraft { log_id, payload });
enum_layout!(Payload as Openraft { 0: Blank, 1: Normal(proposal), 2: Membership(membership) });
struct_layout!(AppendReq as Openraft { vote, prev_log_id, entries, leader_commit });
struct_layout!(VoteResp as Openraft { vote, vote_granted, last_log_id });
enum_layout!(TransferError as Openraft { 0: VoteChanged { expected, actual }, 1: LogNotFlushed { expected, actual } });

impl Layout<Openraft> for LogId {
    fn encode(&self, to: &mut Encoder) {
        self.committed_leader_id().encode(to);
        self.index().encode(to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        Ok(Self::new(LeaderId::decode(from)?, u64::decode(from)?))
    }

    fn example(examples: &mut Examples) -> Self {
        Self::new(LeaderId::example(examples), u64::example(examples))
    }
}

impl Layout<Openraft> for Membership {
    fn encode(&self, to: &mut Encoder) {
        self.get_joint_config().encode(to);
        self.nodes().map(|(id, member)| (*id, *member)).collect::<Vec<_>>().encode(to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        let configs: Vec<BTreeSet<NodeId>> = Layout::decode(from)?;
        let nodes: BTreeMap<NodeId, Member> = Layout::decode(from)?;
        if configs.is_empty() && nodes.is_empty() {
            // An empty membership is a node's initial state, which `new` would reject.
            return Ok(Self::default());
        }
        Self::new(configs, nodes).map_err(|error| FormatError::Malformed(error.to_string()))
    }

    fn example(examples: &mut Examples) -> Self {
        let nodes = BTreeMap::<NodeId, Member>::example(examples);
        Self::new(vec![nodes.keys().copied().take(1).collect()], nodes).expect("voters are nodes")
    }
}

impl Layout<Openraft> for StoredMembership {
    fn encode(&self, to: &mut Encoder) {
        self.log_id().encode(to);
        self.membership().encode(to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        Ok(Self::new(Layout::decode(from)?, Layout::decode(from)?))
    }

    fn example(examples: &mut Examples) -> Self {
        Self::new(Layout::example(examples), Layout::example(examples))
    }
}

impl Layout<Openraft> for SnapshotMeta {
    fn encode(&self, to: &mut Encoder) {
        self.last_log_id.encode(to);
        self.last_membership.encode(to);
        // Placeholder for the snapshot id of openraft 0.9, which the format still contains.
        String::new().encode(to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        let meta = Self { last_log_id: Layout::decode(from)?, last_membership: Layout::decode(from)? };
        String::decode(from)?;
        Ok(meta)
    }

    fn example(examples: &mut Examples) -> Self {
        Self { last_log_id: Layout::example(examples), last_membership: Layout::example(examples) }
    }
}

impl Layout<Openraft> for TransferReq {
    fn encode(&self, to: &mut Encoder) {
        self.from_leader().encode(to);
        self.to_node_id().encode(to);
        self.last_log_id().copied().encode(to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        Ok(Self::new(Layout::decode(from)?, Layout::decode(from)?, Layout::decode(from)?))
    }

    fn example(examples: &mut Examples) -> Self {
        Self::new(Layout::example(examples), Layout::example(examples), Layout::example(examples))
    }
}

impl Layout<Openraft> for TransferLeaderResponse<TypeConfig> {
    fn encode(&self, to: &mut Encoder) {
        match self {
            Ok(()) => to.variant(0, 1),
            Err(error) => {
                to.variant(1, 1);
                error.encode(to);
            }
        }
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        match from.variant()? {
            0 => Ok(Ok(())),
            1 => TransferError::decode(from).map(Err),
            unknown => Err(FormatError::Variant(unknown)),
        }
    }

    fn example(examples: &mut Examples) -> Self {
        if examples.variant::<Self, _>() == 0 { Ok(()) } else { Err(TransferError::example(examples)) }
    }

    fn variants() -> Vec<(u32, u8)> {
        vec![(0, 1), (1, 1)]
    }
}
