//! The spool: a folder with the parts that this node could not store yet. Each part is a file whose name says where it
//! belongs, so the folder alone is enough to continue after a restart.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::ops::Range;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use parking_lot::Mutex;
use plenary_directory::model::{FileId, RecordingId};
use tokio::task::spawn_blocking;

use super::Task;
use crate::storage::check_room_in_reserve;

/// The extension of a file that is being written.
const UNFINISHED: &str = "tmp";

/// A finished part of a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Part {
    pub(super) task: Task,
    pub(super) start_ms: u64,
    pub(super) end_ms: u64,
    pub(super) file: FileId,
    pub(super) size: u64,
}

impl Part {
    pub(super) const fn time(&self) -> Range<u64> {
        self.start_ms..self.end_ms
    }

    fn name(&self) -> String {
        let Self { task: Task { recording, meeting, epoch }, start_ms, end_ms, file, .. } = self;
        format!("{meeting}+{recording}+{epoch}+{start_ms}+{end_ms}+{file}")
    }

    fn parse(name: &str, size: u64) -> Option<Self> {
        let [meeting, recording, epoch, start_ms, end_ms, file] = name.split('+').collect::<Vec<_>>()[..] else {
            return None;
        };
        let (meeting, recording, epoch) = (meeting.parse().ok()?, recording.parse().ok()?, epoch.parse().ok()?);
        let (start_ms, end_ms, file) = (start_ms.parse().ok()?, end_ms.parse().ok()?, file.parse().ok()?);
        Some(Self { task: Task { recording, meeting, epoch }, start_ms, end_ms, file, size })
    }
}

pub(super) struct Spool {
    folder: PathBuf,
    /// `recording.spool_mb` in bytes.
    limit: u64,
    contents: Mutex<Contents>,
    /// Whether the parts of earlier processes are known. If not, they wait until the operator has restarted the node.
    pub(super) is_readable: bool,
}

#[derive(Default)]
struct Contents {
    parts: BTreeMap<RecordingId, BTreeSet<Part>>,
    /// The size of the parts, including those that are being written.
    bytes: u64,
}

impl Contents {
    fn insert(&mut self, part: Part) {
        self.parts.entry(part.task.recording).or_default().insert(part);
    }
}

impl Spool {
    /// Finds the parts that an earlier process has left. The folder is created when it is first needed.
    pub(super) fn open(folder: PathBuf, limit: u64) -> Self {
        let mut contents = Contents::default();
        let entries = fs::read_dir(&folder).and_then(Iterator::collect::<io::Result<Vec<_>>>);
        let error = entries.as_ref().err().filter(|error| error.kind() != io::ErrorKind::NotFound);
        if let Some(error) = error {
            let folder = folder.display();
            tracing::warn!(%error, %folder, "recordings wait for the spool, which is unreadable; correct that and restart");
        }
        let is_readable = error.is_none();
        for entry in entries.unwrap_or_default() {
            let size = entry.metadata().map_or(0, |file| file.len());
            if let Some(part) = Part::parse(&entry.file_name().to_string_lossy(), size) {
                contents.insert(part);
                contents.bytes += size;
            } else if entry.path().extension().is_some_and(|extension| extension == UNFINISHED) {
                drop(fs::remove_file(entry.path()));
            }
        }
        Self { folder, limit, contents: Mutex::new(contents), is_readable }
    }

    /// Writes a part so that it survives a power cut.
    pub(super) async fn add(&self, part: Part, content: Bytes) -> io::Result<()> {
        {
            let mut contents = self.contents.lock();
            if contents.bytes + part.size > self.limit {
                return Err(io::Error::other("it has reached `recording.spool_mb`"));
            }
            contents.bytes += part.size;
        }
        let (folder, path) = (self.folder.clone(), self.path(&part));
        let written = spawn_blocking(move || write(&folder, &path, &content)).await;
        let written = written.unwrap_or_else(|stopped| Err(io::Error::other(stopped)));
        let mut contents = self.contents.lock();
        match written {
            Ok(()) => contents.insert(part),
            Err(_) => contents.bytes -= part.size,
        }
        written
    }

    pub(super) async fn remove(&self, part: &Part) {
        // If the file stays, the next process finds that the directory has no use for it, and tries again.
        drop(tokio::fs::remove_file(self.path(part)).await);
        let mut contents = self.contents.lock();
        let Some(parts) = contents.parts.get_mut(&part.task.recording) else { return };
        let was_there = parts.remove(part);
        if parts.is_empty() {
            contents.parts.remove(&part.task.recording);
        }
        if was_there {
            contents.bytes -= part.size;
        }
    }

    pub(super) fn path(&self, part: &Part) -> PathBuf {
        self.folder.join(part.name())
    }

    /// All parts, beginning with the oldest recording.
    pub(super) fn parts(&self) -> Vec<Part> {
        self.contents.lock().parts.values().flatten().copied().collect()
    }

    pub(super) fn has(&self, recording: RecordingId) -> bool {
        self.contents.lock().parts.contains_key(&recording)
    }

    pub(super) fn bytes(&self) -> u64 {
        self.contents.lock().bytes
    }
}

fn write(folder: &Path, path: &Path, content: &[u8]) -> io::Result<()> {
    DirBuilder::new().mode(0o700).recursive(true).create(folder)?;
    check_room_in_reserve(folder, content.len() as u64).map_err(io::Error::other)?;
    let unfinished = path.with_extension(UNFINISHED);
    let written = File::create(&unfinished).and_then(|mut file| file.write_all(content).and_then(|()| file.sync_all()));
    written.and_then(|()| fs::rename(&unfinished, path)).inspect_err(|_| drop(fs::remove_file(&unfinished)))?;
    File::open(folder)?.sync_all()
}
