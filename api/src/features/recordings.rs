//! Recordings, their files, and recording consent.

pub(crate) mod consent;
mod content;
pub(crate) mod cuts;
pub(crate) mod demand;
mod errors;
mod file_request;
mod files;
mod gaps;
pub(crate) mod media;
mod needed_lines;
pub(crate) mod personal_data;
pub(crate) mod playback;
pub(crate) mod reader;
pub(crate) mod routes;
mod saved_name;
mod search;
pub(crate) mod shares;
pub(crate) mod subtitles;
pub(crate) mod summary;
pub(crate) mod thumbnail;
mod track;
pub(crate) mod transcription;
pub(crate) mod view;
pub use cuts::cuts_of;
pub use media::encode_index;
pub use needed_lines::NeededLines;
pub use track::{StoredParts, read_file, read_track};
