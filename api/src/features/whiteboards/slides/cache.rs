//! Cache of recently read slide images. After a turn everybody asks for the same image, which would otherwise be read
//! from another node or the bucket once for each of them.

use std::collections::VecDeque;
use std::sync::Arc;

use axum::body::Bytes;
use parking_lot::Mutex;
use plenary_directory::model::{FileContent, ObjectId};
use tokio::sync::OnceCell;

use super::read_image;
use crate::ports::storage::{Storage, StorageError};

/// The maximum total size of the images in bytes: the current pages of a hundred typical lectures.
const BYTES_MAX: u64 = 32_000_000;

/// The maximum number of images, so that searching the cache stays fast if they are tiny.
const IMAGES_MAX: usize = 500;

/// The images, oldest first. The cache knows nothing about access: check that before asking it.
#[derive(Debug, Default)]
pub(crate) struct SlideCache(Mutex<VecDeque<Entry>>);

#[derive(Debug)]
struct Entry {
    /// The object that holds the image, and its offset there.
    place: (ObjectId, u64),
    size: u64,
    content: Arc<OnceCell<Bytes>>,
}

impl SlideCache {
    /// Returns an image. Simultaneous callers share one read; if that fails, the next caller tries again.
    pub(super) async fn read(&self, storage: &dyn Storage, image: &FileContent) -> Result<Bytes, StorageError> {
        let content = self.entry((image.object.id, image.offset), image.size);
        content.get_or_try_init(|| read_image(storage, image)).await.cloned()
    }

    fn entry(&self, place: (ObjectId, u64), size: u64) -> Arc<OnceCell<Bytes>> {
        let mut entries = self.0.lock();
        if let Some(known) = entries.iter().rfind(|one| one.place == place) {
            return Arc::clone(&known.content);
        }
        let content = Arc::default();
        entries.push_back(Entry { place, size, content: Arc::clone(&content) });
        while entries.len() > IMAGES_MAX || entries.iter().map(|one| one.size).sum::<u64>() > BYTES_MAX {
            entries.pop_front();
        }
        content
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn the_oldest_images_make_room() {
        for (size, fitting) in [(2_000_000, 16), (1, 500)] {
            let cache = SlideCache::default();
            let entry = |number: u128| cache.entry((ObjectId::from_uuid(Uuid::from_u128(number)), 0), size);
            (0..=fitting).for_each(|number| entry(number).set(Bytes::new()).unwrap());
            assert_eq!([fitting, 1, 0].map(|number| entry(number).initialized()), [true, true, false]);
        }
    }
}
