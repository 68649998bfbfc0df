//! Load balancing: choosing the node for a new session, and moving clients to other nodes.

pub(crate) mod clients;
pub(crate) mod join_queue;
pub(crate) mod load;
mod media_failures;
mod rebalancer;
pub(crate) mod redirects;
pub(crate) mod standbys;
pub use clients::Clients;
pub use join_queue::JoinQueue;
pub use load::{Load, LoadLimits, LoadReport, Loads, PlacementPolicy};
pub use media_failures::{MediaEvidence, MediaFailures};
pub use rebalancer::Rebalancer;
