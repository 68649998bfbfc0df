//! Why a command about streams is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum StreamRejection {
    #[error("meeting already has a stream")]
    Running,
    #[error("stream is not running")]
    NotRunning,
    #[error("encrypted meetings can't be streamed")]
    Encrypted,
    #[error("tenant has reached its quota of {limit} streams")]
    TooMany { limit: u32 },
    #[error("stream has too many targets")]
    TooManyTargets,
    #[error("target not found")]
    TargetNotFound,
}

enum_layout!(StreamRejection {
    360 since 4: Running,
    361 since 4: NotRunning,
    362 since 4: Encrypted,
    363 since 4: TooMany { limit },
    364 since 4: TooManyTargets,
    365 since 4: TargetNotFound,
});
