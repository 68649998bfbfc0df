//! More QUIC connections for the video of a busy link. One connection is encrypted by one core at a time, and networks
//! give one UDP flow a single queue, and often a limit of its own.
//!
//! The receiving node opens them, each from a new socket, so that reading is spread too. They carry only datagrams, and
//! only towards that node. All pass through the link's one [`Driver`], and so share its rate. A flow that can't be opened,
//! or that breaks, leaves its video to the others.

use std::sync::Arc;

use quinn::Connection;
use tokio::runtime::Handle;

use super::dial::Dialler;
use super::driver::Driver;
use super::pump;

/// The most flows in each direction, besides the link's own connection.
pub(crate) const MAX_FLOWS: usize = 16;

/// How many flows this node opens: one for each link thread, if there are several.
pub(crate) fn wanted() -> usize {
    match Handle::current().metrics().num_workers() {
        1 => 0,
        threads => threads.min(MAX_FLOWS),
    }
}

/// Opens a flow once the link is busy, and reads it. Ends only with the link.
pub(crate) async fn receive(driver: Arc<Driver>, dialler: Arc<Dialler>) {
    driver.busy.cancelled().await;
    let node = driver.peer.node;
    let address = driver.peer.desired.borrow().unwrap_or_else(|| driver.sender.connection.remote_address());
    let ended = match dialler.open_flow(node, address).await {
        Ok(connection) => {
            driver.sender.add_incoming_flow(connection.clone());
            pump::read_datagrams(&connection, &driver).await.to_string()
        }
        Err(reason) => reason,
    };
    tracing::info!(peer = %node, reason = ended, "a media link continues without one of its extra flows");
    std::future::pending().await
}

/// Sends video on a flow that the peer has opened. Ends only with the link.
pub(crate) async fn send(driver: Arc<Driver>, connection: Connection) {
    if let Some(mut queue) = driver.sender.add_outgoing_flow(connection.clone()) {
        let write = async {
            while let Some(datagrams) = queue.recv().await {
                driver.sender.write(&connection, datagrams, &driver.peer.counters);
            }
        };
        tokio::select! {
            () = write => {}
            _ = connection.closed() => {}
        }
    }
    drop(connection);
    std::future::pending().await
}
