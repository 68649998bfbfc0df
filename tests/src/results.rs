//! Keeps the nodes' logs in `$TEST_RESULTS/rust/TEST/` until the test runs again.
//!
//! The logs of passing tests are kept too, because a destructor can't tell whether its test returns an error.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use parking_lot::Mutex;

use crate::say;

/// Copies a log to the results when it is dropped. Until then the results have a link to it, which remains valid if the
/// test is killed.
#[derive(Debug)]
pub(crate) struct KeptLog {
    log: PathBuf,
    kept: PathBuf,
}

impl KeptLog {
    /// Returns `None` outside of tests, and if the results can't be written, for example after a run as root.
    pub(crate) fn of_this_test(node: &str, log: PathBuf) -> Option<Self> {
        static STARTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
        // The test harness names each test's thread after the test.
        let thread = std::thread::current();
        let test = thread.name().filter(|name| *name != "main")?;
        let default = || Path::new(env!("CARGO_MANIFEST_DIR")).with_file_name(".run").join("test");
        let folder = std::env::var_os("TEST_RESULTS").map_or_else(default, PathBuf::from).join("rust").join(test);
        if STARTED.lock().insert(test.to_owned()) {
            // The folder does not exist on the first run.
            let _ = fs::remove_dir_all(&folder);
            say(format!("logs of the nodes: {}", folder.display()));
        }
        Self::new(&folder, node, log).inspect_err(|error| say(format!("can't keep the log of {node}: {error}"))).ok()
    }

    fn new(folder: &Path, node: &str, log: PathBuf) -> io::Result<Self> {
        fs::create_dir_all(folder)?;
        let (mut kept, mut cluster) = (folder.join(format!("{node}.log")), 1);
        while kept.symlink_metadata().is_ok() {
            cluster += 1;
            kept = folder.join(format!("{node}.{cluster}.log"));
        }
        std::os::unix::fs::symlink(&log, &kept)?;
        Ok(Self { log, kept })
    }
}

impl Drop for KeptLog {
    fn drop(&mut self) {
        // A node that was never started has no log.
        let _ = fs::remove_file(&self.kept).and_then(|()| fs::copy(&self.log, &self.kept));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_logs_of_two_clusters_outlive_their_folders() -> io::Result<()> {
        let results = tempfile::tempdir()?;
        let read = |name| fs::read_to_string(results.path().join(name));
        for (name, text) in [("node-1.log", "first"), ("node-1.2.log", "second")] {
            let cluster = tempfile::tempdir()?;
            let kept = KeptLog::new(results.path(), "node-1", cluster.path().join("log"))?;
            fs::write(&kept.log, text)?;
            assert_eq!(read(name)?, text, "while the node runs");
        }
        assert_eq!([read("node-1.log")?, read("node-1.2.log")?], ["first", "second"]);
        Ok(())
    }
}
