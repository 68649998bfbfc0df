//! Records the owner of a data folder, and which program versions can read it.
//!
//! ```text
//! <folder>/schema    a number: the layout, plus one for each later version of the record format that is in use here
//! <folder>/node      the id of the node
//! ```
//!
//! The number is raised before the first record of a newer version is written. A program that is too old for a store
//! can therefore say so, instead of reporting damage.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use plenary_directory::model::NodeId;
use plenary_directory::model::versions::{FORMAT, STORE_LAYOUT};

use super::{StoreError, snapshot};

/// The highest schema number that this program can read.
pub(super) const NEWEST: u8 = number(FORMAT);

const fn number(format: u8) -> u8 {
    STORE_LAYOUT + format - 1
}

/// The file `schema` of an opened store.
#[derive(Debug)]
pub(super) struct LayoutFile {
    path: PathBuf,
    /// The schema number on disk. It is locked during a write, because both the log and a snapshot can raise it.
    written: Mutex<u8>,
}

impl LayoutFile {
    /// Records the owner and the layout of a new folder, or checks them.
    pub(super) fn open_or_create(folder: &Path, node: NodeId) -> Result<Self, StoreError> {
        let unusable = |source| StoreError::Folder { path: folder.to_owned(), source };
        let path = folder.join("schema");
        let schema = read_line(&path).map_err(unusable)?;
        let owner = read_line(&folder.join("node")).map_err(unusable)?;
        let older = |found: &str| StoreError::OldLayout { path: folder.to_owned(), found: found.to_owned() };
        let written = match schema.as_deref().map(str::parse::<u8>) {
            Some(Ok(found)) if found > NEWEST => return Err(StoreError::TooNew { path: folder.to_owned(), found }),
            Some(Ok(found)) if found >= STORE_LAYOUT => found,
            Some(Ok(_)) => return Err(older(schema.as_deref().unwrap_or_default())),
            // Layout 1 had no `schema` file.
            None if owner.is_some() => return Err(older("1")),
            Some(Err(_)) => return Err(StoreError::NotOurs { path: folder.to_owned() }),
            // We create the `schema` file before the log, so a folder with only a log has lost it.
            None if folder.join("wal").exists() => return Err(StoreError::Incomplete { path: folder.to_owned() }),
            None => {
                snapshot::write_durably(&path, STORE_LAYOUT.to_string().as_bytes()).map_err(unusable)?;
                STORE_LAYOUT
            }
        };
        match owner {
            Some(owner) if owner == node.to_string() => {}
            Some(owner) => return Err(StoreError::OtherNode { path: folder.to_owned(), owner, node }),
            None => snapshot::write_durably(&folder.join("node"), node.to_string().as_bytes()).map_err(unusable)?,
        }
        Ok(Self { path, written: Mutex::new(written) })
    }

    /// Raises the schema number if necessary. Call this before writing records of version `format`.
    pub(super) fn raise_to(&self, format: u8) -> io::Result<()> {
        let number = number(format);
        let mut written = self.written.lock();
        if *written < number {
            snapshot::write_durably(&self.path, number.to_string().as_bytes())?;
            *written = number;
        }
        Ok(())
    }
}

/// The content of a file as one line; `None` if it does not exist.
fn read_line(path: &Path) -> io::Result<Option<String>> {
    match fs::read(path) {
        Ok(content) => Ok(Some(String::from_utf8_lossy(&content).trim().to_owned())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}
