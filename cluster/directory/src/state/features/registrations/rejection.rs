//! Why a registration, or a join without one, is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RegistrationRejection {
    #[error("meeting requires a registration")]
    Required,
    #[error("meeting takes no registrations")]
    Closed,
    #[error("meeting has too many registrations")]
    TooMany,
    #[error("registration not found")]
    NotFound,
}

enum_layout!(RegistrationRejection {
    566 since 6: Required,
    567 since 6: Closed,
    568 since 6: TooMany,
    569 since 6: NotFound,
});
