//! Automatic deletion of personal data.

pub(crate) mod occurrences;
pub(crate) mod retention;
pub(crate) mod time_jump;
