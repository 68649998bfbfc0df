//! The media workers of a node, which start and stop together.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use ipnet::IpNet;
use plenary_directory::model::NodeId;
use plenary_media::io::{HostCandidate, Settings};
use plenary_media::{Sfu, generate_certificate};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::fence::Fence;
use super::governor::Governor;
use super::mailbox::{Mailbox, Message, mailbox};
use super::reachability::Reachability;
use super::relay_outbox::{NodeLinks, RelayOutbox};
use super::socket::{BoundSocket, SocketError};
use super::tcp::{BoundListener, SharedPort};
use super::worker::{Parts, Worker, WorkerGauges, clock, wall_clock};
use crate::config::Media;

/// Why the workers can't start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// An address can't be bound.
    #[error(transparent)]
    Socket(#[from] SocketError),
    /// The system can't create a thread or an eventfd.
    #[error("media worker can't be started")]
    System(#[from] io::Error),
}

/// The media workers of this node.
#[derive(Debug)]
pub struct Workers {
    mailboxes: Vec<Mailbox>,
    gauges: Vec<Arc<WorkerGauges>>,
    fence: Arc<Fence>,
    pub(crate) reachability: Arc<Reachability>,
    /// The TCP addresses that all workers announce to clients.
    pub(crate) tcp_addresses: Vec<SocketAddr>,
    threads: Vec<JoinHandle<()>>,
    /// Cancelled when a worker panics.
    panicked: CancellationToken,
    addresses: Vec<Vec<SocketAddr>>,
    /// The tasks that accept TCP connections. They end when this is dropped.
    listeners: JoinSet<()>,
}

/// Reports the panic of a worker's thread. All sessions of that worker are lost then.
struct PanicReporter {
    worker: u16,
    panicked: CancellationToken,
}

impl Drop for PanicReporter {
    fn drop(&mut self) {
        if std::thread::panicking() {
            tracing::error!(
                worker = self.worker,
                "this media worker stopped because of a bug in Plenary; please report the panic message above"
            );
            self.panicked.cancel();
        }
    }
}

/// The number of workers for a configuration.
#[must_use]
pub fn worker_count(config: &Media) -> u16 {
    if config.workers > 0 {
        return config.workers;
    }
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    u16::try_from(cores.min(128)).expect("128 fits")
}

impl Workers {
    /// Binds all sockets, then starts all threads. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// [`StartError`] when an address is in use or the system refuses a resource. No thread keeps running then.
    pub fn start(
        node: NodeId,
        config: &Media,
        shared: Option<SharedPort>,
        balancers: &[IpNet],
        links: &Arc<dyn NodeLinks>,
    ) -> Result<Self, StartError> {
        let count = worker_count(config);
        let bound = (0..count).map(|worker| bind(config, worker)).collect::<Result<Vec<_>, _>>()?;
        let addresses: Vec<Vec<SocketAddr>> =
            bound.iter().map(|sockets| sockets.iter().map(BoundSocket::advertised).collect()).collect();
        let bound_listeners = bind_tcp(config, shared, balancers, &addresses[0])?;
        let (mailboxes, inboxes): (Vec<_>, Vec<_>) =
            (0..count).map(|_| mailbox()).collect::<Result<Vec<_>, _>>()?.into_iter().unzip();
        let gauges: Vec<Arc<WorkerGauges>> = (0..count).map(|_| Arc::default()).collect();
        let (certificate, fence) = (generate_certificate(), Arc::<Fence>::default());
        let (mut threads, panicked) = (Vec::new(), CancellationToken::new());
        let (reachability, all_relayed) = (Arc::<Reachability>::default(), Arc::default());
        let tcp_addresses = bound_listeners.iter().map(|listener| listener.host_candidate().address()).collect();
        for ((index, sockets), inbox) in (0..count).zip(bound).zip(inboxes) {
            let udp = addresses[usize::from(index)].iter().copied().map(HostCandidate::Udp);
            let host_candidates = udp.chain(bound_listeners.iter().map(BoundListener::host_candidate)).collect();
            let settings = Settings {
                node,
                worker: index,
                workers: count,
                host_candidates,
                loudest: config.loudest,
                max_video_height: config.max_video_height,
                linger: Duration::from_millis(config.linger_ms),
                seed: rand::random(),
                time: wall_clock(),
            };
            let parts = Parts {
                sfu: Sfu::new(clock(), settings, certificate.clone()),
                sockets: with_split_sockets(sockets),
                inbox,
                siblings: mailboxes.clone(),
                index,
                relay: RelayOutbox::new(Arc::clone(links)),
                all_relayed: Arc::clone(&all_relayed),
                reachability: Arc::clone(&reachability),
                gauges: Arc::clone(&gauges[usize::from(index)]),
                fence: Arc::clone(&fence),
                governor: (config.hard_limit > 0).then(Governor::default),
            };
            let thread = std::thread::Builder::new().name(format!("media-{index}"));
            let reporter = PanicReporter { worker: index, panicked: panicked.clone() };
            threads.push(thread.spawn(move || {
                let _reporter = reporter;
                Worker::new(parts).run();
            })?);
        }
        let mut listeners = JoinSet::new();
        for listener in bound_listeners {
            listeners.spawn(listener.serve(mailboxes.clone().into()));
        }
        Ok(Self { mailboxes, gauges, fence, reachability, tcp_addresses, threads, panicked, addresses, listeners })
    }

    #[must_use]
    pub fn count(&self) -> u16 {
        u16::try_from(self.mailboxes.len()).expect("a node has at most 128 workers")
    }

    /// The message queues of one worker.
    #[must_use]
    pub fn mailbox(&self, worker: u16) -> Option<&Mailbox> {
        self.mailboxes.get(usize::from(worker))
    }

    /// The message queues of all workers, by index.
    #[must_use]
    pub fn mailboxes(&self) -> &[Mailbox] {
        &self.mailboxes
    }

    /// The load of all workers, by index.
    #[must_use]
    pub fn gauges(&self) -> &[Arc<WorkerGauges>] {
        &self.gauges
    }

    /// Closed while the node must not forward media.
    #[must_use]
    pub const fn fence(&self) -> &Arc<Fence> {
        &self.fence
    }

    /// The UDP addresses that each worker announces to clients, by index.
    #[must_use]
    pub fn addresses(&self) -> &[Vec<SocketAddr>] {
        &self.addresses
    }

    /// Resolves when a worker has panicked. The node must stop then: the worker's rooms are lost, but other nodes still
    /// consider this node healthy.
    pub async fn panicked(&self) {
        self.panicked.cancelled().await;
    }

    /// Ends all threads and waits for them.
    pub fn stop(&mut self) {
        self.listeners.abort_all();
        for mailbox in &self.mailboxes {
            // If a worker can't take the message, its thread ends when the process does.
            let _ = mailbox.control(Message::Stop);
        }
        for thread in self.threads.drain(..) {
            // Ignore the result, since any panic has already been reported.
            let _ = thread.join();
        }
    }
}

fn bind(config: &Media, worker: u16) -> Result<Vec<BoundSocket>, SocketError> {
    let sockets = config.listen.iter().enumerate().map(|(index, listen)| {
        let port = if listen.port() == 0 { 0 } else { listen.port().saturating_add(worker) };
        BoundSocket::bind(SocketAddr::new(listen.ip(), port), advertised_ip(config, index, listen.ip()))
    });
    sockets.collect()
}

/// A worker reads its sockets in order, so those for speech come first. Its poll relies on those for feedback being last.
fn with_split_sockets(sockets: Vec<BoundSocket>) -> Arc<[BoundSocket]> {
    let warn = |error: &io::Error| tracing::warn!(%error, "speech has to share its receive buffer with video");
    let others = sockets.iter().filter_map(|socket| socket.split().inspect_err(warn).ok());
    let (speech, feedback): (Vec<_>, Vec<_>) = others.unzip();
    speech.into_iter().chain(sockets).chain(feedback).collect()
}

/// Binds one listener per address, however many workers there are, because firewalls open few ports.
fn bind_tcp(
    config: &Media,
    shared: Option<SharedPort>,
    balancers: &[IpNet],
    udp: &[SocketAddr],
) -> Result<Vec<BoundListener>, SocketError> {
    let listeners = config.tcp_addresses().iter().enumerate().map(|(index, listen)| {
        let same_as_udp = || advertised_ip(config, index, listen.ip()).filter(|_| config.tcp.is_empty());
        let advertise = config.tcp_advertise.get(index).copied();
        let advertise =
            advertise.or_else(|| Some(SocketAddr::new(same_as_udp().or_else(|| replace_wildcard(listen.ip()))?, 0)));
        BoundListener::bind(*listen, advertise, balancers)
    });
    let shared =
        shared.and_then(|port| shared_ip(config, port.bound.ip(), udp).map(|ip| BoundListener::shared(port, ip)));
    listeners.chain(shared.map(Ok)).collect()
}

/// The IP address to announce for the shared port: the first of the `udp` addresses at which the port can be reached.
fn shared_ip(config: &Media, bound: IpAddr, udp: &[SocketAddr]) -> Option<IpAddr> {
    if !bound.is_unspecified() && config.advertise.is_empty() {
        return Some(bound);
    }
    let accepts = |ip: &IpAddr| ip.is_ipv4() == bound.is_ipv4() || bound.is_ipv6() && bound.is_unspecified();
    udp.iter().map(SocketAddr::ip).find(accepts)
}

/// The IP address to announce instead of an address in `listen`, if any.
fn advertised_ip(config: &Media, index: usize, listen: IpAddr) -> Option<IpAddr> {
    config.advertise.get(index).copied().or_else(|| replace_wildcard(listen))
}

/// Replaces a wildcard with this machine's source address for outgoing traffic, or loopback if it has no route.
fn replace_wildcard(listen: IpAddr) -> Option<IpAddr> {
    if !listen.is_unspecified() {
        return None;
    }
    Some(primary_address().unwrap_or(IpAddr::V4(std::net::Ipv4Addr::LOCALHOST)))
}

/// The source address that the system would use towards the internet. Connecting a UDP socket sends no packet, and the
/// destination is a documentation address that no machine has (RFC 5737).
#[must_use]
pub fn primary_address() -> Option<IpAddr> {
    let socket = std::net::UdpSocket::bind(("0.0.0.0", 0)).ok()?;
    socket.connect(("192.0.2.1", 9)).ok()?;
    socket.local_addr().ok().map(|address| address.ip()).filter(|ip| !ip.is_unspecified())
}

/// Like `primary_address`, but for IPv6, with the documentation addresses of RFC 3849.
#[must_use]
pub fn primary_address_v6() -> Option<IpAddr> {
    let socket = std::net::UdpSocket::bind(("::", 0)).ok()?;
    socket.connect(("2001:db8::1", 9)).ok()?;
    socket.local_addr().ok().map(|address| address.ip()).filter(|ip| !ip.is_unspecified())
}
