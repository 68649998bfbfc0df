//! The errors for actions that a person's standing does not allow.

use plenary_directory::state::{Denial, Rejection};

use super::{Code, Problem};

impl From<Denial> for Problem {
    fn from(denial: Denial) -> Self {
        let message = match denial {
            Denial::Rejected(Rejection::MeetingNotFound) => return Self::meeting_not_found(),
            Denial::Rejected(rejection) => return rejection.into(),
            Denial::Dismissed => "a host removed you from this meeting: join it again first".to_owned(),
            Denial::MissedOccurrence => {
                "you attended only earlier occurrences of this meeting: join it again first".to_owned()
            }
            Denial::Role(action) => format!("your role does not allow you to {}: ask a host", action.description()),
            Denial::ActingHost(action) => {
                format!("an acting host is not allowed to {}: ask a host", action.description())
            }
            Denial::RoomToken(action) => {
                format!("a room token does not allow you to {}: send a user token", action.description())
            }
        };
        Self::new(Code::AccessDenied, message)
    }
}
