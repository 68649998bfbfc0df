//! Speech recognition: from the Opus packets of a microphone to lines of text.
//!
//! ```text
//! packets ─► Phrases ─► a phrase, when there is a pause ─► Recognizer ─► lines with times
//! ```
//!
//! [`Phrases`] segments audio using only the levels in the packets, which costs almost nothing. [`Conversation`] holds
//! the phrases of all speakers in a room, and schedules their recognition, including drafts of unfinished phrases.
//! [`Recognizer`] runs a Whisper model on the CPU with a given number of threads; the caller decides when it runs.
//! Models are loaded from a folder, or downloaded by [`Hub`].
//!
//! The crate has no clock and no tasks. No model is loaded and no thread is started until a [`Recognizer`] is created.

mod agreement;
mod audio;
mod conversation;
mod hallucination;
mod hub;
mod phrases;
mod recognizer;
mod recorded;
mod search;
#[cfg(test)]
mod testing;
mod vocabulary;
mod whisper;

pub use conversation::{Conversation, Job, Recognized};
pub use hub::{DownloadError, Hub, Progress};
pub use phrases::{LONGEST, PAUSE, Phrase, Phrases};
pub use recognizer::{Context, Line, LoadError, RecognitionError, Recognizer};
pub use recorded::RecordedPhrases;
