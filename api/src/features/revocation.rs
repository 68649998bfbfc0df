//! Ending a user's access, with the keys, invitations, webhooks and links that they have made.

mod review;
pub(crate) mod routes;
pub(crate) mod view;
