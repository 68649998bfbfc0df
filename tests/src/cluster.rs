//! A cluster of real processes, by default on loopback.

mod replicas;

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_api::auth::{Tokens, User};
use plenary_directory::clock::Clock;
use plenary_participant::Options;
use rustix::process::{Resource, Rlimit, Signal, getrlimit, setrlimit};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{FaultControl, HostOptions, Lan, Node, PreloadLibrary, Rest, Volume, error_lines, until};

/// A meeting that was created and started.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Meeting {
    /// Its id.
    pub id: String,
}

/// Nodes 1 … n in the order in which they joined, in one temporary folder whose name has the id of this process.
#[derive(Debug)]
pub struct Cluster {
    nodes: Vec<Node>,
    host: String,
    settings: &'static str,
    workers: u16,
    /// Whether an error in a log fails the test.
    errors_fail: bool,
    folder: TempDir,
}

impl Cluster {
    /// Starts `count` nodes with one media worker each: the first creates the cluster, the others join it.
    ///
    /// # Errors
    /// When a node does not start, with the end of its log.
    pub async fn start(count: usize) -> Result<Self> {
        Self::start_with(count, 1, "").await
    }

    /// Starts `count` nodes with `workers` media workers each. `settings` is appended to the configuration, in the
    /// section `[media]` unless it begins another one.
    ///
    /// # Errors
    /// As [`Cluster::start`].
    pub async fn start_with(count: usize, workers: u16, settings: &'static str) -> Result<Self> {
        Self::start_in(Self::folder()?, count, workers, settings, &HostOptions::default()).await
    }

    /// Like [`Cluster::start_with`], in a given folder and with the same options for each of the `count` nodes.
    ///
    /// # Errors
    /// As [`Cluster::start`].
    pub async fn start_in(
        folder: TempDir,
        count: usize,
        workers: u16,
        settings: &'static str,
        host: &HostOptions,
    ) -> Result<Self> {
        let new = |number| Node::new(Self::node_folder(&folder, number), workers, settings, host.clone());
        let nodes = (1..=count).map(new).collect::<Result<_>>()?;
        let mut cluster = Self::create(folder, nodes).await?;
        (cluster.settings, cluster.workers) = (settings, workers);
        Ok(cluster)
    }

    /// Starts a node with each of these options.
    ///
    /// # Errors
    /// As [`Cluster::start`].
    pub async fn start_on_hosts(hosts: impl IntoIterator<Item = HostOptions>) -> Result<Self> {
        let folder = Self::folder()?;
        let new = |(number, host)| Node::new(Self::node_folder(&folder, number), 1, "", host);
        let nodes = (1..).zip(hosts).map(new).collect::<Result<_>>()?;
        Self::create(folder, nodes).await
    }

    /// Starts a node in each of these zones, of which several may be the same.
    ///
    /// # Errors
    /// As [`Cluster::start`].
    pub async fn start_in_zones(zones: &[&str]) -> Result<Self> {
        let folder = Self::folder()?;
        let new = |(number, zone): (usize, &&str)| {
            let environment = vec![("PLENARY__ZONE".to_owned(), (*zone).to_owned())];
            let host = HostOptions { environment, ..HostOptions::default() };
            Node::new(Self::node_folder(&folder, number), 1, "", host)
        };
        let nodes = (1..).zip(zones).map(new).collect::<Result<_>>()?;
        Self::create(folder, nodes).await
    }

    /// Starts a node on each of `count` hosts of a network, with the environment variables that `environment` returns for
    /// its number. Must run on the clients' host ([`crate::chaos::on_client_host`]).
    ///
    /// # Errors
    /// As [`Cluster::start`].
    pub async fn start_on(
        lan: &Lan,
        count: usize,
        environment: impl Fn(usize) -> Vec<(String, String)>,
    ) -> Result<Self> {
        let folder = Self::folder()?;
        let new = |number| {
            let (namespace, address) = (Some(lan.namespace(number)), lan.address(number).into());
            let host = HostOptions { namespace, address, environment: environment(number), program: None };
            Node::new(Self::node_folder(&folder, number), 1, "", host)
        };
        let nodes = (1..=count).map(new).collect::<Result<_>>()?;
        Self::create(folder, nodes).await
    }

