//! The three nodes. Each has one role, so that the restarts of two can't hide what piles up in the third.

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use plenary_tests::{Cluster, HostOptions, Rest, error_lines, until};
use rustix::process::Signal;
use tempfile::TempDir;
use tokio::time::sleep;

use crate::clock::now;
use crate::host;
use crate::report::median;

/// Runs for the whole term, and leads except while a fault hits the leader.
const STEADY: usize = 1;

/// Is stopped or killed during classes, and serves the backups.
const VICTIM: usize = 2;

/// Is restarted after each week's work is done.
const RESTARTED: usize = 3;

/// How often a restart is timed each week.
const RESTARTS: usize = 3;

/// How long after a restart the memory is read. The node has then checked its objects and freed its temporary memory.
const SETTLING_TIME: Duration = Duration::from_secs(5);

/// How long a node stays away during classes.
const DOWNTIME: Duration = Duration::from_secs(10);

/// The resolution of a process's CPU time.
const TICKS_PER_SECOND: f64 = 100.0;

pub(super) struct Nodes {
    cluster: Cluster,
    backups: PathBuf,
    /// The CPU time of the processes that have ended: their own, and their children's.
    ended_ticks: [u64; 2],
}

impl Nodes {
    pub(super) async fn start(
        folder: TempDir,
        settings: &'static str,
        environment: Vec<(String, String)>,
    ) -> Result<Self> {
        let (backups, host) = (folder.path().join("backups"), HostOptions { environment, ..HostOptions::default() });
        let mut cluster = Cluster::start_in(folder, 3, 1, settings, &host).await?;
        // They are reported with the other problems.
        cluster.expect_errors();
        Ok(Self { cluster, backups, ended_ticks: [0; 2] })
    }

    /// The URL and the API of each node.
    pub(super) fn interfaces(&self) -> Result<Vec<(String, Rest)>> {
        (1..=3).map(|number| Ok((self.cluster.base_url(number), self.cluster.node(number).rest()?))).collect()
    }

    /// The API of the node that never stops.
    pub(super) fn steady(&self) -> Result<Rest> {
        self.cluster.node(STEADY).rest()
    }

    /// Gives the background work back to the node that never stops.
    pub(super) async fn restore_leader(&self) -> Result<()> {
        self.make_leader(STEADY).await
    }

    async fn make_leader(&self, number: usize) -> Result<()> {
        let id = self.cluster.node(number).ports().node.to_string();
        until(&format!("node {number} leads"), async || {
            let leader = self.cluster.leader_seen_by(STEADY).await?;
            if leader != number {
                self.cluster.node(leader).command(&["cluster", "transfer-leader", "--to", &id]).await?;
            }
            Ok((leader == number).then_some(()))
        })
        .await
    }

    /// Kills the leader, and starts it again after a while.
    pub(super) async fn crash_leader(&mut self) -> Result<()> {
        self.make_leader(VICTIM).await?;
        self.note_end(VICTIM)?;
        self.cluster.kill(VICTIM);
        sleep(DOWNTIME).await;
        self.cluster.restart(VICTIM).await?;
        self.restore_leader().await
    }

    /// Stops a node as for an upgrade, and starts it again after a while.
    pub(super) async fn restart_follower(&mut self) -> Result<()> {
        self.stop(VICTIM).await?;
        sleep(DOWNTIME).await;
        self.cluster.restart(VICTIM).await
    }

    async fn stop(&mut self, number: usize) -> Result<()> {
        self.note_end(number)?;
        self.cluster.node(number).signal(Signal::TERM)?;
        self.cluster.until_ended(number).await
    }

    fn note_end(&mut self, number: usize) -> Result<()> {
        self.ended_ticks = add_ticks(self.ended_ticks, self.cluster.node(number).pid()?);
        Ok(())
    }

    /// The CPU time of all nodes so far, and that of their ffmpeg processes.
    pub(super) fn cpu_seconds(&self) -> [f64; 2] {
        let running = self.cluster.nodes().iter().filter_map(|node| node.pid().ok());
        running.fold(self.ended_ticks, add_ticks).map(|ticks| ticks as f64 / TICKS_PER_SECOND)
    }

    /// The memory of the node that never stops.
    pub(super) fn steady_memory(&self) -> Result<u64> {
        self.memory(STEADY)
    }

    /// Anonymous resident memory, which a node counts against its limit.
    fn memory(&self, number: usize) -> Result<u64> {
        Ok(self.cluster.node(number).process_status("RssAnon")? * 1024)
    }

    /// The size of the data folder of the node that never stops.
    pub(super) fn disk(&self) -> u64 {
        host::disk(&self.cluster.node(STEADY).data_dir(), &|_| false).0
    }

    /// Returns the median of the seconds from a node's start until it is ready, and its memory afterwards.
    pub(super) async fn time_restart(&mut self) -> Result<(f64, u64)> {
        let mut seconds = Vec::new();
        for _ in 0..RESTARTS {
            self.stop(RESTARTED).await?;
            let started = now();
            self.cluster.restart(RESTARTED).await?;
            seconds.push(started.elapsed().as_secs_f64());
        }
        sleep(SETTLING_TIME).await;
        Ok((median(seconds).unwrap_or_default(), self.memory(RESTARTED)?))
    }

    /// Makes a backup, which reads every new object, and returns the size of the snapshot in it. The nodes' own
    /// snapshots can be weeks old.
    pub(super) async fn back_up(&self) -> Result<u64> {
        self.cluster.node(VICTIM).command(&["backup", &self.backups.display().to_string()]).await?;
        let files = fs::read_dir(self.backups.join("backups"))?.flatten().map(|entry| entry.path());
        let (mut newest, mut manifest) = (File::open(files.max().context("no backup was written")?)?, [0; 8]);
        // The file has the length of its manifest, the manifest, and the snapshot.
        newest.read_exact(&mut manifest)?;
        Ok(newest.metadata()?.len() - u64::from_le_bytes(manifest) - 8)
    }

    pub(super) async fn verify_audit_trail(&self) -> Result<()> {
        self.cluster.node(STEADY).command(&["audit", "verify"]).await.map(drop)
    }

    /// Copies the logs to a new folder, and returns their errors.
    pub(super) fn keep_logs(&self, folder: &Path) -> Result<Vec<String>> {
        fs::create_dir(folder)?;
        let mut errors = Vec::new();
        for (number, node) in (1..).zip(self.cluster.nodes()) {
            let log = node.log();
            fs::write(folder.join(format!("node-{number}.log")), &log)?;
            errors.extend(error_lines(&log).iter().map(|line| format!("node {number}: {line}")));
        }
        Ok(errors)
    }
}

fn add_ticks([own, children]: [u64; 2], pid: u32) -> [u64; 2] {
    [own + host::used(&[pid]), children + host::ticks_of_children(pid)]
}
