//! A worker's UDP socket. It receives in batches (recvmmsg and GRO) and sends in batches (sendmmsg and GSO).

use std::io::{self, IoSlice, IoSliceMut};
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};

use plenary_media::io::Train;
use quinn_udp::{BATCH_SIZE, RecvMeta, Transmit, UdpSockRef, UdpSocketState};
use rustix::net::addr::SocketAddrArg;
use rustix::net::{MMsgHdr, SendAncillaryBuffer, SendFlags, sendmmsg};
use socket2::{Domain, Protocol, SockRef, Socket, Type};

use super::steering::{self, Traffic};

/// The socket buffer size in each direction: about 100 ms at 300 Mbit/s. The kernel may grant less.
const SOCKET_BUFFER: usize = 4 * 1024 * 1024;

/// A media address can't be bound.
#[derive(Debug, thiserror::Error)]
#[error("media address {address} can't be bound")]
pub struct SocketError {
    pub address: SocketAddr,
    /// The system's error.
    pub source: io::Error,
}

/// A bound socket and the address announced to clients.
#[derive(Debug)]
pub struct BoundSocket {
    socket: UdpSocket,
    state: UdpSocketState,
    /// The address of the ICE host candidate.
    advertised: SocketAddr,
    /// See [`Self::split`].
    pub(super) traffic: Traffic,
}

impl BoundSocket {
    /// Binds `listen`. The address announced to clients is `advertise` (or else the bound IP) with the bound port.
    ///
    /// # Errors
    /// [`SocketError`] when the system refuses.
    pub fn bind(listen: SocketAddr, advertise: Option<IpAddr>) -> Result<Self, SocketError> {
        Self::open(listen, advertise, Traffic::Main).map_err(|source| SocketError { address: listen, source })
    }

    /// Opens the sockets for speech and for feedback on the same port. The port is shared only now, so that binding it has
    /// failed if another process uses it.
    pub(super) fn split(&self) -> io::Result<(Self, Self)> {
        SockRef::from(&self.socket).set_reuse_port(true)?;
        let open = |traffic| Self::open(self.socket.local_addr()?, Some(self.advertised.ip()), traffic);
        let others = (open(Traffic::Speech)?, open(Traffic::Feedback)?);
        steering::attach(&self.socket)?;
        Ok(others)
    }

    fn open(listen: SocketAddr, advertise: Option<IpAddr>, traffic: Traffic) -> io::Result<Self> {
        let socket = Socket::new(Domain::for_address(listen), Type::DGRAM, Some(Protocol::UDP))?;
        socket.set_reuse_port(traffic != Traffic::Main)?;
        // Best effort: the system limits the size.
        let _ = socket.set_recv_buffer_size(SOCKET_BUFFER);
        let _ = socket.set_send_buffer_size(SOCKET_BUFFER);
        socket.bind(&listen.into())?;
        let socket: UdpSocket = socket.into();
        let state = UdpSocketState::new(UdpSockRef::from(&socket))?;
        let bound = socket.local_addr()?;
        let advertised = SocketAddr::new(advertise.unwrap_or_else(|| bound.ip()), bound.port());
        Ok(Self { socket, state, advertised, traffic })
    }

    /// The address announced to clients.
    #[must_use]
    pub const fn advertised(&self) -> SocketAddr {
        self.advertised
    }

    /// The file descriptor to pass to `poll`.
    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }

    /// The datagrams that did not fit into the receive buffer.
    pub(super) fn drops(&self) -> u64 {
        crate::socket_drops::count(&self.socket)
    }

    /// Receives one batch and passes each datagram to `take`. Returns whether the batch was full, in which case more
    /// may be waiting.
    pub(super) fn receive(&self, buffers: &mut ReceiveBuffers, mut take: impl FnMut(SocketAddr, &[u8])) -> bool {
        let mut chunks = buffers.bytes.chunks_mut(buffers.each);
        let mut slices: [_; BATCH_SIZE] = std::array::from_fn(|_| IoSliceMut::new(chunks.next().unwrap_or_default()));
        let received = self.state.recv(UdpSockRef::from(&self.socket), &mut slices, &mut buffers.meta);
        // An error is either `WouldBlock` or an ICMP error for one datagram. Either way, there is no data.
        let Ok(count) = received else { return false };
        for (meta, buffer) in buffers.meta.iter().take(count).zip(buffers.bytes.chunks(buffers.each)) {
            for datagram in buffer[..meta.len].chunks(meta.stride.max(1)) {
                take(meta.addr, datagram);
            }
        }
        count == buffers.meta.len()
    }

    /// Sends the trains in order, and returns how many datagrams the system refused.
    pub(super) fn send(&self, trains: &mut Vec<(SocketAddr, Train)>) -> u64 {
        let runs = trains.chunk_by(|(_, one), (_, next)| one.is_single() && next.is_single());
        let refused = runs.map(|run| match run {
            [(destination, train)] if !train.is_single() => self.send_train(*destination, train),
            singles => self.send_singles(singles),
        });
        let refused = refused.sum();
        trains.clear();
        refused
    }

    /// Sends a train with one call (GSO), or with several if it exceeds the system's limit.
    fn send_train(&self, destination: SocketAddr, Train { contents, each }: &Train) -> u64 {
        let mut refused = 0;
        // The segment limit drops to 1 when an interface turns out not to support GSO.
        for contents in contents.chunks(each * self.state.max_gso_segments()) {
            let segment_size = (contents.len() > *each).then_some(*each);
            let transmit = Transmit { destination, ecn: None, contents, segment_size, src_ip: None };
            if self.state.try_send(UdpSockRef::from(&self.socket), &transmit).is_err() {
                refused += contents.len().div_ceil(*each) as u64;
            }
        }
        refused
    }

    /// Sends one datagram to each destination with one call.
    fn send_singles(&self, singles: &[(SocketAddr, Train)]) -> u64 {
        let mut parts: Vec<_> = singles
            .iter()
            .map(|(to, train)| (to.as_any(), [IoSlice::new(&train.contents)], SendAncillaryBuffer::default()))
            .collect();
        let mut messages: Vec<_> =
            parts.iter_mut().map(|(to, contents, control)| MMsgHdr::new_with_addr(to, contents, control)).collect();
        let (mut done, mut refused) = (0, 0);
        while done < messages.len() {
            // A call stops at the first datagram that fails, which must not hold up those for other clients.
            let sent = sendmmsg(&self.socket, &mut messages[done..], SendFlags::empty()).unwrap_or(0);
            refused += u64::from(sent == 0);
            done += sent.max(1);
        }
        refused
    }
}

