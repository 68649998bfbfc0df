//! Live statistics and analytics of meetings.

mod occurrence;
pub(crate) mod routes;
mod trends;
pub(crate) mod view;
