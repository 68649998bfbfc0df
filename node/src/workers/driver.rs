//! Runs the media workers. Each worker is a thread with its own sockets, clock and message queues around one `Sfu`
//! state machine.
//!
//! ```text
//!   clients ── UDP ───► socket ──┐                       ┌─► socket ──── UDP ──► clients
//!   clients ─TCP/TURN─► mailbox ─┤                       ├─► connection ─ TCP ─► clients
//!   api, reconciler ──► mailbox ─┼─► worker ─► Sfu ──────┼─► session's event channel ─► api
//!   other workers, links ────────┘   (decides nothing)   ├─► other workers, links
//!                                                        └─► recorders, speech recognisers
//! ```
//!
//! **Invariant:** media never awaits. A worker thread takes no lock that a task holds across an `await`. Every queue
//! into or out of a worker is bounded. A full queue drops messages instead of blocking, and counts them.

pub(crate) mod client_queue;
mod counters;
mod fence;
mod governor;
mod mailbox;
pub(crate) mod reachability;
mod relay_outbox;
mod socket;
mod steering;
mod tap_outbox;
pub(crate) mod tcp;
mod worker;
mod workers;

pub use fence::Fence;
pub use mailbox::{Mailbox, MailboxFull, Message};
pub use relay_outbox::NodeLinks;
pub use socket::{BoundSocket, SocketError};
pub use tap_outbox::{TapReceiver, TapSender, tap_channel};
pub use tcp::SharedPort;
pub use worker::WorkerGauges;
pub use workers::{StartError, Workers, primary_address, primary_address_v6, worker_count};
