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
            )
            .in_signalling(ErrorCode::WhiteboardNotFound),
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
            WhiteboardRejection::NotSlides => {
                Self::new(Code::Conflict, "this whiteboard has no slides").in_signalling(ErrorCode::InvalidField)
            }
            WhiteboardRejection::NotPresenter => Self::new(
                Code::AccessDenied,
                "only hosts, presenters and the person who added these slides can present them",
            )
            .in_signalling(ErrorCode::AccessDenied),
            WhiteboardRejection::NoSuchPage => {
                Self::new(Code::NotFound, "there is no such page, or it has not been shown yet")
                    .in_signalling(ErrorCode::InvalidField)
            }
            WhiteboardRejection::NotShown => {
                Self::new(Code::Conflict, "these slides are not shown in your room: show them first")
                    .in_signalling(ErrorCode::AccessDenied)
            }
            WhiteboardRejection::OutOfOrder => Self::new(
                Code::Conflict,
                "add the pages in order, each with the same `pages`: continue after `slides.ready`",
            ),
        }
    }
}
