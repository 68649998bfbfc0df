//! Why a command about shared notes is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotesRejection {
    #[error("notes not found")]
    NotFound,
    #[error("notes are closed")]
    Closed,
    #[error("notes are full")]
    Full,
}

enum_layout!(NotesRejection { 580 since 6: NotFound, 581 since 6: Closed, 582 since 6: Full });
