//! Keeps the machine's other users off a target's loopback port, where they could publish with its key.

use std::net::Ipv4Addr;

use anyhow::ensure;
use rustix::process::geteuid;
use tokio::net::{TcpListener, TcpStream};

/// The state of an open connection in `/proc/net/tcp` (`proc_net(5)`).
const ESTABLISHED: &str = "01";

/// Accepts one connection, which must come from a process of this node's user.
pub(super) async fn accept_own(listener: TcpListener) -> anyhow::Result<TcpStream> {
    let (stream, peer) = listener.accept().await?;
    let host = u32::from_ne_bytes(Ipv4Addr::LOCALHOST.octets());
    let ends =
        format!(" {host:08X}:{:04X} {host:08X}:{:04X} {ESTABLISHED} ", peer.port(), listener.local_addr()?.port());
    let sockets = tokio::fs::read_to_string("/proc/self/net/tcp").await?;
    // The queues, the timer and the retransmissions precede the user.
    let user = sockets.split_once(&ends).and_then(|(_, rest)| rest.split_whitespace().nth(3)?.parse().ok());
    ensure!(peer.ip() == Ipv4Addr::LOCALHOST && user == Some(geteuid().as_raw()), "another user has taken its port");
    Ok(stream)
}
