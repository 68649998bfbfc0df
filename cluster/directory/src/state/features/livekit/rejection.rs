//! Why a command about LiveKit's keys is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum LiveKitRejection {
    #[error("the tenant has the maximum number of LiveKit keys")]
    TooManyKeys,
}

enum_layout!(LiveKitRejection {
    232 since 3: TooManyKeys,
});
