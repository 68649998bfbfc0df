//! A cluster whose nodes run on separate hosts of a virtual network, with the means to inject faults.

use std::collections::BTreeSet;
use std::future::Future;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures_util::future::join_all;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::timeout;

use crate::{Cluster, FaultControl, HostOptions, Lan, Node, PreloadLibrary, Rest, until_within};

/// The size in MiB of the volume that holds one node's data.
const VOLUME: u64 = 512;

/// The timeout of a status request.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

/// How long a cluster without faults may take to recover.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);

/// The nodes and the hosts they run on.
#[derive(Debug)]
pub struct Testbed<'l> {
    pub(super) lan: &'l Lan,
    pub(super) cluster: Cluster,
    pub(super) fault_controls: Vec<FaultControl>,
    /// Holds the data of the last node, if there is one.
    pub(super) volume: Option<crate::Volume>,
    /// Nodes that were killed and not restarted.
    pub(super) down: BTreeSet<usize>,
    /// Nodes that are stopped (SIGSTOP).
    pub(super) paused: BTreeSet<usize>,
    /// Whether the volume has been full since its node last accepted a write. If so, the node may have exited.
    pub(super) filled: bool,
    /// Nodes that ended unexpectedly, with the end of their logs.
    pub(super) crashes: Vec<String>,
}

impl<'l> Testbed<'l> {
    /// Creates a cluster with a node on each host of the network. Must run on the clients' host ([`on_client_host`]).
    ///
    /// # Errors
    /// When a node does not start.
    pub async fn create(lan: &'l Lan, count: usize) -> Result<Self> {
        Self::build(lan, count, None).await
    }

    /// Like [`Testbed::create`], with a small volume for the data of the last node, which can be filled.
    ///
    /// # Errors
    /// As [`Testbed::create`], and when the volume can't be created.
    pub async fn with_volume(lan: &'l Lan, count: usize) -> Result<Self> {
        Self::build(lan, count, Some(VOLUME)).await
    }

    async fn build(lan: &'l Lan, count: usize, mib: Option<u64>) -> Result<Self> {
        let folder = Cluster::folder()?;
        let library = PreloadLibrary::build(folder.path())?;
        let (mut nodes, mut fault_controls) = (Vec::new(), Vec::new());
        for number in 1..=count {
            let folder_of_node = Cluster::node_folder(&folder, number);
            std::fs::create_dir_all(&folder_of_node)?;
            let fault_control = FaultControl::new(&folder_of_node, &library)?;
            let host = HostOptions {
                namespace: Some(lan.namespace(number)),
                address: lan.address(number).into(),
                environment: fault_control.environment(),
                program: None,
            };
            nodes.push(Node::new(folder_of_node, 1, "", host)?);
            fault_controls.push(fault_control);
        }
        let data = nodes[count - 1].data_dir();
        let image = folder.path().join("volume.ext4");
        let volume = mib.map(|mib| crate::Volume::mount(&data, &image, mib)).transpose()?;
        let mut cluster = Cluster::create(folder, nodes).await?;
        cluster.expect_errors();
        Ok(Self {
            lan,
            cluster,
            fault_controls,
            volume,
            down: BTreeSet::new(),
            paused: BTreeSet::new(),
            filled: false,
            crashes: Vec::new(),
        })
    }

    /// The nodes.
    #[must_use]
    pub const fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// The number of nodes.
    #[must_use]
    pub fn count(&self) -> usize {
        self.cluster.nodes().len()
    }

    /// The nodes that are neither killed nor stopped.
    #[must_use]
    pub fn running(&self) -> Vec<usize> {
        (1..=self.count()).filter(|node| !self.down.contains(node) && !self.paused.contains(node)).collect()
    }

    /// The leader in the latest term that any running node knows.
    pub async fn leader(&self) -> Option<usize> {
        let ask = async |number| {
            let status = timeout(STATUS_TIMEOUT, self.cluster.node(number).status()).await.ok()?.ok()?;
            let (term, leader) = (status["raft"]["term"].as_u64()?, status["raft"]["leader"].as_u64()?);
            Some((term, leader))
        };
        let known = join_all(self.running().into_iter().map(ask)).await.into_iter().flatten().max();
        let (_, leader) = known?;
        self.cluster.nodes().iter().position(|node| node.ports().node == leader).map(|index| index + 1)
    }

    /// The REST API of every node, as the user who owns all meetings.
    ///
    /// # Errors
    /// When the HTTP client can't be created.
    pub fn endpoints(&self) -> Result<Vec<Rest>> {
        (1..=self.count()).map(|number| self.cluster.host(number)).collect()
    }

