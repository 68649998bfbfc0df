//! Measures the machine: CPU time, memory, disk.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use serde::Serialize;

use crate::clock::now;
use plenary_participant::Histogram;

/// The number of appends when measuring the disk.
const SYNCS: usize = 200;
/// The size of each append in bytes.
const SYNC_BYTES: usize = 4096;

/// The conditions of a run: the first line of a file with raw results.
#[derive(Debug, Serialize, serde::Deserialize)]
pub(crate) struct Conditions {
    /// The arguments of the run.
    conditions: Vec<String>,
    kernel: String,
    processor: String,
    /// The mitigations of each CPU vulnerability.
    mitigations: BTreeMap<String, String>,
}

impl Conditions {
    /// The conditions of this run.
    pub(crate) fn now() -> Result<Self> {
        let words = |path: &Path| fs::read_to_string(path).unwrap_or_default().trim().to_owned();
        let processors = fs::read_to_string("/proc/cpuinfo")?;
        let model = processors.lines().find_map(|line| line.strip_prefix("model name")?.split_once(": "));
        let faults = fs::read_dir("/sys/devices/system/cpu/vulnerabilities").into_iter().flatten().flatten();
        Ok(Self {
            conditions: std::env::args().skip(1).collect(),
            kernel: words(Path::new("/proc/sys/kernel/osrelease")),
            processor: model.map(|(_, model)| model.to_owned()).unwrap_or_default(),
            mitigations: faults
                .map(|fault| (fault.file_name().to_string_lossy().into_owned(), words(&fault.path())))
                .collect(),
        })
    }
}

/// CPU time since the machine started, in ticks.
#[derive(Debug, Clone, Copy)]
struct Ticks {
    /// The user-mode time of processes with a lowered priority.
    lowered: u64,
    /// The time used by other virtual machines on the same host.
    stolen: u64,
    busy: u64,
    all: u64,
}

fn ticks() -> Result<Ticks> {
    let text = fs::read_to_string("/proc/stat")?;
    let line = text.lines().next().context("/proc/stat is empty")?;
    // The fields are: user nice system idle iowait irq softirq steal. Later fields are already counted in these.
    let fields: Vec<u64> = line.split_whitespace().skip(1).take(8).map(str::parse).collect::<Result<_, _>>()?;
    let [_, lowered, _, idle, waiting, _, _, stolen] = fields[..] else { anyhow::bail!("/proc/stat: {line}") };
    let all = fields.iter().sum();
    Ok(Ticks { lowered, stolen, busy: all - idle - waiting - stolen, all })
}

/// The CPU time of a process in ticks; 0 if it has ended.
fn ticks_of(pid: u32) -> u64 {
    user_and_system_ticks(pid, 11)
}

/// The CPU time of the children that a process has waited for, in ticks.
pub(crate) fn ticks_of_children(pid: u32) -> u64 {
    user_and_system_ticks(pid, 13)
}

/// The sum of two fields of `/proc/PID/stat` (proc_pid_stat(5)), which come this many fields after the name.
fn user_and_system_ticks(pid: u32, skipped: usize) -> u64 {
    let text = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    // The name in parentheses can contain any characters.
    let after = text.rsplit_once(')').map_or("", |(_, after)| after);
    after.split_whitespace().skip(skipped).take(2).filter_map(|field| field.parse::<u64>().ok()).sum()
}

/// CPU load, as fractions of the total time of all cores.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(crate) struct Load {
    /// Used by the processes under test and by the clients.
    pub(crate) own: f64,
    /// Used by other processes and the kernel's threads.
    pub(crate) foreign: f64,
    /// The part of `foreign` used by low-priority (niced) processes.
    pub(crate) lowered: f64,
    /// Used by other virtual machines, and thus not available to this one.
    pub(crate) stolen: f64,
}

/// Measures the CPU load from its creation until [`Watch::end`].
pub(crate) struct Watch {
    pids: Vec<u32>,
    before: Ticks,
    own_before: u64,
}

impl Watch {
    /// Starts measuring. The load of `pids` and of this process counts as our own, not as foreign.
    pub(crate) fn begin(mut pids: Vec<u32>) -> Result<Self> {
        pids.push(std::process::id());
        let own_before = pids.iter().map(|pid| ticks_of(*pid)).sum();
        Ok(Self { before: ticks()?, own_before, pids })
    }

    /// The load so far.
    #[expect(clippy::cast_precision_loss, reason = "the ticks of a run are far below 2^52")]
    pub(crate) fn end(&self) -> Result<Load> {
        let after = ticks()?;
        let own: u64 = self.pids.iter().map(|pid| ticks_of(*pid)).sum();
        let own = own.saturating_sub(self.own_before);
        let all = (after.all - self.before.all).max(1) as f64;
        let busy = after.busy - self.before.busy;
        let share = |ticks: u64| ticks as f64 / all;
        Ok(Load {
            own: share(own),
            foreign: share(busy.saturating_sub(own)),
            lowered: share(after.lowered - self.before.lowered),
            stolen: share(after.stolen - self.before.stolen),
        })
    }
}

