//! The simulated environment of the scenarios.
//!
//! A scenario's seed determines the network, the `Sfu`s, and the SSRCs, mids and ICE credentials that str0m chooses. A
//! [`Mesh`] has no other randomness. A [`World`] has these sources, which it can't seed:
//!
//! - str0m keeps its streams in hash maps, which order the packets and the RTCP feedback of one instant.
//! - DTLS keys and signatures are random, and so is the delay before a lost handshake message is repeated. dimpl takes a
//!   seed for that delay, but it also fixes the handshake's nonces, so an `Sfu` has no such option.
//! - sctp-proto chooses its tags and initial sequence numbers.
//! - str0m reads the wall clock once, for the clients' sender reports.
//!
//! To keep their effects from spreading, each flow of datagrams has its own sequence of losses and delays.
//! Runs can still differ when a client loses packets of several streams at once, or a handshake message.

mod bottleneck;
mod client;
mod mesh;
mod network;
mod playout;
mod world;

pub(crate) use bottleneck::Bottleneck;
pub(crate) use client::{Received, ReceivedMessage, Tag};
pub(crate) use mesh::{Mesh, PAYLOAD, People, link};
pub(crate) use network::{Link, Quality};
pub(crate) use playout::{Speech, Video};
pub(crate) use world::{Tracer, World};

use std::time::Duration;

pub(crate) const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

pub(crate) const fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// Chooses the size of a test: `full` with `FULL_TESTS=yes`, otherwise `quick`.
pub(crate) fn test_size<T>(quick: T, full: T) -> T {
    if std::env::var_os("FULL_TESTS").is_some_and(|value| value == "yes") { full } else { quick }
}
