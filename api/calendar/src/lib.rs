//! Time zones, recurring meetings and iCalendar files (RFC 5545). This crate has no I/O and no clock.

mod content_lines;
pub mod ical;
pub mod occurrences;
pub mod rule;
pub mod series;
pub mod tzdb;
mod vtimezone;
pub mod zone;
