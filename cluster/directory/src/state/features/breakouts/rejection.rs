//! Why a command about breakout rooms is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum BreakoutRejection {
    #[error("breakout rooms are off in this meeting")]
    Disabled,
    #[error("breakout room not found")]
    NotFound,
    #[error("breakout rooms are closed")]
    Closed,
    /// The meeting has the maximum number of breakout rooms.
    #[error("meeting has too many breakout rooms")]
    TooMany,
    #[error("no groups are prepared for this date")]
    NoPlan,
    #[error("meeting has groups for too many dates")]
    TooManyPlans,
    #[error("breakout rooms are open")]
    Open,
    /// The settings don't let the participant enter this room or return to the main room.
    #[error("participant may not enter this room")]
    NotAllowed,
    /// Only participants in a breakout room can ask for help.
    #[error("participant is not in a breakout room")]
    NotInRoom,
}

enum_layout!(BreakoutRejection {
    66 since 2: Disabled,
    67 since 2: NotFound,
    68 since 2: Closed,
    69 since 2: TooMany,
    70 since 2: NotAllowed,
    71 since 2: NotInRoom,
    563 since 6: NoPlan,
    564 since 6: TooManyPlans,
    565 since 6: Open,
});
