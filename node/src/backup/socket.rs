//! The protocol of the backup socket, a Unix socket in the data folder, and its client.
//!
//! All messages are frames with a length prefix. A request is one frame with a record. A response is a series of frames
//! with data, followed by an end marker or an error. The first byte of each frame says which of these it is. The content
//! of an upload follows its request in the same form.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use bytes::{Buf, Bytes};
use futures_util::{SinkExt, StreamExt, TryStreamExt, stream};
use plenary_api::ports::storage::Content;
use plenary_directory::format::enum_layout;
use plenary_directory::model::MeetingId;
use plenary_directory::record::{decode, encode};
use tokio::net::UnixStream;
use tokio::time::timeout;
use tokio_util::codec::{Framed, LengthDelimitedCodec};

use super::manifest::{Entry, Manifest};
use crate::data_folder;

/// How long the node may send nothing. This is longer than the node retries a request to its bucket.
const SILENCE_TIMEOUT: Duration = Duration::from_mins(5);

/// The maximum size of the data in a frame, in bytes.
const MAX_PART: usize = 1 << 20;

const UNREADABLE_RESPONSE: &str = "the node's response can't be read; run the same version of `plenary` as the node";

const DATA: u8 = 0;
const END: u8 = 1;
const ERROR: u8 = 2;

pub(super) type Frames = Framed<UnixStream, LengthDelimitedCodec>;

/// A request to the node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Request {
    /// Returns the manifest of the current state. The node keeps that state until the connection closes.
    Manifest,
    /// Returns the state of the manifest that this connection has requested.
    State,
    /// Returns the content of an object.
    Object(Entry),
    /// Returns the entries of the objects that can't be read, in one meeting or in all.
    Unreadable(Option<MeetingId>),
    /// Uploads the content of such an object.
    PutBack(Entry),
}

enum_layout!(Request { 0: Manifest, 1: State, 2: Object(entry), 3: Unreadable(meeting), 4: PutBack(entry) });

/// The path of the socket.
pub(super) fn path(data_dir: &Path) -> PathBuf {
    data_dir.join("backup.sock")
}

pub(super) fn frames(stream: UnixStream) -> Frames {
    LengthDelimitedCodec::builder().new_framed(stream)
}

/// Sends a response or an upload.
pub(super) async fn respond(frames: &mut Frames, mut content: Content) -> io::Result<()> {
    let frame = |kind: u8, rest: &[u8]| Bytes::from([&[kind], rest].concat());
    loop {
        match content.next().await {
            Some(Ok(data)) => {
                for part in data.chunks(MAX_PART) {
                    frames.feed(frame(DATA, part)).await?;
                }
            }
            Some(Err(error)) => return frames.send(frame(ERROR, error.to_string().as_bytes())).await,
            None => return frames.send(frame(END, &[])).await,
        }
    }
}

/// A connection to the node on this machine.
pub(super) struct Connection(Frames);

impl Connection {
    pub(super) async fn open(data_dir: &Path) -> io::Result<Self> {
        let path = path(data_dir);
        let stream = UnixStream::connect(&path).await.map_err(|error| {
            let shown = data_dir.display();
            io::Error::other(if error.kind() == io::ErrorKind::PermissionDenied {
                data_folder::denied(&path)
            } else if data_folder::is_in_use(data_dir) {
                format!("the node on {shown} is still starting, or is older than Plenary 0.3 and can't be backed up")
            } else {
                format!(
                    "no node runs on {shown} ({error}); start it, or select another one with --data-dir or --config"
                )
            })
        })?;
        Ok(Self(frames(stream)))
    }

    /// The manifest of a state that contains every change that was acknowledged before this call.
    pub(super) async fn manifest(&mut self) -> anyhow::Result<Manifest> {
        let record = self.ask(&Request::Manifest).await.context("the node can't provide the cluster's state")?;
        decode(&record).context(UNREADABLE_RESPONSE)
    }

    pub(super) async fn unreadable(&mut self, meeting: Option<MeetingId>) -> anyhow::Result<Vec<Entry>> {
        decode(&self.ask(&Request::Unreadable(meeting)).await?).context(UNREADABLE_RESPONSE)
    }

    pub(super) async fn put_back(mut self, entry: Entry, content: Content) -> io::Result<()> {
        self.send(&Request::PutBack(entry)).await?;
        let sent = respond(&mut self.0, content).await;
        // If the node has stopped reading, its response says why.
        next_part(&mut self.0).await.and(sent)
    }

    async fn ask(&mut self, request: &Request) -> io::Result<Vec<u8>> {
        self.send(request).await?;
        let mut record = Vec::new();
        while let Some(part) = next_part(&mut self.0).await? {
            record.extend_from_slice(&part);
        }
        Ok(record)
    }

    /// The response to a request, as a stream.
    pub(super) async fn into_content(mut self, request: &Request) -> io::Result<Content> {
        self.send(request).await?;
        let parts = stream::try_unfold(self, |mut connection| async move {
            Ok(next_part(&mut connection.0).await?.map(|part| (part, connection)))
        });
        Ok(parts.boxed())
    }

    async fn send(&mut self, request: &Request) -> io::Result<()> {
        self.0.send(Bytes::from(encode(request))).await
    }
}

/// The next data of a response or an upload; `None` at its end.
pub(super) async fn next_part(frames: &mut Frames) -> io::Result<Option<Bytes>> {
    let frame = timeout(SILENCE_TIMEOUT, frames.try_next()).await;
    let frame = frame.map_err(|_| io::Error::other("the node does not respond"))??;
    let mut frame = frame.ok_or_else(|| io::Error::other("the node has stopped"))?.freeze();
    match frame.try_get_u8() {
        Ok(DATA) => Ok(Some(frame)),
        Ok(END) => Ok(None),
        Ok(_) | Err(_) => Err(io::Error::other(String::from_utf8_lossy(&frame).into_owned())),
    }
}
