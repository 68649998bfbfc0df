//! Automatic deletion of personal data.

pub(crate) mod occurrences;
pub(crate) mod retention;
