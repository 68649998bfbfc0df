//! Copies single objects from a repository back into a running cluster. Objects never change, so it does not matter
//! which backup has stored one.

use std::path::Path;

use plenary_directory::model::MeetingId;
use serde::Serialize;

use super::manifest::amount;
use super::progress::Progress;
use super::repository::Repository;
use super::socket::Connection;

/// The result of a fetch, with one sentence for each object.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Fetched {
    pub(crate) fetched: Vec<String>,
    pub(crate) faults: Vec<String>,
}

/// Fetches the objects that the cluster of the node on `data_dir` can't read.
pub(crate) async fn fetch(
    data_dir: &Path,
    repository: &Repository,
    meeting: Option<MeetingId>,
    progress: &Progress,
) -> anyhow::Result<Fetched> {
    let entries = Connection::open(data_dir).await?.unreadable(meeting).await?;
    progress.plan(amount(&entries));
    let mut result = Fetched::default();
    for entry in entries {
        match repository.read_object(&entry).await {
            Ok(content) => {
                match Connection::open(data_dir).await?.put_back(entry.clone(), progress.count(content)).await {
                    Ok(()) => result.fetched.push(entry.to_string()),
                    Err(error) => result.faults.push(format!("{entry}: {error}")),
                }
            }
            Err(error) => result.faults.push(repository.object_fault(&entry, &error)),
        }
        progress.finish_object();
    }
    Ok(result)
}
