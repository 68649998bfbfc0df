//! The life of a cluster: bootstrap, membership, keys and faults.

mod addresses;
mod balance;
mod bootstrap;
mod chaos;
mod clocks;
mod detection;
mod full_disk;
mod keys;
mod membership;
mod settings;
mod tree;
mod unauthorized_peers;
