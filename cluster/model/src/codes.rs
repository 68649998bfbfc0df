//! Personal rooms, whose codes outlast meetings.

use uuid::Uuid;

use super::MeetingId;

/// A user's permanent code. Each visit is a meeting of its own, so that no content passes from one visit to the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PersonalRoom {
    /// The value from which the code is derived.
    pub seed: Uuid,
    /// The meeting of the latest visit, which may have ended or been deleted.
    pub meeting: Option<MeetingId>,
}

impl PersonalRoom {
    /// The title of each visit. It omits the owner's name, because an erasure would not find that after a rename.
    pub const TITLE: &str = "Personal room";
}
