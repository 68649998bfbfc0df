//! Tests of the gateway, over loopback.

use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use plenary_api::{HttpVersion, HttpsConnection};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::{PrivateKeyDer, ServerName};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, RootCertStore};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::*;
use crate::certificates::ACME_ALPN;
use crate::link::testing::ANY_PORT;

/// Longer than any step takes on a busy machine.
const DEADLINE: Duration = Duration::from_secs(60);

const NAME: &str = "meet.example.org";

/// The beginnings of a TURN Allocate request, and of a STUN binding request in an ICE-TCP frame.
const ALLOCATE: &[u8] = &[0x00, 0x03, 0x00, 0x08, 0x21, 0x12, 0xa4, 0x42];
const FRAME: &[u8] = &[0x00, 0x60, 0x00, 0x01];

struct Scene {
    gateway: Gateway,
    roots: Arc<RootCertStore>,
}

impl Scene {
    fn new(connections_per_address: u32) -> Self {
        Self::behind("192.0.2.5/32", connections_per_address)
    }

    fn behind(balancers: &str, connections_per_address: u32) -> Self {
        crate::install_crypto();
        let issued = rcgen::generate_simple_self_signed([NAME.to_owned()]).unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(issued.cert.der().clone()).unwrap();
        let key = PrivateKeyDer::Pkcs8(issued.signing_key.serialize_der().into());
        let provider = default_provider();
        let certificate = CertifiedKey::from_der(vec![issued.cert.der().clone()], key, &provider).unwrap();
        let mut config = Config::default();
        (config.http.url, config.limits.http_connections) = (format!("https://{NAME}"), connections_per_address);
        config.http.proxy_protocol = vec![balancers.parse().unwrap()];
        let ports = Ports { tls: Port::bind(ANY_PORT).unwrap(), redirect: Some(Port::bind(ANY_PORT).unwrap()) };
        let gateway = Gateway::start(ports, &config, Arc::new(SingleCertAndKey::from(certificate)));
        Self { gateway, roots: Arc::new(roots) }
    }

    async fn tcp(&self, bytes: &[u8]) -> TcpStream {
        let mut stream = TcpStream::connect(self.gateway.address()).await.unwrap();
        stream.write_all(bytes).await.unwrap();
        stream
    }

    async fn tls(&self, alpn: &[&[u8]], bytes: &[u8]) -> std::io::Result<TlsStream<TcpStream>> {
        self.tls_after(b"", alpn, bytes).await
    }

    async fn tls_after(&self, header: &[u8], alpn: &[&[u8]], bytes: &[u8]) -> std::io::Result<TlsStream<TcpStream>> {
        let mut config = ClientConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(Arc::clone(&self.roots))
            .with_no_client_auth();
        config.alpn_protocols = alpn.iter().map(|name| name.to_vec()).collect();
        let name = ServerName::try_from(NAME).unwrap();
        let mut stream = TlsConnector::from(Arc::new(config)).connect(name, self.tcp(header).await).await?;
        stream.write_all(bytes).await?;
        stream.flush().await?;
        Ok(stream)
    }
}

async fn in_time<T>(future: impl Future<Output = T>) -> T {
    timeout(DEADLINE, future).await.expect("it ends in time")
}

async fn assert_begins_with(mut stream: impl AsyncRead + Unpin, expected: &[u8]) {
    let mut read = vec![0; expected.len()];
    in_time(stream.read_exact(&mut read)).await.unwrap();
    assert_eq!(read, expected);
}

/// Everything that arrives until the gateway closes or resets the connection.
async fn remainder(mut stream: impl AsyncRead + Unpin) -> String {
    let mut text = String::new();
    let _ = in_time(stream.read_to_string(&mut text)).await;
    text
}

#[tokio::test]
async fn each_protocol_reaches_its_server_with_all_its_bytes() {
    let scene = Scene::new(0);
    let (https, mut ice_tcp, mut turn) =
        (scene.gateway.https(), scene.gateway.take_ice_tcp(), scene.gateway.take_turn());
    // These clients stall before, in and after the handshake. The others don't wait for them.
    let _slow = (scene.tcp(b"").await, scene.tcp(&[22, 3]).await, scene.tls(&[], b"").await.unwrap());

    let _client = scene.tcp(FRAME).await;
    assert_begins_with(in_time(ice_tcp.recv()).await.unwrap().0, FRAME).await;
    for alpn in [&[][..], &[&b"stun.turn"[..]]] {
        let client = scene.tls(alpn, ALLOCATE).await.unwrap();
        let connection = in_time(turn.recv()).await.unwrap();
        assert_eq!(connection.client, client.get_ref().0.local_addr().unwrap());
        assert_begins_with(connection, ALLOCATE).await;
    }
    type Alpn = &'static [&'static [u8]];
    let table: [(Alpn, &[u8], HttpVersion); 3] = [
        (&[b"http/1.1", b"h2"], b"PRI * HTTP/2.0", HttpVersion::Http2),
        (&[b"http/1.1"], b"POST /api", HttpVersion::Http1),
        (&[], b"GET /ws", HttpVersion::Http1),
    ];
    for (alpn, request, expected) in table {
        let _client = scene.tls(alpn, request).await.unwrap();
        let HttpsConnection { stream, version, .. } = in_time(https.accept()).await.unwrap();
        assert_eq!(version, expected);
        assert_begins_with(stream, request).await;
    }
}

