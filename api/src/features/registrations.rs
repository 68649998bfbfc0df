//! Registration for a public meeting (`api/adr/0037-public-webinars.md`).

mod errors;
pub(crate) mod routes;
pub(crate) mod view;
