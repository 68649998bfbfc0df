//! Writes and reads the archives of the audit trail.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::directory::Directory;
use plenary_directory::model::AuditEntry;
use plenary_directory::state::{AuditArchive, AuditCommand, AuditFilter, Command, Rejection};
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use crate::app::App;
use crate::archives::SealError;
use crate::http::problem::Problem;
use crate::ports::storage::Storage;

/// How long a reader waits for one archive, including the wait behind other readers. It is longer than the storage needs
/// to give up on a silent node and ask the next one.
const DEADLINE: Duration = Duration::from_secs(12);

/// Limits the archives that this node loads concurrently. Each takes a few megabytes.
static LOADS: Semaphore = Semaphore::const_new(4);

/// An archive that can't be read at the moment.
#[derive(Debug, thiserror::Error)]
#[error("{0} of the audit trail can't be read at the moment, because no node or bucket has delivered an intact copy")]
pub struct Unreadable(Arc<AuditArchive>);

impl Unreadable {
    /// The refusal of a request. `otherwise` says what the client can do besides trying again.
    pub(crate) fn into_problem(self, otherwise: &str) -> Problem {
        let cause = format!("{self}: try again after the time in `Retry-After`, or {otherwise}");
        Problem::from(Rejection::Archived).with_cause(Rejection::Archived, || Some(cause))
    }
}

/// Moves up to `size` of the oldest entries into an archive. Returns whether one was due.
///
/// # Errors
/// When the archive can't be stored, or there is no quorum.
pub async fn seal(directory: &dyn Directory, storage: &dyn Storage, size: usize) -> Result<bool, SealError> {
    let state = directory.read_local();
    if state.audit_backlog(size).next().is_none() {
        return Ok(false);
    }
    let Ok(Some((archive, bytes))) = spawn_blocking(move || state.next_audit_archive(size)).await else {
        return Ok(false);
    };
    let length = Some(bytes.len() as u64);
    let object = storage.write(stream::iter([Ok(Bytes::from(bytes))]).boxed(), length).await?;
    let seal = AuditCommand::Seal { archive: Arc::new(archive), object: Arc::new(object) };
    directory.propose(None, Command::Audit(seal)).await?;
    Ok(true)
}

/// The entries of an archive, oldest first. There are none if it has expired, or the operator has given it up.
///
/// # Errors
/// When no intact copy arrives in time.
pub async fn read(
    directory: &dyn Directory,
    storage: &dyn Storage,
    archive: &Arc<AuditArchive>,
) -> Result<Vec<AuditEntry>, Unreadable> {
    // The caller's state may be from before a move of the object.
    let Some(object) = directory.read_local().audit_object(archive).cloned() else { return Ok(Vec::new()) };
    let load = async {
        let _permit = LOADS.acquire().await.ok()?;
        let content = storage.read(object.clone(), 0..object.size).await.ok()?;
        let (bytes, archive) = (content.map_ok(Vec::from).try_concat().await.ok()?, Arc::clone(archive));
        spawn_blocking(move || archive.decode(&object, &bytes)).await.ok()?
    };
    timeout(DEADLINE, load).await.ok().flatten().ok_or_else(|| {
        metrics::counter!("plenary_history_read_failures_total").increment(1);
        tracing::warn!(archive.first, archive.last, "no copy of an archive of the audit trail can be read");
        Unreadable(Arc::clone(archive))
    })
}

/// The entries of an archive that match, oldest first.
pub(crate) async fn search(
    app: &App,
    archive: &Arc<AuditArchive>,
    filter: &AuditFilter,
) -> Result<Vec<Arc<AuditEntry>>, Unreadable> {
    let entries = read(&*app.services.directory, &*app.services.storage, archive).await?;
    Ok(entries.into_iter().filter(|entry| filter.selects(entry)).map(Arc::new).collect())
}
