//! Webinars: bringing attendees on stage. [`crate::hub`] and [`crate::auth::viewer`] hide the others from each other.

pub(crate) mod routes;
pub(crate) mod view;
