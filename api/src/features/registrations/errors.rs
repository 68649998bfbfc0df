//! The errors for rejected registrations.

use plenary_directory::state::{REGISTRATIONS_MAX, RegistrationRejection};
use plenary_protocol::ErrorCode;

use crate::http::problem::{Code, Problem};

impl From<RegistrationRejection> for Problem {
    fn from(rejection: RegistrationRejection) -> Self {
        match rejection {
            RegistrationRejection::Required => Self::new(
                Code::RegistrationRequired,
                "this meeting requires a registration: register on its page, and join with the link in your email",
            )
            .in_signalling(ErrorCode::AccessDenied),
            RegistrationRejection::Closed => {
                Self::new(Code::RegistrationClosed, "this meeting takes no registrations: ask a host for an invitation")
            }
            RegistrationRejection::TooMany => Self::of_limit(
                "registrations",
                REGISTRATIONS_MAX,
                format!("a meeting can have at most {REGISTRATIONS_MAX} registrations: ask a host for an invitation"),
            ),
            RegistrationRejection::NotFound => Self::of_field(
                Code::NotFound,
                "emails",
                "not_found",
                "one of `emails` is not registered: take them from GET …/registrations",
            ),
        }
    }
}
