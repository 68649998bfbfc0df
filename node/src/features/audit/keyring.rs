//! This node's copy of the keyring. The keyring encrypts the personal data in the audit trail with one key per person,
//! so deleting a key erases that person from the trail.
//!
//! The first node of a cluster creates the keyring, and later nodes copy it from a member. From then on, each node
//! deletes a person's key when the cluster erases that person. The keyring is stored only in one file beside the node's
//! identity, so that an old log or a backup of the store can't bring back a deleted key.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use plenary_api::auth::{Keyring, KeyringError};
use plenary_directory::changes::Topic;
use plenary_directory::directory::Directory;
use plenary_directory::model::{Node, NodeStatus};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use crate::link::request_tag;
use crate::membership::identity;
use crate::workers::stats::OtherNodes;

/// How long a member may take to respond, and how long to wait before all members are asked again.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The keyring's file, and its content once loaded.
#[derive(Debug)]
pub(crate) struct KeyringFile {
    path: PathBuf,
    keyring: OnceLock<Arc<Keyring>>,
}

impl KeyringFile {
    /// Creates the handle without reading the file.
    pub(crate) fn new(data_dir: &Path) -> Self {
        Self { path: identity::folder(data_dir).join("subjects.keys"), keyring: OnceLock::new() }
    }

    /// Loads the keyring from its file. Without a file, the first node creates it and others copy it from a member.
    pub(crate) async fn obtain(&self, others: &OtherNodes) -> anyhow::Result<Arc<Keyring>> {
        let keyring = match self.read()? {
            Some(keyring) => keyring,
            None if must_create(others) => Keyring::generate()?,
            None => copy_from_member(others).await,
        };
        self.write(&keyring.to_bytes())?;
        self.forget(&keyring, &*others.directory)?;
        Ok(Arc::clone(self.keyring.get_or_init(|| Arc::new(keyring))))
    }

    pub(crate) fn loaded(&self) -> Result<&Arc<Keyring>, &'static str> {
        self.keyring.get().ok_or("this node is starting")
    }

    /// Serialises the requested part of the keyring for another member. Release 0.5.0 asks for all of it.
    pub(crate) fn export(&self, request: &[u8]) -> Result<Bytes, String> {
        let (keyring, from) = (self.loaded()?, request.last_chunk().copied().map(u64::from_be_bytes));
        Ok(from.map_or_else(|| keyring.to_bytes(), |from| keyring.part(from)).into())
    }

    /// Deletes the keys of erased people, until cancelled.
    pub(crate) async fn forget_people(
        self: Arc<Self>,
        directory: Arc<dyn Directory>,
        cancelled: CancellationToken,
    ) -> anyhow::Result<()> {
        let Some(keyring) = self.keyring.get() else { return Ok(()) };
        let (mut revisions, mut seen) = (directory.changes().watch(Topic::Erasures), None);
        loop {
            let forgot_at = directory.read_local().forgot_at();
            if seen != Some(forgot_at) {
                // The file grows by 2 kB with each erased person, and is written twice.
                let (file, keyring, directory) = (Arc::clone(&self), Arc::clone(keyring), Arc::clone(&directory));
                spawn_blocking(move || file.forget(&keyring, &*directory)).await??;
                seen = Some(forgot_at);
            }
            tokio::select! {
                () = cancelled.cancelled() => return Ok(()),
                changed = revisions.changed() => if changed.is_err() { return Ok(()) },
            }
        }
    }

    fn forget(&self, keyring: &Keyring, directory: &dyn Directory) -> anyhow::Result<()> {
        if keyring.forget(directory.read_local().forgotten()) {
            self.write(&keyring.to_bytes())?;
        }
        Ok(())
    }

    /// Reads the keyring file, or the new temporary file if the node crashed before renaming it.
    fn read(&self) -> anyhow::Result<Option<Keyring>> {
        let mut fault = None;
        for path in [&self.path, &self.next()] {
            match fs::read(path).map(|bytes| Keyring::from_bytes(&bytes)) {
                Ok(Ok(keyring)) => return Ok(Some(keyring)),
                Ok(Err(error)) => fault = Some(error),
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => anyhow::bail!("{}: {error}", path.display()),
            }
        }
        match fault {
            None => Ok(None),
            Some(fault) => anyhow::bail!(
                "{}: {fault}; delete the file and restart this node to copy the keyring from another member",
                self.path.display()
            ),
        }
    }

    /// Replaces the file. The old contents are overwritten with zeros, so that deleted keys can't be recovered.
    pub(crate) fn write(&self, bytes: &[u8]) -> io::Result<()> {
        let next = self.next();
        let mut file = OpenOptions::new().create(true).truncate(true).write(true).mode(0o600).open(&next)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        if let Ok(mut old) = OpenOptions::new().write(true).open(&self.path) {
            let length = usize::try_from(old.metadata()?.len()).map_err(io::Error::other)?;
            old.write_all(&vec![0; length])?;
            old.sync_all()?;
        }
        fs::rename(&next, &self.path)?;
        File::open(self.path.parent().unwrap_or(&self.path))?.sync_all()
    }

    fn next(&self) -> PathBuf {
        self.path.with_extension("next")
    }
}

