//! A user's meetings as their home page lists them: live, upcoming and past ones, and recordings.
//!
//! These lists use only what stays in memory of archived meetings. They scan all meetings of the user, which is why they
//! run in the background.

pub(crate) mod budget;
mod calls;
mod hidden;
pub(crate) mod listing;
mod past;
mod recordings;
pub(crate) mod routes;
mod upcoming;
mod view;
