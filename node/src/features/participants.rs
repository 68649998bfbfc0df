//! Closes the sessions that the directory has on this node, although their connections have ended.

use std::sync::Arc;

use plenary_directory::claims::{SWEEP_INTERVAL, SessionClaims};
use plenary_directory::directory::Directory;
use tokio_util::sync::CancellationToken;

use crate::ticks;

pub(crate) async fn close_orphans(directory: Arc<dyn Directory>, claims: SessionClaims, cancelled: CancellationToken) {
    let sweep = async {
        loop {
            ticks::next(SWEEP_INTERVAL).await;
            match claims.close_orphans(&*directory).await {
                Ok(0) => {}
                Ok(sessions) => tracing::info!(sessions, "closed sessions that had no connection"),
                Err(error) => tracing::debug!(%error, "could not close sessions that have no connection"),
            }
        }
    };
    cancelled.run_until_cancelled(sweep).await;
}
