//! Sockets and QUIC transport settings of the endpoints.

use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::hmac;
use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use quinn::{
    AckFrequencyConfig, ClientConfig, Endpoint, EndpointConfig, MtuDiscoveryConfig, ServerConfig, TransportConfig,
    ValidationTokenConfig, VarInt,
};
use quinn_proto::HashedConnectionIdGenerator;

use super::LinkError;
use super::congestion::FixedWindow;
use super::identity::Identity;
use super::tls::Alpn;

/// The maximum number of concurrent handshakes. Further peers are refused.
pub(crate) const MAX_HANDSHAKES: usize = 256;
/// Initial estimate of the round-trip time. Nodes of a cluster are close to each other, and a low estimate detects the
/// loss of the first packet sooner.
const INITIAL_RTT: Duration = Duration::from_millis(5);
/// The maximum number of bytes that QUIC buffers for handshakes in progress.
const INCOMING_BUFFER: u64 = 4 << 20;

/// The send buffer for media, in bytes: 50 ms at 200 Mbit/s. When it is full, the oldest datagram is dropped.
pub(crate) const DATAGRAM_SEND_BUFFER: usize = 1_250_000;
/// The receive buffer for media, in bytes.
const DATAGRAM_RECEIVE_BUFFER: usize = 2 << 20;

/// How many media packets a node may receive before it sends an acknowledgement. It also sends one after 25 ms, and
/// promptly after a loss. An acknowledgement costs as much as a media packet, and only measures the round trip and the
/// loss, since datagrams are not retransmitted.
const MEDIA_UNACKNOWLEDGED: u32 = 9;

/// The flow control window for a forwarded client: the bytes that may be sent before the client reads them.
const CLIENT_STREAM_WINDOW: u32 = 64 << 10;

/// The flow control window for a stored object. A slow client ties up this much memory. At a round-trip time of 10 ms,
/// it allows 25 MB/s per stream.
const OBJECT_STREAM_WINDOW: u32 = 256 << 10;

/// The buffer size for liveness probes, in bytes.
const PROBE_BUFFER: usize = 16 << 10;

/// The initial UDP payload size of a media link. It fits an MTU of 1280 bytes, the minimum for IPv6 and VPNs, and holds
/// nearly all relayed packets from browsers.
const INITIAL_MTU: u16 = 1232;
/// How soon MTU discovery runs again after a path has stopped carrying large datagrams.
const MTU_RETRY: Duration = Duration::from_secs(5);

/// Opens an endpoint that accepts and opens connections. Also returns its socket, for [`crate::socket_drops`].
pub(crate) fn open(
    identity: &Identity,
    alpn: Alpn,
    address: SocketAddr,
    buffer_bytes: usize,
    server: QuicServerConfig,
    transport: &Arc<TransportConfig>,
) -> Result<(Endpoint, OwnedFd), LinkError> {
    let config = self::server(server, transport);
    bind(identity, alpn, address, buffer_bytes, Some(config))
}

/// Like [`open`]. Without `server`, the endpoint accepts no connections.
pub(crate) fn bind(
    identity: &Identity,
    alpn: Alpn,
    address: SocketAddr,
    buffer_bytes: usize,
    server: Option<ServerConfig>,
) -> Result<(Endpoint, OwnedFd), LinkError> {
    let attempt = || {
        let socket = socket2::Socket::new(
            socket2::Domain::for_address(address),
            socket2::Type::DGRAM,
            Some(socket2::Protocol::UDP),
        )?;
        // The kernel may grant smaller buffers than requested.
        socket.set_recv_buffer_size(buffer_bytes)?;
        socket.set_send_buffer_size(buffer_bytes)?;
        socket.bind(&address.into())?;
        let copy = OwnedFd::from(socket.try_clone()?);
        Endpoint::new(endpoint_config(identity, alpn), server, socket.into(), Arc::new(quinn::TokioRuntime))
            .map(|endpoint| (endpoint, copy))
    };
    attempt().map_err(|source| LinkError::Bind { endpoint: alpn.name(), address, source })
}

/// The settings for incoming connections.
pub(crate) fn server(crypto: QuicServerConfig, transport: &Arc<TransportConfig>) -> ServerConfig {
    // An address validation token (RFC 9000 §8.1.3) saves at most a round trip, and quinn logs a warning for one
    // that is older than those it has seen.
    let mut tokens = ValidationTokenConfig::default();
    tokens.sent(0);
    let mut config = ServerConfig::with_crypto(Arc::new(crypto));
    config
        .validation_token_config(tokens)
        .transport_config(Arc::clone(transport))
        .migration(false)
        .max_incoming(MAX_HANDSHAKES)
        .incoming_buffer_size_total(INCOMING_BUFFER);
    config
}

