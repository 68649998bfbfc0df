//! Reads this process's memory use and limit from Linux (`proc(5)`, `cgroup-v1/memory.rst`, `cgroup-v2.rst`).
//!
//! The use is the anonymous resident memory. The page cache does not count, because the kernel frees it on demand. The
//! limit is what this process could grow to: the least that the machine and each of its control groups leave to it,
//! after subtracting what other processes use there.

use std::fs;
use std::path::{Path, PathBuf};

use super::level::Reading;

/// The files of one version of control groups.
struct Hierarchy {
    /// The controller in `/proc/self/cgroup`.
    controller: &'static str,
    mount: &'static str,
    /// The files that hold a limit in bytes.
    limit_files: &'static [&'static str],
    /// The fields of `memory.stat` that add up to the memory that the kernel can't reclaim.
    used_fields: &'static [&'static str],
}

const HIERARCHIES: [Hierarchy; 2] = [
    Hierarchy {
        controller: "memory",
        mount: "sys/fs/cgroup/memory",
        limit_files: &["memory.limit_in_bytes"],
        used_fields: &["total_rss", "total_shmem"],
    },
    Hierarchy {
        controller: "",
        mount: "sys/fs/cgroup",
        // Above `memory.high` the kernel throttles the process so much that it is as good as dead.
        limit_files: &["memory.max", "memory.high"],
        used_fields: &["anon", "shmem", "sock"],
    },
];

/// Version 1 writes "no limit" as a number above this one.
const UNLIMITED: u64 = 1 << 62;

/// The file system that has `/proc` and `/sys`.
pub(super) struct System {
    root: PathBuf,
}

impl System {
    pub(super) fn at(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into() }
    }

    /// Measures use and limit. Limits are read each time, since a container can be resized while it runs.
    pub(super) fn read(&self, configured_limit: Option<u64>) -> Option<Reading> {
        let used = field(&read(&self.root.join("proc/self/status")), "RssAnon:")? * 1024;
        let limit = configured_limit.or_else(|| self.limit(used))?;
        Some(Reading { used, limit })
    }

    fn limit(&self, used: u64) -> Option<u64> {
        let available = field(&read(&self.root.join("proc/meminfo")), "MemAvailable:");
        let memberships = read(&self.root.join("proc/self/cgroup"));
        let groups = HIERARCHIES.iter().filter_map(|hierarchy| hierarchy.limit(&self.root, &memberships, used));
        groups.chain(available.map(|kib| used + kib * 1024)).min()
    }
}

impl Hierarchy {
    /// The least that the process's group and its parents leave to it.
    fn limit(&self, root: &Path, memberships: &str, used: u64) -> Option<u64> {
        let group = memberships.lines().find_map(|line| {
            let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
            controllers.split(',').any(|one| one == self.controller).then_some(path)
        })?;
        // A container may see only its own group, at the mount point. The folders of the full path are then missing.
        let groups = Path::new(group.trim_start_matches('/')).ancestors();
        groups.filter_map(|group| self.limit_in(&root.join(self.mount).join(group), used)).min()
    }

    fn limit_in(&self, folder: &Path, used: u64) -> Option<u64> {
        let limits = self.limit_files.iter().filter_map(|file| read(&folder.join(file)).trim().parse::<u64>().ok());
        let limit = limits.min().filter(|limit| *limit < UNLIMITED)?;
        let statistics = read(&folder.join("memory.stat"));
        let used_by_all: u64 = self.used_fields.iter().filter_map(|name| field(&statistics, name)).sum();
        Some(limit.saturating_sub(used_by_all.saturating_sub(used)))
    }
}

/// The content of a file; empty if it can't be read.
fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_default()
}

/// The number that follows `name` at the start of a line.
fn field(text: &str, name: &str) -> Option<u64> {
    text.lines().find_map(|line| {
        let mut words = line.split_whitespace();
        (words.next() == Some(name)).then(|| words.next()?.parse().ok())?
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1024 * 1024;

    /// The limit in MiB of a process that uses 100 MiB, on a machine with 7,900 MiB more and these files.
    fn limit(configured: Option<u64>, files: &[(&str, String)]) -> u64 {
        let root = tempfile::tempdir().expect("a folder");
        let machine = [
            ("proc/self/status", "VmRSS:\t  999999 kB\nRssAnon:\t  102400 kB\n".to_owned()),
            ("proc/meminfo", format!("MemTotal: 16000000 kB\nMemFree: 5 kB\nMemAvailable: {} kB\n", 7900 * 1024)),
        ];
        for (path, content) in machine.iter().chain(files) {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().expect("a folder")).expect("creates");
            fs::write(path, content).expect("writes");
        }
        let reading = System::at(root.path()).read(configured).expect("a reading");
        assert_eq!(reading.used, 100 * MIB);
        reading.limit / MIB
    }

    fn mib(number: u64) -> String {
        format!("{}\n", number * MIB)
    }

    #[test]
    fn without_a_group_the_limit_is_what_the_machine_has_left() {
        assert_eq!(limit(None, &[]), 8000);
    }

    #[test]
    fn a_parent_group_limits_the_node_and_other_processes_count_but_the_page_cache_does_not() {
        let files = [
            ("proc/self/cgroup", "0::/system.slice/plenary.service\n".to_owned()),
            ("sys/fs/cgroup/system.slice/plenary.service/memory.max", "max\n".to_owned()),
            ("sys/fs/cgroup/system.slice/plenary.service/memory.high", mib(1900)),
            ("sys/fs/cgroup/system.slice/memory.max", mib(2000)),
            ("sys/fs/cgroup/system.slice/memory.stat", format!("anon {}file {}anon_thp 1\n", mib(400), mib(1500))),
        ];
        assert_eq!(limit(None, &files), 1700);
        assert_eq!(limit(None, &files[..3]), 1900);
        assert_eq!(limit(Some(3000 * MIB), &files), 3000, "the configuration overrides the system");
    }

    #[test]
    fn a_container_with_version_1_finds_its_group_at_the_mount_point() {
        let files = |limit| {
            [
                ("proc/self/cgroup", "5:cpu,cpuacct:/other\n4:memory:/docker/4f1c\n0::/\n".to_owned()),
                ("sys/fs/cgroup/memory/memory.limit_in_bytes", limit),
                ("sys/fs/cgroup/memory/memory.stat", format!("total_cache {}total_rss {}", mib(800), mib(100))),
            ]
        };
        assert_eq!(limit(None, &files(mib(1000))), 1000);
        assert_eq!(limit(None, &files("9223372036854771712\n".to_owned())), 8000);
    }

    #[test]
    fn this_process_is_within_its_limit() {
        let reading = System::at("/").read(None).expect("a reading");
        assert!(0 < reading.used && reading.used < reading.limit, "{reading:?}");
    }
}
