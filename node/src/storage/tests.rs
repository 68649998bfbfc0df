//! Several nodes in one process, which share a directory.

mod damage;
mod deletions;
mod jobs;
mod losses;
mod silence;
mod spread;

use std::collections::{BTreeMap, BTreeSet};
use std::future::poll_fn;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{TryStreamExt, stream};
use parking_lot::Mutex;
use plenary_api::ports::storage::Storage;
use plenary_directory::clock::Clock;
use plenary_directory::local::Local;
use plenary_directory::model::{
    Device, FileId, FileInfo, MeetingId, NodeAddresses, ParticipantId, Role, RoomId, StorageQuota, Timestamp,
};
use plenary_directory::state::{Applied, Command, FileCommand, NewMeeting, ObjectCommand};
use tempfile::TempDir;
use tokio::io::duplex;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::backend::Fault;
use super::duties::{Backlog, Situation};
use super::inventory::{Counts, Inventory};
use super::*;

const DEADLINE: Duration = Duration::from_secs(20);

/// How often the replicators look for changes.
const TICK: Duration = Duration::from_millis(20);

/// The nodes that can be reached, by id.
#[derive(Default)]
struct Network {
    nodes: Mutex<BTreeMap<NodeId, ObjectStorage>>,
    streams: Mutex<BTreeMap<NodeId, JoinSet<()>>>,
    /// The nodes whose streams stay open, but on which nothing arrives.
    silent: Arc<Mutex<BTreeSet<NodeId>>>,
}

impl Peers for Network {
    fn open(&self, node: NodeId) -> BoxFuture<'_, io::Result<PeerStream>> {
        let storage = self.nodes.lock().get(&node).cloned();
        let opened = storage.ok_or_else(|| io::ErrorKind::HostUnreachable.into()).map(|storage| {
            let (near, far) = duplex(64 << 10);
            let (mut serve, silent) =
                (async move { storage.serve(Box::new(far)).await }.boxed(), Arc::clone(&self.silent));
            let serve = poll_fn(
                move |context| if silent.lock().contains(&node) { Poll::Pending } else { serve.poll_unpin(context) },
            );
            self.streams.lock().entry(node).or_default().spawn(serve);
            Box::new(near) as PeerStream
        });
        Box::pin(std::future::ready(opened))
    }
}

struct Cluster {
    directory: Arc<Local>,
    network: Arc<Network>,
    folders: BTreeMap<NodeId, TempDir>,
    storages: Vec<ObjectStorage>,
    replicators: JoinSet<()>,
    rates: Rates,
}

fn meeting() -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u128(1))
}

fn owner() -> ParticipantId {
    ParticipantId::from_uuid(Uuid::from_u128(1))
}

/// The file that an object belongs to.
fn file_of(object: &StoredObject) -> FileId {
    FileId::from_uuid(object.id.uuid())
}

fn content(size: usize) -> Vec<u8> {
    (0..size).map(|at| u8::try_from(at % 251).expect("small")).collect()
}

fn short_timing() -> Timing {
    Timing { tick: TICK, absence: TICK, check: TICK * 5, sweep: TICK * 10, ..Timing::default() }
}

/// Flips a bit of a file.
fn flip(path: &Path, at: usize) {
    let mut content = std::fs::read(path).expect("read");
    content[at] ^= 1;
    // Replace the file in one step, so that a sweep never finds it truncated.
    let next = path.with_extension("next");
    std::fs::write(&next, content).and_then(|()| std::fs::rename(&next, path)).expect("written");
}

async fn until(what: &str, is_done: impl AsyncFn() -> bool) {
    let mut ticks = tokio::time::interval(Duration::from_millis(2));
    let done = async {
        while !is_done().await {
            ticks.tick().await;
        }
    };
    tokio::time::timeout(DEADLINE, done).await.expect(what);
}

impl Cluster {
    async fn of_three() -> Self {
        Self::with_bucket(None).await
    }

    async fn with_bucket(bucket: Option<Backend>) -> Self {
        Self::new(3, bucket).await
    }

