//! Questions to the hosts.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// New and changed questions. The node sends all questions after `joined`, and when the participant's role changes.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct QuestionList {
    /// If true, `questions` replaces all questions that the client knows.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reset: bool,
    /// New and changed questions, oldest first. Hosts also receive dismissed ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub questions: Vec<QuestionInfo>,
    /// Updated vote counts by question id. Everything else about these questions is unchanged.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub votes: BTreeMap<String, u32>,
    /// The ids of questions that are no longer visible to the recipient.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removed: Vec<String>,
    /// If true, more questions exist than are listed here: see `GET /api/meeting/:id/questions`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub more: bool,
}

/// A question to the hosts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QuestionInfo {
    /// The id of the question.
    pub id: String,
    /// The question.
    pub text: String,
    /// The name of the person who asked. Absent for anonymous questions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The person who asked is a guest. Never set for anonymous questions.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
    /// When the question was asked, as an RFC 3339 time in UTC.
    pub asked_at: String,
    /// Whether the question is answered.
    pub status: QuestionState,
    /// The answer in writing, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answer: Option<String>,
    /// The name of the host who wrote the answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answered_by: Option<String>,
    /// How many people have voted for the question.
    pub votes: u32,
    /// Whether the recipient has voted for the question.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub voted: bool,
    /// Whether the recipient asked this question. Never set for anonymous questions.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub own: bool,
    /// The question was asked in an earlier occurrence of the meeting.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub earlier: bool,
}

/// Whether a question is answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum QuestionState {
    /// Not answered yet.
    Open,
    /// Answered in writing or live.
    Answered,
    /// A host has dismissed the question. Only hosts can see it.
    Dismissed,
    /// A host has not reviewed the question yet. Only hosts and its asker can see it.
    Pending,
}
