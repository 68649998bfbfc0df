//! How a client has reached this node: under a name that all nodes share, or through another node.

use axum::http::HeaderMap;
use axum::http::header::HOST;
use plenary_directory::model::{Node, NodeId};
use uuid::Uuid;

use crate::app::App;
use crate::http::origin::{Site, is_forwarded_from_https};

/// The first cluster version whose nodes serve `SITE/node/ID`.
pub(crate) const NODE_URLS_SINCE: u8 = 3;

/// The id by which two nodes refer to a forwarded connection.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ForwardedId(pub(crate) Uuid);

impl ForwardedId {
    /// Creates an id from the entry node's id and a random number.
    pub(crate) fn new(entry: NodeId) -> Self {
        Self(Uuid::from_u64_pair(entry.number(), Uuid::now_v7().as_u64_pair().1))
    }

    /// The entry node. The ids of Plenary 0.3 begin with a time instead, which is far larger than any node's id.
    pub(crate) fn entry(self) -> Option<NodeId> {
        Some(self.0.as_u64_pair().0).filter(|number| *number < 1 << 53).map(NodeId::new)
    }
}

/// The URL of the site, for a client that may be unable to use the addresses of nodes.
#[derive(Debug, Clone)]
pub(crate) struct SharedSite {
    url: String,
    pub(crate) is_secure: bool,
    pub(super) avoids_node_urls: bool,
}

impl SharedSite {
    /// Returns `None` if the client is to be given the addresses of nodes.
    pub(crate) fn of(app: &App, site: &Site, headers: &HeaderMap) -> Option<Self> {
        let is_secure = is_forwarded_from_https(headers);
        let is_behind_balancer = || {
            let own = app.directory().read_local().node(app.media().node().0).map(Node::http_host);
            headers.get(HOST).zip(own).is_some_and(|(host, own)| *host != own)
        };
        // With room affinity most joins are redirected, so they must not wait for an address that may be private.
        let is_needed = is_secure || app.services.loads.keeps_rooms_together() && is_behind_balancer();
        is_needed.then(|| Self { url: site.link(app, ""), is_secure, avoids_node_urls: false })
    }

    /// The URL at which the client reaches a node. `own` is the node's own URL, which is preferred if it is usable.
    pub(crate) fn node_url(&self, app: &App, node: u64, own: Option<String>) -> Option<String> {
        let state = app.directory().read_local();
        let is_usable = if self.avoids_node_urls && !app.clients.is_draining() {
            false
        } else if self.is_secure {
            own.as_ref().is_some_and(|url| url.starts_with("https://"))
        } else {
            // The site's URL may be just another name of this node, which is no way out of a drain.
            app.clients.is_draining() || state.node(NodeId::new(node)).is_some_and(|node| !node.url.is_empty())
        };
        if is_usable || state.cluster_version() < NODE_URLS_SINCE {
            return own;
        }
        Some(format!("{}/node/{node}", self.url))
    }
}
