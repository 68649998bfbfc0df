//! Runs one assignment at low priority, reports its state, and gives it up before it can harm calls.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use parking_lot::Mutex;
use plenary_directory::state::{Command, EncoderStatus, MemoryPressure, Stream, StreamCommand, TargetStatus};
use rustix::process::setpriority_process;
use tokio::runtime::{Builder, Runtime};
use tokio::time::Instant;

use super::packager::Packager;
use super::{Streamer, TICK, Task, shortened};
use crate::balance::cpu::cores_below_limit;
use crate::ticks;

/// The nice value of a stream's threads and processes: below calls, and above composites and speech recognition.
const PRIORITY: i32 = 10;

/// How long a problem of the node may last. An election takes less.
const PATIENCE: Duration = Duration::from_secs(4);

/// Closer than this to a cgroup's CPU limit, the media workers are throttled too, whatever their priority.
const RESERVED_CORES: f64 = 0.1;

/// What the directory should say about a stream.
#[derive(Debug, Default)]
pub(super) struct Progress {
    pub(super) encoder: Option<EncoderStatus>,
    pub(super) targets: BTreeMap<u32, TargetStatus>,
}

/// The threads of one stream. Its processes inherit their priority.
struct Threads(Option<Runtime>);

impl Drop for Threads {
    fn drop(&mut self) {
        self.0.take().into_iter().for_each(Runtime::shutdown_background);
    }
}

impl Streamer {
    /// Returns when the stream has stopped or was reassigned, or once its failure is in the directory.
    pub(super) async fn supervise(self: &Arc<Self>, task: Task) {
        let progress = Arc::new(Mutex::new(Progress::default()));
        let encode = async {
            if let Err(error) = self.encode(task, Arc::clone(&progress)).await {
                let problem = format!("{error:#}");
                tracing::warn!(problem, meeting = %task.meeting, "this node gives up a live stream");
                metrics::counter!("plenary_stream_failures_total").increment(1);
                progress.lock().encoder = Some(EncoderStatus::Failed(shortened(&problem)));
            }
        };
        tokio::join!(encode, self.report(task, &progress));
    }

    async fn encode(self: &Arc<Self>, task: Task, progress: Arc<Mutex<Progress>>) -> anyhow::Result<()> {
        match task.find(&self.directory.read_local()).map(|stream| &stream.status) {
            Some(EncoderStatus::Starting) => {}
            // A new encoder needs a new epoch, which sets its segments apart.
            Some(EncoderStatus::Live) => bail!("its node was restarted"),
            Some(EncoderStatus::Failed(_)) | None => return Ok(()),
        }
        tracing::info!(meeting = %task.meeting, "this node encodes a live stream");
        // This fails only if the node's priority is lower already.
        let lower_priority = || setpriority_process(None, PRIORITY).unwrap_or_default();
        let runtime = Builder::new_multi_thread()
            .worker_threads(1)
            .thread_name("stream")
            .on_thread_start(lower_priority)
            .enable_all()
            .build()?;
        let production = runtime.spawn(Arc::clone(self).produce(task, progress));
        let _threads = Threads(Some(runtime));
        // It runs on the node's own threads, since its connections must outlive those of the stream.
        let mut packager = Packager::new(Arc::clone(self), task);
        let _folder = tokio::select! {
            result = production => result.context("the encoder has crashed")??,
            never = packager.run() => match never {},
            problem = self.lasting_problem() => bail!(problem),
        };
        if task.has_stopped(&self.directory.read_local()) {
            packager.finish().await;
        }
        Ok(())
    }

    /// Waits until this node has had a problem for longer than [`PATIENCE`].
    pub(super) async fn lasting_problem(&self) -> &'static str {
        let mut fine_at = Instant::now();
        loop {
            tokio::time::sleep(TICK).await;
            match self.problem().await {
                Some(problem) if fine_at.elapsed() > PATIENCE => return problem,
                Some(_) => {}
                None => fine_at = Instant::now(),
            }
        }
    }

    async fn problem(&self) -> Option<&'static str> {
        if !self.directory.status().quorum {
            // This node would miss a withdrawal of consent, and would compete with its successor for the targets.
            Some("its node has lost contact with the cluster")
        } else if self.directory.read_local().memory_pressure_of(self.node) != MemoryPressure::Normal {
            Some("its node needs the memory for calls")
        } else if cores_below_limit(2 * TICK).await.is_some_and(|spare| spare < RESERVED_CORES) {
            Some("its node needs the CPU time for calls")
        } else {
            None
        }
    }

    async fn report(&self, task: Task, progress: &Mutex<Progress>) {
        loop {
            let command = match task.find(&self.directory.read_local()) {
                Some(Stream { status: EncoderStatus::Failed(_), .. }) | None => return,
                Some(stream) => progress.lock().unreported(stream),
            };
            if let Some(command) = command
                && let Err(error) = self.directory.propose(None, Command::Stream(command)).await
            {
                tracing::debug!(%error, "could not report the state of a live stream yet");
            }
            ticks::next(TICK).await;
        }
    }
}

impl Progress {
    fn unreported(&self, record: &Stream) -> Option<StreamCommand> {
        let Task { meeting, stream, epoch } = Task::of(record);
        if let Some(status) = self.encoder.clone().filter(|status| *status != record.status) {
            return Some(StreamCommand::Report { meeting, stream, epoch, status });
        }
        record.targets.iter().find_map(|target| {
            let status = self.targets.get(&target.id).filter(|status| **status != target.status)?.clone();
            Some(StreamCommand::ReportTarget { meeting, stream, epoch, target: target.id, status })
        })
    }
}
