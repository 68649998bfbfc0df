//! Load balancing: choosing the node for a new session, and moving clients to other nodes.

pub(crate) mod clients;
pub(crate) mod load;
mod media_failures;
pub(crate) mod queue;
mod rebalancer;
pub(crate) mod redirects;
pub(crate) mod standbys;
pub use clients::Clients;
pub use load::{Load, LoadLimits, LoadReport, Loads, PlacementPolicy};
pub use media_failures::{MediaEvidence, MediaFailures};
pub use queue::PacedQueue;
pub use rebalancer::Rebalancer;
