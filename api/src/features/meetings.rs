//! Meetings: scheduling, lifecycle, occurrences and the event feed.

pub(crate) mod calendar;
pub(crate) mod create;
pub mod deserted;
pub(crate) mod draft;
pub(crate) mod events;
mod invitation_link;
pub(crate) mod lifecycle;
pub(crate) mod list;
pub(crate) mod occurrences;
pub(crate) mod routes;
pub(crate) mod view;