    /// Copies the logs to the folder in the environment variable `CHAOS_KEEP`, if it is set.
    ///
    /// # Errors
    /// When they can't be written.
    pub fn keep_logs(&self) -> Result<()> {
        let Some(folder) = std::env::var_os("CHAOS_KEEP").map(PathBuf::from) else { return Ok(()) };
        std::fs::create_dir_all(&folder)?;
        for number in 1..=self.count() {
            let name = format!("{}-{number}.log", self.lan.namespace(0));
            std::fs::write(folder.join(name), self.cluster.node(number).log())?;
        }
        Ok(())
    }

    /// Kills a node.
    pub fn kill(&mut self, number: usize) {
        self.cluster.kill(number);
        self.down.insert(number);
        self.paused.remove(&number);
    }

    /// Tells a node to stop (SIGTERM), and waits until its process has ended.
    ///
    /// # Errors
    /// When it does not end in time, or ends with an error.
    pub async fn stop(&mut self, number: usize) -> Result<()> {
        self.cluster.node_mut(number).terminate().await?;
        self.down.insert(number);
        Ok(())
    }

    /// Restarts a node that is down, without waiting until it is ready.
    ///
    /// # Errors
    /// When the process can't be started.
    pub fn launch(&mut self, number: usize) -> Result<()> {
        if self.down.remove(&number) {
            self.cluster.node_mut(number).launch(&[])?;
        }
        Ok(())
    }

    /// Stops the process of a node (SIGSTOP).
    ///
    /// # Errors
    /// When it does not run.
    pub fn pause(&mut self, number: usize) -> Result<()> {
        self.paused.insert(number);
        self.cluster.pause(number)
    }

    /// Continues a stopped node.
    ///
    /// # Errors
    /// When it does not run.
    pub fn resume(&mut self, number: usize) -> Result<()> {
        if self.paused.remove(&number) { self.cluster.resume(number) } else { Ok(()) }
    }

    /// Restarts nodes that ended unexpectedly. Records them as failures unless a full disk explains it.
    ///
    /// # Errors
    /// When a process can't be started.
    pub fn restart_ended(&mut self) -> Result<()> {
        let last = self.count();
        for number in 1..=last {
            if let Some(status) = self.cluster.node_mut(number).end_status() {
                if !(number == last && self.filled) {
                    let tail = self.cluster.node(number).tail();
                    self.crashes.push(format!("node {number} ended with {status}:\n{tail}"));
                }
                self.down.insert(number);
            }
        }
        let down: Vec<usize> = self.down.iter().copied().collect();
        down.into_iter().try_for_each(|number| self.launch(number))
    }

    /// Waits until every node serves requests. Restarts nodes that end meanwhile, which can happen shortly after a full
    /// disk.
    ///
    /// # Errors
    /// When a node is not ready in time, with the end of its log.
    pub async fn until_all_ready(&mut self) -> Result<()> {
        let endpoints: Vec<Rest> =
            self.endpoints()?.into_iter().map(|endpoint| endpoint.with_timeout(Duration::from_secs(1))).collect();
        let look =
            async |endpoint: &Rest| endpoint.get("/readyz").await.is_ok_and(|response| response.status.is_success());
        let ready = until_within(RECOVERY_TIMEOUT, "every node is ready", async || {
            self.restart_ended()?;
            Ok(join_all(endpoints.iter().map(look)).await.into_iter().all(|ready| ready).then_some(()))
        });
        ready.await.with_context(|| {
            let tail = |node: &Node| format!("node {}, the end of its log:\n{}", node.ports().node, node.tail());
            self.cluster.nodes().iter().map(tail).collect::<Vec<_>>().join("\n")
        })
    }
}

impl Drop for Testbed<'_> {
    fn drop(&mut self) {
        for number in 1..=self.count() {
            self.cluster.kill(number);
        }
        self.volume = None;
    }
}

/// Creates a network with `nodes` hosts and runs `work` on its clients' host, until it is done or SIGTERM or SIGINT
/// arrives.
///
/// # Errors
/// As `work`, and when the network can't be created.
pub fn on_client_host<T: Send>(key: &str, nodes: usize, work: impl AsyncFnOnce(&Lan) -> Result<T> + Send) -> Result<T> {
    let lan = Lan::new(key, nodes)?;
    lan.on_client_host(|| {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
        runtime.block_on(stoppable(work(&lan)))
    })
}

async fn stoppable<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    tokio::select! {
        result = work => result,
        _ = interrupt.recv() => bail!("interrupted"),
        _ = terminate.recv() => bail!("stopped by a signal"),
    }
}
