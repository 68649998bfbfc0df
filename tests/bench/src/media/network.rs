//! The network of a run: separate namespaces, so that the network of the machine is not used or changed.
//!
//! ```text
//! ┌ participants: this process ───┐    ┌ servers ──────────────┐
//! │ lo   ◄─ servers of path `lo`  │    │                       │
//! │ lan0 10.77.0.100 ═════════════╪════╪═ lan0 10.77.0.1       │   path `veth`
//! └───────────────────────────────┘    └───────────────────────┘
//! ```
//!
//! On the veth pair, the kernel splits segmented datagrams before they are sent (`tx-udp-segmentation off`), as for a
//! network card without offload. Loopback passes them unsplit to the receiver, which is an advantage for servers that
//! use them.

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use plenary_tests::{Conditions, Lan, namespace};
use serde::{Deserialize, Serialize};

use crate::clock::now;

/// How long the veth pair may take to come up.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The servers' host in a [`Lan::pair`].
const SERVERS: usize = 1;

/// The network path between participants and servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Path {
    /// The loopback interface.
    Lo,
    /// A pair of virtual Ethernet interfaces, which does not pass segmented datagrams.
    Veth,
}

impl Path {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Lo => "lo",
            Self::Veth => "veth",
        }
    }
}

/// The network between participants and servers. Dropping it removes the namespaces.
pub(crate) struct Network {
    servers: Servers,
}

/// How servers on the path `veth` are connected.
enum Servers {
    /// Through a veth pair.
    Pair(Lan),
    /// Through a switch that adds a delay.
    Switch(Box<plenary_tests::Network>),
}

impl Network {
    /// Connects participants and servers by a veth pair. Moves this thread to the participants' side, so call it before
    /// other threads start.
    pub(crate) fn enter() -> Result<Self> {
        let lan = Lan::pair("bench")?;
        let (participants, servers) = (lan.namespace(Lan::CLIENTS), lan.namespace(SERVERS));
        for side in [&participants, &servers] {
            namespace::run(side, "ethtool", &["-K", "lan0", "tx-udp-segmentation", "off"])?;
            // Servers must offer only the IPv4 address, so that all are measured on the same path.
            namespace::run(side, "ip", &["-6", "address", "flush", "dev", "lan0", "scope", "global"])?;
        }
        // Janus ignores interfaces without a carrier.
        let deadline = now() + TIMEOUT;
        while !namespace::run(&servers, "ip", &["-oneline", "link", "show", "lan0"])?.contains("state UP") {
            ensure!(now() < deadline, "the veth pair has no carrier");
        }
        // Add a default route, because Plenary determines its own address from the routing table.
        namespace::run(&servers, "ip", &["route", "add", "default", "via", &lan.address(Lan::CLIENTS).to_string()])?;
        namespace::enter(&participants)?;
        Ok(Self { servers: Servers::Pair(lan) })
    }

    /// Connects participants and servers on the path `veth` by a switch (`tests/tun_switch.py`); this thread is on the
    /// participants' side.
    pub(crate) fn enter_switched() -> Result<Self> {
        let switch = plenary_tests::Network::new("bench", &["people", "servers"], 1)?;
        namespace::run(&switch.host("servers").namespace, "ip", &["route", "add", "default", "dev", "tun0"])?;
        namespace::enter(&switch.host("people").namespace)?;
        Ok(Self { servers: Servers::Switch(Box::new(switch)) })
    }

    /// Sets the round-trip time, by delaying each direction by half of it.
    pub(crate) fn set_round_trip(&mut self, time: Duration) -> Result<()> {
        let Servers::Switch(switch) = &mut self.servers else { bail!("a veth pair has no delay") };
        let delay_ms = Some(time.as_secs_f64() * 500.0);
        switch.set_all(Conditions { delay_ms, ..Conditions::default() })
    }

    /// The address on which a server on this path listens.
    pub(crate) fn address(&self, path: Path) -> IpAddr {
        match (path, &self.servers) {
            (Path::Lo, _) => IpAddr::V4(Ipv4Addr::LOCALHOST),
            (Path::Veth, Servers::Pair(lan)) => IpAddr::V4(lan.address(SERVERS)),
            (Path::Veth, Servers::Switch(switch)) => IpAddr::V4(switch.host("servers").v4),
        }
    }

    /// The address of this process for a server on this path.
    pub(crate) fn participants_address(&self, path: Path) -> IpAddr {
        match (path, &self.servers) {
            (Path::Lo, _) => IpAddr::V4(Ipv4Addr::LOCALHOST),
            (Path::Veth, Servers::Pair(lan)) => IpAddr::V4(lan.address(Lan::CLIENTS)),
            (Path::Veth, Servers::Switch(switch)) => IpAddr::V4(switch.host("people").v4),
        }
    }

    /// The command prefix that runs a server on this path.
    pub(crate) fn prefix(&self, path: Path) -> Vec<String> {
        let file = match (path, &self.servers) {
            (Path::Lo, _) => return Vec::new(),
            (Path::Veth, Servers::Pair(lan)) => namespace::path(&lan.namespace(SERVERS)),
            (Path::Veth, Servers::Switch(switch)) => namespace::path(&switch.host("servers").namespace),
        };
        vec!["nsenter".to_owned(), format!("--net={}", file.display())]
    }
}
