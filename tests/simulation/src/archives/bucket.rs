//! The simulated object storage. It is slow and sometimes fails, but it loses nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_cluster::simulation::{Random, sleep};
use plenary_directory::model::{ObjectId, ObjectPlace, StoredObject, Timestamp};
use plenary_directory::state::{EventKind, State};
use sha2::{Digest, Sha256};

use crate::history::CommittedEntry;

/// The maximum duration of a read or write. It is long enough for commands to overtake a seal.
const LATENCY_MAX: Duration = Duration::from_millis(200);

/// The percentage of reads and writes that fail.
const FAILURE_PERCENT: u64 = 5;

/// A bucket that all nodes share. Clones refer to the same bucket.
#[derive(Debug, Clone)]
pub struct Bucket(Arc<Mutex<Inner>>);

#[derive(Debug)]
struct Inner {
    random: Random,
    objects: BTreeMap<ObjectId, Arc<[u8]>>,
}

impl Bucket {
    pub(crate) fn new(random: Random) -> Self {
        Self(Arc::new(Mutex::new(Inner { random, objects: BTreeMap::new() })))
    }

    /// The content of an object, without delay or failure.
    #[must_use]
    pub fn content(&self, object: ObjectId) -> Option<Arc<[u8]>> {
        self.0.lock().objects.get(&object).cloned()
    }

    /// Reads an object. Returns `None` if the object is missing or the request fails.
    pub(super) async fn read(&self, object: ObjectId) -> Option<Arc<[u8]>> {
        self.request().await?;
        self.content(object)
    }

    /// Stores a new object, whose id contains the time `now`. Returns `None` if the request fails.
    pub(super) async fn write(&self, bytes: Vec<u8>, now: Timestamp) -> Option<StoredObject> {
        self.request().await?;
        let mut inner = self.0.lock();
        let [random @ .., _, _, _, _, _, _] = inner.random.wide().to_le_bytes();
        let id = uuid::Builder::from_unix_timestamp_millis(now.millis().unsigned_abs(), &random).into_uuid();
        let (id, size, sha256) = (ObjectId::from_uuid(id), bytes.len() as u64, Sha256::digest(&bytes).into());
        inner.objects.insert(id, bytes.into());
        Some(StoredObject { id, size, sha256, place: ObjectPlace::Bucket })
    }

    /// Deletes the objects that an entry has released. Real nodes do so a moment later; deleting immediately is the
    /// worst case for a node that still reads the object.
    pub(crate) fn delete_released(&self, before: &State, committed: &CommittedEntry) {
        let mut inner = self.0.lock();
        for (meeting, file, old) in committed.state.objects_changed_since(before) {
            if committed.state.object(meeting, file).is_none_or(|new| new.id != old.id) {
                inner.objects.remove(&old.id);
            }
        }
        for object in committed.state.bucket_deletions() {
            inner.objects.remove(&object);
        }
        for event in &committed.events {
            if let EventKind::NewObjectDeleted { object, .. } = &event.kind {
                inner.objects.remove(object);
            }
        }
    }

    /// Waits for the duration of a request. Returns `None` if the request fails.
    async fn request(&self) -> Option<()> {
        let (time, fails) = {
            let random = &mut self.0.lock().random;
            (random.time(Duration::ZERO, LATENCY_MAX), random.chance(FAILURE_PERCENT))
        };
        sleep(time).await;
        (!fails).then_some(())
    }
}
