//! The admin socket: a Unix socket in the data folder, open to any user who can read that folder. This module has its
//! protocol and its client.
//!
//! A request is one line of JSON ([`Request`]). The response is one JSON document: the result, or `{"error": "…"}`.
//! Then the connection closes.

mod reset_link;
pub(crate) mod server;
mod warnings;

use std::io::{ErrorKind, Read, Write};
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

use anyhow::Context;
use plenary_directory::directory::RaftStatus;
use plenary_directory::model::{MeetingId, Node, NodeId, TenantId, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub use warnings::{NodeWarning, WarningKind};

use crate::data_folder;
use crate::link::LinkStats;
use crate::membership::connectivity::Unreachable;
use crate::membership::key_replacement::Order;
use crate::storage::JobRequest;

/// How long one request may take.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// An operator's request to a running node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Request {
    /// Returns [`Status`].
    Status,
    /// Examines all nodes. Returns the report of `plenary doctor`.
    Doctor,
    /// Creates a join token for one new node. Returns [`Minted`].
    Token {
        /// How long the token is valid.
        minutes: u32,
    },
    /// Removes a node from the cluster permanently. Returns [`Removed`].
    Remove {
        node: NodeId,
        /// Remove the node even if it is up.
        force: bool,
    },
    /// Hands leadership to a voter. Returns [`Leader`].
    TransferLeader {
        /// Defaults to any voter that is up to date.
        to: Option<NodeId>,
    },
    /// Moves all clients from a node to other nodes. Returns [`Drained`].
    Drain {
        /// Defaults to this node.
        node: Option<NodeId>,
        /// Seconds until the remaining sessions are closed.
        seconds: u32,
        /// Clients moved per second; 0 lets the node decide.
        rate: u32,
    },
    /// Lets a node accept clients again. Returns [`Drained`].
    Undrain {
        /// Defaults to this node.
        node: Option<NodeId>,
    },
    /// Removes this draining node from the cluster, if that is safe now. Returns [`Leaving`].
    Leave,
    /// Counts the people who are connected to a node. Returns [`Drained`].
    People { node: NodeId },
    /// Returns what `plenary explain` shows: one meeting, or else the live meetings.
    Explain { meeting: Option<MeetingId> },
    /// Starts, inspects or cancels a job of `plenary storage`. Returns the job's status.
    Storage(JobRequest),
    /// Returns the files that are lost or at risk.
    Survey {
        /// Nodes that count as removed.
        without: Vec<NodeId>,
    },
    /// Drops the lost archives of a meeting. Returns their number.
    GiveUp { meeting: MeetingId, with_files: bool },
    /// Lets retention continue after a jump of the clock. Returns [`Confirmed`].
    ConfirmTime,
    /// Confirms that this restored cluster replaces the original. Returns [`TakenOver`].
    TakeOver,
    /// Replaces this node's certificate. Returns [`Renewed`].
    Rotate,
    /// Returns a list of all members, with the keys that they present.
    MemberKeys,
    /// Makes all members take a step in the replacement of the cluster's keys. Returns `null`.
    ReplaceKeys(Box<Order>),
    /// Adds a finished replacement to the audit trail. Returns `null`.
    RecordKeyReplacement,
    /// Returns the archives of the audit trail that were given up.
    AuditGaps,
    /// Returns a list of audit trail entries. It can end early, and is empty only at the end of the trail.
    Audit {
        /// The sequence number of the first entry.
        from: u64,
        /// The maximum number of entries.
        most: u64,
    },
    /// Invites an administrator. Returns [`Invited`].
    Invite { tenant: TenantId },
    /// Creates a password reset link. Returns [`ResetLink`].
    ResetLink { email: String, tenant: Option<TenantId> },
}

/// An invitation link for an administrator.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Invited {
    pub link: String,
    pub expires: Timestamp,
    /// The number of administrators that the tenant already has.
    pub administrators: usize,
}

/// A link that sets a new password.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ResetLink {
    pub link: String,
    pub expires: Timestamp,
}

/// A join token.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Minted {
    pub token: String,
    pub expires: Timestamp,
}

/// The node that was removed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Removed {
    pub removed: NodeId,
}

