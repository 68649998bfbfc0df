//! The chat of a meeting.

mod changes;
mod errors;
pub(crate) mod export;
pub(crate) mod fields;
pub(crate) mod personal_data;
pub(crate) mod routes;
pub(crate) mod view;
