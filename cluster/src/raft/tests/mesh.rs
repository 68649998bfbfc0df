//! The in-memory network of these tests. It calls the other member directly, unless a node is partitioned.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{BoxFuture, FutureExt};
use parking_lot::Mutex;
use plenary_directory::clock::Clock;
use plenary_directory::model::{NodeId, Timestamp};

use crate::raft::{RaftNode, Rpc, RpcError};

#[derive(Clone, Default)]
pub(super) struct Mesh(Arc<Inner>);

#[derive(Default)]
struct Inner {
    members: Mutex<BTreeMap<NodeId, Weak<RaftNode>>>,
    /// Members without any connection.
    isolated: Mutex<BTreeSet<NodeId>>,
    /// Members that can send requests but can't be reached.
    unreachable: Mutex<BTreeSet<NodeId>>,
    /// The offset of each member's wall clock in milliseconds.
    clock_errors: Mutex<BTreeMap<NodeId, i64>>,
    /// How many more responses to forwarded proposals to drop.
    responses_to_lose: AtomicU32,
}

impl Mesh {
    pub(super) fn connection(&self, from: NodeId) -> Arc<dyn Rpc> {
        Arc::new(Connection { from, mesh: self.clone() })
    }

    pub(super) fn join(&self, node: &Arc<RaftNode>) {
        self.0.members.lock().insert(node.id(), Arc::downgrade(node));
    }

    pub(super) fn leave(&self, node: NodeId) {
        self.0.members.lock().remove(&node);
    }

    /// The wall clock of a member.
    pub(super) fn clock(&self, node: NodeId) -> Clock {
        let mesh = self.clone();
        Clock::from_fn(move || {
            let error = mesh.0.clock_errors.lock().get(&node).copied().unwrap_or(0);
            Timestamp::from_millis(Clock::system().now().millis() + error)
        })
    }

    /// Sets a member's wall clock ahead by `millis` milliseconds.
    pub(super) fn set_clock_error(&self, node: NodeId, millis: i64) {
        self.0.clock_errors.lock().insert(node, millis);
    }

    pub(super) fn isolate(&self, node: NodeId) {
        self.0.isolated.lock().insert(node);
    }

    pub(super) fn make_unreachable(&self, node: NodeId) {
        self.0.unreachable.lock().insert(node);
    }

    pub(super) fn heal(&self) {
        self.0.isolated.lock().clear();
        self.0.unreachable.lock().clear();
    }

    pub(super) fn lose_responses(&self, count: u32) {
        self.0.responses_to_lose.store(count, Ordering::SeqCst);
    }

    pub(super) fn responses_to_lose(&self) -> u32 {
        self.0.responses_to_lose.load(Ordering::SeqCst)
    }

    fn connected_node(&self, from: NodeId, target: NodeId) -> Option<Arc<RaftNode>> {
        let isolated = self.0.isolated.lock();
        if isolated.contains(&from) || isolated.contains(&target) || self.0.unreachable.lock().contains(&target) {
            return None;
        }
        self.0.members.lock().get(&target)?.upgrade()
    }

    /// Whether to drop the response to this request. Forwarded proposals are recognised by their kind byte, which is 6.
    fn loses_response(&self, request: &Bytes) -> bool {
        let one_less = |left: u32| left.checked_sub(1);
        request.get(1) == Some(&6)
            && self.0.responses_to_lose.try_update(Ordering::SeqCst, Ordering::SeqCst, one_less).is_ok()
    }
}

/// One member's connection to the network.
struct Connection {
    from: NodeId,
    mesh: Mesh,
}

impl Rpc for Connection {
    fn call(
        &self,
        target: NodeId,
        _address: SocketAddr,
        request: Bytes,
        deadline: Duration,
    ) -> BoxFuture<'_, Result<Bytes, RpcError>> {
        async move {
            let Some(node) = self.mesh.connected_node(self.from, target) else {
                return Err(RpcError::Unreachable { target, reason: "cut off".to_owned() });
            };
            let lost = self.mesh.loses_response(&request);
            match tokio::time::timeout(deadline, node.handle(self.from, request)).await {
                Ok(_) if lost => Err(RpcError::Timeout { target }),
                Ok(response) => response.map_err(|reason| RpcError::Refused { target, reason }),
                Err(_) => Err(RpcError::Timeout { target }),
            }
        }
        .boxed()
    }
}
