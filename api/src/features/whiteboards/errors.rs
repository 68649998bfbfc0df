//! The errors for rejected commands about whiteboards.

use plenary_directory::state::{WHITEBOARDS_MAX, WhiteboardRejection};
use plenary_protocol::ErrorCode;

use crate::http::problem::{Code, Problem};

impl From<WhiteboardRejection> for Problem {
    fn from(rejection: WhiteboardRejection) -> Self {
        match rejection {
            WhiteboardRejection::NotFound => Self::new(
                Code::WhiteboardNotFound,
                "there is no whiteboard with this id: take the `id` from GET /api/meeting/:id/whiteboards",
            ),
            WhiteboardRejection::Disabled => {
                Self::new(Code::AccessDenied, "the `features` of this meeting do not allow whiteboards")
                    .in_signalling(ErrorCode::AccessDenied)
            }
            WhiteboardRejection::TooMany => Self::new(
                Code::Conflict,
                format!("a meeting can have at most {WHITEBOARDS_MAX} whiteboards: delete some of them"),
            ),
            WhiteboardRejection::ScreenNotShared => {
                Self::new(Code::Conflict, "`annotates` must be a participant who is sharing a screen in your room")
            }
        }
    }
}
