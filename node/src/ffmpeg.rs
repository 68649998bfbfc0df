//! Runs the system's ffmpeg with limits, so that it only uses what calls don't need.

pub(crate) mod layout;
mod pace;
mod protocols;
pub(crate) mod sample;
mod scratch;
pub(crate) mod svg;
pub(crate) mod texts;
pub(crate) mod trial;

use std::fs::File;
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::thread;

use rustix::process::{Pid, Resource, Rlimit, Signal, prlimit, setpriority_process};
use tokio::io::AsyncReadExt;
use tokio::process::{Child, ChildStdin, Command};
use tokio::runtime::Handle;

pub(crate) use self::pace::Pace;
pub(crate) use self::scratch::ScratchFolder;

/// The nice value for the lowest CPU priority. By default, it also sets the I/O priority.
const LOWEST_PRIORITY: i32 = 19;

/// ffmpeg leaves the free memory divided by this number to the node.
const RESERVE_DIVISOR: u64 = 4;

/// The kernel counts the stack of each thread towards ffmpeg's limit, with 8 MiB that stay almost untouched. ffmpeg has
/// up to two threads for each input, and some for its filters, encoder and output.
const STACK_BYTES: u64 = 8 << 20;
const THREADS_PER_INPUT: u64 = 2;
const OTHER_THREADS: u64 = 8;

/// What ffmpeg and x264 log when an allocation fails.
const LACK_OF_MEMORY: [&str; 2] = ["Cannot allocate memory", "malloc of size"];

/// How many characters of a line of ffmpeg's log are shown to hosts.
const LINE_MAX: usize = 300;

/// How many characters of ffmpeg's log go into the node's log.
const LOG_MAX: usize = 4_000;

/// The exit code of ffmpeg after SIGTERM or SIGINT.
const STOPPED: i32 = 255;

/// The arguments common to all runs.
const GENERAL: &[&str] =
    &["-hide_banner", "-loglevel", "error", "-nostdin", "-y", "-filter_threads", "1", "-filter_complex_threads", "1"];

/// Why a run has failed. Hosts see this text.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FfmpegError {
    #[error("ffmpeg has failed: {0}")]
    Failed(String),
    #[error("ffmpeg has failed: {0}")]
    Memory(&'static str),
    /// Stopped by a signal. Ctrl-C, for example, reaches all processes of a terminal.
    #[error("ffmpeg was stopped: {0}")]
    Stopped(String),
}

impl FfmpegError {
    /// Whether the cause is certainly not in the input.
    pub(crate) const fn is_node_fault(&self) -> bool {
        matches!(self, Self::Memory(_) | Self::Stopped(_))
    }
}

/// A running ffmpeg process. It is killed on drop.
pub(crate) struct Ffmpeg {
    pub(crate) process: Child,
    /// The file that receives its error output.
    log: PathBuf,
    inputs: u64,
    /// See [`Self::start_watched`].
    watchdog: Option<Child>,
}

