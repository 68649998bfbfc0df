//! The life of a cluster: start, failures and recovery.

mod cut_off;
mod failover;
mod moving;
mod panics;
mod placement;
mod recovery;
mod service_manager;
mod start;