/// The progress of a node that leaves its cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Leaving {
    /// What the node waits for; `None` once it has been removed.
    pub waits_for: Option<String>,
}

/// The time that the operator has confirmed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Confirmed {
    /// `None` if no jump was waiting for that.
    pub confirmed: Option<Timestamp>,
}

/// The result of a takeover.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TakenOver {
    /// False if the cluster had already taken over.
    pub taken_over: bool,
}

/// The new leader.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Leader {
    pub leader: NodeId,
}

/// The drain status of a node.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Drained {
    pub node: NodeId,
    /// Whether the node is being drained.
    pub drains: bool,
    /// The number of people still connected to it.
    pub people: usize,
}

/// The node whose certificate was renewed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Renewed {
    pub node: NodeId,
}

/// An error message for the operator.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Failure {
    error: String,
}

/// The status of this node, and its view of the cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Status {
    pub node: NodeId,
    pub epoch: u64,
    pub raft: RaftStatus,
    /// The newest record format that all nodes support. Commands that need a newer format are rejected.
    #[serde(default)]
    pub cluster_version: u8,
    /// All nodes that registered and were not removed.
    pub nodes: Vec<Node>,
    /// Why this node is out of contact with its cluster, if it is.
    #[serde(default)]
    pub problem: Option<String>,
    /// The known loads of the nodes.
    #[serde(default)]
    pub loads: Vec<NodeLoad>,
    /// The nodes that do not respond to this one.
    #[serde(default)]
    pub unreachable: Vec<Unreachable>,
    /// The nodes whose clocks are wrong, as far as this node knows.
    #[serde(default)]
    pub wrong_clocks: Vec<WrongClock>,
    /// Problems of single nodes that the operator should fix.
    #[serde(default)]
    pub warnings: Vec<NodeWarning>,
    /// The public port of the site, if this node serves HTTPS itself.
    #[serde(default)]
    pub https_port: Option<u16>,
    /// This node's media workers.
    pub workers: Vec<Worker>,
    /// This node's media links.
    pub links: Vec<LinkStats>,
}

/// How busy a node is.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct NodeLoad {
    pub node: NodeId,
    /// Utilisation of the node's capacity.
    pub percent: u32,
}

/// A node whose clock is wrong.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WrongClock {
    pub node: NodeId,
    /// Negative if the clock is behind.
    pub ahead_ms: i64,
}

/// One media worker.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Worker {
    /// The addresses that it announces to clients.
    pub addresses: Vec<SocketAddr>,
    pub sessions: u32,
    /// The number of rooms with a shard on this worker.
    pub rooms: u32,
    /// Share of one core used over the last second.
    pub load_percent: u8,
}

/// The HTTP address of the node that runs on this data folder.
///
/// # Errors
/// See [`ask`].
pub fn http_address(data_dir: &Path) -> anyhow::Result<SocketAddr> {
    let status: Status = ask(data_dir, &Request::Status)?;
    let own = status.nodes.iter().find(|node| node.id == status.node);
    Ok(own.context("this node is not a member of the cluster")?.addresses.http)
}

/// Sends a request to the node that runs on this data folder.
///
/// # Errors
/// When no node is running there, or it responds with an error.
pub fn ask<T: DeserializeOwned>(data_dir: &Path, request: &Request) -> anyhow::Result<T> {
    let path = data_folder::admin_socket(data_dir);
    let mut stream = UnixStream::connect(&path).map_err(|error| {
        if error.kind() == ErrorKind::PermissionDenied {
            return anyhow::anyhow!(data_folder::denied(&path));
        }
        anyhow::anyhow!(
            "no node runs on {} ({error}); start it with `plenary node` (the first of a cluster with --init), or name \
             another folder with --data-dir, or its configuration file with --config",
            data_dir.display()
        )
    })?;
    stream.set_read_timeout(Some(REQUEST_TIMEOUT))?;
    let mut line = serde_json::to_vec(request)?;
    line.push(b'\n');
    stream.write_all(&line)?;
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer)?;
    if let Ok(Failure { error }) = serde_json::from_slice(&answer) {
        anyhow::bail!(error);
    }
    Ok(serde_json::from_slice(&answer)?)
}
