//! The errors for rejected commands about recordings.

use plenary_directory::state::{CUTS_MAX, RECORDINGS_MAX, RecordingRejection};
use plenary_protocol::ErrorCode;

use crate::http::problem::{Code, Problem};

impl From<RecordingRejection> for Problem {
    fn from(rejection: RecordingRejection) -> Self {
        match rejection {
            RecordingRejection::NotFound => Self::new(
                Code::RecordingNotFound,
                "there is no recording with this id that you can see: take the `id` from GET /api/meeting/:id/recordings. \
                 Participants see a recording only when it is `ready`, and not for hosts only",
            ),
            RecordingRejection::Disabled => Self::new(
                Code::RecordingDisabled,
                "recording is off in this meeting: a host can set `recording_enabled` in its `features`",
            ),
            RecordingRejection::ForbiddenByPlatform => Self::new(
                Code::RecordingDisabled,
                "the learning platform has created this meeting without recording: allow it there, and start a new meeting",
            ),
            RecordingRejection::Ended => Self::new(
                Code::RecordingEnded,
                "this recording has ended: start another one with POST /api/meeting/:id/recordings/start",
            ),
            RecordingRejection::Held => Self::new(
                Code::RecordingHeld,
                "a recording is on hold, which protects its meeting and related data, such as whiteboards: an \
                 administrator must set the recording's `hold` to false first",
            )
            .in_signalling(ErrorCode::AccessDenied),
            RecordingRejection::NotShareable => Self::new(
                Code::Conflict,
                "this recording was made before participants were told that hosts may share it: ask them, and pass \
                 on a download instead",
            ),
            RecordingRejection::NotPlayable => Self::new(
                Code::Conflict,
                "only a recording that can be played can be cut, transcribed or summarised: wait until it is `ready`",
            ),
            RecordingRejection::TooManyCuts => Self::of_field(
                Code::ValidationFailed,
                "cuts",
                "out_of_range",
                format!("a recording can have at most {CUTS_MAX} cuts, including deleted ones: join some of them"),
            ),
            RecordingRejection::NothingLeft => Self::of_field(
                Code::ValidationFailed,
                "cuts",
                "out_of_range",
                "`cuts` must leave at least a second of the recording: shorten them, or delete the recording",
            ),
            RecordingRejection::NotCut => Self::new(
                Code::Conflict,
                "only what is cut can be deleted for good: send stretches from the recording's current `cuts`",
            ),
            RecordingRejection::NoSummary => Self::new(
                Code::Conflict,
                "this recording has no summary, or it has changed since you read it: read it again with GET …/summary",
            ),
            RecordingRejection::LineNotFound => Self::new(
                Code::NotFound,
                "the transcript has no line with this id: take the `id` from GET …/recordings/:recording_id/transcript",
            ),
            RecordingRejection::TooMany => Self::of_limit(
                "recordings",
                RECORDINGS_MAX,
                format!("a meeting can have at most {RECORDINGS_MAX} recordings: delete some of them"),
            ),
        }
    }
}
