//! Finds the protocol of a new connection, and passes the connection to that protocol's server.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use metrics::counter;
use plenary_api::{AddressLimit, AddressPermit, HttpsConnection, HttpsRedirect};
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::server::ResolvesServerCert;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

use super::Connection;
use super::protocol::{ALPN, Inner, Outer};

/// The time for a connection's first byte, its handshake and its first decrypted byte together. It allows several
/// retransmissions on a bad network.
const SORT_TIMEOUT: Duration = Duration::from_secs(20);

/// Accepts TLS 1.2 and 1.3 with the cipher suites of rustls.
pub(super) fn acceptor(certificates: Arc<dyn ResolvesServerCert>) -> TlsAcceptor {
    let builder =
        ServerConfig::builder_with_provider(Arc::new(default_provider())).with_safe_default_protocol_versions();
    let builder = builder.expect("the default provider supports the default versions");
    let mut config = builder.with_no_client_auth().with_cert_resolver(certificates);
    config.alpn_protocols = ALPN.iter().map(|(name, _)| name.to_vec()).collect();
    TlsAcceptor::from(Arc::new(config))
}

/// What all connections share.
pub(super) struct Sorter {
    pub(super) tls: TlsAcceptor,
    pub(super) limit: AddressLimit,
    pub(super) redirect: HttpsRedirect,
    pub(super) https: mpsc::Sender<HttpsConnection>,
    pub(super) ice_tcp: mpsc::Sender<(TcpStream, SocketAddr)>,
    pub(super) turn: mpsc::Sender<Connection>,
}

impl Sorter {
    /// Handles a connection to the TLS port.
    pub(super) async fn sort(self: Arc<Self>, stream: TcpStream, client: SocketAddr) {
        let Some(permit) = self.limit.admit(client.ip()) else { return };
        let sorted = timeout(SORT_TIMEOUT, self.sort_outer(stream, client, permit)).await;
        if let Err(error) = sorted.unwrap_or_else(|elapsed| Err(elapsed.into())) {
            tracing::debug!(%error, "a connection to the TLS port ended early");
        }
    }

    /// Handles a connection to the port that redirects.
    pub(super) async fn redirect(self: Arc<Self>, stream: TcpStream, client: SocketAddr) {
        let Some(_permit) = self.limit.admit(client.ip()) else { return };
        self.redirect.answer(stream).await;
    }

    async fn sort_outer(&self, stream: TcpStream, client: SocketAddr, permit: AddressPermit) -> io::Result<()> {
        let mut first = [0];
        // Health checks of load balancers connect and close without sending anything.
        if stream.peek(&mut first).await? == 0 {
            return Ok(());
        }
        match Outer::of_first_byte(first[0]).ok_or_else(unknown_protocol)? {
            Outer::IceTcp => self.ice_tcp.send((stream, client)).await.map_err(no_server),
            Outer::PlainHttp => {
                self.redirect.answer(stream).await;
                Ok(())
            }
            Outer::Tls => {
                let handshake = self.tls.accept(stream).await;
                let stream = handshake.inspect_err(|_| counter!("plenary_tls_handshakes_failed_total").increment(1))?;
                self.sort_inner(Connection { client, stream, _permit: permit }).await
            }
        }
    }

    async fn sort_inner(&self, mut connection: Connection) -> io::Result<()> {
        let (stream, client) = (&mut connection.stream, connection.client);
        let protocol = match stream.get_ref().1.alpn_protocol().and_then(Inner::of_alpn) {
            Some(protocol) => Some(protocol),
            None => stream.fill_buf().await?.first().copied().and_then(Inner::of_first_byte),
        };
        match protocol.ok_or_else(unknown_protocol)? {
            Inner::Http(version) => {
                let connection = HttpsConnection { stream: Box::new(connection), client, version };
                self.https.send(connection).await.map_err(no_server)
            }
            Inner::Turn => self.turn.send(connection).await.map_err(no_server),
            Inner::AcmeChallenge => connection.shutdown().await,
        }
    }
}

fn unknown_protocol() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "unknown protocol")
}

fn no_server<T>(_: mpsc::error::SendError<T>) -> io::Error {
    io::Error::other("the server for this protocol is not running")
}
