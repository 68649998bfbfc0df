//! Cache of recently read slide images. After a turn everybody asks for the same image, which would otherwise be read
//! from another node or the bucket once for each of them.

use axum::body::Bytes;
use futures_util::TryFutureExt;
use plenary_directory::model::{FileContent, ObjectId};

use super::read_image;
use crate::cache::Cache;
use crate::ports::storage::{Storage, StorageError};

/// The images by their object and their offset there. The size is that of the current pages of a hundred typical lectures.
#[derive(Debug, Default)]
pub(crate) struct SlideCache(Cache<(ObjectId, u64), Bytes, 32_000_000>);

impl SlideCache {
    pub(super) async fn read(&self, storage: &dyn Storage, image: &FileContent) -> Result<Bytes, StorageError> {
        let load = read_image(storage, image).map_ok(|content| (content.clone(), content.len()));
        self.0.get((image.object.id, image.offset), load).await
    }
}
