//! The errors for rejected commands about streams.

use plenary_directory::state::{Rejection, STREAM_TARGETS_MAX, StreamRejection};

use crate::http::problem::{Code, Problem};

impl From<StreamRejection> for Problem {
    fn from(rejection: StreamRejection) -> Self {
        match rejection {
            StreamRejection::Running => Self::new(
                Code::StreamRunning,
                "this meeting is already being streamed: add a target to its stream, or stop it first",
            ),
            StreamRejection::NotRunning => Self::new(
                Code::NoStream,
                "this meeting is not being streamed: a host can start with POST /api/meeting/:id/stream/start",
            ),
            StreamRejection::Encrypted => Self::new(
                Self::from(Rejection::MeetingEncrypted).code,
                "an end-to-end encrypted meeting can't be streamed: use a meeting without `e2ee`",
            ),
            StreamRejection::TooMany { limit } => Self::new(
                Code::QuotaReached,
                format!(
                    "your organisation has reached its limit of {limit} running streams: stop one, or ask the \
                     operator to raise `streaming.tenant_streams`"
                ),
            ),
            StreamRejection::TooManyTargets => Self::of_limit(
                "stream_targets",
                STREAM_TARGETS_MAX,
                format!("a stream can have at most {STREAM_TARGETS_MAX} targets: remove one first"),
            ),
            StreamRejection::TargetNotFound => Self::new(
                Code::NotFound,
                "the stream has no such target: take the `id` from GET /api/meeting/:id/stream",
            ),
        }
    }
}
