//! Checks a node's addresses and ports before anything is created, and explains how to fix unusable ones.

use std::io::ErrorKind;
use std::net::{SocketAddr, UdpSocket};

use tokio::net::TcpListener;

use crate::config::Config;
use crate::gateway::{Port, Ports};
use crate::link::{Resolver, reach};
use crate::membership::advertised::Listener;
use crate::membership::identity::Origin;
use crate::workers::driver::{primary_address, primary_address_v6};

pub(super) async fn bind_http(config: &Config) -> anyhow::Result<(std::net::TcpListener, Listener)> {
    let wanted = config.http.listen;
    let listener = TcpListener::bind(wanted).await.map_err(|error| {
        anyhow::anyhow!(
            "HTTP port {wanted}: {error}; {}; set another with `http.listen` (`plenary dev`: --port); 0 picks a free one",
            bind_advice(&error)
        )
    })?;
    let bound = listener.local_addr()?;
    Ok((listener.into_std()?, Listener { bound, advertise: config.http.advertise.clone() }))
}

/// Binds the port that is only for Socket.IO, if there is one.
pub(super) async fn bind_socket_io(config: &Config) -> anyhow::Result<Option<TcpListener>> {
    let Some(wanted) = config.http.socket_io_listen else { return Ok(None) };
    let listener = TcpListener::bind(wanted).await;
    Ok(Some(listener.map_err(|error| bind_error("http.socket_io_listen", wanted, &error))?))
}

/// Binds the TLS port and the port that redirects to it, if the node serves TLS. If the system picks the TLS port, its
/// number goes into the configuration and the public URLs.
pub(super) fn bind_gateway(config: &mut Config) -> anyhow::Result<Option<Ports>> {
    if !config.tls.is_on() {
        return Ok(None);
    }
    let (listen, redirect_listen) = (config.tls.listen, config.tls.redirect_listen);
    let tls = Port::bind(listen).map_err(|error| bind_error("tls.listen", listen, &error))?;
    let redirect = Port::bind(redirect_listen).inspect_err(|error| {
        let problem = bind_error("tls.redirect_listen", redirect_listen, error);
        tracing::warn!(%problem, "plain HTTP is not redirected to HTTPS");
    });
    config.tls.listen = tls.address;
    config.derive_urls();
    Ok(Some(Ports { tls, redirect: redirect.ok() }))
}

/// Checks the remaining ports, and the addresses to announce, before the node bootstraps or joins a cluster. Returns
/// the control listener and its announced address, which a join request contains. If another process takes a port
/// between this check and the real bind, the node does not start.
pub(super) async fn check_addresses(
    config: &Config,
    origin: &Origin,
    resolver: &Resolver,
) -> anyhow::Result<(Listener, SocketAddr)> {
    let bound = check_port("control.listen", config.control.listen)?;
    let control = Listener { bound, advertise: config.control.advertise.clone() };
    check_port("media_link.listen", config.media_link.listen)?;
    // Check only the first worker's ports. The other workers use the following port numbers.
    for listen in &config.media.listen {
        check_port("media.listen", *listen)?;
    }
    for listen in config.media.tcp_addresses() {
        std::net::TcpListener::bind(listen).map_err(|error| bind_error("media.tcp", *listen, &error))?;
    }
    warn_without_route(config);
    let announced = control.address(resolver, None).await;
    if let Origin::Join { addresses, .. } = origin {
        let media_link = Listener { bound: config.media_link.listen, advertise: config.media_link.advertise.clone() };
        check_announced(addresses, "control", announced)?;
        check_announced(addresses, "media_link", media_link.address(resolver, None).await)?;
    }
    Ok((control, announced))
}

/// Warns if the node has to announce a loopback address because the machine has no default route.
fn warn_without_route(config: &Config) {
    let Config { http, control, media_link, .. } = config;
    let is_unknown = |listen: SocketAddr, is_set: bool| !is_set && listen.ip().is_unspecified();
    if (is_unknown(http.listen, http.advertise.is_some())
        || is_unknown(control.listen, control.advertise.is_some())
        || is_unknown(media_link.listen, media_link.advertise.is_some()))
        && primary_address().or_else(primary_address_v6).is_none()
    {
        tracing::warn!(
            "this machine has no default route, so other machines can't reach it: set `advertise` for each listener"
        );
    }
}

/// Warns of a list of proxies or balancers that includes every address.
pub(super) fn warn_of_unlimited_trust(Config { http, .. }: &Config) {
    for (key, ranges) in [("http.proxies", &http.proxies), ("http.proxy_protocol", &http.proxy_protocol)] {
        if ranges.iter().any(|range| range.prefix_len() == 0) {
            tracing::warn!(
                key,
                "any client can claim another address and evade its limits: list only your own proxies"
            );
        }
    }
}

/// Binds a UDP socket, returns its address and closes the socket.
fn check_port(key: &str, listen: SocketAddr) -> anyhow::Result<SocketAddr> {
    let socket = UdpSocket::bind(listen).map_err(|error| bind_error(key, listen, &error))?;
    Ok(socket.local_addr()?)
}

/// Checks that this node does not announce a loopback address to members on other machines.
fn check_announced(members: &[SocketAddr], section: &str, announced: SocketAddr) -> anyhow::Result<()> {
    let distant = members.iter().find(|member| announced.ip().is_loopback() && !reach::is_local(**member));
    anyhow::ensure!(
        distant.is_none(),
        "`{section}.listen`: the node at {member} is on another machine, which can't reach this one at {announced}; \
         listen on 0.0.0.0, or set `{section}.advertise` to this machine's address",
        member = distant.map(ToString::to_string).unwrap_or_default()
    );
    Ok(())
}

pub(super) fn bind_error(key: &str, listen: SocketAddr, error: &std::io::Error) -> anyhow::Error {
    anyhow::anyhow!("`{key}`: {listen}: {error}; {}", bind_advice(error))
}

fn bind_advice(error: &std::io::Error) -> &'static str {
    const ADVICE: [(ErrorKind, &str); 3] = [
        (ErrorKind::AddrInUse, "choose a free port, or stop the program that uses it (find it with `ss -tulpn`)"),
        (
            ErrorKind::AddrNotAvailable,
            "use an address of this machine, or 0.0.0.0 for all; put a public (NAT) address in `advertise` instead",
        ),
        (
            ErrorKind::PermissionDenied,
            "ports below 1024 need a capability; deploy/plenary.service grants it with AmbientCapabilities, and so does \
             `sudo setcap cap_net_bind_service=+ep $(command -v plenary)`",
        ),
    ];
    let advice = ADVICE.iter().find(|(kind, _)| *kind == error.kind());
    advice.map_or("use an address of this machine and a free port", |(_, advice)| advice)
}
