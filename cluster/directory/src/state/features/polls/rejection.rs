//! Why a command about polls is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PollRejection {
    #[error("poll not found")]
    NotFound,
    /// The poll is no longer a draft, so it can't be changed.
    #[error("poll is not a draft any more")]
    NotDraft,
    #[error("poll is not open")]
    NotOpen,
    /// The poll was opened in an earlier occurrence of the meeting.
    #[error("poll belongs to an earlier occurrence")]
    Over,
    /// The poll has too few or too many options, has duplicate options, or is a ranking with a correct answer.
    #[error("poll has invalid options")]
    Invalid,
    /// The choices don't match the options and the kind of the poll.
    #[error("these options can't be chosen")]
    VoteInvalid,
    /// The date has the maximum number of polls.
    #[error("meeting has too many polls")]
    TooMany,
    #[error("series has too many polls")]
    TooManyInSeries,
}

enum_layout!(PollRejection {
    45 since 2: NotFound,
    46 since 2: NotDraft,
    47 since 2: NotOpen,
    48 since 2: Over,
    49 since 2: Invalid,
    50 since 2: VoteInvalid,
    51 since 2: TooMany,
    561 since 6: TooManyInSeries,
});
