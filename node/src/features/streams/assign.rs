//! Finds a node that can encode a stream. Only a node itself knows what it has to spare, so the candidates are asked.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_directory::changes::Topic;
use plenary_directory::model::{Node, NodeId, NodeStatus};
use plenary_directory::state::{Command, EncoderStatus, MemoryPressure, State, Stream, StreamCommand};
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::{Streamer, TICK, Task, shortened};
use crate::balance::cpu::spare_cores;
use crate::ffmpeg::trial;
use crate::storage::check_room;
use crate::{memory, ticks};

/// Nodes are asked in groups of this size, least busy first.
const GROUP: usize = 32;

/// How long a node measures its idle CPU time.
const MEASUREMENT: Duration = Duration::from_millis(300);

/// The least time between two attempts to reassign a stream, which bounds the log entries of one that keeps failing.
const RETRY: Duration = Duration::from_secs(3);

/// More than the segments of a stream take.
const DISK_BYTES: u64 = 50_000_000;

/// Only a success is remembered, so that installing ffmpeg needs no restart.
static FFMPEG_WORKS: OnceCell<()> = OnceCell::const_new();

/// A node's spare cores, or why it can't encode, as words that follow its name.
pub(super) type Offer = Result<f64, String>;

impl Streamer {
    /// While this node is the leader, reassigns the streams whose encoder has failed or is leaving.
    pub(super) async fn lead(&self) {
        let mut changes = self.directory.changes().watch(Topic::Streams);
        let mut tried = BTreeMap::new();
        loop {
            if self.directory.read_local().streams().next().is_none() && changes.changed().await.is_err() {
                return;
            }
            ticks::next(TICK).await;
            if self.directory.status().leader != Some(self.node) {
                continue;
            }
            tried.retain(|_, at: &mut Instant| at.elapsed() < RETRY);
            let state = self.directory.read_local();
            let due: Vec<&Stream> =
                state.streams().filter(|one| needs_node(&state, one) && !tried.contains_key(&one.id)).collect();
            for stream in due {
                self.reassign(&state, stream).await;
                tried.insert(stream.id, Instant::now());
            }
        }
    }

    async fn reassign(&self, state: &State, record: &Stream) {
        let Task { meeting, stream, epoch } = Task::of(record);
        let is_up = state.node(record.encoder.node).is_some_and(|node| node.status == NodeStatus::Up);
        let command = match self.find_node(Some(record.encoder.node)).await {
            Ok(node) => StreamCommand::Assign { meeting, stream, expected: epoch, node },
            // A draining node continues for as long as it can.
            Err(_) if is_up || has_failed(record) => return,
            Err(problem) => {
                let status = EncoderStatus::Failed(shortened(&format!("its node is down, and {problem}")));
                StreamCommand::Report { meeting, stream, epoch, status }
            }
        };
        if let Err(error) = self.directory.propose(None, Command::Stream(command)).await {
            tracing::debug!(%error, %meeting, "could not reassign a live stream yet");
        }
    }

    /// The node with the most spare CPU time. The stream's `previous` node is the last resort.
    pub(super) async fn find_node(&self, previous: Option<NodeId>) -> Result<NodeId, String> {
        let state = self.directory.read_local();
        let mut nodes: Vec<NodeId> = state.nodes().filter(|node| node.is_available()).map(|node| node.id).collect();
        nodes.sort_by_cached_key(|node| (Some(*node) == previous, state.sessions_on(*node)));
        let mut refusals = BTreeMap::new();
        for group in nodes.chunks(GROUP) {
            let mut offers = Vec::new();
            for (node, offer) in group.iter().zip(join_all(group.iter().map(|node| self.offer_of(*node))).await) {
                match offer {
                    Ok(spare) => offers.push((*node, if Some(*node) == previous { f64::MIN } else { spare })),
                    Err(problem) => drop(refusals.entry(problem).or_insert(*node)),
                }
            }
            if let Some((node, _)) = offers.into_iter().max_by(|one, other| one.1.total_cmp(&other.1)) {
                return Ok(node);
            }
        }
        let refusals: Vec<String> = refusals.iter().map(|(problem, node)| format!("node {node} {problem}")).collect();
        Err(if refusals.is_empty() { "all nodes are being drained".to_owned() } else { refusals.join("; ") })
    }

    /// Whether this node can take another stream.
    pub(super) async fn offer(&self) -> Offer {
        let settings = &self.settings;
        if settings.max_streams == 0 {
            return Err("encodes no streams (`streaming.node_streams`)".to_owned());
        }
        let try_ffmpeg = || async {
            trial::run(true)
                .await
                .ok()
                .filter(|run| run.status.success())
                .map(drop)
                .ok_or("has no suitable ffmpeg (see `plenary doctor`)")
        };
        FFMPEG_WORKS.get_or_try_init(try_ffmpeg).await?;
        let measured = spare_cores(MEASUREMENT).await;
        let state = self.directory.read_local();
        // The measurement doesn't include the streams that are only starting.
        let starting = self.own(&state).filter(|one| one.status == EncoderStatus::Starting).count();
        let spare = (measured.unwrap_or(0.0) - starting as f64 * settings.spare_cores).max(0.0);
        let problem = if self.own(&state).filter(|one| !has_failed(one)).count() >= settings.max_streams {
            "encodes as many streams as it may (`streaming.node_streams`)"
        } else if spare < settings.spare_cores {
            "has too little spare CPU time (`streaming.spare_cpu_percent`)"
        } else if state.memory_pressure_of(self.node) != MemoryPressure::Normal
            || memory::free_bytes().is_some_and(|free| free < 2 * settings.memory_bytes)
        {
            "has too little free memory (`streaming.memory_mb`)"
        } else if settings.folder.parent().is_some_and(|folder| check_room(folder, DISK_BYTES).is_err()) {
            "has a nearly full disk"
        } else {
            return Ok(spare);
        };
        Err(problem.to_owned())
    }
}

const fn has_failed(stream: &Stream) -> bool {
    matches!(stream.status, EncoderStatus::Failed(_))
}

fn needs_node(state: &State, stream: &Stream) -> bool {
    has_failed(stream) || !state.node(stream.encoder.node).is_some_and(Node::is_in_service)
}
