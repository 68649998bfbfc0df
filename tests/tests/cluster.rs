//! The life of a cluster: start, failures and recovery.

mod cut_off;
mod failover;
mod placement;
mod moving;
mod recovery;
mod service_manager;
mod start;
