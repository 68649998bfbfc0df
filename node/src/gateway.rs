//! The TLS port. It carries HTTPS, ICE-TCP and TURN on one address, because many firewalls pass only TCP 443.
//!
//! ```text
//!                      ┌─ a frame length ───────────────────────────────────▶ ICE-TCP
//! accept ─ first byte ─┼─ a letter ─────────────────────────────────────────▶ redirect to HTTPS
//!                      └─ TLS ─ handshake ─ ALPN, or else the first byte ─┬─▶ HTTP/1.1, HTTP/2
//!                                                                         ├─▶ TURN
//!                                                                         └─▶ ACME challenge: closed
//! ```
//!
//! The gateway consumes no bytes of these protocols. It sorts each connection in a task of its own and within a
//! deadline, so a slow client delays nobody else.

mod connection;
mod ports;
mod protocol;
mod sorter;
#[cfg(test)]
mod tests;

use std::net::SocketAddr;
use std::sync::Arc;

use parking_lot::Mutex;
use plenary_api::{AddressLimit, ClientListener, HttpsListener, HttpsRedirect};
use rustls::server::ResolvesServerCert;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

pub use connection::Connection;
pub use ports::{Port, Ports};

use crate::config::Config;
use sorter::Sorter;

/// The number of ICE-TCP or TURN connections that can wait for their server.
const BACKLOG: usize = 256;

/// The open TLS port, and the port that redirects to it. Dropping the gateway closes both.
pub struct Gateway {
    address: SocketAddr,
    redirect_address: Option<SocketAddr>,
    https: HttpsListener,
    ice_tcp: Mutex<Option<mpsc::Receiver<(TcpStream, SocketAddr)>>>,
    turn: Mutex<Option<mpsc::Receiver<Connection>>>,
    /// Keeps the channels open after [`Self::stop_accepting`], so that their servers go on serving.
    _sorter: Arc<Sorter>,
    closed: CancellationToken,
    _tasks: JoinSet<()>,
}

impl Gateway {
    /// Starts accepting connections. Handshakes fail until `certificates` has a certificate.
    #[must_use]
    pub fn start(ports: Ports, config: &Config, certificates: Arc<dyn ResolvesServerCert>) -> Self {
        let (to_https, https) = HttpsListener::channel();
        let ((to_ice_tcp, ice_tcp), (to_turn, turn)) = (mpsc::channel(BACKLOG), mpsc::channel(BACKLOG));
        let sorter = Arc::new(Sorter {
            tls: sorter::acceptor(certificates),
            limit: AddressLimit::new(config.limits.http_connections, config.http.proxies.clone()),
            redirect: HttpsRedirect::new(&config.http.url, &config.http.node_url),
            https: to_https,
            ice_tcp: to_ice_tcp,
            turn: to_turn,
        });
        let (address, redirect_address) = (ports.tls.address, ports.redirect.as_ref().map(|port| port.address));
        let (closed, mut tasks) = (CancellationToken::new(), JoinSet::new());
        let for_clients = |listener| ClientListener::new(listener, &config.http.proxy_protocol);
        for listener in ports.tls.listeners {
            let sorter = Arc::clone(&sorter);
            let sort = move |stream, client| Arc::clone(&sorter).sort(stream, client);
            tasks.spawn(accept_until(closed.clone(), for_clients(listener), sort));
        }
        for listener in ports.redirect.into_iter().flat_map(|port| port.listeners) {
            let sorter = Arc::clone(&sorter);
            let redirect = move |stream, client| Arc::clone(&sorter).redirect(stream, client);
            tasks.spawn(accept_until(closed.clone(), for_clients(listener), redirect));
        }
        let (ice_tcp, turn) = (Mutex::new(Some(ice_tcp)), Mutex::new(Some(turn)));
        Self { address, redirect_address, https, ice_tcp, turn, _sorter: sorter, closed, _tasks: tasks }
    }

    /// The bound address of the TLS port.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// The bound address of the port that redirects, unless it could not be bound.
    #[must_use]
    pub const fn redirect_address(&self) -> Option<SocketAddr> {
        self.redirect_address
    }

    /// The source of the HTTP connections.
    #[must_use]
    pub fn https(&self) -> HttpsListener {
        self.https.clone()
    }

    /// The ICE-TCP connections and their clients. They no longer count towards the limit per address.
    ///
    /// # Panics
    /// On the second call.
    pub fn take_ice_tcp(&self) -> mpsc::Receiver<(TcpStream, SocketAddr)> {
        self.ice_tcp.lock().take().expect("one server takes the ICE-TCP connections")
    }

    /// The TURN connections.
    ///
    /// # Panics
    /// On the second call.
    pub fn take_turn(&self) -> mpsc::Receiver<Connection> {
        self.turn.lock().take().expect("one server takes the TURN connections")
    }

    /// Closes the ports, so that new clients try the next address of the name. Open connections continue.
    pub fn stop_accepting(&self) {
        self.closed.cancel();
    }
}

/// Runs `serve` in a new task for each connection.
async fn accept_until<F>(
    closed: CancellationToken,
    mut listener: ClientListener,
    serve: impl Fn(TcpStream, SocketAddr) -> F,
) where
    F: Future<Output = ()> + Send + 'static,
{
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            () = closed.cancelled() => break,
            Some(_) = connections.join_next() => {}
            (stream, client) = listener.accept() => {
                connections.spawn(serve(stream, client));
            }
        }
    }
    drop(listener);
    while connections.join_next().await.is_some() {}
}
