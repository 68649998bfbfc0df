//! Participants: joining, rejoining, roles, attributes and the audience.

pub(crate) mod attribute_rules;
pub(crate) mod attributes;
pub(crate) mod audience;
pub(crate) mod join;
mod preview;
pub(crate) mod refusals;
pub(crate) mod rejoin;
pub(crate) mod routes;
pub(crate) mod view;
pub(crate) mod webrtc;
