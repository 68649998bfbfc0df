//! Many clients use real nodes that are killed, cut off, flooded or overloaded.

mod churn;
mod overload;
mod quotas;
mod votes;
mod whiteboards;
