//! Why a command about recordings is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RecordingRejection {
    #[error("recording not found")]
    NotFound,
    #[error("recording is off in this meeting")]
    Disabled,
    /// The recording has ended, so it can't be resumed and no media can be added.
    #[error("recording has ended")]
    Ended,
    /// A hold protects the recording, its content and its meeting from deletion.
    #[error("recording is held")]
    Held,
    /// The participants of this recording were not told that it may be shared.
    #[error("recording can't be shared")]
    NotShareable,
    /// The meeting has the maximum number of recordings.
    #[error("meeting has too many recordings")]
    TooMany,
    #[error("the platform has created the meeting without recording")]
    ForbiddenByPlatform,
}

enum_layout!(RecordingRejection {
    73 since 2: NotFound,
    74 since 2: Disabled,
    75 since 2: Ended,
    76 since 2: Held,
    77 since 2: TooMany,
    210 since 3: NotShareable,
    520 since 5: ForbiddenByPlatform,
});
