//! Copies objects between nodes, over one stream per object. A stream begins with a request and its response. The
//! content follows in parts, and an empty part marks the end. A stream that ends without it was interrupted.

use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{SinkExt, StreamExt, stream};
use plenary_api::ports::peers::PeerStream;
use plenary_api::ports::storage::Content;
use plenary_directory::model::ObjectId;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;
use tokio_util::codec::{Framed, LengthDelimitedCodec};

use super::ObjectStorage;
use super::backend::Fault;
use super::checksums::BLOCK;
use super::summary::Expected;

/// The maximum size of a part.
const MAX_PART: usize = 1 << 20;

/// How long another node may leave a part unread while this node is short of memory for transfers.
const PATIENCE: Duration = Duration::from_secs(2);

/// The first message of a stream.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Request {
    /// Store an object.
    Write { object: ObjectId, size: Option<u64> },
    /// Send a range of an object.
    Read {
        object: ObjectId,
        start: u64,
        end: u64,
        /// If set, send only verified content. Nodes of release 0.2.0 neither send nor read this field.
        #[serde(default)]
        expected: Option<Expected>,
    },
    /// Say whether the bucket has an object.
    FindInBucket { object: ObjectId },
    /// List the objects that are known to be missing or damaged.
    Inspect,
    /// Forget the damage of an object, which was written anew.
    Resolve { object: ObjectId },
}

/// The response to a request. A write gets a second response when it is complete.
type Answer = Result<(), Fault>;

type Frames = Framed<PeerStream, LengthDelimitedCodec>;

fn frames(stream: PeerStream) -> Frames {
    LengthDelimitedCodec::builder().max_frame_length(MAX_PART).new_framed(stream)
}

async fn send(frames: &mut Frames, message: &impl Serialize) -> Result<(), Fault> {
    let text = serde_json::to_vec(message).map_err(Fault::failed)?;
    frames.send(Bytes::from(text)).await.map_err(Fault::failed)
}

async fn receive<T: DeserializeOwned>(frames: &mut Frames) -> Result<T, Fault> {
    let frame = frames.next().await.ok_or_else(|| Fault::failed("the other node has closed the stream"))?;
    serde_json::from_slice(&frame.map_err(Fault::failed)?).map_err(Fault::failed)
}

/// Writes an object to another node.
pub(super) struct PeerWriter(Frames);

impl PeerWriter {
    pub(super) async fn begin(stream: PeerStream, object: ObjectId, size: Option<u64>) -> Result<Self, Fault> {
        let mut frames = frames(stream);
        send(&mut frames, &Request::Write { object, size }).await?;
        receive::<Answer>(&mut frames).await??;
        Ok(Self(frames))
    }

    pub(super) async fn write(&mut self, part: &Bytes) -> Result<(), Fault> {
        for start in (0..part.len()).step_by(MAX_PART) {
            let sent = self.0.feed(part.slice(start..part.len().min(start + MAX_PART))).await;
            if let Err(error) = sent {
                // Prefer the error in the response, which may say why the other node refuses more data.
                let said = receive::<Answer>(&mut self.0).await;
                return Err(said.and_then(|answer| answer).err().unwrap_or_else(|| Fault::failed(error)));
            }
        }
        Ok(())
    }

    pub(super) async fn finish(mut self) -> Result<(), Fault> {
        // If sending the end marker fails, the response gives the reason.
        let ended = self.0.send(Bytes::new()).await;
        receive::<Answer>(&mut self.0).await?.and_then(|()| ended.map_err(Fault::failed))
    }
}

/// Reads a range of an object from another node.
pub(super) async fn read(
    stream: PeerStream,
    object: ObjectId,
    expected: Option<Expected>,
    range: Range<u64>,
) -> Result<Content, Fault> {
    let mut frames = frames(stream);
    send(&mut frames, &Request::Read { object, start: range.start, end: range.end, expected }).await?;
    receive::<Answer>(&mut frames).await??;
    let parts = stream::try_unfold(frames, |mut frames| async move {
        match frames.next().await.transpose()? {
            Some(part) if part.is_empty() => Ok(None),
            Some(part) => Ok(Some((part.freeze(), frames))),
            None => Err(io::Error::from(io::ErrorKind::UnexpectedEof)),
        }
    });
    Ok(parts.boxed())
}

