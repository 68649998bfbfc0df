//! Sends the leader's heartbeats. openraft can do this itself, but it uses one setting for both the interval and the
//! timeout of a response. Distant members need a long timeout, and the leader's lease needs a short interval.

use std::sync::Weak;

use openraft::async_runtime::watch::WatchReceiver;

use super::config::HEARTBEAT_INTERVAL;
use super::node::RaftNode;
use crate::runtime::{now, sleep_until};

pub(super) async fn run(node: Weak<RaftNode>) {
    let Some(mut role) = node.upgrade().map(|node| node.raft.server_metrics()) else { return };
    loop {
        while !role.borrow_watched().state.is_leader() {
            if role.changed().await.is_err() {
                return;
            }
        }
        let next = now() + HEARTBEAT_INTERVAL;
        match node.upgrade() {
            Some(node) if node.raft.trigger().heartbeat().await.is_ok() => {}
            Some(_) | None => return,
        }
        sleep_until(next).await;
    }
}
