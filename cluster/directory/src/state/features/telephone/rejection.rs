//! Why a caller, or a command about a call, is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TelephoneRejection {
    /// The meeting has `telephone_enabled` off, or admits no guests.
    #[error("meeting is not open to callers")]
    NotOpen,
    /// The call has ended, or has expired.
    #[error("call not found")]
    CallNotFound,
    /// Another node has taken the call over.
    #[error("call has another generation")]
    WrongGeneration,
    #[error("too many calls are running")]
    TooManyCalls,
}

enum_layout!(TelephoneRejection {
    590 since 6: NotOpen,
    591 since 6: CallNotFound,
    592 since 6: WrongGeneration,
    593 since 6: TooManyCalls,
});
