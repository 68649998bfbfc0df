//! Webhooks and their deliveries.

mod deliveries;
mod errors;
mod fields;
pub(crate) mod payload;
pub(crate) mod routes;
pub(crate) mod view;
pub use payload::payload;