    /// Makes a stopped node listen on another address from its next start, with its port numbers raised by `ports`.
    ///
    /// # Errors
    /// When its configuration can't be written.
    pub fn relocate(&mut self, number: usize, address: IpAddr, ports: u16) -> Result<()> {
        self.nodes[number - 1].relocate(address, ports)
    }

    /// Restarts a stopped node with these arguments, without waiting for it, since it may have no quorum on its own.
    ///
    /// # Errors
    /// When the process can't be started.
    pub fn launch(&mut self, number: usize, arguments: &[&str]) -> Result<()> {
        self.nodes[number - 1].launch(arguments)
    }

    /// Starts `count` nodes whose wall clocks and syncs can be disturbed.
    ///
    /// # Errors
    /// As [`Cluster::start`], and when there is no C compiler.
    pub async fn start_with_fault_controls(count: usize) -> Result<(Self, Vec<FaultControl>)> {
        Self::start_disturbable(count, "", None).await
    }

    /// Like [`Cluster::start_with_fault_controls`], with settings, and on the hosts of a network if there is one.
    pub async fn start_disturbable(
        count: usize,
        settings: &'static str,
        lan: Option<&Lan>,
    ) -> Result<(Self, Vec<FaultControl>)> {
        let folder = Self::folder()?;
        let library = PreloadLibrary::build(folder.path())?;
        let (mut nodes, mut controls) = (Vec::new(), Vec::new());
        for number in 1..=count {
            let folder_of_node = Self::node_folder(&folder, number);
            std::fs::create_dir_all(&folder_of_node)?;
            let control = FaultControl::new(&folder_of_node, &library)?;
            let mut host = HostOptions { environment: control.environment(), ..HostOptions::default() };
            if let Some(lan) = lan {
                (host.namespace, host.address) = (Some(lan.namespace(number)), lan.address(number).into());
            }
            nodes.push(Node::new(folder_of_node, 1, settings, host)?);
            controls.push(control);
        }
        let mut cluster = Self::create(folder, nodes).await?;
        cluster.settings = settings;
        Ok((cluster, controls))
    }

    /// Starts `count` nodes, each with its data folder on a volume of `mib` MiB in memory.
    ///
    /// # Errors
    /// As [`Cluster::start`], and when a volume can't be mounted.
    pub async fn start_on_volumes(count: usize, mib: u64) -> Result<(Self, Vec<Volume>)> {
        let folder = Self::folder()?;
        let (mut nodes, mut volumes) = (Vec::new(), Vec::new());
        for number in 1..=count {
            let node = Node::new(Self::node_folder(&folder, number), 1, "", HostOptions::default())?;
            std::fs::create_dir(node.data_dir())?;
            volumes.push(Volume::in_memory(&node.data_dir(), mib)?);
            nodes.push(node);
        }
        Ok((Self::create(folder, nodes).await?, volumes))
    }

    /// A folder for a cluster; its name has the id of this process.
    pub(crate) fn folder() -> Result<TempDir> {
        Ok(tempfile::Builder::new().prefix(&format!("plenary-{}-", std::process::id())).tempdir()?)
    }

    /// The folder of node `number`.
    pub(crate) fn node_folder(folder: &TempDir, number: usize) -> PathBuf {
        folder.path().join(format!("node-{number}"))
    }

    /// Starts these nodes: the first creates the cluster, the others join it.
    pub(crate) async fn create(folder: TempDir, nodes: Vec<Node>) -> Result<Self> {
        // Tests that are threads of one process share its limit of open files, which is often only 1,024.
        let files = getrlimit(Resource::Nofile);
        setrlimit(Resource::Nofile, Rlimit { current: files.maximum, ..files }).context("the limit of open files")?;
        let mut cluster = Self { nodes, host: String::new(), settings: "", workers: 1, errors_fail: true, folder };
        cluster.nodes[0].start(&["--init"]).await.context("node 1")?;
        let control = cluster.node(1).ports().control.to_string();
        for number in 2..=cluster.nodes.len() {
            let token = cluster.node(1).command(&["token"]).await.context("join token")?;
            let node = &mut cluster.nodes[number - 1];
            node.start(&["--join", &control, "--token", &token]).await.with_context(|| format!("node {number}"))?;
        }
        cluster.host = cluster.user_token("host").await.context("user token")?;
        for number in 1..=cluster.nodes.len() {
            cluster.until_ready(number).await?;
        }
        // Nodes join as learners, and tests rely on three nodes surviving the loss of any one.
        if cluster.nodes.len() == 3 {
            cluster.until_all_are_voters().await?;
        }
        Ok(cluster)
    }

