//! Faults of a single node: a wrong wall clock, slow syncs, a full disk.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

/// The library that is preloaded into nodes, built from `disturb.c`.
#[derive(Debug, Clone)]
pub struct PreloadLibrary(PathBuf);

impl PreloadLibrary {
    /// Builds the library in a folder.
    ///
    /// # Errors
    /// When there is no C compiler.
    pub fn build(folder: &Path) -> Result<Self> {
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/disturb/disturb.c");
        let library = folder.join("disturb.so");
        let mut command = Command::new("cc");
        run(command.args(["-shared", "-fPIC", "-O2", "-o"]).arg(&library).arg(source).arg("-ldl"))?;
        Ok(Self(library))
    }
}

/// Controls the wall clock and the syncs of one node while it runs. Changes take effect immediately.
#[derive(Debug)]
pub struct FaultControl {
    path: PathBuf,
    page: File,
    library: PreloadLibrary,
}

impl FaultControl {
    /// Creates the control file in this folder, without any fault.
    ///
    /// # Errors
    /// When the file can't be written.
    pub fn new(folder: &Path, library: &PreloadLibrary) -> Result<Self> {
        let path = folder.join("disturb.page");
        let page = File::options().create(true).truncate(true).write(true).open(&path)?;
        page.write_all_at(&[0; 24], 0)?;
        Ok(Self { path, page, library: library.clone() })
    }

    /// The environment variables that the node needs.
    #[must_use]
    pub fn environment(&self) -> Vec<(String, String)> {
        let text = |path: &Path| path.display().to_string();
        vec![("LD_PRELOAD".to_owned(), text(&self.library.0)), ("DISTURB_PAGE".to_owned(), text(&self.path))]
    }

    /// Sets the offset of the node's wall clock.
    ///
    /// # Errors
    /// When the file can't be written.
    pub fn set_clock_offset_ms(&self, ms: i64) -> Result<()> {
        self.page.write_all_at(&(ms * 1_000_000).to_ne_bytes(), 0).context("disturb.page")
    }

    /// Sets an additional delay of each sync.
    ///
    /// # Errors
    /// When the file can't be written.
    pub fn set_sync_delay_ms(&self, ms: u64) -> Result<()> {
        self.page.write_all_at(&(ms * 1000).to_ne_bytes(), 8).context("disturb.page")
    }

    /// Limits the buffers of the sockets that the node opens from now on.
    ///
    /// # Errors
    /// When the file can't be written.
    pub fn set_socket_buffer_limit(&self, bytes: u64) -> Result<()> {
        self.page.write_all_at(&bytes.to_ne_bytes(), 16).context("disturb.page")
    }
}

/// A small file system for the data of one node. Needs root.
#[derive(Debug)]
pub struct Volume {
    mounted: PathBuf,
}

impl Volume {
    /// Creates a volume of `mib` MiB in memory and mounts it at `at`.
    ///
    /// # Errors
    /// When it can't be mounted.
    pub fn in_memory(at: &Path, mib: u64) -> Result<Self> {
        run(Command::new("mount").args(["-t", "tmpfs", "-o", &format!("size={mib}m"), "tmpfs"]).arg(at))?;
        Ok(Self { mounted: at.to_owned() })
    }

    /// Creates a volume of `mib` MiB in the file `image` (ext4) and mounts it at `at`.
    ///
    /// # Errors
    /// When it can't be created or mounted.
    pub fn mount(at: &Path, image: &Path, mib: u64) -> Result<Self> {
        File::create(image)?.set_len(mib << 20)?;
        run(Command::new("mkfs.ext4").args(["-q", "-m", "0", "-F"]).arg(image))?;
        fs::create_dir_all(at)?;
        run(Command::new("mount").args(["-o", "loop"]).arg(image).arg(at))?;
        Ok(Self { mounted: at.to_owned() })
    }

    fn filler(&self) -> PathBuf {
        self.mounted.join("ballast")
    }

    /// Fills the volume until only `mib` MiB are free.
    ///
    /// # Errors
    /// When the free space can't be determined.
    pub fn fill_except(&self, mib: u64) -> Result<()> {
        let free = run(Command::new("df").args(["--output=avail", "-B1"]).arg(&self.mounted))?;
        let free: u64 = free.lines().last().unwrap_or_default().trim().parse().context("df")?;
        let most = free.saturating_sub(mib << 20).max(1);
        run(Command::new("fallocate").arg("-l").arg(most.to_string()).arg(self.filler())).map(drop)
    }

    /// Fills the volume completely.
    ///
    /// # Errors
    /// When the free space can't be determined.
    pub fn fill(&self) -> Result<()> {
        // `fallocate` can't use the file system's reserved blocks; `dd` fills the rest block by block.
        self.fill_except(1)?;
        let rest = Command::new("dd")
            .args(["if=/dev/zero", "oflag=append", "conv=notrunc", "bs=4k", "status=none"])
            .arg(format!("of={}", self.filler().display()))
            .stderr(Stdio::null())
            .status()?;
        ensure!(!rest.success(), "the volume is still not full");
        Ok(())
    }

    /// Frees the space again.
    ///
    /// # Errors
    /// When the file that takes the space can't be removed.
    pub fn free(&self) -> Result<()> {
        match fs::remove_file(self.filler()) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error).context("ballast"),
            Ok(()) | Err(_) => Ok(()),
        }
    }
}

impl Drop for Volume {
    fn drop(&mut self) {
        // Unmount lazily, because a node that was just killed may still have files open.
        let _ = run(Command::new("umount").arg("-l").arg(&self.mounted));
    }
}

/// Runs a command until it ends and returns its output.
pub(crate) fn run(command: &mut Command) -> Result<String> {
    let output = command.stdin(Stdio::null()).output().with_context(|| format!("{command:?}"))?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?}: {}", errors.trim());
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
