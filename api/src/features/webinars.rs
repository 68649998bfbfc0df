//! Webinars: bringing attendees on stage. [`crate::hub`] and [`plenary_directory::state::Viewer`] hide the others from each other.

pub(crate) mod routes;
pub(crate) mod view;
