//! This node's membership in its cluster: identity, joining, registration, finding the other nodes, removal and
//! recovery.

pub(crate) mod advertised;
pub mod bootstrap;
pub mod connectivity;
pub(crate) mod departure;
pub mod identity;
pub(crate) mod inheritance;
pub mod key_replacement;
pub(crate) mod last_quorum;
pub(crate) mod locator;
pub(crate) mod names;
pub(crate) mod nat;
pub(crate) mod recovery;
pub(crate) mod registrar;
pub(crate) mod removal;
pub mod renewal;
pub(crate) mod settings;
