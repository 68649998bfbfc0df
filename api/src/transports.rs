//! The real-time protocols. Socket.IO, WHIP, WHEP and LiveKit's protocol are adapters around the signalling session
//! of [`websocket`].

pub(crate) mod forward;
pub(crate) mod livekit;
pub(crate) mod node_url;
pub(crate) mod socket_io;
pub(crate) mod websocket;
pub(crate) mod whip;