    /// Starts one more node, which joins through node `via`. Returns its number.
    ///
    /// # Errors
    /// When it does not start, with the end of its log.
    pub async fn add(&mut self, via: usize) -> Result<usize> {
        let token = self.node(via).command(&["cluster", "token"]).await.context("join token")?;
        self.add_with(via, &token).await
    }

    /// Starts one more node, which joins through node `via` with `token`. Returns its number.
    ///
    /// # Errors
    /// When it does not start, with the end of its log.
    pub async fn add_with(&mut self, via: usize, token: &str) -> Result<usize> {
        let number = self.nodes.len() + 1;
        let mut node = self.new_node(&format!("node-{number}"))?;
        let control = self.node(via).ports().control.to_string();
        node.start(&["--join", &control, "--token", token]).await.with_context(|| format!("node {number}"))?;
        self.nodes.push(node);
        self.until_ready(number).await?;
        Ok(number)
    }

    /// Expects that a new node can't join through node `via` with this token. Returns the error.
    ///
    /// # Errors
    /// When the node joins.
    pub async fn rejected_join(&self, via: usize, label: &str, token: &str) -> Result<String> {
        let mut node = self.new_node(label)?;
        let control = self.node(via).ports().control.to_string();
        match node.start(&["--join", &control, "--token", token]).await {
            Ok(()) => anyhow::bail!("the node joined"),
            Err(error) => Ok(format!("{error:#}")),
        }
    }

    fn new_node(&self, label: &str) -> Result<Node> {
        Node::new(self.folder.path().join(label), self.workers, self.settings, HostOptions::default())
    }

    /// Waits until the process of node `number` has exited successfully on its own.
    ///
    /// # Errors
    /// When it does not end in time, or ends with an error.
    pub async fn until_ended(&mut self, number: usize) -> Result<()> {
        self.nodes[number - 1].ended().await
    }

    /// From now on, errors in the logs don't fail the test.
    pub const fn expect_errors(&mut self) {
        self.errors_fail = false;
    }

    pub(crate) fn node_mut(&mut self, number: usize) -> &mut Node {
        &mut self.nodes[number - 1]
    }

    /// Waits until node `number` serves requests.
    ///
    /// # Errors
    /// When it is not ready in time.
    pub async fn until_ready(&self, number: usize) -> Result<()> {
        let rest = self.node(number).rest()?;
        until(&format!("node {number} is ready"), async || {
            Ok(rest.get("/readyz").await?.status.is_success().then_some(()))
        })
        .await
    }

    /// Waits until all nodes are voters, according to each of them. Until then the cluster depends on its first node.
    ///
    /// # Errors
    /// When it takes too long.
    pub async fn until_all_are_voters(&self) -> Result<()> {
        until("all nodes are voters", async || {
            for node in &self.nodes {
                let raft = node.status().await?["raft"].take();
                ensure!(raft["voters"].as_array().map(Vec::len) == Some(self.nodes.len()), "{raft}");
            }
            Ok(Some(()))
        })
        .await
    }

    /// Node `number`, counted from 1.
    ///
    /// # Panics
    /// When there is no such node.
    #[must_use]
    pub fn node(&self, number: usize) -> &Node {
        &self.nodes[number - 1]
    }

    /// All nodes.
    #[must_use]
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// The REST API of node `number`, as the user who owns the meetings of this cluster.
    ///
    /// # Errors
    /// When the HTTP client can't be created.
    pub fn host(&self, number: usize) -> Result<Rest> {
        Ok(self.node(number).rest()?.with_token(&self.host))
    }

