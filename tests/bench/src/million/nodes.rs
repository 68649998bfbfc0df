//! The nodes of the benchmark: a real leader in this process, simulated members, and a real node that joins them.

use std::fs;
use std::net::{Ipv4Addr, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary::config::Config;
use plenary::runtime::{Node, Origin};
use plenary_directory::directory::Directory;
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{self, NodeAddresses, NodeId, Timestamp};
use plenary_directory::state::Command;
use plenary_participant::{Histogram, Options, Participant};
use plenary_tests::{DEADLINE, until, until_within};
use serde::Serialize;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::time::timeout;

use super::population::{person, tenant};
use crate::clock::now;
use crate::host;

/// What differs from the defaults. The cores are busy with the work of other nodes, all real clients have one address,
/// and an archive would need a copy on a simulated node.
const SETTINGS: &str = r#"
http = { listen = "127.0.0.1:0" }
control = { listen = "127.0.0.1:0" }
media_link = { listen = "127.0.0.1:0" }
media = { listen = "127.0.0.1:0", tcp = "127.0.0.1:0", workers = 1, soft_limit = 0, hard_limit = 0 }
limits = { joins = 0, anonymous_requests = 0 }
storage = { archive_seconds = 3600 }
log = { filter = "error" }
"#;

/// The number of real joins whose median is reported, unless they take longer than this in total.
const JOINS: u64 = 41;
const JOINING_TIME: Duration = Duration::from_secs(5);

/// The node has settled once it has written no snapshot, or declared no node down, for this long.
const SETTLING_TIME: Duration = Duration::from_secs(3);

/// How long a snapshot or a new node may take.
const LONG_DEADLINE: Duration = Duration::from_mins(5);

pub(super) struct Leader {
    node: Node,
    record: model::Node,
    folder: PathBuf,
    /// The address of all simulated nodes. Nothing reads from it.
    silent: UdpSocket,
}

#[derive(Debug, Serialize)]
pub(super) struct Newcomer {
    /// From the start of its process until it serves clients.
    pub(super) seconds: f64,
    pub(super) peak_bytes: u64,
}

fn write_config(folder: &Path) -> Result<PathBuf> {
    let path = folder.join("node.toml");
    fs::write(&path, format!("data_dir = {:?}{SETTINGS}", folder.join("data")))?;
    Ok(path)
}

/// A command of the `plenary` binary, which this program contains.
fn plenary(command: &str) -> Result<tokio::process::Command> {
    let mut process = tokio::process::Command::new(std::env::current_exe()?);
    process.args(["plenary", command]).stdin(Stdio::null()).stdout(Stdio::piped()).kill_on_drop(true);
    Ok(process)
}

impl Leader {
    pub(super) async fn start(folder: &Path) -> Result<Self> {
        let config = Config::load(Some(&write_config(folder)?), plenary::features::check_config)?;
        plenary::telemetry::start_logging(&config.log)?;
        let node = Node::start(config, Origin::Init).await?;
        let record = until("the cluster has its newest version", async || {
            let state = node.directory().read_local();
            Ok(state.nodes().next().filter(|_| state.cluster_version() == FORMAT).cloned())
        });
        let record = record.await?;
        Ok(Self { node, record, folder: folder.to_owned(), silent: UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))? })
    }

    pub(super) fn directory(&self) -> Arc<dyn Directory> {
        self.node.directory()
    }

    /// Registers nodes that never respond, and returns their ids and epochs. They stay up, because a leader that hears
    /// from so few nodes suspects itself. Their zone keeps real clients away from them.
    pub(super) async fn add_simulated_nodes(&self, count: u32) -> Result<Vec<(NodeId, u64)>> {
        let (directory, control) = (self.directory(), self.silent.local_addr()?);
        let expires = Timestamp::from_millis(i64::MAX);
        let admit = |token: u32| directory.propose(None, Command::AdmitNode { token: token.into(), expires, control });
        // A node's id is the log index of its admission.
        let admitted = try_join_all((0..count).map(admit)).await?;
        let ids: Vec<NodeId> = admitted.iter().map(|written| NodeId::new(written.revision)).collect();
        let register = |&node: &NodeId| {
            let addresses = NodeAddresses { http: control, control, media_link: control };
            let (zone, version) = ("simulated".to_owned(), self.record.version.clone());
            directory.propose(None, Command::RegisterNode { node, addresses, workers: 32, zone, version })
        };
        // The first few can be declared down before the leader misses the others.
        let mut registered_at = now();
        until("the simulated nodes stay up", async || {
            let state = directory.read_local();
            let up = |id: &NodeId| state.node(*id).filter(|node| node.is_available()).map(|node| (*id, node.epoch));
            if !try_join_all(ids.iter().filter(|id| up(id).is_none()).map(register)).await?.is_empty() {
                registered_at = now();
            }
            Ok((now() - registered_at > SETTLING_TIME).then(|| ids.iter().filter_map(up).collect()))
        })
        .await
    }

    /// The median time from a real client's first request until its offer is answered.
    pub(super) async fn join_time(&self) -> Result<Duration> {
        let meeting = self.node.create_live_meeting("Real", "host".parse()?).await?;
        let (mut times, end) = (Histogram::default(), now() + JOINING_TIME);
        while times.total() < JOINS && now() < end {
            let options = Options::new(format!("http://{}", self.record.addresses.http), meeting.to_string(), "Guest");
            let started = now();
            let participant = Participant::join(options).await?;
            times.record(now() - started);
            participant.wait_for(|report| report.connected, DEADLINE).await?;
            participant.leave().await;
        }
        self.directory().propose(None, Command::EndMeeting { meeting }).await?;
        Ok(times.per_mille(500))
    }

    /// The last file in the folder of snapshots with this extension.
    fn snapshot_file(&self, extension: &str) -> Result<Option<PathBuf>> {
        let files = fs::read_dir(self.folder.join("data/raft/snapshots"))?.flatten().map(|file| file.path());
        Ok(files.filter(|path| path.extension().is_some_and(|found| found == extension)).max())
    }

    pub(super) async fn until_settled(&self) -> Result<()> {
        let mut busy_at = now();
        let is_settled = async || {
            if self.snapshot_file("tmp")?.is_some() {
                busy_at = now();
            }
            Ok((now() - busy_at > SETTLING_TIME).then_some(()))
        };
        until_within(LONG_DEADLINE, "no snapshot is being written", is_settled).await
    }

    /// Erases a user, after which every node writes a snapshot. Returns the time until it is finished, and its size.
    pub(super) async fn write_snapshot(&self) -> Result<(Duration, u64)> {
        let known = person(u32::MAX);
        let (user, alias) = (known.id.clone(), "erased".parse()?);
        self.directory().propose(None, Command::UpdatePerson(known.into())).await?;
        let (before, started) = (self.snapshot_file("snap")?, now());
        let erase = Command::ForgetPerson { tenant: tenant(), user, alias, pseudonyms: Vec::new() };
        self.directory().propose(None, erase).await?;
        let newer = async || Ok(self.snapshot_file("snap")?.filter(|file| Some(file) > before.as_ref()));
        let file = until_within(LONG_DEADLINE, "a snapshot is written", newer).await?;
        Ok((now() - started, fs::metadata(file)?.len()))
    }

    /// Lets a new node join, and removes it again once it is ready.
    pub(super) async fn try_newcomer(&self) -> Result<Newcomer> {
        let token = plenary("token")?.arg("--data-dir").arg(self.folder.join("data")).output().await?;
        ensure!(token.status.success(), "no join token: {}", String::from_utf8_lossy(&token.stderr));
        let (folder, mut command, started) = (tempfile::tempdir_in(&self.folder)?, plenary("node")?, now());
        command.arg("--config").arg(write_config(folder.path())?);
        command.args(["--join", &self.record.addresses.control.to_string()]);
        let mut process = command.args(["--token", String::from_utf8(token.stdout)?.trim()]).spawn()?;
        let mut lines = BufReader::new(process.stdout.take().context("its output")?).lines();
        let line = timeout(LONG_DEADLINE, lines.next_line()).await.context("the new node does not catch up")??;
        let (line, seconds) = (line.context("the new node has ended")?, (now() - started).as_secs_f64());
        let (_, node) = line.rsplit_once(" node=").with_context(|| format!("not a ready line: {line}"))?;
        let (_, peak_bytes) = host::memory(process.id().context("the new node has ended")?)?;
        process.kill().await?;
        self.directory().propose(None, Command::RemoveNode { node: node.parse()?, while_up: true }).await?;
        tokio::task::spawn_blocking(|| folder.close()).await??;
        Ok(Newcomer { seconds, peak_bytes })
    }
}
