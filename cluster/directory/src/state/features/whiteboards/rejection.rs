//! Why a command about whiteboards is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum WhiteboardRejection {
    #[error("whiteboard not found")]
    NotFound,
    #[error("whiteboards are off in this meeting")]
    Disabled,
    /// The room has, for this date, the maximum number of whiteboards.
    #[error("meeting has too many whiteboards")]
    TooMany,
    #[error("series has too many whiteboards")]
    TooManyInSeries,
    /// The participant whose screen should be annotated is not sharing it.
    #[error("participant is not sharing a screen")]
    ScreenNotShared,
    #[error("whiteboard has no slides")]
    NotSlides,
    #[error("participant may not present these slides")]
    NotPresenter,
    #[error("slides have no such page")]
    NoSuchPage,
    #[error("slides are not shown in the participant's room")]
    NotShown,
    /// A page was skipped, or the number of pages differs from the one given before.
    #[error("pages are added out of order")]
    OutOfOrder,
}

enum_layout!(WhiteboardRejection {
    62 since 2: NotFound,
    63 since 2: Disabled,
    64 since 2: TooMany,
    65 since 2: ScreenNotShared,
    480 since 5: NotSlides,
    481 since 5: NotPresenter,
    482 since 5: NoSuchPage,
    483 since 5: NotShown,
    484 since 5: OutOfOrder,
    562 since 6: TooManyInSeries,
});