    /// The base URL of node `number`, for participants.
    #[must_use]
    pub fn base_url(&self, number: usize) -> String {
        format!("http://{}", self.node(number).ports().http)
    }

    /// The options of a participant that joins `meeting` through node `number`.
    #[must_use]
    pub fn participant_options(&self, number: usize, meeting: &Meeting, name: &str) -> Options {
        Options::new(self.base_url(number), &meeting.id, name)
    }

    /// The Raft leader according to node `asked`.
    ///
    /// # Errors
    /// When it knows none in time.
    pub async fn leader_seen_by(&self, asked: usize) -> Result<usize> {
        until("a leader is known", async || {
            let leader = self.node(asked).status().await?["raft"]["leader"].as_u64();
            Ok(self.nodes.iter().position(|node| Some(node.ports().node) == leader).map(|index| index + 1))
        })
        .await
    }

    /// How many bytes node `from` has sent to node `to` over the media link.
    ///
    /// # Errors
    /// When the node does not respond.
    pub async fn relayed_bytes(&self, from: usize, to: usize) -> Result<u64> {
        let status = self.node(from).status().await?;
        let peer = self.node(to).ports().node;
        let links = status["links"].as_array().context("links")?;
        let bytes = |link: &Value| Some(link["datagram_bytes_sent"].as_u64()? + link["reliable_bytes_sent"].as_u64()?);
        // Without a link, nothing was sent.
        let of = links.iter().find(|link| link["peer"].as_u64() == Some(peer));
        of.map_or(Ok(0), |link| bytes(link).context("the link has no counters"))
    }

    /// Checks that media has crossed from node `from` to node `to`.
    ///
    /// # Errors
    /// When it hasn't, or the node does not respond.
    pub async fn assert_relayed(&self, from: usize, to: usize) -> Result<()> {
        // Subscriptions and feedback alone stay below this.
        let has_crossed = async || Ok((self.relayed_bytes(from, to).await? > 20_000).then_some(()));
        until(&format!("node {from} has relayed media to node {to}"), has_crossed).await
    }

    /// A user token for `user`.
    ///
    /// # Errors
    /// When the command fails.
    pub async fn user_token(&self, user: &str) -> Result<String> {
        self.node(1).command(&["token", "user", "--user", user]).await
    }

    /// Issues and verifies the cluster's tokens, also those that `plenary token` can't issue.
    ///
    /// # Errors
    /// When node 1 has no cluster secret.
    pub fn tokens(&self) -> Result<Tokens> {
        let secret = std::fs::read_to_string(self.node(1).data_dir().join("identity/cluster.secret"))?;
        let bytes = (0..32).map(|at| u8::from_str_radix(&secret.trim()[2 * at..2 * at + 2], 16));
        Ok(Tokens::new(&bytes.collect::<Result<Vec<_>, _>>()?))
    }

    /// A user token with every claim set.
    ///
    /// # Errors
    /// When an id is invalid.
    pub fn token_with_claims(&self, tenant: &str, user: &str, name: &str, user_type: &str) -> Result<String> {
        let user = User {
            id: user.parse()?,
            tenant: tenant.parse()?,
            name: Some(name.to_owned()),
            email: Some(format!("{user}@example.org")),
            user_type: Some(user_type.to_owned()),
            other_emails: Vec::new(),
            picture: Some(format!("https://example.org/{user}.jpg")),
        };
        self.token_for(&user)
    }

    /// A user token that is valid for ten minutes.
    ///
    /// # Errors
    /// When node 1 has no cluster secret.
    pub fn token_for(&self, user: &User) -> Result<String> {
        Ok(self.tokens()?.issue_user(user, Clock::system().now(), Duration::from_mins(10))?)
    }

    /// Whether the process of node `number` is running.
    pub fn is_running(&mut self, number: usize) -> bool {
        self.nodes[number - 1].is_running()
    }

    /// Kills node `number` (SIGKILL).
    pub fn kill(&mut self, number: usize) {
        self.nodes[number - 1].kill();
    }

    /// Stops the process of node `number` (SIGSTOP) until [`Cluster::resume`].
    ///
    /// # Errors
    /// When it is not running.
    pub fn pause(&self, number: usize) -> Result<()> {
        self.node(number).signal(Signal::STOP)
    }