    async fn new(size: u128, bucket: Option<Backend>) -> Self {
        let directory = Arc::new(Local::single(Clock::system(), 1));
        let at = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let mut nodes = vec![NodeId::new(1)];
        for token in 2..=size {
            let expires = Timestamp::from_millis(i64::MAX);
            let admission = Command::AdmitNode { token, expires, control: at(4600) };
            let admitted = directory.propose(None, admission).await.expect("admitted").applied;
            let Applied::Admitted { node } = admitted else { panic!("{admitted:?}") };
            let addresses = NodeAddresses { http: at(4500), control: at(4600), media_link: at(4700) };
            let (zone, version) = (String::new(), "0.2.0+format.2".to_owned());
            let registration = Command::RegisterNode { node, addresses, workers: 1, zone, version };
            directory.propose(None, registration).await.expect("registered");
            nodes.push(node);
        }
        let (tenant, creator) = ("campus".parse().expect("a tenant"), "ada".parse().expect("a user"));
        let new = NewMeeting::new(meeting(), RoomId::from_uuid(Uuid::from_u128(1)), tenant, creator, "Standup");
        directory.propose(None, Command::CreateMeeting(Arc::new(new))).await.expect("created");
        let join = Command::JoinMeeting {
            meeting: meeting(),
            participant: owner(),
            user: Some("ada".parse().expect("a user")),
            email: None,
            name: "Ada".to_owned(),
            role: Role::Host,
            device: Device::default(),
            waits: false,
        };
        directory.propose(None, join).await.expect("joined");
        let network = Arc::<Network>::default();
        let mut folders = BTreeMap::new();
        let mut storages = Vec::new();
        for node in nodes {
            let folder = tempfile::tempdir().expect("a folder");
            let disk = Backend::on_disk(folder.path()).expect("a backend");
            let (directory, peers) = (Arc::clone(&directory) as _, Arc::clone(&network) as _);
            let mut storage = ObjectStorage::new(node, directory, peers, disk, bucket.clone(), 3, Transfers::default());
            // A busy machine must not change which copy is read.
            storage.read_timeout = Duration::from_hours(1);
            network.nodes.lock().insert(node, storage.clone());
            folders.insert(node, folder);
            storages.push(storage);
        }
        Self {
            directory,
            network,
            folders,
            storages,
            replicators: JoinSet::new(),
            rates: Rates { copy: 1 << 30, scrub: 0 },
        }
    }

    /// Starts the replicators of all nodes, with short intervals.
    fn keep(&mut self) {
        self.keep_with(short_timing());
    }

    /// Starts the replicators. Returns how often each has checked for missing copies.
    fn keep_with(&mut self, timing: Timing) -> Vec<watch::Receiver<usize>> {
        let mut looks = Vec::new();
        for storage in &self.storages {
            let replicator = Replicator::new(storage.clone(), self.rates, timing);
            looks.push(replicator.looks.subscribe());
            self.replicators.spawn(replicator.run(CancellationToken::new()));
        }
        looks
    }

    /// Stores an object that belongs on the first node, in parts. `between` is called in the middle.
    async fn store(&self, content: &[u8], between: impl Fn() + Send + 'static) -> Result<StoredObject, StorageError> {
        let parts: Vec<Bytes> = content.chunks(50_000).map(Bytes::copy_from_slice).collect();
        let middle = parts.len() / 2;
        let parts = stream::iter(parts.into_iter().enumerate()).map(move |(at, part)| {
            if at == middle {
                between();
            }
            Ok(part)
        });
        let (state, first) = (self.directory.read_local(), &self.storages[0]);
        let mut ids = std::iter::repeat_with(|| ObjectId::from_uuid(Uuid::now_v7()));
        let id = ids.find(|id| copies::places(&state, *id).next() == Some(first.node)).expect("there are enough ids");
        Ok(self.record(first.write_object(id, parts.boxed(), Some(content.len() as u64)).await?).await)
    }

    async fn record(&self, object: StoredObject) -> StoredObject {
        let (name, media_type) = ("plan.pdf".to_owned(), "application/pdf".to_owned());
        let info = FileInfo { id: file_of(&object), name, media_type, size: object.size };
        let add = FileCommand::Add {
            meeting: meeting(),
            participant: owner(),
            file: Arc::new(info),
            object: Arc::new(object.clone()),
            quota: StorageQuota::default(),
            whiteboard: None,
        };
        self.directory.propose(None, Command::File(add)).await.expect("recorded");
        object
    }

    async fn read(&self, from: usize, object: &StoredObject) -> Result<Vec<u8>, String> {
        self.read_range(from, object, 0..object.size).await
    }

    async fn read_range(&self, from: usize, object: &StoredObject, range: Range<u64>) -> Result<Vec<u8>, String> {
        let read = self.storages[from].read(object.clone(), range).await.map_err(|error| error.to_string())?;
        let parts: Vec<Bytes> = read.try_collect().await.map_err(|error| error.to_string())?;
        Ok(parts.concat())
    }

