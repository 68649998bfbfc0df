//! One `plenary node` process.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::ports::ReservedPorts;
use crate::results::KeptLog;
use crate::{Rest, binary, namespace, until};

/// How many of the last lines of a log a failure shows.
const TAIL: usize = 30;

/// Disables rate limits, which tests would exceed. Tests of the limits set their own.
const NO_LIMITS: &str = "[limits]\nrequests = 0\nmeetings = 0\npeople = 0\nmessages = 0\npasswords = 0\njoins = 0\n\
                         anonymous_requests = 0\nconnections = 0\nall_connections = 0\nunjoined = 0\nall_unjoined = 0\nhttp_connections = 0\nviewers = 0\n";

/// Disables the load limits. Otherwise, on a busy machine, nodes would redirect or refuse participants.
const NO_LOAD_LIMITS: &str = "soft_limit = 0\nhard_limit = 0\n";

/// Keeps participants on the node that a test has chosen for them.
const BY_ARRIVAL: &str = "placement = \"arrival\"\n";

/// Settings that leave placement and all limits at the product's defaults.
pub const DEFAULTS: &str = "# The default placement, hard_limit and [limits].\n";

/// The timeout of a request to the admin socket. A healthy node responds much faster, unless the machine is busy.
const ADMIN_TIMEOUT: Duration = Duration::from_secs(30);

/// The addresses and the id in a node's `ready` line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ports {
    /// The address for REST, signalling and the web client.
    pub http: SocketAddr,
    /// The QUIC address for Raft and for joining the cluster.
    pub control: SocketAddr,
    /// The QUIC address for relayed media.
    pub media_link: SocketAddr,
    /// The UDP port of each media worker.
    pub media: Vec<SocketAddr>,
    /// The id that the cluster assigned to the node.
    pub node: u64,
}

impl Ports {
    /// Parses `ready http=… control=… media_link=… media=…[,…] node=…`.
    fn parse(line: &str) -> Result<Self> {
        let field = |name: &str| {
            let mut words = line.split_whitespace();
            words
                .find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
                .with_context(|| format!("no {name} in: {line}"))
        };
        Ok(Self {
            http: field("http")?.parse()?,
            control: field("control")?.parse()?,
            media_link: field("media_link")?.parse()?,
            media: field("media")?.split(',').map(str::parse).collect::<Result<_, _>>()?,
            node: field("node")?.parse()?,
        })
    }
}

/// Where and how a node runs.
#[derive(Debug, Clone)]
pub struct HostOptions {
    /// The network namespace; default: that of the test.
    pub namespace: Option<String>,
    /// The address it listens on.
    pub address: IpAddr,
    /// Additional environment variables.
    pub environment: Vec<(String, String)>,
    /// The program whose subcommand `node` is started; default: [`crate::plenary`].
    pub program: Option<PathBuf>,
}

impl Default for HostOptions {
    /// On loopback, in the namespace of the test.
    fn default() -> Self {
        Self { namespace: None, address: Ipv4Addr::LOCALHOST.into(), environment: Vec::new(), program: None }
    }
}

/// A node. Its data folder remains when the process ends, so that it can be restarted.
#[derive(Debug)]
pub struct Node {
    folder: PathBuf,
    child: Option<Child>,
    reserved: ReservedPorts,
    ports: Option<Ports>,
    workers: u16,
    settings: &'static str,
    host: HostOptions,
    _kept_log: Option<KeptLog>,
}

impl Node {
    /// A node in a new folder; does not start it.
    ///
    /// # Errors
    /// When the folder or the configuration can't be written, or no ports are free.
    pub(crate) fn new(folder: PathBuf, workers: u16, settings: &'static str, host: HostOptions) -> Result<Self> {
        fs::create_dir_all(&folder)?;
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let kept_log = KeptLog::of_this_test(&name, folder.join("log"));
        let node = Self {
            folder,
            child: None,
            reserved: ReservedPorts::new()?,
            ports: None,
            workers,
            settings,
            host,
            _kept_log: kept_log,
        };
        node.write_config()?;
        Ok(node)
    }

    /// Writes its configuration, with the reserved ports unless it was relocated.
    fn write_config(&self) -> Result<()> {
        let at = |port| SocketAddr::new(self.host.address, port).to_string();
        let used = |ports: &Ports| [ports.http, ports.control, ports.media_link, ports.media[0]].map(|one| one.port());
        let [http, control, media_link, media] = self.ports.as_ref().map_or_else(|| self.reserved.ports(), used);
        let limits = if self.settings.contains("[limits]") { "" } else { NO_LIMITS };
        let load_limits = if self.settings.contains("hard_limit") { "" } else { NO_LOAD_LIMITS };
        let placement = if self.settings.contains("placement") { "" } else { BY_ARRIVAL };
        let text = format!(
            "data_dir = {:?}\n[http]\nlisten = {:?}\n[control]\nlisten = {:?}\n[media_link]\nlisten = {:?}\n\
             [media]\nlisten = {:?}\ntcp = {:?}\nworkers = {}\n{load_limits}{placement}{}[auth]\nguest_users = true\n\
             {limits}[log]\nfilter = \"info\"\nformat = \"text\"\n",
            self.data_dir(),
            at(http),
            at(control),
            at(media_link),
            // Only one media port is reserved, so with several workers, use any free ports.
            at(if self.workers == 1 { media } else { 0 }),
            // Clients learn this port when they connect, so it may change.
            at(0),
            self.workers,
            self.settings,
        );
        fs::write(self.folder.join("node.toml"), text).context("node.toml")
    }

