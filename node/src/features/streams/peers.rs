//! Requests to the other nodes. They have their own connection, so that segments never delay consensus.

use std::time::Duration;

use bytes::Bytes;
use futures_util::{SinkExt, StreamExt};
use plenary_api::ports::peers::PeerStream;
use plenary_directory::model::NodeId;
use plenary_directory::state::StreamId;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;
use tokio_util::codec::{Framed, LengthDelimitedCodec};

use super::assign::Offer;
use super::playlist::Playlist;
use super::{SIZES, Streamer};

/// A later segment is of no use to players, and a cache would blame this node for the silence of the other.
const FILE_TIMEOUT: Duration = Duration::from_secs(2);

/// A node's first offer includes a trial of its ffmpeg.
const TIMEOUT: Duration = Duration::from_secs(4);

/// `link` is the digest of a watch link. If a node lacks or refuses something, the stream ends without a response.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Request {
    Offer,
    /// A file in the folder of an encoder.
    File {
        link: u128,
        path: String,
    },
    /// Unless the playlist has ended, a frame follows for each size of its last segment.
    Store {
        link: u128,
        playlist: Playlist,
    },
    Playlist {
        link: u128,
        stream: Option<StreamId>,
    },
    Segment {
        link: u128,
        name: String,
    },
}

impl Streamer {
    pub(super) async fn offer_of(&self, node: NodeId) -> Offer {
        let offer =
            self.ask(node, Request::Offer, Vec::new()).await.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        offer.unwrap_or_else(|| Err("does not respond".to_owned()))
    }

    pub(super) async fn playlist_of(&self, node: NodeId, link: u128, stream: Option<StreamId>) -> Option<Playlist> {
        serde_json::from_slice(&self.ask(node, Request::Playlist { link, stream }, Vec::new()).await?).ok()
    }

    /// Returns whether the holder has accepted the playlist.
    pub(super) async fn store_on(&self, node: NodeId, link: u128, playlist: Playlist, files: Vec<Bytes>) -> bool {
        self.ask(node, Request::Store { link, playlist }, files).await.is_some()
    }

    pub(super) async fn ask(&self, node: NodeId, request: Request, files: Vec<Bytes>) -> Option<Bytes> {
        if node == self.node {
            return self.answer(request, files).await;
        }
        let exchange = async {
            let mut frames = Framed::new(self.peers.open(node).await.ok()?, LengthDelimitedCodec::new());
            frames.send(Bytes::from(serde_json::to_vec(&request).ok()?)).await.ok()?;
            for file in files {
                frames.send(file).await.ok()?;
            }
            Some(frames.next().await?.ok()?.freeze())
        };
        timeout(if matches!(request, Request::Offer) { TIMEOUT } else { FILE_TIMEOUT }, exchange).await.ok()?
    }

    /// Serves another node's request.
    pub(crate) async fn serve(&self, stream: PeerStream) {
        let mut frames = Framed::new(stream, LengthDelimitedCodec::new());
        let exchange = async {
            let request = serde_json::from_slice(&frames.next().await?.ok()?).ok()?;
            let has_files = matches!(&request, Request::Store { playlist, .. } if !playlist.is_ended);
            let mut files = Vec::new();
            while has_files && files.len() < SIZES.len() {
                // A frame would keep the whole read buffer in memory.
                files.push(Bytes::copy_from_slice(&frames.next().await?.ok()?));
            }
            frames.send(self.answer(request, files).await?).await.ok()
        };
        // The other node notices a failure itself.
        let _ = timeout(TIMEOUT, exchange).await;
    }

    async fn answer(&self, request: Request, files: Vec<Bytes>) -> Option<Bytes> {
        let state = || self.directory.read_local();
        match request {
            Request::Offer => serde_json::to_vec(&self.offer().await).ok().map(Bytes::from),
            Request::File { link, path } => self.read_here(link, &path).await.map(Bytes::from),
            Request::Store { link, playlist } => self.store.add(&state(), link, playlist, files).then(Bytes::new),
            Request::Playlist { link, stream } => {
                serde_json::to_vec(&self.store.playlist(&state(), link, stream)?).ok().map(Bytes::from)
            }
            Request::Segment { link, name } => self.store.segment(&state(), link, &name),
        }
    }
}
