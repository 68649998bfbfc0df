//! The errors for rejected commands about recordings.

use plenary_directory::state::{RECORDINGS_MAX, RecordingRejection};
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
            RecordingRejection::TooMany => Self::new(
                Code::Conflict,
                format!("a meeting can have at most {RECORDINGS_MAX} recordings: delete some of them"),
            ),
        }
    }
}