    /// The file with a node's copy of an object.
    fn path(&self, node: NodeId, object: &StoredObject) -> PathBuf {
        let name = object.id.uuid().as_simple().to_string();
        self.folders[&node].path().join(&name[30..]).join(&name)
    }

    /// Simulates the end of a node's process.
    async fn kill(&self, node: NodeId) {
        cut(&self.network, node);
        let epoch = self.directory.read_local().node(node).expect("a node").epoch;
        self.directory.propose(None, Command::NodeDown { node, epoch }).await.expect("declared down");
    }

    /// Restarts a killed node.
    async fn restart(&self, node: NodeId) {
        let storage = self.storages.iter().find(|one| one.node == node).expect("a node").clone();
        self.network.nodes.lock().insert(node, storage);
        let known = self.directory.read_local().node(node).expect("a node").clone();
        let (addresses, zone, version) = (known.addresses, String::new(), known.version);
        let registration = Command::RegisterNode { node, addresses, workers: 1, zone, version };
        self.directory.propose(None, registration).await.expect("registered");
    }

    async fn delete_meeting(&self) {
        let meeting = meeting();
        self.directory.propose(None, Command::EndMeeting { meeting }).await.expect("ended");
        self.directory.propose(None, Command::DeleteMeeting { meeting }).await.expect("deleted");
    }

    /// The nodes that have the object on disk.
    async fn holders(&self, object: &StoredObject) -> Vec<NodeId> {
        let mut holders = Vec::new();
        for storage in &self.storages {
            if storage.disk.backend.read(object.id, 0..object.size).await.is_ok() {
                holders.push(storage.node);
            }
        }
        holders
    }

    /// The nodes that the directory names.
    fn recorded(&self, object: &StoredObject) -> Vec<NodeId> {
        let state = self.directory.read_local();
        let recorded = state.object(meeting(), file_of(object));
        recorded.map(|object| object.place.nodes().to_vec()).unwrap_or_default()
    }

    /// Waits until the object is on the given number of nodes, and the directory lists them.
    async fn until_held_by(&self, object: &StoredObject, count: usize) {
        let held = async {
            loop {
                let (holders, recorded) = (self.holders(object).await, self.recorded(object));
                if holders.len() == count && holders == recorded {
                    return;
                }
                tokio::task::yield_now().await;
            }
        };
        let waited = tokio::time::timeout(DEADLINE, held).await;
        assert!(waited.is_ok(), "{:?} of {:?} have it, not {count}", self.holders(object).await, self.recorded(object));
    }
}

/// Ends all streams to the node, and refuses new ones.
fn cut(network: &Network, node: NodeId) {
    network.nodes.lock().remove(&node);
    network.streams.lock().remove(&node);
}

#[tokio::test]
async fn an_object_is_on_two_nodes_and_can_be_read_on_all() {
    let cluster = Cluster::of_three().await;
    let content = content(1_234_567);
    let object = cluster.store(&content, || ()).await.expect("stored");
    assert_eq!((object.size, cluster.holders(&object).await), (1_234_567, object.place.nodes().to_vec()));
    assert_eq!((object.place.nodes().len(), object.place.nodes()[0]), (2, NodeId::new(1)));
    for node in 0..3 {
        assert!(cluster.read(node, &object).await.expect("read") == content, "by {node}");
    }
    let part = cluster.storages[2].read(object.clone(), 1_000_000..1_000_003).await.expect("read");
    let part: Vec<Bytes> = part.try_collect().await.expect("read");
    assert_eq!(part.concat(), content[1_000_000..1_000_003]);
}

#[tokio::test]
async fn a_node_that_is_lost_during_an_upload_is_replaced() {
    let cluster = Cluster::of_three().await;
    let content = content(2_000_000);
    let network = Arc::clone(&cluster.network);
    let object = cluster.store(&content, move || {
        let open: Vec<NodeId> = network.streams.lock().keys().copied().collect();
        open.into_iter().for_each(|node| cut(&network, node));
    });
    let object = object.await.expect("stored");
    let lost: Vec<NodeId> = cluster
        .storages
        .iter()
        .map(|one| one.node)
        .filter(|node| !cluster.network.nodes.lock().contains_key(node))
        .collect();
    let holders = cluster.holders(&object).await;
    assert_eq!((holders.len(), holders == object.place.nodes(), lost.len()), (2, true, 1));
    assert!(!holders.contains(&lost[0]), "{lost:?} has only a part of it");
    assert!(cluster.read(0, &object).await.expect("read") == content);
}

