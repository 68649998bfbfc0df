//! Runs the trials of a composite and of a live stream, which can take longer than a check may.
//!
//! They run on a thread of their own, below the priority of calls. A success is kept until ffmpeg changes. A failure is
//! reported once, so that the next check sees a repair.

use std::io;
use std::path::Path;
use std::process::Stdio;
use std::thread;
use std::time::Duration;

use futures_util::future::OptionFuture;
use parking_lot::Mutex;
use rustix::process::setpriority_process;
use tokio::process::Command;
use tokio::runtime::Builder;
use tokio::sync::watch;
use tokio::time::timeout;
use uuid::Uuid;

use crate::config::Config;
use crate::features::{recordings, streams};
use crate::ffmpeg::ScratchFolder;

/// On an idle machine, the trials take about three seconds.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);

/// The nice value of live streams.
const PRIORITY: i32 = 10;

/// The trials that are running, have passed, or have a failure to report.
static LATEST: Mutex<Option<(Plan, Pending)>> = Mutex::new(None);

type Pending = watch::Receiver<Option<Results>>;

/// What the results depend on.
#[derive(Clone, PartialEq, Eq)]
struct Plan {
    /// The output of `ffmpeg -version`, which also describes its libraries.
    build: String,
    composes: bool,
    /// The memory limit of a stream's processes; `None` if this node encodes no streams.
    stream_memory_bytes: Option<u64>,
}

/// A trial is `None` if the configuration turns its feature off.
#[derive(Clone)]
pub(super) struct Results {
    pub(super) version: String,
    pub(super) composite: Option<Result<(), String>>,
    pub(super) stream: Option<Result<(), String>>,
}

/// Starts the trials if necessary, and waits for them. They continue if the future is dropped.
pub(super) async fn results(config: &Config) -> io::Result<Results> {
    let build = Command::new("ffmpeg").arg("-version").stdin(Stdio::null()).kill_on_drop(true).output().await?.stdout;
    let mut pending = join_or_start(Plan {
        build: String::from_utf8_lossy(&build).into_owned(),
        composes: config.recording.compose,
        stream_memory_bytes: (config.streaming.node_streams > 0)
            .then_some(u64::from(config.streaming.memory_mb) * 1_000_000),
    })?;
    let results = pending.wait_for(Option::is_some).await.ok().and_then(|results| results.clone());
    if !results.as_ref().is_some_and(Results::have_passed) {
        LATEST.lock().take_if(|(_, latest)| latest.same_channel(&pending));
    }
    results.ok_or_else(|| io::Error::other("the trial has ended without a result"))
}

fn join_or_start(plan: Plan) -> io::Result<Pending> {
    let mut latest = LATEST.lock();
    if let Some((_, pending)) = latest.as_ref().filter(|(known, _)| *known == plan) {
        return Ok(pending.clone());
    }
    let pending = start(plan.clone())?;
    *latest = Some((plan, pending.clone()));
    Ok(pending)
}

fn start(plan: Plan) -> io::Result<Pending> {
    let folder = std::env::temp_dir().join(format!("plenary-trial-{}", Uuid::new_v4()));
    let scratch = ScratchFolder::new(&folder)
        .map_err(|error| io::Error::other(format!("no temporary folder can be created: {error}")))?;
    let (done, pending) = watch::channel(None);
    thread::Builder::new().name("ffmpeg-trial".to_owned()).spawn(move || {
        // This fails only if the node's priority is lower already.
        setpriority_process(None, PRIORITY).unwrap_or_default();
        let results =
            Builder::new_current_thread().enable_all().build().map(|runtime| runtime.block_on(plan.run(&folder)));
        // The command may exit as soon as it has the results.
        drop(scratch);
        done.send_replace(results.ok());
    })?;
    Ok(pending)
}

impl Plan {
    async fn run(&self, folder: &Path) -> Results {
        let composite = self.composes.then(|| in_time(recordings::trial::run(folder)));
        let stream = self.stream_memory_bytes.map(|bytes| in_time(streams::trial::run(folder, bytes)));
        let (composite, stream) = tokio::join!(OptionFuture::from(composite), OptionFuture::from(stream));
        // The output begins with "ffmpeg version 7.1.1".
        let version = self.build.split_whitespace().nth(2).unwrap_or("of an unknown version").to_owned();
        Results { version, composite, stream }
    }
}

impl Results {
    fn have_passed(&self) -> bool {
        self.composite.iter().chain(&self.stream).all(Result::is_ok)
    }
}

async fn in_time(trial: impl Future<Output = anyhow::Result<()>>) -> Result<(), String> {
    let late = |_| format!("it was not ready within {} s", TIMEOUT.as_secs());
    timeout(TIMEOUT, trial).await.map_err(late)?.map_err(|error| format!("{error:#}"))
}
