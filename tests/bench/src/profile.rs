//! Shows where a server uses CPU time: stack samples by stage of a packet's processing, and a flame graph.
//!
//! ```text
//! perf record ─► perf.data ─► perf script ─► stacks ─► stages (rules) ─► table
//!                                               └────────────────────► flame
//! ```
//!
//! The samples use the timer event `cpu-clock`, so that no hardware counters are needed. They are taken per CPU of the
//! server, not per thread: when following threads, perf 6.1 woke up 88,000 times per second on the participants' CPU.
//! The timer is delayed while interrupts are disabled; that time is attributed to the instruction that enables them
//! again (`_raw_spin_unlock_irqrestore`).
//!
//! Stacks are unwound from copies of their memory with the DWARF tables that every build has. Frame pointers
//! (`RUSTFLAGS=-Cforce-frame-pointers=yes`) would need less space, but assembly functions don't maintain them, so
//! samples in memcpy and in the inner loops of AES-GCM would have no callers. perf resolves symbols from the binary
//! when the samples are read: if it was rebuilt in between, most samples are `unattributed`.

mod events;
mod flame;
mod rules;
mod stacks;
mod stages;

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use rustix::process::Pid;
use rustix::thread::{CpuSet, sched_getaffinity};
use tokio::process::Command;

pub(crate) use self::events::Events;
use self::stacks::Stack;
use self::stages::{Stage, Str0m, stage, str0m};

/// The sampling rate in Hz. It is not a multiple of the video (30), audio (50) or kernel tick rates.
const RATE: u32 = 499;
/// Copies the maximum number of stack bytes that perf supports: str0m has large frames, and with 32 KiB a quarter of
/// the stacks had no root.
const UNWIND: &str = "dwarf,65528";
/// The size of perf's buffer for each CPU, enough for half a second of samples.
const BUFFER: &str = "16M";
/// The number of listed symbols.
const HOTTEST: usize = 15;

/// Samples on disk.
#[derive(Debug)]
pub(crate) struct Recording {
    path: PathBuf,
    pid: u32,
    time: Duration,
}

impl Recording {
    /// Profiles a process for `time` and writes `perf.data` to `folder` (about 30 MB per second for each busy CPU).
    /// perf itself runs on the CPU of this process, not on the server's.
    pub(crate) async fn make(pid: u32, time: Duration, folder: &Path) -> Result<Self> {
        let path = folder.join("perf.data");
        let processors = processors_of(pid)?;
        let mut command = Command::new("perf");
        command.args(["record", "--quiet", "-e", "cpu-clock", "-F", &RATE.to_string(), "-m", BUFFER]);
        command.args(["--call-graph", UNWIND, "-C", &processors]).arg("-o").arg(&path);
        command.args(["--", "sleep", &time.as_secs_f64().to_string()]);
        run(&mut command).await?;
        Ok(Self { path, pid, time })
    }

    /// Reads the samples.
    pub(crate) async fn read(&self) -> Result<Profile> {
        let path = self.path.with_extension("stacks");
        let mut command = Command::new("perf");
        // Resolving inlined functions would take minutes.
        command.args(["script", "--no-inline", "-F", "comm,tid,time,event,ip,sym", "--pid", &self.pid.to_string()]);
        command.arg("-i").arg(&self.path).stdout(File::create(&path)?);
        run(&mut command).await?;
        let text = std::fs::read(&path)?;
        let profile = Profile { stacks: stacks::parse(&String::from_utf8_lossy(&text)), time: self.time };
        ensure!(profile.samples() > 0, "no samples of process {}; see {}", self.pid, self.path.display());
        Ok(profile)
    }
}

/// Runs perf until it ends.
async fn run(command: &mut Command) -> Result<()> {
    command.stdin(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true);
    let child = command.spawn().context("perf does not start; on Debian it is in the package linux-perf")?;
    let output = child.wait_with_output().await?;
    if !output.status.success() {
        bail!("perf: {}: {}", output.status, String::from_utf8_lossy(&output.stderr).trim());
    }
    Ok(())
}

/// The CPUs that a process may use, in the format of perf's `-C`.
fn processors_of(pid: u32) -> Result<String> {
    let id = i32::try_from(pid).ok().and_then(Pid::from_raw).context("no process has this number")?;
    let set = sched_getaffinity(Some(id)).with_context(|| format!("process {pid} has ended"))?;
    let mine = (0..CpuSet::MAX_CPU).filter(|&cpu| set.is_set(cpu)).map(|cpu| cpu.to_string());
    Ok(mine.collect::<Vec<_>>().join(","))
}

