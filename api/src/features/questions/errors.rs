//! The errors for rejected commands about questions.

use plenary_directory::state::QuestionRejection;

use crate::http::problem::{Code, Problem};

impl From<QuestionRejection> for Problem {
    fn from(rejection: QuestionRejection) -> Self {
        match rejection {
            QuestionRejection::NotFound => Self::new(
                Code::QuestionNotFound,
                "there is no question with this id that you can use: take the `id` from GET /api/meeting/:id/questions",
            ),
            QuestionRejection::Disabled => {
                Self::new(Code::AccessDenied, "the `features` of this meeting do not allow questions")
            }
        }
    }
}