    /// Continues a stopped node.
    ///
    /// # Errors
    /// When it is not running.
    pub fn resume(&self, number: usize) -> Result<()> {
        self.node(number).signal(Signal::CONT)
    }

    /// Starts a killed node again, with its data and its ports.
    ///
    /// # Errors
    /// When it does not start.
    pub async fn restart(&mut self, number: usize) -> Result<()> {
        self.nodes[number - 1].start(&[]).await.with_context(|| format!("node {number} again"))?;
        self.until_ready(number).await
    }

    /// Lets a stopped node join anew through node `via`, with its old data folder and additional arguments.
    ///
    /// # Errors
    /// When it does not start, with the end of its log.
    pub async fn rejoin(&mut self, number: usize, via: usize, arguments: &[&str]) -> Result<Vec<String>> {
        let token = self.node(via).command(&["token"]).await.context("join token")?;
        let control = self.node(via).ports().control.to_string();
        let arguments = [&["--join", &control, "--token", &token], arguments].concat();
        self.restart_with(number, &arguments).await.with_context(|| format!("node {number} anew"))?;
        Ok(arguments.into_iter().map(ToOwned::to_owned).collect())
    }

    /// Kills a node and starts it with these arguments.
    ///
    /// # Errors
    /// When it does not start.
    pub async fn restart_with(&mut self, number: usize, arguments: &[&str]) -> Result<()> {
        self.kill(number);
        self.nodes[number - 1].start(arguments).await?;
        self.until_ready(number).await
    }

    /// Creates and starts a meeting on node `number`.
    ///
    /// # Errors
    /// When the node rejects a request.
    pub async fn live_meeting_on(&self, number: usize) -> Result<Meeting> {
        let host = self.host(number)?;
        let body = json!({ "meeting_name": "Test", "meeting_type": "instant", "guests_allowed": true });
        let created = host.post("/api/meeting", body).await?.success().context("create")?;
        let id = created["data"]["id"].as_str().context("data.id")?.to_owned();
        host.post(&format!("/api/meeting/{id}/start"), json!({})).await?.success().context("start")?;
        Ok(Meeting { id })
    }

    /// Creates and starts a meeting, and waits until every running node knows that it is live.
    ///
    /// # Errors
    /// When a node rejects a request or does not learn of the meeting in time.
    pub async fn create_live_meeting(&self) -> Result<Meeting> {
        let meeting = self.live_meeting_on(1).await?;
        for number in 1..=self.nodes.len() {
            if self.node(number).pid().is_ok() {
                let (host, path) = (self.host(number)?, format!("/api/meeting/{}", meeting.id));
                until(&format!("{} is live on node {number}", meeting.id), async || {
                    Ok((host.get(&path).await?.success()?["data"]["status"] == "live").then_some(()))
                })
                .await?;
            }
        }
        Ok(meeting)
    }

    /// Waits until node `number` knows a meeting.
    ///
    /// # Errors
    /// When it does not know it in time.
    pub async fn until_known(&self, number: usize, meeting: &Meeting) -> Result<()> {
        let host = self.host(number)?;
        let path = format!("/api/meeting/{}", meeting.id);
        until(&format!("node {number} knows {}", meeting.id), async || {
            Ok(host.get(&path).await?.status.is_success().then_some(()))
        })
        .await
    }
}

/// Stops every node. Any ERROR line in a log fails the test. A failed test prints the end of every log.
impl Drop for Cluster {
    fn drop(&mut self) {
        let mut errors = Vec::new();
        for (index, node) in self.nodes.iter_mut().enumerate() {
            node.kill();
            if std::thread::panicking() {
                report(index + 1, &node.tail());
            }
            errors.extend(error_lines(&node.log()).iter().map(|line| format!("node {}: {line}", index + 1)));
        }
        if self.errors_fail && !std::thread::panicking() {
            assert!(errors.is_empty(), "errors in the logs:\n{}", errors.join("\n"));
        }
    }
}

#[expect(clippy::print_stderr, reason = "the logs explain a failed test")]
fn report(number: usize, tail: &str) {
    eprintln!("-- node {number}, end of its log:\n{tail}");
}
