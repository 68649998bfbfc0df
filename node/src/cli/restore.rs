//! `plenary restore`: creates the first node of a cluster from a backup.

use std::path::PathBuf;

use anyhow::bail;
use clap::Args;

use super::print_warning;
use super::repository::{RepositoryOptions, run, with_faults};
use crate::backup::manifest::Name;
use crate::backup::restore::{OnMissing, Takeover, restore};
use crate::config::Config;

/// Restore a backup into an empty data folder.
#[derive(Debug, Args)]
pub(super) struct Restore {
    #[command(flatten)]
    repository: RepositoryOptions,
    /// Name of the backup. Default: the newest.
    #[arg(long, value_name = "NAME")]
    backup: Option<Name>,
    /// Configuration file of the new node. Files are restored to the storage that it sets.
    #[arg(long)]
    config: Option<PathBuf>,
    /// Data folder. Overrides `data_dir` of the configuration.
    #[arg(long)]
    data_dir: Option<PathBuf>,
    /// Restore even if objects of the backup are damaged or missing. Their content is then lost.
    #[arg(long)]
    allow_missing: bool,
    /// Confirm now that the original cluster is stopped for good, as `plenary cluster take-over` does later.
    #[arg(long)]
    take_over: bool,
}

impl Restore {
    pub(super) fn run(self) -> anyhow::Result<()> {
        let mut config = Config::load(self.config.as_deref(), crate::features::check_config)?;
        config.warnings.iter().for_each(|warning| print_warning(warning));
        if let Some(folder) = &self.data_dir {
            config.data_dir.clone_from(folder);
        }
        let options = &self.repository;
        let on_missing = if self.allow_missing { OnMissing::Continue } else { OnMissing::Refuse };
        let takeover = if self.take_over { Takeover::Confirmed } else { Takeover::Awaited };
        let restored = run(async {
            let repository = options.open().await?;
            let name = repository.select(self.backup).await?;
            options
                .with_progress(async |progress| {
                    restore(&repository, name, &config, on_missing, takeover, progress).await
                })
                .await
        })?;
        let (name, time, total) = (restored.name, restored.time, restored.total);
        let Some(node) = restored.node else {
            options.report(&restored, &[])?;
            bail!(
                "{}\nNo node was created. Choose another backup with --backup, or accept the loss with --allow-missing.",
                with_faults(&format!("backup {name} is damaged or incomplete"), &restored.faults)
            );
        };
        let mut lines = vec![
            format!("Restored backup {name} with {total} to {}, as node {node}.", config.data_dir.display()),
            "Start this node without --init and --join. Then add the other nodes with `plenary token` and --join."
                .to_owned(),
            match takeover {
                Takeover::Awaited => {
                    "Until you run `plenary cluster take-over`, it sends no emails or webhook events, and deletes none of \
                     the original's files. Stop the original for good before that, and never run it in a rehearsal."
                }
                Takeover::Confirmed => "Keep the nodes of the original cluster stopped.",
            }
            .to_owned(),
            "To reuse a node of the original, join it with --replace-data.".to_owned(),
        ];
        lines.extend(
            restored.bucket_folder.iter().map(|folder| format!("The files are in the bucket's folder {folder}.")),
        );
        options.report(&restored, &lines)?;
        print_warning(&format!(
            "erasures made since {time} are undone, and so are deletions, password changes, revoked API keys and \
             replaced cluster keys: repeat them"
        ));
        if !restored.domains.is_empty() && !config.tls.is_on() {
            print_warning(&format!(
                "the cluster had certificates for {}: set `tls.domain` or start the node with --domain, or it serves no HTTPS",
                restored.domains.join(", ")
            ));
        }
        if !restored.faults.is_empty() {
            print_warning(&with_faults("these objects were not restored", &restored.faults));
        }
        if restored.sweeps_newer_objects {
            print_warning(
                "with `max_cluster_version` below 3, the node deletes all objects in its bucket that are newer than the \
                 backup: copy any that you need before you start it",
            );
        }
        Ok(())
    }
}
