//! `plenary audit`: exports the audit trail to a file and verifies exported or live trails.

use std::fs::File;
use std::io::{BufRead, BufReader, BufWriter, Read};
use std::iter;
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow};
use aws_lc_rs::hmac;
use clap::{Args, Subcommand};
use plenary_directory::model::AuditEntry;
use plenary_directory::state::AUDIT_ARCHIVE_ENTRIES;

use super::folder::Folder;
use super::say;
use crate::admin::{self, Request};
use crate::features::audit::trail::{self, Chains, Gap, Writer};
use crate::membership::identity;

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
        /// Begin at this sequence number, for example after the last entry of an earlier export.
        #[arg(long, value_name = "SEQUENCE", default_value_t = 1)]
        from: u64,
    },
    /// Verify that no entry of an exported trail, or of the trail of the running node, was changed or removed.
    Verify {
        /// A file written by `plenary audit export`. Default: the trail of the running node.
        file: Option<PathBuf>,
    },
}

impl Audit {
    pub(super) fn run(self) -> anyhow::Result<()> {
        let folder = self.folder.path()?;
        match &self.command {
            AuditCommand::Export { file, from } => export(&folder, file, *from),
            AuditCommand::Verify { file: None } => {
                let gaps: Vec<Gap> = admin::ask(&folder, &Request::AuditGaps)?;
                summary(&fetch(&folder, 1, &gaps, |_| Ok(()))?, &gaps)
            }
            AuditCommand::Verify { file: Some(file) } => verify(&folder, file),
        }
    }
}

fn export(folder: &Path, file: &Path, from: u64) -> anyhow::Result<()> {
    let mut gaps: Vec<Gap> = admin::ask(folder, &Request::AuditGaps)?;
    gaps.retain(|gap| gap.last >= from);
    let secret = identity::load(folder)?.secret().hmac_key();
    let failed = |error| anyhow!("{}: {error}", file.display());
    let mut writer = Writer::new(BufWriter::new(File::create(file).map_err(failed)?), &secret);
    let chains = fetch(folder, from, &gaps, |entry| writer.add(entry).map_err(failed))?;
    writer.finish(&chains).map_err(failed)?;
    summary(&chains, &gaps)
}

/// Verifies the trail of the running node page by page, and passes on each entry.
fn fetch(
    folder: &Path,
    mut from: u64,
    gaps: &[Gap],
    mut take: impl FnMut(&AuditEntry) -> anyhow::Result<()>,
) -> anyhow::Result<Chains> {
    let mut chains = Chains::default();
    loop {
        let page: Vec<AuditEntry> = admin::ask(folder, &Request::Audit { from, most: AUDIT_ARCHIVE_ENTRIES as u64 })
            .map_err(|error| anyhow!("could not read the audit trail from entry {from} on: {error:#}"))?;
        let Some(last) = page.last() else { return Ok(chains) };
        from = last.sequence + 1;
        for mut entry in page {
            chains.bridge(&mut entry, gaps);
            chains.add(&entry)?;
            take(&entry)?;
        }
    }
}

/// Verifies an exported trail, which may be older than the cluster's keys.
fn verify(folder: &Path, file: &Path) -> anyhow::Result<()> {
    let keys = identity::load(folder)?.keys();
    let replaced = keys.replaced_secrets().map(|secret| secret.hmac_key());
    let secrets: Vec<hmac::Key> = iter::once(keys.secret().hmac_key()).chain(replaced).collect();
    let text = open(file).with_context(|| file.display().to_string())?;
    let (chains, secret) = trail::verify(text, &secrets)?;
    summary(&chains, &[])?;
    if secret == 0 {
        return Ok(());
    }
    say("the file was sealed with keys that have been replaced: anyone who has those keys could have written it")
}

/// An export can have gigabytes, so it is read into memory only if an editor has changed its encoding.
fn open(file: &Path) -> anyhow::Result<Box<dyn BufRead>> {
    let mut reader = BufReader::new(File::open(file)?);
    if reader.fill_buf()?.starts_with(b"{\"") {
        return Ok(Box::new(reader));
    }
    let mut bytes = Vec::new();
    reader.read_to_end(&mut bytes)?;
    let text = plenary_input::file::text(&bytes).map_err(|fault| anyhow!("it {fault}"))?;
    Ok(Box::new(std::io::Cursor::new(text)))
}

fn summary(chains: &Chains, gaps: &[Gap]) -> anyhow::Result<()> {
    for Gap { first, last } in gaps {
        say(&format!("entries {first} to {last} are missing: the operator has given up their lost archive"))?;
    }
    let Some([first, end]) = chains.span() else { return say("the audit trail is empty") };
    say(&format!(
        "{} entries, {} to {}, from {} to {}: no {}entry was changed or removed; last hash {}",
        chains.entries(),
        first.sequence,
        end.sequence,
        first.at,
        end.at,
        if gaps.is_empty() { "" } else { "other " },
        chains.last_hash(),
    ))
}
