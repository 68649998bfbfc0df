//! The errors for rejected commands about polls.

use plenary_directory::state::{POLLS_MAX, PollRejection};

use crate::http::problem::{Code, Problem};

impl From<PollRejection> for Problem {
    fn from(rejection: PollRejection) -> Self {
        match rejection {
            PollRejection::NotFound => Self::new(
                Code::PollNotFound,
                "there is no poll with this id: take the `id` from GET /api/meeting/:id/polls",
            ),
            PollRejection::NotDraft => Self::new(
                Code::Conflict,
                "the poll is not a draft, so only `status` and `results_for` can change: create another poll instead",
            ),
            PollRejection::NotOpen => {
                Self::new(Code::PollNotOpen, "the poll is not open: a host can set its `status` to `open`")
            }
            PollRejection::Over => Self::new(
                Code::Conflict,
                "this poll belongs to an earlier occurrence of the meeting: create another poll instead",
            ),
            PollRejection::Invalid => {
                let message =
                    "`options` must have at least two distinct entries, and a `ranking` can't mark any as `correct`";
                Self::of_field(Code::ValidationFailed, "options", "invalid", message)
            }
            PollRejection::VoteInvalid => {
                let message = "`choices` must be zero-based indexes into the poll's `options`. Send one index for a \
                    `single` poll, one or more for `multiple`, and all of them in order of preference for `ranking`";
                Self::of_field(Code::ValidationFailed, "choices", "invalid", message)
            }
            PollRejection::TooMany => {
                Self::new(Code::Conflict, format!("a meeting can have at most {POLLS_MAX} polls: delete some of them"))
            }
        }
    }
}
