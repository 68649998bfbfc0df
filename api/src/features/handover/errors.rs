//! The errors for rejected handovers.

use plenary_directory::state::{HandoverRejection, LINKED_IDS_MAX};

use crate::http::problem::{Code, Problem};

impl From<HandoverRejection> for Problem {
    fn from(rejection: HandoverRejection) -> Self {
        let invalid = |cause, message| Self::of_field(Code::ValidationFailed, "user_id", cause, message);
        match rejection {
            HandoverRejection::UnfitRecipient => {
                invalid("unknown_value", "`user_id` must be a user who can sign in: take it from GET /api/users")
            }
            HandoverRejection::SameUser => invalid("same_user", "`user_id` is the user in the path: choose another"),
            HandoverRejection::OwnedByApplication => Self::new(
                Code::Conflict,
                "the rooms of an application can't be handed over: manage them with its API key or LiveKit key",
            ),
            HandoverRejection::Pending => Self::new(
                Code::Conflict,
                "archived meetings are still being handed to this user: try again in a few minutes",
            ),
            HandoverRejection::TooManyIds => Self::of_limit(
                "linked_ids",
                LINKED_IDS_MAX,
                format!("one person can have at most {LINKED_IDS_MAX} ids: hand over the meetings instead"),
            ),
        }
    }
}
