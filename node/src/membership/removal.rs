//! Reacts to the removal of nodes from the cluster. If this node was removed, it stops. If another node was removed,
//! this node closes its connections to it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use plenary_cluster::raft::RaftNode;
use plenary_directory::changes::Topic;
use plenary_directory::directory::Directory;
use plenary_directory::model::NodeId;
use tokio_util::sync::CancellationToken;

use super::identity;
use crate::link::{ControlLink, MediaLink};

/// How long the connections to a removed node stay open. That node needs them to learn of its removal and, if it is the
/// leader, to hand over leadership.
const DISCONNECT_DELAY: Duration = Duration::from_millis(500);

/// How often the state is checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// How long a removed leader waits for another node to become leader.
const LEADER_CHANGE_TIMEOUT: Duration = Duration::from_secs(2);

/// The state to watch and the connections to close.
pub(crate) struct Removals {
    directory: Arc<RaftNode>,
    control: Arc<ControlLink>,
    media: Arc<MediaLink>,
    data_dir: PathBuf,
}

impl Removals {
    pub(crate) fn new(
        directory: &Arc<RaftNode>,
        control: &Arc<ControlLink>,
        media: &Arc<MediaLink>,
        data_dir: &Path,
    ) -> Self {
        let (directory, control, media) = (Arc::clone(directory), Arc::clone(control), Arc::clone(media));
        Self { directory, control, media, data_dir: data_dir.to_owned() }
    }

    /// Resolves when this node learns of its removal, from its own state or because another node refuses its
    /// connection.
    pub(crate) async fn until_removed(&self) -> String {
        tokio::select! {
            () = self.directory.removed() => format!("node {} was removed from the cluster", self.directory.id()),
            reason = self.control.removal_reason() => format!("node {}: {reason}", self.directory.id()),
        }
    }

    /// Marks the data folder as removed, then waits until another node is the leader.
    pub(crate) async fn leave(&self) {
        self.mark_removed();
        self.directory.give_up_proposals();
        let leader_changed = async {
            let mut checks = tokio::time::interval(CHECK_INTERVAL);
            while self.directory.status().leader == Some(self.directory.id()) {
                checks.tick().await;
            }
        };
        if tokio::time::timeout(LEADER_CHANGE_TIMEOUT, leader_changed).await.is_err() {
            tracing::info!("the cluster has not elected another leader yet");
        }
    }

    pub(crate) fn mark_removed(&self) {
        if let Err(error) = identity::mark_removed(&self.data_dir) {
            tracing::warn!(%error, "could not mark this node as removed in its data folder");
        }
    }

    /// Closes the connections of every node that was removed.
    pub(crate) async fn disconnect_removed(self, cancelled: CancellationToken) {
        let mut revisions = self.directory.changes().watch(Topic::Nodes);
        let mut disconnected = BTreeSet::new();
        loop {
            let state = self.directory.read_local();
            let removed: Vec<NodeId> = state.removed().filter(|node| !disconnected.contains(node)).collect();
            let delay = if removed.is_empty() { CHECK_INTERVAL } else { DISCONNECT_DELAY };
            tokio::select! {
                () = cancelled.cancelled() => return,
                () = tokio::time::sleep(delay) => {}
            }
            for node in removed {
                tracing::info!(%node, "a node was removed from the cluster; closing its connections");
                self.control.disconnect(node);
                self.media.disconnect(node);
                disconnected.insert(node);
            }
            tokio::select! {
                () = cancelled.cancelled() => return,
                changed = revisions.changed() => if changed.is_err() { return },
            }
        }
    }
}
