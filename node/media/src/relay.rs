//! The relay between shards: its frames, their wire format, and the state machines for gaps and retransmission.
//!
//! ```text
//!  origin shard ──Media──▶ ingress shard of another node ──Media──▶ its sibling shards
//!       ◀──Pull, Release, Keyframe, Nack──          ◀──Pull, Release, Keyframe, Nack──
//! ```
//!
//! The same rules apply between two workers of a node and between two nodes. For each track that its subscribers or
//! downstream peers use, a shard sends a pull to its [`upstream`] peer, and forwards the packets to both. Between
//! nodes, the [`Cascade`] determines the upstream peer, and [`Uplinks`] handles failover when that peer delivers
//! nothing.

mod cascade;
mod frame;
mod gaps;
mod link;
mod ring;
mod route;
mod uplinks;
pub mod wire;

pub use cascade::{Cascade, FANOUT};
pub use frame::{Frame, Reliability};
pub use gaps::{Arrival, Gaps};
pub use link::{Link, LinkCondition, LinkOutput, OVERHEAD};
pub use ring::Ring;
pub use route::{Peer, WorkerLocation, ingress_worker, upstream};
pub use uplinks::{Plan, Uplinks};
