//! Checks, before admission, that members can reach the control address that a joining node announces. Otherwise the
//! cluster would wait for a node that never responds, and the node would wait for a leader that can't reach it.
//!
//! The member sends datagrams to the address. The joining node responds from a plain UDP socket, since its control
//! endpoint needs the certificate that it is still requesting. It responds only to datagrams derived from the join
//! token.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

pub(crate) use plenary_api::settings::is_public;
use sha2::{Digest, Sha256};
use tokio::net::UdpSocket;

use super::token::JoinToken;

/// The number of attempts that the member makes, since datagrams can be lost.
const ATTEMPTS: usize = 5;

/// How long each attempt waits for the response.
const WAIT: Duration = Duration::from_millis(400);

/// Derives a datagram from the token. Requests and responses differ, so that a socket never answers itself.
fn message(kind: &str, token: &JoinToken) -> Vec<u8> {
    Sha256::digest(format!("{kind} {token}")).to_vec()
}

/// Responds to reachability checks on `socket`. Never returns.
pub(crate) async fn respond(socket: &UdpSocket, token: &JoinToken) {
    let (question, answer) = (message("reach?", token), message("reached", token));
    let mut buffer = [0; 64];
    loop {
        match socket.recv_from(&mut buffer).await {
            Ok((length, from)) if buffer[..length] == question => {
                // The member asks again if this is lost.
                let _ = socket.send_to(&answer, from).await;
            }
            Ok(_) => {}
            // Retry after errors, such as an ICMP error because the other side has closed its port.
            Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
        }
    }
}

/// Whether the joining node with this token responds at `address`.
pub(crate) async fn is_reached(address: SocketAddr, token: &JoinToken) -> bool {
    let any = if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let Ok(socket) = UdpSocket::bind(SocketAddr::new(any, 0)).await else { return false };
    let (question, answer) = (message("reach?", token), message("reached", token));
    for _ in 0..ATTEMPTS {
        // Ignore errors: sending fails while the network is unreachable, which may be temporary.
        let _ = socket.send_to(&question, address).await;
        let answered = async {
            let mut buffer = [0; 64];
            loop {
                if let Ok((length, _)) = socket.recv_from(&mut buffer).await
                    && buffer[..length] == answer
                {
                    return;
                }
                tokio::task::yield_now().await;
            }
        };
        if tokio::time::timeout(WAIT, answered).await.is_ok() {
            return true;
        }
    }
    false
}

/// Whether other machines can reach an address, but only from the same network.
pub(crate) fn is_private(ip: IpAddr) -> bool {
    !is_public(ip) && !ip.to_canonical().is_loopback()
}

/// Whether an address belongs to this machine.
pub(crate) fn is_local(address: SocketAddr) -> bool {
    std::net::UdpSocket::bind(SocketAddr::new(address.ip(), 0)).is_ok()
}