    /// Makes the node listen on another address from its next start, with its port numbers raised by `ports`. The new
    /// ports are not reserved, so the node needs a network namespace of its own.
    pub(crate) fn relocate(&mut self, address: IpAddr, ports: u16) -> Result<()> {
        self.host.address = address;
        if let Some(Ports { http, control, media_link, media, .. }) = &mut self.ports {
            for one in [http, control, media_link].into_iter().chain(media) {
                *one = SocketAddr::new(address, one.port() + ports);
            }
        }
        self.write_config()
    }

    /// Sets an environment variable for its next starts. Returns the previous value.
    pub(crate) fn set_variable(&mut self, name: &str, value: &str) -> Option<String> {
        let environment = &mut self.host.environment;
        let before = environment.iter().position(|(known, _)| known == name).map(|at| environment.remove(at).1);
        environment.push((name.to_owned(), value.to_owned()));
        before
    }

    /// The control address that it has unless it was relocated. It is known before the first start.
    #[must_use]
    pub fn control_address(&self) -> SocketAddr {
        SocketAddr::new(self.host.address, self.reserved.ports()[1])
    }

    /// Starts the process and waits for its `ready` line. `arguments` is `--init`, `--join ADDR --token T` or empty.
    ///
    /// # Errors
    /// When it ends or is not ready in time, with the end of its log.
    pub(crate) async fn start(&mut self, arguments: &[&str]) -> Result<()> {
        self.launch(arguments)?;
        self.until_started().await
    }

    /// Starts the process like [`Node::start`], but does not wait.
    pub(crate) fn launch(&mut self, arguments: &[&str]) -> Result<()> {
        ensure!(self.child.is_none(), "the node is already running");
        let out = File::create(self.folder.join("out"))?;
        let log = File::options().create(true).append(true).open(self.log_file())?;
        let program = self.host.program.clone().map_or_else(binary::plenary, Ok)?;
        let mut command = match &self.host.namespace {
            Some(name) => namespace::command(name, program),
            None => Command::new(program),
        };
        command.arg("node").arg("--config").arg(self.folder.join("node.toml")).args(arguments);
        command.envs(self.host.environment.iter().cloned());
        command.stdin(Stdio::null()).stdout(out).stderr(log);
        self.child = Some(command.spawn().context("plenary node")?);
        Ok(())
    }