impl Ffmpeg {
    /// Starts the ffmpeg executable `program` in a folder, with the priority of this thread. Its errors go to the file
    /// `log` there. The arguments end with the only output, and never contain a user's text.
    pub(crate) fn start<'a>(
        program: &str,
        folder: &Path,
        log: &str,
        input: Stdio,
        arguments: impl IntoIterator<Item = &'a str>,
    ) -> io::Result<Self> {
        Self::spawn(Command::new(program), folder, log, input, arguments)
    }

    /// Like [`Self::start`], but ffmpeg ends if this process is killed. It would otherwise stay for ever if it is paused,
    /// or opens a named pipe.
    ///
    /// A shell kills the process group of both at the end of a pipe that only this process holds. It starts first, so that
    /// ffmpeg is never alone. The kernel's parent death signal won't do, since it fires when the starting thread ends.
    pub(crate) fn start_watched<'a>(
        program: &str,
        folder: &Path,
        log: &str,
        input: Stdio,
        arguments: impl IntoIterator<Item = &'a str>,
    ) -> io::Result<Self> {
        let (mut shell, mut command) = (Command::new("/bin/sh"), Command::new(program));
        shell.args(["-c", "trap '' HUP; read -r line; kill -KILL 0"]).process_group(0).kill_on_drop(true);
        let watchdog = shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().ok();
        if let Some(group) = watchdog.as_ref().and_then(Child::id) {
            command.process_group(group.cast_signed());
        }
        Ok(Self { watchdog, ..Self::spawn(command, folder, log, input, arguments)? })
    }

    fn spawn<'a>(
        mut command: Command,
        folder: &Path,
        log: &str,
        input: Stdio,
        arguments: impl IntoIterator<Item = &'a str>,
    ) -> io::Result<Self> {
        let log = folder.join(log);
        command.args(GENERAL).args(protocols::restricted(arguments)).current_dir(folder).kill_on_drop(true);
        command.stdin(input).stdout(Stdio::piped()).stderr(File::create(&log)?);
        let inputs = command.as_std().get_args().filter(|argument| *argument == "-i").count() as u64;
        Ok(Self { process: command.spawn()?, log, inputs, watchdog: None })
    }

    /// Lets ffmpeg's allocations fail before it has used up `free_bytes`. Kubernetes would otherwise kill the whole
    /// container, and with it the calls. ffmpeg allocates little before it gets input, so call this before sending any.
    pub(crate) fn limit_memory(&self, free_bytes: u64) {
        self.allow_memory(free_bytes - free_bytes / RESERVE_DIVISOR);
    }

    /// Lets ffmpeg's allocations fail above this total.
    pub(crate) fn allow_memory(&self, bytes: u64) {
        self.limit(Resource::Data, bytes + (self.inputs * THREADS_PER_INPUT + OTHER_THREADS) * STACK_BYTES);
    }

    pub(crate) fn limit(&self, resource: Resource, limit: u64) {
        let Some(process) = self.process.id().and_then(|id| Pid::from_raw(id.cast_signed())) else { return };
        if let Err(error) = prlimit(Some(process), resource, Rlimit { current: Some(limit), maximum: Some(limit) }) {
            tracing::debug!(%error, ?resource, "could not limit ffmpeg");
        }
    }

    /// The standard input of ffmpeg, which must have been piped.
    pub(crate) const fn input(&mut self) -> &mut ChildStdin {
        self.process.stdin.as_mut().expect("it was started with a pipe")
    }

    /// Closes the input, and waits for ffmpeg to exit.
    pub(crate) async fn finish(mut self) -> Result<(), FfmpegError> {
        let status = self.process.wait().await.map_err(|error| FfmpegError::Failed(error.to_string()))?;
        drop(self.watchdog.take());
        let log = self.log().await;
        // A decoder without memory only skips frames.
        if status.success() && !lacks_memory(&log) {
            return Ok(());
        }
        tracing::info!(%status, log = ?log.chars().take(LOG_MAX).collect::<String>(), "ffmpeg has failed");
        Err(failure(status, &log))
    }

    /// Waits for ffmpeg to exit, and returns its standard output.
    pub(crate) async fn output(mut self) -> Result<Vec<u8>, FfmpegError> {
        let (mut output, mut bytes) = (self.process.stdout.take().expect("it is piped"), Vec::new());
        output.read_to_end(&mut bytes).await.map_err(|error| FfmpegError::Failed(error.to_string()))?;
        self.finish().await.map(|()| bytes)
    }

    /// What ffmpeg has logged so far.
    pub(crate) async fn log(&self) -> String {
        String::from_utf8_lossy(&tokio::fs::read(&self.log).await.unwrap_or_default()).into_owned()
    }
}

/// Derives the error from ffmpeg's exit status and log.
fn failure(status: ExitStatus, log: &str) -> FfmpegError {
    let has_signal = |signal: Signal| status.signal() == Some(signal.as_raw());
    if has_signal(Signal::KILL) {
        return FfmpegError::Memory("it was killed, probably because the node ran out of memory");
    }
    if lacks_memory(log) {
        return FfmpegError::Memory("it needs more memory than the node has free");
    }
    // The first line of the log names the cause; the last line only names a consequence.
    let mut lines = log.lines().map(without_context).filter(|line| !line.is_empty());
    let lines = [lines.next(), lines.next_back()].into_iter().flatten();
    let lines: Vec<String> = lines.map(|line| line.chars().take(LINE_MAX).collect()).collect();
    let reason = if lines.is_empty() { status.to_string() } else { lines.join("; ") };
    if status.code() == Some(STOPPED) || has_signal(Signal::TERM) || has_signal(Signal::INT) {
        FfmpegError::Stopped(reason)
    } else {
        FfmpegError::Failed(reason)
    }
}

fn lacks_memory(log: &str) -> bool {
    LACK_OF_MEMORY.iter().any(|words| log.contains(words))
}

/// A line of ffmpeg's log without prefixes such as `[vost#0:0 @ 0x55d0c8a4]`, which contain memory addresses.
fn without_context(line: &str) -> &str {
    let rest = line.rsplit_once(" @ 0x").and_then(|(_, rest)| rest.split_once(']'));
    rest.map_or(line, |(_, text)| text).trim()
}

/// Runs a function, or starts a process, at the lowest priority. A process inherits the priority of the thread that
/// starts it, and a thread can't raise its priority again, so this uses a temporary thread.
pub(crate) fn with_lowest_priority<T: Send>(start: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    let runtime = Handle::current();
    let start = || {
        let _entered = runtime.enter();
        setpriority_process(None, LOWEST_PRIORITY)?;
        start()
    };
    thread::scope(|scope| scope.spawn(start).join()).unwrap_or_else(|_| Err(io::Error::other("the thread panicked")))
}

#[cfg(test)]
mod tests {
    use rustix::process::kill_process;

