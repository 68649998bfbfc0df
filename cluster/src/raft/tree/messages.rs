//! The messages of the replication tree.

use std::net::SocketAddr;

use plenary_directory::format::{enum_layout, struct_layout};
use plenary_directory::model::{NodeId, Timestamp};

use crate::types::{Entry, LogId, Vote};

#[derive(Debug)]
pub(crate) enum TreeRequest {
    /// Asks for at most `limit` entries from index `next` on. The feeder waits briefly if it has none.
    Pull {
        next: u64,
        limit: u64,
    },
    Invite(Invitation),
    /// A fed node's own progress, or the reports that a voter has collected for the leader.
    Progress(Vec<Progress>),
    /// Offers changed loads, and asks for those that have changed after `seen`.
    Loads {
        seen: Cursor,
        changes: Vec<LoadRecord>,
    },
}

#[derive(Debug)]
pub(crate) enum TreeReply {
    Entries(Batch),
    /// The requested entries are purged, so the feeder sends its snapshot in requests of its own.
    SnapshotFollows,
    /// Contains the invited node's vote.
    Invited(Vote),
    /// Contains the responder's wall clock time.
    Recorded(Timestamp),
    Loads {
        upto: Cursor,
        changes: Vec<LoadRecord>,
    },
}

/// Committed entries, and what the feeder knows about the leader.
#[derive(Debug)]
pub(crate) struct Batch {
    pub(super) vote: Vote,
    pub(super) entries: Vec<Entry>,
    /// The last committed entry, which the feeder may not have yet.
    pub(super) committed: Option<LogId>,
    /// The index of the last entry that the feeder can pass on.
    pub(super) applied: u64,
    /// How much longer the receiver counts as being in contact with the leader.
    pub(super) lease_ms: u32,
}

/// Tells a node that it is no member as of log index `until`, and where to pull until it has applied that index.
#[derive(Debug, Default)]
pub(crate) struct Invitation {
    pub(super) until: u64,
    pub(super) feeders: Vec<(NodeId, SocketAddr)>,
}

/// A fed node's report.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Progress {
    pub(super) node: NodeId,
    pub(super) applied: u64,
    pub(super) clock: Timestamp,
    /// How many entries the node was behind the voter that received the report.
    pub(super) lag: u64,
    /// How long that voter has held the report.
    pub(super) age_ms: u32,
}

/// The utilisation of a node, in parts per million.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NodeLoad {
    pub used: u32,
    /// The utilisation that one more session adds.
    pub per_session: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LoadRecord {
    pub(super) node: NodeId,
    /// The node's epoch, and a counter. The record with the higher version is newer.
    pub(super) version: (u64, u64),
    pub(super) load: NodeLoad,
}

/// A position in the changes of one process's table of loads.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Cursor {
    /// A random number, by which peers notice a restart.
    pub(super) table: u32,
    pub(super) change: u64,
}

enum_layout!(TreeRequest {
    0 since 4: Pull { next, limit },
    1 since 4: Invite(invitation),
    2 since 4: Progress(reports),
    3 since 4: Loads { seen, changes },
});
enum_layout!(TreeReply {
    0 since 4: Entries(batch),
    1 since 4: SnapshotFollows,
    2 since 4: Invited(vote),
    3 since 4: Recorded(time),
    4 since 4: Loads { upto, changes },
});
struct_layout!(Batch { vote, entries, committed, applied, lease_ms });
struct_layout!(Invitation { until, feeders });
struct_layout!(Progress { node, applied, clock, lag, age_ms });
struct_layout!(NodeLoad { used, per_session });
struct_layout!(LoadRecord { node, version, load });
struct_layout!(Cursor { table, change });
