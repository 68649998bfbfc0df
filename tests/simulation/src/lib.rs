//! Simulates the control plane of a whole cluster in one thread on a virtual clock. A seed determines everything.
//!
//! ```text
//! seed ─► plan: number of nodes, faults, load
//!           │
//! start ─► chaos: clients send requests, faults are injected ─► heal ─► all nodes agree and accept writes
//!                  invariants check every step, the trace records it
//! ```
//!
//! The nodes run the product's code: `RaftNode` with openraft, proposals, reads, maintenance, and the state machine
//! with its snapshots. The clock, the tasks, the disk below log and tables, and the network below `Rpc` are simulated.
//! The same seed always gives an identical trace: `scripts/simulate --seed N --trace`.
//!
//! The invariants (one file each, in [`invariants`]) only use externally visible state. Planted bugs ([`planted`]) show
//! that they detect enough: each must be caught.

pub mod invariants;
pub mod planted;

mod archive_clients;
mod archives;
mod caller;
pub mod check;
mod client;
mod commands;
mod connections;
pub mod fault;
pub mod history;
mod jobs;
mod nemesis;
mod network;
mod plan;
mod process;
pub mod reference_log;
mod simulation;
mod trace;

pub use archives::{ArchiveCounts, Bucket};
pub use check::Violation;
pub use fault::FaultKind;
pub use simulation::{Counts, Measurements, Rate, Report, Scale, Settings, simulate};
