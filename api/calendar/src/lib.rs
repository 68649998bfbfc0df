//! Recurring meetings and iCalendar files (RFC 5545). This crate has no I/O and no clock.

mod content_lines;
pub mod ical;
pub mod occurrences;
pub mod rule;
pub mod series;
mod time_zone;
