//! Restores a cluster that has permanently lost its majority, from the data folder of one survivor. The survivor is
//! stopped, so this works on its files. It first checks that the other nodes really are gone.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use futures_util::FutureExt;
use futures_util::future::join_all;
use plenary_cluster::raft::{Answer, LogPosition, OtherNode, Survivor};
use plenary_directory::model::{NodeId, Timestamp};
use serde::Serialize;
use tokio::time::Instant;

use super::{identity, last_quorum};
use crate::data_folder;
use crate::link::address_book::AddressBook;
use crate::link::{ControlLink, Identity, Roster};
use crate::storage::{Condition, Survey};

/// How long the other nodes have to respond. A response takes milliseconds unless packets are lost.
const ASK_TIMEOUT: Duration = Duration::from_secs(3);

/// The timeout of one attempt.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);

/// The delay between two attempts.
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(100);

/// The facts that an operator needs before restoring the cluster from one node.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Findings {
    /// The survivor.
    pub(crate) node: NodeId,
    /// The survivor's control address, through which other nodes can join.
    pub(crate) control: SocketAddr,
    /// The last entry in the survivor's log. If two nodes survive, the one with the later entry has more data.
    pub(crate) last_entry: LogPosition,
    /// The last entry that the survivor knows to be committed.
    pub(crate) confirmed: Option<LogPosition>,
    /// The time of the last change in the survivor's log.
    pub(crate) changed_at: Timestamp,
    /// When the survivor last saw a majority, if that was recorded.
    pub(crate) quorum_at: Option<Timestamp>,
    /// The nodes that the restored cluster leaves out.
    pub(crate) without: Vec<OtherNode>,
    /// The nodes in `without` that are still running.
    pub(crate) running: Vec<NodeId>,
    /// The files of which the survivor has no copy.
    pub(crate) files: Survey,
}

/// A survivor from which the cluster can be restored. Its data folder is locked.
pub(crate) struct Recovery {
    survivor: Survivor,
    data_dir: PathBuf,
    pub(crate) findings: Findings,
}

impl Recovery {
    /// Examines the data folder of a stopped node, and checks whether the other nodes are running.
    ///
    /// # Errors
    /// When the cluster can't or need not be recovered from this folder.
    pub(crate) async fn examine(data_dir: &Path) -> anyhow::Result<Self> {
        identity::check_removal(data_dir)?;
        let identity = identity::load(data_dir)?;
        data_folder::check_user(data_dir)?;
        let id = identity.node();
        ensure!(!data_folder::is_in_use(data_dir), "node {id} is running on {}: stop it first", data_dir.display());
        let store = data_dir.join("raft");
        ensure!(identity::had_store(data_dir, &store)?, "node {id} has never started: use another survivor");
        let survivor = Survivor::open(&store, id).await?;
        let node = survivor.node().context("this node is not a member of the cluster")?;
        let others = survivor.state().nodes().map(|node| node.id).filter(|node| *node != id).collect();
        let mut files = Survey::of_records(survivor.state(), others, 1);
        // The survivor's own copies are available, even if the cluster had declared it down.
        files.0.remove(&Condition::Unavailable);
        let mut findings = Findings {
            files,
            node: id,
            control: node.addresses.control,
            last_entry: survivor.last(),
            confirmed: survivor.committed(),
            changed_at: survivor.changed_at(),
            quorum_at: last_quorum::last(data_dir),
            without: survivor.others(),
            running: Vec::new(),
        };
        let answers = ask_all(&survivor, identity, data_dir, &findings.without).await?;
        findings.running = running(&answers);
        check(&survivor, &findings, &answers)?;
        Ok(Self { survivor, data_dir: data_dir.to_owned(), findings })
    }

    /// Makes the survivor a single-node cluster. Returns the folder with a backup of its previous log.
    ///
    /// # Errors
    /// When a file can't be written.
    pub(crate) async fn continue_alone(self) -> anyhow::Result<PathBuf> {
        let LogPosition { term, index } = self.findings.last_entry;
        let copy = self.data_dir.join(format!("raft-before-recovery-{term}-{index}"));
        self.survivor.continue_alone(&copy, crate::clock::now()).await?;
        Ok(copy)
    }
}

