//! Opens streams to other nodes.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use plenary_api::ports::peers::{PeerStream, Peers};
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, NodeStatus};
use tokio::time::Instant;

use super::exits::Exits;
use super::{ControlLink, StreamKind};

/// How long to wait for the connection to another node. Only the first stream has to wait for a new connection.
const OPEN_TIMEOUT: Duration = Duration::from_secs(3);

const RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// Opens streams of one kind.
pub(crate) struct PeerStreams {
    pub(crate) kind: StreamKind,
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) control: Arc<ControlLink>,
    pub(crate) this: NodeId,
    pub(crate) exits: Exits,
}

impl Peers for PeerStreams {
    fn open(&self, node: NodeId) -> BoxFuture<'_, io::Result<PeerStream>> {
        let unreachable = |reason: String| io::Error::new(io::ErrorKind::HostUnreachable, reason);
        Box::pin(async move {
            let until = now() + OPEN_TIMEOUT;
            loop {
                let state = self.directory.read_local();
                let record = state.node(node).filter(|record| record.status == NodeStatus::Up);
                let address = record.map(|record| record.addresses.control);
                let address = address.ok_or_else(|| unreachable(format!("node {node} is not up")))?;
                // Opening also waits while the other node has no free stream.
                let opened = tokio::time::timeout(OPEN_TIMEOUT, self.control.open_stream(self.kind, node, address));
                match opened.await.unwrap_or_else(|_| Err(format!("node {node} accepts no stream now"))) {
                    Ok(stream) => return Ok(stream),
                    Err(reason) if now() >= until => return Err(unreachable(reason)),
                    Err(_) => tokio::time::sleep(RETRY_INTERVAL).await,
                }
            }
        })
    }

    fn exit_of(&self, node: NodeId) -> Option<BoxFuture<'static, ()>> {
        let state = self.directory.read_local();
        let [address, own] = [node, self.this].map(|id| state.node(id).map(|record| record.addresses.http));
        // Nodes behind local proxies can all have the same loopback address.
        address.filter(|_| address != own).map(|address| self.exits.of(address))
    }
}

/// The only place where this module reads the clock.
fn now() -> Instant {
    Instant::now()
}
