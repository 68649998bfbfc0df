//! The traits through which this crate reaches the rest of the node. The `plenary` crate implements them.

pub mod converter;
pub mod encoders;
pub mod ldap;
pub(crate) mod mapping;
pub mod media;
pub mod peers;
pub mod relays;
pub mod storage;
pub mod web;
