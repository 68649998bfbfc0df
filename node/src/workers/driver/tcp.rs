//! Media over TCP (RFC 6544), for clients whose network blocks UDP. A connection carries the same datagrams as UDP
//! would, each preceded by its length (RFC 4571).
//!
//! ```text
//! client ══ TCP ══▶ read_frames  ──▶ all workers until one responds, then only that one
//!               ◀══ write_frames ◀── datagrams of the worker that responded
//! ```
//!
//! The first datagrams are STUN binding requests, which name the session. Only the worker that has the session
//! responds, and only to an authentic request. That is how a connection finds its worker.
//!
//! Workers see the clients of the built-in TURN server as such connections too, one for each peer.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures_util::{FutureExt, StreamExt};
use ipnet::IpNet;
use metrics::counter;
use plenary_api::ClientListener;
use plenary_media::io::{HostCandidate, Path, Train};
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_util::codec::{FramedRead, LengthDelimitedCodec};

use super::client_queue::{ClientQueue, QueuedTrains, client_queue};
use super::mailbox::{Mailbox, Message};
use super::socket::SocketError;

/// The connection limits, in total and per IP address. Many clients may share an address behind NAT. New connections
/// wait if the total is reached, and are closed if their address is at its limit.
const MAX_CONNECTIONS: usize = 10_000;
const MAX_PER_ADDRESS: usize = 1_000;
/// The maximum frame size in bytes, which is the MTU of Ethernet.
const MAX_FRAME: usize = 1_500;
/// The size of a connection's send buffer in bytes. A larger one would delay media instead of dropping it.
pub(crate) const SEND_BUFFER: usize = 128 * 1024;
/// A connection is closed when no worker has responded to it within this time.
const VERIFY_TIMEOUT: Duration = Duration::from_secs(15);
/// A connection is closed when nothing was sent to the client for this time. A live session responds to consent checks
/// every few seconds (RFC 7675 §5.1).
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
/// The number of frames allowed before a worker has responded. All must be STUN binding requests (RFC 8489 §5).
const MAX_UNVERIFIED_FRAMES: usize = 64;
const BINDING_REQUEST: [u8; 2] = [0, 1];

/// The datagrams that arrive on a stream.
pub(crate) type Frames<R> = FramedRead<R, LengthDelimitedCodec>;

/// A client's TCP connection, as the workers use it. Cheap to clone.
#[derive(Debug, Clone)]
pub struct TcpConnection(Arc<TcpState>);

#[derive(Debug)]
struct TcpState {
    path: Path,
    queue: ClientQueue,
    worker: OnceLock<u16>,
}

impl TcpConnection {
    /// Without a `worker`, the connection belongs to the first one that responds.
    pub(crate) fn new(path: Path, queue: ClientQueue, worker: Option<u16>) -> Self {
        Self(Arc::new(TcpState { path, queue, worker: worker.map_or_else(OnceLock::new, OnceLock::from) }))
    }

    /// Passes a datagram to the connection's worker, or to all while it has none. Waits while a worker's queue is full.
    pub(crate) async fn deliver(&self, contents: Bytes, workers: &[Mailbox]) {
        for worker in self.owner(workers).map_or(workers, std::slice::from_ref) {
            worker.tcp(Message::TcpDatagram { connection: self.clone(), contents: contents.clone() }).await;
        }
    }

    /// Lets the worker forget the connection. Its [`QueuedTrains`] must have been dropped.
    pub(crate) async fn close(self, workers: &[Mailbox]) {
        if let Some(worker) = self.owner(workers) {
            worker.tcp(Message::TcpClosed(self)).await;
        }
    }

    /// The addresses of client and node.
    pub(super) fn path(&self) -> Path {
        self.0.path
    }

    /// Whether both handles refer to the same connection.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// Whether the connection is open and belongs to this worker.
    pub(super) fn is_owned_by(&self, worker: u16) -> bool {
        self.0.worker.get() == Some(&worker) && !self.0.queue.is_closed()
    }

    /// Sends datagrams of a worker to the client. Returns how many were dropped.
    pub(super) fn send(&self, worker: u16, train: Train) -> u64 {
        let (datagrams, TcpState { path, queue, worker: owner }) = (train.datagrams().len() as u64, &*self.0);
        let is_queued = *owner.get_or_init(|| worker) == worker && queue.push(path.host_candidate.address(), train);
        if is_queued { 0 } else { datagrams }
    }

    fn owner<'w>(&self, workers: &'w [Mailbox]) -> Option<&'w Mailbox> {
        self.0.worker.get().and_then(|worker| workers.get(usize::from(*worker)))
    }
}

/// The port that ICE-TCP shares with HTTPS and TURN.
#[derive(Debug)]
pub struct SharedPort {
    pub bound: SocketAddr,
    /// The connections that carry ICE-TCP, with nothing read from them, and their clients.
    pub connections: mpsc::Receiver<(TcpStream, SocketAddr)>,
}

/// Where connections come from.
#[derive(Debug)]
enum Source {
    Own(ClientListener),
    Shared(mpsc::Receiver<(TcpStream, SocketAddr)>),
}

impl Source {
    /// Returns `None` when the node stops.
    async fn accept(&mut self) -> Option<(TcpStream, SocketAddr)> {
        match self {
            Self::Own(listener) => Some(listener.accept().await),
            Self::Shared(connections) => connections.recv().await,
        }
    }
}

/// A bound listener and the address announced to clients.
#[derive(Debug)]
pub(super) struct BoundListener {
    source: Source,
    advertised: SocketAddr,
}

