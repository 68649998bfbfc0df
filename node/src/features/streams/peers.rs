//! Requests to the other nodes. They have their own connection, so that segments never delay consensus.

use std::time::Duration;

use bytes::Bytes;
use futures_util::{SinkExt, StreamExt};
use plenary_api::ports::peers::PeerStream;
use plenary_directory::model::NodeId;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;
use tokio_util::codec::{Framed, LengthDelimitedCodec};

use super::Streamer;
use super::assign::Offer;

/// A later segment is of no use to players, and a cache would blame this node for the silence of the other.
const FILE_TIMEOUT: Duration = Duration::from_secs(2);

/// A node's first offer includes a trial of its ffmpeg.
const TIMEOUT: Duration = Duration::from_secs(4);

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Request {
    Offer,
    /// For a missing file, the stream ends without a response.
    File {
        /// The digest of the viewer's watch link.
        link: u128,
        path: String,
    },
}

impl Streamer {
    pub(super) async fn offer_of(&self, node: NodeId) -> Offer {
        let offer = self.ask(node, Request::Offer).await.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        offer.unwrap_or_else(|| Err("does not respond".to_owned()))
    }

    pub(super) async fn ask(&self, node: NodeId, request: Request) -> Option<Bytes> {
        if node == self.node {
            return self.answer(request).await;
        }
        let exchange = async {
            let mut frames = Framed::new(self.peers.open(node).await.ok()?, LengthDelimitedCodec::new());
            frames.send(Bytes::from(serde_json::to_vec(&request).ok()?)).await.ok()?;
            Some(frames.next().await?.ok()?.freeze())
        };
        timeout(if matches!(request, Request::Offer) { TIMEOUT } else { FILE_TIMEOUT }, exchange).await.ok()?
    }

    /// Serves another node's request.
    pub(crate) async fn serve(&self, stream: PeerStream) {
        let mut frames = Framed::new(stream, LengthDelimitedCodec::new());
        let exchange = async {
            let request = serde_json::from_slice(&frames.next().await?.ok()?).ok()?;
            frames.send(self.answer(request).await?).await.ok()
        };
        // The other node notices a failure itself.
        let _ = timeout(TIMEOUT, exchange).await;
    }

    async fn answer(&self, request: Request) -> Option<Bytes> {
        let response = match request {
            Request::Offer => serde_json::to_vec(&self.offer().await).ok(),
            Request::File { link, path } => self.read_here(link, &path).await,
        };
        response.map(Bytes::from)
    }
}
