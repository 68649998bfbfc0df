//! Encrypts the secrets of LiveKit keys and webhooks that were stored before cluster version 4.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_api::auth::SigningSecrets;
use plenary_directory::directory::Directory;
use tokio_util::sync::CancellationToken;

use crate::ticks;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The maximum number of secrets per check. They are proposed together, because each batch makes the nodes rewrite
/// their state and purge their logs.
const BATCH_MAX: usize = 256;

/// Runs until cancelled. It does not end after the migration, because a node that has not yet seen the new version
/// can still store a secret as it is.
pub(crate) async fn migrate(directory: Arc<dyn Directory>, secrets: SigningSecrets, cancelled: CancellationToken) {
    let mut checks = ticks::interval(CHECK_INTERVAL);
    while cancelled.run_until_cancelled(checks.tick()).await.is_some() {
        let status = directory.status();
        if status.leader != Some(status.node) {
            continue;
        }
        let commands = secrets.migration(&directory.read_local()).into_iter().take(BATCH_MAX);
        let results = cancelled.run_until_cancelled(join_all(commands.map(|one| directory.propose(None, one)))).await;
        if let Some(error) = results.into_iter().flatten().find_map(Result::err) {
            tracing::debug!(%error, "could not encrypt a stored secret; trying again");
        }
    }
}
