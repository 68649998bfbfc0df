//! A server under test: a process on CPU 0 in its own control group.

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path as FilePath, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use plenary_tests::cgroup::Group;
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::TcpListener;
use tokio::process::{Child, Command};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::adapter::{self, Backend};
use super::janus::Janus;
use super::network::{Network, Path};
use super::window::ServerProcesses;
use crate::directory::system::until_serving;

/// How long a server may take to start and to end.
const TIMEOUT: Duration = Duration::from_secs(20);
/// The port of Janus's HTTP API (`janus.transport.http.jcfg`).
const JANUS_PORT: u16 = 8088;
/// Janus's configuration with placeholders.
const JANUS: [(&str, &str); 3] = [
    ("janus.jcfg", include_str!("../../peers/janus/janus.jcfg")),
    ("janus.transport.http.jcfg", include_str!("../../peers/janus/janus.transport.http.jcfg")),
    ("janus.plugin.videoroom.jcfg", include_str!("../../peers/janus/janus.plugin.videoroom.jcfg")),
];

/// The kind of server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    /// A complete Plenary node with all features.
    Plenary,
    /// A single-threaded SFU on str0m without optimisations.
    Plain,
    /// Debian's Janus with VideoRoom.
    Janus,
}

impl Kind {
    /// Whether the server can run on this path. Janus offers no ICE candidate for loopback.
    pub(crate) const fn runs_on(self, path: Path) -> bool {
        !matches!((self, path), (Self::Janus, Path::Lo))
    }

