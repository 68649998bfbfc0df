//! `plenary cluster`: shows the state of the cluster and manages its nodes, through the node on this machine.

use std::fmt::Write;
use std::io::IsTerminal;
use std::time::Duration;

use clap::{Args, Subcommand};
use plenary_directory::model::{Node, NodeId, NodeStatus};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::folder::Folder;
use super::recover::Recover;
use super::replace_keys::ReplaceKeys;
use super::{is_confirmed, print_warning, say, span};
use crate::admin::{
    self, Confirmed, Leader, Minted, NodeWarning, Removed, Renewed, Request, Status, TakenOver, WarningKind,
};
use crate::membership::identity;
use crate::storage::Survey;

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
        /// Remove the node even if it is up. Its calls are dropped and its process stops. Never ask for confirmation.
        #[arg(long)]
        force: bool,
        /// Only show which files would be lost or at risk.
        #[arg(long)]
        dry_run: bool,
    },
    /// Confirm that the clock is right after it has jumped by more than a week, so that retention continues.
    ConfirmTime,
    /// Confirm that this restored cluster replaces the original, whose nodes are stopped for good. It then sends emails
    /// and webhook events, and deletes the original's files.
    TakeOver,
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
            Question::Remove { node, dry_run: true, .. } => self.preview_removal(*node),
            Question::Remove { node, force, dry_run: false } => self.remove(*node, *force),
            Question::ConfirmTime => self.ask(&Request::ConfirmTime, |done: &Confirmed| match done.confirmed {
                Some(time) => format!("confirmed that it is {time}; retention continues"),
                None => "the clock has not jumped, so there is nothing to confirm".to_owned(),
            }),
            Question::TakeOver => self.ask(&Request::TakeOver, |done: &TakenOver| {
                let text = if done.taken_over {
                    "this cluster has taken over: it sends emails and webhook events, and deletes the original's files"
                } else {
                    "this cluster has already taken over"
                };
                text.to_owned()
            }),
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

    fn survey(&self, without: Vec<NodeId>) -> anyhow::Result<Survey> {
        admin::ask(&self.folder.path()?, &Request::Survey { without })
    }

    /// A node of an older release makes no survey, which must not keep the other commands from working.
    fn optional_survey(&self, without: Vec<NodeId>) -> Survey {
        let warn = |error: &anyhow::Error| print_warning(&format!("the files were not checked: {error}"));
        self.survey(without).inspect_err(warn).unwrap_or_default()
    }

    fn preview_removal(&self, node: NodeId) -> anyhow::Result<()> {
        let status: Status = admin::ask(&self.folder.path()?, &Request::Status)?;
        let is_known = status.nodes.iter().any(|one| one.id == node) || status.raft.learners.contains(&node);
        anyhow::ensure!(is_known, "there is no node {node}; `plenary cluster status` lists them");
        let files = self.survey(vec![node])?;
        if self.json {
            say(&format!("{:#}", serde_json::json!({ "removed": null, "files": files })))
        } else if files.0.is_empty() {
            say(&format!("without node {node}, all files have enough copies"))
        } else {
            files.warnings().try_for_each(|warning| say(&format!("without node {node}, {warning}")))
        }
    }

    fn remove(&self, node: NodeId, force: bool) -> anyhow::Result<()> {
        let files = self.optional_survey(vec![node]);
        files.warnings().for_each(|warning| print_warning(&format!("without node {node}, {warning}")));
        let asks = !force && !self.json && std::io::stdin().is_terminal() && files.unreadable().next().is_some();
        if asks && !is_confirmed(&format!("Remove node {node} anyway?"))? {
            anyhow::bail!("nothing was changed");
        }
        let Removed { removed } = admin::ask(&self.folder.path()?, &Request::Remove { node, force })?;
        if self.json {
            say(&format!("{:#}", serde_json::json!({ "removed": removed, "files": files })))
        } else {
            say(&format!("node {removed} removed"))
        }
    }

    fn status(&self, links: bool) -> anyhow::Result<()> {
        let mut status: Status = admin::ask(&self.folder.path()?, &Request::Status)?;
        if !links {
            let (node, files) = (status.node, self.optional_survey(Vec::new()));
            status.warnings.extend(files.warnings().map(|message| NodeWarning {
                node,
                kind: WarningKind::Files,
                message,
            }));
        }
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
        let (role, http, control) = (role(status, node.id), http_host(node, status.https_port), control_host(node));
        let (id, version, host) = (node.id.to_string(), node.release(), &node.host);
        let load = status.loads.iter().find(|load| load.node == node.id);
        let load = load.map_or_else(|| "?".to_owned(), |load| format!("{} %", load.percent));
        // Add new columns at the end, since scripts may select columns by position.
        writeln!(text, "{id:>6}  {role:<8} {state:<8} {http:<22} {control:<22} {version:<14} {host:<12} {load}")?;
    }
    for warning in &status.warnings {
        if matches!(warning.kind, WarningKind::Files | WarningKind::TimeJump) {
            writeln!(text, "warning: {}", warning.message)?;
        } else {
            writeln!(text, "warning: node {}: {}", warning.node, warning.message)?;
        }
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

fn control_host(node: &Node) -> String {
    if node.names.control.is_empty() { node.addresses.control.to_string() } else { node.names.control.clone() }
}

/// The host and port at which clients reach a node. With HTTPS, its plain port is only for its own machine.
fn http_host(node: &Node, https_port: Option<u16>) -> String {
    let Some(port) = https_port.filter(|_| node.addresses.http.ip().is_loopback()) else { return node.http_host() };
    let url = reqwest::Url::parse(&node.url).ok();
    let named = url.and_then(|url| Some(format!("{}:{}", url.host_str()?, url.port_or_known_default()?)));
    named.unwrap_or_else(|| std::net::SocketAddr::new(node.addresses.control.ip(), port).to_string())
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

#[cfg(test)]
mod tests {
    use plenary_directory::clock::Clock;
    use plenary_directory::directory::Directory;
    use plenary_directory::local::Local;

    use super::*;

    #[test]
    fn with_https_the_status_shows_where_clients_reach_a_node() {
        let mut node = Local::single(Clock::system(), 1).read_local().nodes().next().expect("a node").clone();
        node.addresses.control = ([192, 0, 2, 10], 4510).into();
        assert_eq!([None, Some(443)].map(|port| http_host(&node, port)), ["127.0.0.1:4500", "192.0.2.10:443"]);
        node.url = "https://a.example.org".to_owned();
        assert_eq!(http_host(&node, Some(443)), "a.example.org:443");
    }
}
