//! Tests of which node encodes a stream.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, OnceLock};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use plenary_api::auth::SigningSecrets;
use plenary_api::ports::encoders::Encoders;
use plenary_api::ports::peers::{PeerStream, Peers};
use plenary_api::room_bus::RoomBus;
use plenary_directory::changes::Topic;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::local::Local;
use plenary_directory::model::{MeetingId, NodeAddresses, NodeId, RoomId, Timestamp};
use plenary_directory::state::{
    Command, EncoderStatus, MemoryPressure, NewMeeting, NewStream, QuotaCommand, Stream, StreamCommand, StreamId,
    WatchSecret,
};
use tempfile::TempDir;
use tokio::time::timeout;
use tokio_util::task::TaskTracker;
use uuid::Uuid;

use super::super::{FileCache, Settings, Streamer, Task, files};
use super::DEADLINE;
use crate::config::{Config, Streaming};
use crate::workers::tap::Taps;

const ID: Uuid = Uuid::from_u128(1);
const MEETING: MeetingId = MeetingId::from_uuid(ID);
const NODES: [NodeId; 2] = [NodeId::new(1), NodeId::new(2)];

/// Two nodes, of which the first is the leader and has a stream.
struct Cluster {
    directory: Arc<Local>,
    nodes: OnceLock<BTreeMap<NodeId, Arc<Streamer>>>,
    requests: TaskTracker,
}

impl Peers for Cluster {
    fn open(&self, node: NodeId) -> BoxFuture<'_, io::Result<PeerStream>> {
        let ((near, far), node) = (tokio::io::duplex(1_024), Arc::clone(self.node(node)));
        self.requests.spawn(async move { node.serve(Box::new(far)).await });
        async { Ok(Box::new(near) as PeerStream) }.boxed()
    }
}

impl Cluster {
    async fn new(configs: [Streaming; 2]) -> (Arc<Self>, [TempDir; 2]) {
        let directory = Arc::new(Local::single(Clock::system(), 1));
        let this = Arc::new(Self { directory, nodes: OnceLock::new(), requests: TaskTracker::new() });
        let at = SocketAddr::from((Ipv4Addr::LOCALHOST, 4600));
        this.run(Command::AdmitNode { token: 2, expires: Timestamp::from_millis(i64::MAX), control: at }).await;
        let (addresses, version) =
            (NodeAddresses { http: at, control: at, media_link: at }, "0.4.0+format.4".to_owned());
        this.run(Command::RegisterNode { node: NODES[1], addresses, workers: 1, zone: String::new(), version }).await;
        let meeting =
            NewMeeting::new(MEETING, RoomId::from_uuid(ID), "default".parse().unwrap(), "ada".parse().unwrap(), "Test");
        this.run(Command::CreateMeeting(Arc::new(meeting))).await;
        this.run(Command::StartMeeting { meeting: MEETING }).await;
        let (id, meeting, node) = (StreamId::from_uuid(ID), MEETING, NODES[0]);
        let stream = NewStream { id, meeting, node, participant: None, targets: Vec::new(), link: None, quota: 1 };
        this.run(Command::Stream(StreamCommand::Start(Arc::new(stream)))).await;
        let folders = NODES.map(|_| tempfile::tempdir().unwrap());
        let nodes = NODES.into_iter().zip(configs).zip(&folders).map(|((node, streaming), folder)| {
            let streamer = Streamer {
                node,
                directory: Arc::clone(&this.directory) as _,
                clock: Clock::system(),
                peers: Arc::clone(&this) as _,
                taps: Taps::new(&[]),
                room_bus: RoomBus::default(),
                secrets: SigningSecrets::new(&[0; 32]),
                settings: Settings::from_config(&Config {
                    streaming,
                    data_dir: folder.path().into(),
                    ..Config::default()
                }),
                cache: FileCache::default(),
            };
            (node, Arc::new(streamer))
        });
        this.nodes.get_or_init(|| nodes.collect());
        // On a busy machine, the trial of ffmpeg could outlast the first request to the other node.
        let _ = this.node(NODES[0]).offer().await;
        (this, folders)
    }

    fn node(&self, node: NodeId) -> &Arc<Streamer> {
        &self.nodes.get().unwrap()[&node]
    }

    async fn run(&self, command: Command) {
        self.directory.propose(None, command).await.unwrap();
    }

