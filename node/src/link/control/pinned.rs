//! Requests that only the holder of one private key may read. A certificate is not enough for them, because anyone with
//! the CA's key can issue one for any node.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use plenary_directory::model::NodeId;
use quinn::{ClientConfig, Connection};

use super::{ControlLink, exchange};
use crate::link::accept::peer_key;
use crate::link::pki::Fingerprint;
use crate::link::race;

/// The timeout of the handshake, and then of the request. Together they fit into one request of the admin socket.
const TIMEOUT: Duration = Duration::from_secs(4);

impl ControlLink {
    /// The fingerprint of the key of the peer that responds as `node`.
    pub(crate) async fn key_of(&self, node: NodeId, address: SocketAddr) -> Result<Fingerprint, String> {
        peer_key(&self.connect_anew(node, address).await?).ok_or_else(|| "it sent no certificate".to_owned())
    }

    /// Sends `request` to `node`, but only if the handshake proves that the peer holds `key`.
    pub(crate) async fn call_pinned(
        &self,
        node: NodeId,
        address: SocketAddr,
        key: Fingerprint,
        request: Bytes,
    ) -> Result<Bytes, String> {
        let connection = self.connect_anew(node, address).await?;
        if peer_key(&connection) != Some(key) {
            return Err(format!("the peer at {} does not have the confirmed key", race::remote(&connection)));
        }
        let asked = async {
            let (send, recv) = connection.open_bi().await.map_err(|error| error.to_string())?;
            exchange(send, recv, request).await.map_err(|error| error.to_string())?
        };
        tokio::time::timeout(TIMEOUT, asked).await.map_err(|_| format!("no response from {address}"))?
    }

    /// Opens a separate connection, since an open one shows the key that the peer had before its last renewal.
    async fn connect_anew(&self, node: NodeId, address: SocketAddr) -> Result<Connection, String> {
        let address = self.target(node).current().map_or(address, |(_, open)| race::remote(&open));
        let client = ClientConfig::clone(&self.dialler.client.load());
        let connecting = self.dialler.endpoint.connect_with(client, address, &self.identity.server_name(node));
        match tokio::time::timeout(TIMEOUT, connecting.map_err(|error| error.to_string())?).await {
            Ok(connected) => connected.map_err(|error| error.to_string()),
            Err(_) => Err(format!("no response from {address}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::link::Roster;
    use crate::link::testing::{ANY_PORT, Cluster, Echo};

    #[tokio::test]
    async fn a_certificate_for_the_right_node_is_not_enough_to_receive_a_pinned_request() {
        let (cluster, node) = (Cluster::new(), NodeId::new(2));
        let member = cluster.node(2);
        let [caller, real, impostor] = [cluster.node(1), Arc::clone(&member), cluster.node(2)].map(|identity| {
            let link = ControlLink::bind(ANY_PORT, identity, Roster::default()).unwrap();
            link.serve(Arc::new(Echo::default()));
            link
        });
        let [real, impostor] = [&real, &impostor].map(|link| link.local_address().unwrap());
        let call = |address| caller.call_pinned(node, address, member.key(), Bytes::from("keys"));
        assert_eq!(call(real).await, Ok(Bytes::from("1:keys")));
        assert!(call(impostor).await.unwrap_err().contains("does not have the confirmed key"));
        assert_eq!(caller.key_of(node, real).await, Ok(member.key()));
        assert_ne!(caller.key_of(node, impostor).await.unwrap(), member.key());
    }
}
