//! Finds the `plenary` binary.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

/// The binary under test: `PLENARY_BIN`, or the one that cargo built for the profile of the tests.
///
/// # Errors
/// When there is no such file.
pub fn plenary() -> Result<PathBuf> {
    let path = match std::env::var_os("PLENARY_BIN") {
        Some(path) => PathBuf::from(path),
        None => {
            let test = std::env::current_exe().context("the path of the test")?;
            // How deep a test lies in the profile's folder depends on the version of Cargo.
            let is_profile = |folder: &&Path| folder.join("incremental").is_dir();
            let profile = test.ancestors().find(is_profile).context("the test is not in a profile's folder")?;
            profile.join("plenary")
        }
    };
    ensure!(path.is_file(), "no binary at {}: run `cargo build --workspace --bin plenary` first", path.display());
    Ok(path)
}