    fn stream(&self) -> Stream {
        self.directory.read_local().stream(MEETING).unwrap().clone()
    }

    /// Lets the leader work until it has changed the stream.
    async fn reassigned(&self) -> NodeId {
        let (mut changes, before) = (self.directory.changes().watch(Topic::Streams), self.stream());
        tokio::select! {
            () = self.node(NODES[0]).lead() => {}
            changed = timeout(DEADLINE, changes.wait_for(|_| self.stream() != before)) => assert!(changed.is_ok()),
        }
        self.stream().encoder.node
    }
}

fn willing() -> Streaming {
    Streaming { spare_cpu_percent: 0, memory_mb: 1, ..Streaming::default() }
}

#[tokio::test]
async fn a_refusal_names_what_each_node_lacks() {
    for (second, expected) in [
        (Streaming { spare_cpu_percent: u32::MAX, ..willing() }, "node 2 has too little spare CPU time"),
        (Streaming { memory_mb: u32::MAX, ..willing() }, "node 2 has too little free memory"),
        (Streaming { node_streams: 0, ..willing() }, "node 2 encodes no streams"),
    ] {
        let (cluster, _folders) = Cluster::new([Streaming { node_streams: 1, ..willing() }, second]).await;
        let refusal = cluster.node(NODES[0]).find_node(None).await.unwrap_err();
        assert!(
            refusal.contains("node 1 encodes as many streams as it may") && refusal.contains(expected),
            "{refusal}"
        );
    }
}

#[tokio::test]
async fn a_stream_leaves_a_node_that_has_restarted_or_is_drained() {
    let (cluster, _folders) = Cluster::new([willing(), willing()]).await;
    let task @ Task { meeting, stream, epoch } = Task::of(&cluster.stream());
    cluster.run(Command::Stream(StreamCommand::Report { meeting, stream, epoch, status: EncoderStatus::Live })).await;
    cluster.node(NODES[0]).supervise(task).await;
    assert_eq!(cluster.stream().status, EncoderStatus::Failed("its node was restarted".to_owned()));
    assert_eq!(cluster.reassigned().await, NODES[1]);
    cluster.run(Command::DrainNode { node: NODES[1], time_ms: 60_000, rate: 0 }).await;
    assert_eq!(cluster.reassigned().await, NODES[0]);
}

#[tokio::test]
async fn a_node_gives_up_its_streams_under_lasting_memory_pressure() {
    let (cluster, _folders) = Cluster::new([willing(), willing()]).await;
    let (node, level) = (NODES[0], MemoryPressure::High);
    let node_epoch = cluster.directory.read_local().node(node).unwrap().epoch;
    cluster.run(Command::Quota(QuotaCommand::SetMemoryPressure { node, node_epoch, level })).await;
    assert_eq!(
        timeout(DEADLINE, cluster.node(node).lasting_problem()).await,
        Ok("its node needs the memory for calls")
    );
}

#[tokio::test]
async fn a_node_gives_up_its_streams_without_a_quorum() {
    let (cluster, _folders) = Cluster::new([willing(), willing()]).await;
    cluster.directory.set_available(false);
    assert_eq!(
        timeout(DEADLINE, cluster.node(NODES[0]).lasting_problem()).await,
        Ok("its node has lost contact with the cluster")
    );
}

#[tokio::test]
async fn any_node_serves_a_segment_once_it_exists_if_the_encoder_knows_the_link() {
    let (cluster, _folders) = Cluster::new([willing(), willing()]).await;
    let Stream { id, encoder, .. } = cluster.stream();
    let secret = WatchSecret { digest: u128::MAX, sealed: [0].into() };
    cluster.run(Command::Stream(StreamCommand::CreateLink { meeting: MEETING, secret })).await;
    let read = |link| cluster.node(NODES[1]).read(link, id, encoder, "7.ts".to_owned());
    assert_eq!(read(u128::MAX).await, None);
    let folder = cluster.node(NODES[0]).settings.folder.join(files::prefix(id, encoder.epoch));
    std::fs::create_dir_all(&folder).unwrap();
    std::fs::write(folder.join("7.ts"), [7; 5_000]).unwrap();
    assert_eq!(read(1).await, None);
    assert_eq!(read(u128::MAX).await.unwrap(), [7; 5_000][..]);
}
