//! Breakout rooms.

use super::{RoomId, Timestamp};

/// The breakout rooms of a meeting, in which smaller groups meet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Breakouts {
    /// The rooms in display order; never empty.
    pub rooms: Vec<BreakoutRoom>,
    /// Whether participants can enter any room, or only their assigned one.
    pub people_choose: bool,
    /// Whether people can return to the main room before the breakout rooms close.
    pub people_may_return: bool,
    /// Whether participants who join while the rooms are open are assigned to the smallest room. Otherwise they stay in
    /// the main room.
    pub assigns_latecomers: bool,
    /// When the rooms were opened; `None` while they are closed.
    pub opened_at: Option<Timestamp>,
    /// When the open rooms close, if a timer is set.
    pub closes_at: Option<Timestamp>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BreakoutRoom {
    /// The room id. Media workers treat each breakout room as a separate room.
    pub id: RoomId,
    pub name: String,
}

/// A participant's visit to a breakout room.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoomVisit {
    pub room: RoomId,
    /// The room's name at the time. The room may have been deleted since.
    pub name: String,
    pub entered_at: Timestamp,
    /// When the participant left the room; `None` while they are still there.
    pub left_at: Option<Timestamp>,
}

impl Default for Breakouts {
    fn default() -> Self {
        Self {
            rooms: Vec::new(),
            people_choose: false,
            people_may_return: true,
            assigns_latecomers: true,
            opened_at: None,
            closes_at: None,
        }
    }
}

impl Breakouts {
    #[must_use]
    pub const fn are_open(&self) -> bool {
        self.opened_at.is_some()
    }

    /// The room with this id.
    #[must_use]
    pub fn room(&self, id: RoomId) -> Option<&BreakoutRoom> {
        self.rooms.iter().find(|room| room.id == id)
    }
}
