//! The occurrences of a meeting that were held, and who attended them.

pub(crate) mod occurrence;
mod roll;
pub(crate) mod routes;
mod series;
pub(crate) mod view;
