//! The errors for rejected commands about whiteboards.

use plenary_directory::state::{SERIES_WHITEBOARDS_MAX, WHITEBOARDS_MAX, WhiteboardRejection};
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
            WhiteboardRejection::TooMany => Self::of_limit(
                "whiteboards_per_date",
                WHITEBOARDS_MAX,
                format!(
                    "a room can have at most {WHITEBOARDS_MAX} whiteboards and decks for one date: delete some of them"
                ),
            ),
            WhiteboardRejection::TooManyInSeries => Self::of_limit(
                "whiteboards_per_series",
                SERIES_WHITEBOARDS_MAX,
                format!(
                    "a series can have at most {SERIES_WHITEBOARDS_MAX} whiteboards and decks: delete some, or schedule a new series"
                ),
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
