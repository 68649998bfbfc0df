//! Keeps this node registered with its cluster.

use std::sync::Arc;
use std::time::Duration;

use plenary_cluster::raft::{RaftNode, Registration};
use plenary_directory::changes::Topic;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::state::{Command, Rejection};
use tokio_util::sync::CancellationToken;

use super::advertised::Advertised;
use crate::workers::media_adapter::MediaAdapter;

/// The delay between attempts to register while the cluster has no leader.
const REGISTER_RETRY: Duration = Duration::from_millis(200);

/// The delay before a failed announcement of names or addresses is repeated.
const ANNOUNCE_RETRY: Duration = Duration::from_secs(1);

/// The response to the registration of a node that is no longer a member.
const REMOVED: ProposeError = ProposeError::Rejected(Rejection::NodeNotCurrent);

/// Registers at startup, and again whenever the cluster has declared the node down. Also announces changes of address
/// and host name.
pub(crate) struct Registrar {
    pub(crate) directory: Arc<RaftNode>,
    pub(crate) media: Arc<MediaAdapter>,
    pub(crate) advertised: Arc<Advertised>,
    pub(crate) registration: Registration,
    /// The name of this machine.
    pub(crate) host: String,
    /// This node's public URL, if configured.
    pub(crate) url: String,
}

impl Registrar {
    pub(crate) async fn run(self, cancelled: CancellationToken) -> anyhow::Result<()> {
        let (mut revisions, mut moves) = (self.directory.changes().watch(Topic::Nodes), self.advertised.changes());
        loop {
            if self.directory.must_register() {
                let Some(registered) = cancelled.run_until_cancelled(self.register_again()).await else {
                    return Ok(());
                };
                registered?;
            }
            if self.must_announce_host() {
                tokio::select! {
                    () = cancelled.cancelled() => return Ok(()),
                    () = self.announce_host() => {}
                }
            }
            if let Some(command) = self.due_move() {
                tokio::select! {
                    () = cancelled.cancelled() => return Ok(()),
                    moved = self.directory.propose(None, command) => if let Err(error) = moved {
                        tracing::debug!(%error, "could not announce this node's addresses yet");
                    }
                }
            }
            tokio::select! {
                () = cancelled.cancelled() => return Ok(()),
                changed = revisions.changed() => if changed.is_err() { return Ok(()) },
                () = tokio::time::sleep(ANNOUNCE_RETRY), if self.must_announce_host() || self.due_move().is_some() => {}
                changed = moves.changed() => if changed.is_err() { return Ok(()) },
            }
        }
    }

    /// A removed node looks like one that was declared down. It never returns from here, since
    /// [`Removals`](super::removal::Removals) stops it in order.
    async fn register_again(&self) -> anyhow::Result<()> {
        if !self.directory.read_local().is_removed(self.directory.id()) {
            tracing::warn!("the cluster declared this node down; registering again");
            let registered = tokio::select! {
                registered = self.register() => registered,
                () = self.directory.removed() => Err(REMOVED),
            };
            // The leader can reject the registration before this node has applied its removal.
            if registered != Err(REMOVED) {
                return Ok(registered?);
            }
        }
        std::future::pending().await
    }

    /// Returns the command that updates this node's addresses and host names in the directory, if they are outdated.
    fn due_move(&self) -> Option<Command> {
        let (state, (addresses, names)) = (self.directory.read_local(), self.advertised.current());
        let node = state.node(self.directory.id())?;
        let is_right = node.addresses == addresses && node.names == names;
        (!is_right).then_some(Command::MoveNode { node: node.id, addresses, names })
    }

    fn must_announce_host(&self) -> bool {
        let state = self.directory.read_local();
        state.node(self.directory.id()).is_some_and(|node| node.host != self.host || node.url != self.url)
    }

    /// Announces this machine's name and public URL. The command is rejected while any node still runs Plenary 0.1, and
    /// is retried until it succeeds.
    async fn announce_host(&self) {
        let command = Command::NameNode { node: self.directory.id(), host: self.host.clone(), url: self.url.clone() };
        if let Err(error) = self.directory.propose(None, command).await {
            tracing::debug!(%error, "could not announce this machine's name yet");
        }
    }

    /// Logs addresses that have changed while this node was stopped: they explain why the nodes had to find each other.
    fn log_new_addresses(&self) {
        let (state, (now, _)) = (self.directory.read_local(), self.advertised.current());
        if let Some(before) = state.node(self.directory.id()).map(|node| node.addresses.control)
            && before != now.control
        {
            tracing::info!(control = %now.control, %before, "this node has other addresses now");
        }
    }

    /// Retries until a leader has committed the registration.
    pub(crate) async fn register(&self) -> Result<(), ProposeError> {
        self.log_new_addresses();
        loop {
            let (addresses, _) = self.advertised.current();
            match self.directory.register(Registration { addresses, ..self.registration.clone() }).await {
                Ok(epoch) => {
                    self.media.set_epoch(epoch);
                    return Ok(());
                }
                // Retry silently, since `Connectivity` logs the cause.
                Err(ProposeError::Unavailable { .. }) => tokio::time::sleep(REGISTER_RETRY).await,
                // This node may have the fix for the leader's bug, and must stay to take over.
                Err(ProposeError::Rejected(Rejection::Panicked)) => tokio::time::sleep(ANNOUNCE_RETRY).await,
                Err(error) => return Err(error),
            }
        }
    }
}
