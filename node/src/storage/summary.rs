//! The size and the SHA-256 hash of an object's content.

use aws_lc_rs::digest::{Context, SHA256};
use bytes::Bytes;
use plenary_directory::model::{ObjectId, ObjectPlace, StoredObject};
use serde::{Deserialize, Serialize};

/// The size and hash that the directory has for an object. Nodes send this to each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Expected {
    pub(super) size: u64,
    sha256: [u8; 32],
}

impl From<&StoredObject> for Expected {
    fn from(object: &StoredObject) -> Self {
        Self { size: object.size, sha256: object.sha256 }
    }
}

/// The size and hash of the content streamed so far.
pub(super) struct Summary {
    size: u64,
    hash: Context,
}

impl Default for Summary {
    fn default() -> Self {
        Self { size: 0, hash: Context::new(&SHA256) }
    }
}

impl Summary {
    pub(super) fn add(&mut self, part: &Bytes) {
        self.size += part.len() as u64;
        self.hash.update(part);
    }

    fn sha256(self) -> [u8; 32] {
        self.hash.finish().as_ref().try_into().expect("SHA-256 has 32 bytes")
    }

    pub(super) fn matches(self, expected: Expected) -> bool {
        self.size == expected.size && self.sha256() == expected.sha256
    }

    pub(super) fn object(self, id: ObjectId, place: ObjectPlace) -> StoredObject {
        StoredObject { id, size: self.size, sha256: self.sha256(), place }
    }
}
