//! Measures the quality of this node's sessions, reports it to the directory, and answers `plenary explain`.
//!
//! ```text
//! workers ─ every 5 s ─► sampler ─┬─ on a change, each minute, at departure ─► directory
//!                                 └─ on request ─► `explain` on any node
//!         ─ every 2 s ─► rating ──► the nodes of the meeting ─► the clients in the room
//! links ─── every 5 s ─► lossy or full? ─► the sampler, `explain`, `doctor` and the metrics
//! ```

pub(crate) mod explain;
pub(crate) mod links;
pub(crate) mod live;
pub(crate) mod monitor;
mod problems;
mod rating;
mod sampler;
pub(crate) mod survey;
