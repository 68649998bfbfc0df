//! Files that are shared in the chat, and images on whiteboards.

mod download;
mod errors;
pub(crate) mod media_types;
pub(crate) mod names;
pub(crate) mod personal_data;
mod reading;
pub(crate) mod routes;
pub(crate) mod upload;
pub(crate) mod view;
