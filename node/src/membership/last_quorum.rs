//! Records in the data folder when this node last saw a majority of its cluster. If the majority is lost, this tells
//! the operator how much may be missing from this node's data.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use plenary_directory::directory::Directory;
use plenary_directory::model::Timestamp;
use tokio_util::sync::CancellationToken;

use crate::clock::now;

/// The file in the data folder.
pub(crate) const FILE: &str = "last-quorum";

/// How often the file is written.
const INTERVAL: Duration = Duration::from_secs(10);

/// How often to check while there is no majority.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

fn file(data_dir: &Path) -> PathBuf {
    data_dir.join(FILE)
}

/// Updates the file until cancelled.
pub(crate) async fn record(directory: Arc<dyn Directory>, data_dir: PathBuf, cancelled: CancellationToken) {
    let mut pause = Duration::ZERO;
    while cancelled.run_until_cancelled(tokio::time::sleep(pause)).await.is_some() {
        let has_quorum = directory.status().quorum;
        pause = if has_quorum { INTERVAL } else { RETRY_INTERVAL };
        if has_quorum && let Err(error) = tokio::fs::write(file(&data_dir), now().to_string()).await {
            tracing::debug!(%error, "could not record the last contact with a quorum");
        }
    }
}

/// When the node of a data folder last saw a majority, to within [`INTERVAL`].
pub(crate) fn last(data_dir: &Path) -> Option<Timestamp> {
    let text = std::fs::read_to_string(file(data_dir)).ok()?;
    serde_json::from_value(text.trim().into()).ok()
}

#[cfg(test)]
mod tests {
    use plenary_directory::clock::Clock;
    use plenary_directory::local::Local;

    use super::*;
    use crate::link::testing::eventually;

    #[tokio::test]
    async fn contact_is_recorded_only_while_there_is_a_quorum() {
        let folder = tempfile::tempdir().expect("a folder");
        let local = Arc::new(Local::single(Clock::system(), 1));
        local.set_available(false);
        let begin = now();
        let recording = || record(Arc::clone(&local) as _, folder.path().to_owned(), CancellationToken::new());
        assert!(tokio::time::timeout(Duration::from_millis(200), recording()).await.is_err(), "it goes on");
        assert_eq!(last(folder.path()), None);
        local.set_available(true);
        tokio::select! {
            biased;
            () = recording() => panic!("it ended without being cancelled"),
            () = eventually("the contact is recorded", || last(folder.path()).is_some()) => {}
        }
        assert!(last(folder.path()).is_some_and(|at| at >= begin));
    }
}
