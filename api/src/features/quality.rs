//! The quality history of participants, and the conclusions from it (`adr/0005-quality-history.md`).
//!
//! ```text
//! periods and moves in the directory ─► findings: what, when, whose fault ─► words
//! ```

mod findings;
mod history;
pub(crate) mod rating;
pub(crate) mod routes;
pub(crate) mod view;
mod words;

pub use findings::{Cause, Rating};
pub use history::MeetingQuality;
pub use view::QualitySummary;
