//! The errors for rejected commands about polls.

use plenary_directory::model::{PollContent, PollKind};
use plenary_directory::state::{POLLS_MAX, PollRejection, SERIES_POLLS_MAX};

use crate::http::problem::{Code, Problem};

impl From<PollRejection> for Problem {
    fn from(rejection: PollRejection) -> Self {
        match rejection {
            PollRejection::NotFound => Self::new(
                Code::PollNotFound,
                "there is no poll with this id: take the `id` from GET /api/meeting/:id/polls",
            ),
            PollRejection::NotDraft => Self::new(
                Code::Conflict,
                "the poll is not a draft, so only `status` and `results_for` can change: create another poll instead",
            ),
            PollRejection::NotOpen => {
                Self::new(Code::PollNotOpen, "the poll is not open: a host can set its `status` to `open`")
            }
            PollRejection::Over => Self::new(
                Code::Conflict,
                "this poll belongs to an earlier occurrence of the meeting: create another poll instead",
            ),
            PollRejection::Invalid => {
                Self::of_field(Code::ValidationFailed, "options", "invalid", "`options` don't fit this poll")
            }
            PollRejection::VoteInvalid => {
                Self::of_field(Code::ValidationFailed, "choices", "invalid", "`choices` don't fit this poll")
            }
            PollRejection::TooMany => Self::of_limit(
                "polls_per_date",
                POLLS_MAX,
                format!("a date can have at most {POLLS_MAX} polls: delete some of them"),
            ),
            PollRejection::TooManyInSeries => Self::of_limit(
                "polls_per_series",
                SERIES_POLLS_MAX,
                format!("a series can have at most {SERIES_POLLS_MAX} polls: delete some, or schedule a new series"),
            ),
        }
    }
}

/// The cause of [`PollRejection::Invalid`].
pub(super) fn options_fault(content: &PollContent) -> Option<String> {
    let texts: Vec<&str> = content.options.iter().map(|option| option.text.as_str()).collect();
    if let Some(text) = repeated(&texts) {
        return Some(format!("`options` has \"{text}\" twice: change or remove one of them"));
    }
    let is_ranked_quiz = content.kind == PollKind::Ranking && content.is_quiz();
    is_ranked_quiz.then(|| "a ranking has no correct answer: send `options` without `correct`".to_owned())
}

/// The cause of [`PollRejection::VoteInvalid`].
pub(super) fn vote_fault(content: &PollContent, choices: &[u8]) -> Option<String> {
    let count = content.options.len();
    if let Some(choice) = choices.iter().find(|choice| usize::from(**choice) >= count) {
        return Some(format!("`choices` has {choice}, but the options are numbered from 0 to {}", count - 1));
    }
    if let Some(choice) = repeated(choices) {
        return Some(format!("`choices` has {choice} twice: send each option once"));
    }
    match content.kind {
        PollKind::Single => Some("this poll allows only one choice: send one number in `choices`".to_owned()),
        PollKind::Ranking => Some(format!("a ranking needs all {count} options in `choices`, in order of preference")),
        PollKind::Multiple => None,
    }
}

fn repeated<T: PartialEq>(items: &[T]) -> Option<&T> {
    items.iter().enumerate().find(|(at, item)| items[..*at].contains(item)).map(|(_, item)| item)
}
