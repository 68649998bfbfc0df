//! The real-time protocols. Each is an adapter around a session of [`crate::signalling`].

pub(crate) mod bigbluebutton;
pub(crate) mod forward;
pub(crate) mod livekit;
pub(crate) mod lti;
pub(crate) mod node_url;
pub(crate) mod socket_io;
pub mod telephone;
pub(crate) mod websocket;
pub(crate) mod whip;
