//! Recordings, their files, and recording consent.

pub(crate) mod consent;
mod content;
mod errors;
mod files;
mod gaps;
pub(crate) mod media;
pub(crate) mod personal_data;
mod reader;
pub(crate) mod routes;
mod saved_name;
pub(crate) mod shares;
pub(crate) mod summary;
mod thumbnail;
mod track;
pub(crate) mod view;
pub use track::{read_file, read_track};
