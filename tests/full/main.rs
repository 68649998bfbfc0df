//! Tests with real nodes that take long, or need root or other servers. Only `scripts/test --full` runs them.

mod cluster;
mod erasure;
mod faults;
mod files;
mod invalid_input;
mod joins_and_leaves;
mod limits;
mod load;
mod model_servers;
mod network;
mod quality;
mod recordings;
mod saml;
mod term;
mod turn;
mod viewers;
mod webhooks;
mod whiteboards;
