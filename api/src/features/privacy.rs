//! Export and erasure of personal data, and retention.

mod content;
mod export;
mod occurrences;
pub(crate) mod retention;
pub(crate) mod routes;
pub(crate) mod view;
