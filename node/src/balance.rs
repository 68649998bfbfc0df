//! Moves clients to other nodes when this one is overloaded or about to stop.

pub(crate) mod cpu;
pub(crate) mod drain;
mod join_cost;
pub(crate) mod load;
mod shedder;
mod usage;
