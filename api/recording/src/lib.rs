//! The storage format of recordings: from frames to track files that any player can open, without transcoding.
//!
//! ```text
//! frames (plenary-recorder) ─▶ PartWriter ─▶ parts of about six seconds, which the caller stores
//!                                              │ their indexes
//!                                              ▼
//!                                        RecordingIndex ─▶ Track ─▶ TrackFile: a header, and ranges of the parts
//! ```
//!
//! A part holds the media of all tracks. Each track's media is contiguous, and consists of WebM clusters (Opus, VP8,
//! VP9, AV1) or MP4 fragments (H.264, H.265). A track file is therefore never written. It is a generated header with
//! the duration and a seek index, followed by ranges of the parts, and can be played as soon as the last part is
//! stored. The timeline of a [`Whiteboard`] is stored and read in the same way.
//!
//! All times are milliseconds since the start of the recording. Missing media, such as that of a muted participant, is
//! a gap on this timeline.
//!
//! The crate has no clock, socket, file or task.

mod av1;
mod chapters;
mod codec;
mod container;
mod file;
mod frame;
mod index;
pub mod nal;
mod part;
mod recording;
mod silence;
mod speech;
#[cfg(test)]
mod testing;
pub mod thumbnail;
pub mod webvtt;
mod whiteboard;

pub use chapters::Chapter;
pub use codec::Codec;
pub use container::live;
pub use file::{Piece, TrackFile};
pub use frame::{Frame, Setup};
pub use index::{IndexError, PartIndex, Span, TrackInfo};
pub use part::{PartWriter, without_participant};
pub use recording::{RecordingIndex, Track};
pub use whiteboard::{Whiteboard, WhiteboardWriter};