/// Checks that another node finds an object in its bucket.
pub(super) async fn find_in_bucket(stream: PeerStream, object: ObjectId) -> Result<(), Fault> {
    let mut frames = frames(stream);
    send(&mut frames, &Request::FindInBucket { object }).await?;
    receive::<Answer>(&mut frames).await?
}

/// Asks another node for [`ObjectStorage::inspect`]. Nodes before release 0.4 close the stream.
pub(super) async fn inspect(stream: PeerStream) -> Result<BTreeSet<ObjectId>, Fault> {
    let mut frames = frames(stream);
    send(&mut frames, &Request::Inspect).await?;
    receive(&mut frames).await
}

/// Tells another node that an object is intact again.
pub(super) async fn resolve(stream: PeerStream, object: ObjectId) -> Result<(), Fault> {
    let mut frames = frames(stream);
    send(&mut frames, &Request::Resolve { object }).await?;
    receive(&mut frames).await
}

/// Serves another node's request.
pub(super) async fn serve(storage: &ObjectStorage, stream: PeerStream) {
    let mut frames = frames(stream);
    let served = match receive(&mut frames).await {
        Ok(Request::Write { object, size }) => take(storage, &mut frames, object, size).await,
        Ok(Request::Read { object, start, end, expected }) => {
            give(storage, &mut frames, object, expected, start..end).await
        }
        Ok(Request::FindInBucket { object }) => {
            let answer: Answer = match &storage.bucket {
                Some(bucket) => bucket.backend.read(object, 0..0).await.map(drop),
                None => Err(Fault::failed("it has no `storage.bucket.name`")),
            };
            send(&mut frames, &answer).await
        }
        Ok(Request::Inspect) => send(&mut frames, &storage.inspect().await).await,
        Ok(Request::Resolve { object }) => {
            storage.findings.resolve(object);
            send(&mut frames, &()).await
        }
        Err(fault) => Err(fault),
    };
    if let Err(fault) = served {
        tracing::debug!(%fault, "could not transfer an object to or from another node");
    }
}

fn answer_to<T>(result: &Result<T, Fault>) -> Answer {
    result.as_ref().map_or_else(|fault| Err(fault.clone()), |_| Ok(()))
}

async fn take(storage: &ObjectStorage, frames: &mut Frames, object: ObjectId, size: Option<u64>) -> Result<(), Fault> {
    let backend = &storage.disk.backend;
    let _lease = storage.transfers.reserve(backend.memory_of_write(size));
    let begun = backend.write(object, size);
    send(frames, &answer_to(&begun)).await?;
    let mut writer = begun?;
    let written = loop {
        let part = frames.next().await.ok_or_else(|| Fault::failed("the other node aborted the transfer"))?;
        let part = part.map_err(Fault::failed)?.freeze();
        if part.is_empty() {
            break writer.finish().await;
        }
        if let Err(fault) = writer.write(&part).await {
            break Err(fault);
        }
    };
    send(frames, &written).await?;
    written
}

async fn give(
    storage: &ObjectStorage,
    frames: &mut Frames,
    object: ObjectId,
    expected: Option<Expected>,
    range: Range<u64>,
) -> Result<(), Fault> {
    // A part is in memory twice: as a frame, and as QUIC's copy until it is acknowledged.
    let _lease = storage.transfers.reserve(2 * range.end.saturating_sub(range.start).min(BLOCK as u64));
    let found = storage.open_here(object, expected, range).await;
    send(frames, &answer_to(&found)).await?;
    let mut content = found?;
    while let Some(part) = content.next().await {
        // Flush each part, so that the reader gets all blocks before a damaged one.
        let mut sending = pin!(frames.send(part.map_err(Fault::failed)?));
        loop {
            match timeout(PATIENCE, &mut sending).await {
                Ok(sent) => break sent.map_err(Fault::failed)?,
                // The reader of verified content asks again for the rest. Unverified content is for a new copy.
                Err(_) if expected.is_some() && storage.transfers.is_reserve_strained() => return Err(Fault::silent()),
                Err(_) => {}
            }
        }
    }
    frames.send(Bytes::new()).await.map_err(Fault::failed)
}
