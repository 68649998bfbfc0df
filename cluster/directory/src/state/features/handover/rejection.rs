//! Why a handover is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum HandoverRejection {
    #[error("the recipient is unknown, a guest, or has no access")]
    UnfitRecipient,
    #[error("both users are the same")]
    SameUser,
    /// Only its creator's id keeps people without the application's token out of such a room.
    #[error("the meeting belongs to an application")]
    OwnedByApplication,
    #[error("archived meetings are still being handed to the user")]
    Pending,
    #[error("the person would have too many ids")]
    TooManyIds,
}

enum_layout!(HandoverRejection {
    420 since 5: UnfitRecipient,
    421 since 5: SameUser,
    422 since 5: OwnedByApplication,
    423 since 5: Pending,
    529 since 6: TooManyIds,
});
