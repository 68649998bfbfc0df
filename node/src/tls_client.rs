//! Opens TLS connections as a browser would, but with the certificate authorities that this machine trusts.

pub(crate) mod trust;

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;

use rustls::pki_types::ServerName;
use tokio::net::{TcpStream, ToSocketAddrs};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::config::Config;

/// The address at which a running node reaches its own TLS port.
pub(crate) fn own_port(config: &Config) -> SocketAddr {
    let mut address = config.tls.listen;
    if address.ip().is_unspecified() {
        address.set_ip(if address.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() });
    }
    address
}

/// Begins an HTTP client that accepts the same certificates as [`connect`].
pub(crate) fn http() -> reqwest::ClientBuilder {
    let mut settings = trust::settings(trust::installed());
    // `reqwest` offers no protocols with settings that it has not made.
    settings.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    reqwest::Client::builder().tls_backend_preconfigured(settings)
}

/// Connects to `address`, and verifies that its certificate is valid for `host`.
pub(crate) async fn connect(address: impl ToSocketAddrs, host: &str) -> io::Result<TlsStream<TcpStream>> {
    secure(TcpStream::connect(address).await?, host).await
}

/// Like [`connect`], on an open connection.
pub(crate) async fn secure(stream: TcpStream, host: &str) -> io::Result<TlsStream<TcpStream>> {
    let config = trust::settings(tokio::task::spawn_blocking(trust::installed).await?);
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    TlsConnector::from(Arc::new(config)).connect(name, stream).await
}
