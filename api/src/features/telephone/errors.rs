//! The errors for rejected commands about callers. No REST request causes them.

use plenary_directory::state::TelephoneRejection;

use crate::http::problem::{Code, Problem};

impl From<TelephoneRejection> for Problem {
    fn from(rejection: TelephoneRejection) -> Self {
        match rejection {
            TelephoneRejection::NotOpen => Self::new(
                Code::AccessDenied,
                "the meeting is not open to callers: ask a host to set `telephone_enabled`",
            ),
            TelephoneRejection::CallNotFound
            | TelephoneRejection::WrongGeneration
            | TelephoneRejection::TooManyCalls => Self::internal(),
        }
    }
}
