//! Captions: the transcript of a meeting.

use super::{Assignment, ParticipantId, RoomId, Timestamp};

/// A finalised line of the transcript, as opposed to an interim result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Caption {
    /// The speaker, if they are a participant.
    pub participant: Option<ParticipantId>,
    /// The speaker's name at the time; empty if unknown.
    pub name: String,
    pub text: String,
    pub start: Timestamp,
    pub end: Timestamp,
    /// A language tag such as `en` (RFC 5646), if it is known.
    pub language: Option<String>,
    pub source: CaptionSource,
    /// The breakout room; `None` for the main room.
    pub room: Option<RoomId>,
    /// Distinguishes the captions that were added by the same log entry.
    pub number: u32,
    /// The participant who typed the caption.
    pub writer: Option<ParticipantId>,
    /// Whether the caption was written without timestamps. Transcripts then estimate a duration from its reading time.
    /// Always false for captions in format version 2.
    pub is_untimed: bool,
}

/// The origin of a caption.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CaptionSource {
    /// The speech recognition of the cluster.
    Speech,
    /// A participant.
    Person,
    /// An application.
    Program,
    /// The speaker, who typed instead of speaking.
    RealTimeText,
}

/// The speech recognition settings of a meeting. The record exists only while recognition is on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveCaptions {
    /// The spoken language, as a tag such as `en`. `None` detects it automatically.
    pub language: Option<String>,
    /// The node that recognises speech.
    pub recognizer: Option<Assignment>,
}
