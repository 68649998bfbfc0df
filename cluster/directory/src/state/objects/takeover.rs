//! Keeps a restored cluster from disturbing the original, which may still run (`cluster/adr/0009-backups.md`).

use std::sync::Arc;

use crate::format::struct_layout;
use crate::model::NodeId;
use crate::state::State;
use crate::state::tables::Table;

/// What sets a restored cluster apart from its original.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Separation {
    /// The folder of this cluster's objects in a bucket.
    folder: String,
    /// The folders of the clusters from which this one was restored, until they are empty.
    former_folders: Vec<String>,
    /// The node whose folder of objects existed before the restore, and so may be the original's.
    shared_disk: Option<NodeId>,
    awaits_takeover: bool,
}

struct_layout!(Separation { folder, former_folders, shared_disk, awaits_takeover });

impl State {
    /// Whether this cluster was restored, and the operator has not confirmed that it replaces the original. Until then it
    /// sends no email, webhook event or callback, and deletes none of the original's objects.
    #[must_use]
    pub fn awaits_takeover(&self) -> bool {
        self.separation().is_some_and(|one| one.awaits_takeover)
    }

    /// Whether a node must delete nothing from its disk, because the original may need it.
    #[must_use]
    pub fn shares_disk(&self, node: NodeId) -> bool {
        self.separation().is_some_and(|one| one.awaits_takeover && one.shared_disk == Some(node))
    }

    /// The folder of a restored cluster's objects in a bucket. Other clusters use their id.
    #[must_use]
    pub fn bucket_folder(&self) -> Option<&str> {
        self.separation().map(|one| one.folder.as_str())
    }

    /// The folders in which the clusters that this one was restored from may have left objects.
    #[must_use]
    pub fn former_bucket_folders(&self) -> &[String] {
        self.separation().map_or(&[], |one| one.former_folders.as_slice())
    }

    fn separation(&self) -> Option<&Separation> {
        self.separations.get(&0).map(|one| &**one)
    }

    /// Gives a state that was [restored](Self::restore) its own folder in the bucket, and has it await the takeover.
    /// `original` is the folder of the cluster that made the backup.
    pub fn separate(&mut self, original: String, folder: String, shared_disk: Option<NodeId>) {
        let former_folders = self.former_bucket_folders().iter().cloned().chain([original]).collect();
        self.separations.insert(0, Arc::new(Separation { folder, former_folders, shared_disk, awaits_takeover: true }));
        // These objects are the original's.
        (self.uploads, self.bucket_deletions) = (Table::default(), Table::default());
        self.finish_bucket_deletions(&[]);
        self.request_sweep(None);
    }

    /// Ends the wait for the takeover, if there is one.
    pub fn take_over(&mut self) {
        let Some(separation) = self.separation().filter(|one| one.awaits_takeover).cloned() else { return };
        self.request_sweep(None);
        if let Some(node) = separation.shared_disk.filter(|node| self.node(*node).is_some()) {
            self.request_sweep(Some(node));
        }
        self.separations.insert(0, Arc::new(Separation { awaits_takeover: false, ..separation }));
    }

    pub(super) fn forget_former_folders(&mut self) {
        if let Some(separation) = self.separation().filter(|one| !one.awaits_takeover).cloned() {
            self.separations.insert(0, Arc::new(Separation { former_folders: Vec::new(), ..separation }));
        }
    }
}
