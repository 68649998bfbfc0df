//! Questions to the hosts of a meeting.

use super::{MeetingId, ParticipantId, QuestionId, Timestamp};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QuestionStatus {
    Open,
    /// Answered in writing or verbally.
    Answered,
    /// Only hosts see the question.
    Dismissed,
    /// Only hosts and the asker see the question, until a host has reviewed it.
    Pending,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Question {
    pub id: QuestionId,
    pub meeting: MeetingId,
    /// The asker; `None` for anonymous questions.
    pub participant: Option<ParticipantId>,
    pub text: String,
    pub asked_at: Timestamp,
    /// The meeting occurrence in which the question was asked; see [`super::Meeting::occurrence`].
    pub occurrence: u32,
    pub status: QuestionStatus,
    /// The written answer; empty if there is none.
    pub answer: String,
    /// The author of the written answer.
    pub answered_by: Option<ParticipantId>,
    /// When the written answer last changed.
    pub answered_at: Option<Timestamp>,
    /// The asker of an anonymous question, until the meeting ends. It is used for fair eviction, and to show
    /// them their own pending question. It is never shown.
    pub anonymous_asker: Option<ParticipantId>,
}
