//! `plenary backup`: makes, lists, verifies and prunes backups.

use std::process::ExitCode;

use anyhow::ensure;
use clap::{ArgGroup, Args, Subcommand};
use plenary_directory::model::Timestamp;
use serde_json::json;

use super::folder::Folder;
use super::print_warning;
use super::repository::{RepositoryOptions, run, with_faults};
use crate::backup::create::create;
use crate::backup::last_success;
use crate::backup::manifest::Name;
use crate::backup::place::Place;
use crate::backup::prune::{self, DAY_MS, Keep};
use crate::backup::verify::verify;
use crate::clock::now;

/// The exit code of a backup that was written, but lacks objects that the cluster could not read.
const INCOMPLETE: u8 = 3;

/// Back up the cluster while meetings run.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
#[command(after_help = "Exit codes: 0 success, 1 failure, 2 wrong arguments, 3 the backup lacks unreadable files.")]
pub(super) struct Backup {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    repository: RepositoryOptions,
    #[command(flatten)]
    node: Folder,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the backups in a folder or bucket, oldest first.
    List(RepositoryOptions),
    /// Read a whole backup, and name every file that is damaged or missing.
    Verify(Verify),
    /// Delete old backups, and the objects that only they need. The newest backup is always kept.
    Prune(Prune),
}

#[derive(Debug, Args)]
struct Verify {
    #[command(flatten)]
    repository: RepositoryOptions,
    /// Name of the backup. Default: the newest.
    #[arg(long, value_name = "NAME")]
    backup: Option<Name>,
    /// Verify all backups.
    #[arg(long, conflicts_with = "backup")]
    all: bool,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("keep").required(true).multiple(true))]
struct Prune {
    #[command(flatten)]
    repository: RepositoryOptions,
    /// Keep the backups of this many days.
    #[arg(long, value_name = "DAYS", group = "keep")]
    keep_days: Option<u32>,
    /// Keep this many of the newest backups, whatever their age.
    #[arg(long, value_name = "COUNT", group = "keep")]
    keep_last: Option<usize>,
    /// Delete even if the times of the backups suggest that the clock is wrong.
    #[arg(long)]
    confirm_time: bool,
    /// Only show what would be deleted.
    #[arg(long)]
    dry_run: bool,
}

impl Backup {
    pub(super) fn run(self) -> anyhow::Result<ExitCode> {
        run(async {
            match &self.action {
                None => return self.create().await,
                Some(Action::List(options)) => list(options).await?,
                Some(Action::Verify(verify)) => verify.run().await?,
                Some(Action::Prune(prune)) => prune.run().await?,
            }
            Ok(ExitCode::SUCCESS)
        })
    }

    async fn create(&self) -> anyhow::Result<ExitCode> {
        let options = &self.repository;
        let (data_dir, passphrase) = (self.node.path()?, options.passphrase()?);
        let place = || options.place(Place::new_folder);
        let created = options
            .with_progress(async |progress| create(&data_dir, place, passphrase.as_ref(), progress).await)
            .await?;
        let line = format!("backup {} has the state and {}; copied {}", created.name, created.total, created.copied);
        options.report(&created, &[line])?;
        if created.missing.is_empty() {
            if let Err(error) = last_success::record(&data_dir, now()) {
                let folder = data_dir.display();
                print_warning(&format!("the metrics won't show this backup ({error}); allow writing to {folder}"));
            }
            return Ok(ExitCode::SUCCESS);
        }
        let headline = "the backup is incomplete, because the cluster could not read these files; start any nodes that are \
                        down and back up again";
        print_warning(&with_faults(headline, &created.missing));
        Ok(ExitCode::from(INCOMPLETE))
    }
}

async fn list(options: &RepositoryOptions) -> anyhow::Result<()> {
    let repository = options.open().await?;
    let (mut rows, mut lines) = (Vec::new(), Vec::new());
    for name in repository.names().await? {
        match repository.read_manifest(name).await {
            Ok(manifest) => {
                let (release, total, missing) = (&manifest.release, manifest.amount(), manifest.missing.len());
                let remark = if missing == 0 { String::new() } else { format!(", {missing} of them missing") };
                lines.push(format!("{name}  Plenary {release}  {total}{remark}"));
                rows.push(json!({"name": name, "release": release, "total": total, "missing": missing}));
            }
            Err(error) => {
                lines.push(format!("{name}  {error:#}"));
                rows.push(json!({"name": name, "error": format!("{error:#}")}));
            }
        }
    }
    options.report(&rows, &lines)
}

impl Verify {
    async fn run(&self) -> anyhow::Result<()> {
        let options = &self.repository;
        let repository = options.open().await?;
        let selected = repository.select(self.backup).await?;
        let names = if self.all { repository.names().await? } else { vec![selected] };
        let results = options.with_progress(async |progress| verify(&repository, &names, progress).await).await;
        let (mut intact, mut rejected) = (Vec::new(), Vec::new());
        for one in &results {
            if one.faults.is_empty() {
                intact.push(format!("backup {} is intact: the state, the keys and {}", one.name, one.total));
            } else {
                rejected.push(with_faults(&format!("backup {} is damaged or incomplete", one.name), &one.faults));
            }
        }
        options.report(&results, &intact)?;
        ensure!(
            rejected.is_empty(),
            "{}\nDelete the damaged files and make a new backup, which copies missing objects again.",
            rejected.join("\n")
        );
        Ok(())
    }
}

impl Prune {
    async fn run(&self) -> anyhow::Result<()> {
        let options = &self.repository;
        let repository = options.open().await?;
        let since = self.keep_days.map(|days| Timestamp::from_millis(now().millis() - i64::from(days) * DAY_MS));
        let keep = Keep { last: self.keep_last.unwrap_or(1), since, now: (!self.confirm_time).then(now) };
        let (pruned, verb) = if self.dry_run {
            (prune::dry_run(&repository, keep).await?, "would delete")
        } else {
            (options.with_progress(async |progress| prune::prune(&repository, keep, progress).await).await?, "deleted")
        };
        let mut lines: Vec<String> = pruned.deleted.iter().map(|name| format!("{verb} backup {name}")).collect();
        lines.push(format!("{verb} {}; backups kept: {}", pruned.freed, pruned.kept.len()));
        options.report(&pruned, &lines)
    }
}
