//! Breakout rooms.

mod errors;
pub(crate) mod personal_data;
pub(crate) mod plans;
pub(crate) mod routes;
pub(crate) mod view;