    /// Waits for the `ready` line of a launched process.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub(crate) async fn until_started(&mut self) -> Result<()> {
        let line = until("the node is ready", async || Ok(self.ready_or_ended().transpose()))
            .await
            .and_then(std::convert::identity)
            .with_context(|| format!("the end of its log:\n{}", self.tail()))?;
        self.ports = Some(Ports::parse(&line)?);
        Ok(())
    }

    /// The `ready` line once it is printed; an error once the process has ended.
    fn ready_or_ended(&mut self) -> Result<Option<String>> {
        let output = read(&self.folder.join("out"));
        if let Some(line) = output.lines().find(|line| line.starts_with("ready ")).filter(|_| output.ends_with('\n')) {
            return Ok(Some(line.to_owned()));
        }
        match self.child.as_mut().context("the node was not started")?.try_wait()? {
            Some(status) => bail!("the node ended with {status}"),
            None => Ok(None),
        }
    }

    /// The addresses that it uses, or used before it was killed.
    ///
    /// # Panics
    /// When it was never started.
    #[must_use]
    pub const fn ports(&self) -> &Ports {
        self.ports.as_ref().expect("the node was not started")
    }

    /// Its REST API, without a token.
    ///
    /// # Errors
    /// When the HTTP client can't be created.
    pub fn rest(&self) -> Result<Rest> {
        Rest::new(self.ports().http)
    }

    /// The id of the process.
    ///
    /// # Errors
    /// When it is not running.
    pub fn pid(&self) -> Result<u32> {
        self.child.as_ref().map(Child::id).context("the node is not running")
    }

    /// A number in `/proc/PID/status` (`proc_pid_status(5)`), such as `Threads`. Memory is in KiB.
    ///
    /// # Errors
    /// When the node is not running.
    pub fn process_status(&self, name: &str) -> Result<u64> {
        let text = fs::read_to_string(format!("/proc/{}/status", self.pid()?))?;
        number_after(&text, &format!("{name}:")).with_context(|| format!("the process has no {name}"))
    }

    /// The value of an integer metric without labels.
    ///
    /// # Errors
    /// When the node does not respond, or has no such metric.
    pub async fn metric(&self, name: &str) -> Result<u64> {
        let text = self.rest()?.text("/metrics").await?;
        number_after(&text, &format!("{name} ")).with_context(|| format!("there is no metric {name}"))
    }

    /// Whether the process is running.
    pub fn is_running(&mut self) -> bool {
        self.child.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(None)))
    }

    /// The exit status if the process ended on its own; `None` while it runs, and if it was killed or never started.
    pub(crate) fn end_status(&mut self) -> Option<std::process::ExitStatus> {
        let status = self.child.as_mut()?.try_wait().ok()??;
        self.child = None;
        Some(status)
    }

    /// Sends a signal to the process.
    ///
    /// # Errors
    /// When it is not running.
    pub fn signal(&self, signal: Signal) -> Result<()> {
        let child = self.child.as_ref().context("the node is not running")?;
        kill_process(Pid::from_child(child), signal).context("kill")
    }

    /// Kills the process (SIGKILL) and reaps it.
    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            // Both fail only if the process has already ended.
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Ends the process with SIGTERM and waits for it.
    ///
    /// # Errors
    /// When it does not end in time, or ends with an error.
    pub async fn terminate(&mut self) -> Result<()> {
        self.signal(Signal::TERM)?;
        self.ended().await
    }

    /// Waits until the process has ended on its own.
    ///
    /// # Errors
    /// When it does not end in time, or ends with an error.
    pub async fn ended(&mut self) -> Result<()> {
        let mut child = self.child.take().context("the node is not running")?;
        let ended = until("the node ends", async || Ok(child.try_wait()?)).await;
        match ended {
            Ok(status) => ensure!(status.success(), "the node ended with {status}:\n{}", self.tail()),
            Err(error) => {
                self.child = Some(child);
                bail!(error.context(self.tail()));
            }
        }
        Ok(())
    }

    /// Runs `plenary` with these arguments for this node's data folder, and returns its output.
    ///
    /// # Errors
    /// When the command fails, with all its output.
    pub async fn command(&self, arguments: &[&str]) -> Result<String> {
        let mut command = tokio::process::Command::new(binary::plenary()?);
        command.args(arguments).arg("--data-dir").arg(self.data_dir()).stdin(Stdio::null()).kill_on_drop(true);
        let output = command.output().await?;
        let (printed, errors) = (String::from_utf8(output.stdout)?, String::from_utf8_lossy(&output.stderr));
        ensure!(output.status.success(), "plenary {arguments:?}: {}{printed}", errors.trim());
        Ok(printed.trim().to_owned())
    }

    /// The status of the cluster according to this node, with its media links.
    ///
    /// # Errors
    /// When the node does not respond.
    pub async fn status(&self) -> Result<Value> {
        // Tests poll this. Starting `plenary cluster status` each time would take CPU time from the nodes.
        let status = self.admin_request(&"status".into()).await?;
        ensure!(status["error"].is_null(), "{status}");
        Ok(status)
    }

    /// The epochs of the nodes that are up, by id. A node that was declared down returns with another epoch.
    pub async fn epochs(&self) -> Result<BTreeMap<u64, u64>> {
        let status = self.status().await?;
        let up = status["nodes"].as_array().into_iter().flatten().filter(|node| node["status"] == "up");
        up.map(|node| node["id"].as_u64().zip(node["epoch"].as_u64()).context("a node's id and epoch")).collect()
    }

    /// Sends a request directly to the admin socket and returns the response.
    ///
    /// # Errors
    /// When the node does not respond.
    pub async fn admin_request(&self, request: &Value) -> Result<Value> {
        let exchange = async {
            let mut socket = tokio::net::UnixStream::connect(self.data_dir().join("admin.sock")).await?;
            socket.write_all(format!("{request}\n").as_bytes()).await?;
            let mut response = Vec::new();
            socket.read_to_end(&mut response).await?;
            anyhow::Ok(serde_json::from_slice(&response)?)
        };
        tokio::time::timeout(ADMIN_TIMEOUT, exchange).await.context("the admin socket does not respond")?
    }

    /// The folder with its configuration, data and log.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Its data folder.
    #[must_use]
    pub fn data_dir(&self) -> PathBuf {
        self.folder.join("data")
    }

    fn log_file(&self) -> PathBuf {
        self.folder.join("log")
    }

    /// Its whole log.
    #[must_use]
    pub fn log(&self) -> String {
        read(&self.log_file())
    }

    /// The end of its log.
    #[must_use]
    pub fn tail(&self) -> String {
        let all = self.log() + &read(&self.folder.join("out"));
        let lines: Vec<&str> = all.lines().collect();
        lines[lines.len().saturating_sub(TAIL)..].join("\n")
    }
}

fn number_after(text: &str, prefix: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(prefix)?.split_whitespace().next()?.parse().ok())
}

fn read(path: &Path) -> String {
    fs::read(path).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
}

impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_the_ready_line() {
        let line =
            "ready http=127.0.0.1:1 control=127.0.0.1:2 media_link=127.0.0.1:3 media=127.0.0.1:4,127.0.0.1:5 node=7";
        let ports = Ports::parse(line).expect("it is complete");
        assert_eq!((ports.control.port(), ports.media.len(), ports.node), (2, 2, 7));
        assert!(Ports::parse("ready http=127.0.0.1:1").is_err());
    }
}