/// The settings for outgoing connections.
pub(crate) fn client(crypto: QuicClientConfig, transport: &Arc<TransportConfig>) -> ClientConfig {
    let mut config = ClientConfig::new(Arc::new(crypto));
    config.transport_config(Arc::clone(transport));
    config
}

/// Transport settings of the control endpoint: requests in both directions, and few, small probes as datagrams. A dead
/// peer is detected by the idle timeout.
pub(crate) fn control_transport(max_streams: u16) -> Arc<TransportConfig> {
    let mut transport = TransportConfig::default();
    transport
        .max_idle_timeout(Some(VarInt::from_u32(2_000).into()))
        // Longer than the interval of the failure detector's probes in an idle cluster, which keep their connections alive.
        .keep_alive_interval(Some(Duration::from_millis(1_100)))
        .initial_rtt(INITIAL_RTT)
        .max_concurrent_bidi_streams(max_streams.into())
        .max_concurrent_uni_streams(VarInt::from_u32(0))
        .datagram_receive_buffer_size(Some(PROBE_BUFFER))
        .datagram_send_buffer_size(PROBE_BUFFER)
        .stream_receive_window(VarInt::from_u32(8 << 20))
        .receive_window(VarInt::from_u32(16 << 20))
        .send_window(16 << 20);
    Arc::new(transport)
}

/// Transport settings of the connections that carry forwarded clients. The streams don't share a window, so a client
/// that stops reading does not block others.
pub(crate) fn client_transport() -> Arc<TransportConfig> {
    stream_transport(CLIENT_STREAM_WINDOW)
}

/// Transport settings of the connections that carry stored objects.
pub(crate) fn object_transport() -> Arc<TransportConfig> {
    stream_transport(OBJECT_STREAM_WINDOW)
}

fn stream_transport(window: u32) -> Arc<TransportConfig> {
    let mut transport = TransportConfig::default();
    transport
        .max_idle_timeout(Some(VarInt::from_u32(2_000).into()))
        .keep_alive_interval(Some(Duration::from_millis(250)))
        .initial_rtt(INITIAL_RTT)
        .max_concurrent_bidi_streams(VarInt::from_u32(0))
        .max_concurrent_uni_streams(VarInt::from_u32(0))
        .datagram_receive_buffer_size(None)
        .stream_receive_window(window.into())
        .receive_window(VarInt::MAX);
    Arc::new(transport)
}

/// Transport settings of the media endpoint: unreliable datagrams, and one reliable stream in each direction. A dead
/// link is detected within a second.
///
/// A link discovers its path MTU within a few round trips. Larger datagrams are sent on a stream.
pub(crate) fn media_transport(max_streams: u16) -> Arc<TransportConfig> {
    let mut discovery = MtuDiscoveryConfig::default();
    discovery.black_hole_cooldown(MTU_RETRY);
    let mut acknowledgements = AckFrequencyConfig::default();
    acknowledgements.ack_eliciting_threshold(VarInt::from_u32(MEDIA_UNACKNOWLEDGED));
    let mut transport = TransportConfig::default();
    transport
        .max_idle_timeout(Some(VarInt::from_u32(1_000).into()))
        .keep_alive_interval(Some(Duration::from_millis(200)))
        .initial_rtt(INITIAL_RTT)
        .initial_mtu(INITIAL_MTU)
        .mtu_discovery_config(Some(discovery))
        .max_concurrent_bidi_streams(VarInt::from_u32(0))
        .max_concurrent_uni_streams(max_streams.into())
        .stream_receive_window(VarInt::from_u32(1 << 20))
        .receive_window(VarInt::from_u32(4 << 20))
        .send_window(4 << 20)
        .datagram_send_buffer_size(DATAGRAM_SEND_BUFFER)
        .datagram_receive_buffer_size(Some(DATAGRAM_RECEIVE_BUFFER))
        .ack_frequency_config(Some(acknowledgements))
        .congestion_controller_factory(Arc::new(FixedWindow));
    Arc::new(transport)
}

/// The reset key and the connection ids are derived from the identity, so they survive a restart. A node that restarts
/// on the same port can send a valid stateless reset (RFC 9000 §10.3) to the peers of its previous process, which then
/// reconnect immediately.
fn endpoint_config(identity: &Identity, alpn: Alpn) -> EndpointConfig {
    let derive = |label: &str| {
        let context = format!("{label} {} {}", alpn.name(), identity.node());
        hmac::sign(&identity.secret().hmac_key(), context.as_bytes())
    };
    let reset_key = hmac::Key::new(hmac::HMAC_SHA256, derive("stateless reset").as_ref());
    let cid_key = derive("connection id").as_ref().iter().take(8).fold(0, |key, byte| key << 8 | u64::from(*byte));
    let mut config = EndpointConfig::new(Arc::new(reset_key));
    config.cid_generator(move || Box::new(HashedConnectionIdGenerator::from_key(cid_key)));
    config
}
