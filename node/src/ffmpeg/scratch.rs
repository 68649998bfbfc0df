//! Folders for the files of ffmpeg.

use std::fs::{self, DirBuilder};
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

/// A folder that only this user can read. It is deleted on drop.
pub(crate) struct ScratchFolder(pub(crate) PathBuf);

impl ScratchFolder {
    pub(crate) fn new(folder: &Path) -> io::Result<Self> {
        let scratch = Self(folder.to_owned());
        DirBuilder::new().mode(0o700).recursive(true).create(folder)?;
        Ok(scratch)
    }
}

impl Drop for ScratchFolder {
    fn drop(&mut self) {
        match fs::remove_dir_all(&self.0) {
            Err(error) if error.kind() != ErrorKind::NotFound => {
                tracing::warn!(%error, folder = %self.0.display(), "could not delete a scratch folder; trying again at the next start");
            }
            Ok(()) | Err(_) => {}
        }
    }
}
