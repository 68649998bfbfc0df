//! Replaces the cluster's keys on all nodes, one step at a time (`cluster/adr/0010-replacing-keys.md`).
//!
//! `plenary cluster replace-keys` generates the keys and orders each step from the node on its machine, which passes
//! the order on to the other nodes. Raft takes no part, so the keys never enter the log or a snapshot.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use plenary_directory::directory::Directory;
use plenary_directory::model::NodeId;
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::renewal::Renewal;
use crate::link::{Fingerprint, KeySet, LinkError, Step, close_revoked, request_tag};

/// The first cluster version in which all nodes can replace their keys.
const SINCE_CLUSTER_VERSION: u8 = 3;

/// After a revocation, the connections are checked at this interval, [`CHECKS`] times. A handshake that began before the
/// revocation can complete up to six seconds later.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
const CHECKS: u32 = 200;

/// What the log and `plenary cluster status` say between the first and the last step.
pub(crate) const UNFINISHED: &str = "a replacement of the cluster's keys has not finished, so this node still accepts \
    the old keys: unless `plenary cluster replace-keys` is still running, run it again";

/// A member of the cluster, and the key of the peer that responds in its name.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Member {
    pub(crate) node: NodeId,
    pub(crate) host: String,
    pub(crate) control: SocketAddr,
    /// The error says why the member does not respond.
    pub(crate) key: Result<Fingerprint, String>,
}

/// A member whose key the operator has confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipient {
    pub node: NodeId,
    pub control: SocketAddr,
    pub key: Fingerprint,
}

/// The order to take one step towards new keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    pub step: Step,
    pub keys: KeySet,
    /// All members, including the one that passes the order on.
    pub recipients: Vec<Recipient>,
}

/// This node's part in replacements.
pub(crate) struct KeyReplacement {
    directory: Arc<dyn Directory>,
    renewal: Arc<Renewal>,
    /// The confirmed keys of the last revocation.
    revoked: watch::Sender<Vec<Fingerprint>>,
}

impl KeyReplacement {
    pub(crate) fn new(directory: Arc<dyn Directory>, renewal: Arc<Renewal>) -> Self {
        Self { directory, renewal, revoked: watch::Sender::default() }
    }

    /// Lists all members with the keys that they present.
    pub(crate) async fn members(&self) -> Result<Vec<Member>, String> {
        let state = self.directory.read_linearizable().await.map_err(|error| error.to_string())?;
        let version = state.cluster_version();
        if version < SINCE_CLUSTER_VERSION {
            return Err(format!(
                "replacing the keys needs cluster version {SINCE_CLUSTER_VERSION}, and this cluster has version \
                 {version}: remove lost nodes, upgrade all others, and unset `max_cluster_version`"
            ));
        }
        let Renewal { identity, control: link, .. } = &*self.renewal;
        let ask = async |(node, control): (NodeId, SocketAddr)| {
            let key = if node == identity.node() { Ok(identity.key()) } else { link.key_of(node, control).await };
            Member { node, host: state.node(node).map(|node| node.host.clone()).unwrap_or_default(), control, key }
        };
        let addresses: Vec<_> =
            member_ids(&state).into_iter().filter_map(|node| Some((node, state.control_address(node)?))).collect();
        Ok(join_all(addresses.into_iter().map(ask)).await)
    }

    /// Makes every recipient take the step. The error names those that may not have taken it.
    pub(crate) async fn take_everywhere(self: &Arc<Self>, order: Order) -> Result<(), String> {
        let ids: BTreeSet<NodeId> = order.recipients.iter().map(|one| one.node).collect();
        // A node that joined just before the first step has only the old keys, and would be locked out.
        if order.step == Step::Use && !member_ids(&self.directory.read_local()).is_subset(&ids) {
            return Err("a node has joined the cluster meanwhile".to_owned());
        }
        let mut request = vec![request_tag::KEYS];
        serde_json::to_writer(&mut request, &order).map_err(|error| error.to_string())?;
        let (request, me) = (Bytes::from(request), self.renewal.identity.node());
        let send = async |Recipient { node, control, key }: Recipient| {
            let sent = self.renewal.control.call_pinned(node, control, key, request.clone()).await;
            sent.err().map(|reason| format!("node {node}: {reason}"))
        };
        let others: Vec<Recipient> = order.recipients.iter().copied().filter(|one| one.node != me).collect();
        let mut failures: Vec<String> = join_all(others.into_iter().map(send)).await.into_iter().flatten().collect();
        failures.extend(self.take(order).await.err().map(|reason| format!("node {me}: {reason}")));
        if failures.is_empty() { Ok(()) } else { Err(failures.join("; ")) }
    }

