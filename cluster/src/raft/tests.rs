//! Clusters in one process, connected by an in-memory network.

mod clock_skew;
mod full_disk;
mod lost_majority;
mod mesh;
mod panics;
mod proposals;
mod recovery;
mod snapshots;
mod tree;

use std::future::Future;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{MeetingId, NodeAddresses, NodeId, NodeStatus, RoomId, Timestamp};
use plenary_directory::state::{Applied, Command, NewMeeting, State};
use tempfile::TempDir;
use tokio::time::{Instant, interval};

use super::{Options, RaftNode, Registration, StartError, StoreError};
use mesh::Mesh;

/// The timeout for all waits in these tests, long enough for a busy machine.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Waits until a condition is true.
async fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    let mut ticks = interval(Duration::from_millis(10));
    while !holds() {
        assert!(Instant::now() < deadline, "waited in vain: {what}");
        ticks.tick().await;
    }
}

/// Retries an operation until it succeeds.
async fn retry<T, E: std::fmt::Debug, F: Future<Output = Result<T, E>>>(mut attempt: impl FnMut() -> F) -> T {
    let deadline = Instant::now() + TIMEOUT;
    let mut tries = interval(Duration::from_millis(20));
    loop {
        match attempt().await {
            Ok(done) => return done,
            Err(error) => assert!(Instant::now() < deadline, "tried in vain: {error:?}"),
        }
        tries.tick().await;
    }
}

fn address(port: u64) -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, u16::try_from(port).expect("a small number")))
}

fn meeting(n: u128) -> MeetingId {
    MeetingId::from_uuid(uuid::Uuid::from_u128(n))
}

fn create(n: u128) -> Command {
    let (tenant, creator) = ("campus".parse().expect("printable"), "ada".parse().expect("printable"));
    let room = RoomId::from_uuid(uuid::Uuid::from_u128(n));
    Command::CreateMeeting(Arc::new(NewMeeting::new(meeting(n), room, tenant, creator, format!("Meeting {n}"))))
}

/// A node and its data folder.
struct Member {
    node: Arc<RaftNode>,
    folder: TempDir,
}

/// A cluster whose members share an in-memory network.
struct Cluster {
    mesh: Mesh,
    members: Vec<Member>,
}

impl Cluster {
    /// One initialized and registered node.
    async fn with_one_node() -> Self {
        Self::with_one_node_in(tempfile::tempdir().expect("a folder")).await
    }

    async fn with_one_node_in(folder: TempDir) -> Self {
        let mesh = Mesh::default();
        let node = start(&mesh, 1, &folder).await;
        node.initialize().await.expect("founds");
        register(&node).await;
        Self { mesh, members: vec![Member { node, folder }] }
    }

    /// A cluster of three voters.
    async fn with_three_nodes() -> Self {
        let mut cluster = Self::with_one_node().await;
        cluster.add_node().await;
        cluster.add_node().await;
        cluster.until_three_voters().await;
        cluster
    }

    /// Waits until all members know that the membership change is complete, because until then no election can succeed
    /// without the first node.
    async fn until_three_voters(&self) {
        for member in &self.members {
            let settled = || {
                member.node.with_metrics(|metrics| {
                    let committed = metrics.committed_membership_config.membership();
                    committed.get_joint_config().len() == 1 && committed.voter_ids().count() == 3
                })
            };
            wait_until("three voters", settled).await;
        }
    }

    /// Admits another node, which starts with an empty store and registers. Returns its index among the members.
    async fn add_node(&mut self) -> usize {
        self.add_node_in(tempfile::tempdir().expect("a folder")).await
    }

    async fn add_node_in(&mut self, folder: TempDir) -> usize {
        let place = self.members.len();
        let token = u128::try_from(place).expect("small");
        let control = address(100 + u64::try_from(place).expect("small"));
        let admit = Command::AdmitNode { token, expires: Timestamp::from_millis(i64::MAX), control };
        let admitted = self.members[0].node.propose(None, admit).await.expect("admits").applied;
        let Applied::Admitted { node: id } = admitted else { panic!("not admitted: {admitted:?}") };
        let node = start(&self.mesh, id.number(), &folder).await;
        register(&node).await;
        self.members.push(Member { node, folder });
        place
    }

    fn node(&self, place: usize) -> &Arc<RaftNode> {
        &self.members[place].node
    }

    /// The index of the leader, once all members agree.
    async fn leader(&self) -> usize {
        let agreed = || {
            let leader = self.node(0).status().leader?;
            self.members.iter().all(|member| member.node.status().leader == Some(leader)).then_some(leader)
        };
        wait_until("all follow one leader", || agreed().is_some()).await;
        let leader = agreed().expect("there was one just now");
        self.members.iter().position(|member| member.node.id() == leader).expect("the leader is one of us")
    }

    /// Disconnects and stops a member. Returns its data folder.
    async fn kill(&mut self, place: usize) -> TempDir {
        let Member { node, folder } = self.members.remove(place);
        self.mesh.leave(node.id());
        node.shutdown().await;
        folder
    }
}

async fn start(mesh: &Mesh, id: u64, folder: &TempDir) -> Arc<RaftNode> {
    let id = NodeId::new(id);
    let node = loop {
        let options = Options {
            id,
            data_dir: folder.path().to_owned(),
            control_address: address(100),
            clock: mesh.clock(id),
            rpc: mesh.connection(id),
        };
        match RaftNode::start(options).await {
            // The previous instance closes its store in the background.
            Err(StartError::Store(StoreError::InUse { .. })) => tokio::task::yield_now().await,
            started => break started.expect("starts"),
        }
    };
    mesh.join(&node);
    node
}

async fn register(node: &Arc<RaftNode>) -> u64 {
    register_with_format(node, FORMAT).await
}

async fn register_with_format(node: &Arc<RaftNode>, format: u8) -> u64 {
    let number = node.id().number();
    let at = |base| address(base + number);
    let registration = Registration {
        format,
        addresses: NodeAddresses { http: at(1000), control: at(2000), media_link: at(3000) },
        workers: 1,
        zone: String::new(),
        version: "0".to_owned(),
    };
    retry(|| node.register(registration.clone())).await
}
