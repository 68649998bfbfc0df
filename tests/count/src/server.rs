//! A node with one worker: an `Sfu` and a minimal driver.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use anyhow::bail;
use plenary_media::io::{Command, HostCandidate, Input, Output, Path, Peer, SessionEvent, Settings, Train};
use plenary_media::relay::wire;
use plenary_media::{Sfu, generate_certificate};
use plenary_model::{NodeId, SessionId};

/// The seed of all random numbers in the servers.
const SEED: u64 = 1;
/// The number of loudest speakers that are forwarded.
const LOUDEST: u16 = 3;
/// How long an upstream track is kept after its last subscription; longer than any pause here.
const LINGER: Duration = Duration::from_secs(1);

/// A node with one worker.
#[derive(Debug)]
pub(crate) struct Server {
    pub(crate) node: NodeId,
    pub(crate) address: SocketAddr,
    sfu: Sfu,
    /// The time of its next timeout.
    pub(crate) due: Option<Instant>,
}

/// A packet in transit to a server.
#[derive(Debug)]
pub(crate) enum Inbound {
    Datagram { source: SocketAddr, contents: Vec<u8> },
    Link { from: NodeId, bytes: Vec<u8> },
}

/// A packet that a server sent.
#[derive(Debug)]
pub(crate) enum Outbound {
    Datagrams { destination: SocketAddr, train: Train },
    Link { to: NodeId, bytes: Vec<u8> },
    Session { session: SessionId, event: SessionEvent },
}

impl Server {
    pub(crate) fn new(now: Instant, number: u8) -> Self {
        let address = SocketAddr::from((Ipv4Addr::new(10, 0, number, 1), 4_000));
        let node = NodeId::new(u64::from(number));
        let settings = Settings {
            node,
            worker: 0,
            workers: 1,
            host_candidates: vec![HostCandidate::Udp(address)],
            loudest: LOUDEST,
            max_video_height: 2_160,
            linger: LINGER,
            seed: SEED,
            time: std::time::SystemTime::UNIX_EPOCH,
        };
        let mut sfu = Sfu::new(now, settings, generate_certificate());
        // Instructions matter on a busy worker, and that holds a grid's video.
        sfu.handle_input(now, Input::HoldGrids(true)).expect("this input is never refused");
        Self { node, address, sfu, due: None }
    }

    /// One iteration like the driver's: processes everything that arrived, then returns all output.
    pub(crate) fn turn(&mut self, now: Instant, arrived: Vec<Inbound>) -> anyhow::Result<Vec<Outbound>> {
        for inbound in arrived {
            match inbound {
                Inbound::Datagram { source, contents } => {
                    let path = Path { client: source, host_candidate: HostCandidate::Udp(self.address) };
                    let input = Input::Datagram { path, contents: &contents };
                    self.sfu.handle_input(now, input)?;
                }
                Inbound::Link { from, bytes } => {
                    let frame = wire::decode(&bytes, now)?;
                    self.sfu.handle_input(now, Input::Relay { from: Peer::Node(from), frame })?;
                }
            }
        }
        if self.due.is_some_and(|due| due <= now) {
            self.sfu.handle_input(now, Input::Timeout)?;
        }
        self.drain()
    }

    /// Executes a command and returns the resulting output.
    pub(crate) fn command(&mut self, now: Instant, command: Command) -> anyhow::Result<Vec<Outbound>> {
        self.sfu.handle_input(now, Input::Command(command))?;
        self.drain()
    }

    fn drain(&mut self) -> anyhow::Result<Vec<Outbound>> {
        let mut out = Vec::new();
        while let Some(output) = self.sfu.poll_output() {
            out.push(match output {
                Output::Transmit { path, train } => Outbound::Datagrams { destination: path.client, train },
                Output::Session { session, event } => Outbound::Session { session, event },
                Output::Relay { to, frame } => {
                    let Peer::Node(to) = to else { bail!("the node has no other worker") };
                    let mut bytes = Vec::new();
                    wire::encode(&frame, &mut bytes);
                    Outbound::Link { to, bytes }
                }
                Output::Tap { .. } => bail!("there are no taps"),
            });
        }
        self.due = self.sfu.poll_timeout().map(|(at, _)| at);
        Ok(out)
    }
}
