//! Signalling, which all transports use. Each connection has a [`session`] state machine with a [`connection`] loop
//! around it. The [`crate::hub`] follows the directory for all sessions of the node.

pub(crate) mod activities;
pub(crate) mod connection;
mod entry;
mod internal_client;
mod pace;
mod placement;
mod prepared;
mod refusal;
mod resume;
pub(crate) mod session;

mod admission;
mod frame;
mod waiting;
mod wire;

pub(crate) use entry::{ForwardedId, NODE_URLS_SINCE, SharedSite};
pub(crate) use internal_client::{Incoming, InternalClient, connection_lost};
pub(crate) use pace::{CHANGE as COST_OF_CHANGE, JOIN as COST_OF_JOIN, OFFER as COST_OF_OFFER, Pace};
pub(crate) use refusal::refusal;
