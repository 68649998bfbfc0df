//! A checksum that fits none of this node's secrets may belong to one that was just created on another node. Finding out
//! takes a linearizable read, which all such calls share.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use parking_lot::Mutex;
use plenary_directory::directory::{Directory, ReadError};
use tokio::time::{Instant, sleep_until};

/// The minimum time between two of these reads.
const INTERVAL: Duration = Duration::from_millis(100);

type Read = Shared<BoxFuture<'static, Result<(), ReadError>>>;

/// The latest read, and the time before which it does not begin.
#[derive(Clone, Default)]
pub(super) struct UnknownSecrets(Arc<Mutex<Option<(Instant, Read)>>>);

impl UnknownSecrets {
    /// Waits until the local state has every write that was acknowledged before the call.
    pub(super) fn catch_up(&self, directory: &Arc<dyn Directory>) -> Read {
        let mut latest = self.0.lock();
        let now = Instant::now();
        let begins = match &*latest {
            Some((begins, read)) if now < *begins => return read.clone(),
            Some((began, _)) => now.max(*began + INTERVAL),
            None => now,
        };
        let directory = Arc::clone(directory);
        let read = async move {
            if begins > now {
                sleep_until(begins).await;
            }
            directory.read_linearizable().await.map(drop)
        };
        latest.insert((begins, read.boxed().shared())).1.clone()
    }
}
