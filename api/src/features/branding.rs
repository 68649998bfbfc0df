//! The name, logo, colour and legal links that a tenant's pages show.

mod fields;
pub(crate) mod routes;
pub(crate) mod view;
