//! The errors for rejected commands about breakout rooms.

use plenary_directory::state::{BREAKOUT_ROOMS_MAX, BreakoutRejection, PLANNED_DATES_MAX};

use crate::http::problem::{Code, Problem};

impl From<BreakoutRejection> for Problem {
    fn from(rejection: BreakoutRejection) -> Self {
        match rejection {
            BreakoutRejection::Disabled => Self::new(
                Code::AccessDenied,
                "breakout rooms are off in this meeting: a host can set `breakout_rooms_enabled` in its `features`",
            ),
            BreakoutRejection::NotFound => Self::new(
                Code::NotFound,
                "there is no such breakout room: list the rooms with GET /api/meeting/:id/breakout-rooms, or create \
                 them with POST",
            ),
            BreakoutRejection::Closed => Self::new(
                Code::Conflict,
                "the breakout rooms are closed: a host can set `open` to true with PATCH …/breakout-rooms",
            ),
            BreakoutRejection::TooMany => Self::of_limit(
                "breakout_rooms",
                BREAKOUT_ROOMS_MAX,
                format!("a meeting can have at most {BREAKOUT_ROOMS_MAX} breakout rooms: delete some of them"),
            ),
            BreakoutRejection::NoPlan => Self::new(
                Code::NotFound,
                "no groups are prepared for this date: take a `planned_for` from GET …/planned-groups",
            ),
            BreakoutRejection::TooManyPlans => Self::of_limit(
                "planned_dates",
                PLANNED_DATES_MAX,
                format!("a series can have groups for at most {PLANNED_DATES_MAX} dates: delete those of past dates"),
            ),
            BreakoutRejection::Open => {
                Self::new(Code::Conflict, "the breakout rooms are open: close them before you replace them")
            }
            BreakoutRejection::NotAllowed => Self::new(
                Code::AccessDenied,
                "participants can't choose their room: ask a host to move you, or to set `participants_choose`",
            ),
            BreakoutRejection::NotInRoom => {
                Self::new(Code::Conflict, "only participants in a breakout room can ask a host for help")
            }
        }
    }
}