    /// Whether publishing and subscribing need separate connections.
    pub(crate) const fn needs_two_connections(self) -> bool {
        matches!(self, Self::Janus)
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Plenary => "plenary",
            Self::Plain => "plain",
            Self::Janus => "janus",
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The settings of the servers.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct Tuning {
    /// A `plenary` binary to measure, instead of the node that is built into this program.
    #[arg(long)]
    binary: Option<PathBuf>,
    /// Janus's `event_loops`.
    #[arg(long, default_value_t = 1)]
    janus_loops: u32,
    /// VideoRoom's `threads`.
    #[arg(long, default_value_t = 0)]
    janus_helpers: u32,
}

/// A running server. Dropping it ends the process.
pub(crate) struct Server {
    pub(crate) url: String,
    pub(crate) pid: u32,
    child: Child,
    group: Group,
    /// The adapter, for servers other than Plenary.
    _adapter: JoinSet<Result<()>>,
    _folder: TempDir,
}

impl Server {
    /// Starts a server and waits until it serves requests.
    pub(crate) async fn start(kind: Kind, path: Path, network: &Network, tuning: &Tuning) -> Result<Self> {
        let address = network.address(path).to_string();
        let this = std::env::current_exe()?.display().to_string();
        let folder = tempfile::Builder::new().prefix("plenary-bench-").tempdir()?;
        let program = match kind {
            Kind::Plenary => {
                // Provide the data folder, because the process is killed at the end and could not remove its own.
                let data = folder.path().join("data").display().to_string();
                let mut program = match &tuning.binary {
                    Some(binary) => {
                        let found = binary.canonicalize().with_context(|| format!("--binary {}", binary.display()))?;
                        vec![found.display().to_string()]
                    }
                    None => vec![this, "plenary".to_owned()],
                };
                program.extend(["dev", "--port", "0", "--bind", &address, "--data", &data].map(str::to_owned));
                program
            }
            Kind::Plain => vec![this, "plain".into(), "--listen".into(), address],
            Kind::Janus => {
                configure_janus(folder.path(), &address, tuning)?;
                vec!["janus".into(), "-F".into(), folder.path().display().to_string()]
            }
        };
        let group = Group::new()?;
        let mut child = command(&program, path, network, &group).stdout(Stdio::piped()).spawn()?;
        let pid = child.id().context("the server has ended")?;
        let stdout = child.stdout.take().context("no standard output")?;
        let mut adapter = JoinSet::new();
        let url = match kind {
            Kind::Plenary | Kind::Plain => format!("http://{}", announced(kind, stdout, &mut adapter).await?),
            Kind::Janus => {
                read_on(stdout, &mut adapter);
                let at = SocketAddr::new(network.address(path), JANUS_PORT);
                tokio::select! {
                    serving = timeout(TIMEOUT, until_serving(at, "/janus/info", "janus.plugin.videoroom")) => serving??,
                    ended = child.wait() => bail!("{kind} ended during its start: {}", ended?),
                }
                open(&mut adapter, network.participants_address(path), Janus::connect(at, tuning.janus_helpers).await?)
                    .await?
            }
        };
        Ok(Self { url, pid, child, group, _adapter: adapter, _folder: folder })
    }

    /// Limits the server to `share` of a core in each `period`.
    pub(crate) fn limit(&self, share: f64, period: Duration) -> Result<()> {
        self.group.limit(self.pid, share, period)
    }
}

impl ServerProcesses for Server {
    fn pids(&self) -> Vec<u32> {
        vec![self.pid]
    }

    fn cpu_nanos(&self) -> Result<u64> {
        self.group.nanos()
    }

    async fn stop(mut self) -> Result<()> {
        self.child.start_kill()?;
        timeout(TIMEOUT, self.child.wait()).await.context("the server does not end")??;
        Ok(())
    }
}

/// The address in the first line `http://ADDRESS` of a server's output.
async fn announced(
    kind: Kind,
    stdout: tokio::process::ChildStdout,
    rest: &mut JoinSet<Result<()>>,
) -> Result<SocketAddr> {
    let mut lines = BufReader::new(stdout).lines();
    let serving = async {
        while let Some(line) = lines.next_line().await? {
            if let Some(authority) = line.strip_prefix("http://") {
                return Ok(authority.split('/').next().unwrap_or_default().parse()?);
            }
        }
        bail!("{kind} ended during its start")
    };
    let address = timeout(TIMEOUT, serving).await.with_context(|| format!("{kind} did not start in time"))??;
    read_on(lines.into_inner().into_inner(), rest);
    Ok(address)
}

/// Reads the rest of the output, because a full pipe would block the server.
fn read_on(stdout: tokio::process::ChildStdout, tasks: &mut JoinSet<Result<()>>) {
    tasks.spawn(async move {
        let mut lines = BufReader::new(stdout).lines();
        while let Some(line) = lines.next_line().await? {
            tracing::debug!(line, "server");
        }
        Ok(())
    });
}

/// Starts the adapter for a server. It listens on the participants' end of the path, because participants send media
/// from the local address that they use to reach the adapter.
async fn open(adapter: &mut JoinSet<Result<()>>, at: IpAddr, backend: impl Backend) -> Result<String> {
    let listener = TcpListener::bind((at, 0)).await?;
    let url = format!("http://{}", listener.local_addr()?);
    adapter.spawn(adapter::serve(listener, backend));
    Ok(url)
}

/// Runs this binary with these arguments in the environment of a server, and returns its output.
pub(crate) async fn output_of(arguments: &[String], path: Path, network: &Network) -> Result<String> {
    let group = Group::new()?;
    let program = [&[std::env::current_exe()?.display().to_string()], arguments].concat();
    let output = command(&program, path, network, &group).output().await?;
    ensure!(output.status.success(), "{}: {}", arguments[0], output.status);
    Ok(String::from_utf8(output.stdout)?)
}

/// Builds a command that runs on CPU 0 at the servers' end of the path, with all its CPU time accounted.
fn command(program: &[String], path: Path, network: &Network, group: &Group) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", r#"echo $$ >"$0" && exec "$@""#]).arg(group.processes());
    // Make the child exit with this process, even if this process is killed.
    command.args(network.prefix(path)).args(["setpriv", "--pdeathsig", "KILL", "taskset", "-c", "0"]).args(program);
    command.stdin(Stdio::null()).kill_on_drop(true);
    command
}

/// Writes Janus's configuration.
fn configure_janus(folder: &FilePath, address: &str, tuning: &Tuning) -> Result<()> {
    for (name, text) in JANUS {
        let text = text.replace("@ADDRESS@", address).replace("@LOOPS@", &tuning.janus_loops.to_string());
        std::fs::write(folder.join(name), text.replace("@FOLDER@", &folder.display().to_string()))?;
    }
    Ok(())
}
