//! Breakout rooms.

mod errors;
pub(crate) mod routes;
pub(crate) mod view;
