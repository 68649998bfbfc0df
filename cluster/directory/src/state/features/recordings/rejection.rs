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
    /// Only a recording that has been finished can be cut, transcribed or summarised.
    #[error("recording can't be played")]
    NotPlayable,
    #[error("recording has too many cuts")]
    TooManyCuts,
    #[error("cuts leave nothing of the recording")]
    NothingLeft,
    /// Only what is cut already can be deleted for good.
    #[error("stretch is not cut")]
    NotCut,
    #[error("recording has no summary")]
    NoSummary,
    #[error("line of the transcript not found")]
    LineNotFound,
}

enum_layout!(RecordingRejection {
    73 since 2: NotFound,
    74 since 2: Disabled,
    75 since 2: Ended,
    76 since 2: Held,
    77 since 2: TooMany,
    210 since 3: NotShareable,
    520 since 5: ForbiddenByPlatform,
    550 since 6: NotPlayable,
    551 since 6: TooManyCuts,
    552 since 6: NothingLeft,
    553 since 6: NotCut,
    554 since 6: NoSummary,
    555 since 6: LineNotFound,
});
