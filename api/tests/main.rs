//! Tests of the API over an in-memory directory. They share one binary to save compile and link time.

mod access;
mod balance;
mod bigbluebutton;
mod bot;
mod client_types;
mod compression;
mod cost;
mod exports;
mod features;
mod flood;
mod https;
mod input;
mod large_rosters;
mod limits;
mod livekit;
mod log_entries;
mod lti;
mod model;
mod moving;
mod node_url;
mod orphans;
mod placement;
mod pollers;
mod prefix;
mod prepare;
mod protective_fields;
mod rest;
mod resume;
mod rights;
mod savings;
mod signalling;
mod sizes;
mod socket_io;
mod support;
mod transfers;
mod whip;

/// Counts allocated bytes for the `cost` tests. No other test may run in their process meanwhile (`.cargo/config.toml`).
#[global_allocator]
static ALLOCATOR: cap::Cap<std::alloc::System> = cap::Cap::new(std::alloc::System, usize::MAX);