/// Buffers for one received batch.
#[derive(Debug, Default)]
pub(super) struct ReceiveBuffers {
    bytes: Vec<u8>,
    each: usize,
    meta: Vec<RecvMeta>,
}

impl ReceiveBuffers {
    pub(super) fn new() -> Self {
        // GRO can put up to 64 KiB of datagrams into one buffer.
        let each = 65_536;
        Self { bytes: vec![0; each * BATCH_SIZE], each, meta: vec![RecvMeta::default(); BATCH_SIZE] }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Waits for `count` datagrams. Returns the first two bytes of each.
    fn received(socket: &BoundSocket, count: usize) -> Vec<[u8; 2]> {
        let (mut got, mut buffers) = (Vec::new(), ReceiveBuffers::new());
        while got.len() < count {
            let mut fds = [rustix::event::PollFd::from_borrowed_fd(socket.fd(), rustix::event::PollFlags::IN)];
            let deadline = rustix::event::Timespec { tv_sec: 30, tv_nsec: 0 };
            assert_eq!(rustix::event::poll(&mut fds, Some(&deadline)), Ok(1), "only {got:?} have arrived");
            socket.receive(&mut buffers, |_, datagram| got.push([datagram[0], datagram[1]]));
        }
        got
    }

    #[test]
    fn speech_stun_and_feedback_arrive_while_video_overflows_its_buffer() {
        let main = BoundSocket::bind(SocketAddr::from(([127, 0, 0, 1], 0)), None).unwrap();
        let ((speech, feedback), client) = (main.split().unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
        assert!(BoundSocket::bind(main.advertised(), None).is_err(), "another node can't share the port");
        SockRef::from(&main.socket).set_recv_buffer_size(20_000).unwrap();
        let send = |head: [u8; 2], length: usize| {
            client.send_to(&[&head[..], &vec![0; length - 2]].concat(), main.advertised()).unwrap();
        };
        // VP8, Chromium's H.264, a receiver report, a NACK and DTLS.
        let others = [([0x90, 96], 80), ([0x90, 109], 1_100), ([0x80, 201], 80), ([0x81, 205], 80), ([23, 111], 80)];
        others.into_iter().for_each(|(head, length)| send(head, length));
        (0..100).for_each(|_| send([0x90, 96], 1_100));
        // Opus with a marker, Firefox's Opus, RED and STUN.
        let urgent = [([0x90, 0x80 | 111], 80), ([0x90, 109], 80), ([0x90, 63], 700), ([0, 1], 100)];
        urgent.into_iter().for_each(|(head, length)| send(head, length));
        assert_eq!(received(&speech, 4), urgent.map(|(head, _)| head));
        let reports = [[0x8f, 205], [0xaf, 205]];
        reports.into_iter().for_each(|head| send(head, 40));
        assert_eq!(received(&feedback, 2), reports);
        assert_eq!(received(&main, 5)[..5], others.map(|(head, _)| head));
        assert!(speech.drops() == 0 && (50..100).contains(&main.drops()), "{}", main.drops());
    }

    #[test]
    fn trains_arrive_as_their_datagrams_in_order_even_if_one_is_refused() {
        let local = SocketAddr::from(([127, 0, 0, 1], 0));
        let sender = BoundSocket::bind(local, None).expect("loopback binds");
        let receiver = BoundSocket::bind(local, None).expect("loopback binds");
        let to = receiver.advertised();
        let contents = [[1; 100].as_slice(), &[2; 100], &[3; 50]].concat();
        let single = |byte, length| Train::single(vec![byte; length]);
        let trains = [single(0, 9), Train { contents, each: 100 }, single(4, 9), single(5, 70_000), single(6, 9)];
        assert_eq!(sender.send(&mut trains.map(|train| (to, train)).into()), 1);
        let mut got = Vec::new();
        let mut buffers = ReceiveBuffers::new();
        while got.len() < 6 {
            let mut fds = [rustix::event::PollFd::from_borrowed_fd(receiver.fd(), rustix::event::PollFlags::IN)];
            rustix::event::poll(&mut fds, None).expect("poll works");
            receiver.receive(&mut buffers, |_, datagram| got.push((datagram[0], datagram.len())));
        }
        assert_eq!(got, [(0, 9), (1, 100), (2, 100), (3, 50), (4, 9), (6, 9)]);
    }
}
