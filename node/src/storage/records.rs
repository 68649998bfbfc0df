//! Passes over the directory's object records. A cluster can have millions, so a pass either runs on a blocking thread
//! or advances in short steps.

use std::collections::BTreeSet;
use std::sync::Arc;

use plenary_directory::model::{FileId, MeetingId, ObjectId, StoredObject};
use plenary_directory::state::State;
use tokio::task::spawn_blocking;

/// The number of records that [`step`] visits.
const STEP: usize = 1_000;

/// The key of an object's record.
pub(super) type RecordKey = (MeetingId, FileId);

/// An object and the file that it belongs to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Task {
    pub(super) meeting: MeetingId,
    pub(super) file: FileId,
    pub(super) object: StoredObject,
}

impl From<(MeetingId, FileId, &StoredObject)> for Task {
    fn from((meeting, file, object): (MeetingId, FileId, &StoredObject)) -> Self {
        Self { meeting, file, object: object.clone() }
    }
}

/// Runs a long computation on a blocking thread.
pub(super) async fn compute<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    match spawn_blocking(work).await {
        Ok(result) => result,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        // The runtime cancels the computation only when the process is about to end.
        Err(_) => std::future::pending().await,
    }
}

/// The records of some objects. The directory has no index by object id, so this is a whole pass.
pub(super) async fn find(state: Arc<State>, ids: BTreeSet<ObjectId>) -> Vec<Task> {
    if ids.is_empty() {
        return Vec::new();
    }
    compute(move || state.objects().filter(|(.., object)| ids.contains(&object.id)).map(Task::from).collect()).await
}

/// Visits the records that follow `after`. Returns the wanted ones and the key from which to continue, or `None` at the
/// end of the table.
pub(super) fn step(
    state: &State,
    after: Option<RecordKey>,
    is_wanted: impl Fn(&StoredObject) -> bool,
) -> Option<(Vec<Task>, RecordKey)> {
    let records: Vec<_> = state.objects_after(after).take(STEP).collect();
    let last = records.last().map(|(meeting, file, _)| (*meeting, *file))?;
    Some((records.into_iter().filter(|(.., object)| is_wanted(object)).map(Task::from).collect(), last))
}
