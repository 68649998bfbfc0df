//! The directory: the replicated state, and the interface through which it is read and changed.
//!
//! This crate has no I/O. `plenary-cluster` implements [`directory::Directory`] with Raft and stores the state on disk.

/// Whether a bug is planted. Always false, unless a simulation on this thread has planted it (see `planted::Bug`).
#[cfg(feature = "simulation")]
#[macro_export]
macro_rules! planted {
    ($bug:ident) => {
        $crate::planted::is_planted($crate::planted::Bug::$bug)
    };
}
#[cfg(not(feature = "simulation"))]
#[macro_export]
macro_rules! planted {
    ($bug:ident) => {
        false
    };
}

pub mod changes;
pub mod claims;
pub mod clock;
pub mod directory;
pub mod format;
pub mod local;
pub mod placement;
#[cfg(feature = "simulation")]
pub mod planted;
pub mod record;
pub mod search;
pub mod state;

pub use plenary_model as model;
