//! The audit trail: its archiving and retention, its export format, and the keys that encrypt the personal data in it.

pub(crate) mod archiver;
pub(crate) mod keyring;
pub(crate) mod pages;
pub(crate) mod trail;
