//! Serves the trail of all tenants to `plenary audit`.

use std::time::Duration;

use plenary_api::features::audit::archives;
use plenary_directory::directory::Directory;
use plenary_directory::model::AuditEntry;
use tokio::time::timeout;

use super::trail::Gap;
use crate::storage::ObjectStorage;

/// Shorter than the timeout of the admin socket, so that the operator learns the cause.
const READ_TIMEOUT: Duration = Duration::from_secs(9);

/// Up to `most` entries from a sequence number on, either from one archive or from memory. `storage` is `None` while
/// the node is starting.
pub(crate) async fn page(
    directory: &dyn Directory,
    storage: Option<&ObjectStorage>,
    from: u64,
    most: u64,
) -> Result<Vec<AuditEntry>, String> {
    let state = directory.read_linearizable().await.map_err(|error| error.to_string())?;
    let most = usize::try_from(most).unwrap_or(usize::MAX);
    let archives: Vec<_> = state.audit_archives(from).cloned().collect();
    for archive in archives {
        let read = archives::read(directory, storage.ok_or("this node is starting")?, &archive);
        let entries =
            timeout(READ_TIMEOUT, read).await.map_err(|_| format!("the storage has not delivered {archive}"))?;
        let entries = entries.map_err(|fault| format!("{fault}; `plenary storage check` says what to do"))?;
        if !entries.is_empty() {
            return Ok(entries.into_iter().filter(|entry| entry.sequence >= from).take(most).collect());
        }
    }
    Ok(state.audit(from).take(most).cloned().collect())
}

/// The archives that the operator has given up.
pub(crate) async fn gaps(directory: &dyn Directory) -> Result<Vec<Gap>, String> {
    let state = directory.read_linearizable().await.map_err(|error| error.to_string())?;
    let lost = state.audit_archives(0).filter(|archive| state.audit_object(archive).is_none());
    Ok(lost.map(|archive| Gap { first: archive.first, last: archive.last }).collect())
}
