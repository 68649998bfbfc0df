//! `plenary doctor`: prints what is wrong with the cluster, who is affected, and how to fix it.

use std::fmt::Write;
use std::io::{self, ErrorKind};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::ExitCode;

use clap::Args;

use super::folder::Folder;
use super::{print_error, runtime, say};
use crate::admin::{self, Request};
use crate::config::Config;
use crate::data_folder;
use crate::doctor::{self, Finding, Level, Report};
use crate::membership::identity;
use crate::membership::inheritance::Inheritance;

/// The exit code if nothing could be checked.
const NOT_CHECKED: u8 = 2;

#[derive(Debug, Args)]
#[command(
    after_help = "Exit status: 0 without problems (there may be warnings), 1 with problems, 2 if nothing was checked."
)]
pub(super) struct Doctor {
    #[command(flatten)]
    folder: Folder,
    /// Print the findings as JSON.
    #[arg(long)]
    json: bool,
}

impl Doctor {
    pub(super) fn run(self) -> ExitCode {
        let printed = self.report().and_then(|report| {
            say(&if self.json { serde_json::to_string_pretty(&report)? } else { text(&report)? })?;
            Ok(report)
        });
        match printed {
            Ok(report) => ExitCode::from(u8::from(report.count(Level::Problem) > 0)),
            Err(error) => {
                print_error(&error);
                ExitCode::from(NOT_CHECKED)
            }
        }
    }

    fn report(&self) -> anyhow::Result<Report> {
        let folder = self.folder.path()?;
        let socket = UnixStream::connect(data_folder::admin_socket(&folder)).map(drop);
        if socket.is_err_and(|error| error.kind() != ErrorKind::PermissionDenied) {
            return self.report_without_node(&folder);
        }
        match admin::ask(&folder, &Request::Doctor) {
            Err(error)
                if error.downcast_ref::<io::Error>().is_some_and(|error| error.kind() == ErrorKind::WouldBlock) =>
            {
                let summary = format!("the node on {} runs, but does not answer", folder.display());
                let fix = "check the machine for a busy CPU, swapping or a stalled disk, and restart the node; \
                           `plenary doctor` on another node shows the rest of the cluster";
                let finding = Finding::problem("nodes", summary, "participants on this node", fix);
                Ok(Report::new(Vec::new(), vec![finding]))
            }
            answer => answer,
        }
    }

    fn report_without_node(&self, folder: &Path) -> anyhow::Result<Report> {
        let mut findings = vec![Finding::problem(
            "nodes",
            format!("no node runs on {}, so only the configuration and this machine were checked", folder.display()),
            "nobody can use this node",
            "start the node, or read in its log why it stopped; if it runs on another folder, pass --config or --data-dir",
        )];
        match self.load_config(folder) {
            Ok(config) => {
                crate::install_crypto();
                let runtime = runtime()?;
                findings.extend(runtime.block_on(doctor::examine_configuration(&config)));
                // Don't wait for the lookup of a name that has timed out.
                runtime.shutdown_background();
            }
            Err(error) => {
                let fix = "correct the configuration; `plenary config check` validates it";
                findings.push(Finding::problem("config", format!("{error:#}"), "the node can't start", fix));
            }
        }
        Ok(Report::new(Vec::new(), findings))
    }

    /// The configuration with which the node would start.
    fn load_config(&self, folder: &Path) -> anyhow::Result<Config> {
        let mut config = Config::load(self.folder.config.as_deref(), crate::features::check_config)?;
        folder.clone_into(&mut config.data_dir);
        Inheritance::apply(&mut config, identity::folder(folder), crate::features::check_config)?;
        crate::features::telephone::settings::check_certificate(&config)?;
        Ok(config)
    }
}

/// The checks that passed come first, so that the problems are still on the screen at the end.
fn text(report: &Report) -> Result<String, std::fmt::Error> {
    let mut text = String::new();
    let at = |level: Level| report.findings.iter().filter(move |finding| finding.level == level);
    let mut passed: Vec<(&str, String)> = Vec::new();
    let has_failed = |check: &str| at(Level::Warning).chain(at(Level::Problem)).any(|one| one.check == check);
    for Finding { check, summary, .. } in at(Level::Ok).filter(|finding| !has_failed(&finding.check)) {
        match passed.iter_mut().find(|(known, _)| known == check) {
            Some((_, summaries)) => write!(summaries, "; {summary}")?,
            None => passed.push((check, summary.clone())),
        }
    }
    for (check, summaries) in passed {
        writeln!(text, "ok       {check:<12} {summaries}")?;
    }
    for finding in at(Level::Skipped) {
        let nodes: Vec<String> = finding.nodes.iter().map(|node| format!("node {node}")).collect();
        let nodes = if nodes.is_empty() { String::new() } else { format!("{}: ", nodes.join(", ")) };
        writeln!(text, "skipped  {:<12} {nodes}{}", finding.check, finding.summary)?;
    }
    for (level, label) in [(Level::Warning, "WARNING"), (Level::Problem, "PROBLEM")] {
        for finding in at(level) {
            writeln!(text, "\n{label}  {:<12} {}", finding.check, finding.summary)?;
            let place = Some(place(report, finding)).filter(|place| !place.is_empty());
            for (name, value) in [("where", &place), ("affected", &finding.affected), ("fix", &finding.fix)] {
                value.iter().try_for_each(|value| writeln!(text, "{:9}{name:<12} {value}", ""))?;
            }
        }
    }
    let count = |level, noun: &str| match report.count(level) {
        1 => format!("1 {noun}"),
        count => format!("{count} {noun}s"),
    };
    let (problems, warnings) = (count(Level::Problem, "problem"), count(Level::Warning, "warning"));
    write!(text, "\n{problems}, {warnings}. For poor audio or video in a meeting, run `plenary explain`.")?;
    Ok(text.trim_start().to_owned())
}

/// The nodes of a finding, with their machines and the number of people on them.
fn place(report: &Report, finding: &Finding) -> String {
    let members = report.nodes.iter().filter(|member| finding.nodes.contains(&member.node));
    let members = members.map(|one| format!("node {} on {} ({} connected)", one.node, one.host, one.people));
    members.collect::<Vec<_>>().join(", ")
}
