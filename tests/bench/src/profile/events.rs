//! Counts a server's system calls, wake-ups and page faults with `perf stat`.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use tokio::process::Command;

use super::{ratio, run};

/// perf's events, and their names in the table.
const EVENTS: [(&str, &str); 6] = [
    ("raw_syscalls:sys_enter", "system calls"),
    ("syscalls:sys_enter_sendmsg", "sendmsg"),
    ("syscalls:sys_enter_sendmmsg", "sendmmsg"),
    ("syscalls:sys_enter_recvmmsg", "recvmmsg"),
    ("context-switches", "wake-ups (context switches)"),
    ("page-faults", "page faults"),
];

/// The output of `perf stat`, with a line `count,unit,event,…` for each event.
#[derive(Debug)]
pub(crate) struct Events {
    lines: String,
    time: Duration,
}

impl Events {
    /// Counts for `time`. Tracing slows system calls down, so CPU time must not be measured meanwhile.
    pub(crate) async fn count(pid: u32, time: Duration, folder: &Path) -> Result<Self> {
        let path = folder.join("events.csv");
        let mut command = Command::new("perf");
        command.args(["stat", "-x,", "-e", &EVENTS.map(|(event, _)| event).join(","), "-p", &pid.to_string()]);
        command.arg("-o").arg(&path).args(["--", "sleep", &time.as_secs_f64().to_string()]);
        run(&mut command).await?;
        Ok(Self { lines: std::fs::read_to_string(path)?, time })
    }

    /// Formats the counts for a server that delivers `packets` in `seconds`.
    pub(crate) fn table(&self, packets: u64, seconds: f64) -> String {
        let rows = self.lines.lines().filter_map(|line| {
            let mut fields = line.split(',');
            let (count, event) = (fields.next()?.parse().ok()?, fields.nth(1)?);
            let (_, name) = EVENTS.iter().find(|(known, _)| *known == event)?;
            Some(format!("| {name} | {:.3} |\n", ratio(count, packets) * seconds / self.time.as_secs_f64()))
        });
        format!("| event | per packet |\n|---|---:|\n{}", rows.collect::<String>())
    }
}
