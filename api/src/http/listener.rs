//! The sources of HTTP connections: a TCP port, or the node's TLS port, which passes on decrypted streams.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, mpsc};
use tokio::task::JoinSet;

use super::client_stream::ClientSocket;
use super::proxy_protocol;
use crate::client_address::{ClientAddress, is_trusted};
use crate::limits::concurrency::{ConcurrencyLimit, Permit};

/// Delay before the next `accept` after the system refused one, usually because the process has no free file
/// descriptors.
const RETRY_DELAY: Duration = Duration::from_millis(200);

/// The number of TLS connections that can wait for the server. Further ones wait at the sender.
const BACKLOG: usize = 256;

/// A TCP port for clients. It finds the address of each client, also behind a load balancer.
#[derive(Debug)]
pub struct ClientListener {
    listener: TcpListener,
    balancers: Vec<IpNet>,
    /// The connections of balancers whose header has not arrived yet.
    pending: JoinSet<io::Result<(TcpStream, SocketAddr)>>,
}

impl ClientListener {
    /// Only `balancers` may use the PROXY protocol.
    #[must_use]
    pub fn new(listener: TcpListener, balancers: &[IpNet]) -> Self {
        Self { listener, balancers: balancers.to_vec(), pending: JoinSet::new() }
    }

    /// Waits for the next connection, and returns it with its client. Cancel-safe.
    pub async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        loop {
            tokio::select! {
                (mut stream, peer) = accept(&self.listener) => {
                    if !is_trusted(&self.balancers, peer.ip()) {
                        return (stream, peer);
                    }
                    self.pending.spawn(async move {
                        let client = proxy_protocol::read_client(&mut stream).await?;
                        Ok((stream, client.map_or(peer, canonical)))
                    });
                }
                Some(read) = self.pending.join_next() => match read.unwrap_or_else(|panic| Err(panic.into())) {
                    Ok(connection) => return connection,
                    Err(error) => tracing::debug!(%error, "could not read the PROXY header of a load balancer"),
                },
            }
        }
    }
}

const fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

/// Waits for the next connection, and turns Nagle's algorithm off on it: signalling frames and media packets are short
/// and must not be delayed. Cancel-safe.
async fn accept(listener: &TcpListener) -> (TcpStream, SocketAddr) {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    loop {
        match listener.accept().await {
            Ok((stream, client)) => {
                let _ = stream.set_nodelay(true);
                return (stream, canonical(client));
            }
            // The client closed or reset this connection. Other connections are not affected.
            Err(error) if matches!(error.kind(), ConnectionAborted | ConnectionRefused | ConnectionReset) => {}
            Err(error) => {
                tracing::warn!(%error, "connection could not be accepted");
                tokio::time::sleep(RETRY_DELAY).await;
            }
        }
    }
}

/// The limit on the open connections of each client address.
#[derive(Debug)]
pub struct AddressLimit {
    limit: Arc<ConcurrencyLimit>,
    /// Trusted proxies are exempt, because many clients share their connections.
    proxies: Vec<IpNet>,
}

/// Counts one connection towards an [`AddressLimit`] until it is dropped.
#[derive(Debug)]
pub struct AddressPermit {
    _permit: Option<Permit>,
}

impl AddressLimit {
    /// A limit of 0 means no limit.
    #[must_use]
    pub fn new(limit: u32, proxies: Vec<IpNet>) -> Self {
        Self { limit: ConcurrencyLimit::new(limit, 0), proxies }
    }

    /// Returns `None`, and counts the refusal, if the address has too many connections.
    #[must_use]
    pub fn admit(&self, client: IpAddr) -> Option<AddressPermit> {
        if is_trusted(&self.proxies, client) {
            return Some(AddressPermit { _permit: None });
        }
        let permit = self.limit.take(ClientAddress(Some(client)).to_string());
        let permit = permit.inspect_err(|_| metrics::counter!("plenary_http_refused_total").increment(1));
        Some(AddressPermit { _permit: Some(permit.ok()?) })
    }
}

/// The protocol that a client speaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HttpVersion {
    Http1,
    Http2,
}

/// A connection whose TLS handshake is complete.
pub struct HttpsConnection {
    /// The decrypted stream.
    pub stream: Box<dyn ClientSocket>,
    pub client: SocketAddr,
    pub version: HttpVersion,
}

/// Receives the HTTP connections of the TLS port. Each connection goes to one of the clones.
#[derive(Debug, Clone)]
pub struct HttpsListener(Arc<Mutex<mpsc::Receiver<HttpsConnection>>>);

impl HttpsListener {
    /// Creates a listener, and the sender that supplies its connections.
    #[must_use]
    pub fn channel() -> (mpsc::Sender<HttpsConnection>, Self) {
        let (sender, receiver) = mpsc::channel(BACKLOG);
        (sender, Self(Arc::new(Mutex::new(receiver))))
    }

    /// Waits for the next connection. Returns `None` once the TLS port is closed. Cancel-safe.
    pub async fn accept(&self) -> Option<HttpsConnection> {
        self.0.lock().await.recv().await
    }
}