#[tokio::test]
async fn a_node_that_is_lost_while_it_sends_is_replaced() {
    let cluster = Cluster::of_three().await;
    let content = content(3_000_000);
    let object = cluster.store(&content, || ()).await.expect("stored");
    let reader =
        cluster.storages.iter().position(|one| !object.place.nodes().contains(&one.node)).expect("one has none");
    let mut parts = cluster.storages[reader].read(object.clone(), 0..object.size).await.expect("read");
    let mut read = parts.next().await.expect("a part").expect("read").to_vec();
    // Cut off the node that is sending the object.
    cut(&cluster.network, object.place.nodes()[0]);
    while let Some(part) = parts.next().await {
        read.extend_from_slice(&part.expect("read"));
    }
    assert!(read == content);
}

#[tokio::test]
async fn copies_are_made_when_a_node_is_lost_and_given_up_when_it_returns() {
    let mut cluster = Cluster::of_three().await;
    let content = content(500_000);
    let object = cluster.store(&content, || ()).await.expect("stored");
    let lost = object.place.nodes()[1];
    cluster.keep();
    cluster.kill(lost).await;
    // The count includes the copy on the lost node's disk.
    cluster.until_held_by(&object, 3).await;
    cluster.restart(lost).await;
    cluster.until_held_by(&object, 2).await;
    assert!(cluster.read(0, &object).await.expect("read") == content);
}

#[tokio::test]
async fn the_second_copy_is_made_as_soon_as_there_is_a_second_node() {
    let mut cluster = Cluster::of_three().await;
    let others = [1, 2].map(|at: usize| cluster.storages[at].node);
    for node in others {
        cluster.kill(node).await;
    }
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    assert_eq!(object.place.nodes(), [NodeId::new(1)]);
    // Without a change, no node checks for missing copies during this test.
    let late = DEADLINE * 10;
    let timing = Timing { tick: TICK, absence: late, check: late, sweep: late, scrub: late, upload: late };
    for mut looks in cluster.keep_with(timing) {
        let looked = tokio::time::timeout(DEADLINE, looks.wait_for(|looks| *looks > 0)).await;
        looked.expect("in time").expect("the node looks after its objects");
    }
    cluster.restart(others[0]).await;
    cluster.until_held_by(&object, 2).await;
}

#[tokio::test]
async fn a_node_deletes_an_object_whose_record_it_never_saw() {
    let mut cluster = Cluster::of_three().await;
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    cluster.delete_meeting().await;
    assert_eq!(cluster.holders(&object).await.len(), 2);
    // The sweep does not delete recent objects.
    cluster.keep_with(Timing { tick: TICK, ..Timing::default() });
    cluster.until_held_by(&object, 0).await;
}

#[tokio::test]
async fn copies_on_a_lost_node_are_missing_at_once() {
    let cluster = Cluster::of_three().await;
    let mut inventory = Inventory::new(NodeId::new(1), 3);
    let mut count = || {
        let Counts { held, held_bytes, lacking, .. } = inventory.update(cluster.directory.read_local());
        (held, held_bytes, lacking)
    };
    assert_eq!(count(), (0, 0, 0));
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    assert_eq!(count(), (1, 1_000, 0));
    cluster.kill(object.place.nodes()[1]).await;
    assert_eq!(count(), (1, 1_000, 1), "before anybody has begun to copy it");
    let (meeting, file) = (meeting(), file_of(&object));
    let other = cluster.storages.iter().map(|one| one.node).find(|node| !object.place.nodes().contains(node));
    let copy = ObjectCommand::AddCopy { meeting, file, object: object.id, node: other.expect("a third node") };
    cluster.directory.propose(None, Command::Object(copy)).await.expect("recorded");
    assert_eq!(count(), (1, 1_000, 0));
    cluster.delete_meeting().await;
    assert_eq!(count(), (0, 0, 0));
}

#[tokio::test]
async fn the_backlog_follows_the_changes_of_objects_and_nodes() {
    let cluster = Cluster::of_three().await;
    let mut backlog = Backlog::default();
    let mut lacking = |gone: &[NodeId]| {
        backlog.update(&cluster.directory.read_local(), &gone.iter().copied().collect::<BTreeSet<_>>(), 3);
        backlog.duties(NodeId::new(1), &Situation::default()).lacking
    };
    assert_eq!(lacking(&[]), 0);
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    let (meeting, file, node) = (meeting(), file_of(&object), object.place.nodes()[1]);
    assert_eq!([lacking(&[]), lacking(&[node]), lacking(&[])], [0, 1, 0]);
    let loss = ObjectCommand::RemoveCopy { meeting, file, object: object.id, node, is_lost: true };
    cluster.directory.propose(None, Command::Object(loss)).await.expect("recorded");
    assert_eq!(lacking(&[]), 1);
    cluster.delete_meeting().await;
    assert_eq!(lacking(&[]), 0);
}

