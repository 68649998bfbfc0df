//! Streamers that share a directory, and reach each other in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, OnceLock};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_api::auth::SigningSecrets;
use plenary_api::ports::peers::{PeerStream, Peers};
use plenary_api::room_bus::RoomBus;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::local::Local;
use plenary_directory::model::{
    ConsentSource, Device, MeetingId, NodeAddresses, NodeId, ParticipantId, Role, RoomId, SessionId, Timestamp,
};
use plenary_directory::state::{Command, NewMeeting, NewStream, State, Stream, StreamCommand, StreamId, WatchSecret};
use tempfile::TempDir;
use tokio_util::task::TaskTracker;
use uuid::Uuid;

use super::super::{FileCache, Settings, Store, Streamer, Task};
use super::STREAM;
use crate::config::{Config, Streaming};
use crate::features::recordings::testing::Memory;
use crate::workers::tap::Taps;

const ID: Uuid = Uuid::from_u128(1);
pub(crate) const MEETING: MeetingId = MeetingId::from_uuid(ID);
pub(crate) const NODES: [NodeId; 3] = [NodeId::new(1), NodeId::new(2), NodeId::new(3)];
pub(crate) const LINK: u128 = u128::MAX;

/// The first node is the leader, and has a stream with a watch link.
pub(crate) struct Cluster {
    pub(crate) directory: Arc<Local>,
    pub(crate) storage: Arc<Memory>,
    /// The nodes that answer nobody, although the directory has them as up.
    pub(crate) silent: Mutex<BTreeSet<NodeId>>,
    nodes: OnceLock<BTreeMap<NodeId, Arc<Streamer>>>,
    requests: TaskTracker,
}

impl Peers for Cluster {
    fn open(&self, node: NodeId) -> BoxFuture<'_, io::Result<PeerStream>> {
        if self.silent.lock().contains(&node) {
            return std::future::pending().boxed();
        }
        let ((near, far), node) = (tokio::io::duplex(1_024), Arc::clone(self.node(node)));
        self.requests.spawn(async move { node.serve(Box::new(far)).await });
        async { Ok(Box::new(near) as PeerStream) }.boxed()
    }
}

impl Cluster {
    pub(crate) async fn new<const N: usize>(version: u8, configs: [Streaming; N]) -> (Arc<Self>, [TempDir; N]) {
        let (directory, silent) = (Arc::new(Local::new(Clock::system())), Mutex::default());
        directory.restore(Arc::new(State::default()));
        let storage = Arc::default();
        let this = Arc::new(Self { directory, storage, silent, nodes: OnceLock::new(), requests: TaskTracker::new() });
        let at = SocketAddr::from((Ipv4Addr::LOCALHOST, 4600));
        let register = |node| {
            let addresses = NodeAddresses { http: at, control: at, media_link: at };
            let version = format!("0.4.0+format.{version}");
            Command::RegisterNode { node, addresses, workers: 1, zone: String::new(), version }
        };
        this.run(register(NODES[0])).await;
        // A node's id is the log index of its admission.
        for node in &NODES[1..N] {
            let (token, expires) = (node.number().into(), Timestamp::from_millis(i64::MAX));
            this.run(Command::AdmitNode { token, expires, control: at }).await;
        }
        for node in &NODES[1..N] {
            this.run(register(*node)).await;
        }
        this.run(Command::SetClusterVersion { version }).await;
        let meeting =
            NewMeeting::new(MEETING, RoomId::from_uuid(ID), "default".parse().unwrap(), "ada".parse().unwrap(), "Test");
        this.run(Command::CreateMeeting(Arc::new(meeting))).await;
        this.run(Command::StartMeeting { meeting: MEETING }).await;
        this.start(STREAM).await;
        this.replace_link(LINK).await;
        let folders = [(); N].map(|()| tempfile::tempdir().unwrap());
        let nodes = NODES.into_iter().zip(configs).zip(&folders).map(|((node, streaming), folder)| {
            let streamer = Streamer {
                node,
                directory: Arc::clone(&this.directory) as _,
                clock: Clock::system(),
                peers: Arc::clone(&this) as _,
                taps: Taps::new(&[]),
                storage: Arc::clone(&this.storage) as _,
                room_bus: RoomBus::default(),
                secrets: SigningSecrets::new(&[0; 32]),
                settings: Settings::from_config(&Config {
                    streaming,
                    data_dir: folder.path().into(),
                    ..Config::default()
                }),
                cache: FileCache::default(),
                store: Store::default(),
            };
            (node, Arc::new(streamer))
        });
        this.nodes.get_or_init(|| nodes.collect());
        (this, folders)
    }

    pub(crate) async fn of_three(version: u8) -> (Arc<Self>, [TempDir; 3]) {
        Self::new(version, NODES.map(|_| Streaming::default())).await
    }

    pub(crate) fn node(&self, node: NodeId) -> &Arc<Streamer> {
        &self.nodes.get().unwrap()[&node]
    }

    pub(crate) async fn run(&self, command: Command) {
        self.directory.propose(None, command).await.unwrap();
    }

    pub(crate) fn state(&self) -> Arc<State> {
        self.directory.read_local()
    }

    pub(crate) fn stream(&self) -> Stream {
        self.state().stream(MEETING).unwrap().clone()
    }

    pub(crate) async fn start(&self, id: StreamId) {
        let (meeting, node) = (MEETING, NODES[0]);
        let stream = NewStream { id, meeting, node, participant: None, targets: Vec::new(), link: None, quota: 1 };
        self.run(Command::Stream(StreamCommand::Start(Arc::new(stream)))).await;
    }

    pub(crate) async fn join_and_agree(&self, number: u128, name: &str) -> ParticipantId {
        let (meeting, id, node) = (MEETING, Uuid::from_u128(number), NODES[0]);
        let (participant, session) = (ParticipantId::from_uuid(id), SessionId::from_uuid(id));
        let (name, role, device) = (name.to_owned(), Role::Attendee, Device::default());
        let (user, email, waits) = (None, None, false);
        self.run(Command::JoinMeeting { meeting, participant, user, email, name, role, device, waits }).await;
        let node_epoch = self.state().node(node).unwrap().epoch;
        self.run(Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 }).await;
        let given_by = ConsentSource::Person;
        self.run(Command::Stream(StreamCommand::Consent { meeting, participant, agrees: true, given_by })).await;
        participant
    }

    pub(crate) async fn assign(&self, node: NodeId) {
        let Task { meeting, stream, epoch } = Task::of(&self.stream());
        self.run(Command::Stream(StreamCommand::Assign { meeting, stream, expected: epoch, node })).await;
    }

    pub(crate) async fn stop(&self) {
        self.run(Command::Stream(StreamCommand::Stop { meeting: MEETING, stream: self.stream().id })).await;
    }

    pub(crate) async fn replace_link(&self, digest: u128) {
        let (meeting, secret) = (MEETING, WatchSecret { digest, sealed: [0].into() });
        self.run(Command::Stream(StreamCommand::RevokeLink { meeting })).await;
        self.run(Command::Stream(StreamCommand::CreateLink { meeting, secret })).await;
    }
}
