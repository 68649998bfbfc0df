//! Encodes live streams (`api/adr/0021-live-streams.md`).
//!
//! ```text
//!        ┌► mixer ───────────────────────────┐            ┌► segments ─► holders ─► any node ─► CDN
//! tap ───┤                                   ├► encoder ──┤
//!        └► a decoder per tile ─► picture ───┘            └► FLV ─► a connection per RTMP target
//! ```
//!
//! The encoder runs for as long as the stream stays on this node, and always gets the same format. Decoders come and go.
//! [`slides`] have no track, so this node draws their picture.

mod assign;
mod cast;
mod decoder;
mod encoder;
mod files;
mod packager;
mod peers;
mod playlist;
mod production;
mod scene;
mod slides;
mod store;
mod studio;
mod supervise;
mod target;
#[cfg(test)]
mod tests;
mod tile;
pub(crate) mod trial;
mod workspace;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt, TryFutureExt};
use plenary_api::auth::SigningSecrets;
use plenary_api::ports::encoders::Encoders;
use plenary_api::ports::peers::Peers;
use plenary_api::ports::storage::Storage;
use plenary_api::room_bus::RoomBus;
use plenary_api::settings::ReceiverRules;
use plenary_directory::changes::Topic;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, NodeId};
use plenary_directory::state::{State, Stream, StreamId};
use tokio_util::sync::CancellationToken;

pub(crate) use self::files::FileCache;
pub(crate) use self::store::Store;
use crate::config::Config;
use crate::ffmpeg::ScratchFolder;
use crate::ffmpeg::layout::Canvas;
use crate::ticks;
use crate::workers::tap::Taps;

const CANVAS: Canvas = Canvas { width: 1_280, height: 720 };

/// The height of each size, and its maximum bitrate in kbit/s.
const SIZES: [(u32, u32); 2] = [(CANVAS.height, 2_500), (CANVAS.height / 2, 700)];
const AUDIO_KBPS: u32 = 128;

/// How often the leader and the supervisors check the streams.
const TICK: Duration = Duration::from_millis(250);

/// How often expired files are freed when nobody requests new ones.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(10);

/// The length of a problem in the directory, in characters.
const PROBLEM_MAX: usize = 300;

pub(crate) struct Streamer {
    pub(crate) node: NodeId,
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) clock: Clock,
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) taps: Taps,
    pub(crate) storage: Arc<dyn Storage>,
    pub(crate) room_bus: RoomBus,
    pub(crate) secrets: SigningSecrets,
    pub(crate) settings: Settings,
    pub(crate) cache: FileCache,
    pub(crate) store: Store,
}

pub(crate) struct Settings {
    /// Holds a folder for each stream. Nothing else may use it.
    folder: PathBuf,
    max_streams: usize,
    spare_cores: f64,
    /// The memory limit of each process.
    memory_bytes: u64,
    rules: ReceiverRules,
}

/// One assignment of a stream to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Task {
    meeting: MeetingId,
    stream: StreamId,
    epoch: u64,
}

impl Settings {
    pub(crate) fn from_config(config: &Config) -> Self {
        Self {
            folder: config.storage_parent().join("streams"),
            max_streams: config.streaming.node_streams as usize,
            spare_cores: f64::from(config.streaming.spare_cpu_percent) / 100.0,
            memory_bytes: u64::from(config.streaming.memory_mb) * 1_000_000,
            rules: config.webhooks.receiver_rules(),
        }
    }
}

impl Task {
    const fn of(stream: &Stream) -> Self {
        Self { meeting: stream.meeting, stream: stream.id, epoch: stream.encoder.epoch }
    }

    /// The stream, unless it has stopped or was reassigned.
    fn find(self, state: &State) -> Option<&Stream> {
        state.stream(self.meeting).filter(|stream| Self::of(stream) == self)
    }

    fn has_stopped(self, state: &State) -> bool {
        state.stream(self.meeting).is_none_or(|stream| stream.id != self.stream)
    }

    fn prefix(self) -> String {
        playlist::prefix(self.stream, self.epoch)
    }
}

impl Streamer {
    /// Runs until cancelled.
    pub(crate) async fn run(self: Arc<Self>, cancelled: CancellationToken) {
        // Deletes the files left by a killed process.
        drop(ScratchFolder(self.settings.folder.clone()));
        cancelled.run_until_cancelled(async { tokio::join!(self.lead(), self.encode_assigned()) }).await;
    }

    async fn encode_assigned(self: &Arc<Self>) {
        let mut changes = self.directory.changes().watch(Topic::Streams);
        let (mut running, mut started) = (FuturesUnordered::new(), BTreeSet::new());
        let mut had_quorum = true;
        loop {
            let assigned: BTreeSet<Task> = self.own(&self.directory.read_local()).map(Task::of).collect();
            running.extend(assigned.difference(&started).map(|task| self.supervise(*task)));
            started = assigned;
            metrics::gauge!("plenary_streams_encoded").set(running.len() as f64);
            self.store.expire(&self.directory.read_local());
            tokio::select! {
                Ok(()) = changes.changed() => {}
                Some(()) = running.next() => {}
                () = ticks::next(CLEANUP_INTERVAL) => {
                    self.cache.expire();
                    // One check alone could meet an election.
                    let has_quorum = self.directory.status().quorum;
                    if !has_quorum && !had_quorum {
                        self.store.expire_silent();
                    }
                    had_quorum = has_quorum;
                }
            }
        }
    }

    fn own<'s>(&self, state: &'s State) -> impl Iterator<Item = &'s Stream> {
        state.streams().filter(|stream| stream.encoder.node == self.node)
    }
}

impl Encoders for Streamer {
    fn choose(&self) -> BoxFuture<'_, Result<NodeId, String>> {
        self.find_node(None)
            .inspect_err(|problem| tracing::info!(problem, "no node can encode a new live stream"))
            .boxed()
    }

    fn read(&self, link: u128, meeting: MeetingId, file: String) -> BoxFuture<'_, Option<Bytes>> {
        self.read_file(link, meeting, file).boxed()
    }
}

/// Cuts a problem to the length that the directory accepts.
fn shortened(problem: &str) -> String {
    problem.chars().take(PROBLEM_MAX).collect()
}
