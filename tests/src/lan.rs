//! A virtual network between real processes: hosts that are connected to a bridge.
//!
//! ```text
//!  host 1 ── veth ──┐
//!  host 2 ── veth ──┤ bridge (a namespace of its own)
//!  clients ─ veth ──┘
//! ```
//!
//! Every host is a network namespace whose name has the id of this process. Unlike [`crate::Network`], which can also
//! delay and reorder packets but needs a process for that, this one leaves forwarding to the kernel, which only drops
//! the packets that a [`Cut`] selects.

use std::fs;
use std::io::Write;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU8, Ordering};

use anyhow::{Context, Result, ensure};

use crate::disturb::run;
use crate::faults::Cut;
use crate::namespace;

/// The hosts 1 to n, the host of the clients, and the bridge. Dropping it removes them all.
#[derive(Debug)]
pub struct Lan {
    label: String,
    hosts: usize,
    /// The third byte of all addresses.
    subnet: AtomicU8,
}

/// The folder with the files that replace those in `/etc`, by namespace.
const HOST_FILES: &str = "/etc/netns";

impl Lan {
    /// The host of the clients.
    pub const CLIENTS: usize = 0;

    /// Makes the namespaces of hosts 1 to `hosts`. Needs root.
    ///
    /// # Errors
    /// When a namespace or a link can't be created.
    pub fn new(label: &str, hosts: usize) -> Result<Self> {
        let lan = Self::unconnected(label, hosts)?;
        let bridge = lan.bridge();
        ip(&["netns", "add", &bridge])?;
        ip(&["-n", &bridge, "link", "add", "br0", "type", "bridge"])?;
        ip(&["-n", &bridge, "link", "set", "br0", "up"])?;
        for host in Self::CLIENTS..=hosts {
            lan.connect(host).with_context(|| format!("host {host}"))?;
        }
        Ok(lan)
    }

    /// Connects host 1 directly to the clients, for benchmarks: a bridge would add to the sender's CPU time. Needs root.
    ///
    /// # Errors
    /// As [`Lan::new`].
    pub fn pair(label: &str) -> Result<Self> {
        let lan = Self::unconnected(label, 1)?;
        lan.add_link(1, &lan.namespace(Self::CLIENTS), "lan0")?;
        lan.configure(Self::CLIENTS)?;
        lan.configure(1)?;
        Ok(lan)
    }

    fn unconnected(label: &str, hosts: usize) -> Result<Self> {
        let lan = Self { label: namespace::unique_prefix(label), hosts, subnet: AtomicU8::new(0) };
        for host in Self::CLIENTS..=hosts {
            ip(&["netns", "add", &lan.namespace(host)])
                .context("can't create a network namespace (this requires root)")?;
        }
        Ok(lan)
    }

    fn connect(&self, host: usize) -> Result<()> {
        let (bridge, port) = (self.bridge(), port(host));
        self.add_link(host, &bridge, &port)?;
        self.configure(host)?;
        ip(&["-n", &bridge, "link", "set", &port, "master", "br0"])?;
        self.reconnect(host)
    }

    /// Creates a host's device `lan0`, whose other end is `device` in the namespace `peer`.
    fn add_link(&self, host: usize, peer: &str, device: &str) -> Result<()> {
        let namespace = self.namespace(host);
        ip(&["link", "add", "lan0", "netns", &namespace, "type", "veth", "peer", "name", device, "netns", peer])
    }

    fn configure(&self, host: usize) -> Result<()> {
        let namespace = self.namespace(host);
        ip(&["-n", &namespace, "link", "set", "lo", "up"])?;
        ip(&["-n", &namespace, "addr", "add", &format!("{}/24", self.address(host)), "dev", "lan0"])?;
        // Without duplicate address detection, the address is usable immediately.
        let v6 = format!("{}/64", self.address_v6(host));
        ip(&["-n", &namespace, "addr", "add", &v6, "dev", "lan0", "nodad"])?;
        ip(&["-n", &namespace, "link", "set", "lan0", "up"])
    }

    fn bridge(&self) -> String {
        format!("{}-bridge", self.label)
    }

    /// The namespace of a host, for `ip netns exec`.
    #[must_use]
    pub fn namespace(&self, host: usize) -> String {
        format!("{}-{host}", self.label)
    }

    /// The address of a host. Every network has its own bridge, so all can use the same addresses.
    #[must_use]
    pub fn address(&self, host: usize) -> Ipv4Addr {
        let last = if host == Self::CLIENTS { 100 } else { u8::try_from(host).expect("few hosts") };
        Ipv4Addr::new(10, 77, self.subnet.load(Ordering::Relaxed), last)
    }