impl BoundListener {
    /// Binds `listen`. Announces `advertise` (where port 0 means the bound port), or else the bound address.
    pub(super) fn bind(
        listen: SocketAddr,
        advertise: Option<SocketAddr>,
        balancers: &[IpNet],
    ) -> Result<Self, SocketError> {
        let fault = |source| SocketError { address: listen, source };
        let listener = std::net::TcpListener::bind(listen).map_err(fault)?;
        listener.set_nonblocking(true).map_err(fault)?;
        let bound = listener.local_addr().map_err(fault)?;
        let mut advertised = advertise.unwrap_or(bound);
        if advertised.port() == 0 {
            advertised.set_port(bound.port());
        }
        let listener = ClientListener::new(TcpListener::from_std(listener).map_err(fault)?, balancers);
        Ok(Self { source: Source::Own(listener), advertised })
    }

    /// Announces the shared port with the address `ip`.
    pub(super) fn shared(port: SharedPort, ip: IpAddr) -> Self {
        Self { source: Source::Shared(port.connections), advertised: SocketAddr::new(ip, port.bound.port()) }
    }

    /// The address announced to clients.
    pub(super) const fn host_candidate(&self) -> HostCandidate {
        HostCandidate::Tcp(self.advertised)
    }

    /// Accepts connections for as long as it is polled.
    pub(super) async fn serve(mut self, workers: Arc<[Mailbox]>) {
        let host_candidate = self.host_candidate();
        let mut connections = JoinSet::new();
        let mut per_address: HashMap<IpAddr, usize> = HashMap::new();
        loop {
            let accepted = tokio::select! {
                Some(ended) = connections.join_next() => {
                    let Ok(address) = ended else { continue };
                    if let Entry::Occupied(mut count) = per_address.entry(address) {
                        *count.get_mut() -= 1;
                        if *count.get() == 0 {
                            count.remove();
                        }
                    }
                    continue;
                }
                accepted = self.source.accept(), if connections.len() < MAX_CONNECTIONS => accepted,
            };
            let Some((stream, client)) = accepted else { return };
            let count = per_address.entry(limit_key(client)).or_default();
            if *count < MAX_PER_ADDRESS {
                *count += 1;
                let served = serve_client(stream, Path { client, host_candidate }, Arc::clone(&workers));
                connections.spawn(served.map(move |()| limit_key(client)));
            }
        }
    }
}

/// The address that limits apply to. All addresses of an IPv6 /64 prefix count as one client (RFC 6177 §2).
pub(crate) fn limit_key(client: SocketAddr) -> IpAddr {
    match client.ip().to_canonical() {
        IpAddr::V6(address) => IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() >> 64 << 64)),
        address @ IpAddr::V4(_) => address,
    }
}

async fn serve_client(stream: TcpStream, path: Path, workers: Arc<[Mailbox]>) {
    counter!("plenary_media_tcp_connections_total").increment(1);
    // Best effort: without this option the connection only has more delay.
    let _ = SockRef::from(&stream).set_send_buffer_size(SEND_BUFFER);
    let (read, write) = stream.into_split();
    exchange(frames(read), write, path, None, &workers).await;
}

/// Exchanges datagrams between one client and the workers until either side closes the connection.
pub(crate) async fn exchange(
    read: Frames<impl AsyncRead + Unpin>,
    write: impl AsyncWrite + Unpin,
    path: Path,
    worker: Option<u16>,
    workers: &[Mailbox],
) {
    let (queue, trains) = client_queue();
    let connection = TcpConnection::new(path, queue, worker);
    let ended = tokio::select! {
        ended = read_frames(read, &connection, workers) => ended,
        ended = write_frames(write, trains) => ended,
    };
    tracing::debug!(client = %path.client, reason = ?ended, "a TCP connection for media was closed");
    connection.close(workers).await;
}

pub(crate) fn frames<R: AsyncRead>(read: R) -> Frames<R> {
    LengthDelimitedCodec::builder().length_field_length(2).max_frame_length(MAX_FRAME).new_read(read)
}

pub(crate) async fn write_frame(write: &mut (impl AsyncWrite + Unpin), datagram: &[u8]) -> io::Result<()> {
    let Ok(length) = u16::try_from(datagram.len()) else { return Ok(()) };
    write.write_u16(length).await?;
    write.write_all(datagram).await
}

/// Passes received frames to the workers. While a worker's queue is full, the client has to wait.
async fn read_frames(
    mut frames: Frames<impl AsyncRead + Unpin>,
    connection: &TcpConnection,
    workers: &[Mailbox],
) -> io::Result<()> {
    let mut unverified = 0;
    while let Some(frame) = frames.next().await {
        let contents: Bytes = frame?.freeze();
        if connection.owner(workers).is_none() {
            unverified += 1;
            if unverified > MAX_UNVERIFIED_FRAMES || !contents.starts_with(&BINDING_REQUEST) {
                return Ok(());
            }
        }
        connection.deliver(contents, workers).await;
    }
    Ok(())
}

async fn write_frames(write: impl AsyncWrite + Unpin, mut trains: QueuedTrains) -> io::Result<()> {
    let mut write = BufWriter::new(write);
    let mut limit = VERIFY_TIMEOUT;
    while let Ok(Some((_, train))) = timeout(limit, trains.next()).await {
        limit = IDLE_TIMEOUT;
        for datagram in train.datagrams() {
            write_frame(&mut write, datagram).await?;
        }
        if trains.is_empty() {
            write.flush().await?;
        }
    }
    Ok(())
}
