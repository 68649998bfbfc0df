//! Measures the CPU time of a server with a control group of its own: this includes all threads and children, even
//! those that have ended (Linux `cgroup-v1/cpuacct.rst`, `cgroup-v2.rst`).

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

use anyhow::{Context, Result};

/// The mount point of cgroup v2, and a file that exists only in v2.
const UNIFIED: (&str, &str) = ("/sys/fs/cgroup", "cgroup.controllers");
/// The mount point of the cgroup v1 CPU accounting controller.
const VERSION_1: &str = "/sys/fs/cgroup/cpuacct";

/// The prefix of all group names.
const PREFIX: &str = "plenary-bench-";

/// The parent folder of the groups.
fn parent() -> &'static Path {
    Path::new(if is_unified() { UNIFIED.0 } else { VERSION_1 })
}

fn is_unified() -> bool {
    Path::new(UNIFIED.0).join(UNIFIED.1).exists()
}

fn create(parent: &Path) -> Result<PathBuf> {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let folder = parent.join(format!("{PREFIX}{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed)));
    let hint = "measuring CPU time needs a control group: run as root";
    fs::create_dir(&folder).with_context(|| format!("{}: {hint}", folder.display()))?;
    Ok(folder)
}

/// Removes the groups left behind by a killed benchmark. Call this only when no other benchmark is running.
pub(crate) fn remove_stale() {
    for entry in fs::read_dir(parent()).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(PREFIX) {
            // A group that still has processes can't be removed.
            let _ = fs::remove_dir(entry.path());
        }
    }
}

/// A control group for CPU accounting. Dropping it removes the group, so its processes must be reaped first.
pub(crate) struct Account {
    folder: PathBuf,
}

impl Account {
    /// Creates an empty group.
    pub(crate) fn new() -> Result<Self> {
        Ok(Self { folder: create(parent())? })
    }

    /// The file to which a process writes its id to join the group.
    pub(crate) fn processes(&self) -> PathBuf {
        self.folder.join("cgroup.procs")
    }

    /// The CPU time so far in nanoseconds.
    pub(crate) fn nanos(&self) -> Result<u64> {
        if let Ok(usage) = fs::read_to_string(self.folder.join("cpuacct.usage")) {
            return Ok(usage.trim().parse()?);
        }
        let stat = fs::read_to_string(self.folder.join("cpu.stat"))?;
        let micros = stat.lines().find_map(|line| line.strip_prefix("usage_usec "));
        Ok(micros.context("cpu.stat has no usage_usec")?.parse::<u64>()? * 1000)
    }
}

impl Drop for Account {
    fn drop(&mut self) {
        // If a process was not reaped, the empty group remains.
        let _ = fs::remove_dir(&self.folder);
    }
}
