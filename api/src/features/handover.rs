//! Administrators give meetings to another user, or link two users.

mod errors;
pub(crate) mod routes;
mod view;
