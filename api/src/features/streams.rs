//! Live streams: their REST endpoints, and the public routes that a CDN pulls. The nodes' encoders are behind
//! [`crate::ports::encoders`].

pub(crate) mod address;
mod captions;
pub(crate) mod commands;
mod errors;
pub(crate) mod link;
mod list;
pub(crate) mod routes;
pub(crate) mod view;
pub(crate) mod watch;

pub use address::RtmpAddress;
pub use captions::CaptionFeed;
