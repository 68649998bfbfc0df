//! Sends the leader's heartbeats. openraft can do this itself, but it uses one setting for both the interval and the
//! timeout of a response. Distant members need a long timeout, and the leader's lease needs a short interval.

use std::sync::Weak;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;

use super::config::HEARTBEAT_INTERVAL;
use super::idle::{Activity, IDLE_INTERVAL};
use super::node::RaftNode;
use crate::runtime::{Instant, now, sleep_until};

/// The longest round trip at which the lease has time to spare for slower heartbeats.
const NEARBY: Duration = Duration::from_millis(50);

pub(super) async fn run(node: Weak<RaftNode>) {
    let Some(mut role) = node.upgrade().map(|node| node.raft.server_metrics()) else { return };
    let mut activity = Activity::default();
    loop {
        while !role.borrow_watched().state.is_leader() {
            if role.changed().await.is_err() {
                return;
            }
        }
        let next = match node.upgrade() {
            Some(node) if node.raft.trigger().heartbeat().await.is_ok() => next_heartbeat(&node, &mut activity),
            Some(_) | None => return,
        };
        sleep_until(next).await;
    }
}

fn next_heartbeat(node: &RaftNode, activity: &mut Activity) -> Instant {
    let state = node.read_state();
    // Other nodes than voters may be further away, or hear from the leader only indirectly.
    let are_all_near = || node.longest_round_trip() <= NEARBY && state.node_count() <= node.voters().len();
    if activity.is_idle(&state) && are_all_near() { node.next_tick(IDLE_INTERVAL) } else { now() + HEARTBEAT_INTERVAL }
}
