//! Reading and archiving the audit trail.

pub mod archives;
pub(crate) mod routes;
pub(crate) mod view;
