//! One session of a participant: its [`Peer`], and the sockets that the peer uses.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, Instant};

use plenary_protocol::RequestFrame;
use socket2::SockRef;
use tokio::net::UdpSocket;
use tokio::time::sleep_until;

use crate::clock;
use crate::error_text::error_text;
use crate::peer::{Input, Output, Peer};
use crate::signalling::{Received, Signalling, SignallingError};
use crate::socket::MediaSocket;

/// The size of the receive buffer. Longer datagrams are truncated.
pub(crate) const DATAGRAM: usize = 2_048;

/// The socket's receive buffer in bytes, if `net.core.rmem_max` allows it. The default overflows as soon as the process
/// waits a moment for a CPU, and the node then sees packet loss that no network caused.
const SOCKET_BUFFER: usize = 2 << 20;

/// The silence timeout. A working node always sends something within this time to a session with media.
pub(crate) const SILENCE: Duration = Duration::from_millis(500);

/// The maximum number of datagrams to read before other events are handled.
const MAX_DATAGRAMS_PER_WAKE: usize = 64;

pub(crate) struct Link {
    pub(crate) peer: Peer,
    /// The signalling connection; `None` once it was lost.
    pub(crate) signalling: Option<Signalling>,
    /// When the last signalling frame arrived.
    pub(crate) signalled_at: Instant,
    socket: MediaSocket,
    /// Requests that were not sent yet.
    requests: Vec<RequestFrame>,
}

/// The event that woke a link.
pub(crate) enum LinkEvent {
    Signalling(Result<Received, SignallingError>),
    Readable(io::Result<()>),
    Time,
}

/// The signalling connection was lost.
#[derive(Debug)]
pub(crate) struct SignallingLost {
    pub(crate) detail: String,
}

impl Link {
    pub(crate) fn new(peer: Peer, signalling: Signalling, socket: impl Into<MediaSocket>) -> Self {
        Self {
            peer,
            signalling: Some(signalling),
            signalled_at: clock::now(),
            socket: socket.into(),
            requests: Vec::new(),
        }
    }

    /// Whether the node still serves the session.
    pub(crate) fn works(&self) -> bool {
        let is_open = self.signalling.is_some() && self.peer.ended().is_none();
        is_open && self.peer.silence(clock::now()) < SILENCE
    }

    /// The URL of the session's node, if another node forwards the signalling and media still arrives.
    pub(crate) fn serving_url(&self) -> Option<&String> {
        let url = self.peer.resumption()?.serving.as_ref()?.url.as_ref();
        url.filter(|_| self.peer.ended().is_none() && self.peer.silence(clock::now()) < 2 * SILENCE)
    }

    /// Waits for the next event, at most until `latest`.
    pub(crate) async fn wait(&mut self, latest: Instant) -> LinkEvent {
        let due = self.peer.poll_timeout().map_or(latest, |due| due.min(latest));
        tokio::select! {
            received = receive(&mut self.signalling) => LinkEvent::Signalling(received),
            readable = self.socket.readable() => LinkEvent::Readable(readable),
            () = sleep_until(due.into()) => LinkEvent::Time,
        }
    }

    pub(crate) fn input(&mut self, input: Input<'_>) {
        self.peer.handle_input(clock::now(), input);
    }

    /// Handles an event, and carries out all outputs.
    pub(crate) async fn handle(&mut self, event: LinkEvent, buffer: &mut [u8; DATAGRAM]) -> Result<(), SignallingLost> {
        match event {
            LinkEvent::Signalling(received) => self.handle_signalling(received)?,
            LinkEvent::Readable(Ok(())) => self.receive_datagrams(buffer),
            LinkEvent::Readable(Err(problem)) => tracing::warn!(%problem, "media socket"),
            LinkEvent::Time => {}
        }
        self.carry_out().await?;
        if self.peer.poll_timeout().is_some_and(|due| due <= clock::now()) {
            self.input(Input::Timeout);
        }
        self.carry_out().await
    }