/// Refuses to recover if a safer option exists.
fn check(survivor: &Survivor, findings: &Findings, answers: &[(NodeId, Answer)]) -> anyhow::Result<()> {
    let running: BTreeSet<NodeId> = findings.running.iter().copied().collect();
    if survivor.has_majority_with(&running) {
        bail!(
            "the majority is not lost: {} answer{}, which makes a majority with node {}; start it instead",
            listed(&findings.running),
            if running.len() == 1 { "s" } else { "" },
            findings.node
        );
    }
    let last = |answer: &(NodeId, Answer)| match answer.1 {
        Answer::Running(last) => last.map(|last| (last, answer.0)),
        Answer::Silent => None,
    };
    if let Some((last, node)) = answers.iter().filter_map(last).max().filter(|(last, _)| *last > findings.last_entry) {
        bail!(
            "node {node} is running and has more data: its last entry is {last}, while node {} has {}; \
             stop node {node} and run this command there",
            findings.node,
            findings.last_entry
        );
    }
    Ok(())
}

fn running(answers: &[(NodeId, Answer)]) -> Vec<NodeId> {
    answers.iter().filter(|(_, answer)| *answer != Answer::Silent).map(|(node, _)| *node).collect()
}

/// Formats node ids as `node 3` or `nodes 3, 7`.
pub(crate) fn listed(nodes: &[NodeId]) -> String {
    let ids: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    format!("node{} {}", if ids.len() == 1 { "" } else { "s" }, ids.join(", "))
}

async fn ask_all(
    survivor: &Survivor,
    identity: Identity,
    data_dir: &Path,
    others: &[OtherNode],
) -> anyhow::Result<Vec<(NodeId, Answer)>> {
    if identity.needs_renewal(crate::clock::now()) {
        // Renew the certificate, since no other node would accept an expired one.
        identity.renew(&identity::folder(data_dir), crate::clock::now())?;
    }
    let identity = Arc::new(identity);
    let roster = Roster::default();
    look_up(roster.addresses(), data_dir).await;
    let bind = |address| ControlLink::bind(SocketAddr::new(address, 0), Arc::clone(&identity), roster.clone());
    let ipv4 = bind(Ipv4Addr::UNSPECIFIED.into())?;
    // Not every machine has IPv6.
    let ipv6 = bind(Ipv6Addr::UNSPECIFIED.into()).ok();
    let link = |to: &OtherNode| if to.control.is_ipv6() { ipv6.as_ref() } else { Some(&ipv4) };
    let answers = join_all(others.iter().map(async |other| {
        let answer = match link(other) {
            Some(link) => ask(survivor, link, other).await,
            None => Answer::Silent,
        };
        (other.node, answer)
    }));
    let answers = answers.await;
    let removal =
        [Some(&ipv4), ipv6.as_ref()].into_iter().flatten().find_map(|link| link.removal_reason().now_or_never());
    if let Some(reason) = removal {
        bail!("the cluster is running without this node ({reason}): {}", identity::rejoin_help(data_dir));
    }
    Ok(answers)
}

/// Loads the last known addresses of the other nodes, and resolves their host names. A majority that has merely moved
/// to new addresses is not lost.
async fn look_up(book: &AddressBook, data_dir: &Path) {
    book.keep_in(data_dir);
    let names: Vec<String> = book.all().into_iter().map(|contact| contact.names.control).collect();
    join_all(names.iter().map(|name| book.resolver.refresh(name))).await;
}

/// Calls one node until it responds or the time is up.
async fn ask(survivor: &Survivor, link: &ControlLink, other: &OtherNode) -> Answer {
    let until = Instant::now() + ASK_TIMEOUT;
    loop {
        let answer = survivor.ask(link, other, ATTEMPT_TIMEOUT).await;
        if answer != Answer::Silent || Instant::now() >= until {
            return answer;
        }
        tokio::time::sleep(ATTEMPT_INTERVAL).await;
    }
}
