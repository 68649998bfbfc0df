//! A headless participant: it joins a meeting like a browser, with synthetic or recorded media, and reports what it has
//! received.
//!
//! It is used by tests and by `plenary load` ([`load`]). It only uses the external interfaces of a node: REST,
//! signalling ([`plenary_protocol`]) and media.
//!
//! ```text
//!   Participant (handle) ─commands─► driver (one task: sockets, clock) ──inputs──► Peer (pure)
//!        ▲                                                                          │ sources  → RTP
//!        └───────────────────────────── Report ◄────────────────────────────────────┤ receivers ← RTP
//!                                                                                   └ signalling
//! ```
//!
//! It neither encodes nor decodes media: payloads consist of headers, markers and padding, or come from a recorded
//! [`Clip`]. It uses no devices, and records nothing.
//!
//! **Invariant:** only `clock` reads the clock; `peer`, `source`, `receiver` and `marker` do no I/O.

mod clock;
mod driver;
mod dtls;
mod error_text;
mod histogram;
mod link;
pub mod load;
mod marker;
mod mover;
mod options;
mod participant;
mod peer;
mod receiver;
mod report;
mod rest;
mod signalling;
mod socket;
mod source;
mod srtp;
mod tls;
mod turn;

#[cfg(test)]
mod echo;

pub use histogram::Histogram;
pub use options::Options;
pub use participant::{JoinError, Participant, WaitError};
pub use peer::{Command, Input, Output, Peer, PeerError, PeerOptions, audio_config};
pub use report::{
    Ended, Move, Network, Published, Report, Segment, SenderReport, SlotKind, SlotReport, SlotStats, Stall, Times,
};
pub use rest::{RestError, Ticket};
pub use signalling::{Received, Signalling, SignallingError};
pub use source::{Clip, ClipError, Codec, Epoch, Layers, Speech, TemporalLayers, Trace, Video};
pub use srtp::Profiles;
pub use tls::{TrustError, use_tls_settings};
pub use turn::TurnServer;
