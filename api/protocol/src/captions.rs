//! Captions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The speech recognition settings of a meeting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LiveCaptionsInfo {
    /// The spoken language, as a tag such as `en` (RFC 5646). Absent if it is detected automatically.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
}

/// One line of captions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CaptionInfo {
    /// The id of the line. Absent for interim lines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// The speaker's participant id. Absent if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub participant: Option<String>,
    /// The speaker's name; empty if it is not known.
    pub name: String,
    /// The speaker is a guest.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
    /// The text.
    pub text: String,
    /// When the first word began, as an RFC 3339 time in UTC.
    pub start: String,
    /// When the last word ended, as an RFC 3339 time in UTC.
    pub end: String,
    /// The language, as a tag such as `en` (RFC 5646). Absent if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// The source of the caption.
    pub source: CaptionSourceName,
    /// If true, the text is provisional. The speaker's next line replaces it, or removes it if that line is empty.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub interim: bool,
    /// The speaker typed the line instead of speaking. Clients in the room also get it as `real_time_text`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub real_time_text: bool,
}

/// The source of a caption.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CaptionSourceName {
    /// The cluster's speech recognition produced the caption.
    Speech,
    /// A participant wrote the caption.
    Person,
    /// An application sent the caption.
    Program,
}
