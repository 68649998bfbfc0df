//! Finds the public address of a machine behind 1:1 NAT. The node's DNS names are the only source, so that it contacts
//! no STUN server or metadata service.
//!
//! Clients get the public address. Other nodes get both, because they may be in the same private network or not.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use tokio::net::{UdpSocket, lookup_host};
use tokio::time::timeout;

use crate::config::{Config, Tls};
use crate::link::reach::{is_private, is_public};
use crate::workers::driver::primary_address;

/// How long a lookup may delay the start. The system's resolver repeats a lost query after five seconds.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(6);

/// The pause after a failed lookup. Right after a boot, the resolver may not run yet.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// How long a datagram may take to the router and back.
const HAIRPIN_TIMEOUT: Duration = Duration::from_millis(500);

/// Sets `media.advertise` if it is empty and the node finds a public address. The media port must not be bound yet.
pub(crate) async fn advertise_media(config: &mut Config) {
    let (&[listen], []) = (config.media.listen.as_slice(), config.media.advertise.as_slice()) else { return };
    if let Some(public) = public_address(&config.tls, listen).await {
        tracing::info!(%public, "this machine is behind NAT; clients get its public address for media");
        config.media.advertise = vec![public];
    }
}

/// The name or address at which nodes in other networks may reach this one.
pub(crate) fn public_host(Config { tls, media, .. }: &Config) -> Option<String> {
    if !tls.node_domain.is_empty() {
        return Some(tls.node_domain.clone());
    }
    media.advertise.iter().find(|ip| tls.is_on() && ip.is_ipv4() && is_public(**ip)).map(IpAddr::to_string)
}

/// The public address of a free UDP port, if the port itself has a private address.
pub(crate) async fn public_address(tls: &Tls, listen: SocketAddr) -> Option<IpAddr> {
    let own = if listen.ip().is_unspecified() { primary_address()? } else { listen.ip() };
    if !listen.is_ipv4() || !is_private(own) {
        return None;
    }
    let (of_node, shared) = tokio::join!(resolve(&tls.node_domain), resolve(&tls.domain));
    if let [public] = of_node[..] {
        return Some(public);
    }
    // The shared name may also lead to other nodes or to a load balancer.
    find_own(listen, &[of_node, shared].concat()).await
}

/// The public IPv4 addresses of a name.
async fn resolve(name: &str) -> Vec<IpAddr> {
    if name.is_empty() {
        return Vec::new();
    }
    let lookup = async {
        loop {
            if let Ok(found) = lookup_host((name, 0)).await {
                return found;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    };
    let Ok(found) = timeout(LOOKUP_TIMEOUT, lookup).await else { return Vec::new() };
    found.map(|address| address.ip()).filter(|ip| ip.is_ipv4() && is_public(*ip)).collect()
}

/// Sends a datagram to each candidate, and returns the one whose datagram arrives at `listen`. This needs a router that
/// supports hairpinning (RFC 4787 §6).
async fn find_own(listen: SocketAddr, candidates: &[IpAddr]) -> Option<IpAddr> {
    if candidates.is_empty() {
        return None;
    }
    let (receiver, sender) = (UdpSocket::bind(listen).await.ok()?, UdpSocket::bind((listen.ip(), 0)).await.ok()?);
    let port = receiver.local_addr().ok()?.port();
    let probes: Vec<(IpAddr, [u8; 16])> = candidates.iter().map(|ip| (*ip, rand::random())).collect();
    for (ip, nonce) in &probes {
        // An address without a route is not this machine's.
        let _ = sender.send_to(nonce, (*ip, port)).await;
    }
    let arrival = async {
        loop {
            let mut received = [0; 16];
            receiver.recv(&mut received).await.ok()?;
            if let Some((ip, _)) = probes.iter().find(|(_, nonce)| *nonce == received) {
                return Some(*ip);
            }
        }
    };
    timeout(HAIRPIN_TIMEOUT, arrival).await.ok()?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_own_name_replaces_only_a_private_address_that_nobody_has_configured() {
        for (listen, advertise, name, expected) in [
            ("10.0.0.5:4520", "", "192.0.2.10", "192.0.2.10"),
            ("10.0.0.5:4520", "10.0.0.5", "192.0.2.10", "10.0.0.5"),
            ("10.0.0.5:4520", "", "127.0.1.1", ""),
            ("10.0.0.5:4520", "", "", ""),
            ("192.0.2.9:4520", "", "192.0.2.10", ""),
            ("127.0.0.1:4520", "", "192.0.2.10", ""),
        ] {
            let mut config = Config::default();
            // An address resolves to itself, without a name server.
            config.tls.node_domain = name.to_owned();
            config.media.listen = vec![listen.parse().unwrap()];
            config.media.advertise = advertise.parse().into_iter().collect();
            advertise_media(&mut config).await;
            assert_eq!(config.media.advertise.pop(), expected.parse().ok(), "{listen} {advertise} {name}");
        }
    }
}
