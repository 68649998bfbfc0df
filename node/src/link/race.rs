//! Connects to a node that may be at one of several addresses.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use quinn::Connection;

use super::reach::{is_private, is_public};

/// How much earlier private addresses are tried than public ones, for whose traffic cloud providers charge.
const HEAD_START: Duration = Duration::from_millis(50);

/// Tries all addresses concurrently, and returns the first connection that reaches the node. The certificate
/// identifies the node, so a stale address that now belongs to another node is harmless. The error lists the failures
/// of all addresses.
pub(crate) async fn first_connected<F>(
    addresses: Vec<SocketAddr>,
    connect: impl Fn(SocketAddr) -> F,
) -> Result<Connection, String>
where
    F: Future<Output = Result<Connection, String>>,
{
    let has_private = addresses.iter().any(|address| is_private(address.ip()));
    let attempt = |address: SocketAddr| {
        let connecting = connect(address);
        async move {
            if has_private && is_public(address.ip()) {
                tokio::time::sleep(HEAD_START).await;
            }
            connecting.await
        }
    };
    let mut attempts: FuturesUnordered<_> = addresses.into_iter().map(attempt).collect();
    let mut reasons = Vec::new();
    while let Some(outcome) = attempts.next().await {
        match outcome {
            Ok(connection) => return Ok(connection),
            Err(reason) => reasons.push(reason),
        }
    }
    Err(reasons.join("; "))
}

/// The remote address of a connection. Undoes the mapping of IPv4 addresses on a dual-stack endpoint.
pub(crate) fn remote(connection: &Connection) -> SocketAddr {
    canonical(connection.remote_address())
}

fn canonical(address: SocketAddr) -> SocketAddr {
    match address.ip() {
        IpAddr::V6(ip) => SocketAddr::new(ip.to_canonical(), address.port()),
        IpAddr::V4(_) => address,
    }
}
