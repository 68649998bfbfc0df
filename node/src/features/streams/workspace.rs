//! Starts the ffmpeg processes of a stream, each in its own folder and with limits.

use std::io;
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::process::Stdio;

use rustix::pipe::fcntl_setpipe_size;
use rustix::process::Resource;
use tokio::process::{ChildStdin, ChildStdout};
use uuid::Uuid;

use crate::ffmpeg::{Ffmpeg, ScratchFolder};

/// Far above a segment's size. It ends a process that fills its log for hours, such as the decoder of a broken camera.
const FILE_BYTES: u64 = 8 << 20;

/// The most that Linux allows by default. With the usual 64 KiB, each picture would take 22 context switches.
const PIPE_BYTES: usize = 1 << 20;

/// The arguments for reading Matroska from the standard input without delay.
pub(super) const MATROSKA_INPUT: &str = "-probesize 32 -analyzeduration 0 -threads 1 -f matroska -i pipe:0";

#[derive(Debug, Clone)]
pub(super) struct Workspace {
    pub(super) folder: PathBuf,
    pub(super) memory_bytes: u64,
}

/// A running ffmpeg. If the node is killed, it exits too, because its input ends.
pub(super) struct Process {
    pub(super) ffmpeg: Ffmpeg,
    pub(super) input: ChildStdin,
    pub(super) output: ChildStdout,
}

impl Workspace {
    /// A workspace inside this one, which exists until the second value is dropped.
    pub(super) fn nested(&self) -> io::Result<(Self, ScratchFolder)> {
        let folder = self.folder.join(Uuid::now_v7().to_string());
        std::fs::create_dir(&folder)?;
        Ok((Self { folder: folder.clone(), ..*self }, ScratchFolder(folder)))
    }

    /// The arguments are separated by spaces, and never contain a user's text.
    pub(super) fn start(&self, arguments: &str) -> io::Result<Process> {
        let mut ffmpeg = Ffmpeg::start("ffmpeg", &self.folder, "log", Stdio::piped(), arguments.split(' '))?;
        // A stream has several processes, and together they must leave some memory to the calls.
        ffmpeg.allow_memory(crate::memory::free_bytes().map_or(u64::MAX, |free| free / 2).min(self.memory_bytes));
        ffmpeg.limit(Resource::Fsize, FILE_BYTES);
        let (input, output) = ffmpeg.process.stdin.take().zip(ffmpeg.process.stdout.take()).expect("both are piped");
        Ok(Process { ffmpeg, input, output })
    }
}

/// Enlarges a pipe that carries raw pictures.
pub(super) fn widen(pipe: impl AsFd) {
    if let Err(error) = fcntl_setpipe_size(pipe, PIPE_BYTES) {
        tracing::debug!(%error, "could not enlarge a pipe");
    }
}