    /// The IPv6 address of a host.
    #[must_use]
    pub fn address_v6(&self, host: usize) -> Ipv6Addr {
        Ipv6Addr::new(0xfd77, 0, 0, 0, 0, 0, 0, u16::from(self.address(host).octets()[3]))
    }

    /// Gives every host another IPv4 address, as DHCP may do. Host names resolve to the new addresses
    /// ([`Lan::name_hosts`]).
    ///
    /// # Errors
    /// When an address can't be set.
    pub fn renumber(&self) -> Result<()> {
        self.subnet.fetch_add(1, Ordering::Relaxed);
        for host in Self::CLIENTS..=self.hosts {
            let namespace = self.namespace(host);
            ip(&["-n", &namespace, "-4", "addr", "flush", "dev", "lan0"])?;
            ip(&["-n", &namespace, "addr", "add", &format!("{}/24", self.address(host)), "dev", "lan0"])?;
        }
        if Path::new(HOST_FILES).join(self.namespace(1)).exists() { self.name_hosts() } else { Ok(()) }
    }

    /// Names the hosts `node1.test` and so on, for programs that start there afterwards (`ip-netns(8)`).
    ///
    /// # Errors
    /// When the files can't be written.
    pub fn name_hosts(&self) -> Result<()> {
        self.name_hosts_as(|host| self.address(host))
    }

    /// Like [`Lan::name_hosts`], with other addresses for the names. Running programs also see the change.
    ///
    /// # Errors
    /// When the files can't be written.
    pub fn name_hosts_as(&self, address: impl Fn(usize) -> Ipv4Addr) -> Result<()> {
        let name = |host: usize| format!("{} node{host}.test\n", address(host));
        let text: String =
            std::iter::once("127.0.0.1 localhost\n".to_owned()).chain((1..=self.hosts).map(name)).collect();
        for host in 1..=self.hosts {
            let folder = Path::new(HOST_FILES).join(self.namespace(host));
            fs::create_dir_all(&folder)?;
            fs::write(folder.join("hosts"), &text)?;
        }
        Ok(())
    }

    /// Drops the packets between hosts that `cuts` select. Replaces the previous selection.
    ///
    /// # Errors
    /// When `iptables-restore` fails.
    pub fn cut(&self, cuts: &[Cut]) -> Result<()> {
        (1..=self.hosts).try_for_each(|host| self.filter(host, cuts))
    }

    /// Replaces the packet filter of a host atomically.
    fn filter(&self, host: usize, cuts: &[Cut]) -> Result<()> {
        let mut rules = "*filter\n:INPUT ACCEPT [0:0]\n".to_owned();
        for cut in cuts.iter().filter(|cut| cut.to == host) {
            let share = cut.share;
            let match_share =
                if share < 1.0 { format!("-m statistic --mode random --probability {share} ") } else { String::new() };
            rules += &format!("-A INPUT -s {} {match_share}-j DROP\n", self.address(cut.from));
        }
        rules += "COMMIT\n";
        let mut command = namespace::command(&self.namespace(host), "iptables-restore");
        command.arg("-w");
        let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().context("iptables-restore")?;
        child.stdin.take().context("stdin is piped")?.write_all(rules.as_bytes())?;
        let output = child.wait_with_output()?;
        ensure!(output.status.success(), "iptables-restore: {}", String::from_utf8_lossy(&output.stderr).trim());
        Ok(())
    }

    /// Disconnects a host.
    ///
    /// # Errors
    /// When there is no such host.
    pub fn disconnect(&self, host: usize) -> Result<()> {
        ip(&["-n", &self.bridge(), "link", "set", &port(host), "down"])
    }

    /// Reconnects a host.
    ///
    /// # Errors
    /// When there is no such host.
    pub fn reconnect(&self, host: usize) -> Result<()> {
        ip(&["-n", &self.bridge(), "link", "set", &port(host), "up"])
    }

    /// Runs `work` in a new thread on the host of the clients; threads that it starts are on that host too.
    ///
    /// # Errors
    /// As `work`, and when the namespace can't be entered.
    ///
    /// # Panics
    /// When `work` panics.
    pub fn on_client_host<T: Send>(&self, work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
        namespace::inside(&self.namespace(Self::CLIENTS), work)?
    }
}

impl Drop for Lan {
    fn drop(&mut self) {
        for host in Self::CLIENTS..=self.hosts {
            let _ = ip(&["netns", "del", &self.namespace(host)]);
            let _ = fs::remove_dir_all(Path::new(HOST_FILES).join(self.namespace(host)));
        }
        let _ = ip(&["netns", "del", &self.bridge()]);
    }
}

fn port(host: usize) -> String {
    format!("port{host}")
}

fn ip(arguments: &[&str]) -> Result<()> {
    run(Command::new("ip").args(arguments)).map(drop)
}
