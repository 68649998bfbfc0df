//! The Raft group: openraft behind the [`plenary_directory::directory::Directory`] interface.
//!
//! [`RaftNode`] is one member. It proposes commands (`propose`), responds to the other members (`serve`), calls them
//! (`network`) and detects their failures (`probe`). The leader tries each command before it appends it (`sequencer`,
//! `panics`), sends heartbeats (`heartbeat`) and maintains the `membership`.
//! In a large cluster, most nodes get the log through the `tree`. `distance` adapts the group to long round
//! trips, and `disks` keeps it working around a full disk. If the majority is permanently lost, `recovery` continues with
//! one survivor. openraft's types never leave this crate.

mod acknowledge;
mod compaction;
mod compare;
pub(crate) mod config;
mod disks;
mod distance;
mod forward;
#[doc(hidden)]
pub mod fuzzing;
mod heartbeat;
mod idle;
mod maintenance;
mod measure;
mod membership;
mod network;
mod node;
mod panics;
mod pending;
mod probe;
mod propose;
mod read;
mod read_rounds;
mod receive;
mod recovery;
mod rpc;
mod sequencer;
mod serve;
mod time;
mod timers;
mod transfer;
pub(crate) mod tree;
mod voters;
pub(crate) mod wire;

#[cfg(test)]
mod tests;

pub use crate::store::{StoreError, create_store, read_state, write_state};
pub use node::{InitializeError, Options, RaftNode, Registration, StartError};
pub use plenary_directory::record::RecordError;
pub use recovery::{Answer, LogPosition, OtherNode, RecoveryError, Survivor};
pub use rpc::{Rpc, RpcError};
pub use transfer::TransferError;
pub use tree::{NodeLoad, TreeShape};
