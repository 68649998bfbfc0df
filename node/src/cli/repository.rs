//! The options that `plenary backup` and `plenary restore` share, and the output that both print.

use std::io::{self, IsTerminal, Write as _};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, bail};
use clap::Args;
use serde::Serialize;

use super::say;
use crate::backup::passphrase::Passphrase;
use crate::backup::place::Place;
use crate::backup::progress::Progress;
use crate::backup::repository::Repository;
use crate::config::Bucket;

/// How often progress is printed.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// The maximum number of faults in the text output. The JSON output has all of them.
const MAX_FAULTS_SHOWN: usize = 50;

/// Where the backups are, and how to report.
#[derive(Debug, Args)]
pub(super) struct RepositoryOptions {
    /// Folder with the backups.
    #[arg(required_unless_present = "bucket", conflicts_with = "bucket")]
    folder: Option<PathBuf>,
    /// Use an S3 bucket instead of a folder. This TOML file has the keys of the section `storage.bucket`, without the
    /// section's header.
    #[arg(long, value_name = "FILE")]
    bucket: Option<PathBuf>,
    /// File with the passphrase that encrypts the backups. A final line break is ignored.
    #[arg(long, value_name = "FILE")]
    passphrase_file: Option<PathBuf>,
    /// Print progress even if standard error is not a terminal.
    #[arg(long)]
    progress: bool,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
}

impl RepositoryOptions {
    /// Opens the bucket, or else the folder with `open_folder`.
    pub(super) fn place(&self, open_folder: fn(&std::path::Path) -> anyhow::Result<Place>) -> anyhow::Result<Place> {
        match (&self.folder, &self.bucket) {
            (_, Some(file)) => Place::bucket(&Bucket::load(file)?).with_context(|| file.display().to_string()),
            (Some(folder), None) if !folder.to_string_lossy().contains("://") => open_folder(folder),
            (_, None) => bail!("name a folder, or describe a bucket in a file and use --bucket FILE"),
        }
    }

    pub(super) fn passphrase(&self) -> anyhow::Result<Option<Passphrase>> {
        let Some(file) = &self.passphrase_file else { return Ok(None) };
        let content = std::fs::read(file).with_context(|| format!("--passphrase-file: {}", file.display()))?;
        Passphrase::of_file(content)
            .map(Some)
            .with_context(|| format!("--passphrase-file: {} is empty", file.display()))
    }

    /// Opens an existing repository.
    pub(super) async fn open(&self) -> anyhow::Result<Repository> {
        Repository::open(self.place(Place::folder)?, self.passphrase()?.as_ref()).await
    }

    /// Runs `work`, and prints its progress meanwhile.
    pub(super) async fn with_progress<T>(&self, work: impl AsyncFnOnce(&Progress) -> T) -> T {
        let progress = Progress::default();
        let print = async {
            loop {
                tokio::time::sleep(PROGRESS_INTERVAL).await;
                let _ = writeln!(io::stderr(), "{progress}");
            }
        };
        tokio::select! {
            done = work(&progress) => done,
            never = print, if self.progress || io::stderr().is_terminal() => never,
        }
    }

    /// Prints a result as JSON, or else as these lines.
    pub(super) fn report(&self, result: &impl Serialize, lines: &[String]) -> anyhow::Result<()> {
        if self.json {
            say(&serde_json::to_string_pretty(result)?)
        } else {
            lines.iter().try_for_each(|line| say(line))
        }
    }
}

/// A headline, followed by the faults on separate lines.
pub(super) fn with_faults(headline: &str, faults: &[String]) -> String {
    let shown = faults.iter().take(MAX_FAULTS_SHOWN).cloned();
    let rest =
        faults.len().checked_sub(MAX_FAULTS_SHOWN + 1).map(|more| format!("and {} more; --json lists all", more + 1));
    shown.chain(rest).fold(format!("{headline}:"), |text, line| format!("{text}\n  {line}"))
}

/// Prepares the process, and runs a command.
pub(super) fn run<T>(command: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    crate::install_crypto();
    // Backups and restored files contain meetings and keys, so other users must not be able to read them.
    rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o077));
    super::runtime()?.block_on(command)
}
