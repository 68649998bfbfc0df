#![doc = include_str!("../PROTOCOL.md")]
//! These types use no I/O and no clock. They are shared by the node, the headless participant and the tests.

mod accept;
mod breakouts;
mod captions;
mod chat;
mod describe;
mod encryption;
mod error;
mod files;
mod meetings;
mod moderation;
mod nodes;
mod notes;
mod participants;
mod polls;
mod push;
mod quality;
mod questions;
mod reactions;
mod real_time_text;
mod recordings;
mod reply;
mod request;
mod streams;
mod webinars;
mod whiteboards;

pub use accept::{accept, request_schema};
pub use breakouts::*;
pub use captions::*;
pub use chat::*;
pub use describe::describe;
pub use encryption::*;
pub use error::*;
pub use files::*;
pub use meetings::*;
pub use moderation::*;
pub use nodes::*;
pub use notes::*;
pub use participants::*;
pub use polls::*;
pub use push::*;
pub use quality::*;
pub use questions::*;
pub use reactions::*;
pub use real_time_text::*;
pub use recordings::*;
pub use reply::*;
pub use request::*;
pub use streams::*;
pub use webinars::*;
pub use whiteboards::*;

/// The supported protocol version.
pub const VERSION: u16 = 1;

/// The maximum length of a text frame in either direction, in bytes. An offer with 25 video slots is about 40 KiB.
pub const MAX_FRAME_BYTES: usize = 256 * 1024;

/// A frame from a node to a client.
#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
#[serde(untagged)]
pub enum ServerFrame {
    /// The reply to a request.
    Reply(ReplyFrame),
    /// An unsolicited notification.
    Push(PushFrame),
}
