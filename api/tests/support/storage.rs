//! In-memory storage.

use std::collections::HashMap;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use aws_lc_rs::digest::{SHA256, digest};
use axum::body::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use plenary_api::ports::storage::{Content, LOST, Storage, StorageError};
use plenary_directory::model::{NodeId, ObjectId, ObjectPlace, StoredObject};

/// The size in bytes of the chunks in which objects are returned.
const PART: usize = 1_000;

#[derive(Default)]
pub(crate) struct FakeStorage {
    objects: Arc<Mutex<HashMap<ObjectId, Bytes>>>,
    /// Whether the storage is full and rejects writes.
    pub(crate) is_full: AtomicBool,
    /// Whether reads never get a response.
    pub(crate) is_silent: AtomicBool,
    pub(crate) reads: AtomicUsize,
}

impl FakeStorage {
    pub(crate) fn lose_all(&self) {
        self.objects.lock().clear();
    }

    /// Deletes the other objects. Running reads of them fail.
    pub(crate) fn retain(&self, is_kept: impl Fn(ObjectId) -> bool) {
        self.objects.lock().retain(|id, _| is_kept(*id));
    }
}

impl Storage for FakeStorage {
    fn write(&self, content: Content, _: Option<u64>) -> BoxFuture<'_, Result<StoredObject, StorageError>> {
        async move {
            if self.is_full.load(Ordering::Relaxed) {
                return Err(StorageError::Full("the disk of node 1 is nearly full".to_owned()));
            }
            let parts: Vec<Bytes> = content.try_collect().await.map_err(StorageError::Interrupted)?;
            let (content, id) = (Bytes::from(parts.concat()), ObjectId::from_uuid(uuid::Uuid::now_v7()));
            let sha256 = digest(&SHA256, &content).as_ref().try_into().expect("32 bytes");
            let size = content.len() as u64;
            self.objects.lock().insert(id, content);
            Ok(StoredObject { id, size, sha256, place: ObjectPlace::Nodes(vec![NodeId::new(1)]) })
        }
        .boxed()
    }

    fn read(&self, object: StoredObject, range: Range<u64>) -> BoxFuture<'_, Result<Content, StorageError>> {
        async move {
            self.reads.fetch_add(1, Ordering::Relaxed);
            if self.is_silent.load(Ordering::Relaxed) {
                std::future::pending::<()>().await;
            }
            let content = self.objects.lock().get(&object.id).cloned();
            let content = content.ok_or_else(|| StorageError::Unavailable(LOST.to_owned()))?;
            let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).expect("small"));
            let parts: Vec<io::Result<Bytes>> =
                content[start..end].chunks(PART).map(|part| Ok(Bytes::copy_from_slice(part))).collect();
            let objects = Arc::clone(&self.objects);
            let unless_deleted = move |part| {
                if objects.lock().contains_key(&object.id) { part } else { Err(io::Error::other(LOST)) }
            };
            Ok(stream::iter(parts).map(unless_deleted).boxed())
        }
        .boxed()
    }
}
