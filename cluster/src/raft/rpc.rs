//! Requests between members. This crate encodes and decodes them; the node's QUIC control link carries them.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{BoxFuture, FutureExt};
use plenary_directory::model::NodeId;

use super::wire::{Kind, encode_request};

/// Why a call failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RpcError {
    /// There is no connection to the target; the request was certainly not handled.
    #[error("node {target} can't be reached: {reason}")]
    Unreachable {
        /// The called node.
        target: NodeId,
        /// The transport's error.
        reason: String,
    },
    /// The request may or may not have been handled.
    #[error("node {target} did not answer in time")]
    Timeout {
        /// The called node.
        target: NodeId,
    },
    /// The target refused the request.
    #[error("node {target} refused: {reason}")]
    Refused {
        /// The called node.
        target: NodeId,
        reason: String,
    },
}

/// A transport for requests between members.
pub trait Rpc: Send + Sync + 'static {
    /// Sends `request` to `target` at `address`, and waits for the response until `deadline`.
    fn call(
        &self,
        target: NodeId,
        address: SocketAddr,
        request: Bytes,
        deadline: Duration,
    ) -> BoxFuture<'_, Result<Bytes, RpcError>>;

    /// The measured round trip to `target`; `None` without a connection to it.
    fn round_trip(&self, _target: NodeId) -> Option<Duration> {
        Some(Duration::ZERO)
    }

    /// Whether `target` responds to a probe before `deadline`. A transport can override this with something cheaper
    /// than a call.
    fn probe(&self, target: NodeId, address: SocketAddr, deadline: Duration) -> BoxFuture<'_, bool> {
        async move {
            let Ok(request) = encode_request(Kind::Probe, &()) else { return false };
            self.call(target, address, request, deadline).await.is_ok()
        }
        .boxed()
    }
}