#[tokio::test]
async fn challenges_and_unknown_protocols_are_closed() {
    let scene = Scene::new(0);
    let challenge = scene.tls(&[b"h2", ACME_ALPN], b"").await.unwrap();
    assert_eq!(challenge.get_ref().1.alpn_protocol(), Some(ACME_ALPN));
    assert_eq!(remainder(challenge).await, "");
    assert_eq!(remainder(scene.tcp(&[0xff]).await).await, "");
    assert_eq!(remainder(scene.tls(&[], &[0xff]).await.unwrap()).await, "");
    assert!(scene.tls(&[b"imap"], b"").await.is_err());
}

#[tokio::test]
async fn plain_http_is_redirected_on_both_ports() {
    let scene = Scene::new(0);
    for address in [scene.gateway.address(), scene.gateway.redirect_address().unwrap()] {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(b"GET /m/1 HTTP/1.1\r\nHost: other.example\r\n\r\n").await.unwrap();
        let response = remainder(stream).await;
        assert!(response.starts_with("HTTP/1.1 308 "), "{response}");
        assert!(response.contains("location: https://meet.example.org/m/1\r\n"), "{response}");
    }
}

#[tokio::test]
async fn a_connection_counts_for_its_address_until_its_server_drops_it() {
    let scene = Scene::new(1);
    let mut turn = scene.gateway.take_turn();
    let _client = scene.tls(&[], ALLOCATE).await.unwrap();
    let connection = in_time(turn.recv()).await.unwrap();
    assert!(scene.tls(&[], b"").await.is_err());
    drop(connection);
    scene.tls(&[], b"").await.expect("the address has no connection");
}

fn proxy_header(client: u8) -> Vec<u8> {
    format!("PROXY TCP4 203.0.113.{client} 192.0.2.5 9 443\r\n").into_bytes()
}

#[tokio::test]
async fn the_clients_of_a_load_balancer_have_their_own_addresses_and_limits() {
    let scene = Scene::behind("127.0.0.0/8", 1);
    let address = |client| SocketAddr::from(([203, 0, 113, client], 9));
    let (mut ice_tcp, mut turn) = (scene.gateway.take_ice_tcp(), scene.gateway.take_turn());
    let mut slow = scene.tcp(&proxy_header(3)[..3]).await;

    let _first = scene.tls_after(&proxy_header(1), &[], ALLOCATE).await.unwrap();
    let connection = in_time(turn.recv()).await.unwrap();
    assert_eq!(connection.client, address(1));
    assert!(scene.tls_after(&proxy_header(1), &[], b"").await.is_err());
    let _second = scene.tls_after(&proxy_header(2), &[], b"GET /ws").await.unwrap();
    assert_eq!(in_time(scene.gateway.https().accept()).await.unwrap().client, address(2));
    scene.tls(&[], b"").await.expect("a health check needs no header");

    slow.write_all(&[&proxy_header(3)[3..], FRAME].concat()).await.unwrap();
    let (stream, client) = in_time(ice_tcp.recv()).await.unwrap();
    assert_eq!(client, address(3));
    assert_begins_with(stream, FRAME).await;
}

#[tokio::test]
async fn only_a_configured_load_balancer_may_name_a_client() {
    assert!(Scene::new(0).tls_after(&proxy_header(1), &[], b"").await.is_err());
}

#[tokio::test]
async fn open_connections_continue_when_the_port_closes() {
    let scene = Scene::new(0);
    let mut turn = scene.gateway.take_turn();
    let mut early = scene.tls(&[], b"").await.unwrap();
    scene.gateway.stop_accepting();
    in_time(async { while TcpStream::connect(scene.gateway.address()).await.is_ok() {} }).await;
    early.write_all(ALLOCATE).await.unwrap();
    early.flush().await.unwrap();
    assert_begins_with(in_time(turn.recv()).await.unwrap(), ALLOCATE).await;
    assert!(!turn.is_closed(), "the TURN server goes on");
}

#[tokio::test]
async fn the_ipv4_wildcard_includes_ipv6_if_the_machine_has_it() {
    let has_ipv6 = std::net::TcpListener::bind((Ipv6Addr::UNSPECIFIED, 0)).is_ok();
    let port = Port::bind((Ipv4Addr::UNSPECIFIED, 0).into()).unwrap();
    let bound: Vec<SocketAddr> = port.listeners.iter().map(|listener| listener.local_addr().unwrap()).collect();
    let ipv6 = has_ipv6.then(|| SocketAddr::from((Ipv6Addr::UNSPECIFIED, port.address.port())));
    assert_eq!(bound, [Some(port.address), ipv6].into_iter().flatten().collect::<Vec<_>>());
}
