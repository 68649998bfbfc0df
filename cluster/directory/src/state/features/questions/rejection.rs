//! Why a command about questions is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum QuestionRejection {
    #[error("question not found")]
    NotFound,
    #[error("questions are off in this meeting")]
    Disabled,
}

enum_layout!(QuestionRejection {
    52 since 2: NotFound,
    53 since 2: Disabled,
});
