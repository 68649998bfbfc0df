//! Load balancing: choosing the node for a new session, and moving clients to other nodes.

pub(crate) mod clients;
pub(crate) mod load;
mod rebalancer;
pub(crate) mod standbys;
pub use clients::Clients;
pub use load::{Load, LoadLimits, LoadReport, Loads, PlacementPolicy};
pub use rebalancer::Rebalancer;
