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
//! Viewers get less than the tracks: the [`scenes`] say what is shown, a [`Clip`] has the video of that time, and [`Sound`]
//! mixes the audio while it is read (`adr/0002-playback.md`).
//!
//! All times are milliseconds since the start of the recording. Missing media, such as that of a muted participant, is
//! a gap on this timeline.
//!
//! The crate has no clock, socket, file or task.

mod av1;
mod chapters;
mod clip;
mod codec;
mod container;
mod cuts;
mod file;
mod frame;
mod index;
mod inset;
pub mod nal;
mod part;
mod recording;
pub mod scenes;
mod silence;
mod sound;
mod speech;
mod spoken;
#[cfg(test)]
mod testing;
pub mod thumbnail;
mod turns;
pub mod webvtt;
mod whiteboard;

pub use clip::Clip;
pub use codec::Codec;
pub use container::live;
pub use cuts::without_cuts;
pub use file::{Piece, TrackFile};
pub use frame::{Frame, Setup};
pub use index::{IndexError, PartIndex, Span, TrackInfo};
pub use part::{PartWriter, without_participant};
pub use recording::{RecordingIndex, Track};
pub use sound::{Sound, SoundBlock};
pub use spoken::AudioFragment;
pub use turns::{Chapter, SpeakerChanges};
pub use whiteboard::{Whiteboard, WhiteboardWriter};
