//! Serves the backup socket. Only the node's user can connect, and that user can read the keys and the state anyway.

use std::io::{self, BufWriter, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::BoxStream;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::auth::Keyring;
use plenary_api::ports::storage::{Content, Storage};
use plenary_cluster::raft::write_state;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::record::{decode, encode};
use plenary_directory::state::State;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio::task::{JoinSet, spawn_blocking};
use tokio_util::sync::CancellationToken;

use super::manifest::{Entry, Manifest};
use super::socket::{self, Frames, Request};
use crate::link::Identity;
use crate::storage::ObjectStorage;

/// The delay after a failed `accept`.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// How many parts of the encoded state may wait to be sent. Each has about 256 KiB.
const QUEUED_PARTS: usize = 4;

/// The parts of the node that a backup reads.
pub(crate) struct BackupServer {
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) storage: ObjectStorage,
    pub(crate) identity: Arc<Identity>,
    pub(crate) keyring: Arc<Keyring>,
    pub(crate) clock: Clock,
}

impl BackupServer {
    /// Listens until cancelled.
    pub(crate) async fn run(self, data_dir: PathBuf, cancelled: CancellationToken) {
        let path = socket::path(&data_dir);
        match listen(&path) {
            Ok(listener) => drop(cancelled.run_until_cancelled(Arc::new(self).accept(listener)).await),
            // The node can serve meetings without this socket.
            Err(error) => tracing::warn!(%error, path = %path.display(), "this node can't be used for backups"),
        }
        cancelled.cancelled().await;
        let _ = std::fs::remove_file(&path);
    }

    async fn accept(self: Arc<Self>, listener: UnixListener) {
        let mut connections = JoinSet::new();
        loop {
            tokio::select! {
                Some(_) = connections.join_next() => {}
                accepted = listener.accept() => match accepted {
                    Ok((stream, _)) => drop(connections.spawn(Arc::clone(&self).serve(stream))),
                    // The process is probably out of file descriptors.
                    Err(_) => tokio::time::sleep(ACCEPT_RETRY).await,
                }
            }
        }
    }

    /// Answers requests until the connection closes. The command reports any errors to the operator.
    async fn serve(self: Arc<Self>, stream: UnixStream) -> io::Result<()> {
        let (mut frames, mut kept) = (socket::frames(stream), None);
        while let Some(frame) = frames.try_next().await? {
            let content = self.answer(&frame, &mut frames, &mut kept).await;
            let has_failed = content.is_err();
            let content = content.unwrap_or_else(|error| stream::iter([Err(io::Error::other(error))]).boxed());
            socket::respond(&mut frames, content).await?;
            // The rest of a refused upload must not be taken for requests.
            if has_failed {
                break;
            }
        }
        Ok(())
    }

    async fn answer(
        &self,
        request: &[u8],
        frames: &mut Frames,
        kept: &mut Option<Arc<State>>,
    ) -> anyhow::Result<Content> {
        match decode(request)? {
            Request::Manifest => {
                let state = self.directory.read_linearizable().await?;
                *kept = Some(Arc::clone(&state));
                self.manifest(state).await
            }
            Request::State => Ok(encoded(kept.take().ok_or_else(|| anyhow::anyhow!("request a manifest first"))?)),
            Request::Object(Entry { meeting, file, object }) => {
                // The copies may have moved since the manifest was made. If the object was deleted, its content may
                // still be there for a moment, which saves the backup another pass.
                let state = self.directory.read_local();
                let object = state.object(meeting, file).filter(|now| now.id == object.id).cloned().unwrap_or(object);
                drop(state);
                let size = object.size;
                Ok(self.storage.read(object, 0..size).await?)
            }
            Request::Unreadable(meeting) => {
                let survey = self.storage.survey(meeting, Vec::new()).await;
                let state = self.directory.read_local();
                let entry = |meeting, file| Some(Entry { meeting, file, object: state.object(meeting, file)?.clone() });
                let entries: Vec<Entry> = survey.unreadable().filter_map(|one| entry(one.meeting, one.file)).collect();
                Ok(stream::iter([Ok(Bytes::from(encode(&entries)))]).boxed())
            }
            Request::PutBack(Entry { meeting, file, .. }) => {
                self.storage.put_back(meeting, file, upload(frames)).await?;
                Ok(stream::empty().boxed())
            }
        }
    }

    async fn manifest(&self, state: Arc<State>) -> anyhow::Result<Content> {
        let mut manifest = Manifest {
            cluster: self.identity.cluster().as_u128(),
            time: self.clock.now(),
            release: env!("CARGO_PKG_VERSION").to_owned(),
            keys: self.identity.keys().to_json(),
            keyring: self.keyring.to_bytes(),
            objects: Vec::new(),
            missing: Vec::new(),
        };
        let record = spawn_blocking(move || {
            let entries =
                state.objects().map(|(meeting, file, object)| Entry { meeting, file, object: object.clone() });
            manifest.objects = entries.collect();
            encode(&manifest)
        });
        Ok(stream::iter([Ok(Bytes::from(record.await?))]).boxed())
    }
}

/// The content that follows a request.
fn upload(frames: &mut Frames) -> BoxStream<'_, io::Result<Bytes>> {
    stream::try_unfold(frames, |frames| async move { Ok(socket::next_part(frames).await?.map(|part| (part, frames))) })
        .boxed()
}

fn listen(path: &Path) -> io::Result<UnixListener> {
    // A killed process leaves its socket file behind.
    let _ = std::fs::remove_file(path);
    let listener = UnixListener::bind(path)?;
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o600))?;
    Ok(listener)
}

/// Encodes a state on another thread, as fast as the result is read.
fn encoded(state: Arc<State>) -> Content {
    let (sender, parts) = mpsc::channel(QUEUED_PARTS);
    let writing = spawn_blocking(move || {
        let mut to = BufWriter::new(PartSender(sender));
        write_state(&state, &mut to).and_then(|()| to.flush())
    });
    let parts = stream::try_unfold((parts, writing), |(mut parts, writing)| async move {
        match parts.recv().await {
            Some(part) => Ok(Some((part, (parts, writing)))),
            None => writing.await?.map(|()| None),
        }
    });
    parts.boxed()
}

/// Passes the bytes that a blocking thread writes to an asynchronous task.
struct PartSender(mpsc::Sender<Bytes>);

impl Write for PartSender {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.blocking_send(Bytes::copy_from_slice(bytes)).map_err(|_| io::ErrorKind::BrokenPipe)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
