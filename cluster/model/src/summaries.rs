//! The summary of a recording, which a language model has written from its transcript.

use super::{Cut, ParticipantId};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Summary {
    /// In the order of their moments.
    pub points: Vec<SummaryPoint>,
    /// The people whose lines it was made from. Erasing one of them deletes it.
    pub speakers: Vec<ParticipantId>,
    /// Whether a host has changed the points.
    pub is_edited: bool,
    /// Whether everyone who may play the recording gets it.
    pub is_released: bool,
    /// Log index of the last change.
    pub revision: u64,
    /// Whether it was released until a cut or the deletion of a line.
    pub needs_release: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SummaryPoint {
    pub kind: PointKind,
    pub text: String,
    /// The moment that it refers to, in milliseconds since the start of the recording.
    pub start_ms: u64,
}

impl SummaryPoint {
    #[must_use]
    pub fn is_in(&self, cuts: &[Cut]) -> bool {
        cuts.iter().any(|cut| cut.overlaps(self.start_ms, self.start_ms))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PointKind {
    KeyPoint,
    Decision,
    Task,
}

impl PointKind {
    /// Each kind with its name in JSON.
    pub const NAMES: [(&str, Self); 3] =
        [("key_point", Self::KeyPoint), ("decision", Self::Decision), ("task", Self::Task)];
}