    fn handle_signalling(&mut self, received: Result<Received, SignallingError>) -> Result<(), SignallingLost> {
        self.signalled_at = clock::now();
        let detail = match received {
            Ok(Received::Frame(frame)) => {
                self.input(Input::Frame(*frame));
                return Ok(());
            }
            Ok(Received::Unknown(_)) => {
                self.input(Input::UnknownFrame);
                return Ok(());
            }
            Ok(Received::Closed { code, reason }) => format!("closed with code {code:?}, reason {reason:?}"),
            Err(problem) => error_text(&problem),
        };
        self.signalling = None;
        Err(SignallingLost { detail })
    }

    /// Reads the pending datagrams.
    pub(crate) fn receive_datagrams(&mut self, buffer: &mut [u8; DATAGRAM]) {
        for _ in 0..MAX_DATAGRAMS_PER_WAKE {
            let Some((length, source)) = self.socket.try_receive(&mut buffer[..]) else { return };
            let contents = &buffer[..length];
            self.peer.handle_input(clock::now(), Input::Datagram { source, contents });
            self.drain();
        }
    }

    /// Carries out all outputs of the peer. Its requests are dropped once signalling is lost.
    pub(crate) async fn carry_out(&mut self) -> Result<(), SignallingLost> {
        self.drain();
        for request in std::mem::take(&mut self.requests) {
            let Some(signalling) = &mut self.signalling else { continue };
            if let Err(problem) = signalling.send(&request).await {
                self.signalling = None;
                return Err(SignallingLost { detail: error_text(&problem) });
            }
        }
        Ok(())
    }

    /// Ends the peer after signalling was permanently lost.
    pub(crate) fn lose(&mut self, SignallingLost { detail }: SignallingLost) {
        self.input(Input::SignallingLost(detail));
        // Send the last output, which closes the media connection.
        self.drain();
    }

    /// Drains the outputs of the peer. Datagrams are sent immediately; any that the socket rejects count as lost.
    fn drain(&mut self) {
        while let Some(output) = self.peer.poll_output() {
            match output {
                Output::Transmit { destination, contents } => {
                    if !self.socket.try_send(&contents, destination) {
                        self.peer.handle_input(clock::now(), Input::Dropped);
                    }
                }
                Output::Request(request) => self.requests.push(request),
            }
        }
    }
}

async fn receive(signalling: &mut Option<Signalling>) -> Result<Received, SignallingError> {
    match signalling {
        Some(signalling) => signalling.receive().await,
        None => std::future::pending().await,
    }
}

/// Opens a socket on `local`, or on the address that routes to the node at `url`.
pub(crate) async fn media_socket(url: &str, local: Option<IpAddr>) -> io::Result<UdpSocket> {
    let local = match local {
        Some(local) => local,
        None => {
            let mut addresses = tokio::net::lookup_host(authority(url)).await?;
            let node = addresses.next().ok_or_else(|| io::Error::other("the node's name has no address"))?;
            let any: SocketAddr = if node.is_ipv4() { ([0; 4], 0).into() } else { ([0_u16; 8], 0).into() };
            // Connecting a UDP socket only selects a route; it sends nothing.
            let probe = UdpSocket::bind(any).await?;
            probe.connect(node).await?;
            probe.local_addr()?.ip()
        }
    };
    let socket = UdpSocket::bind((local, 0)).await?;
    // Some systems refuse a size above their limit. The default size still works.
    let _ = SockRef::from(&socket).set_recv_buffer_size(SOCKET_BUFFER);
    Ok(socket)
}

/// Host and port of a URL.
fn authority(url: &str) -> String {
    let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
    let authority = rest.split_once('/').map_or(rest, |(authority, _)| authority);
    // Colons within brackets belong to an IPv6 address.
    let has_port = authority.rsplit_once(']').map_or(authority, |(_, port)| port).contains(':');
    match (has_port, scheme) {
        (true, _) => authority.to_owned(),
        (false, "https") => format!("{authority}:443"),
        (false, _) => format!("{authority}:80"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_port_of_a_url_depends_on_its_scheme() {
        let table = [
            ("https://meet.example.org/", "meet.example.org:443"),
            ("https://meet.example.org/node/3", "meet.example.org:443"),
            ("http://[::1]:4500", "[::1]:4500"),
            ("http://[::1]", "[::1]:80"),
        ];
        for (url, expected) in table {
            assert_eq!(authority(url), expected);
        }
    }
}
