//! Measures or limits a server's CPU time and memory with a control group of its own: this includes all threads and
//! children, even those that have ended (Linux `cgroup-v1/cpuacct.rst`, `cgroup-v2.rst`).

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};

/// The mount point of cgroup v2, and a file that exists only in v2.
const UNIFIED: (&str, &str) = ("/sys/fs/cgroup", "cgroup.controllers");
/// The mount points of the cgroup v1 controllers that measure and that limit CPU time.
const ACCOUNTING: &str = "/sys/fs/cgroup/cpuacct";
const BANDWIDTH: &str = "/sys/fs/cgroup/cpu";
const FREEZER: &str = "/sys/fs/cgroup/freezer";
const MEMORY: &str = "/sys/fs/cgroup/memory";

/// The period in which Docker, Kubernetes and systemd limit CPU time (Linux `sched-bwc.rst`).
pub const PERIOD: Duration = Duration::from_millis(100);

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
pub fn remove_stale() {
    for entry in [ACCOUNTING, BANDWIDTH, MEMORY].into_iter().flat_map(|of| fs::read_dir(parent(of))).flatten().flatten()
    {
        if entry.file_name().to_string_lossy().starts_with(PREFIX) {
            // A group that still has processes can't be removed.
            let _ = fs::remove_dir(entry.path());
        }
    }
}

/// The ids of the threads of a process whose names begin like this.
fn threads(pid: u32, name: &str) -> Result<Vec<u32>> {
    let all = fs::read_dir(format!("/proc/{pid}/task"))?.flatten();
    let found = all.filter(|one| fs::read_to_string(one.path().join("comm")).is_ok_and(|own| own.starts_with(name)));
    found.map(|one| Ok(one.file_name().to_string_lossy().parse()?)).collect()
}

fn thread(pid: u32, name: &str) -> Result<u32> {
    threads(pid, &format!("{name}\n"))?.pop().with_context(|| format!("no thread is named {name}"))
}

/// Lets a group take single threads of a process, and returns the name of its list of threads.
fn accept_threads(folder: &Path, pid: u32) -> Result<&'static str> {
    if !is_unified() {
        return Ok("tasks");
    }
    fs::write(folder.join("cgroup.type"), "threaded")?;
    // A thread can only move within its process's subtree.
    let root = Path::new(UNIFIED.0).join("cgroup.procs");
    if !fs::read_to_string(&root)?.lines().any(|member| member.parse() == Ok(pid)) {
        fs::write(root, pid.to_string())?;
    }
    Ok("cgroup.threads")
}

/// Threads that stand still until this is dropped.
#[derive(Debug)]
pub struct Frozen(PathBuf, u32);

impl Frozen {
    /// Stops the threads of a process whose names begin like this.
    pub fn threads(pid: u32, name: &str) -> Result<Self> {
        let frozen = Self(create(parent(FREEZER))?, pid);
        let list = frozen.0.join(accept_threads(&frozen.0, pid)?);
        threads(pid, name)?.iter().try_for_each(|thread| fs::write(&list, thread.to_string()))?;
        let (file, state) = if is_unified() { ("cgroup.freeze", "1") } else { ("freezer.state", "FROZEN") };
        fs::write(frozen.0.join(file), state)?;
        Ok(frozen)
    }
}

impl Drop for Frozen {
    fn drop(&mut self) {
        let _ = fs::write(parent(FREEZER).join("cgroup.procs"), self.1.to_string());
        let _ = fs::remove_dir(&self.0);
    }
}

/// The CPU time that a thread of a process has used.
pub fn thread_time(pid: u32, name: &str) -> Result<Duration> {
    let text = fs::read_to_string(format!("/proc/{pid}/task/{}/schedstat", thread(pid, name)?))?;
    Ok(Duration::from_nanos(text.split(' ').next().unwrap_or_default().parse()?))
}

/// A control group. Dropping it removes the group, so its processes must be reaped first.
#[derive(Debug)]
pub struct Group {
    folder: PathBuf,
}

impl Group {
    /// Creates an empty group that measures CPU time.
    pub fn new() -> Result<Self> {
        Ok(Self { folder: create(parent(ACCOUNTING))? })
    }

    /// Creates an empty group whose processes are killed if they allocate more than this.
    pub fn with_memory(bytes: u64) -> Result<Self> {
        let group = Self { folder: create(parent(MEMORY))? };
        let file = group.folder.join(if is_unified() { "memory.max" } else { "memory.limit_in_bytes" });
        fs::write(&file, bytes.to_string()).with_context(|| format!("can't write to {}", file.display()))?;
        Ok(group)
    }

    /// Limits a process to `share` of a core in each `period`. The kernel refuses less than a millisecond per period.
    pub fn limit(&self, pid: u32, share: f64, period: Duration) -> Result<()> {
        self.limit_member("cgroup.procs", pid, share, period)
    }

    /// Limits only the thread of a process that has this name, as if it ran on a slow core.
    pub fn limit_thread(&self, pid: u32, name: &str, share: f64, period: Duration) -> Result<()> {
        self.limit_member(accept_threads(&self.folder, pid)?, thread(pid, name)?, share, period)
    }

    fn limit_member(&self, list: &str, pid: u32, share: f64, period: Duration) -> Result<()> {
        let folder = self.bandwidth_folder();
        fs::create_dir_all(&folder)?;
        let write = |name: &str, value: String| {
            let file = folder.join(name);
            fs::write(&file, &value).with_context(|| format!("can't write {value} to {}", file.display()))
        };
        let (quota, period) = (period.mul_f64(share).as_micros(), period.as_micros());
        if is_unified() {
            write("cpu.max", format!("{quota} {period}"))?;
        } else {
            write("cpu.cfs_period_us", period.to_string())?;
            write("cpu.cfs_quota_us", quota.to_string())?;
        }
        // Moving a process can take milliseconds even if it is already there, which would show as delay.
        let members = fs::read_to_string(folder.join(list))?;
        if members.lines().any(|member| member.parse() == Ok(pid)) { Ok(()) } else { write(list, pid.to_string()) }
    }

    /// The folder with the group's limit. With cgroup v1, it can be in another hierarchy.
    fn bandwidth_folder(&self) -> PathBuf {
        parent(BANDWIDTH).join(self.folder.file_name().unwrap_or_default())
    }

    /// The file to which a process writes its id to join the group.
    pub fn processes(&self) -> PathBuf {
        self.folder.join("cgroup.procs")
    }

    /// The CPU time so far in nanoseconds.
    pub fn nanos(&self) -> Result<u64> {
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
        let _ = fs::remove_dir(self.bandwidth_folder());
    }
}
