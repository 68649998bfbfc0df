//! The media plane as a pure state machine: WebRTC sessions, shards (one room on one worker), forwarding and relays.
//!
//! It has no sockets, clock, tasks, locks or randomness of its own. One [`Sfu`] runs on one worker thread; the driver
//! in the `plenary` crate feeds it datagrams, relay frames, commands and time, and carries out its outputs.
//!
//! ```text
//! datagram ─▶ demux ─▶ session (SRTP) ──▶ Packet ─▶ shard ─┬▶ forwarder ─▶ session (SRTP) ─▶ datagrams
//!                                                          └▶ relay ─▶ frame to another shard
//! ```

pub mod bandwidth;
pub mod capture;
pub mod forwarder;
#[doc(hidden)]
pub mod fuzzing;
pub mod io;
pub mod layer;
mod limits;
pub mod message;
mod packet_cache;
pub mod plain_rtp;
mod random;
pub mod relay;
mod rtcp;
mod rtp;
mod session;
pub mod sfu;
mod shard;
mod srtp;
pub mod stats;
pub mod tap;
#[cfg(test)]
mod testing;

pub use session::generate_certificate;
pub use sfu::{Sfu, SfuError, WakeReason};
pub use stats::Stats;
pub use str0m::config::DtlsCert;