/// Samples by stack.
#[derive(Debug)]
pub(crate) struct Profile {
    stacks: BTreeMap<Stack, u64>,
    time: Duration,
}

/// The samples of a stage.
#[derive(Debug, Clone, Copy, Default)]
struct Row {
    all: u64,
    inside: u64,
    crypto: u64,
}

impl Profile {
    /// The number of samples.
    pub(crate) fn samples(&self) -> u64 {
        self.stacks.values().sum()
    }

    /// Formats the CPU time by stage. Shares come from the samples; `cpu_ns` and `packets` cover the same period.
    pub(crate) fn table(&self, packets: u64, cpu_ns: u64) -> String {
        let rows = self.rows();
        let all = self.samples();
        let each = ratio(cpu_ns, packets);
        let mut out = String::from("| stage | % | ns/packet | inside str0m, % of all |\n|---|---:|---:|---:|\n");
        for stage in Stage::ALL {
            let Row { all: of, inside, .. } = rows.get(&stage).copied().unwrap_or_default();
            if of == 0 && stage != Stage::Unattributed {
                continue;
            }
            let part = ratio(of, all);
            let name = stage.name();
            out +=
                &format!("| {name} | {:.1} | {:.0} | {:.1} |\n", part * 100.0, part * each, ratio(inside, all) * 100.0);
        }
        let inside = ratio(rows.values().map(|row| row.inside).sum(), all);
        let crypto = ratio(rows.values().map(|row| row.crypto).sum(), all);
        out += &format!("| all | 100.0 | {each:.0} | {:.1} |\n\n", inside * 100.0);
        out += &format!(
            "inside str0m: {:.1} %, {:.0} ns/packet; of that cryptography: {:.1} %, {:.0} ns/packet\n",
            inside * 100.0,
            inside * each,
            crypto * 100.0,
            crypto * each,
        );
        let (seen, measured) = (ratio(all, RATE.into()), Duration::from_nanos(cpu_ns).as_secs_f64());
        let error = (0.1 * 0.9 / ratio(all, 1)).sqrt() * 100.0;
        out += &format!(
            "{all} samples in {:.0} s: {seen:.2} s at work; the kernel counted {measured:.2} s. Standard error of a row of 10 %: \
             {error:.1} points\n\n",
            self.time.as_secs_f64(),
        );
        out + &self.hottest()
    }

    /// The fraction of samples without a known stage.
    pub(crate) fn unattributed(&self) -> f64 {
        ratio(self.rows().get(&Stage::Unattributed).map_or(0, |row| row.all), self.samples())
    }

    /// Writes the flame graph.
    pub(crate) fn write_svg(&self, path: &Path, headline: &str) -> Result<()> {
        std::fs::write(path, flame::svg(&self.stacks, headline)).with_context(|| format!("writing {}", path.display()))
    }

    fn rows(&self) -> BTreeMap<Stage, Row> {
        let mut rows: BTreeMap<Stage, Row> = BTreeMap::new();
        for (stack, weight) in &self.stacks {
            let row = rows.entry(stage(stack)).or_default();
            row.all += weight;
            match str0m(stack) {
                Str0m::Outside => {}
                Str0m::Inside => row.inside += weight,
                Str0m::Crypto => {
                    row.inside += weight;
                    row.crypto += weight;
                }
            }
        }
        rows
    }

    /// Lists the functions with the most samples of their own (self time), regardless of their callers.
    fn hottest(&self) -> String {
        let mut by_leaf: BTreeMap<&str, u64> = BTreeMap::new();
        for (stack, weight) in &self.stacks {
            *by_leaf.entry(stack.frames.last().map_or("no frame", |frame| &frame.symbol)).or_default() += weight;
        }
        let mut leaves: Vec<_> = by_leaf.into_iter().collect();
        leaves.sort_by_key(|&(_, weight)| std::cmp::Reverse(weight));
        let mut out = String::from("| function | % |\n|---|---:|\n");
        for (symbol, weight) in leaves.iter().take(HOTTEST) {
            out += &format!("| `{symbol}` | {:.1} |\n", ratio(*weight, self.samples()) * 100.0);
        }
        out
    }
}

#[expect(clippy::cast_precision_loss, reason = "counts of a run are far below 2^52")]
fn ratio(part: u64, total: u64) -> f64 {
    part as f64 / total.max(1) as f64
}
