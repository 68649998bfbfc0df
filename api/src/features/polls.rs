//! Polls and votes.

mod errors;
mod export;
pub(crate) mod personal_data;
pub(crate) mod routes;
pub(crate) mod view;
