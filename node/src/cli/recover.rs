//! `plenary cluster recover`: restores a cluster that has permanently lost its majority, from the stopped node on this
//! machine.

use std::fmt::Write as _;
use std::io::IsTerminal;
use std::path::Path;
use std::time::Duration;

use anyhow::ensure;
use clap::Args;
use plenary_directory::model::Timestamp;
use serde_json::json;

use super::{is_confirmed, runtime, say, span};
use crate::clock::now;
use crate::membership::recovery::{Findings, Recovery, listed};

/// Restore a cluster that has permanently lost its majority, from this node alone.
#[derive(Debug, Args)]
pub(super) struct Recover {
    /// Do not ask for confirmation.
    #[arg(long)]
    yes: bool,
    /// Only show what would be done and what may be lost. Use this to compare the surviving nodes.
    #[arg(long, conflicts_with = "yes")]
    dry_run: bool,
}

impl Recover {
    pub(super) fn run(&self, data_dir: &Path, as_json: bool) -> anyhow::Result<()> {
        ensure!(
            self.yes || self.dry_run || (!as_json && std::io::stdin().is_terminal()),
            "can't ask for confirmation here: add --yes to continue, or --dry-run to see what would be done"
        );
        crate::install_crypto();
        // The files created here belong to the node, so other users must not be able to read them.
        rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o077));
        runtime()?.block_on(async {
            let recovery = Recovery::examine(data_dir).await?;
            let findings = recovery.findings.clone();
            if !as_json {
                say(plan(&findings, now())?.trim_end())?;
            }
            if self.dry_run {
                return if as_json { print_json(&findings, None) } else { Ok(()) };
            }
            if !self.yes && !is_confirmed("Continue with this node alone?")? {
                return say("nothing was changed");
            }
            let copy = recovery.continue_alone().await?;
            if as_json {
                print_json(&findings, Some(&copy))
            } else {
                say(next_steps(&findings, data_dir, &copy)?.trim_end())
            }
        })
    }
}

fn print_json(findings: &Findings, copy: Option<&Path>) -> anyhow::Result<()> {
    let mut all = serde_json::to_value(findings)?;
    all["recovered"] = json!(copy.is_some());
    all["copy"] = json!(copy);
    say(&serde_json::to_string_pretty(&all)?)
}

/// Describes the recovery and the data that it may lose.
fn plan(findings: &Findings, now: Timestamp) -> Result<String, std::fmt::Error> {
    let mut text = String::new();
    writeln!(text, "The cluster will continue with node {} alone, and without:", findings.node)?;
    for other in &findings.without {
        let role = if other.votes { "voter" } else { "learner" };
        let runs =
            if findings.running.contains(&other.node) { "running; will stop automatically" } else { "no answer" };
        let line =
            format!("  node {:<5} {role:<8} {:<22} {runs}  {}", other.node.to_string(), other.control, other.host);
        writeln!(text, "{}", line.trim_end())?;
    }
    let at = |time: Timestamp| format!("{time} ({} ago)", span(Duration::from_millis(now.millis_since(time))));
    writeln!(text, "\nWhat node {} has:", findings.node)?;
    writeln!(text, "  last entry            {}, of {}", findings.last_entry, at(findings.changed_at))?;
    if let Some(confirmed) = findings.confirmed {
        writeln!(text, "  last confirmed entry  {confirmed}")?;
    }
    let contact = findings.quorum_at.map_or_else(|| "not recorded".to_owned(), at);
    writeln!(text, "  last saw a majority   {contact}")?;
    writeln!(
        text,
        "\nChanges that the others confirmed after that are lost, unless another survivor has them. To compare, run this\n\
         command with --dry-run on every survivor, and recover the one whose last entry has the highest term, and among\n\
         those the highest index. Continue only if the other nodes will not come back as a cluster of their own."
    )?;
    for warning in findings.files.warnings() {
        writeln!(text, "\nWithout the other nodes, {warning}.")?;
    }
    Ok(text)
}

fn next_steps(findings: &Findings, data_dir: &Path, copy: &Path) -> Result<String, std::fmt::Error> {
    let (node, control) = (findings.node, findings.control);
    let (folder, copy) = (data_dir.join("raft"), copy.display());
    let folder = folder.display();
    let others: Vec<_> = findings.without.iter().map(|other| other.node).collect();
    let mut text = String::new();
    writeln!(text, "\nNode {node} is the whole cluster now. Start it as usual, without --init and --join.\n")?;
    writeln!(
        text,
        "The cluster refuses {}. To add a machine again, even one with old data, create a",
        listed(&others)
    )?;
    writeln!(text, "token here with `plenary token`, and start the machine once with:")?;
    writeln!(text, "  plenary node --config FILE --join {control} --token TOKEN --replace-data\n")?;
    writeln!(text, "The previous log is in {copy}.")?;
    writeln!(text, "To undo the recovery, stop the node and replace {folder} with that folder.")?;
    writeln!(text, "Delete it when you no longer need it.")?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use plenary_cluster::raft::{LogPosition, OtherNode};
    use plenary_directory::model::NodeId;

    use super::*;

    fn findings() -> Findings {
        let other = |node, votes, host: &str| OtherNode {
            node: NodeId::new(node),
            votes,
            control: ([192, 0, 2, 11], 4510).into(),
            host: host.to_owned(),
        };
        Findings {
            node: NodeId::new(1),
            control: ([192, 0, 2, 10], 4510).into(),
            last_entry: LogPosition { term: 4, index: 128 },
            confirmed: Some(LogPosition { term: 4, index: 127 }),
            changed_at: Timestamp::from_millis(1_790_000_000_000),
            quorum_at: None,
            without: vec![other(3, true, "elm"), other(7, false, "")],
            running: vec![NodeId::new(7)],
            files: crate::storage::Survey::default(),
        }
    }

    #[test]
    fn plan_says_who_is_left_behind_and_what_may_be_lost() {
        let text = plan(&findings(), Timestamp::from_millis(1_790_000_720_000)).expect("written");
        assert!(text.contains("node 1 alone"), "{text}");
        assert!(text.contains("node 3     voter    192.0.2.11:4510        no answer  elm"), "{text}");
        assert!(text.contains("node 7     learner  192.0.2.11:4510        running"), "{text}");
        assert!(text.contains("term 4, index 128, of 2026-09-21T14:13:20Z (12 minutes ago)"), "{text}");
        assert!(text.contains("last saw a majority   not recorded"), "{text}");
    }
}
