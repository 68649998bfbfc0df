//! `plenary audit`: exports the audit trail to a file and verifies exported or live trails.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use plenary_directory::model::AuditEntry;

use super::folder::Folder;
use super::say;
use crate::admin::{self, Request};
use crate::features::audit::trail;
use crate::membership::identity;

/// The number of entries fetched per request to the node.
const PAGE_SIZE: u64 = 2_000;

/// Export the audit trail, or verify that no entry was changed or removed.
#[derive(Debug, Args)]
pub(super) struct Audit {
    #[command(subcommand)]
    command: AuditCommand,
    #[command(flatten)]
    folder: Folder,
}

#[derive(Debug, Subcommand)]
enum AuditCommand {
    /// Write the audit trail of the running node to a file, with an HMAC in its last line.
    Export {
        /// Path of the new file.
        file: PathBuf,
    },
    /// Verify that no entry of an exported trail, or of the trail of the running node, was changed or removed.
    Verify {
        /// A file written by `plenary audit export`. Default: the trail of the running node.
        file: Option<PathBuf>,
    },
}

impl Audit {
    pub(super) fn run(self) -> anyhow::Result<()> {
        match &self.command {
            AuditCommand::Export { file } => {
                let entries = self.fetch_entries()?;
                std::fs::write(file, trail::write(&entries, &self.secret()?)?)
                    .map_err(|error| anyhow::anyhow!("{}: {error}", file.display()))?;
                summary(&entries)
            }
            AuditCommand::Verify { file: None } => summary(&self.fetch_entries()?),
            AuditCommand::Verify { file: Some(file) } => {
                let bytes = std::fs::read(file).map_err(|error| anyhow::anyhow!("{}: {error}", file.display()))?;
                let text =
                    plenary_input::file::text(&bytes).map_err(|fault| anyhow::anyhow!("{} {fault}", file.display()))?;
                self.verify(&text)
            }
        }
    }

    /// Verifies an exported trail, which may be older than the cluster's keys.
    fn verify(&self, text: &str) -> anyhow::Result<()> {
        let keys = identity::load(&self.folder.path()?)?.keys();
        let error = match trail::read(text, &keys.secret().hmac_key()) {
            Ok(entries) => return summary(&entries),
            Err(error) => error,
        };
        let replaced = keys.replaced_secrets().find_map(|secret| trail::read(text, &secret.hmac_key()).ok());
        summary(&replaced.ok_or(error)?)?;
        say("the file was sealed with keys that have been replaced: anyone who has those keys could have written it")
    }

    fn fetch_entries(&self) -> anyhow::Result<Vec<AuditEntry>> {
        let mut entries: Vec<AuditEntry> = Vec::new();
        loop {
            let from = entries.last().map_or(0, |last| last.sequence + 1);
            let page: Vec<AuditEntry> = admin::ask(&self.folder.path()?, &Request::Audit { from, most: PAGE_SIZE })?;
            if page.is_empty() {
                return Ok(entries);
            }
            entries.extend(page);
        }
    }

    /// Returns the HMAC key, which is the cluster's secret.
    fn secret(&self) -> anyhow::Result<aws_lc_rs::hmac::Key> {
        Ok(identity::load(&self.folder.path()?)?.secret().hmac_key())
    }
}

fn summary(entries: &[AuditEntry]) -> anyhow::Result<()> {
    let last = trail::verify_chains(entries)?;
    let (Some(first), Some(end)) = (entries.first(), entries.last()) else { return say("the audit trail is empty") };
    say(&format!(
        "{} entries, {} to {}, from {} to {}: no entry was changed or removed; last hash {last}",
        entries.len(),
        first.sequence,
        end.sequence,
        first.at,
        end.at,
    ))
}
