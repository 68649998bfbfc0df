//! Why a command about whiteboards is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum WhiteboardRejection {
    #[error("whiteboard not found")]
    NotFound,
    #[error("whiteboards are off in this meeting")]
    Disabled,
    /// The meeting has the maximum number of whiteboards.
    #[error("meeting has too many whiteboards")]
    TooMany,
    /// The participant whose screen should be annotated is not sharing it.
    #[error("participant is not sharing a screen")]
    ScreenNotShared,
}

enum_layout!(WhiteboardRejection {
    62 since 2: NotFound,
    63 since 2: Disabled,
    64 since 2: TooMany,
    65 since 2: ScreenNotShared,
});
