//! Many clients use real nodes that are killed, cut off, flooded or overloaded.

mod busy_workers;
mod churn;
mod lost_nodes;
mod overload;
mod quotas;
mod rush;
mod sick_nodes;
mod slow_disks;
mod stalled_node;
mod votes;
mod whiteboards;
