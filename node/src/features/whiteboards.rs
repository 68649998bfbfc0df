//! Resynchronises whiteboards with a node that was unreachable: each side sends the changes that the other has missed.
//! Other notices of the room bus are not resent, since they are only relevant when they happen.

#[cfg(test)]
pub(super) mod testing;

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::features::whiteboards::{MissedDrawing, Whiteboards};
use plenary_api::room_bus::Element;
use plenary_cluster::raft::RpcError;
use plenary_directory::model::NodeId;
use plenary_directory::state::State;
use tokio::time::{Instant, sleep};

use crate::link::request_tag;
use crate::link::room_bus::NoticeSender;

/// How often to check whether a node is reachable again.
const CONTACT_INTERVAL: Duration = Duration::from_millis(50);

/// The timeout of an exchange. A whiteboard can be as large as 16 MiB.
const TIMEOUT: Duration = Duration::from_secs(10);

/// How many whiteboards are compared with a node at the same time.
const MAX_CONCURRENT_EXCHANGES: usize = 8;

/// Waits until a node that has missed notices is reachable, then synchronises the whiteboards that are open on both
/// nodes. Returns the node's id when that is done, or when the nodes no longer share a whiteboard.
pub(crate) async fn catch_up(sender: &NoticeSender, whiteboards: &Whiteboards, node: NodeId) -> NodeId {
    loop {
        let state = sender.directory.read_local();
        if !whiteboards.any_open(|meeting| sender.shares(&state, meeting, node)) {
            return node;
        }
        if let Some(address) = state.control_address(node)
            && sender.is_reachable(node, address).await
        {
            match exchange_all(sender, whiteboards, node, address).await {
                // Don't retry after a refusal. The other node gets the missing changes from the directory.
                Ok(()) | Err(RpcError::Refused { .. }) => return node,
                Err(error @ (RpcError::Unreachable { .. } | RpcError::Timeout { .. })) => {
                    tracing::debug!(%node, %error, "could not synchronise whiteboards with a node yet");
                }
            }
        }
        sleep(CONTACT_INTERVAL).await;
    }
}

async fn exchange_all(
    sender: &NoticeSender,
    whiteboards: &Whiteboards,
    node: NodeId,
    address: SocketAddr,
) -> Result<(), RpcError> {
    let state = sender.directory.read_local();
    let missed = whiteboards.missed_drawings(&state, |meeting| sender.shares(&state, meeting, node));
    let exchanges = stream::iter(missed).map(|drawing| exchange(sender, whiteboards, node, address, drawing));
    exchanges.buffer_unordered(MAX_CONCURRENT_EXCHANGES).try_collect().await
}

async fn exchange(
    sender: &NoticeSender,
    whiteboards: &Whiteboards,
    node: NodeId,
    address: SocketAddr,
    missed: MissedDrawing,
) -> Result<(), RpcError> {
    let mut request = vec![request_tag::WHITEBOARD];
    serde_json::to_writer(&mut request, &missed).expect("drawings are plain data");
    let response = sender.rpc.call(node, address, request.into(), TIMEOUT).await?;
    // A newer node may send elements that this one can't parse. They arrive later through the directory.
    let newer: Vec<Element> = serde_json::from_slice(&response).unwrap_or_default();
    whiteboards.receive(missed.whiteboard, &newer, Instant::now());
    Ok(())
}

/// Applies the changes that this node has missed, and responds with those that the other node has missed.
pub(crate) fn answer(whiteboards: &Whiteboards, state: &State, request: &Bytes) -> Result<Bytes, String> {
    let missed: MissedDrawing =
        serde_json::from_slice(request.get(1..).unwrap_or_default()).map_err(|error| error.to_string())?;
    let newer = whiteboards.exchange_drawings(state, &missed, Instant::now());
    serde_json::to_vec(&newer).map(Bytes::from).map_err(|error| error.to_string())
}
