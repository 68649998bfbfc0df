//! A cluster of Plenary nodes: processes of this binary as [`super::member`].

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use futures_util::future::try_join_all;
use hyper::HeaderMap;
use hyper::header::{AUTHORIZATION, HeaderValue};
use plenary_tests::{Cluster, HostOptions, Node};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::UnixStream;

use super::clients::{Records, RestClient};
use super::load::{self, Outcome};
use super::member::{Instruction, Report, SOCKET};
use super::sample::USER;
use super::system::{Job, System, spread, until_serving};
use super::work::{Interface, Work};
use crate::clock::now;
use crate::http::Http;

/// Turns off the rate limits that the load would exceed.
const SETTINGS: &str = "[limits]\nrequests = 0\nmeetings = 0\n";

/// The cluster.
pub(crate) struct Plenary {
    cluster: Cluster,
    members: Vec<Connection>,
    token: String,
    records: Records,
}

impl Plenary {
    /// The HTTP URLs of the nodes in order.
    pub(crate) fn urls(&self) -> Vec<String> {
        self.members.iter().map(|member| format!("http://{}", member.http)).collect()
    }

    /// The user token.
    pub(crate) fn token(&self) -> &str {
        &self.token
    }
}

impl System for Plenary {
    const NAME: &'static str = "plenary";
    const INTERFACES: &'static [Interface] = &[Interface::Rest, Interface::Inside];
    const FILL: Interface = Interface::Inside;

    async fn start(folder: &Path, count: usize) -> Result<Self> {
        let environment = vec![("PLENARY__LOG__FILTER".to_owned(), "warn".to_owned())];
        let host = HostOptions { program: Some(std::env::current_exe()?), environment, ..HostOptions::default() };
        let mut cluster = Cluster::start_in(tempfile::tempdir_in(folder)?, count, 1, SETTINGS, &host).await?;
        // The results report failed requests, so an error in a log must not discard them.
        cluster.expect_errors();
        let members = try_join_all(cluster.nodes().iter().map(Connection::open)).await?;
        let token = cluster.node(1).command(&["token", "user", "--user", USER, "--minutes", "600"]).await?;
        cluster.until_all_are_voters().await?;
        Ok(Self { cluster, members, token, records: Records::default() })
    }

    async fn seed(&mut self, count: usize) -> Result<()> {
        let http = Http::connect(self.members[0].http, self.headers(Work::Write)?).await?;
        let mut client = RestClient::new(http, Work::Write, &self.records, 0);
        let mut known = Vec::with_capacity(count);
        for _ in 0..count {
            known.push(client.create_known().await?);
        }
        self.records = known.into();
        Ok(())
    }

    async fn load(&mut self, job: &Job) -> Result<Outcome> {
        let leader = self.leader().await?;
        match job.interface {
            Interface::Rest => self.load_rest(leader, job).await,
            Interface::Inside => self.load_inside(leader, job).await,
            Interface::Gateway | Interface::Grpc => bail!("Plenary has no interface {}", job.interface),
        }
    }

    async fn cold_start(&mut self) -> Result<(usize, Duration)> {
        let leader = self.leader().await?;
        let index = (leader + 1) % self.members.len();
        self.cluster.kill(index + 1);
        let from = now();
        self.cluster.launch(index + 1, &[])?;
        until_serving(self.members[index].http, "/readyz", "ready").await?;
        let took = from.elapsed();
        self.members[index] = Connection::open(self.cluster.node(index + 1)).await?;
        self.cluster.until_all_are_voters().await?;
        Ok((index, took))
    }

    fn pids(&self) -> Vec<u32> {
        self.cluster.nodes().iter().filter_map(|node| node.pid().ok()).collect()
    }

    fn folders(&self) -> Vec<PathBuf> {
        self.cluster.nodes().iter().map(Node::data_dir).collect()
    }

    fn is_snapshot(path: &Path) -> bool {
        path.extension().is_some_and(|extension| extension == "snap")
    }
}

impl Plenary {
    /// The headers with the user token and the consistency of reads.
    fn headers(&self, work: Work) -> Result<HeaderMap> {
        let mut headers = HeaderMap::new();
        headers.insert(AUTHORIZATION, format!("Bearer {}", self.token).parse()?);
        if work == Work::ReadLinearizable {
            headers.insert("plenary-consistency", HeaderValue::from_static("linearizable"));
        }
        Ok(headers)
    }

    async fn load_rest(&self, leader: usize, job: &Job) -> Result<Outcome> {
        let headers = self.headers(job.work)?;
        let mut clients = Vec::with_capacity(job.clients);
        for (number, server) in spread(leader, self.members.len(), job.clients).enumerate() {
            let http = Http::connect(self.members[server].http, headers.clone()).await?;
            clients.push(RestClient::new(http, job.work, &self.records, number));
        }
        load::run(clients, &job.shape).await
    }

    /// Runs a job inside the members' processes, dividing its clients, rate and request limit among them.
    async fn load_inside(&mut self, leader: usize, job: &Job) -> Result<Outcome> {
        let servers = self.members.len();
        let mut shares = vec![0_u32; servers];
        spread(leader, servers, job.clients).for_each(|server| shares[server] += 1);
        let all = u32::try_from(job.clients)?;
        let mut before = 0;
        let mut busy = Vec::new();
        for (member, share) in self.members.iter_mut().zip(shares).filter(|(_, share)| *share > 0) {
            let mut shape = job.shape.clone();
            shape.rate = shape.rate.map(|rate| rate * f64::from(share) / f64::from(all));
            let upto = |clients: u32, limit: u64| limit * u64::from(clients) / u64::from(all);
            shape.limit = shape.limit.map(|limit| upto(before + share, limit) - upto(before, limit));
            before += share;
            let instruction = Instruction { work: job.work, clients: usize::try_from(share)?, shape };
            member.send(&instruction).await?;
            busy.push(member);
        }
        let mut outcome = Outcome::default();
        for member in busy {
            outcome.merge(member.report().await?.map_err(|reason| anyhow!("a member: {reason}"))?);
        }
        Ok(outcome)
    }

    /// The index of the leader.
    async fn leader(&self) -> Result<usize> {
        Ok(self.cluster.leader_seen_by(1).await? - 1)
    }
}

/// The connection to a member.
struct Connection {
    lines: Lines<BufReader<UnixStream>>,
    http: SocketAddr,
}

impl Connection {
    async fn open(node: &Node) -> Result<Self> {
        let socket = UnixStream::connect(node.folder().join(SOCKET)).await.context(SOCKET)?;
        Ok(Self { lines: BufReader::new(socket).lines(), http: node.ports().http })
    }

    async fn send(&mut self, instruction: &Instruction) -> Result<()> {
        let line = serde_json::to_string(instruction)? + "\n";
        self.lines.get_mut().write_all(line.as_bytes()).await.context("a member has ended")
    }

    async fn report(&mut self) -> Result<Report> {
        let line = self.lines.next_line().await?.context("a member has ended")?;
        serde_json::from_str(&line).with_context(|| format!("invalid report: {line}"))
    }
}
