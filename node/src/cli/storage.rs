//! `plenary storage`: deals with lost files, moves files to a bucket, and deletes those that a restore has left in it.

use std::path::Path;
use std::time::Duration;

use clap::{Args, Subcommand};
use plenary_directory::model::MeetingId;

use super::folder::Folder;
use super::repository::{self, RepositoryOptions, with_faults};
use super::say;
use crate::admin::{self, Request};
use crate::backup::fetch::fetch;
use crate::storage::{Amount, Job, JobRequest, JobStatus, Survey};

/// How often the node is asked for the status of the job.
const INTERVAL: Duration = Duration::from_millis(200);

/// Progress is printed at most once in this many intervals.
const INTERVALS_PER_LINE: u64 = 10;

#[derive(Debug, Args)]
pub(super) struct Storage {
    #[command(subcommand)]
    command: StorageCommand,
    #[command(flatten)]
    folder: Folder,
}

#[derive(Debug, Subcommand)]
enum StorageCommand {
    /// List the files and archives that are lost or have too few copies. Fails if any can't be read.
    Check {
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Copy the files and archives that can't be read from a backup, while meetings continue.
    Fetch {
        #[command(flatten)]
        repository: RepositoryOptions,
        /// Only those of this meeting.
        #[arg(long)]
        meeting: Option<MeetingId>,
    },
    /// Drop the lost archives of a meeting permanently. The meeting and its other archives stay. Shared files and
    /// recordings that only a lost archive describes are deleted, even if they are intact.
    GiveUp {
        /// Id of the meeting.
        meeting: MeetingId,
        /// Accept that an ended meeting also loses its shared files and recordings.
        #[arg(long)]
        with_files: bool,
    },
    /// Move the files of all nodes from their disks to `storage.bucket`, while meetings continue. The move runs in the
    /// node, and goes on if this command is interrupted.
    Move {
        /// Stop the move. Running the command again continues it.
        #[arg(long)]
        cancel: bool,
    },
    /// Count the files in the bucket that are kept although the restored backup does not know them.
    Orphans {
        /// Delete them permanently.
        #[arg(long)]
        delete: bool,
    },
}

impl Storage {
    pub(super) fn run(self) -> anyhow::Result<()> {
        let folder = self.folder.path()?;
        match self.command {
            StorageCommand::Check { json } => {
                let survey: Survey = admin::ask(&folder, &Request::Survey { without: Vec::new() })?;
                say(&if json { serde_json::to_string_pretty(&survey)? } else { listing(&survey) })?;
                anyhow::ensure!(survey.unreadable().next().is_none(), "some files can't be read");
                Ok(())
            }
            StorageCommand::Fetch { repository, meeting } => repository::run(fetch_lost(&folder, &repository, meeting)),
            StorageCommand::GiveUp { meeting, with_files } => {
                let count: usize = admin::ask(&folder, &Request::GiveUp { meeting, with_files })?;
                say(&format!("gave up {count} archive{} of {meeting}", if count == 1 { "" } else { "s" }))
            }
            StorageCommand::Move { cancel: true } => {
                ask(&folder, JobRequest::Cancel)?;
                say("cancelled; `plenary storage move` continues with the remaining files")
            }
            StorageCommand::Move { cancel: false } => {
                let moved = run_job(&folder, Job::Move)?.done;
                say(&format!("moved {}; all files are in the bucket", shown(moved)))
            }
            StorageCommand::Orphans { delete: true } => {
                say(&format!("deleted {}", shown(run_job(&folder, Job::DeleteOrphans)?.done)))
            }
            StorageCommand::Orphans { delete: false } => match run_job(&folder, Job::CountOrphans)?.total {
                Amount { objects: 0, .. } => say("the bucket has no files that are kept because of a restore"),
                kept => say(&format!(
                    "the bucket has {} that the restored backup does not know; --delete deletes them",
                    shown(kept)
                )),
            },
        }
    }
}

fn listing(survey: &Survey) -> String {
    let mut lines = Vec::new();
    for (condition, group) in &survey.0 {
        lines.push(format!("{} {condition}: {}", group.count, condition.fix()));
        for one in &group.files {
            let what = if one.is_archive { "archive".to_owned() } else { one.file.to_string() };
            lines.push(format!("  {}  {what}  {:?}", one.meeting, one.meeting_name));
        }
    }
    if lines.is_empty() { "no file or archive is known to lack a copy".to_owned() } else { lines.join("\n") }
}

async fn fetch_lost(folder: &Path, options: &RepositoryOptions, meeting: Option<MeetingId>) -> anyhow::Result<()> {
    let repository = options.open().await?;
    let result = options.with_progress(async |progress| fetch(folder, &repository, meeting, progress).await).await?;
    let mut lines: Vec<String> = result.fetched.iter().map(|entry| format!("fetched {entry}")).collect();
    if lines.is_empty() && result.faults.is_empty() {
        lines.push("nothing is known to be lost, so nothing was fetched".to_owned());
    }
    options.report(&result, &lines)?;
    anyhow::ensure!(result.faults.is_empty(), with_faults("these could not be fetched", &result.faults));
    Ok(())
}

fn ask(folder: &Path, request: JobRequest) -> anyhow::Result<JobStatus> {
    admin::ask(folder, &Request::Storage(request))
}

/// Starts a job, and prints its progress until it has ended.
fn run_job(folder: &Path, job: Job) -> anyhow::Result<JobStatus> {
    let mut status = ask(folder, JobRequest::Start(job))?;
    let (mut printed, mut polls) = (<(Amount, Amount)>::default(), 0);
    while status.outcome.is_none() {
        #[expect(clippy::disallowed_methods, reason = "this process only polls the node")]
        std::thread::sleep(INTERVAL);
        status = ask(folder, JobRequest::Status)?;
        anyhow::ensure!(status.job == job, "someone else has started another command: run this one again");
        let is_due = polls % INTERVALS_PER_LINE == 0 || status.outcome.is_some();
        if is_due && job != Job::CountOrphans && printed != (status.done, status.total) {
            printed = (status.done, status.total);
            say(&progress(status.done, status.total))?;
        }
        polls += 1;
    }
    status.outcome.take().transpose().map_err(anyhow::Error::msg)?;
    Ok(status)
}

fn progress(done: Amount, total: Amount) -> String {
    let files = format!("{} of {} files", done.objects, total.objects);
    format!("{files}, {} of {} MB", megabytes(done), megabytes(total))
}

fn shown(amount: Amount) -> String {
    format!("{} file{} ({} MB)", amount.objects, if amount.objects == 1 { "" } else { "s" }, megabytes(amount))
}

fn megabytes(amount: Amount) -> String {
    format!("{:.1}", amount.bytes as f64 / 1e6)
}
