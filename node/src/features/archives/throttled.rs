//! Limits the rate at which the leader writes packs and archives. Classes end together, and an upgrade packs all earlier ones.

use std::ops::Range;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use futures_util::{StreamExt, TryStreamExt};
use plenary_api::ports::storage::{Content, Storage, StorageError};
use plenary_directory::model::{ObjectId, StoredObject};

use crate::storage::Throttle;

/// A storage whose writes share one rate.
pub(crate) struct ThrottledStorage {
    storage: Arc<dyn Storage>,
    throttle: Arc<Throttle>,
}

impl ThrottledStorage {
    pub(crate) fn new(storage: Arc<dyn Storage>, bytes_per_second: u64) -> Self {
        Self { storage, throttle: Arc::new(Throttle::new(bytes_per_second)) }
    }
}

impl Storage for ThrottledStorage {
    fn write(&self, content: Content, size: Option<u64>) -> BoxFuture<'_, Result<StoredObject, StorageError>> {
        let throttle = Arc::clone(&self.throttle);
        let paced = content.and_then(move |part| {
            let throttle = Arc::clone(&throttle);
            async move {
                throttle.wait(part.len()).await;
                Ok(part)
            }
        });
        self.storage.write(paced.boxed(), size)
    }

    fn keep(&self, object: ObjectId) -> Box<dyn Send + '_> {
        self.storage.keep(object)
    }

    fn read(&self, object: StoredObject, range: Range<u64>) -> BoxFuture<'_, Result<Content, StorageError>> {
        self.storage.read(object, range)
    }
}
