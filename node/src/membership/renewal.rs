//! Renews this node's certificate: well before it expires, and when an operator asks for it.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use crate::link::{ControlLink, Identity, LinkError, MediaLink};
use crate::ticks;

/// How often the certificate's age is checked. A single timer would fire late after the machine was suspended. A node
/// that started with a wrong clock is refused by others until the first check with the correct time.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The pause after a renewal has failed.
const RETRY_AFTER: Duration = Duration::from_mins(1);

/// The certificate to renew and the endpoints that present it.
pub struct Renewal {
    pub identity: Arc<Identity>,
    /// The folder that holds the identity.
    pub folder: PathBuf,
    pub control: Arc<ControlLink>,
    pub media: Arc<MediaLink>,
    /// Locked during a renewal.
    pub renewing: Mutex<()>,
}

impl Renewal {
    /// Checks the certificate periodically until cancelled.
    pub async fn run(&self, cancelled: CancellationToken) {
        let mut checks = ticks::interval(CHECK_INTERVAL);
        while cancelled.run_until_cancelled(checks.tick()).await.is_some() {
            if !self.identity.needs_renewal(self.identity.now()) {
                continue;
            }
            if let Err(error) = self.renew() {
                // A warning is enough, since the current certificate is still valid for days.
                tracing::warn!(%error, "could not renew this node's certificate; trying again in a minute");
                checks.reset_after(RETRY_AFTER);
            }
        }
    }

    /// Renews the certificate now. New handshakes use the new certificate; open connections stay open.
    ///
    /// # Errors
    /// When the certificate can't be issued, stored or loaded by an endpoint.
    pub fn renew(&self) -> Result<(), LinkError> {
        let _renewing = self.renewing.lock();
        self.identity.renew(&self.folder, self.identity.now())?;
        self.control.reload()?;
        self.media.reload()?;
        tracing::info!(node = %self.identity.node(), "renewed this node's certificate");
        Ok(())
    }
}
