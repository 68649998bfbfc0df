//! Free space on the disk of the data folder.
//!
//! ```text
//! free ≥ low              normal operation
//! free < low              nearly full: the node takes no new work; votes, entries, snapshots and purges continue
//! free < critical         full: the reserve file is truncated, so that there is space for these
//! free well above again   the reserve is allocated again, and operation is normal
//! ```
//!
//! A failed write to the log stops the node, so `raft/disks.rs` acts before that happens.

use std::fs::{File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use plenary_directory::model::DiskStatus;
use rustix::fs::{FallocateFlags, fallocate, statvfs};

const MIB: u64 = if cfg!(test) { 64 * 1024 } else { 1024 * 1024 };

/// The disk is nearly full when free space falls below this many bytes. Work that is already in flight (thousands of
/// small entries and a snapshot) needs much less.
const LOW: u64 = 64 * MIB;

/// Size of the reserve file.
const RESERVE: u64 = 32 * MIB;

/// The reserve file is released when free space falls below this many bytes.
const CRITICAL: u64 = 16 * MIB;

/// On a small disk, [`LOW`] is capped at the disk size divided by this number, and the other limits scale with it.
const SMALL_DISK_DIVISOR: u64 = 8;

const _: () = assert!(CRITICAL < RESERVE && RESERVE < LOW);

/// The free space for the data folder.
#[derive(Debug)]
pub(crate) struct DiskSpace(Option<Disk>);

#[derive(Debug)]
struct Disk {
    folder: PathBuf,
    reserve: File,
    state: Mutex<Status>,
}

#[derive(Debug, Clone, Copy)]
struct Status {
    full: bool,
    reserved: bool,
}

impl DiskSpace {
    /// Monitors the disk of a data folder.
    pub(super) fn monitor(folder: &Path) -> io::Result<Self> {
        let path = folder.join("reserve");
        let reserve = OpenOptions::new().create(true).truncate(false).write(true).open(path)?;
        let reserved = reserve.metadata()?.len() > 0;
        let state = Mutex::new(Status { full: false, reserved });
        let space = Self(Some(Disk { folder: folder.to_owned(), reserve, state }));
        let _ = space.check_full();
        Ok(space)
    }

    /// Unlimited space, for storage that is not on a disk.
    pub(crate) const fn unlimited() -> Self {
        Self(None)
    }

    /// The result of the last check. The disk is checked at every sync, and periodically when idle.
    pub(crate) fn status(&self) -> DiskStatus {
        match self.0.as_ref().map(|disk| *disk.state.lock()) {
            None | Some(Status { full: false, .. }) => DiskStatus::Normal,
            Some(Status { reserved: true, .. }) => DiskStatus::NearlyFull,
            Some(Status { reserved: false, .. }) => DiskStatus::Full,
        }
    }

    /// Checks the disk. Returns whether it is nearly full.
    pub(crate) fn check_full(&self) -> bool {
        let Some(disk) = &self.0 else { return false };
        disk.check().unwrap_or_else(|error| {
            tracing::warn!(%error, "the free space of the data folder can't be determined");
            false
        })
    }
}

impl Disk {
    fn check(&self) -> io::Result<bool> {
        let found = statvfs(&self.folder)?;
        let mut free = found.f_bavail * found.f_frsize;
        let low = LOW.min(found.f_blocks * found.f_frsize / SMALL_DISK_DIVISOR);
        let scaled = |part: u64| low * part / LOW;
        let mut state = self.state.lock();
        if state.reserved && free < scaled(CRITICAL) {
            tracing::warn!(folder = %self.folder.display(), free, "the disk is full; the reserve is freed");
            self.reserve.set_len(0)?;
            state.reserved = false;
        } else if !state.reserved && free > low + low / 2 + scaled(RESERVE) {
            fallocate(&self.reserve, FallocateFlags::empty(), 0, scaled(RESERVE))?;
            state.reserved = true;
            free -= scaled(RESERVE);
        }
        // Hysteresis: use a higher limit while the disk is full, so that the state does not flap.
        let full = !state.reserved || free < if state.full { low + low / 4 } else { low };
        metrics::gauge!("plenary_disk_free_bytes").set(free as f64);
        metrics::gauge!("plenary_disk_nearly_full").set(u8::from(full));
        if full != state.full {
            state.full = full;
            if full {
                tracing::warn!(folder = %self.folder.display(), free, "the disk is nearly full: free space on it");
            } else {
                tracing::info!(folder = %self.folder.display(), free, "there is free space on the disk again");
            }
        }
        Ok(full)
    }
}
