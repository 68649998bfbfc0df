//! The CPU usage of this process, relative to the limit of its control group (cgroup). Container platforms set such
//! limits. At the limit, all threads are throttled until the next period, including the media workers.
//!
//! Without a limit, the scheduler runs media workers promptly even when other threads are busy, so only the workers'
//! own CPU time matters.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::thread::{CpuSet, sched_getaffinity};
use rustix::time::{ClockId, clock_gettime};
use tokio::time::Instant;

/// The cgroup mount points: one for version 2, and one for the CPU controller of version 1.
const GROUPS: [&str; 2] = ["/sys/fs/cgroup", "/sys/fs/cgroup/cpu"];

/// Version 1 counts CPU time in another controller, whose groups have the same paths.
const ACCOUNTING: &str = "/sys/fs/cgroup/cpuacct";

/// Measures CPU usage.
#[derive(Debug, Default)]
pub(crate) struct CpuUsage {
    /// The total CPU time at the last measurement, and when it was taken.
    last: Option<(Duration, Instant)>,
}

impl CpuUsage {
    /// The cores that this process has used since the last call; `None` at the first.
    pub(crate) fn cores(&mut self, now: Instant) -> Option<f64> {
        let used = Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default();
        let (before, since) = self.last.replace((used, now))?;
        Some(used.saturating_sub(before).div_duration_f64(now.saturating_duration_since(since)))
    }
}

/// These amounts of cores in percent of the limit, up to 100; 0 if there is no limit.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "from 0 to 100")]
pub(super) fn percent_of_limit<const N: usize>(amounts: [f64; N]) -> [u8; N] {
    let limit = limit().map_or(f64::INFINITY, |(cores, _)| cores);
    amounts.map(|cores| (100.0 * cores / limit).clamp(0.0, 100.0) as u8)
}

/// Whether a CPU limit applies. If so, any busy process in the cgroup can delay media.
pub(crate) fn is_limited() -> bool {
    limit().is_some()
}

/// Measures the CPU time that another process of this node could use, in cores.
pub(crate) async fn spare_cores(period: Duration) -> Option<f64> {
    let allowed = sched_getaffinity(None).ok()?;
    let idle = || Some(idle_time(&fs::read_to_string("/proc/stat").ok()?, &allowed));
    let (idle, below_limit) = tokio::join!(rate(period, idle), cores_below_limit(period));
    idle.into_iter().chain(below_limit).min_by(f64::total_cmp)
}

/// Measures how far all processes of the cgroup together stay below its limit; `None` without a limit.
pub(crate) async fn cores_below_limit(period: Duration) -> Option<f64> {
    let (cores, folder) = limit()?;
    let read = |folder: &Path, file: &str| fs::read_to_string(folder.join(file)).ok();
    let version_1 = || {
        let folder = Path::new(ACCOUNTING).join(folder.strip_prefix(GROUPS[1]).ok()?);
        read(&folder, "cpuacct.usage")?.trim().parse().ok().map(Duration::from_nanos)
    };
    let version_2 = || {
        let micros = read(&folder, "cpu.stat")?.lines().find_map(|line| line.strip_prefix("usage_usec ")?.parse().ok());
        micros.map(Duration::from_micros)
    };
    Some(cores - rate(period, || version_2().or_else(version_1)).await.unwrap_or(0.0))
}

/// How fast a total of CPU time grows, in cores.
async fn rate(period: Duration, total: impl Fn() -> Option<Duration>) -> Option<f64> {
    let (before, since) = (total()?, Instant::now());
    tokio::time::sleep(period).await;
    Some(total()?.saturating_sub(before).div_duration_f64(since.elapsed()))
}

/// The time that these cores have been idle or waiting for I/O. `/proc/stat` counts hundredths of a second.
fn idle_time(stat: &str, allowed: &CpuSet) -> Duration {
    let of_core = |line: &str| {
        let (core, times) = line.strip_prefix("cpu")?.split_once(' ')?;
        let idle = times.split(' ').skip(3).take(2).filter_map(|ticks| ticks.parse::<u64>().ok());
        allowed.is_set(core.parse().ok()?).then(|| idle.sum::<u64>())
    };
    Duration::from_millis(10 * stat.lines().filter_map(of_core).sum::<u64>())
}

/// The lowest CPU limit that applies to the process, in cores, and the folder of its cgroup.
fn limit() -> Option<(f64, PathBuf)> {
    let groups = fs::read_to_string("/proc/self/cgroup").ok()?;
    // Inside a container, the path may be the host's and not exist here. The limit at the mount point applies then.
    let paths = groups.lines().filter_map(group_path).flat_map(|path| Path::new(path).ancestors());
    let folders =
        paths.flat_map(|path| GROUPS.map(|root| Path::new(root).join(path.strip_prefix("/").unwrap_or(path))));
    let read = |folder: &Path, file: &str| fs::read_to_string(folder.join(file)).ok();
    let limits = folders.filter_map(|folder| {
        let version_1 =
            || Some(format!("{} {}", read(&folder, "cpu.cfs_quota_us")?, read(&folder, "cpu.cfs_period_us")?));
        Some((cores(&read(&folder, "cpu.max").or_else(version_1)?)?, folder))
    });
    limits.min_by(|one, other| one.0.total_cmp(&other.0))
}

/// The path in a line such as `4:cpu,cpuacct:/docker/1`, if that cgroup can limit CPU time.
fn group_path(line: &str) -> Option<&str> {
    let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
    // With cgroup version 2, the list of controllers is empty.
    (controllers.is_empty() || controllers.split(',').any(|one| one == "cpu")).then_some(path)
}

/// Converts a quota and its period, such as `25000 100000`, to cores. There is no limit if the quota is `max` or -1.
fn cores(limit: &str) -> Option<f64> {
    let mut numbers = limit.split_whitespace().map(str::parse::<u32>);
    let (quota, period) = (numbers.next()?.ok()?, numbers.next()?.ok()?);
    (quota > 0 && period > 0).then(|| f64::from(quota) / f64::from(period))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_allowed_cores_count_as_idle() {
        let mut allowed = CpuSet::new();
        allowed.set(1);
        let stat = "cpu  9 9 9 900 9 9\ncpu0 1 2 3 400 5 6\ncpu1 1 2 3 250 50 6\nintr 1 2 3 4 5\n";
        assert_eq!(idle_time(stat, &allowed), Duration::from_secs(3));
    }

    #[test]
    fn limits_of_both_versions_are_read() {
        assert_eq!(cores("25000 100000\n"), Some(0.25));
        assert_eq!(cores("400000\n 100000\n"), Some(4.0));
        assert_eq!(["4:cpu,cpuacct:/a", "0::/b", "5:memory:/c"].map(group_path), [Some("/a"), Some("/b"), None]);
        assert_eq!([cores("max 100000"), cores("-1\n 100000"), cores("")], [None; 3]);
    }
}
