//! Captions and transcripts.

pub(crate) mod personal_data;
pub(crate) mod routes;
pub(crate) mod view;
pub use view::interim_notice;
