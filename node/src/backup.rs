//! Backups of a running cluster, and their restoration (`cluster/adr/0009-backups.md`).
//!
//! The node only answers requests on a Unix socket. The command does the copying, because the node's service may write
//! nowhere except in its own folders.
//!
//! ```text
//! node: server ◄─ socket ─► create ─► repository ─► encryption ─► place (folder or bucket)
//!                                         └─► verify, prune, restore, fetch
//! ```
//!
//! **Invariant:** the file of a backup is written last, and atomically. By then, the repository has every object that
//! the backup needs, except those that its manifest lists as missing.

pub(crate) mod create;
mod encryption;
pub(crate) mod fetch;
pub(crate) mod last_success;
mod lock;
pub(crate) mod manifest;
pub(crate) mod passphrase;
pub(crate) mod place;
pub(crate) mod progress;
pub(crate) mod prune;
pub(crate) mod repository;
pub(crate) mod restore;
pub(crate) mod server;
mod socket;
#[cfg(test)]
mod tests;
pub(crate) mod verify;

/// How many objects are copied, checked or deleted at the same time. Most objects are small, so the time per request
/// matters more than the bandwidth.
const CONCURRENT_OBJECTS: usize = 16;
