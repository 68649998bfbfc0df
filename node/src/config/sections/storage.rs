//! The section `[storage]`.

use std::path::PathBuf;

use plenary_directory::model::StorageQuota;
use serde::Deserialize;

use super::bucket::Bucket;

/// Shared files, and other objects stored for meetings.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Storage {
    /// The maximum file size in megabytes; 0 disables file sharing.
    pub file_mb: u32,
    /// The storage quota of a meeting in megabytes; 0: unlimited.
    pub meeting_mb: u32,
    /// The storage quota of a tenant in megabytes; 0: unlimited.
    pub tenant_mb: u32,
    /// The maximum number of copies of a file on the nodes' disks: 2 or 3.
    pub max_copies: u32,
    /// The parent of this node's `objects` folder. Defaults to `data_dir`.
    pub folder: PathBuf,
    /// The maximum rate at which this node restores lost copies, repairs damaged ones, or moves files to a bucket.
    pub copy_mb_per_second: u32,
    /// The maximum rate at which this node checks its files for damage in the background; 0 turns the scrub off.
    pub scrub_mb_per_second: u32,
    /// How long a meeting stays in memory after it has ended or was last restored, in seconds.
    pub archive_seconds: u32,
    /// If set, objects are stored in this bucket instead of on the nodes.
    pub bucket: Bucket,
}

impl Default for Storage {
    fn default() -> Self {
        Self {
            file_mb: 5_000,
            meeting_mb: 20_000,
            tenant_mb: 0,
            max_copies: 3,
            folder: PathBuf::new(),
            copy_mb_per_second: 100,
            scrub_mb_per_second: 5,
            archive_seconds: 20,
            bucket: Bucket::default(),
        }
    }
}

impl Storage {
    pub(crate) fn max_file_bytes(&self) -> u64 {
        bytes(self.file_mb)
    }

    pub(crate) const fn copies(&self) -> usize {
        self.max_copies as usize
    }

    pub(crate) fn copy_bytes_per_second(&self) -> u64 {
        bytes(self.copy_mb_per_second)
    }

    pub(crate) fn scrub_bytes_per_second(&self) -> u64 {
        bytes(self.scrub_mb_per_second)
    }

    pub(crate) fn quota(&self) -> StorageQuota {
        StorageQuota { per_meeting: bytes(self.meeting_mb), per_tenant: bytes(self.tenant_mb) }
    }
}

fn bytes(megabytes: u32) -> u64 {
    u64::from(megabytes) * 1_000_000
}
