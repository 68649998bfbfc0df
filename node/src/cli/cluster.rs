//! `plenary cluster`: shows the state of the cluster and manages its nodes, through the node on this machine.

use std::fmt::Write;
use std::net::SocketAddr;
use std::time::Duration;

use clap::{Args, Subcommand};
use plenary_directory::model::{NodeId, NodeStatus};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::folder::Folder;
use super::recover::Recover;
use super::replace_keys::ReplaceKeys;
use super::{say, span};
use crate::admin::{self, Leader, Minted, Removed, Renewed, Request, Status};
use crate::membership::identity;

/// Show the state of the cluster and manage its nodes, through the node on this machine.
#[derive(Debug, Args)]
pub(super) struct Cluster {
    #[command(subcommand)]
    question: Question,
    #[command(flatten)]
    folder: Folder,
    /// Print the response as JSON.
    #[arg(long, global = true)]
    json: bool,
}

#[derive(Debug, Subcommand)]
enum Question {
    /// Show the nodes, their roles and the media workers of this node.
    Status {
        /// Show this node's media links and their counters instead, as JSON.
        #[arg(long)]
        links: bool,
    },
    /// Create a join token. It admits one new node.
    Token {
        /// Minutes until the token expires.
        #[arg(long, default_value_t = 60)]
        minutes: u32,
    },
    /// Remove a node from the cluster permanently. Its id is never reused; the machine can join as a new node.
    Remove {
        /// Id of the node.
        node: NodeId,
        /// Remove the node even if it is up. Its calls are dropped and its process stops.
        #[arg(long)]
        force: bool,
    },
    /// Transfer leadership to another voter.
    TransferLeader {
        /// Id of the new leader. Default: any voter that is up to date.
        #[arg(long)]
        to: Option<NodeId>,
    },
    /// Restore the cluster from this node alone after a majority of the nodes is permanently lost. The node must be
    /// stopped.
    Recover(Recover),
    /// Renew this node's certificate now. Nodes also renew it automatically, long before it expires.
    Rotate,
    /// Print the fingerprint of this node's own key, for `replace-keys`.
    Fingerprint,
    /// Replace the keys of the cluster while calls continue, such as after a machine was lost. Users must sign in again.
    ReplaceKeys(ReplaceKeys),
}

impl Cluster {
    pub(super) fn run(self) -> anyhow::Result<()> {
        match &self.question {
            Question::Status { links } => self.status(*links),
            Question::Token { minutes } => {
                self.ask(&Request::Token { minutes: *minutes }, |minted: &Minted| minted.token.clone())
            }
            Question::Remove { node, force } => {
                let request = Request::Remove { node: *node, force: *force };
                self.ask(&request, |done: &Removed| format!("node {} removed", done.removed))
            }
            Question::TransferLeader { to } => self.ask(&Request::TransferLeader { to: *to }, |done: &Leader| {
                format!("node {} is the leader", done.leader)
            }),
            Question::Recover(recover) => recover.run(&self.folder.path()?, self.json),
            Question::Fingerprint => {
                let key = identity::load(&self.folder.path()?)?.key();
                say(&if self.json { serde_json::json!({ "fingerprint": key }).to_string() } else { key.to_string() })
            }
            Question::ReplaceKeys(replace) => replace.run(&self.folder.path()?, self.json),
            Question::Rotate => {
                self.ask(&Request::Rotate, |done: &Renewed| format!("node {} has a new certificate", done.node))
            }
        }
    }

    fn status(&self, links: bool) -> anyhow::Result<()> {
        let status: Status = admin::ask(&self.folder.path()?, &Request::Status)?;
        let text = match (self.json, links) {
            (true, _) => serde_json::to_string_pretty(&status)?,
            (false, true) => serde_json::to_string_pretty(&status.links)?,
            (false, false) => table(&status)?,
        };
        say(text.trim_end())
    }

    /// Sends a request and prints the response, as JSON or as text.
    fn ask<T: DeserializeOwned + Serialize>(
        &self,
        request: &Request,
        words: impl FnOnce(&T) -> String,
    ) -> anyhow::Result<()> {
        let answer: T = admin::ask(&self.folder.path()?, request)?;
        let text = if self.json { serde_json::to_string_pretty(&answer)? } else { words(&answer) };
        say(&text)
    }
}

fn table(status: &Status) -> Result<String, std::fmt::Error> {
    let raft = &status.raft;
    let mut text = String::new();
    let leader = raft.leader.map_or_else(|| "none".to_owned(), |leader| leader.to_string());
    let quorum = if raft.quorum { "yes" } else { "no" };
    writeln!(
        text,
        "node {}  term {}  leader {leader}  quorum {quorum}  applied {}  cluster version {}",
        status.node, raft.term, raft.applied, status.cluster_version
    )?;
    if let Some(problem) = &status.problem {
        writeln!(text, "{problem}")?;
    }
    for one in &status.unreachable {
        writeln!(text, "node {} does not respond since {}: {}", one.node, one.since, one.reason)?;
    }
    writeln!(
        text,
        "{:>6}  {:<8} {:<8} {:<22} {:<22} {:<14} {:<12} load",
        "node", "role", "status", "http", "control", "version", "host"
    )?;
    for node in &status.nodes {
        // Without a quorum, the current status of a node is unknown, so show its last known status.
        let availability = match node.status {
            NodeStatus::Up if node.drain.is_some() => "draining",
            NodeStatus::Up => "up",
            NodeStatus::Down => "down",
        };
        let state = format!("{availability}{}", if raft.quorum { "" } else { "?" });
        let addresses = &node.addresses;
        let role = role(status, node.id);
        let named =
            |name: &String, address: SocketAddr| if name.is_empty() { address.to_string() } else { name.clone() };
        let (http, control) = (named(&node.names.http, addresses.http), named(&node.names.control, addresses.control));
        let (id, version, host) = (node.id.to_string(), node.release(), &node.host);
        let load = status.loads.iter().find(|load| load.node == node.id);
        let load = load.map_or_else(|| "?".to_owned(), |load| format!("{} %", load.percent));
        // Add new columns at the end, since scripts may select columns by position.
        writeln!(text, "{id:>6}  {role:<8} {state:<8} {http:<22} {control:<22} {version:<14} {host:<12} {load}")?;
    }
    for warning in &status.warnings {
        writeln!(text, "warning: node {}: {}", warning.node, warning.message)?;
    }
    for clock in &status.wrong_clocks {
        let (direction, error) =
            if clock.ahead_ms > 0 { ("ahead", clock.ahead_ms) } else { ("behind", -clock.ahead_ms) };
        let error = span(Duration::from_millis(error.unsigned_abs()));
        writeln!(text, "the clock of node {} is {error} {direction}: set it on that machine", clock.node)?;
    }
    for (index, worker) in status.workers.iter().enumerate() {
        let addresses: Vec<String> = worker.addresses.iter().map(ToString::to_string).collect();
        let (sessions, rooms, load) = (worker.sessions, worker.rooms, worker.load_percent);
        writeln!(text, "worker {index}  {}  sessions {sessions}  rooms {rooms}  load {load} %", addresses.join(" "))?;
    }
    Ok(text)
}

fn role(status: &Status, node: NodeId) -> &'static str {
    if status.raft.leader == Some(node) {
        "leader"
    } else if status.raft.voters.contains(&node) {
        "voter"
    } else if status.raft.learners.contains(&node) {
        "learner"
    } else {
        "none"
    }
}