#[tokio::test]
async fn a_copy_that_disappears_from_a_disk_is_made_anew() {
    let mut cluster = Cluster::of_three().await;
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    let folder = cluster.folders[&object.place.nodes()[0]].path().to_owned();
    std::fs::remove_dir_all(&folder).expect("removed");
    std::fs::create_dir(&folder).expect("created");
    assert_eq!(cluster.holders(&object).await.len(), 1);
    cluster.keep();
    cluster.until_held_by(&object, 2).await;
}

#[tokio::test]
async fn deleted_objects_leave_all_disks() {
    let mut cluster = Cluster::of_three().await;
    let first = cluster.store(&content(1_000), || ()).await.expect("stored");
    cluster.keep();
    let second = cluster.store(&content(2_000), || ()).await.expect("stored");
    let (meeting, participant) = (meeting(), Some(owner()));
    let delete = FileCommand::Delete { meeting, file: file_of(&first), participant, is_host: false };
    cluster.directory.propose(None, Command::File(delete)).await.expect("deleted");
    cluster.until_held_by(&first, 0).await;
    assert_eq!(cluster.holders(&second).await.len(), 2);
    cluster.delete_meeting().await;
    cluster.until_held_by(&second, 0).await;
}

#[tokio::test]
async fn a_damaged_copy_is_not_copied_further() {
    let cluster = Cluster::of_three().await;
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    let other = StoredObject { sha256: [0; 32], ..object.clone() };
    let [from, to] = [object.place.nodes()[0], NodeId::new(99)];
    assert!(matches!(cluster.storages[0].copy(&other, from, to, None).await, Err(Fault::Failed(_))));
    let to =
        cluster.storages.iter().map(|one| one.node).find(|node| !object.place.nodes().contains(node)).expect("one");
    let refused = cluster.storages[0].copy(&other, from, to, None).await;
    assert_eq!(refused, Err(Fault::Damaged { node: from }));
    assert_eq!(cluster.holders(&object).await.len(), 2);
}

#[tokio::test]
async fn copies_that_come_back_with_their_disks_are_used_again() {
    let mut cluster = Cluster::of_three().await;
    let content = content(1_000);
    let object = cluster.store(&content, || ()).await.expect("stored");
    let key = object.id.uuid().as_simple().to_string();
    let place = Path::new(&key[30..]).join(&key);
    let folders = object.place.nodes().iter().map(|node| cluster.folders[node].path().to_owned());
    let [first, second]: [PathBuf; 2] = folders.collect::<Vec<_>>().try_into().expect("two copies");
    for folder in [&first, &second] {
        std::fs::rename(folder.join(&place), folder.join("elsewhere")).expect("moved");
    }
    cluster.keep();
    let lost = async {
        while !cluster.recorded(&object).is_empty() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(DEADLINE, lost).await.expect("both losses are recorded");
    std::fs::rename(first.join("elsewhere"), first.join(&place)).expect("moved back");
    std::fs::write(second.join(&place), "something else").expect("written");
    cluster.until_held_by(&object, 2).await;
    for node in 0..3 {
        assert!(cluster.read(node, &object).await.expect("read") == content, "by {node}");
    }
}

#[tokio::test]
async fn a_bucket_has_what_the_directory_lists() {
    let bucket = Backend::for_tests();
    let mut cluster = Cluster::with_bucket(Some(bucket.clone())).await;
    cluster.keep();
    let content = content(12_000_000);
    let object = cluster.store(&content, || ()).await.expect("stored");
    assert_eq!((&object.place, cluster.holders(&object).await), (&ObjectPlace::Bucket, vec![]));
    for node in 0..3 {
        assert!(cluster.read(node, &object).await.expect("read") == content, "by {node}");
    }
    let part = cluster.storages[2].read(object.clone(), 9_000_000..9_000_003).await.expect("read");
    let part: Vec<Bytes> = part.try_collect().await.expect("read");
    assert_eq!(part.concat(), content[9_000_000..9_000_003]);

    cluster.delete_meeting().await;
    let deleted = async {
        while bucket.read(object.id, 0..1).await.is_ok() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(DEADLINE, deleted).await.expect("the bucket does not have it any more");
}
