//! Why a command about files is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum FileRejection {
    /// The file doesn't exist, was already sent, or is not visible to this participant.
    #[error("file not found")]
    NotFound,
    /// Only its owner and hosts can delete a file.
    #[error("file belongs to another participant")]
    NotOwner,
}

enum_layout!(FileRejection {
    55 since 2: NotFound,
    56 since 2: NotOwner,
});
