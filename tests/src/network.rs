//! A network between real processes, emulated by `tests/tun_switch.py`.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::namespace;

/// How a link treats its packets in one direction. Absent fields don't change.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub struct Conditions {
    /// One-way delay in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delay_ms: Option<f64>,
    /// The maximum deviation from the delay; it does not reorder packets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jitter_ms: Option<f64>,
    /// The fraction of packets that is lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub loss: Option<f64>,
    /// The fraction of packets that is delayed until later ones have passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reorder: Option<f64>,
    /// The fraction of packets that is duplicated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duplicate: Option<f64>,
}

/// A host of the network.
#[derive(Debug, Clone, Deserialize)]
pub struct Host {
    /// Its network namespace, for `ip netns exec`.
    pub namespace: String,
    /// Its IPv4 address.
    pub v4: Ipv4Addr,
    /// Its IPv6 address.
    pub v6: Ipv6Addr,
}

/// The counters of one direction of a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub struct Counts {
    /// Forwarded packets.
    pub forwarded: u64,
    /// Packets that were lost on purpose.
    pub lost: u64,
    /// Reordered packets.
    pub reordered: u64,
    /// Duplicated packets.
    pub duplicated: u64,
    /// Packets that were lost because a queue was full.
    pub overflowed: u64,
    /// Forwarded bytes.
    pub octets: u64,
}

/// The switch and its hosts. Dropping it removes them.
#[derive(Debug)]
pub struct Network {
    child: Child,
    commands: Option<ChildStdin>,
    responses: BufReader<ChildStdout>,
    hosts: BTreeMap<String, Host>,
}

impl Network {
    /// Creates a namespace for each of `hosts`. Needs root.
    ///
    /// # Errors
    /// When the switch can't be started.
    pub fn new(label: &str, hosts: &[&str], seed: u64) -> Result<Self> {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tun_switch.py");
        let mut command = Command::new("python3");
        command.arg(script).arg("--name").arg(namespace::unique_prefix(label));
        command.arg("--hosts").arg(hosts.join(",")).arg("--seed").arg(seed.to_string());
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().context("python3")?;
        let commands = child.stdin.take();
        let responses = BufReader::new(child.stdout.take().context("stdout is piped")?);
        let mut network = Self { child, commands, responses, hosts: BTreeMap::new() };
        let ready = network.response().context("the switch did not start (this requires root)")?;
        network.hosts = serde_json::from_value(ready["hosts"].clone())?;
        Ok(network)
    }

    fn response(&mut self) -> Result<Value> {
        let mut line = String::new();
        self.responses.read_line(&mut line)?;
        let response: Value =
            serde_json::from_str(&line).with_context(|| format!("unexpected output of the switch: {line:?}"))?;
        match response["error"].as_str() {
            Some(error) => bail!("the switch: {error}"),
            None => Ok(response),
        }
    }

    fn request(&mut self, request: &Value) -> Result<Value> {
        let commands = self.commands.as_mut().context("the switch has ended")?;
        writeln!(commands, "{request}")?;
        self.response()
    }

    /// A host by name.
    ///
    /// # Panics
    /// When there is no such host.
    #[must_use]
    pub fn host(&self, name: &str) -> &Host {
        &self.hosts[name]
    }

    /// Changes one direction of a link.
    ///
    /// # Errors
    /// When a host or a value is invalid.
    pub fn set(&mut self, from: &str, to: &str, conditions: Conditions) -> Result<()> {
        self.request(&json!({ "links": [[from, to]], "set": conditions })).map(drop)
    }

    /// Changes all links in both directions.
    ///
    /// # Errors
    /// When a value is out of range.
    pub fn set_all(&mut self, conditions: Conditions) -> Result<()> {
        self.request(&json!({ "links": "all", "set": conditions })).map(drop)
    }

    /// The counters of one direction of a link.
    ///
    /// # Errors
    /// When there is no such link.
    pub fn counts(&mut self, from: &str, to: &str) -> Result<Counts> {
        let response = self.request(&json!({ "stats": true }))?;
        let counts = &response["links"][format!("{from}>{to}")];
        ensure!(counts.is_object(), "no link {from}>{to}");
        Ok(serde_json::from_value(counts.clone())?)
    }

    /// Runs `work` in a new thread on a host, so that its sockets belong to that host.
    ///
    /// # Errors
    /// When the namespace can't be entered.
    ///
    /// # Panics
    /// When `work` panics.
    pub fn inside<T: Send>(&self, host: &str, work: impl FnOnce() -> T + Send) -> Result<T> {
        namespace::inside(&self.host(host).namespace, work)
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        // Closing its stdin makes the switch remove its namespaces and exit.
        drop(self.commands.take());
        let _ = self.child.wait();
    }
}
