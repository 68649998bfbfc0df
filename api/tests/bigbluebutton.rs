//! BigBlueButton's API, called as learning platforms call it.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod callbacks;
mod clients;
mod documents;
mod keys;
mod meetings;
mod parameters;
pub(crate) mod platform;
mod recordings;
mod settings;
mod telephone;