    /// Handles the order that another node passes on.
    pub(crate) async fn answer(self: &Arc<Self>, request: Bytes) -> Result<Bytes, String> {
        // The parser's message is left out, since it could quote a key.
        let order = serde_json::from_slice(&request[1..]).map_err(|_| "the request is malformed")?;
        self.take(order).await.map(|()| Bytes::new())
    }

    /// Takes the step on this node. It is on disk when this returns.
    async fn take(self: &Arc<Self>, order: Order) -> Result<(), String> {
        let this = Arc::clone(self);
        let taken = tokio::task::spawn_blocking(move || this.take_blocking(&order)).await;
        taken.map_err(|error| error.to_string())?.map_err(|error| match error {
            LinkError::Identity(error) => format!("{:#}", anyhow::Error::new(error)),
            LinkError::Bind { .. } => error.to_string(),
        })
    }

    fn take_blocking(&self, Order { step, keys, recipients }: &Order) -> Result<(), LinkError> {
        let Renewal { identity, folder, control, media, renewing } = &*self.renewal;
        let _renewing = renewing.lock();
        identity.replace_keys(folder, *step, keys)?;
        control.reload()?;
        media.reload()?;
        match step {
            Step::Accept => tracing::info!("replacing the cluster's keys: this node also accepts the new keys"),
            Step::Use => tracing::info!("replacing the cluster's keys: this node signs with the new keys"),
            Step::Revoke => {
                let confirmed: Vec<Fingerprint> = recipients.iter().map(|one| one.key).collect();
                close_revoked(identity, control, media, &confirmed);
                self.revoked.send_replace(confirmed);
                tracing::info!("replaced the cluster's keys: this node refuses the old keys");
            }
        }
        Ok(())
    }

    /// After each revocation, closes the connections whose handshakes were in progress. Runs until cancelled.
    pub(crate) async fn run(self: Arc<Self>, cancelled: CancellationToken) {
        let Renewal { identity, control, media, .. } = &*self.renewal;
        if identity.keys().is_being_replaced() {
            tracing::warn!("{UNFINISHED}");
        }
        let mut revoked = self.revoked.subscribe();
        let watch = async {
            while revoked.changed().await.is_ok() {
                for _ in 0..CHECKS {
                    tokio::time::sleep(CHECK_INTERVAL).await;
                    close_revoked(identity, control, media, &revoked.borrow());
                }
            }
        };
        cancelled.run_until_cancelled(watch).await;
    }
}

/// All nodes that were given the cluster's keys and were not removed, even if they have never registered.
fn member_ids(state: &State) -> BTreeSet<NodeId> {
    state.nodes().map(|node| node.id).chain(state.admitted().map(|(node, _)| node)).collect()
}

#[cfg(test)]
mod tests {
    use plenary_api::auth::{Keyring, operator};
    use plenary_directory::clock::Clock;
    use plenary_directory::local::Local;
    use plenary_directory::state::Command;

    use super::*;

    #[tokio::test]
    async fn the_audit_entry_of_a_replacement_is_readable_in_the_default_tenant() {
        let (directory, keyring) = (Local::single(Clock::system(), 1), Keyring::generate().unwrap());
        directory.propose_for(operator(&keyring).map(Arc::new), None, Command::RecordKeyReplacement).await.unwrap();
        let state = directory.read_local();
        let entry = state.audit(0).next_back().expect("an entry");
        assert_eq!((entry.tenant.as_str(), entry.action.as_str()), ("default", "cluster.replace_keys"));
        assert!(keyring.open(entry.subject, &entry.sealed).is_some_and(|actor| actor.contains("Operator")));
    }
}