/// The CPU time of all running threads of a process in nanoseconds.
pub(crate) fn cpu_nanos(pid: u32) -> Result<u64> {
    let mut sum = 0;
    for task in fs::read_dir(format!("/proc/{pid}/task")).with_context(|| format!("process {pid} has ended"))? {
        // A thread may end meanwhile.
        let text = fs::read_to_string(task?.path().join("schedstat")).unwrap_or_default();
        sum += text.split_whitespace().next().and_then(|nanos| nanos.parse::<u64>().ok()).unwrap_or(0);
    }
    Ok(sum)
}

/// What a thread has used since it started.
#[derive(Debug)]
pub(crate) struct ThreadUsage {
    pub(crate) name: String,
    pub(crate) cpu: Duration,
    /// Its voluntary context switches: how often it went to sleep.
    pub(crate) wake_ups: u64,
}

/// The usage of each running thread of a process, by thread id.
pub(crate) fn thread_usage(pid: u32) -> Result<BTreeMap<u32, ThreadUsage>> {
    let read = |task: fs::DirEntry| {
        let id = task.file_name().to_str()?.parse().ok()?;
        let text = |file: &str| fs::read_to_string(task.path().join(file)).ok();
        let cpu = Duration::from_nanos(text("schedstat")?.split_whitespace().next()?.parse().ok()?);
        let [wake_ups] = status(id, ["voluntary_ctxt_switches:"]).ok()?;
        Some((id, ThreadUsage { name: text("comm")?.trim().to_owned(), cpu, wake_ups }))
    };
    let tasks = fs::read_dir(format!("/proc/{pid}/task")).with_context(|| format!("process {pid} has ended"))?;
    // A thread may end meanwhile.
    Ok(tasks.flatten().filter_map(read).collect())
}

/// The CPU time of these processes in ticks.
pub(crate) fn used(pids: &[u32]) -> u64 {
    pids.iter().map(|pid| ticks_of(*pid)).sum()
}

/// The current and the peak resident memory of a process in bytes.
pub(crate) fn memory(pid: u32) -> Result<(u64, u64)> {
    let [current, peak] = status(pid, ["VmRSS:", "VmHWM:"])?;
    Ok((current * 1024, peak * 1024))
}

/// Numbers in `/proc/PID/status` (proc_pid_status(5)); memory is in KiB.
fn status<const COUNT: usize>(pid: u32, names: [&str; COUNT]) -> Result<[u64; COUNT]> {
    let text = fs::read_to_string(format!("/proc/{pid}/status"))?;
    let mut numbers = [0; COUNT];
    for (number, name) in numbers.iter_mut().zip(names) {
        let line = text.lines().find_map(|line| line.strip_prefix(name));
        let found = line.and_then(|rest| rest.split_whitespace().next()?.parse().ok());
        *number = found.with_context(|| format!("process {pid} has no {name}"))?;
    }
    Ok(numbers)
}

/// The proportional set size (PSS) of a process in bytes (`smaps_rollup`, proc_pid_smaps(5)).
pub(crate) fn proportional_memory(pid: u32) -> Result<u64> {
    let text = fs::read_to_string(format!("/proc/{pid}/smaps_rollup"))?;
    let kib = text.lines().find_map(|line| line.strip_prefix("Pss:")?.split_whitespace().next()?.parse::<u64>().ok());
    kib.map(|kib| kib * 1024).with_context(|| format!("process {pid} has no Pss"))
}

/// The disk usage in bytes of a whole folder, and of just the files that `select` matches.
pub(crate) fn disk(folder: &Path, select: &dyn Fn(&Path) -> bool) -> (u64, u64) {
    let (mut all, mut selected) = (0, 0);
    // Files that are deleted meanwhile don't count.
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        let Ok(meta) = entry.metadata() else { continue };
        if meta.is_dir() {
            let (inner, of) = disk(&path, select);
            all += inner;
            selected += of;
        } else {
            // Files can have holes or preallocated space, so the blocks are counted.
            let bytes = std::os::unix::fs::MetadataExt::blocks(&meta) * 512;
            all += bytes;
            selected += if select(&path) { bytes } else { 0 };
        }
    }
    (all, selected)
}

/// Measures the median and p99 latency of a 4 KiB append plus sync on the disk that holds `folder`.
pub(crate) fn sync_times(folder: &Path) -> Result<(Duration, Duration)> {
    let path = folder.join("sync-probe");
    let mut file = File::create(&path)?;
    let mut times = Histogram::default();
    for _ in 0..SYNCS {
        let from = now();
        file.write_all(&[1; SYNC_BYTES])?;
        file.sync_data()?;
        times.record(from.elapsed());
    }
    fs::remove_file(path)?;
    Ok((times.per_mille(500), times.per_mille(990)))
}

/// Takes the machine-wide benchmark lock. Fails immediately if another benchmark holds it.
pub(crate) fn lock_machine() -> Result<File> {
    let path = std::env::temp_dir().join("plenary-bench.lock");
    let lock = File::options().create(true).append(true).open(&path)?;
    lock.try_lock().with_context(|| format!("another bench is running on this machine ({})", path.display()))?;
    Ok(lock)
}
