//! Carries SIP over UDP, TCP and TLS. Whatever comes from outside the trunks is dropped before it is parsed.

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use metrics::{Counter, counter};
use plenary_api::ports::peers::PeerStream;
use plenary_telephone::{Flow, SipMessage, SipStream, Transport, Trunk};
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::ServerName;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream, UdpSocket};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::status::{Outcome, Status};
use crate::certificates::Certificates;
use crate::workers::driver::reachability::Reachability;

/// A trunk needs a few connections, or at worst one for each call.
const MAX_CONNECTIONS: usize = 2_000;
/// The messages that may wait for one connection. A takeover sends one for each call.
const MAX_UNWRITTEN: usize = 4_096;
/// The received messages that may wait for the exchange.
const MAX_UNREAD: usize = 64;
/// The time for connecting, for a TLS handshake, and for writing a message.
const NETWORK_TIMEOUT: Duration = Duration::from_secs(5);
/// Probes find a dead trunk, and keep a firewall from forgetting an idle connection.
const KEEPALIVE: Duration = Duration::from_secs(30);
/// The pause after a failure to accept, which is usually a lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// With a larger buffer, fewer messages of trunks are lost in the bursts of a flood.
const RECEIVE_BUFFER: usize = 4 << 20;

/// The bound SIP ports.
pub(crate) struct SipPorts {
    pub(crate) udp: UdpSocket,
    pub(crate) tcp: TcpListener,
    pub(crate) tls: Option<TcpListener>,
}

#[expect(clippy::large_enum_variant, reason = "nearly all events are messages")]
pub(super) enum Event {
    Message(Flow, SipMessage),
    /// With the error, if this node could not open the connection.
    Closed(Flow, Option<io::Error>),
}

pub(super) struct Transports {
    ports: SipPorts,
    acceptor: Option<TlsAcceptor>,
    /// In the order of the trunks.
    connectors: Vec<TlsConnector>,
    connections: HashMap<Flow, mpsc::Sender<Bytes>>,
    tasks: JoinSet<(Flow, Option<io::Error>)>,
    messages: (mpsc::Sender<Event>, mpsc::Receiver<Event>),
    buffer: Box<[u8]>,
    reachability: Arc<Reachability>,
    status: Arc<Status>,
    foreign: Counter,
    malformed: Counter,
}

/// A dual-stack socket reports IPv4 addresses in IPv6 form.
pub(super) const fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

impl Transports {
    pub(super) fn new(
        ports: SipPorts,
        certificates: Option<Arc<Certificates>>,
        connectors: Vec<TlsConnector>,
        reachability: Arc<Reachability>,
        status: Arc<Status>,
    ) -> Self {
        // The kernel grants less if its limit is lower.
        drop(SockRef::from(&ports.udp).set_recv_buffer_size(RECEIVE_BUFFER));
        let acceptor = certificates.map(|certificates| {
            let builder =
                ServerConfig::builder_with_provider(Arc::new(default_provider())).with_safe_default_protocol_versions();
            let builder = builder.expect("the default provider supports the default versions");
            TlsAcceptor::from(Arc::new(builder.with_no_client_auth().with_cert_resolver(certificates)))
        });
        Self {
            ports,
            acceptor,
            connectors,
            connections: HashMap::new(),
            tasks: JoinSet::new(),
            messages: mpsc::channel(MAX_UNREAD),
            buffer: vec![0; u16::MAX.into()].into(),
            reachability,
            status,
            foreign: counter!("plenary_telephone_ignored_total", "reason" => "foreign"),
            malformed: counter!("plenary_telephone_ignored_total", "reason" => "malformed"),
        }
    }

    /// Waits for the next event. This is cancel-safe.
    pub(super) async fn next(&mut self, trunks: &[Arc<Trunk>]) -> Event {
        loop {
            let SipPorts { udp, tcp, tls } = &self.ports;
            let secure = async { Some(tls.as_ref()?.accept().await) };
            let (transport, accepted) = tokio::select! {
                received = udp.recv_from(&mut self.buffer) => {
                    match received.ok().and_then(|(length, peer)| self.read_datagram(trunks, length, canonical(peer))) {
                        Some(event) => return event,
                        None => continue,
                    }
                }
                accepted = tcp.accept() => (Transport::Tcp, accepted),
                Some(accepted) = secure => (Transport::Tls, accepted),
                Some(event) = self.messages.1.recv() => return event,
                // A connection's last messages come before its end.
                Some(Ok((flow, error))) = self.tasks.join_next(), if self.messages.1.is_empty() => {
                    self.connections.retain(|_, queue| !queue.is_closed());
                    return Event::Closed(flow, error);
                }
            };
            match accepted {
                Ok((stream, peer)) => self.accept(trunks, stream, Flow { transport, peer: canonical(peer) }),
                Err(_) => sleep(ACCEPT_PAUSE).await,
            }
        }
    }