    use super::*;

    #[tokio::test]
    async fn processes_have_the_lowest_priority() {
        // Without arguments, `nice` prints its own priority.
        let output = with_lowest_priority(|| Ok(Command::new("nice").output())).expect("started").await;
        assert_eq!(String::from_utf8_lossy(&output.expect("it ends").stdout).trim(), LOWEST_PRIORITY.to_string());
    }

    fn exited(code: i32) -> ExitStatus {
        ExitStatus::from_raw(code << 8)
    }

    #[test]
    fn hosts_read_the_cause_of_a_failure() {
        let log = "[vost#0:0 @ 0x55d0c8a4] Unknown encoder 'libx264'\n[vost#0:0 @ 0x55d0c8a4] Error selecting an encoder\n\
                   Error opening output file pipe:1.\nError opening output files: Encoder not found\n\n";
        let expected = "ffmpeg has failed: Unknown encoder 'libx264'; Error opening output files: Encoder not found";
        assert_eq!(failure(exited(8), log).to_string(), expected);
        assert_eq!(
            failure(exited(1), "No such filter: 'ass'\n").to_string(),
            "ffmpeg has failed: No such filter: 'ass'"
        );
        assert_eq!(failure(exited(1), "").to_string(), "ffmpeg has failed: exit status: 1");
        let killed = failure(ExitStatus::from_raw(Signal::KILL.as_raw()), "");
        assert!(killed.to_string().contains("out of memory") && killed.is_node_fault(), "{killed}");
    }

    #[tokio::test]
    async fn work_is_repeated_when_ffmpeg_was_told_to_stop() {
        let folder = tempfile::tempdir().expect("a folder");
        let copy = "-probesize 32 -analyzeduration 0 -f s16le -i pipe:0 -flush_packets 1 -f s16le pipe:1".split(' ');
        let mut ffmpeg = Ffmpeg::start("ffmpeg", folder.path(), "log", Stdio::piped(), copy).expect("started");
        tokio::io::AsyncWriteExt::write_all(ffmpeg.input(), &[0; 48_000]).await.expect("it reads");
        let mut output = ffmpeg.process.stdout.take().expect("it is piped");
        output.read_u8().await.expect("it works");
        let process = ffmpeg.process.id().and_then(|id| Pid::from_raw(id.cast_signed())).expect("it runs");
        kill_process(process, Signal::TERM).expect("it is a child");
        // ffmpeg 7.1.1 acts on the signal only when its input ends.
        drop(ffmpeg.process.stdin.take());
        tokio::io::copy(&mut output, &mut tokio::io::sink()).await.expect("its output ends");
        let error = ffmpeg.finish().await.expect_err("it has not finished");
        assert!(error.is_node_fault(), "{error}");
    }

    #[tokio::test]
    async fn ffmpeg_that_waits_for_a_named_pipe_ends_with_the_node() {
        let folder = tempfile::tempdir().expect("a folder");
        rustix::fs::mkfifoat(rustix::fs::CWD, folder.path().join("in0"), rustix::fs::Mode::RUSR).expect("a pipe");
        let started =
            Ffmpeg::start_watched("ffmpeg", folder.path(), "log", Stdio::null(), "-i in0 -f null -".split(' '));
        let mut ffmpeg = started.expect("started");
        // The death of the node closes this pipe.
        drop(ffmpeg.watchdog.as_mut().expect("it runs").stdin.take());
        assert_eq!(ffmpeg.process.wait().await.expect("it ends").signal(), Some(Signal::KILL.as_raw()));
    }

    #[tokio::test]
    async fn ffmpeg_fails_instead_of_taking_all_free_memory() {
        // A frame of 6,000 by 6,000 pixels takes 144 MB.
        let enlarge = "-f rawvideo -pix_fmt rgba -s 1x1 -i pipe:0 -vf scale=6000:6000:flags=neighbor -f null -";
        let run = async |free_bytes| {
            let folder = tempfile::tempdir().expect("a folder");
            let started = Ffmpeg::start("ffmpeg", folder.path(), "log", Stdio::piped(), enlarge.split(' '));
            let mut ffmpeg = started.expect("started");
            ffmpeg.limit_memory(free_bytes);
            tokio::io::AsyncWriteExt::write_all(ffmpeg.input(), &[0; 4]).await.expect("it reads");
            ffmpeg.finish().await.map_err(|error| error.to_string())
        };
        assert_eq!(run(600_000_000).await, Ok(()));
        let error = run(60_000_000).await.expect_err("the frame does not fit");
        assert!(error.contains("more memory than the node has free"), "{error}");
    }

    #[test]
    fn systemd_leaves_ffmpeg_to_the_node() {
        let unit = include_str!("../../deploy/plenary.service");
        for setting in ["KillMode=mixed", "OOMPolicy=continue"] {
            assert!(unit.lines().any(|line| line == setting), "{setting}");
        }
    }
}
