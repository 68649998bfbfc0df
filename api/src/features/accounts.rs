//! Accounts, sign-in, API keys, guest tokens and user search.

mod application;
mod errors;
pub(crate) mod guest;
pub(crate) mod import;
pub(crate) mod invitations;
pub(crate) mod keys;
pub(crate) mod names;
pub(crate) mod people;
mod platform_trust;
pub(crate) mod routes;
pub(crate) mod sign_in;
mod unlisted;
pub(crate) mod users;
pub(crate) mod view;