    /// Sends a message. With a `host`, a missing connection is opened. SIP's own timers deal with what is lost.
    pub(super) fn send(&mut self, trunks: &[Arc<Trunk>], flow: Flow, host: Option<String>, bytes: Bytes) {
        let Some(trunk) = trunks.iter().position(|trunk| trunk.has(flow.peer.ip())) else { return };
        if flow.transport == Transport::Udp {
            return drop(SockRef::from(&self.ports.udp).send_to(&bytes, &flow.peer.into()));
        }
        if let Some(host) = host.filter(|_| !self.connections.contains_key(&flow)) {
            let own = self.ports.udp.local_addr().map(|own| own.ip()).ok().filter(|ip| !ip.is_unspecified());
            let tls = (flow.transport == Transport::Tls).then(|| (self.connectors[trunk].clone(), host));
            self.serve(flow, true, connect(own, flow.peer, tls));
        }
        if let Some(queue) = self.connections.get(&flow) {
            drop(queue.try_send(bytes));
        }
    }

    /// Returns when the connections have written what was sent.
    pub(super) async fn close(mut self) {
        self.connections.clear();
        self.messages.1.close();
        while self.tasks.join_next().await.is_some() {}
    }

    fn read_datagram(&self, trunks: &[Arc<Trunk>], length: usize, peer: SocketAddr) -> Option<Event> {
        let datagram = &self.buffer[..length];
        if self.reachability.take_probe(datagram) {
            return None;
        }
        let is_invite = datagram.starts_with(b"INVITE ");
        let Some(trunk) = trunks.iter().find(|trunk| trunk.has(peer.ip())) else {
            self.foreign.increment(1);
            if is_invite {
                *self.status.stranger.lock() = Some(peer.ip());
            }
            return None;
        };
        let message = SipMessage::from_datagram(datagram);
        if is_invite && message.is_none() {
            self.status.note_call(&trunk.name, Outcome::Unusable("its INVITE is not valid SIP"));
        }
        // Line breaks alone keep a NAT open.
        self.malformed.increment(u64::from(message.is_none() && !datagram.trim_ascii().is_empty()));
        Some(Event::Message(Flow { transport: Transport::Udp, peer }, message?))
    }

    fn accept(&mut self, trunks: &[Arc<Trunk>], stream: TcpStream, flow: Flow) {
        let is_secure = flow.transport == Transport::Tls;
        let is_foreign = !trunks.iter().any(|trunk| trunk.has(flow.peer.ip()));
        if is_foreign {
            self.foreign.increment(1);
            self.status.note_foreign_connection(flow.peer.ip());
        }
        self.status.accepted[usize::from(is_secure)].fetch_add(1, Ordering::Relaxed);
        if !is_foreign && self.connections.len() < MAX_CONNECTIONS {
            let acceptor = self.acceptor.clone().filter(|_| is_secure);
            self.serve(flow, false, async move {
                tune(&stream)?;
                Ok(match acceptor {
                    Some(acceptor) => Box::new(acceptor.accept(stream).await?) as PeerStream,
                    None => Box::new(stream),
                })
            });
        }
    }

    fn serve(
        &mut self,
        flow: Flow,
        is_own: bool,
        opening: impl Future<Output = io::Result<PeerStream>> + Send + 'static,
    ) {
        let ((queue, unwritten), messages) = (mpsc::channel(MAX_UNWRITTEN), self.messages.0.clone());
        self.connections.insert(flow, queue);
        let malformed = self.malformed.clone();
        self.tasks.spawn(async move {
            match timeout(NETWORK_TIMEOUT, opening).await.unwrap_or_else(|elapsed| Err(elapsed.into())) {
                Ok(stream) => {
                    exchange(stream, flow, unwritten, messages, malformed).await;
                    (flow, None)
                }
                Err(error) => (flow, is_own.then_some(error)),
            }
        });
    }
}

fn tune(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    SockRef::from(stream).set_tcp_keepalive(&TcpKeepalive::new().with_time(KEEPALIVE))
}

/// Connects from the address at which this node listens, since the trunk may accept no other.
async fn connect(own: Option<IpAddr>, peer: SocketAddr, tls: Option<(TlsConnector, String)>) -> io::Result<PeerStream> {
    let socket = if peer.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    own.into_iter().try_for_each(|ip| socket.bind(SocketAddr::new(ip, 0)))?;
    let stream = socket.connect(peer).await?;
    tune(&stream)?;
    let Some((connector, host)) = tls else { return Ok(Box::new(stream)) };
    Ok(Box::new(connector.connect(ServerName::try_from(host).map_err(io::Error::other)?, stream).await?))
}

/// Reads and writes until either side closes the connection, or it fails.
async fn exchange(
    mut stream: PeerStream,
    flow: Flow,
    mut unwritten: mpsc::Receiver<Bytes>,
    messages: mpsc::Sender<Event>,
    malformed: Counter,
) -> Option<()> {
    let (mut parser, mut buffer) = (SipStream::default(), [0; 4_096]);
    loop {
        tokio::select! {
            biased;
            bytes = unwritten.recv() => {
                let bytes = bytes?;
                let write = async { stream.write_all(&bytes).await.and(stream.flush().await) };
                timeout(NETWORK_TIMEOUT, write).await.ok()?.ok()?;
            }
            length = stream.read(&mut buffer) => {
                let complete = parser.push(&buffer[..length.ok().filter(|length| *length > 0)?]);
                malformed.increment(complete.is_none().into());
                for message in complete? {
                    messages.send(Event::Message(flow, message)).await.ok()?;
                }
            }
        }
    }
}