/// Whether this node must create the keyring, because it is the first node and no other node can have one.
fn must_create(others: &OtherNodes) -> bool {
    let state = others.directory.read_local();
    let alone = || state.nodes().all(|node| node.id == others.node);
    others.node == identity::FIRST_NODE && (state.audit(0).next().is_none() || alone())
}

/// Asks all members until one sends its keyring.
async fn copy_from_member(others: &OtherNodes) -> Keyring {
    loop {
        let state = others.directory.read_local();
        let members = state.nodes().filter(|node| node.id != others.node && node.status == NodeStatus::Up);
        for node in members {
            match copy_from(others, node).await {
                Ok(keyring) => return keyring,
                Err(error) if error.is::<KeyringError>() => {
                    tracing::warn!(node = %node.id, %error, "a member sent a damaged keyring");
                }
                Err(error) => tracing::debug!(node = %node.id, %error, "a member did not send its keyring"),
            }
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

async fn copy_from(others: &OtherNodes, node: &Node) -> anyhow::Result<Keyring> {
    let (mut keyring, mut from) = (fetch_part(others, node, 0).await?, 0);
    while let Some(next) = keyring.end().filter(|next| *next > from) {
        keyring.append(fetch_part(others, node, next).await?);
        from = next;
    }
    Ok(keyring)
}

async fn fetch_part(others: &OtherNodes, node: &Node, from: u64) -> anyhow::Result<Keyring> {
    let request = Bytes::from([&[request_tag::KEYRING][..], &from.to_be_bytes()].concat());
    let response = others.rpc.call(node.id, node.addresses.control, request, RETRY_INTERVAL).await;
    Ok(Keyring::from_bytes(&response.map_err(|error| anyhow::anyhow!("{error}"))?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interrupted_replacement_of_the_file_is_recovered() {
        let folder = tempfile::tempdir().expect("a folder");
        fs::create_dir(identity::folder(folder.path())).expect("a folder");
        let file = KeyringFile::new(folder.path());
        assert!(file.read().expect("reads").is_none());
        let keyring = Keyring::generate().expect("the system gives randomness").to_bytes();
        file.write(&keyring).expect("written");
        assert_eq!(file.read().expect("reads").map(|found| found.to_bytes()), Some(keyring.clone()));

        // Simulate a power failure after the old file was overwritten.
        fs::rename(&file.path, file.next()).expect("renamed");
        fs::write(&file.path, vec![0; keyring.len()]).expect("written");
        assert_eq!(file.read().expect("reads").map(|found| found.to_bytes()), Some(keyring));

        fs::remove_file(file.next()).expect("removed");
        let damaged = file.read().expect_err("there is nothing to read").to_string();
        assert!(damaged.contains("subjects.keys"), "{damaged}");
    }
}
