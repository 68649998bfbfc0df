//! Measures or limits the CPU time of a server with a control group of its own: this includes all threads and children,
//! even those that have ended (Linux `cgroup-v1/cpuacct.rst`, `cgroup-v2.rst`).

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

use anyhow::{Context, Result};

/// The mount point of cgroup v2, and a file that exists only in v2.
const UNIFIED: (&str, &str) = ("/sys/fs/cgroup", "cgroup.controllers");
/// The mount points of the cgroup v1 controllers that measure and that limit CPU time.
const ACCOUNTING: &str = "/sys/fs/cgroup/cpuacct";
const BANDWIDTH: &str = "/sys/fs/cgroup/cpu";

/// The prefix of all group names.
const PREFIX: &str = "plenary-bench-";

/// The parent folder of the groups.
fn parent(controller: &'static str) -> &'static Path {
    Path::new(if is_unified() { UNIFIED.0 } else { controller })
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
    for entry in [ACCOUNTING, BANDWIDTH].into_iter().flat_map(|of| fs::read_dir(parent(of))).flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(PREFIX) {
            // A group that still has processes can't be removed.
            let _ = fs::remove_dir(entry.path());
        }
    }
}

/// A control group. Dropping it removes the group, so its processes must be reaped first.
pub(crate) struct Group {
    folder: PathBuf,
}

impl Group {
    /// Creates an empty group that measures CPU time.
    pub(crate) fn new() -> Result<Self> {
        Ok(Self { folder: create(parent(ACCOUNTING))? })
    }

    /// Creates an empty group that may use `percent` of a core, in each of the kernel's default periods of 100 ms.
    pub(crate) fn limited(percent: u32) -> Result<Self> {
        let group = Self { folder: create(parent(BANDWIDTH))? };
        let file = group.folder.join(if is_unified() { "cpu.max" } else { "cpu.cfs_quota_us" });
        fs::write(&file, (percent * 1000).to_string()).with_context(|| file.display().to_string())?;
        Ok(group)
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

impl Drop for Group {
    fn drop(&mut self) {
        // If a process was not reaped, the empty group remains.
        let _ = fs::remove_dir(&self.folder);
    }
}
