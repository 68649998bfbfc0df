//! Cluster nodes.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

use super::{NodeHealth, NodeId, Timestamp};

/// The advertised addresses of a node. They may differ from the addresses that it binds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeAddresses {
    /// HTTP: REST, signalling and the web client.
    pub http: SocketAddr,
    /// QUIC: Raft, forwarded proposals and probes.
    pub control: SocketAddr,
    /// QUIC: relayed media.
    pub media_link: SocketAddr,
}

/// The advertised host names of a node, with ports, such as `node1.example.org:4510`. A field is empty if there is no
/// name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeNames {
    pub http: String,
    /// The name of the control endpoint. Other nodes resolve it when the stored address stops working.
    pub control: String,
    pub media_link: String,
}

/// The availability of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeStatus {
    /// Considered alive in its current epoch.
    Up,
    /// Declared down in its current epoch, which closed its sessions. The node is up again once it re-registers.
    Down,
}

/// How much free space a node has on the disk with its log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DiskStatus {
    #[default]
    Normal,
    /// The node takes no new work, and leads only if no other node can.
    NearlyFull,
    /// The node is using up its reserve as well. It stops when the reserve is gone.
    Full,
}

impl DiskStatus {
    #[must_use]
    pub const fn has_space(self) -> bool {
        matches!(self, Self::Normal)
    }
}

/// Digests of the settings that must be the same on every node. They are keyed with the cluster's secret, so that they
/// don't help to guess a password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SharedSettings {
    /// The epoch of the node that reported the settings. They may have changed in a later epoch.
    pub epoch: u64,
    /// Identifies the secret. Digests that were made with different secrets can't be compared.
    pub secret_id: [u8; 16],
    /// The digest of each value, by its configuration key.
    pub digests: BTreeMap<String, [u8; 16]>,
}

/// A request to move all clients from a node to other nodes, so that it can be stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Drain {
    /// When the drain was requested.
    pub since: Timestamp,
    /// When the node closes the sessions that are still open.
    pub until: Timestamp,
    /// The maximum number of clients moved per second; 0 lets the node decide.
    pub rate: u32,
}

/// The separator between the release and the newest supported cluster version in [`Node::version`]. Plenary 0.1 nodes
/// omit this suffix, and support cluster version 1.
const FORMAT_MARK: &str = "+format.";

/// A node of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Node {
    /// The id, which a node keeps as long as its data folder exists.
    pub id: NodeId,
    /// Log index of the node's latest registration. It increases with each start of the process.
    pub epoch: u64,
    pub addresses: NodeAddresses,
    /// Number of media workers. A room's ingress worker is chosen by hashing, modulo this number.
    pub workers: u16,
    /// A location label, such as a data centre's name. It is used to place voters, object copies and relay trees.
    pub zone: String,
    /// The node's release, followed by [`FORMAT_MARK`] and the newest cluster version that the node supports.
    pub version: String,
    pub status: NodeStatus,
    /// When the node last registered.
    pub registered_at: Timestamp,
    /// The name of the node's machine, for display; empty until the node has announced it.
    #[serde(default)]
    pub host: String,
    /// The URL at which clients reach this specific node, such as `https://node3.meet.example.org`. If empty, clients
    /// use [`NodeAddresses::http`].
    #[serde(default)]
    pub url: String,
    /// Set while the node is draining. A restart of the node ends the drain.
    #[serde(default)]
    pub drain: Option<Drain>,
    /// The node's host names, in addition to [`Node::addresses`].
    #[serde(default)]
    pub names: NodeNames,
    /// What the node last reported about its disk. Nodes report it from cluster version 3 on.
    #[serde(default)]
    pub disk: DiskStatus,
    #[serde(default)]
    pub health: NodeHealth,
}

impl Node {
    /// Whether the node gets new work.
    #[must_use]
    pub const fn is_available(&self) -> bool {
        self.is_in_service() && !self.health.on_probation
    }

    /// Whether the node is up, is not draining, and has disk space.
    #[must_use]
    pub const fn is_in_service(&self) -> bool {
        matches!(self.status, NodeStatus::Up) && self.drain.is_none() && self.disk.has_space()
    }

    /// The host and port at which clients reach the node's HTTP server.
    #[must_use]
    pub fn http_host(&self) -> String {
        if self.names.http.is_empty() { self.addresses.http.to_string() } else { self.names.http.clone() }
    }

    /// The value of [`Node::version`] for a binary of `release` that supports cluster versions up to `format`.
    #[must_use]
    pub fn version_of(release: &str, format: u8) -> String {
        format!("{release}{FORMAT_MARK}{format}")
    }

    /// The release of the node's binary, for display.
    #[must_use]
    pub fn release(&self) -> &str {
        self.version.split_once(FORMAT_MARK).map_or(&self.version, |(release, _)| release)
    }

    /// The newest cluster version that the node supports.
    #[must_use]
    pub fn supported_version(&self) -> u8 {
        self.version.split_once(FORMAT_MARK).and_then(|(_, format)| format.parse().ok()).unwrap_or(1)
    }
}
